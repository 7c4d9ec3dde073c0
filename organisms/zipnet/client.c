/* client.c - see client.h.
 *
 * The client follows the certified cell `round`, and makes at most one envelope for each slot, in
 * ascending order, so no pad is used twice. It follows `broadcasts` whether it talks or not. */
#include "zipnet/client.h"
#include "zipnet/round.h"

#include <internal/reach.h>
#include <mosaik/collection.h>
#include <mosaik/driver.h>
#include <mosaik/feed.h>
#include <mosaik/stream.h>

#include <inttypes.h>
#include <string.h>

#define COMMAND_MS 10000u
#define EXPLAIN_MS 2000u
#define WAITING "waits for a round that has this client"
/* An envelope leaves this long after its round came, so the time to compose does not show. */
#define HOLD_MS 25u
#define VERDICT_SLOTS 2u /* after so many slots without a broadcast, an attempt counts as lost */

struct zipnet_client {
    struct zipnet_client_options o;
    struct zipnet_content content;
    struct mk_arena arena;
    struct zipnet_client_status status;
    struct zipnet_keyring keyring;
    struct mk_b32 dh;
    struct mk_collection *round;
    struct mk_feed *broadcasts;
    struct mk_producer *envelopes;
    struct mk_consumer *folds[ZIPNET_AGGREGATORS_MAX];
    struct mk_exec request;
    struct zipnet_command sent; /* by that request */
    bool requesting;
    uint64_t joined_slot;
    struct mk_task task;
    struct mk_buf held; /* pc(Envelope) that waits for the timer */
    struct mk_timer hold;
    struct mk_timer explain;
    struct mk_list letters;
    uint64_t attempt_slot; /* in which the first letter is under way; 0: in none */
    uint8_t *message;      /* of that attempt */
};

static struct mk_bond_status client_bond(const struct zipnet_client *c)
{
    struct mk_bond_status s;

    mk_bond_status(c->o.bond, &s);
    return s;
}

static void client_fail(struct zipnet_client *c, int error, const struct mk_fault *fault)
{
    if (c->status.error != 0)
        return;
    c->status.error = mk_fault_from(&c->status.why, error, fault, "%s",
                                    fault != NULL ? fault->text : mk_strerror(error));
    mk_later(c->o.loop, &c->task);
}

/* --- letters ---------------------------------------------------------------------------------- */

static struct zipnet_letter *client_first(const struct zipnet_client *c)
{
    return mk_list_empty(&c->letters)
               ? NULL
               : mk_container_of(c->letters.next, struct zipnet_letter, node);
}

int zipnet_client_send(struct zipnet_client *c, struct zipnet_letter *l)
{
    l->attempts = 0;
    mk_list_init(&l->node);
    if (l->size > c->content.payload)
        return MK_ELIMIT;
    if (c->status.error == 0)
        mk_list_add_tail(&c->letters, &l->node);
    return c->status.error;
}

void zipnet_client_cancel(struct zipnet_client *c, struct zipnet_letter *l)
{
    if (l == client_first(c))
        c->attempt_slot = 0;
    if (l->node.next != NULL)
        mk_list_del(&l->node);
}

static void client_end_letter(struct zipnet_client *c, int status)
{
    struct zipnet_letter *l = client_first(c);
    const uint64_t slot = c->attempt_slot;

    zipnet_client_cancel(c, l);
    l->done(l, status, slot);
}

static void client_lose_attempt(struct zipnet_client *c)
{
    if (client_first(c)->attempts == client_first(c)->attempts_max)
        client_end_letter(c, MK_ELIMIT);
    c->attempt_slot = 0;
}

static void client_hear(struct zipnet_client *c, const struct zipnet_broadcast *b)
{
    c->status.crowd = lattice_bit_count(b->present);
    if (c->status.error == 0 && b->cause.tag > lattice_cause_TooFew)
        mk_fault(&c->status.why, 0, "slot %" PRIu64 " ended without %s", b->slot,
                 b->present.n == 0 ? "an aggregate" : "every server's partial");
    if (c->attempt_slot != 0 && b->slot >= c->attempt_slot) {
        if (b->slot == c->attempt_slot &&
            zipnet_broadcast_has(b, MK_BYTES(c->message, c->content.payload)))
            client_end_letter(c, 0);
        else
            client_lose_attempt(c);
    }
    if (c->o.heard != NULL)
        c->o.heard(c->o.owner, b);
}

static void client_broadcast(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct mk_arena arena = {0};
    struct zipnet_broadcast b;

    (void)index;
    if (mk_decode(&b, &zipnet_broadcast_type, item, &arena, NULL) == 0)
        client_hear(mk_feed_owner(f), &b);
    mk_arena_done(&arena);
}

/* --- joining and leaving ---------------------------------------------------------------------- */

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct zipnet_client *c = mk_container_of(x, struct zipnet_client, request);

    (void)outcome;
    c->requesting = false;
    if (c->status.error != 0)
        c->status.left = c->sent.tag == zipnet_command_Leave;
    else if (status == 0)
        c->joined_slot = c->sent.u.join.slot;
    else /* a ticket may come or a place become free, so the next round tries again */
        mk_fault(&c->status.why, 0, "cannot join: %s",
                 fault != NULL ? fault->text : mk_strerror(status));
}

/** Signs and sends a Join or a Leave. */
static void client_request(struct zipnet_client *c, struct zipnet_command command)
{
    const struct mk_id deployment = client_bond(c).deployment;
    int rv;

    lattice_record_sign((struct lattice_signer){.network = mk_bond_network(c->o.bond)}, "zipnet",
                        &deployment, zipnet_command_type.fields[command.tag].type, &command.u);
    if (c->requesting)
        mk_exec_abandon(&c->request);
    c->request.cb = client_answered;
    c->sent = command;
    c->requesting = true;
    rv = mk_execute_value(c->o.bond, &c->request, &zipnet_command_type, &command, MK_STEP_RELIABLE,
                          COMMAND_MS);
    if (rv != 0)
        client_answered(&c->request, rv, NULL, NULL);
}

void zipnet_client_leave(struct zipnet_client *c)
{
    if (c->status.error == 0) {
        client_fail(c, MK_ECLOSED, NULL);
        client_request(c, (struct zipnet_command){zipnet_command_Leave, .u.leave = {c->dh}});
    } else if (c->status.error != MK_ECLOSED) {
        c->status.left = true;
    }
}

static bool client_has_left(void *client)
{
    return zipnet_client_status(client)->left;
}

void zipnet_client_leave_wait(struct zipnet_client *c, uint32_t timeout_ms)
{
    zipnet_client_leave(c);
    mk_loop_run_until(c->o.loop, client_has_left, c, timeout_ms);
}

/* --- rounds ----------------------------------------------------------------------------------- */

static void client_release(struct mk_timer *t)
{
    struct zipnet_client *c = mk_container_of(t, struct zipnet_client, hold);

    mk_producer_send(c->envelopes, mk_buf_bytes(&c->held));
}

static void client_seal(struct zipnet_client *c, const struct zipnet_round *round)
{
    const struct mk_id deployment = client_bond(c).deployment;
    const struct zipnet_frame frame = zipnet_frame_of(&c->content, &deployment, round);
    struct zipnet_letter *l = c->attempt_slot == 0 ? client_first(c) : NULL;
    struct mk_buf sum = {0};

    mk_timer_start(c->o.loop, &c->hold, mk_now(c->o.loop) + HOLD_MS * MK_MS);
    if (l != NULL) {
        c->attempt_slot = round->slot;
        l->attempts++;
        l->compose(l, round->slot, memset(c->message, 0, c->content.payload));
    }
    zipnet_envelope_put(&sum, &frame, &c->keyring,
                        c->attempt_slot == round->slot ? c->message : NULL);
    mk_buf_clear(&c->held);
    mk_encode(&c->held, &zipnet_envelope_type,
              &(struct zipnet_envelope){round->slot, frame.round, mk_buf_bytes(&sum)});
    mk_buf_done(&sum);
    c->status.envelopes++;
}

static void client_enter(struct zipnet_client *c, const struct zipnet_round *round)
{
    const size_t n = round->clients.n;
    const bool listed = zipnet_key_index(round->clients, &c->dh) < n;

    c->status.slot = round->slot;
    if (!c->requesting && (!listed || round->slot - c->joined_slot >= ZIPNET_JOIN_SLOTS / 2))
        client_request(
            c, (struct zipnet_command){zipnet_command_Join, .u.join = {round->slot, c->dh}});
    if (c->attempt_slot != 0 && round->slot - c->attempt_slot >= VERDICT_SLOTS)
        client_lose_attempt(c);
    if (!listed)
        return;
    if (n < c->content.min_clients) {
        mk_fault(&c->status.why, 0, "round: %zu client%s, %u are needed", n, n == 1 ? "" : "s",
                 c->content.min_clients);
        return;
    }
    mk_fault(&c->status.why, 0, "slot %" PRIu64 ": one of %zu clients", round->slot, n);
    client_seal(c, round);
}

static void client_run(struct mk_task *t)
{
    struct zipnet_client *c = mk_container_of(t, struct zipnet_client, task);
    const struct mk_view *view = c->status.error == 0 ? mk_collection_view(c->round) : NULL;
    struct mk_arena arena = {0};
    struct zipnet_round round;
    struct mk_bytes cell;

    while (c->status.error != 0 && client_first(c) != NULL)
        client_end_letter(c, c->status.error);
    if (view != NULL && mk_view_get(view, MK_BYTES("", 0), &cell) == 0 &&
        mk_decode(&round, &zipnet_round_type, cell, &arena, NULL) == 0 &&
        round.slot > c->status.slot)
        client_enter(c, &round);
    mk_arena_done(&arena);
}

static void client_synced(struct mk_collection *round)
{
    struct zipnet_client *c = mk_collection_owner(round);

    mk_later(c->o.loop, &c->task);
}

static void client_updated(struct mk_collection *round, uint64_t version)
{
    (void)version;
    client_synced(round);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void client_round_ended(struct mk_collection *round, int status,
                               const struct mk_fault *fault)
{
    client_fail(mk_collection_owner(round), status, fault);
}

static void client_feed_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    client_fail(mk_feed_owner(f), status, fault);
}

/* A fold is not certified and decides nothing. Following them holds the link over which the
 * aggregator reaches a client that does not listen. */
static void client_fold(struct mk_consumer *folds, uint64_t seq, struct mk_bytes item)
{
    (void)folds;
    (void)seq;
    (void)item;
}

/* Until the first round comes, only the bond knows what is wrong, such as a proxy that is down. */
static void client_explain(struct mk_timer *t)
{
    struct zipnet_client *c = mk_container_of(t, struct zipnet_client, explain);
    const struct mk_bond_status bond = client_bond(c);

    if (c->status.error != 0 || c->status.slot != 0)
        return;
    mk_fault(&c->status.why, 0, WAITING "%s%s", bond.text[0] != '\0' ? ": " : "", bond.text);
    mk_timer_start(c->o.loop, t, mk_now(c->o.loop) + EXPLAIN_MS * MK_MS);
}

static int client_connect(struct zipnet_client *c)
{
    static const struct mk_collection_cbs round = {client_synced, client_updated,
                                                   client_round_ended};
    static const struct mk_feed_cbs broadcasts = {.item = client_broadcast,
                                                  .ended = client_feed_ended};
    static const struct mk_consumer_cbs folds = {.item = client_fold};
    const struct mk_id stable_id = client_bond(c).stable_id;
    const struct mk_producer_options envelopes = {.surface =
                                                      mk_surface_id(&zipnet_envelopes, &stable_id),
                                                  .stable_id = stable_id,
                                                  .retain_items = 1,
                                                  .slow = MK_SLOW_DROP};
    struct mk_consumer_options from = {.surface = mk_surface_id(&zipnet_folds, &stable_id),
                                       .stable_id = stable_id};
    int rv = mk_producer_open(mk_bond_network(c->o.bond), &c->envelopes, &envelopes);

    for (size_t i = 0; rv == 0 && i < c->content.aggregators.n; i++) {
        from.producer = c->content.aggregators.v[i];
        rv = mk_consumer_open(mk_bond_network(c->o.bond), &c->folds[i], &from, &folds, c);
    }
    if (rv == 0)
        rv = mk_feed_open(c->o.bond, &c->broadcasts, &zipnet_surfaces[ZIPNET_BROADCASTS],
                          &(struct mk_feed_options){MK_FEED_NEWEST}, &broadcasts, c);
    return rv != 0 ? rv
                   : mk_collection_open(c->o.bond, &c->round, &zipnet_surfaces[ZIPNET_ROUND],
                                        &round, c);
}

int zipnet_client_open(struct zipnet_client **ret, const struct zipnet_client_options *o,
                       struct mk_fault *reterr)
{
    struct zipnet_client *c;
    int rv = zipnet_content_check(o->content, reterr);

    if (rv != 0)
        return rv;
    mk_proxy_forbid_fallback(o->loop);
    c = mk_alloc(sizeof *c);
    c->o = *o;
    c->task.cb = client_run;
    c->hold.cb = client_release;
    c->explain.cb = client_explain;
    c->message = mk_arena_take(&c->arena, o->content->payload);
    mk_list_init(&c->letters);
    mk_datum_copy(&c->content, &zipnet_content_type, o->content, &c->arena);
    mk_entropy(o->loop, c->keyring.secret, sizeof c->keyring.secret);
    mk_x25519(c->dh.b, c->keyring.secret, NULL);
    mk_fault(&c->status.why, 0, WAITING);
    mk_timer_start(o->loop, &c->explain, mk_now(o->loop) + EXPLAIN_MS * MK_MS);
    lattice_keepalive(mk_bond_network(o->bond), &c->content.clock);
    rv = client_connect(c);
    if (rv != 0) {
        zipnet_client_close(c);
        return mk_fault(reterr, rv, "%s",
                        rv == MK_EEXISTS ? "this peer is a client of that zipnet already"
                                         : mk_strerror(rv));
    }
    *ret = c;
    return 0;
}

const struct zipnet_client_status *zipnet_client_status(const struct zipnet_client *c)
{
    return &c->status;
}

void zipnet_client_close(struct zipnet_client *c)
{
    if (c == NULL)
        return;
    if (c->requesting)
        mk_exec_abandon(&c->request);
    mk_collection_close(c->round);
    mk_feed_close(c->broadcasts);
    for (size_t i = 0; i < ZIPNET_AGGREGATORS_MAX; i++)
        mk_consumer_close(c->folds[i]);
    mk_producer_close(c->envelopes);
    mk_timer_stop(&c->hold);
    mk_timer_stop(&c->explain);
    mk_later_cancel(&c->task);
    zipnet_keyring_done(&c->keyring);
    mk_wipe(c->message, c->content.payload);
    mk_buf_done(&c->held);
    mk_arena_done(&c->arena);
    mk_free(c);
}
