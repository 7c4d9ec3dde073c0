/* Commands on their way, keyed by (sender, session, number): a repeated request joins those already
 * waiting.
 *
 *   add --session knows it--> answer at once
 *      \--else--> submitted (core/order.h) --applied--> answers; told why every 100 ms until then
 *
 * A client's command for an author's rule first waits for its turn (throttle.h). All wait while
 * a stopped module is being replaced (consent.h), and below the floor (past/migration.h).
 *
 * One that the ordering may have lost is submitted again: the session makes a second commit
 * impossible.
 *
 * A Write is one item here, however many commands it has. It WAITS also while the log would turn it
 * away (signed.c), and is answered only from this member's own log. */
#include "group/requests/pending.h"

#include "base/planted.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/core/consent.h"
#include "group/requests/exec.h"
#include "group/requests/proving.h"
#include "group/signed.h"
#include "state/sessions.h"

#include <internal/cause.h>
#include <internal/outcome.h>

#include <stdio.h>
#include <string.h>

#define TRANSFER_MAX_NS \
    (120 * MK_S) /* for which transfers excuse a wait: they may be of other groups */
#define TRANSFER_GAP_NS (500 * MK_MS)
#define REROUTE_NS (100 * MK_MS)

/* --- waiters ------------------------------------------------------------------------- */

struct mk_waiter *mk_waiter_new(enum mk_waiter_kind kind, uint64_t id, bool certified)
{
    struct mk_waiter *w = mk_alloc(sizeof *w);

    mk_list_init(&w->node);
    mk_list_init(&w->owner);
    w->kind = kind;
    w->id = id;
    w->certified = certified;
    return w;
}

void mk_waiter_free(struct mk_waiter *w)
{
    if (w->certified)
        MK_ORDER_NOTIFY(w->client->g, MK_ORDER_WAITER_WENT);
    mk_list_del(&w->node);
    mk_list_del(&w->owner);
    mk_buf_done(&w->outcome);
    mk_free(w);
}

static void pending_answer_submit(struct mk_waiter *w, struct mk_bytes outcome)
{
    struct mk_arena arena = {0};
    struct mk_submit *s = w->submit;
    bool turned_away = w->is_signed && w->receipt == 0;
    struct mk_outcome o;
    struct mk_fault why;
    bool has_expired;
    int status;

    mk_waiter_free(w);
    s->impl = NULL;
    MK_ASSERT(mk_decode(&o, &mk_outcome_type, outcome, &arena, NULL) == 0);
    status = mk_outcome_fault(&o, &why);
    has_expired = mk_cause_of(status, &why) == MK_CAUSE_EXPIRED;
    if (status == MK_ETIMEDOUT && has_expired)
        s->last.end_ms = 0;
    if (turned_away && status == MK_EREFUSED)
        status = MK_ETIMEDOUT; /* it may yet be applied */
    /* Sending the command again in this session would only repeat these answers. */
    if (status == 0 || status == MK_EREFUSED || status == MK_ESTALE || status == MK_ERETIRED ||
        (status == MK_EUNKNOWN && has_expired))
        s->cb(s, status, &o);
    else
        s->cb(s, status, NULL);
    mk_arena_done(&arena);
}

static void pending_answer_member(struct mk_waiter *w, struct mk_bytes outcome)
{
    uint8_t head[16];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_member *m = w->member;
    struct mk_bytes parts[2];

    mk_put_varint(&h, mk_member_message_Forwarded);
    mk_put_varint(&h, w->id);
    parts[0] = mk_buf_bytes(&h);
    parts[1] = outcome;
    mk_waiter_free(w);
    mk_member_put(m, parts, 2);
}

void mk_waiter_answer(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome)
{
    g->pending.n_answered++;
    switch (w->kind) {
    case MK_WAITER_CLIENT:
        mk_exec_answered(g, w, outcome);
        break;
    case MK_WAITER_SUBMIT:
        pending_answer_submit(w, outcome);
        break;
    case MK_WAITER_MEMBER:
        pending_answer_member(w, outcome);
        break;
    }
}

/* --- the table ------------------------------------------------------------------------------ */

struct mk_pending *mk_pending_find(const struct mk_group *g, const struct mk_peer *sender,
                                   uint64_t session, uint64_t number, bool is_signed)
{
    uint64_t hash = mk_table_hash(&g->pending.table, sender, session, number);

    for (struct mk_table_node *n = mk_table_first(&g->pending.table, hash); n;
         n = mk_table_next(n)) {
        struct mk_pending *p = mk_container_of(n, struct mk_pending, node);

        if (p->session == session && p->number == number && p->is_signed == is_signed &&
            mk_peer_eq(&p->sender, sender))
            return p;
    }
    return NULL;
}

/* The outcomes of an entry, until they may be given. */
struct mk_held_answer {
    uint64_t index, needed; /* see mk_group_may_show() */
    struct mk_applied *commands;
    struct mk_arena mem;
};

static void pending_free_held(struct mk_held_answer *h)
{
    if (h != NULL)
        mk_arena_done(&h->mem);
    mk_free(h);
}

static struct mk_held_answer *pending_take_held(struct mk_group *g, struct mk_pending *p)
{
    struct mk_held_answer *h = p->held;

    g->pending.n_held -= h != NULL;
    p->held = NULL;
    return h;
}

static void pending_free(struct mk_group *g, struct mk_pending *p)
{
    struct mk_list *at;

    mk_throttle_release(g, p, /* is_applied= */ false);
    pending_free_held(pending_take_held(g, p));
    while ((at = mk_list_pop(&p->waiters)) != NULL)
        mk_waiter_free(mk_container_of(at, struct mk_waiter, node));
    g->pending.bytes -= p->input.entry->n;
    mk_table_del(&g->pending.table, &p->node);
    mk_list_del(&p->order);
    mk_list_del(&p->input.queue);
    mk_blob_unref(p->input.entry);
    mk_free(p);
}

/* A waiter's answer may call into the group again (a driver that submits its next command), so p
 * leaves the table first. */
static void pending_take_waiters(struct mk_group *g, struct mk_pending *p, struct mk_list *ret)
{
    struct mk_list *at;

    mk_list_init(ret);
    while ((at = mk_list_pop(&p->waiters)) != NULL)
        mk_list_add_tail(ret, at);
    pending_free(g, p);
}

void mk_pending_conclude(struct mk_group *g, struct mk_pending *p, struct mk_bytes outcome)
{
    struct mk_list waiters, *at;

    pending_take_waiters(g, p, &waiters);
    while ((at = mk_list_pop(&waiters)) != NULL) {
        struct mk_waiter *w = mk_container_of(at, struct mk_waiter, node);

        w->pending = NULL;
        mk_waiter_answer(g, w, outcome);
    }
}

static void pending_give_up(struct mk_group *g, struct mk_pending *p, int err,
                            const struct mk_fault *why)
{
    struct mk_buf b = {0};

    mk_outcome_put_fault(&b, err, why);
    mk_pending_conclude(g, p, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

static void pending_answer_write(struct mk_group *g, struct mk_pending *p,
                                 const struct mk_applied *commands)
{
    struct mk_list waiters, *at;

    pending_take_waiters(g, p, &waiters);
    while ((at = mk_list_pop(&waiters)) != NULL) {
        struct mk_waiter *w = mk_container_of(at, struct mk_waiter, node);

        w->pending = NULL;
        w->receipt = commands[w->nth].receipt;
        if (w->kind == MK_WAITER_MEMBER)
            mk_waiter_free(w);
        else
            mk_waiter_answer(g, w, commands[w->nth].outcome);
    }
}

static void pending_hold_answer(struct mk_group *g, struct mk_pending *p,
                                const struct mk_applied *commands, size_t n)
{
    struct mk_held_answer *h = mk_alloc(sizeof *h);

    *h = (struct mk_held_answer){mk_state_index(g->st), mk_group_show_needs(g)};
    h->commands = mk_arena_take(&h->mem, n * sizeof *commands);
    for (size_t i = 0; i < n; i++)
        h->commands[i] =
            (struct mk_applied){.outcome = mk_arena_bytes(&h->mem, commands[i].outcome),
                                .receipt = commands[i].receipt};
    pending_free_held(pending_take_held(g, p));
    mk_list_del(&p->input.queue);
    p->input.where = MK_INPUT_HELD;
    p->held = h;
    g->pending.n_held++;
}

void mk_pending_answer(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                       uint64_t number, struct mk_bytes outcome)
{
    struct mk_pending *p;

    if (g->pending.table.n == 0)
        return;
    p = mk_pending_find(g, sender, session, number, /* is_signed= */ false);
    if (p == NULL)
        return;
    mk_throttle_release(g, p, /* is_applied= */ true);
    if (mk_group_withholds(g))
        pending_hold_answer(g, p, &(struct mk_applied){.outcome = outcome}, 1);
    else
        mk_pending_conclude(g, p, outcome);
}

/* Any member can log a Write before its writer's admission, or before machine time is near its end.
 * The log turns that copy away, which says nothing about the one that is held here. */
static bool pending_was_logged_early(struct mk_group *g, const struct mk_pending *p,
                                     const struct mk_applied *a)
{
    struct mk_fault why;
    bool is_turned_away = false;

    for (unsigned i = 0; i < a->n_commands; i++)
        is_turned_away |= a->commands[i].receipt == 0;
    return is_turned_away && mk_signed_ready(g, p, &why) == MK_SIGNED_HOLD &&
           !MK_PLANTED(EARLY_REFUSAL);
}

static void pending_route(struct mk_group *g, struct mk_pending *p);

void mk_pending_written(struct mk_group *g, const struct mk_applied *a)
{
    struct mk_pending *p =
        mk_pending_find(g, &a->sender, a->session, a->number, /* is_signed= */ true);

    if (p == NULL)
        return;
    if (pending_was_logged_early(g, p, a)) {
        pending_route(g, p);
        return;
    }
    mk_throttle_release(g, p, /* is_applied= */ true);
    if (mk_group_withholds(g))
        pending_hold_answer(g, p, a->commands, a->n_commands);
    else
        pending_answer_write(g, p, a->commands);
}

void mk_pending_answer_held(struct mk_group *g)
{
    if (g->pending.n_held == 0 || !mk_group_may_show(g, 0))
        return;
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        struct mk_held_answer *h;

        if (p->held == NULL || !mk_group_may_show(g, p->held->needed))
            continue;
        h = pending_take_held(g, p);
        mk_shown_up_to(g, h->index);
        if (p->is_signed)
            pending_answer_write(g, p, h->commands);
        else
            mk_pending_conclude(g, p, h->commands->outcome);
        pending_free_held(h);
    }
}

void mk_pending_forget_held(struct mk_group *g)
{
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        pending_free_held(pending_take_held(g, p));
        if (p->input.where == MK_INPUT_HELD)
            p->input.where = MK_INPUT_WAITS;
    }
}

/* --- finding its way ------------------------------------------------------------------------- */

/* true: it stays here, or was turned away. */
static bool pending_hold(struct mk_group *g, struct mk_pending *p)
{
    struct mk_fault why;
    int rv = mk_list_empty(&p->waiters) ? mk_fault(&why, MK_ECANCELED, "nobody waits for it")
                                        : mk_signed_ready(g, p, &why);

    if (rv < 0)
        pending_give_up(g, p, rv, &why);
    return rv != 0;
}

static int pending_submit(struct mk_group *g, struct mk_pending *p, struct mk_fault *reterr)
{
    const struct mk_bytes input = MK_BYTES(p->input.entry->p + 1, p->input.entry->n - 1);

    if (!(g->pending.awaits_consent || mk_consent_holds_commands(g)) ||
        !mk_consent_is_needed(g, input))
        return g->ordering->submit(g, &p->input, reterr);
    if (!g->pending.awaits_consent)
        mk_group_wake(g);
    g->pending.awaits_consent = true;
    return 0;
}

static void pending_route(struct mk_group *g, struct mk_pending *p)
{
    struct mk_fault why;
    int rv;

    if (p->input.where == MK_INPUT_HELD)
        return;
    mk_list_del(&p->input.queue);
    p->input.where = MK_INPUT_WAITS;
    if (!mk_group_may(g, MK_SERVE) || (p->is_signed && pending_hold(g, p)))
        return;
    p->input.kind = p->is_signed ? mk_logged_Write : mk_logged_Execute;
    rv = mk_throttle_admit(g, p, &why);
    if (rv == 0)
        rv = pending_submit(g, p, &why);
    if (rv < 0)
        pending_give_up(g, p, rv, &why);
}

void mk_pending_turn(struct mk_group *g)
{
    struct mk_pending *p;

    if (g->pending.awaits_consent && !mk_consent_holds_commands(g)) {
        g->pending.awaits_consent = false;
        mk_list_each_of (struct mk_pending, held, &g->pending.all, order) {
            if (held->input.where == MK_INPUT_WAITS)
                pending_route(g, held);
        }
    }
    while ((p = mk_throttle_next(g)) != NULL)
        pending_route(g, p);
}

bool mk_pending_reroute(struct mk_group *g)
{
    if (!g->pending.reroute)
        return false;
    g->pending.reroute = false;
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order)
        pending_route(g, p);
    return true;
}

void mk_pending_release(struct mk_group *g)
{
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        if (p->is_signed && p->input.where == MK_INPUT_WAITS)
            pending_route(g, p);
    }
}

/* --- adding ---------------------------------------------------------------------------------- */

static struct mk_blob *pending_encode_entry(const struct mk_execute *x)
{
    uint8_t head[64];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_blob *b;

    mk_buf_put_u8(&h, 0);
    mk_put_varint(&h, mk_logged_Execute);
    mk_buf_put(&h, x->sender.b, sizeof x->sender.b);
    mk_put_varint(&h, x->session);
    mk_put_varint(&h, x->number);
    mk_put_varint(&h, x->command.n);
    b = mk_blob_take(h.n + x->command.n);
    memcpy(b->p, h.p, h.n);
    if (x->command.n > 0)
        memcpy(b->p + h.n, x->command.p, x->command.n);
    return b;
}

/* Takes entry. */
static struct mk_pending *pending_new(struct mk_group *g, const struct mk_execute *x,
                                      struct mk_blob *entry)
{
    struct mk_pending *p = mk_alloc(sizeof *p);

    p->sender = x->sender;
    p->session = x->session;
    p->number = x->number;
    p->input.entry = entry;
    p->since_ns = mk_now(g->env);
    mk_list_init(&p->waiters);
    mk_list_init(&p->input.queue);
    mk_list_init(&p->order);
    mk_list_add_tail(&g->pending.all, &p->order);
    mk_table_add(&g->pending.table, &p->node,
                 mk_table_hash(&g->pending.table, &x->sender, x->session, x->number));
    g->pending.bytes += p->input.entry->n;
    return p;
}

/* Answers what needs no log entry: a known answer, or one that is not kept any more. A
 * follower may not know the newest answers: it says unknown only where the number
 * proves it. */
static bool pending_answered_at_once(struct mk_group *g, const struct mk_execute *x,
                                     struct mk_waiter *w)
{
    struct mk_bytes outcome;

    if (mk_state_look(g->st, &x->sender, x->session, x->number, &outcome) != MK_SESSION_REPEATED ||
        mk_group_withholds(g))
        return false;
    mk_waiter_answer(g, w, outcome);
    return true;
}

/* Each member may have one overdue write taken into a full queue, or the approval for which the
 * other commands wait. A lack of memory does not hold up the member's own, such as its votes. */
static bool pending_has_room(const struct mk_group *g, const struct mk_waiter *w,
                             struct mk_bytes command, size_t bytes)
{
    const bool is_urgent = (w != NULL && w->kind == MK_WAITER_MEMBER && w->id == OVERDUE_ID) ||
                           (g->pending.awaits_consent && mk_consent_is_approval(g, command));

    if (is_urgent)
        return g->pending.bytes + bytes <= MK_PROPOSED_MAX + (size_t)g->members.n * WRITE_MAX;
    return g->pending.bytes + bytes <= MK_PROPOSED_MAX &&
           (w == NULL || w->kind == MK_WAITER_SUBMIT ||
            mk_headroom_takes_command(g, g->pending.bytes, bytes));
}

int mk_pending_add(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                   uint64_t number, struct mk_bytes command, struct mk_waiter *w)
{
    struct mk_execute x = {*sender, session, number, command};
    struct mk_pending *p = mk_pending_find(g, sender, session, number, /* is_signed= */ false);
    bool fresh = p == NULL;

    if (command.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    if (fresh && !pending_has_room(g, w, command, command.n) && !MK_PLANTED(UNBOUNDED_QUEUE))
        return MK_EFULL;
    if (fresh && w->kind != MK_WAITER_SUBMIT && pending_answered_at_once(g, &x, w))
        return 0;
    if (fresh)
        p = pending_new(g, &x, pending_encode_entry(&x));
    w->pending = p;
    mk_list_add_tail(&p->waiters, &w->node);
    if (fresh || p->throttled.queue != NULL)
        pending_route(g, p);
    return 0;
}

static struct mk_pending *pending_new_signed(struct mk_group *g, const struct mk_execute *name,
                                             const struct mk_signed_write *write, size_t bytes)
{
    struct mk_blob *entry = mk_blob_take(2 + bytes);
    struct mk_pending *p;
    struct mk_buf pc = {0};

    mk_buf_reserve(&pc, entry->n);
    mk_buf_put_u8(&pc, 0);
    mk_encode(&pc, &mk_logged_type, &(struct mk_logged){mk_logged_Write, .u.write = *write});
    memcpy(entry->p, pc.p, entry->n);
    mk_buf_done(&pc);
    p = pending_new(g, name, entry);
    p->is_signed = true;
    p->is_barrier = write->barrier;
    for (size_t i = 0; i < write->commands.n; i++)
        p->end_ms = mk_max(p->end_ms, write->commands.v[i].end_ms);
    return p;
}

int mk_pending_add_signed(struct mk_group *g, const struct mk_signed_write *write,
                          struct mk_waiter **waiters, size_t n)
{
    size_t bytes = mk_encoded_len(&mk_signed_write_type, write);
    const struct mk_bytes only =
        write->commands.n == 1 ? write->commands.v[0].command : MK_BYTES(NULL, 0);
    struct mk_execute name = {.sender = write->sender};
    struct mk_pending *p;
    bool fresh, was_copy;

    if (bytes > WRITE_MAX)
        return MK_ELIMIT;
    mk_write_name(write, &name.session, &name.number);
    p = mk_pending_find(g, &name.sender, name.session, name.number, /* is_signed= */ true);
    fresh = p == NULL;
    if (fresh && !pending_has_room(g, n > 0 ? waiters[0] : NULL, only, bytes))
        return MK_EFULL;
    if (fresh)
        p = pending_new_signed(g, &name, write, bytes);
    was_copy = p->is_copy;
    p->is_copy = (fresh || was_copy) && n > 0 && waiters[0]->is_copy;
    for (size_t i = 0; i < n; i++) {
        waiters[i]->pending = p;
        waiters[i]->is_signed = true;
        mk_list_add_tail(&p->waiters, &waiters[i]->node);
    }
    if (fresh || p->throttled.queue != NULL || was_copy != p->is_copy)
        pending_route(g, p);
    return 0;
}

void mk_waiters_forget(struct mk_group *g, struct mk_list *owner)
{
    struct mk_list *at;

    while ((at = mk_list_pop(owner)) != NULL) {
        struct mk_waiter *w = mk_container_of(at, struct mk_waiter, owner);

        if (w->pending == NULL && !mk_list_empty(&w->node))
            mk_proving_stop(g, w);
        mk_waiter_free(w);
    }
}

/* --- time ------------------------------------------------------------------------------------ */

/* Far members, or large commands that still advance on a slow line, explain its wait. */
static bool pending_in_time(const struct mk_group *g, const struct mk_pending *p)
{
    if (mk_exec_in_time(g, p->since_ns))
        return true;
    return p->input.where != MK_INPUT_WAITS && g->pending.bytes >= MK_EXEC_LARGE &&
           mk_now(g->env) < p->since_ns + TRANSFER_MAX_NS &&
           mk_exec_in_time(g, mk_members_transfer_ns(g) + TRANSFER_GAP_NS);
}

static void pending_say_why(struct mk_group *g, struct mk_pending *p, unsigned nth,
                            const struct mk_fault *why)
{
    struct mk_fault held;

    if (p->is_signed && p->input.where == MK_INPUT_WAITS && mk_order_is(g, MK_ORDER_AVAILABLE) &&
        mk_group_may(g, MK_SERVE) && !mk_list_empty(&p->waiters) &&
        mk_signed_ready(g, p, &held) == MK_SIGNED_HOLD)
        why = &held;
    mk_list_each_of (struct mk_waiter, w, &p->waiters, node) {
        if (w->kind == MK_WAITER_CLIENT && !w->is_copy)
            mk_exec_say_fault(w->client, w->id, nth, why, pending_in_time(g, p));
    }
}

/* Called when the oldest has waited long: it is given up, told why, or sent again. */
void mk_pending_old(struct mk_group *g, const struct mk_fault *why)
{
    uint64_t now = mk_now(g->env);
    const bool lacks_consent = mk_consent_is_lacking(g, mk_group_roster(g));
    const struct mk_fault waits = lacks_consent ? (struct mk_fault){MK_CONSENT_BUSY} : *why;
    struct mk_fault busy;
    unsigned said = 0;

    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        const bool is_lost = !pending_in_time(g, p) && g->ordering->is_lost(g, &p->input);

        if (now >= p->since_ns + MK_PENDING_LIFE_MS * MK_MS && !pending_in_time(g, p))
            pending_give_up(g, p, MK_ETIMEDOUT, &waits);
        else if (p->input.where == MK_INPUT_WAITS || is_lost)
            pending_route(g, p);
    }
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        if (now < p->since_ns + MK_SAY_NS)
            break;
        pending_say_why(g, p, said++,
                        !lacks_consent && mk_throttle_why(g, p, &busy) != 0 ? &busy : &waits);
    }
    g->pending.old_ns = now + REROUTE_NS;
}

uint64_t mk_pending_deadline(const struct mk_group *g)
{
    const struct mk_pending *p;
    uint64_t at;

    if (mk_list_empty(&g->pending.all))
        return UINT64_MAX;
    p = mk_container_of(g->pending.all.next, struct mk_pending, order);
    at = p->since_ns + REROUTE_NS;
    return at > g->pending.old_ns ? at : g->pending.old_ns;
}

static void pending_give_all_up(struct mk_group *g, int err, const char *text)
{
    struct mk_fault why;

    mk_fault(&why, err, "%s", text);
    while (!mk_list_empty(&g->pending.all))
        pending_give_up(g, mk_container_of(g->pending.all.next, struct mk_pending, order), err,
                        &why);
}

void mk_pending_fail(struct mk_group *g)
{
    pending_give_all_up(g, MK_ETIMEDOUT, g->life.failure);
}

void mk_pending_routes_changed(struct mk_group *g)
{
    g->pending.reroute = true;
}

void mk_pending_init(struct mk_group *g)
{
    mk_list_init(&g->pending.all);
    mk_entropy(g->env, &g->pending.table.seed, sizeof g->pending.table.seed);
}

void mk_pending_close(struct mk_group *g)
{
    pending_give_all_up(g, MK_ECANCELED, "the member is shutting down");
    mk_throttle_close(g);
    mk_table_done(&g->pending.table);
}

/* --- for drivers ----------------------------------------------------------------------------- */

int mk_group_submit(struct mk_group *g, struct mk_submit *s, uint64_t session, uint64_t number,
                    struct mk_bytes command)
{
    struct mk_waiter *w;
    int rv;

    if (g->life.state == MK_GROUP_FAILED)
        return MK_EIO;
    w = mk_waiter_new(MK_WAITER_SUBMIT, 0, false);
    w->submit = s;
    rv = mk_state_tolerates_liars(g->st)
             ? mk_signed_submit(g, w, session, number, command)
             : mk_pending_add(g, mk_net_self(g->net), session, number, command, w);
    if (rv != 0)
        mk_waiter_free(w);
    else
        s->impl = w;
    return rv;
}
