/* in_node.c - the liars of a real node: one in each of its committees that tolerates liars.
 *
 * They follow the seed, or the words of a plan, in the file that $MISBEHAVIOUR names, and are
 * honest while that is missing or empty. The log gets `misbehaves: plan SEED: WORDS` when a plan
 * begins, and `misbehaves: SEED KIND:ACTION` when a rule is first used. */
#include "liar.h"

#include "group/group_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE_READ_NS (50 * MK_MS)
#define NODE_TEXT_MAX (32u << 10)
#define NODE_RECEIVERS 16u /* the bits of a rule's `variant` */
/* The hosts of a test share a few cores, so all of a node's floods together get only so much. */
#define NODE_FLOOD_KB_PER_S 16u
#define NODE_FLOOD_BYTES_MIN 200u /* that a message counts for */
#define NODE_FLOOD_MS_MIN 40u

static struct {
    struct mk_env *env;
    struct mk_timer timer;
    char text[NODE_TEXT_MAX]; /* of the file */
    struct plan plan;
    bool has_plan;
    uint64_t began_ns;
    bool was_used[PLAN_RULES_MAX];
} node;

bool lies_elapsed_ms(const struct liar *l, uint64_t *ret)
{
    *ret = (mk_now(l->g->env) - node.began_ns) / MK_MS;
    return true;
}

void lies_note_use(const struct rule *r)
{
    if (!node.was_used[r - node.plan.rules])
        (void)fprintf(stderr, "misbehaves: %u %s:%s\n", node.plan.seed, r->kind->name,
                      plan_action_name(r->action));
    node.was_used[r - node.plan.rules] = true;
}

unsigned lies_number_of(const struct liar *l, const struct mk_peer *peer)
{
    const struct mk_member *m = mk_member_of_peer(l->g, peer);

    return (m != NULL ? m->i : peer->b[0]) % NODE_RECEIVERS;
}

uint64_t lies_flood_ns(size_t bytes)
{
    uint64_t sharers = 0;

    mk_list_each_of (const struct liar, l, &liars, node)
        sharers += l->plan != NULL;
    return sharers * mk_max(bytes, NODE_FLOOD_BYTES_MIN) * MK_MS / NODE_FLOOD_KB_PER_S;
}

/* --- the file --------------------------------------------------------------------------------- */

static void node_read(char ret[NODE_TEXT_MAX])
{
    const char *path = getenv("MISBEHAVIOUR");
    FILE *f = path != NULL ? fopen(path, "re") : NULL;
    size_t n = f != NULL ? fread(ret, 1, NODE_TEXT_MAX - 1, f) : 0;

    while (n > 0 && (ret[n - 1] == '\n' || ret[n - 1] == ' '))
        n--;
    ret[n] = '\0';
    if (f != NULL)
        (void)fclose(f);
}

static bool node_make_plan(struct plan *ret, const char *text)
{
    uint64_t seed;

    if (mk_str_u64(&seed, mk_str_of(text), UINT32_MAX) == 0)
        plan_draw_for_node(ret, (unsigned)seed);
    else if (!plan_parse(ret, text) || ret->liars == 0)
        return false;
    for (struct rule *r = ret->rules; r < ret->rules + ret->n_rules; r++)
        if (r->action == ACTION_flood)
            r->ms = (unsigned)mk_max(r->ms, NODE_FLOOD_MS_MIN);
    return true;
}

/* A write that was refused under an earlier plan must stay without effect, so it is tried again. */
static void node_change_plan(void)
{
    struct mk_buf words = {0};

    mk_list_each_of (struct liar, l, &liars, node)
        liar_take_plan(l, NULL, 0);
    node.has_plan = node_make_plan(&node.plan, node.text);
    if (!node.has_plan) {
        (void)fprintf(stderr, "behaves%s\n", node.text[0] != '\0' ? ": the file has no plan" : "");
        return;
    }
    node.began_ns = mk_now(node.env);
    memset(node.was_used, 0, sizeof node.was_used);
    plan_print(&words, &node.plan);
    (void)fprintf(stderr, "misbehaves: plan %u: %s\n", node.plan.seed, mk_buf_text(&words));
    mk_buf_done(&words);
    serving_relay_all();
}

static void node_tick(struct mk_timer *t)
{
    static char text[NODE_TEXT_MAX];

    node_read(text);
    if (strcmp(text, node.text) != 0) {
        memcpy(node.text, text, sizeof text);
        node_change_plan();
    }
    mk_list_each_of (struct liar, l, &liars, node) {
        if (!node.has_plan || l->plan != NULL || !mk_state_tolerates_liars(l->g->st))
            continue;
        liar_take_plan(l, &node.plan, (unsigned)__builtin_ctz(node.plan.liars));
        floods_start(l);
    }
    mk_timer_start(node.env, t, mk_now(node.env) + NODE_READ_NS);
}

/* --- groups ----------------------------------------------------------------------------------- */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_group_open) __real_mk_group_open, __wrap_mk_group_open;
__typeof__(mk_group_close) __real_mk_group_close, __wrap_mk_group_close;

int __wrap_mk_group_open(struct mk_env *e, struct mk_net *net, struct mk_store *store,
                         struct mk_group **ret, const struct mk_group_options *o,
                         struct mk_fault *reterr)
{
    const int rv = __real_mk_group_open(e, net, store, ret, o, reterr);

    if (rv != 0)
        return rv;
    MK_ASSERT(mk_list_empty(&liars) || e == node.env);
    (void)liar_open(*ret);
    node.env = e;
    node.timer.cb = node_tick;
    mk_timer_start(e, &node.timer, mk_now(e));
    return 0;
}

void __wrap_mk_group_close(struct mk_group *g)
{
    mk_list_each_of (struct liar, l, &liars, node) {
        if (l->g == g)
            liar_close(l);
    }
    if (mk_list_empty(&liars))
        mk_timer_stop(&node.timer);
    __real_mk_group_close(g);
}
/* NOLINTEND(bugprone-reserved-identifier) */
