/* rent.c - what the workload of [life] would cost at the coalition's Compute, and asking for it. */
#include "compute/renter.h"
#include "gateway/calls/call.h"
#include "gateway/calls/surfaces.h"
#include "gateway/tools/table.h"
#include "gateway/tools/wallet.h"

#include <mosaik/files.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>

struct rent_state {
    unsigned refusals; /* after one the request goes without limits, after two without needs */
    const struct compute_ask *workload; /* lent for one step */
};
DOOR_CALL_STATE(rent_state, NULL)

static uint32_t rent_seconds(const struct door *d)
{
    return (uint32_t)(d->home.life.grant / 1000);
}

/* The argument `workload` names another file than that of [life], from HOME. */
static bool rent_read_workload(struct door_call *c)
{
    const char *path =
        mk_files_join(&c->arena, c->door->home.path, web_get_str(c->arguments, "workload"));
    struct compute_ask *ask = mk_arena_take(&c->arena, sizeof *ask);
    struct mk_fault fault;
    struct mk_bytes text;

    if (coa_disk_read(c->door->loop, &text, path, COA_FILE_MAX, &c->arena, &fault) != 0 ||
        compute_workload_read(ask, path, text, &c->arena, &fault) != 0)
        return door_fail(c, "refused", "%s", fault.text);
    rent_state(c)->workload = ask;
    return true;
}

static struct door_surface *rent_providers(struct door_call *c)
{
    if (!web_has(c->arguments, "workload"))
        rent_state(c)->workload = c->door->home.workload;
    else if (!rent_read_workload(c))
        return NULL;
    if (rent_state(c)->workload != NULL)
        return door_need_module(c, COA_COMPUTE, &compute_surfaces[COMPUTE_PROVIDERS]);
    door_fail(c, "not_found", "[life] names no workload");
    return NULL;
}

/* A machine for a successor (`login`) is rented with a key of its own. `compute shell` connects
 * with that, and under the agent's key it would displace the door's links. */
static bool rent_key(struct door_call *c, struct mk_key *ret)
{
    const char *name = web_has(c->arguments, "login") ? "renter.key" : "peer.key";
    struct mk_fault fault;

    return credentials_key_read(c->door->loop, ret,
                                mk_files_join(&c->arena, c->door->home.path, mk_str_of(name)),
                                &fault) == 0 ||
           door_fail(c, "refused", "%s", fault.text);
}

/* Signing is deterministic, so the same {nonce, deadline} is the same request. */
static struct compute_submit rent_request(struct door_call *c, const struct mk_id *module,
                                          const struct mk_key *key)
{
    struct compute_submit s = compute_submit_of(rent_state(c)->workload, &c->arena);

    s.request.nonce = web_get_number(c->arguments, "nonce");
    s.request.duration_sec = rent_seconds(c->door);
    s.request.deadline = web_get_number(c->arguments, "deadline");
    s.request.settlement = web_get_id(c->arguments, "settlement");
    compute_request_sign(&s.request, module, key);
    return s;
}

/* A provider wins with its cheapest backend. */
static void rent_put_price(json_t *prices, struct door_call *c, const struct compute_card *card)
{
    const struct compute_workload *w = &rent_state(c)->workload->workload;
    const struct compute_capabilities *has = &card->capabilities;
    struct mk_member_id provider = compute_party_id(&card->operator);
    mk_u128_d least = INT64_MAX;

    if (card->declared_rates.n == 0 || !compute_suits(has, w) ||
        has->max_cpu_millicores < w->min_cpu_millicores || has->max_ram_mib < w->min_ram_mib)
        return;
    for (size_t i = 0; i < card->declared_rates.n; i++) {
        mk_u128_d cost = compute_cost(&card->declared_rates.v[i], w, rent_seconds(c->door));

        least = cost < least ? cost : least;
    }
    web_set_number(prices, MK_HEX(&provider), (uint64_t)least);
}

void door_quote(struct door_call *c)
{
    struct door_surface *s = rent_providers(c);
    struct mk_id cursor = MK_ZERO_ID, id;
    struct compute_submit submit;
    struct compute_card card;
    struct compute_rail rail;
    struct evm_address payee;
    struct coa_start module = {0};
    struct mk_bytes key, value;
    struct mk_key renter;
    json_t *prices;

    if (s == NULL || !door_need_time(c, s) || !door_wallet_load(c, &rail) ||
        coa_module_start(&module, &c->door->catalog.modules->config, COA_COMPUTE, &c->arena,
                         NULL) != 0 ||
        !rent_key(c, &renter))
        return;
    prices = json_object();
    while (mk_archive_each(door_present(s), &cursor, &key, &value)) {
        if (mk_decode(&card, &compute_card_type, value, &c->arena, NULL) == 0 &&
            (rail.url == NULL || compute_rail_payee(&rail, &payee, &card)))
            rent_put_price(prices, c, &card);
    }
    submit = rent_request(c, &module.deployment, &renter);
    mk_key_done(&renter);
    id = compute_request_id(&submit.request, &module.deployment);
    c->result = json_pack(
        "{s:o,s:o,s:I}", "prices", prices, "request", web_json_hex(MK_ID_BYTES(&id)), "unit_ms",
        (json_int_t)compute_unit_ms(&((const struct coa_compute_content *)module.content)->clock));
}

/* An older module takes no limits or needs, and may know this request without them. */
static bool rent_refuses_needs(struct door_call *c)
{
    return c->sent && c->status == MK_EREFUSED && rent_state(c)->refusals < 2 &&
           (mk_fault_is(&c->fault, MK_RULE_COMMAND) || mk_fault_is(&c->fault, "nonce"));
}

/* The argument `login` has further needs, as JSON. */
static bool rent_needs(struct door_call *c, struct compute_needs *ret)
{
    json_t *login = json_object_get(c->arguments, "login");
    struct mk_buf text = {0};
    struct mk_fault fault;

    *ret = (struct compute_needs){.avoid_unserved = true};
    if (login == NULL)
        return true;
    web_dump(&text, login, 0);
    return coa_read_json(ret, &compute_needs_type, "login", mk_arena_keep(&c->arena, &text),
                         &c->arena, &fault) == 0 ||
           door_fail(c, "argument", "%s", fault.text);
}

void door_rent(struct door_call *c)
{
    struct door_surface *s = rent_providers(c);
    struct compute_command command = {compute_command_Submit};
    struct compute_limits limits = {
        {web_has(c->arguments, "max_price"), web_get_number(c->arguments, "max_price")}};
    struct compute_needs needs;
    struct compute_rail rail;
    struct mk_key renter;

    if (rent_refuses_needs(c)) {
        rent_state(c)->refusals++;
        c->sent = false;
    }
    if (s == NULL || door_was_sent(c, s->component) || !rent_needs(c, &needs) ||
        !door_wallet_load(c, &rail) || !rent_key(c, &renter))
        return;
    if (rail.url != NULL)
        limits.rail = compute_rail_name(&rail, &c->arena);
    command.u.submit = rent_request(c, &s->component->reference.deployment, &renter);
    if (rent_state(c)->refusals == 0)
        command = (struct compute_command){compute_command_SubmitLimits,
                                           .u.submit_limits = {command.u.submit, needs, limits}};
    else if (rent_state(c)->refusals == 1)
        command = (struct compute_command){compute_command_SubmitNeeds,
                                           .u.submit_needs = {command.u.submit, needs}};
    compute_command_sign(&command, &s->component->reference.deployment, &renter);
    mk_key_done(&renter);
    door_send(c, s->component, &compute_command_type, &command);
}
