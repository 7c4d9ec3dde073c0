/* test_roles.c - readers and editors in the member list: who sets a role, and what cannot lift one.
 */
#include "unit.h"

#include "membership/roles.h"
#include "society/fork.h"
#include "twins.h"
#include "workspace/workspace.h"

#include <mosaik/text.h>

#define KEYS 64u
#define HOSTS 4u /* the first keys; the first of them is the founder */
#define START_S 1000u
#define SEEDS 12u
#define STEPS 250u
enum { BOB = HOSTS, EVE, KID, NEW, JOB };
enum {
    MEMBER = membership_role_Member,
    READER = membership_role_Reader,
    EDITOR = membership_role_Editor
};

static struct mk_key keys[KEYS];
static struct membership_list list;
static struct membership_context context;
static struct membership_command last;
static struct twins *t; /* if not NULL, the workspace gets each command too */
static uint64_t counter;

#define ALLOWED(x) assert_int_equal(x, 0)
#define REFUSED(x) assert_int_equal(x, MK_EREFUSED)
#define ACTION(tag, field, ...) \
    ((struct membership_action){membership_action_##tag, .u.field = {__VA_ARGS__}})
#define TERMS(...) ((struct membership_invite){__VA_ARGS__})

static void found(uint8_t n)
{
    struct membership_record hosts[HOSTS];

    for (uint8_t i = 0; i < n; i++)
        hosts[i] = (struct membership_record){
            {{1, i}},          {{1, i}},      {&"abcd"[i], 1}, .host = true,
            .founder = i == 0, .admin = true, .invited_s = i,  .peer = {true, keys[i].peer},
            .approved = true,  .seated = true};
    hosts[0].uses = MEMBERSHIP_DETAILS_SINCE;
    membership_list_set(&list, hosts, n);
    context = (struct membership_context){{{7}}, START_S, START_S, MEMBERSHIP_DETAILS_SINCE};
}

static int setup(void **state)
{
    (void)state;
    found(HOSTS);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    membership_list_done(&list);
    return 0;
}

static int submit(const struct membership_command *c)
{
    const struct workspace_command change = {workspace_command_ChangeMembers,
                                             .u.change_members = {*c, START_S}};
    struct membership_effect effect;
    struct mk_arena a = {0};
    const int rv = membership_decide(&list, &effect, c, &context, &a, NULL);

    if (rv == 0)
        membership_list_apply(&list, &effect);
    if (t != NULL)
        assert_int_equal(twins_send(t, &t->members[0], &workspace_command_type, &change), rv);
    mk_arena_done(&a);
    return rv;
}

static int send_as(unsigned who, struct membership_action action)
{
    last = (struct membership_command){.serial = ++counter, .action = action};
    membership_command_sign(&last, &context.workspace, &keys[who]);
    return submit(&last);
}

static struct membership_record of(unsigned who)
{
    const struct membership_record *x = membership_list_of(&list, &keys[who].peer);

    return x != NULL ? *x : (struct membership_record){0};
}

static unsigned role(unsigned who)
{
    return membership_list_role(&list, membership_list_of(&list, &keys[who].peer));
}

static struct mk_b32 secret_of(unsigned n)
{
    return (struct mk_b32){{'s', (uint8_t)n, (uint8_t)(n >> 8)}};
}

static int invite(unsigned who, unsigned secret, const char *name, unsigned as,
                  struct membership_invite terms)
{
    const struct mk_b32 bytes = secret_of(secret);

    terms.name = mk_str_of(name);
    terms.expires_s = context.now_s + 100;
    membership_invite_bind(&terms, &bytes);
    return send_as(who, ACTION(InviteAs, invite_as, terms, as));
}

static int join(unsigned who, unsigned secret)
{
    const struct mk_b32 bytes = secret_of(secret);
    struct membership_action x =
        ACTION(Accept, accept, .key = keys[who].peer, .address = MK_STR("a:1"));

    membership_accept_sign(&x.u.accept, &context.workspace, &bytes);
    return send_as(who, x);
}

static void admit(unsigned by, unsigned who, const char *name, unsigned as,
                  struct membership_invite terms)
{
    ALLOWED(invite(by, 1000 + who, name, as, terms));
    ALLOWED(join(who, 1000 + who));
}

static int set_role(unsigned who, unsigned whom, unsigned to)
{
    return send_as(who, ACTION(SetRole, set_role, of(whom).id, to));
}

static void carry(unsigned whom, membership_motion_d motion)
{
    for (unsigned host = 1; host < HOSTS; host++)
        ALLOWED(send_as(host, ACTION(Vote, vote, of(whom).id, motion)));
}

static void test_a_reader_makes_its_agents_readers_and_invites_nobody(void **state)
{
    (void)state;
    admit(0, BOB, "bob", MEMBER, TERMS(.allowance = 9));
    admit(BOB, KID, "bob-kid", MEMBER, TERMS(0));
    admit(BOB, JOB, "bob-ci", MEMBER, TERMS(.uses = 9, .lease_s = 60));
    ALLOWED(invite(BOB, 1, "bob-late", MEMBER, TERMS(0)));
    ALLOWED(set_role(1, BOB, READER));
    ALLOWED(join(NEW, 1));
    assert_true(role(KID) == READER && role(JOB) == READER && role(NEW) == READER);
    REFUSED(invite(BOB, 2, "bob-more", READER, TERMS(0)));
    REFUSED(set_role(BOB, BOB, MEMBER));
    REFUSED(set_role(BOB, KID, READER));
    REFUSED(set_role(0, KID, MEMBER));
    REFUSED(send_as(0, ACTION(Vote, vote, of(BOB).id, membership_motion_AddAdmin)));
    ALLOWED(set_role(2, BOB, MEMBER));
    assert_true(role(KID) == MEMBER && role(JOB) == MEMBER);
}

static void test_a_role_stays_through_a_key_change(void **state)
{
    (void)state;
    found(1);
    admit(0, BOB, "bob", MEMBER, TERMS(0));
    REFUSED(invite(0, 1, "bob", EDITOR, TERMS(.rekey = true)));
    admit(BOB, NEW, "bob", MEMBER, TERMS(.rekey = true));
    ALLOWED(set_role(0, BOB, READER)); /* it names the replaced key */
    assert_true(role(NEW) == READER && role(BOB) == READER);
    admit(NEW, EVE, "bob", MEMBER, TERMS(.rekey = true));
    assert_int_equal(role(EVE), READER);
    ALLOWED(send_as(0, ACTION(End, end, of(EVE).id)));
    admit(0, KID, "bob", MEMBER, TERMS(.rekey = true));
    assert_int_equal(role(KID), READER);
}

static void test_a_former_admins_own_agents_follow_its_role(void **state)
{
    const struct membership_record founder = {
        .name = MK_STR("a"), .host = true, .founder = true, .admin = true};

    (void)state;
    admit(0, BOB, "bob", MEMBER, TERMS(0));
    carry(BOB, membership_motion_AddAdmin);
    admit(BOB, KID, "bob-own", MEMBER, TERMS(.own = true));
    admit(BOB, JOB, "bob-other", MEMBER, TERMS(.own = true));
    carry(BOB, membership_motion_RemoveAdmin);
    ALLOWED(set_role(0, BOB, READER));
    ALLOWED(send_as(BOB, ACTION(End, end, of(BOB).id, true)));
    assert_int_equal(role(KID), READER);
    admit(KID, NEW, "bob-own", MEMBER, TERMS(.rekey = true));
    assert_int_equal(of(NEW).details.role, READER);
    society_fork_members(&list, MK_STR("a"), &founder);
    assert_int_equal(role(JOB), READER);
}

static void test_only_an_admin_makes_an_editor(void **state)
{
    (void)state;
    admit(0, BOB, "bob", EDITOR, TERMS(.allowance = 9));
    admit(0, EVE, "eve", MEMBER, TERMS(0));
    REFUSED(invite(BOB, 1, "bob-kid", EDITOR, TERMS(0)));
    REFUSED(invite(0, 1, "host", READER, TERMS(.host = true)));
    admit(BOB, KID, "bob-kid", MEMBER, TERMS(0));
    assert_true(role(BOB) == EDITOR && role(KID) == MEMBER);
    REFUSED(set_role(BOB, KID, EDITOR));
    REFUSED(set_role(BOB, EVE, READER));
    REFUSED(send_as(BOB, ACTION(End, end, of(EVE).id)));
    ALLOWED(set_role(BOB, KID, READER));
    REFUSED(set_role(KID, KID, MEMBER));
    ALLOWED(set_role(1, KID, EDITOR));
}

static void test_no_admin_silences_another_owner(void **state)
{
    const struct membership_record *agent;

    (void)state;
    admit(0, BOB, "own", MEMBER, TERMS(.own = true, .allowance = 9));
    admit(BOB, KID, "own-kid", MEMBER, TERMS(0));
    admit(0, EVE, "eve", MEMBER, TERMS(0));
    carry(EVE, membership_motion_AddAdmin);
    REFUSED(set_role(1, 0, READER));
    REFUSED(set_role(1, EVE, READER));
    REFUSED(set_role(1, BOB, READER));
    REFUSED(set_role(1, KID, READER));
    ALLOWED(set_role(0, BOB, EDITOR));
    agent = membership_list_of(&list, &keys[BOB].peer);
    assert_false(membership_list_acts_as_admin(&list, agent, START_S));
    REFUSED(set_role(1, BOB, MEMBER));
    carry(0, membership_motion_RemoveAdmin);
    REFUSED(set_role(1, BOB, READER));
    ALLOWED(set_role(1, BOB, MEMBER));
    REFUSED(set_role(0, BOB, EDITOR));
}

static void test_jobs_follow_their_invitation_and_no_replay_undoes_a_change(void **state)
{
    struct membership_command promotion;
    struct mk_id invitation;

    (void)state;
    admit(0, JOB, "ci", READER, TERMS(.uses = 9, .lease_s = 60));
    invitation = of(JOB).sponsor.v;
    assert_int_equal(role(JOB), READER);
    REFUSED(set_role(0, JOB, MEMBER));
    ALLOWED(send_as(1, ACTION(SetRole, set_role, invitation, MEMBER)));
    promotion = last;
    assert_int_equal(role(JOB), MEMBER);
    ALLOWED(send_as(2, ACTION(SetRole, set_role, invitation, READER)));
    ALLOWED(submit(&promotion));
    assert_int_equal(role(JOB), READER);
}

static int reserve(unsigned who)
{
    const struct mk_str name = MK_STR("README.md");
    const struct workspace_command take = {workspace_command_Take, .u.take = {{&name, 1}, 60000}};

    return twins_send(t, &keys[who], &workspace_command_type, &take);
}

/* The twins pass on every command, as a dishonest host would. */
static void test_the_workspace_itself_refuses_a_reader(void **state)
{
    struct membership_record founder = list.v[0];
    const struct workspace_command import = {workspace_command_ImportMembers,
                                             .u.import_members = {{&founder, 1}}};

    (void)state;
    t = twins_open_alone(&workspace_service, NULL);
    founder.peer.v = t->members[0].peer;
    ALLOWED(twins_send(t, &t->members[0], &workspace_command_type, &import));
    membership_list_set(&list, &founder, 1);
    context.workspace = t->example.start.deployment;
    keys[0] = t->members[0];
    admit(0, BOB, "bob", MEMBER, TERMS(0));
    ALLOWED(reserve(BOB));
    ALLOWED(set_role(0, BOB, READER));
    assert_int_equal(mk_map_count(twins_surfaces(t), WORKSPACE_HOLDS), 0);
    REFUSED(reserve(BOB));
    admit(BOB, NEW, "bob", MEMBER, TERMS(.rekey = true));
    REFUSED(reserve(BOB));
    REFUSED(reserve(NEW));
    ALLOWED(set_role(0, NEW, MEMBER));
    ALLOWED(reserve(NEW));
    assert_true(twins_close(t));
    t = NULL;
}

/* --- the property ----------------------------------------------------------------------------- */

static uint64_t seed;

static unsigned choose(unsigned n)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % n;
}

/* By the stored fields alone, so that it does not repeat membership_list_role(). */
static bool is_readers(const struct membership_record *x, const struct mk_id *reader)
{
    while (x != NULL && !mk_id_eq(&x->identity, reader))
        x = x->sponsor.some ? membership_list_find(&list, &x->sponsor.v) : NULL;
    return x != NULL;
}

/* Any command of the reader or its agents, or of one admin, who only must not promote the reader.
 */
static int any_command(unsigned admin, unsigned *io_keys, unsigned step, const struct mk_id *reader)
{
    static const char *const names[] = {"bob", "bob-kid", "bob-ci", "x", "y"};
    const unsigned who = choose(4) == 0 ? admin : BOB + choose(*io_keys - BOB);
    const struct membership_record *whom = &list.v[choose((unsigned)list.n)];
    const unsigned kind = choose(16), as = choose(3);
    const struct membership_record self = of(who);
    int rv;

    if (kind == 0 && self.peer.some && *io_keys < KEYS) {
        rv = invite(who, step, self.name.p, MEMBER, TERMS(.rekey = true));
        *io_keys += rv == 0 && join(*io_keys, step) == 0;
        return rv;
    }
    if (kind < 7) {
        rv = invite(who, step, names[choose(5)], choose(2) * as,
                    TERMS(.host = choose(16) == 0, .own = choose(4) == 0, .rekey = choose(2) == 0,
                          .allowance = 9, .uses = 3, .lease_s = choose(6) == 0 ? 60 : 0));
        if (rv == 0 && choose(4) != 0 && *io_keys < KEYS && join(*io_keys, step) == 0)
            ++*io_keys;
        return rv;
    }
    if (kind < 9)
        return join(BOB + choose(*io_keys - BOB), choose(step + 1));
    if (kind < 13 && !(who == admin && mk_id_eq(&whom->identity, reader)))
        return send_as(who, ACTION(SetRole, set_role, whom->id, as));
    if (kind == 13)
        return send_as(who, ACTION(Extend, extend, whom->id, 0, 9));
    if (kind == 14 && step > STEPS / 2)
        return send_as(who, ACTION(End, end, whom->id, choose(2) == 0));
    return send_as(who, ACTION(Vote, vote, whom->id, choose(4)));
}

static void test_no_commands_but_a_change_of_role_let_a_reader_write(void **state)
{
    unsigned accepted = 0, new_keys = 0;

    (void)state;
    for (unsigned run = 0; run < SEEDS; run++) {
        const uint8_t hosts = (uint8_t[]){1, 3, 4}[run % 3];
        unsigned n_keys = NEW;
        struct mk_id reader;

        print_message("# seed %u\n", run);
        seed = run;
        found(hosts);
        admit(0, BOB, "bob", MEMBER, TERMS(.allowance = 9));
        admit(BOB, KID, "bob-kid", MEMBER, TERMS(0));
        admit(BOB, EVE, "bob-ci", MEMBER, TERMS(.uses = 9, .lease_s = 60));
        ALLOWED(set_role(0, BOB, READER));
        reader = of(BOB).identity;
        for (unsigned step = 0; step < STEPS; step++) {
            accepted += any_command(run % hosts, &n_keys, step, &reader) == 0;
            for (const struct membership_record *x = list.v; x < list.v + list.n; x++) {
                if (!membership_record_admits(x, START_S) || !is_readers(x, &reader))
                    continue;
                assert_int_equal(membership_list_role(&list, x), READER);
                assert_false(membership_list_acts_as_admin(&list, x, START_S));
            }
        }
        new_keys += !mk_id_eq(&membership_list_current(&list, &reader)->id, &reader);
    }
    print_message("# %u commands accepted, %u readers with a new key\n", accepted, new_keys);
    assert_true(accepted > SEEDS * STEPS / 20 && new_keys > 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_reader_makes_its_agents_readers_and_invites_nobody),
        CASE(test_a_role_stays_through_a_key_change),
        CASE(test_a_former_admins_own_agents_follow_its_role),
        CASE(test_only_an_admin_makes_an_editor),
        CASE(test_no_admin_silences_another_owner),
        CASE(test_jobs_follow_their_invitation_and_no_replay_undoes_a_change),
        CASE(test_no_commands_but_a_change_of_role_let_a_reader_write),
        CASE(test_the_workspace_itself_refuses_a_reader),
    };

    for (uint8_t i = 0; i < KEYS; i++)
        mk_key_from_seed(&keys[i], (uint8_t[32]){'k', i});
    return cmocka_run_group_tests(tests, NULL, NULL);
}
