/* files.c - the texts and files of a rotation. */
#include "rotation/internal.h"

#include <mosaik/text.h>

const char *rotation_duration(struct mk_arena *a, uint64_t ms)
{
    static const struct files_unit {
        uint64_t ms;
        char letter;
    } units[] = {{ROTATION_DAY_MS, 'd'}, {3600000, 'h'}, {60000, 'm'}, {1000, 's'}};
    const struct files_unit *u = units;

    while (u->letter != 's' && ms < 3 * u->ms)
        u++;
    return mk_arena_printf(a, "%" PRIu64 "%c", ms / u->ms + (ms % u->ms != 0), u->letter);
}

int rotation_read(struct mk_env *e, struct mk_bytes *ret, const char *path, struct mk_arena *a,
                  struct mk_fault *reterr)
{
    return coa_disk_read(e, ret, path, COA_FILE_MAX, a, reterr);
}

int rotation_read_json(struct mk_env *e, void *ret, const struct mk_type *type, const char *path,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes text;
    int rv = rotation_read(e, &text, path, a, reterr);

    return rv != 0 ? rv : coa_read_json(ret, type, path, mk_bytes_str(text), a, reterr);
}

const char *rotation_path(struct rotation *r, const char *name)
{
    return mk_files_join(&r->arena, r->o->folder, mk_str_of(name));
}

int rotation_write(struct rotation *r, const char *name, struct mk_bytes content)
{
    return mk_files_write(r->o->loop, rotation_path(r, name), 0, content, r->fault);
}

int rotation_write_json(struct rotation *r, const char *name, const struct mk_type *type,
                        const void *value)
{
    struct mk_buf text = {0};
    int rv = mk_validate(type, value, r->fault);

    if (rv != 0)
        return rv;
    mk_print_json(&text, type, value);
    mk_buf_put_u8(&text, '\n');
    rv = rotation_write(r, name, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return rv;
}

/* --- the operator's files --------------------------------------------------------------------- */

static struct mk_reference files_issuer(const struct rotation_side *side, struct mk_arena *a)
{
    const struct coa_notes *notes = &side->file.issuer;
    struct mk_str *addresses = mk_arena_take(a, MK_ROSTER_MAX * sizeof *addresses);
    struct mk_reference issuer = {.label = MK_STR_INIT(ROTATION_ISSUER),
                                  .stable_id = side->ids.tickets_root,
                                  .deployment = side->ids.issuer_deployment,
                                  .deployed_content = side->ids.ticket_issuer_fp,
                                  .operator_ =
                                      notes->operator.some ? notes->operator : side->file.operator,
                                  .addresses = addresses,
                                  .n_addresses = notes->committee.n,
                                  .trust = notes->trust};

    for (size_t i = 0; i < notes->committee.n; i++)
        addresses[i] = notes->committee.v[i].address;
    issuer.has_version0 =
        coa_first_roster(&side->file, &side->ids, COA_ANCHOR_ISSUER, &issuer.roster, a);
    return issuer;
}

/* A rotation must know of each member whether it changes, so it cannot pass over a disabled one. */
static const char *files_unreadable(const struct coa_coalition_file *f)
{
    for (size_t i = 0; i < f->config.lattices.n + f->config.organisms.n; i++) {
        const struct coa_notes *member =
            i < f->config.lattices.n ? &f->lattices[i] : &f->organisms[i - f->config.lattices.n];

        if (member->unreadable.p != NULL)
            return member->unreadable.p;
    }
    return NULL;
}

struct coa_loader *rotation_loader(struct rotation *r)
{
    r->files = coa_disk_loader(r->o->loop);
    return r->o->loader != NULL ? r->o->loader : &r->files.base.loader;
}

struct coa_contacts rotation_hosts(struct rotation *r)
{
    const struct rotation_side *const sides[] = {&r->before, &r->coalition, &r->after};
    struct coa_contacts all = {0};

    /* `peers` has the later hosts, whose names a first committee may give to their predecessors. */
    for (size_t i = 0; i < MK_COUNT(sides); i++) {
        const struct coa_coalition_file *f = &sides[i]->file;

        if (sides[i]->path != NULL && sides[i] != &r->after)
            all = coa_contacts_merge(all, f->alone != NULL ? f->alone->peers : f->peers, &r->arena);
    }
    for (size_t i = 0; i < MK_COUNT(sides); i++) {
        if (sides[i]->path != NULL)
            all = coa_contacts_merge(all, coa_file_contacts(&sides[i]->file, &r->arena), &r->arena);
    }
    return all;
}

int rotation_load(struct rotation *r, struct rotation_side *side)
{
    if (side->path == NULL)
        return 0;
    coa_coalition_file_done(&side->file);
    if (coa_file_open(&side->file, side->path, rotation_loader(r), r->fault) != 0)
        return MK_EINVALID;
    if (side->file.serialised || side->file.lattice != NULL)
        return mk_fault(r->fault, MK_EINVALID, "%s: give a coalition file or an organism file",
                        side->path);
    if (files_unreadable(&side->file) != NULL)
        return mk_fault(r->fault, MK_EINVALID,
                        "%s; correct that file, or name the member's handshake as its `config`",
                        files_unreadable(&side->file));
    coa_coalition_derive(&side->file.config, &side->ids, NULL);
    side->issuer = files_issuer(side, &r->arena);
    return 0;
}

/* A `continues` that is there may be a table of any style, so its keys are set one by one. */
static int files_set_continuation(struct rotation *r, struct mk_buf *text,
                                  const struct coa_continuation *c)
{
    struct mk_arena *a = &r->arena;
    const char *const keys[] = {"module", "size", "root", "digest"};
    const char *const values[] = {mk_arena_printf(a, "\"%s\"", MK_HEX(&c->module)),
                                  mk_arena_printf(a, "%" PRIu64, c->size),
                                  mk_arena_printf(a, "\"%s\"", MK_HEX(&c->root)),
                                  mk_arena_printf(a, "\"%s\"", MK_HEX(&c->digest))};
    int rv = 0;

    coa_text_set(text, "chronicle.continues", "{ digest = \"\" }", NULL); /* unless it is there */
    for (size_t i = 0; rv == 0 && i < MK_COUNT(keys); i++)
        rv = coa_text_set(text, mk_arena_printf(a, "chronicle.continues.%s", keys[i]), values[i],
                          r->fault);
    return rv;
}

static void files_put_name(struct mk_buf *list, struct mk_str name)
{
    mk_buf_put_str(list, list->n > 0 ? ", " : "[");
    mk_print_json_str(list, name);
}

static int files_set_spent_names(struct rotation *r, struct mk_buf *text)
{
    const struct coa_coalition_file *old = &r->before.file, *new = &r->after.file;
    struct mk_buf list = {0};
    size_t stated;

    for (size_t i = 0; i < new->spent_names.n; i++)
        files_put_name(&list, new->spent_names.v[i]);
    stated = list.n;
    for (size_t i = 0; i < old->spent_names.n; i++) {
        if (!coa_name_is_spent(new, old->spent_names.v[i]))
            files_put_name(&list, old->spent_names.v[i]);
    }
    if (r->renames && !coa_name_is_spent(new, old->config.instance_name))
        files_put_name(&list, old->config.instance_name);
    if (list.n == stated) {
        mk_buf_done(&list);
        return 0;
    }
    mk_buf_put_u8(&list, ']');
    return coa_text_set(text, "spent_names", mk_arena_keep(&r->arena, &list).p, r->fault);
}

/** The operator's file is replaced only by a text that can be read. */
static int files_replace(struct rotation *r, struct mk_bytes text)
{
    struct coa_coalition_file trial;
    int rv = coa_coalition_file_parse(&trial, r->after.path, text, NULL, r->fault);

    coa_coalition_file_done(&trial);
    if (rv == 0)
        rv = mk_files_write(r->o->loop, r->after.path, MK_FILES_SPARE_SECRETS, text, r->fault);
    if (rv == 0)
        rv = rotation_load(r, &r->after);
    if (rv == 0)
        rv = rotation_plan(r);
    return rv != 0 ? rv : rotation_introduce(r);
}

int rotation_complete_text(struct rotation *r, struct mk_buf *text,
                           const struct coa_continuation *continues)
{
    const int rv = continues != NULL ? files_set_continuation(r, text, continues) : 0;

    return rv != 0 ? rv : files_set_spent_names(r, text);
}

int rotation_complete_file(struct rotation *r, const struct coa_continuation *continues)
{
    struct mk_buf text = {0};
    struct mk_bytes was;
    int rv = rotation_read(r->o->loop, &was, r->after.path, &r->arena, r->fault);

    if (rv != 0)
        return rv;
    mk_buf_put(&text, was.p, was.n);
    rv = rotation_complete_text(r, &text, continues);
    if (rv == 0 && !mk_bytes_eq(was, mk_buf_bytes(&text)))
        rv = files_replace(r, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return rv;
}
