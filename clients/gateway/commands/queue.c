/* queue.c - see queue.h. The list is read from the files, since a gateway would begin to deliver.
 */
#include "gateway/commands/queue.h"
#include "gateway/commands/approvals.h"
#include "gateway/commands/commands.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/home.h"
#include "gateway/directory/queue_files.h"
#include "prompt.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <unistd.h>

const char *const door_queue_help[] = {
    "--drop: Delete that change, or `all`, without sending it",
    "--retry: Queue that undelivered change again, or `all`; it asks first, at a terminal",
    "--file: The coalition file (default: coalition.toml in the agent directory)", NULL};

void door_queue_add_status(json_t *io_status, struct coa_tool *t, const char *home)
{
    json_t *entries = door_queue_load(t->loop, home, NULL);
    const struct door_queue_counts counts = door_queue_count(entries);
    char date[MK_DATE_TEXT];

    json_decref(entries);
    if (counts.open + counts.undelivered == 0)
        return;
    json_object_set_new(
        io_status, "queue",
        json_pack("{s:I,s:I,s:s*}", "queued", (json_int_t)counts.open, "undelivered",
                  (json_int_t)counts.undelivered, "since",
                  counts.open > 0 ? mk_date_text(counts.oldest_ms / 1000, date) : NULL));
    if (t->json)
        return;
    coa_tool_note(t, "`coalition agent queue %s` lists the changes that have not arrived", home);
    if (counts.open > 0 && json_is_false(json_object_get(io_status, "running")))
        coa_tool_note(t, "they are sent once a gateway runs; any call of the agent starts one");
}

void door_queue_warn_if_unsent(struct coa_tool *t, const char *home)
{
    json_t *entries = door_queue_load(t->loop, home, NULL);
    const size_t open = door_queue_count(entries).open;
    struct door_link link = {0};

    json_decref(entries);
    if (open > 0 && !t->json && door_link_connect(&link, t->loop, home, NULL) == MK_ENOTFOUND)
        coa_tool_note(t,
                      "warning: no gateway is running to send %zu queued %s; `coalition agent do "
                      "%s overview` starts one",
                      open, open == 1 ? "change" : "changes", home);
    door_link_close(&link);
}

/* The rows of the change `id`, or of all; given. */
static int queue_read(struct coa_tool *t, json_t **ret, const char *id, bool only_undelivered)
{
    const char *home = coa_tool_word(t, "HOME", 0);
    struct mk_fault fault;
    json_t *entries = NULL;
    int rv = door_home_check(home, &fault);

    if (rv == 0)
        rv = door_queue_load_with_key(t->loop, &entries, home, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    *ret = json_array();
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        if ((mk_str_is(mk_str_of(id), "all") || web_is(entry, "change", id)) &&
            (!only_undelivered || web_is(entry, "state", "undelivered")))
            json_array_append_new(*ret, door_queue_row(entry, SIZE_MAX));
    }
    json_decref(entries);
    return 0;
}

static void queue_print(struct coa_tool *t, json_t *rows)
{
    if (t->json)
        web_print(t, json_pack("{s:O}", "items", rows));
    else if (json_array_size(rows) == 0)
        coa_tool_print(t, "No change is queued.");
    for (size_t i = 0; !t->json && i < json_array_size(rows); i++) {
        if (i > 0)
            coa_tool_print(t, "%s", "");
        door_outline(t, json_array_get(rows, i));
    }
    door_queue_warn_if_unsent(t, coa_tool_word(t, "HOME", 0));
}

/* The changes may be those of a membership that was ended on purpose, so a person must see them. */
static int queue_confirm_retry(struct coa_tool *t, json_t *rows)
{
    if (!isatty(STDIN_FILENO))
        return coa_tool_error(t, MK_EREFUSED,
                              "only the agent's owner may retry a change, at a terminal");
    for (size_t i = 0; !t->json && i < json_array_size(rows); i++)
        door_outline(t, json_array_get(rows, i));
    if (coa_prompt_ask(stdin, "Send this?"))
        return 0;
    return coa_tool_error(t, MK_EREFUSED, "nothing was queued again");
}

static int queue_decide(struct coa_tool *t, const json_t *rows, bool retry)
{
    json_t *ids = json_array(), *answer = NULL, *items;
    int status;

    for (size_t i = 0; i < json_array_size(rows); i++)
        json_array_append(ids, json_object_get(json_array_get(rows, i), "change"));
    status = door_call_as_owner(t, &answer, retry ? "queue_retry" : "queue_drop",
                                json_pack("{s:o}", "changes", ids));
    items = json_object_get(answer, "items");
    t->reports = true;
    if (status == 0 && t->json)
        door_outline(t, answer);
    for (size_t i = 0; !t->json && i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);

        coa_tool_print(t, "%s: %s%s", web_get_text(item, "change"), retry ? "queued" : "dropped",
                       web_has(item, "may_have_arrived") ? ", but it may have arrived before" : "");
    }
    if (status == 0 && json_array_size(items) < json_array_size(rows))
        status = coa_tool_error(
            t, MK_ESTALE, "%zu of the changes %s", json_array_size(rows) - json_array_size(items),
            retry ? "cannot be sent again: they are damaged or erased, or became notes"
                  : "had been delivered meanwhile");
    json_decref(answer);
    return status;
}

int door_command_queue(struct coa_tool *t)
{
    const char *drop = coa_tool_word(t, "--drop", 0), *retry = coa_tool_word(t, "--retry", 0);
    const char *id = drop != NULL ? drop : retry;
    json_t *rows = NULL;
    int status = drop != NULL && retry != NULL
                     ? coa_tool_misuse(t, "pass either --drop or --retry")
                     : queue_read(t, &rows, id != NULL ? id : "all", retry != NULL);

    if (status != 0)
        return status;
    if (id == NULL ||
        (json_array_size(rows) == 0 && drop != NULL && mk_str_is(mk_str_of(id), "all")))
        queue_print(t, rows);
    else if (json_array_size(rows) == 0)
        status = coa_tool_error(t, MK_ENOTFOUND,
                                "%s: there is no such %s change; `coalition agent queue %s` lists "
                                "them",
                                id, retry != NULL ? "undelivered" : "queued",
                                coa_tool_word(t, "HOME", 0));
    else if (retry != NULL)
        status = queue_confirm_retry(t, rows);
    if (status == 0 && id != NULL && json_array_size(rows) > 0)
        status = queue_decide(t, rows, retry != NULL);
    json_decref(rows);
    return status;
}
