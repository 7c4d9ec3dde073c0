/* postponing.c - see postponing.h. */
#include "import/postponing.h"

#include "board/withholding.h"
#include "import/texts.h"
#include "kit/numbers.h"

#include <mosaik/display.h>

#include <strings.h>

uint64_t import_tag_until(struct mk_str tag)
{
    return board_postponed_until((struct board_tags){&tag, 1});
}

uint64_t import_tags_until(const json_t *tags)
{
    uint64_t until_ms = 0;

    for (size_t i = 0; i < json_array_size(tags); i++)
        until_ms = mk_max(until_ms, import_tag_until(web_str(json_array_get(tags, i))));
    return until_ms;
}

struct mk_str import_postponing_tag(uint64_t until_ms, struct mk_arena *a)
{
    char date[MK_DATE_TEXT];

    if (until_ms == UINT64_MAX)
        return MK_STR(BOARD_DEFERRED);
    return mk_str_of(
        mk_arena_printf(a, BOARD_DEFERRED ":%.10s", mk_date_text(until_ms / COA_SECOND_MS, date)));
}

/* A tag names a day, so a later time of day becomes the next one. */
static uint64_t postponing_date(const json_t *record)
{
    const struct mk_str text = web_get_str(record, "defer_until");
    const json_t *value = json_object_get(record, "defer_until");
    const uint64_t ms = import_date_ms(record, "defer_until");

    if (ms > 0)
        return (ms + COA_DAY_MS - 1) / COA_DAY_MS * COA_DAY_MS;
    /* Programs write these two years for "never set". */
    return value == NULL || json_is_null(value) || (json_is_string(value) && text.n == 0) ||
                   mk_str_starts(text, "0001-") || mk_str_starts(text, "1970-")
               ? 0
               : UINT64_MAX;
}

static bool postponing_has_pinned_status(const json_t *record)
{
    return strcasecmp(web_get_text(record, "status"), "pinned") == 0;
}

/* Why a task is withheld, but not its children; or NULL. Work that is started or assigned is
 * withheld whatever its source. The rest is what `bd ready` leaves out. */
static const char *postponing_why_only_itself(const json_t *record, struct import_situation s)
{
    static const char *const types[] = {"gate",  "molecule", "merge-request", "rig",
                                        "agent", "role",     "message"};
    const enum backlog_status status = backlog_status_of(record);

    if (postponing_has_pinned_status(record))
        return "pinned";
    /* An export of a board says for itself whether the task was postponed. */
    if (web_has(json_object_get(record, "coalition"), "task"))
        return NULL;
    if (s.is_beads && json_is_true(json_object_get(record, "pinned")))
        return "pinned";
    if (status == BACKLOG_STARTED)
        return "in progress";
    if (s.has_outside_assignee)
        return "assigned to somebody who is not a member";
    if (!s.is_beads)
        return NULL;
    if (status == BACKLOG_UNKNOWN)
        return "with a custom status";
    for (size_t i = 0; i < MK_COUNT(types); i++) {
        if (web_is(record, "issue_type", types[i]))
            return "of a type that is not work";
    }
    return json_is_true(json_object_get(record, "ephemeral")) ? "ephemeral" : NULL;
}

/* The tag also stops the subtasks. A task that has open ones is not handed out anyway. */
static const char *postponing_why_indefinitely(const json_t *record, struct import_situation s)
{
    const char *why = postponing_why_only_itself(record, s);

    if (s.is_incomplete)
        return "with a record that is partly unreadable";
    if (s.awaits_skipped)
        return "that may wait for a skipped record";
    if (why != NULL && !s.has_open_children)
        return why;
    if (backlog_is_marked_blocked(record))
        return "marked as blocked";
    if (s.awaits_failure)
        return "needed only if another fails";
    if (json_is_true(json_object_get(json_object_get(record, "coalition"), "postponed")))
        return "deferred or drafts";
    /* beads reopens a deferred issue on its date. */
    return backlog_status_of(record) == BACKLOG_DEFERRED && !postponing_has_pinned_status(record) &&
                   postponing_date(record) == 0
               ? "deferred or drafts"
               : NULL;
}

uint64_t import_postponed_until(const json_t *record, const char **ret_why,
                                struct import_situation s)
{
    const enum backlog_status status = backlog_status_of(record);
    const char *why = postponing_why_indefinitely(record, s);
    const uint64_t until_ms =
        why != NULL
            ? UINT64_MAX
            : mk_max(postponing_date(record), import_tags_until(json_object_get(record, "labels")));

    *ret_why = why != NULL ? why : until_ms < UINT64_MAX ? "until a date" : "deferred or drafts";
    return status == BACKLOG_DONE || status == BACKLOG_CANCELLED ? 0 : until_ms;
}

void import_set_postponed(json_t *record, uint64_t until_ms)
{
    json_t *labels = json_object_get(record, "labels");
    char date[MK_DATE_TEXT];

    if (backlog_is_marked_blocked(record) || backlog_status_of(record) == BACKLOG_DEFERRED) {
        backlog_set_status(record, BACKLOG_OPEN);
        json_object_del(record, "source_status");
    }
    json_object_del(record, "defer_until");
    if (until_ms == 0)
        json_object_del(record, "pinned");
    for (size_t i = json_array_size(labels); i-- > 0;) {
        const uint64_t stated = import_tag_until(web_str(json_array_get(labels, i)));

        if (stated != 0 && stated != until_ms)
            json_array_remove(labels, i);
    }
    if (until_ms == UINT64_MAX && backlog_status_of(record) == BACKLOG_OPEN)
        backlog_set_status(record, BACKLOG_DEFERRED);
    if (until_ms > 0 && until_ms < UINT64_MAX)
        json_object_set_new(record, "defer_until",
                            json_string(mk_date_text(until_ms / COA_SECOND_MS, date)));
}
