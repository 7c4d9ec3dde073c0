/* gate_bed.c - see gate_bed.h. */
#include "gate_bed.h"

static void key_of(struct mk_key *k, uint8_t n)
{
    uint8_t seed[32] = {n, 0x5a};

    mk_key_from_seed(k, seed);
}

static void sort_signers(struct mk_key k[3])
{
    for (int i = 0; i < 3; i++) {
        for (int j = i + 1; j < 3; j++) {
            if (mk_peer_cmp(&k[j].peer, &k[i].peer) < 0) {
                struct mk_key t = k[i];

                k[i] = k[j];
                k[j] = t;
            }
        }
    }
}

int setup(void **state)
{
    struct scene *s = mk_alloc(sizeof *s);

    for (uint8_t i = 0; i < 3; i++)
        key_of(&s->signers[i], (uint8_t)(i + 1));
    sort_signers(s->signers);
    for (int i = 0; i < 3; i++)
        s->peers[i] = s->signers[i].peer;
    key_of(&s->stranger, 40);
    key_of(&s->bearer_key, 41);
    key_of(&s->jwt_key, 42);
    s->root = mk_id_of_text(MK_STR("root"));
    s->other_root = mk_id_of_text(MK_STR("other root"));
    s->component = mk_id_of_text(MK_STR("component"));
    s->roster = (struct mk_roster){
        .deployment = mk_id_of_text(MK_STR("issuer")), .epoch = 1, .peers = {s->peers, 3}};
    s->book = mk_issuer_book_new();
    assert_int_equal(mk_issuer_book_add(s->book, &s->root, &s->roster, NULL), 0);
    s->acl.clauses.v = s->clauses;
    s->gate = (struct mk_gate){.acl = &s->acl,
                               .stable_id = s->component,
                               .own_issuer = s->root,
                               .issuers = mk_issuer_book_issuers(s->book)};
    *state = s;
    return 0;
}

int teardown(void **state)
{
    struct scene *s = *state;

    for (size_t i = 0; i < s->n_tickets; i++)
        mk_buf_done(&s->tickets[i]);
    mk_issuer_book_free(s->book);
    mk_free(s);
    return 0;
}

void clause(struct scene *s, struct mk_acl_clause c)
{
    s->clauses[s->acl.clauses.n++] = c;
}

void show(struct scene *s, struct mk_bytes ticket)
{
    assert_true(s->n_tickets <= MK_TICKETS_MAX);
    mk_buf_put(&s->tickets[s->n_tickets], ticket.p, ticket.n);
    s->shown[s->n_tickets] = mk_buf_bytes(&s->tickets[s->n_tickets]);
    s->n_tickets++;
}

struct mk_claims claims_for(const struct scene *s)
{
    return (struct mk_claims){.iss = s->root,
                              .sub = s->bearer_key.peer,
                              .aud = s->component,
                              .read = true,
                              .write = true,
                              .iat = NOW_S - HOUR,
                              .nbf = NOW_S - HOUR,
                              .exp = NOW_S + HOUR,
                              .jti = {1, 2, 3}};
}

static void forge_encode(struct mk_buf *out, const struct forge *f, const struct mk_id *class,
                         struct mk_bytes claims, struct mk_peer_signature *shares, unsigned n)
{
    struct mk_signed_ticket body = {
        .claims = claims, .epoch = f->epoch ? f->epoch : 1, .signatures = {shares, n}};
    struct mk_ticket t = {.class = *class};
    struct mk_buf data = {0};

    mk_encode(&data, &mk_signed_ticket_type, &body);
    t.data = mk_buf_bytes(&data);
    mk_encode(out, &mk_ticket_type, &t);
    mk_buf_done(&data);
}

void issue(struct scene *s, const struct mk_claims *c, struct forge f)
{
    const struct mk_id *class = f.class ? f.class : &s->root;
    uint64_t epoch = f.signed_epoch ? f.signed_epoch : f.epoch ? f.epoch : 1;
    unsigned n = f.n_shares ? f.n_shares : 2;
    struct mk_peer_signature shares[3], swap;
    struct mk_buf claims = {0}, out = {0};

    if (f.claims != NULL)
        mk_buf_put_str(&claims, f.claims);
    else
        mk_claims_format(c, &claims);
    for (unsigned i = 0; i < n; i++) {
        const struct mk_key *k = i == 1 && f.with ? f.with : &s->signers[i];

        shares[i].peer = k->peer;
        mk_ticket_sign(k, f.signed_root ? f.signed_root : class, epoch, mk_buf_bytes(&claims),
                       &shares[i].signature);
    }
    if (n > 1 && mk_peer_cmp(&shares[0].peer, &shares[1].peer) > 0) {
        swap = shares[0];
        shares[0] = shares[1];
        shares[1] = swap;
    }
    if (f.flip)
        shares[0].signature.b[5] ^= 1;
    if (f.reversed) {
        swap = shares[0];
        shares[0] = shares[1];
        shares[1] = swap;
    }
    forge_encode(&out, &f, class, mk_buf_bytes(&claims), shares, n);
    show(s, mk_buf_bytes(&out));
    mk_buf_done(&claims);
    mk_buf_done(&out);
}

void judge_at(struct scene *s, enum mk_scope scope, uint64_t now_ms)
{
    const struct mk_bearer bearer = {s->bearer_key.peer, s->shown, s->n_tickets};

    memset(&s->verdict, 0xee, sizeof s->verdict);
    mk_gate_judge(&s->gate, &s->verdict, &bearer, scope, now_ms);
}

void admitted(struct scene *s, enum mk_scope scope, uint64_t expires_ms)
{
    judge_at(s, scope, NOW_MS);
    if (!s->verdict.admitted)
        fail_msg("refused: %s", s->verdict.reason);
    assert_int_equal(s->verdict.expires_ms, expires_ms);
}

void refused_now(struct scene *s, unsigned clause_no, const char *name, const char *why)
{
    char begin[64];

    assert_false(s->verdict.admitted);
    assert_int_equal(s->verdict.clause, clause_no);
    snprintf(begin, sizeof begin, "clause %u %s: ", clause_no, name);
    if (strncmp(s->verdict.reason, begin, strlen(begin)) != 0 ||
        strstr(s->verdict.reason, why) == NULL)
        fail_msg("expected \"%s...%s\", got \"%s\"", begin, why, s->verdict.reason);
}

void refused(struct scene *s, unsigned clause_no, const char *name, const char *why)
{
    judge_at(s, MK_SCOPE_WRITE, NOW_MS);
    refused_now(s, clause_no, name, why);
}

struct mk_acl_clause own_issuer(void)
{
    return (struct mk_acl_clause){.tag = mk_acl_clause_RecogniseOwnIssuer};
}
