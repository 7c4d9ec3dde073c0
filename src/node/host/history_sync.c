/* history_sync.c - a host that joined later asks its fellow members for what came before it: the
 * tombstones, and the first roster of an ancestry (history.h). It asks each member once in a run,
 * so that a single honest one is enough. */
#include "group/roster/carry.h"
#include "node/host/history.h"
#include "node/host/tombstones.h"

#include <mosaik/values.h>

#define SYNC_PATIENCE_NS (5 * MK_S)
#define SYNC_ASKED_MAX 4096u

/* Without a change, the first roster is the one that the step's certificate names. */
static const struct mk_carry_step *sync_step_without_first(const struct mk_host *h)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    return steps.n > 0 && steps.v[0].changes.n > 0 &&
                   mk_node_host_of(h->of, &steps.v[0].from) == NULL &&
                   mk_history_fact(h->of->store, &steps.v[0].from, MK_FACT_FIRST_ROSTER).n == 0
               ? steps.v
               : NULL;
}

static void sync_take_first(const struct mk_host *h, struct mk_bytes pc, struct mk_arena *arena)
{
    const struct mk_carry_step *step = sync_step_without_first(h);
    const struct mk_roster *r = mk_decode_in(arena, &mk_roster_type, pc);
    const struct mk_id id = r != NULL ? mk_roster_id(r) : MK_ZERO_ID;

    if (step != NULL && r != NULL && mk_id_eq(&id, &step->changes.v[0].roster.previous))
        mk_store_set(mk_store_group(h->of->store, &step->from), NULL, MK_FACT_FIRST_ROSTER, pc);
}

static void sync_on_answer(struct mk_history_download *d, int status, struct mk_bytes answer)
{
    struct mk_history *x = mk_container_of(d, struct mk_history, download);
    const struct mk_host *h = mk_node_host_of(x->node, &x->asking_for);
    struct mk_arena arena = {0};
    struct mk_tombstones all;

    if (status == 0 && h != NULL && d->question.topic == MK_HISTORY_FIRST)
        sync_take_first(h, answer, &arena);
    else if (status == 0 && h != NULL &&
             mk_decode(&all, &mk_tombstones_type, answer, &arena, NULL) == 0)
        mk_tombstones_take(h, all);
    mk_arena_done(&arena);
    mk_history_sync(x->node);
}

/* A new epoch repeats the question, since a rotation may have ended in the meantime. */
static bool sync_ask(const struct mk_host *h, enum mk_history_topic topic,
                     const struct mk_id *about)
{
    const struct mk_roster *roster = mk_group_roster(h->group);
    const struct mk_id epoch = mk_roster_id(roster);
    struct mk_history *x = h->of->past;

    for (size_t i = 0; i < roster->peers.n; i++) {
        const struct mk_bytes parts[] = {MK_ID_BYTES(about), MK_ID_BYTES(&epoch),
                                         MK_ID_BYTES(&roster->peers.v[i])};
        const struct mk_id question = mk_hash_many(parts, MK_COUNT(parts));

        if (mk_id_among(&question, (const void *)x->asked.p, x->asked.n / sizeof question) ||
            mk_history_download(&x->download, mk_net_link(h->of->network->net, &roster->peers.v[i]),
                                topic, about) != 0)
            continue;
        mk_buf_put(&x->asked, &question, sizeof question);
        x->download.cb = sync_on_answer;
        x->asking_for = h->deployment;
        x->until_ns = mk_now(h->of->env) + SYNC_PATIENCE_NS;
        return true;
    }
    return false;
}

void mk_history_sync(struct mk_node *n)
{
    const struct mk_history *x = n->past;

    if ((x->download.conv != NULL && mk_now(n->env) < x->until_ns) ||
        x->asked.n >= SYNC_ASKED_MAX * sizeof(struct mk_id))
        return;
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        const struct mk_carry_step *step = sync_step_without_first(h);

        if ((step != NULL && sync_ask(h, MK_HISTORY_FIRST, &step->from)) ||
            (h->epoch > 1 && sync_ask(h, MK_HISTORY_BEFORE, &h->deployment)))
            return;
    }
}
