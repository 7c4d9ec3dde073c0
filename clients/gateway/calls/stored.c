/* stored.c - see stored.h. */
#include "gateway/calls/stored.h"

#include <stdio.h>
#include <string.h>

json_t *door_call_store(const struct door_call *c)
{
    return json_pack("{s:s,s:o,s:s,s:o*,s:b,s:o*}", "tool", c->tool->name, "arguments",
                     json_deep_copy(c->arguments), "worker", door_worker(c), "worker_named",
                     c->worker_named ? json_true() : NULL, "from_shell", c->request->from_shell,
                     "by_person", c->request->by_person ? json_true() : NULL);
}

struct door_call *door_call_start_stored(struct door *d, struct door_request *r,
                                         const struct door_tool *tool, const json_t *stored)
{
    struct door_call *c = door_call_new(d, tool);

    *r = (struct door_request){.done = r->done,
                               .confirmed = true,
                               .by_person = web_has(stored, "by_person"),
                               .from_shell = json_is_true(json_object_get(stored, "from_shell")),
                               .call = c};
    (void)snprintf(r->worker, sizeof r->worker, "%s", web_get_text(stored, "worker"));
    memcpy(c->worker, r->worker, sizeof c->worker);
    c->worker_named = web_has(stored, "worker_named");
    c->request = r;
    c->arguments = json_deep_copy(json_object_get(stored, "arguments"));
    c->shares_key = web_has(stored, DOOR_SHARED_KEY);
    return c;
}

bool door_error_is_temporary(const json_t *error)
{
    return !web_has(error, "final") &&
           (web_is(error, "code", "unknown") || web_is(error, "code", "unreachable") ||
            web_is(error, "code", "starting") || web_has(error, "retry_s"));
}
