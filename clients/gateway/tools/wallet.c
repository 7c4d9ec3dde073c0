/* wallet.c - see wallet.h. The gateway itself never talks to a chain. */
#include "gateway/tools/wallet.h"
#include "gateway/calls/acts.h"
#include "gateway/directory/home.h"
#include "market/dues.h"

#include <mosaik/files.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>

bool door_wallet_load(struct door_call *c, struct compute_rail *ret)
{
    const char *path = mk_arena_printf(&c->arena, "%s/rail.toml", c->door->home.path);
    struct mk_fault fault;
    int rv = 0;

    *ret = (struct compute_rail){0};
    if (mk_files_exists(c->door->loop, path, 0))
        rv = compute_rail_load(c->door->loop, ret, path, &c->arena, &fault);
    mk_wipe(ret->account.key, sizeof ret->account.key);
    return rv == 0 || door_fail(c, "refused", "%s", fault.text);
}

static bool wallet_check_payee(struct door_call *c)
{
    struct mk_fault fault = {"it is zero"};
    struct evm_address to;

    return !web_has(c->arguments, "to") ||
           (evm_address_parse(&to, web_get_str(c->arguments, "to"), &fault) == 0 &&
            !evm_address_eq(&to, &(struct evm_address){{0}})) ||
           door_fail(c, "argument", "to: %s", fault.text);
}

void door_wallet_describe(struct door_call *c)
{
    struct compute_rail rail;
    struct mk_fault fault;
    json_t *mandate;
    uint64_t limit, left;

    if (!wallet_check_payee(c) || !door_wallet_load(c, &rail))
        return;
    mandate = door_mandate(c->door, &fault);
    limit = mk_min(web_get_number(mandate, "per_act"), web_get_number(mandate, "confirm_over"));
    left = door_mandate_left(mandate, &c->door->home.deeds, mk_wall_ms(c->door->loop));
    json_decref(mandate);
    c->result = json_pack("{s:s,s:I,s:I}", "account", compute_rail_scheme(&rail, &c->arena).p,
                          "limit", (json_int_t)limit, "left_today", (json_int_t)left);
}

/* A payment needs no surface. One of the agent's own would make it count as speaking. */
struct door_surface *door_wallet_target(const struct door *d)
{
    struct door_surface *s = d->catalog.surfaces;

    while (s != NULL && s->next != NULL && s->component == d->home.component)
        s = s->next;
    return s;
}

void door_wallet_pay(struct door_call *c)
{
    c->microusd = web_get_number(c->arguments, "microusd");
    if (c->record != NULL || door_act_begin(c, json_object(), NULL))
        c->result = json_object();
}

/* --- lots ------------------------------------------------------------------------------------- */

static struct door_surface *wallet_rounds(struct door_call *c)
{
    const char *name =
        mk_arena_printf(&c->arena, "%s:rounds", web_get_text(c->arguments, "market"));
    struct door_surface *s = door_surface_named(&c->door->catalog, mk_str_of(name));

    if (s != NULL && s->component->organism != NULL &&
        s->component->organism->service == &market_service)
        return door_need_current(c, s) ? s : NULL;
    door_fail(c, "not_found", "market: the coalition has no market of that name");
    return NULL;
}

/* Where the lot was posted; 0: `rounds` does not have that. */
static uint64_t wallet_find_posted(const struct door_surface *rounds, const struct mk_id *lot)
{
    const struct mk_archive_status *held = mk_archive_status(rounds->archive);

    for (uint64_t i = held->last; i > 0 && i >= held->first; i--) {
        struct mk_arena arena = {0};
        struct market_event e;
        const bool found = door_decode(&e, rounds, &market_surfaces[MARKET_ROUNDS], i, &arena) &&
                           e.event.tag == market_step_Posted && mk_id_eq(&e.lot, lot);

        mk_arena_done(&arena);
        if (found)
            return i;
    }
    return 0;
}

static bool wallet_find_listed(struct door_call *c, struct market_dues *io,
                               const struct door_surface *rounds)
{
    struct door_surface *lots =
        door_surface_like(&c->door->catalog, rounds->component, &market_all_surfaces[MARKET_LOTS]);
    struct market_listing listing;
    struct mk_bytes value;

    if (lots != NULL && !door_need_current(c, lots))
        return false;
    if (lots == NULL || mk_archive_get(door_present(lots), MK_ID_BYTES(&io->lot), &value) != 0 ||
        mk_decode(&listing, &market_listing_type, value, &c->arena, NULL) != 0)
        return door_fail(c, "not_found", "lot: the market lists no lot of that id");
    io->posted = listing.posted;
    return true;
}

static json_t *wallet_describe_dues(const struct market_dues *dues)
{
    static const char *const states[] = {"open", "settled", "failed"};
    json_t *list = json_array();

    for (const struct market_due *d = dues->v; d < dues->v + dues->n; d++) {
        const bool incoming = mk_peer_eq(&d->payee, &dues->peer);
        const struct mk_peer *with = incoming ? &d->payer : &d->payee;

        json_array_append_new(list,
                              json_pack("{s:s,s:b,s:I,s:s,s:s}", "with", MK_HEX(with), "incoming",
                                        incoming, "microusd", (json_int_t)d->amount, "reference",
                                        MK_HEX(&d->reference), "state", states[d->state]));
    }
    return json_pack("{s:b,s:o}", "cleared", dues->cleared, "dues", list);
}

void door_wallet_dues(struct door_call *c)
{
    const struct door_surface *rounds = wallet_rounds(c);
    struct market_dues *dues = mk_arena_take(&c->arena, sizeof *dues);
    const struct mk_archive_status *held;
    const struct market *content;
    uint64_t posted;

    if (rounds == NULL)
        return;
    content = rounds->component->organism->content;
    *dues = (struct market_dues){rounds->component->reference.deployment,
                                 web_get_id(c->arguments, "lot"), c->door->key.peer,
                                 .clearing = content->clearing};
    posted = wallet_find_posted(rounds, &dues->lot);
    if (posted == 0 && !wallet_find_listed(c, dues, rounds))
        return;
    held = mk_archive_status(rounds->archive);
    for (uint64_t i = mk_max(posted, held->first); i <= held->last; i++) {
        struct market_event e;

        if (door_decode(&e, rounds, &market_surfaces[MARKET_ROUNDS], i, &c->arena))
            market_dues_apply(dues, &e);
    }
    c->result = wallet_describe_dues(dues);
}

void door_wallet_settle(struct door_call *c)
{
    const struct door_surface *rounds = wallet_rounds(c);
    struct market_command command = {
        market_command_Settle, .u.settle = {.lot = web_get_id(c->arguments, "lot"),
                                            .evidence = web_get_id(c->arguments, "evidence")}};
    struct mk_buf bytes = {0};

    if (c->sent && c->status == MK_EREFUSED &&
        (mk_fault_is(&c->fault, "with") || mk_fault_is(&c->fault, "late")))
        c->status = 0;
    if (rounds == NULL || door_was_sent(c, rounds->component))
        return;
    if (mk_peer_unhex(&command.u.settle.with, web_get_str(c->arguments, "peer")) != 0) {
        door_fail(c, "argument", "peer: a peer id is expected");
        return;
    }
    span_own_put(&bytes, &market_command_type, &command);
    door_send_bytes(c, rounds->component, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
}
