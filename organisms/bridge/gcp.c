/* gcp.c - Google Compute Engine. A machine is named after its grant, so it can exist only once in a
 * zone; its `id` here is that zone. */
#include "bridge/backend.h"

#include <mosaik/text.h>
#include <mosaik/base64.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define GCP_SCOPE "https://www.googleapis.com/auth/compute" /* a name; it is never called */
#define GCP_TOKEN_S 3600
#define GCP_GRACE_S 60u /* after the grant, until the cloud itself deletes the machine */
#define GCP_RUN_MAX_S (120 * COA_DAY_MS / COA_SECOND_MS) /* of maxRunDuration */
#define GCP_WAIT_MS (2 * COA_MINUTE_MS)                  /* for which `wait` may hold a call */
#define GCP_DELETION 128u                                /* is added to the token's number */

static const struct bridge_step gcp_insert, gcp_wait, gcp_get, gcp_mark, gcp_delete,
    gcp_wait_deleted;

/* --- credentials ------------------------------------------------------------------------------ */

static const char *gcp_login(struct bridge_site *s, struct mk_str file)
{
    const struct mk_bytes text = mk_without_bom(mk_str_bytes(file));
    json_t *account = json_loadb((const char *)text.p, text.n, 0, NULL);
    const char *email = bridge_json_at(account, "/client_email");
    const char *key = bridge_json_at(account, "/private_key");
    struct mk_buf trial = {0};
    const bool good = email[0] != '\0' &&
                      mk_rs256_sign(&trial, MK_BYTES(key, strlen(key)), MK_BYTES("", 0), NULL) == 0;

    if (good) {
        bridge_keep(&s->identity, mk_str_of(email));
        bridge_keep(&s->password, mk_str_of(key));
    }
    mk_buf_done(&trial);
    json_decref(account);
    return good ? NULL : "it has no client_email and private_key in UTF-8";
}

static const char *gcp_assertion(struct bridge_task *t)
{
    static const char header[] = "{\"alg\":\"RS256\",\"typ\":\"JWT\"}";
    const json_int_t now = (json_int_t)(bridge_task_now_ms(t) / 1000);
    const char *claims = bridge_json(
        t, json_pack("{s:s, s:s, s:s, s:I, s:I}", "iss", bridge_kept(&t->site->identity), "aud",
                     bridge_string(t, t->site->account->token_endpoint.v), "scope", GCP_SCOPE,
                     "iat", now, "exp", now + GCP_TOKEN_S));
    struct mk_buf jwt = {0}, signature = {0};

    mk_base64url_put(&jwt, MK_BYTES(header, strlen(header)));
    mk_buf_put_u8(&jwt, '.');
    mk_base64url_put(&jwt, MK_BYTES(claims, strlen(claims)));
    mk_rs256_sign(&signature, mk_buf_bytes(&t->site->password), mk_buf_bytes(&jwt), NULL);
    mk_buf_put_u8(&jwt, '.');
    mk_base64url_put(&jwt, mk_buf_bytes(&signature));
    mk_buf_done(&signature);
    return bridge_scratch(t, &jwt);
}

static const char *gcp_sign_in(struct bridge_task *t)
{
    struct bridge_pair pairs[] = {{"assertion", gcp_assertion(t)},
                                  {"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}};

    return bridge_form(t, pairs, MK_COUNT(pairs));
}

/* A refused call gives a `reason`, and a failed operation a `code`. */
static const char *gcp_code(struct bridge_task *t, const struct bridge_answer *a)
{
    (void)t;
    if (!json_is_object(a->json))
        return NULL;
    return bridge_json_at(a->json,
                          a->status == 200 ? "/error/errors/0/code" : "/error/errors/0/reason");
}

static const char *gcp_message(struct bridge_task *t, const struct bridge_answer *a)
{
    const char *whole = bridge_json_at(a->json, "/error/message");

    (void)t;
    return whole[0] != '\0' ? whole : bridge_json_at(a->json, "/error/errors/0/message");
}

/* --- names ------------------------------------------------------------------------------------ */

static const char *gcp_project(struct bridge_task *t)
{
    return bridge_format(t, "%s/compute/v1/projects/%s", t->site->endpoint,
                         bridge_percent(t, bridge_place(t, "project")));
}

static const char *gcp_zone(struct bridge_task *t)
{
    if (t->machine.id[0] == '\0')
        snprintf(t->machine.id, sizeof t->machine.id, "%s", bridge_place(t, "zone"));
    return bridge_format(t, "%s/zones/%s", gcp_project(t), bridge_percent(t, t->machine.id));
}

static const char *gcp_instance(struct bridge_task *t, const char *rest)
{
    return bridge_format(t, "%s/instances/g-%s%s", gcp_zone(t), t->machine.grant, rest);
}

/* The token as a version 4 UUID. Under a used one the cloud returns the old operation, even if that
 * has failed. */
static const char *gcp_request_id(struct bridge_task *t, uint8_t n)
{
    struct mk_id token = bridge_token(t, n);
    const char *hex;

    token.b[0] ^= t->repeats;
    token.b[6] = (token.b[6] & 0x0f) | 0x40;
    token.b[8] = (token.b[8] & 0x3f) | 0x80;
    hex = bridge_hex(t, token.b);
    return bridge_format(t, "?requestId=%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
                         hex + 16, hex + 20);
}

/* --- making ----------------------------------------------------------------------------------- */

/* The cloud wants to be told so where a machine cannot migrate: with TDX, an accelerator or bare
 * metal. For an E2 it refuses that. */
static bool gcp_stops_for_maintenance(struct bridge_task *t)
{
    static const char *const families[] = {"a2", "a3", "a4", "a4x", "g2", "g4", "h3", "h4d", NULL};
    const struct bridge_types types = t->site->account->types;
    struct mk_str name = t->type;
    bool stops = t->site->stall.tdx || bridge_listed(families, mk_str_cut(&name, '-')) ||
                 strstr(bridge_string(t, name), "metal") != NULL;

    for (size_t i = 0; i < types.n; i++)
        stops |= types.v[i].no_migration && mk_str_eq(types.v[i].name, t->type);
    return stops;
}

static json_t *gcp_scheduling(struct bridge_task *t)
{
    const uint64_t seconds =
        mk_sub_sat(t->order->until, bridge_task_now_ms(t) / 1000) + GCP_GRACE_S;
    json_t *scheduling = json_pack("{s:b}", "automaticRestart", false);

    if (gcp_stops_for_maintenance(t))
        json_object_set_new(scheduling, "onHostMaintenance", json_string("TERMINATE"));
    if (seconds <= GCP_RUN_MAX_S) {
        json_object_set_new(scheduling, "instanceTerminationAction", json_string("DELETE"));
        json_object_set_new(scheduling, "maxRunDuration",
                            json_pack("{s:s}", "seconds", bridge_format(t, "%" PRIu64, seconds)));
    }
    return scheduling;
}

static void gcp_ask_insert(struct bridge_task *t)
{
    json_t *vm = json_object();

    json_object_set_new(vm, "name", json_sprintf("g-%s", t->machine.grant));
    json_object_set_new(vm, "labels", bridge_marks(t));
    json_object_set_new(vm, "tags", json_pack("{s:[s]}", "items", BRIDGE_MARK));
    json_object_set_new(vm, "scheduling", gcp_scheduling(t));
    json_object_set_new(
        vm, "machineType",
        json_sprintf("zones/%s/machineTypes/%.*s", bridge_place(t, "zone"), BRIDGE_TEXT(t->type)));
    json_object_set_new(vm, "disks",
                        json_pack("[{s:b, s:b, s:{s:s}}]", "autoDelete", true, "boot", true,
                                  "initializeParams", "sourceImage", bridge_place(t, "image")));
    json_object_set_new(
        vm, "metadata",
        json_pack("{s:[{s:s, s:s}]}", "items", "key", "startup-script", "value", bridge_script(t)));
    json_object_set_new(vm, "networkInterfaces",
                        json_pack("[{s:s, s:[{s:s, s:s}]}]", "subnetwork",
                                  bridge_place(t, "subnet"), "accessConfigs", "name", "out", "type",
                                  "ONE_TO_ONE_NAT"));
    if (t->site->stall.tdx)
        json_object_set_new(vm, "confidentialInstanceConfig",
                            json_pack("{s:s}", "confidentialInstanceType", "TDX"));
    bridge_request(
        t, "POST",
        bridge_format(t, "%s/instances%s", gcp_zone(t), gcp_request_id(t, t->token_number)), vm);
}

/* UP once the operation in the answer has succeeded; until then the step `wait` follows. One that
 * has failed for a passing reason stays failed, so the step `begin` makes another. */
static enum bridge_next gcp_operation(struct bridge_task *t, const struct bridge_answer *a,
                                      const struct bridge_step *begin,
                                      const struct bridge_step *wait)
{
    const char *name = bridge_json_at(a->json, "/name");
    enum bridge_next next;

    if (name[0] == '\0')
        return BRIDGE_GARBLED;
    if (strcmp(bridge_json_at(a->json, "/status"), "DONE") != 0) {
        bridge_keep(&t->link, mk_str_of(name));
        return t->step == wait ? BRIDGE_WAIT : bridge_then(t, wait);
    }
    next = a->code[0] != '\0' ? bridge_refusal(t, a->status, a->code) : BRIDGE_UP;
    if (next == BRIDGE_AGAIN) {
        t->repeats++;
        t->step = begin;
    }
    return next;
}

static enum bridge_next gcp_hear_insert(struct bridge_task *t, const struct bridge_answer *a)
{
    enum bridge_next next;

    if (a->status != 409)
        next = gcp_operation(t, a, &gcp_insert, &gcp_wait);
    else if (strcmp(a->code, "alreadyExists") == 0)
        next = BRIDGE_UP;
    else
        next = bridge_refusal(t, a->status, a->code);
    t->made = next <= BRIDGE_UP;
    if (next == BRIDGE_UP)
        t->machine.created_ms = t->wall_ms;
    return next == BRIDGE_UP ? bridge_then(t, &gcp_get) : next;
}

static void gcp_ask_wait(struct bridge_task *t)
{
    bridge_request(t, "POST",
                   bridge_format(t, "%s/operations/%s/wait", gcp_zone(t),
                                 bridge_percent(t, bridge_kept(&t->link))),
                   NULL);
    t->call.held_ms = GCP_WAIT_MS;
}

/* --- looking ---------------------------------------------------------------------------------- */

static void gcp_ask_get(struct bridge_task *t)
{
    bridge_request(t, "GET", gcp_instance(t, ""), NULL);
}

/* setLabels replaces all labels, so its body is made here, where the others are known. */
static enum bridge_next gcp_relabel(struct bridge_task *t, const json_t *vm)
{
    json_t *labels = bridge_marks(t);

    json_object_update_missing(labels, json_object_get(vm, "labels"));
    bridge_keep(&t->link, mk_str_of(bridge_json(
                              t, json_pack("{s:o, s:s}", "labels", labels, "labelFingerprint",
                                           bridge_json_at(vm, "/labelFingerprint")))));
    return bridge_then(t, &gcp_mark);
}

static enum bridge_next gcp_hear_get(struct bridge_task *t, const struct bridge_answer *a)
{
    static const char *const ended[] = {"STOPPING", "STOPPED", "SUSPENDED", "TERMINATED", NULL};
    const struct mk_str status = mk_str_of(bridge_json_at(a->json, "/status"));

    if (a->status == 404)
        return bridge_unknown(t);
    if (bridge_listed(ended, status))
        return BRIDGE_GONE;
    if (!mk_str_is(status, "RUNNING"))
        return BRIDGE_WAIT;
    if (!bridge_is_marked(t, json_object_get(a->json, "labels")))
        return gcp_relabel(t, a->json);
    return bridge_addressed(t,
                            bridge_json_at(a->json, "/networkInterfaces/0/accessConfigs/0/natIP"));
}

static void gcp_ask_mark(struct bridge_task *t)
{
    bridge_request(t, "POST", gcp_instance(t, "/setLabels"),
                   json_loads(bridge_kept(&t->link), 0, NULL));
}

static void gcp_ask_list(struct bridge_task *t)
{
    struct bridge_pair query[] = {
        {"filter", bridge_format(t, "labels." BRIDGE_MARK "=%s", t->site->mark)},
        {"maxResults", "500"},
        {"pageToken", bridge_kept(&t->link)}};

    bridge_request(t, "GET",
                   bridge_format(t, "%s/aggregated/instances?%s", gcp_project(t),
                                 bridge_form(t, query, MK_COUNT(query))),
                   NULL);
}

static enum bridge_next gcp_hear_list(struct bridge_task *t, const struct bridge_answer *a)
{
    const char *scope;
    json_t *zone, *vm;
    size_t i;

    json_object_foreach(json_object_get(a->json, "items"), scope, zone)
    {
        json_array_foreach(json_object_get(zone, "instances"), i, vm)
        {
            const char *name = bridge_json_at(vm, "/name");

            if (mk_str_starts(mk_str_of(scope), "zones/") && mk_str_starts(mk_str_of(name), "g-"))
                bridge_found(t, bridge_json_at(vm, "/labels/" BRIDGE_MARK), name + strlen("g-"),
                             scope + strlen("zones/"), bridge_json_at(vm, "/creationTimestamp"));
        }
    }
    return bridge_turn_page(t, bridge_json_at(a->json, "/nextPageToken"));
}

/* --- ending ----------------------------------------------------------------------------------- */

static void gcp_ask_delete(struct bridge_task *t)
{
    const char *query = t->order != NULL ? gcp_request_id(t, GCP_DELETION + t->token_number) : "";

    bridge_request(t, "DELETE", gcp_instance(t, query), NULL);
}

static enum bridge_next gcp_hear_delete(struct bridge_task *t, const struct bridge_answer *a)
{
    enum bridge_next next;

    if (a->status == 404 || (a->code != NULL && strcmp(a->code, "RESOURCE_NOT_FOUND") == 0))
        return BRIDGE_GONE;
    next = gcp_operation(t, a, &gcp_delete, &gcp_wait_deleted);
    return next == BRIDGE_UP ? BRIDGE_GONE : next;
}

static const struct bridge_step gcp_insert = {gcp_ask_insert, gcp_hear_insert, 409,
                                              .creates = true};
static const struct bridge_step gcp_wait = {gcp_ask_wait, gcp_hear_insert};
static const struct bridge_step gcp_get = {gcp_ask_get, gcp_hear_get, 404};
static const struct bridge_step gcp_mark = {gcp_ask_mark, bridge_hear_marked, 412};
static const struct bridge_step gcp_list = {gcp_ask_list, gcp_hear_list};
static const struct bridge_step gcp_delete = {gcp_ask_delete, gcp_hear_delete, 404};
static const struct bridge_step gcp_wait_deleted = {gcp_ask_wait, gcp_hear_delete};

const struct bridge_backend bridge_gcp = {
    .kind = "gcp",
    .tdx = true,
    .place = (const char *const[]){"project", "zone", "image", "subnet", NULL},
    .login_keys = "the JSON key of a service account",
    .login = gcp_login,
    .sign_in = gcp_sign_in,
    .code = gcp_code,
    .message = gcp_message,
    .elsewhere =
        (const char *const[]){"QUOTA_EXCEEDED", "quotaExceeded", "ZONE_RESOURCE_POOL_EXHAUSTED",
                              "ZONE_RESOURCE_POOL_EXHAUSTED_WITH_DETAILS", NULL},
    .again = (const char *const[]){"INTERNAL_ERROR", "RATE_LIMIT_EXCEEDED", "RESOURCE_NOT_READY",
                                   "RESOURCE_OPERATION_RATE_EXCEEDED", "concurrentLimitExceeded",
                                   "rateLimitExceeded", "resourceNotReady", "userRateLimitExceeded",
                                   NULL},
    .closed = (const char *const[]){"PERMISSIONS_ERROR", "accessNotConfigured", "accountDisabled",
                                    "authError", "billingNotEnabled", "forbidden",
                                    "insufficientPermissions", NULL},
    .provision = &gcp_insert,
    .watch = &gcp_get,
    .usage = &bridge_door,
    .list = &gcp_list,
    .terminate = &gcp_delete,
};
