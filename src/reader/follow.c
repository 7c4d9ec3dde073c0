/* follow.c - following one surface of a component through any of its members.
 *
 *   IDLE --a member is chosen--> HELLO --welcome--> SNAPSHOT --end--> FOLLOWS
 *    ^                             |        \------------------------> |  ^
 *    |   refused, closed, silent, lied (named)                         |  | welcome again:
 *    '-----------------------------'-----------------------------------'  '-- it fell behind
 *
 * A follower of one key passes through LOOKUP instead of SNAPSHOT (follow_partial.c). One that gets
 * its commits from another follower is SUBSCRIBED (follow_share.c).
 *
 * A map that is opened with mk_from_After is followed as a stream of its changes, without a copy of
 * its entries. That fails with MK_ENOTFOUND when the member no longer retains the next change.
 *
 * No member is trusted. What it sends goes into a chain (chain.h); when a certificate of the roster
 * covers it and it adds up, it is shown; when it does not, the member is dropped by name and the
 * next one continues at the last verified commit. The certificate that counts is the newest of the
 * reader's memory, which other readers of the same deployment share: a member that is behind it
 * shows nothing new until it caught up, and is left when it takes too long.
 *
 * The owner's callbacks may close the follow: it is then taken apart at once, and the
 * struct itself is freed when the event that called back is over (mk_follow_leave). */
#include "reader/follow_int.h"
#include "state/carry.h"
#include "state/retirement.h"

#include "base/assert.h"
#include "collections/hosts.h"

#include <stdio.h>

void mk_follow_enter(struct mk_follow *f)
{
    f->depth++;
}

void mk_follow_leave(struct mk_follow *f)
{
    MK_ASSERT(f->depth > 0);
    if (--f->depth == 0 && f->closed)
        mk_free(f);
}

void mk_follow_wake(struct mk_follow *f)
{
    if (f->state != FOLLOW_FAILED)
        mk_later(f->env, &f->task);
}

/* --- ending, dropping ------------------------------------------------------------------- */

static void follow_stop(struct mk_follow *f)
{
    f->state = FOLLOW_FAILED;
    mk_follow_unshare(f);
    mk_timer_stop(&f->timer);
    if (f->conv != NULL)
        mk_conv_close(f->conv, MK_CLOSE_NONE, NULL);
    f->conv = NULL;
}

void mk_follow_fail(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    if (f->state == FOLLOW_FAILED)
        return;
    follow_stop(f);
    f->cbs->failed(f, status, fault);
}

/* Forgets what the member showed. */
void mk_follow_forget_shown(struct mk_follow *f)
{
    mk_rooting_stop(&f->rooting);
    mk_chain_forget(&f->chain);
}

/* The conversation is over; another member may be tried. */
void mk_follow_lose_member(struct mk_follow *f, unsigned close, const struct mk_fault *why,
                           bool lied)
{
    mk_follow_forget_shown(f);
    f->conv = NULL;
    f->state = FOLLOW_IDLE;
    f->owed = 0;
    f->gap.ask_after = 0;
    f->gap.margin = 0;
    mk_chooser_failed(&f->chooser, &f->peer, close, why, lied);
    mk_follow_wake(f);
}

void mk_follow_drop_member(struct mk_follow *f, unsigned close, const char *detail, bool lied)
{
    struct mk_fault why;

    mk_fault(&why, 0, "%s%s", lied ? "dropped: " : "", detail);
    mk_conv_close(f->conv, close, detail);
    mk_follow_lose_member(f, close, &why, lied);
}

void mk_follow_reject_liar(struct mk_follow *f, const char *detail)
{
    mk_follow_drop_member(f, MK_CLOSE_CONFLICT, detail, /* lied= */ true);
}

#define FOLLOW_DIVERGES "it continues at another commit than the one that was asked for"

void mk_follow_reject_diverging(struct mk_follow *f)
{
    f->diverged++;
    f->was_contradicted = true;
    mk_follow_reject_liar(f, FOLLOW_DIVERGES);
}

bool mk_follow_was_contradicted(const struct mk_follow *f)
{
    return f->was_contradicted;
}

/* --- showing ----------------------------------------------------------------------------- */

static bool follow_is_carried(const struct mk_follow *f, struct mk_bytes marker)
{
    return mk_marker_carries(marker) && mk_chooser_carried(&f->chooser);
}

/* A map that ends in such a marker is not shown, since its successor may have changed it. */
static bool follow_snapshot_is_outdated(const struct mk_follow *f)
{
    const struct mk_chain_commit *c = f->chain.n_verified > 0 ? &f->chain.v[f->chain.first] : NULL;

    return c != NULL && c->marker && follow_is_carried(f, MK_BYTES(c->payload, c->n_payload));
}

/* Where the same stable id goes on, the owner opens another follow once it knows the successor. */
static void follow_retired(struct mk_follow *f, struct mk_bytes marker)
{
    struct mk_fault fault;
    int status = mk_retired_fault(&fault, marker);

    if (!follow_is_carried(f, marker) &&
        (!f->component.rebinds || !mk_marker_continues(marker, &f->component.stable_id))) {
        mk_follow_fail(f, status, &fault);
        return;
    }
    follow_stop(f);
    mk_chooser_failed(&f->chooser, &f->peer, MK_CLOSE_RETIRED,
                      &(struct mk_fault){"waiting for the Deployment that replaces it"},
                      /* lied= */ false);
}

/* Until the chain has a verified position, another member may still begin earlier. */
static void follow_tell_gap(struct mk_follow *f)
{
    const uint64_t to = f->gap_to;

    if (f->state == FOLLOW_FAILED || to == 0 || f->paused || !f->chain.have)
        return;
    f->gap_to = 0;
    if (f->cbs->gap != NULL)
        f->cbs->gap(f, f->gap_from, to);
}

/* Tells the owner what is verified, as long as it is not closed, failed or paused. */
void mk_follow_deliver(struct mk_follow *f)
{
    struct mk_chain_commit c;

    if (f->tells_start && f->due_certified) { /* before the owner takes its first position */
        follow_tell_gap(f);
        if (f->state == FOLLOW_FAILED)
            return;
    }
    if (f->due_certified && !f->paused) {
        f->due_certified = false;
        if (f->cbs->certified != NULL)
            f->cbs->certified(f, &f->certificate);
    }
    follow_tell_gap(f);
    if (f->state != FOLLOW_FAILED && f->due_snapshot && !f->paused) {
        f->due_snapshot = false;
        if (f->cbs->snapshot != NULL && !follow_snapshot_is_outdated(f))
            f->cbs->snapshot(f, f->certificate.head.index - f->chain.n_verified);
    }
    if (f->state != FOLLOW_FAILED && !f->paused)
        mk_follow_tell_erasures(f);
    while (f->state != FOLLOW_FAILED && !f->paused && mk_chain_take(&f->chain, &c)) {
        f->before = c.before;
        f->delivered = c.hash;
        f->omitted = c.omitted;
        f->erased.delivered = c.erased;
        f->cbs->commit(f, c.index, MK_BYTES(c.payload, c.n_payload), c.marker);
        if (c.marker && f->state != FOLLOW_FAILED)
            follow_retired(f, MK_BYTES(c.payload, c.n_payload));
        mk_free(c.payload);
    }
    if (f->state != FOLLOW_FAILED && !f->paused)
        mk_follow_tell_past_erased(f);
}

/* Commits verified by way of a snapshot are reported as the snapshot, not one by one. The exception
 * is a marker, which can only be the last one. */
static void follow_swallow_commits(struct mk_follow *f)
{
    struct mk_chain_commit c;

    while (f->chain.n_verified > 0 && !f->chain.v[f->chain.first].marker) {
        mk_chain_take(&f->chain, &c);
        mk_free(c.payload);
    }
    f->due_snapshot = true;
}

static void follow_keep_certificate(struct mk_follow *f, const struct mk_certificate *c)
{
    MK_ASSERT(c->signatures.n <= MK_ROSTER_MAX);
    f->certificate.head = c->head;
    for (size_t i = 0; i < c->signatures.n; i++)
        f->signatures[i] = c->signatures.v[i];
    f->certificate.signatures = (struct mk_peer_signatures){f->signatures, c->signatures.n};
    f->has_certificate = true;
    f->due_certified = true;
    f->renewed_ns = mk_now(f->env);
}

static bool follow_is_known(const struct mk_follow *f, const struct mk_certificate *c)
{
    return f->has_certificate && f->certificate.head.index == c->head.index &&
           f->certificate.head.time_ms == c->head.time_ms &&
           f->certificate.head.epoch == c->head.epoch;
}

static void follow_acks_cb(struct mk_watch *w, const struct mk_bytes *item)
{
    struct mk_follow *f = mk_container_of(w, struct mk_follow, acks);

    (void)item;
    if (w->signal != NULL)
        mk_follow_note_behind(f);
    else
        f->component.acks = NULL;
}

static void follow_reject(struct mk_follow *f, int status, const char *why)
{
    if (f->state == FOLLOW_SUBSCRIBED) {
        mk_follow_unshare(f);
    } else if (status == MK_ESTALE) {
        mk_follow_drop_member(f, MK_CLOSE_NONE, why, /* lied= */ false);
    } else {
        f->diverged += !f->heard_newest;
        mk_follow_reject_liar(f, why);
    }
}

bool mk_follow_verify(struct mk_follow *f)
{
    const struct mk_certificate *c;
    struct mk_fault fault;
    bool fresh, new;
    int rv;

    if (mk_reader_newest(f->memory, &f->o.surface, &c) != 0 ||
        mk_reader_has_ended(f->memory, &c->head))
        return false;
    if (!f->has_certificate && !mk_ack_allows(&f->first, f->env, &c->head))
        return false;
    if (!f->has_certificate && f->catches_up && c->head.index < f->welcomed) {
        if (mk_chain_contradicts(&f->chain, &c->head)) {
            f->was_contradicted |= f->state != FOLLOW_SUBSCRIBED;
            follow_reject(f, MK_ESIGNATURE, FOLLOW_DIVERGES);
        }
        return false;
    }
    new = !follow_is_known(f, c);
    if ((!new && !f->chain.fresh) || !mk_follow_erased_are_certified(f, &c->head))
        return false;
    rv = mk_chain_certify(&f->chain, &c->head, &fresh, &fault);
    if (rv != 0) {
        if (rv != MK_ENOTFOUND)
            follow_reject(f, rv, fault.text);
        return false;
    }
    if (new)
        follow_keep_certificate(f, c);
    if (fresh && f->chain.is_map) {
        follow_swallow_commits(f);
        mk_follow_unshare(f);
    }
    return true;
}

void mk_follow_certify(struct mk_follow *f)
{
    if (f->paused || f->state != FOLLOW_FOLLOWS || mk_rooting_busy(&f->rooting) ||
        !mk_follow_verify(f))
        return;
    f->heard_newest = f->loading = false;
    f->diverged = 0;
    f->was_contradicted = false;
    mk_pace_restart(&f->pace, mk_now(f->env));
    mk_chooser_served(&f->chooser, &f->peer);
    mk_follow_note_behind(f);
    mk_follow_deliver_all(f);
    mk_follow_share(f);
}

/* --- events ---------------------------------------------------------------------------------- */

static void follow_task_cb(struct mk_task *t)
{
    struct mk_follow *f = mk_container_of(t, struct mk_follow, task);

    mk_follow_enter(f);
    mk_follow_advance(f);
    mk_follow_leave(f);
}

static void follow_timer_cb(struct mk_timer *t)
{
    follow_task_cb(&mk_container_of(t, struct mk_follow, timer)->task);
}

static void follow_up_cb(struct mk_net_watch *w, struct mk_link *l)
{
    (void)l;
    mk_follow_wake(mk_container_of(w, struct mk_follow, watch));
}

/* --- open and close -------------------------------------------------------------------------- */

int mk_follow_open(struct mk_env *e, struct mk_net *net, struct mk_follow **ret,
                   const struct mk_component *c, struct mk_reader_memory *memory,
                   const struct mk_follow_options *o, const struct mk_follow_cbs *cbs, void *owner,
                   struct mk_client_report *report)
{
    struct mk_follow *f;
    bool map = mk_surface_keyed(o->kind) && o->from != mk_from_After && o->from != mk_from_Newest;

    if (map != (o->from == mk_from_Snapshot) || o->from == mk_from_Lookups ||
        o->from == mk_from_Ranges || o->from == mk_from_Held ||
        (map && (o->kind == MK_SURFACE_ORDERED) != (o->order != NULL)) ||
        (o->thorough && o->from != mk_from_After))
        return MK_EINVALID;
    f = mk_alloc(sizeof *f);
    f->env = e;
    f->net = net;
    f->memory = memory;
    f->o = *o;
    f->cbs = cbs;
    f->owner = owner;
    mk_list_init(&f->shared);
    mk_list_init(&f->subscribers);
    mk_component_copy(&f->component, c, &f->arena);
    mk_chain_init(&f->chain, map ? o->kind : MK_SURFACE_STREAM, &o->schema);
    mk_chain_order(&f->chain, map ? o->order : NULL);
    f->o.order = NULL; /* it is only borrowed for this call */
    f->chain.omits = o->thorough;
    if (map)
        f->chain.copies = mk_copies_join(e, &c->deployment, &o->surface);
    if (o->from == mk_from_After) {
        f->chain.have = true;
        f->chain.index = o->after.index;
        f->chain.commit = o->after.commit;
    }
    mk_chooser_init(&f->chooser, e, net, memory, &f->component, report, &f->task);
    mk_chooser_through(&f->chooser, &f->through);
    if (map)
        f->first = mk_acks_newest(c->acks, &o->surface);
    f->acks.cb = follow_acks_cb;
    if (c->acks != NULL)
        mk_watch_start(&c->acks->signal, &f->acks);
    f->task.cb = follow_task_cb;
    f->timer.cb = follow_timer_cb;
    f->watch = (struct mk_net_watch){.up = follow_up_cb};
    mk_net_watch(net, &f->watch);
    mk_follow_wake(f);
    *ret = f;
    return 0;
}

void mk_follow_select(struct mk_follow *f, const struct mk_selection *s)
{
    MK_ASSERT(f->chain.is_map && f->chain.partial == NULL && f->conv == NULL && !f->chain.have);
    mk_copies_leave(f->chain.copies);
    f->chain.copies = NULL;
    f->chain.partial = mk_partial_new(s);
    f->loading = true;
    f->scans = s->kind != MK_SELECT_KEY && s->kind != MK_SELECT_RANGE;
}

void mk_follow_again(struct mk_follow *f)
{
    MK_ASSERT(f->state == FOLLOW_FAILED && f->depth == 0);
    mk_follow_forget_shown(f);
    mk_chooser_forgive(&f->chooser);
    f->state = FOLLOW_IDLE;
    f->owed = 0;
    mk_follow_wake(f);
}

void mk_follow_close(struct mk_follow *f)
{
    if (f == NULL)
        return;
    f->state = FOLLOW_FAILED;
    f->closed = true;
    mk_follow_unshare(f);
    if (f->conv != NULL)
        mk_conv_close(f->conv, MK_CLOSE_NONE, NULL);
    f->conv = NULL;
    mk_net_unwatch(&f->watch);
    mk_watch_stop(&f->acks);
    mk_chooser_done(&f->chooser);
    mk_later_cancel(&f->task);
    mk_timer_stop(&f->timer);
    mk_rooting_stop(&f->rooting);
    mk_chain_done(&f->chain);
    mk_erasures_done(&f->erased.list);
    mk_arena_done(&f->arena);
    if (f->depth == 0)
        mk_free(f);
}

void *mk_follow_owner(const struct mk_follow *f)
{
    return f->owner;
}

const struct mk_id *mk_follow_hash(const struct mk_follow *f)
{
    return &f->delivered;
}

const struct mk_id *mk_follow_before(const struct mk_follow *f)
{
    return &f->before;
}

bool mk_follow_omitted(const struct mk_follow *f)
{
    return f->omitted;
}

bool mk_follow_position(const struct mk_follow *f, uint64_t *ret_index, struct mk_id *ret_commit)
{
    const struct mk_chain *c = &f->chain;
    bool due = c->n_verified > 0;

    if (!c->have)
        return false;
    *ret_index = due ? c->v[c->first].index - 1 : c->index;
    *ret_commit = due ? c->v[c->first].before : c->commit;
    return true;
}

void mk_follow_pause(struct mk_follow *f, bool paused)
{
    if (f->paused == paused)
        return;
    f->paused = paused;
    if (paused) {
        mk_follow_unshare(f);
        return;
    }
    mk_pace_restart(&f->pace, mk_now(f->env));
    if (f->conv != NULL && f->owed > 0)
        mk_conv_consumed(f->conv, f->owed);
    f->owed = 0;
    f->resumed = true;
    mk_follow_wake(f);
}

const struct mk_trie *mk_follow_map(const struct mk_follow *f)
{
    return &f->chain.map;
}

const struct mk_certificate *mk_follow_certificate(const struct mk_follow *f)
{
    return f->has_certificate ? &f->certificate : NULL;
}
