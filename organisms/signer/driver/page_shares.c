/* page_shares.c - a holder's shares of a page: sealing them for the log, and opening them again.
 *
 * The key to them needs both the holder's share of the file's key and its node's key. The share
 * alone would not do: whoever has an imported key whole needs one share less to compute the others.
 */
#include "signer/driver/driver.h"

#define SHARES_LABEL "signer.table"

struct mk_id signer_page_secret(const struct signer_driver *d, const struct mk_scalar *share,
                                const char *tag, const struct mk_id *of)
{
    struct mk_id node, secret;

    mk_host_secret(d->host, SHARES_LABEL, 0, node.b);
    secret =
        mk_tagged(tag, THRESHOLD_PARTS(MK_ID_BYTES(&node), MK_ID_BYTES(share), MK_ID_BYTES(of)));
    mk_wipe(&node, sizeof node);
    return secret;
}

/* The commitments determine the shares, so this key seals one text only. */
static struct mk_id shares_key(const struct signer_driver *d, const struct mk_scalar *share,
                               const struct signer_page_row *page)
{
    struct mk_id digest = mk_hash(page->commitments);

    return signer_page_secret(d, share, "signer-page-key", &digest);
}

void signer_page_seal(const struct signer_driver *d, struct mk_buf *out,
                      const struct mk_scalar *share, const struct signer_page_row *page,
                      const struct mk_scalar *shares)
{
    struct mk_id key = shares_key(d, share, page);

    mk_seal(out, key.b, MK_BYTES(NULL, 0), MK_BYTES(shares, page->count * sizeof *shares));
    mk_wipe(&key, sizeof key);
}

bool signer_page_unseal(const struct signer_driver *d, struct mk_scalar *ret,
                        const struct signer_page_row *page)
{
    size_t length = SIGNER_SEALED_LEN(page->count);
    struct mk_buf plain = {0};
    struct mk_id key;
    int rv;

    if (d->holder == 0 || page->count > SIGNER_PAGE_KEYS || page->kept.n < d->holder * length)
        return false;
    key = shares_key(d, &d->share, page);
    rv = mk_unseal(&plain, key.b, MK_BYTES(NULL, 0),
                   MK_BYTES(page->kept.p + (d->holder - 1) * length, length));
    for (size_t i = 0; rv == 0 && i < page->count; i++)
        ret[i] = ((const struct mk_scalar *)plain.p)[i];
    mk_wipe(&key, sizeof key);
    mk_buf_wipe(&plain);
    return rv == 0;
}

int signer_page_word(const struct signer_driver *d, struct signer_word *ret,
                     const struct signer_page_turn *turn, struct mk_arena *a)
{
    const struct signer_paging *p = turn->paging;
    const struct signer_attempt *attempt = turn->attempt;
    struct mk_scalar shares[SIGNER_PAGE_KEYS];
    struct mk_id *secrets;
    int rv = MK_EREFUSED;

    if (p->count > SIGNER_PAGE_KEYS)
        return MK_EMALFORMED;
    if (attempt->complainer == 0) {
        *ret =
            (struct signer_word){signer_word_PageDeal, .u.page_deal = {attempt->number, p->page}};
        if (turn->origin == NULL ||
            (turn->origin->count == p->count && signer_page_unseal(d, shares, turn->origin)))
            rv = signer_page_deal(&ret->u.page_deal.deals, turn->ceremony, p, turn->dealer,
                                  turn->page_seed, turn->origin != NULL ? shares : NULL, a);
        mk_wipe(shares, sizeof shares);
        return rv;
    }
    secrets = mk_arena_take(a, (p->count + 1u) * sizeof *secrets);
    for (size_t i = 0; i < p->count; i++) {
        struct threshold_ceremony c = signer_page_ceremony(turn->ceremony, p->page, i);

        secrets[i] = threshold_deal_ephemeral(&c, turn->page_seed, attempt->complainer);
    }
    secrets[p->count] = threshold_deal_ephemeral(turn->ceremony, turn->seed, attempt->complainer);
    *ret = (struct signer_word){
        signer_word_PageOpen,
        .u.page_open = {attempt->number, attempt->complainer, {secrets, p->count + 1u}}};
    return 0;
}
