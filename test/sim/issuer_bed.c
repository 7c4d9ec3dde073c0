/* issuer_bed.c - see issuer_bed.h. */
#include "issuer_bed.h"

void issuer_open(struct issuer *o, bool readers_too)
{
    memset(o, 0, sizeof *o);
    for (uint8_t i = 0; i < 3; i++) {
        uint8_t seed[32] = {i, 0x3c};
        struct mk_key k;
        int at = i;

        mk_key_from_seed(&k, seed);
        for (; at > 0 && mk_peer_cmp(&k.peer, &o->signers[at - 1].peer) < 0; at--)
            o->signers[at] = o->signers[at - 1];
        o->signers[at] = k;
    }
    for (int i = 0; i < 3; i++)
        o->peers[i] = o->signers[i].peer;
    o->root = mk_id_of_text(MK_STR("a simulated issuer"));
    o->roster = (struct mk_roster){
        .deployment = mk_id_of_text(MK_STR("its deployment")), .epoch = 1, .peers = {o->peers, 3}};
    o->book = mk_issuer_book_new();
    assert_int_equal(mk_issuer_book_add(o->book, &o->root, &o->roster, NULL), 0);
    o->clauses[0].tag = mk_acl_clause_RecogniseOwnIssuer;
    o->clauses[1].tag = mk_acl_clause_GateReaders;
    o->acl.clauses.v = o->clauses;
    o->acl.clauses.n = readers_too ? 2 : 1;
    for (unsigned i = 0; i < CLUSTER_MEMBERS_MAX; i++)
        o->exp_s[i] = WALL_START_S + DAY_S;
}

void issuer_close(struct issuer *o)
{
    mk_buf_done(&o->ticket);
    mk_issuer_book_free(o->book);
}

struct mk_bytes issuer_ticket(struct issuer *o, const struct mk_peer *to, const struct mk_id *aud,
                              uint64_t exp_s)
{
    struct mk_claims claims = {.iss = o->root,
                               .sub = *to,
                               .aud = *aud,
                               .read = true,
                               .write = true,
                               .iat = WALL_START_S,
                               .nbf = WALL_START_S + o->nbf_s,
                               .exp = exp_s};
    struct mk_peer_signature shares[2];
    struct mk_buf text = {0};

    mk_claims_format(&claims, &text);
    for (int i = 0; i < 2; i++) {
        shares[i].peer = o->signers[i].peer;
        mk_ticket_sign(&o->signers[i], &o->root, 1, mk_buf_bytes(&text), &shares[i].signature);
    }
    mk_buf_clear(&o->ticket);
    assert_int_equal(mk_ticket_build(&o->ticket, &o->root, 1, mk_buf_bytes(&text), shares, 2, NULL),
                     0);
    mk_buf_done(&text);
    return mk_buf_bytes(&o->ticket);
}

static size_t member_tickets(void *arg, struct cluster *c, unsigned member, struct mk_bytes *ret)
{
    struct issuer *o = arg;

    if (o->exp_s[member] == 0)
        return 0;
    ret[0] = issuer_ticket(o, &c->peers[member], &c->stable_id, o->exp_s[member]);
    return 1;
}

struct cluster *issuer_committee(struct issuer *o, uint64_t seed)
{
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = seed,
        .n = o->trust != MK_TRUST_ALL ? 4 : 3,
        .trust = o->trust,
        .old = o->withholding != 0 ? ~0u : 0,
        .acl = &o->acl,
        .own_issuer = o->root,
        .issuers = mk_issuer_book_issuers(o->book),
        .tickets = member_tickets,
        .tickets_arg = o,
    });

    for (unsigned i = 0; i < c->n; i++)
        if ((o->withholding >> i & 1) != 0)
            cluster_group(c, i)->stating.claim_ns = UINT64_MAX;
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "a", "1", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    return c;
}
