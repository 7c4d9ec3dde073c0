/* open.c - from a signer's file to a session (commands.h). */
#include "signer/commands/commands.h"

#include "disk.h"

#include <coalition/bind.h>
#include <internal/pin.h>

/* Keeps what a session needs of a file. */
static int open_session(struct coa_tool *t, struct signer_session **ret, const char *path,
                        const struct coa_organism_file *f)
{
    struct signer_session *s = mk_arena_take(&t->arena, sizeof *s);
    struct coa_contact *members =
        mk_arena_take(&t->arena, (f->notes.committee.n + 1) * sizeof *members);
    struct coa_organism_config *config = &s->file.config;
    struct mk_fault fault;

    for (size_t i = 0; i < f->notes.committee.n; i++)
        members[i] = (struct coa_contact){f->notes.committee.v[i].peer,
                                          mk_arena_str(&t->arena, f->notes.committee.v[i].address)};
    *s = (struct signer_session){
        t,
        path,
        {.service = f->service, .notes = {f->notes.operator, {members, f->notes.committee.n}}}};
    s->step_ms = coa_tool_left_ms(t);
    s->file.notes.trust = f->notes.trust;
    config->name = mk_arena_str(&t->arena, f->config.name);
    if (f->config.network != NULL)
        config->network = mk_arena_copy(&t->arena, f->config.network, sizeof *config->network);
    mk_datum_copy(&config->content, &mk_blob_type, &f->config.content, &t->arena);
    mk_datum_copy(&config->acl, &mk_acl_composition_type, &f->config.acl, &t->arena);
    *ret = s;
    return coa_tool_fail(t, signer_key_init(&s->key, config, &fault), &fault);
}

int signer_session_read(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    struct coa_organism_file file = {0};
    struct signer_key key;
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status == 0)
        status = coa_tool_fail(t, signer_file_read(&file, &key, path, text, &fault), &fault);
    if (status == 0)
        status = open_session(t, ret, path, &file);
    coa_organism_file_done(&file);
    return status;
}

static int open_only_signer(struct coa_tool *t, struct signer_session **ret, const char *path,
                            const struct coa_coalition_file *c)
{
    const struct coa_organism_file *found = NULL;
    unsigned signers = 0;

    for (size_t i = 0; !c->serialised && i < c->config.organisms.n; i++) {
        const struct coa_organism_file *f = c->organisms[i].organism;

        if (f != NULL && f->service == &signer_service) {
            found = f;
            signers++;
        }
    }
    if (signers != 1)
        return coa_tool_error(
            t, MK_EINVALID, "%s: it has %u signers; name a signer's organism file", path, signers);
    return open_session(t, ret, path, found);
}

/* A session takes its keys from the signer's own file, and not from the coalition's entry. */
static int open_check_pin(struct coa_tool *t, const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;
    struct coa_component *all;
    struct mk_fault fault;

    if (coa_tool_word(t, "--expect", 0) == NULL)
        return 0;
    coa_coalition_derive(&f->config, &ids, NULL);
    for (size_t n = coa_file_components(f, &ids, &all, &t->arena); n > 0; n--) {
        const struct coa_component *c = &all[n - 1];

        if (c->organism != NULL && c->organism->service == &signer_service &&
            coa_pin_check_config(c, &fault) != 0)
            return coa_tool_fail(t, MK_EINVALID, &fault);
    }
    return 0;
}

/* The first file of a command also gives it its network. */
static int open_first(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    int status = coa_tool_coalition(t, path);

    if (status == 0)
        status = open_check_pin(t, t->coalition);
    return status != 0 ? status : open_only_signer(t, ret, path, t->coalition);
}

static int open_further(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    struct coa_disk_loader files = coa_disk_loader(t->loop);
    struct coa_coalition_file file = {0};
    struct mk_fault fault;
    int status = coa_tool_fail(t, coa_file_open(&file, path, &files.base.loader, &fault), &fault);

    if (status == 0)
        status = open_only_signer(t, ret, path, &file);
    coa_coalition_file_done(&file);
    return status;
}

int signer_session_need_committee(const struct signer_session *s)
{
    if (s->file.notes.committee.n > 0)
        return 0;
    return coa_tool_error(
        s->tool, MK_EINVALID,
        "%s states no committee; under `coalition up`, name the file in its directory", s->path);
}

int signer_session_open(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    int status = t->network == NULL ? open_first(t, ret, path) : open_further(t, ret, path);

    return status != 0 ? status : signer_session_need_committee(*ret);
}

struct signer_session *signer_session_with(const struct signer_session *s, struct mk_bytes key)
{
    struct signer_session *other = mk_arena_copy(&s->tool->arena, s, sizeof *s);

    other->bond = NULL;
    signer_key_with(&other->key, &s->key, key, NULL);
    return other;
}
