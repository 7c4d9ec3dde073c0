/* wallet.c - which tickets are shown to whom (mosaik/wallet.h). */
#include <mosaik/issuance.h>
#include <mosaik/wallet.h>

bool mk_ticket_claims(struct mk_claims *ret, struct mk_bytes ticket)
{
    struct mk_arena arena = {0};
    struct mk_signed_ticket body;
    struct mk_ticket t;
    bool is_issuers = mk_decode(&t, &mk_ticket_type, ticket, &arena, NULL) == 0 &&
                      mk_decode(&body, &mk_signed_ticket_type, t.data, &arena, NULL) == 0 &&
                      mk_claims_parse(ret, body.claims, NULL) == 0;

    mk_arena_done(&arena);
    return is_issuers;
}

/** Zero: it is no issuer's ticket, and is shown to all. */
static struct mk_id wallet_audience(struct mk_bytes ticket)
{
    struct mk_claims claims;

    return mk_ticket_claims(&claims, ticket) ? claims.aud : MK_ZERO_ID;
}

static bool wallet_is_for(struct mk_id stated, const struct mk_id *audience)
{
    return mk_id_is_zero(&stated) || mk_id_eq(&stated, audience);
}

size_t mk_tickets_choose(struct mk_bytes ret[MK_TICKETS_MAX], const struct mk_bytes *held, size_t n,
                         const struct mk_id *audience)
{
    size_t chosen = 0;

    for (size_t i = 0; i < n && chosen < MK_TICKETS_MAX; i++) {
        if (n <= MK_TICKETS_MAX || wallet_is_for(wallet_audience(held[i]), audience))
            ret[chosen++] = held[i];
    }
    return chosen;
}

int mk_tickets_fit(const struct mk_bytes *held, size_t n, struct mk_fault *reterr)
{
    struct mk_id audiences[MK_WALLET_MAX];

    if (n > MK_WALLET_MAX)
        return mk_fault(reterr, MK_ELIMIT, "at most %u tickets are held", MK_WALLET_MAX);
    for (size_t i = 0; i < n; i++)
        audiences[i] = wallet_audience(held[i]);
    for (size_t i = 0; i < n; i++) {
        size_t alike = 0;

        for (size_t k = 0; k < n; k++)
            alike += wallet_is_for(audiences[k], &audiences[i]);
        if (alike > MK_TICKETS_MAX)
            return mk_fault(reterr, MK_ELIMIT, "at most %u tickets are shown to one component",
                            MK_TICKETS_MAX);
    }
    return 0;
}
