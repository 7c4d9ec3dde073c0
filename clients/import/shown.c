/* shown.c - see shown.h. */
#include "import/shown.h"

#include "gateway/tools/tasks/source_fields.h"

#include <string.h>

/* These become the task's text, state, tags, links and notes, or its `source`. */
static const char mapped[] =
    " id title description design acceptance_criteria notes close_reason status priority labels"
    " dependencies comments assignee created_by created_at updated_at closed_at issue_type type"
    " resolution source_status defer_until pinned ephemeral number stateReason closed coalition ";

static const struct {
    const char *field, *key;
    bool is_list;
} places[] = {{"external_ref", "external_ref"},
              {"url", "external_ref"},
              {"milestone", "milestone"},
              {"due_at", "due"},
              {"due_date", "due"},
              {"dueDate", "due"},
              {"due", "due"},
              {"references", "references", true},
              {"documentation", "references", true},
              {"spec_id", "references", true}};

static bool shown_is_empty(const json_t *value)
{
    if (json_is_string(value))
        return web_str(value).n == 0;
    if (json_is_array(value) || json_is_object(value))
        return json_array_size(value) + json_object_size(value) == 0;
    return !json_is_true(value) && json_number_value(value) == 0;
}

/* False: it does not fit. */
static bool shown_add(json_t *io, const char *key, json_t *value, bool is_list)
{
    const struct mk_str text = web_str(value);

    if (text.n == 0 || text.n > DOOR_SOURCE_TEXT_MAX)
        return false;
    if (is_list && json_array_size(json_object_get(io, key)) < DOOR_SOURCE_LIST_MAX) {
        backlog_append(io, key, json_incref(value));
        return true;
    }
    return !web_has(io, key) && json_object_set(io, key, value) == 0;
}

/* False: some of it is not shown. */
static bool shown_place(json_t *io, const char *field, json_t *value)
{
    for (size_t i = 0; i < MK_COUNT(places); i++) {
        bool whole = true;

        if (strcmp(field, places[i].field) != 0)
            continue;
        if (web_has(value, "title")) { /* a milestone of GitHub */
            if (web_has(value, "dueOn") || web_has(value, "due_on"))
                shown_add(io, "due",
                          json_object_get(value, web_has(value, "dueOn") ? "dueOn" : "due_on"),
                          false);
            value = json_object_get(value, "title");
        }
        if (!json_is_array(value))
            return shown_add(io, places[i].key, value, places[i].is_list);
        for (size_t k = 0; k < json_array_size(value); k++)
            whole &= shown_add(io, places[i].key, json_array_get(value, k), places[i].is_list);
        return whole;
    }
    return false;
}

/* False: there are too many. */
static bool shown_add_links(json_t *io, const json_t *dependencies)
{
    bool whole = true;

    for (size_t i = 0; i < json_array_size(dependencies); i++) {
        const json_t *d = json_array_get(dependencies, i);
        json_t *text;

        if (backlog_relation_of(d) == BACKLOG_BLOCKER || backlog_relation_of(d) == BACKLOG_PARENT)
            continue;
        text = json_sprintf("%s %s", web_get_text(d, "type"), web_get_text(d, "depends_on_id"));
        whole &= shown_add(io, "links", text, true);
        json_decref(text);
    }
    return whole;
}

static bool shown_is_mapped(const char *field, const json_t *value)
{
    const size_t n = strlen(field);

    if (strcmp(field, "assignees") == 0)
        return json_array_size(value) == 1;
    if (strcmp(field, "_type") == 0) /* `bd export` says "issue" */
        return true;
    for (struct mk_str rest = mk_str_of(mapped); n > 0 && rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, ' '), field))
            return true;
    }
    return false;
}

json_t *import_shown_fields(json_t *record, json_t *io_counts)
{
    json_t *shown = json_object(), *value;
    const char *field;

    json_object_foreach(record, field, value)
    {
        const bool is_whole = strcmp(field, "dependencies") == 0
                                  ? shown_add_links(shown, value)
                                  : shown_is_empty(value) || shown_is_mapped(field, value) ||
                                        shown_place(shown, field, value);

        if (!is_whole && io_counts != NULL)
            web_set_number(io_counts, field, web_get_number(io_counts, field) + 1);
    }
    return shown;
}
