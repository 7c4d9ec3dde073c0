/* awaiting.c - see awaiting.h. Versions only grow, so their sum tells whether any has. */
#include "group/requests/awaiting.h"

#include "group/core/restraints.h"
#include "group/core/wake.h"

#define AWAITING_GRID_NS (50 * MK_MS) /* waits that end together share one round of the members */

struct awaiting {
    struct mk_list node, of_client;
    struct mk_exec_conv *x;
    uint64_t id, until_ns;
    uint64_t surfaces; /* a bit for each that it names */
    uint64_t versions; /* their sum */
    uint64_t after_entry;
};

static uint64_t awaiting_sum(const struct mk_surfaces *s, uint64_t surfaces)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < mk_surfaces_live(s); i++)
        sum += (surfaces >> i & 1) != 0 ? s->v[i].index : 0;
    return sum;
}

/* True: a surface has changed since the last call. The entry may be later than that of the change,
 * which only ends a wait early. */
static bool awaiting_notice_change(struct mk_group *g)
{
    const uint64_t sum = awaiting_sum(mk_state_surfaces(g->st), UINT64_MAX);

    if (sum == g->awaiting.versions)
        return false;
    g->awaiting.versions = sum;
    g->awaiting.changed_at = mk_state_index(g->st);
    return true;
}

static bool awaiting_is_over(const struct mk_group *g, const struct awaiting *w)
{
    return mk_now(g->env) >= w->until_ns ||
           (w->after_entry != 0 && g->awaiting.changed_at > w->after_entry) ||
           awaiting_sum(mk_state_surfaces(g->st), w->surfaces) > w->versions;
}

static void awaiting_free(struct awaiting *w)
{
    MK_ASSERT(w->x->n_awaiting > 0);
    w->x->n_awaiting--;
    mk_list_del(&w->node);
    mk_list_del(&w->of_client);
    mk_free(w);
}

/* The client may have lost its admission meanwhile, which a Poll checks. */
static void awaiting_begin(struct awaiting *w)
{
    const struct mk_exec_poll poll = {w->id, .query = mk_str_bytes(MK_STR(MK_QUERY_READ))};
    struct mk_exec_conv *x = w->x;

    awaiting_free(w);
    if (x->conv != NULL)
        mk_exec_poll(x, &poll);
}

static void awaiting_name_surfaces(struct awaiting *io, const struct mk_surfaces *surfaces,
                                   struct mk_read_versions versions)
{
    for (size_t i = 0; i < mk_min(versions.n, MK_SURFACES_MAX); i++) {
        for (unsigned k = 0; k < mk_surfaces_live(surfaces); k++) {
            if (!mk_id_eq(&surfaces->v[k].id, &versions.v[i].surface))
                continue;
            io->surfaces |= UINT64_C(1) << k;
            io->versions += versions.v[i].version;
        }
    }
}

void mk_awaiting_add(struct mk_exec_conv *x, const struct mk_exec_await *request)
{
    struct mk_group *g = x->g;
    const uint64_t until_ns =
        mk_now(g->env) + mk_min(request->wait_ms, MK_READ_WAIT_MAX_MS) * MK_MS;
    struct awaiting *w;

    if (x->n_awaiting >= MK_AWAITING_OF_CLIENT_MAX) {
        mk_exec_error(x, request->id, 1, MK_EFULL,
                      "too many requests of this client wait for a change");
        return;
    }
    w = mk_alloc(sizeof *w);
    w->x = x;
    w->id = request->id;
    w->until_ns = until_ns - until_ns % AWAITING_GRID_NS;
    w->after_entry = request->after_entry;
    x->n_awaiting++;
    mk_list_add_tail(&g->awaiting.all, &w->node);
    mk_list_add_tail(&x->awaiting, &w->of_client);
    mk_group_wake(g);
    if (!mk_group_may(g, MK_INSPECT)) { /* a rule is running, or the Poll says what is wrong */
        awaiting_begin(w);
        return;
    }
    awaiting_name_surfaces(w, mk_state_surfaces(g->st), request->versions);
    if (awaiting_notice_change(g))
        g->awaiting.due_ns = 0; /* the others have not been checked against it */
    if (awaiting_is_over(g, w))
        awaiting_begin(w);
    else
        g->awaiting.due_ns = mk_min(g->awaiting.due_ns, w->until_ns);
}

void mk_awaiting_cancel(struct mk_exec_conv *x, uint64_t id)
{
    mk_list_each_of (struct awaiting, w, &x->awaiting, of_client) {
        if (w->id == id)
            awaiting_free(w);
    }
}

void mk_awaiting_forget(struct mk_exec_conv *x)
{
    mk_list_each_of (struct awaiting, w, &x->awaiting, of_client)
        awaiting_free(w);
}

void mk_awaiting_turn(struct mk_group *g)
{
    if (mk_awaiting_deadline(g) == UINT64_MAX ||
        (!awaiting_notice_change(g) && mk_now(g->env) < g->awaiting.due_ns))
        return;
    g->awaiting.due_ns = UINT64_MAX;
    mk_list_each_of (struct awaiting, w, &g->awaiting.all, node) {
        if (awaiting_is_over(g, w))
            awaiting_begin(w);
        else
            g->awaiting.due_ns = mk_min(g->awaiting.due_ns, w->until_ns);
    }
}

/* While the state cannot be read, a Poll would have to wait too. */
uint64_t mk_awaiting_deadline(const struct mk_group *g)
{
    return mk_list_empty(&g->awaiting.all) || !mk_group_may(g, MK_INSPECT) ? UINT64_MAX
                                                                           : g->awaiting.due_ns;
}

void mk_awaiting_init(struct mk_group *g)
{
    mk_list_init(&g->awaiting.all);
    g->awaiting.due_ns = UINT64_MAX;
}
