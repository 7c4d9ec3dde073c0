/* warning.c - what an operator must put right although the member goes on working: a key that two
 * processes use (net/instances.c), clocks that disagree, elections that lead nowhere, and a member
 * that is not believed. */
#include "group/upkeep/warning.h"

#include "group/admin/code_in_force.h"
#include "group/certificates/results.h"
#include "group/certificates/stall.h"
#include "group/core/admission.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/upkeep/undecided.h"
#include "state/retirement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define REPEAT_NS (600 * MK_S)
#define MS_PER_S 1000u

enum warning_kind {
    WARNING_NONE,
    WARNING_KEY,
    WARNING_FULL,
    WARNING_ROOM,
    WARNING_DIVERGED,
    WARNING_REMOVAL,
    WARNING_UNLISTED,
    WARNING_DISK,
    WARNING_DOUBT,
    WARNING_STEP,
    WARNING_AHEAD,
    WARNING_TERMS,
    WARNING_OUTVOTED,
    WARNING_SPLIT
};

#define HANGS_NS (2 * MK_S)

void mk_warning_note_busy(struct mk_group *g)
{
    const uint64_t clock = mk_clock(g->env);

    if (clock >= mk_now(g->env) + HANGS_NS / 2)
        g->warning.busy_ns = clock;
}

static bool warning_disk_hangs(const struct mk_group *g, char out[MK_REASON_MAX])
{
    uint64_t since = mk_store_writing_ns(g->store), now = mk_now(g->env);

    if (since == 0 || now < mk_max(since, g->warning.busy_ns) + HANGS_NS)
        return false;
    (void)snprintf(out, MK_REASON_MAX,
                   "the disk of member %.16s has not finished a write for %llu s: check that disk",
                   MK_HEX(mk_net_self(g->net)), (unsigned long long)((now - since) / MK_S));
    return true;
}

/* The others see only that it does not sign, and blame it or their leader. */
static bool warning_removal(const struct mk_group *g, char out[MK_REASON_MAX])
{
    const struct mk_roster *roster = mk_removals_roster(g);

    if (g->life.state == MK_GROUP_FAILED || !mk_removal_has_ended(g, roster->epoch))
        return false;
    (void)snprintf(
        out, MK_REASON_MAX,
        "this member has agreed to a forced removal, and signs nothing until that is "
        "finished: if this lasts, %zu owners run `coalition committee NODE --force --key "
        "NODE/node.key` together, with the same --remove and --add as before",
        mk_trust_quorum(mk_trusted_at(g, roster->epoch), roster));
    return true;
}

static bool warning_step(const struct mk_group *g, uint64_t wall, char out[MK_REASON_MAX])
{
    struct mk_slewed copy = g->time.clock; /* reading changes it */
    uint64_t ours = mk_slewed_now_ms(&copy, g->env), gap = ours > wall ? ours - wall : wall - ours;

    /* Ours is of the turn's beginning, and the process may have been stopped since. */
    if (gap <= MK_FUTURE_MS + (mk_clock(g->env) - mk_now(g->env)) / MK_MS)
        return false;
    snprintf(out, MK_REASON_MAX,
             "this host's clock was set %s by %" PRIu64 " s, and the member has not followed yet; "
             "if the clock is right now and `status` keeps showing this, restart the node",
             ours > wall ? "back" : "forward", gap / MS_PER_S);
    return true;
}

/* A reading in the past may only be old, so just those in the future prove a wrong clock. */
static bool warning_ahead(const struct mk_group *g, uint64_t wall, char out[MK_REASON_MAX])
{
    const struct mk_peers *peers = &g->reseat.roster.peers;
    uint64_t ms = mk_state_time_ms(g->st);

    if (ms > wall + MK_FUTURE_MS) {
        snprintf(out, MK_REASON_MAX,
                 "the committee's time is %" PRIu64
                 " s ahead of this host's clock: check the clocks of all "
                 "members; if this one is right, readers that set a maximum age fail until "
                 "the gap has closed",
                 (ms - wall) / MS_PER_S);
        return true;
    }
    for (size_t i = 0; i < peers->n; i++) {
        ms = mk_state_last_ms(g->st, &peers->v[i]);
        if (ms <= wall + MK_FUTURE_MS)
            continue;
        snprintf(out, MK_REASON_MAX,
                 "member %.16s has proposed a time %" PRIu64 " s ahead of this host's clock: "
                 "if its clock is still wrong, set it and restart that node",
                 MK_HEX(&peers->v[i]), (ms - wall) / MS_PER_S);
        return true;
    }
    return false;
}

static bool warning_dissent(const struct mk_group *g, bool outvoted, char out[MK_REASON_MAX])
{
    uint64_t age_ms;
    const char *text = mk_group_dissent(g, outvoted, &age_ms);

    if (text == NULL || age_ms >= REPEAT_NS / MK_MS)
        return false;
    (void)snprintf(
        out, MK_REASON_MAX,
        "%s: compare the owners' programs, and keep queries from reading clocks or files", text);
    return true;
}

static enum warning_kind warning_find(const struct mk_group *g, char out[MK_REASON_MAX])
{
    uint64_t wall = mk_wall_ms(g->env);

    if (mk_now(g->env) < g->notices.key_until_ns) {
        snprintf(out, MK_REASON_MAX, "%s", g->notices.key);
        return WARNING_KEY;
    }
    if (mk_full_disk_explain(g, out))
        return WARNING_FULL;
    if (mk_headroom_explain(g, out))
        return WARNING_ROOM;
    if (mk_now(g->env) < g->diverged.warning_until_ns) {
        snprintf(out, MK_REASON_MAX, "%s", g->diverged.warning);
        return WARNING_DIVERGED;
    }
    if (warning_removal(g, out))
        return WARNING_REMOVAL;
    if (mk_admission_explain_unapproved(g, out))
        return WARNING_UNLISTED;
    if (warning_disk_hangs(g, out) || g->ordering->warn(g, /* of_disk= */ true, out))
        return WARNING_DISK;
    if (mk_now(g->env) < g->notices.doubt_until_ns) {
        snprintf(out, MK_REASON_MAX, "%s", g->notices.doubt);
        return WARNING_DOUBT;
    }
    if (g->ordering->warn(g, /* of_disk= */ false, out))
        return WARNING_TERMS;
    if (warning_step(g, wall, out))
        return WARNING_STEP;
    if (warning_ahead(g, wall, out))
        return WARNING_AHEAD;
    /* The rest comes last, since any reader can cause it. */
    if (warning_dissent(g, /* outvoted= */ true, out))
        return WARNING_OUTVOTED;
    return warning_dissent(g, /* outvoted= */ false, out) ? WARNING_SPLIT : WARNING_NONE;
}

/* Of the members that are linked, the one whose logged reading is lowest. */
static const struct mk_peer *warning_slowest(const struct mk_group *g, unsigned *ret_linked)
{
    const struct mk_peer *slowest = mk_net_self(g->net);

    *ret_linked = 1;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !m->in_roster || !m->up)
            continue;
        ++*ret_linked;
        if (mk_state_last_ms(g->st, &m->peer) < mk_state_last_ms(g->st, slowest))
            slowest = &m->peer;
    }
    return slowest;
}

enum mk_why mk_group_writes_refused(struct mk_group *g, char ret[MK_REASON_MAX])
{
    const unsigned quorum =
        (unsigned)mk_trust_quorum(mk_state_trust(g->st), mk_state_roster(g->st));
    unsigned linked;
    const struct mk_peer *slowest = warning_slowest(g, &linked);

    if (mk_code_in_force_has_stopped(g))
        return MK_WHY_NONE;
    if (mk_undecided_why(g, ret, /* only_blocking= */ true) || mk_results_block(g, ret))
        return MK_WHY_OTHER;
    if (!mk_state_tolerates_liars(g->st) || mk_state_retired(g->st) ||
        !mk_order_is(g, MK_ORDER_AVAILABLE))
        return MK_WHY_NONE;
    if (mk_order_is_hub(g) && linked < quorum) {
        snprintf(ret, MK_REASON_MAX, MK_FORMAT_BELOW_QUORUM, linked, quorum);
        return MK_WHY_BELOW_QUORUM;
    }
    if (mk_time_blocks_writes(g))
        snprintf(ret, MK_REASON_MAX,
                 "the committee's time is %" PRIu64 " s behind: set the clock of member %.16s, and "
                 "start any member that is down",
                 mk_sub_sat(mk_time_own_ms(g), mk_state_time_ms(g->st)) / MS_PER_S,
                 MK_HEX(slowest));
    else
        return MK_WHY_NONE;
    return MK_WHY_OTHER;
}

bool mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX])
{
    struct mk_buf cause = {0};
    struct mk_stall stall;

    if (mk_group_writes_refused(g, ret) != MK_WHY_NONE)
        return true;
    if (!mk_group_stall(g, &stall))
        return false;
    mk_stall_put_cause(&cause, &stall);
    snprintf(ret, MK_REASON_MAX, "%s", mk_buf_text(&cause));
    mk_buf_done(&cause);
    return true;
}

bool mk_group_warning(const struct mk_group *g, char ret[MK_REASON_MAX])
{
    return warning_find(g, ret) != WARNING_NONE;
}

enum mk_why mk_group_warning_cause(const struct mk_group *g)
{
    char text[MK_REASON_MAX];
    const enum warning_kind kind = warning_find(g, text);

    return kind == WARNING_NONE                                ? MK_WHY_NONE
           : kind == WARNING_OUTVOTED || kind == WARNING_SPLIT ? MK_WHY_DISSENT
                                                               : MK_WHY_OTHER;
}

const char *mk_group_warning_news(struct mk_group *g, char ret[MK_REASON_MAX])
{
    enum warning_kind kind = warning_find(g, ret);

    if (g->warning.told == WARNING_FULL && mk_full_disk_room(g) == MK_DISK_HAS_ROOM) {
        g->warning.told = WARNING_NONE;
        snprintf(ret, MK_REASON_MAX, "the disk has room again");
        return "disk";
    }
    if (g->warning.told == WARNING_ROOM && kind == WARNING_NONE) {
        g->warning.told = WARNING_NONE;
        snprintf(ret, MK_REASON_MAX, "the member has room for the data again");
        return "room";
    }
    if (kind == WARNING_NONE ||
        (kind == g->warning.told && mk_now(g->env) < g->warning.told_ns + REPEAT_NS))
        return NULL;
    g->warning.told = kind;
    g->warning.told_ns = mk_now(g->env);
    return kind == WARNING_KEY        ? "key"
           : kind == WARNING_DIVERGED ? "diverged"
           : kind == WARNING_FULL     ? "disk"
           : kind == WARNING_ROOM     ? "room"
           : kind == WARNING_REMOVAL  ? "member"
           : kind == WARNING_UNLISTED ? "member"
           : kind == WARNING_DISK     ? "disk"
           : kind == WARNING_DOUBT    ? "member"
           : kind == WARNING_OUTVOTED ? "answers"
           : kind == WARNING_SPLIT    ? "answers"
           : kind == WARNING_TERMS    ? "elections"
                                      : "clock";
}
