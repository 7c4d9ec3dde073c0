/* A client learns the cause of a failure and what became of its command, from members of this
 * release and of protocol 7 (spec/committees.md, "Causes"). */
#include "outsider.h"

#include "reader/client_int.h"
#include "state/carry.h"
#include "state/writes.h"

#include <internal/cause.h>
#include <internal/code.h>
#include <internal/unsent.h>

static struct bed {
    struct issuer issuer;
    struct cluster *c;
    struct outsider *x;
    unsigned n_carried; /* times that the client took an answer for news of a successor */
} bed;

static bool note_carried(struct mk_client_report *r)
{
    (void)r;
    bed.n_carried++;
    return true;
}

/* exp_s 0: the writer has no ticket. */
static void begin(enum mk_trust_rule trust, bool gates_readers, uint64_t exp_s)
{
    bed = (struct bed){0};
    issuer_open(&bed.issuer, gates_readers);
    bed.issuer.trust = trust;
    bed.c = issuer_committee(&bed.issuer, 7);
    world_run(bed.c->w, 5000);
    bed.x = outsider_new(bed.c, &bed.issuer, exp_s > 0 ? WALL_START_S + exp_s : 0);
    bed.x->report.carried = note_carried;
    world_run(bed.c->w, 1000);
}

static void end(void)
{
    outsider_free(bed.x);
    cluster_free(bed.c);
    issuer_close(&bed.issuer);
}

static void expect(int status, enum mk_cause cause, enum mk_effect effect)
{
    assert_string_equal(mk_cause_name(mk_cause_of(status, &bed.x->fault)), mk_cause_name(cause));
    assert_string_equal(mk_effect_name(mk_effect_of(status, &bed.x->fault)),
                        mk_effect_name(effect));
}

static void test_the_acl_gives_its_cause_to_a_writer(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        const enum mk_trust_rule trust = i & 1 ? MK_TRUST_MAJORITY : MK_TRUST_ALL;
        const bool gates_readers = i & 2;

        begin(trust, gates_readers, 0);
        assert_int_equal(outsider_execute(bed.x, "tick 1"), MK_EREFUSED);
        expect(MK_EREFUSED, MK_CAUSE_NO_TICKET, MK_EFFECT_NONE);
        assert_int_equal(mk_fault_words(&bed.x->fault).n, 0);
        end();
    }
}

static void test_the_acl_gives_its_cause_to_a_reader(void **state)
{
    (void)state;
    for (unsigned has_expired = 0; has_expired < 2; has_expired++) {
        const enum mk_cause cause = has_expired ? MK_CAUSE_NOT_ADMITTED : MK_CAUSE_NO_TICKET;

        begin(MK_TRUST_ALL, /* gates_readers= */ true, has_expired ? 1 : 0);
        assert_int_equal(outsider_query(bed.x, "get a"), MK_EREFUSED);
        expect(MK_EREFUSED, cause, MK_EFFECT_NONE);
        outsider_follow(bed.x);
        assert_true(world_run_until(bed.c->w, outsider_has_failed, bed.x, 10000));
        expect(bed.x->failed, cause, MK_EFFECT_NONE);
        assert_ptr_equal(strstr(bed.x->text, "no majority: 3 members refused; "), bed.x->text);
        mk_fault_reword_denial(&bed.x->fault);
        assert_ptr_equal(strstr(bed.x->fault.text, "access denied: member "), bed.x->fault.text);
        assert_null(strstr(bed.x->fault.text, "no majority"));
        expect(bed.x->failed, cause, MK_EFFECT_NONE);
        end();
    }
}

/* Each of these once made the client wait for a successor, repeat the command or drop its session.
 */
static void test_the_words_of_a_rule_do_not_steer_the_client(void **state)
{
    static const char *const words[] = {
        "clause 0 PeerList: the peer is not listed",
        "clause 0 PeerList: no; " MK_CARRY_RULE,
        MK_CARRY_RULE,
        "this committee takes only signed commands: add its `trust` line",
        "full: it is, " MK_PHRASE_LACKS_ROOM,
        MK_WRITE_ENDED,
    };
    char command[MK_FAULT_MAX];

    (void)state;
    for (unsigned is_signed = 0; is_signed < 2; is_signed++) {
        begin(is_signed ? MK_TRUST_MAJORITY : MK_TRUST_ALL, /* gates_readers= */ false, DAY_S);
        for (size_t i = 0; i < MK_COUNT(words); i++) {
            const uint64_t began_ms = world_time(bed.c->w);

            (void)snprintf(command, sizeof command, "refuse %s", words[i]);
            assert_int_equal(outsider_execute(bed.x, command), MK_EREFUSED);
            expect(MK_EREFUSED, MK_CAUSE_RULE, MK_EFFECT_NONE);
            assert_string_equal(bed.x->text, words[i]);
            assert_true(mk_str_is(mk_fault_words(&bed.x->fault), words[i]));
            assert_in_range(world_time(bed.c->w) - began_ms, 0, 2000);
            assert_int_equal(bed.x->client->n_sessions, 1);
            assert_int_equal(bed.n_carried, 0);
        }
        end();
    }
}

static void test_a_command_that_was_not_sent_is_not_applied(void **state)
{
    (void)state;
    begin(MK_TRUST_ALL, /* gates_readers= */ false, DAY_S);
    for (unsigned i = 0; i < bed.c->n; i++)
        world_kill(bed.c->w, i);
    world_run(bed.c->w, 1000);
    assert_int_equal(outsider_execute(bed.x, "tick 1"), MK_EUNREACHABLE);
    expect(MK_EUNREACHABLE, MK_CAUSE_UNREACHABLE, MK_EFFECT_NONE);
    end();
}

/* A writer that signs first asks for the time, which a member without a quorum cannot prove. */
static void test_without_a_majority_only_a_sent_command_may_be_applied(void **state)
{
    (void)state;
    for (unsigned is_signed = 0; is_signed < 2; is_signed++) {
        begin(is_signed ? MK_TRUST_MAJORITY : MK_TRUST_ALL, /* gates_readers= */ false, DAY_S);
        for (unsigned i = 1; i < bed.c->n; i++)
            world_kill(bed.c->w, i);
        world_run(bed.c->w, 600000);
        assert_int_equal(outsider_execute(bed.x, "tick 1"), MK_ETIMEDOUT);
        expect(MK_ETIMEDOUT, is_signed ? MK_CAUSE_TIMEOUT : MK_CAUSE_NO_MAJORITY,
               is_signed ? MK_EFFECT_NONE : MK_EFFECT_UNKNOWN);
        assert_int_equal(strstr(bed.x->text, MK_PHRASE_UNSENT) != NULL, is_signed);
        assert_int_equal(outsider_query(bed.x, "get a"), MK_ETIMEDOUT);
        expect(MK_ETIMEDOUT, MK_CAUSE_NO_MAJORITY, MK_EFFECT_NONE);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_acl_gives_its_cause_to_a_writer),
        cmocka_unit_test(test_the_acl_gives_its_cause_to_a_reader),
        cmocka_unit_test(test_the_words_of_a_rule_do_not_steer_the_client),
        cmocka_unit_test(test_a_command_that_was_not_sent_is_not_applied),
        cmocka_unit_test(test_without_a_majority_only_a_sent_command_may_be_applied),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
