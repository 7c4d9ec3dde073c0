/* revision.c - withdrawal, needs, limits and shares, before and after their revisions. */
#include "bed.h"
#include "twins.h"

#include "state/state.h"

#define SEND(command) twins_send(t, &t->stranger, &compute_command_type, command)
#define ACCEPTED(command) assert_int_equal(SEND(command), 0)
#define REFUSED(command, text)                                      \
    do {                                                            \
        assert_int_not_equal(SEND(command), 0);                     \
        assert_memory_equal(t->outcome.rule.p, text, strlen(text)); \
    } while (0)
#define WINNER(request) bed_winner(twins_surfaces(t), request, NULL)

static struct twins *t;
static uint64_t rounds;

static int revision_open(void **state)
{
    (void)state;
    t = twins_open_unrevised(&compute_service, NULL);
    bed_module = t->example.start.deployment;
    rounds = 0;
    twins_advance(t, 1000);
    return 0;
}

static int revision_close(void **state)
{
    (void)state;
    return !twins_close(t);
}

static struct compute_command *revision_sign(const struct mk_key *key, struct compute_command c)
{
    compute_command_sign(&c, &bed_module, key);
    return mk_arena_copy(&bed_arena, &c, sizeof c);
}

static void revision_clear(void)
{
    ACCEPTED((&(struct compute_command){compute_command_Clear, .u.clear = {++rounds}}));
}

static struct mk_id revision_id(const struct compute_command *request)
{
    return compute_request_id(&request->u.submit.request, &bed_module);
}

static struct compute_command *revision_withdrawal(const struct mk_key *key,
                                                   const struct compute_command *request)
{
    const struct mk_id id = revision_id(request);

    return revision_sign(
        key, (struct compute_command){
                 compute_command_Withdraw,
                 .u.withdraw.requests = {mk_arena_copy(&bed_arena, &id, sizeof id), 1}});
}

static struct compute_command *revision_needing(const struct compute_command *request,
                                                struct compute_needs needs)
{
    return bed_sign(0, (struct compute_command){compute_command_SubmitNeeds,
                                                .u.submit_needs = {request->u.submit, needs}});
}

/* Who wins a request of ten seconds with these needs. */
static uint8_t revision_winner(struct compute_needs needs, struct compute_grant *ret)
{
    struct compute_command *r = bed_request(10, t->now_ms);

    ACCEPTED(revision_needing(r, needs));
    revision_clear();
    return bed_winner(twins_surfaces(t), r, ret);
}

static void revision_register(uint8_t party, uint64_t price, const char *scheme)
{
    struct compute_command card = *bed_card(party, 64, price, t->now_ms);
    const struct mk_str text = mk_str_of(scheme);

    card.u.card.schemes = (struct compute_texts){&text, text.n > 0};
    ACCEPTED(bed_sign(party, card));
}

static void revision_close_grant(uint8_t party, const struct compute_grant *g, uint64_t used)
{
    ACCEPTED(
        bed_sign(party, (struct compute_command){compute_command_Log,
                                                 .u.log = {g->request_id, .start = g->valid_from,
                                                           .end = g->valid_from, .final = true,
                                                           .usage.ram_mib_seconds = used}}));
}

static void test_requester_and_operator_withdraw(void **state)
{
    struct compute_command *mine = bed_request(10, t->now_ms + 9),
                           *spam = bed_request(10, t->now_ms + 9),
                           *kept = bed_request(10, t->now_ms + 9), *forged;
    struct compute_withdrawn counts;

    (void)state;
    ACCEPTED(mine);
    REFUSED(revision_withdrawal(bed_key(0), mine), "command:");
    twins_revise(t);
    ACCEPTED(spam);
    ACCEPTED(kept);
    REFUSED(revision_withdrawal(bed_key(1), mine), "signer:");
    forged = revision_withdrawal(bed_key(1), mine);
    forged->u.withdraw.signer = bed_key(0)->peer;
    REFUSED(forged, "signature:");
    ACCEPTED(revision_withdrawal(bed_key(0), mine));
    ACCEPTED(revision_withdrawal(&t->operator_, spam));
    ACCEPTED(mine); /* a replay opens nothing */
    revision_register(1, 1, "");
    revision_clear();
    assert_int_equal(WINNER(mine) + WINNER(spam), 0);
    assert_int_equal(WINNER(kept), 1);
    assert_int_equal(mk_map_count(twins_surfaces(t), COMPUTE_REQUESTS), 1);
    ACCEPTED(revision_withdrawal(bed_key(0), kept));
    assert_int_equal(mk_decode(&counts, &compute_withdrawn_type, t->outcome.answer, NULL, NULL), 0);
    assert_int_equal(counts.granted, 1);
}

static void test_the_operator_removes_a_card(void **state)
{
    struct compute_command c = {
        compute_command_Deregister,
        .u.deregister = {compute_provider_id(&bed_key(1)->peer), t->now_ms}};

    (void)state;
    revision_register(1, 1, "");
    mk_sign_value(&compute_deregister_type, &c.u.deregister, COMPUTE_DEREGISTER_TAG, &bed_module,
                  &t->operator_);
    REFUSED(&c, "signature:");
    twins_revise(t);
    ACCEPTED(&c);
    assert_int_equal(mk_map_count(twins_surfaces(t), COMPUTE_PROVIDERS), 0);
}

static void test_every_request_ends(void **state)
{
    struct compute_command *endless = bed_request(10, UINT64_MAX), *last;

    (void)state;
    ACCEPTED(endless);
    twins_revise(t);
    REFUSED(bed_request(10, t->now_ms + COMPUTE_PATIENCE_MS_MAX + 1), "deadline:");
    twins_advance(t, 1);
    ACCEPTED(last = bed_request(10, t->now_ms + COMPUTE_PATIENCE_MS_MAX));
    twins_advance(t, COMPUTE_PATIENCE_MS_MAX);
    revision_register(1, 1, "");
    revision_clear();
    assert_int_equal(WINNER(endless), 0);
    assert_int_equal(WINNER(last), 1);
}

static void test_a_retry_has_the_same_terms(void **state)
{
    struct compute_command *r = bed_request(10, t->now_ms), *needing;
    const struct compute_needs needs = {{&MK_STR("direct.v1"), 1}};

    (void)state;
    twins_revise(t);
    ACCEPTED(needing = revision_needing(r, needs));
    ACCEPTED(needing);
    assert_int_equal(t->outcome.commits.n, 0);
    REFUSED(r, "nonce:");
    REFUSED(revision_needing(r, (struct compute_needs){.avoid_unserved = true}), "nonce:");
    needing->u.submit_needs.needs.schemes.n = 0;
    REFUSED(needing, "signature:");
}

static void test_needs_choose_the_provider(void **state)
{
    const struct mk_id second = compute_provider_id(&bed_key(2)->peer);
    struct compute_needs needs = {{&MK_STR("direct.v1"), 1}};

    (void)state;
    revision_register(1, 1000, "direct.v10");
    revision_register(2, 2000, "direct.v1 http://a/");
    revision_register(3, 3000, "direct.v1");
    REFUSED(revision_needing(bed_request(10, t->now_ms), needs), "command:");
    twins_revise(t);
    assert_int_equal(revision_winner(needs, NULL), 2);
    needs.avoid = (struct compute_id_prefixes){&MK_BYTES(&second, COMPUTE_AVOID_PREFIX_MIN), 1};
    assert_int_equal(revision_winner(needs, NULL), 3);
    needs.schemes.v = &MK_STR("bridge.v1");
    assert_int_equal(revision_winner(needs, NULL), 0);
    needs.avoid.v = &MK_BYTES(&second, COMPUTE_AVOID_PREFIX_MIN - 1);
    REFUSED(revision_needing(bed_request(10, t->now_ms), needs), "avoid:");
}

static struct compute_command *revision_limiting(const struct compute_command *request,
                                                 uint64_t price, const char *rail)
{
    const struct compute_submit_limits s = {request->u.submit,
                                            .limits = {{true, price}, mk_str_of(rail)}};

    return bed_sign(0,
                    (struct compute_command){compute_command_SubmitLimits, .u.submit_limits = s});
}

static void test_limits_choose_the_provider(void **state)
{
    struct compute_command *enough = bed_request(3600, t->now_ms),
                           *low = bed_request(3600, t->now_ms);

    (void)state;
    revision_register(1, 1000, "rail 10 payee");
    revision_register(2, 2000, "rail 1 payee");
    REFUSED(revision_limiting(enough, 2000, "rail 1"), "command:");
    twins_revise(t);
    ACCEPTED(revision_limiting(enough, 2000, "rail 1"));
    ACCEPTED(revision_limiting(low, 1999, "rail 1"));
    revision_clear();
    assert_int_equal(WINNER(enough), 2);
    assert_int_equal(WINNER(low), 0);
    ACCEPTED(revision_limiting(low, 1999, "rail 1"));
    REFUSED(revision_limiting(low, 2000, "rail 1"), "nonce:");
    REFUSED(revision_limiting(low, 1999, ""), "nonce:");
    revision_register(3, 1999, "rail 1");
    revision_clear();
    assert_int_equal(WINNER(low), 3);
}

static void test_a_relay_cannot_change_the_limits(void **state)
{
    struct compute_command *r = bed_request(10, t->now_ms), *limited;

    (void)state;
    twins_revise(t);
    r->u.submit.request.nonce |= COMPUTE_LIMITED_NONCE;
    limited = revision_limiting(r, 5, "");
    r->u.submit = limited->u.submit_limits.submit;
    REFUSED(r, "nonce:");
    limited->u.submit_limits.limits.max_price.v++;
    REFUSED(limited, "signature:");
    ACCEPTED(revision_limiting(r, 5, ""));
}

static void test_a_card_wins_no_longer_grant_than_it_states(void **state)
{
    struct compute_command *r[] = {bed_request(3601, t->now_ms), bed_request(3601, t->now_ms),
                                   bed_request(3600, t->now_ms)};

    (void)state;
    revision_register(1, 1000, COMPUTE_MAX_DURATION "3600");
    revision_register(2, 2000, COMPUTE_MAX_DURATION "soon");
    ACCEPTED(r[0]);
    revision_clear();
    twins_revise(t);
    ACCEPTED(r[1]);
    ACCEPTED(r[2]);
    revision_clear();
    assert_int_equal(WINNER(r[0]), 1);
    assert_int_equal(WINNER(r[1]), 2);
    assert_int_equal(WINNER(r[2]), 1);
}

static void test_who_served_nothing_comes_last(void **state)
{
    const struct compute_needs wary = {.avoid_unserved = true};
    struct compute_grant grant;

    (void)state;
    twins_revise(t);
    revision_register(1, 100000, "");
    assert_int_equal(revision_winner(wary, &grant), 1);
    revision_close_grant(1, &grant, 0);
    twins_advance(t, 1);
    assert_int_equal(revision_winner(wary, NULL), 1); /* there is no other */
    revision_register(2, 200000, "");
    assert_int_equal(revision_winner(wary, NULL), 2);
    assert_int_equal(revision_winner(wary, NULL), 2); /* a running grant counts against nobody */
    assert_int_equal(revision_winner((struct compute_needs){0}, NULL), 1);

    twins_advance(t, 2 * COA_DAY_MS);
    revision_register(1, 100000, "");
    revision_register(3, 0, ""); /* but a blank card gets only one on trust */
    assert_int_equal(revision_winner(wary, &grant), 3);
    assert_int_equal(revision_winner(wary, NULL), 1);
    revision_close_grant(3, &grant, 1);
    assert_int_equal(revision_winner(wary, NULL), 3);
}

/* Entries are put in directly: signing and restoring after each would take minutes. */
static void revision_fill(uint8_t party, compute_phase_d phase, size_t n, struct mk_machine *m)
{
    struct compute *c = COMPUTE_OF(m);

    for (size_t i = 0; i < n; i++) {
        struct compute_entry e = {
            {.phase = phase, .deadline = t->now_ms + 9}, 1, .requester = bed_key(party)->peer};

        for (unsigned k = 0; k < 4; k++) /* ascending, which is quickest */
            e.job.id.b[k] = (uint8_t)(c->entries.n >> (8 * (3 - k)));
        compute_entry_put(c, &e, &(struct compute_needs){0});
    }
}

static void revision_fill_both(uint8_t party, compute_phase_d phase, size_t n)
{
    revision_fill(party, phase, n, mk_state_machine(t->plain));
    revision_fill(party, phase, n, mk_state_machine(t->restored));
}

static struct compute_command *revision_of(const struct mk_key *key)
{
    return revision_sign(key, *bed_request(10, t->now_ms + 99));
}

static void test_one_key_fills_only_its_share(void **state)
{
    const size_t share = COMPUTE_OPEN_MAX * 4 / 5 + 1;

    (void)state;
    twins_revise(t);
    revision_fill_both(1, compute_phase_Open, share);
    REFUSED(revision_of(bed_key(1)), "full: this key has its share");
    ACCEPTED(revision_of(bed_key(2)));
    revision_fill_both(3, compute_phase_Open, COMPUTE_OPEN_MAX - share - 1);
    REFUSED(revision_of(bed_key(2)), "full: 16384 of 16384 open_requests");
    ACCEPTED(revision_of(&t->operator_));
    twins_advance(t, 10);
    ACCEPTED(revision_of(bed_key(1)));
}

static void test_withdrawn_requests_have_a_share_too(void **state)
{
    (void)state;
    twins_revise(t);
    revision_fill_both(1, compute_phase_Expired, COMPUTE_JOBS_MAX - 1);
    REFUSED(revision_of(bed_key(1)), "full: this key has its share");
    ACCEPTED(revision_of(bed_key(2)));
    ACCEPTED(revision_of(&t->operator_));
    twins_advance(t, 10);
    ACCEPTED(revision_of(bed_key(1)));
    assert_int_equal(COMPUTE_OF(mk_state_machine(t->plain))->entries.n, COMPUTE_JOBS_MAX + 1);
}

static void test_the_operators_card_always_fits(void **state)
{
    struct mk_state *const both[] = {t->plain, t->restored};

    (void)state;
    for (size_t k = 0; k < MK_COUNT(both); k++) {
        for (unsigned i = 1; i < COMPUTE_PROVIDERS_MAX; i++)
            coa_table_put(
                &COMPUTE_OF(mk_state_machine(both[k]))->accounts,
                &(struct compute_account){{{(uint8_t)(i >> 8), (uint8_t)i}}, i, t->now_ms});
    }
    revision_register(1, 1, "");
    REFUSED(revision_sign(&t->operator_, *bed_card(0, 1, 1, t->now_ms)), "full: 4096 providers");
    twins_revise(t);
    REFUSED(bed_card(2, 1, 1, t->now_ms), "full: 4096 of 4096 providers");
    ACCEPTED(bed_sign(1, (struct compute_command){compute_command_Deregister,
                                                  .u.deregister.refreshed_at = t->now_ms}));
    revision_register(2, 1, "");
    ACCEPTED(revision_sign(&t->operator_, *bed_card(0, 1, 1, t->now_ms)));
}

#define ON_TWINS(test) cmocka_unit_test_setup_teardown(test, revision_open, revision_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_TWINS(test_requester_and_operator_withdraw),
        ON_TWINS(test_the_operator_removes_a_card),
        ON_TWINS(test_every_request_ends),
        ON_TWINS(test_a_retry_has_the_same_terms),
        ON_TWINS(test_needs_choose_the_provider),
        ON_TWINS(test_limits_choose_the_provider),
        ON_TWINS(test_a_relay_cannot_change_the_limits),
        ON_TWINS(test_a_card_wins_no_longer_grant_than_it_states),
        ON_TWINS(test_who_served_nothing_comes_last),
        ON_TWINS(test_the_operators_card_always_fits),
        ON_TWINS(test_one_key_fills_only_its_share),
        ON_TWINS(test_withdrawn_requests_have_a_share_too),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
