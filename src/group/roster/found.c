/* Founding (spec/committees.md, "Founding", "Lost disks").
 *
 *   blank --(founder, --found, all linked and blank)--> draws up the Founding, stores it
 *   blank --(shown a Founding with its present id)----> stores it
 *   blank --(shown one with another id for it, or none)--> it keeps the Founding and starts
 *            with an empty log; it waits until it is given a seat (raft/voters.c)
 *
 * The member of a release may first be undecided, and found with a quorum instead (reserved.c).
 *
 * Storing: index 1 the configuration of the Raft ids, index 2 the Founding, both of
 * term 1, and the Founding as a fact, so that it can be given to a member that asks when the log's
 * beginning has gone into a snapshot. Consensus starts when that is durable; only then does the
 * founder send it. A blank member's hello counts as such a request.
 *
 * Where a minority may lie, a liar could show a member that lost its disk a Founding with its fresh
 * id, and it would sign at once. So that one waits until a quorum of the others have no other.
 *
 * Failure modes: the founder dies before it stored: nothing happened. It dies after
 * some have it: they found the group with a majority of it, and give it to the rest.
 * A member draws another id between its hello and the Founding: it has lost its disk. */
#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/roster/carry.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "state/ordering.h"

#include <internal/cleanup.h>
#include <internal/code_hooks.h>
#include <internal/levels.h>
#include <mosaik/wallet.h>
#include <stdio.h>
#include <string.h>

#define FACT_BEGINNING "beginning" /* found_put_rules(); see mk_found_part */

enum mk_found_phase mk_found_phase(const struct mk_group *g)
{
    if (g->found.known)
        return MK_FOUND_KNOWN;
    if (!g->found.named)
        return MK_FOUND_UNNAMED;
    if (g->found.undecided)
        return MK_FOUND_UNDECIDED;
    return mk_id_is_zero(&g->found.offer) ? MK_FOUND_BLANK : MK_FOUND_OFFERED;
}

static bool found_is_blank(const struct mk_group *g)
{
    return mk_found_phase(g) == MK_FOUND_BLANK || mk_found_phase(g) == MK_FOUND_OFFERED;
}

/* has_reserved_id: this disk takes its reserved seat with that step. */
static bool found_may_pass(enum mk_found_phase from, enum mk_found_phase to, bool has_reserved_id)
{
    switch (from) {
    case MK_FOUND_UNDECIDED:
        return has_reserved_id ? to == MK_FOUND_KNOWN : to == MK_FOUND_UNNAMED;
    case MK_FOUND_BLANK:
    case MK_FOUND_OFFERED:
        return !has_reserved_id && to != MK_FOUND_UNDECIDED && to != MK_FOUND_BLANK;
    case MK_FOUND_UNNAMED: /* only the store moves it on */
    case MK_FOUND_KNOWN:   /* a Founding goes only with its log (mend.c, diverged.c) */
        break;
    }
    return false;
}

static void found_assert_step(const struct mk_group *g, enum mk_found_phase to)
{
    MK_ASSERT(found_may_pass(mk_found_phase(g), to, g->found.undecided && g->found.raft_id != 0));
}

static bool found_read_raft_id(struct mk_group *g)
{
    struct mk_bytes v;
    struct mk_reader r;

    if (mk_store_get(g->disk, &v, FACT_RAFT_ID) != 0)
        return false;
    r = (struct mk_reader){v.p, v.n, false};
    g->found.raft_id = mk_read_u64le(&r);
    return !r.failed && g->found.raft_id != 0;
}

/* Only now may it be named to anyone: a member that named an id and then forgot it
 * would have lost its disk. */
static void found_raft_id_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, found.wait);

    if (status != 0)
        mk_group_fail(g, status, "the Raft id could not be stored");
    g->found.named = true;
    mk_group_wake(g);
}

/* Returns the lsn. */
static uint64_t found_put_raft_id(struct mk_group *g)
{
    struct mk_buf b = {0};
    uint64_t lsn = 0;

    mk_buf_put_u64le(&b, g->found.raft_id);
    mk_store_set(g->disk, &lsn, FACT_RAFT_ID, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return lsn;
}

/* Returns the lsn. The type of a Founding allows more operators than the store can take, and such a
 * one fails the member. */
static uint64_t found_put_founding(struct mk_group *g)
{
    return mk_fact_put(g, FACT_FOUNDING, &mk_founding_type, &g->found.founding);
}

static void found_draw_raft_id(struct mk_group *g)
{
    while (g->found.raft_id == 0) {
        mk_entropy(g->env, &g->found.raft_id, sizeof g->found.raft_id);
        if (mk_founding_can_use_simplex(g))
            g->found.raft_id = mk_seat_tagged(g->found.raft_id, MK_SEAT_SIMPLEX);
    }
    g->found.wait.cb = found_raft_id_stored;
    mk_store_wait(g->store, &g->found.wait, found_put_raft_id(g));
}

/* Copies the Founding's bytes into the group and decodes them there. */
static int found_keep_founding(struct mk_group *g, struct mk_bytes pc)
{
    const void *copy = mk_arena_copy(&g->found.mem, pc.p, pc.n);

    return mk_decode(&g->found.founding, &mk_founding_type, MK_BYTES(copy, pc.n), &g->found.mem,
                     NULL);
}

/* The caller stores it in this turn. pc is copied. */
static void found_adopt(struct mk_group *g, struct mk_bytes pc)
{
    const int rv = found_keep_founding(g, pc);

    MK_ASSERT(rv == 0);
    found_assert_step(g, MK_FOUND_KNOWN);
    g->found.known = true;
    g->found.undecided = false;
}

/* What this program knows: its protocol and the revision of each native machine, each as u32le. */
static void found_put_rules(const struct mk_group *g, struct mk_buf *out)
{
    mk_buf_put_u32le(out, mk_net_protocols(g->net).newest);
    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner)
        if (x->inner != NULL || mk_machine_code_hooks(x) == NULL)
            mk_buf_put_u32le(out, x->ops->revision);
}

/* Founding is no consent to the rules of a later program. */
static bool found_was_beginning(const struct mk_group *g)
{
    MK_AUTO_BUF(rules);
    struct mk_bytes stored;

    found_put_rules(g, &rules);
    return mk_store_get(g->disk, &stored, FACT_BEGINNING) == 0 &&
           mk_bytes_eq(stored, mk_buf_bytes(&rules));
}

void mk_found_open(struct mk_group *g)
{
    struct mk_bytes pc;

    g->found.named = found_read_raft_id(g);
    g->found.undecided = !g->found.named && mk_reserved_is_allowed(g);
    if (g->found.undecided)
        g->found.named = true;
    else if (!g->found.named)
        found_draw_raft_id(g);
    if (mk_store_get(g->disk, &pc, FACT_FOUNDING) == 0 && found_keep_founding(g, pc) == 0)
        g->found.known = true;
    g->found.is_beginning = g->found.known && found_was_beginning(g);
    mk_rejoin_open(g);
}

void mk_found_withdraw(struct mk_group *g)
{
    g->found.named = false;
}

void mk_found_forget(struct mk_group *g)
{
    g->found.named = g->found.known = g->found.undecided = g->found.is_beginning = false;
    g->found.raft_id = 0;
    g->found.offer = MK_ZERO_ID;
}

void mk_found_anew(struct mk_group *g)
{
    mk_found_forget(g);
    g->found.raft_id = g->mend.next_id;
    found_draw_raft_id(g);
}

void mk_found_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->found.wait);
    mk_arena_done(&g->found.mem);
}

/* --- storing ------------------------------------------------------------------------------ */

/* Updates the peers that still know us as blank. */
void mk_found_tell(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_bytes shown[MK_TICKETS_MAX];
        struct mk_member_message hello = {
            .tag = mk_member_message_Hello,
            .u.hello = {.deployment = g->deployment,
                        .machine = g->machine_id,
                        .raft_id = g->found.raft_id,
                        .founded = true,
                        .epoch = mk_rosters_epoch(g),
                        .tickets = {shown, mk_tickets_choose(shown, g->wallet->v, g->wallet->n,
                                                             &g->stable_id)}},
        };

        mk_member_send(g->members.v[i], &hello);
    }
    mk_group_changed(g);
    mk_group_wake(g);
}

static void found_founding_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, found.wait);
    struct mk_fault f = {{0}};

    if (status != 0 || g->ordering->open(g, MK_ORDER_FROM_BEGINNING, NULL, &f) != 0) {
        mk_group_fail(g, status, f.text[0] != 0 ? f.text : "the founding could not be stored");
        return;
    }
    g->found.named = true;
    mk_found_tell(g);
}

static void found_store_founding(struct mk_group *g, const struct mk_founding *f)
{
    MK_AUTO_BUF(pc);
    MK_AUTO_BUF(rules);

    found_put_rules(g, &rules);
    mk_encode(&pc, &mk_founding_type, f);
    found_adopt(g, mk_buf_bytes(&pc));
    g->found.is_new = true;
    g->found.is_beginning = mk_net_protocols(g->net).newest >= MK_PROTOCOL_INSISTING &&
                            mk_founding_can_use_simplex(g) == mk_founding_uses_simplex(g, f);
    if (g->found.is_beginning)
        mk_store_set(g->disk, NULL, FACT_BEGINNING, mk_buf_bytes(&rules));
    MK_GROUP_REPORT(g, MK_EVENT_FOUNDED);
    (void)g->ordering->begin(g, NULL); /* the wait below reports a failed disk */
    mk_trusted_store(g);
    g->found.wait.cb = found_founding_stored;
    mk_store_wait(g->store, &g->found.wait, found_put_founding(g));
}

void mk_found_has_begun(struct mk_group *g)
{
    g->found.is_beginning = false;
    mk_store_set(g->disk, NULL, FACT_BEGINNING, MK_BYTES(NULL, 0));
}

bool mk_group_began_log(const struct mk_group *g)
{
    return g->found.is_new;
}

/* --- reserved seats -------------------------------------------------------------------------- */

/* The id and the Founding go into one write, and no hello is sent until it is durable. So nobody
 * ever sees a blank member with a reserved id. */
void mk_found_take_reserved(struct mk_group *g, size_t position, bool is_simplex)
{
    struct mk_founding f = g->plan;
    uint64_t ids[MK_ROSTER_MAX];

    MK_ASSERT(position < f.roster.peers.n);
    for (size_t i = 0; i < f.roster.peers.n; i++)
        ids[i] =
            is_simplex ? mk_seat_tagged(mk_reserved_id(i), MK_SEAT_SIMPLEX) : mk_reserved_id(i);
    f.raft_ids = (struct mk_raft_ids){ids, f.roster.peers.n};
    for (unsigned i = 0; i < g->members.n; i++)
        if (!g->members.v[i]->up) /* it would get no second hello, and keep our id 0 */
            mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, "this member only starts");
    g->found.raft_id = ids[position];
    found_put_raft_id(g);
    found_store_founding(g, &f);
    g->found.named = false;
}

/* New conversations name the new id, and bring the Founding again if there is one. */
static void found_draw_again(struct mk_group *g)
{
    found_assert_step(g, MK_FOUND_UNNAMED);
    mk_found_forget(g);
    for (unsigned i = 0; i < g->members.n; i++)
        mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, "this member starts with an empty log");
    found_draw_raft_id(g);
}

void mk_found_decline_reserved(struct mk_group *g)
{
    MK_ASSERT(mk_found_phase(g) == MK_FOUND_UNDECIDED);
    found_draw_again(g);
}

/* --- the founder ----------------------------------------------------------------------------- */

/* Distinct, and none is 0. */
static bool found_distinct(const uint64_t *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (v[i] == 0)
            return false;
        for (size_t j = 0; j < i; j++)
            if (v[i] == v[j])
                return false;
    }
    return true;
}

/* The first peer of the roster, started with --found, linked to all, all blank. */
static bool found_is_possible(const struct mk_group *g)
{
    if (!g->options.found || !found_is_blank(g) || g->members.self != 0 ||
        g->life.state != MK_GROUP_BLANK)
        return false;
    if (g->reseat.ahead.epoch > g->reseat.roster.epoch) /* it was founded long ago */
        return false;
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self &&
            (!g->members.v[i]->up || g->members.v[i]->founded || g->members.v[i]->raft_id == 0))
            return false;
    return mk_founding_outdated_host(g) == NULL;
}

/* A liar could otherwise keep the committee on Raft, by naming an id without the tag. */
static bool found_falls_back(struct mk_group *g, const struct mk_founding *f)
{
    if (mk_founding_uses_simplex(g, f) || !mk_founding_can_use_simplex(g))
        return false;
    for (size_t i = 0; i < f->raft_ids.n; i++) {
        struct mk_member *m = mk_members_find(g, &f->roster.peers.v[i]);

        if (m != NULL && f->raft_ids.v[i] != mk_seat_tagged(f->raft_ids.v[i], MK_SEAT_SIMPLEX))
            snprintf(m->detail, sizeof m->detail,
                     "asks for Raft, on which no such committee is founded: start it with an "
                     "empty directory, or replace it");
    }
    return true;
}

/* A stored id may predate Simplex. A damaged member's is named in a recovery. */
static bool found_id_is_outdated(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_BLANK && found_is_blank(g) && !g->mend.refilling &&
           g->found.raft_id != mk_seat_tagged(g->found.raft_id, MK_SEAT_SIMPLEX) &&
           mk_founding_can_use_simplex(g);
}

static void found_committee(struct mk_group *g)
{
    struct mk_founding f = g->plan;
    uint64_t ids[MK_ROSTER_MAX];

    for (unsigned i = 0; i < g->members.n; i++)
        ids[i] = i == g->members.self ? g->found.raft_id : g->members.v[i]->raft_id;
    if (!found_distinct(ids, g->members.n))
        return;
    f.raft_ids = (struct mk_raft_ids){ids, g->members.n};
    if (!found_falls_back(g, &f))
        found_store_founding(g, &f);
}

static void found_give(struct mk_group *g, struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_Founding,
                                    .u.founding = g->found.founding};

    mk_carry_give(g, m);
    m->given = mk_member_send(m, &msg);
}

/* Does it list our present id? Where later rosters are proven the group was founded long ago, and
 * nothing that we are told begins a log of our own: it comes from the others. */
static bool found_is_seated(const struct mk_group *g, const struct mk_founding *f)
{
    if (g->reseat.ahead.epoch > g->reseat.roster.epoch)
        return false;
    for (size_t i = 0; i < f->roster.peers.n; i++)
        if (mk_peer_eq(&f->roster.peers.v[i], mk_net_self(g->net)))
            return f->raft_ids.v[i] == g->found.raft_id;
    return false;
}

/* Has a quorum of the others shown the same, or is still blank with the id that it lists? */
static bool found_offer_is_backed(struct mk_group *g)
{
    const struct mk_founding *f = &g->found.founding;
    size_t n = 0;
    bool blanks_count;

    if (mk_found_phase(g) != MK_FOUND_OFFERED || !found_is_seated(g, f))
        return false;
    blanks_count = !found_falls_back(g, f);
    for (size_t i = 0; i < f->roster.peers.n; i++) {
        const struct mk_member *m = mk_member_of_peer(g, &f->roster.peers.v[i]);

        n +=
            m != NULL && (mk_id_eq(&m->offer, &g->found.offer) ||
                          (blanks_count && m->up && !m->founded && m->raft_id == f->raft_ids.v[i]));
    }
    return n >= mk_trust_quorum(mk_seals_trust(g), &f->roster);
}

void mk_found_turn(struct mk_group *g)
{
    if (mk_carry_waits(g))
        return;
    if (found_id_is_outdated(g))
        found_draw_again(g);
    if (found_is_possible(g))
        found_committee(g);
    if (found_offer_is_backed(g))
        found_store_founding(g, &g->found.founding);
    if (!g->order.is_open)
        return;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->up && !m->founded && !m->given)
            found_give(g, m);
    }
}

/* --- the others ------------------------------------------------------------------------------ */

/* Everything but the raft_ids must equal our own files. */
bool mk_found_as_planned(const struct mk_group *g, const struct mk_founding *f)
{
    struct mk_founding bare = *f;
    struct mk_buf ours = {0}, theirs = {0};
    bool same;

    bare.raft_ids = (struct mk_raft_ids){0};
    mk_encode(&ours, &mk_founding_type, &g->plan);
    mk_encode(&theirs, &mk_founding_type, &bare);
    same = mk_bytes_eq(mk_buf_bytes(&ours), mk_buf_bytes(&theirs));
    mk_buf_done(&ours);
    mk_buf_done(&theirs);
    return same && f->raft_ids.n == f->roster.peers.n &&
           found_distinct(f->raft_ids.v, f->raft_ids.n);
}

static void found_join_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, found.wait);
    struct mk_fault f = {{0}};

    if (status != 0 || g->ordering->open(g, MK_ORDER_FROM_NOTHING, NULL, &f) != 0) {
        mk_group_fail(g, status, f.text[0] != 0 ? f.text : "the founding could not be stored");
        return;
    }
    mk_found_tell(g);
}

/* Nothing is ours in this log: it comes from the others, from its beginning. */
void mk_found_join(struct mk_group *g, const struct mk_founding *f)
{
    MK_AUTO_BUF(pc);

    mk_encode(&pc, &mk_founding_type, f);
    found_adopt(g, mk_buf_bytes(&pc));
    MK_GROUP_REPORT(g, MK_EVENT_FOUNDED);
    mk_life_move(g,
                 g->members.v[g->members.self]->in_roster ? MK_GROUP_LOST_DISK : MK_GROUP_OUTSIDE);
    mk_rejoin_begin(g);
    mk_trusted_store(g);
    mk_rejoin_announce(g);
    g->found.wait.cb = found_join_stored;
    mk_store_wait(g->store, &g->found.wait, found_put_founding(g));
    mk_group_changed(g);
}

void mk_found_inherit(struct mk_group *g, const struct mk_founding *f, uint64_t raft_id)
{
    MK_AUTO_BUF(pc);

    mk_encode(&pc, &mk_founding_type, f);
    found_adopt(g, mk_buf_bytes(&pc));
    g->found.raft_id = raft_id;
    (void)found_put_raft_id(g);
    MK_GROUP_REPORT(g, MK_EVENT_FOUNDED);
    (void)found_put_founding(g);
}

void mk_found_compare(struct mk_group *g)
{
    struct mk_buf pc = {0};

    if (mk_state_founding(g->st) == NULL)
        return;
    mk_encode(&pc, &mk_founding_type, mk_state_founding(g->st));
    if (!mk_fact_is_founding(g, mk_buf_bytes(&pc)))
        mk_group_fail(g, MK_ECONFLICT,
                      "its log has another Founding than it was shown: a member has lied; start "
                      "it with an empty directory");
    mk_buf_done(&pc);
}

static void found_keep_offer(struct mk_group *g, struct mk_member *m, const struct mk_founding *f)
{
    struct mk_buf pc = {0};

    found_assert_step(g, MK_FOUND_OFFERED);
    mk_encode(&pc, &mk_founding_type, f);
    mk_arena_done(&g->found.mem);
    MK_ASSERT(found_keep_founding(g, mk_buf_bytes(&pc)) == 0);
    g->found.offer = m->offer = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    mk_group_wake(g);
}

void mk_found_received(struct mk_group *g, struct mk_member *m, const struct mk_founding *f)
{
    if (mk_found_phase(g) == MK_FOUND_KNOWN)
        mk_founding_compare(m, f);
    if (!found_is_blank(g) || g->life.state == MK_GROUP_DAMAGED)
        return;
    m->founded = true;
    if (mk_carry_waits(g)) /* only a certificate shows that it has the old state */
        return;
    if (!mk_found_as_planned(g, f)) {
        snprintf(m->detail, sizeof m->detail,
                 "offered a founding that does not match this node's files (roster or operators "
                 "differ)");
        return;
    }
    if (!mk_founding_may_be_true(g, f))
        return;
    if (!found_is_seated(g, f))
        mk_found_join(g, f);
    else if (mk_trusted_doubts(g))
        found_keep_offer(g, m, f);
    else
        found_store_founding(g, f);
}
