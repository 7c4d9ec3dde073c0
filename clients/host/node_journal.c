/* node_journal.c - see node_journal.h. */
#include "host/node_journal.h"

#include <coalition/modules.h>
#include <internal/authored.h>
#include <mosaik/files.h>

#include <string.h>

static void journal_read(struct node_journal *j, struct mk_bytes text)
{
    mk_arena_done(&j->arena);
    j->text = mk_hash(text);
    j->settings = coa_journal_settings_read(text, &j->arena);
}

void node_journal_open(struct node_journal *ret, struct host_io *io, const char *config,
                       struct mk_bytes text)
{
    *ret = (struct node_journal){io, config};
    journal_read(ret, text);
    if (ret->settings.is_kept &&
        io_has(io, mk_files_beside(&ret->arena, config, MK_STR("membership.json")))) {
        ret->settings.is_kept = false;
        io_log_warning(io, "journal", "remove `journal` from the node file",
                       NODE_JOURNAL_NOT_IN_SOCIETY);
    }
}

/* Any other machine that erases is noticed when it first does (src/node/journal/keeper.c). */
static bool journal_is_of_eraser(const struct mk_component_options *o)
{
    static const char *const types[] = {"agent", "board", "workspace"};

    for (size_t i = 0; o->type != NULL && i < MK_COUNT(types); i++) {
        if (strcmp(o->type, types[i]) == 0)
            return true;
    }
    return mk_collections_will_erase(mk_machine_innermost(o->machine));
}

/* A coalition's modules tick and renew cards, so their journals would grow while nobody uses them.
 */
static bool journal_is_of_module(const struct mk_component_options *o)
{
    enum coa_module_kind kind;

    return o->type != NULL && coa_module_kind_of(&kind, mk_str_of(o->type)) == 0;
}

/* The committee needs this member more than anybody needs its journal, so it runs without one. */
void node_journal_keep(struct node_journal *j, struct mk_node *node,
                       const struct mk_component_options *o)
{
    struct mk_fault why = {{0}};

    if (!j->settings.is_kept || o->replica || journal_is_of_module(o))
        return;
    if (journal_is_of_eraser(o))
        io_log(j->io, &(struct mk_log_line){"journal", o->label, .warning = true,
                                            .text = "it keeps no journal, because its service "
                                                    "promises that erased texts leave the disk"});
    else if (mk_node_keep_journal(node, &o->deployment, &j->settings.readers, &why) != 0)
        io_log_warning(j->io, "journal", "no journal is kept until you fix this and restart",
                       why.text);
}

/* A file that has become invalid names no readers. Only a start turns the journal on or off. */
void node_journal_follow(struct node_journal *j, struct mk_node *node)
{
    struct mk_arena arena = {0};
    struct mk_fault unused;
    struct mk_bytes text;

    if (j->settings.is_kept && io_load(j->io, &arena, j->config, &text, &unused) == 0) {
        const struct mk_id hash = mk_hash(text);

        if (!mk_id_eq(&hash, &j->text)) {
            journal_read(j, text);
            j->settings.is_kept = true;
            mk_node_set_journal_readers(node, &j->settings.readers);
        }
    }
    mk_arena_done(&arena);
}

void node_journal_done(struct node_journal *j)
{
    mk_arena_done(&j->arena);
}
