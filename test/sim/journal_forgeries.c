/* journal_forgeries.c - see journal_forgeries.h. */
#include "journal_forgeries.h"

#include "collections/surface.h"
#include "node/journal/reader.h"
#include "state/writes.h"

#define ROW(name, reason) {#name, reason},
const struct forgery_texts forgeries[FORGERY_COUNT] = {FORGERIES(ROW)};

static void forge_record(unsigned f)
{
    const struct spot put = find(1, 3), refusal = find(1, 0);
    struct mk_block_record *r = put.r, other = *refusal.r;
    struct mk_block_record *neighbour = refusal.r + (refusal.r == refusal.b->v ? 1 : -1);

    r->sender.b[0] ^= f == ALTERED_SENDER;
    r->number += f == ALTERED_NUMBER;
    r->outcome.n -= f == MALFORMED_OUTCOME;
    r->time_ms += f == LATER_RECORD ? BED_MS : 0;
    r->kind = f == COMMAND_AS_READ ? MK_RECORD_BARRIER : r->kind;
    ((uint8_t *)r->commits.p)[0] += f == CHANGE_OF_NO_SURFACE ? BED_SURFACES : 0;
    ((uint8_t *)r->commits.p)[1] ^= f == CHANGE_AS_MARKER;
    put.b->cut = f == MALFORMED_RECORD;
    if (f == ALTERED_COMMAND || f == ALTERED_OUTCOME || f == ALTERED_CHANGE)
        flip_last(f == ALTERED_COMMAND   ? r->command
                  : f == ALTERED_OUTCOME ? r->outcome
                                         : r->commits);
    if (f == OMITTED_REFUSAL)
        memmove(refusal.r, refusal.r + 1,
                (size_t)(refusal.b->v + --refusal.b->n - refusal.r) * sizeof *r);
    if (f == MOVED_REFUSAL) {
        *refusal.r = *neighbour;
        *neighbour = other;
    }
    if (f == INVENTED_REFUSAL)
        insert_record(put.b, r, other);
    if (f == INVENTED_CHANGE)
        put.b->v[put.b->n++] = changes_of(r);
    if (f == EMPTY_RECORD)
        insert_record(put.b, r, (struct mk_block_record){0});
}

static void forge_attribution(unsigned f)
{
    const struct spot put = find(1, 3);
    struct mk_block_record *r = put.r, changes = changes_of(r);
    struct mk_buf twice = {0};

    if (f == HALF_A_COMMAND) {
        changes.n_commits = 1;
        changes.commits.n = first_commit_size(r);
    }
    if (f == UNNAMED_CHANGE) {
        mk_buf_put(&twice, r->commits.p, r->commits.n);
        mk_buf_put(&twice, r->commits.p, first_commit_size(r));
        r->commits = mk_arena_keep_bytes(&bed.arena, &twice);
        r->n_commits++;
        return;
    }
    r->n_commits -= changes.n_commits;
    r->commits = MK_BYTES(r->commits.p + changes.commits.n, r->commits.n - changes.commits.n);
    insert_record(put.b, r + (f == CHANGES_AFTER_COMMAND), changes);
}

static void forge_origin(unsigned f)
{
    struct mk_block_record refusal = *find(1, 0).r;
    struct block *b = f == UNSIGNED_UNDER_TRUST ? first_of_successor() : first_of_successor() - 1;

    refusal.kind = MK_RECORD_UNSIGNED;
    refusal.entry = 1;
    if (f != UNSIGNED_FOR_FIRST_RECEIPTS) {
        insert_record(b, b->v, refusal);
        return;
    }
    for (b = told.v; deployment_of(b) == 0; b++) {
        for (struct mk_block_record *r = b->v; r < b->v + b->n; r++) {
            if (r->kind != MK_RECORD_SIGNED && r->kind != MK_RECORD_BARRIER)
                continue;
            r->kind = MK_RECORD_UNSIGNED;
            r->entry = 1000000 + (uint64_t)(r - b->v);
        }
    }
}

static void forge_head(unsigned f)
{
    const struct mk_id receipts = mk_receipts_id(&bed.references[0].stable_id);
    struct block *b = find(f != FORMER_SIGNERS && f != RECEIPTS_BEFORE_TRUST, 3).b;
    struct mk_certificate *c = b->certificates;

    if (f == CHAIN_TWICE || f == CHAIN_OF_RECEIPTS || f == CHAIN_OF_MARKERS)
        b->chains[b->head.chains.n++] =
            (struct mk_block_chain){f == CHAIN_TWICE         ? b->chains->surface
                                    : f == CHAIN_OF_RECEIPTS ? receipts
                                                             : MK_ZERO_ID,
                                    f == CHAIN_OF_MARKERS ? mk_marker_digest() : MK_ZERO_ID};
    b->head.end.entry += f == ALTERED_END;
    b->head.certificates.n -= f == OMITTED_CERTIFICATE;
    b->head.deployment.b[31] ^= f == UNKNOWN_DEPLOYMENT;
    b->head.deployment.b[7] ^= f == FOREIGN_DEPLOYMENT;
    b->chains->surface.b[0] ^= f == OUTCOME_OF_NO_SURFACE;
    c->head.time_ms += f == ALTERED_TIME;
    c->head.epoch += f == UNKNOWN_EPOCH;
    c->signatures.n = f == TOO_FEW_SIGNERS ? 2 : c->signatures.n;
    if (f == SPARE_CERTIFICATE)
        c[b->head.certificates.n++] = *c;
    if (f == FORMER_SIGNERS || f == RECEIPTS_BEFORE_TRUST)
        sign_as_first_roster(&c[f == FORMER_SIGNERS]);
    if (f == BLOCK_AGAIN)
        insert_block(b + 2, *b);
    if (f == OTHER_HISTORY) {
        insert_block(b + 1, empty_at(b + 1));
        b[1].chains->commit.b[0] ^= 1;
        b[1].head.after_entry = b[1].head.end.entry = 1;
    }
}

static void forge_lineage(unsigned f)
{
    struct mk_carry_step *step = (struct mk_carry_step *)told.lineage.ancestors.steps.v;
    struct mk_roster_change *change = (struct mk_roster_change *)step->changes.v;
    const struct mk_roster *first = &bed.references[1].roster;

    if (f == UNSIGNED_ROSTER)
        change->old.n = 1;
    if (f == UNSIGNED_ROTATION)
        step->carried.v.signatures.n = 2;
    if (f != INVENTED_ROSTER)
        return;
    change = mk_arena_copy(&bed.arena, change, sizeof *change);
    change->roster = (struct mk_roster){first->deployment, 2, mk_roster_id(first), first->peers};
    change->heads.n = 0;
    told.lineage.changes = (struct mk_carry_changes){change, 1};
}

void forge(unsigned f)
{
    load_truth();
    if (f >= UNSIGNED_ROSTER)
        forge_lineage(f);
    else if (f >= CHAIN_TWICE)
        forge_head(f);
    else if (f >= UNSIGNED_UNDER_TRUST)
        forge_origin(f);
    else if (f >= DETACHED_CHANGES && f <= UNNAMED_CHANGE)
        forge_attribution(f);
    else
        forge_record(f);
}
