/* pages.c - how the table's keys get their shares, one page after the other, within a ceremony.
 *
 * Enough dealers deal a page, and every holder then puts its new shares of it into the log, sealed
 * under a key that needs its share of the file's key. So the table takes no file of its own, and
 * erasing that one share erases the others.
 *
 * A ceremony that adds keys has only pages, and each counts once it is kept. One that renews shares
 * deals the file's key, then all pages, and they count together when all holders have said Good. */
#include "signer/machine/machine.h"

#include <string.h>

#define PAGES_IDENTITY 0x40u /* in the first byte of an encoded point */

const struct signer_page_row *signer_page_of(const struct signer_machine *m,
                                             enum signer_page_role role, unsigned number)
{
    return coa_table_find(&m->pages, &(struct signer_page_row){role, (uint16_t)number});
}

static void pages_drop(struct signer_machine *m, uint16_t role)
{
    coa_table_remove_range(&m->pages, coa_table_range(&m->pages, &role, sizeof role));
}

static void pages_make_current(struct signer_machine *m, unsigned number)
{
    struct signer_page_row row = *signer_page_of(m, SIGNER_PAGE_DRAFT, number);

    row.role = SIGNER_PAGE_CURRENT;
    coa_table_put(&m->pages, &row);
}

void signer_pages_publish(struct signer_machine *m, uint16_t number)
{
    const struct signer_record *r = signer_record_of(m, SIGNER_CURRENT);
    const struct signer_page_row *row = signer_page_of(m, SIGNER_PAGE_CURRENT, number);

    if (r != NULL && signer_has_table(m))
        mk_apply_set(m->apply, SIGNER_VALIDATORS, &number,
                     &(struct signer_page){r->epoch, r->holders,
                                           row != NULL ? row->commitments : r->commitments});
}

struct mk_id signer_pages_digest(const struct signer_machine *m)
{
    struct mk_id digest = {{0}};

    for (unsigned number = 1; number <= m->paging.pages; number++)
        signer_page_digest(&digest, signer_page_of(m, SIGNER_PAGE_CURRENT, number)->commitments);
    return digest;
}

void signer_pages_deals(const struct signer_machine *m, struct threshold_deal *ret, size_t i)
{
    THRESHOLD_EACH (dealer, m->paging.dealt)
        ret[dealer] = signer_page_of(m, SIGNER_PAGE_DEALT, dealer)->deals.v[i];
}

/* --- from page to page ------------------------------------------------------------------------ */

bool signer_ceremony_adds(const struct signer_machine *m)
{
    return signer_record_of(m, SIGNER_CURRENT) != NULL &&
           (m->state.attempt.kind == THRESHOLD_CREATE || m->state.attempt.kind == THRESHOLD_IMPORT);
}

static void pages_turn(struct signer_machine *m, unsigned page, uint64_t count)
{
    struct signer_paging *p = &m->paging;

    *p = (struct signer_paging){p->pages, p->wanted, p->imported, (uint16_t)page, (uint8_t)count};
    pages_drop(m, SIGNER_PAGE_DEALT);
}

void signer_pages_next(struct signer_machine *m)
{
    const struct signer_paging *p = &m->paging;
    const struct signer_page_row *next = signer_page_of(m, SIGNER_PAGE_CURRENT, p->page + 1u);

    if (!signer_ceremony_adds(m))
        pages_turn(m, next != NULL ? next->number : 0, next != NULL ? next->count : 0);
    else if (p->wanted > 0)
        pages_turn(m, p->pages + 1u, mk_min(p->wanted, SIGNER_PAGE_KEYS));
    else
        signer_ceremony_end(m);
}

void signer_pages_abandon(struct signer_machine *m)
{
    if (signer_ceremony_adds(m) && m->paging.imported)
        m->paging.wanted = 0;
    pages_turn(m, 0, 0);
    pages_drop(m, SIGNER_PAGE_DRAFT);
}

void signer_pages_clear(struct signer_machine *m)
{
    coa_table_clear(&m->pages);
    coa_table_clear(&m->validators);
    m->paging = (struct signer_paging){0};
}

void signer_pages_install(struct signer_machine *m)
{
    if (m->paging.pages > 0 && signer_page_of(m, SIGNER_PAGE_DRAFT, m->paging.pages) == NULL)
        signer_pages_clear(m); /* they were to be carried in, and the key came another way */
    signer_pages_publish(m, 0);
    for (unsigned number = 1; number <= m->paging.pages; number++) {
        pages_make_current(m, number);
        signer_pages_publish(m, (uint16_t)number);
    }
}

static void pages_add(struct signer_machine *m)
{
    struct signer_left_guard guards[SIGNER_PAGE_KEYS];
    struct signer_paging *p = &m->paging;

    for (size_t i = 0; i < SIGNER_PAGE_KEYS; i++)
        guards[i] = (struct signer_left_guard){.guarded = !p->imported};
    pages_make_current(m, p->page);
    pages_drop(m, SIGNER_PAGE_DRAFT);
    signer_validators_add(m, signer_page_of(m, SIGNER_PAGE_CURRENT, p->page), guards);
    p->pages = p->page;
    p->wanted -= p->count;
    signer_pages_publish(m, p->page);
}

/* --- deals ------------------------------------------------------------------------------------ */

static const char *pages_check(const struct signer_machine *m, const struct threshold_ceremony *c,
                               unsigned dealer, struct signer_deals deals)
{
    const struct signer_page_row *origin = signer_page_of(m, SIGNER_PAGE_CURRENT, m->paging.page);
    const char *rule = deals.n == m->paging.count ? NULL : "commitments";

    for (size_t i = 0; rule == NULL && i < deals.n; i++) {
        struct threshold_ceremony of_key = signer_page_ceremony(c, m->paging.page, i);
        struct mk_point share = {{0}};

        if (origin != NULL)
            signer_page_public_share(
                &share, signer_page_commitments(origin->commitments, origin->count, i), dealer);
        rule = threshold_deal_check(&of_key, &deals.v[i], dealer, origin != NULL ? &share : NULL);
    }
    return rule;
}

/* False: a dealer made a coefficient cancel. As for the file's key, a complaint identifies it. */
static bool pages_draft_decodes(const struct signer_machine *m)
{
    struct mk_bytes commitments = signer_page_of(m, SIGNER_PAGE_DRAFT, m->paging.page)->commitments;

    for (size_t at = 0; at < commitments.n; at += SIGNER_ETH2_KEY_LEN)
        if ((commitments.p[at] & PAGES_IDENTITY) != 0)
            return false;
    return true;
}

static void pages_draft(struct signer_machine *m, const struct threshold_ceremony *c)
{
    struct signer_paging *p = &m->paging;
    struct signer_page_row row = {SIGNER_PAGE_DRAFT, p->page, p->count};
    struct mk_buf commitments = {0};

    for (size_t i = 0; i < p->count; i++) {
        struct threshold_deal deals[THRESHOLD_SLOTS] = {0};

        signer_pages_deals(m, deals, i);
        threshold_commitments(c, &commitments, deals, p->dealt);
    }
    row.commitments = mk_buf_bytes(&commitments);
    row.kept.n = c->n * SIGNER_SEALED_LEN(p->count);
    row.kept.p = memset(mk_arena_take(mk_apply_arena(m->apply), row.kept.n), 0, row.kept.n);
    coa_table_put(&m->pages, &row);
    p->drafted = true;
    mk_buf_done(&commitments);
}

const char *signer_pages_take(struct signer_machine *m, const struct threshold_ceremony *c,
                              unsigned dealer, struct signer_deals deals, size_t needed)
{
    const char *rule = pages_check(m, c, dealer, deals);

    if (rule != NULL)
        return rule;
    coa_table_put(&m->pages,
                  &(struct signer_page_row){SIGNER_PAGE_DEALT, (uint16_t)dealer, .deals = deals});
    m->paging.dealt |= THRESHOLD_ONE(dealer);
    if (threshold_count(m->paging.dealt) < needed)
        return NULL;
    pages_draft(m, c);
    return m->base.machine.revision >= SIGNER_REVISION_DISTRUST || pages_draft_decodes(m)
               ? NULL
               : "encoding";
}

bool signer_pages_would_repeat(const struct signer_machine *m, struct signer_deals deals)
{
    struct mk_buf keys = {0};
    bool repeats;

    for (size_t i = 0; i < deals.n; i++)
        if (deals.v[i].commitments.n >= SIGNER_ETH2_KEY_LEN)
            mk_buf_put(&keys, deals.v[i].commitments.p, SIGNER_ETH2_KEY_LEN);
    repeats = !signer_validators_are_new(m, mk_buf_bytes(&keys), keys.n / SIGNER_ETH2_KEY_LEN);
    mk_buf_done(&keys);
    return repeats;
}

const char *signer_pages_keep(struct signer_machine *m, unsigned holder,
                              const struct signer_page_keep *w)
{
    struct signer_page_row row = *signer_page_of(m, SIGNER_PAGE_DRAFT, m->paging.page);
    struct signer_kept_record *record = coa_table_find(&m->records, &(uint8_t){SIGNER_DRAFT});
    struct mk_id digest = mk_hash(row.commitments);
    uint8_t *kept;

    if (!mk_id_eq(&digest, &w->digest) || w->sealed.n != SIGNER_SEALED_LEN(row.count))
        return "shares: they are not of the page that these deals give";
    kept = mk_arena_copy(mk_apply_arena(m->apply), row.kept.p, row.kept.n);
    memcpy(kept + (holder - 1) * w->sealed.n, w->sealed.p, w->sealed.n);
    row.kept.p = kept;
    row.commitments = mk_arena_bytes(mk_apply_arena(m->apply), row.commitments);
    coa_table_put(&m->pages, &row);
    m->paging.kept |= THRESHOLD_ONE(holder);
    if (m->paging.kept != THRESHOLD_ALL(m->seats.n))
        return NULL;
    if (!pages_draft_decodes(m)) {
        signer_ceremony_end(m);
        return NULL;
    }
    if (record != NULL) /* so that a holder's Good covers the table */
        signer_page_digest(&record->record.transcript, row.commitments);
    else
        pages_add(m);
    signer_pages_next(m);
    return NULL;
}

bool signer_pages_audit(const struct signer_machine *m, const struct threshold_ceremony *c,
                        const struct mk_id *secrets)
{
    const struct signer_attempt *a = &m->state.attempt;
    const struct signer_page_row *dealt = signer_page_of(m, SIGNER_PAGE_DEALT, a->accused);
    bool right = true;

    for (size_t i = 0; right && dealt != NULL && i < dealt->deals.n; i++) {
        struct threshold_ceremony of_key = signer_page_ceremony(c, m->paging.page, i);

        right = threshold_deal_audit(&of_key, &dealt->deals.v[i], a->accused, a->complainer,
                                     secrets[i].b);
    }
    return right;
}

/* --- the operator's orders -------------------------------------------------------------------- */

const char *signer_pages_grow(struct signer_machine *m, const struct signer_grow *o)
{
    if (!signer_has_table(m) || signer_record_of(m, SIGNER_CURRENT) == NULL)
        return "key: only a validator's signer that has its own key takes more";
    if (o->keys > SIGNER_VALIDATORS_MAX - m->validators.n)
        return "full: a table has at most 32,768 keys; start another signer";
    if (signer_ceremony_adds(m))
        signer_ceremony_end(m);
    m->paging.wanted = o->keys;
    m->paging.imported = o->imported;
    return NULL;
}

static bool pages_decode(const struct signer_left_page *o)
{
    struct mk_point share;

    if (o->guards.n == 0 || o->commitments.n == 0 ||
        o->commitments.n % (o->guards.n * SIGNER_ETH2_KEY_LEN) != 0)
        return false;
    for (size_t i = 0; i < o->guards.n; i++)
        if (signer_page_public_share(
                &share, signer_page_commitments(o->commitments, o->guards.n, i), 1) != 0)
            return false;
    return true;
}

/* Nothing here shows that the pages are the old signer's. Its holders check that before they deal.
 */
const char *signer_pages_source(struct signer_machine *m, const struct signer_left_page *o)
{
    struct signer_page_row row = {SIGNER_PAGE_CURRENT, o->number, (uint8_t)o->guards.n,
                                  o->commitments};

    if (!signer_has_table(m) || signer_record_of(m, SIGNER_CURRENT) != NULL)
        return "key: only a validator's signer without shares takes another's table";
    if (!pages_decode(o))
        return "commitments: a page has as many valid points for each of its keys";
    if (o->number != 1 &&
        (o->number != m->paging.pages + 1u || m->validators.n + row.count > SIGNER_VALIDATORS_MAX ||
         !signer_validators_are_new(m, o->commitments, row.count)))
        return "page: they come in order from the first, each with new keys";
    signer_ceremony_end(m);
    coa_table_remove(&m->records, &(uint8_t){SIGNER_SOURCE});
    if (o->number == 1)
        signer_pages_clear(m);
    coa_table_put(&m->pages, &row);
    signer_validators_add(m, &row, o->guards.v);
    m->paging.pages = o->number;
    return NULL;
}

/* --- snapshots -------------------------------------------------------------------------------- */

static bool pages_row_fits(const struct signer_machine *m, const struct signer_page_row *row,
                           bool has_shares)
{
    size_t n = m->key.content.committee_size, points = (size_t)m->key.k * SIGNER_ETH2_KEY_LEN;

    if (row == NULL || row->count == 0 || row->count > SIGNER_PAGE_KEYS)
        return false;
    if (!has_shares)
        return row->commitments.n >= (size_t)row->count * SIGNER_ETH2_KEY_LEN;
    return row->commitments.n == row->count * points &&
           row->kept.n == n * SIGNER_SEALED_LEN(row->count);
}

static bool pages_deals_fit(const struct signer_machine *m, const struct signer_page_row *row)
{
    size_t boxes =
        (size_t)m->key.content.committee_size * (THRESHOLD_SCALAR_LEN + THRESHOLD_BOX_MORE);
    bool fits = row != NULL && row->deals.n == m->paging.count;

    for (size_t i = 0; fits && i < row->deals.n; i++)
        fits = row->deals.v[i].commitments.n == (size_t)m->key.k * SIGNER_ETH2_KEY_LEN &&
               row->deals.v[i].shares.n == boxes;
    return fits;
}

/* Of a ceremony that renews shares, the pages before the present one are drafted. */
static bool pages_ceremony_fits(const struct signer_machine *m)
{
    const struct signer_paging *p = &m->paging;
    const struct signer_page_row *origin = signer_page_of(m, SIGNER_PAGE_CURRENT, p->page);
    const struct signer_page_row *draft = signer_page_of(m, SIGNER_PAGE_DRAFT, p->page);
    bool renews = signer_record_of(m, SIGNER_DRAFT) != NULL;
    unsigned drafted = !renews ? 0 : p->page != 0 ? p->page - 1u : p->pages;
    size_t rows = (size_t)p->pages + drafted + p->drafted + threshold_count(p->dealt);
    bool fits = rows == m->pages.n && !(renews && signer_ceremony_adds(m));

    for (unsigned number = 1; fits && number <= drafted; number++)
        fits = number <= p->pages &&
               pages_row_fits(m, signer_page_of(m, SIGNER_PAGE_DRAFT, number), true) &&
               signer_page_of(m, SIGNER_PAGE_DRAFT, number)->count ==
                   signer_page_of(m, SIGNER_PAGE_CURRENT, number)->count;
    THRESHOLD_EACH (dealer, p->dealt)
        fits = fits && pages_deals_fit(m, signer_page_of(m, SIGNER_PAGE_DEALT, dealer));
    if (p->page == 0)
        return fits && p->dealt == 0 && p->count == 0 && !p->drafted &&
               !(m->state.attempt.running && signer_ceremony_adds(m) &&
                 m->state.attempt.joined == THRESHOLD_ALL(m->seats.n));
    if (p->drafted && !(pages_row_fits(m, draft, true) && draft->count == p->count))
        return false;
    if (renews)
        return fits && origin != NULL && origin->count == p->count;
    return fits && m->state.attempt.running && signer_ceremony_adds(m) &&
           p->page == p->pages + 1u && p->count > 0 &&
           p->count <= mk_min(p->wanted, SIGNER_PAGE_KEYS);
}

bool signer_pages_fit(const struct signer_machine *m)
{
    bool has_shares = signer_record_of(m, SIGNER_CURRENT) != NULL;
    bool fits = m->validators.n + m->paging.wanted <= SIGNER_VALIDATORS_MAX &&
                (signer_has_table(m) || m->pages.n + m->paging.wanted + m->paging.page == 0);

    for (unsigned number = 1; fits && number <= m->paging.pages; number++)
        fits = pages_row_fits(m, signer_page_of(m, SIGNER_PAGE_CURRENT, number), has_shares);
    for (size_t i = 0; fits && i < m->validators.n; i++) {
        const struct signer_validator *v = coa_table_at(&m->validators, i);

        fits = v->page >= 1 && v->page <= m->paging.pages &&
               v->index < signer_page_of(m, SIGNER_PAGE_CURRENT, v->page)->count;
    }
    return fits && pages_ceremony_fits(m);
}
