/* node.c - a process that runs committee members.
 *
 * Opened in this order: the store (the log is recovered, the directory locked), the
 * network (listener, discovery), then each component as it is added. Closed in the
 * reverse: drivers and members first, so that nothing is proposed any more; then the
 * departure is announced; the log last. */
#include "node/node.h"
#include "node/proposals/parts.h"
#include "group/core/room.h"
#include "group/roster/carry.h"
#include "node/host/carry.h"
#include "node/host/freed.h"
#include "node/host/history.h"
#include "node/journal/keeper.h"
#include "node/host/lost.h"
#include "node/status.h"

#include "collections/certificate.h"
#include "crypto/shorthash.h"
#include "group/upkeep/full_disk.h"

#include <internal/code_status.h>
#include <internal/hosted.h>
#include <mosaik/cause.h>
#include <stdio.h>

static uint64_t node_label_hash(struct mk_str label)
{
    static const uint8_t key[MK_SHORTHASH_KEY]; /* labels are the operator's, so no secret */

    return mk_shorthash(key, MK_BYTES(label.p, label.n));
}

void mk_node_list(struct mk_host *h)
{
    mk_list_add_tail(&h->of->hosts, &h->node);
    mk_table_add(&h->of->labels, &h->by_label, node_label_hash(h->label));
}

void mk_node_unlist(struct mk_host *h)
{
    mk_list_del(&h->node);
    mk_table_del(&h->of->labels, &h->by_label);
}

void mk_host_put_name(const struct mk_host *h, struct mk_buf *out)
{
    struct mk_table_node *p = mk_table_first(&h->of->labels, node_label_hash(h->label));

    mk_buf_put(out, h->label.p, h->label.n);
    for (; p != NULL; p = mk_table_next(p)) {
        const struct mk_host *other = mk_container_of(p, struct mk_host, by_label);

        if (other != h && mk_str_eq(other->label, h->label)) {
            mk_buf_printf(out, "@%.16s", MK_HEX(&h->deployment));
            return;
        }
    }
}

void mk_node_log(struct mk_node *n, const struct mk_host *h, const char *event, bool warning,
                 const char *fmt, ...)
{
    struct mk_log_line line = {.event = event, .warning = warning};
    struct mk_buf name = {0};
    char text[512];
    va_list ap;

    if (n->log == NULL)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    line.text = text;
    if (h != NULL)
        mk_host_put_name(h, &name);
    line.component = mk_buf_str(&name);
    n->log(n->log_arg, &line);
    mk_buf_done(&name);
}

void mk_node_on_notice(struct mk_node *n, void (*cb)(void *arg, const struct mk_notice *notice),
                       void *arg)
{
    n->notice = cb;
    n->notice_arg = arg;
}

void mk_host_notice(struct mk_host *h, enum mk_notice_kind kind, enum mk_cause cause,
                    const char *text)
{
    if (h->of->notice != NULL)
        h->of->notice(h->of->notice_arg, &(struct mk_notice){kind, cause, text});
}

/* One log for all: when it is dead, the components that do not know it yet are too. */
/* Such an organism has no member yet, but will get one if the node goes on. */
static bool node_awaits_code(const struct mk_node *n)
{
    struct mk_code_report r = {0};

    for (size_t i = 0; n->code != NULL && n->code->report(n->code, &r, i); i++) {
        if (r.state == MK_CODE_NEEDS_CONSENT || r.state == MK_CODE_FETCHING ||
            r.state == MK_CODE_COMPILING)
            return true;
        r = (struct mk_code_report){0};
    }
    return false;
}

void mk_node_component_failed(struct mk_node *n, const char *why)
{
    const char *lost = mk_node_settle_files(n); /* the failure may be the first sign of that */
    void (*failed)(void *arg, const char *why) = n->failed;

    if (failed == NULL)
        return;
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (!h->failed && mk_store_status(n->store) == 0)
            return;
    }
    if (mk_store_status(n->store) == 0 && node_awaits_code(n))
        return;
    n->failed = NULL;
    failed(n->failed_arg, lost != NULL ? lost : why);
}

bool mk_node_can_store(const struct mk_node *n)
{
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        if (mk_full_disk_room(h->group) != MK_DISK_HAS_ROOM)
            return false;
    }
    return mk_store_status(n->store) == 0;
}

/** Revoked tickets end bonds that run: each group judges everybody again. */
static void node_records_changed(struct mk_discovery_watch *w)
{
    struct mk_node *n = mk_container_of(w, struct mk_node, records);
    uint64_t changes = mk_issuer_book_changes(n->network->issuers);

    mk_list_each_of (struct mk_host, host, &n->hosts, node)
        mk_host_redial(host);
    if (changes == n->lists_seen)
        return;
    n->lists_seen = changes;
    mk_node_log(n, NULL, "revocations", false,
                "a revocation list arrived; all admissions are checked again");
    mk_hosted_recheck(n);
}

static void node_offer(struct mk_task *t);

int mk_node_open(struct mk_env *e, struct mk_node **ret, const struct mk_node_options *o,
                 struct mk_fault *reterr)
{
    struct mk_node *n;
    struct mk_network_options net = {.key = o->key,
                                     .universe = o->universe,
                                     .listen = o->listen,
                                     .advertise = o->advertise,
                                     .hints = o->hints,
                                     .n_hints = o->n_hints,
                                     .tickets = o->tickets,
                                     .n_tickets = o->n_tickets,
                                     .lan = o->lan,
                                     .tags = o->tags,
                                     .n_tags = o->n_tags,
                                     .witness = o->witness,
                                     .vouched = o->vouched};
    struct mk_fault why = {{0}};
    int rv;

    if (!mk_env_node_begin(e))
        return mk_fault(reterr, MK_EINUSE,
                        "a node is open on this loop already: a loop has one, which runs as many "
                        "components as are added; another node needs a loop and a directory of its "
                        "own");
    n = mk_alloc(sizeof *n);
    n->env = e;
    n->opened_ns = mk_now(e);
    n->log = o->log;
    n->log_arg = o->log_arg;
    n->failed = o->failed;
    n->failed_arg = o->failed_arg;
    n->offer.cb = node_offer;
    mk_list_init(&n->hosts);
    mk_list_init(&n->mirrors);
    mk_list_init(&n->driven);
    rv = mk_store_open(e, &n->store, &(struct mk_store_options){0}, reterr);
    if (rv != 0)
        goto err_node;
    mk_store_forget_freed(n->store);
    if (mk_store_aside(e, &n->aside) == 0)
        mk_node_log(n, NULL, "damaged", true, "a damaged log was put away: %.*s", (int)n->aside.n,
                    (const char *)n->aside.p);
    rv = mk_network_open(e, &n->network, &net, reterr);
    if (rv != 0)
        goto err_store;
    mk_status_serve(n);
    rv = mk_status_forward_serve(n);
    MK_ASSERT(rv == 0);
    rv = mk_trace_serve(n);
    MK_ASSERT(rv == 0); /* nobody else serves it */
    rv = mk_describe_serve(n);
    MK_ASSERT(rv == 0);
    rv = mk_carried_serve(n);
    MK_ASSERT(rv == 0);
    rv = mk_operate_serve(n);
    MK_ASSERT(rv == 0);
    n->records.changed = node_records_changed;
    mk_discovery_watch(n->network->discovery, &n->records);
    rv = o->http != NULL ? mk_node_http_open(n, o->http, &why) : 0;
    if (rv != 0) {
        mk_fault_from(reterr, rv, &why, "http: %s", why.text);
        goto err_network;
    }
    mk_history_open(n);
    mk_relaying_open(n);
    mk_signature_pool_open(n);
    mk_node_watch_files(n);
    *ret = n;
    return 0;

err_network:
    mk_discovery_unwatch(&n->records);
    mk_status_forward_close(n);
    mk_net_unserve(&n->trace);
    mk_net_unserve(&n->describe);
    mk_net_unserve(&n->carried);
    mk_network_close(n->network);
err_store:
    mk_store_close(n->store, NULL, NULL);
    mk_buf_done(&n->aside);
err_node:
    mk_env_node_end(e);
    mk_free(n);
    return rv;
}

void mk_node_close(struct mk_node *n)
{
    if (n == NULL)
        return;
    mk_node_http_close(n);
    mk_later_cancel(&n->offer);
    mk_store_wait_cancel(&n->purge);
    while (!mk_list_empty(&n->mirrors))
        mk_mirror_close(mk_container_of(n->mirrors.prev, struct mk_mirror, node));
    while (!mk_list_empty(&n->hosts))
        mk_host_close(mk_container_of(n->hosts.prev, struct mk_host, node));
    mk_discovery_unwatch(&n->records);
    mk_net_unserve(&n->trace);
    mk_net_unserve(&n->describe);
    mk_net_unserve(&n->carried);
    mk_net_unserve(&n->operate);
    mk_signature_pool_close(n);
    mk_relaying_close(n);
    mk_history_close(n);
    mk_keeper_close(n);
    mk_network_close(n->network);
    mk_store_close(n->store, NULL, NULL);
    mk_env_node_end(n->env);
    mk_table_done(&n->labels);
    mk_buf_done(&n->aside);
    mk_buf_done(&n->unstarted);
    mk_free(n);
}

int mk_node_set_aside(struct mk_env *e, const char *why, struct mk_fault *reterr)
{
    if (mk_env_has_node(e))
        return mk_fault(reterr, MK_EINUSE, "a node is open on this loop: close it first");
    return mk_store_set_aside(e, why, reterr);
}

struct mk_network *mk_node_network(struct mk_node *n)
{
    return n->network;
}

uint16_t mk_node_port(const struct mk_node *n)
{
    return mk_network_port(n->network);
}

struct mk_host *mk_node_host_of(struct mk_node *n, const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (mk_id_eq(&h->deployment, deployment))
            return h;
    }
    return NULL;
}

/** A deployment whose state is in the store, and that neither runs nor was freed; or NULL. */
static const struct mk_id *node_unused_state(struct mk_node *n)
{
    const struct mk_id *id;
    size_t cursor = 0;

    do
        id = mk_store_next_used(n->store, &cursor);
    while (id != NULL && (mk_node_host_of(n, id) != NULL || mk_node_has_freed(n, id)));
    return id;
}

/* A blank member beside unused state usually means that somebody edited the component's file. */
static void node_warn_of_unused_state(struct mk_node *n)
{
    const struct mk_id *unused = node_unused_state(n);
    struct mk_group_status s;

    if (unused == NULL)
        return;
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        mk_group_glance(h->group, &s);
        if (s.state == MK_GROUP_BLANK && !mk_carry_waits(h->group))
            mk_node_log(n, h, "mismatch", /* warning= */ true,
                        "the directory holds state of another deployment (%.16s), which is kept "
                        "but not run, and none of this one (%.16s). If the file was edited, "
                        "restore it and restart; `coalition diff OLD NEW` shows what changed. To "
                        "run both, list both files in `components`",
                        MK_HEX(unused), MK_HEX(&h->deployment));
    }
}

static void node_offer(struct mk_task *t)
{
    struct mk_node *n = mk_container_of(t, struct mk_node, offer);
    struct mk_id *deployments = mk_alloc((n->labels.n + 1) * sizeof *deployments), *surfaces;
    size_t n_surfaces = 0, n_deployments = 0;

    mk_list_each_of (struct mk_host, host, &n->hosts, node) {
        n_surfaces += host->machine->ops->n_surfaces;
        mk_host_find_successor(host);
    }
    surfaces = mk_alloc((n_surfaces + 1) * sizeof *surfaces);
    n_surfaces = 0;

    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        const struct mk_machine_ops *ops = h->machine->ops;

        deployments[n_deployments++] = h->deployment;
        for (unsigned i = 0; i < ops->n_surfaces; i++)
            surfaces[n_surfaces++] = mk_surface_id(&ops->surfaces[i], &h->stable_id);
    }
    mk_network_offer(n->network, surfaces, n_surfaces, deployments, n_deployments);
    mk_free(surfaces);
    mk_free(deployments);
    if (!n->offered && n->log != NULL)
        node_warn_of_unused_state(n);
    n->offered = true;
}

/* Once for all that are added in a turn: thousands may be. */
void mk_node_offer(struct mk_node *n)
{
    mk_later(n->env, &n->offer);
}

static int node_must_have(const struct mk_component_options *o, struct mk_fault *reterr)
{
    const char *field = o->roster == NULL    ? "roster"
                        : o->machine == NULL ? "machine"
                        : o->acl == NULL     ? "acl"
                                             : NULL;

    if (field == NULL)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "%.*s: `%s` is NULL, but is required%s", (int)o->label.n,
                    o->label.p, field,
                    o->acl == NULL ? ": an acl without clauses admits everybody" : "");
}

static int node_check_trust(const struct mk_component_options *o, struct mk_fault *reterr)
{
    const struct mk_trust *t = &o->trust;

    if (t->rule > MK_TRUST_TWO_THIRDS || (t->rule == MK_TRUST_ALL) != (t->since == 0))
        return mk_fault(reterr, MK_EINVALID,
                        "%.*s: `trust` needs a known rule and the epoch from which it holds",
                        (int)o->label.n, o->label.p);
    if (mk_trust_tolerates_liars(t, o->roster->epoch) && o->roster->peers.n < MK_TRUST_MEMBERS_MIN)
        return mk_fault(reterr, MK_EINVALID, "%.*s: `trust` needs at least %u members",
                        (int)o->label.n, o->label.p, MK_TRUST_MEMBERS_MIN);
    return 0;
}

/* A component may open long after its node, which has heard other Deployments by then. Whether it
 * runs must not depend on that: a retired one still tells of its successor. */
static int node_publish_record(struct mk_node *n, const struct mk_component_options *o,
                               struct mk_fault *reterr)
{
    const bool has_links = mk_net_next_link(n->network->net, NULL) != NULL;
    struct mk_fault why = {{0}};
    const int rv =
        o->record.n > 0 ? mk_discovery_publish(n->network->discovery, o->record, &why) : 0;

    if (rv == 0 || rv == MK_ESTALE)
        return 0;
    if (rv != MK_ECONFLICT || !has_links)
        return mk_fault(reterr, rv, "%s", why.text[0] != '\0' ? why.text : mk_strerror(rv));
    mk_node_log(n, NULL, "conflict", /* warning= */ true, "%.*s: %s", (int)o->label.n, o->label.p,
                why.text);
    return 0;
}

int mk_node_add(struct mk_node *n, const struct mk_component_options *o, struct mk_fault *reterr)
{
    int rv;

    if (n->labels.n >= MK_COMPONENTS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a node runs at most %u components", MK_COMPONENTS_MAX);
    if (!o->replica && mk_node_has_freed(n, &o->deployment))
        return mk_fault_for(reterr, MK_ERETIRED, MK_CAUSE_FREED, "%.*s: " MK_PHRASE_FREED,
                            (int)o->label.n, o->label.p);
    rv = node_must_have(o, reterr);
    if (rv == 0)
        rv = mk_driver_check(o, reterr);
    if (rv == 0)
        rv = node_check_trust(o, reterr);
    if (rv != 0)
        return rv;
    if (!mk_id_eq(&o->roster->deployment, &o->deployment))
        return mk_fault(reterr, MK_EINVALID, "%.*s: the roster's deployment is not the component's",
                        (int)o->label.n, o->label.p);
    if (o->replica && mk_roster_has(o->roster, mk_net_self(n->network->net)))
        return mk_fault(
            reterr, MK_EINVALID,
            "%.*s: replica = true, but this node's key is a member's: give the replica its own key",
            (int)o->label.n, o->label.p);
    rv = node_publish_record(n, o, reterr);
    if (rv != 0)
        return rv;
    if (o->replica)
        return mk_mirror_open(n, o, reterr);
    rv = mk_host_open(n, o, reterr);
    if (rv == 0)
        mk_node_offer(n);
    return rv;
}

struct node_yield {
    struct mk_node *node;
    bool hands_over; /* a roster of one has nobody to hand over to */
    uint64_t lsn;    /* of the commit indices */
};

static bool node_yielded(void *arg)
{
    const struct node_yield *y = arg;
    struct mk_node *n = y->node;

    if (mk_store_durable(n->store) < y->lsn && mk_store_status(n->store) == 0)
        return false;
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (y->hands_over && mk_host_leads(h))
            return false;
    }
    return true;
}

void mk_node_yield(struct mk_node *n, uint32_t timeout_ms)
{
    struct node_yield y = {.node = n};

    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        uint64_t lsn = mk_group_store_commit(h->group);

        y.lsn = lsn > y.lsn ? lsn : y.lsn;
        y.hands_over |= mk_host_leads(h) && mk_group_transfer(h->group, NULL) == 0;
    }
    if (!node_yielded(&y))
        mk_loop_run_until(n->env, node_yielded, &y, timeout_ms);
}
