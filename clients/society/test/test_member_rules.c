/* test_member_rules.c - who may change the member list, and what a quorum of hosts agrees on. */
#include "unit.h"

#include "base/protocol.h"
#include "membership/ask.h"
#include "membership/names.h"
#include "state/state.h"
#include "twins.h"
#include "workspace/workspace.h"

#include <mosaik/text.h>

#include <string.h>

#define KEYS 120u
#define HOSTS 4u /* the first keys; the first of them is the founder */
#define START_S 1000u
#define SEEDS 8u
#define STEPS 400u
enum { BOB = HOSTS, EVE, KID, NEW, JOB };

static struct mk_key keys[KEYS];
static struct membership_list list;
static struct membership_context context;
static struct membership_command last;
static membership_standing_d refusal;
static struct mk_arena arena;
static uint64_t counter;

#define ALLOWED(x) assert_int_equal(x, 0)
#define REFUSED(x) assert_int_equal(x, MK_EREFUSED)
#define ACTION(tag, field, ...) \
    ((struct membership_action){membership_action_##tag, .u.field = {__VA_ARGS__}})
#define TERMS(...) ((struct membership_invite){__VA_ARGS__})

static int setup(void **state)
{
    struct membership_record hosts[HOSTS];

    (void)state;
    for (uint8_t i = 0; i < HOSTS; i++)
        hosts[i] = (struct membership_record){
            {{1, i}},          {{1, i}},      {&"abcd"[i], 1}, .host = true,
            .founder = i == 0, .admin = true, .invited_s = i,  .peer = {true, keys[i].peer},
            .approved = true,  .seated = true};
    membership_list_set(&list, hosts, HOSTS);
    context = (struct membership_context){{{7}}, START_S, START_S, 2};
    counter = 0;
    return 0;
}

static void revise(void)
{
    context.revision = MEMBERSHIP_DETAILS_SINCE;
    list.v[0].uses = MEMBERSHIP_DETAILS_SINCE;
}

static int teardown(void **state)
{
    (void)state;
    membership_list_done(&list);
    mk_arena_done(&arena);
    return 0;
}

static int submit(const struct membership_command *c)
{
    struct membership_effect effect;
    struct mk_arena a = {0};
    const int rv = membership_decide(&list, &effect, c, &context, &a, NULL);

    refusal = effect.refusal.standing;
    ALLOWED(mk_validate(&membership_entries_type,
                        &(struct membership_entries){effect.changed.v, effect.changed.n}, NULL));
    if (rv == 0)
        membership_list_apply(&list, &effect);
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

static bool is_in(unsigned who)
{
    const struct membership_record x = of(who);

    return membership_record_admits(&x, context.now_s);
}

static struct mk_b32 secret_of(unsigned n)
{
    return (struct mk_b32){{'s', (uint8_t)n, (uint8_t)(n >> 8)}};
}

static int invite(unsigned who, unsigned secret, const char *name, struct membership_invite terms)
{
    const struct mk_b32 bytes = secret_of(secret);

    terms.name = mk_str_of(name);
    terms.expires_s = context.now_s + 100;
    membership_invite_bind(&terms, &bytes);
    return send_as(who, (struct membership_action){membership_action_Invite, .u.invite = terms});
}

static struct membership_action acceptance(unsigned who, unsigned secret, uint8_t digest)
{
    const struct mk_b32 bytes = secret_of(secret);
    const struct mk_id id = mk_hash(MK_ID_BYTES(&bytes));
    const struct membership_record *invitation = membership_list_find(&list, &id);
    struct membership_action x =
        ACTION(Accept, accept, .invitation = {{digest}}, .key = keys[who].peer,
               .address = mk_str_of(invitation != NULL && invitation->host ? "a:1" : ""));

    membership_accept_sign(&x.u.accept, &context.workspace, &bytes);
    return x;
}

static int join(unsigned who, unsigned secret)
{
    const struct membership_action action = acceptance(who, secret, 0);
    const struct membership_record *x = membership_list_find(&list, &action.u.accept.id);

    last = (struct membership_command){.serial = x != NULL ? x->uses : 0, .action = action};
    membership_command_sign(&last, &context.workspace, &keys[who]);
    return submit(&last);
}

static void admit(unsigned by, unsigned who, const char *name, struct membership_invite terms)
{
    ALLOWED(invite(by, 1000 + who, name, terms));
    ALLOWED(join(who, 1000 + who));
}

static int end(unsigned who, unsigned whom)
{
    return send_as(who, ACTION(End, end, of(whom).id));
}

static int extend(unsigned who, unsigned whom, uint64_t until_s)
{
    return send_as(who, ACTION(Extend, extend, of(whom).id, until_s, 9));
}

static int vote(unsigned who, unsigned whom, membership_motion_d motion)
{
    return send_as(who, ACTION(Vote, vote, of(whom).id, motion));
}

static void carry(unsigned whom, membership_motion_d motion)
{
    for (unsigned i = 1; i < HOSTS; i++)
        ALLOWED(vote(i, whom, motion));
}

static void test_a_host_can_neither_forge_nor_replay(void **state)
{
    struct membership_command earlier;

    (void)state;
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(extend(0, BOB, 5000));
    earlier = last;
    ALLOWED(extend(0, BOB, 2000));
    ALLOWED(submit(&last));
    REFUSED(submit(&earlier));
    earlier.serial = 99;
    REFUSED(submit(&earlier));
    membership_command_sign(&earlier, &(struct mk_id){{8}}, &keys[0]);
    REFUSED(submit(&earlier));
    assert_int_equal(of(BOB).until_s, 2000);
}

static void test_an_invitation_admits_one_key_that_has_its_secret(void **state)
{
    struct membership_action stolen = acceptance(BOB, 1, 0);

    (void)state;
    ALLOWED(invite(0, 1, "bob", TERMS(0)));
    REFUSED(send_as(EVE, stolen));
    stolen.u.accept.key = keys[EVE].peer;
    REFUSED(send_as(EVE, stolen));
    REFUSED(send_as(1, stolen));
    REFUSED(send_as(BOB, acceptance(BOB, 1, 1)));
    assert_int_equal(refusal, membership_standing_Altered);
    ALLOWED(join(BOB, 1));
    ALLOWED(join(BOB, 1));
    REFUSED(join(EVE, 1));
    assert_int_equal(refusal, membership_standing_Used);

    ALLOWED(invite(0, 2, "released", TERMS(0)));
    list.v[list.n - 1].verifier.some = false;
    REFUSED(join(EVE, 2));
    REFUSED(send_as(BOB, acceptance(EVE, 2, 0)));
    ALLOWED(send_as(1, acceptance(EVE, 2, 0)));

    ALLOWED(invite(0, 3, "late", TERMS(0)));
    REFUSED(join(BOB, 3));
    context.now_s += 100;
    REFUSED(join(KID, 3));
    assert_int_equal(refusal, membership_standing_Expired);
}

#define OPTIONS(...) ((struct membership_removal){__VA_ARGS__})

static int remove_with(unsigned who, unsigned whom, struct membership_removal flags)
{
    return send_as(who, ACTION(Remove, remove, of(whom).id, .flags = flags));
}

static int demote_with(unsigned who, unsigned whom, struct membership_removal flags)
{
    return send_as(who, ACTION(Remove, remove, of(whom).id, .flags = flags, .admin_only = true));
}

static void test_each_option_of_a_vote_needs_a_majority(void **state)
{
    (void)state;
    context.revision = MEMBERSHIP_DETAILS_SINCE;
    admit(3, BOB, "bob", TERMS(.allowance = 1));
    admit(BOB, KID, "kid", TERMS(0));
    admit(3, EVE, "eve", TERMS(0));
    carry(EVE, membership_motion_AddAdmin);
    admit(EVE, NEW, "new", TERMS(0));
    REFUSED(remove_with(EVE, 3, OPTIONS(true, true, true)));
    ALLOWED(remove_with(0, 3, OPTIONS(true, true, true)));
    ALLOWED(remove_with(0, 3, OPTIONS(true, true, true)));
    ALLOWED(remove_with(1, 3, OPTIONS(.with_agents = true, .hold_tasks = true)));
    assert_int_equal(of(3).ended, membership_standing_Member);
    ALLOWED(remove_with(2, 3, OPTIONS(.hold_tasks = true)));
    assert_int_equal(of(3).ended, membership_standing_Removed);
    assert_true(is_in(BOB) && !of(BOB).details.removal.hold_tasks);

    /* A plain vote withdraws that host's options. */
    ALLOWED(vote(1, 3, membership_motion_RemoveHost));
    ALLOWED(remove_with(2, 3, OPTIONS(.with_agents = true)));
    assert_true(is_in(BOB));
    ALLOWED(remove_with(1, 3, OPTIONS(.with_agents = true)));
    assert_true(!is_in(BOB) && !is_in(KID) && is_in(EVE) && is_in(NEW));
    assert_true(of(KID).details.removal.hold_tasks && !of(KID).details.removal.free_space);
}

static void test_options_against_an_admin_are_used_once(void **state)
{
    (void)state;
    context.revision = MEMBERSHIP_DETAILS_SINCE;
    admit(0, BOB, "bob", TERMS(.allowance = 1));
    carry(BOB, membership_motion_AddAdmin);
    admit(BOB, EVE, "eve", TERMS(0));
    for (unsigned host = 0; host < 3; host++) {
        assert_true(is_in(EVE));
        ALLOWED(demote_with(host, BOB, OPTIONS(true, true, true)));
    }
    assert_true(is_in(BOB) && !of(BOB).details.removal.hold_tasks && !is_in(EVE));
    admit(BOB, KID, "kid", TERMS(0));
    ALLOWED(demote_with(0, BOB, OPTIONS(.with_agents = true)));
    assert_true(is_in(KID));
}

static void test_options_give_one_member_no_new_power(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 1));
    REFUSED(remove_with(0, BOB, OPTIONS(.with_agents = true))); /* before revision 3 */
    context.revision = MEMBERSHIP_DETAILS_SINCE;
    carry(BOB, membership_motion_AddAdmin);
    admit(BOB, EVE, "eve", TERMS(.allowance = 1));
    admit(EVE, KID, "kid", TERMS(0));
    admit(BOB, NEW, "new", TERMS(0));
    carry(NEW, membership_motion_AddAdmin);
    REFUSED(remove_with(0, BOB, OPTIONS(.with_agents = true)));
    REFUSED(remove_with(BOB, BOB, OPTIONS(.with_agents = true)));
    carry(BOB, membership_motion_RemoveAdmin);
    ALLOWED(end(0, BOB));
    REFUSED(remove_with(EVE, BOB, OPTIONS(.hold_tasks = true)));
    ALLOWED(remove_with(0, BOB, OPTIONS(.hold_tasks = true)));
    assert_true(is_in(EVE) && !of(EVE).details.removal.hold_tasks);
    ALLOWED(remove_with(0, BOB, OPTIONS(.with_agents = true)));
    assert_true(!is_in(EVE) && !is_in(KID) && of(KID).details.removal.hold_tasks && is_in(NEW));
}

static void test_an_agent_has_no_say_over_others(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.until_s = 2000));
    admit(0, EVE, "eve", TERMS(.allowance = 5));
    REFUSED(invite(KID, 1, "x", TERMS(0)));
    REFUSED(invite(BOB, 1, "x", TERMS(.lease_s = 5)));
    REFUSED(invite(EVE, 1, "x", TERMS(.host = true)));
    REFUSED(invite(EVE, 1, "../x", TERMS(0)));
    REFUSED(invite(EVE, 1, "bob", TERMS(.rekey = true)));
    REFUSED(invite(0, 1, "BOB", TERMS(0)));
    REFUSED(end(EVE, BOB));
    REFUSED(extend(EVE, BOB, 1));
    REFUSED(extend(BOB, BOB, 0));
    REFUSED(vote(EVE, EVE, membership_motion_AddAdmin));
    REFUSED(send_as(EVE, ACTION(Move, move, MK_STR("a:1"))));
    REFUSED(send_as(0, ACTION(Move, move, MK_STR("a\"]"))));
    ALLOWED(end(BOB, BOB));
    REFUSED(invite(EVE, 1, "bob", TERMS(0)));
}

static void test_sponsored_agents_stay_within_their_sponsors_terms(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.until_s = 2000, .allowance = 2));
    admit(BOB, KID, "kid", TERMS(.own = true, .allowance = 9));
    ALLOWED(extend(BOB, KID, 0));
    assert_true(of(KID).until_s == 2000 && of(KID).allowance == 0 && !of(KID).own);
    REFUSED(vote(0, KID, membership_motion_AddAdmin));
    ALLOWED(invite(BOB, 1, "ci", TERMS(.uses = 2, .lease_s = 10)));
    ALLOWED(join(JOB, 1));
    REFUSED(join(JOB + 1, 1));
    REFUSED(invite(BOB, 2, "third", TERMS(0)));
    ALLOWED(extend(JOB, JOB, 0));
    context.now_s += 10;
    REFUSED(extend(JOB, JOB, 0));
    ALLOWED(join(JOB + 1, 1));
    ALLOWED(extend(0, BOB, 3000));
    assert_int_equal(of(KID).until_s, 3000);
    REFUSED(join(JOB + 2, 1));
    ALLOWED(end(0, BOB));
    assert_false(is_in(KID) || is_in(JOB + 1));
}

static void test_finished_jobs_fill_no_cap(void **state)
{
    const struct mk_key original = keys[JOB];

    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 10));
    for (unsigned job = 0; job < 600; job++) {
        const struct mk_b32 seed = secret_of(2000 + job);

        if (job % 300 == 0) /* the second one replaces the first */
            ALLOWED(invite(BOB, job / 300, "ci", TERMS(.uses = UINT32_MAX, .lease_s = 1)));
        mk_key_from_seed(&keys[JOB], seed.b);
        ALLOWED(join(JOB, job / 300));
        context.agreed_s = context.now_s += job % 10 == 9;
    }
    keys[JOB] = original;
    assert_true(list.n <= HOSTS + 1 + MEMBERSHIP_SPONSORED_MAX);
}

static void test_no_host_brings_back_a_dropped_job(void **state)
{
    struct membership_command accepted;

    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 9));
    ALLOWED(invite(BOB, 900, "ci", TERMS(.uses = UINT32_MAX, .lease_s = 1)));
    ALLOWED(join(JOB, 900));
    accepted = last;
    ALLOWED(join(JOB + 1, 900));
    context.agreed_s = ++context.now_s;
    for (unsigned i = 0; of(JOB).peer.some; i++)
        ALLOWED(invite(BOB, i, "kid", TERMS(0)));
    REFUSED(submit(&accepted));
    REFUSED(send_as(1, accepted.action));
    ALLOWED(join(JOB + 2, 900));
}

static void test_a_sponsor_cannot_fill_the_list(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 1));
    for (unsigned i = 0; i < MEMBERSHIP_SPONSORED_MAX; i++)
        ALLOWED(invite(BOB, i, "kid", TERMS(0)));
    REFUSED(invite(BOB, 900, "kid", TERMS(0)));
    context.agreed_s = context.now_s += 100;
    ALLOWED(invite(BOB, 900, "kid", TERMS(0)));
    assert_int_equal(list.n, HOSTS + 1 + MEMBERSHIP_SPONSORED_MAX);
}

static void test_only_an_admin_undoes_a_removal_and_only_by_name(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 2));
    admit(BOB, EVE, "eve", TERMS(0));
    ALLOWED(invite(EVE, 1, "eve", TERMS(.rekey = true)));
    ALLOWED(end(1, EVE));
    REFUSED(join(NEW, 1));
    REFUSED(extend(0, EVE, 0));
    ALLOWED(invite(0, 2, "other", TERMS(0)));
    ALLOWED(invite(0, 3, "ci", TERMS(.uses = 9, .lease_s = 9)));
    ALLOWED(invite(BOB, 4, "eve", TERMS(0)));
    for (unsigned secret = 1; secret <= 4; secret++)
        REFUSED(join(EVE, secret));
    REFUSED(join(EVE, 1000 + EVE));
    ALLOWED(invite(0, 5, "eve", TERMS(0)));
    ALLOWED(join(EVE, 5));
}

static void test_a_new_key_inherits_and_does_not_outrun_a_removal(void **state)
{
    (void)state;
    admit(0, BOB, "bob", TERMS(.until_s = 2000, .allowance = 1));
    admit(BOB, KID, "kid", TERMS(0));
    ALLOWED(vote(0, BOB, membership_motion_AddAdmin));
    admit(BOB, NEW, "bob", TERMS(.rekey = true));
    assert_true(!is_in(BOB) && is_in(KID) && of(NEW).until_s == 2000 && of(NEW).ballots.n == 0);
    REFUSED(end(BOB, KID));
    REFUSED(end(BOB, NEW));
    ALLOWED(end(BOB, BOB));
    assert_true(is_in(NEW));
    ALLOWED(end(0, BOB));
    assert_false(is_in(NEW) || is_in(KID));
    ALLOWED(invite(0, 1, "bob", TERMS(0)));
    REFUSED(join(BOB, 1));

    admit(0, EVE, "eve", TERMS(0));
    ALLOWED(end(0, EVE));
    admit(0, JOB, "eve", TERMS(.rekey = true));
    ALLOWED(end(0, EVE)); /* as a replay */
    assert_true(is_in(JOB));
}

static void test_hosts_and_admins_change_only_by_majority(void **state)
{
    (void)state;
    admit(0, NEW, "new", TERMS(.host = true));
    ALLOWED(vote(0, NEW, membership_motion_AddHost));
    ALLOWED(vote(1, NEW, membership_motion_AddHost));
    REFUSED(vote(NEW, NEW, membership_motion_AddHost));
    assert_false(of(NEW).approved || of(NEW).admin);
    ALLOWED(vote(2, NEW, membership_motion_AddHost));
    assert_true(of(NEW).approved && of(NEW).admin);

    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(invite(0, 1, "bob", TERMS(.rekey = true)));
    carry(BOB, membership_motion_AddAdmin);
    REFUSED(join(EVE, 1));
    REFUSED(invite(0, 2, "bob", TERMS(.rekey = true)));
    REFUSED(end(0, BOB));
    REFUSED(extend(0, BOB, 1));
    REFUSED(end(0, 1));

    ALLOWED(invite(0, 3, "kept", TERMS(0)));
    carry(0, membership_motion_RemoveAdmin);
    REFUSED(join(EVE, 3));
    REFUSED(invite(0, 4, "x", TERMS(0)));
    ALLOWED(vote(0, BOB, membership_motion_RemoveAdmin));
    carry(0, membership_motion_RemoveHost);
    REFUSED(vote(0, BOB, membership_motion_RemoveAdmin));
    list.v[0].seated = false;
    ALLOWED(vote(1, BOB, membership_motion_RemoveAdmin));
    assert_true(of(BOB).admin && !is_in(0));
    REFUSED(end(1, 1)); /* three hosts must remain */
}

static void test_one_admin_cannot_fill_the_list(void **state)
{
    const size_t n = HOSTS + MEMBERSHIP_ORIGIN_MAX;
    struct membership_record *v = mk_arena_take(&arena, n * sizeof *v);

    (void)state;
    admit(0, BOB, "bob", TERMS(.allowance = 1));
    ALLOWED(invite(0, 1, "ci", TERMS(.uses = 9, .lease_s = 9)));
    for (size_t i = 0; i < n; i++)
        v[i] = list.v[mk_min(i, list.n - 1)];
    membership_list_set(&list, v, n);
    REFUSED(invite(0, 2, "more", TERMS(0)));
    REFUSED(invite(BOB, 2, "more", TERMS(0)));
    REFUSED(join(JOB, 1));
    admit(1, NEW, "new", TERMS(.host = true));
}

static void test_a_removal_cannot_be_evaded(void **state)
{
    const struct mk_peer peers[] = {keys[0].peer, keys[1].peer, keys[2].peer, keys[3].peer};

    (void)state;
    admit(0, NEW, "double", TERMS(.host = true));
    list.v[HOSTS].peer.v = keys[0].peer;
    list.v[0].joined_s = START_S + 1;
    assert_true(membership_import_finish(&list, &(struct mk_roster){.peers = {peers, 4}}, peers));
    carry(0, membership_motion_RemoveHost);
    list.v[0].seated = false;
    assert_false(is_in(0));
    ALLOWED(invite(1, 1, "a", TERMS(.host = true)));
    REFUSED(join(0, 1));

    admit(1, EVE, "eve", TERMS(0));
    ALLOWED(send_as(EVE, ACTION(End, end, of(EVE).id, true)));
    ALLOWED(end(1, EVE));
    ALLOWED(invite(1, 2, "other", TERMS(0)));
    REFUSED(join(EVE, 2));
}

/* --- owners and names ------------------------------------------------------------------------- */

static struct mk_id digest_of(unsigned secret)
{
    const struct mk_b32 bytes = secret_of(secret);
    const struct mk_id id = mk_hash(MK_ID_BYTES(&bytes));
    const struct membership_record *x = membership_list_find(&list, &id);

    return x != NULL ? membership_invitation_digest(&list, x) : MK_ZERO_ID;
}

static int approve(unsigned who, unsigned secret)
{
    return send_as(who, ACTION(Approve, approve, digest_of(secret)));
}

static bool acts_as_admin(unsigned who)
{
    return membership_list_acts_as_admin(&list, membership_list_of(&list, &keys[who].peer),
                                         context.now_s);
}

static bool owns(unsigned owner, unsigned who)
{
    return membership_list_owner(&list, membership_list_of(&list, &keys[who].peer)) ==
           membership_list_of(&list, &keys[owner].peer);
}

static void test_an_own_agent_keeps_its_owner_across_key_changes(void **state)
{
    (void)state;
    admit(1, BOB, "bob", TERMS(.own = true));
    admit(BOB, EVE, "bob", TERMS(.rekey = true));
    assert_false(acts_as_admin(EVE));
    REFUSED(approve(0, 1));
    revise();
    assert_true(owns(1, EVE) && acts_as_admin(EVE));
    admit(EVE, KID, "bob", TERMS(.rekey = true));
    admit(1, NEW, "bob", TERMS(.rekey = true));
    assert_true(owns(1, NEW) && acts_as_admin(NEW));
    carry(1, membership_motion_RemoveAdmin);
    admit(1, JOB, "bob", TERMS(.rekey = true));
    assert_true(owns(1, JOB) && !acts_as_admin(JOB));
    carry(1, membership_motion_RemoveHost);
    list.v[1].seated = false;
    assert_true(is_in(JOB));
    ALLOWED(invite(2, 1, "bob", TERMS(.rekey = true, .own = true)));
    ALLOWED(approve(3, 1));
    ALLOWED(join(JOB + 1, 1));
    assert_true(owns(2, JOB + 1) && acts_as_admin(JOB + 1));
}

static void test_the_details_say_who_agreed_to_a_new_key(void **state)
{
    struct membership_record x;

    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(.allowance = 1));
    admit(BOB, KID, "kid", TERMS(0));
    admit(BOB, NEW, "kid", TERMS(.rekey = true));
    x = of(NEW);
    assert_true(of(KID).details.handover == membership_handover_None &&
                x.details.handover == membership_handover_Owner);
    assert_false(membership_record_signed_by(&x, &keys[KID].peer, &context.workspace));
    admit(BOB, EVE, "bob", TERMS(.rekey = true));
    x = of(EVE);
    assert_int_equal(x.details.handover, membership_handover_OldKey);
    assert_true(membership_record_signed_by(&x, &keys[BOB].peer, &context.workspace));
    assert_false(membership_record_signed_by(&x, &keys[KID].peer, &context.workspace));
    x.peer.v = keys[JOB].peer;
    assert_false(membership_record_signed_by(&x, &keys[BOB].peer, &context.workspace));
    carry(EVE, membership_motion_AddAdmin);
    ALLOWED(invite(0, 1, "bob", TERMS(.rekey = true)));
    ALLOWED(approve(1, 1));
    ALLOWED(approve(2, 1));
    ALLOWED(join(JOB, 1));
    assert_true(of(JOB).details.handover == membership_handover_Vote && of(JOB).admin &&
                owns(JOB, NEW));
}

static void test_a_vote_counts_for_one_inviter_and_once(void **state)
{
    struct mk_id first;

    (void)state;
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(invite(1, 1, "bob", TERMS(.rekey = true))); /* before the revision */
    revise();
    REFUSED(join(NEW, 1));
    REFUSED(approve(BOB, 1));
    ALLOWED(approve(1, 1));
    ALLOWED(approve(2, 1));
    ALLOWED(approve(2, 1));
    REFUSED(join(NEW, 1));
    first = digest_of(1);
    ALLOWED(invite(3, 2, "bob", TERMS(.rekey = true)));
    REFUSED(send_as(0, ACTION(Approve, approve, first)));
    ALLOWED(approve(0, 2));
    REFUSED(join(NEW, 2));
    ALLOWED(invite(3, 3, "bob", TERMS(.rekey = true))); /* it keeps that vote */
    ALLOWED(approve(1, 3));
    ALLOWED(join(NEW, 3));
    ALLOWED(invite(3, 4, "bob", TERMS(.rekey = true)));
    ALLOWED(approve(0, 4));
    ALLOWED(approve(1, 4));
    carry(0, membership_motion_RemoveHost);
    REFUSED(join(EVE, 4));
}

static void test_with_two_hosts_the_founder_decides_on_names(void **state)
{
    (void)state;
    revise();
    list.v[2].seated = list.v[3].seated = false;
    admit(1, BOB, "bob", TERMS(0));
    admit(0, EVE, "bob", TERMS(.rekey = true));
    list.v[1].seated = false;
    ALLOWED(invite(1, 1, "bob", TERMS(.rekey = true)));
    REFUSED(join(NEW, 1));
    ALLOWED(approve(0, 1));
    ALLOWED(join(NEW, 1));
}

static void test_a_former_members_name_is_not_free(void **state)
{
    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(extend(1, BOB, 1));
    ALLOWED(invite(1, 1, "BOB", TERMS(0)));
    ALLOWED(invite(1, 2, "bob", TERMS(.uses = 1, .lease_s = 9)));
    REFUSED(join(NEW, 2));
    ALLOWED(invite(1, 3, "bob", TERMS(.own = true)));
    REFUSED(join(NEW, 3));
    REFUSED(join(BOB, 3));
    ALLOWED(invite(1, 4, "bob", TERMS(0)));
    ALLOWED(join(BOB, 4));

    admit(0, KID, "kid", TERMS(.own = true));
    ALLOWED(end(1, KID));
    ALLOWED(invite(1, 5, "kid", TERMS(0)));
    REFUSED(send_as(1, acceptance(KID, 5, 0)));
    admit(0, NEW, "kid", TERMS(0));
}

static void test_names_of_hosts_and_jobs_are_reserved(void **state)
{
    (void)state;
    revise();
    admit(0, EVE, "eve", TERMS(.allowance = 9));
    REFUSED(invite(EVE, 1, "B", TERMS(0)));
    REFUSED(invite(EVE, 1, "b", TERMS(.uses = 1, .lease_s = 9)));
    ALLOWED(invite(0, 1, "b", TERMS(0)));
    REFUSED(join(BOB, 1));
    admit(1, BOB, "b", TERMS(.own = true));
    admit(BOB, NEW, "b", TERMS(.rekey = true));

    admit(EVE, KID, "frank", TERMS(0));
    REFUSED(invite(0, 2, "Frank", TERMS(.host = true)));
    REFUSED(invite(1, 2, "eve", TERMS(.host = true)));
    ALLOWED(invite(0, 2, "eve", TERMS(.host = true)));
    ALLOWED(end(0, KID));
    ALLOWED(invite(0, 3, "frank", TERMS(.host = true)));
    REFUSED(invite(EVE, 4, "frank", TERMS(0)));

    admit(EVE, JOB, "ci-3fa91c", TERMS(0));
    REFUSED(invite(0, 4, "ci", TERMS(.uses = 9, .lease_s = 9)));
    ALLOWED(end(0, JOB));
    ALLOWED(invite(0, 4, "ci", TERMS(.uses = 9, .lease_s = 9)));
    REFUSED(invite(EVE, 5, "CI-00AB12", TERMS(0)));
    REFUSED(invite(0, 5, "ci-00ab12", TERMS(.host = true)));
    ALLOWED(invite(EVE, 5, "ci-review", TERMS(0)));
    ALLOWED(join(JOB + 1, 4));
    assert_true(owns(0, JOB + 1));
    ALLOWED(invite(1, 6, "ci", TERMS(.uses = 9, .lease_s = 9)));
    REFUSED(join(JOB + 2, 6));
    REFUSED(invite(1, 7, "ci-00ab12", TERMS(0)));
}

/* --- what one owner cannot do ----------------------------------------------------------------- */

static void test_an_unapproved_host_is_removed_with_its_inviter(void **state)
{
    (void)state;
    revise();
    admit(3, EVE, "spare", TERMS(.host = true));
    admit(3, BOB, "agreed", TERMS(.host = true));
    carry(BOB, membership_motion_AddHost);
    for (unsigned host = 0; host < 3; host++)
        ALLOWED(remove_with(host, 3, OPTIONS(.with_agents = true)));
    assert_false(is_in(EVE));
    assert_true(is_in(BOB));
}

/* As her own agent she could replace that key, and its tasks and messages would follow. */
static void test_a_host_cannot_enrol_a_members_key_under_another_name(void **state)
{
    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(extend(1, BOB, 1));
    ALLOWED(invite(1, 1, "mine", TERMS(.own = true)));
    REFUSED(send_as(1, acceptance(BOB, 1, 0)));
    ALLOWED(invite(1, 2, "bob", TERMS(.host = true)));
    REFUSED(send_as(1, acceptance(BOB, 2, 0)));
    ALLOWED(invite(1, 3, "bob", TERMS(0)));
    ALLOWED(send_as(1, acceptance(BOB, 3, 0))); /* as for a gateway of release 0.3.0 */
    ALLOWED(extend(1, BOB, 1));
    ALLOWED(invite(1, 4, "robert", TERMS(0)));
    ALLOWED(join(BOB, 4));
}

static void test_an_admin_does_not_escape_a_vote_by_changing_its_key(void **state)
{
    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(0));
    carry(BOB, membership_motion_AddAdmin);
    admit(BOB, KID, "kid", TERMS(0));
    ALLOWED(demote_with(0, BOB, OPTIONS(.with_agents = true)));
    admit(BOB, EVE, "bob", TERMS(.rekey = true));
    ALLOWED(demote_with(1, EVE, OPTIONS(.with_agents = true)));
    admit(EVE, NEW, "bob", TERMS(.rekey = true));
    ALLOWED(demote_with(2, EVE, OPTIONS(.with_agents = true))); /* it was on its way */
    assert_true(is_in(NEW) && !of(NEW).admin && !is_in(KID));
    REFUSED(vote(0, EVE, membership_motion_AddAdmin));
}

/* A stolen key cannot wait for a vote, and release 0.4.0 allowed this. */
static void test_an_admin_that_ends_anothers_agent_does_not_get_its_name(void **state)
{
    (void)state;
    revise();
    admit(3, BOB, "bob", TERMS(.own = true));
    ALLOWED(end(0, BOB));
    ALLOWED(invite(0, 1, "bob", TERMS(.own = true)));
    REFUSED(join(EVE, 1));
    admit(3, NEW, "bob", TERMS(.own = true));
}

static void test_the_first_inviters_new_key_outlasts_the_upgrade(void **state)
{
    (void)state;
    admit(1, BOB, "bob", TERMS(0));
    admit(1, EVE, "eve", TERMS(0));
    ALLOWED(invite(1, 1, "bob", TERMS(.rekey = true)));
    ALLOWED(invite(2, 2, "eve", TERMS(.rekey = true)));
    membership_list_apply(&list,
                          &(struct membership_effect){membership_list_keep_rekeys(&list, &arena)});
    revise();
    REFUSED(join(KID, 2));
    ALLOWED(join(NEW, 1));
    assert_int_equal(of(NEW).details.handover, membership_handover_Earlier);
    ALLOWED(invite(1, 3, "bob", TERMS(.rekey = true)));
    REFUSED(join(KID, 3));
}

static void test_an_admins_requests_do_not_use_up_a_members_records(void **state)
{
    unsigned asked = 0;

    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(.allowance = 2));
    admit(BOB, KID, "kid", TERMS(0));
    while (asked < MEMBERSHIP_SPONSORED_MAX && invite(1, asked, "kid", TERMS(.rekey = true)) == 0)
        asked++;
    admit(KID, NEW, "kid", TERMS(.rekey = true));
    admit(BOB, EVE, "eve", TERMS(0));
}

static void test_an_admin_does_not_exceed_her_share_with_others_records(void **state)
{
    const size_t n = HOSTS + 1 + MEMBERSHIP_ORIGIN_MAX;
    struct membership_record *v = mk_arena_take(&arena, n * sizeof *v);

    (void)state;
    revise();
    ALLOWED(invite(1, 1, "unused", TERMS(0)));
    admit(0, BOB, "bob", TERMS(0));
    for (size_t i = 0; i < n; i++)
        v[i] = list.v[mk_min(i, list.n - 1)];
    membership_list_set(&list, v, n);
    context.agreed_s = context.now_s += 100;
    REFUSED(invite(0, 2, "more", TERMS(0)));
    list.v[HOSTS].origin = of(0).identity;
    ALLOWED(invite(0, 2, "more", TERMS(0)));
}

/* Release 0.4.0 withdrew the invitation in a fork, and kept its jobs. */
static void test_removing_a_withdrawn_invitation_ends_its_jobs(void **state)
{
    (void)state;
    revise();
    ALLOWED(invite(0, 1, "ci", TERMS(.uses = 9, .lease_s = 9)));
    ALLOWED(join(JOB, 1));
    list.v[HOSTS].ended = membership_standing_Withdrawn;
    ALLOWED(send_as(0, ACTION(End, end, list.v[HOSTS].id)));
    assert_false(is_in(JOB));
}

static void test_an_admin_blocks_a_vote_on_a_name_only_until_she_is_demoted(void **state)
{
    (void)state;
    revise();
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(invite(1, 1, "bob", TERMS(.rekey = true)));
    ALLOWED(send_as(0, ACTION(End, end, list.v[list.n - 1].id)));
    REFUSED(approve(2, 1));
    carry(0, membership_motion_RemoveAdmin);
    ALLOWED(invite(1, 2, "bob", TERMS(.rekey = true)));
    REFUSED(send_as(0, ACTION(End, end, list.v[list.n - 1].id)));
    REFUSED(invite(0, 3, "bob", TERMS(.rekey = true)));
    ALLOWED(approve(2, 2));
    ALLOWED(approve(3, 2));
    ALLOWED(join(NEW, 2));
}

/* --- random histories ------------------------------------------------------------------------- */

static uint64_t random_state;

static unsigned below(unsigned n)
{
    random_state = random_state * 6364136223846793005ull + 1442695040888963407ull;
    return (unsigned)(random_state >> 33) % n;
}

struct history {
    struct membership_command sent[STEPS];
    bool removed[KEYS], reusable[STEPS];
    unsigned used_by[STEPS], secrets, keys;
};

static void random_invite(struct history *h, unsigned who, unsigned whom)
{
    const unsigned kind = below(5);
    const char *name = kind == 0 && is_in(whom) ? mk_arena_str(&arena, of(whom).name).p
                                                : mk_arena_printf(&arena, "n%u", h->secrets);

    h->reusable[h->secrets] = kind == 1;
    h->secrets += invite(who, h->secrets, name,
                         TERMS(.rekey = kind == 0, .until_s = kind == 2 ? context.now_s + 200 : 0,
                               .allowance = 2, .uses = 3, .lease_s = kind == 1 ? 50 : 0)) == 0;
}

static void random_join(struct history *h, unsigned who)
{
    const unsigned secret = (unsigned)mk_sub_sat(h->secrets, 1 + below(3));

    if (join(who, secret) != 0)
        return;
    assert_true(h->reusable[secret] || h->used_by[secret] == 0 || h->used_by[secret] == who);
    h->used_by[secret] = who;
    h->keys += who == h->keys && h->keys + 1 < KEYS;
}

static void check_history(struct history *h)
{
    for (unsigned k = HOSTS; k <= h->keys; k++) {
        const struct membership_record x = of(k);
        const struct membership_record *sponsor = membership_list_current(&list, &x.sponsor.v);

        h->removed[k] |= x.ended == membership_standing_Removed;
        if (!is_in(k))
            continue;
        assert_false(h->removed[k]);
        assert_ptr_equal(membership_list_named(&list, x.name, false),
                         membership_list_of(&list, &keys[k].peer));
        assert_true(!x.sponsor.some ||
                    (sponsor != NULL && sponsor->ended == membership_standing_Member &&
                     (sponsor->until_s == 0 || x.until_s <= sponsor->until_s)));
    }
}

static void test_random_histories_with_replays(void **state)
{
    unsigned removals = 0;

    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct history *h = mk_arena_take(&arena, sizeof *h);

        setup(state);
        if (seed % 2 == 1)
            revise();
        random_state = seed;
        h->keys = HOSTS;
        for (unsigned step = 0; step < STEPS; step++) {
            const unsigned what = below(12), who = below(below(2) ? HOSTS : h->keys),
                           whom = HOSTS + below(h->keys + 1 - HOSTS);

            if (what < 3 || step == 0)
                random_invite(h, who, whom);
            else if (what < 7)
                random_join(h, what < 5 ? whom : h->keys);
            else if (what == 7)
                end(who, whom);
            else if (what == 8)
                extend(who, whom, context.now_s + below(300));
            else if (what == 9)
                context.now_s += below(60);
            else
                submit(&h->sent[below(step)]);
            h->sent[step] = last;
            check_history(h);
        }
        for (unsigned k = 0; k < KEYS; k++)
            removals += h->removed[k];
    }
    assert_true(removals > 5 * SEEDS);
}

/* One owner has a host and a guest, and may sign with each key that she lets join. The others only
 * set the scene, and never vote. */
#define RIVAL 2u
#define SCENE_KEYS 12u
#define RIVAL_SEEDS 24u
#define RIVAL_STEPS 150u

struct rival {
    struct membership_command sent[RIVAL_STEPS];
    unsigned secrets, keys;
};

static const char *const others_names[] = {"bob",  "kid", "own", "gone", "left",
                                           "boss", "ci",  "a",   "d"};

static void set_scene(void)
{
    admit(0, BOB, "bob", TERMS(.allowance = 3, .until_s = START_S + 900));
    admit(BOB, KID, "kid", TERMS(0));
    admit(1, NEW, "own", TERMS(.own = true));
    admit(RIVAL, JOB, "gone", TERMS(0));
    ALLOWED(end(0, JOB));
    admit(BOB, JOB + 1, "left", TERMS(0));
    ALLOWED(send_as(JOB + 1, ACTION(End, end, of(JOB + 1).id, true)));
    admit(0, JOB + 2, "boss", TERMS(0));
    carry(JOB + 2, membership_motion_AddAdmin);
    ALLOWED(invite(0, 999, "ci", TERMS(.uses = 9, .lease_s = 50)));
    ALLOWED(join(JOB + 3, 999));
    admit(0, EVE, "eve", TERMS(.allowance = 5));
}

static bool is_rivals(unsigned key)
{
    return key == RIVAL || key == EVE || key >= SCENE_KEYS;
}

static const char *rival_name(void)
{
    const unsigned kind = below(12);
    char *name = (char *)mk_arena_printf(&arena, "%s", others_names[below(MK_COUNT(others_names))]);

    if (kind == 0)
        name[0] = (char)(name[0] - 'a' + 'A');
    return kind == 1 ? "ci-00ab12" : kind == 2 ? "eve" : kind == 3 ? "mine" : name;
}

static void rival_act(struct rival *r, unsigned step)
{
    const unsigned what = below(16), kind = below(8);
    const unsigned later = SCENE_KEYS + below(r->keys + 1 - SCENE_KEYS);
    const unsigned who = below(4) > 0 ? RIVAL : below(2) ? EVE : later;
    const unsigned secret = (unsigned)mk_sub_sat(r->secrets, 1 + below(2));
    const struct mk_id target = list.v[below((unsigned)list.n)].id;

    if (what < 5)
        r->secrets += invite(who, r->secrets, rival_name(),
                             TERMS(.rekey = kind < 3, .host = kind == 3, .own = below(2),
                                   .allowance = 2, .uses = 3, .lease_s = kind == 4 ? 50 : 0)) == 0;
    else if (what < 8)
        r->keys += join(r->keys, secret) == 0 && r->keys + 1 < KEYS;
    else if (what < 10) /* a host may vouch for any key, without its signature */
        send_as(RIVAL, acceptance(below(r->keys), secret, 0));
    else if (what == 10)
        send_as(who, ACTION(End, end, target, below(2)));
    else if (what == 11)
        send_as(who, ACTION(Extend, extend, target, context.now_s + below(20), 5));
    else if (what == 12)
        approve(who, secret);
    else if (what == 13)
        send_as(who, ACTION(Vote, vote, target, (membership_motion_d)below(4)));
    else if (what == 14)
        context.agreed_s = context.now_s += below(40);
    else if (step > 0)
        submit(&r->sent[below(step)]);
    r->sent[step] = last;
}

/* A host that the others have not approved is only a proposal. */
static void check_names(const struct membership_list *before)
{
    for (const struct membership_record *x = list.v; x < list.v + list.n; x++) {
        const struct membership_record *owner = membership_list_owner(&list, x);
        const struct membership_record *was =
            x->peer.some ? membership_list_of(before, &x->peer.v) : NULL;
        bool is_others = x->name.n == 9 && strncasecmp(x->name.p, "ci-", 3) == 0;

        for (size_t i = 0; i < MK_COUNT(others_names); i++)
            is_others |= membership_names_match(x->name, mk_str_of(others_names[i]));
        if (!is_others || !x->peer.some || (x->host && !x->approved))
            continue;
        assert_true(was != NULL && mk_str_eq(was->name, x->name) && was->host == x->host);
        for (unsigned k = 0; owner != NULL && k < KEYS; k++)
            assert_false(is_rivals(k) && mk_peer_eq(&owner->peer.v, &keys[k].peer));
    }
}

static void test_no_one_owner_gives_a_name_to_another_key(void **state)
{
    unsigned joined = 0;

    for (unsigned seed = 0; seed < RIVAL_SEEDS; seed++) {
        struct rival *r = mk_arena_take(&arena, sizeof *r);
        struct membership_list before = {0};

        setup(state);
        if (seed % 2 == 1)
            revise();
        set_scene();
        revise();
        if (seed % 3 == 0) { /* three hosts remain */
            for (unsigned i = 0; i < 3; i++)
                ALLOWED(vote(i, 3, membership_motion_RemoveHost));
            list.v[3].seated = false;
        }
        membership_list_set(&before, list.v, list.n);
        random_state = seed;
        r->keys = SCENE_KEYS;
        for (unsigned step = 0; step < RIVAL_STEPS; step++) {
            rival_act(r, step);
            check_names(&before);
        }
        joined += r->keys - SCENE_KEYS;
        membership_list_done(&before);
    }
    assert_true(joined > RIVAL_SEEDS);
}

/* --- the workspace, and the hosts' replies ---------------------------------------------------- */

static void test_the_founder_imports_once_and_only_hosts_submit(void **state)
{
    struct twins *t = twins_open_alone(&workspace_service, NULL);
    struct membership_record records[] = {list.v[0], list.v[1]};
    const struct workspace_command import = {workspace_command_ImportMembers,
                                             .u.import_members = {{records, 2}}};
    struct workspace_command change = {workspace_command_ChangeMembers};
    uint64_t version;

    (void)state;
    records[0].peer.v = t->members[0].peer;
    REFUSED(twins_send(t, &t->operator_, &workspace_command_type, &import));
    ALLOWED(twins_send(t, &t->members[0], &workspace_command_type, &import));
    REFUSED(twins_send(t, &t->members[0], &workspace_command_type, &import));
    context.workspace = t->example.start.deployment;
    ALLOWED(invite(1, 1, "bob", TERMS(0)));
    change.u.change_members = (struct workspace_change){last, START_S};
    REFUSED(twins_send(t, &keys[1], &workspace_command_type, &change));
    ALLOWED(twins_send(t, &t->members[0], &workspace_command_type, &change));
    assert_int_equal(mk_map_count(twins_surfaces(t), WORKSPACE_MEMBERS), 3);
    version = mk_surface_index(twins_surfaces(t), WORKSPACE_MEMBERS);
    membership_list_load(&list, twins_surfaces(t), WORKSPACE_MEMBERS, NULL);
    assert_true(membership_list_is_whole(&list, version));
    assert_false(membership_list_is_whole(&list, version + 1) ||
                 membership_list_is_whole(&list, version - 1));
    assert_true(twins_close(t));
}

/* A refusal's text is replicated, so it must be that of a host which cannot decode the action. */
static void test_revision_2_does_not_know_the_later_actions(void **state)
{
    struct twins *t = twins_open_unrevised(&workspace_service, NULL);
    struct mk_logged level = {mk_logged_Level, .u.level = {mk_state_level(t->plain)}};
    struct workspace_command change = {workspace_command_ChangeMembers};

    (void)state;
    while (level.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        twins_apply(t, &level);
    for (uint16_t revision = 1; revision <= WORKSPACE_MEMBERS_SINCE; revision++)
        twins_apply(
            t, &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("workspace"), revision}});
    REFUSED(approve(0, 1));
    change.u.change_members.command = last;
    REFUSED(twins_send(t, &t->members[0], &workspace_command_type, &change));
    assert_non_null(strstr(mk_arena_str(&arena, t->outcome.rule).p, "unknown variant"));
    assert_true(twins_close(t));
}

static void test_one_of_three_hosts_cannot_choose_the_time(void **state)
{
    struct twins *t = twins_open(&workspace_service, NULL);
    struct workspace_command change = {workspace_command_ChangeMembers};

    (void)state;
    twins_advance(t, 1000);
    ALLOWED(invite(1, 1, "bob", TERMS(0)));
    change.u.change_members = (struct workspace_change){last, t->now_ms / 1000};
    REFUSED(twins_send(t, &t->members[0], &workspace_command_type, &change)); /* by the rules */
    change.u.change_members.now_s += 3600;
    ALLOWED(twins_send(t, &t->members[0], &workspace_command_type, &change));
    assert_int_equal(t->outcome.answer.n, 0);
    assert_true(twins_close(t));
}

static void test_an_import_changes_no_host(void **state)
{
    const struct mk_peer peers[] = {keys[0].peer, keys[1].peer, keys[2].peer, keys[EVE].peer};

    (void)state;
    admit(0, BOB, "bob", TERMS(0));
    ALLOWED(vote(1, 2, membership_motion_RemoveHost));
    ALLOWED(invite(1, 1, "bob", TERMS(.rekey = true)));
    list.v[list.n - 1].identity = of(2).id;
    list.v[1].ended = membership_standing_Removed;
    list.v[BOB].admin = true;
    assert_false(membership_import_finish(&list, &(struct mk_roster){.peers = {peers, 4}}, peers));
    assert_true(membership_import_finish(&list, &(struct mk_roster){.peers = {peers, 3}}, peers));
    ALLOWED(join(EVE, 1));
    assert_true(of(1).ended == membership_standing_Member && of(1).ballots.n == 1);
    assert_true(of(2).admin && of(2).ballots.n == 0);
    assert_false(of(3).approved || of(BOB).admin || of(EVE).admin);
}

static void test_one_host_decides_no_part_of_an_answer(void **state)
{
    const struct mk_peer peers[] = {keys[0].peer, keys[1].peer, keys[2].peer};
    struct membership_issuer issuer = {{.epoch = 2, .peers = {peers, 3}}};
    const struct mk_roster_change unsigned_change = {
        {.epoch = 3, .previous = mk_roster_id(&issuer.roster), .peers = {peers, 1}}};
    const struct membership_file file = {MK_STR("a"), MK_STR("elsewhere")};
    const struct membership_host host = {MK_STR("a"), .address = MK_STR("elsewhere")};
    struct membership_reply v[3] = {0}, agreed;
    const struct membership_reply *replies[] = {&v[0], &v[1], NULL};
    struct membership_share shares[3];
    struct mk_granted_tickets tickets;
    struct mk_id root = {{3}};

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        shares[i].claims = MK_BYTES("{}", 2);
        mk_ticket_sign(&keys[i], &root, i == 0 ? 1 : 2, shares[i].claims, &shares[i].signature);
        v[i].shares = (struct membership_shares){&shares[i], 1};
    }
    v[0].answer.status.standing = membership_standing_Removed;
    assert_int_equal(membership_tally(&agreed, &tickets, &issuer, &root, replies, &arena),
                     MEMBERSHIP_UNDECIDED);
    v[0].answer = (struct membership_answer){.status.hosts = {&host, 1}, .files = {&file, 1}};
    assert_int_equal(membership_tally(&agreed, &tickets, &issuer, &root, replies, &arena),
                     MEMBERSHIP_DECIDED);
    assert_int_equal(agreed.answer.files.n + agreed.answer.status.hosts.n + tickets.n, 0);
    replies[2] = &v[2];
    assert_int_equal(membership_tally(&agreed, &tickets, &issuer, &root, replies, &arena),
                     MEMBERSHIP_COMPLETE);
    assert_true(agreed.answer.files.n == 0 && tickets.n == 1);
    assert_false(membership_issuer_follow(
        &issuer, &root, &(struct membership_changes){&unsigned_change, 1}, &arena));
}

static struct mk_bytes ticket_of(unsigned named, unsigned signer, uint64_t epoch, const char *text)
{
    const struct mk_bytes claims = mk_str_bytes(mk_str_of(text));
    struct mk_peer_signature share = {keys[named].peer};
    struct mk_buf ticket = {0};

    mk_ticket_sign(&keys[signer], &context.workspace, epoch, claims, &share.signature);
    ALLOWED(mk_ticket_build(&ticket, &context.workspace, epoch, claims, &share, 1, NULL));
    return mk_arena_keep_bytes(&arena, &ticket);
}

static void test_the_founder_chooses_the_life_of_tickets_but_not_their_claims(void **state)
{
    const struct mk_bytes agreed = ticket_of(1, 1, 2, "{}");
    const struct mk_bytes offered[] = {ticket_of(0, 0, 1, "{}"), ticket_of(0, 0, 1, "[]"),
                                       ticket_of(0, 1, 1, "{}"), ticket_of(1, 1, 1, "{}"),
                                       ticket_of(0, 0, 2, "{}"), MK_BYTES("?", 1)};

    (void)state;
    REFUSED(send_as(1, ACTION(Configure, configure, 60)));
    ALLOWED(send_as(0, ACTION(Configure, configure, 60)));
    assert_int_equal(of(0).ticket_life_s, 60);
    for (size_t i = 0; i < MK_COUNT(offered); i++)
        assert_int_equal(
            membership_founder_signed(&offered[i], &agreed, 1, &keys[0].peer, &context.workspace),
            i == 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_host_can_neither_forge_nor_replay),
        CASE(test_an_invitation_admits_one_key_that_has_its_secret),
        CASE(test_each_option_of_a_vote_needs_a_majority),
        CASE(test_options_against_an_admin_are_used_once),
        CASE(test_options_give_one_member_no_new_power),
        CASE(test_an_agent_has_no_say_over_others),
        CASE(test_sponsored_agents_stay_within_their_sponsors_terms),
        CASE(test_finished_jobs_fill_no_cap),
        CASE(test_no_host_brings_back_a_dropped_job),
        CASE(test_a_sponsor_cannot_fill_the_list),
        CASE(test_only_an_admin_undoes_a_removal_and_only_by_name),
        CASE(test_a_new_key_inherits_and_does_not_outrun_a_removal),
        CASE(test_hosts_and_admins_change_only_by_majority),
        CASE(test_one_admin_cannot_fill_the_list),
        CASE(test_a_removal_cannot_be_evaded),
        CASE(test_an_own_agent_keeps_its_owner_across_key_changes),
        CASE(test_the_details_say_who_agreed_to_a_new_key),
        CASE(test_a_vote_counts_for_one_inviter_and_once),
        CASE(test_with_two_hosts_the_founder_decides_on_names),
        CASE(test_a_former_members_name_is_not_free),
        CASE(test_names_of_hosts_and_jobs_are_reserved),
        CASE(test_an_unapproved_host_is_removed_with_its_inviter),
        CASE(test_a_host_cannot_enrol_a_members_key_under_another_name),
        CASE(test_an_admin_does_not_escape_a_vote_by_changing_its_key),
        CASE(test_an_admin_that_ends_anothers_agent_does_not_get_its_name),
        CASE(test_the_first_inviters_new_key_outlasts_the_upgrade),
        CASE(test_an_admins_requests_do_not_use_up_a_members_records),
        CASE(test_an_admin_does_not_exceed_her_share_with_others_records),
        CASE(test_removing_a_withdrawn_invitation_ends_its_jobs),
        CASE(test_an_admin_blocks_a_vote_on_a_name_only_until_she_is_demoted),
        CASE(test_random_histories_with_replays),
        CASE(test_no_one_owner_gives_a_name_to_another_key),
        CASE(test_the_founder_imports_once_and_only_hosts_submit),
        CASE(test_revision_2_does_not_know_the_later_actions),
        CASE(test_one_of_three_hosts_cannot_choose_the_time),
        CASE(test_an_import_changes_no_host),
        CASE(test_one_host_decides_no_part_of_an_answer),
        CASE(test_the_founder_chooses_the_life_of_tickets_but_not_their_claims),
    };

    for (uint8_t i = 0; i < KEYS; i++)
        mk_key_from_seed(&keys[i], (const uint8_t[32]){'k', i});
    return cmocka_run_group_tests(tests, NULL, NULL);
}
