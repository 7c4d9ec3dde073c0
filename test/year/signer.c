/* signer.c - the signer's workload: its members' drivers make the key, refresh and reshare it, and
 * sign what is asked. Providers list their cards. */
#include "workload.h"

#include "node/node.h"
#include "signer/machine/machine.h"
#include "web/text.h"

#include <string.h>

#define DEADLINE_MS (5 * COA_MINUTE_MS)

static const struct signer_machine *signer_of(struct run *r)
{
    return SIGNER_MACHINE_OF(run_machine(r));
}

static int signer_ask(struct run *r, const struct mk_key *requester, size_t bytes, uint64_t now_ms)
{
    struct signer_command c = {signer_command_Request,
                               .u.request = {requester->peer, .body = run_filler(r, bytes),

                                             .deadline_ms = now_ms + DEADLINE_MS}};
    const uint64_t serial = run_serial(r);

    memcpy((void *)(uintptr_t)c.u.request.body.p, &serial, sizeof serial);
    mk_sign_value(&signer_request_type, &c.u.request, SIGNER_TAG_REQUEST,
                  &signer_of(r)->key.deployment, requester);
    return run_send(r, requester, &c);
}

static int signer_list(struct run *r, const struct mk_key *operator_)
{
    const struct mk_id peer = run_fresh_id(r);
    struct signer_command c = {signer_command_Card,
                               .u.card = {.operator = operator_->peer,
                                          .address = MK_STR("n9:7000"),
                                          .refreshed_ms = run_machine_ms(r),
                                          .until_ms = run_now_ms(r) + COA_DAY_MS}};

    memcpy(c.u.card.peer.b, peer.b, sizeof peer.b);
    mk_sign_value(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &signer_of(r)->key.deployment,
                  operator_);
    return run_send(r, operator_, &c);
}

/* The keyless twin makes the key, and starts the signer. Then all get the file with that key. */
static void signer_begin(struct run *r)
{
    struct mk_bytes key;

    for (unsigned waited = 0; waited < 60 && signer_of(r)->key.content.key.n == 0; waited++)
        world_run(r->w, COA_SECOND_MS);
    run_await(r, SIGNER_KEYS, 1, "no key was made");
    key = signer_of(r)->key.content.key;
    sim_committee_succeed(r->c, mk_arena_printf(&r->c->example.arena, "%skey = '%s'\n",
                                                r->c->example.text, web_hex(key, &r->scratch)));
}

static void signer_use(struct run *r, unsigned n)
{
    const uint64_t outcomes = run_commits(r, SIGNER_OUTCOMES);
    const uint64_t successes = signer_of(r)->state.successes;

    run_must(r, signer_list(r, run_writer(r, 0)));
    for (unsigned i = 0; i < n; i++)
        run_must(r, signer_ask(r, run_writer(r, i), 32, run_now_ms(r)));
    run_await(r, SIGNER_OUTCOMES, outcomes + n, "a request has no outcome");
    run_expect(r, signer_of(r)->state.successes == successes + n, "a request was not signed");
}

static void signer_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < 100; i++)
        signer_ask(r, key, 32, i % 4 == 0 ? run_wrong_ms(r) : run_now_ms(r));
    run_flood(r, signer_list);
}

/* --- to the caps ------------------------------------------------------------------------------ */

/* Requests stay open while no driver signs, which lasts until the members restart. */
static int signer_ask_in_vain(struct run *r, const struct mk_key *requester, size_t bytes)
{
    for (unsigned i = 0; i < r->c->members; i++)
        mk_driver_stop(sim_committee_host(r->c, i));
    return signer_ask(r, requester, bytes, run_now_ms(r));
}

static int signer_add_request(struct run *r, const struct mk_key *requester)
{
    return signer_ask_in_vain(r, requester, 32);
}

static int signer_add_bytes(struct run *r, const struct mk_key *requester)
{
    return signer_ask_in_vain(r, requester, SIGNER_BODY_MAX);
}

static const struct fill fills[] = {
    {"open_requests", signer_add_request, .slow = true},
    {"open_request_bytes", signer_add_bytes, .slow = true},
    {"providers", signer_list},
    {0},
};

const struct workload signer_workload = {"signer",
                                         signer_use,
                                         signer_careless,
                                         fills,
                                         .begin = signer_begin,
                                         .grows = "it keeps the public record of each refresh"};
