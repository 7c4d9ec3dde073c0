/* client.c - a request's way: send it, see its certified outcome, fetch the envelope, verify.
 *
 * Every step can be repeated without harm, so whatever fails for a passing reason is tried again
 * until the call's time is up. */
#include "signer/client.h"
#include "signer/wire.h"

#include <mosaik/clock.h>
#include <mosaik/member.h>
#include <mosaik/feed.h>
#include <mosaik/refusal.h>
#include <mosaik/wallet.h>
#include <mosaik/cause.h>
#include <string.h>

#define CLIENT_RETRY_MS_MAX 200u

struct signer_client {
    struct signer_key key;
    struct mk_env *loop;
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_feed *outcomes;
    struct mk_list pending;
    bool signs_each; /* the committee did not know requests that are signed together */
};

enum client_stage {
    CLIENT_LOOK_UP /* a beacon's round */,
    CLIENT_SEND,
    CLIENT_AWAIT,
    CLIENT_FETCH
};

/* The private part of a call that is under way. */
struct pending {
    struct mk_list node;
    struct signer_call *call;
    enum client_stage stage, asked;
    struct mk_exec exec;
    bool busy;
    struct mk_timer retry, deadline;
    uint32_t retry_ms;
    struct mk_buf command;
    bool is_leaf; /* it was signed with others */
    struct mk_b32 secret, reply;
    struct mk_id digest;
};

static void client_proceed(struct pending *p);
static void client_sign_again(struct pending *p);

void signer_call_cancel(struct signer_call *call)
{
    struct pending *p = call->impl;

    if (p == NULL)
        return;
    call->impl = NULL;
    if (p->busy)
        mk_exec_abandon(&p->exec);
    mk_list_del(&p->node);
    mk_timer_stop(&p->retry);
    mk_timer_stop(&p->deadline);
    mk_buf_done(&p->command);
    mk_wipe(&p->secret, sizeof p->secret);
    mk_free(p);
}

/** The call's fault keeps the cause of `inner`, which may be NULL. */
static void client_end_from(struct pending *p, int status, const struct mk_fault *inner,
                            struct mk_str why)
{
    struct signer_call *call = p->call;

    call->status = mk_fault_from(&call->fault, status, inner, "%.*s", (int)why.n, why.p);
    signer_call_cancel(call);
    if (call->ended != NULL)
        call->ended(call);
}

static void client_end(struct pending *p, int status, struct mk_str why)
{
    client_end_from(p, status, NULL, why);
}

static void client_retry(struct pending *p)
{
    struct mk_env *loop = p->call->client->loop;

    mk_timer_start(loop, &p->retry, mk_now(loop) + p->retry_ms * MK_MS);
    if (p->retry_ms < CLIENT_RETRY_MS_MAX)
        p->retry_ms += 1 + p->retry_ms / 2;
}

static void client_retry_due(struct mk_timer *t)
{
    client_proceed(mk_container_of(t, struct pending, retry));
}

static void client_deadline_due(struct mk_timer *t)
{
    struct pending *p = mk_container_of(t, struct pending, deadline);
    struct mk_bond_status bond;
    struct mk_fault why;

    mk_bond_status(p->call->client->bond, &bond);
    if (p->stage == CLIENT_AWAIT || p->call->fault.text[0] == '\0')
        mk_fault(&p->call->fault, 0, "too few holders answered");
    mk_fault(&why, 0, "no signature in time: %s",
             bond.state != MK_BOND_READY ? bond.text : p->call->fault.text);
    client_end(p, MK_ETIMEDOUT, mk_str_of(why.text));
}

/* --- answers ---------------------------------------------------------------------------------- */

/* Ends the call if the signature verifies. */
static bool client_accept(struct pending *p, struct mk_bytes signature)
{
    if (signer_verify(&p->call->client->key, p->call->body, signature) != 0)
        return false;
    memcpy(p->call->signature, signature.p, signature.n);
    p->call->signature_len = signature.n;
    client_end(p, 0, MK_STR(""));
    return true;
}

static void client_open_envelope(struct pending *p, struct mk_bytes envelope)
{
    struct mk_buf signature = {0};
    const int rv = signer_envelope_open(&signature, envelope, &p->reply, p->secret.b);
    const struct mk_id digest = mk_hash(mk_buf_bytes(&signature));

    if (rv != 0 || !mk_id_eq(&digest, &p->digest) || !client_accept(p, mk_buf_bytes(&signature))) {
        mk_fault(&p->call->fault, 0, "a member delivered a wrong signature");
        client_retry(p);
    }
    mk_buf_done(&signature);
}

/* The first query goes to one member, since a signature can be verified. Its refusal cannot. */
static bool client_may_be_misled(const struct pending *p)
{
    return p->stage != CLIENT_SEND && p->retry_ms == 0 &&
           mk_bond_tolerates_liars(p->call->client->bond);
}

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct pending *p = mk_container_of(x, struct pending, exec);
    const char *why = status != 0 && fault != NULL ? fault->text : mk_strerror(status);

    p->busy = false;
    if (p->asked != p->stage) { /* the outcome overtook this answer */
        client_proceed(p);
    } else if (status == MK_EREFUSED && p->stage == CLIENT_SEND && p->is_leaf &&
               mk_cause_of(status, fault) == MK_CAUSE_UNKNOWN_COMMAND) {
        client_sign_again(p);
        client_proceed(p);
    } else if ((status == MK_ERETIRED || (status == MK_EREFUSED && p->stage != CLIENT_FETCH)) &&
               !client_may_be_misled(p)) {
        client_end_from(p, mk_fault_is(fault, MK_RULE_FULL) ? MK_EFULL : status, fault,
                        mk_str_of(why));
    } else if (status != 0) {
        mk_fault(&p->call->fault, 0, "%s", why);
        client_retry(p);
    } else if (p->stage == CLIENT_FETCH) {
        client_open_envelope(p, outcome->answer);
    } else if (p->stage == CLIENT_SEND || !client_accept(p, outcome->answer)) {
        p->stage++;
        client_proceed(p);
    }
}

static void client_take_result(struct pending *p, const struct signer_outcome *o)
{
    if (o->result.tag == signer_result_Failed) {
        client_end(p, MK_EREFUSED, o->result.u.failure.rule);
    } else if (o->result.tag == signer_result_TimedOut) {
        client_deadline_due(&p->deadline);
    } else if (!signer_admissible(o, p->call->floor)) {
        client_end(p, MK_EREFUSED, MK_STR("floor: a signer was not attested at that level"));
    } else {
        p->call->level = o->result.u.success.level;
        p->call->epoch = o->result.u.success.epoch;
        p->digest = o->result.u.success.digest;
        p->stage = CLIENT_FETCH;
        p->retry_ms = 0;
        client_proceed(p);
    }
}

static void client_outcome(struct mk_feed *feed, uint64_t index, struct mk_bytes item)
{
    struct signer_client *c = mk_feed_owner(feed);
    struct mk_arena arena = {0};
    struct signer_outcome o;
    int rv = mk_decode(&o, &signer_outcome_type, item, &arena, NULL);

    (void)index;
    mk_list_each_of (struct pending, p, &c->pending, node) {
        if (rv == 0 && mk_id_eq(&p->call->request, &o.request)) {
            client_take_result(p, &o);
            break;
        }
    }
    mk_arena_done(&arena);
}

static void client_outcomes_ended(struct mk_feed *feed, int status, const struct mk_fault *fault)
{
    struct signer_client *c = mk_feed_owner(feed);
    struct mk_list ending, *at;

    mk_list_init(&ending); /* a callback may start new calls */
    while ((at = mk_list_pop(&c->pending)) != NULL)
        mk_list_add_tail(&ending, at);
    while (!mk_list_empty(&ending))
        client_end(mk_container_of(ending.next, struct pending, node), status,
                   mk_str_of(fault != NULL ? fault->text : mk_strerror(status)));
    mk_feed_close(feed);
    c->outcomes = NULL;
}

/* --- asking ----------------------------------------------------------------------------------- */

static const char *client_check(const struct signer_call *call)
{
    if (call->body.n > SIGNER_BODY_MAX)
        return "body: it has 1 byte to 64 KiB";
    return call->timeout_ms > SIGNER_DEADLINE_MS_MAX ? "deadline: it is at most 600 s ahead" : NULL;
}

/* Unsigned; lent from the call and a. */
static struct signer_request client_make_request(struct pending *p, struct mk_arena *a)
{
    struct signer_call *call = p->call;
    struct signer_client *c = call->client;
    struct mk_bytes *shown = mk_arena_take(a, MK_TICKETS_MAX * sizeof *shown);
    struct signer_request r = {*mk_network_peer(c->network), .body = call->body,
                               .floor = call->floor};

    mk_entropy(c->loop, &p->secret, sizeof p->secret);
    mk_x25519(p->reply.b, p->secret.b, NULL);
    r.reply = (struct signer_opt_kex){true, p->reply};
    r.tickets.v = mk_network_tickets(c->network, &r.tickets.n);
    r.tickets.n = mk_tickets_choose(shown, r.tickets.v, r.tickets.n, &c->key.stable_id);
    r.tickets.v = shown;
    r.deadline_ms = mk_bond_time(c->bond).ms + call->timeout_ms;
    call->request = signer_request_id(&r, &c->key.deployment);
    return r;
}

static void client_sign(struct signer_client *c, struct pending **calls,
                        struct signer_request *requests, size_t n, struct mk_arena *a)
{
    const struct signer_kind kind = {&signer_request_type, SIGNER_TAG_REQUEST, &c->key.deployment};
    struct signer_path paths[SIGNER_LEAVES_MAX];

    signer_sign_batch(&kind, paths, c->network, requests, n, a);
    for (size_t i = 0; i < n; i++) {
        struct signer_command command = {signer_command_Request, .u.request = requests[i]};

        calls[i]->is_leaf = n > 1;
        if (calls[i]->is_leaf)
            command = (struct signer_command){signer_command_LeafRequest,
                                              .u.leaf = {requests[i], paths[i]}};
        mk_buf_clear(&calls[i]->command);
        mk_encode(&calls[i]->command, &signer_command_type, &command);
    }
}

/* The other calls that wait to be sent get the same signature. */
static void client_make_commands(struct pending *first)
{
    struct signer_client *c = first->call->client;
    struct pending *calls[SIGNER_LEAVES_MAX] = {first};
    struct signer_request requests[SIGNER_LEAVES_MAX];
    struct mk_arena arena = {0};
    size_t n = 1;

    mk_list_each_of (struct pending, p, &c->pending, node) {
        if (!c->signs_each && n < SIGNER_LEAVES_MAX && p != first && p->stage == CLIENT_SEND &&
            p->command.n == 0 && client_check(p->call) == NULL)
            calls[n++] = p;
    }
    for (size_t i = 0; i < n; i++)
        requests[i] = client_make_request(calls[i], &arena);
    client_sign(c, calls, requests, n, &arena);
    mk_arena_done(&arena);
}

/* For a committee at revision 0. The id stays, so even then a request has one outcome. */
static void client_sign_again(struct pending *p)
{
    struct signer_client *c = p->call->client;
    struct mk_arena arena = {0};
    struct mk_buf refused = p->command;
    struct signer_command command;

    c->signs_each = true;
    p->command = (struct mk_buf){0};
    p->is_leaf = false;
    if (mk_decode(&command, &signer_command_type, mk_buf_bytes(&refused), &arena, NULL) == 0)
        client_sign(c, &p, &command.u.leaf.request, 1, &arena);
    mk_buf_done(&refused);
    mk_arena_done(&arena);
}

/* A request leaves only once the outcomes are followed, or its own could be missed. Its
 * deadline needs the committee's time. */
static int client_send(struct pending *p)
{
    static const struct mk_feed_cbs cbs = {.item = client_outcome, .ended = client_outcomes_ended};
    struct signer_client *c = p->call->client;
    struct mk_feed_cursor cursor;

    if (c->outcomes == NULL)
        mk_feed_open(c->bond, &c->outcomes, &signer_surfaces[SIGNER_OUTCOMES],
                     &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs, c);
    if (c->outcomes == NULL || !mk_feed_cursor(c->outcomes, &cursor) || !mk_bond_time(c->bond).sure)
        return MK_EUNREACHABLE;
    if (p->command.n == 0)
        client_make_commands(p);
    return mk_execute(c->bond, &p->exec, mk_buf_bytes(&p->command), MK_STEP_RELIABLE,
                      p->call->timeout_ms);
}

static int client_query(struct pending *p)
{
    struct signer_query q = {signer_query_Deliver, .u.deliver = {p->call->request}};
    struct mk_buf query = {0};
    int rv;

    if (p->stage == CLIENT_LOOK_UP)
        q = (struct signer_query){signer_query_Round,
                                  .u.round = {signer_beacon_round(p->call->body)}};
    mk_encode(&query, &signer_query_type, &q);
    rv = mk_query(p->call->client->bond, &p->exec, mk_buf_bytes(&query),
                  p->retry_ms == 0 ? MK_READ_WEAK : MK_READ_LINEAR, p->call->timeout_ms);
    mk_buf_done(&query);
    return rv;
}

static void client_proceed(struct pending *p)
{
    if (p->busy || p->stage == CLIENT_AWAIT)
        return;
    if (client_check(p->call) != NULL) {
        client_end(p, MK_EREFUSED, mk_str_of(client_check(p->call)));
        return;
    }
    p->asked = p->stage;
    p->busy = (p->stage == CLIENT_SEND ? client_send(p) : client_query(p)) == 0;
    if (!p->busy)
        client_retry(p);
}

void signer_call_start(struct signer_call *call)
{
    struct signer_client *c = call->client;
    struct pending *p = mk_alloc(sizeof *p);

    *p = (struct pending){.call = call,
                          .exec.cb = client_answered,
                          .retry.cb = client_retry_due,
                          .deadline.cb = client_deadline_due};
    p->stage = c->key.type == SIGNER_BEACON && call->floor == 0 ? CLIENT_LOOK_UP : CLIENT_SEND;
    *call = (struct signer_call){c,           call->body,   call->floor, call->timeout_ms,
                                 call->ended, MK_ECANCELED, .impl = p};
    mk_list_add_tail(&c->pending, &p->node);
    mk_timer_start(c->loop, &p->deadline, mk_now(c->loop) + call->timeout_ms * MK_MS);
    mk_timer_start(c->loop, &p->retry, mk_now(c->loop));
}

/* --- fleets ----------------------------------------------------------------------------------- */

struct fleet {
    const struct signer_call *calls;
    size_t n, needed;
    int status;
};

static bool client_fleet_is_decided(void *arg)
{
    struct fleet *f = arg;
    size_t successes = 0, possible = 0;

    for (size_t i = 0; i < f->n; i++) {
        successes += f->calls[i].status == 0;
        if (f->calls[i].status == 0 || f->calls[i].impl != NULL)
            possible++;
        else
            f->status = f->calls[i].status;
    }
    if (successes >= f->needed)
        f->status = 0;
    return successes >= f->needed || possible < f->needed;
}

int signer_request_any(struct signer_call *calls, size_t n, size_t needed)
{
    struct fleet fleet = {calls, n, needed, MK_ETIMEDOUT};

    if (needed == 0 || needed > n)
        return MK_EINVALID;
    for (size_t i = 0; i < n; i++)
        signer_call_start(&calls[i]);
    mk_loop_run_until(calls[0].client->loop, client_fleet_is_decided, &fleet,
                      2 * SIGNER_DEADLINE_MS_MAX);
    for (size_t i = 0; i < n; i++)
        signer_call_cancel(&calls[i]);
    return fleet.status;
}

/* --- the client ------------------------------------------------------------------------------- */

int signer_client_open(struct signer_client **ret, struct mk_env *loop, struct mk_network *n,
                       const struct coa_organism_file *file, struct mk_fault *reterr)
{
    struct mk_reference reference;
    struct mk_arena arena = {0};
    struct signer_client *c;
    int rv;

    if (file == NULL || file->service != &signer_service || file->notes.committee.n == 0)
        return mk_fault(reterr, MK_EINVALID,
                        "it takes a signer's organism file that states its committee");
    c = mk_alloc(sizeof *c);
    c->loop = loop;
    c->network = n;
    mk_list_init(&c->pending);
    rv = signer_key_init(&c->key, &file->config, reterr);
    if (rv == 0 && c->key.content.key.n == 0)
        rv = mk_fault(reterr, MK_EINVALID,
                      "%s has no key yet; run `coalition signer create`, or if that is done, ask "
                      "an owner for a new handshake",
                      c->key.name);
    reference = signer_reference(&c->key, &file->notes, &file->config.acl, &arena);
    if (rv == 0)
        rv = mk_bond_open(n, &c->bond, &reference, reterr);
    mk_arena_done(&arena);
    if (rv == 0)
        *ret = c;
    else
        mk_free(c);
    return rv;
}

void signer_client_rest(struct signer_client *c)
{
    if (c->outcomes == NULL || !mk_list_empty(&c->pending))
        return;
    mk_feed_close(c->outcomes);
    c->outcomes = NULL;
}

void signer_client_close(struct signer_client *c)
{
    if (c == NULL)
        return;
    mk_list_each_of (struct pending, pending, &c->pending, node)
        signer_call_cancel(pending->call);
    signer_client_rest(c);
    mk_bond_close(c->bond);
    mk_free(c);
}

const struct signer_key *signer_client_key(const struct signer_client *c)
{
    return &c->key;
}

struct mk_bond *signer_client_bond(const struct signer_client *c)
{
    return c->bond;
}

/* --- a consumer's gate ------------------------------------------------------------------------ */

int signer_outcomes_open(struct signer_outcomes *ret, struct mk_bond *b, uint8_t floor)
{
    *ret = (struct signer_outcomes){floor};
    return mk_feed_open(b, &ret->feed, &signer_surfaces[SIGNER_OUTCOMES], NULL, NULL, NULL);
}

int signer_outcomes_next_wait(struct signer_outcomes *o, struct signer_outcome *ret,
                              uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    bool admitted = false;
    int rv = 0;

    while (rv == 0 && !admitted) {
        struct signer_outcome outcome;
        struct mk_arena scratch = {0};
        struct mk_bytes item;
        uint64_t index;

        rv = mk_feed_next_wait(o->feed, &item, &index, timeout_ms, &scratch, reterr);
        if (rv == 0)
            rv = mk_decode(&outcome, &signer_outcome_type, item, &scratch, reterr);
        admitted = rv == 0 && signer_admissible(&outcome, o->floor);
        if (admitted)
            mk_datum_copy(ret, &signer_outcome_type, &outcome, a);
        o->withheld += rv == 0 && !admitted;
        mk_arena_done(&scratch);
    }
    return rv;
}

void signer_outcomes_close(struct signer_outcomes *o)
{
    mk_feed_close(o->feed);
}
