/* node_journal.c - see node_journal.h. */
#include "host/node_journal.h"
#include "known_services.h"

#include <coalition/modules.h>
#include <internal/authored.h>
#include <internal/calls.h>
#include <internal/kept.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

/* --- the earlier organisms ---------------------------------------------------------------------
 */

static struct coa_names journal_parse_names(struct mk_str text, struct mk_arena *a)
{
    MK_AUTO_VEC(struct mk_str, names);

    while (text.n > 0)
        MK_VEC_PUSH(&names, mk_arena_str(a, mk_str_cut(&text, '\n')));
    return (struct coa_names){names.n > 0 ? MK_VEC_KEEP(&names, a) : NULL, names.n};
}

/* The text of their file. Without a node, the log is not looked into, and all organisms count.
 * It fails if a file cannot be read; that organism is left out, and so gives nobody a right. */
static int journal_list_earlier(struct host_io *io, struct mk_bytes *ret, struct mk_node *node,
                                const char *config, struct mk_arena *a, struct mk_fault *reterr)
{
    MK_AUTO(present_done) struct present p = {};
    MK_AUTO_BUF(text);
    const int rv = present_load(io, &p, config, reterr);

    for (const struct present_component *c = p.v; c < p.v + p.n; c++) {
        if (c->kind == NULL && !c->replica && strchr(c->name, '\n') == NULL &&
            (node == NULL || mk_node_has_stored(node, &c->deployment)))
            mk_buf_printf(&text, "%s\n", c->name);
    }
    *ret = mk_arena_bytes(a, mk_buf_bytes(&text));
    return rv;
}

/* With a node, it also stores them if nobody has yet, and if it knows them all. Only release 0.7.0
 * wrote node-wide readers, so they show a node's age even if its log is gone. After an error, *ret
 * has those that are known. */
static int journal_load_earlier(struct host_io *io, struct coa_names *ret, struct mk_node *node,
                                const char *config, const char *dir, bool has_wide_readers,
                                struct mk_arena *a, struct mk_fault *reterr)
{
    const char *path = mk_files_join(a, dir, MK_STR(NODE_JOURNAL_EARLIER_FILE));
    struct mk_bytes text = {0};
    int rv = 0;

    if (io_has(io, path)) {
        rv = io_load(io, a, path, &text, reterr);
        if (rv != 0)
            io_warn(io, "%s", reterr->text);
        *ret = journal_parse_names(mk_bytes_str(text), a);
        return rv;
    }
    if (has_wide_readers)
        rv = journal_list_earlier(io, &text, NULL, config, a, reterr);
    else if (node != NULL ? mk_node_has_stored(node, NULL)
                          : io_has(io, mk_files_join(a, dir, MK_STR("log"))))
        rv = journal_list_earlier(io, &text, node, config, a, reterr);
    if (node != NULL && (rv != 0 || mk_files_write(io->files, path, 0, text, reterr) != 0))
        io_log_warning(io, "journal",
                       "an organism that begins now will keep no journal after a restart, unless "
                       "the node file asks for one",
                       reterr->text);
    *ret = journal_parse_names(mk_bytes_str(text), a);
    return rv;
}

static bool journal_has_wide_readers(const struct coa_journal_settings *s)
{
    return s->wide_readers.is_public || s->wide_readers.n > 0;
}

static bool journal_is_earlier(struct coa_names earlier, struct mk_str name)
{
    for (size_t i = 0; i < earlier.n; i++) {
        if (mk_str_eq(earlier.v[i], name))
            return true;
    }
    return false;
}

static struct coa_journal_settings
journal_narrow_readers(struct coa_journal_settings s, struct coa_names earlier, struct mk_arena *a)
{
    const struct mk_journal_readers wide = s.wide_readers;

    s.wide_readers = (struct mk_journal_readers){0};
    for (size_t i = 0; i < earlier.n && (wide.is_public || wide.n > 0); i++) {
        struct mk_journal_readers *readers = &coa_journal_edit(&s, earlier.v[i], a)->readers;

        if (wide.is_public)
            *readers = wide;
        for (size_t k = 0; k < wide.n; k++)
            coa_journal_add_reader(readers, &wide.v[k], a);
    }
    return s;
}

static struct node_journals journal_load(struct host_io *io, struct mk_node *node,
                                         const char *config, const char *dir, struct mk_bytes text,
                                         struct mk_arena *a)
{
    const struct coa_journal_settings s = coa_journal_settings_read(text, a);
    struct coa_names earlier;
    struct mk_fault why = {};
    const int rv = journal_load_earlier(io, &earlier, node, config, dir,
                                        journal_has_wide_readers(&s), a, &why);

    return (struct node_journals){
        journal_narrow_readers(s, earlier, a), earlier,
        io_has(io, mk_files_beside(a, config, MK_STR("membership.json"))),
        rv != 0 && journal_has_wide_readers(&s) ? mk_arena_printf(a, "%s", why.text) : NULL};
}

struct node_journals node_journals_load(struct host_io *io, const char *config, struct mk_arena *a)
{
    MK_AUTO(coa_node_file_done) struct coa_node_file file = {};
    struct coa_journal_settings s;
    struct mk_fault why = {};
    struct mk_bytes text;

    if (io_load(io, a, config, &text, &why) != 0)
        return (struct node_journals){0};
    if (coa_node_file_parse(&file, config, text, &why) == 0)
        return journal_load(io, NULL, config, mk_files_beside(a, config, file.dir), text, a);
    s = coa_journal_settings_read(text, a); /* its owner is replacing it */
    return (struct node_journals){
        journal_narrow_readers(s, (struct coa_names){0}, a),
        .unconverted = journal_has_wide_readers(&s) ? mk_arena_printf(a, "%s", why.text) : NULL};
}

/* --- the decision ------------------------------------------------------------------------------
 */

/* Any other machine that erases is noticed when it first does (src/node/journal/keeper.c). */
static bool journal_is_of_eraser(const char *type)
{
    static const char *const types[] = {"agent", "board", "workspace"};

    for (size_t i = 0; i < MK_COUNT(types); i++) {
        if (strcmp(type, types[i]) == 0)
            return true;
    }
    return false;
}

static enum coa_journal_choice journal_choice_of(const struct coa_journal_settings *s,
                                                 struct mk_str name)
{
    const enum coa_journal_choice own = coa_journal_of(s, name).keep;

    return own != COA_JOURNAL_UNSTATED ? own : s->keep;
}

/* A coalition's modules tick and renew cards, so their journals would grow while nobody uses them.
 */
static bool journal_is_wanted(const struct node_journals *j, struct mk_str name, const char *type,
                              bool has_stream)
{
    const enum coa_journal_choice choice = journal_choice_of(&j->stated, name);
    const bool has_only_maps = strcmp(type, "collections") == 0 && !has_stream;
    enum coa_module_kind kind;

    /* A society's own organisms are a board, a workspace and maps. */
    if (coa_module_kind_of(&kind, mk_str_of(type)) == 0 ||
        (j->is_society && (has_only_maps || journal_is_of_eraser(type))))
        return false;
    if (choice != COA_JOURNAL_UNSTATED)
        return choice == COA_JOURNAL_ON;
    if (journal_is_earlier(j->earlier, name))
        return false;
    return strcmp(type, "collections") == 0 ? has_stream
                                            : coa_service_of(coa_services, mk_str_of(type)) == NULL;
}

bool node_journals_cover(const struct node_journals *j, const struct present_component *c)
{
    const struct coa_service *service = coa_organism_interface(c->organism);
    const char *type = service != NULL ? service->type : ""; /* one that this program lacks */
    bool has_stream = false;

    if (c->organism == NULL || c->replica || journal_is_of_eraser(type))
        return false;
    for (unsigned i = 0; i < c->organism->n_declared; i++)
        has_stream |= c->organism->declared[i].kind == MK_SURFACE_STREAM;
    return journal_is_wanted(j, mk_str_of(c->name), type, has_stream);
}

/* --- in words ----------------------------------------------------------------------------------
 */

/* As in components.c, the node file's takes the place of the published one. */
static struct mk_str journal_promised_retention(const struct present *p,
                                                const struct present_component *c,
                                                struct mk_arena *a)
{
    const struct generations *g = &p->generations;
    enum coa_module_kind kind;

    for (size_t i = 0; i < g->node.n_components; i++) {
        const struct coa_node_component *x = &g->node.components[i];

        if (x->retention.p != NULL && (c->kind == NULL || mk_str_is(x->component, c->kind)) &&
            strcmp(mk_files_beside(a, g->config, x->file), c->stated) == 0)
            return x->retention;
    }
    if (c->organism != NULL)
        return c->organism->notes.retention;
    return coa_module_kind_of(&kind, mk_str_of(c->name)) == 0 ? c->opened->modules[kind].retention
                                                              : (struct mk_str){0};
}

const char *node_journals_describe(const struct present *p, const struct present_component *c,
                                   struct mk_arena *a)
{
    const struct node_journals j = node_journals_load(p->generations.io, p->generations.config, a);
    const char *data =
        coa_kept_data(c->organism, coa_service_of(coa_known_services(), mk_str_of(c->name)),
                      journal_promised_retention(p, c, a), a);

    return mk_arena_printf(a, "%s %s",
                           node_journals_cover(&j, c) ? "a journal of every command and change,"
                                                      : "no journal; only",
                           data);
}

/* --- a running node ----------------------------------------------------------------------------
 */

static void journal_read_readers(struct node_journal *j, struct mk_bytes text)
{
    struct coa_journal_settings s;

    mk_arena_done(&j->now_arena);
    s = coa_journal_settings_read(text, &j->now_arena);
    j->text = mk_hash(text);
    j->has_wide_readers = journal_has_wide_readers(&s);
    j->now = journal_narrow_readers(s, j->at_start.earlier, &j->now_arena);
}

void node_journal_open(struct node_journal *ret, struct host_io *io, struct mk_node *node,
                       const char *config, const char *dir, struct mk_bytes text)
{
    *ret = (struct node_journal){io, config};
    ret->at_start = journal_load(io, node, config, dir, text, &ret->arena);
    journal_read_readers(ret, text);
}

static void journal_note_member(struct node_journal *j, const struct mk_component_options *o,
                                bool is_chosen)
{
    for (size_t i = 0; i < j->members.n; i++) {
        if (mk_id_eq(&j->members.v[i].deployment, &o->deployment)) {
            j->members.v[i].is_chosen = is_chosen;
            return;
        }
    }
    MK_VEC_PUSH(&j->members, (struct node_journal_member){
                                 o->deployment, mk_arena_str(&j->arena, o->label), is_chosen});
    if (j->has_wide_readers && !journal_is_earlier(j->at_start.earlier, o->label))
        io_log(j->io,
               &(struct mk_log_line){"journal", o->label, .warning = true,
                                     .text = "`journal_readers` does not apply to it; name its own "
                                             "readers with `coalition host journal`"});
}

/* The committee needs this member more than anybody needs its journal, so it runs without one. */
void node_journal_keep(struct node_journal *j, struct mk_node *node,
                       const struct mk_component_options *o)
{
    const struct mk_journal_options wanted = {
        coa_journal_of(&j->now, o->label).readers,
        .is_chosen = journal_choice_of(&j->at_start.stated, o->label) == COA_JOURNAL_ON ||
                     journal_choice_of(&j->now, o->label) == COA_JOURNAL_ON};
    const char *type = o->type != NULL ? o->type : "";
    struct mk_fault why = {{0}};
    bool has_stream = false;

    if (j->io == NULL || o->replica)
        return;
    for (unsigned i = 0; i < o->machine->ops->n_surfaces; i++)
        has_stream |= o->machine->ops->surfaces[i].kind == MK_SURFACE_STREAM;
    if (!journal_is_wanted(&j->at_start, o->label, type, has_stream))
        return;
    if (journal_is_of_eraser(type) || mk_collections_will_erase(mk_machine_innermost(o->machine)))
        io_log(j->io, &(struct mk_log_line){"journal", o->label, .warning = true,
                                            .text = "it keeps no journal, because its service "
                                                    "promises that erased texts leave the disk"});
    else if (mk_node_keep_journal(node, &o->deployment, &wanted, &why) != 0)
        io_log_warning(j->io, "journal", "no journal is kept until you fix this and restart",
                       why.text);
    else
        journal_note_member(j, o, wanted.is_chosen);
}

/* A file that has become invalid names no readers. Only a start begins or ends a journal. */
void node_journal_follow(struct node_journal *j, struct mk_node *node)
{
    MK_AUTO_ARENA(arena);
    struct mk_fault unused;
    struct mk_bytes text;
    struct mk_id hash;

    if (j->io == NULL || io_load(j->io, &arena, j->config, &text, &unused) != 0)
        return;
    hash = mk_hash(text);
    if (mk_id_eq(&hash, &j->text))
        return;
    journal_read_readers(j, text);
    for (size_t i = 0; i < j->members.n; i++) {
        struct node_journal_member *m = &j->members.v[i];
        const struct mk_journal_options chosen = {coa_journal_of(&j->now, m->name).readers,
                                                  .is_chosen = true};

        mk_node_set_journal_readers(node, &m->deployment, &chosen.readers);
        if (m->is_chosen || journal_choice_of(&j->now, m->name) != COA_JOURNAL_ON)
            continue;
        m->is_chosen = mk_node_keep_journal(node, &m->deployment, &chosen, &unused) == 0;
        if (m->is_chosen)
            io_log(j->io,
                   &(struct mk_log_line){
                       "journal", m->name,
                       .text =
                           "the node file now asks for its journal, so only the owner deletes it"});
    }
}

void node_journal_done(struct node_journal *j)
{
    mk_vec_done(&j->members);
    mk_arena_done(&j->arena);
    mk_arena_done(&j->now_arena);
}
