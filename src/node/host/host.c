/* host.c - one component as it runs in a node: its group's member, its driver, and the
 * driver's commands.
 *
 * A driver's commands are committed in the order they were given: one is in flight,
 * under one session and a rising number. A command whose outcome is not known (the
 * leader went, a time-out) is sent again under the same number, so it is committed
 * at most once and never overtaken. */
#include "group/core/consent.h"
#include "node/client/addresses.h"
#include "node/code.h"
#include "group/core/core.h"
#include "group/transport/replica.h"
#include "group/files/files.h"
#include "group/core/handover.h"
#include "group/roster/standby.h"
#include "group/certificates/conflicts.h"
#include "node/host/carry.h"
#include "node/host/countdown.h"
#include "node/page.h"
#include "node/skips.h"

#include <internal/code_hooks.h>
#include <internal/description.h>
#include <internal/outcome.h>
#include <mosaik/standing.h>
#include <stdio.h>
#include <string.h>

#define HOST_RETRY_NS (50 * MK_MS)
#define BOND_TIMEOUT_MS 10000u
#define READ_LEASE_MS 200u /* of the election's 300 ms: see consensus/lease.c */

struct queued_exec {
    struct mk_list node;
    struct mk_exec *x;
    size_t n;
    uint8_t command[];
};

static void host_send_next(struct mk_host_lane *l);

static struct queued_exec *host_front(struct mk_host_lane *l)
{
    return mk_container_of(l->queue.next, struct queued_exec, node);
}

static void host_retry_later(struct mk_host_lane *l)
{
    mk_timer_start(l->host->of->env, &l->retry, mk_now(l->host->of->env) + HOST_RETRY_NS);
}

static void host_retry_cb(struct mk_timer *t)
{
    host_send_next(mk_container_of(t, struct mk_host_lane, retry));
}

static void host_begin_session(struct mk_host_lane *l)
{
    mk_entropy(l->host->of->env, &l->session, sizeof l->session);
    l->number = 1;
}

/** The first command of the queue has its answer. */
static void host_answer(struct mk_host_lane *l, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct queued_exec *q = host_front(l);
    struct mk_exec *x = q->x;

    mk_list_del(&q->node);
    mk_free(q);
    l->queued--;
    l->number++;
    l->answered_ns = mk_now(l->host->of->env);
    if (status == MK_EUNKNOWN)
        host_begin_session(l);
    host_send_next(l);
    x->cb(x, status, outcome, fault);
}

static void host_submit_cb(struct mk_submit *s, int status, const struct mk_outcome *outcome)
{
    struct mk_host_lane *l = mk_container_of(s, struct mk_host_lane, submit);
    struct mk_fault fault = {{0}};

    l->in_flight = false;
    if (l->host->closing)
        return; /* the driver has gone, and its request with it */
    if (status == MK_EUNKNOWN && outcome != NULL) { /* MK_SESSION_NEVER_APPLIED */
        host_begin_session(l);
        host_send_next(l);
        return;
    }
    if (outcome == NULL && status != MK_ECANCELED && status != MK_EUNKNOWN) {
        host_retry_later(l);
        return;
    }
    if (outcome != NULL && status != 0)
        mk_outcome_fault(outcome, &fault);
    else if (status != 0)
        mk_fault(&fault, status, "%s", mk_strerror(status));
    host_answer(l, status, outcome, &fault);
}

/* The bond has retried under its own session; sent again, the command could be committed twice. */
static void host_bond_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct mk_host_lane *l = mk_container_of(x, struct mk_host_lane, exec);

    l->in_flight = false;
    if (!l->host->closing)
        host_answer(l, status, outcome, fault);
}

static void host_send_next(struct mk_host_lane *l)
{
    struct queued_exec *q;
    int rv;

    if (l->in_flight || mk_list_empty(&l->queue))
        return;
    q = host_front(l);
    l->submit.cb = host_submit_cb;
    l->exec.cb = host_bond_cb;
    if (l->host->mirror != NULL)
        rv = mk_execute(l->host->mirror->bond, &l->exec, MK_BYTES(q->command, q->n),
                        MK_STEP_RELIABLE, BOND_TIMEOUT_MS);
    else
        rv = mk_group_submit(l->host->group, &l->submit, l->session, l->number,
                             MK_BYTES(q->command, q->n));
    if (rv == 0)
        l->in_flight = true;
    else
        host_retry_later(l);
}

static void host_init_lane(struct mk_host *h, struct mk_host_lane *l)
{
    l->host = h;
    mk_list_init(&l->queue);
    l->retry.cb = host_retry_cb;
}

int mk_host_execute(struct mk_host *h, struct mk_exec *x, struct mk_bytes command)
{
    struct mk_host_lane *l = h->group != NULL && mk_consent_is_approval(h->group, command)
                                 ? &h->approvals
                                 : &h->commands;
    struct queued_exec *q;

    if (command.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    if (l->queued >= MK_HOST_QUEUE_MAX)
        return MK_EFULL;
    if (l->number == 0 || (l->queued == 0 && l->number > 1 &&
                           mk_now(h->of->env) - l->answered_ns > MK_SESSION_IDLE_NS))
        host_begin_session(l);
    q = mk_alloc(sizeof *q + command.n);
    q->x = x;
    q->n = command.n;
    memcpy(q->command, command.p, command.n);
    mk_list_add_tail(&l->queue, &q->node);
    l->queued++;
    host_send_next(l);
    return 0;
}

bool mk_host_leads(const struct mk_host *h)
{
    struct mk_group_status st;

    if (h->mirror != NULL)
        return false;
    mk_group_glance(h->group, &st);
    return st.state == MK_GROUP_LEADING && !st.is_migrating;
}

bool mk_host_founded(const struct mk_host *h)
{
    struct mk_group_status st;

    if (h->mirror != NULL)
        return h->mirror->replica != NULL && mk_replica_age_ms(h->mirror->replica) != UINT64_MAX;
    mk_group_glance(h->group, &st);
    return (st.state == MK_GROUP_LEADING || st.state == MK_GROUP_FOLLOWING) && !st.is_migrating;
}

struct mk_network *mk_host_network(const struct mk_host *h)
{
    return h->of->network;
}

struct mk_env *mk_host_loop(const struct mk_host *h)
{
    return h->of->env;
}

const struct mk_surfaces *mk_host_surfaces(const struct mk_host *h)
{
    if (h->mirror != NULL)
        return h->mirror->replica != NULL ? mk_replica_surfaces(h->mirror->replica) : NULL;
    return mk_group_surfaces(h->group);
}

void mk_host_log(struct mk_host *h, const char *fmt, ...)
{
    char text[400];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    mk_node_log(h->of, h, "driver", /* warning= */ true, "%s", text);
}

#define REFUSED_EVERY_NS (10 * MK_S)
#define WHY_OUTSIDE                                                                           \
    "this node's key is not on the roster. A new member waits until it is added (`coalition " \
    "host agree`, `society add-host` or `committee --add`); a removed one can be stopped. "   \
    "If the key file was replaced, put the old one back, or start with "                      \
    "an empty `dir`"

/** What was found on the disk, and that it was mended. */
static void host_log_damage(struct mk_host *h, const struct mk_group_status *s)
{
    if (s->damages != h->damages_logged)
        mk_node_log(h->of, h, "damage", /* warning= */ true, "%s", s->damage);
    if (s->mended != h->mended_logged)
        mk_node_log(h->of, h, "mended", /* warning= */ false,
                    "filled again from the other members: %s", s->damage);
    h->damages_logged = s->damages;
    h->mended_logged = s->mended;
}

static void host_notice_state(struct mk_host *h, enum mk_group_state state)
{
    enum mk_cause cause;
    const char *failure = mk_group_failure(h->group, &cause);

    if (state == MK_GROUP_FAILED)
        mk_host_notice(h, MK_NOTICE_STOPPED, cause, failure);
    if (state == MK_GROUP_OUTSIDE)
        mk_host_notice(h, MK_NOTICE_OUTSIDE, MK_CAUSE_NONE, "");
}

/** Roles as they change; refusals at most once in ten seconds, since anybody can cause one. */
static void host_log_roles(struct mk_host *h, const struct mk_group_status *s)
{
    uint64_t refusals = 0, now = mk_now(h->of->env);
    struct mk_refusal r, last = {0};
    const char *why = s->state == MK_GROUP_OUTSIDE && !mk_standby_names(h->group, mk_host_peer(h))
                          ? WHY_OUTSIDE
                          : s->why;

    if (s->state != h->seen_state || (s->state == MK_GROUP_LEADING && s->term != h->seen_term))
        mk_node_log(h->of, h, "state",
                    s->state == MK_GROUP_FAILED || s->state == MK_GROUP_LOST_DISK ||
                        s->state == MK_GROUP_DAMAGED,
                    "%s, term %llu, applied %llu%s%s", mk_group_state_name(s->state),
                    (unsigned long long)s->term, (unsigned long long)s->applied,
                    why[0] != '\0' ? ": " : "", why);
    if (s->state != h->seen_state)
        host_notice_state(h, s->state);
    h->seen_state = s->state;
    h->seen_term = s->term;
    for (unsigned i = 0; mk_group_refusal(h->group, i, &r); i++) {
        refusals += r.count;
        last = r;
    }
    if (refusals == h->refusals_logged ||
        (h->refused_ns != 0 && now - h->refused_ns < REFUSED_EVERY_NS))
        return;
    mk_node_log(h->of, h, "refused", /* warning= */ true, "%llu since the previous line; %s",
                (unsigned long long)(refusals - h->refusals_logged), last.reason);
    h->refusals_logged = refusals;
    h->refused_ns = now;
}

/** Members of another version, or that have forgotten: once each, and again when something else is
 * said. */
static void host_log_estranged(struct mk_host *h)
{
    char said[MK_REASON_MAX], all[MK_REASON_MAX] = "";
    struct mk_peer peer;
    char detail[MK_REASON_MAX];
    uint64_t match;
    bool linked;

    if (mk_group_has_estranged(h->group) == 0 && h->estranged[0] == 0)
        return; /* nearly always: this is asked with every batch of commits */
    for (unsigned i = 0; mk_group_member(h->group, i, &peer, &linked, &match, detail); i++)
        if (mk_group_estranged(h->group, i, said))
            snprintf(all, sizeof all, "%s", said);
    if (strcmp(all, h->estranged) == 0)
        return;
    snprintf(h->estranged, sizeof h->estranged, "%s", all);
    if (all[0] != 0)
        mk_node_log(h->of, h,
                    mk_group_has_estranged(h->group) == MK_CLOSE_FORGOT ? "forgot" : "version",
                    /* warning= */ true, "%s", all);
}

/** Members whose conversation with this one began or ended. */
static void host_log_links(struct mk_host *h)
{
    struct mk_group_link link;

    while (mk_group_link_news(h->group, &link))
        mk_node_log(h->of, h, "member", /* warning= */ !link.up, "member %.16s is %s%s",
                    MK_HEX(&link.peer), link.up ? "linked" : "away: ", link.up ? "" : link.why);
}

static void host_log_warning(struct mk_host *h)
{
    char text[MK_REASON_MAX];
    const char *event = mk_group_warning_news(h->group, text);

    if (event != NULL)
        mk_node_log(h->of, h, event, /* warning= */ true, "%s", text);
}

static void host_log_layout(struct mk_host *h, const struct mk_fault *warning)
{
    mk_node_log(h->of, h, "layout", /* warning= */ true, "%s", warning->text);
    mk_host_notice(h, MK_NOTICE_LAYOUT, MK_CAUSE_NONE, warning->text);
}

static void host_log_layouts(struct mk_host *h)
{
    struct mk_fault warning;

    for (struct mk_str rest = mk_str_of(mk_group_layout_warnings(h->group)); rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        mk_fault(&warning, 0, "a layout has changed: %.*s", (int)line.n, line.p);
        host_log_layout(h, &warning);
    }
    if (mk_description_is_too_long(h->machine, &warning))
        host_log_layout(h, &warning);
}

static void host_log_conflicts(struct mk_host *h)
{
    const struct mk_conflict *c;

    while ((c = mk_group_conflict_news(h->group)) != NULL) {
        struct mk_buf named = {0};

        for (size_t i = 0; i < c->n_signers; i++)
            if (c->signers[i].blame == MK_BLAME_GUILTY)
                mk_buf_printf(&named, " %.16s", MK_HEX(&c->signers[i].peer));
        mk_node_log(h->of, h, "conflict", /* warning= */ true,
                    "evidence of a conflict is stored: %s%s%.*s", c->what,
                    named.n > 0 ? "; signed both:" : "", (int)named.n,
                    named.n > 0 ? (const char *)named.p : "");
        mk_buf_done(&named);
    }
}

static void host_log_differences(struct mk_host *h)
{
    char ours[MK_CODE_TEXT], theirs[MK_CODE_TEXT];
    struct mk_group_difference d;

    while (mk_group_difference_news(h->group, &d)) {
        const struct mk_code code = mk_process_code();

        mk_node_log(h->of, h, "results", /* warning= */ true,
                    "results differ at %s: member %.16s runs %s; this member runs %s", d.place,
                    MK_HEX(&d.peer), mk_code_text(theirs, d.code), mk_code_text(ours, &code));
    }
}

static void host_log_files(struct mk_host *h)
{
    struct mk_fault line;

    while (mk_filestore_news(mk_group_filestore(h->group), &line))
        mk_node_log(h->of, h, "files", /* warning= */ true, "%s", line.text);
}

static void host_log_changes(struct mk_host *h, const struct mk_group_status *s)
{
    host_log_files(h);
    host_log_differences(h);
    mk_skips_log(h);
    host_log_conflicts(h);
    host_log_damage(h, s);
    host_log_roles(h, s);
    host_log_warning(h);
    host_log_links(h);
}

/** Keeps a link on the members' own network, by the same ways as on the shared one. */
static void host_dial_inner(struct mk_host *h, size_t i)
{
    struct mk_buf addresses = {0};

    if (h->inner == NULL)
        return;
    if (!h->dials[i].is)
        mk_net_dial(h->inner, &h->dials[i].dial, &h->wanted[i], NULL);
    h->dials[i].is = true;
    mk_discovery_locate(h->of->network->discovery, &h->wanted[i], &addresses);
    mk_dial_set_addresses(&h->dials[i].dial, mk_buf_bytes(&addresses));
    mk_dial_use_relays(&h->dials[i].dial, true);
    mk_buf_done(&addresses);
}

static bool host_admits_inner(void *arg, const struct mk_peer *peer, char why[MK_REASON_MAX])
{
    const struct mk_host *h = arg;

    if (h->group == NULL || mk_group_expects(h->group, peer))
        return true;
    snprintf(why, MK_REASON_MAX,
             "the network is private to the committee of %.*s, and %.16s is not a member",
             (int)h->label.n, h->label.p, MK_HEX(peer));
    return false;
}

static int host_open_inner(struct mk_host *h, const struct mk_id *network, struct mk_fault *reterr)
{
    const struct mk_net_beside o = {.network = *network, .admits = host_admits_inner, .arg = h};
    int rv = 0;

    if (mk_id_is_zero(network))
        return 0;
    rv = mk_net_open_beside(h->of->network->net, &h->inner, &o);
    if (rv == 0)
        h->dials = mk_alloc(MK_HOST_WANTED_MAX * sizeof *h->dials);
    return rv == 0 ? 0
                   : mk_fault(reterr, rv, "%.*s: its private network: %s", (int)h->label.n,
                              h->label.p, mk_strerror(rv));
}

static void host_close_inner(struct mk_host *h)
{
    for (size_t i = 0; i < h->n_wanted && h->inner != NULL; i++)
        if (h->dials[i].is)
            mk_net_undial(&h->dials[i].dial);
    mk_net_close(h->inner);
    mk_free(h->dials);
    h->inner = NULL;
    h->dials = NULL;
}

/* Returns a free index of h->wanted. A full list gives up a former member, or a peer that was
 * proposed and never added, but none of next (may be NULL). */
static size_t host_place_for_wanted(struct mk_host *h, const struct mk_roster *next)
{
    size_t i = 0;

    _Static_assert(MK_HOST_WANTED_MAX > MK_MEMBERS_MAX + MK_ROSTER_MAX, "one can always go");
    if (h->n_wanted < MK_HOST_WANTED_MAX) {
        h->wanted = mk_realloc(h->wanted, (h->n_wanted + 1) * sizeof *h->wanted);
        return h->n_wanted++;
    }
    while (mk_members_find(h->group, &h->wanted[i]) != NULL ||
           (next != NULL && mk_roster_has(next, &h->wanted[i])))
        i++;
    mk_discovery_unwant(h->of->network->discovery, &h->wanted[i]);
    if (h->inner != NULL) {
        mk_net_undial(&h->dials[i].dial);
        h->dials[i].is = false;
    }
    return i;
}

static void host_want(struct mk_host *h, const struct mk_peer *peer, const char *hint,
                      const struct mk_roster *next)
{
    size_t i;

    if (mk_peer_eq(peer, mk_host_peer(h)) || mk_peer_among(peer, h->wanted, h->n_wanted))
        return;
    i = host_place_for_wanted(h, next);
    h->wanted[i] = *peer;
    mk_discovery_want(h->of->network->discovery, peer, hint);
    mk_addresses_track(h->of->network, &MK_ZERO_ID, peer, hint);
    host_dial_inner(h, i);
}

void mk_host_dial_roster(struct mk_host *h, const struct mk_roster *next)
{
    for (size_t i = 0; i < next->peers.n; i++)
        host_want(h, &next->peers.v[i], NULL, next);
}

void mk_host_redial(struct mk_host *h)
{
    for (size_t i = 0; i < h->n_wanted; i++)
        host_dial_inner(h, i);
}

/** A later roster may name peers that no file of ours does: discovery knows where they are. */
static void host_want_newcomers(struct mk_host *h)
{
    char detail[MK_REASON_MAX];
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    for (unsigned i = 0; mk_group_member(h->group, i, &peer, &linked, &match, detail); i++)
        host_want(h, &peer, NULL, NULL);
}

/* Readers learn of another operator by gossip, which forgets; the log does not. */
static void host_spread_handovers(struct mk_host *h)
{
    const struct mk_handovers all = mk_group_handovers(h->group);
    struct mk_buf pc = {0};

    while (h->n_handovers < all.n) {
        const struct mk_handover *x = &all.v[h->n_handovers++];
        const struct mk_deployment *records[] = {&x->successor, &x->statement};

        for (size_t i = 0; i < MK_COUNT(records); i++) {
            mk_buf_clear(&pc);
            mk_encode(&pc, &mk_deployment_type, records[i]);
            mk_discovery_publish(h->of->network->discovery, mk_buf_bytes(&pc), NULL);
        }
        mk_node_log(h->of, h, "handover", /* warning= */ false, "the operator is %s",
                    MK_HEX(&x->successor.operator));
    }
    mk_buf_done(&pc);
}

/* A restart would not help it, and the node must run to fetch that code for its owner. */
static bool host_awaits_code(const struct mk_host *h)
{
    const struct mk_id lacked = mk_group_lacked_module(h->group);

    return !mk_id_is_zero(&lacked);
}

static void host_group_changed(struct mk_group_watch *w)
{
    struct mk_host *h = mk_container_of(w, struct mk_host, watch);
    struct mk_group_status s;

    mk_signal_raise(&h->signal, NULL);
    mk_group_glance(h->group, &s);
    host_log_changes(h, &s);
    host_log_estranged(h);
    host_spread_handovers(h);
    mk_host_find_successor(h);
    if (s.epoch != h->epoch || s.state != h->state) {
        h->epoch = s.epoch;
        h->state = s.state;
        host_want_newcomers(h);
        mk_host_find_predecessors(h);
    }
    if (s.state == MK_GROUP_FAILED && !s.removable && !h->failed && !host_awaits_code(h)) {
        h->failed = true;
        mk_node_component_failed(h->of, s.why);
    }
    mk_driver_changed(h);
}

/** Keeps links to the other members that the file names. */
static void host_want_members(struct mk_host *h, const struct mk_component_options *o)
{
    struct mk_peer peer;
    char address[MK_HOST_PORT_MAX];

    for (size_t i = 0; i < o->n_addresses; i++)
        if (mk_net_parse_address(&peer, address, o->addresses[i], NULL) == 0)
            host_want(h, &peer, address, NULL);
}

static void host_unwant_members(struct mk_host *h)
{
    for (size_t i = 0; i < h->n_wanted; i++)
        mk_discovery_unwant(h->of->network->discovery, &h->wanted[i]);
    h->n_wanted = 0;
}

static int host_open_group(struct mk_host *h, const struct mk_component_options *o,
                           struct mk_fault *reterr)
{
    struct mk_network *net = h->of->network;
    struct mk_group_options g = {
        .deployment = o->deployment,
        .stable_id = o->stable_id,
        .roster = o->roster,
        .founding = o->founding,
        .trust = o->trust,
        .key = &net->key,
        .machine = o->machine,
        .acl = o->acl,
        .own_issuer = o->own_issuer,
        .issuers = o->issuers != NULL ? o->issuers : mk_issuer_book_issuers(net->issuers),
        .witness = net->witness,
        .standing = mk_network_standing(net),
        .wallet = &net->wallet,
        .retain = o->retain,
        .inner = h->inner,
        .found = o->found && h->of->aside.n == 0,
        .join = o->join,
        .cited = h->of->history != NULL ? mk_page_note_citations : NULL,
        .cited_arg = h,
        .gathers = o->driver == NULL,
        .code = mk_process_code(),
        .lease_ms = o->read_leases ? READ_LEASE_MS : 0};

    return mk_group_open(h->of->env, net->net, h->of->store, &h->group, &g, reterr);
}

/** A member that waits for a founding looks the same as one that hangs, so it says what helps. */
static void host_log_unfounded(struct mk_host *h, const struct mk_component_options *o)
{
    struct mk_group_status s;

    mk_group_status(h->group, &s);
    if (s.state == MK_GROUP_BLANK && !o->found && !o->join)
        mk_node_log(h->of, h, "state", /* warning= */ false,
                    "no state on this disk: it waits for the other members to give it one; if the "
                    "committee is new, start every member once with --found, and if no member has "
                    "the data, use `coalition restore`");
}

struct mk_host *mk_host_new(struct mk_node *n, const struct mk_component_options *o)
{
    struct mk_host *h = mk_alloc(sizeof *h);

    h->of = n;
    h->label = mk_arena_str(&h->arena, o->label);
    h->stable_id = o->stable_id;
    h->content_hash = o->content_hash;
    h->deployment = o->deployment;
    h->machine = o->machine;
    mk_datum_copy(&h->roster, &mk_roster_type, o->roster, &h->arena);
    host_init_lane(h, &h->commands);
    host_init_lane(h, &h->approvals);
    host_begin_session(&h->commands);
    return h;
}

int mk_host_open(struct mk_node *n, const struct mk_component_options *o, struct mk_fault *reterr)
{
    struct mk_host *h = mk_host_new(n, o);
    int rv = host_open_inner(h, &o->inner, reterr);

    if (rv == 0)
        rv = host_open_group(h, o, reterr);
    if (rv == 0)
        host_log_unfounded(h, o);
    if (rv != 0)
        goto err_host;
    if (mk_group_adopted(h->group))
        mk_node_log(n, h, "adopted", /* warning= */ false,
                    "an earlier build wrote the log and named no machine: assuming %s version %u",
                    h->machine->ops->name, h->machine->ops->version);
    host_log_layouts(h);
    mk_node_list(h);
    mk_host_find_relatives(h);
    host_want_members(h, o);
    h->watch.changed = host_group_changed;
    mk_group_watch(h->group, &h->watch);
    h->countdown = mk_countdown_open(h, o->almanac);
    rv = o->driver != NULL ? mk_driver_start(h, o, reterr) : 0;
    if (rv != 0)
        mk_host_close(h);
    return rv;

err_host:
    host_close_inner(h);
    mk_host_free(h);
    return rv;
}

void mk_host_free(struct mk_host *h)
{
    /* The driver is gone already, and its requests with it. */
    mk_list_each_of (struct queued_exec, q, &h->commands.queue, node)
        mk_free(q);
    mk_list_each_of (struct queued_exec, q, &h->approvals.queue, node)
        mk_free(q);
    mk_free(h->citations);
    mk_free(h->wanted);
    mk_arena_done(&h->arena);
    mk_free(h);
}

void mk_host_stop(struct mk_host *h)
{
    mk_signal_close(&h->signal);
    mk_driver_stop(h);
    mk_timer_stop(&h->commands.retry);
    mk_timer_stop(&h->approvals.retry);
    h->closing = true;
}

void mk_host_close(struct mk_host *h)
{
    mk_countdown_close(h->countdown);
    mk_group_unwatch(&h->watch);
    mk_host_stop(h);
    mk_group_close(h->group);
    host_close_inner(h);
    host_unwant_members(h);
    mk_node_unlist(h);
    mk_host_free(h);
}
