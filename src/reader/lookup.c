/* lookup.c - single keys of a map, or pages of an ordered map, each with a proof against a fresh
 * certificate.
 *
 * A conversation for each map, kept while keys are asked for and closed when it was idle
 * for a while (a member keeps its heads fresh for readers that are there). An answer
 * counts when its certificate is of the roster, its proof adds up to the certified root,
 * and the head is as fresh as the caller wants. A stale one is asked for again until the
 * deadline, since heads are renewed, and soon at another member; one that does not add up costs the
 * member its place. Ranges have a conversation of their own, so a large page delays no key.
 *
 * So has each read transaction. There, an answer counts only if it is of the transaction's version.
 */
#include "reader/client_int.h"
#include "reader/proof.h"
#include "reader/rollback.h"
#include "state/carry.h"
#include "state/retirement.h"

#include "base/assert.h"
#include "base/planted.h"
#include "collections/hosts.h"
#include "net/bulk.h"

#include <stdio.h>
#include <string.h>

/* How long a member may be silent, or stale. Both double with each member that does no better. */
#define LOOKUP_SILENT_MS 1000u
#define STALE_MS 500u
#define DOUBLINGS 2u
#define LOOKUP_TRIPS 4u
#define AGAIN_MS 250u /* at most: a certificate that is on its way takes far less */
#define AGAIN_MIN_MS 2u
#define IDLE_MS 10000u
#define LOOKUP_MAPS_MAX 256u /* conversations of one client */
#define GETS_MAX 4096u       /* of one map */

struct get {
    struct mk_list node;
    struct mk_lookups *of;
    struct mk_get *user;
    uint64_t id;
    struct mk_buf key; /* or the bounds of the range */
    struct mk_range range;
    uint64_t max_age_ms;
    uint64_t deadline_ns, again_ns;
    uint64_t sent_ns;  /* last */
    uint64_t stale_ns; /* the first stale answer of the member in use; 0: none */
    struct mk_ack ack; /* what it must include */
    uint32_t timeout_ms;
    bool with_member;
    bool stale; /* the last answer was, says: */
    struct mk_fault said;
};

static void lookups_wake(struct mk_lookups *l)
{
    if (!l->client->closed)
        mk_later(l->client->env, &l->task);
}

static bool lookups_is_held(const struct mk_lookups *l)
{
    return !mk_id_is_zero(&l->transaction);
}

static void lookup_get_detach(struct get *g)
{
    mk_list_del(&g->node);
    g->of->n_gets--;
    g->user->impl = NULL;
}

static void lookup_get_free(struct get *g)
{
    mk_buf_done(&g->key);
    mk_free(g);
}

static void lookup_get_end(struct get *g, int status, struct mk_bytes value,
                           const struct mk_certificate *c, const struct mk_fault *fault)
{
    lookup_get_detach(g);
    g->user->cb(g->user, status, value, c, fault);
    lookup_get_free(g);
}

static void lookup_get_fail(struct get *g, int status, const struct mk_fault *fault)
{
    lookup_get_end(g, status, MK_BYTES(NULL, 0), NULL, fault);
}

static void lookup_get_expire(struct mk_lookups *l, struct get *g)
{
    struct mk_fault fault, why;
    int status;

    if (g->stale) {
        fault = g->said;
        lookup_get_fail(g, MK_ESTALE, &fault);
        return;
    }
    status = mk_chooser_why(&l->chooser, &why);
    if (g->with_member)
        status = MK_ETIMEDOUT;
    mk_fault_from(&fault, status, &why, "no answer within %u ms; %.300s", g->timeout_ms, why.text);
    lookup_get_fail(g, status, &fault);
}

/* --- answers --------------------------------------------------------------------------- */

static void lookup_lose_member(struct mk_lookups *l, unsigned close, const struct mk_fault *why,
                               bool lied)
{
    l->conv = NULL;
    l->blocked = false;
    mk_list_each_of (struct get, g, &l->gets, node) {
        g->with_member = false;
        g->again_ns = g->stale_ns = 0;
    }
    mk_chooser_failed(&l->chooser, &l->peer, close, why, lied);
    lookups_wake(l);
}

static void lookup_drop_member(struct mk_lookups *l, unsigned close, const char *detail, bool lied)
{
    struct mk_fault why;

    mk_fault(&why, 0, "%s%.240s", lied ? "dropped: " : "", detail);
    mk_conv_close(l->conv, close, detail);
    lookup_lose_member(l, close, &why, lied);
}

/* Is the answer as fresh as it has to be? A head of which a renewal is known counts as that. */
static int lookup_check_fresh(struct mk_lookups *l, const struct get *g,
                              const struct mk_certificate *c, struct mk_fault *reterr)
{
    const struct mk_certificate *newest = c;

    mk_reader_newest(l->client->memory, &l->surface, &newest);
    if (mk_rollback_is_proven(l->client->memory, &c->head, reterr))
        return MK_ESTALE;
    if (newest->head.index != c->head.index)
        return mk_fault(reterr, MK_ESTALE, "the member is at index %llu, %llu is known",
                        (unsigned long long)c->head.index, (unsigned long long)newest->head.index);
    if (!mk_ack_allows(&g->ack, l->client->env, &newest->head))
        return mk_fault(reterr, MK_ESTALE, "the member is at index %llu, %llu was acknowledged",
                        (unsigned long long)c->head.index, (unsigned long long)g->ack.index);
    if (g->max_age_ms == 0 && !mk_reader_has_ended(l->client->memory, &newest->head))
        return 0;
    if (newest->head.epoch != mk_reader_epoch(l->client->memory))
        return mk_fault_for(
            reterr, MK_ESTALE, MK_CAUSE_EARLIER_EPOCH, "%sthe head is of epoch %llu, which is over",
            mk_chooser_advice(&l->chooser).text, (unsigned long long)newest->head.epoch);
    return mk_reader_fresh(newest, mk_wall_ms(l->client->env), g->max_age_ms, reterr);
}

static unsigned lookups_doublings(const struct mk_lookups *l, unsigned members)
{
    return mk_chooser_doublings(&l->chooser, members, DOUBLINGS);
}

static void lookup_try_next_member(struct mk_lookups *l, const struct mk_fault *why)
{
    l->misses++;
    mk_conv_close(l->conv, MK_CLOSE_NONE, why->text);
    lookup_lose_member(l, MK_CLOSE_NONE, why, /* lied= */ false);
}

/* A member that is cut off from the others would give this answer for ever. */
static void lookup_on_stale(struct mk_lookups *l, struct get *g)
{
    const uint64_t now = mk_now(l->client->env);
    const uint32_t ms = (uint32_t)mk_min(STALE_MS, g->timeout_ms / 4);

    g->stale = true;
    if (g->stale_ns == 0)
        g->stale_ns = now;
    if (now - g->stale_ns >= mk_chooser_patience_ns(&l->chooser, &l->peer, ms, LOOKUP_TRIPS)
                                 << lookups_doublings(l, l->misses) &&
        mk_chooser_has_other(&l->chooser, &l->peer)) {
        lookup_try_next_member(l, &g->said);
        return;
    }
    g->with_member = false;
    g->again_ns = now + mk_min(AGAIN_MIN_MS * MK_MS + now - g->stale_ns, AGAIN_MS * MK_MS);
    lookups_wake(l);
}

/** The get that an answer is for; NULL: it timed out meanwhile. Members answer in order, so an
 * answer that skips a get does not end the member's silence. */
static struct get *lookups_answered(struct mk_lookups *l, uint64_t id)
{
    uint64_t first_ns = UINT64_MAX;

    if (l->unanswered > 0 && l->unanswered-- == MK_RANGE_LOOKUPS_MAX) {
        l->blocked = false;
        lookups_wake(l);
    }
    mk_list_each_of (struct get, g, &l->gets, node) {
        if (!g->with_member)
            continue;
        first_ns = mk_min(first_ns, g->sent_ns);
        if (g->id != id)
            continue;
        if (g->sent_ns == first_ns)
            l->heard_ns = mk_now(l->client->env);
        return g;
    }
    return NULL;
}

/* It is verified with the first answer that needs it. */
static void lookups_keep_certificate(struct mk_lookups *l, const struct mk_certificate *c)
{
    mk_arena_done(&l->certificate_mem);
    mk_datum_copy(&l->certificate, &mk_certificate_type, c, &l->certificate_mem);
    l->believed_in = 0;
}

static bool lookups_has_believed(const struct mk_lookups *l, const struct mk_certificate *c)
{
    const struct mk_certificate *kept = &l->certificate, *a, *b;
    struct mk_peers guilty;

    return l->believed_in == mk_reader_epoch(l->client->memory) &&
           !mk_reader_conflict(l->client->memory, &a, &b, &guilty) &&
           mk_head_eq(&kept->head, &c->head) && kept->signatures.n == c->signatures.n &&
           memcmp(kept->signatures.v, c->signatures.v, c->signatures.n * sizeof *c->signatures.v) ==
               0;
}

/* The memory recognises only the newest certificate, so a transaction remembers its own. */
static int lookups_believe(struct mk_lookups *l, const struct mk_certificate *c,
                           struct mk_fault *reterr)
{
    int rv;

    if (!mk_id_eq(&c->head.surface, &l->surface))
        return mk_fault(reterr, MK_ESIGNATURE, "a certificate of another surface");
    if (lookups_has_believed(l, c))
        return 0;
    rv = mk_reader_believes(l->client->memory, c, reterr);
    if (rv != 0 || !lookups_is_held(l))
        return rv;
    if (c != &l->certificate)
        lookups_keep_certificate(l, c);
    l->believed_in = mk_reader_epoch(l->client->memory);
    return 0;
}

/** An answer gave no value: another member is asked, or the get ends. */
static void lookups_reject(struct mk_lookups *l, struct get *g, int rv,
                           const struct mk_fault *fault)
{
    if (rv == MK_ESIGNATURE)
        lookup_drop_member(l, MK_CLOSE_CONFLICT, fault->text, /* lied= */ true);
    else if (rv == MK_ENOTFOUND || rv == MK_ELIMIT)
        lookup_drop_member(l, MK_CLOSE_NONE, fault->text, /* lied= */ false);
    else
        lookup_get_fail(g, rv, fault);
}

/* For a reader that pins the content hash. mk_retired_fault() cannot say it: states hold its text.
 */
static void lookup_name_successor(struct mk_fault *io, struct mk_bytes marker)
{
    const struct mk_fault said = *io;
    struct mk_retirement_marker m;

    if (mk_decode(&m, &mk_retirement_marker_type, marker, NULL, NULL) == 0 &&
        mk_carry_is_marker(&m))
        mk_fault_from(io, 0, &said, "%s; its content hash is %s", said.text,
                      MK_HEX(&m.replacement.v.content_hash.v));
}

static void lookups_got_gone(struct mk_lookups *l, const struct mk_gone *m)
{
    const struct mk_head *head = &m->certificate.head;
    struct mk_id digest = mk_marker_digest(), payload = mk_hash(m->marker);
    struct mk_id commit = mk_commit_hash(&m->before, head->index, &digest, &payload);
    struct get *g = lookups_answered(l, m->id);
    struct mk_fault fault;
    int rv;

    if (g == NULL)
        return;
    rv = lookups_believe(l, &m->certificate, &fault);
    if (rv == 0 && !mk_id_eq(&commit, &head->commit))
        rv = mk_fault(&fault, MK_ESIGNATURE, "a retirement marker that is not certified");
    if (rv == 0 && mk_marker_carries(m->marker) && mk_chooser_carried(&l->chooser)) {
        mk_fault(&g->said, MK_ESTALE,
                 "the deployment is retired, and its successor has not started");
        g->stale = true;
        g->with_member = false;
        g->again_ns = g->deadline_ns;
        lookups_wake(l);
        return;
    }
    if (rv == 0)
        rv = mk_retired_fault(&fault, m->marker);
    if (rv == MK_ERETIRED)
        lookup_name_successor(&fault, m->marker);
    if (rv == MK_ERETIRED && mk_marker_carries(m->marker))
        mk_chooser_advise(&l->chooser, &fault);
    lookups_reject(l, g, rv, &fault);
}

/** The answer is proven. False: it is too old, and is asked for again. */
static bool lookup_accept(struct mk_lookups *l, struct get *g, const struct mk_certificate *c)
{
    if (lookups_is_held(l) && c->head.index != g->user->held.version && !MK_PLANTED(ANY_VERSION)) {
        lookup_drop_member(l, MK_CLOSE_CONFLICT, "another version than the read transaction has",
                           /* lied= */ true);
        return false;
    }
    mk_chooser_served(&l->chooser, &l->peer);
    l->silences = 0;
    if (l->is_released)
        lookups_wake(l);
    if (!lookups_is_held(l) && lookup_check_fresh(l, g, c, &g->said) != 0) {
        lookup_on_stale(l, g);
        return false;
    }
    l->misses = 0;
    return true;
}

static void lookup_on_found(struct mk_lookups *l, const struct mk_found *m)
{
    struct get *g = lookups_answered(l, m->id);
    struct mk_fault fault;
    int rv;

    if (g == NULL)
        return;
    rv = lookups_believe(l, &m->certificate, &fault);
    if (rv == 0)
        rv = mk_entry_proof_check(&m->certificate.head.state, g->user->order, mk_buf_bytes(&g->key),
                                  m->value.some ? &m->value.v : NULL, &m->proof, &fault);
    if (rv != 0) {
        lookups_reject(l, g, rv, &fault);
        return;
    }
    if (!lookup_accept(l, g, &m->certificate))
        return;
    g->user->path = &m->proof;
    lookup_get_end(g, m->value.some ? 0 : MK_ENOTFOUND,
                   m->value.some ? m->value.v : MK_BYTES(NULL, 0), &m->certificate, NULL);
}

static void lookup_on_found_range(struct mk_lookups *l, const struct mk_found_range *m)
{
    struct get *g = lookups_answered(l, m->id);
    const struct mk_certificate *c = &l->certificate;
    struct mk_peer_signature signatures[MK_ROSTER_MAX];
    struct mk_certificate copy = *c;
    struct mk_fault fault;
    int rv;

    if (g == NULL)
        return;
    rv = lookups_believe(l, c, &fault);
    if (rv == 0)
        rv = mk_range_proof_check(&g->user->more, &c->head.state, g->user->order, &g->range,
                                  &m->proof, &fault);
    if (rv != 0) {
        lookups_reject(l, g, rv, &fault);
        return;
    }
    if (!lookup_accept(l, g, c))
        return;
    g->user->range = &g->range;
    g->user->page = &m->proof;
    /* The callback may close the client, which frees l, so it gets another certificate than l's. */
    copy.signatures.v = memcpy(signatures, c->signatures.v, c->signatures.n * sizeof *signatures);
    c = &copy;
    if (!lookups_is_held(l))
        mk_reader_newest(l->client->memory, &l->surface, &c);
    lookup_get_end(g, 0, MK_BYTES(NULL, 0), c, NULL);
}

static void lookups_message_cb(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_lookups *l = conv->owner;
    struct mk_client *c = l->client;
    struct mk_arena arena = {0};
    struct mk_surface_message m;
    struct mk_fault fault;
    int rv;

    mk_client_enter(c);
    mk_conv_consumed(conv, bytes.n);
    rv = mk_decode(&m, &mk_surface_message_type, bytes, &arena, &fault);
    if (rv != 0) {
        lookup_drop_member(l, MK_CLOSE_MALFORMED, fault.text, /* lied= */ true);
    } else if (m.tag == mk_surface_message_Found && !l->of_ranges) {
        lookup_on_found(l, &m.u.found);
    } else if (m.tag == mk_surface_message_FoundRange && l->of_ranges) {
        lookup_on_found_range(l, &m.u.found_range);
    } else if (m.tag == mk_surface_message_Certificate && l->of_ranges) {
        lookups_keep_certificate(l, &m.u.certificate);
    } else if (m.tag == mk_surface_message_Gone && !lookups_is_held(l)) {
        lookups_got_gone(l, &m.u.gone);
    } else if (m.tag == mk_surface_message_RosterChange) {
        rv = mk_reader_learn(c->memory, &m.u.roster_change, &fault);
        if (rv != 0)
            lookup_drop_member(l, MK_CLOSE_CONFLICT, fault.text, /* lied= */ true);
    } else if (m.tag != mk_surface_message_Welcome) {
        lookup_drop_member(l, MK_CLOSE_MALFORMED, "an unsolicited answer",
                           /* lied= */ true);
    }
    mk_arena_done(&arena);
    mk_client_leave(c);
}

static void lookups_writable_cb(struct mk_conv *conv)
{
    struct mk_lookups *l = conv->owner;

    l->blocked = false;
    lookups_wake(l);
}

static void lookups_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    const struct mk_fault why = mk_conv_close_fault(conv, detail);

    lookup_lose_member(conv->owner, close, &why, /* lied= */ false);
}

static const struct mk_conv_cbs lookups_conv_cbs = {
    .message = lookups_message_cb, .writable = lookups_writable_cb, .closed = lookups_closed_cb};

/* --- asking ------------------------------------------------------------------------------ */

static void lookups_open_conv(struct mk_lookups *l, struct mk_link *link)
{
    struct mk_client *c = l->client;
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_surface_hello hello = {.deployment = c->component.deployment,
                                     .stable_id = c->component.stable_id,
                                     .surface = l->surface,
                                     .epoch = mk_reader_epoch(c->memory),
                                     .from.tag = l->of_ranges ? mk_from_Ranges : mk_from_Lookups,
                                     .tickets = mk_component_tickets(&c->component, shown)};
    int rv;

    l->peer = *mk_link_peer(link);
    l->unanswered = 0;
    l->certificate = (struct mk_certificate){0};
    l->believed_in = 0;
    if (lookups_is_held(l))
        hello.from = (struct mk_from){mk_from_Held, .u.held = {l->transaction, l->of_ranges}};
    rv = mk_conv_open_datum(link, &l->conv, "surface", &mk_surface_hello_type, &hello,
                            &lookups_conv_cbs, l);
    l->heard_ns = mk_now(c->env);
    if (rv != 0) {
        const struct mk_fault why = mk_fault_tagged(mk_strerror(rv), MK_TAG_OF(NONE));

        lookup_lose_member(l, MK_CLOSE_LOST, &why, /* lied= */ false);
    }
}

static bool lookup_send(struct mk_lookups *l, const struct get *g, struct mk_buf *scratch)
{
    if (l->unanswered == MK_RANGE_LOOKUPS_MAX)
        return false;
    mk_buf_clear(scratch);
    if (l->of_ranges)
        mk_encode(scratch, &mk_range_lookup_type, &(struct mk_range_lookup){g->id, g->range});
    else
        mk_encode(scratch, &mk_lookup_type, &(struct mk_lookup){g->id, mk_buf_bytes(&g->key)});
    if (mk_conv_send(l->conv, mk_buf_bytes(scratch)) != 0)
        return false;
    l->unanswered += l->of_ranges;
    return true;
}

/* Returns whether anybody waits for an answer. */
static bool lookups_send(struct mk_lookups *l)
{
    uint64_t now = mk_now(l->client->env);
    struct mk_buf b = {0};
    bool waiting = false;

    mk_list_each_of (struct get, g, &l->gets, node) {
        if (!g->with_member && g->again_ns <= now && !l->blocked) {
            g->with_member = lookup_send(l, g, &b);
            l->blocked = !g->with_member;
            g->sent_ns = now;
            if (g->with_member && !waiting)
                l->heard_ns = now;
        }
        waiting = waiting || g->with_member;
    }
    mk_buf_done(&b);
    return waiting || (l->blocked && l->n_gets > 0);
}

static struct get *lookup_late_get(struct mk_lookups *l)
{
    uint64_t now = mk_now(l->client->env);

    mk_list_each_of (struct get, g, &l->gets, node) {
        if (g->deadline_ns <= now)
            return g;
    }
    return NULL;
}

/* Its claim of a transfer was believed until this get's deadline, and would be for each later one.
 */
static bool lookup_waited_in_vain(struct mk_lookups *l, const struct get *g)
{
    return g->with_member && l->heard_ns <= g->sent_ns &&
           lookups_doublings(l, l->silences) == DOUBLINGS &&
           mk_chooser_distrusts(&l->chooser, &l->peer);
}

/* Both: a callback may close the client, which frees l; then nothing of it is touched. */
static void lookup_end_late(struct mk_lookups *l)
{
    struct mk_client *c = l->client;
    struct get *g;

    for (unsigned n = l->n_gets; n > 0 && !c->closed && (g = lookup_late_get(l)) != NULL; n--) {
        const bool leaves = lookup_waited_in_vain(l, g);

        lookup_get_expire(l, g);
        if (leaves && !c->closed && l->conv != NULL)
            lookup_try_next_member(l, &(struct mk_fault){"silent: no answer"});
    }
}

static void lookup_end_hopeless(struct mk_lookups *l)
{
    struct mk_client *c = l->client;
    struct mk_fault fault;
    int status = mk_chooser_why(&l->chooser, &fault);

    if (status == MK_ENOTFOUND) /* of a key that means: proven absent */
        status = MK_EREFUSED;
    if (lookups_is_held(l) && mk_chooser_found_nowhere(&l->chooser))
        status = mk_fault_for(&fault, MK_ESTALE, MK_CAUSE_TRANSACTION_ENDED,
                              "the members no longer hold this read transaction: it was idle for a "
                              "minute, they restarted, or they needed the room; begin another");
    for (unsigned n = l->n_gets; n > 0 && !c->closed && !mk_list_empty(&l->gets); n--)
        lookup_get_fail(mk_container_of(l->gets.next, struct get, node), status, &fault);
}

static void lookups_free(struct mk_lookups *l)
{
    if (l->conv != NULL)
        mk_conv_close(l->conv, MK_CLOSE_NONE, NULL);
    mk_later_cancel(&l->task);
    mk_timer_stop(&l->timer);
    mk_list_del(&l->node);
    mk_chooser_done(&l->chooser);
    mk_arena_done(&l->certificate_mem);
    l->client->n_lookups--;
    mk_free(l);
}

/* A liar can claim a transfer for ever. So the first members that are asked get time only for the
 * bytes that have come, and later ones also as much as the get has waited before them. */
static uint64_t lookups_excused_ns(struct mk_lookups *l, const struct get *oldest)
{
    const uint64_t claimed_ns = mk_max(l->heard_ns, mk_link_transfer_ns(l->conv->link));
    const uint64_t earned_ms = mk_conv_arriving(l->conv).bytes / MK_SLOW_LINE_BYTES_PER_MS;
    const uint64_t began_ns = oldest->deadline_ns - oldest->timeout_ms * MK_MS;
    const uint64_t waited_ns =
        lookups_doublings(l, l->silences) < DOUBLINGS ? 0 : mk_sub_sat(l->heard_ns, began_ns);

    return mk_chooser_distrusts(&l->chooser, &l->peer)
               ? mk_min(claimed_ns, l->heard_ns + earned_ms * MK_MS + waited_ns)
               : claimed_ns;
}

static uint64_t lookups_silent_ns(struct mk_lookups *l)
{
    const struct get *oldest = mk_container_of(l->gets.next, struct get, node);
    const uint64_t ms = mk_chooser_has_other(&l->chooser, &l->peer)
                            ? mk_min(LOOKUP_SILENT_MS, mk_max(oldest->timeout_ms / 2, AGAIN_MS))
                                  << lookups_doublings(l, l->silences)
                            : LOOKUP_SILENT_MS << DOUBLINGS;

    return lookups_excused_ns(l, oldest) +
           mk_chooser_patience_ns(&l->chooser, &l->peer, (uint32_t)ms, LOOKUP_TRIPS);
}

static void lookups_arm(struct mk_lookups *l, bool waiting)
{
    uint64_t now = mk_now(l->client->env), at = UINT64_MAX, retry;

    mk_list_each_of (struct get, g, &l->gets, node) {
        if (g->deadline_ns < at)
            at = g->deadline_ns;
        if (!g->with_member && g->again_ns > now && g->again_ns < at)
            at = g->again_ns;
    }
    retry = l->conv == NULL ? mk_chooser_retry_ns(&l->chooser)
            : waiting       ? lookups_silent_ns(l)
                            : UINT64_MAX;
    if (mk_list_empty(&l->gets))
        retry = l->heard_ns + IDLE_MS * MK_MS;
    mk_timer_start(l->client->env, &l->timer, retry < at ? retry : at);
}

static void lookups_advance(struct mk_lookups *l)
{
    struct mk_client *c = l->client;
    uint64_t now = mk_now(c->env);
    struct mk_link *link;
    char detail[MK_REASON_MAX];
    bool waiting = false;

    if (l->conv != NULL && !mk_chooser_still(&l->chooser, &l->peer, detail))
        lookup_drop_member(l, MK_CLOSE_EXPIRED, detail, /* lied= */ false);
    lookup_end_late(l);
    if (c->closed)
        return; /* by a callback; it freed l */
    if (mk_list_empty(&l->gets) && (l->is_released || now >= l->heard_ns + IDLE_MS * MK_MS)) {
        lookups_free(l);
        return;
    }
    if (l->conv == NULL && !mk_list_empty(&l->gets)) {
        const bool has_ended = lookups_is_held(l) && mk_chooser_found_nowhere(&l->chooser);

        if (lookups_is_held(l)) /* its version is fixed, and its holder comes first */
            link = has_ended ? NULL : mk_chooser_pick(&l->chooser);
        else
            link = mk_chooser_pick_upgraded(&l->chooser);
        if (link != NULL) {
            lookups_open_conv(l, link);
        } else if (has_ended || mk_chooser_hopeless(&l->chooser)) {
            lookup_end_hopeless(l);
            if (c->closed)
                return;
        }
    }
    if (l->conv != NULL)
        waiting = lookups_send(l);
    if (waiting && now >= lookups_silent_ns(l)) {
        l->silences++;
        lookup_try_next_member(l, &(struct mk_fault){"silent: no answer"});
        return; /* which asked for another turn */
    }
    lookups_arm(l, waiting);
}

static void lookups_task_cb(struct mk_task *t)
{
    struct mk_lookups *l = mk_container_of(t, struct mk_lookups, task);
    struct mk_client *c = l->client;

    mk_client_enter(c);
    lookups_advance(l);
    mk_client_leave(c);
}

static void lookups_timer_cb(struct mk_timer *t)
{
    lookups_task_cb(&mk_container_of(t, struct mk_lookups, timer)->task);
}

void mk_lookups_link_up(struct mk_client *c)
{
    mk_list_each_of (struct mk_lookups, l, &c->lookups, node)
        lookups_wake(l);
}

void mk_lookups_release(struct mk_client *c, const struct mk_id *transaction)
{
    mk_list_each_of (struct mk_lookups, l, &c->lookups, node) {
        if (mk_id_eq(&l->transaction, transaction)) {
            l->is_released = true;
            lookups_wake(l);
        }
    }
}

void mk_lookups_inherit(struct mk_client *c)
{
    mk_list_each_of (struct mk_lookups, l, &c->lookups, node) {
        if (l->conv != NULL)
            mk_conv_close(l->conv, MK_CLOSE_NONE, NULL);
        l->conv = NULL;
        l->blocked = false;
        l->misses = l->silences = 0;
        mk_list_each_of (struct get, g, &l->gets, node) {
            g->with_member = g->stale = false;
            g->again_ns = g->stale_ns = 0;
            g->ack = mk_acks_newest(c->component.acks, &l->surface);
        }
        mk_chooser_done(&l->chooser);
        mk_chooser_init(&l->chooser, c->env, c->net, c->memory, &c->component, c->chooser.report,
                        &l->task);
        mk_chooser_through(&l->chooser, &l->through);
        lookups_wake(l);
    }
}

void mk_lookups_close(struct mk_client *c)
{
    struct mk_fault fault;

    mk_fault(&fault, MK_ECANCELED, "%s", mk_strerror(MK_ECANCELED));
    while (!mk_list_empty(&c->lookups)) {
        struct mk_lookups *l = mk_container_of(c->lookups.next, struct mk_lookups, node);

        while (!mk_list_empty(&l->gets))
            lookup_get_fail(mk_container_of(l->gets.next, struct get, node), MK_ECANCELED, &fault);
        lookups_free(l);
    }
}

static struct mk_lookups *lookups_of(struct mk_client *c, const struct mk_id *surface,
                                     const struct mk_held_ref *held, bool of_ranges)
{
    struct mk_lookups *l;

    mk_list_each_of (struct mk_lookups, lookups, &c->lookups, node) {
        l = lookups;
        if (mk_id_eq(&l->surface, surface) && l->of_ranges == of_ranges &&
            mk_id_eq(&l->transaction, &held->id) && !l->is_released)
            return l;
    }
    if (c->n_lookups >= LOOKUP_MAPS_MAX)
        return NULL;
    l = mk_alloc(sizeof *l);
    l->client = c;
    l->surface = *surface;
    l->transaction = held->id;
    l->of_ranges = of_ranges;
    mk_list_init(&l->gets);
    l->task.cb = lookups_task_cb;
    l->timer.cb = lookups_timer_cb;
    mk_chooser_init(&l->chooser, c->env, c->net, c->memory, &c->component, c->chooser.report,
                    &l->task);
    mk_chooser_through(&l->chooser, &l->through);
    if (lookups_is_held(l))
        (void)mk_chooser_prefer(&l->chooser, &held->holder);
    mk_list_add_tail(&c->lookups, &l->node);
    c->n_lookups++;
    return l;
}

/** l may be NULL. NULL: too many are under way. */
static struct get *lookup_get_new(struct mk_lookups *l, struct mk_get *user, uint64_t max_age_ms,
                                  uint32_t timeout_ms)
{
    struct get *g;

    if (l == NULL || l->n_gets >= GETS_MAX)
        return NULL;
    if (l->n_gets == 0)
        mk_chooser_forgive_unenrolled(&l->chooser);
    g = mk_alloc(sizeof *g);
    g->user = user;
    g->id = ++l->ids;
    g->max_age_ms = max_age_ms;
    g->ack = mk_acks_newest(l->client->component.acks, &l->surface);
    g->timeout_ms = timeout_ms;
    g->deadline_ns = mk_clock(l->client->env) + timeout_ms * MK_MS;
    user->impl = g;
    mk_list_add_tail(&l->gets, &g->node);
    g->of = l;
    l->n_gets++;
    lookups_wake(l);
    return g;
}

int mk_client_get(struct mk_client *c, struct mk_get *user, const struct mk_id *surface,
                  struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms)
{
    struct get *g;

    if (c->closed)
        return MK_ECLOSED;
    if (key.n > MK_KEY_MAX)
        return MK_ELIMIT;
    g = lookup_get_new(lookups_of(c, surface, &user->held, /* of_ranges= */ false), user,
                       max_age_ms, timeout_ms);
    if (g == NULL)
        return MK_EFULL;
    mk_buf_put(&g->key, key.p, key.n);
    return 0;
}

int mk_client_get_range(struct mk_client *c, struct mk_get *user, const struct mk_id *surface,
                        const struct mk_range *range, uint64_t max_age_ms, uint32_t timeout_ms)
{
    const struct mk_bytes to = range->to.some ? range->to.v : MK_BYTES(NULL, 0);
    struct get *g;

    if (c->closed)
        return MK_ECLOSED;
    if (range->from.n > MK_SORT_KEY_MAX || to.n > MK_SORT_KEY_MAX)
        return MK_ELIMIT;
    g = lookup_get_new(lookups_of(c, surface, &user->held, /* of_ranges= */ true), user, max_age_ms,
                       timeout_ms);
    if (g == NULL)
        return MK_EFULL;
    mk_buf_put(&g->key, range->from.p, range->from.n);
    mk_buf_put(&g->key, to.p, to.n);
    g->range = *range;
    g->range.from.p = g->key.p;
    g->range.to.v = MK_BYTES(to.n > 0 ? g->key.p + range->from.n : NULL, to.n);
    return 0;
}

void mk_client_cancel_get(struct mk_get *user)
{
    struct get *g = user->impl;

    lookup_get_detach(g);
    lookups_wake(g->of);
    lookup_get_free(g);
}
