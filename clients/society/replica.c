/* replica.c - a read replica of a society admits by the member list, as a host does (gate.c).
 *
 * It is an ordinary member and not a host, since every host is an admin and may be given a vote. It
 * follows the workspace's certified map `members` through any host, and renews its own tickets. A
 * replica that may not read that map has only the founder's tickets to go by. */
#include "credentials/credentials.h"
#include "gateway/directory/roots.h"
#include "internal.h"
#include "trouble.h"
#include "workspace/workspace.h"

#include <coalition/bind.h>
#include <mosaik/map.h>
#include <mosaik/member.h>

#define REPLICA_RENEW_MS 10000u
#define RETRY_TICKS 5u

struct society_replica {
    struct society_node s; /* its options, renewer and view */
    bool is_member;        /* the folder is its own; else it is only read */
    struct mk_bond *bond;
    struct mk_map *members, *details; /* the latter once the list says that it exists */
    bool ended;                       /* those maps must be opened again */
    unsigned ticks;
    struct mk_timer tick, reload;
    struct mk_fault renewal, list; /* the troubles that were last logged */
};

static void replica_warn(struct society_replica *r, const char *text)
{
    r->s.o.log(r->s.o.log_arg, &(struct mk_log_line){"society", .warning = true, .text = text});
}

/* --- the member list -------------------------------------------------------------------------- */

static void replica_load_list(struct society_replica *r, struct membership_list *ret)
{
    struct mk_id cursor = {0};
    struct mk_bytes key, value;
    struct mk_arena a = {0};
    struct membership_record *v = mk_arena_take(&a, (mk_map_size(r->members) + 1) * sizeof *v);
    size_t n = 0;

    while (mk_map_each(r->members, &cursor, &key, &value))
        n += mk_decode(&v[n], &membership_record_type, value, &a, NULL) == 0;
    membership_list_set(ret, v, n);
    mk_arena_done(&a);
    for (cursor = MK_ZERO_ID; r->details != NULL && mk_map_synced(r->details) &&
                              mk_map_each(r->details, &cursor, &key, &value);)
        membership_list_add_details(ret, key, value);
    if (membership_list_founder(ret) == NULL) /* the founder has not imported it all yet */
        membership_list_done(ret);
}

static void replica_open_map(struct society_replica *r, struct mk_map **ret, unsigned surface);

static void replica_reload_cb(struct mk_timer *t)
{
    struct society_replica *r = mk_container_of(t, struct society_replica, reload);
    struct society_view *v = &r->s.view;
    const struct membership_record *founder;
    struct membership_list next = {0};

    if (r->members == NULL || !mk_map_synced(r->members))
        return;
    replica_load_list(r, &next);
    if (r->details == NULL && membership_list_revision(&next) >= MEMBERSHIP_DETAILS_SINCE)
        replica_open_map(r, &r->details, WORKSPACE_MEMBER_DETAILS);
    if (!membership_list_is_whole(&next, mk_map_version(r->members))) {
        membership_list_done(&next);
        return;
    }
    membership_list_done(&v->list);
    v->list = next;
    founder = membership_list_founder(&v->list);
    v->by_quorum |= founder != NULL && (mk_bond_tolerates_liars(r->bond) ||
                                        founder->ended != membership_standing_Member);
    v->holding = false;
    r->list.text[0] = '\0';
    mk_hosted_recheck(r->s.o.node);
}

static void replica_synced_cb(struct mk_map *m)
{
    struct society_replica *r = mk_map_owner(m);

    mk_timer_start(r->s.o.loop, &r->reload, 0);
}

static void replica_changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                               uint64_t version)
{
    (void)key;
    (void)value;
    (void)version;
    replica_synced_cb(m);
}

/* The last list stays in force. */
static void replica_ended_cb(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct society_replica *r = mk_map_owner(m);
    struct mk_fault why;

    r->ended = true;
    mk_fault(&why, status, "the replica cannot follow the member list: %.300s",
             fault != NULL ? fault->text : mk_strerror(status));
    if (coa_trouble_note(&r->list, why.text))
        replica_warn(r, why.text);
}

static void replica_open_map(struct society_replica *r, struct mk_map **ret, unsigned surface)
{
    static const struct mk_map_cbs cbs = {replica_synced_cb, replica_changed_cb, replica_ended_cb};

    if (mk_map_open(r->bond, ret, &workspace_surfaces[surface], &cbs, r) != 0)
        r->ended = true;
}

static void replica_follow(struct society_replica *r)
{
    mk_map_close(r->members);
    mk_map_close(r->details);
    r->members = r->details = NULL;
    r->ended = false;
    replica_open_map(r, &r->members, WORKSPACE_MEMBERS);
}

static bool replica_has_ticket(const struct society_replica *r, const struct mk_id *stable_id)
{
    size_t n;
    const struct mk_bytes *tickets = mk_network_tickets(r->s.renewer.net, &n);
    struct mk_claims claims;

    for (size_t i = 0; i < n; i++) {
        if (mk_ticket_claims(&claims, tickets[i]) && mk_id_eq(&claims.aud, stable_id))
            return true;
    }
    return false;
}

/* Leaves r->bond NULL if the hosts would refuse it. */
static int replica_bind(struct society_replica *r, struct mk_fault *reterr)
{
    struct coa_disk_loader files = coa_disk_loader(r->s.o.loop);
    struct coa_coalition_file f = {0};
    struct coa_component workspace;
    struct mk_arena a = {0};
    int rv = coa_file_open(&f, mk_files_join(&a, r->s.o.folder, MK_STR(MEMBERSHIP_COALITION)),
                           &files.base.loader, reterr);

    if (rv == 0)
        rv = coa_file_component(&workspace, &f, "workspace", &a, reterr);
    if (rv == 0 && (r->is_member || replica_has_ticket(r, &workspace.reference.stable_id)))
        rv = mk_bond_open(r->s.renewer.net, &r->bond, &workspace.reference, reterr);
    coa_coalition_file_done(&f);
    mk_arena_done(&a);
    return rv;
}

/* --- its own membership ----------------------------------------------------------------------- */

/* The node's tickets of other issuers stay. */
static void replica_show_tickets(struct society_replica *r)
{
    const struct membership *m = &r->s.renewer.m;
    struct mk_bytes all[MK_TICKETS_MAX];
    struct mk_arena a = {0};
    struct mk_claims claims;
    size_t n = 0, n_held;
    const struct mk_bytes *held = mk_network_tickets(r->s.renewer.net, &n_held);

    for (; n < m->n_tickets; n++)
        all[n] = m->tickets[n];
    for (size_t i = 0; i < n_held && n < MK_COUNT(all); i++) {
        if (mk_ticket_claims(&claims, held[i]) &&
            !mk_id_eq(&claims.iss, &m->charter->ids.tickets_root))
            all[n++] = mk_arena_bytes(&a, held[i]);
    }
    mk_network_renew(r->s.renewer.net, all, n, NULL);
    mk_arena_done(&a);
}

static void replica_asked_cb(struct membership_renewer *renewer)
{
    struct society_replica *r = mk_container_of(renewer, struct society_replica, s.renewer);
    struct mk_fault why = {{0}};

    if (renewer->call.status != 0)
        mk_fault_from(&why, 0, &renewer->call.fault, "the tickets were not renewed: %s",
                      renewer->call.fault.text);
    else if (renewer->m.state.status.standing != membership_standing_Member)
        membership_explain(&renewer->m, why.text);
    else if (membership_notice(&renewer->m, why.text) == NULL)
        r->renewal.text[0] = '\0';
    if (why.text[0] != '\0' && coa_trouble_note(&r->renewal, why.text))
        replica_warn(r, why.text);
    if (renewer->call.granted.tickets.n > 0)
        replica_show_tickets(r);
}

static void replica_tick_cb(struct mk_timer *t)
{
    struct society_replica *r = mk_container_of(t, struct society_replica, tick);
    struct membership_renewer *renewer = &r->s.renewer;
    const bool retries = ++r->ticks % RETRY_TICKS == 0;

    if (r->is_member)
        membership_renewer_poll(renewer, 0);
    else if (retries && membership_read(&renewer->m, r->s.o.loop, r->s.o.folder, NULL) == 0)
        membership_require_hosts(&renewer->m, renewer->net);
    if (retries && r->ended)
        replica_follow(r);
    mk_timer_start(r->s.o.loop, t, mk_now(r->s.o.loop) + MK_S);
}

/* --- opening and closing ---------------------------------------------------------------------- */

static bool replica_owns_folder(const struct society_node_options *o)
{
    struct mk_arena a = {0};
    struct mk_key key = {0};
    const bool owns =
        credentials_key_read(o->loop, &key, mk_files_join(&a, o->folder, MK_STR("peer.key")),
                             NULL) == 0 &&
        mk_peer_eq(&key.peer, &o->key->peer);

    mk_key_done(&key);
    mk_arena_done(&a);
    return owns;
}

/* False: the folder has no society's files. */
static bool replica_read_folder(struct society_replica *r)
{
    const struct society_node_options *o = &r->s.o;
    struct membership *m = &r->s.renewer.m;

    if (membership_read(m, o->loop, o->folder, NULL) == 0)
        r->is_member = replica_owns_folder(o);
    else
        /* The charter stays NULL if this fails too. */
        (void)membership_charter_read(&m->charter, o->loop, o->folder, NULL);
    return m->charter != NULL && !mk_id_is_zero(&m->charter->workspace);
}

static int replica_start(struct society_replica *r, struct mk_fault *reterr)
{
    struct membership_renewer *renewer = &r->s.renewer;
    struct society_view *v = &r->s.view;
    int rv = r->is_member ? door_roots_recall(r->s.o.loop, r->s.o.folder, reterr) : 0;

    if (rv == 0)
        rv = membership_charter_introduce(renewer->m.charter, renewer->net, renewer->m.state.nearby,
                                          reterr);
    if (rv == 0 && r->is_member)
        replica_show_tickets(r);
    if (rv == 0)
        rv = replica_bind(r, reterr);
    if (rv != 0)
        return rv;
    membership_require_hosts(&renewer->m, renewer->net);
    mk_timer_start(r->s.o.loop, &r->tick, 0);
    if (r->bond == NULL) {
        replica_warn(r, "this replica is not a member of the society, so it depends on the "
                        "founder; to end that, have an admin invite it, run `coalition agent join "
                        "INVITATION --keep-key KEY -o DIR`, and name DIR's files in the node file");
        return 0;
    }
    v->holding = r->is_member;
    v->admitter = (struct mk_admitter){renewer->m.charter->ids.tickets_root, society_gate_ask};
    mk_issuer_book_admit_by(mk_network_issuers(renewer->net), &v->admitter);
    replica_follow(r);
    return 0;
}

int society_replica_open(struct society_replica **ret, const struct society_node_options *o,
                         struct mk_fault *reterr)
{
    struct society_replica *r = mk_alloc(sizeof *r);
    int rv = 0;
    bool found;

    r->s.o = *o;
    r->s.o.signer = NULL;
    r->s.renewer = (struct membership_renewer){.net = mk_node_network(o->node),
                                               .every_ms = REPLICA_RENEW_MS,
                                               .asked = replica_asked_cb,
                                               .key = o->key};
    r->tick.cb = replica_tick_cb;
    r->reload.cb = replica_reload_cb;
    found = replica_read_folder(r);
    if (found)
        rv = replica_start(r, reterr);
    *ret = found && rv == 0 ? r : NULL;
    if (*ret == NULL)
        society_replica_close(r);
    return rv;
}

void society_replica_close(struct society_replica *r)
{
    if (r == NULL)
        return;
    if (r->s.view.admitter.ask != NULL)
        mk_issuer_book_admit_by(mk_network_issuers(r->s.renewer.net), NULL);
    mk_timer_stop(&r->tick);
    mk_timer_stop(&r->reload);
    mk_map_close(r->details);
    mk_map_close(r->members);
    mk_bond_close(r->bond);
    membership_renewer_done(&r->s.renewer);
    membership_list_done(&r->s.view.list);
    mk_free(r);
}
