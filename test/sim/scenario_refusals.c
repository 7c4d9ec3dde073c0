/* A command that its caller is told is refused never has an effect (spec/trust.md, "Final
 * refusals"). The faulty member of four gets each writer's signature, refuses the command, and logs
 * it when that does the most harm. */
#include "outsider.h"

#include "base/planted.h"
#include "group/core/wake.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "reader/client_int.h"
#include "state/admissions.h"
#include "state/cancellations.h"
#include "state/writes.h"

#include <internal/cause.h>
#include <mosaik/values.h>

#define LIAR 0U
#define MINUTE_MS UINT64_C(60000)
#define VALID_FROM_MS 60000U /* of a ticket with nbf_s = 90, since clocks may differ by 30 s */
#define UNKNOWN "; unknown whether it was committed"
#define UNCANCELLED "a faulty member could still log"

static struct bed {
    struct issuer issuer;
    struct cluster *c;
    struct outsider *x;
    bool lies;
    bool logs;          /* the command at once, and again in every step */
    unsigned step;      /* of its refusal */
    int status;         /* likewise */
    struct mk_buf kept; /* the last command, as an input */
    struct mk_conv_cbs honest, faulty;
} bed;

/* --- the faulty member ------------------------------------------------------------------------ */

static void log_input(struct mk_bytes input)
{
    struct mk_group *g = cluster_group(bed.c, LIAR);

    if (!mk_sx_queue_has_own(g->simplex, input))
        assert_true(mk_sx_queue_own(g->simplex, input));
    mk_group_wake(g);
}

static void keep_and_refuse(struct mk_exec_conv *x, const struct mk_exec_write *w)
{
    struct mk_fault why;

    mk_verdict_fault(&(struct mk_verdict){.reason = "clause 0: no"}, &why);
    if (!w->write.barrier) {
        mk_buf_clear(&bed.kept);
        mk_encode(&bed.kept, &mk_logged_type,
                  &(struct mk_logged){mk_logged_Write, .u.write = w->write});
    }
    if (bed.logs)
        log_input(mk_buf_bytes(&bed.kept));
    mk_exec_fault(x, w->ids.v[0], bed.step, bed.status, &why);
}

static void on_request(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    const struct mk_exec_request *r = mk_decode_in(&arena, &mk_exec_request_type, bytes);

    if (bed.lies && r->tag == mk_exec_request_Write) {
        keep_and_refuse(conv->owner, &r->u.write);
        mk_conv_consumed(conv, bytes.n);
    } else {
        bed.honest.message(conv, bytes);
    }
    mk_arena_done(&arena);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
unsigned __real_mk_exec_accept(struct mk_group *g, struct mk_conv *conv,
                               const struct mk_exec_hello *h, char detail[MK_REASON_MAX]);
unsigned __wrap_mk_exec_accept(struct mk_group *g, struct mk_conv *conv,
                               const struct mk_exec_hello *h, char detail[MK_REASON_MAX]);

unsigned __wrap_mk_exec_accept(struct mk_group *g, struct mk_conv *conv,
                               const struct mk_exec_hello *h, char detail[MK_REASON_MAX])
{
    struct mk_exec_hello hello = *h;
    struct mk_bytes ticket;
    unsigned close;

    if (g != cluster_group(bed.c, LIAR))
        return __real_mk_exec_accept(g, conv, h, detail);
    if (bed.lies && bed.kept.n == 0) { /* it lets the writer in, but gets it no admission */
        bed.issuer.nbf_s = 0;
        ticket = issuer_ticket(&bed.issuer, mk_link_peer(conv->link), &bed.c->stable_id,
                               WALL_START_S + DAY_S);
        hello.tickets = (struct mk_wire_tickets){&ticket, 1};
    }
    close = __real_mk_exec_accept(g, conv, &hello, detail);
    if (close == 0 && bed.lies && bed.kept.n == 0)
        ((struct mk_exec_conv *)conv->owner)->n_tickets = 0;
    if (close == 0) {
        bed.faulty = bed.honest = *conv->cbs;
        bed.faulty.message = on_request;
        conv->cbs = &bed.faulty;
    }
    return close;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* --- the bed ---------------------------------------------------------------------------------- */

static void begin_beside(enum mk_trust_rule trust, bool gates_readers, unsigned withholding)
{
    bed = (struct bed){.step = MK_EXEC_STEP_TURNED_AWAY, .status = MK_EREFUSED};
    issuer_open(&bed.issuer, gates_readers);
    bed.issuer.trust = trust;
    bed.issuer.withholding = withholding;
    bed.c = issuer_committee(&bed.issuer, 7);
    world_run(bed.c->w, 5000);
}

static void begin(enum mk_trust_rule trust, bool gates_readers)
{
    begin_beside(trust, gates_readers, 0);
}

static void end(void)
{
    outsider_free(bed.x);
    cluster_free(bed.c);
    issuer_close(&bed.issuer);
    mk_buf_done(&bed.kept);
}

/* Always with the same key, and it asks the faulty member first. exp_s 0: it has no ticket. */
static void new_writer(uint64_t exp_s)
{
    if (bed.x != NULL)
        outsider_free(bed.x);
    bed.x = outsider_new(bed.c, &bed.issuer, exp_s > 0 ? WALL_START_S + exp_s : 0);
    world_run(bed.c->w, 1000);
    assert_true(mk_chooser_prefer(&bed.x->client->chooser, &bed.c->peers[LIAR]));
}

static void start(const char *command, enum mk_want want)
{
    bed.x->ended = false;
    bed.x->call = (struct mk_call){.cb = outsider_call_cb};
    assert_int_equal(mk_client_execute(bed.x->client, &bed.x->call,
                                       MK_BYTES(command, strlen(command)), want, 8000),
                     0);
}

static bool says(const char *part)
{
    return strstr(bed.x->text, part) != NULL;
}

static int finish(void)
{
    while (!bed.x->ended) {
        if (bed.logs && bed.kept.n > 0)
            log_input(mk_buf_bytes(&bed.kept));
        world_run(bed.c->w, 1);
    }
    if (bed.x->status != 0) /* the text and the effect agree in every case of this file */
        assert_int_equal(mk_effect_of(bed.x->status, &bed.x->fault),
                         says(UNKNOWN) || says(UNCANCELLED) ? MK_EFFECT_UNKNOWN : MK_EFFECT_NONE);
    return bed.x->status;
}

static int append(void)
{
    start("tick 1", MK_WANT_CERTIFIED);
    return finish();
}

/* How often "tick 1" has been applied, once the faulty member has logged what it kept. */
static uint64_t count(void)
{
    world_run(bed.c->w, 1000);
    if (bed.kept.n > 0)
        log_input(mk_buf_bytes(&bed.kept));
    world_run(bed.c->w, 2000);
    return mk_group_surfaces(cluster_group(bed.c, 1))->v[CLUSTER_TICKS].index;
}

static void run_until(uint64_t ms)
{
    world_run(bed.c->w, ms - world_time(bed.c->w));
}

/* So the writer has the word of only two members. */
static void lose_members_2_and_3(void)
{
    for (unsigned i = 2; i < 4; i++) {
        world_break(bed.c->w, OUTSIDER_NODE, i);
        world_cut(bed.c->w, OUTSIDER_NODE, i);
    }
}

/* The harm must not be done, unless the fix is left out. */
static void expect_no_harm(bool (*harms)(void))
{
    assert_false(harms());
    if (!mk_plant(MK_PLANTED_EARLY_REFUSAL))
        return;
    assert_true(harms());
    mk_plant(MK_PLANTED_NONE);
}

/* --- an admitted writer ----------------------------------------------------------------------- */

/* The command is applied once in any case. True: its caller was told otherwise. */
static bool end_with_a_false_refusal(int status)
{
    assert_int_equal(count(), 1);
    assert_true(status == 0 || status == MK_EREFUSED);
    end();
    return status != 0;
}

/* The honest member is far from the others, so the faulty one's copy is logged first. */
static void delay_member_1(void)
{
    for (unsigned i = 2; i < 4; i++)
        world_link(bed.c->w, 1, i, (struct world_link){40000, 40000, 0, 0});
    world_link(bed.c->w, 1, LIAR, (struct world_link){40000, 40000, 0, 0});
}

static bool logs_before_the_admission(void)
{
    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    new_writer(DAY_S);
    lose_members_2_and_3();
    delay_member_1();
    bed.lies = bed.logs = true;
    return end_with_a_false_refusal(append());
}

/* Machine time stands still while the committee rests, so the command's end is too far ahead. */
static bool logs_before_the_time(void)
{
    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    new_writer(DAY_S);
    assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
    lose_members_2_and_3();
    delay_member_1();
    world_run(bed.c->w, 6 * MINUTE_MS);
    assert_true(mk_state_time_ms(cluster_group(bed.c, 1)->st) + MK_WRITE_LIFE_MS <
                mk_wall_ms(bed.x->env));
    bed.lies = bed.logs = true;
    return end_with_a_false_refusal(append());
}

static void test_a_copy_that_is_logged_early_refuses_nothing(void **state)
{
    (void)state;
    expect_no_harm(logs_before_the_admission);
    expect_no_harm(logs_before_the_time);
}

static bool refuses_in_the_first_answer(void)
{
    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    new_writer(DAY_S);
    assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
    bed.lies = true;
    bed.step = 1;
    start("tick 1", MK_WANT_COMMITTED);
    return end_with_a_false_refusal(finish());
}

static void test_an_uncertified_refusal_needs_its_receipt(void **state)
{
    (void)state;
    expect_no_harm(refuses_in_the_first_answer);
}

/* By the clock of member 1, the ticket is not valid yet. */
static bool joins_an_honest_member_that_is_behind(void)
{
    int status;

    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    bed.issuer.nbf_s = 90;
    world_clock_jump(bed.c->w, 1, -10000);
    run_until(VALID_FROM_MS);
    new_writer(DAY_S);
    bed.lies = true;
    status = append();
    end();
    return status != 0;
}

static void test_two_refusals_of_four_do_not_stop_an_admitted_writer(void **state)
{
    (void)state;
    expect_no_harm(joins_an_honest_member_that_is_behind);
}

static void test_a_write_during_a_roster_change_is_applied_once(void **state)
{
    (void)state;
    for (uint64_t after_ms = 0; after_ms < 40; after_ms += 8) {
        begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
        new_writer(DAY_S);
        bed.lies = true;
        assert_int_equal(cluster_propose_taking(bed.c, 0xf, MK_TRUST_TWO_THIRDS), 0);
        world_run(bed.c->w, after_ms);
        bed.logs = true;
        assert_false(end_with_a_false_refusal(append()));
    }
}

/* That status says that nothing was executed. */
static void test_a_member_cannot_claim_that_there_is_no_majority(void **state)
{
    (void)state;
    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    new_writer(DAY_S);
    lose_members_2_and_3();
    world_break(bed.c->w, OUTSIDER_NODE, 1);
    world_cut(bed.c->w, OUTSIDER_NODE, 1);
    bed.lies = true;
    bed.status = MK_ENOMAJORITY;
    assert_int_equal(append(), MK_ETIMEDOUT);
    assert_true(says(UNKNOWN));
    end();
}

/* --- a writer that honest members refuse ------------------------------------------------------ */

static void test_honest_members_refuse_before_anything_is_signed(void **state)
{
    uint64_t index, began;

    (void)state;
    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    new_writer(0);
    index = mk_state_index(cluster_group(bed.c, 1)->st);
    for (unsigned down = 0; down < 3; down++) { /* at last without a quorum */
        began = world_time(bed.c->w);
        assert_int_equal(append(), MK_EREFUSED);
        assert_true(says("clause 0 RecogniseOwnIssuer") && !says(UNCANCELLED));
        assert_in_range(world_time(bed.c->w) - began, 0, 100);
        if (down == 0)
            assert_int_equal(mk_state_index(cluster_group(bed.c, 1)->st), index);
        world_kill(bed.c->w, 3 - down);
        world_run(bed.c->w, 1000);
    }
    end();
}

static bool keeps_it_until_the_admission(void)
{
    bool is_applied;

    begin(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    bed.issuer.nbf_s = 90;
    new_writer(DAY_S);
    bed.lies = true;
    assert_int_equal(append(), MK_EREFUSED);
    assert_true(says("not valid before") && !says(UNCANCELLED));
    bed.lies = false;
    mk_group_snapshot(cluster_group(bed.c, 1));
    world_run(bed.c->w, 5000);
    world_crash(bed.c->w, 1);
    world_restart(bed.c->w, 1);
    run_until(VALID_FROM_MS + 1000);
    assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
    is_applied = count() > 0;
    end();
    return is_applied;
}

/* The writer has lost its ticket, but its admission in the log lasts for minutes. */
static void begin_with_a_former_writer(bool gates_readers)
{
    begin(MK_TRUST_MAJORITY, gates_readers);
    new_writer(DAY_S);
    assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
    new_writer(0);
    bed.lies = true;
}

static bool uses_a_lasting_admission_afterwards(void)
{
    bool is_applied;

    begin_with_a_former_writer(/* gates_readers= */ false);
    assert_int_equal(append(), MK_EREFUSED);
    assert_false(says(UNCANCELLED));
    is_applied = count() > 0;
    end();
    return is_applied;
}

static void test_a_refused_command_is_cancelled(void **state)
{
    (void)state;
    expect_no_harm(keeps_it_until_the_admission);
    expect_no_harm(uses_a_lasting_admission_afterwards);
}

static bool end_refused_instead_of_unknown(int status)
{
    assert_true(status == MK_EREFUSED ||
                ((status == MK_ETIMEDOUT || status == MK_EUNKNOWN) && says(UNKNOWN)));
    assert_int_equal(count(), 1);
    end();
    return status == MK_EREFUSED;
}

static bool logs_before_the_cancellation(void)
{
    begin_with_a_former_writer(/* gates_readers= */ false);
    for (unsigned i = 1; i < 4; i++)
        world_link(bed.c->w, OUTSIDER_NODE, i, (struct world_link){20000, 20000, 0, 0});
    bed.logs = true;
    return end_refused_instead_of_unknown(append());
}

static bool lets_in_whom_the_others_shut_out(void)
{
    begin_with_a_former_writer(/* gates_readers= */ true);
    return end_refused_instead_of_unknown(append());
}

/* An outsider's key needs no admission for that. */
static void fill_the_cancellations(void)
{
    struct mk_write_command v[MK_WRITE_COMMANDS_MAX];
    struct mk_logged e = {mk_logged_Write, .u.write = {{v, MK_COUNT(v)}, /* barrier= */ true}};
    struct mk_buf pc = {0};
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){0x51});
    for (uint64_t session = 0; session < MK_CANCELLATIONS_MAX;) {
        for (size_t i = 0; i < MK_COUNT(v); i++)
            v[i] =
                (struct mk_write_command){++session, 1, mk_wall_ms(bed.x->env) + MINUTE_MS,
                                          MK_BYTES(MK_CANCEL_COMMAND, strlen(MK_CANCEL_COMMAND))};
        mk_write_sign(&e.u.write, &key, &bed.c->deployment);
        mk_buf_clear(&pc);
        mk_encode(&pc, &mk_logged_type, &e);
        log_input(mk_buf_bytes(&pc));
    }
    mk_buf_done(&pc);
    world_run(bed.c->w, 5000);
}

static bool leaves_no_room_to_cancel(void)
{
    begin_with_a_former_writer(/* gates_readers= */ false);
    fill_the_cancellations();
    return end_refused_instead_of_unknown(append());
}

static void test_a_command_that_cannot_be_cancelled_is_unknown(void **state)
{
    (void)state;
    expect_no_harm(logs_before_the_cancellation);
    expect_no_harm(lets_in_whom_the_others_shut_out);
    expect_no_harm(leaves_no_room_to_cancel);
}

static void test_cancellations_that_have_ended_make_room(void **state)
{
    (void)state;
    begin_with_a_former_writer(/* gates_readers= */ false);
    fill_the_cancellations();
    world_run(bed.c->w, 6 * MINUTE_MS); /* the cancellation must also wait for machine time */
    assert_int_equal(append(), MK_EREFUSED);
    assert_false(says(UNCANCELLED));
    assert_int_equal(count(), 0);
    end();
}

/* The faulty member keeps the committee at level 7. */
static void test_a_refusal_says_that_it_could_not_be_cancelled(void **state)
{
    (void)state;
    begin_beside(MK_TRUST_MAJORITY, /* gates_readers= */ false, 1U << LIAR);
    bed.lies = true;
    new_writer(0);
    assert_int_equal(append(), MK_EREFUSED);
    assert_true(says("clause 0 RecogniseOwnIssuer") && says(UNCANCELLED));
    end();
}

/* --- without a faulty member ------------------------------------------------------------------ */

/* Slow disks keep the command from being committed before the ticket expires. */
static void ticket_expires_in_flight(enum mk_trust_rule trust, bool gates_readers)
{
    begin(trust, gates_readers);
    new_writer(20);
    assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
    run_until(19950);
    for (unsigned i = 0; i < bed.c->n; i++)
        world_disk_speed(bed.c->w, i, 80000, 80000);
    start("tick 1", MK_WANT_CERTIFIED);
    if (!gates_readers) {
        world_run(bed.c->w, 60);
        for (unsigned i = 0; i < bed.c->n; i++)
            world_break(bed.c->w, OUTSIDER_NODE, i);
    }
    assert_false(end_refused_instead_of_unknown(finish()));
}

static void test_a_ticket_that_expires_refuses_no_command_in_flight(void **state)
{
    (void)state;
    ticket_expires_in_flight(MK_TRUST_ALL, /* gates_readers= */ false);
    ticket_expires_in_flight(MK_TRUST_ALL, /* gates_readers= */ true);
    ticket_expires_in_flight(MK_TRUST_MAJORITY, /* gates_readers= */ false);
    ticket_expires_in_flight(MK_TRUST_MAJORITY, /* gates_readers= */ true);
}

/* The first member has not said a word, so only the next one can tell. */
static void test_a_member_does_not_refuse_what_it_has_applied(void **state)
{
    (void)state;
    begin(MK_TRUST_ALL, /* gates_readers= */ false);
    new_writer(20);
    run_until(19900);
    world_cut(bed.c->w, LIAR, OUTSIDER_NODE);
    assert_int_equal(append(), MK_EUNKNOWN);
    assert_true(says("expired") && says(UNKNOWN));
    assert_int_equal(count(), 1);
    end();
}

static void test_a_ticket_that_has_expired_is_refused_as_such(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        begin(i < 2 ? MK_TRUST_ALL : MK_TRUST_MAJORITY, /* gates_readers= */ i % 2 == 0);
        new_writer(20);
        assert_int_equal(outsider_execute(bed.x, "set a 2"), 0);
        run_until(21000);
        for (unsigned k = 0; k < 3; k++) {
            assert_int_equal(append(), MK_EREFUSED);
            assert_true(says("expired") && !says(UNCANCELLED));
        }
        end();
    }
}

static int unplant(void **state)
{
    (void)state;
    mk_plant(MK_PLANTED_NONE);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_copy_that_is_logged_early_refuses_nothing, unplant),
        cmocka_unit_test_setup(test_an_uncertified_refusal_needs_its_receipt, unplant),
        cmocka_unit_test_setup(test_two_refusals_of_four_do_not_stop_an_admitted_writer, unplant),
        cmocka_unit_test_setup(test_a_write_during_a_roster_change_is_applied_once, unplant),
        cmocka_unit_test_setup(test_a_member_cannot_claim_that_there_is_no_majority, unplant),
        cmocka_unit_test_setup(test_honest_members_refuse_before_anything_is_signed, unplant),
        cmocka_unit_test_setup(test_a_refused_command_is_cancelled, unplant),
        cmocka_unit_test_setup(test_a_command_that_cannot_be_cancelled_is_unknown, unplant),
        cmocka_unit_test_setup(test_cancellations_that_have_ended_make_room, unplant),
        cmocka_unit_test_setup(test_a_refusal_says_that_it_could_not_be_cancelled, unplant),
        cmocka_unit_test_setup(test_a_ticket_that_expires_refuses_no_command_in_flight, unplant),
        cmocka_unit_test_setup(test_a_member_does_not_refuse_what_it_has_applied, unplant),
        cmocka_unit_test_setup(test_a_ticket_that_has_expired_is_refused_as_such, unplant),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
