/* report.c - what the agent sees of its queued changes (queue.h). */
#include "gateway/calls/names.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"

#define REPORT_ROWS 10u
#define REPORT_EXCERPT 80u /* characters of a text in a list */
#define REPORT_TEXT 2000u  /* and beside its task */

json_t *door_queue_find(const struct door *d, struct mk_str change)
{
    const json_t *entries = door_queue_entries(d);

    for (size_t i = 0; i < json_array_size(entries); i++) {
        if (mk_str_eq(web_get_str(json_array_get(entries, i), "change"), change))
            return json_array_get(entries, i);
    }
    return NULL;
}

/* --- news ------------------------------------------------------------------------------------- */

void door_queue_news(struct door_call *c, json_t *io_rows, size_t limit)
{
    const json_t *entries = door_queue_entries(c->door);

    for (size_t i = 0; limit > 0 && i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        const bool noted = web_has(entry, "noted");
        json_t *row;

        if (door_queue_is_open(entry) || web_has(entry, "told") ||
            (web_has(entry, "worker") && !web_is(entry, "worker", door_worker(c))))
            continue;
        row = json_pack("{s:s}", "news", noted ? "conflict" : "undelivered");
        json_object_update_new(row, door_queue_row(entry, REPORT_EXCERPT));
        json_object_del(row, "state");
        json_object_set_new(
            row, "next",
            json_string(noted ? "It was not applied. Its text is now a note on the task; read that."
                              : "It is kept here. coalition_tasks shows its text if you pass "
                                "`change` as `task`. Tell your owner."));
        json_array_append_new(io_rows, row);
        limit--;
    }
}

/* If this is not stored, they are reported again after a restart. */
void door_queue_news_delivered(struct door *d, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *entry = door_queue_find(d, web_get_str(json_array_get(rows, i), "change"));

        if (entry == NULL || (web_is(entry, "state", "noted") && door_queue_forget(d, entry)))
            continue;
        json_object_set_new(entry, "told", json_true());
        if (!web_has(entry, "damaged"))
            door_queue_update(d, entry);
    }
}

/* --- `overview` and `tasks` ------------------------------------------------------------------- */

static bool report_is_post(const json_t *entry)
{
    return web_is(entry, "tool", door_post_task.name);
}

/* The newest rows that are not on the board, oldest first; given. NULL: there is none. `task` may
 * be empty. */
static json_t *report_rows(const struct door *d, size_t *ret_n, struct mk_str task, bool posts,
                           size_t most)
{
    const json_t *entries = door_queue_entries(d);
    json_t *rows = NULL;

    *ret_n = 0;
    for (size_t i = json_array_size(entries); i-- > 0;) {
        const json_t *entry = json_array_get(entries, i);

        if (web_is(entry, "state", "noted") || (posts && !report_is_post(entry)) ||
            (task.n > 0 && (report_is_post(entry) || !door_queue_is_about(entry, task))) ||
            (*ret_n)++ >= REPORT_ROWS || most == 0)
            continue;
        rows = rows != NULL ? rows : json_array();
        json_array_insert_new(rows, 0, door_queue_row(entry, most));
    }
    return rows;
}

static void report_put(const struct door *d, json_t *io, const char *key, struct mk_str task,
                       bool posts)
{
    size_t n;
    json_t *rows = report_rows(d, &n, task, posts, task.n > 0 ? REPORT_TEXT : REPORT_EXCERPT);

    if (rows != NULL)
        json_object_set_new(io, key, json_pack("{s:I,s:o}", "total", (json_int_t)n, "items", rows));
}

static void report_mark_rows(const struct door *d, json_t *io_rows)
{
    for (size_t i = 0; i < json_array_size(io_rows); i++) {
        json_t *row = json_array_get(io_rows, i);
        size_t n;

        json_decref(report_rows(d, &n, web_get_str(row, "task"), false, 0));
        if (n > 0)
            web_set_number(row, "queued_changes", n);
    }
}

void door_queue_annotate(struct door_call *c)
{
    json_t *kept = c->result, *you;

    if (json_array_size(door_queue_entries(c->door)) == 0 ||
        (c->tool != &door_overview && c->tool != &door_tasks))
        return;
    c->result = json_deep_copy(kept); /* the stored answer must not get the queued texts */
    json_decref(kept);
    you = json_object_get(c->result, "you");
    if (c->tool == &door_overview) {
        report_put(c->door, you, "queue", MK_STR(""), false);
        report_mark_rows(c->door, json_object_get(you, "tasks"));
    } else if (web_has(c->result, "items")) {
        report_mark_rows(c->door, json_object_get(c->result, "items"));
        if (!web_has(c->arguments, "after"))
            report_put(c->door, c->result, "queued_posts", MK_STR(""), true);
    } else if (web_has(c->result, "task") && !web_has(c->arguments, "after")) {
        report_put(c->door, c->result, "queue", web_get_str(c->result, "task"), false);
    }
}

static json_t *report_post(struct door_call *c, const json_t *entry)
{
    static const char *const fields[] = {"priority", "parent", "assignee", "reviewer", "after"};
    json_t *task = door_queue_row(entry, SIZE_MAX), *words = json_object_get(task, "untrusted");

    if (c->raw)
        json_object_update_existing(words, json_object_get(entry, "arguments"));
    for (size_t i = 0; i < MK_COUNT(fields); i++) {
        json_object_set(task, fields[i], json_object_get(words, fields[i]));
        json_object_del(words, fields[i]);
    }
    json_object_del(task, "tool");
    json_object_set(task, "id", json_object_get(entry, "id"));
    json_object_set_new(task, "by", door_name_of(c->door, &c->door->key.peer));
    return task;
}

bool door_queue_show_entry(struct door_call *c)
{
    const struct mk_str name = mk_str_trim(web_get_str(c->arguments, "task"));
    const json_t *entries = door_queue_entries(c->door), *entry = door_queue_find(c->door, name);

    if (entry != NULL)
        c->result = door_queue_row(entry, SIZE_MAX);
    for (size_t i = 0; c->result == NULL && i < json_array_size(entries); i++) {
        entry = json_array_get(entries, i);
        if (report_is_post(entry) && door_queue_is_about(entry, name) &&
            !web_has(entry, "may_have_arrived"))
            c->result = report_post(c, entry);
    }
    c->answered_locally = c->result != NULL;
    return c->answered_locally;
}
