/* chain.c - keeps blocks, and commits the finalized ones in order (rule 6).
 *
 *   committed <- ... <- wanted <- path ... <- a finalized block
 *
 * A finalization proves one block, and each block proves its parent. So the path grows backwards,
 * from proposed blocks or from fetched ones, until it meets the committed block. */
#include "base/assert.h"
#include "simplex/simplex_int.h"

#include <string.h>

/* Proposed blocks in finalized views that wait for an ancestor. Any limit is correct. This one lets
 * a member vote on through a short fetch, and keeps the list cheap to search. */
#define CHAIN_BEHIND_MAX 256u

static struct mk_simplex_held *chain_push(struct mk_simplex_list *list,
                                          const struct mk_simplex_ref *ref,
                                          const struct mk_simplex_block *b)
{
    struct mk_simplex_held *h = mk_alloc(sizeof *h + b->payload.n);

    h->ref = *ref;
    h->block = *b;
    h->block.payload.p = h->payload;
    if (b->payload.n > 0)
        memcpy(h->payload, b->payload.p, b->payload.n);
    h->next = list->first;
    list->first = h;
    list->bytes += sizeof *h + b->payload.n;
    return h;
}

static void chain_drop(struct mk_simplex_list *list, struct mk_simplex_held **at)
{
    struct mk_simplex_held *h = *at;

    *at = h->next;
    list->bytes -= sizeof *h + h->block.payload.n;
    mk_free(h);
}

/* Keeps the first blocks, until they have that many bytes. */
static void chain_truncate(struct mk_simplex_list *list, size_t bytes)
{
    struct mk_simplex_held **at = &list->first;

    for (size_t kept = 0; *at != NULL && kept < bytes; at = &(*at)->next)
        kept += sizeof **at + (*at)->block.payload.n;
    while (*at != NULL)
        chain_drop(list, at);
}

void mk_simplex_chain_free(struct mk_simplex *s)
{
    mk_buf_done(&s->chain.goals);
    chain_truncate(&s->chain.proposed, 0);
    chain_truncate(&s->chain.path, 0);
}

/* --- proposed blocks -------------------------------------------------------------------------- */

struct mk_simplex_held *mk_simplex_chain_find(const struct mk_simplex *s,
                                              const struct mk_simplex_ref *ref)
{
    struct mk_simplex_held *h = s->chain.proposed.first;

    while (h != NULL && !mk_simplex_ref_eq(&h->ref, ref))
        h = h->next;
    return h;
}

/* Only a commit frees blocks, and it may take one more block to finalize them. So an empty block
 * has room even beyond the limit of bytes, unless the commit only waits for a fetch. Blocks of
 * the few later views do not count, or a liar could take the room of the leaders before it. */
bool mk_simplex_chain_has_room(const struct mk_simplex *s, bool for_payload)
{
    size_t behind = 0, bytes = 0;

    for (const struct mk_simplex_held *h = s->chain.proposed.first; h != NULL; h = h->next) {
        behind += h->ref.view <= s->finalized.view;
        bytes += h->ref.view <= s->view ? sizeof *h + h->block.payload.n : 0;
    }
    return behind < CHAIN_BEHIND_MAX && (!for_payload || bytes < s->c.block_bytes);
}

struct mk_simplex_held *mk_simplex_chain_hold(struct mk_simplex *s,
                                              const struct mk_simplex_block *b)
{
    struct mk_simplex_ref ref = mk_simplex_block_ref(&s->c.chain, b);
    struct mk_simplex_held *h = mk_simplex_chain_find(s, &ref);

    MK_ASSERT(b->view > s->committed.view);
    return h != NULL ? h : chain_push(&s->chain.proposed, &ref, b);
}

void mk_simplex_chain_store(struct mk_simplex *s, struct mk_simplex_held *h)
{
    if (!h->stored)
        mk_simplex_store(s, (struct mk_simplex_fact){mk_simplex_fact_Block, .u.block = h->block});
    h->stored = true;
}

/* --- the path --------------------------------------------------------------------------------- */

bool mk_simplex_chain_lacks_block(const struct mk_simplex *s)
{
    return s->chain.wanted.view > s->committed.view;
}

/* A full path loses its newer half, which has proved the older half. Its end is kept as a goal, so
 * that half is fetched only once more, however far the chain has grown by then. */
static void chain_halve_path(struct mk_simplex *s)
{
    const struct mk_simplex_held *end = s->chain.path.first;

    MK_ASSERT(end != NULL);
    while (end->next != NULL)
        end = end->next;
    mk_buf_put(&s->chain.goals, &end->ref, sizeof end->ref);
    chain_truncate(&s->chain.path, s->c.block_bytes / 2);
}

static struct mk_simplex_ref chain_next_goal(struct mk_simplex *s)
{
    struct mk_simplex_ref goal;

    while (s->chain.goals.n > 0) {
        s->chain.goals.n -= sizeof goal;
        memcpy(&goal, s->chain.goals.p + s->chain.goals.n, sizeof goal);
        if (goal.view > s->committed.view)
            return goal;
    }
    return s->finalized;
}

/* b is the wanted block. */
static void chain_extend(struct mk_simplex *s, const struct mk_simplex_block *b)
{
    if (s->chain.path.bytes >= s->c.block_bytes)
        chain_halve_path(s);
    chain_push(&s->chain.path, &s->chain.wanted, b);
    s->chain.wanted = b->parent;
}

bool mk_simplex_chain_offer(struct mk_simplex *s, const struct mk_simplex_block *b)
{
    struct mk_simplex_ref ref;

    if (!mk_simplex_chain_lacks_block(s) || b->view != s->chain.wanted.view ||
        b->parent.view >= b->view)
        return false;
    ref = mk_simplex_block_ref(&s->c.chain, b);
    if (!mk_simplex_ref_eq(&ref, &s->chain.wanted))
        return false;
    chain_extend(s, b);
    return true;
}

/* --- committing ------------------------------------------------------------------------------- */

void mk_simplex_chain_start(struct mk_simplex *s, const struct mk_simplex_ref *base)
{
    MK_ASSERT(base->view >= s->committed.view);
    s->committed = s->chain.wanted = *base;
    for (struct mk_simplex_held **at = &s->chain.proposed.first; *at != NULL;)
        if ((*at)->ref.view <= s->committed.view)
            chain_drop(&s->chain.proposed, at);
        else
            at = &(*at)->next;
    chain_truncate(&s->chain.path, 0);
}

static void chain_deliver(struct mk_simplex *s, const struct mk_simplex_held *h)
{
    MK_ASSERT(mk_simplex_ref_eq(&h->block.parent, &s->committed));
    MK_ASSERT(h->ref.view > s->committed.view && h->ref.view <= s->finalized.view);
    s->committed = h->ref;
    s->c.ops->commit(s->c.arg, &h->ref, &h->block);
}

/* A Commit record lets a restart commit its block without the descendants that proved it. */
static void chain_commit_path(struct mk_simplex *s)
{
    for (struct mk_simplex_held *h = s->chain.path.first; h != NULL; h = h->next) {
        struct mk_simplex_held *proposed = mk_simplex_chain_find(s, &h->ref);

        mk_simplex_chain_store(s, proposed != NULL ? proposed : h);
        mk_simplex_store(s, (struct mk_simplex_fact){mk_simplex_fact_Commit, .u.commit = h->ref});
        chain_deliver(s, h);
    }
    mk_simplex_chain_start(s, &s->committed);
}

void mk_simplex_chain_commit(struct mk_simplex *s)
{
    if (s->turn.hold_from != 0 && s->finalized.view >= s->turn.hold_from)
        return;
    while (!s->forked && s->committed.view < s->finalized.view) {
        if (mk_simplex_chain_lacks_block(s)) {
            const struct mk_simplex_held *h = mk_simplex_chain_find(s, &s->chain.wanted);

            if (h == NULL)
                return; /* fetch.c asks for it */
            chain_extend(s, &h->block);
        } else if (s->chain.path.first == NULL) {
            s->chain.wanted = chain_next_goal(s);
        } else if (mk_simplex_ref_eq(&s->chain.wanted, &s->committed)) {
            chain_commit_path(s);
        } else {
            s->forked = true; /* a finalized chain leaves out the committed block */
        }
    }
}

int mk_simplex_chain_restore(struct mk_simplex *s, const struct mk_simplex_ref *committed)
{
    const struct mk_simplex_held *h = mk_simplex_chain_find(s, committed);

    if (committed->view <= s->committed.view)
        return 0;
    if (h == NULL || !mk_simplex_ref_eq(&h->block.parent, &s->committed) ||
        committed->view > s->finalized.view)
        return MK_ECORRUPT;
    chain_deliver(s, h);
    mk_simplex_chain_start(s, committed);
    return 0;
}
