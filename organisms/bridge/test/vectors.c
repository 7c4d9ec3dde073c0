/* vectors.c - the sections of bridge.json that are the bridge's alone; compute/test has the others.
 * The requests come from the backends' own steps, led from one to the next by made-up answers. */
#include "judge.h"

#include "bridge/backend.h"

#include <string.h>

struct vectors_bed {
    struct bridge_task task;
    struct bridge_site site;
    struct bridge_settings settings;
    struct bridge_account account;
    struct bridge_entry place[8];
    struct compute_order order;
};

static void vectors_release(void *bed)
{
    bridge_task_done(&((struct vectors_bed *)bed)->task);
    bridge_site_done(&((struct vectors_bed *)bed)->site);
}

static struct vectors_bed *vectors_open(struct judge *j)
{
    json_t *script = judge_object(j, judge_root(j), "script"),
           *spec = judge_object(j, script, "spec");
    json_t *runner = judge_list(j, script, "runner"), *value;
    struct vectors_bed *b = mk_arena_take(judge_arena(j), sizeof *b);
    struct mk_fault fault;
    const char *key;

    judge_defer(j, vectors_release, b);
    b->site = (struct bridge_site){NULL, &b->settings, &b->account};
    b->task = (struct bridge_task){&b->site, NULL, &b->order};
    json_object_foreach(spec, key, value)
    {
        judge_at(j, spec, key);
    }
    if (coa_read(&b->order, &compute_order_form, "spec",
                 mk_str_of(bridge_json(&b->task, json_incref(spec))), judge_arena(j), &fault) != 0)
        judge_stop(j, script, "spec", "%s", fault.text);
    judge_same_integer(j, spec, "port", BRIDGE_DOOR_PORT);
    b->settings.prepare = false; /* see "Decisions" in the README */
    b->settings.ends = b->order.ends;
    b->settings.runner.v.url = judge_text(j, runner, "0");
    memcpy(&b->settings.runner.v.sha256, judge_id(j, runner, "1"), sizeof(struct mk_b32));
    mk_hex(b->task.machine.grant, &b->order.grant, COMPUTE_NAME_DIGITS / 2);
    return b;
}

static void vectors_script(struct judge *j, json_t *c)
{
    judge_same_text(j, c, "text", mk_str_of(bridge_script(&vectors_open(j)->task)));
}
JUDGE_SECTION("script", "spec", vectors_script)

/* --- the clouds ------------------------------------------------------------------------------- */

static struct mk_str vectors_place(struct judge *j, json_t *config, const char *key)
{
    json_t *v = judge_at(j, config, key);
    struct mk_buf *urn = judge_buf(j);

    if (!json_is_object(v))
        return judge_text(j, config, key);
    mk_buf_printf(urn, "%s:%s:%s:%s", judge_text(j, v, "publisher").p, judge_text(j, v, "offer").p,
                  judge_text(j, v, "sku").p, judge_text(j, v, "version").p);
    return (struct mk_str){(char *)urn->p, urn->n};
}

static struct vectors_bed *vectors_cloud(struct judge *j, json_t *c,
                                         const struct bridge_backend *backend)
{
    json_t *config = judge_object(j, c, "config");
    struct vectors_bed *b = vectors_open(j);

    b->account.place.v = b->place;
    for (const char *const *key = backend->place; *key != NULL; key++)
        b->place[b->account.place.n++] =
            (struct bridge_entry){mk_str_of(*key), vectors_place(j, config, *key)};
    b->site.backend = backend;
    b->site.endpoint = judge_text(j, config, "endpoint").p;
    if (!compute_is_url(mk_str_of(b->site.endpoint)))
        judge_stop(j, config, "endpoint", "it is no URL");
    b->site.stall.tdx = backend->tdx;
    if (backend != &bridge_gcp)
        b->site.stall.region = judge_text(j, config, "region");
    mk_hex(b->site.mark, judge_id(j, judge_object(j, judge_root(j), "keys"), "provider_id"),
           COMPUTE_NAME_DIGITS / 2);
    b->task.type = judge_text(j, judge_list(j, config, "types"), "0");
    b->task.wall_ms =
        judge_unsigned(j, judge_object(j, judge_root(j), "receipt"), "valid_from_ms", INT64_MAX);
    b->task.step = backend->provision;
    return b;
}

static void vectors_answer(struct bridge_task *t, const char *body)
{
    bridge_task_hear(t, &(struct mk_http_message){200, .body = MK_BYTES(body, strlen(body))}, 0);
}

/* Judges the request of that step, or with NULL of the task's next one. */
static void vectors_request(struct judge *j, json_t *v, const char *key, struct bridge_task *t,
                            const struct bridge_step *step)
{
    json_t *headers = json_object();

    if (step != NULL)
        t->step = step;
    bridge_task_ask(t);
    for (size_t i = 0; i < t->call.n_fields; i++)
        json_object_set_new(headers, t->call.fields[i].name.p,
                            json_string(t->call.fields[i].value.p));
    judge_same_json(j, v, key,
                    json_pack("{s:s, s:s, s:o, s:s}", "method", t->call.method, "url", t->call.url,
                              "headers", headers, "body",
                              t->call.body != NULL ? t->call.body : ""));
}

static void vectors_sign_in(struct judge *j, json_t *c, struct bridge_task *t,
                            struct mk_str identity, struct mk_str password)
{
    bridge_keep(&t->site->identity, identity);
    bridge_keep(&t->site->password, password);
    bridge_task_ask(t);
    judge_same_text(j, c, "token_form", mk_str_of(t->call.body));
    vectors_answer(t, "{\"access_token\":\"TOKEN\"}");
}

static void vectors_aws(struct judge *j, json_t *c)
{
    struct bridge_task *t = &vectors_cloud(j, c, &bridge_aws)->task;
    const char *second;

    bridge_keep(&t->site->identity, judge_text(j, judge_at(j, c, "config"), "access_key_id"));
    bridge_keep(&t->site->password, judge_text(j, judge_at(j, c, "config"), "secret_access_key"));
    vectors_request(j, c, "run", t, NULL);
    t->token_number = 1;
    bridge_task_ask(t);
    second = strchr(t->call.body, '&') + 1;
    judge_same_text(j, c, "run_second_type", (struct mk_str){second, strcspn(second, "&")});
    vectors_answer(t, "<Response><instancesSet><item><instanceId>i-0abc</instanceId></item></"
                      "instancesSet></Response>");
    vectors_request(j, c, "list", t, bridge_aws.list);
    vectors_answer(t, "<Response><reservationSet/><nextToken>a+b/c=</nextToken></Response>");
    vectors_request(j, c, "list_on", t, NULL);
    bridge_keep(&t->site->token, MK_STR("tok/en="));
    vectors_request(j, c, "terminate", t, bridge_aws.terminate);
}
JUDGE_SECTION("aws", "config", vectors_aws)

static void vectors_gcp(struct judge *j, json_t *c)
{
    struct vectors_bed *b = vectors_cloud(j, c, &bridge_gcp);
    json_t *calls = judge_list(j, c, "calls");
    struct bridge_task *t = &b->task;

    b->account.token_endpoint.v =
        mk_arena_str(judge_arena(j), mk_str_of(bridge_format(t, "%s/token", b->site.endpoint)));
    vectors_sign_in(j, c, t, MK_STR("bridge@project.iam.gserviceaccount.com"),
                    judge_text(j, c, "private_key"));
    vectors_request(j, c, "insert", t, NULL);
    vectors_answer(t, "{\"name\":\"OPERATION\"}");
    vectors_request(j, calls, "0", t, NULL);
    vectors_answer(t, "{\"name\":\"OPERATION\",\"status\":\"DONE\"}");
    vectors_request(j, calls, "1", t, NULL);
    t->step = bridge_gcp.list;
    vectors_answer(t, "{\"nextPageToken\":\"NEXT\"}");
    vectors_request(j, calls, "2", t, NULL);
    vectors_request(j, calls, "3", t, bridge_gcp.terminate);
}
JUDGE_SECTION("gcp", "config", vectors_gcp)

static void vectors_azure(struct judge *j, json_t *c)
{
    json_t *create = judge_list(j, c, "create"), *calls = judge_list(j, c, "calls");
    struct bridge_task *t = &vectors_cloud(j, c, &bridge_azure)->task;

    vectors_sign_in(j, c, t, MK_STR("id"), MK_STR("s&=cret"));
    vectors_request(j, create, "0", t, NULL);
    vectors_answer(t, "{}");
    vectors_request(j, create, "1", t, NULL);
    vectors_answer(t, "{}");
    vectors_answer(t, "{\"properties\":{\"provisioningState\":\"Succeeded\"}}");
    vectors_request(j, calls, "0", t, NULL);
    vectors_request(j, calls, "1", t, bridge_azure.list);
    vectors_request(j, calls, "2", t, bridge_azure.terminate);
}
JUDGE_SECTION("azure", "config", vectors_azure)

static void vectors_refusal(struct judge *j, json_t *c)
{
    struct bridge_site site = {bridge_backend_of(judge_text(j, c, "backend"))};
    struct bridge_task task = {&site};

    if (site.backend == NULL)
        judge_stop(j, c, "backend", "there is no such kind");
    judge_same_text(j, c, "then",
                    mk_str_of(bridge_next_names[bridge_refusal(
                        &task, judge_unsigned(j, c, "status", 999), judge_text(j, c, "code").p)]));
}
JUDGE_SECTION("refusals", "backend", vectors_refusal)

/* --- arithmetic and layouts ------------------------------------------------------------------- */

static uint64_t vectors_number(struct judge *j, json_t *v, const char *key)
{
    return judge_unsigned(j, v, key, INT64_MAX);
}

static void vectors_spend(struct judge *j, json_t *c)
{
    uint64_t cost;
    bool within = bridge_cost_within(&cost, vectors_number(j, c, "seconds"),
                                     vectors_number(j, c, "hour_microusd"),
                                     vectors_number(j, c, "spent"), vectors_number(j, c, "cap"));

    judge_same_json(j, c, "cost", within ? json_integer((json_int_t)cost) : json_null());
}
JUDGE_SECTION("spend", "hour_microusd", vectors_spend)

static void vectors_rate(struct judge *j, json_t *c)
{
    const struct bridge_rates r = {vectors_number(j, c, "step_bps"),
                                   vectors_number(j, c, "margin_bps"),
                                   vectors_number(j, c, "ceiling")};

    judge_same_integer(
        j, c, "next",
        bridge_price_next(&r, vectors_number(j, c, "now"), vectors_number(j, c, "cost"),
                          vectors_number(j, c, "busy_bps"), vectors_number(j, c, "lost") > 0));
}
JUDGE_SECTION("rate", "busy_bps", vectors_rate)

static void vectors_card(struct judge *j, json_t *c)
{
    const size_t n = json_array_size(judge_list(j, c, "places"));
    struct bridge_offer *offers = mk_arena_take(judge_arena(j), (n + 1) * sizeof *offers);
    json_t *granted = judge_list(j, c, "granted"), *want = judge_object(j, c, "card");
    const struct bridge_offer *next;
    const struct compute_rate *rate;
    struct compute_card card = {0};

    for (size_t i = 0; i < n; i++) {
        json_t *p = judge_item(j, c, "places", i);

        offers[i] = (struct bridge_offer){
            {vectors_number(j, p, "1"), vectors_number(j, p, "2")},
            {judge_text(j, p, "0"), vectors_number(j, p, "3"), vectors_number(j, p, "4")}};
    }
    next = bridge_offer_next(offers, n, vectors_number(j, c, "least"));
    bridge_card_fill(
        &card,
        (struct bridge_size){vectors_number(j, granted, "0"), vectors_number(j, granted, "1")},
        next);
    rate = card.declared_rates.v;
    judge_same_json(j, want, "place", next != NULL ? json_integer(next - offers) : json_null());
    judge_same_integer(j, want, "max_cpu_millicores", card.capabilities.max_cpu_millicores);
    judge_same_integer(j, want, "max_ram_mib", card.capabilities.max_ram_mib);
    judge_same_json(j, want, "rates",
                    rate == NULL ? json_array()
                                 : json_pack("[[sII]]", rate->backend.p, rate->core_hour_microusd,
                                             rate->gib_hour_microusd));
}
JUDGE_SECTION("card", "least", vectors_card)

static void vectors_surfaces(struct judge *j, json_t *c)
{
    struct mk_buf *layout = judge_buf(j);

    if (!mk_str_starts(judge_text(j, c, "content_layout"), bridge_content_type.name))
        return;
    mk_layout(layout, &bridge_content_type);
    judge_same_text(j, c, "content_layout", (struct mk_str){(char *)layout->p, layout->n});
    for (const struct mk_surface_spec *s = bridge_surfaces; s < bridge_surfaces + BRIDGE_SURFACES;
         s++)
        judge_same_id(j, judge_object(j, judge_object(j, c, "surfaces"), s->name), "id",
                      mk_surface_id(s, judge_id(j, c, "stable_id")));
}
JUDGE_SECTION("surfaces", "content_layout", vectors_surfaces)
