/* The judge of conflicts, on two histories that part after place FORK. */
#include "collections/certificate.h"
#include "collections/dossier.h"
#include "collections/surface.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define FORK 3u
#define LENGTH 12u

enum { A = 1, B = 2, LIAR = 4 }; /* signers, as bits */
enum side { X, Y };

static const struct mk_trust trust = {MK_TRUST_MAJORITY, 1};
static const struct mk_id surface = {{7}};
static struct mk_key keys[3];
static struct mk_peer peers[3];
static struct mk_roster roster;
static struct mk_arena arena;

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static struct mk_run run_of(enum side side, bool log, struct mk_id hashes[LENGTH + 1])
{
    struct mk_chain_link *v = mk_arena_take(&arena, LENGTH * sizeof *v);

    hashes[0] = MK_ZERO_ID;
    for (unsigned i = 0; i < LENGTH; i++) {
        v[i].payload.b[0] = i >= FORK && side == Y;
        hashes[i + 1] = log ? mk_log_hash(&hashes[i], i + 1, &v[i].payload)
                            : mk_commit_hash(&hashes[i], i + 1, &v[i].digest, &v[i].payload);
    }
    return (struct mk_run){log ? mk_log_surface() : surface, 0, MK_ZERO_ID, {v, LENGTH}};
}

static struct mk_head head_of(enum side side, bool log, unsigned index)
{
    struct mk_id hashes[LENGTH + 1];
    struct mk_run run = run_of(side, log, hashes);

    return (struct mk_head){roster.deployment, 1, run.surface, index, hashes[index]};
}

static struct mk_peer_signatures sign(const struct mk_statement *s, unsigned by)
{
    struct mk_peer_signature *v = mk_arena_take(&arena, 3 * sizeof *v);
    struct mk_buf message = {0};
    size_t n = 0;

    if (s->tag == mk_statement_Change)
        mk_roster_change_message(&message, &s->u.change);
    for (unsigned i = 0; i < 3; i++) {
        if ((by >> i & 1) == 0)
            continue;
        if (s->tag == mk_statement_Change)
            mk_sign(&keys[i], mk_buf_bytes(&message), &v[n].signature);
        else if (s->tag == mk_statement_Sealed)
            mk_log_point_sign(&keys[i], &s->u.sealed.point, &v[n].signature);
        else
            mk_head_sign(&keys[i], &s->u.certificate.head, &v[n].signature);
        v[n++].peer = peers[i];
    }
    mk_buf_done(&message);
    return (struct mk_peer_signatures){v, n};
}

static struct mk_statement certified(enum side side, unsigned index, unsigned by)
{
    struct mk_statement s = {.tag = mk_statement_Certificate,
                             .u.certificate.head = head_of(side, false, index)};

    s.u.certificate.signatures = sign(&s, by);
    return s;
}

static struct mk_statement sealed(enum side side, unsigned index, unsigned by)
{
    struct mk_statement s = {
        .tag = mk_statement_Sealed,
        .u.sealed.point = {roster.deployment, 1, index, head_of(side, true, index).commit}};

    s.u.sealed.signatures = sign(&s, by);
    return s;
}

static struct mk_statement changed(enum side side, bool log, unsigned index, unsigned by)
{
    struct mk_head end = head_of(side, log, index);
    struct mk_statement s = {.tag = mk_statement_Change};

    s.u.change = (struct mk_roster_change){roster, {mk_arena_copy(&arena, &end, sizeof end), 1}};
    s.u.change.roster.epoch = 2;
    s.u.change.roster.previous = mk_roster_id(&roster);
    s.u.change.old = s.u.change.new = sign(&s, by);
    return s;
}

/* runs: bits of the sides whose commits and entries are at hand. */
static struct mk_conflict judge(struct mk_statement a, struct mk_statement b, unsigned runs,
                                const struct mk_crossing *crossings, size_t n_crossings)
{
    struct mk_statement v[] = {a, b, a};
    struct mk_id hashes[LENGTH + 1];
    struct mk_conflict c, swapped;
    struct mk_run all[4];
    struct mk_dossier d = {{v, 2}, .runs = {all, 0}, .crossings = {crossings, n_crossings}};

    for (unsigned i = 0; i < 4; i++)
        if ((runs >> (i / 2) & 1) != 0)
            all[d.runs.n++] = run_of(i / 2, i % 2, hashes);
    mk_dossier_judge(&d, &c, &roster, 1, &trust);
    d.statements.v = v + 1;
    mk_dossier_judge(&d, &swapped, &roster, 1, &trust);
    assert_int_equal(c.finding, swapped.finding);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(mk_conflict_blame(&c, &peers[i]), mk_conflict_blame(&swapped, &peers[i]));
    return c;
}

static unsigned with(const struct mk_conflict *c, enum mk_blame blame)
{
    unsigned bits = 0;

    for (unsigned i = 0; i < 3; i++)
        bits |= (unsigned)(mk_conflict_blame(c, &peers[i]) == blame) << i;
    return bits;
}

static void expect(struct mk_conflict c, enum mk_finding finding, unsigned guilty)
{
    assert_int_equal(c.finding, finding);
    assert_int_equal(with(&c, MK_BLAME_GUILTY), guilty);
}

static void two_places_conflict_if_and_only_if_both_are_past_the_fork(void **state)
{
    (void)state;
    for (unsigned i = FORK - 1; i < FORK + 3; i++)
        for (unsigned k = FORK - 1; k < FORK + 3; k++) {
            bool fork = i > FORK && k > FORK;

            expect(judge(certified(X, i, A | LIAR), certified(Y, k, B | LIAR), 3, NULL, 0),
                   fork ? MK_FINDING_FORK : MK_FINDING_NONE, fork ? LIAR : 0);
            expect(judge(sealed(X, i, A | LIAR), sealed(Y, k, B | LIAR), 3, NULL, 0),
                   fork ? MK_FINDING_FORK : MK_FINDING_NONE, fork ? LIAR : 0);
        }
}

static void a_run_counts_only_where_it_leads_to_the_higher_statement(void **state)
{
    (void)state;
    expect(judge(certified(X, 5, A | B), certified(X, 9, A | B), 1u << Y, NULL, 0),
           MK_FINDING_UNDECIDED, 0);
    expect(judge(certified(X, 5, A | LIAR), certified(Y, 9, B | LIAR), 1u << X, NULL, 0),
           MK_FINDING_UNDECIDED, 0);
}

static void without_two_quorums_only_heads_of_one_index_count(void **state)
{
    struct mk_statement forged = certified(Y, 5, A | LIAR);

    (void)state;
    expect(judge(certified(X, 5, A | LIAR), certified(Y, 5, LIAR), 0, NULL, 0),
           MK_FINDING_EQUIVOCATION, LIAR);
    expect(judge(certified(X, 5, A | B), certified(Y, 5, LIAR), 0, NULL, 0), MK_FINDING_NONE, 0);
    expect(judge(sealed(X, 5, A), sealed(Y, 9, A | B), 3, NULL, 0), MK_FINDING_NONE, 0);
    ((struct mk_peer_signature *)forged.u.certificate.signatures.v)[0].signature.b[0] ^= 1;
    expect(judge(certified(X, 5, A | B), forged, 0, NULL, 0), MK_FINDING_NONE, 0);
}

static void a_roster_change_with_forged_signatures_convicts_nobody(void **state)
{
    struct mk_statement honest = changed(X, false, 5, A | B), other = changed(Y, false, 5, A | B);

    (void)state;
    assert_int_not_equal(judge(honest, other, 3, NULL, 0).finding, MK_FINDING_NONE);
    other.u.change.old = honest.u.change.old;
    expect(judge(honest, other, 3, NULL, 0), MK_FINDING_NONE, 0);
}

static void a_member_that_crossed_over_is_cleared_and_the_liar_convicted(void **state)
{
    const struct mk_crossing crossings[] = {
        {peers[0], MK_CROSSING_SNAPSHOT, sealed(X, 5, A | LIAR).u.sealed,
         sealed(Y, 7, B | LIAR).u.sealed},
        /* The liar's own excuse, by a point that the two others sealed. */
        {peers[2], MK_CROSSING_SNAPSHOT, sealed(X, 5, A | LIAR).u.sealed,
         sealed(Y, 8, A | B).u.sealed},
    };
    struct mk_statement (*const kinds[])(enum side, unsigned, unsigned) = {sealed, certified};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(kinds); i++) {
        struct mk_statement low = kinds[i](X, 5, A | LIAR), high = kinds[i](Y, 9, A | B);

        expect(judge(low, high, 3, NULL, 0), MK_FINDING_FORK, A);
        for (size_t n = 1; n <= MK_COUNT(crossings); n++) {
            struct mk_conflict c = judge(low, high, 3, crossings, n);

            expect(c, MK_FINDING_FORK, LIAR);
            assert_int_equal(with(&c, MK_BLAME_CLEARED), A);
        }
    }
}

static void an_excuse_that_cannot_be_checked_neither_clears_nor_convicts(void **state)
{
    const struct mk_crossing crossing = {peers[0], MK_CROSSING_SNAPSHOT,
                                         sealed(X, 5, A | LIAR).u.sealed,
                                         sealed(Y, 7, B | LIAR).u.sealed};
    struct mk_conflict c =
        judge(certified(X, 5, A | LIAR), certified(Y, 5, A | B), 0, &crossing, 1);

    (void)state;
    expect(c, MK_FINDING_FORK, 0);
    assert_int_equal(with(&c, MK_BLAME_UNSURE), A);
}

static void a_snapshot_that_it_sealed_or_that_agrees_is_no_excuse(void **state)
{
    const struct mk_crossing crossings[] = {
        {peers[2], MK_CROSSING_SNAPSHOT, sealed(X, 5, A | LIAR).u.sealed,
         sealed(Y, 7, B | LIAR).u.sealed},
        {peers[2], MK_CROSSING_SNAPSHOT, sealed(X, 2, A | LIAR).u.sealed,
         sealed(X, 3, A | B).u.sealed},
    };

    (void)state;
    expect(judge(sealed(X, 5, A | LIAR), sealed(Y, 9, B | LIAR), 3, crossings, 2), MK_FINDING_FORK,
           LIAR);
}

static void a_change_of_the_roster_ends_its_epoch(void **state)
{
    (void)state;
    expect(judge(changed(X, false, 5, A | LIAR), changed(Y, false, 5, B | LIAR), 0, NULL, 0),
           MK_FINDING_FORK, LIAR);
    expect(judge(changed(X, false, 5, A | LIAR), changed(X, false, 5, B | LIAR), 0, NULL, 0),
           MK_FINDING_NONE, 0);
    expect(judge(changed(X, false, 5, A | LIAR), certified(X, 6, B | LIAR), 0, NULL, 0),
           MK_FINDING_FORK, LIAR);
    expect(judge(changed(X, false, 6, A | LIAR), certified(Y, 5, B | LIAR), 3, NULL, 0),
           MK_FINDING_FORK, LIAR);
    expect(judge(changed(X, false, 6, A | LIAR), certified(X, 5, B | LIAR), 3, NULL, 0),
           MK_FINDING_NONE, 0);
    /* A removal drops sealed points that no honest member has seen. */
    expect(judge(changed(X, true, 5, A | B), sealed(Y, 6, A | LIAR), 3, NULL, 0), MK_FINDING_NONE,
           0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_places_conflict_if_and_only_if_both_are_past_the_fork),
        cmocka_unit_test(a_run_counts_only_where_it_leads_to_the_higher_statement),
        cmocka_unit_test(without_two_quorums_only_heads_of_one_index_count),
        cmocka_unit_test(a_roster_change_with_forged_signatures_convicts_nobody),
        cmocka_unit_test(a_member_that_crossed_over_is_cleared_and_the_liar_convicted),
        cmocka_unit_test(an_excuse_that_cannot_be_checked_neither_clears_nor_convicts),
        cmocka_unit_test(a_snapshot_that_it_sealed_or_that_agrees_is_no_excuse),
        cmocka_unit_test(a_change_of_the_roster_ends_its_epoch),
    };
    int failed;

    for (unsigned i = 0; i < 3; i++)
        mk_key_from_seed(&keys[i], (uint8_t[32]){(uint8_t)(i + 1)});
    qsort(keys, 3, sizeof *keys, by_peer);
    for (unsigned i = 0; i < 3; i++)
        peers[i] = keys[i].peer;
    roster = (struct mk_roster){.deployment = {{1}}, .epoch = 1, .peers = {peers, 3}};
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    mk_arena_done(&arena);
    return failed;
}
