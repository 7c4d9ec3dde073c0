/* What a group says about itself: numbers, members, and in words what it waits for. */
#include "group/admin/code_in_force.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/certificates/stall.h"
#include "group/core/admission.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/member/member.h"
#include "group/member/replaying.h"
#include "group/readers/serve.h"
#include "group/recovery/restored.h"
#include "group/roster/carry.h"
#include "group/roster/diverged.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"
#include "group/upkeep/undecided.h"
#include "group/upkeep/warning.h"

#include <stdio.h>
#include <string.h>

const char *mk_group_state_name(enum mk_group_state s)
{
    switch (s) {
    case MK_GROUP_BLANK:
        return "blank";
    case MK_GROUP_DAMAGED:
        return "damaged";
    case MK_GROUP_LOST_DISK:
        return "lost disk";
    case MK_GROUP_OUTSIDE:
        return "outside";
    case MK_GROUP_JOINING:
        return "joining";
    case MK_GROUP_FOLLOWING:
        return "following";
    case MK_GROUP_LEADING:
        return "leading";
    case MK_GROUP_FAILED:
        return "failed";
    }
    return "unknown";
}

/* Only the member that dials learns that the other runs another deployment, so this is a guess. */
#define STATUS_FILES_MAY_DIFFER \
    "; if all hosts run, their files may differ: compare the digests that `host start` printed"

/* Blank: whom the founder still waits for, or that there is no Founding yet. */
static void status_why_blank(const struct mk_group *g, char *out, size_t n)
{
    const struct mk_member *outdated = mk_founding_outdated_host(g);
    char peer[17];
    struct mk_carry_status carry;
    const char *advice = "";
    size_t at;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->used && !m->up && !m->refused)
            advice = STATUS_FILES_MAY_DIFFER;
    }
    if (mk_group_carry_status(g, &carry)) {
        snprintf(out, n, "%s", carry.why);
        return;
    }
    if (g->reseat.ahead.epoch > g->reseat.roster.epoch) {
        snprintf(out, n, "waits for the founding from any member of the roster of epoch %llu",
                 (unsigned long long)g->reseat.ahead.epoch);
        return;
    }
    if (outdated != NULL && (g->found.undecided || (g->options.found && g->members.self == 0))) {
        snprintf(out, n,
                 "waits for %.16s to be upgraded: %zu of the %zu members must run this version of "
                 "coalition to found a committee",
                 MK_HEX(&outdated->peer), mk_group_quorum(g), g->plan.roster.peers.n);
        return;
    }
    if (g->found.undecided) {
        mk_reserved_explain(g, out, n);
        return;
    }
    if (!g->options.found || g->members.self != 0) {
        mk_hex(peer, &g->reseat.roster.peers.v[0], 8);
        snprintf(out, n, "waits for the founding from %s (the founder) or any member%s", peer,
                 advice);
        return;
    }
    at = (size_t)snprintf(out, n, "waits for all members to link before founding:");
    for (unsigned i = 0; i < g->members.n && at + 32 < n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || (m->up && !m->founded))
            continue;
        mk_hex(peer, &m->peer, 8);
        at += (size_t)snprintf(out + at, n - at, " %s%s", peer,
                               m->refused   ? " (refused)"
                               : m->founded ? " (not blank)"
                                            : "");
    }
    if (at + strlen(advice) < n)
        snprintf(out + at, n - at, "%s", advice);
}

/* Up, with nothing to vote with. */
static bool status_is_blank(const struct mk_group *g, const struct mk_member *m)
{
    return g->order.is_open && m->i != g->members.self && m->used && m->up && m->raft_id == 0;
}

static void status_why_no_majority(const struct mk_group *g, char *out, size_t n,
                                   unsigned reachable)
{
    unsigned refused = 0, lost = 0, blank = 0, clause = UINT32_MAX;
    const char *detail = "", *other = NULL;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->used && m->estranged != 0)
            other = m->detail;
        lost += i != g->members.self && m->up && mk_order_member_is(m, MK_ORDER_LOST_DISK);
        blank += status_is_blank(g, m);
        if (i == g->members.self || !m->refused)
            continue;
        refused++;
        clause = m->clause;
        detail = m->detail;
    }
    if (refused > 0 && clause != UINT32_MAX)
        snprintf(out, n, "no majority: %u member%s refused by clause %u", refused,
                 refused == 1 ? "" : "s", clause);
    else if (refused > 0)
        snprintf(out, n, "no majority: refused by %u member%s (%.120s)", refused,
                 refused == 1 ? "" : "s", detail);
    else if (other != NULL)
        snprintf(out, n, "no majority: %.200s", other);
    else if (lost > 0)
        snprintf(out, n, "no majority: %u member%s lost the disk", lost, lost == 1 ? "" : "s");
    else if (blank > 0)
        snprintf(out, n, "no majority: %u member%s damaged or without a log", blank,
                 blank == 1 ? " is" : "s are");
    else
        snprintf(out, n, "no majority: %u of %u members linked", reachable,
                 (unsigned)g->reseat.roster.peers.n);
}

/* A member that was added later is outside of the rosters at the start of the log. Until it has
 * applied its own, it must not be shown as `outside`, which tells operators that it may be wiped.
 */
static bool status_is_before_own_roster(const struct mk_group *g)
{
    if (g->life.state != MK_GROUP_OUTSIDE)
        return false;
    if (mk_rosters_epoch(g) > g->reseat.roster.epoch)
        return mk_roster_has(mk_rosters_newest(g), mk_net_self(g->net));
    return !mk_order_is(g, MK_ORDER_AVAILABLE) && mk_order_is(g, MK_ORDER_HAS_LOG) &&
           mk_state_index(g->st) < mk_order_index(g, MK_ORDER_COMMITTED);
}

/* Such a member, with neither a log nor a leader that would send one. */
static bool status_is_wiped_newcomer(const struct mk_group *g)
{
    return status_is_before_own_roster(g) && !mk_order_is(g, MK_ORDER_AVAILABLE) &&
           !mk_order_is(g, MK_ORDER_HAS_LOG);
}

/* Nobody gives it the Founding, so it would otherwise seem to wait for ever. */
static bool status_is_blank_outside(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_BLANK && mk_diverged_is_outside(g);
}

static enum mk_why status_why_failed(const struct mk_group *g)
{
    if (mk_code_in_force_has_stopped(g))
        return MK_WHY_LACKS_CODE;
    return g->life.cause == MK_CAUSE_LATER_REVISION ? MK_WHY_UNKNOWN_REVISION
           : g->life.cause == MK_CAUSE_NO_ROOM      ? MK_WHY_DISK_FULL
                                                    : MK_WHY_OTHER;
}

static enum mk_why status_why_not(const struct mk_group *g, char out[256])
{
    unsigned reachable = 1;

    out[0] = 0;
    if (g->life.state == MK_GROUP_FAILED) {
        snprintf(out, 256, "failed: %s", g->life.failure);
        return status_why_failed(g);
    }
    if (mk_group_has_withdrawn(g, out))
        return MK_WHY_OTHER;
    if (g->life.state == MK_GROUP_DAMAGED) {
        snprintf(out, 256, "damaged: %s; it waits for a majority of the others", g->notices.damage);
        return MK_WHY_OTHER;
    }
    if (g->restored.listens) {
        mk_restored_why(out);
        return MK_WHY_RESTORED;
    }
    if (g->life.state == MK_GROUP_LOST_DISK) {
        snprintf(out, 256,
                 "this member has lost its disk: the group has another %s for it; it waits for "
                 "replacement",
                 mk_order_is(g, MK_ORDER_LEADERLESS) ? "disk id" : "Raft id");
        return MK_WHY_OTHER;
    }
    if (g->snap_fetch.lacks_revision &&
        (g->life.state == MK_GROUP_OUTSIDE || g->life.state == MK_GROUP_JOINING ||
         g->life.state == MK_GROUP_BLANK)) {
        snprintf(out, 256,
                 "this member cannot catch up, because it got a snapshot of a later revision than "
                 "it knows; restart it with the program that the others run");
        return MK_WHY_OTHER;
    }
    if (g->life.state == MK_GROUP_OUTSIDE &&
        mk_roster_has(mk_rosters_newest(g), mk_net_self(g->net))) {
        snprintf(out, 256, "this member is on the roster of epoch %llu, and waits for %s",
                 (unsigned long long)mk_rosters_epoch(g),
                 mk_order_is(g, MK_ORDER_LEADERLESS) ? "the log" : "a leader");
        return MK_WHY_OTHER;
    }
    if (g->life.state == MK_GROUP_OUTSIDE && mk_standby_names(g, mk_net_self(g->net))) {
        snprintf(out, 256, "this member keeps a copy of the log, and has no vote");
        return MK_WHY_OTHER;
    }
    if ((g->life.state == MK_GROUP_OUTSIDE && !status_is_before_own_roster(g)) ||
        status_is_blank_outside(g)) {
        snprintf(out, 256, "this member is not on the roster of epoch %llu; it has no vote",
                 (unsigned long long)mk_rosters_epoch(g));
        return MK_WHY_NOT_ON_ROSTER;
    }
    if (g->life.state == MK_GROUP_JOINING && g->rejoin.sign_wait &&
        mk_state_tolerates_liars(g->st)) {
        snprintf(out, 256,
                 "this member is catching up; it signs nothing until a quorum of the others have "
                 "sealed its seat");
        return MK_WHY_OTHER;
    }
    if (g->life.state == MK_GROUP_JOINING || g->life.state == MK_GROUP_OUTSIDE) {
        snprintf(out, 256, "this member is catching up; it has no vote yet");
        return MK_WHY_OTHER;
    }
    if (g->life.state == MK_GROUP_BLANK) {
        status_why_blank(g, out, 256);
        return MK_WHY_OTHER;
    }
    if (mk_undecided_why(g, out, /* only_blocking= */ false))
        return MK_WHY_OTHER;
    for (unsigned i = 0; i < g->members.n; i++)
        reachable += g->members.v[i]->in_roster && i != g->members.self &&
                     mk_member_is_heard(g->members.v[i]) &&
                     !mk_order_member_is(g->members.v[i], MK_ORDER_LOST_DISK) &&
                     !status_is_blank(g, g->members.v[i]);
    if (reachable < mk_roster_majority(&g->reseat.roster)) {
        status_why_no_majority(g, out, 256, reachable);
        return MK_WHY_NO_MAJORITY;
    }
    if (!mk_order_is(g, MK_ORDER_AVAILABLE) && mk_order_is(g, MK_ORDER_LEADERLESS)) {
        snprintf(out, 256, MK_FORMAT_BELOW_QUORUM, reachable, (unsigned)mk_group_quorum(g));
        return MK_WHY_BELOW_QUORUM;
    }
    if (!mk_order_is(g, MK_ORDER_AVAILABLE))
        snprintf(out, 256, "an election is under way%s",
                 reachable < g->reseat.roster.peers.n
                     ? ", or the leader is not linked to this member"
                     : "");
    else if (mk_seals_stalled(g))
        snprintf(out, 256,
                 "no quorum seals the log, so writes wait: start the members that are down, or "
                 "remove the one that is at fault");
    else if (mk_group_is(g, MK_RESTRAINT_BEGINNING))
        snprintf(out, 256, MK_BEGINNING);
    else if (!mk_results_block(g, out) && !mk_group_may(g, MK_SERVE) &&
             !mk_admission_explain_unapproved(g, out))
        snprintf(out, 256, MK_MIGRATING "%s",
                 mk_order_is(g, MK_ORDER_TAKES_DUE) ? "" : "; if this lasts, upgrade the leader");
    return MK_WHY_OTHER;
}

/* What stands still may stand still for that. */
enum mk_why mk_group_why(const struct mk_group *g, char out[256])
{
    const enum mk_why cause = status_why_not(g, out);
    size_t n = strlen(out);

    if (g->ended.missing != 0 &&
        (g->life.state == MK_GROUP_FOLLOWING || g->life.state == MK_GROUP_LEADING)) {
        snprintf(out + n, 256 - n, "%sits epoch has ended, and it waits for the log of epoch %llu",
                 n > 0 ? "; " : "", (unsigned long long)mk_rosters_epoch(g));
        n = strlen(out);
    }
    if (n > 0 && g->lineage.disowned[0] != 0 && g->life.state != MK_GROUP_FAILED)
        snprintf(out + n, 256 - n, "; %s", g->lineage.disowned);
    return n > 0 ? cause : MK_WHY_NONE;
}

static unsigned status_count_refused(const struct mk_group *g)
{
    unsigned n = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        n += i != g->members.self && g->members.v[i]->refused;
    return n;
}

void mk_group_glance(const struct mk_group *g, struct mk_group_status *ret)
{
    memset(ret, 0, sizeof *ret);
    ret->state = status_is_before_own_roster(g) ? MK_GROUP_JOINING : g->life.state;
    if (status_is_blank_outside(g))
        ret->state = MK_GROUP_OUTSIDE;
    ret->epoch = g->reseat.roster.epoch;
    ret->generation = mk_removal_generation(g);
    ret->removable =
        g->life.state == MK_GROUP_FAILED && g->removals.possible && !mk_life_has_given_up(g);
    ret->is_migrating = mk_group_is(g, MK_RESTRAINT_MIGRATING) && !g->found.is_beginning;
    ret->applied = mk_state_index(g->st);
    ret->time_ms = mk_state_time_ms(g->st);
    ret->damages = g->notices.n_damages;
    ret->mended = g->mend.n_mended;
    if (g->notices.damage[0] != 0)
        snprintf(ret->damage, sizeof ret->damage, "%s", g->notices.damage);
    if (g->life.state == MK_GROUP_FAILED)
        snprintf(ret->why, sizeof ret->why, "failed: %s", g->life.failure);
    else if (g->restored.listens)
        mk_restored_why(ret->why);
    g->ordering->describe(g, ret);
}

void mk_group_status(const struct mk_group *g, struct mk_group_status *ret)
{
    mk_group_glance(g, ret);
    /* Not in the glance, which is logged: a healthy newcomer can look like this for a moment. */
    if (status_is_wiped_newcomer(g))
        ret->state = MK_GROUP_LOST_DISK;
    for (unsigned i = 0; i < g->members.n; i++)
        ret->links += i != g->members.self && mk_member_is_heard(g->members.v[i]);
    ret->refused = status_count_refused(g);
    for (unsigned i = 0; i < mk_state_surfaces(g->st)->n; i++)
        mk_heads_assemble((struct mk_group *)g, i);
    ret->certified_ms = g->heads.certified_ms;
    ret->certificates = g->heads.n_certificates;
    ret->signatures = g->heads.n_signed;
    ret->executed = g->apply.n_executed;
    ret->answered = g->pending.n_answered;
    for (unsigned i = 0; i < mk_state_surfaces(g->st)->n; i++)
        ret->commits += mk_state_surfaces(g->st)->v[i].index;
    ret->readers = mk_serve_readers(g->serve);
    ret->clients = g->exec.n_clients;
    ret->why_cause = mk_group_why(g, ret->why);
}

const char *mk_conduct_name(enum mk_conduct c)
{
    switch (c) {
    case MK_CONDUCT_FINE:
        return "fine";
    case MK_CONDUCT_SLOW:
        return "slow";
    case MK_CONDUCT_SILENT:
        return "silent";
    case MK_CONDUCT_UNSIGNING:
        return "not_signing";
    case MK_CONDUCT_FLOODING:
        return "floods";
    }
    return "unknown";
}

void mk_group_health(struct mk_group *g, struct mk_group_health *ret)
{
    const struct mk_peers *peers = &g->reseat.roster.peers;
    struct mk_stall stall = {0};

    ret->is_stalled = mk_group_stall(g, &stall);
    ret->waited_ms = stall.waited_ms;
    ret->is_probing = g->probe.phase != MK_PROBE_IDLE;
    ret->n = peers->n;
    for (size_t i = 0; i < peers->n; i++)
        ret->members[i] = mk_stall_judge(g, &peers->v[i]);
}

void mk_group_serve_stats(const struct mk_group *g, struct mk_serve_stats *ret)
{
    mk_serve_stats(g->serve, ret);
}

uint16_t mk_group_newest(const struct mk_group *g, unsigned i)
{
    const struct mk_member *m = mk_member_at(g, i);

    if (m == NULL)
        return 0;
    return m->i == g->members.self ? mk_net_protocols(g->net).newest : m->newest;
}

bool mk_group_estranged(const struct mk_group *g, unsigned i, char ret[MK_REASON_MAX])
{
    const struct mk_member *m = mk_member_at(g, i);

    if (m == NULL || m->estranged == 0)
        return false;
    snprintf(ret, MK_REASON_MAX, "%s", m->detail);
    return true;
}

unsigned mk_group_has_estranged(const struct mk_group *g)
{
    unsigned close = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used && g->members.v[i]->estranged != 0)
            close = g->members.v[i]->estranged;
    return close;
}

bool mk_group_member(const struct mk_group *g, unsigned i, struct mk_peer *ret_peer,
                     bool *ret_linked, uint64_t *ret_match, char ret_detail[MK_REASON_MAX])
{
    const struct mk_member *m = mk_member_at(g, i);

    if (m == NULL)
        return false;
    *ret_peer = m->peer;
    *ret_linked = m->i == g->members.self || mk_member_is_heard(m);
    *ret_match = g->ordering->stored_by(m);
    snprintf(ret_detail, MK_REASON_MAX, "%s",
             m->up && !mk_member_is_heard(m)                      ? "it does not answer pings"
             : m->up && mk_order_member_is(m, MK_ORDER_LOST_DISK) ? "lost its disk"
                                                                  : m->detail);
    return true;
}

bool mk_group_is_refused(const struct mk_group *g, unsigned i)
{
    const struct mk_member *m = mk_member_at(g, i);

    return m != NULL && m->refused;
}

const char *mk_group_place(const struct mk_group *g, unsigned i)
{
    const struct mk_member *m = mk_member_at(g, i);

    return m != NULL ? g->ordering->standing(m).place : "none";
}

bool mk_group_link_news(struct mk_group *g, struct mk_group_link *ret)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->up == m->told_up)
            continue;
        m->told_up = m->up;
        *ret = (struct mk_group_link){m->peer, m->up, m->used ? m->detail : "it left the roster"};
        return true;
    }
    return false;
}

const struct mk_surfaces *mk_group_surfaces(const struct mk_group *g)
{
    return mk_state_surfaces(g->st);
}

struct mk_id mk_group_state_hash(struct mk_group *g)
{
    return mk_state_hash(g->st);
}

void mk_group_snap_stats(const struct mk_group *g, struct mk_group_snap_stats *ret)
{
    *ret = (struct mk_group_snap_stats){
        .taken = g->snap_take.n_taken,
        .installed = g->snap_install.n_done,
        .given_bytes = g->snap_give.bytes,
        .fetched_bytes = g->snap_fetch.bytes,
        .kept_bytes = g->snap_fetch.kept_bytes,
    };
}

const struct mk_gate *mk_group_gate(const struct mk_group *g)
{
    return &g->gate;
}

bool mk_group_is_replaying(struct mk_group *g)
{
    struct mk_group_status status;

    mk_group_status(g, &status);
    return status.applied < mk_min(g->heads.caught_up, status.last);
}
