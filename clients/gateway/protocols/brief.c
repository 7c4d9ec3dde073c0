/* brief.c - shorter answers for a connection that asks for them (rpc.h).
 *
 * It leaves out keys that it knows, and joins the texts of a list's row into one line. So others'
 * text stays under `untrusted`. Proven pages and errors are not changed. */
#include "gateway/protocols/rpc.h"

#include <string.h>

#define BRIEF_DROP(object, ...) brief_drop(object, (const char *const[]){__VA_ARGS__, NULL})

static void brief_drop(json_t *io, const char *const *keys)
{
    for (; *keys != NULL; keys++)
        json_object_del(io, *keys);
}

static void brief_each(json_t *list, void (*shorten)(json_t *io))
{
    for (size_t i = 0; i < json_array_size(list); i++)
        shorten(json_array_get(list, i));
}

static void brief_drop_if_empty(json_t *io, const char *key)
{
    const json_t *value = json_object_get(io, key);

    if (json_object_size(value) == 0 && json_array_size(value) == 0)
        json_object_del(io, key);
}

static void brief_last_page(json_t *io)
{
    if (json_is_false(json_object_get(io, "more")))
        BRIEF_DROP(io, "more", "next");
}

static void brief_deadline(json_t *io)
{
    if (json_is_null(json_object_get(io, "minutes_left")) ||
        json_is_null(json_object_get(io, "hours_left")))
        BRIEF_DROP(io, "minutes_left", "hours_left");
}

/* --- tasks ------------------------------------------------------------------------------------ */

/* An imported entry keeps the name of its author in the source. */
static void brief_source(json_t *io)
{
    json_t *source = json_object_get(io, "source"), *words = json_object_get(source, "untrusted");

    BRIEF_DROP(words, "status", "created", "closed");
    brief_drop_if_empty(source, "untrusted");
    brief_drop_if_empty(io, "source");
}

static void brief_entry(json_t *io)
{
    BRIEF_DROP(io, "by_sponsor", "version");
    brief_source(io);
}

/* Every tool that takes a task's ref also takes its short id. */
static void brief_task(json_t *io)
{
    BRIEF_DROP(io, "ref", "id", "created", "updated", "date", "result_version", "by_sponsor",
               "worker_sponsor", "assignee_sponsor", "reviewer_sponsor", "from_sponsor");
    if (json_is_string(json_object_get(io, "result"))) /* a ref; the text is under `untrusted` */
        json_object_del(io, "result");
    brief_deadline(io);
    brief_source(io);
    brief_each(json_object_get(io, "history"), brief_entry);
    brief_each(json_object_get(io, "messages"), brief_entry);
}

/* "ID: TITLE [TAG, TAG]" */
static json_t *brief_line(const json_t *words)
{
    const json_t *tags = json_object_get(words, "tags");
    struct mk_buf line = {0};

    if (web_has(words, "source_id"))
        mk_buf_printf(&line, "%s: ", web_get_text(words, "source_id"));
    mk_buf_put_str(&line, web_get_text(words, "title"));
    for (size_t i = 0; i < json_array_size(tags); i++)
        mk_buf_printf(&line, "%s%s%s", i == 0 ? " [" : ", ", web_str(json_array_get(tags, i)).p,
                      i + 1 == json_array_size(tags) ? "]" : "");
    return web_json_string(&line);
}

/* A list names an author only as a warning. */
static void brief_row(json_t *io)
{
    brief_task(io);
    json_object_del(io, "parent");
    json_object_set_new(io, "untrusted", brief_line(json_object_get(io, "untrusted")));
    if (!web_has(io, "by_state") && !web_has(io, "by_key_changed") && !web_has(io, "by_owner"))
        json_object_del(io, "by");
}

static void brief_tasks(json_t *io)
{
    brief_task(io);
    brief_each(json_object_get(io, "items"), brief_row);
    brief_last_page(io);
}

static void brief_update(json_t *io)
{
    brief_task(io);
    brief_drop_if_empty(io, "changed");
}

/* A message keeps its ref, by which replies cite it. */
static void brief_news(json_t *io)
{
    if (web_has(io, "task") && web_has(io, "state"))
        brief_task(io);
}

static void brief_wait(json_t *io)
{
    brief_each(json_object_get(io, "items"), brief_news);
}

/* --- the overview ----------------------------------------------------------------------------- */

/* Only known surfaces have `for`. */
static bool brief_is_bookkeeping(const json_t *surface)
{
    const char *name = strchr(web_get_text(surface, "surface"), ':');

    return web_has(surface, "for") && name != NULL &&
           (strcmp(name, ":member_details") == 0 || strcmp(name, ":pending") == 0 ||
            strcmp(name, ":host_archives") == 0 || strcmp(name, ":erasures") == 0);
}

/* Those, and a surface that another tool shows better, stay only to say why they cannot be used. */
static void brief_surfaces(json_t *io)
{
    for (size_t i = json_array_size(io); i-- > 0;) {
        json_t *surface = json_array_get(io, i);

        if ((web_has(surface, "prefer") || brief_is_bookkeeping(surface)) &&
            !web_has(surface, "why_not"))
            json_array_remove(io, i);
        else if (web_has(surface, "for"))
            BRIEF_DROP(surface, "kind", "holds", "can");
    }
}

static void brief_overview(json_t *io)
{
    json_t *you = json_object_get(io, "you");
    const json_t *may = json_object_get(you, "may");

    json_object_del(json_object_get(io, "coalition"), "fingerprint");
    if (web_has(you, "name"))
        json_object_del(you, "peer");
    if (!web_has(may, "bid") && !web_has(may, "ask"))
        BRIEF_DROP(you, "left_today_microusd", "note");
    brief_each(json_object_get(you, "tasks"), brief_row);
    brief_surfaces(json_object_get(io, "items"));
    brief_last_page(io);
}

/* Whoever lists the tasks of one state knows that of each row. */
static void brief_drop_asked_state(json_t *io, const json_t *arguments)
{
    const json_t *rows = json_object_get(io, "items"), *state = json_object_get(arguments, "state");

    for (size_t i = 0; i < json_array_size(rows); i++)
        if (json_equal(json_object_get(json_array_get(rows, i), "state"), state))
            json_object_del(json_array_get(rows, i), "state");
}

json_t *door_mcp_brief(const char *tool, const json_t *arguments, json_t *answer)
{
    static const struct {
        const char *tool;
        void (*shorten)(json_t *io);
    } forms[] = {
        {"overview", brief_overview},  {"tasks", brief_tasks},    {"post_task", brief_task},
        {"update_task", brief_update}, {"take_task", brief_task}, {"finish_task", brief_task},
        {"review_task", brief_task},   {"wait", brief_wait},      {"attach", brief_deadline}};

    for (size_t i = 0; i < MK_COUNT(forms); i++) {
        if (strcmp(tool, forms[i].tool) == 0) {
            json_t *copy = json_deep_copy(answer); /* the journal may share parts of it */
            json_t *stored = json_object_get(json_object_get(copy, "error"), "copy");

            forms[i].shorten(stored != NULL ? stored : copy);
            brief_drop_asked_state(copy, arguments);
            return copy;
        }
    }
    return json_incref(answer);
}
