/* check.c - see check.h.
 *
 * Each record is hashed onto the chains that the block's head names. A chain that has grown must
 * end at a certified head, which vouches for its records and for where it began. */
#include "journal/check.h"

#include "collections/certificate.h"
#include "collections/surface.h"
#include "state/writes.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CHECK_RECEIPTS MK_SURFACES_MAX /* their place in an array by chain */

MK_STRUCT_DEFINE(mk_journal_place, "JournalPlace", MK_JOURNAL_PLACE_TABLE)

/* --- cursors ---------------------------------------------------------------------------------- */

uint64_t mk_short_id(const struct mk_id *deployment)
{
    uint64_t n = 0;

    for (size_t i = 0; i < sizeof n; i++)
        n = n << 8 | deployment->b[i];
    return n != 0 ? n : 1;
}

size_t mk_committees_rank(struct mk_committees all, uint64_t short_id)
{
    for (size_t i = 0; i < all.n; i++) {
        if (mk_short_id(&all.v[i].first.deployment) == short_id)
            return i + 1;
    }
    return short_id == 0 ? 0 : SIZE_MAX;
}

bool mk_place_precedes(struct mk_committees all, struct mk_journal_place a,
                       struct mk_journal_place b)
{
    if (a.deployment == b.deployment)
        return mk_block_point_cmp(a.point, b.point) < 0;
    return mk_committees_rank(all, a.deployment) < mk_committees_rank(all, b.deployment);
}

struct mk_cursor mk_cursor_at(const struct mk_id *deployment, struct mk_block_point point,
                              const struct mk_chain_ends *ends)
{
    const struct mk_id hash = mk_chain_ends_hash(ends);
    struct mk_cursor c = {{mk_short_id(deployment), point}};

    memcpy(c.hash, hash.b, sizeof c.hash);
    return c;
}

void mk_cursor_print(char ret[MK_JOURNAL_CURSOR_MAX], const struct mk_cursor *c)
{
    char hash[2 * MK_CURSOR_HASH + 1];

    ret[0] = '\0';
    if (c->place.deployment != 0)
        (void)snprintf(ret, MK_JOURNAL_CURSOR_MAX, "%016" PRIx64 ".%" PRIu64 ".%" PRIu64 ".%s",
                       c->place.deployment, c->place.point.count, c->place.point.entry,
                       mk_hex(hash, c->hash, sizeof c->hash));
}

bool mk_cursor_parse(struct mk_cursor *ret, struct mk_str text)
{
    struct mk_str parts[3];
    struct mk_id deployment = {{0}};

    *ret = (struct mk_cursor){{0}};
    text = mk_str_trim(text);
    if (text.n == 0)
        return true;
    for (size_t i = 0; i < MK_COUNT(parts); i++) {
        parts[i] = mk_str_cut(&text, '.');
        if (text.n == 0)
            return false;
    }
    if (mk_unhex(deployment.b, sizeof(uint64_t), parts[0].p, parts[0].n) != 0)
        return false;
    ret->place.deployment = mk_short_id(&deployment);
    return mk_str_u64(&ret->place.point.count, parts[1], UINT64_MAX) == 0 &&
           mk_str_u64(&ret->place.point.entry, parts[2], UINT64_MAX) == 0 &&
           mk_unhex(ret->hash, sizeof ret->hash, text.p, text.n) == 0;
}

/* --- gaps ------------------------------------------------------------------------------------- */

/* A successor continues each surface from before its marker, and begins its receipts anew. */
static uint64_t check_gap_across(const struct mk_journal_check *c, const struct mk_block_head *h)
{
    struct mk_chain_ends next;
    uint64_t missing = h->receipts;

    mk_block_before(&next, h);
    for (unsigned i = 0; i < next.n; i++) {
        const struct mk_block_chain *last = mk_chain_find(&c->ends, &next.v[i].surface);
        const uint64_t had = last != NULL ? last->index : 0, has = next.v[i].index;
        const bool continues =
            had == has && (has == 0 || mk_id_eq(&last->commit, &next.v[i].commit));

        if (!continues && had != has + 1)
            missing = mk_add_sat(missing, mk_max(mk_sub_sat(has, had), 1));
    }
    for (unsigned i = 0; i < c->ends.n; i++)
        missing += c->ends.v[i].index > 1 && mk_chain_find(&next, &c->ends.v[i].surface) == NULL;
    return missing;
}

bool mk_check_is_retired(const struct mk_journal_check *c)
{
    for (unsigned i = 0; i < c->ends.n; i++) {
        if (c->ends.v[i].index > 0 && (c->markers >> i & 1) == 0)
            return false;
    }
    return c->markers != 0;
}

uint64_t mk_check_gap(const struct mk_journal_check *c, const struct mk_block_head *h)
{
    const uint64_t start = mk_block_start(h).count;

    if (c->at.place.deployment == mk_short_id(&h->deployment))
        return mk_sub_sat(start, c->at.place.point.count);
    if (c->knows_ends)
        return check_gap_across(c, h);
    return c->at.place.deployment == 0 ? start : mk_max(start, 1);
}

/* --- one block -------------------------------------------------------------------------------- */

/** What is found out about a record besides what the caller gets. */
struct check_note {
    struct mk_id name; /* equal for a command and its retries */
    bool is_listed;
    unsigned timed_by; /* the chain whose certificate dates it; UINT32_MAX: none */
};

struct check_pass {
    struct mk_journal_check *c;
    const struct mk_journal_block *block;
    const struct mk_committee *committee;
    struct mk_arena *arena;
    struct mk_fault *reterr;
    struct mk_id receipt_digest, marker_digest;
    struct mk_chain_ends before, ends;
    uint64_t markers;
    /* Bit i: a command whose receipt is withheld may have made that chain's end. */
    uint64_t unproven;
    struct mk_buf unattributed[MK_SURFACES_MAX]; /* by chain, the indexes of such commits, rising */
    struct mk_cursor at;
    bool must_meet, has_met, has_passed; /* the reader's cursor; `until` */
    struct mk_buf records, notes;
    uint64_t time_ms[CHECK_RECEIPTS + 1];
};

static int check_false(struct check_pass *p, const char *why)
{
    return mk_fault(p->reterr, MK_ESIGNATURE, "%s", why);
}

static bool check_is_at(const struct mk_cursor *a, const struct mk_cursor *b)
{
    return a->place.deployment == b->place.deployment &&
           a->place.point.count == b->place.point.count &&
           memcmp(a->hash, b->hash, sizeof a->hash) == 0;
}

static void check_move_to(struct check_pass *p, struct mk_block_point point)
{
    p->at = mk_cursor_at(&p->block->head.deployment, point, &p->ends);
    p->has_met |= check_is_at(&p->at, &p->c->at);
    p->has_passed |= p->c->until != NULL && check_is_at(&p->at, p->c->until);
}

static int check_chains(struct check_pass *p)
{
    for (unsigned i = 0; i < p->before.n; i++) {
        const struct mk_block_chain *chain = &p->before.v[i];

        if (mk_chain_find(&p->before, &chain->surface) != chain ||
            mk_id_eq(&chain->surface, &p->c->receipts) ||
            mk_id_eq(&chain->digest, &p->marker_digest) ||
            mk_id_eq(&chain->closed, &p->marker_digest))
            return check_false(p, "a block lists its surfaces wrongly");
    }
    return 0;
}

static int check_commits(struct check_pass *p, struct mk_journal_record *io,
                         const struct mk_block_record *r)
{
    struct mk_journal_change *v = mk_arena_take(p->arena, (r->n_commits + 1) * sizeof *v);
    struct mk_reader in = {r->commits.p, r->commits.n};
    struct mk_block_record_commit commit;

    io->changes = v;
    while (mk_block_record_next_commit(&in, &commit)) {
        const struct mk_id hash = mk_hash(commit.payload);
        struct mk_block_chain *chain;

        if (commit.chain >= p->ends.n)
            return check_false(p, "a change is of no surface");
        chain = &p->ends.v[commit.chain];
        chain->index++;
        chain->commit = mk_commit_hash(&chain->commit, chain->index,
                                       commit.is_marker   ? &p->marker_digest
                                       : commit.is_closed ? &chain->closed
                                                          : &chain->digest,
                                       &hash);
        p->markers |= (uint64_t)commit.is_marker << commit.chain;
        v[io->n_changes++] =
            (struct mk_journal_change){chain->surface, chain->index, commit.payload,
                                       commit.is_marker, .is_closed = commit.is_closed};
    }
    return 0;
}

static unsigned check_chain_of(const struct check_pass *p, const struct mk_id *surface)
{
    return (unsigned)(mk_chain_find(&p->ends, surface) - p->ends.v);
}

static void check_add_receipt(struct check_pass *p, const struct mk_id *hash)
{
    p->ends.receipt =
        mk_commit_hash(&p->ends.receipt, ++p->ends.receipts, &p->receipt_digest, hash);
}

static void check_vouched(struct check_pass *p, struct mk_journal_record *io,
                          const struct mk_block_record *r)
{
    struct mk_journal_change *changes = (struct mk_journal_change *)io->changes;
    struct mk_commit_span spans[MK_SURFACES_MAX];
    uint64_t counts[MK_SURFACES_MAX] = {0};
    struct mk_receipt receipt;
    struct mk_id hash;
    size_t n = 0;

    for (size_t i = 0; i < io->n_changes; i++) {
        counts[check_chain_of(p, &changes[i].surface)]++;
        changes[i].is_attributed = true;
    }
    for (unsigned k = 0; k < p->ends.n; k++) {
        if (counts[k] > 0)
            spans[n++] =
                (struct mk_commit_span){p->ends.v[k].surface, counts[k], p->ends.v[k].commit};
    }
    receipt = mk_spans_receipt(spans, n, r->kind == MK_RECORD_SIGNED, r->time_ms);
    hash = mk_receipt_hash(&receipt);
    check_add_receipt(p, &hash);
}

/* A read comes after every command whose commits it names, so none of those receipts is withheld.
 */
static int check_barrier(struct check_pass *p, const struct mk_journal_record *r)
{
    if (r->n_changes > 0)
        return check_false(p, "a read has changes");
    if (r->outcome.status == (uint32_t)-MK_ERETIRED) /* it has come after all commits */
        p->unproven = 0;
    for (size_t i = 0; i < r->outcome.commits.n; i++) {
        const struct mk_commit_ref *last = &r->outcome.commits.v[i];

        if (last->index != mk_chain_index(&p->ends, &last->surface))
            return check_false(p, "a read has seen other changes");
        if (last->index > 0)
            p->unproven &= ~(UINT64_C(1) << check_chain_of(p, &last->surface));
    }
    return 0;
}

/* An outcome names the last commit of each of its writes, up to MK_COMMITS_MAX of them. A retry's
 * outcome is the first one's, so it names only earlier commits. */
static int check_attribute(struct check_pass *p, struct mk_journal_record *io, bool is_signed)
{
    struct mk_journal_change *changes = (struct mk_journal_change *)io->changes;
    const struct mk_commit_refs refs = io->outcome.commits;
    uint64_t first[MK_SURFACES_MAX] = {0}, lowest[MK_SURFACES_MAX] = {0};
    uint64_t highest[MK_SURFACES_MAX] = {0};

    for (size_t i = io->n_changes; i > 0; i--)
        first[check_chain_of(p, &changes[i - 1].surface)] = changes[i - 1].index;
    io->is_repeat = io->n_changes == 0 && refs.n > 0;
    for (size_t i = 0; i < refs.n; i++) {
        const struct mk_block_chain *chain = mk_chain_find(&p->ends, &refs.v[i].surface);
        const size_t k = chain != NULL ? (size_t)(chain - p->ends.v) : 0;

        if (chain == NULL || refs.v[i].index > chain->index ||
            (!io->is_repeat && (first[k] == 0 || refs.v[i].index < first[k])))
            return check_false(p, "a command lacks a change that its outcome names");
        lowest[k] = lowest[k] != 0 ? mk_min(lowest[k], refs.v[i].index) : refs.v[i].index;
        highest[k] = mk_max(highest[k], refs.v[i].index);
    }
    for (size_t i = 0; i < io->n_changes; i++) {
        const size_t k = check_chain_of(p, &changes[i].surface);

        if (changes[i].index > highest[k] && refs.n < MK_COMMITS_MAX && !changes[i].is_closed)
            return check_false(p, "a command has a change that its outcome does not name");
        changes[i].is_attributed |=
            is_signed && changes[i].index >= lowest[k] && changes[i].index <= highest[k];
    }
    return 0;
}

/* NULL: the change has none of that surface. */
static const struct mk_head *check_last_head(const struct mk_roster_change *change,
                                             const struct mk_id *surface)
{
    for (size_t i = 0; i < change->heads.n; i++) {
        if (mk_id_eq(&change->heads.v[i].surface, surface))
            return &change->heads.v[i];
    }
    return NULL;
}

/* A host could otherwise put its own word in place of the first receipts after a change of trust.
 */
static bool check_precedes_trust(const struct check_pass *p, const struct mk_journal_record *r)
{
    const struct mk_committee *k = p->committee;

    if (p->ends.receipts > 0 || mk_trust_tolerates_liars(&k->trust, k->first.epoch))
        return false;
    for (size_t i = 0; i < k->n_changes; i++) {
        if (!mk_trust_tolerates_liars(&k->trust, k->changes[i].roster.epoch))
            continue;
        for (const struct mk_journal_change *c = r->changes; c < r->changes + r->n_changes; c++) {
            const struct mk_head *last = check_last_head(&k->changes[i], &c->surface);

            if (last == NULL || c->index > last->index)
                return false;
        }
        break;
    }
    return true;
}

/* A retry may have another end, and from before the trust even other bytes. So a command that was
 * accepted is known by its number and its outcome. */
static int check_command(struct check_pass *p, struct mk_journal_record *io,
                         struct check_note *io_note, const struct mk_block_record *r)
{
    const struct mk_receipt receipt = {
        r->sender, r->kind == MK_RECORD_BARRIER, r->session,         r->number,
        r->end_ms, mk_hash(r->command),          mk_hash(r->outcome)};

    if (mk_decode(&io->outcome, &mk_outcome_type, r->outcome, p->arena, NULL) != 0)
        return check_false(p, "an outcome is malformed");
    io_note->name = mk_receipt_hash(&receipt);
    if (r->kind != MK_RECORD_UNSIGNED) {
        check_add_receipt(p, &io_note->name);
        io_note->timed_by = CHECK_RECEIPTS;
    } else if (!check_precedes_trust(p, io)) {
        return check_false(p, "a command has no receipt");
    }
    if (r->kind == MK_RECORD_BARRIER)
        return check_barrier(p, io);
    if (io->outcome.status == 0)
        io_note->name = mk_receipt_hash(&(struct mk_receipt){
            r->sender, .session = r->session, .number = r->number, .outcome = receipt.outcome});
    io->origin = r->kind == MK_RECORD_SIGNED ? MK_JOURNAL_CERTIFIED : MK_JOURNAL_TRUSTED;
    return check_attribute(p, io, r->kind == MK_RECORD_SIGNED);
}

static bool check_is_unattributed(const struct check_pass *p, const struct mk_commit_ref *ref)
{
    const struct mk_buf *list = &p->unattributed[check_chain_of(p, &ref->surface)];
    const uint64_t *v = (const void *)list->p;
    size_t from = 0, to = list->n / sizeof *v;

    while (from < to) {
        const size_t middle = from + (to - from) / 2;

        if (v[middle] == ref->index)
            return true;
        if (v[middle] < ref->index)
            from = middle + 1;
        else
            to = middle;
    }
    return false;
}

/* A host could list a command's changes without it, and then withhold its receipt, or show that as
 * a retry's. So they must be followed by a receipt that can only be later. */
static int check_accounted(struct check_pass *p, const struct mk_journal_record *r)
{
    for (size_t i = 0; r->is_repeat && i < r->outcome.commits.n; i++) {
        if (check_is_unattributed(p, &r->outcome.commits.v[i]))
            return check_false(p, "a command is separated from its changes");
    }
    if (r->n_changes == 0 || check_precedes_trust(p, r))
        return 0;
    /* Of a surface's changes, an attributed one accounts for those before it in its record. */
    for (uint64_t i = r->n_changes, accounted = 0; i > 0; i--) {
        const struct mk_journal_change *c = &r->changes[i - 1];
        const uint64_t chain = UINT64_C(1) << check_chain_of(p, &c->surface);

        accounted |= c->is_attributed ? chain : 0;
        p->unproven |= c->is_marker ? 0 : chain & ~accounted;
    }
    for (const struct mk_journal_change *c = r->changes; c < r->changes + r->n_changes; c++) {
        if (!c->is_attributed)
            mk_buf_put(&p->unattributed[check_chain_of(p, &c->surface)], &c->index,
                       sizeof c->index);
    }
    return 0;
}

static int check_record(struct check_pass *p, const struct mk_block_record *r)
{
    const struct mk_block_point end = mk_block_record_end(p->at.place.point, r);
    struct mk_journal_record record = {.sender = r->sender,
                                       .session = r->session,
                                       .number = r->number,
                                       .command = r->command,
                                       .applied_ms = r->time_ms,
                                       .deployment = p->block->head.deployment};
    struct check_note note = {.timed_by = r->n_commits > 0 ? r->commits.p[0] : UINT32_MAX};
    int rv;

    if (mk_block_point_cmp(end, p->at.place.point) <= 0)
        return check_false(p, "a record is empty or out of order");
    rv = check_commits(p, &record, r);
    if (rv == 0 && r->is_vouched)
        check_vouched(p, &record, r);
    if (rv == 0 && r->kind != MK_RECORD_NO_COMMAND)
        rv = check_command(p, &record, &note, r);
    if (rv == 0)
        rv = check_accounted(p, &record);
    if (rv != 0)
        return rv;
    check_move_to(p, end);
    if (r->kind == MK_RECORD_BARRIER)
        return 0;
    note.is_listed = mk_place_precedes(p->c->committees, p->c->at.place, p->at.place);
    mk_cursor_print(record.cursor, &p->at);
    mk_buf_put(&p->records, &record, sizeof record);
    mk_buf_put(&p->notes, &note, sizeof note);
    return 0;
}

/* Former members must not sign anything beyond the change that replaced them. */
static bool check_precedes_change(const struct mk_head *h, const struct mk_roster_change *change)
{
    const struct mk_head *last = check_last_head(change, &h->surface);

    return last != NULL && h->index <= last->index && h->time_ms <= last->time_ms &&
           !mk_heads_conflict(h, last);
}

static int check_signers(struct check_pass *p, const struct mk_certificate *c)
{
    const struct mk_committee *k = p->committee;
    const uint64_t later = c->head.epoch - k->first.epoch;

    if (c->head.epoch < k->first.epoch || later > k->n_changes)
        return check_false(p, "a certificate is of an unknown roster");
    if (later < k->n_changes && !check_precedes_change(&c->head, &k->changes[later]))
        return check_false(p, "a certificate is later than the change that replaced its signers");
    return mk_trust_check_certificate(
        &k->trust, c, later > 0 ? &k->changes[later - 1].roster : &k->first, p->reterr);
}

static int check_certified(struct check_pass *p, unsigned chain, const struct mk_block_chain *end)
{
    const struct mk_block_certificates all = p->block->head.certificates;

    for (size_t i = 0; i < all.n; i++) {
        const struct mk_head *h = &all.v[i].head;

        if (!mk_id_eq(&h->surface, &end->surface))
            continue;
        if (h->index != end->index || !mk_id_eq(&h->commit, &end->commit))
            break;
        if (chain == CHECK_RECEIPTS && !mk_trust_tolerates_liars(&p->committee->trust, h->epoch))
            return check_false(p, "it has receipts of a committee that makes none");
        p->time_ms[chain] = h->time_ms;
        return check_signers(p, &all.v[i]);
    }
    return check_false(p, chain == CHECK_RECEIPTS
                              ? "its commands do not add up to what the committee has certified"
                              : "its changes do not add up to what the committee has certified");
}

static int check_certificates(struct check_pass *p)
{
    const struct mk_block_chain receipts = {p->c->receipts, .index = p->ends.receipts,
                                            .commit = p->ends.receipt};
    size_t needed = p->ends.receipts != p->before.receipts;
    int rv = needed > 0 ? check_certified(p, CHECK_RECEIPTS, &receipts) : 0;

    for (unsigned i = 0; i < p->ends.n && rv == 0; i++) {
        if (p->ends.v[i].index == p->before.v[i].index)
            continue;
        needed++;
        rv = check_certified(p, i, &p->ends.v[i]);
    }
    if (rv == 0 && (needed != p->block->head.certificates.n ||
                    mk_block_point_cmp(p->at.place.point, p->block->head.end) != 0))
        return check_false(p, "a block's head does not fit its records");
    return rv;
}

static void check_list(struct check_pass *p, struct mk_buf *out)
{
    struct mk_journal_record *records = (void *)p->records.p;
    const struct check_note *notes = (const void *)p->notes.p;
    struct mk_repeats *seen = &p->c->repeats;

    mk_repeats_advance(seen);
    for (size_t i = 0; i < p->notes.n / sizeof *notes; i++) {
        struct mk_journal_record *r = &records[i];
        const bool is_new = r->origin == MK_JOURNAL_NO_COMMAND || p->c->is_selection ||
                            mk_repeats_add(seen, &notes[i].name);

        if (notes[i].is_listed && (is_new || r->n_changes > 0))
            mk_buf_put(out, r, sizeof *r);
    }
}

static int check_times(struct check_pass *p)
{
    struct mk_journal_record *records = (void *)p->records.p;
    const struct check_note *notes = (const void *)p->notes.p;

    for (size_t i = 0; i < p->notes.n / sizeof *notes; i++) {
        struct mk_journal_record *r = &records[i];

        r->time_ms =
            notes[i].timed_by != UINT32_MAX ? p->time_ms[notes[i].timed_by] : r->applied_ms;
        if (r->applied_ms > r->time_ms)
            return check_false(p, "a record is later than its certificate");
    }
    return 0;
}

static int check_walk(struct check_pass *p)
{
    struct mk_reader in = {p->block->records.p, p->block->records.n};
    struct mk_block_record r;
    int rv = check_chains(p);

    check_move_to(p, mk_block_start(&p->block->head));
    while (rv == 0 && mk_block_record_next(&in, &r))
        rv = check_record(p, &r);
    if (rv == 0 && in.failed)
        return mk_fault(p->reterr, MK_EMALFORMED, "a record is malformed");
    if (rv == 0)
        rv = check_certificates(p);
    if (rv == 0 && p->unproven != 0)
        return check_false(p, "it has changes for which no receipt accounts");
    if (rv == 0)
        rv = check_times(p);
    if (rv == 0 && p->must_meet && !p->has_met)
        return mk_fault(p->reterr, MK_ECONFLICT, "it does not continue what was read before");
    return rv;
}

static void check_advance(struct mk_journal_check *c, const struct check_pass *p)
{
    uint64_t markers = p->markers;

    for (unsigned i = 0; i < p->ends.n && c->at.place.deployment == p->at.place.deployment; i++) {
        const struct mk_block_chain *was = mk_chain_find(&c->ends, &p->ends.v[i].surface);

        markers |= (was != NULL ? c->markers >> (was - c->ends.v) & 1 : 0) << i;
    }
    c->markers = markers;
    c->at = p->at;
    c->ends = p->ends;
    c->knows_ends = true;
    c->has_passed |= p->has_passed;
}

int mk_check_block(struct mk_journal_check *c, struct mk_buf *out, const struct mk_journal_block *b,
                   struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_journal_place end = {mk_short_id(&b->head.deployment), b->head.end};
    const size_t rank = mk_committees_rank(c->committees, end.deployment);
    const bool has_gap = mk_check_gap(c, &b->head) > 0;
    struct check_pass *p;
    int rv;

    if (rank == SIZE_MAX ||
        !mk_id_eq(&c->committees.v[rank - 1].first.deployment, &b->head.deployment))
        return mk_fault(reterr, MK_ESIGNATURE, "a block is of an unknown deployment");
    if (mk_place_precedes(c->committees, end, c->at.place))
        return mk_fault(reterr, MK_ESIGNATURE, "a block is out of order");
    p = mk_alloc(sizeof *p);
    *p = (struct check_pass){
        c, b, &c->committees.v[rank - 1], arena, reterr, mk_receipt_schema(), mk_marker_digest()};
    p->must_meet = !c->is_selection && !has_gap && end.deployment == c->at.place.deployment;
    mk_block_before(&p->before, &b->head);
    p->ends = p->before;
    rv = check_walk(p);
    if (rv == 0 && has_gap) {
        mk_repeats_done(&c->repeats);
        c->markers = 0;
    }
    if (rv == 0) {
        check_list(p, out);
        check_advance(c, p);
    }
    for (unsigned i = 0; i < MK_SURFACES_MAX; i++)
        mk_buf_done(&p->unattributed[i]);
    mk_buf_done(&p->records);
    mk_buf_done(&p->notes);
    mk_free(p);
    return rv;
}

void mk_check_done(struct mk_journal_check *c)
{
    mk_repeats_done(&c->repeats);
}
