/* Access entries, as the state of a committee of four applies them (spec/committees.md, "Writers
 * and the operator"). */
#include "collections/signatures.h"
#include "state/access.h"
#include "state/fork.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { MEMBERS = 4, OPERATOR = MEMBERS, ANN, BOB, CAT, KEYS };
#define QUORUM 0x7u /* signers, as bits */
#define ONE(key) ((struct mk_access_keys){&bed.peers[key], 1})
#define NEXT(key) ((struct mk_opt_peer){true, bed.peers[key]})

static struct {
    struct mk_key keys[KEYS];
    struct mk_peer peers[KEYS];
    struct mk_roster roster;
    struct mk_trust trust;
    struct mk_acl_clause clause; /* lists OPERATOR and ANN */
    struct mk_acl_composition acl;
    struct mk_state *s;
    struct mk_id signed_for;
    uint64_t sessions, runs;
} bed;

/* The command "u" is meant for users. Any other stands for a member's own report. */
static int count_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const int rv = command.p[0] == 'u' ? mk_apply_require_writer(a) : 0;

    (void)m;
    bed.runs += rv == 0;
    return rv;
}

static void count_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_state *state_new(void)
{
    static const struct mk_machine_ops ops = {
        .name = "count", .apply = count_apply, .free = count_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return mk_state_new(&(struct mk_state_options){
        .roster = &bed.roster, .trust = bed.trust, .machine = m, .acl = &bed.acl});
}

static bool apply(struct mk_logged e)
{
    struct mk_applied applied;
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, &e);
    mk_state_apply(bed.s, mk_state_index(bed.s) + 1, mk_buf_bytes(&b), &applied);
    mk_buf_done(&b);
    return !applied.refused;
}

static int compare_keys(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void begin(enum mk_trust_rule rule, bool is_listed)
{
    static const uint64_t seats[MEMBERS] = {1, 2, 3, 4};
    struct mk_admit_share shares[2];

    memset(&bed, 0, sizeof bed);
    for (unsigned i = 0; i < KEYS; i++)
        mk_key_from_seed(&bed.keys[i], (const uint8_t[32]){(uint8_t)(i + 1)});
    qsort(bed.keys, KEYS, sizeof *bed.keys, compare_keys);
    for (unsigned i = 0; i < KEYS; i++)
        bed.peers[i] = bed.keys[i].peer;
    bed.roster = (struct mk_roster){.epoch = 1, .peers = {bed.peers, MEMBERS}};
    bed.trust = (struct mk_trust){rule, rule != MK_TRUST_ALL};
    bed.clause =
        (struct mk_acl_clause){mk_acl_clause_Listed, .u.listed.peers = {&bed.peers[OPERATOR], 2}};
    bed.acl.clauses = (struct mk_acl_clauses){&bed.clause, is_listed};
    bed.s = state_new();
    assert_true(apply(
        (struct mk_logged){mk_logged_Genesis, .u.genesis = {.roster = bed.roster,
                                                            .raft_ids = {seats, MEMBERS},
                                                            .default_operator = NEXT(OPERATOR)}}));
    while (mk_state_level(bed.s) < MK_PROTOCOL_ACCESS - 1)
        apply((struct mk_logged){mk_logged_Level, .u.level = {mk_state_level(bed.s) + 1}});
    for (unsigned i = 0; i < MK_COUNT(shares); i++)
        shares[i] = mk_admit_sign(&bed.keys[i], &MK_ZERO_ID, &mk_anybody, UINT64_MAX);
    apply((struct mk_logged){mk_logged_Admit, .u.admit = {mk_anybody, {shares, MK_COUNT(shares)}}});
}

static bool change_by(unsigned signers, struct mk_access_change c)
{
    struct mk_peer_signature v[KEYS];
    struct mk_buf message = {0};
    size_t n = 0;

    mk_access_message(&message, &bed.signed_for, &c);
    for (unsigned i = 0; i < KEYS; i++) {
        v[n].peer = bed.peers[i];
        if ((signers >> i & 1) != 0)
            mk_sign(&bed.keys[i], mk_buf_bytes(&message), &v[n++].signature);
    }
    mk_buf_done(&message);
    return apply((struct mk_logged){mk_logged_Access, .u.access = {c, {v, n}}});
}

#define CHANGE(...) change_by(QUORUM, (struct mk_access_change){__VA_ARGS__})

static bool runs(unsigned key, const char *text)
{
    const struct mk_write_command c = {++bed.sessions, 1, 1, MK_BYTES(text, 1)};
    struct mk_logged e = {mk_logged_Write, .u.write = {{&c, 1}}};
    const uint64_t before = bed.runs;

    if (mk_state_tolerates_liars(bed.s))
        mk_write_sign(&e.u.write, &bed.keys[key], &MK_ZERO_ID);
    else
        e = (struct mk_logged){mk_logged_Execute,
                               .u.execute = {bed.peers[key], c.session, 1, c.command}};
    apply(e);
    return bed.runs > before;
}

static void restart(void)
{
    const struct mk_id before = mk_state_hash(bed.s);
    struct mk_buf image = {0};
    struct mk_id after;

    mk_state_snapshot(bed.s, &image);
    mk_state_free(bed.s);
    bed.s = state_new();
    assert_int_equal(mk_state_restore(bed.s, mk_buf_bytes(&image), NULL), 0);
    after = mk_state_hash(bed.s);
    assert_memory_equal(&before, &after, sizeof after);
    mk_buf_done(&image);
}

static bool operates(unsigned key)
{
    const struct mk_opt_peer present = mk_state_operator(bed.s);

    return mk_peer_eq(&present.v, &bed.peers[key]);
}

static bool hand_over(unsigned from, unsigned to)
{
    struct mk_handover h = {mk_handover_statement(&MK_ZERO_ID, &bed.peers[to]),
                            {.version = 1, .roster = bed.roster}};

    mk_deployment_sign(&h.statement, &bed.keys[from]);
    mk_deployment_sign(&h.successor, &bed.keys[to]);
    return apply((struct mk_logged){mk_logged_Handover, .u.handover = h});
}

static void the_state_itself_refuses_whoever_is_not_listed(void **state)
{
    (void)state;
    for (unsigned rule = MK_TRUST_ALL; rule <= MK_TRUST_MAJORITY; rule++) {
        begin(rule, true);
        assert_false(runs(BOB, "report"));
        assert_true(rule == MK_TRUST_ALL || bed.s->sessions.table.n == 0);
        assert_true(runs(ANN, "u") && runs(0, "report"));
        assert_false(runs(0, "u"));
        assert_true(CHANGE(0, ONE(0), ONE(ANN)));
        restart();
        assert_true(runs(0, "u"));
        assert_false(runs(ANN, "report"));
        mk_state_free(bed.s);
    }
}

static void only_a_quorum_of_members_changes_anything(void **state)
{
    (void)state;
    for (unsigned rule = MK_TRUST_ALL; rule <= MK_TRUST_MAJORITY; rule++) {
        begin(rule, true);
        for (unsigned signers = 0; signers < 1u << (ANN + 1); signers++) {
            if (__builtin_popcount(signers & 0xf) >= 3)
                continue;
            assert_false(change_by(signers, (struct mk_access_change){0, ONE(BOB)}));
            assert_false(change_by(signers, (struct mk_access_change){.next_operator = NEXT(BOB)}));
        }
        bed.signed_for.b[0] = 1;
        assert_false(CHANGE(0, ONE(BOB)));
        bed.signed_for = MK_ZERO_ID;
        assert_false(CHANGE(0, ONE(BOB), ONE(BOB)));
        assert_true(CHANGE(0, ONE(BOB)));
        assert_int_equal(CHANGE(0, .next_operator = NEXT(BOB)), rule == MK_TRUST_MAJORITY);
        mk_state_free(bed.s);
    }
}

/* Changes are signed at any version, and applied in any order. */
static void old_consent_never_undoes_a_later_change(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 20; seed++) {
        bool writes[KEYS] = {[OPERATOR] = true, [ANN] = true};
        uint64_t changed[KEYS] = {0}, version = 0;
        struct mk_id dice = mk_hash(MK_BYTES(&seed, sizeof seed));

        begin(MK_TRUST_MAJORITY, true);
        for (unsigned step = 0; step < 60; step++, dice = mk_hash(MK_ID_BYTES(&dice))) {
            const unsigned key = dice.b[0] % KEYS;
            const uint64_t at = mk_sub_sat(version + 1, dice.b[1] % 6);
            const bool admits = dice.b[2] % 2 != 0;
            const bool applies = at <= version && changed[key] <= at && writes[key] != admits;

            assert_int_equal(admits ? CHANGE(at, ONE(key)) : CHANGE(at, .exclude = ONE(key)),
                             applies);
            if (applies) {
                writes[key] = admits;
                changed[key] = ++version;
            }
            if (dice.b[3] % 8 == 0)
                restart();
            assert_int_equal(runs(key, "u"), writes[key]);
        }
        mk_state_free(bed.s);
    }
}

static struct mk_access_keys batch(struct mk_peer v[100], unsigned number)
{
    for (unsigned i = 0; i < 100; i++)
        v[i] = (struct mk_peer){{(uint8_t)(number >> 8), (uint8_t)number, (uint8_t)i, 1}};
    return (struct mk_access_keys){v, 100};
}

static void a_full_list_still_excludes_and_forgets_no_exclusion(void **state)
{
    const unsigned full = MK_ACCESS_ADMITTED_MAX / 100;
    struct mk_peer v[100];
    uint64_t version = 0;

    (void)state;
    begin(MK_TRUST_MAJORITY, true);
    for (unsigned i = 0; i < full; i++)
        assert_true(CHANGE(version++, batch(v, i)));
    assert_false(CHANGE(version, ONE(BOB)));
    assert_true(CHANGE(version++, .exclude = ONE(ANN)));
    for (unsigned i = 0; i < full; i++) {
        assert_true(CHANGE(version++, .exclude = batch(v, i)));
        assert_true(i + 1 == full || CHANGE(version++, batch(v, full + i)));
    }
    restart();
    assert_true(bed.s->access.forgotten > 0);
    assert_false(runs(ANN, "u"));
    assert_false(CHANGE(0, batch(v, 0)));
    assert_true(CHANGE(version, batch(v, 0)));
    mk_state_free(bed.s);
}

static void appointments_and_handovers_follow_each_other(void **state)
{
    (void)state;
    begin(MK_TRUST_MAJORITY, false);
    assert_false(CHANGE(0, .next_operator = NEXT(ANN))); /* a member may be of release 0.5.0 */
    apply((struct mk_logged){mk_logged_Level, .u.level = {MK_PROTOCOL_ACCESS}});
    assert_false(CHANGE(0, ONE(BOB)));
    assert_true(CHANGE(0, .next_operator = NEXT(ANN)));
    assert_false(hand_over(OPERATOR, CAT));
    assert_true(hand_over(ANN, BOB));
    restart();
    assert_true(operates(BOB));
    assert_false(CHANGE(1, .next_operator = NEXT(ANN)));
    assert_false(CHANGE(0, .next_operator = NEXT(CAT)));
    assert_true(CHANGE(1, .next_operator = NEXT(CAT)));
    restart();
    assert_true(operates(CAT));
    assert_true(mk_access_carry(bed.s, &NEXT(OPERATOR)).appointed.some);
    assert_false(mk_access_carry(bed.s, &NEXT(0)).appointed.some);
    mk_state_free(bed.s);
}

static void a_fork_keeps_the_writers_and_not_the_operator(void **state)
{
    const uint64_t seat = 1;

    (void)state;
    begin(MK_TRUST_MAJORITY, true);
    assert_true(CHANGE(0, ONE(BOB), ONE(ANN), NEXT(BOB)));
    assert_int_equal(mk_state_fork(bed.s,
                                   &(struct mk_fork_options){
                                       .founding = {.roster = {.epoch = 1, .peers = {bed.peers, 1}},
                                                    .raft_ids = {&seat, 1},
                                                    .default_operator = NEXT(CAT)}},
                                   NULL),
                     0);
    assert_true(operates(CAT) && runs(BOB, "u"));
    assert_false(runs(ANN, "u"));
    mk_state_free(bed.s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_state_itself_refuses_whoever_is_not_listed),
        cmocka_unit_test(only_a_quorum_of_members_changes_anything),
        cmocka_unit_test(old_consent_never_undoes_a_later_change),
        cmocka_unit_test(a_full_list_still_excludes_and_forgets_no_exclusion),
        cmocka_unit_test(appointments_and_handovers_follow_each_other),
        cmocka_unit_test(a_fork_keeps_the_writers_and_not_the_operator),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
