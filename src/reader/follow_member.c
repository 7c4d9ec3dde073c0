/* follow_member.c - which member a follower asks, and how long it waits for that member. */
#include "reader/follow_int.h"
#include "reader/rollback.h"

#include "base/assert.h"

#define WELCOME_MS 6000u /* to say where it begins; it may have to wait for a certificate */
#define QUIET_MS 15000u  /* without a word: heads are renewed every 5 s while readers are served */
#define TRIPS 8u         /* either wait lasts that many round trips at least */
/* While another member could be asked, one that sends nothing is left sooner: when it misses a
 * renewal, or owes a commit or a head. The latter doubles with each member that does no better. */
#define RENEWAL_MS 7000u
#define OWING_MS 1500u

/* Does the member owe a welcome, a write of this agent, or the renewal of a head that came old? */
static bool follow_is_behind(const struct mk_follow *f)
{
    const struct mk_ack ack = mk_acks_newest(f->component.acks, &f->o.surface);

    return f->state == FOLLOW_HELLO || !f->has_certificate ||
           !mk_ack_allows(&ack, f->env, &f->certificate.head) ||
           f->certificate.head.time_ms + RENEWAL_MS < mk_wall_ms(f->env);
}

void mk_follow_note_behind(struct mk_follow *f)
{
    if (!follow_is_behind(f)) {
        f->owing_ns = 0;
        f->misses = 0;
    } else if (f->owing_ns == 0) {
        f->owing_ns = mk_now(f->env);
        mk_follow_wake(f);
    }
}

void mk_follow_ask(struct mk_follow *f, struct mk_link *link)
{
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_surface_hello hello = {.deployment = f->component.deployment,
                                     .stable_id = f->component.stable_id,
                                     .surface = f->o.surface,
                                     .epoch = mk_reader_epoch(f->memory),
                                     .from.tag = f->o.from,
                                     .tickets = mk_component_tickets(&f->component, shown)};
    struct mk_conv *replaced = f->conv;
    int rv;

    if (f->loading) {
        hello.from = mk_follow_partial_from(f);
    } else if (f->gap.ask_after > 0) {
        hello.from = (struct mk_from){mk_from_After, .u.after.index = f->gap.ask_after};
    } else if (f->chain.have) {
        hello.from.tag = mk_from_After;
        hello.from.u.after = (struct mk_from_after){f->chain.index, f->chain.commit};
    }
    mk_follow_probe(f, &hello.from);
    f->peer = *mk_link_peer(link);
    f->asked_ns = mk_clock(f->env);
    f->must_ask = false;
    rv = mk_conv_open_datum(link, &f->conv, "surface", &mk_surface_hello_type, &hello,
                            &mk_follow_conv_cbs, f);
    if (replaced != NULL) /* only now: a member frees its certified map with the last reader */
        mk_conv_close(replaced, MK_CLOSE_NONE, NULL);
    f->owed = 0;
    if (rv != 0) {
        const struct mk_fault why = mk_fault_tagged(mk_strerror(rv), MK_TAG_OF(NONE));

        f->conv = NULL;
        mk_follow_lose_member(f, MK_CLOSE_LOST, &why, /* lied= */ false);
        return;
    }
    mk_conv_widen(f->conv, MK_NET_WINDOW_MAX); /* the chooser has admitted it */
    f->state = FOLLOW_HELLO;
    mk_pace_restart(&f->pace, mk_now(f->env));
    mk_follow_wake(f); /* to watch its silence */
    if (f->loading && hello.from.tag != mk_from_After)
        mk_follow_partial_ask(f);
}

/* A restored committee may have passed the reader's index again. No certificate shows that, but a
 * majority of its members then serves a history without the reader's commit. */
static void follow_give_up(struct mk_follow *f)
{
    const size_t members = mk_reader_roster(f->memory, mk_reader_epoch(f->memory))->peers.n;
    struct mk_fault why, fault;
    const int status = mk_chooser_why(&f->chooser, &why);

    fault = why;
    if (f->through.n == 0 && f->diverged > members / 2)
        mk_rollback_fault(&fault, status, why.text);
    mk_follow_fail(f, status, &fault);
}

static void follow_choose(struct mk_follow *f)
{
    struct mk_link *link = mk_chooser_pick_upgraded(&f->chooser);
    uint64_t at;

    if (link != NULL) {
        mk_follow_ask(f, link);
        return;
    }
    if (mk_chooser_hopeless(&f->chooser)) {
        follow_give_up(f);
        return;
    }
    at = mk_chooser_retry_ns(&f->chooser);
    if (at != UINT64_MAX)
        mk_timer_start(f->env, &f->timer, at);
}

/* When a member that sends nothing is left for another one. */
static uint64_t follow_switch_ns(struct mk_follow *f, struct mk_arriving arriving)
{
    /* What is not verified yet would be lost, so then a busy line excuses the member. */
    const uint64_t heard =
        mk_max(f->pace.moved_ns, f->pace.bytes > 0 ? mk_link_transfer_ns(f->conv->link) : 0);
    const uint64_t trips = mk_chooser_patience_ns(&f->chooser, &f->peer, 0, TRIPS);
    uint64_t at = heard + RENEWAL_MS * MK_MS;

    if (f->state == FOLLOW_SNAPSHOT || mk_rooting_busy(&f->rooting) || arriving.bytes > 0)
        return mk_now(f->env) + OWING_MS * MK_MS; /* a transfer is left to the pace */
    mk_follow_note_behind(f);
    if (f->owing_ns != 0)
        at = mk_min(at, mk_max(heard, f->owing_ns) + (OWING_MS << f->misses) * MK_MS);
    at += trips;
    return at > mk_now(f->env) || mk_chooser_has_other(&f->chooser, &f->peer)
               ? at
               : mk_now(f->env) + OWING_MS * MK_MS;
}

static void follow_watch_silence(struct mk_follow *f)
{
    struct mk_arriving arriving = mk_conv_arriving(f->conv);
    uint32_t least_ms = f->state == FOLLOW_HELLO ? WELCOME_MS : QUIET_MS;
    uint64_t patience = mk_link_patience_ns(f->conv->link, least_ms, TRIPS);
    uint64_t deadline = mk_pace_deadline(&f->pace, arriving, patience);
    uint64_t switch_ns;
    char text[MK_REASON_MAX];

    if (f->paused)
        return;
    if (mk_rooting_busy(&f->rooting) && f->pace.welcomes <= 1) /* the delay is ours */
        deadline = mk_max(deadline, mk_now(f->env) + MK_S);
    switch_ns = follow_switch_ns(f, arriving);
    if (mk_now(f->env) >= switch_ns) {
        f->misses += (OWING_MS << f->misses) < RENEWAL_MS;
        mk_follow_drop_member(f, MK_CLOSE_NONE, "silent: no newer head", /* lied= */ false);
        return;
    }
    if (mk_now(f->env) < deadline) {
        mk_timer_start(f->env, &f->timer, mk_min(deadline, switch_ns));
        return;
    }
    mk_pace_expire(&f->pace, text, mk_now(f->env), arriving, patience);
    mk_follow_drop_member(f, MK_CLOSE_NONE, text, /* lied= */ false);
}

void mk_follow_advance(struct mk_follow *f)
{
    char detail[MK_REASON_MAX];

    mk_timer_stop(&f->timer);
    if (f->conv != NULL && !mk_chooser_still(&f->chooser, &f->peer, detail))
        mk_follow_drop_member(f, MK_CLOSE_EXPIRED, detail, /* lied= */ false);
    if (f->resumed) {
        f->resumed = false;
        mk_follow_deliver(f); /* what was verified before the pause */
        mk_follow_certify(f);
        mk_follow_wake(f);
        return;
    }
    if (f->must_ask && f->state == FOLLOW_FOLLOWS && !mk_rooting_busy(&f->rooting)) {
        mk_follow_ask(f, f->conv->link);
        return;
    }
    switch (f->state) {
    case FOLLOW_IDLE:
        follow_choose(f);
        return;
    case FOLLOW_HELLO:
    case FOLLOW_LOOKUP:
    case FOLLOW_SNAPSHOT:
    case FOLLOW_FOLLOWS:
        MK_ASSERT(f->conv != NULL);
        follow_watch_silence(f);
        return;
    case FOLLOW_SUBSCRIBED:
    case FOLLOW_FAILED:
        return;
    }
}
