/* unsent.c - finds a secret in the agent's queued changes and open approvals (finding.h).
 *
 * They are read from the files, since a gateway would begin to deliver them. */
#include "erase/finding.h"

#include "gateway/directory/home.h"
#include "gateway/directory/queue_files.h"

#include <string.h>

#define UNSENT_FILE_MAX (32u << 20)

static json_t *unsent_replace_in_text(const struct erase_secret *secret, struct mk_bytes text)
{
    struct mk_buf out = {0};
    struct mk_bytes hit;

    while ((hit = erase_secret_find(secret, text)).n > 0) {
        const size_t before = (size_t)(hit.p - text.p);

        mk_buf_put(&out, text.p, before);
        mk_buf_put_str(&out, "[erased]");
        text = MK_BYTES(hit.p + hit.n, text.n - before - hit.n);
    }
    mk_buf_put(&out, text.p, text.n);
    return web_json_string(&out);
}

/* A copy without the secret; given. */
/* NOLINTNEXTLINE(misc-no-recursion): the JSON parser limits the depth */
static json_t *unsent_replace(const struct erase_secret *secret, json_t *value)
{
    json_t *copy, *member;
    const char *key;

    if (json_is_string(value))
        return unsent_replace_in_text(secret, mk_str_bytes(web_str(value)));
    copy = json_copy(value);
    for (size_t i = 0; i < json_array_size(value); i++)
        json_array_set_new(copy, i, unsent_replace(secret, json_array_get(value, i)));
    json_object_foreach(value, key, member)
    {
        json_object_set_new(copy, key, unsent_replace(secret, member));
    }
    return copy;
}

/* Only the members that change; given. The idempotency key must stay, or a call could run twice. */
static json_t *unsent_changes(const struct erase_secret *secret, json_t *object)
{
    json_t *changes = json_object(), *member;
    const char *key;

    json_object_foreach(object, key, member)
    {
        json_t *replaced = unsent_replace(secret, member);

        if (!json_equal(replaced, member) && strcmp(key, "once") != 0 && strcmp(key, "caller") != 0)
            json_object_set(changes, key, replaced);
        json_decref(replaced);
    }
    return changes;
}

/* It takes `what` and the arguments. */
static void unsent_add(json_t *io_findings, const char *id, json_t *what, const char *tool,
                       json_t *arguments)
{
    json_array_append_new(io_findings, json_pack("{s:s,s:[{s:o,s:s}],s:s,s:o}", "subject", id,
                                                 "texts", "what", what, "by", "this agent", "tool",
                                                 tool, "arguments", arguments));
}

static void unsent_search_call(json_t *io_findings, const struct erase_secret *secret,
                               const char *id, const json_t *call, const char *state)
{
    json_t *arguments = unsent_changes(secret, json_object_get(call, "arguments"));
    json_t *error = unsent_changes(secret, json_object_get(call, "error"));

    if (json_object_size(arguments) + json_object_size(error) > 0)
        unsent_add(io_findings, id, json_sprintf("%s (%s)", web_get_text(call, "tool"), state),
                   "unsent_erase",
                   json_pack("{s:s,s:O,s:O}", "id", id, "arguments", arguments, "error", error));
    json_decref(arguments);
    json_decref(error);
}

static void unsent_search_damaged(struct coa_tool *t, json_t *io_findings,
                                  const struct erase_secret *secret, const json_t *entry)
{
    const char *id = web_get_text(entry, "change");
    const char *path = mk_arena_printf(&t->arena, "%s/" DOOR_QUEUE_FOLDER "/%s",
                                       coa_tool_word(t, "HOME", 0), web_get_text(entry, "file"));
    struct mk_buf text = {0};

    if (mk_files_read(t->loop, &text, path, 0, UNSENT_FILE_MAX, NULL) != 0)
        erase_add_gap(io_findings,
                      json_sprintf(DOOR_QUEUE_FOLDER "/%s cannot be read, and was not searched",
                                   web_get_text(entry, "file")));
    else if (erase_secret_find(secret, mk_buf_bytes(&text)).n > 0)
        unsent_add(io_findings, id, json_string("a damaged change, which is deleted"),
                   "unsent_erase", json_pack("{s:s}", "id", id));
    mk_buf_done(&text);
}

static int unsent_search_queue(struct coa_tool *t, json_t *io_findings,
                               const struct erase_secret *secret, const char *home)
{
    struct mk_fault fault;
    json_t *entries, *entry;
    size_t i;
    int rv;

    if (!mk_files_exists(t->loop, mk_files_join(&t->arena, home, MK_STR(DOOR_QUEUE_FOLDER)), 0))
        return 0;
    rv = door_queue_load_with_key(t->loop, &entries, home, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    json_array_foreach(entries, i, entry)
    {
        if (web_has(entry, "damaged"))
            unsent_search_damaged(t, io_findings, secret, entry);
        else
            unsent_search_call(io_findings, secret, web_get_text(entry, "change"), entry,
                               door_queue_is_open(entry) ? "queued" : "undelivered");
    }
    json_decref(entries);
    return 0;
}

static void unsent_search_approvals(struct coa_tool *t, json_t *io_findings,
                                    const struct erase_secret *secret, const char *home)
{
    const char *path = mk_files_join(&t->arena, home, MK_STR("approvals.json")), *id;
    struct mk_buf text = {0};
    const int rv = mk_files_read(t->loop, &text, path, 0, UNSENT_FILE_MAX, NULL);
    json_t *requests = rv == 0 ? door_parse(mk_buf_bytes(&text)) : NULL, *request;

    if (rv != MK_ENOTFOUND && !json_is_object(requests))
        erase_add_gap(io_findings,
                      json_string("approvals.json is damaged or unreadable, and was not searched"));
    json_object_foreach(requests, id, request)
    {
        unsent_search_call(io_findings, secret, id, request,
                           web_is(request, "state", "waiting") ? "awaits approval" : "approved");
    }
    json_decref(requests);
    mk_buf_done(&text);
}

int erase_find_in_unsent(struct coa_tool *t, json_t *io_findings, const struct erase_secret *secret)
{
    const char *home = coa_tool_word(t, "HOME", 0);

    unsent_search_approvals(t, io_findings, secret, home); /* first, since they join the queue */
    return unsent_search_queue(t, io_findings, secret, home);
}
