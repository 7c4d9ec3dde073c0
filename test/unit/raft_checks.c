/* raft_checks.c - see raft_checks.h. */
#include "raft_checks.h"

#include "base/assert.h"
#include "consensus/core.h"

#define CHECK_EVERY 16

void check_fail(struct world *w, const char *what)
{
    if (w->found == NULL)
        w->found = what;
}

static uint64_t check_mix(uint64_t s, const void *p, size_t n)
{
    const uint8_t *b = p;

    for (size_t i = 0; i < n; i++)
        s = (s ^ b[i]) * 1099511628211ull;
    return s ^ s >> 29;
}

static uint64_t check_entry_hash(const struct mk_entry *e)
{
    uint64_t h = check_mix(14695981039346656037ull, &e->term, sizeof e->term);

    return check_mix(h, e->blob->p, e->blob->n) | 1;
}

uint64_t check_state_after(uint64_t state, const struct mk_entry *e)
{
    uint64_t h = check_entry_hash(e);

    return check_mix(state, &h, sizeof h);
}

static void check_vote(struct world *w, uint64_t voter, uint64_t term, uint64_t candidate)
{
    if (term >= WORLD_TERMS)
        return;
    if (w->votes[term][voter] != 0 && w->votes[term][voter] != candidate)
        check_fail(w, "two votes in one term");
    w->votes[term][voter] = candidate;
}

static void check_leader(struct world *w, const struct world_node *x)
{
    uint64_t term = mk_consensus_term(x->c);

    if (mk_consensus_role(x->c) != MK_ROLE_LEADER || term >= WORLD_TERMS)
        return;
    if (w->leaders[term] != 0 && w->leaders[term] != x->id)
        check_fail(w, "two leaders in one term");
    w->leaders[term] = x->id;
}

/* Two logs that agree on (index, term) agree on everything before. */
static void check_matching(struct world *w, const struct world_node *a, const struct world_node *b)
{
    uint64_t i = mk_consensus_last(a->c), first = mk_consensus_first(a->c);
    bool agree = false;

    if (i > mk_consensus_last(b->c))
        i = mk_consensus_last(b->c);
    if (first < mk_consensus_first(b->c))
        first = mk_consensus_first(b->c);
    for (; i >= first && i > 0; i--) {
        const struct mk_entry *x = mk_consensus_entry(a->c, i), *y = mk_consensus_entry(b->c, i);

        if (x->term == y->term)
            agree = true;
        if (agree && check_entry_hash(x) != check_entry_hash(y))
            check_fail(w, "logs agree at an index and differ before it");
        if (agree && x->blob == y->blob && i + 64 < mk_consensus_last(a->c))
            return;
    }
}

void check_node(struct world *w, struct world_node *x)
{
    check_leader(w, x);
    if (!mk_core_check(x->c))
        check_fail(w, "the core and its mirror differ");
    if (w->events % CHECK_EVERY != 0)
        return;
    for (unsigned i = 1; i <= WORLD_NODES; i++)
        if (i != x->id && w->node[i].up)
            check_matching(w, x, &w->node[i]);
}

/* A vote counts once it leaves: before, a crash takes it back. */
void check_sent(struct world *w, uint64_t from, uint64_t to, const struct mk_buf *bytes)
{
    struct mk_message m;
    int rv = mk_message_decode(&m, mk_buf_bytes(bytes));

    MK_ASSERT(rv == 0); /* what we send, we can read */
    if (m.kind == MK_MSG_VOTE_RESULT && m.granted && !m.pre_vote)
        check_vote(w, from, m.term, to);
    if (m.kind == MK_MSG_VOTE && !m.pre_vote)
        check_vote(w, from, m.term, from);
    mk_message_done(&m);
}

void check_meta(struct world *w, const struct world_disk *d, uint64_t term, uint64_t vote)
{
    if (term < d->term || (term == d->term && d->vote != 0 && vote != d->vote))
        check_fail(w, "durable term or vote went back");
}

void check_applied(struct world *w, const struct world_node *x, const struct mk_entry *e)
{
    uint64_t h = check_entry_hash(e), i = x->applied;

    if (w->history[i] != 0 && w->history[i] != h)
        check_fail(w, "a committed entry changed");
    if (w->states[i] != 0 && w->states[i] != x->state)
        check_fail(w, "machines differ");
    w->history[i] = h;
    w->states[i] = x->state;
}

void check_installed(struct world *w, const struct world_node *x)
{
    if (w->states[x->applied] != x->state)
        check_fail(w, "an installed snapshot is another history");
}

void check_read(struct world *w, const struct world_node *x, uint64_t index)
{
    if (index < x->read_floor)
        check_fail(w, "a confirmed read misses what was committed");
}

void check_result(struct world *w, int rv)
{
    if (rv != 0 && rv != MK_ENOTLEADER && rv != MK_EFULL && rv != MK_EINVALID &&
        rv != MK_ENOTFOUND && rv != MK_ELIMIT)
        check_fail(w, rv == MK_EPROTOCOL ? "an honest message was refused" : "a member died");
}
