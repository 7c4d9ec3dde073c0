/* follow_receive.c - what a follower does with each message of its member. */
#include "collections/hosts.h"
#include "reader/follow_int.h"
#include "reader/rollback.h"

static void follow_on_welcome(struct mk_follow *f, const struct mk_welcome *w)
{
    struct mk_chain *c = &f->chain;

    if (w->next == 0 || w->oldest == 0) {
        mk_follow_reject_liar(f, "a welcome that begins at commit 0");
        return;
    }
    f->owed_index = w->index;
    if (c->partial != NULL && mk_follow_partial_welcome(f, w))
        return;
    if ((f->o.thorough || f->asks_all) && mk_follow_avoids_gap(f, w))
        return;
    if (mk_follow_discards_restored(f, w) || mk_follow_ends_probe(f, w))
        return;
    if (f->catches_up)
        f->welcomed = w->index;
    mk_follow_forget_shown(f);
    mk_pace_welcome(&f->pace);
    f->snap_begun = false;
    if (c->is_map && !w->follows) {
        f->state = FOLLOW_SNAPSHOT;
        return;
    }
    if (mk_surface_keyed(f->o.kind) && !w->follows) {
        mk_follow_fail(f, MK_ENOTFOUND, &(struct mk_fault){"the changes are no longer retained"});
        return;
    }
    f->state = FOLLOW_FOLLOWS;
    if (c->have && w->next == c->index + 1 && mk_id_eq(&w->before, &c->commit)) {
        mk_chain_continue(c);
        return;
    }
    if (c->is_map || (c->have && w->next <= c->index + 1 && !mk_id_is_zero(&c->commit))) {
        mk_follow_reject_diverging(f);
        return;
    }
    if (c->have && w->next > c->index + 1) {
        f->gap_from = f->gap_to != 0 ? mk_min(f->gap_from, c->index + 1) : c->index + 1;
        f->gap_to = w->next - 1;
    } else if (!c->have && f->tells_start) {
        f->gap_from = 1;
        f->gap_to = w->next - 1;
    }
    mk_chain_begin(c, w->next - 1, &w->before);
}

static void follow_on_snap_begin(struct mk_follow *f, const struct mk_snap_begin *b)
{
    if (f->state != FOLLOW_SNAPSHOT || f->snap_begun) {
        mk_follow_reject_liar(f, "an unsolicited snapshot");
        return;
    }
    f->snap_begun = true;
    f->snap_left = b->count;
    mk_chain_begin(&f->chain, b->index, &b->commit);
}

static void follow_on_snap_items(struct mk_follow *f, const struct mk_snap_items *items)
{
    size_t had = f->chain.received;
    struct mk_fault fault;

    if (!f->snap_begun || items->n > f->snap_left) {
        mk_follow_reject_liar(f, "its snapshot has more items than it announced");
        return;
    }
    if (mk_chain_items(&f->chain, items->v, items->n, &fault) != 0) {
        mk_follow_reject_liar(f, fault.text);
        return;
    }
    if (items->n > 0)
        mk_pace_advance(&f->pace, mk_now(f->env), f->chain.received - had);
    f->snap_left -= items->n;
}

static void follow_rooted(void *arg)
{
    struct mk_follow *f = arg;

    mk_follow_enter(f);
    mk_follow_certify(f);
    mk_follow_leave(f);
}

static void follow_on_snap_end(struct mk_follow *f)
{
    if (!f->snap_begun || f->snap_left > 0) {
        mk_follow_reject_liar(f, "its snapshot has fewer items than it announced");
        return;
    }
    f->snap_begun = false;
    f->state = FOLLOW_FOLLOWS;
    if (f->chain.partial != NULL ||
        !mk_rooting_start(&f->rooting, f->env, &f->chain.base, follow_rooted, f))
        mk_follow_certify(f);
}

static void follow_on_records(struct mk_follow *f, const struct mk_records *r)
{
    struct mk_fault fault;

    if (f->state != FOLLOW_FOLLOWS || r->first != mk_chain_last(&f->chain) + 1) {
        mk_fault(&fault, MK_ESIGNATURE, "it skipped commits: %llu came, %llu was next",
                 (unsigned long long)r->first, (unsigned long long)mk_chain_last(&f->chain) + 1);
        mk_follow_reject_liar(f, fault.text);
        return;
    }
    mk_follow_prefetch(f);
    for (size_t i = 0; i < r->records.n; i++) {
        const struct mk_record *one = &r->records.v[i];

        if (mk_chain_push(&f->chain, one->payload, one->marker, &fault) != 0) {
            mk_follow_reject_liar(f, fault.text);
            return;
        }
        mk_pace_advance(&f->pace, mk_now(f->env), one->payload.n);
    }
    mk_follow_certify(f);
}

/* The followers of one bond share a memory, so only the first has to check the signatures. */
static int follow_remember(struct mk_follow *f, const struct mk_certificate *c,
                           struct mk_fault *reterr)
{
    const struct mk_certificate *newest;

    if (mk_reader_newest(f->memory, &f->o.surface, &newest) == 0 &&
        mk_head_eq(&newest->head, &c->head) && c->head.epoch == mk_reader_epoch(f->memory) &&
        mk_reader_is_confirmed(f->memory))
        return mk_reader_believes(f->memory, c, reterr);
    return mk_reader_accept(f->memory, c, reterr);
}

bool mk_follow_accept(struct mk_follow *f, const struct mk_certificate *c)
{
    struct mk_fault fault;
    int rv;

    if (!mk_id_eq(&c->head.surface, &f->o.surface)) {
        mk_follow_reject_liar(f, "a certificate of another surface");
        return false;
    }
    rv = follow_remember(f, c, &fault);
    f->heard_newest |= rv == 0;
    if (rv == MK_ESTALE && mk_rollback_is_proven(f->memory, &c->head, &fault))
        rv = MK_ECONFLICT;
    if (rv == 0 || rv == MK_ESTALE)
        return true;
    if (rv == MK_ECONFLICT)
        mk_follow_fail(f, rv, &fault);
    else if (rv == MK_ESIGNATURE)
        mk_follow_reject_liar(f, fault.text);
    else
        mk_follow_drop_member(f, MK_CLOSE_NONE, fault.text, /* lied= */ false);
    return false;
}

static void follow_on_certificate(struct mk_follow *f, const struct mk_certificate *c)
{
    if (!mk_follow_accept(f, c))
        return;
    if (f->state == FOLLOW_FOLLOWS && c->head.index > mk_chain_last(&f->chain))
        mk_follow_reject_liar(f, "it skipped commits: a certificate of more than it sent");
    else
        mk_follow_certify(f); /* also when it is stale: the newest may cover what came */
}

static void follow_on_roster_change(struct mk_follow *f, const struct mk_roster_change *change)
{
    struct mk_fault fault;
    int rv = mk_reader_learn(f->memory, change, &fault);

    if (rv == MK_ECONFLICT)
        mk_follow_fail(f, rv, &fault);
    else if (rv != 0)
        mk_follow_reject_liar(f, fault.text);
}

/* A member that is behind the reader cannot welcome it, and shows where it stands instead. */
static bool follow_may_come_first(const struct mk_follow *f, const struct mk_surface_message *m)
{
    return m->tag == mk_surface_message_Welcome ||
           ((f->chain.have || f->chain.based || f->probing) &&
            (m->tag == mk_surface_message_Certificate ||
             m->tag == mk_surface_message_RosterChange));
}

static void follow_dispatch(struct mk_follow *f, const struct mk_surface_message *m)
{
    if (f->state == FOLLOW_HELLO && !follow_may_come_first(f, m)) {
        mk_follow_reject_liar(f, "it does not begin with a welcome");
        return;
    }
    switch ((enum mk_surface_message_tag)m->tag) {
    case mk_surface_message_Welcome:
        follow_on_welcome(f, &m->u.welcome);
        return;
    case mk_surface_message_SnapBegin:
        follow_on_snap_begin(f, &m->u.snap_begin);
        return;
    case mk_surface_message_SnapItems:
        follow_on_snap_items(f, &m->u.snap_items);
        return;
    case mk_surface_message_SnapEnd:
        follow_on_snap_end(f);
        return;
    case mk_surface_message_Records:
        follow_on_records(f, &m->u.records);
        return;
    case mk_surface_message_Certificate:
        if (mk_follow_partial_pages(f))
            mk_follow_partial_answer(f, m);
        else
            follow_on_certificate(f, &m->u.certificate);
        return;
    case mk_surface_message_RosterChange:
        follow_on_roster_change(f, &m->u.roster_change);
        return;
    case mk_surface_message_Found:
    case mk_surface_message_FoundRange:
    case mk_surface_message_Gone:
        mk_follow_partial_answer(f, m);
        return;
    case mk_surface_message_Erased:
        mk_follow_on_erased(f, &m->u.erased);
        return;
    case mk_surface_message_Erasures:
        mk_follow_on_erasures(f, &m->u.erasures);
        return;
    case mk_surface_message_PastErased:
        mk_follow_on_past_erased(f, m->u.past_erased);
        return;
    }
}

static void follow_message_cb(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_follow *f = c->owner;
    struct mk_arena arena = {0};
    struct mk_surface_message m;
    struct mk_fault fault;

    mk_follow_enter(f);
    if (f->paused)
        f->owed += bytes.n;
    else
        mk_conv_consumed(c, bytes.n);
    if (mk_decode(&m, &mk_surface_message_type, bytes, &arena, &fault) != 0)
        mk_follow_drop_member(f, MK_CLOSE_MALFORMED, fault.text, /* lied= */ true);
    else
        follow_dispatch(f, &m);
    mk_arena_done(&arena);
    mk_follow_leave(f);
}

static void follow_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    const struct mk_fault why = mk_conv_close_fault(c, detail);

    mk_follow_lose_member(c->owner, close, &why, /* lied= */ false);
}

const struct mk_conv_cbs mk_follow_conv_cbs = {.message = follow_message_cb,
                                               .closed = follow_closed_cb};
