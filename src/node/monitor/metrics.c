/* metrics.c - a node's numbers in the text format of Prometheus (docs/reference/metrics.md has each
 * name).
 *
 * The values are gathered first, in one struct per component; tables then say which
 * number is which metric. So a metric's samples come together, as the format wants them, and a name
 * appears once. Everything is read where it lies: a scrape costs what `coalition status` costs. */
#include "collections/certificate.h"
#include "group/core/room.h"
#include "group/upkeep/warning.h"
#include "group/files/files.h"
#include "group/core/clocks.h"
#include "group/upkeep/headroom.h"
#include "group/certificates/conflicts.h"
#include "group/readers/serve.h"
#include "node/caps.h"
#include "node/node.h"
#include "node/series.h"
#include "node/skips.h"
#include "node/status/ordering.h"
#include "streams/consumer.h"
#include "streams/producer.h"
#include <mosaik/issuance.h>
#include <mosaik/member.h>
#include <mosaik/ticket.h>

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define PREFIX MK_SERIES_PREFIX

enum kind { COUNTER, GAUGE };

struct metric {
    const char *name; /* without the prefix; counters end in _total */
    enum kind kind;
    size_t offset, size; /* of a bool or an unsigned number */
    const char *help;
};

#define FIELD(type, field) offsetof(type, field), sizeof(((type *)NULL)->field)

static uint64_t metrics_value_of(const struct metric *m, const void *facts)
{
    const void *p = (const char *)facts + m->offset;

    if (m->size == sizeof(bool))
        return *(const bool *)p;
    return m->size == sizeof(uint32_t) ? *(const uint32_t *)p : *(const uint64_t *)p;
}

/* --- writing --------------------------------------------------------------------------- */

static void metrics_head_of(struct mk_buf *out, const struct metric *m)
{
    mk_series_head(out, m->name, m->kind == COUNTER ? "counter" : "gauge", m->help);
}

static void metrics_put_value(struct mk_buf *out, uint64_t v)
{
    mk_buf_printf(out, " %llu\n", (unsigned long long)v);
}

static void metrics_put_plain(struct mk_buf *out, const char *name, uint64_t v)
{
    mk_buf_printf(out, PREFIX "%s", name);
    metrics_put_value(out, v);
}

/** One sample with one label. */
static void metrics_put_one(struct mk_buf *out, const char *name, const char *label,
                            struct mk_str value, uint64_t v)
{
    mk_buf_printf(out, PREFIX "%s{", name);
    mk_series_label(out, mk_str_of(label), value);
    mk_buf_put_u8(out, '}');
    metrics_put_value(out, v);
}

/** One sample of a subject; label NULL: with the subject's labels alone. */
static void metrics_put_series(struct mk_buf *out, const char *name, const struct mk_subject *s,
                               const char *label, struct mk_str value)
{
    mk_buf_printf(out, PREFIX "%s{", name);
    mk_buf_put(out, s->labels.p, s->labels.n);
    if (label != NULL) {
        mk_buf_put_u8(out, ',');
        mk_series_label(out, mk_str_of(label), value);
    }
    mk_buf_put_u8(out, '}');
}

static void metrics_put_sample(struct mk_buf *out, const char *name, const struct mk_subject *s,
                               const char *label, struct mk_str value, uint64_t v)
{
    metrics_put_series(out, name, s, label, value);
    metrics_put_value(out, v);
}

static void metrics_put_us(struct mk_buf *out, const char *name, const struct mk_subject *s,
                           const char *label, struct mk_str value, uint64_t us)
{
    metrics_put_series(out, name, s, label, value);
    mk_buf_printf(out, " %llu.%06llu\n", (unsigned long long)(us / 1000000),
                  (unsigned long long)(us % 1000000));
}

static void metrics_put_fact(struct mk_buf *out, const struct metric *m, const struct mk_subject *s,
                             const void *facts)
{
    metrics_put_sample(out, m->name, s, NULL, MK_STR(""), metrics_value_of(m, facts));
}

/** The first 16 digits: a name for people and panels, not an identity. */
static struct mk_str metrics_short_hex(const void *id, char out[17])
{
    mk_hex(out, id, 8);
    return (struct mk_str){out, 16};
}

/* --- the node as a whole --------------------------------------------------------------- */

struct node_facts {
    uint64_t up_s, ready, components, http_requests, store_healthy;
    struct mk_net_stats net;
    struct mk_relay_stats relay;
    struct mk_discovery_stats discovery;
    struct mk_store_stats store;
    struct mk_witness_status witness;
};

#define FACT(field) FIELD(struct node_facts, field)
static const struct metric node_metrics[] = {
    {"node_up_seconds", GAUGE, FACT(up_s), "Seconds since the node started."},
    {"node_ready", GAUGE, FACT(ready), "1 when /readyz answers 200."},
    {"node_components", GAUGE, FACT(components), "Components that run here."},
    {"http_requests_total", COUNTER, FACT(http_requests),
     "Requests to the operators' HTTP server."},
    {"net_links", GAUGE, FACT(net.links), "Links that are up."},
    {"net_dials_total", COUNTER, FACT(net.dials), "Connections tried."},
    {"relay_circuits", GAUGE, FACT(relay.circuits), "Links that this node carries for others."},
    {"relay_bytes_total", COUNTER, FACT(relay.bytes), "Bytes carried for others."},
    {"relay_refused_total", COUNTER, FACT(relay.refused),
     "Requests that the rules or limits of the relay refused."},
    {"net_handshakes", GAUGE, FACT(net.handshakes), "Inbound handshakes under way."},
    {"net_unfinished_bytes", GAUGE, FACT(net.unfinished_bytes),
     "Bytes of partly received messages."},
    {"net_handshakes_refused_total", COUNTER, FACT(net.handshakes_refused),
     "Inbound connections that did not complete authentication."},
    {"net_links_refused_total", COUNTER, FACT(net.links_refused),
     "Inbound connections refused before or after authentication."},
    {"discovery_entries", GAUGE, FACT(discovery.entries), "Peer entries held."},
    {"discovery_deployments", GAUGE, FACT(discovery.deployments), "Deployments held."},
    {"discovery_revocation_lists", GAUGE, FACT(discovery.lists), "Lists of revoked tickets held."},
    {"discovery_held_bytes", GAUGE, FACT(discovery.bytes), "Bytes of all records held."},
    {"discovery_records_refused_total", COUNTER, FACT(discovery.refused),
     "Records received and refused."},
    {"discovery_expelled_total", COUNTER, FACT(discovery.expelled),
     "Conversations closed because the peer sent invalid data."},
    {"discovery_conversations", GAUGE, FACT(discovery.conversations),
     "Peers that gossip with this one now."},
    {"discovery_neighbours", GAUGE, FACT(discovery.neighbours),
     "Gossip peers that this node dialed."},
    {"discovery_lan_heard_total", COUNTER, FACT(discovery.lan_heard),
     "Multicast DNS announcements of peers in this universe."},
    {"discovery_lan_ignored_total", COUNTER, FACT(discovery.lan_ignored),
     "Multicast datagrams ignored: malformed, over the rate limit, or from another universe."},
    {"discovery_displaced_total", COUNTER, FACT(discovery.displaced),
     "Records evicted from a full table."},
    {"discovery_comparisons_total", COUNTER, FACT(discovery.comparisons),
     "Synchronization rounds completed."},
    {"discovery_lapsed_total", COUNTER, FACT(discovery.lapsed),
     "Requests for announced records that timed out."},
    {"store_healthy", GAUGE, FACT(store_healthy),
     "0 while the disk is full, or after a write to the log has failed."},
    {"store_frames_total", COUNTER, FACT(store.frames),
     "Frames written to the log, each with one sync."},
    {"store_written_bytes_total", COUNTER, FACT(store.bytes), "Bytes written to the log."},
    {"store_segments", GAUGE, FACT(store.segments), "Files of the log."},
    {"quote_verifications_total", COUNTER, FACT(witness.verifications),
     "Quotes of peers verified."},
    {"quotes_made_total", COUNTER, FACT(witness.quotes), "Quotes made here."},
};

static void metrics_put_node(struct mk_node *n, struct mk_buf *out)
{
    struct node_facts f = {.up_s = (mk_now(n->env) - n->opened_ns) / MK_S,
                           .ready = mk_node_ready(n, NULL),
                           .components = n->labels.n,
                           .http_requests = n->http_requests,
                           .store_healthy = mk_node_can_store(n)};

    mk_net_stats(n->network->net, &f.net);
    f.relay = mk_relaying_stats(n);
    mk_discovery_stats(n->network->discovery, &f.discovery);
    mk_store_stats(n->store, &f.store);
    if (n->network->witness != NULL)
        mk_witness_status(n->network->witness, &f.witness);
    for (size_t m = 0; m < MK_COUNT(node_metrics); m++) {
        metrics_head_of(out, &node_metrics[m]);
        metrics_put_plain(out, node_metrics[m].name, metrics_value_of(&node_metrics[m], &f));
    }
}

static void metrics_put_both_ways(struct mk_buf *out, const char *name, const char *help,
                                  uint64_t in, uint64_t sent)
{
    mk_series_head(out, name, "counter", help);
    metrics_put_one(out, name, "direction", MK_STR("in"), in);
    metrics_put_one(out, name, "direction", MK_STR("out"), sent);
}

static void metrics_put_net(struct mk_node *n, struct mk_buf *out)
{
    struct mk_discovery_stats d;
    struct mk_net_stats net;

    mk_net_stats(n->network->net, &net);
    mk_discovery_stats(n->network->discovery, &d);
    metrics_put_both_ways(out, "net_bytes_total", "Bytes on links.", net.bytes_in, net.bytes_out);
    metrics_put_both_ways(out, "net_messages_total", "Messages of conversations.", net.messages_in,
                          net.messages_out);
    metrics_put_both_ways(out, "discovery_records_total", "Records passed on by gossip.",
                          d.records_in, d.records_out);
    mk_series_head(out, "discovery_refused_total", "counter", "Records refused, by reason.");
    for (unsigned i = 0; i < MK_RUMOURS; i++)
        metrics_put_one(out, "discovery_refused_total", "reason", mk_str_of(mk_rumour_name(i)),
                        d.refused_by[i]);
    mk_series_head(out, "net_refused_total", "counter",
                   "Inbound connections that never came up, by code.");
    for (unsigned i = 0; i < MK_NET_CLOSES; i++) {
        if (net.refused_by[i] > 0)
            metrics_put_one(out, "net_refused_total", "code", mk_str_of(mk_close_name(i)),
                            net.refused_by[i]);
    }
}

static void metrics_put_syncs(struct mk_node *n, struct mk_buf *out)
{
    struct mk_store_stats s;
    uint64_t below = 0;

    mk_store_stats(n->store, &s);
    mk_series_head(out, "store_sync_seconds", "histogram",
                   "How long a frame's write and sync took.");
    for (unsigned i = 0; i < MK_STORE_BUCKETS; i++) {
        below += s.sync_buckets[i];
        mk_buf_printf(out, PREFIX "store_sync_seconds_bucket{le=\"%u.%06u\"} %llu\n",
                      mk_store_bucket_us[i] / 1000000, mk_store_bucket_us[i] % 1000000,
                      (unsigned long long)below);
    }
    mk_buf_printf(out, PREFIX "store_sync_seconds_bucket{le=\"+Inf\"} %llu\n",
                  (unsigned long long)s.frames);
    mk_buf_printf(out, PREFIX "store_sync_seconds_sum %llu.%09llu\n",
                  (unsigned long long)(s.sync_ns / MK_S), (unsigned long long)(s.sync_ns % MK_S));
    metrics_put_plain(out, "store_sync_seconds_count", s.frames);
}

/* --- admission ------------------------------------------------------------------------- */

struct issuer_facts {
    uint64_t fresh, signed_s, revoked;
};
#undef FACT
#define FACT(field) FIELD(struct issuer_facts, field)

static const struct metric issuer_metrics[] = {
    {"issuer_list_fresh", GAUGE, FACT(fresh), "1 when revocations of the last 24 hours are known."},
    {"issuer_list_timestamp_seconds", GAUGE, FACT(signed_s),
     "When the newest list was signed; 0: there is none."},
    {"issuer_revoked_tickets", GAUGE, FACT(revoked), "Tickets on the newest revocation list."},
};

static void metrics_put_issuers(struct mk_node *n, struct mk_buf *out)
{
    struct mk_issuer_state st;
    char hex[17];

    for (size_t m = 0; m < MK_COUNT(issuer_metrics); m++) {
        metrics_head_of(out, &issuer_metrics[m]);
        for (size_t i = 0; mk_issuer_book_state(n->network->issuers, i, &st, mk_wall_ms(n->env));
             i++) {
            const struct issuer_facts f = {st.fresh, st.list_version / 1000, st.revoked};

            metrics_put_one(out, issuer_metrics[m].name, "issuer",
                            metrics_short_hex(st.root.b, hex),
                            metrics_value_of(&issuer_metrics[m], &f));
        }
    }
}

/* --- components ------------------------------------------------------------------------ */

struct component_facts {
    const struct mk_host *host;
    const struct mk_subject *subject;
    struct mk_group_status st;
    struct mk_serve_stats serve;
    struct mk_filestore_status files;
    struct mk_ordering ordering;
    uint64_t simplex, awaits_switch;
    uint64_t conflicts, writes_blocked, short_of_room, clock_s;
    uint64_t leading, failed, retired, roster, on_roster, time_s, certified_s, expires_s, queued;
};

#undef FACT
#define FACT(field) FIELD(struct component_facts, field)
static const struct metric component_metrics[] = {
    {"component_leading", GAUGE, FACT(leading), "1 at the member that leads."},
    {"component_has_leader", GAUGE, FACT(st.has_leader), "1 when a leader is known."},
    {"component_short_of_room", GAUGE, FACT(short_of_room),
     "1 while this member is short of memory or disk space."},
    {"component_writes_blocked", GAUGE, FACT(writes_blocked),
     "1 when writes cannot succeed although there is a leader."},
    {"component_clock_seconds", GAUGE, FACT(clock_s), "This member's own clock, in unix time."},
    {"component_failed", GAUGE, FACT(failed), "1 when this member has stopped."},
    {"component_retired", GAUGE, FACT(retired), "1 once its retirement marker is applied."},
    {"component_term", GAUGE, FACT(st.term), "The term of the member that leads."},
    {"component_simplex", GAUGE, FACT(simplex), "1 when Simplex orders the log, and 0 for Raft."},
    {"component_awaits_switch", GAUGE, FACT(awaits_switch),
     "1 while a committee with majority trust is still on Raft."},
    {"component_view", GAUGE, FACT(ordering.view), "The present view of Simplex; 0 under Raft."},
    {"component_commit_index", GAUGE, FACT(st.commit), "Entries known to be committed."},
    {"component_applied_index", GAUGE, FACT(st.applied), "Entries applied."},
    {"component_last_index", GAUGE, FACT(st.last), "Entries in the log."},
    {"component_snapshot_index", GAUGE, FACT(st.snapshot), "Entry of the newest snapshot."},
    {"component_damages_total", COUNTER, FACT(st.damages),
     "Stored records or snapshots that were found damaged."},
    {"component_conflicts", GAUGE, FACT(conflicts),
     "Files of evidence that members signed two histories, until they are set aside."},
    {"component_mended_total", COUNTER, FACT(st.mended),
     "Times this member was refilled from the others after damage."},
    {"component_forgot_total", COUNTER, FACT(st.forgot),
     "Times a follower had lost entries that it acknowledged to this leader."},
    {"component_epoch", GAUGE, FACT(st.epoch), "Epoch of the present roster."},
    {"component_time_seconds", GAUGE, FACT(time_s),
     "Machine time as Unix time; 0 until it is set."},
    {"component_commits_total", COUNTER, FACT(st.commits), "Commits of all surfaces."},
    {"component_certificates_total", COUNTER, FACT(st.certificates),
     "Certificates assembled here."},
    {"component_certified_time_seconds", GAUGE, FACT(certified_s),
     "Machine time of the newest certificate."},
    {"component_executed_total", COUNTER, FACT(st.executed), "Commands applied since the start."},
    {"component_answered_total", COUNTER, FACT(st.answered), "Commands answered here."},
    {"component_members", GAUGE, FACT(roster), "Size of the present roster."},
    {"component_on_roster", GAUGE, FACT(on_roster), "1 when this node is on that roster."},
    {"component_members_refused", GAUGE, FACT(st.refused),
     "Other members that the ACL refuses now."},
    {"component_members_linked", GAUGE, FACT(st.links), "Other members that are linked."},
    {"component_clients", GAUGE, FACT(st.clients), "Clients admitted."},
    {"component_readers", GAUGE, FACT(st.readers), "Readers admitted."},
    {"component_admission_end_seconds", GAUGE, FACT(expires_s),
     "Unix time at which the next admission expires; 0 if none does."},
    {"component_driver_queue", GAUGE, FACT(queued), "Commands queued by the driver."},
    {"component_files", GAUGE, FACT(files.files), "Committed files that the state names."},
    {"component_files_bytes", GAUGE, FACT(files.bytes), "Bytes of those files."},
    {"component_files_missing", GAUGE, FACT(files.missing), "Files that this member lacks."},
    {"component_files_lost", GAUGE, FACT(files.lost), "Files that no member has any more."},
    {"component_files_damaged_total", COUNTER, FACT(files.damaged),
     "Files that were found damaged or gone."},
    {"reader_commits_sent_total", COUNTER, FACT(serve.commits_sent), "Commits sent to readers."},
    {"reader_snapshots_sent_total", COUNTER, FACT(serve.snapshots_sent),
     "Snapshots sent to readers."},
    {"reader_lookups_total", COUNTER, FACT(serve.lookups_answered), "Keys looked up with a proof."},
    {"read_transactions", GAUGE, FACT(serve.transactions), "Read transactions that are held."},
    {"read_transactions_bytes", GAUGE, FACT(serve.transaction_bytes),
     "Memory that the maps' earlier states take for them."},
    {"reader_fell_behind_total", COUNTER, FACT(serve.fell_behind),
     "Readers that fell behind the retained history."},
};

static void metrics_gather(struct component_facts *f, const struct mk_subject *subject)
{
    const struct mk_host *h = subject->of;
    const struct mk_roster *roster = mk_group_roster(h->group);
    uint64_t expires_ms = mk_group_expires_ms(h->group);
    char cause[MK_REASON_MAX];

    *f = (struct component_facts){.host = h, .subject = subject, .queued = h->commands.queued};
    mk_group_status(h->group, &f->st);
    mk_group_serve_stats(h->group, &f->serve);
    if (mk_group_filestore(h->group) != NULL)
        mk_filestore_status(mk_group_filestore(h->group), &f->files);
    mk_ordering_of(h->group, &f->ordering);
    f->simplex = f->ordering.is_simplex;
    f->awaits_switch = f->ordering.awaits_switch;
    f->leading = f->st.state == MK_GROUP_LEADING;
    f->failed = f->st.state == MK_GROUP_FAILED;
    f->conflicts = mk_group_conflicts(h->group);
    f->short_of_room = mk_headroom_explain(h->group, cause);
    f->writes_blocked = mk_group_writes_blocked(h->group, cause);
    f->clock_s = mk_time_own_ms(h->group) / 1000;
    f->retired = mk_host_marker(h).n > 0;
    f->roster = roster->peers.n;
    f->on_roster = mk_roster_has(roster, mk_network_peer(h->of->network));
    f->time_s = f->st.time_ms / 1000;
    f->certified_s = f->st.certified_ms / 1000;
    f->expires_s = expires_ms == UINT64_MAX ? 0 : expires_ms / 1000;
}

static void metrics_put_refusals(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    char clause[24];
    struct mk_refusal r;

    mk_series_head(out, "component_refused_total", "counter",
                   "Members, clients and readers refused, by clause of the ACL.");
    for (size_t k = 0; k < n; k++) {
        for (unsigned i = 0; mk_group_refusal(v[k].host->group, i, &r); i++) {
            snprintf(clause, sizeof clause, "%u", r.clause);
            metrics_put_sample(out, "component_refused_total", v[k].subject, "clause",
                               mk_str_of(clause), r.count);
        }
    }
}

static void metrics_put_lags(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    char detail[MK_REASON_MAX], hex[17];
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    mk_series_head(out, "component_member_lag", "gauge",
                   "Entries by which a member lags; only the leader reports it.");
    for (size_t k = 0; k < n; k++) {
        for (unsigned i = 0; v[k].leading != 0 &&
                             mk_group_member(v[k].host->group, i, &peer, &linked, &match, detail);
             i++)
            metrics_put_sample(out, "component_member_lag", v[k].subject, "member",
                               metrics_short_hex(peer.b, hex), mk_sub_sat(v[k].st.last, match));
    }
}

#undef FACT
#define FACT(field) FIELD(struct mk_ordering_member, field)
static const struct metric member_metrics[] = {
    {"component_member_leads_view", GAUGE, FACT(leads_view),
     "1 for the leader of the present view."},
    {"component_member_turns_total", COUNTER, FACT(turns), "Views that a member was to lead."},
    {"component_member_missed_turns_total", COUNTER, FACT(missed),
     "Those that ended without its block."},
    {"component_member_failing", GAUGE, FACT(is_failing),
     "1 when a linked member has missed half of its recent turns."},
    {"component_member_slow", GAUGE, FACT(is_slow),
     "1 when a member's votes or signatures arrive late."},
    {"component_member_not_signing", GAUGE, FACT(is_unsigning),
     "1 when a member keeps up with the log, but its signatures are missing or invalid."},
    {"component_member_floods", GAUGE, FACT(floods),
     "1 when a member exceeds its share of the log or of a link."},
    {"component_member_conflict", GAUGE, FACT(has_conflict),
     "1 when evidence shows that a member signed conflicting statements."},
};

static void metrics_put_member(struct mk_buf *out, const struct metric *metric,
                               const struct component_facts *f, const struct mk_ordering_member *m)
{
    const json_t *hosts = json_object_get(f->host->of->outline, "hosts");
    const char *name =
        json_string_value(json_object_get(json_object_get(hosts, MK_HEX(&m->peer)), "name"));
    struct mk_subject member = {0};

    mk_buf_put(&member.labels, f->subject->labels.p, f->subject->labels.n);
    mk_subject_label_id(&member, "member", m->peer.b);
    mk_subject_label(&member, "owner", mk_str_of(name != NULL ? name : ""));
    metrics_put_fact(out, metric, &member, m);
    mk_buf_done(&member.labels);
}

static void metrics_put_members(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    for (size_t m = 0; m < MK_COUNT(member_metrics); m++) {
        metrics_head_of(out, &member_metrics[m]);
        for (const struct component_facts *f = v; f < v + n; f++)
            for (size_t i = 0; (f->simplex || f->awaits_switch) && i < f->ordering.n; i++)
                metrics_put_member(out, &member_metrics[m], f, &f->ordering.members[i]);
    }
}

static void metrics_put_paths(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    static const char *const names[] = {"component_member_rtt_seconds", "component_member_relayed"};
    char detail[MK_REASON_MAX], hex[17];
    struct mk_group_path path;
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    for (unsigned m = 0; m < 2; m++) {
        mk_series_head(out, names[m], "gauge",
                       m == 0 ? "Smoothed round trip to a linked member."
                              : "1 when the link to a member goes through a relay.");
        for (size_t k = 0; k < n; k++) {
            const struct mk_group *g = v[k].host->group;

            for (unsigned i = 0; mk_group_member(g, i, &peer, &linked, &match, detail); i++) {
                struct mk_str member = metrics_short_hex(peer.b, hex);

                if (!mk_group_path(g, i, &path))
                    continue;
                if (m == 0)
                    metrics_put_us(out, names[m], v[k].subject, "member", member, path.rtt_us);
                else
                    metrics_put_sample(out, names[m], v[k].subject, "member", member,
                                       path.way.kind == MK_PATH_RELAYED);
            }
        }
    }
}

static void metrics_put_timeouts(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    mk_series_head(out, "component_election_timeout_seconds", "gauge",
                   "The election timeout in use.");
    for (size_t k = 0; k < n; k++)
        metrics_put_us(out, "component_election_timeout_seconds", v[k].subject, NULL, MK_STR(""),
                       1000 * v[k].st.timeout_ms);
}

static void metrics_put_uncertified(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    mk_series_head(
        out, "surface_uncertified_seconds", "gauge",
        "Age of the oldest uncertified commit made since this process started; 0 if none.");
    for (size_t k = 0; k < n; k++) {
        const struct mk_host *h = v[k].host;
        const struct mk_machine_ops *ops = h->machine->ops;

        for (unsigned i = 0; i < ops->n_surfaces; i++)
            metrics_put_sample(out, "surface_uncertified_seconds", v[k].subject, "surface",
                               mk_str_of(ops->surfaces[i].name),
                               mk_group_uncertified_ms(h->group, i) / 1000);
    }
}

static void metrics_put_surfaces(struct mk_buf *out, const struct component_facts *v, size_t n)
{
    static const char *const names[] = {"surface_commits_total", "surface_certified_index"};
    const struct mk_certificate *c;

    for (unsigned m = 0; m < 2; m++) {
        mk_series_head(out, names[m], m == 0 ? "counter" : "gauge",
                       m == 0 ? "Commits of a surface." : "Index of the newest certified commit.");
        for (size_t k = 0; k < n; k++) {
            const struct mk_host *h = v[k].host;
            const struct mk_machine_ops *ops = h->machine->ops;

            for (unsigned i = 0; i < ops->n_surfaces; i++) {
                struct mk_id id = mk_surface_id(&ops->surfaces[i], &h->stable_id);
                uint64_t certified =
                    mk_group_certificate(h->group, &id, &c) == 0 ? c->head.index : 0;

                metrics_put_sample(
                    out, names[m], v[k].subject, "surface", mk_str_of(ops->surfaces[i].name),
                    m == 0 ? mk_surface_index(mk_group_surfaces(h->group), i) : certified);
            }
        }
    }
}

static void metrics_add_host(struct mk_subjects *hosts, const struct mk_host *h)
{
    mk_subject_label(mk_subjects_add(hosts, h, &h->deployment), "component", h->label);
}

static void metrics_put_components(struct mk_node *n, struct mk_buf *out)
{
    struct component_facts *v = mk_alloc((n->labels.n + 1) * sizeof *v);
    struct mk_subjects hosts = {0};
    size_t n_facts = n->labels.n;

    mk_list_each_of (struct mk_host, host, &n->hosts, node)
        metrics_add_host(&hosts, host);
    mk_list_each_of (const struct mk_host, h, &n->driven, driven) {
        if (h->mirror != NULL) /* it has its driver's metrics alone */
            metrics_add_host(&hosts, h);
    }
    mk_subjects_distinguish(&hosts, "deployment");
    for (size_t k = 0; k < n_facts; k++)
        metrics_gather(&v[k], &hosts.v[k]);
    for (size_t m = 0; m < MK_COUNT(component_metrics); m++) {
        metrics_head_of(out, &component_metrics[m]);
        for (size_t k = 0; k < n_facts; k++)
            metrics_put_fact(out, &component_metrics[m], v[k].subject, &v[k]);
    }
    metrics_put_refusals(out, v, n_facts);
    metrics_put_lags(out, v, n_facts);
    metrics_put_members(out, v, n_facts);
    metrics_put_paths(out, v, n_facts);
    metrics_put_timeouts(out, v, n_facts);
    metrics_put_surfaces(out, v, n_facts);
    metrics_put_uncertified(out, v, n_facts);
    mk_skips_metrics(&hosts, n_facts, out);
    mk_caps_metrics(&hosts, &n->network->capped, out);
    mk_drivers_metrics(&hosts, out);
    mk_subjects_done(&hosts);
    mk_free(v);
}

/* --- producers' own streams, and what is consumed ---------------------------------------- */

#undef FACT
#define FACT(field) FIELD(struct mk_producer_stats, field)
static const struct metric stream_metrics[] = {
    {"stream_items_total", COUNTER, FACT(sent), "Items sent."},
    {"stream_bytes_total", COUNTER, FACT(bytes), "Bytes of the items sent."},
    {"stream_delivered_total", COUNTER, FACT(delivered), "Items handed to subscribers' links."},
    {"stream_dropped_total", COUNTER, FACT(dropped), "Items skipped for slow subscribers."},
    {"stream_closed_slow_total", COUNTER, FACT(closed_slow), "Subscribers closed for being slow."},
    {"stream_refused_total", COUNTER, FACT(refused), "Subscriptions refused."},
    {"stream_expired_total", COUNTER, FACT(expired), "Subscribers whose admission ended."},
    {"stream_missed_total", COUNTER, FACT(missed),
     "Items discarded before a subscriber reconnected."},
    {"stream_subscribers", GAUGE, FACT(subscribers), "Subscribers now."},
    {"stream_lag_items", GAUGE, FACT(lag_items_max), "Items by which the slowest subscriber lags."},
    {"stream_retained_bytes", GAUGE, FACT(retained_bytes), "Bytes kept for subscribers."},
};

static void metrics_put_streams(struct mk_node *n, struct mk_buf *out)
{
    char hex[17];

    for (size_t m = 0; m < MK_COUNT(stream_metrics); m++) {
        metrics_head_of(out, &stream_metrics[m]);
        mk_list_each_of (const struct mk_producer, producer, &n->network->streams.producers, node) {
            struct mk_producer_stats st;

            mk_producer_stats(producer, &st);
            metrics_put_one(out, stream_metrics[m].name, "surface",
                            metrics_short_hex(producer->options.surface.b, hex),
                            metrics_value_of(&stream_metrics[m], &st));
        }
    }
}

static void metrics_put_stream_refusals(struct mk_node *n, struct mk_buf *out)
{
    struct mk_stream_refusal r;
    char clause[24];

    mk_series_head(out, "stream_refused_by_total", "counter",
                   "Subscriptions refused or ended, by cause.");
    mk_list_each_of (const struct mk_producer, producer, &n->network->streams.producers, node) {
        struct mk_subject s = {0};

        mk_subject_label_id(&s, "surface", producer->options.surface.b);
        for (unsigned i = 0; mk_producer_refusal(producer, i, &r); i++) {
            const char *name = mk_refused_by(r.clause);

            snprintf(clause, sizeof clause, "%d", r.clause);
            metrics_put_sample(out, "stream_refused_by_total", &s, "clause",
                               mk_str_of(name != NULL ? name : clause), r.count);
        }
        mk_buf_done(&s.labels);
    }
}

#undef FACT
#define FACT(field) FIELD(struct mk_consumer_stats, field)
static const struct metric consumer_metrics[] = {
    {"consumer_subscribed", GAUGE, FACT(subscribed), "1 while it is subscribed."},
    {"consumer_items_total", COUNTER, FACT(items), "Items delivered to the program."},
    {"consumer_lost_total", COUNTER, FACT(lost), "Items lost permanently."},
    {"consumer_refusals_total", COUNTER, FACT(refusals), "Subscriptions refused by either side."},
    {"consumer_lag_items", GAUGE, FACT(lag_items), "Items the producer has and we do not."},
};

static void metrics_put_consumers(struct mk_node *n, struct mk_buf *out)
{
    struct mk_subjects all = {0};

    mk_list_each_of (const struct mk_consumer, c, &n->network->streams.consumers, node) {
        struct mk_subject *s = mk_subjects_add(&all, c, NULL);

        mk_subject_label_id(s, "surface", c->options.surface.b);
        mk_subject_label_id(s, "producer", c->options.producer.b);
    }
    mk_subjects_distinguish(&all, NULL);
    for (size_t m = 0; m < MK_COUNT(consumer_metrics); m++) {
        metrics_head_of(out, &consumer_metrics[m]);
        for (size_t k = 0; k < all.n; k++) {
            struct mk_consumer_stats f;

            mk_consumer_stats(all.v[k].of, &f);
            metrics_put_fact(out, &consumer_metrics[m], &all.v[k], &f);
        }
    }
    mk_subjects_done(&all);
}

/* --- what is bound, what is shown ------------------------------------------------------------ */

struct bond_facts {
    uint64_t ready, linked, certified_s;
};

#undef FACT
#define FACT(field) FIELD(struct bond_facts, field)
static const struct metric bond_metrics[] = {
    {"bond_ready", GAUGE, FACT(ready), "1 while a member of the bound component is linked."},
    {"bond_members_linked", GAUGE, FACT(linked), "Linked members of the bound component."},
    {"bond_certified_time_seconds", GAUGE, FACT(certified_s),
     "Machine time of the newest certificate seen."},
};

static void metrics_put_bonds(struct mk_node *n, struct mk_buf *out)
{
    struct mk_subjects all = {0};

    mk_list_each_of (const struct mk_bond, b, &n->network->bonds, node)
        mk_subject_label(mk_subjects_add(&all, b, &b->reference.stable_id), "component",
                         b->reference.label);
    mk_subjects_distinguish(&all, "stable_id");
    for (size_t m = 0; m < MK_COUNT(bond_metrics); m++) {
        metrics_head_of(out, &bond_metrics[m]);
        for (size_t k = 0; k < all.n; k++) {
            struct mk_bond_status st;
            struct bond_facts f;

            mk_bond_status(all.v[k].of, &st);
            f = (struct bond_facts){st.state == MK_BOND_READY, st.linked, st.certified_ms / 1000};
            metrics_put_fact(out, &bond_metrics[m], &all.v[k], &f);
        }
    }
    mk_subjects_done(&all);
}

/** The tickets shown: a monitor warns before the first of them ends. */
static void metrics_put_tickets(struct mk_node *n, struct mk_buf *out)
{
    const struct mk_wallet *w = &n->network->wallet;
    char hex[17];

    mk_series_head(out, "ticket_end_seconds", "gauge",
                   "Unix time at which a ticket of this node expires.");
    for (size_t i = 0; i < w->n; i++) {
        struct mk_claims claims;

        if (mk_ticket_claims(&claims, w->v[i]))
            metrics_put_one(out, "ticket_end_seconds", "jti", metrics_short_hex(claims.jti, hex),
                            claims.exp);
    }
}

void mk_node_metrics(struct mk_node *n, struct mk_buf *out)
{
    char build[MK_BUILD_ID_TEXT];

    metrics_put_node(n, out);
    mk_series_head(out, "build_info", "gauge", "Always 1; the label names the build that runs.");
    metrics_put_one(out, "build_info", "build", mk_str_of(mk_build_id(build)), 1);
    metrics_put_net(n, out);
    metrics_put_syncs(n, out);
    metrics_put_issuers(n, out);
    metrics_put_components(n, out);
    metrics_put_streams(n, out);
    metrics_put_stream_refusals(n, out);
    metrics_put_consumers(n, out);
    metrics_put_bonds(n, out);
    metrics_put_tickets(n, out);
}
