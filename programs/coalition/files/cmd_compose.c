/* cmd_compose.c - `coalition compose TYPE NAME MEMBER...`: the file of a composite organism, or of
 * a coalition, from its members' files.
 *
 * The text is parsed before it is written, so the service's own rules say what is still missing. */
#include "program.h"
#include "target.h"
#include "toml_out.h"
#include "known_services.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COMPOSE_SETS_MAX 32u

struct composing {
    struct words words; /* TYPE NAME MEMBER... */
    const char *output, *operator_, *sets[COMPOSE_SETS_MAX];
    unsigned n_sets;
    const struct coa_service *service; /* NULL: a coalition */
    struct mk_buf keys, lattices, members, span;
    struct mk_arena arena;
};

/** [ROLE=]FILE[:PART] */
struct member {
    const char *role, *path, *part;
    struct coa_coalition_file file;
};

static void compose_parse(struct composing *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "FILE", "Write to this new file (default: standard output)",
         .text = &c->output},
        {"set", 's', "KEY=VALUE",
         "An additional line of TOML for [content], or for the top of a coalition file; may be "
         "repeated",
         .text = c->sets, .count = &c->n_sets, .max = COMPOSE_SETS_MAX},
        {"operator", 0, "PEER", "The operator of the new file, and of members that state none",
         .text = &c->operator_},
        {0},
    };
    const struct syntax syntax = {
        .usage = "TYPE NAME [ROLE=]FILE[:PART]...",
        .options = options,
        .least = 3,
        .most = WORDS_MAX - 1,
    };

    parse_command(&c->words, &syntax, argc, argv);
}

static bool compose_has_field(const struct coa_service *s, const char *name)
{
    for (size_t i = 0; s != NULL && s->content.type != NULL && i < s->content.type->n_fields; i++) {
        if (strcmp(s->content.type->fields[i].name, name) == 0)
            return true;
    }
    return false;
}

static int compose_choose_service(struct composing *c)
{
    const char *known = "coalition";

    if (strcmp(c->words.v[0], known) == 0)
        return 0;
    c->service = coa_service_of(coa_known_services(), mk_str_of(c->words.v[0]));
    if (compose_has_field(c->service, "frame"))
        return 0;
    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        if (compose_has_field(*s, "frame"))
            known = mk_arena_printf(&c->arena, "%s, %s", known, (*s)->type);
    }
    return complain(STATUS_USAGE,
                    "%s is not composed; TYPE is one of %s. For another type, start from "
                    "`coalition services TYPE --example`",
                    c->words.v[0], known);
}

/** A word that is a file as it stands is not split. */
static struct member compose_split(struct composing *c, const char *word)
{
    char *path = mk_arena_printf(&c->arena, "%s", word), *cut = strchr(path, '=');
    struct member m = {.path = path};

    if (cut != NULL && !path_exists(path)) {
        *cut = '\0';
        m = (struct member){path, cut + 1};
    }
    cut = strrchr(m.path, ':');
    if (cut != NULL && !path_exists(m.path)) {
        *cut = '\0';
        m.part = cut + 1;
    }
    return m;
}

static void compose_put_lattice(struct mk_buf *out, const char *table,
                                const struct coa_lattice_file *l)
{
    const struct mk_id stable_id = coa_lattice_stable_id(&l->config);

    coa_toml_put(out, "\n[[%s]]\nname = \"%s\"\nstable_id = \"%s\"\n", table, l->config.name.p,
                 MK_HEX(&stable_id));
}

/* --- a coalition ------------------------------------------------------------------------------ */

/** The path as the new file must state it: relative to its folder if it lies below that. */
static const char *compose_path(struct composing *c, const char *path)
{
    const char *beside =
        mk_files_beside(&c->arena, c->output != NULL ? c->output : "", MK_STR("."));
    char folder[PATH_MAX], full[PATH_MAX];
    size_t n;

    if (realpath(beside, folder) == NULL || realpath(path, full) == NULL)
        return path;
    n = strlen(folder);
    return mk_arena_printf(&c->arena, "%s",
                           strncmp(full, folder, n) == 0 && full[n] == '/' ? full + n + 1 : full);
}

static int compose_list(struct composing *c, const struct member *m)
{
    const struct coa_organism_ref *o = m->file.config.organisms.v;
    const char *path = compose_path(c, target_file(m->path));
    const struct coa_notes *own;

    if (m->part != NULL || (m->file.lattice == NULL && m->file.alone == NULL))
        return complain(STATUS_USAGE, "%s: a coalition's member is a whole lattice or organism",
                        m->path);
    if (m->file.lattice != NULL) {
        compose_put_lattice(&c->span, "lattice", m->file.lattice);
        coa_toml_text(&c->span, "config", mk_str_of(path));
        own = &m->file.lattice->notes;
    } else {
        coa_toml_organism(&c->span, "organism", m->role != NULL ? mk_str_of(m->role) : o->role,
                          &o->stable_id, NULL, path);
        own = &m->file.alone->notes;
    }
    /* The modules do not read `config`: without this line the member's card is the coalition's. */
    if (own->operator.some)
        coa_toml_put(&c->span, "operator = \"%s\"\n", MK_HEX(&own->operator.v));
    return 0;
}

/* --- a composite ------------------------------------------------------------------------------ */

static const char *compose_part(const struct composing *c, const struct member *m)
{
    static const char *const usual[][2] = {{"intents", "unseal"}, {"ledger", "tally"}};

    for (size_t i = 0; m->part == NULL && m->file.lattice != NULL && i < MK_COUNT(usual); i++) {
        if (strcmp(c->service->type, usual[i][0]) == 0)
            return usual[i][1];
    }
    return m->part;
}

static void compose_put_clock(struct composing *c, const struct coa_coalition_file *f)
{
    struct coa_start s = {0};

    if (coa_module_start(&s, &f->config, COA_ALMANAC, &c->arena, NULL) == 0)
        coa_toml_put(&c->keys, "clock = { almanac = \"%s\", cadence_ms = %u }\n",
                     MK_HEX(&s.deployment),
                     (unsigned)((const struct coa_almanac_content *)s.content)->cadence_ms);
}

static void compose_span(struct composing *c, const struct member *m,
                         const struct coa_component *of)
{
    struct mk_id lattice;

    if (of->is_module && of->kind == COA_ALMANAC)
        compose_put_clock(c, &m->file);
    if (of->is_module)
        return;
    if (m->file.lattice == NULL || !compose_has_field(c->service, "lattices") ||
        (m->role != NULL && strcmp(m->role, "voice") != 0)) {
        coa_toml_organism(&c->span, "span.organism",
                          of->organism != NULL ? of->organism->config.name : of->reference.label,
                          &of->reference.stable_id, NULL, NULL);
        return;
    }
    lattice = coa_lattice_stable_id(&m->file.lattice->config);
    coa_toml_put(&c->lattices, "    \"%s\",\n", MK_HEX(&lattice));
    compose_put_lattice(&c->span, "span.lattice", m->file.lattice);
}

static int compose_observe(struct composing *c, const struct member *m)
{
    const char *operator_ = c->operator_;
    char hex[MK_ID_HEX];
    struct mk_fault fault;
    struct coa_component of;

    if (coa_file_component(&of, &m->file, compose_part(c, m), &c->arena, &fault) != 0)
        return complain(STATUS_USAGE, "%s: %s; give it as FILE:PART", m->path, fault.text);
    if (of.reference.operator_.some)
        operator_ = mk_peer_hex(&of.reference.operator_.v, hex);
    if (operator_ == NULL)
        return complain(STATUS_USAGE, "%s states no operator; add one to it, or give --operator",
                        m->path);
    coa_toml_put(&c->members, "\n[[content.members]]\nstable_id = \"%s\"\noperator = \"%s\"\n",
                 MK_HEX(&of.reference.stable_id), operator_);
    if (m->role != NULL || (of.is_module && of.kind == COA_ALMANAC))
        coa_toml_text(&c->members, "role", mk_str_of(m->role != NULL ? m->role : "clock"));
    compose_span(c, m, &of);
    return 0;
}

/* --- the file --------------------------------------------------------------------------------- */

static struct mk_bytes compose_text(struct composing *c)
{
    struct mk_buf out = {0};

    coa_toml_head(&out, c->service != NULL ? "organism" : NULL, mk_str_of(c->words.v[1]), NULL);
    if (c->operator_ != NULL)
        coa_toml_text(&out, "operator", mk_str_of(c->operator_));
    if (c->service != NULL)
        coa_toml_content(&out, c->service->type, NULL, NULL);
    for (unsigned i = 0; i < c->n_sets; i++)
        mk_buf_printf(&out, "%s\n", c->sets[i]);
    mk_buf_put(&out, c->keys.p, c->keys.n);
    if (c->lattices.n > 0)
        mk_buf_printf(&out, "lattices = [\n%s]\n", mk_buf_text(&c->lattices));
    mk_buf_put(&out, c->members.p, c->members.n);
    mk_buf_put(&out, c->span.p, c->span.n);
    return mk_str_bytes(mk_arena_keep(&c->arena, &out));
}

static int compose_finish(struct composing *c)
{
    const char *name = c->output != NULL ? c->output : "the new file";
    const struct mk_bytes text = compose_text(c);
    struct coa_coalition_file coalition = {0};
    struct coa_organism_file organism = {0};
    struct mk_fault fault;
    int rv = c->service != NULL
                 ? coa_organism_file_read(&organism, name, text, disk_loader(), &fault)
                 : coa_coalition_file_parse(&coalition, name, text, disk_loader(), &fault);

    coa_organism_file_done(&organism);
    coa_coalition_file_done(&coalition);
    if (rv != 0)
        return complain(STATUS_USAGE,
                        "%s; nothing was written. Keys are given as --set 'KEY = \"VALUE\"'",
                        fault.text);
    if (c->output == NULL)
        return fwrite(text.p, 1, text.n, stdout) == text.n ? STATUS_DONE : STATUS_CHECK;
    if (path_exists(c->output))
        return complain(STATUS_CHECK, "%s exists; remove it, or choose another name", c->output);
    return save_file(c->output, text, 0644);
}

int cmd_compose(int argc, char **argv)
{
    struct composing c = {0};
    int status;

    compose_parse(&c, argc, argv);
    status = compose_choose_service(&c);
    for (unsigned i = 2; status == 0 && i < c.words.n; i++) {
        struct member m = compose_split(&c, c.words.v[i]);

        status = load_bindable(&m.file, m.path);
        if (status == 0)
            status = c.service != NULL ? compose_observe(&c, &m) : compose_list(&c, &m);
        coa_coalition_file_done(&m.file);
    }
    if (status == 0)
        status = compose_finish(&c);
    mk_buf_done(&c.keys);
    mk_buf_done(&c.lattices);
    mk_buf_done(&c.members);
    mk_buf_done(&c.span);
    mk_arena_done(&c.arena);
    return status;
}
