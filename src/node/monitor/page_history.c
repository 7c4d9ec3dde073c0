/* page_history.c - what the charts of the operators' page show.
 *
 * The node samples itself whether or not a page is open, so that an operator who comes after an
 * incident can see it. Sampling only reads counters: it wakes no resting group. */
#include "node/page.h"
#include "node/trends.h"

#include <stdio.h>

#define STEP_NS (MK_TREND_STEP_MS * MK_MS)

struct mk_page_history {
    struct mk_node *node;
    struct mk_timer timer;
    struct mk_trends trends;
    uint64_t sampled_ms;         /* since the node opened */
    struct mk_store_stats store; /* at that time */
};

/** A sample of the series WHAT/OF. */
static void history_put(struct mk_page_history *h, const char *what, const char *of,
                        enum mk_trend_kind kind, uint64_t value)
{
    char name[MK_TREND_NAME_MAX];

    snprintf(name, sizeof name, "%.12s/%.33s", what, of);
    mk_trends_put(&h->trends, name, kind, h->sampled_ms, value);
}

static void history_sample_node(struct mk_page_history *h)
{
    struct mk_store_stats store;
    struct mk_net_stats net;

    mk_net_stats(h->node->network->net, &net);
    history_put(h, "bytes", "received", MK_TREND_RATE, net.bytes_in);
    history_put(h, "bytes", "sent", MK_TREND_RATE, net.bytes_out);
    mk_store_stats(h->node->store, &store);
    if (store.frames > h->store.frames)
        history_put(h, "sync_ns", "log", MK_TREND_PEAK,
                    (store.sync_ns - h->store.sync_ns) / (store.frames - h->store.frames));
    h->store = store;
}

static void history_sample_commits(struct mk_page_history *h, const char *id,
                                   const struct mk_machine *m, const struct mk_surfaces *surfaces)
{
    uint64_t commits = 0;

    for (unsigned i = 0; i < m->ops->n_surfaces; i++)
        commits += mk_surface_index(surfaces, i);
    history_put(h, "commits", id, MK_TREND_RATE, commits);
}

static void history_sample_spanned(struct mk_page_history *h, const char *id,
                                   const struct mk_host *host)
{
    json_t *members = mk_page_spanned(host);
    char of[MK_TREND_NAME_MAX];

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *m = json_array_get(members, i);

        snprintf(of, sizeof of, "%.16s/%.16s", id, json_string_value(json_object_get(m, "id")));
        history_put(h, "lag_ms", of, MK_TREND_PEAK,
                    (uint64_t)json_integer_value(json_object_get(m, "lag_ms")));
    }
    json_decref(members);
}

static void history_sample_member(struct mk_page_history *h, const struct mk_host *host)
{
    uint64_t refusals = 0, slowest;
    struct mk_group_status st;
    struct mk_refusal r;
    char id[MK_ID_HEX];

    mk_hex(id, host->deployment.b, MK_PAGE_ID_BYTES);
    mk_group_glance(host->group, &st);
    for (unsigned i = 0; mk_group_refusal(host->group, i, &r); i++)
        refusals += r.count;
    history_sample_commits(h, id, host->machine, mk_group_surfaces(host->group));
    history_put(h, "term", id, MK_TREND_PEAK, st.term);
    history_put(h, "refusals", id, MK_TREND_RATE, refusals);
    if (mk_page_slowest(host, &st, &slowest))
        history_put(h, "behind", id, MK_TREND_PEAK, slowest);
    history_sample_spanned(h, id, host);
}

static void history_sample_replica(struct mk_page_history *h, const struct mk_mirror *m)
{
    char id[MK_ID_HEX];
    const char *reason;

    if (m->replica == NULL)
        return;
    mk_hex(id, m->bond->component.deployment.b, MK_PAGE_ID_BYTES);
    history_sample_commits(h, id, m->machine, mk_replica_surfaces(m->replica));
    history_put(h, "refusals", id, MK_TREND_RATE, mk_replica_refused(m->replica, &reason));
}

static void history_sample_bond(struct mk_page_history *h, const struct mk_bond *b)
{
    uint64_t now_ms = mk_wall_ms(h->node->env);
    struct mk_bond_status st;
    char id[MK_ID_HEX];

    mk_bond_status(b, &st);
    mk_hex(id, st.stable_id.b, MK_PAGE_ID_BYTES);
    if (st.certified_ms > 0)
        history_put(h, "age_ms", id, MK_TREND_PEAK,
                    now_ms > st.certified_ms ? now_ms - st.certified_ms : 0);
}

static void history_sample(struct mk_timer *t)
{
    struct mk_page_history *h = mk_container_of(t, struct mk_page_history, timer);
    struct mk_node *n = h->node;
    uint64_t up_ns = mk_now(n->env) - n->opened_ns;
    unsigned components = 0, bonds = 0;

    h->sampled_ms = up_ns / MK_MS;
    history_sample_node(h);
    mk_list_each_of (struct mk_host, host, &n->hosts, node) {
        if (components++ >= MK_PAGE_COMPONENTS)
            break;
        history_sample_member(h, host);
    }
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node) {
        if (components++ >= MK_PAGE_COMPONENTS)
            break;
        history_sample_replica(h, m);
    }
    mk_list_each_of (struct mk_bond, b, &n->network->bonds, node) {
        if (bonds++ >= MK_PAGE_BONDS)
            break;
        history_sample_bond(h, b);
    }
    mk_timer_start(n->env, t, n->opened_ns + (up_ns / STEP_NS + 1) * STEP_NS);
}

struct mk_page_history *mk_page_history_open(struct mk_node *n)
{
    struct mk_page_history *h = mk_alloc(sizeof *h);

    h->node = n;
    h->timer.cb = history_sample;
    mk_timer_start(n->env, &h->timer, n->opened_ns + STEP_NS);
    return h;
}

void mk_page_history_close(struct mk_page_history *h)
{
    if (h == NULL)
        return;
    mk_timer_stop(&h->timer);
    mk_trends_done(&h->trends);
    mk_free(h);
}

json_t *mk_page_history_json(const struct mk_page_history *h, struct mk_str range)
{
    return mk_trends_json(&h->trends, range, h->sampled_ms);
}
