/* copies.c - see copies.h.
 *
 * Followers hear of a head at different times, so the last few steps are kept. Their maps are forks
 * of one trie, and cost only what changed between them. */
#include "reader/copies.h"

#include "base/assert.h"
#include "env/shared.h"

#define STEPS_MAX 16u

struct copies_step {
    struct mk_list node;
    bool continues; /* `from` is set */
    struct mk_copy_point from, to;
    uint64_t index;
    struct mk_trie map;
};

struct mk_copies {
    struct mk_list node; /* of mk_env_copies() */
    struct mk_id deployment, surface;
    unsigned n_followers, n_steps;
    struct mk_list steps; /* oldest first */
};

struct mk_copies *mk_copies_join(struct mk_env *e, const struct mk_id *deployment,
                                 const struct mk_id *surface)
{
    struct mk_copies *c;

    mk_list_each_of (struct mk_copies, known, mk_env_copies(e), node) {
        if (mk_id_eq(&known->surface, surface) && mk_id_eq(&known->deployment, deployment)) {
            known->n_followers++;
            return known;
        }
    }
    c = mk_alloc(sizeof *c);
    *c = (struct mk_copies){.deployment = *deployment, .surface = *surface, .n_followers = 1};
    mk_list_init(&c->steps);
    mk_list_add_tail(mk_env_copies(e), &c->node);
    return c;
}

static void copies_drop(struct mk_copies *c, struct copies_step *s)
{
    mk_list_del(&s->node);
    c->n_steps--;
    mk_trie_done(&s->map);
    mk_free(s);
}

static void copies_keep_newest(struct mk_copies *c, unsigned n)
{
    while (c->n_steps > n)
        copies_drop(c, mk_container_of(c->steps.next, struct copies_step, node));
}

void mk_copies_leave(struct mk_copies *c)
{
    if (c == NULL || --c->n_followers > 0)
        return;
    copies_keep_newest(c, 0);
    mk_list_del(&c->node);
    mk_free(c);
}

static bool copies_point_eq(const struct mk_copy_point *a, const struct mk_copy_point *b)
{
    return mk_id_eq(&a->commit, &b->commit) && mk_id_eq(&a->state, &b->state);
}

/* from NULL: however it was reached. */
static const struct copies_step *copies_step_to(const struct mk_copies *c,
                                                const struct mk_copy_point *from,
                                                const struct mk_head *head)
{
    const struct mk_copy_point to = {head->commit, head->state};

    for (const struct mk_list *at = c->steps.prev; at != &c->steps; at = at->prev) {
        const struct copies_step *s = mk_container_of(at, struct copies_step, node);

        MK_ASSERT(at != NULL);
        if (copies_point_eq(&s->to, &to) &&
            (from == NULL || (s->continues && copies_point_eq(&s->from, from))))
            return s;
    }
    return NULL;
}

bool mk_copies_find(const struct mk_copies *c, struct mk_trie *ret,
                    const struct mk_copy_point *from, const struct mk_head *to)
{
    const struct copies_step *s = c != NULL ? copies_step_to(c, from, to) : NULL;

    if (s != NULL)
        mk_trie_fork(ret, &s->map);
    return s != NULL;
}

void mk_copies_add(struct mk_copies *c, struct mk_trie *io, const struct mk_copy_point *from,
                   const struct mk_head *to)
{
    const struct copies_step *equal;
    struct copies_step *s;

    if (c == NULL)
        return;
    equal = copies_step_to(c, NULL, to);
    if (equal != NULL) {
        mk_trie_done(io);
        mk_trie_fork(io, &equal->map);
        if (from == NULL)
            return;
    }
    s = mk_alloc(sizeof *s);
    *s = (struct copies_step){
        .continues = from != NULL, .to = {to->commit, to->state}, .index = to->index};
    if (from != NULL)
        s->from = *from;
    mk_trie_fork(&s->map, io);
    mk_list_add_tail(&c->steps, &s->node);
    c->n_steps++;
    /* A new snapshot shares no nodes with the earlier versions, so each would cost a whole map. */
    copies_keep_newest(c, c->n_followers > 1 && from != NULL ? STEPS_MAX : 1);
}

void mk_copies_trim(struct mk_copies *c, uint64_t index)
{
    if (c == NULL)
        return;
    mk_list_each_of (struct copies_step, s, &c->steps, node) {
        if (s->index < index)
            copies_drop(c, s);
    }
}
