/* test_society.c - whom a society's hosts admit, and which files a member believes. */
#include "signers.h"

#include "gateway/directory/gateway.h"
#include "gateway/directory/kept.h"
#include "gateway/tools/workspace.h"
#include "issuance/wire.h"
#include "sim_committee.h"
#include "society/internal.h"
#include "state/entry.h"
#include "tickets/book.h"
#include "tickets/quorum.h"
#include "twins.h"
#include "workspace/state.h"
#include "world.h"

#include <internal/archive.h>
#include <mosaik/loop.h>
#include <mosaik/values.h>
#include <sys/stat.h>
#include <unistd.h>

extern const struct coa_service workspace_service;

enum { FOUNDER, MEMBER, STRANGER };

/* A host that runs no component. All its ids are zero, and the founder signs tickets alone. */
static struct host {
    struct world *w;
    struct membership_record records[2];
    struct coa_organism_ref role;
    struct membership_charter charter;
    struct society_node s;
} h;

static void host_open(void)
{
    const struct mk_roster issuer = {.epoch = 1, .peers = {signers_peers, 1}};
    const struct mk_node_options options = {signers_keys, .listen = "n0:7000", .vouched = true};

    h = (struct host){world_new(1), .charter.coalition.config.organisms = {&h.role, 1},
                      .s = {.renewer.m.charter = &h.charter,
                            .view = {.list = {h.records, 2}, .by_quorum = true}}};
    for (unsigned i = FOUNDER; i <= MEMBER; i++)
        h.records[i] = (struct membership_record){.peer = {true, signers_peers[i]},
                                                  .ended = membership_standing_Member,
                                                  .founder = i == FOUNDER,
                                                  .admin = i == FOUNDER};
    h.s.o.key = signers_keys;
    h.s.o.loop = world_node(h.w, 0);
    mk_env_vouch(h.s.o.loop, signers_peers);
    assert_int_equal(mk_node_open(h.s.o.loop, &h.s.o.node, &options, NULL), 0);
    h.s.renewer.net = mk_node_network(h.s.o.node);
    assert_int_equal(mk_issuer_book_add(h.s.renewer.net->issuers, &MK_ZERO_ID, &issuer, NULL), 0);
}

static void host_close(void)
{
    mk_node_close(h.s.o.node);
    world_free(h.w);
}

static void host_revoke(struct mk_b16 entry)
{
    const struct mk_issuer_extend x = {.version = mk_wall_ms(h.s.o.loop), .added = {&entry, 1}};
    struct mk_peer_signature share = {signers_peers[FOUNDER]};
    struct mk_buf list = {0}, whole = {0};

    mk_issuer_next_list(&list, &(struct mk_ticket_revocations){0}, 1, &x);
    mk_revocations_sign(signers_keys, &MK_ZERO_ID, 1, mk_buf_bytes(&list), &share.signature);
    mk_revocations_build(&whole, mk_buf_bytes(&list), &share, 1, NULL);
    assert_int_equal(mk_network_revoke(h.s.renewer.net, mk_buf_bytes(&whole), NULL), 0);
    mk_buf_done(&list);
    mk_buf_done(&whole);
}

static enum mk_admission_answer host_admits(unsigned who)
{
    return society_gate_ask(&h.s.view.admitter, &(uint64_t){0}, &MK_ZERO_ID,
                            &(struct mk_bearer){signers_peers[who]}, MK_SCOPE_READ, NULL);
}

static int host_answers(struct mk_grant *ret, struct membership_query query)
{
    const struct membership_request r = {
        membership_request_Ask, .u.ask = {mk_encode_in(&signers_arena, &membership_ask_type,
                                                       &(struct membership_ask){2, query})}};

    *ret = (struct mk_grant){0};
    return society_registrar_decide(&h.s.registrar, ret, &signers_peers[MEMBER],
                                    mk_encode_in(&signers_arena, &membership_request_type, &r),
                                    &signers_arena, NULL);
}

static void test_a_ticket_does_not_overrule_the_member_list(void **state)
{
    (void)state;
    host_open();
    assert_int_equal(host_admits(MEMBER), MK_ADMISSION_GRANTED);
    h.records[MEMBER].until_s = 1;
    assert_int_equal(host_admits(MEMBER), MK_ADMISSION_DENIED);
    assert_int_equal(host_admits(STRANGER), MK_ADMISSION_BY_TICKET);
    h.records[FOUNDER].admin = false; /* its key can still sign tickets */
    assert_int_equal(host_admits(STRANGER), MK_ADMISSION_DENIED);
    host_close();
}

static void test_a_former_member_does_not_get_the_list(void **state)
{
    static const char refusal[] = "not a member";
    struct mk_grant g;

    (void)state;
    host_open();
    for (unsigned ended = 0; ended <= 1; ended++) {
        h.records[MEMBER].until_s = ended;
        assert_int_equal(host_answers(&g, (struct membership_query){membership_query_List}), 0);
        assert_int_equal(memmem(g.note.p, g.note.n, refusal, strlen(refusal)) != NULL, ended);
    }
    host_close();
}

static void test_a_revocation_overrules_the_member_list(void **state)
{
    const struct membership_query renew = {.u.basic = {{membership_request_Renew}}};
    struct mk_claims claims;
    struct mk_grant g;
    struct mk_b16 jti;

    (void)state;
    host_open();
    h.s.o.signer = mk_registrar_serve(h.s.renewer.net, &MK_ZERO_ID, NULL);
    h.s.view.by_quorum = false;
    assert_int_equal(host_answers(&g, renew), 0);
    assert_int_equal(
        mk_claims_parse(&claims,
                        mk_grant_claims(&g, 0, &MK_ZERO_ID, &signers_peers[MEMBER], &signers_arena),
                        NULL),
        0);
    host_revoke(mk_revocation_of_bearer(&signers_peers[MEMBER]));
    assert_int_equal(host_answers(&g, renew), MK_EFULL);

    world_run(h.w, 10);
    h.s.view.by_quorum = true;
    memcpy(jti.b, claims.jti, sizeof jti.b);
    host_revoke(jti);
    assert_int_equal(host_admits(MEMBER), MK_ADMISSION_BY_TICKET);
    mk_issuer_signer_close(h.s.o.signer);
    host_close();
}

static int import(struct twins *t, const struct mk_key *by, struct mk_fault *reterr)
{
    const int rv = twins_send(t, by, &workspace_command_type,
                              &(struct workspace_command){workspace_command_ImportMembers});

    return mk_fault(reterr, rv, "%.*s", (int)t->outcome.rule.n, t->outcome.rule.p);
}

static void test_neither_a_later_host_nor_a_removed_founder_imports_members(void **state)
{
    struct twins *t = twins_open_alone(&workspace_service, NULL);
    struct mk_logged entry = {mk_logged_Propose, .u.propose = {signers_next(&t->roster)}};
    struct mk_buf message = {0};
    struct mk_fault fault;

    (void)state;
    entry.u.propose.roster.peers = (struct mk_peers){&t->members[1].peer, 1};
    mk_trust_proposal_message(&message, &entry.u.propose.roster, MK_TRUST_ALL);
    entry.u.propose.signatures = signers_sign(t->members, 0x1, mk_buf_bytes(&message));
    mk_buf_done(&message);
    twins_apply(t, &entry);
    assert_refused(import(t, &t->members[0], &fault), fault, "only the founder's host");
    assert_refused(import(t, &t->members[1], &fault), fault, "only the founder's host");
    assert_true(twins_close(t));
}

static void test_a_former_host_does_not_count_as_a_files_holder(void **state)
{
    const struct workspace_pending p = {.holders = {signers_peers + 1, 3}};
    const struct mk_roster roster = signers_roster(3);

    (void)state;
    assert_int_equal(workspace_count_holders(&p, &roster), 2);
}

static void test_a_kept_answer_has_the_members_own_signature(void **state)
{
    char home[] = "guards-XXXXXX";
    struct door d = {.key = signers_keys[0], .home.path = mkdtemp(home)};
    const char *folder = mk_arena_printf(&signers_arena, "%s/state", home);
    const char *copies = mk_arena_printf(&signers_arena, "%s/" MK_COPIES_FOLDER, folder);

    (void)state;
    assert_int_equal(mk_loop_open(&d.loop, NULL, NULL), 0);
    assert_int_equal(mkdir(folder, 0700), 0);
    door_kept_write(&d, "answer", json_true());
    assert_ptr_equal(door_kept_read(&d, "answer"), json_true());
    d.key = signers_keys[1];
    assert_null(door_kept_read(&d, "answer"));
    assert_int_equal(unlink(mk_arena_printf(&signers_arena, "%s/answer", copies)), 0);
    assert_true(rmdir(copies) == 0 && rmdir(folder) == 0 && rmdir(home) == 0);
    mk_loop_free(d.loop);
}

static void ignore_change(void *arg)
{
    (void)arg;
}

static bool shows_archived(const struct door_surface *mail, const struct workspace_letter *letter)
{
    struct door_call call = {.door = mail->component->door};
    json_t *row = door_mail_archived_row(&call, mail,
                                         mk_encode_in(&call.arena, &workspace_letter_type, letter));
    const bool shown = row != NULL;

    json_decref(row);
    mk_arena_done(&call.arena);
    return shown;
}

static void test_archived_mail_has_its_authors_signature(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&workspace_service, .members = 1});
    struct door d = {.key = signers_keys[MEMBER], .home.component = &(struct door_component){0}};
    struct door_surface mail = {.component = &(struct door_component){.door = &d, .bond = c->bond}};
    struct workspace_letter letter = {signers_peers[FOUNDER], .act.body = MK_BYTES("yes", 3)};

    (void)state;
    mail.archive =
        mk_archive_open(c->bond, &workspace_surfaces[WORKSPACE_MAIL], ignore_change, NULL);
    world_run(w, 5000);
    assert_non_null(mk_archive_status(mail.archive)->newest);
    mk_sign_value(&workspace_letter_type, &letter, WORKSPACE_LETTER_TAG, &c->reference.deployment,
                  &signers_keys[FOUNDER]);
    assert_true(shows_archived(&mail, &letter));
    letter.act.body = MK_BYTES("no", 2);
    assert_false(shows_archived(&mail, &letter));
    mk_archive_close(mail.archive);
    world_free(w);
    sim_committee_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_ticket_does_not_overrule_the_member_list),
        cmocka_unit_test(test_a_former_member_does_not_get_the_list),
        cmocka_unit_test(test_a_revocation_overrules_the_member_list),
        cmocka_unit_test(test_neither_a_later_host_nor_a_removed_founder_imports_members),
        cmocka_unit_test(test_a_former_host_does_not_count_as_a_files_holder),
        cmocka_unit_test(test_a_kept_answer_has_the_members_own_signature),
        cmocka_unit_test(test_archived_mail_has_its_authors_signature),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
