/* ceremony.c - see ceremony.h. */
#include "lattice/ceremony.h"

#define GROUP (&mk_ristretto255)
#define DEALT_WRONGLY "is wrong; the others begin again without it, with the next attempt"

MK_STRUCT_DEFINE(lattice_deal, "Deal", LATTICE_DEAL_TABLE)

static int ceremony_begin(const struct lattice_ceremony *c, struct threshold_ceremony *ret,
                          const struct mk_key *member, struct mk_fault *reterr)
{
    char hex[MK_ID_HEX];

    if (member != NULL && threshold_number(c->committee, &member->peer) == 0)
        return mk_fault(reterr, MK_EINVALID, "the peer %s is not in the committee of %s",
                        mk_peer_hex(&member->peer, hex), c->organism);
    if (c->committee.n > THRESHOLD_HOLDERS_MAX || c->threshold > c->committee.n ||
        c->threshold <= c->committee.n / 2)
        return mk_fault(reterr, MK_EINVALID, "the threshold must be a majority of the %zu members",
                        c->committee.n);
    threshold_ceremony_init(ret, GROUP, &c->stable_id, c->attempt, THRESHOLD_CREATE, c->threshold,
                            c->committee);
    for (size_t i = 0; i < c->committee.n; i++) {
        if (mk_x25519_of_peer(ret->kex[i + 1].b, &c->committee.v[i]) != 0)
            return mk_fault(reterr, MK_EINVALID, "the member %s is no ed25519 key",
                            mk_peer_hex(&c->committee.v[i], hex));
    }
    return 0;
}

int lattice_deal_make(const struct lattice_ceremony *c, struct lattice_deal *ret,
                      const struct mk_key *member, const uint8_t seed[32], struct mk_arena *a,
                      struct mk_fault *reterr)
{
    const unsigned seat = threshold_number(c->committee, &member->peer);
    struct threshold_ceremony dealing;
    struct threshold_deal d;
    int rv = ceremony_begin(c, &dealing, member, reterr);

    if (rv == 0)
        rv = threshold_deal_make(&dealing, &d, seat, seed, NULL, a);
    if (rv != 0)
        return rv;
    *ret = (struct lattice_deal){dealing.context, (uint8_t)seat, d.commitments, d.proof, d.shares};
    lattice_record_sign((struct lattice_signer){member}, c->organism, &dealing.context,
                        &lattice_deal_type, ret);
    return 0;
}

static int ceremony_blame(const struct mk_peer *dealer, const char *what, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EREFUSED, "the deal of %s %s", MK_HEX(dealer), what);
}

/** Puts the deal at its seat. Returns NULL, or what is wrong with it. */
static const char *ceremony_take(const struct lattice_ceremony *c,
                                 const struct threshold_ceremony *dealing,
                                 struct threshold_deal *by_seat, const struct lattice_deal *d)
{
    if (!mk_id_eq(&d->ceremony, &dealing->context))
        return "is for another organism, committee, threshold or attempt; give the deal of every "
               "host, and check that all named the same hosts";
    if (lattice_record_verify(c->organism, &d->ceremony, &lattice_deal_type, d) != 0)
        return "does not have that peer's signature; get the file again";
    if (d->seat == 0 || d->seat != threshold_number(c->committee, &d->peer))
        return "names a seat that is not that peer's";
    if (by_seat[d->seat].commitments.n > 0)
        return "is given twice";
    by_seat[d->seat] = (struct threshold_deal){d->commitments, d->proof, d->shares};
    return threshold_deal_check(dealing, &by_seat[d->seat], d->seat, NULL) != NULL ? DEALT_WRONGLY
                                                                                   : NULL;
}

static int ceremony_key(const struct threshold_ceremony *dealing, struct lattice_key *ret,
                        const struct threshold_deal *by_seat, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    struct mk_b32 *points = mk_arena_take(a, (dealing->n + 1) * sizeof *points);
    struct mk_point commitments[THRESHOLD_SLOTS], p;
    struct mk_buf sums = {0};
    int rv;

    threshold_commitments(dealing, &sums, by_seat, THRESHOLD_ALL(dealing->n));
    rv = threshold_points(GROUP, commitments, dealing->k, mk_buf_bytes(&sums));
    mk_buf_done(&sums);
    if (rv != 0)
        return mk_fault(reterr, MK_EREFUSED, "the deals cancel each other; begin the next attempt");
    for (unsigned i = 0; i <= dealing->n; i++) {
        threshold_evaluate_points(GROUP, &p, commitments, dealing->k, i);
        mk_point_encode(GROUP, points[i].b, &p);
    }
    *ret = (struct lattice_key){(uint8_t)dealing->k, points[0], {points + 1, dealing->n}};
    return 0;
}

int lattice_deals_join(const struct lattice_ceremony *c, struct lattice_key *ret_key,
                       struct lattice_seat *ret_seat, const struct mk_key *member,
                       const struct lattice_deal *deals, size_t n, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const unsigned seat = member != NULL ? threshold_number(c->committee, &member->peer) : 0;
    struct threshold_deal by_seat[THRESHOLD_SLOTS] = {0};
    struct threshold_ceremony dealing;
    struct mk_scalar share;
    struct mk_b32 kex;
    unsigned cheat;
    int rv = ceremony_begin(c, &dealing, member, reterr);

    for (size_t i = 0; rv == 0 && i < n; i++) {
        const char *wrong = ceremony_take(c, &dealing, by_seat, &deals[i]);

        if (wrong != NULL)
            rv = ceremony_blame(&deals[i].peer, wrong, reterr);
    }
    for (size_t i = 0; rv == 0 && i < c->committee.n; i++) {
        if (by_seat[i + 1].commitments.n == 0)
            rv = ceremony_blame(&c->committee.v[i], "is missing", reterr);
    }
    if (rv != 0)
        return rv;
    if (member == NULL)
        return ceremony_key(&dealing, ret_key, by_seat, a, reterr);
    mk_x25519_of_key(kex.b, member);
    cheat = threshold_share_take(&dealing, &share, by_seat, THRESHOLD_ALL(dealing.n), seat, kex.b);
    rv = cheat != 0 ? ceremony_blame(&c->committee.v[cheat - 1], DEALT_WRONGLY, reterr)
                    : ceremony_key(&dealing, ret_key, by_seat, a, reterr);
    if (rv == 0) {
        ret_seat->number = seat;
        mk_scalar_encode(GROUP, ret_seat->secret, &share);
    }
    mk_wipe(&kex, sizeof kex);
    mk_wipe(&share, sizeof share);
    return rv;
}
