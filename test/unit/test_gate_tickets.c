/* test_gate_tickets.c - which tickets are admitted, refused or revoked, and why. */
#include "gate_bed.h"

static struct mk_acl_clause issuer(const struct mk_id *root)
{
    struct mk_acl_clause c = {.tag = mk_acl_clause_RecogniseIssuer};

    c.u.recognise_issuer.root = *root;
    return c;
}

static void test_ticket_admits(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    clause(s, issuer(&s->root));
    issue(s, &c, (struct forge){0});
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
    admitted(s, MK_SCOPE_COMMITTEE, (NOW_S + HOUR) * 1000);
}

static void test_longest_ticket_counts(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    issue(s, &c, (struct forge){0});
    c.exp += 5 * HOUR;
    issue(s, &c, (struct forge){0});
    c.exp -= 2 * HOUR;
    issue(s, &c, (struct forge){.n_shares = 3});
    admitted(s, MK_SCOPE_WRITE, (NOW_S + 6 * HOUR) * 1000);
}

static void test_one_good_ticket_among_bad(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    show(s, MK_BYTES("junk", 4));
    issue(s, &c, (struct forge){.flip = true});
    issue(s, &c, (struct forge){0});
    issue(s, &c, (struct forge){.class = &s->other_root});
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
}

static void test_build_and_check(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s), back;
    struct mk_buf claims = {0}, ticket = {0};
    struct mk_peer_signature shares[3];

    mk_claims_format(&c, &claims);
    for (int i = 0; i < 3; i++) { /* given in any order */
        shares[2 - i].peer = s->peers[i];
        mk_ticket_sign(&s->signers[i], &s->root, 1, mk_buf_bytes(&claims),
                       &shares[2 - i].signature);
    }
    assert_int_equal(mk_ticket_build(&ticket, &s->root, 1, mk_buf_bytes(&claims), shares, 3, NULL),
                     0);
    assert_int_equal(mk_ticket_check(&back, mk_buf_bytes(&ticket), s->gate.issuers, &s->root,
                                     &s->component, &s->bearer_key.peer, MK_SCOPE_WRITE, NOW_MS,
                                     NULL),
                     0);
    assert_memory_equal(back.jti, c.jti, 16);
    shares[1] = shares[0];
    assert_int_equal(mk_ticket_build(&ticket, &s->root, 1, mk_buf_bytes(&claims), shares, 2, NULL),
                     MK_EINVALID);
    assert_int_equal(mk_ticket_build(&ticket, &s->root, 1, mk_buf_bytes(&claims), shares, 0, NULL),
                     MK_EINVALID);
    mk_buf_done(&claims);
    mk_buf_done(&ticket);
}

static void refused_ticket(void **state, struct mk_claims c, struct forge f, const char *why)
{
    struct scene *s = *state;

    if (s->acl.clauses.n == 0)
        clause(s, own_issuer());
    for (size_t i = 0; i < s->n_tickets; i++)
        mk_buf_done(&s->tickets[i]);
    s->n_tickets = 0;
    issue(s, &c, f);
    refused(s, 0, "RecogniseOwnIssuer", why);
}

static void test_refused_signatures(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    refused_ticket(state, c, (struct forge){.n_shares = 1}, "1 signatures are no majority");
    refused_ticket(state, c, (struct forge){.flip = true}, "does not verify");
    refused_ticket(state, c, (struct forge){.with = &s->stranger}, "not on the roster");
    refused_ticket(state, c, (struct forge){.with = &s->signers[0]}, "");
    refused_ticket(state, c, (struct forge){.reversed = true}, "");
    refused_ticket(state, c, (struct forge){.signed_root = &s->other_root}, "does not verify");
}

static void test_refused_epochs(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);
    struct mk_roster second = s->roster;

    refused_ticket(state, c, (struct forge){.epoch = 2}, "issuer unknown");
    second.epoch = 2;
    second.peers.n = 1;
    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &second, NULL), 0);
    refused_ticket(state, c, (struct forge){.epoch = 2, .signed_epoch = 1, .n_shares = 1},
                   "does not verify");
    refused_ticket(state, c, (struct forge){.epoch = 2}, "not on the roster");
}

static void test_refused_claims(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s), d = c;

    d.iss = s->other_root;
    refused_ticket(state, d, (struct forge){0}, "iss is");
    d = c;
    d.aud = s->root;
    refused_ticket(state, d, (struct forge){0}, "another component");
    d = c;
    d.sub = s->stranger.peer;
    refused_ticket(state, d, (struct forge){0}, "another peer");
    d = c;
    d.write = false;
    refused_ticket(state, d, (struct forge){0}, "does not include write");
    refused_ticket(state, c, (struct forge){.claims = "{}"}, "iss is missing");
}

static void test_refused_scope_of_a_reader(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, (struct mk_acl_clause){.tag = mk_acl_clause_GateReaders});
    clause(s, own_issuer());
    c.read = false;
    issue(s, &c, (struct forge){0});
    judge_at(s, MK_SCOPE_READ, NOW_MS);
    refused_now(s, 1, "RecogniseOwnIssuer", "does not include read");
    c.read = true;
    c.write = false;
    issue(s, &c, (struct forge){0});
    admitted(s, MK_SCOPE_READ, (NOW_S + HOUR) * 1000);
}

static bool may_read(struct scene *s, const char *surface)
{
    const struct mk_bearer bearer = {s->bearer_key.peer, s->shown, s->n_tickets, surface};

    mk_gate_judge(&s->gate, &s->verdict, &bearer, MK_SCOPE_READ, NOW_MS);
    return s->verdict.admitted;
}

static void test_a_scope_of_surfaces(void **state)
{
    static const char *const bad[] = {"read:",       "read read:a",
                                      "read:a read", "write read:a",
                                      "read:a ",     "read:a  write",
                                      "read:a\"",    "write write",
                                      " ",           ""};
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(mk_scope_parse(&c, mk_str_of(bad[i]), NULL), MK_EMALFORMED);
    clause(s, (struct mk_acl_clause){.tag = mk_acl_clause_GateReaders});
    clause(s, own_issuer());
    assert_int_equal(mk_scope_parse(&c, MK_STR("read:refunds read:EUR/USD"), NULL), 0);
    issue(s, &c, (struct forge){0});
    assert_true(may_read(s, "refunds") && may_read(s, "EUR/USD") && may_read(s, MK_SOME_SURFACE));
    assert_false(may_read(s, "refund") || may_read(s, NULL) || may_read(s, "attestations"));
    refused_now(s, 1, "RecogniseOwnIssuer", "only these surfaces: refunds EUR/USD");
    judge_at(s, MK_SCOPE_WRITE, NOW_MS);
    refused_now(s, 1, "RecogniseOwnIssuer", "does not include write");
}

static void test_refused_times(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    issue(s, &c, (struct forge){0});
    judge_at(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000 - 1);
    assert_true(s->verdict.admitted);
    judge_at(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000); /* at expires_ms itself: no skew */
    refused_now(s, 0, "RecogniseOwnIssuer", "ticket expired at 2027-01-15T09:00:00Z");
    assert_true(s->verdict.again_ms == UINT64_MAX); /* time will not heal it */
    judge_at(s, MK_SCOPE_WRITE, (NOW_S - HOUR) * 1000 - 30000);
    assert_true(s->verdict.admitted);
    judge_at(s, MK_SCOPE_WRITE, (NOW_S - HOUR) * 1000 - 30001);
    refused_now(s, 0, "RecogniseOwnIssuer", "not valid before 2027-01-15T07:00:00Z");
    assert_int_equal(s->verdict.again_ms, (NOW_S - HOUR) * 1000 - 30000);
}

static void test_refused_foreign_class(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    issue(s, &c, (struct forge){.class = &s->other_root});
    refused(s, 0, "RecogniseOwnIssuer", "but this ACL names issuer");
    issue(s, &c, (struct forge){.flip = true}); /* the right class: its reason is told */
    refused(s, 0, "RecogniseOwnIssuer", "does not verify");
    s->gate.own_issuer = MK_ZERO_ID;
    refused(s, 0, "RecogniseOwnIssuer", "not started for a coalition");
}

static void test_refused_sizes(void **state)
{
    struct scene *s = *state;
    uint8_t *huge = mk_alloc(MK_TICKET_MAX + 1);

    clause(s, own_issuer());
    memcpy(huge, s->root.b, 32);
    show(s, MK_BYTES(huge, MK_TICKET_MAX + 1));
    refused(s, 0, "RecogniseOwnIssuer", "longer than");
    mk_free(huge);
    while (s->n_tickets <= MK_TICKETS_MAX)
        show(s, MK_BYTES("x", 1));
    refused(s, 0, "RecogniseOwnIssuer", "at most 8");
}

/* Every ticket that differs from a good one in any one byte is refused. */
static void test_every_changed_byte(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    issue(s, &c, (struct forge){0});
    for (size_t i = 0; i < s->tickets[0].n; i++) {
        s->tickets[0].p[i] ^= 0x04;
        judge_at(s, MK_SCOPE_WRITE, NOW_MS);
        assert_false(s->verdict.admitted);
        s->tickets[0].p[i] ^= 0x04;
    }
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
    for (size_t n = 0; n < s->tickets[0].n; n++) {
        s->shown[0].n = n;
        judge_at(s, MK_SCOPE_WRITE, NOW_MS);
        assert_false(s->verdict.admitted);
    }
}

/* Only the committee's members hold the list, so any other gate must not fall back on tickets. */
static void test_a_list_of_writers_that_is_not_held_admits_nobody(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, own_issuer());
    issue(s, &c, (struct forge){0});
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
    clause(s, (struct mk_acl_clause){mk_acl_clause_Listed,
                                     .u.listed.peers = {&s->bearer_key.peer, 1}});
    refused(s, 1, "Listed", "only the committee's members have the list");
}

static void test_recognise_issuer(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);

    clause(s, issuer(&s->other_root));
    c.iss = s->other_root;
    issue(s, &c, (struct forge){.class = &s->other_root});
    refused(s, 0, "RecogniseIssuer", "issuer unknown");
    assert_int_equal(mk_issuer_book_add(s->book, &s->other_root, &s->roster, NULL), 0);
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
    s->gate.issuers = NULL;
    refused(s, 0, "RecogniseIssuer", "issuer unknown");
}

static void test_recognise_any_issuer(void **state)
{
    struct scene *s = *state;
    struct mk_id roots[2] = {s->other_root, s->root};
    struct mk_acl_clause any = {.tag = mk_acl_clause_RecogniseAnyIssuer};
    struct mk_claims c = claims_for(s);

    any.u.recognise_any_issuer.roots.v = roots;
    any.u.recognise_any_issuer.roots.n = 2;
    clause(s, any);
    refused(s, 0, "RecogniseAnyIssuer", "no ticket");
    issue(s, &c, (struct forge){0});
    admitted(s, MK_SCOPE_WRITE, (NOW_S + HOUR) * 1000);
    s->clauses[0].u.recognise_any_issuer.roots.n = 1;
    refused(s, 0, "RecogniseAnyIssuer", "it is from issuer");
}

static int revoke(struct scene *s, uint64_t version, const struct mk_b16 *jti, size_t n,
                  unsigned n_shares, uint64_t now_ms)
{
    struct mk_ticket_revocations list = {
        .root = s->root, .epoch = 1, .version = version, .jti = {jti, n}};
    struct mk_peer_signature shares[3];
    struct mk_buf body = {0}, out = {0};
    int rv;

    mk_encode(&body, &mk_ticket_revocations_type, &list);
    for (unsigned i = 0; i < n_shares; i++) {
        shares[i].peer = s->peers[i];
        mk_revocations_sign(&s->signers[i], &s->root, 1, mk_buf_bytes(&body), &shares[i].signature);
    }
    assert_int_equal(mk_revocations_build(&out, mk_buf_bytes(&body), shares, n_shares, NULL), 0);
    rv = mk_issuer_book_revoke(s->book, mk_buf_bytes(&out), now_ms, NULL);
    mk_buf_done(&body);
    mk_buf_done(&out);
    return rv;
}

static void test_revocation(void **state)
{
    struct scene *s = *state;
    struct mk_claims c = claims_for(s);
    struct mk_b16 jti[2] = {{{1, 2, 3}}, {{9}}};
    uint64_t day = UINT64_C(86400000), exp_ms;

    c.exp = NOW_S + 72 * HOUR;
    exp_ms = c.exp * 1000;
    clause(s, own_issuer());
    issue(s, &c, (struct forge){0});
    assert_false(mk_issuer_book_is_fresh(s->book, &s->root, NOW_MS));
    assert_int_equal(revoke(s, NOW_MS, jti + 1, 1, 2, NOW_MS), 0); /* another ticket's */
    admitted(s, MK_SCOPE_WRITE, exp_ms);
    assert_int_equal(revoke(s, NOW_MS + 1, jti, 2, 1, NOW_MS), MK_ESIGNATURE); /* no majority */
    assert_int_equal(revoke(s, NOW_MS + 1, jti, 2, 2, NOW_MS), 0);
    refused(s, 0, "RecogniseOwnIssuer", "revoked");
    assert_true(mk_issuer_book_is_fresh(s->book, &s->root, NOW_MS + day));
    /* a day later the list is stale, and still in force */
    judge_at(s, MK_SCOPE_WRITE, NOW_MS + 1 + day);
    assert_false(s->verdict.admitted);
    assert_false(mk_issuer_book_is_fresh(s->book, &s->root, NOW_MS + 1 + day));
}

static void test_revocation_versions(void **state)
{
    struct scene *s = *state;
    struct mk_b16 jti[1] = {{{1, 2, 3}}};
    uint64_t day = UINT64_C(86400000);

    assert_int_equal(revoke(s, NOW_MS - day, jti, 1, 2, NOW_MS), 0);
    assert_int_equal(revoke(s, NOW_MS, jti, 1, 2, NOW_MS), 0);
    assert_int_equal(revoke(s, NOW_MS, jti, 1, 3, NOW_MS), MK_EEXISTS);
    assert_int_equal(revoke(s, NOW_MS - 1, jti, 0, 2, NOW_MS), MK_EEXISTS);
    assert_int_equal(revoke(s, NOW_MS, jti, 0, 2, NOW_MS), MK_ECONFLICT);
    assert_int_equal(revoke(s, NOW_MS + day, jti, 1, 2, NOW_MS), 0);
    s->root = s->other_root;
    assert_int_equal(revoke(s, NOW_MS + 5, jti, 1, 2, NOW_MS), MK_EREFUSED);
}

static void test_revocation_fits(void **state)
{
    struct scene *s = *state;
    struct mk_b16 *jti = mk_alloc(MK_REVOCATIONS_MAX * sizeof *jti);

    for (size_t i = 0; i < MK_REVOCATIONS_MAX; i++)
        jti[i] = (struct mk_b16){{(uint8_t)(i >> 8), (uint8_t)i}};
    assert_int_equal(revoke(s, NOW_MS, jti, 60000, 2, NOW_MS), 0);
    mk_free(jti);
}

static void test_book_of_rosters(void **state)
{
    struct scene *s = *state;
    struct mk_issuers *view = mk_issuer_book_issuers(s->book);
    struct mk_roster r = s->roster;

    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &r, NULL), 0); /* again */
    r.deployment.b[0] ^= 1; /* a clause that states the committee does not know it */
    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &r, NULL), 0);
    r.peers.n = 2;
    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &r, NULL), MK_ECONFLICT);
    r.peers.n = 0;
    assert_int_equal(mk_issuer_book_add(s->book, &s->other_root, &r, NULL), MK_EINVALID);
    r.peers.n = 3;
    for (r.epoch = 2; r.epoch <= MK_ISSUER_EPOCHS_MAX + 1; r.epoch++)
        assert_int_equal(mk_issuer_book_add(s->book, &s->root, &r, NULL), 0);
    assert_null(view->roster(view, &s->root, 1)); /* the oldest went */
    assert_non_null(view->roster(view, &s->root, 2));
    r.epoch = 1;
    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &r, NULL), MK_ELIMIT);
    for (uint8_t i = 0; i < 255; i++)
        assert_int_equal(mk_issuer_book_add(s->book, &(struct mk_id){{i, 1}}, &r, NULL), 0);
    assert_int_equal(mk_issuer_book_add(s->book, &s->other_root, &r, NULL), MK_ELIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(test_ticket_admits),
        SCENE(test_longest_ticket_counts),
        SCENE(test_one_good_ticket_among_bad),
        SCENE(test_build_and_check),
        SCENE(test_refused_signatures),
        SCENE(test_refused_epochs),
        SCENE(test_refused_claims),
        SCENE(test_refused_scope_of_a_reader),
        SCENE(test_a_scope_of_surfaces),
        SCENE(test_refused_times),
        SCENE(test_refused_foreign_class),
        SCENE(test_refused_sizes),
        SCENE(test_every_changed_byte),
        SCENE(test_a_list_of_writers_that_is_not_held_admits_nobody),
        SCENE(test_recognise_issuer),
        SCENE(test_recognise_any_issuer),
        SCENE(test_revocation),
        SCENE(test_revocation_versions),
        SCENE(test_revocation_fits),
        SCENE(test_book_of_rosters),
    };

    return cmocka_run_group_tests_name("gate_tickets", tests, NULL, NULL);
}
