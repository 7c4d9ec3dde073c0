/* report.c - see report.h. Names from the source are escaped, since they go to a terminal. */
#include "import/report.h"

#include <mosaik/display.h>

#define LINES_SHOWN 50u /* of one list; --json has all */
#define IMPORT_CUT_OFF \
    "the file looks cut off, since it ends within a record, so tasks may be missing"

const char *import_counted(struct coa_tool *t, size_t n, const char *noun)
{
    return mk_arena_printf(&t->arena, "%zu %s%s", n, noun, n == 1 ? "" : "s");
}

const char *import_summary(struct coa_tool *t, const struct import_plan *p)
{
    return mk_arena_printf(&t->arena, "%s, %s and %s from %s", import_counted(t, p->tasks, "task"),
                           import_counted(t, p->notes, "note"), import_counted(t, p->links, "link"),
                           p->backlog->format);
}

static const char *report_escaped(struct coa_tool *t, struct mk_str text)
{
    return mk_display_text(&t->arena, text).p;
}

static const char *report_field(struct coa_tool *t, const json_t *o, const char *key)
{
    return report_escaped(t, web_get_str(o, key));
}

static const char *report_damage(struct coa_tool *t, const json_t *x)
{
    return mk_arena_printf(&t->arena, "%s %s: %s", web_get_text(x, "action"),
                           web_is(x, "id", "") ? "a record" : report_field(t, x, "id"),
                           report_field(t, x, "why"));
}

static void report_counts(struct coa_tool *t, const char *heading, json_t *counts)
{
    const char *what;
    json_t *entry;

    if (json_object_size(counts) > 0)
        coa_tool_print(t, "%s", heading);
    json_object_foreach(counts, what, entry)
    {
        if (json_is_object(entry))
            coa_tool_print(t, "%7zu  %s (first: %s)", (size_t)web_get_number(entry, "count"),
                           report_escaped(t, mk_str_of(what)), report_field(t, entry, "first"));
        else
            coa_tool_print(t, "%7zu  %s", (size_t)web_get_number(counts, what),
                           report_escaped(t, mk_str_of(what)));
    }
}

static void report_list(struct coa_tool *t, const char *heading, const json_t *list)
{
    const size_t n = json_array_size(list);

    if (n > 0)
        coa_tool_print(t, "%s", heading);
    for (size_t i = 0; i < mk_min(n, LINES_SHOWN); i++) {
        const json_t *x = json_array_get(list, i);

        if (web_has(x, "action"))
            coa_tool_print(t, "  %s", report_damage(t, x));
        else if (web_has(x, "file"))
            coa_tool_print(t, "  %s: %s", report_field(t, x, "file"), web_get_text(x, "why"));
        else
            coa_tool_print(t, "  %s (%s), %s: %s", report_field(t, x, "id"),
                           web_get_text(x, "task"), web_get_text(x, "field"),
                           report_field(t, x, "why"));
    }
    if (n > LINES_SHOWN)
        coa_tool_print(t, "  and %zu more, which --json lists", n - LINES_SHOWN);
}

static void report_json(struct coa_tool *t, const struct import_plan *p, bool dry_run)
{
    json_t *report =
        json_pack("{s:s,s:s,s:b,s:I,s:I,s:I,s:I,s:O,s:O,s:O,s:O}", "format", p->backlog->format,
                  "source", p->source, "dry_run", dry_run, "tasks", (json_int_t)p->tasks, "notes",
                  (json_int_t)p->notes, "links", (json_int_t)p->links, "present",
                  (json_int_t)p->present, "unmapped", p->backlog->unmapped, "postponed",
                  p->postponed, "export_only", p->export_only, "skipped", p->backlog->skipped);

    json_object_set(report, "damaged", p->backlog->damaged);
    json_object_set_new(report, "cut_off", json_boolean(p->backlog->is_cut_off));
    if (p->update)
        json_object_update_new(
            report, json_pack("{s:I,s:O,s:O,s:O}", "updated", (json_int_t)p->updated, "changes",
                              p->changes, "left", p->left, "close_commands", p->close_commands));
    web_print(t, report);
}

void import_report(struct coa_tool *t, const struct import_plan *p, bool dry_run)
{
    const size_t skipped = p->backlog->n_skipped, damaged = json_array_size(p->backlog->damaged);

    if (damaged > 0)
        coa_tool_note(t, "warning: the source has %s; correct the source, and import it %s",
                      import_counted(t, damaged, "damaged record"),
                      dry_run ? "then" : "again with --update");
    if (p->backlog->is_cut_off)
        coa_tool_note(t, "warning: " IMPORT_CUT_OFF
                         ". Keep the original; --strict refuses such a file");
    if (t->json) {
        report_json(t, p, dry_run);
        return;
    }
    coa_tool_print(t, "%s %s.", dry_run ? "Would import" : "Imported", import_summary(t, p));
    if (p->present > 0)
        coa_tool_print(t, "Already on the board: %s.", import_counted(t, p->present, "task"));
    if (p->update)
        coa_tool_print(t, "%s %s.", dry_run ? "Would update" : "Updated",
                       import_counted(t, p->updated, "task"));
    report_counts(t, "Changes:", p->changes);
    report_list(t, "Left as they are:", p->left);
    report_counts(t, "Postponed, so not handed out:", p->postponed);
    report_counts(t, "Could not be mapped exactly:", p->backlog->unmapped);
    report_list(t,
                mk_arena_printf(&t->arena, "Damaged records, %zu repaired and %zu skipped:",
                                damaged - skipped, skipped),
                p->backlog->damaged);
    report_list(t, "Skipped:", p->backlog->skipped);
    report_counts(t, "Fields that only the export shows:", p->export_only);
    if (json_array_size(p->close_commands) > 0)
        coa_tool_print(t, "# Done here, but open on GitHub:");
    for (size_t i = 0; i < json_array_size(p->close_commands); i++)
        coa_tool_print(t, "%s", web_str(json_array_get(p->close_commands, i)).p);
}

void import_report_damage(struct coa_tool *t, const struct backlog *b, size_t first)
{
    for (size_t i = first; i < mk_min(json_array_size(b->damaged), LINES_SHOWN); i++)
        coa_tool_note(t, "%s", report_damage(t, json_array_get(b->damaged, i)));
}

int import_refuse_damage(struct coa_tool *t, const struct backlog *b)
{
    const size_t damaged = json_array_size(b->damaged);

    if (damaged == 0)
        return 0;
    for (size_t i = 0; i < mk_min(damaged, LINES_SHOWN); i++)
        coa_tool_note(t, "%s", report_field(t, json_array_get(b->damaged, i), "why"));
    if (b->is_cut_off)
        return coa_tool_error(t, MK_EINVALID,
                              "nothing was imported: " IMPORT_CUT_OFF "; export it again");
    return coa_tool_error(t, MK_EINVALID,
                          "nothing was imported: the source has %s; correct it, or leave out "
                          "--strict",
                          import_counted(t, damaged, "damaged record"));
}

void import_report_failed_load(struct coa_tool *t, const struct backlog *b)
{
    if (b->format == NULL) /* the error has named the first */
        import_report_damage(t, b, 1);
    for (size_t i = 0; b->format == NULL && i < mk_min(json_array_size(b->skipped), LINES_SHOWN);
         i++)
        coa_tool_note(t, "%s is not a task: %s",
                      report_field(t, json_array_get(b->skipped, i), "file"),
                      web_get_text(json_array_get(b->skipped, i), "why"));
}
