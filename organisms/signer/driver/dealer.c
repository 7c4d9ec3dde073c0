/* dealer.c - a member's words in a ceremony. Each rests on secrets that are on the disk before it
 * leaves, and follows from them and the log, so a restart at any point changes nothing. */
#include "signer/driver/driver.h"

#include <string.h>

/* The secrets of an attempt; NULL until they are durable. */
static const struct threshold_work *dealer_work(struct signer_driver *d, uint32_t attempt)
{
    struct threshold_opt_work *work = &d->vault.shares.file.work;

    if (!signer_vault_durable(&d->vault))
        return NULL;
    if (work->some && work->v.attempt == attempt)
        return &work->v;
    mk_entropy(mk_host_loop(d->host), &work->v, sizeof work->v);
    work->v.attempt = attempt;
    work->some = d->vault.dirty = true;
    signer_wake(d);
    return NULL;
}

static struct mk_b32 dealer_kex(const struct threshold_work *work)
{
    struct mk_b32 kex;

    mk_x25519(kex.b, work->kex.b, NULL);
    return kex;
}

static void dealer_deal(struct signer_driver *d, const struct threshold_ceremony *c,
                        const struct threshold_work *work, unsigned dealer)
{
    struct signer_word w = {signer_word_Deal, .u.deal.attempt = work->attempt};
    struct mk_arena arena = {0};

    if (threshold_deal_make(c, &w.u.deal.deal, dealer, work->seed.b,
                            c->kind == THRESHOLD_RESHARE ? &d->share : NULL, &arena) == 0)
        signer_say(d, w);
    mk_arena_done(&arena);
}

/* This holder's share of key i of the present page, or of the file's key. False: it has complained.
 */
static bool dealer_take(struct signer_driver *d, struct mk_scalar *ret,
                        const struct threshold_ceremony *c, const struct threshold_work *work,
                        unsigned holder, const size_t *i)
{
    const struct signer_paging *p = &d->m->paging;
    struct threshold_ceremony of_key = i != NULL ? signer_page_ceremony(c, p->page, *i) : *c;
    struct threshold_deal deals[THRESHOLD_SLOTS];
    unsigned wrong;

    if (i != NULL)
        signer_pages_deals(d->m, deals, *i);
    else
        signer_ceremony_deals(d->m, deals);
    wrong = threshold_share_take(
        &of_key, ret, deals, i != NULL ? p->dealt : d->m->state.attempt.dealt, holder, work->kex.b);
    if (wrong != 0)
        signer_say(d, (struct signer_word){signer_word_Complain,
                                           .u.complain = {work->attempt, (uint16_t)wrong}});
    return wrong == 0;
}

static void dealer_keep_page(struct signer_driver *d, const struct threshold_ceremony *c,
                             const struct threshold_work *work, unsigned holder)
{
    const struct signer_page_row *page = signer_page_of(d->m, SIGNER_PAGE_DRAFT, d->m->paging.page);
    struct mk_scalar share = d->share, shares[SIGNER_PAGE_KEYS];
    bool taken = signer_ceremony_adds(d->m) ? d->holder == holder
                                            : dealer_take(d, &share, c, work, holder, NULL);
    struct mk_buf sealed = {0};

    for (size_t i = 0; taken && i < page->count; i++)
        taken = dealer_take(d, &shares[i], c, work, holder, &i);
    if (taken) {
        signer_page_seal(d, &sealed, &share, page, shares);
        signer_say(d, (struct signer_word){signer_word_PageKeep,
                                           .u.page_keep = {work->attempt, page->number,
                                                           mk_hash(page->commitments),
                                                           mk_buf_bytes(&sealed)}});
    }
    mk_wipe(&share, sizeof share);
    mk_wipe(shares, sizeof shares);
    mk_buf_done(&sealed);
}

static void dealer_answer(struct signer_driver *d, const struct threshold_ceremony *c,
                          const struct threshold_work *work, unsigned holder)
{
    const struct signer_record *draft = signer_record_of(d->m, SIGNER_DRAFT);
    struct mk_scalar share;

    if (!dealer_take(d, &share, c, work, holder, NULL))
        return;
    signer_vault_keep(d, draft->epoch, holder, &share);
    mk_wipe(&share, sizeof share);
    if (signer_vault_durable(&d->vault)) {
        struct signer_good good = {work->attempt,
                                   signer_host_sign(d, SIGNER_TAG_KEY, &signer_record_type, draft)};

        signer_say(d, (struct signer_word){signer_word_Good, .u.good = good});
    }
}

/* False also where the secret of its Join was lost: a complaint would then be its own fault. */
static bool dealer_ceremony(struct signer_driver *d, struct threshold_ceremony *ret,
                            const struct threshold_work *work, unsigned holder)
{
    struct mk_arena arena = {0};
    struct signer_view view = signer_view_of(d->m, &arena);
    bool joined = signer_view_ceremony(ret, &view, d->key, mk_host_roster(d->host)->peers);
    struct mk_b32 own = dealer_kex(work);

    mk_arena_done(&arena);
    return joined && memcmp(&ret->kex[holder], &own, sizeof own) == 0;
}

static void dealer_continue_page(struct signer_driver *d, const struct threshold_work *work,
                                 unsigned holder, unsigned dealer)
{
    const struct signer_attempt *a = &d->m->state.attempt;
    const struct signer_paging *p = &d->m->paging;
    bool keeps = a->complainer == 0 && p->drafted;
    struct threshold_ceremony c;
    struct signer_page_turn turn = {
        &c,           a,           p, signer_page_of(d->m, SIGNER_PAGE_CURRENT, p->page), dealer,
        work->seed.b, work->seed.b};
    struct mk_arena arena = {0};
    struct signer_word w;

    if (a->complainer != 0 ? a->accused != dealer
        : keeps            ? threshold_has(p->kept, holder)
                           : dealer == 0 || threshold_has(p->dealt, dealer))
        return;
    if (!dealer_ceremony(d, &c, work, holder))
        return;
    if (keeps)
        dealer_keep_page(d, &c, work, holder);
    else if (signer_page_word(d, &w, &turn, &arena) == 0)
        signer_say(d, w);
    mk_arena_done(&arena);
}

static void dealer_continue(struct signer_driver *d, const struct threshold_work *work,
                            unsigned holder)
{
    const struct signer_attempt *a = &d->m->state.attempt;
    unsigned dealer = a->kind == THRESHOLD_CREATE    ? holder
                      : a->kind == THRESHOLD_RESHARE ? d->holder
                                                     : 0;
    struct threshold_ceremony c;

    if (d->m->paging.page != 0) {
        dealer_continue_page(d, work, holder, dealer);
    } else if (signer_record_of(d->m, SIGNER_DRAFT) == NULL) {
        if (dealer != 0 && !threshold_has(a->dealt, dealer) && dealer_ceremony(d, &c, work, holder))
            dealer_deal(d, &c, work, dealer);
    } else if (a->complainer == 0) {
        if (!threshold_has(a->good, holder) && dealer_ceremony(d, &c, work, holder))
            dealer_answer(d, &c, work, holder);
    } else if (a->accused == dealer && dealer_ceremony(d, &c, work, holder)) {
        struct signer_open shown = {a->number, a->complainer,
                                    threshold_deal_ephemeral(&c, work->seed.b, a->complainer)};

        signer_say(d, (struct signer_word){signer_word_Open, .u.open = shown});
    }
}

void signer_dealer_speak(struct signer_driver *d)
{
    struct mk_peers roster = mk_host_roster(d->host)->peers;
    unsigned holder = threshold_number(roster, mk_host_peer(d->host));
    const struct signer_attempt *a = &d->m->state.attempt;
    const struct threshold_work *work;
    enum threshold_kind kind;

    if (!a->running && !signer_ceremony_due(d->m, &kind, roster))
        return;
    work = dealer_work(d, a->number + !a->running);
    if (work == NULL)
        return;
    if (!a->running || !threshold_has(a->joined, holder))
        signer_say(
            d, (struct signer_word){signer_word_Join, .u.join = {work->attempt, dealer_kex(work)}});
    else if (a->joined == THRESHOLD_ALL(roster.n))
        dealer_continue(d, work, holder);
}
