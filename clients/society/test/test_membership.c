/* test_membership.c - which files a member takes from others, what mail may do to an
 * invitation, and how votes are shown. */
#include "unit.h"

#include "membership/ask.h"
#include "membership/charter.h"
#include "society/hosts.h"
#include "society/invitation.h"

#include <mosaik/text.h>

#include <string.h>

#define FOUNDER "1111111111111111111111111111111111111111111111111111111111111111"
#define OTHER "2222222222222222222222222222222222222222222222222222222222222222"

static const char coalition[] =
    "schema_version = 1\ninstance_name = 'team'\npeers = ['" FOUNDER "@a.example:1']\n"
    "[ticket_issuer]\nname = 't'\nacl = [{ require = 'peers', peers = ['" FOUNDER "'] }]\n"
    "committee = ['" FOUNDER "@a.example:2']\n"
    "[[organism]]\nrole = 'board'\nstable_id = '" OTHER "'\nconfig = 'board.organism.toml'\n";
static const char board[] = "schema_version = 1\nkind = 'organism'\nname = 'b'\n"
                            "committee = ['" FOUNDER "@a.example:3']\n"
                            "acl = [{ require = 'readers' }]\n[content]\ntype = 'board'\n";

static struct mk_str test_replace(struct mk_arena *a, const char *text, const char *from,
                                  const char *to)
{
    const char *at = strstr(text, from);

    return mk_str_of(
        at == NULL ? text
                   : mk_arena_printf(a, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from)));
}

/* NULL: the files are refused after this edit. */
static struct membership_charter *test_edited(const char *from, const char *to)
{
    struct mk_arena a = {0};
    const struct membership_file v[] = {
        {MK_STR("coalition.toml"), test_replace(&a, coalition, from, to)},
        {test_replace(&a, "board.organism.toml", from, to), test_replace(&a, board, from, to)},
        {MK_STR("mandate.toml"), MK_STR("folders = ['/']")}};
    struct membership_charter *c = NULL;

    /* NULL if it is refused. */
    (void)membership_charter_parse(&c, &(struct membership_files){v, MK_COUNT(v)}, NULL);
    mk_arena_done(&a);
    return c;
}

static void test_only_its_own_files_and_founder(void **state)
{
    struct membership_charter *c = test_edited("", "");

    (void)state;
    assert_non_null(c);
    assert_int_equal(c->files.n, 2);
    membership_charter_free(c);
    assert_null(test_edited("board.organism.toml", "mandate.toml"));
    assert_null(test_edited("board.organism.toml", "../board.organism.toml"));
    assert_null(test_edited(FOUNDER "@a.example:2", OTHER "@a.example:2"));
    assert_null(test_edited(FOUNDER "@a.example:3", OTHER "@a.example:3"));
    assert_null(test_edited("config =", "committee = ['" OTHER "@a.example:4']\nconfig ="));
}

static void test_later_files_change_addresses_and_raise_the_trust(void **state)
{
    static const struct {
        const char *from, *to;
        bool follows, precedes;
    } edits[] = {
        {"a.example:1", "b.example:1", true, true},
        {"name = 'b'\n", "name = 'b'\ntrust = 'majority'\ntrust_since = 4\n", true, false},
        {"acl = [{ require = 'readers' }]", "acl = []", false, false},
        {"'team'", "'other'", false, false},
    };
    struct membership_charter *c = test_edited("", "");

    (void)state;
    for (size_t i = 0; i < MK_COUNT(edits); i++) {
        struct membership_charter *next = test_edited(edits[i].from, edits[i].to);

        assert_non_null(next);
        assert_int_equal(membership_charter_follows(next, c), edits[i].follows);
        assert_int_equal(membership_charter_follows(c, next), edits[i].precedes);
        membership_charter_free(next);
    }
    membership_charter_free(c);
}

/* At each place: a wrapped and quoted line does no harm, and a changed letter is noticed. */
static void check_in_the_mail(struct society_form sent)
{
    const struct mk_id digest = society_invitation_digest(&sent);
    struct mk_buf text = {0};

    society_invitation_put(&text, &sent);
    for (size_t at = 0; at < text.n; at++) {
        struct mk_arena a = {0};
        const char *whole = mk_buf_text(&text);
        char *wrapped = mk_arena_printf(&a, "%.*s=\r\n> %s", (int)at, whole, whole + at);
        char *changed = mk_arena_printf(&a, "%s", whole);
        struct society_form x;
        struct mk_id got;

        assert_int_equal(society_invitation_read(&x, mk_str_bytes(mk_str_of(wrapped)), &a, NULL),
                         0);
        got = society_invitation_digest(&x);
        assert_true(mk_id_eq(&got, &digest));
        changed[at] = changed[at] == 'x' ? 'y' : 'x';
        if (strchr("-\n", whole[at]) == NULL)
            assert_int_equal(society_invitation_read(&x, MK_BYTES(changed, text.n), &a, NULL),
                             MK_EMALFORMED);
        mk_arena_done(&a);
    }
    mk_buf_done(&text);
}

static void test_invitation_in_the_mail(void **state)
{
    const struct society_contact host = {{{1}}, MK_STR("wss://a.example/team")};

    (void)state;
    check_in_the_mail((struct society_form){
        society_form_Long, .u.whole = {MK_STR("bob"), .expires_s = 7, .secret = {{1, 2, 3}},
                                       .mandate = MK_STR("[may]\n")}});
    check_in_the_mail((struct society_form){
        society_form_Line, .u.line = {{{1, 2, 3}}, .name = MK_STR("bob"), .contacts = {&host, 1}}});
}

static void check_tally(const struct membership_list *l, const char *expected)
{
    struct mk_buf text = {0};

    society_put_motions(&text, l, "team", NULL);
    if (strstr(mk_buf_text(&text), expected) == NULL)
        fail_msg("%s", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void test_votes_while_a_fourth_host_takes_its_seat(void **state)
{
    struct membership_record v[4];
    const struct membership_list list = {v, MK_COUNT(v)};
    struct membership_ballot ballot = {{{1}}, membership_motion_RemoveHost};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(v); i++)
        v[i] = (struct membership_record){.name = MK_STR("host"),
                                          .host = true,
                                          .peer = {true, {{(uint8_t)i}}},
                                          .approved = true,
                                          .seated = i < 3,
                                          .ended = membership_standing_Member};
    v[0].ballots = (struct membership_ballots){&ballot, 1};
    check_tally(&list, "has 1, needs 3 of 4 hosts)");
    ballot.motion = membership_motion_RemoveAdmin;
    check_tally(&list, "has 1, needs 2 of 3 hosts, or 3 of 4 after");
    v[3].approved = false;
    check_tally(&list, "has 1, needs 2 of 3 hosts)");
    v[3].approved = true;
    ballot.host = v[3].peer.v;
    check_tally(&list, "has 1, needs 3 of 4 hosts)");
}

static void test_only_members_are_shown_another_members_record(void **state)
{
    struct membership_record v[] = {
        {{{1}}, .founder = true, .uses = MEMBERSHIP_DETAILS_SINCE, .peer = {true, {{1}}}},
        {{{2}}, .verifier.some = true, .peer = {true, {{2}}}, .ended = membership_standing_Removed},
        {{{3}}, .verifier.some = true, .peer = {true, {{3}}}, .ended = membership_standing_Left},
        {{{4}}, .verifier.some = true, .mandate = MK_STR("[may]"), .until_s = 9}};
    const struct membership_record *member = &v[0], *removed = &v[1], *other = &v[2], *open = &v[3];
    const struct membership_record *outsiders[] = {removed, NULL};
    const struct membership_list list = {v, MK_COUNT(v)};
    struct mk_arena a = {0};

    (void)state;
    assert_ptr_equal(membership_show(&list, &other->id, member, 1, &a), other);
    assert_ptr_equal(membership_show(&list, &removed->id, removed, 1, &a), removed);
    for (size_t i = 0; i < MK_COUNT(outsiders); i++) {
        const struct membership_record *x = membership_show(&list, &other->id, outsiders[i], 1, &a);

        assert_true(!x->peer.some && x->ended == membership_standing_Member);
        assert_null(membership_show(&list, &member->id, outsiders[i], 1, &a));
        x = membership_show(&list, &open->id, outsiders[i], 1, &a);
        assert_true(mk_str_eq(x->mandate, open->mandate) && x->until_s == open->until_s);
    }
    v[0].uses = 0; /* a host of release 0.4.0 may be among them */
    assert_ptr_equal(membership_show(&list, &other->id, NULL, 1, &a), other);
    mk_arena_done(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_its_own_files_and_founder),
        cmocka_unit_test(test_later_files_change_addresses_and_raise_the_trust),
        cmocka_unit_test(test_invitation_in_the_mail),
        cmocka_unit_test(test_votes_while_a_fourth_host_takes_its_seat),
        cmocka_unit_test(test_only_members_are_shown_another_members_record),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
