/* backlog.c - see backlog.h. */
#include "lattice/backlog.h"

#include <mosaik/roster.h>

#include <inttypes.h>

#define TAKEN_MAX (4 * LATTICE_BACKLOG_MAX)

#define BALLOT_TABLE(F, S) \
    F(S, mk_u64, slot)     \
    F(S, mk_peer, peer)    \
    F(S, mk_id, digest)
MK_STRUCT_DECLARE(lattice_ballot, BALLOT_TABLE)
MK_STRUCT_DEFINE(lattice_ballot, "LatticeBallot", BALLOT_TABLE)

void lattice_votes_init(struct lattice_machine *m, struct coa_table *votes)
{
    society_machine_table(&m->state, votes, &lattice_ballot_type,
                          COA_KEY_SIZE(lattice_ballot, peer));
}

size_t lattice_vote(struct coa_table *votes, struct mk_apply *a, const struct mk_type *t,
                    const void *record)
{
    struct lattice_ballot ballot = {*(const uint64_t *)record, *lattice_record_peer(t, record)};
    struct coa_range range;
    const struct mk_bytes b = mk_encode_in(mk_apply_arena(a), t, record);
    size_t alike = 0;

    ballot.digest =
        mk_hash(MK_BYTES(b.p, b.n - sizeof(struct mk_peer) - sizeof(struct mk_signature)));
    coa_table_put(votes, &ballot);
    range = coa_table_range(votes, &ballot.slot, sizeof ballot.slot);
    for (size_t i = range.first; i < range.end; i++) {
        const struct lattice_ballot *other = coa_table_at(votes, i);

        alike += mk_id_eq(&other->digest, &ballot.digest) &&
                 mk_roster_has(mk_apply_roster(a), &other->peer);
    }
    return alike;
}

bool lattice_has_voted(const struct coa_table *votes, uint64_t slot, const struct mk_peer *member)
{
    return coa_table_find(votes, &(struct lattice_ballot){slot, *member}) != NULL;
}

size_t lattice_votes_count(const struct coa_table *votes, uint64_t slot)
{
    const struct coa_range range = coa_table_range(votes, &slot, sizeof slot);

    return range.end - range.first;
}

void lattice_backlog_init(struct lattice_machine *m, struct lattice_backlog *b,
                          const struct mk_type *row)
{
    society_machine_table(&m->state, &b->open, row, sizeof(uint64_t));
    society_machine_table(&m->state, &b->taken, &mk_u64_type, sizeof(uint64_t));
    lattice_votes_init(m, &b->votes);
}

/* Tables order their keys bytewise, which is not the order of numbers. */
static uint64_t backlog_earliest(const struct coa_table *t)
{
    uint64_t earliest = UINT64_MAX;

    for (size_t i = 0; i < t->n; i++)
        earliest = mk_min(earliest, *(const uint64_t *)coa_table_at(t, i));
    return earliest;
}

bool lattice_backlog_is_new(const struct lattice_backlog *b, uint64_t slot)
{
    return coa_table_find(&b->taken, &slot) == NULL &&
           (b->taken.n < TAKEN_MAX || slot > backlog_earliest(&b->taken));
}

int lattice_backlog_take(struct lattice_backlog *b, struct mk_apply *a, const void *row)
{
    const uint64_t *slot = row;

    if (coa_table_find(&b->open, slot) != NULL)
        return mk_refuse(a, "candidate: it is taken already");
    if (!lattice_backlog_is_new(b, *slot))
        return lattice_refuse_over(a, *slot);
    coa_table_put(&b->open, row);
    coa_table_put(&b->taken, slot);
    if (b->open.n > LATTICE_BACKLOG_MAX)
        lattice_backlog_close(b, backlog_earliest(&b->open));
    if (b->taken.n > TAKEN_MAX)
        coa_table_remove(&b->taken, &(uint64_t){backlog_earliest(&b->taken)});
    return 0;
}

int lattice_backlog_refuse(const struct lattice_backlog *b, struct mk_apply *a, uint64_t slot,
                           const char *unknown)
{
    if (!lattice_backlog_is_new(b, slot))
        return lattice_refuse_over(a, slot);
    return mk_refuse(a, "slot: %" PRIu64 " %s", slot, unknown);
}

void lattice_backlog_close(struct lattice_backlog *b, uint64_t slot)
{
    coa_table_remove(&b->open, &slot);
    coa_table_remove_range(&b->votes, coa_table_range(&b->votes, &slot, sizeof slot));
}

struct mk_cap lattice_backlog_cap(const struct lattice_backlog *b)
{
    return (struct mk_cap){"unfinished_slots", b->open.n, LATTICE_BACKLOG_MAX, .rolls = true};
}
