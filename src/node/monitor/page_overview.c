/* page_overview.c - the present state of a node for the operators' page (page.h). */
#include "codec/scalar.h"
#include "node/status/ordering.h"
#include "node/status/stall.h"
#include "node/caps.h"
#include "node/code/report.h"
#include "node/page.h"
#include "node/status.h"

#include <internal/tolerance.h>
#include <mosaik/issuance.h>

#include <string.h>

static void overview_put_id(json_t *o, const char *key, const struct mk_id *id)
{
    json_object_set_new(o, key, json_hex(id->b, MK_PAGE_ID_BYTES));
}

static json_t *overview_named(struct mk_str name, const struct mk_id *id, const char *state)
{
    json_t *o = json_pack("{s:o?, s:s}", "name", json_stringn(name.p, name.n), "state", state);

    overview_put_id(o, "id", id);
    return o;
}

json_t *mk_page_spanned(const struct mk_host *h)
{
    json_t *list = json_array(), *status, *members;

    if (mk_list_empty(&h->of->network->bonds))
        return list;
    status = mk_driver_json(h);
    members = json_object_get(status, "members");
    for (size_t i = 0; i < json_array_size(members) && i < MK_PAGE_BONDS; i++) {
        const char *id, *state;
        json_int_t commits, ms;

        if (json_unpack(json_array_get(members, i), "{s:s, s:s, s:I, s:I}", "member", &id, "state",
                        &state, "lag_commits", &commits, "lag_ms", &ms) == 0)
            json_array_append_new(list, json_pack("{s:s%, s:s, s:I, s:I}", "id", id,
                                                  strnlen(id, 2 * MK_PAGE_ID_BYTES), "state", state,
                                                  "lag_commits", commits, "lag_ms", ms));
    }
    json_decref(status);
    return list;
}

bool mk_page_slowest(const struct mk_host *h, const struct mk_group_status *st, uint64_t *ret)
{
    uint64_t match, lowest = st->last;
    char detail[MK_REASON_MAX];
    struct mk_peer peer;
    bool linked;

    if (st->state != MK_GROUP_LEADING)
        return false;
    for (unsigned i = 0; mk_group_member(h->group, i, &peer, &linked, &match, detail); i++)
        if (match < lowest && (linked || match > 0) &&
            mk_roster_has(mk_group_roster(h->group), &peer))
            lowest = match;
    *ret = st->last - lowest;
    return true;
}

static json_t *overview_refusals(const struct mk_host *h)
{
    const struct mk_acl_composition *acl = mk_group_gate(h->group)->acl;
    json_t *list = json_array();
    struct mk_refusal r;

    for (unsigned i = 0; mk_group_refusal(h->group, i, &r); i++) {
        const char *rule = "other";

        if (r.clause < acl->clauses.n)
            rule = mk_variant_of(&mk_acl_clause_type, acl->clauses.v[r.clause].tag)->name;
        json_array_append_new(list, json_pack("{s:i, s:s, s:I}", "clause", (int)r.clause, "rule",
                                              rule, "count", (json_int_t)r.count));
    }
    return list;
}

/* As an exception this names peers, since the owner needs them for the next command. */
static void overview_put_stall(json_t *o, const struct mk_host *h)
{
    struct mk_buf cause = {0}, advice = {0};

    if (mk_stall_explain(h, &cause, &advice))
        json_object_set_new(o, "stall",
                            json_pack("{s:s, s:o}", "cause", mk_buf_text(&cause), "advice",
                                      mk_json_string(mk_buf_text(&advice))));
    mk_buf_done(&cause);
    mk_buf_done(&advice);
}

static void overview_put_tolerance(json_t *o, const struct mk_host *h)
{
    const struct mk_trust *trust = mk_group_trust(h->group);
    const struct mk_roster *roster = mk_group_roster(h->group);
    const struct mk_tolerance t =
        mk_tolerance_of(mk_trust_tolerates_liars(trust, roster->epoch) ? trust->rule : MK_TRUST_ALL,
                        roster->peers.n);
    struct mk_buf text = {0};

    mk_tolerance_describe(&text, MK_TOLERANCE_SENTENCES, &t, NULL);
    json_object_set_new(o, "tolerance", json_string(mk_buf_text(&text)));
    mk_buf_done(&text);
}

/* mk_page_coalition() names these members. */
static void overview_put_ordering(json_t *o, const struct mk_host *h)
{
    uint64_t failing = 0, conflicting = 0, faulty = 0, slow = 0;
    struct mk_ordering x;

    mk_ordering_of(h->group, &x);
    for (size_t i = 0; i < x.n; i++) {
        failing += x.members[i].is_failing;
        faulty += x.members[i].is_unsigning | x.members[i].floods;
        slow += x.members[i].is_slow;
        conflicting += x.members[i].has_conflict;
    }
    json_object_set_new(o, "ordering", json_string(x.is_simplex ? "simplex" : "raft"));
    json_object_set_new(o, "awaits_switch", json_boolean(x.awaits_switch));
    mk_json_u64(o, "view", x.view);
    mk_json_u64(o, "members_failing", failing);
    mk_json_u64(o, "members_faulty", faulty);
    mk_json_u64(o, "members_slow", slow);
    mk_json_u64(o, "members_conflicting", conflicting);
}

static void overview_put_health(json_t *o, const struct mk_host *h,
                                const struct mk_group_status *st)
{
    const struct mk_roster *roster = mk_group_roster(h->group);
    uint64_t uncertified_ms = 0, slowest;
    char warning[MK_REASON_MAX];

    for (unsigned i = 0; i < h->machine->ops->n_surfaces; i++) {
        uint64_t ms = mk_group_uncertified_ms(h->group, i);

        uncertified_ms = ms > uncertified_ms ? ms : uncertified_ms;
    }
    mk_json_u64(o, "uncertified_ms", uncertified_ms);
    overview_put_stall(o, h);
    mk_json_u64(o, "members", roster->peers.n);
    mk_json_u64(o, "linked", st->links + mk_roster_has(roster, mk_host_peer(h)));
    mk_json_u64(o, "members_refused", st->refused);
    mk_json_u64(o, "damages", st->damages);
    if (mk_page_slowest(h, st, &slowest))
        mk_json_u64(o, "behind", slowest);
    json_object_set_new(o, "has_leader", json_boolean(st->has_leader));
    json_object_set_new(o, "warning", json_boolean(mk_group_warning(h->group, warning)));
}

/* The page names no peer. */
static json_t *overview_paths(const struct mk_host *h)
{
    json_t *list = json_array();
    struct mk_group_path path;

    for (unsigned i = 0; i < 2 * MK_ROSTER_MAX; i++)
        if (mk_group_path(h->group, i, &path))
            json_array_append_new(list, json_pack("{s:I, s:s}", "rtt_us", (json_int_t)path.rtt_us,
                                                  "path", mk_path_name(path.way.kind)));
    return list;
}

static json_t *overview_member(const struct mk_host *h, const struct mk_group_status *st)
{
    json_t *o = overview_named(h->label, &h->deployment, mk_group_state_name(st->state));
    uint64_t admission_ms = mk_group_expires_ms(h->group);
    bool over;

    overview_put_id(o, "stable_id", &h->stable_id);
    overview_put_health(o, h, st);
    overview_put_ordering(o, h);
    overview_put_tolerance(o, h);
    mk_json_u64(o, "term", st->term);
    mk_json_u64(o, "election_timeout_ms", st->timeout_ms);
    json_object_set_new(o, "paths", overview_paths(h));
    mk_json_u64(o, "epoch", st->epoch);
    json_object_set_new(o, "trust",
                        mk_trust_json(mk_group_trust(h->group), mk_group_raised(h->group),
                                      mk_group_roster(h->group)));
    mk_json_u64(o, "protocol", mk_group_level(h->group));
    mk_json_u64(o, "commits", st->commits);
    mk_json_u64(o, "clients", st->clients);
    mk_json_u64(o, "readers", st->readers);
    if (admission_ms != UINT64_MAX)
        mk_json_u64(o, "admission_ends_ms", admission_ms);
    json_object_set_new(o, "retired", json_boolean(mk_group_marker(h->group, &over).n > 0));
    json_object_set_new(o, "refusals", overview_refusals(h));
    json_object_set_new(o, "caps", mk_caps_json(h));
    json_object_set_new(o, "spanned", mk_page_spanned(h));
    return o;
}

static json_t *overview_replica(const struct mk_mirror *m)
{
    json_t *o = overview_named(m->label, &m->bond->component.deployment, "replica");
    struct mk_bond_status st;
    const char *reason;
    uint64_t refused;

    mk_bond_status(m->bond, &st);
    overview_put_id(o, "stable_id", &m->stable_id);
    mk_json_u64(o, "members", st.members);
    mk_json_u64(o, "linked", st.linked);
    mk_json_u64(o, "epoch", st.epoch);
    if (m->bond->bound)
        json_object_set_new(o, "trust",
                            mk_trust_json(&st.trust, 0, mk_bond_newest_roster(m->bond)));
    json_object_set_new(o, "caps", mk_caps_json(m->host));
    if (m->replica == NULL)
        return o;
    mk_json_u64(o, "readers", mk_replica_readers(m->replica));
    json_object_set_new(o, "shut_out", json_boolean(mk_replica_why(m->replica)[0] != '\0'));
    refused = mk_replica_refused(m->replica, &reason);
    if (refused > 0)
        json_object_set_new(o, "refusals",
                            json_pack("[{s:s, s:I}]", "rule", "any", "count", (json_int_t)refused));
    return o;
}

static json_t *overview_components(struct mk_node *n, unsigned *not_shown)
{
    json_t *list = json_array();

    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        struct mk_group_status st;
        size_t room = MK_PAGE_COMPONENTS;

        mk_group_status(h->group, &st);
        if (!st.has_leader || st.why[0] != '\0')
            room += MK_PAGE_COMPONENTS;
        if (json_array_size(list) < room)
            json_array_append_new(list, overview_member(h, &st));
        else
            ++*not_shown;
    }
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node) {
        if (json_array_size(list) < MK_PAGE_COMPONENTS)
            json_array_append_new(list, overview_replica(m));
        else
            ++*not_shown;
    }
    return list;
}

static json_t *overview_bond(const struct mk_bond *b)
{
    json_t *o =
        overview_named(b->reference.label, &b->reference.stable_id, mk_bond_state_name(b->state));
    struct mk_bond_status st;

    mk_bond_status(b, &st);
    mk_json_u64(o, "members", st.members);
    mk_json_u64(o, "linked", st.linked);
    mk_json_u64(o, "certified_ms", st.certified_ms);
    return o;
}

static json_t *overview_bonds(const struct mk_network *net, unsigned *not_shown)
{
    json_t *list = json_array();

    mk_list_each_of (struct mk_bond, b, &net->bonds, node) {
        if (json_array_size(list) < MK_PAGE_BONDS)
            json_array_append_new(list, overview_bond(b));
        else
            ++*not_shown;
    }
    return list;
}

static json_t *overview_tickets(const struct mk_network *net)
{
    json_t *list = json_array();
    struct mk_claims claims;

    for (size_t i = 0; i < net->wallet.n; i++) {
        json_t *o;

        if (!mk_ticket_claims(&claims, net->wallet.v[i]))
            continue;
        o = json_object();
        overview_put_id(o, "audience", &claims.aud);
        mk_json_u64(o, "issued_ms", claims.iat * 1000);
        mk_json_u64(o, "expires_ms", claims.exp * 1000);
        json_array_append_new(list, o);
    }
    return list;
}

static unsigned overview_stale_lists(const struct mk_network *net)
{
    struct mk_issuer_state st;
    unsigned stale = 0;

    for (size_t i = 0; mk_issuer_book_state(net->issuers, i, &st, mk_wall_ms(net->env)); i++)
        stale += !st.fresh && st.list_version > 0;
    return stale;
}

json_t *mk_page_overview(struct mk_node *n)
{
    char build[MK_BUILD_ID_TEXT];
    json_t *o = json_pack("{s:s, s:b, s:b}", "build", mk_build_id(build), "ready",
                          mk_node_ready(n, NULL), "store_healthy", mk_node_can_store(n));
    struct mk_net_stats net;
    unsigned not_shown = 0;

    mk_net_stats(n->network->net, &net);
    mk_json_u64(o, "unix_ms", mk_wall_ms(n->env));
    mk_json_u64(o, "up_ms", (mk_now(n->env) - n->opened_ns) / MK_MS);
    mk_json_u64(o, "links", net.links);
    mk_json_u64(o, "stale_lists", overview_stale_lists(n->network));
    json_object_set_new(o, "components", overview_components(n, &not_shown));
    json_object_set_new(o, "bonds", overview_bonds(n->network, &not_shown));
    json_object_set_new(o, "tickets", overview_tickets(n->network));
    mk_code_put_page(o, n);
    mk_json_u64(o, "not_shown", not_shown);
    return o;
}
