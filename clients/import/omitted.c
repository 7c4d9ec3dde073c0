/* omitted.c - see omitted.h. */
#include "import/omitted.h"

static void omitted_add_files(json_t *files, struct board_attachments list)
{
    for (size_t i = 0; i < list.n; i++)
        json_object_set_new(files, MK_HEX(&list.v[i]), json_true());
}

void import_omissions_add(struct import_omissions *io, const struct import_task *t)
{
    if (io->files == NULL)
        io->files = json_object();
    io->texts += !t->text.some;
    omitted_add_files(io->files, t->card.attachments);
    if (t->card.result.some)
        omitted_add_files(io->files, t->card.result.v.attachments);
    for (size_t k = 0; k < t->n_records; k++)
        omitted_add_files(io->files, t->records[k].attachments);
}

json_t *import_omitted(struct import_omissions *o, const struct import_snapshot *board)
{
    json_t *omitted = json_pack(
        "{s:I,s:b,s:o*,s:I,s:I,s:[s,s,s,s,s]}", "archived_tasks", (json_int_t)board->archived,
        "archived_tasks_exact", board->archived_exact, "lost_tasks",
        board->lost > 0 ? json_integer((json_int_t)board->lost) : NULL, "expired_texts",
        (json_int_t)o->texts, "attachments", (json_int_t)json_object_size(o->files), "other",
        "messages", "private_messages", "shared_notes", "reservations", "proofs");

    json_decref(o->files);
    o->files = NULL;
    return omitted;
}

static void omitted_explain_tasks(struct coa_tool *t, size_t n, bool exact)
{
    const char *which =
        n == 0 ? "any tasks that have left the board; their number is unknown"
               : mk_arena_printf(&t->arena, "%s%zu %s left the board", exact ? "" : "at least ", n,
                                 n == 1 ? "task that has" : "tasks that have");

    coa_tool_note(t,
                  "warning: the export omits %s. In a society, a host's owner lists them with "
                  "`coalition society archive DIR --json`. Other boards delete them.",
                  which);
}

void import_omitted_explain(struct coa_tool *t, const json_t *omitted, bool from_copy)
{
    const size_t tasks = web_get_number(omitted, "archived_tasks");
    const size_t texts = web_get_number(omitted, "expired_texts");
    const size_t files = web_get_number(omitted, "attachments");
    const bool exact = json_is_true(json_object_get(omitted, "archived_tasks_exact"));

    if (web_has(omitted, "lost_tasks"))
        coa_tool_note(t, "warning: the export omits %zu archived task%s that no host has any more.",
                      tasks, tasks == 1 ? "" : "s");
    else if (tasks == 0 && !exact && from_copy)
        coa_tool_note(t, "The copy does not show whether an earlier release removed ended tasks.");
    else if (tasks > 0 || !exact)
        omitted_explain_tasks(t, tasks, exact);
    if (texts > 0)
        coa_tool_note(t,
                      "warning: the text of %zu task%s expired under an earlier release; the "
                      "export has only the title, and `text_missing`.",
                      texts, texts == 1 ? "" : "s");
    if (files > 0)
        coa_tool_note(t,
                      "The export names %zu attachment%s without the contents. `coalition agent do "
                      "%s fetch ID` gets one.",
                      files, files == 1 ? "" : "s", coa_tool_word(t, "HOME", 0));
    coa_tool_note(t, "An export has no messages (public or private), shared notes, "
                     "reservations or proofs. `coalition backup` on a host saves the society's "
                     "whole state.");
}
