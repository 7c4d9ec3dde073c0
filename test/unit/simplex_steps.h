/* simplex_steps.h - the steps that the scenarios of the Simplex core share. */
#ifndef TEST_SIMPLEX_STEPS_H
#define TEST_SIMPLEX_STEPS_H

#include "unit.h"

#include "simplex_world.h"

#define GENESIS ((struct mk_simplex_ref){0})
#define VIEW(v) ((struct mk_simplex_ref){(v), {{1}}}) /* some block of that view */
#define OTHERS 0x7u                                   /* members 0, 1 and 2 */
#define PROMPTLY (SX_TIMEOUT - 1)

/* Four members. The test speaks for those in `played`, whose links are up. */
static inline struct sx_world *four(unsigned played)
{
    struct sx_world *w = sx_new(4, 3, 1);

    for (unsigned i = 0; i < 4; i++)
        w->node[i].liar = played >> i & 1;
    sx_heal(w);
    assert_true(sx_rests(w, PROMPTLY));
    return w;
}

/* Member 3; the test speaks for the others. */
static inline struct sx_node *alone(void)
{
    return &four(OTHERS)->node[3];
}

static inline void done(struct sx_world *w)
{
    assert_false(w->forked);
    assert_string_equal(w->broken != NULL ? w->broken : "", "");
    sx_free(w);
}

static inline void certify(struct sx_node *to, mk_simplex_kind_d kind, struct mk_simplex_ref block)
{
    assert_int_equal(sx_give_cert(to, 0, sx_cert(to->w, OTHERS, kind, block)), 0);
}

static inline struct mk_simplex_ref propose(struct sx_node *to, uint64_t view,
                                            struct mk_simplex_ref parent)
{
    struct mk_simplex_block b = sx_block(to->w, view, parent);

    assert_int_equal(sx_give_block(to, (unsigned)(view - 1) % 4, b), 0);
    return sx_ref(to->w, b);
}

static inline void give_chain(struct sx_node *to, unsigned from, struct mk_simplex_block b)
{
    struct mk_simplex_message m = {.body = {mk_simplex_body_Chain, .u.chain = {{&b, 1}}}};

    assert_int_equal(sx_give(to, from, m), 0);
}

static inline bool votes(struct sx_node *node, mk_simplex_kind_d kind, uint64_t view)
{
    sx_run(node->w, 2);
    return sx_has_sent(node, kind, view);
}

static inline void restart(struct sx_node *node)
{
    sx_stop(node);
    sx_start(node);
}

static inline void commit_many(struct sx_world *w, unsigned inputs)
{
    for (unsigned i = 0; i < inputs; i++)
        assert_true(sx_commits(w, 3 * SX_TIMEOUT));
}

#endif
