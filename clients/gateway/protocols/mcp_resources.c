/* mcp_resources.c - surfaces as MCP resources, and subscriptions to them.
 *
 * A subscription looks at its surfaces once a second, so no stream can flood a client. */
#include "gateway/calls/surfaces.h"
#include "gateway/protocols/rpc.h"

#include <internal/escape.h>

#include <string.h>

#define LIST_TTL_MS 3600000
#define MIME "application/json"

static json_t *resources_uri(const struct door_surface *s)
{
    struct mk_buf uri = {0};

    mk_buf_put_str(&uri, "coalition://");
    mk_escape_percent(&uri, mk_str_of(s->component->name), "-._~");
    mk_buf_put_u8(&uri, '/');
    mk_escape_percent(&uri, mk_str_of(s->spec.name), "-._~");
    return web_json_string(&uri);
}

static struct door_surface *resources_find(const struct door_exchange *x, const char *uri)
{
    for (struct door_surface *s = x->client->door->catalog.surfaces; s != NULL; s = s->next) {
        json_t *its = resources_uri(s);
        bool same = mk_str_is(web_str(its), uri);

        json_decref(its);
        if (same)
            return s;
    }
    return NULL;
}

/* The surface of the parameter `uri`. NULL: the exchange has ended. */
static struct door_surface *resources_named(struct door_exchange *x)
{
    struct door_surface *s = resources_find(x, web_get_text(x->params, "uri"));
    const bool has_own_code = !x->modern && web_get_str(x->params, "uri").n > 0;

    if (s == NULL)
        door_rpc_fail(x, has_own_code ? MCP_NO_RESOURCE : RPC_PARAMS, "Resource not found",
                      json_pack("{s:s}", "uri", web_get_text(x->params, "uri")));
    return s;
}

void door_mcp_list_resources(struct door_exchange *x)
{
    json_t *all = json_array();

    for (struct door_surface *s = x->client->door->catalog.surfaces; s != NULL; s = s->next)
        json_array_append_new(all, json_pack("{s:o,s:s,s:s}", "uri", resources_uri(s), "name",
                                             s->name, "mimeType", MIME));
    door_mcp_reply(x, json_pack("{s:o}", "resources", all), LIST_TTL_MS);
}

void door_mcp_list_templates(struct door_exchange *x)
{
    json_t *template =
        json_pack("{s:s,s:s,s:s}", "uriTemplate", "coalition://{component}/{surface}", "name",
                  "A surface's newest page", "mimeType", MIME);

    door_mcp_reply(x, json_pack("{s:[o]}", "resourceTemplates", template), LIST_TTL_MS);
}

static void resources_read_done(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *error = json_object_get(a->value, "error"), *content;

    if (error != NULL) {
        door_rpc_fail(x, RPC_INTERNAL, web_get_text(error, "what"), json_incref(error));
        return;
    }
    content = json_pack("{s:s,s:s,s:o}", "uri", web_get_text(x->params, "uri"), "mimeType", MIME,
                        "text", door_mcp_text(a->value));
    door_mcp_reply(x, json_pack("{s:[o],s:o}", "contents", content, "_meta", door_mcp_proof(a)), 0);
}

void door_mcp_read_resource(struct door_exchange *x)
{
    struct door_surface *s = resources_named(x);
    json_t *arguments;

    if (s == NULL || !door_rpc_admit(x, RPC_SHORT))
        return;
    arguments = json_pack("{s:s}", "surface", s->name);
    x->request.done = resources_read_done;
    door_call(x->client->door, &x->request, "read", arguments);
    json_decref(arguments);
}

/* --- subscriptions ---------------------------------------------------------------------------- */

static void resources_notify(struct door_exchange *x, const char *method, json_t *params)
{
    if (x->modern)
        json_object_set_new(params, "_meta", json_pack("{s:O}", MCP_META "subscriptionId", x->id));
    door_rpc_send(x->client, json_pack("{s:s,s:o}", "method", method, "params", params));
}

static json_int_t resources_index(struct door_exchange *x, const char *uri)
{
    const struct mk_archive_status *held =
        door_follow_part(x->client->door, resources_find(x, uri), DOOR_HEAD);

    return held != NULL && held->newest != NULL ? (json_int_t)held->newest->head.index : 0;
}

static void resources_tell_list(struct door_exchange *x, uint64_t *io_told, uint64_t version,
                                const char *method)
{
    if (*io_told == 0 || *io_told == version + 1)
        return;
    *io_told = version + 1;
    resources_notify(x, method, json_object());
}

static void resources_look(struct mk_timer *t)
{
    struct door_exchange *x = mk_container_of(t, struct door_exchange, timer);
    const struct door_upkeep *upkeep = &x->client->door->upkeep;
    struct mk_env *loop = x->client->door->loop;
    const char *uri;
    json_t *told;

    json_object_foreach(x->watched, uri, told)
    {
        json_int_t index = resources_index(x, uri);

        if (index != json_integer_value(told))
            resources_notify(x, "notifications/resources/updated", json_pack("{s:s}", "uri", uri));
        json_integer_set(told, index);
    }
    resources_tell_list(x, &x->tools_told, upkeep->tools_version, MCP_TOOLS_CHANGED);
    resources_tell_list(x, &x->resources_told, upkeep->surfaces_version, MCP_RESOURCES_CHANGED);
    t->cb = resources_look;
    mk_timer_start(loop, t, mk_now(loop) + MK_S);
}

/* true, or NULL where the client does not want that list's changes. */
static json_t *resources_grant_list(const struct door_exchange *x, uint64_t *ret_told,
                                    uint64_t version, const char *key)
{
    if (!json_is_true(json_object_get(json_object_get(x->params, "notifications"), key)))
        return NULL;
    *ret_told = version + 1;
    return json_true();
}

void door_mcp_listen(struct door_exchange *x)
{
    const struct door_upkeep *upkeep = &x->client->door->upkeep;
    json_t *wanted =
        json_object_get(json_object_get(x->params, "notifications"), "resourceSubscriptions");
    json_t *granted;

    if (!door_rpc_admit(x, RPC_WAIT))
        return;
    granted = json_array();
    x->watched = json_object();
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        const char *uri = web_str(json_array_get(wanted, i)).p;

        if (resources_find(x, uri) != NULL) {
            json_object_set_new(x->watched, uri, json_integer(resources_index(x, uri)));
            json_array_append_new(granted, json_string(uri));
        }
    }
    resources_notify(x, "notifications/subscriptions/acknowledged",
                     json_pack("{s:{s:o,s:o*,s:o*}}", "notifications", "resourceSubscriptions",
                               granted, "toolsListChanged",
                               resources_grant_list(x, &x->tools_told, upkeep->tools_version,
                                                    "toolsListChanged"),
                               "resourcesListChanged",
                               resources_grant_list(x, &x->resources_told, upkeep->surfaces_version,
                                                    "resourcesListChanged")));
    resources_look(&x->timer);
}

/* A legacy client's subscriptions all live in the exchange that asked for the first one. */
static json_t *resources_legacy(struct door_client *client)
{
    mk_list_each_of (struct door_exchange, x, &client->exchanges, node) {
        if (!x->modern && x->watched != NULL)
            return x->watched;
    }
    return NULL;
}

void door_mcp_subscribe(struct door_exchange *x)
{
    const char *uri = web_get_text(x->params, "uri");
    json_t *watched = resources_legacy(x->client);

    if (resources_named(x) == NULL)
        return;
    if (watched != NULL) {
        json_object_set_new(watched, uri, json_integer(resources_index(x, uri)));
        door_rpc_reply(x, json_object());
        return;
    }
    door_rpc_acknowledge(x, json_object());
    x->watched = json_pack("{s:I}", uri, resources_index(x, uri));
    resources_look(&x->timer);
}

void door_mcp_unsubscribe(struct door_exchange *x)
{
    json_object_del(resources_legacy(x->client), web_get_text(x->params, "uri"));
    door_rpc_reply(x, json_object());
}
