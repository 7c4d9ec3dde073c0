/* fetch.c - asks for the block that chain.c lacks, and answers such requests.
 *
 * A quorum has stored each notarized block, so an honest member has it or a later snapshot. Every
 * request goes to the next member, so one that answers slowly delays only its own share. An answer
 * includes ancestors: at one block for each round trip, nobody could catch up with a busy group. */
#include "simplex/simplex_int.h"

static void fetch_ask_next(struct mk_simplex *s)
{
    struct mk_simplex_fetch f = {s->chain.wanted, s->committed.view};

    for (unsigned step = 1; step <= s->c.n; step++) {
        unsigned member = (s->fetch.member + step) % s->c.n;

        if (s->links & ~s->turn.blocked & ~s->fetch.asked & MK_SIMPLEX_BIT(member)) {
            s->fetch.member = member;
            s->fetch.asked |= MK_SIMPLEX_BIT(member);
            s->fetch.answered = false;
            s->fetch.view = s->view;
            s->fetch.time = s->turn.now;
            mk_simplex_send(s, member,
                            (struct mk_simplex_body){mk_simplex_body_Fetch, .u.fetch = f});
            return;
        }
    }
}

/* A view takes a round trip, so an answer is late by the next one. A member that is far behind
 * waits longer, since its answers are large. 2n views are enough to ask every member, with as many
 * to spare for views that were skipped before. */
static bool fetch_is_late(const struct mk_simplex *s)
{
    return (s->turn.blocked & MK_SIMPLEX_BIT(s->fetch.member)) != 0 ||
           (s->view > s->fetch.view && s->view <= s->committed.view + 2 * (uint64_t)s->c.n);
}

/* Once all have been asked in vain, the next round waits for the timeout. That is the present one:
 * a member that has just been blocked measures its disk and links as far too slow. */
uint64_t mk_simplex_fetch_turn(struct mk_simplex *s)
{
    bool lacks = mk_simplex_chain_lacks_block(s);

    if (!lacks || s->turn.now >= s->fetch.time + s->turn.timeout)
        s->fetch.asked = 0;
    if (lacks && (s->fetch.asked == 0 || s->fetch.answered || fetch_is_late(s)))
        fetch_ask_next(s);
    return s->fetch.asked != 0 ? s->fetch.time + s->turn.timeout : UINT64_MAX;
}

/* Blocks are checked by their hashes, so a late answer is as good as any. Only progress from a
 * member that was asked begins a new round, or unasked blocks could cause a request each. */
void mk_simplex_fetch_answered(struct mk_simplex *s, unsigned peer, struct mk_simplex_blocks blocks)
{
    bool progress = false;

    for (size_t i = 0; i < blocks.n; i++)
        progress |= mk_simplex_chain_offer(s, &blocks.v[i]);
    if (progress && (s->fetch.asked & MK_SIMPLEX_BIT(peer)))
        s->fetch.asked = 0;
    if (s->fetch.asked == 0 || peer != s->fetch.member || s->fetch.answered)
        return;
    s->fetch.answered = true;
    if (blocks.n == 0)
        s->c.ops->missing(s->c.arg, peer);
}

/* The path is not searched: a block that this member voted for is among the proposed ones. */
static bool fetch_find(struct mk_simplex *s, struct mk_simplex_block *ret,
                       const struct mk_simplex_ref *ref)
{
    const struct mk_simplex_held *h = mk_simplex_chain_find(s, ref);

    if (h == NULL)
        return ref->view <= s->committed.view && s->c.ops->load(s->c.arg, ret, ref);
    *ret = h->block;
    return true;
}

void mk_simplex_fetch_serve(struct mk_simplex *s, unsigned peer, const struct mk_simplex_fetch *f)
{
    struct mk_simplex_block *blocks = mk_alloc(MK_SIMPLEX_CHAIN_MAX * sizeof *blocks);
    struct mk_simplex_ref next = f->block;
    size_t n = 0, bytes = 0;

    while (n < MK_SIMPLEX_CHAIN_MAX && next.view > f->above && fetch_find(s, &blocks[n], &next)) {
        bytes += mk_encoded_len(&mk_simplex_block_type, &blocks[n]);
        if (n > 0 && bytes > MK_SIMPLEX_PAYLOAD_MAX)
            break;
        next = blocks[n++].parent;
    }
    mk_simplex_send(s, peer,
                    (struct mk_simplex_body){mk_simplex_body_Chain, .u.chain = {{blocks, n}}});
    mk_free(blocks);
}
