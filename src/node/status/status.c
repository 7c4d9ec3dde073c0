/* status.c - what a node says of itself, as one JSON object: what its network handle says
 * (status_network.c), and each component as it runs here. */
#include "collections/certificate.h"
#include "node/status/ordering.h"
#include "node/status/stall.h"
#include "node/host/carry.h"
#include "node/host/freed.h"
#include "collections/surface.h"
#include "group/admin/insist.h"
#include "group/core/room.h"
#include "group/transport/replica.h"
#include "group/core/clocks.h"
#include "group/upkeep/full_disk.h"
#include "group/upkeep/headroom.h"
#include "group/upkeep/purge.h"
#include "group/certificates/conflicts.h"
#include "group/core/handover.h"
#include "node/proposals/parts.h"
#include "node/caps.h"
#include "node/code.h"
#include "node/code/report.h"
#include "node/journal/keeper.h"
#include "node/node.h"
#include "node/skips.h"
#include "node/status.h"
#include "state/room.h"
#include "state/retirement.h"
#include "state/slices.h"

#include <internal/tolerance.h>
#include <internal/status_reporter.h>
#include <mosaik/version.h>
#include <mosaik/pins.h>

#include <stdio.h>

static void status_put_cause(json_t *io, const char *key, enum mk_why cause)
{
    json_object_set_new(io, key, json_string(mk_why_name(cause)));
}

static void status_put_path(json_t *member, const struct mk_host *h, unsigned i)
{
    struct mk_group_path path = {0};
    bool linked = mk_group_path(h->group, i, &path);

    json_object_set_new(member, "rtt_us", linked ? json_integer(path.rtt_us) : json_null());
    json_object_set_new(member, "path",
                        linked ? json_string(mk_path_name(path.way.kind)) : json_null());
    json_object_set_new(member, "relay",
                        path.way.kind == MK_PATH_RELAYED ? json_id(&path.way.relay) : json_null());
    json_object_set_new(member, "spare_relay",
                        path.spare != NULL ? json_id(path.spare) : json_null());
}

static json_t *status_members_of(const struct mk_host *h)
{
    json_t *list = json_array();
    struct mk_peer peer;
    char detail[MK_REASON_MAX];
    struct mk_group_status st;
    uint64_t match;
    bool linked;

    mk_group_glance(h->group, &st);
    for (unsigned i = 0; mk_group_member(h->group, i, &peer, &linked, &match, detail); i++) {
        json_t *m = json_object();

        json_object_set_new(m, "peer", json_id(&peer));
        json_object_set_new(m, "linked", json_boolean(linked));
        status_put_path(m, h, i);
        mk_json_u64(m, "match", match);
        mk_json_u64(m, "protocol", mk_group_newest(h->group, i));
        json_object_set_new(m, "place", json_string(mk_group_place(h->group, i)));
        if (st.state == MK_GROUP_LEADING)
            mk_json_u64(m, "lag", st.last > match ? st.last - match : 0);
        else
            json_object_set_new(m, "lag", json_null()); /* the leader knows */
        json_object_set_new(m, "detail", json_string(detail));
        if (detail[0] != '\0')
            status_put_cause(m, "detail_cause",
                             mk_group_is_refused(h->group, i) ? MK_WHY_REFUSED : MK_WHY_OTHER);
        json_array_append_new(list, m);
    }
    return list;
}

static json_t *status_roster_of(const struct mk_roster *r)
{
    json_t *list = json_array();

    for (size_t i = 0; i < r->peers.n; i++)
        json_array_append_new(list, json_id(&r->peers.v[i]));
    return list;
}

static void status_put_retained(json_t *o, const struct mk_surfaces *surfaces, unsigned i)
{
    struct mk_retained r;

    mk_surface_retained(surfaces, i, &r);
    mk_json_u64(o, "oldest", r.oldest);
    json_object_set_new(o, "retention",
                        json_pack("{s:I, s:I, s:I, s:b}", "commits", (json_int_t)r.promised.commits,
                                  "ms", (json_int_t)r.promised.ms, "bytes",
                                  (json_int_t)r.promised.bytes, "cut", r.cut));
}

static json_t *status_surfaces_of(const struct mk_host *h)
{
    const struct mk_machine_ops *ops = h->machine->ops;
    const struct mk_surfaces *surfaces = mk_group_surfaces(h->group);
    const struct mk_certificate *c;
    json_t *list = json_array();

    for (unsigned i = 0; i < mk_surfaces_live(surfaces); i++) {
        struct mk_id id = mk_surface_id(&ops->surfaces[i], &h->stable_id);
        json_t *s = json_object();

        json_object_set_new(s, "name", json_string(ops->surfaces[i].name));
        json_object_set_new(s, "kind", json_string(mk_surface_kind_name(ops->surfaces[i].kind)));
        json_object_set_new(s, "surface", json_id(&id));
        mk_json_u64(s, "index", mk_surface_index(surfaces, i));
        if (mk_surface_keyed(ops->surfaces[i].kind))
            mk_json_u64(s, "entries", mk_map_count(surfaces, i));
        if (surfaces->v[i].closed.is)
            json_object_set_new(s, "closed", json_true());
        status_put_retained(s, surfaces, i);
        if (mk_group_certificate(h->group, &id, &c) == 0) {
            mk_json_u64(s, "certified_index", c->head.index);
            mk_json_u64(s, "certified_time_ms", c->head.time_ms);
            mk_json_u64(s, "signatures", c->signatures.n);
        } else {
            json_object_set_new(s, "certified_index", json_null());
            json_object_set_new(s, "certified_time_ms", json_null());
            mk_json_u64(s, "signatures", 0);
        }
        mk_json_u64(s, "uncertified_ms", mk_group_uncertified_ms(h->group, i));
        json_array_append_new(list, s);
    }
    return list;
}

json_t *mk_driver_json(const struct mk_host *h)
{
    struct mk_buf b = {0};
    json_t *d = NULL;

    if (h != NULL && h->driver != NULL && h->driver->ops->status != NULL) {
        mk_buf_put_str(&b, "{");
        h->driver->ops->status(h->driver, &b);
        mk_buf_put_str(&b, "}");
        d = json_loadb((const char *)b.p, b.n, 0, NULL);
        mk_buf_done(&b);
    }
    return d != NULL ? d : json_null();
}

/** What is held by whose admission, and which clause refused how many. */
static json_t *status_bonds_of(const struct mk_host *h, const struct mk_group_status *st)
{
    json_t *o = json_object(), *refused = json_array();
    uint64_t expires_ms = mk_group_expires_ms(h->group);
    struct mk_refusal r;

    mk_json_u64(o, "members", st->links);
    mk_json_u64(o, "clients", st->clients);
    mk_json_u64(o, "readers", st->readers);
    json_object_set_new(o, "expires_ms",
                        expires_ms == UINT64_MAX ? json_null()
                                                 : json_integer((json_int_t)expires_ms));
    for (unsigned i = 0; mk_group_refusal(h->group, i, &r); i++)
        json_array_append_new(refused, json_pack("{s:i, s:I, s:s}", "clause", (int)r.clause,
                                                 "count", (json_int_t)r.count, "reason", r.reason));
    json_object_set_new(o, "refused", refused);
    return o;
}

static json_t *status_conflicts_of(const struct mk_host *h)
{
    static const char *const keys[] = {[MK_BLAME_CLEARED] = "cleared",
                                       [MK_BLAME_UNSURE] = "unsure",
                                       [MK_BLAME_GUILTY] = "signed_both"};
    json_t *all = json_array();
    const struct mk_conflict *c;
    struct mk_id id;

    for (unsigned i = 0; (c = mk_group_conflict_at(h->group, i, &id)) != NULL; i++) {
        json_t *o =
            json_pack("{s:o, s:s, s:[], s:[], s:[]}", "id", json_id(&id), "between", c->what,
                      keys[MK_BLAME_GUILTY], keys[MK_BLAME_UNSURE], keys[MK_BLAME_CLEARED]);

        json_object_set_new(o, "fork", json_boolean(c->finding == MK_FINDING_FORK));
        for (const struct mk_conflict_signer *s = c->signers; s < c->signers + c->n_signers; s++)
            json_array_append_new(json_object_get(o, keys[s->blame]), json_id(&s->peer));
        json_array_append_new(all, o);
    }
    return all;
}

static json_t *status_code_of(const struct mk_code *code)
{
    return json_pack("{s:s, s:s}", "hash", code->hash, "runtime", code->runtime);
}

static void status_put_differences(json_t *o, const struct mk_host *h)
{
    json_t *all = json_array();
    struct mk_group_difference d;

    for (unsigned i = 0; mk_group_difference(h->group, i, &d); i++)
        json_array_append_new(all, json_pack("{s:o, s:I, s:s, s:o}", "peer", json_id(&d.peer),
                                             "index", (json_int_t)d.index, "at", d.place, "code",
                                             status_code_of(d.code)));
    if (json_array_size(all) > 0)
        json_object_set(o, "results_differ", all);
    json_decref(all);
}

/** The hash of the state at the last entry at which all members took it. */
static json_t *status_check_of(const struct mk_host *h)
{
    struct mk_group_check c;
    char nonce[17];
    json_t *o;

    if (!mk_group_checked(h->group, &c))
        return json_null();
    o = json_object();
    snprintf(nonce, sizeof nonce, "%016llx", (unsigned long long)c.nonce);
    mk_json_u64(o, "index", c.index);
    json_object_set_new(o, "nonce", json_string(nonce));
    json_object_set_new(o, "hash", json_id(&c.hash));
    return o;
}

/** The marker, with whether its instant has come; null while the component runs. */
static json_t *status_retirement(const struct mk_host *h)
{
    struct mk_retirement_marker m;
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    json_t *o = json_null();
    bool over;
    struct mk_bytes marker = mk_group_marker(h->group, &over);

    if (mk_decode(&m, &mk_retirement_marker_type, marker, &arena, NULL) == 0) {
        mk_print_json(&text, &mk_retirement_marker_type, &m);
        o = json_pack("{s:o?, s:b}", "marker", json_loadb((const char *)text.p, text.n, 0, NULL),
                      "in_effect", over);
    }
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return o;
}

/** What became of the last changes of the roster. */
static json_t *status_course_of(const struct mk_host *h)
{
    json_t *list = json_array();
    struct mk_course x;

    for (unsigned i = 0; mk_group_course(h->group, i, &x); i++) {
        json_t *o = json_object();

        mk_json_u64(o, "unix_ms", x.unix_ms);
        mk_json_u64(o, "epoch", x.epoch);
        json_object_set_new(o, "step", json_string(mk_course_step_name(x.step)));
        json_object_set_new(o, "of", x.peer_known ? json_id(&x.peer) : json_null());
        json_array_append_new(list, o);
    }
    return list;
}

/** Of the machine and of each that it wraps: the revision in force, and the newest known here. */
static json_t *status_revisions_of(const struct mk_host *h)
{
    json_t *list = json_array();
    const char *cause;
    uint16_t failed;

    for (const struct mk_machine *m = h->machine; m != NULL; m = m->inner) {
        /* The rule's own text may quote private data, and anybody may ask for the status. */
        const bool has_failed =
            m->inner == NULL && mk_group_failed_upgrade(h->group, &failed, &cause);
        const int in_force =
            m->inner == NULL ? mk_state_revision_in_force(h->group->st) : m->revision;

        if (m->ops->revision > 0)
            json_array_append_new(
                list,
                json_pack("{s:s, s:i, s:i, s:o*}", "machine", m->ops->name, "in_force", in_force,
                          "known", m->ops->revision, "failed",
                          has_failed ? json_pack("{s:i, s:s}", "revision", failed, "cause", cause)
                                     : NULL));
    }
    return list;
}

json_t *mk_trust_json(const struct mk_trust *t, uint64_t raised, const struct mk_roster *r)
{
    const struct mk_trust stated = mk_trust_stated(t, raised);
    const struct mk_tolerance x =
        mk_tolerance_of(mk_trust_tolerates_liars(t, r->epoch) ? t->rule : MK_TRUST_ALL, r->peers.n);
    json_t *o = json_pack("{s:s}", "rule", mk_trust_name(&stated));

    mk_json_u64(o, "since", t->since);
    if (raised != 0)
        mk_json_u64(o, "raised", raised);
    mk_json_u64(o, "members", x.members);
    mk_json_u64(o, "quorum", x.quorum);
    mk_json_u64(o, "to_forge", x.to_forge);
    mk_json_u64(o, "to_fork", x.to_fork);
    return o;
}

static void status_put_trust(json_t *o, const struct mk_host *h)
{
    const struct mk_roster *roster = mk_group_roster(h->group);
    bool silent;
    const uint64_t raft_id = mk_group_disk(h->group, &silent);

    json_object_set_new(o, "trust",
                        mk_trust_json(mk_group_trust(h->group), mk_group_raised(h->group), roster));
    json_object_set_new(o, "previous_roster_id", json_id(&roster->previous));
    json_object_set_new(o, "raft_id", json_sprintf("%llu", (unsigned long long)raft_id));
    json_object_set_new(o, "silent", json_boolean(silent));
    mk_recovery_put_status(o, h);
}

static void status_put_erasure(json_t *io, const struct mk_host *h)
{
    struct mk_purge_status st;

    mk_purge_status(h->group, &st);
    if (st.entry != 0)
        json_object_set_new(io, "erasure",
                            json_pack("{s:I, s:b, s:s, s:b}", "entry", (json_int_t)st.entry,
                                      "pending", st.pending, "error",
                                      st.error != 0 ? mk_strerror(st.error) : "", "set_aside",
                                      st.set_aside));
}

static void status_put_held_back(json_t *o, const struct mk_host *h)
{
    const struct mk_peers *peers = &mk_group_roster(h->group)->peers;
    json_t *late = json_array();

    for (size_t i = 0; i < peers->n; i++)
        if (mk_insist_is_held_back_by(h->group, &peers->v[i]))
            json_array_append_new(late, json_id(&peers->v[i]));
    if (json_array_size(late) > 0)
        json_object_set(o, "held_back_by", late);
    json_decref(late);
}

static json_t *status_component_of(const struct mk_host *h)
{
    const enum mk_disk_room room = mk_full_disk_room(h->group);
    const char *unpinned = mk_acl_unpinned(mk_group_acl(h->group));
    const struct mk_opt_peer obeyed = mk_group_operator(h->group);
    char warning[MK_REASON_MAX], refusal[MK_RULE_MAX];
    struct mk_group_status st;
    json_t *o = json_object();
    struct mk_ordering ordering;
    struct mk_id roster;
    uint64_t last_term = 0;

    mk_group_status(h->group, &st);
    json_object_set_new(o, "component", json_stringn(h->label.p, h->label.n));
    json_object_set_new(o, "stable_id", json_id(&h->stable_id));
    json_object_set_new(o, "deployment", json_id(&h->deployment));
    json_object_set_new(o, "private", json_boolean(h->inner != NULL));
    json_object_set_new(o, "state", json_string(mk_group_state_name(st.state)));
    json_object_set_new(o, "leader", st.has_leader ? json_id(&st.leader) : json_null());
    mk_json_u64(o, "term", st.term);
    mk_ordering_of(h->group, &ordering);
    mk_ordering_put_status(o, &ordering);
    mk_json_u64(o, "election_timeout_ms", st.timeout_ms);
    mk_json_u64(o, "failed_terms", st.failed_terms);
    mk_json_u64(o, "epoch", st.epoch);
    mk_json_u64(o, "last", st.last);
    json_object_set_new(o, "has_log", json_boolean(mk_group_has_log(h->group, &last_term)));
    mk_json_u64(o, "last_term", last_term);
    mk_json_u64(o, "commit", st.commit);
    mk_json_u64(o, "applied", st.applied);
    mk_json_u64(o, "snapshot", st.snapshot);
    mk_json_u64(o, "damages", st.damages);
    mk_json_u64(o, "mended", st.mended);
    mk_json_u64(o, "forgot", st.forgot);
    json_object_set_new(o, "damage", json_string(st.damage));
    mk_json_u64(o, "time_ms", st.time_ms);
    mk_json_u64(o, "protocol", mk_group_level(h->group));
    if (st.is_migrating)
        json_object_set_new(o, "migrating", json_true());
    json_object_set_new(o, "revisions", status_revisions_of(h));
    status_put_held_back(o, h);
    json_object_set_new(o, "caps", mk_caps_json(h));
    json_object_set_new(o, "check", status_check_of(h));
    json_object_set_new(o, "retired", status_retirement(h));
    if (obeyed.some)
        json_object_set_new(o, "operator", json_id(&obeyed.v));
    mk_host_put_carry(o, h);
    status_put_erasure(o, h);
    mk_json_u64(o, "leased", st.leased);
    mk_json_u64(o, "commits", st.commits);
    mk_json_u64(o, "certificates", st.certificates);
    mk_json_u64(o, "executed", st.executed);
    mk_json_u64(o, "readers", st.readers);
    mk_json_u64(o, "clients", st.clients);
    json_object_set_new(o, "why", json_string(st.why));
    status_put_cause(o, "why_cause", st.why_cause);
    /* Dissent is among the findings, which `status` and `doctor` compare between the members. */
    if (mk_group_warning(h->group, warning) && mk_group_warning_cause(h->group) != MK_WHY_DISSENT) {
        json_object_set_new(o, "warning", json_string(warning));
        status_put_cause(o, "warning_cause", mk_group_warning_cause(h->group));
    }
    if (room != MK_DISK_HAS_ROOM)
        json_object_set_new(o, "disk", json_string(room == MK_DISK_FULL ? "full" : "blocked"));
    if (mk_headroom_explain(h->group, warning))
        json_object_set_new(o, "lacks_room", json_string(warning));
    if (mk_state_is_full(h->group->st, refusal))
        json_object_set_new(o, "refuses_growth", json_string(refusal));
    mk_stall_put_status(o, h);
    mk_json_u64(o, "clock_ms", mk_time_own_ms(h->group));
    if (unpinned != NULL)
        json_object_set_new(o, "unpinned", json_string(unpinned));
    if (mk_group_conflicts(h->group) > 0)
        json_object_set_new(o, "conflicts", status_conflicts_of(h));
    status_put_differences(o, h);
    mk_skips_put_status(o, h);
    mk_files_put_status(o, h);
    mk_keeper_put_status(o, h);
    json_object_set_new(o, "bonds", status_bonds_of(h, &st));
    roster = mk_roster_id(mk_group_roster(h->group));
    json_object_set_new(o, "roster", status_roster_of(mk_group_roster(h->group)));
    json_object_set_new(o, "first_roster", status_roster_of(&h->roster));
    json_object_set_new(o, "roster_id", json_id(&roster));
    status_put_trust(o, h);
    json_object_set_new(o, "settled", json_boolean(mk_group_settled(h->group)));
    json_object_set_new(o, "members", status_members_of(h));
    json_object_set_new(o, "course", status_course_of(h));
    json_object_set_new(o, "surfaces", status_surfaces_of(h));
    json_object_set_new(o, "driver", mk_driver_json(h));
    mk_findings_put_status(o, h);
    return o;
}

/** A component that is served to readers, of another committee: how old what it serves is. */
static json_t *status_replica_of(const struct mk_mirror *m)
{
    json_t *o = json_object(), *surfaces = json_array();
    const struct mk_machine_ops *ops = m->machine->ops;
    const char *reason = "";
    uint64_t age = UINT64_MAX;

    json_object_set_new(o, "component", json_stringn(m->label.p, m->label.n));
    json_object_set_new(o, "stable_id", json_id(&m->stable_id));
    json_object_set_new(o, "deployment",
                        m->bond->bound ? json_id(&m->bond->component.deployment) : json_null());
    if (m->replica != NULL)
        age = mk_replica_age_ms(m->replica);
    json_object_set_new(o, "age_ms",
                        age == UINT64_MAX ? json_null() : json_integer((json_int_t)age));
    mk_json_u64(o, "epoch", m->bond->bound ? mk_reader_epoch(m->bond->memory) : 0);
    mk_json_u64(o, "members_linked", mk_bond_linked(m->bond));
    mk_json_u64(o, "readers", m->replica != NULL ? mk_replica_readers(m->replica) : 0);
    mk_json_u64(o, "refused", m->replica != NULL ? mk_replica_refused(m->replica, &reason) : 0);
    json_object_set_new(o, "reason", json_string(reason));
    json_object_set_new(o, "why", json_string(mk_mirror_why(m)));
    for (unsigned i = 0; m->replica != NULL && i < ops->n_surfaces; i++)
        json_array_append_new(
            surfaces, json_pack("{s:s, s:s, s:I}", "name", ops->surfaces[i].name, "kind",
                                mk_surface_kind_name(ops->surfaces[i].kind), "index",
                                (json_int_t)mk_surface_index(mk_replica_surfaces(m->replica), i)));
    json_object_set_new(o, "surfaces", surfaces);
    json_object_set_new(o, "caps", mk_caps_json(m->host));
    json_object_set_new(o, "driver", mk_driver_json(m->host));
    mk_findings_put_status(o, m->host);
    return o;
}

void mk_node_set_status_reporter(struct mk_node *n, struct mk_status_reporter *r)
{
    n->reporter = r;
}

/* Only an author's organism describes its layouts. The stock program runs one that is a module. */
static bool status_runs_own_program(struct mk_node *n)
{
    bool found = mk_process_code().runtime[0] != '\0';

    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        found |= h->machine != NULL && mk_machine_innermost(h->machine)->ops->describe != NULL &&
                 !mk_code_is_reported(n, &h->deployment);
    return found;
}

static json_t *status_of_node(struct mk_node *n)
{
    json_t *o = mk_network_json(n->network), *components = json_array(), *replicas = json_array();
    const struct mk_code code = mk_process_code();
    char build[MK_BUILD_ID_TEXT];

    json_object_set_new(o, "build", json_string(mk_build_id(build)));
    json_object_set_new(o, "release", json_string(MK_RELEASE));
    json_object_set_new(o, "own_program", json_boolean(status_runs_own_program(n)));
    json_object_set_new(o, "code", status_code_of(&code));
    if (n->restarts || !mk_id_is_zero(&n->program))
        json_object_set_new(o, "program",
                            json_pack("{s:o*, s:b}", "digest",
                                      mk_id_is_zero(&n->program) ? NULL : json_id(&n->program),
                                      "restarts", n->restarts));
    mk_json_u64(o, "oldest_protocol", mk_net_protocols(n->network->net).oldest);
    /* Scripts wait until a committee's `protocol` has reached it. */
    mk_json_u64(o, "newest_protocol", mk_net_protocols(n->network->net).newest);
    json_object_set_new(o, "damaged",
                        n->aside.n > 0 ? json_stringn((const char *)n->aside.p, n->aside.n)
                                       : json_null());
    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        json_array_append_new(components, status_component_of(h));
    json_object_set_new(o, "components", components);
    mk_node_put_freed(o, n);
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node)
        json_array_append_new(replicas, status_replica_of(m));
    json_object_set_new(o, "replicas", replicas);
    if (json_array_size(json_object_get(n->outline, "relays")) > 0)
        json_object_set(o, "relays", json_object_get(n->outline, "relays"));
    if (n->network->lists_origins)
        json_object_set_new(o, "lists_origins", json_true());
    mk_code_put_status(o, n);
    json_object_set_new(o, "proposals", mk_proposals_json(n->proposals));
    if (n->reporter != NULL)
        n->reporter->report(n->reporter, o);
    return o;
}

void mk_node_status(struct mk_node *n, struct mk_buf *json)
{
    mk_json_write(json, status_of_node(n));
}

json_t *mk_node_status_for(struct mk_node *n, const struct mk_peer *asker)
{
    json_t *o = status_of_node(n);

    mk_status_restrict(o, n, asker);
    return o;
}

static json_t *status_tell(void *arg, const struct mk_peer *asker)
{
    return mk_node_status_for(arg, asker);
}

static void status_retake(void *arg, const struct mk_link *from,
                          const struct mk_wire_tickets *tickets)
{
    struct mk_node *n = arg;

    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        mk_group_retake(h->group, from, tickets);
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node) {
        if (m->replica != NULL)
            mk_replica_retake(m->replica, from, tickets);
    }
}

static void status_probe(void *arg, struct mk_bytes ids)
{
    const size_t size = sizeof(struct mk_id);
    struct mk_node *n = arg;

    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        for (size_t at = 0; at + size <= mk_min(ids.n, MK_STATUS_PROBES_MAX * size); at += size)
            if (mk_bytes_eq(MK_BYTES(ids.p + at, size), MK_ID_BYTES(&h->stable_id)))
                mk_group_probe(h->group);
    }
}

void mk_status_serve(struct mk_node *n)
{
    n->network->probe = status_probe;
    n->network->retake = status_retake;
    n->network->tell = status_tell;
    n->network->tell_arg = n;
}
