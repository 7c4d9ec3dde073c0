/* group.c - opening and closing a member, and connecting it to net, store, witness and readers. */
#include "group/admin/described.h"
#include "group/certificates/certificates.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/certificates/signers.h"
#include "group/core/admission.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/files/files.h"
#include "group/member/member.h"
#include "group/raft/raft.h"
#include "group/readers/serve.h"
#include "group/recovery/mend.h"
#include "group/recovery/restored.h"
#include "group/replication/replication.h"
#include "group/requests/exec.h"
#include "group/requests/limits.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/requests/proving.h"
#include "group/roster/carry.h"
#include "group/roster/diverged.h"
#include "group/roster/ended.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/signed.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "group/transport/hub.h"
#include "group/transport/transport.h"
#include "group/upkeep/capacity.h"
#include "group/upkeep/comeback.h"
#include "group/upkeep/headroom.h"
#include "group/upkeep/purge.h"
#include "group/upkeep/warning.h"
#include "state/access.h"
#include "state/retirement.h"
#include "state/slices.h"
#include "tickets/copy.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define SNAPSHOT_ENTRIES 65536u
#define TRAILING_ENTRIES 8192u
#define QUIET_MS 1000u
/* A script that starts hosts or changes the roster should see the epoch that it expects. */
#define GROUP_SWITCH_MS 10000u

/* --- what the server of readers asks ---------------------------------------------------- */

static struct mk_surfaces *group_host_surfaces(struct mk_serve_host *h)
{
    struct mk_group *g = mk_container_of(h, struct mk_group, serve_host);

    return !g->order.is_open || mk_state_index(g->st) == 0 ? NULL : mk_state_surfaces(g->st);
}

static void group_host_judge(struct mk_serve_host *h, struct mk_verdict *ret,
                             const struct mk_bearer *bearer)
{
    struct mk_group *g = mk_container_of(h, struct mk_group, serve_host);

    mk_group_judge(g, ret, bearer, MK_SCOPE_READ);
}

static bool group_host_lingers(struct mk_serve_host *h)
{
    bool over;

    mk_group_marker(mk_container_of(h, struct mk_group, serve_host), &over);
    return !over;
}

static uint64_t group_host_epoch(struct mk_serve_host *h)
{
    return mk_container_of(h, struct mk_group, serve_host)->reseat.roster.epoch;
}

static const struct mk_roster_change *group_host_change(struct mk_serve_host *h, uint64_t epoch)
{
    return mk_state_change(mk_container_of(h, struct mk_group, serve_host)->st, epoch);
}

static void group_host_interest(struct mk_serve_host *h, unsigned surface, int more)
{
    struct mk_group *g = mk_container_of(h, struct mk_group, serve_host);

    mk_time_readers(g, more);
    mk_heads_interest(g, surface, more);
}

static const struct mk_certificate *group_host_certificate(struct mk_serve_host *h,
                                                           unsigned surface)
{
    struct mk_group *g = mk_container_of(h, struct mk_group, serve_host);
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];

    mk_heads_assemble(g, surface); /* none was assembled while nobody read */
    return known->has_certificate ? &known->certificate : NULL;
}

static bool group_host_certificate_at(struct mk_serve_host *h, unsigned surface, uint64_t index,
                                      struct mk_certificate *ret,
                                      struct mk_peer_signature room[MK_ROSTER_MAX])
{
    return mk_heads_find(mk_container_of(h, struct mk_group, serve_host), surface, index, ret,
                         room);
}

/* --- opening ------------------------------------------------------------------------------- */

static void group_copy_plan(struct mk_group *g, const struct mk_group_options *o)
{
    struct mk_founding bare = {0};

    if (o->founding != NULL)
        bare = *o->founding;
    bare.deployment = o->deployment;
    bare.roster = *o->roster;
    bare.raft_ids = (struct mk_raft_ids){0};
    mk_datum_copy(&g->plan, &mk_founding_type, &bare, &g->mem);
}

static void group_keep_tickets(struct mk_group *g, const struct mk_group_options *o)
{
    g->own_wallet = (struct mk_wallet){.v = mk_tickets_copy(o->tickets, o->n_tickets, &g->mem),
                                       .n = o->n_tickets};
    g->wallet = o->wallet != NULL ? o->wallet : &g->own_wallet;
}

static void group_copy_options(struct mk_group *g, const struct mk_group_options *o)
{
    g->deployment = o->deployment;
    g->stable_id = o->stable_id;
    g->machine_id = mk_machine_signature(o->machine->ops);
    group_copy_plan(g, o);
    g->key = o->key;
    g->code = o->code;
    mk_datum_copy(&g->acl, &mk_acl_composition_type, o->acl, &g->mem);
    g->gate = (struct mk_gate){&g->acl,
                               o->stable_id,
                               o->own_issuer,
                               o->issuers,
                               o->witness != NULL ? mk_witness_attestation(o->witness) : NULL,
                               o->standing,
                               mk_admission_writers(g)};
    group_keep_tickets(g, o);
    g->options.found = o->found;
    g->options.join = o->join;
    g->options.gathers = o->gathers;
    g->options.election_ms = o->election_ms;
    g->options.lease_ms = o->lease_ms;
    g->options.applied = o->applied;
    g->options.applied_arg = o->applied_arg;
    g->options.cited = o->cited;
    g->options.cited_arg = o->cited_arg;
    g->options.heartbeat_ms = o->heartbeat_ms;
    g->options.uncured = o->uncured;
    g->options.quiet_ms = o->quiet_ms > 0 ? o->quiet_ms : QUIET_MS;
    g->options.switch_ms = o->switch_ms > 0 ? o->switch_ms : GROUP_SWITCH_MS;
    g->options.snapshot_entries = o->snapshot_entries > 0 ? o->snapshot_entries : SNAPSHOT_ENTRIES;
    g->options.trailing =
        o->snapshot_entries > 0 ? (unsigned)(o->snapshot_entries / 4) : TRAILING_ENTRIES;
}

static void group_link_up(struct mk_net_watch *w, struct mk_link *l)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, net_watch);

    mk_peers_link_changed(g, mk_link_peer(l));
    MK_ORDER_NOTIFY(g, MK_ORDER_LINKED);
    if (mk_member_of_peer(g, mk_link_peer(l)) == NULL)
        mk_lineage_meet(g, l);
}

static void group_link_refused(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                               const char *detail)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, net_watch);
    struct mk_member *m = mk_member_of_peer(g, peer);

    if (m != NULL && close == MK_CLOSE_KEY_IN_USE)
        mk_warning_copied_key(m, detail);
    else if (m != NULL && !m->up)
        mk_member_estranged(m, close, detail);
}

static void group_link_down(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                            const char *detail)
{
    (void)close;
    (void)detail;
    mk_peers_link_changed(mk_container_of(w, struct mk_group, net_watch), peer);
}

/* A quote was judged, or counts no longer: peers admitted by it are judged again. */
static void group_evidence_changed(struct mk_witness_watch *x, const struct mk_peer *peer)
{
    struct mk_group *g = mk_container_of(x, struct mk_group, witness_watch);
    struct mk_member *m = mk_member_of_peer(g, peer);

    if (m != NULL) {
        m->rejudge = true;
        m->retry_ns = 0;
    }
    mk_exec_rejudge(g, peer);
    mk_serve_rejudge(g->serve, peer);
    mk_group_wake(g);
}

static void group_open_parts(struct mk_group *g, const struct mk_trust *trust)
{
    g->ordering->run(g, MK_ORDER_CREATE);
    mk_exec_init(g);
    mk_proving_init(g);
    mk_admit_init(g);
    mk_query_init(g);
    mk_lineage_init(g);
    mk_pending_init(g);
    mk_trusted_init(g, trust);
    mk_reseat_init(g);
    mk_members_open(g);
    mk_heads_open(g);
    mk_overdue_open(g);
    mk_time_open(g);
}

static struct mk_group *group_new(struct mk_env *e, struct mk_net *net, struct mk_store *store,
                                  const struct mk_group_options *o)
{
    struct mk_group *g = mk_alloc(sizeof *g);
    struct mk_state_options so = {.deployment = o->deployment,
                                  .stable_id = o->stable_id,
                                  .roster = o->roster,
                                  .trust = o->trust,
                                  .acl = o->acl,
                                  .machine = o->machine,
                                  .newest = mk_net_protocols(net).newest};

    g->env = e;
    g->net = o->inner != NULL ? o->inner : net;
    g->outer = net;
    g->store = store;
    g->ordering = &mk_raft_ordering;
    g->on_event = mk_events_pass_on;
    mk_list_init(&g->net_watch.node);
    mk_turn_init(g);
    mk_hub_init(g);
    group_copy_options(g, o);
    mk_entropy(e, &so.seed, sizeof so.seed);
    if (o->retain != NULL)
        so.retain = *o->retain;
    g->st = mk_state_new(&so);
    g->options.skips = mk_state_skips_inputs(g->st);
    g->serve_host = (struct mk_serve_host){
        group_host_surfaces, group_host_judge,       group_host_epoch,   group_host_change,
        group_host_interest, group_host_certificate, group_host_lingers, group_host_certificate_at};
    group_open_parts(g, &o->trust);
    return g;
}

/* A snapshot whose bits have turned is damage of this group alone; nothing of it was used yet. */
static int group_recover(struct mk_group *g, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = g->ordering->open(g, MK_ORDER_FROM_STORE, NULL, &why);

    if (rv == 0) {
        if (g->order.is_open) /* former members can lose their slots now */
            mk_members_roster(g);
        return 0;
    }
    if (rv != MK_ECORRUPT || g->order.is_open || mk_state_index(g->st) != 0 ||
        mk_store_set_damage(g->disk, NULL, why.text) != 0)
        return mk_fault_from(reterr, rv, &why, "%s", why.text);
    mk_store_forget(g->disk);
    mk_found_forget(g);
    mk_mend_begin(g, why.text);
    return 0;
}

static void group_scrubbed(void *arg, const char *why, bool in_log)
{
    struct mk_group *g = arg;

    if (!g->order.is_open || g->life.state == MK_GROUP_FAILED)
        return;
    mk_group_damaged(g, why);
    if (in_log)
        mk_snap_vacate(g);
    mk_snap_again(g);
}

/* Is what is stored this machine's? */
static int group_judge_written(struct mk_group *g, struct mk_fault *reterr)
{
    const struct mk_machine_ops *ops = mk_state_machine(g->st)->ops;
    int rv = mk_described_check(g->disk, mk_state_machine(g->st), &g->described.warnings, reterr);

    if (rv == 0)
        rv = mk_written_check(g->disk, ops, reterr);
    if (rv != MK_ENOTFOUND)
        return rv;
    g->adopted = true;
    mk_written_put(g->disk, ops);
    return 0;
}

/* The chain of rosters, and with it every snapshot, starts at the roster of the founding. */
static int group_check_first_roster(const struct mk_group *g, struct mk_fault *reterr)
{
    struct mk_id founded = mk_roster_id(&g->found.founding.roster),
                 given = mk_roster_id(&g->plan.roster);

    if (mk_id_eq(&founded, &given))
        return 0;
    return mk_fault(
        reterr, MK_EINVALID,
        "the committee was founded with another roster than the file names: restore `committee` to "
        "the first roster, and put the addresses of later members into `peers`");
}

static int group_load(struct mk_group *g, const char *halt, struct mk_fault *reterr)
{
    int rv;

    g->disk = mk_store_group(g->store, &g->deployment);
    mk_store_on_behind(g->disk, mk_snap_behind, g);
    rv = mk_serve_open(g->env, &g->serve, &g->serve_host);
    if (rv != 0)
        return rv;
    if (mk_store_damage(g->disk)[0] != 0)
        mk_mend_begin(g, mk_store_damage(g->disk));
    else
        mk_found_open(g);
    mk_reseat_open(g);
    mk_switched_open(g);
    rv = mk_trusted_open(g, reterr);
    if (rv != 0)
        return rv;
    mk_handoff_open(g);
    mk_ended_open(g);
    mk_diverged_open(g);
    mk_carry_open(g);
    mk_conflicts_open(g);
    g->ordering->run(g, MK_ORDER_LOAD);
    if (!g->members.v[g->members.self]->in_roster && !g->options.join && !g->found.known &&
        g->life.state != MK_GROUP_DAMAGED && g->diverged.epoch == 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "this node's peer is not on the roster; check its key, or set `join` for a new member");
    if (g->found.known) {
        mk_results_open(g);
        mk_doubts_open(g);
        rv = group_check_first_roster(g, reterr);
        if (rv == 0)
            rv = group_judge_written(g, reterr);
        if (rv == 0 && halt != NULL)
            mk_life_halt(g, halt);
        else if (rv == 0)
            rv = group_recover(g, reterr);
    }
    if (rv == 0)
        mk_restored_open(g);
    return rv;
}

static int group_start(struct mk_group *g, struct mk_fault *reterr)
{
    int rv = group_load(g, NULL, reterr);

    if (rv == 0)
        rv = mk_state_check_access_map(g->st, reterr);
    if (rv != 0)
        return rv;
    rv = mk_hub_join(g);
    if (rv != 0)
        return mk_fault(reterr, rv, "this process runs that deployment already");
    mk_store_on_damage(g->disk, group_scrubbed, g);
    g->net_watch.up = group_link_up;
    g->net_watch.down = group_link_down;
    g->net_watch.refused = group_link_refused;
    mk_net_watch(g->net, &g->net_watch);
    mk_group_wake(g);
    return 0;
}

static void group_watch_witness(struct mk_group *g, struct mk_witness *w)
{
    g->witness_watch.changed = group_evidence_changed;
    if (w != NULL)
        mk_witness_watch(w, &g->witness_watch);
}

int mk_group_open(struct mk_env *e, struct mk_net *net, struct mk_store *store,
                  struct mk_group **ret, const struct mk_group_options *o, struct mk_fault *reterr)
{
    struct mk_group *g = group_new(e, net, store, o);
    int rv = group_start(g, reterr);

    if (rv == 0)
        rv = mk_filestore_open(g, &g->files, reterr);
    if (rv != 0) {
        mk_group_close(g);
        return rv;
    }
    group_watch_witness(g, o->witness);
    *ret = g;
    return 0;
}

bool mk_group_adopted(const struct mk_group *g)
{
    return g->adopted;
}

bool mk_group_expects(const struct mk_group *g, const struct mk_peer *peer)
{
    if (g->life.state != MK_GROUP_FOLLOWING && g->life.state != MK_GROUP_LEADING)
        return true;
    if (!mk_order_is(g, MK_ORDER_AVAILABLE)) /* its committee may have gone on without it */
        return true;
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used && mk_peer_eq(&g->members.v[i]->peer, peer))
            return true;
    return false;
}

static void group_close_parts(struct mk_group *g)
{
    mk_life_move(g, MK_GROUP_FAILED); /* nothing new is taken */
    mk_query_close(g);
    mk_pending_close(g);
    mk_exec_close(g);
    mk_admit_close(g);
    mk_serve_close(g->serve);
    mk_carry_stop(g);
    mk_snap_forget_state(g);
    mk_snap_fetch_stop(g);
    mk_purge_close(g);
    mk_lineage_close(g);
    mk_peers_close(g);
    mk_reseat_close(g);
    mk_ended_close(g);
    mk_switched_close(g);
    mk_found_close(g);
    mk_mend_close(g);
    g->ordering->close(g);
    mk_conflicts_close(g);
    mk_heads_close(g);
    mk_results_close(g);
    mk_doubts_close(g);
    mk_limits_close(g);
    mk_buf_done(&g->described.warnings);
    mk_seals_close(g);
    mk_rejoin_close(g);
    mk_trace_close(g);
    mk_course_close(g);
    mk_overdue_close(g);
    mk_signers_close(g);
    mk_capacity_close(g);
    mk_comeback_close(g);
    for (unsigned i = 0; i < g->members.n; i++)
        mk_free(g->members.v[i]);
    mk_admission_close(g);
}

void mk_group_reopen(struct mk_group *g, const char *halt)
{
    const uint64_t budget = mk_headroom_budget(g);
    struct mk_trust trust = *mk_trusted_at(g, 0);
    struct mk_fault why = {{0}};
    int rv;

    mk_state_cancel(g->st); /* the state is restored before anything is applied again */
    g->ordering->run(g, MK_ORDER_LEAVE);
    group_close_parts(g);
    memset((char *)g + offsetof(struct mk_group, members), 0,
           sizeof *g - offsetof(struct mk_group, members));
    g->life = (struct mk_life_part){MK_GROUP_BLANK};
    g->turn.stopped = false;
    group_open_parts(g, &trust);
    if (budget != 0)
        mk_headroom_set_budget(g, budget);
    rv = group_load(g, halt, &why);
    if (rv != 0) {
        mk_life_give_up(g, rv, why.text);
        mk_life_take_cause(g, &why);
    }
    for (unsigned i = 0; i < g->members.n; i++)
        mk_peers_link_changed(g, &g->members.v[i]->peer);
    mk_group_changed(g);
}

void mk_group_close(struct mk_group *g)
{
    if (g == NULL)
        return;
    mk_state_cancel(g->st);
    mk_group_record(g, NULL);
    mk_filestore_close(g->files);
    g->files = NULL;
    mk_net_unwatch(&g->net_watch);
    if (g->disk != NULL)
        mk_store_on_damage(g->disk, NULL, NULL);
    mk_witness_unwatch(&g->witness_watch);
    if (g->disk != NULL)
        mk_store_on_behind(g->disk, NULL, NULL);
    g->ordering->run(g, MK_ORDER_LEAVE);
    mk_hub_leave(g);
    g->ordering->run(g, MK_ORDER_DESTROY);
    group_close_parts(g);
    mk_diverged_close(g);
    mk_carry_close(g);
    mk_turn_close(g);
    mk_state_free(g->st);
    mk_arena_done(&g->mem);
    mk_free(g);
}
