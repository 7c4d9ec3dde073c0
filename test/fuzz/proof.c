/* proof.c - the judges of look-up proofs, pages, answers, receipts and excerpts: whatever they
 * accept is what was signed. */
#include "targets.h"

#include "../unit/proof_bed.h"
#include "collections/surface.h"
#include "reader/vouch.h"
#include "state/writes.h"

#include <mosaik/excerpt.h>
#include <mosaik/query.h>
#include <mosaik/receipt.h>
#include <mosaik/values.h>

static struct proof_bed *proof_bed(void)
{
    static struct proof_bed bed;

    if (bed.record.version == 0)
        proof_bed_open(&bed);
    return &bed;
}

bool fuzz_proof(const uint8_t *p, size_t n)
{
    struct proof_bed *b = proof_bed();
    struct mk_reference anchor = b->by_roster;
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_proven proven;
    int rv;

    anchor.operator_ = b->by_operator.operator_;
    anchor.spans_rotations = true;
    rv = mk_proof_check(&proven, MK_BYTES(p, n), &anchor, NULL, &arena, &fault);
    FUZZ_CHECK(rv == 0 ? proof_bed_is_true(b, &proven) : fault.text[0] != '\0');
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_proof(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t key = (uint8_t)fuzz_below(r, UINT64_C(2) * PROOF_KEYS);
    struct mk_proof p =
        proof_bed_prove(proof_bed(), key, 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS));

    p.record.some = fuzz_below(r, 2) == 0;
    mk_proof_encode(out, &p);
}

bool fuzz_page_proof(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_proven_page proven;
    const int rv =
        mk_page_proof_check(&proven, MK_BYTES(p, n), &proof_bed()->by_roster, NULL, &arena, &fault);

    FUZZ_CHECK(rv == 0 ? proof_bed_page_is_true(&proven) : fault.text[0] != '\0');
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_page_proof(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t bounds[2];
    struct mk_range range = {.to.v = MK_BYTES(&bounds[1], 1)};
    struct mk_page_proof p;

    for (size_t i = 0; i < sizeof bounds; i++)
        bounds[i] = (uint8_t)fuzz_below(r, PROOF_KEYS + 2);
    range.from = MK_BYTES(&bounds[0], fuzz_below(r, 2));
    range.to.some = fuzz_below(r, 2) == 0;
    range.reverse = fuzz_below(r, 2) == 0;
    range.limit = (uint32_t)fuzz_below(r, PROOF_KEYS);
    p = proof_bed_prove_page(proof_bed(), &range, 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS));
    mk_page_proof_encode(out, &p);
}

/* The members sign only this: a query is one byte, and its answer the square, at the entry of that
 * number. They refuse a number that the map lacks. */
bool fuzz_query_proof(const uint8_t *p, size_t n)
{
    struct proof_bed *b = proof_bed();
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_proven_answer a;
    const int rv = mk_query_proof_check(&a, MK_BYTES(p, n), &b->by_roster, NULL, &arena, &fault);

    FUZZ_CHECK(rv == 0 ? mk_is_query_proof(MK_BYTES(p, n)) : fault.text[0] != '\0');
    if (rv == 0) {
        FUZZ_CHECK(a.query.n == 1 && a.entry == a.query.p[0] && a.time_ms == PROOF_TIME_MS);
        FUZZ_CHECK(mk_peer_eq(&a.caller, &b->operator_.peer) && !a.is_read);
        FUZZ_CHECK(a.entry < PROOF_KEYS
                       ? a.status == 0 && a.answer.n == 1 && a.answer.p[0] == a.entry * a.entry
                       : a.status == MK_EREFUSED && a.answer.n == 0);
    }
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_query_proof(struct fuzz_random *r, struct mk_buf *out)
{
    struct proof_bed *b = proof_bed();
    const unsigned epoch = 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS);
    const uint8_t number = (uint8_t)fuzz_below(r, UINT64_C(2) * PROOF_KEYS),
                  square = (uint8_t)(number * number);
    const struct mk_outcome outcome =
        number < PROOF_KEYS ? (struct mk_outcome){.answer = {&square, 1}}
                            : (struct mk_outcome){(uint32_t)-MK_EREFUSED, MK_STR("too large")};
    const struct mk_vouch_subject subject = {
        b->record.deployment, b->operator_.peer, mk_hash(MK_BYTES(&number, 1)),
        mk_hash(mk_encode_in(&b->arena, &mk_outcome_type, &outcome))};
    struct mk_proof certified = {.certificate.head =
                                     mk_vouch_head(&subject, epoch, number, PROOF_TIME_MS)};

    proof_bed_certify(b, &certified, epoch - 1, 2);
    mk_query_proof_encode(out, &(struct mk_query_proof){b->record.stable_id,
                                                        {fuzz_below(r, 2) == 0, b->record},
                                                        {b->chain, epoch - 1},
                                                        certified.certificate,
                                                        subject.caller,
                                                        {&number, 1},
                                                        outcome});
}

/* As for queries: a command is one byte, which is also its number, and its answer the square. */
bool fuzz_receipt_proof(const uint8_t *p, size_t n)
{
    struct proof_bed *b = proof_bed();
    struct mk_reference anchor = b->by_roster;
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_proven_receipt r;
    int rv;

    anchor.trust.rule = MK_TRUST_MAJORITY;
    rv = mk_receipt_proof_check(&r, MK_BYTES(p, n), &anchor, NULL, &arena, &fault);
    FUZZ_CHECK(rv == 0 ? mk_is_receipt_proof(MK_BYTES(p, n)) : fault.text[0] != '\0');
    if (rv == 0) {
        FUZZ_CHECK(r.command.n == 1 && r.number == r.command.p[0] && r.time_ms == PROOF_TIME_MS);
        FUZZ_CHECK(mk_peer_eq(&r.sender, &b->operator_.peer));
        FUZZ_CHECK(r.number < PROOF_KEYS
                       ? r.status == 0 && r.answer.n == 1 && r.answer.p[0] == r.number * r.number
                       : r.status == MK_EREFUSED && r.answer.n == 0);
    }
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_receipt_proof(struct fuzz_random *r, struct mk_buf *out)
{
    static const struct mk_id later[] = {{{1}}, {{2}}, {{3}}};
    struct proof_bed *b = proof_bed();
    const struct mk_id schema = mk_receipt_schema();
    const unsigned epoch = 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS);
    const uint8_t number = (uint8_t)fuzz_below(r, UINT64_C(2) * PROOF_KEYS),
                  square = (uint8_t)(number * number);
    struct mk_receipt_proof p = {
        .stable_id = b->record.stable_id,
        .chain = {b->chain, epoch - 1},
        .sender = b->operator_.peer,
        .number = number,
        .command = {&number, 1},
        .outcome = number < PROOF_KEYS
                       ? (struct mk_outcome){.answer = {&square, 1}}
                       : (struct mk_outcome){(uint32_t)-MK_EREFUSED, MK_STR("too large")},
        .later = {later, fuzz_below(r, MK_COUNT(later) + 1)}};
    const struct mk_id hash = mk_receipt_hash(&(struct mk_receipt){
        .sender = p.sender,
        .number = number,
        .command = mk_hash(p.command),
        .outcome = mk_hash(mk_encode_in(&b->arena, &mk_outcome_type, &p.outcome))});
    struct mk_proof certified = {.certificate.head = {b->record.deployment, epoch,
                                                      mk_receipts_id(&p.stable_id),
                                                      .time_ms = PROOF_TIME_MS}};
    struct mk_head *head = &certified.certificate.head;

    for (size_t i = 0; i <= p.later.n; i++)
        head->commit =
            mk_commit_hash(&head->commit, ++head->index, &schema, i == 0 ? &hash : &later[i - 1]);
    proof_bed_certify(b, &certified, epoch - 1, 2);
    p.certificate = certified.certificate;
    mk_receipt_proof_encode(out, &p);
}

/* Item i of this stream is the byte i. */
static const struct mk_surface_spec proof_counts = {MK_SURFACE_STREAM, "counts",
                                                    .value = &mk_u8_type};
static const uint8_t proof_items[] = {1, 2, 3, 4, 5, 6};
#define PROOF_ITEMS MK_COUNT(proof_items)

bool fuzz_excerpt(const uint8_t *p, size_t n)
{
    struct proof_bed *b = proof_bed();
    struct mk_arena arena = {0};
    struct mk_excerpt e;
    const bool accepted = mk_decode(&e, &mk_excerpt_type, MK_BYTES(p, n), &arena, NULL) == 0 &&
                          (mk_excerpt_check(&e, &proof_counts, &b->by_roster, NULL) == 0 ||
                           mk_excerpt_check(&e, &proof_counts, &b->by_operator, NULL) == 0);

    FUZZ_CHECK(!accepted || mk_id_eq(&e.deployment, &b->record.deployment));
    for (size_t i = 0; accepted && i < e.items.n; i++)
        FUZZ_CHECK(e.items.v[i].n == 1 && e.items.v[i].p[0] == e.first + i);
    mk_arena_done(&arena);
    return accepted;
}

/** Sets the link of each item, and the chain's hash before each item and after the last. */
static void proof_chain(struct mk_excerpt_link *links, struct mk_id *hashes)
{
    const struct mk_id schema = mk_surface_schema(&proof_counts);

    hashes[0] = MK_ZERO_ID;
    for (size_t i = 0; i < PROOF_ITEMS; i++) {
        links[i] = (struct mk_excerpt_link){false, mk_hash(MK_BYTES(&proof_items[i], 1))};
        hashes[i + 1] = mk_commit_hash(&hashes[i], i + 1, &schema, &links[i].payload);
    }
}

void fuzz_make_excerpt(struct fuzz_random *r, struct mk_buf *out)
{
    struct proof_bed *b = proof_bed();
    const unsigned epoch = 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS);
    const size_t skipped = fuzz_below(r, PROOF_ITEMS), n = 1 + fuzz_below(r, PROOF_ITEMS - skipped);
    struct mk_excerpt_link links[PROOF_ITEMS];
    struct mk_id hashes[PROOF_ITEMS + 1];
    struct mk_bytes items[PROOF_ITEMS];
    struct mk_proof certified = {0};
    struct mk_buf proof = {0};

    proof_chain(links, hashes);
    for (size_t i = 0; i < n; i++)
        items[i] = MK_BYTES(&proof_items[skipped + i], 1);
    certified.certificate.head = (struct mk_head){
        b->record.deployment, epoch, mk_surface_id(&proof_counts, &b->record.stable_id),
        PROOF_ITEMS, hashes[PROOF_ITEMS]};
    proof_bed_certify(b, &certified, epoch, 2);
    mk_encode(&proof, &mk_excerpt_proof_type,
              &(struct mk_excerpt_proof){{fuzz_below(r, 2) == 0, b->record},
                                         {b->chain, epoch - 1},
                                         certified.certificate,
                                         hashes[skipped],
                                         {links + skipped, PROOF_ITEMS - skipped}});
    mk_encode(
        out, &mk_excerpt_type,
        &(struct mk_excerpt){b->record.deployment, skipped + 1, {items, n}, mk_buf_bytes(&proof)});
    mk_buf_done(&proof);
}
