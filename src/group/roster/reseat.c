/* reseat.c - what a member knows of rosters and seats, and what it tells the others of that.
 * raft/voters.c brings the votes in line with it.
 *
 * A member that is behind, or blank, is given the chain of epochs by any peer that it links with:
 * it checks it as a reader does, and then links with peers that its own log does not know yet.
 * Where nobody is left whom it knows, lineage.c does the same among strangers.
 *
 * What a member knows of rosters is a fact of its store before it says that it applied it:
 * after a crash of all it must know whom to link with before it knows what is committed. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/requests/exec.h"
#include "group/roster/ended.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/snapshots/snapshots.h"

#include <string.h>

#define FACT_PEERS "peers" /* 32 bytes each: peers with slots, leaving ones too */

/* --- what is known, durably ------------------------------------------------------------- */

void mk_reseat_init(struct mk_group *g)
{
    g->reseat.roster = g->plan.roster;
}

/* Those of a roster that was applied before the crash get slots: links come first. */
void mk_reseat_open(struct mk_group *g)
{
    struct mk_bytes pc;
    struct mk_reader r;

    if (mk_store_get(g->disk, &pc, FACT_PEERS) == 0) {
        r = (struct mk_reader){pc.p, pc.n, false};
        while (r.n >= sizeof(struct mk_peer)) {
            struct mk_peer peer;
            struct mk_member *m;

            memcpy(peer.b, mk_read_bytes(&r, sizeof peer.b).p, sizeof peer.b);
            m = mk_members_slot(g, &peer);
            if (m != NULL)
                m->remembered = true;
        }
    }
    if (mk_store_get(g->disk, &pc, FACT_ROSTER) != 0)
        return;
    pc.p = mk_arena_copy(&g->reseat.ahead_mem, pc.p, pc.n);
    if (mk_decode(&g->reseat.ahead, &mk_roster_type, pc, &g->reseat.ahead_mem, NULL) != 0)
        memset(&g->reseat.ahead, 0, sizeof g->reseat.ahead);
    mk_members_roster(g);
}

static void reseat_store_roster(struct mk_group *g, const struct mk_roster *r, uint64_t *ret_lsn)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_roster_type, r);
    mk_store_set(g->disk, ret_lsn, FACT_ROSTER, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

static void reseat_store_peers(struct mk_group *g)
{
    struct mk_buf b = {0};

    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used)
            mk_buf_put(&b, g->members.v[i]->peer.b, sizeof g->members.v[i]->peer.b);
    mk_store_set(g->disk, NULL, FACT_PEERS, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

static const struct mk_roster_change *reseat_change(const struct mk_group *g, uint64_t epoch)
{
    const struct mk_roster_change *applied = mk_state_change(g->st, epoch);

    if (applied == NULL)
        applied = mk_switched_change(g, epoch);
    return applied != NULL ? applied : mk_ended_change(g, epoch);
}

/* What a member that is behind does not know. */
static void reseat_give_chain(struct mk_group *g, struct mk_member *m)
{
    const struct mk_roster_change *c;

    for (uint64_t e = m->epoch + 1; (c = reseat_change(g, e)) != NULL; e++) {
        struct mk_member_message msg = {.tag = mk_member_message_Changed, .u.changed = *c};

        if (!mk_member_send(m, &msg))
            return;
        m->epoch = e;
    }
}

void mk_reseat_certified(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && g->members.v[i]->up)
            reseat_give_chain(g, g->members.v[i]);
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
}

int mk_reseat_learn(struct mk_group *g, const struct mk_roster_change *c, struct mk_fault *reterr)
{
    struct mk_buf pc = {0};
    const void *copy;
    struct mk_trust trust = *mk_trusted_at(g, mk_rosters_epoch(g));
    int rv = mk_trust_check_change(&trust, c, mk_rosters_newest(g), reterr);

    if (rv != 0)
        return rv;
    if (c->roster.epoch - g->plan.roster.epoch >= MK_READER_EPOCHS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u epochs", MK_READER_EPOCHS_MAX);
    mk_ended_learn(g, mk_rosters_newest(g), c);
    MK_ORDER_NOTIFY(g, MK_ORDER_EPOCH, .change = c);
    mk_snap_judge_learn(g, mk_rosters_newest(g), c);
    mk_switched_learn(g, mk_rosters_newest(g), c);
    mk_trusted_learn(g, c);
    mk_encode(&pc, &mk_roster_type, &c->roster);
    mk_arena_done(&g->reseat.ahead_mem); /* of the one before */
    copy = mk_arena_copy(&g->reseat.ahead_mem, pc.p, pc.n);
    rv = mk_decode(&g->reseat.ahead, &mk_roster_type, MK_BYTES(copy, pc.n), &g->reseat.ahead_mem,
                   NULL);
    MK_ASSERT(rv == 0);
    mk_buf_done(&pc);
    reseat_store_roster(g, &g->reseat.ahead, NULL);
    mk_course_epoch(g, MK_COURSE_SHOWN, g->reseat.ahead.epoch);
    mk_members_roster(g);
    mk_admission_roster_changed(g);
    mk_reseat_certified(g);
    mk_group_changed(g);
    return 0;
}

void mk_reseat_reset(struct mk_group *g, const struct mk_roster *r)
{
    reseat_store_roster(g, r, NULL);
    mk_store_set(g->disk, NULL, FACT_PEERS, MK_BYTES(NULL, 0));
}

void mk_reseat_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->reseat.notable_wait);
    mk_arena_done(&g->reseat.ahead_mem);
}

static void reseat_say_to(struct mk_group *g, struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_Applied,
                                    .u.applied = {g->reseat.said}};

    if (m != NULL)
        mk_member_send(m, &msg);
    else
        mk_member_send_all(g, &msg);
}

static void reseat_say(struct mk_group *g)
{
    g->reseat.said = g->reseat.notable;
    reseat_say_to(g, NULL);
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
}

static void reseat_notable_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, reseat.notable_wait);

    g->reseat.notable_waiting = false;
    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    else
        reseat_say(g);
}

void mk_reseat_say(struct mk_group *g)
{
    g->reseat.notable = mk_state_index(g->st);
    if (!g->reseat.notable_waiting)
        reseat_say(g);
}

void mk_reseat_applied(struct mk_group *g)
{
    uint64_t lsn = 0;

    g->reseat.roster = *mk_state_roster(g->st);
    mk_trusted_store(g);
    mk_members_roster(g);
    mk_admission_roster_changed(g);
    reseat_store_peers(g);
    g->reseat.notable = mk_state_index(g->st);
    mk_reseat_certified(g);
    if (g->reseat.roster.epoch <
        g->reseat.ahead.epoch) { /* what is stored is newer: it will be applied again */
        mk_reseat_say(g);
        return;
    }
    reseat_store_roster(g, &g->reseat.roster, &lsn);
    if (g->reseat.notable_waiting)
        mk_store_wait_cancel(&g->reseat.notable_wait);
    g->reseat.notable_waiting = true; /* for the peers, too: one log */
    g->reseat.notable_wait.cb = reseat_notable_durable;
    mk_store_wait(g->store, &g->reseat.notable_wait, lsn);
    mk_group_changed(g);
}

void mk_reseat_greet(struct mk_group *g, struct mk_member *m)
{
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
    if (g->order.is_open)
        reseat_say_to(g, m);
    reseat_give_chain(g, m);
}

void mk_reseat_received(struct mk_group *g, struct mk_member *m, uint64_t index)
{
    if (index > m->applied)
        m->applied = index;
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
}
