/* ceremony.c - how shares come about: Join by all, Deal by enough, Good by all.
 *
 * The deals yield a draft of the KeyRecord, which counts once every holder has signed it. A fault,
 * a complaint or ten silent minutes end the attempt, and the shares before it stay in force. The
 * pages of a validator's table (pages.c) are dealt between the draft and the first Good. */
#include "signer/machine/machine.h"

#include <mosaik/handover.h>

#define CEREMONY_STEP_MS 600000u

static const char ceremony_untimely[] = "attempt: the ceremony does not wait for this word";

/* --- who takes part --------------------------------------------------------------------------- */

static struct signer_seat *ceremony_seat(const struct signer_machine *m, unsigned holder)
{
    return coa_table_at(&m->seats, holder - 1);
}

static unsigned ceremony_holder(const struct signer_machine *m, const struct mk_peer *peer)
{
    struct coa_range at = coa_table_range(&m->seats, peer, sizeof *peer);

    return at.first < at.end ? (unsigned)at.end : 0;
}

static struct mk_peers ceremony_holders(const struct signer_machine *m,
                                        struct mk_peer room[MK_ROSTER_MAX])
{
    for (unsigned i = 1; i <= m->seats.n; i++)
        room[i - 1] = ceremony_seat(m, i)->peer;
    return (struct mk_peers){room, m->seats.n};
}

/* The record whose holders deal their shares; NULL where a key is created or imported. */
static const struct signer_record *ceremony_origin(const struct signer_machine *m)
{
    if (m->state.attempt.kind == THRESHOLD_RESHARE)
        return signer_record_of(m, SIGNER_CURRENT);
    return m->state.attempt.kind == THRESHOLD_CARRY ? signer_record_of(m, SIGNER_SOURCE) : NULL;
}

static struct mk_peers ceremony_dealers(const struct signer_machine *m,
                                        struct mk_peer room[MK_ROSTER_MAX])
{
    return ceremony_origin(m) != NULL ? ceremony_origin(m)->holders : ceremony_holders(m, room);
}

unsigned signer_dealer_number(const struct signer_machine *m, const struct mk_peer *peer)
{
    struct mk_peer room[MK_ROSTER_MAX];

    return m->state.attempt.kind == THRESHOLD_IMPORT
               ? 0
               : threshold_number(ceremony_dealers(m, room), peer);
}

void signer_ceremony_deals(const struct signer_machine *m, struct threshold_deal *ret)
{
    for (uint8_t i = 0; i < THRESHOLD_SLOTS; i++) {
        const struct signer_dealt *row = coa_table_find(&m->deals, &i);

        ret[i] = row != NULL ? row->deal : (struct threshold_deal){0};
    }
}

static void ceremony_describe(const struct signer_machine *m, struct threshold_ceremony *ret)
{
    struct mk_peer room[MK_ROSTER_MAX];

    threshold_ceremony_init(ret, m->key.suite, &m->key.deployment, m->state.attempt.number,
                            m->state.attempt.kind, m->key.k, ceremony_holders(m, room));
    for (unsigned i = 1; i <= m->seats.n; i++)
        ret->kex[i] = ceremony_seat(m, i)->kex;
}

/* --- its course ------------------------------------------------------------------------------- */

enum ceremony_step {
    CEREMONY_NONE,
    CEREMONY_JOIN,
    CEREMONY_DEAL,
    CEREMONY_PAGE,
    CEREMONY_GOOD,
    CEREMONY_OPEN
};

static enum ceremony_step ceremony_step(const struct signer_machine *m, uint32_t attempt)
{
    const struct signer_attempt *a = &m->state.attempt;

    if (!a->running || attempt != a->number)
        return CEREMONY_NONE;
    if (a->joined != THRESHOLD_ALL(m->seats.n))
        return CEREMONY_JOIN;
    if (signer_record_of(m, SIGNER_DRAFT) == NULL && m->paging.page == 0)
        return CEREMONY_DEAL;
    if (a->complainer != 0)
        return CEREMONY_OPEN;
    return m->paging.page != 0 ? CEREMONY_PAGE : CEREMONY_GOOD;
}

static void ceremony_begin_step(struct signer_machine *m)
{
    m->state.attempt.deadline_ms = m->state.time_ms + CEREMONY_STEP_MS;
}

bool signer_ceremony_due(const struct signer_machine *m, enum threshold_kind *ret,
                         struct mk_peers roster)
{
    const struct signer_record *current = signer_record_of(m, SIGNER_CURRENT);

    if (m->state.attempt.running || m->state.time_ms == 0 ||
        roster.n != m->key.content.committee_size)
        return false;
    for (size_t i = 0; i < roster.n; i++)
        if (signer_is_faulty(m, &roster.v[i]))
            return false;
    if (m->key.content.key.n == 0) {
        *ret = THRESHOLD_CREATE;
        return current == NULL;
    }
    if (current == NULL) {
        *ret = signer_record_of(m, SIGNER_SOURCE) != NULL ? THRESHOLD_CARRY : THRESHOLD_IMPORT;
        return *ret == THRESHOLD_CARRY || m->state.ordered;
    }
    *ret = THRESHOLD_RESHARE;
    if (m->state.ordered || !signer_same_peers(current->holders, roster) ||
        m->state.time_ms >= m->state.refreshed_ms + m->key.content.refresh_ms)
        return true;
    *ret = m->paging.imported ? THRESHOLD_IMPORT : THRESHOLD_CREATE;
    return m->paging.wanted > 0;
}

/* Ends the attempt, and names those of `expected` who are not in the set `done`. */
static void ceremony_end_without(struct signer_machine *m, struct mk_peers expected, uint16_t done)
{
    struct mk_peer missing[MK_ROSTER_MAX];
    struct signer_ended ended = {m->state.attempt.number, {missing, 0}};

    THRESHOLD_EACH (i, THRESHOLD_ALL(expected.n) & ~done)
        missing[ended.missing.n++] = expected.v[i - 1];
    signer_publish_event(m, (struct signer_event){signer_event_Ended, .u.ended = ended});
    m->state.attempt.running = false;
    if (m->state.attempt.kind == THRESHOLD_IMPORT && !signer_ceremony_adds(m))
        m->state.ordered = false;
    signer_pages_abandon(m);
    coa_table_clear(&m->seats);
    coa_table_clear(&m->deals);
    coa_table_remove(&m->records, &(uint8_t){SIGNER_DRAFT});
}

void signer_ceremony_end(struct signer_machine *m)
{
    if (m->state.attempt.running)
        ceremony_end_without(m, (struct mk_peers){0}, 0);
}

void signer_ceremony_advance(struct signer_machine *m)
{
    const struct signer_attempt *a = &m->state.attempt;
    struct mk_peer room[MK_ROSTER_MAX];

    switch (m->state.time_ms >= a->deadline_ms ? ceremony_step(m, a->number) : CEREMONY_NONE) {
    case CEREMONY_NONE:
        break;
    case CEREMONY_JOIN:
        ceremony_end_without(m, ceremony_holders(m, room), a->joined);
        break;
    case CEREMONY_DEAL:
        ceremony_end_without(m, ceremony_dealers(m, room),
                             a->kind == THRESHOLD_IMPORT ? UINT16_MAX : a->dealt);
        break;
    case CEREMONY_PAGE:
        if (m->paging.drafted)
            ceremony_end_without(m, ceremony_holders(m, room), m->paging.kept);
        else
            ceremony_end_without(m, ceremony_dealers(m, room),
                                 a->kind == THRESHOLD_IMPORT ? UINT16_MAX : m->paging.dealt);
        break;
    case CEREMONY_GOOD:
        ceremony_end_without(m, ceremony_holders(m, room), a->good);
        break;
    case CEREMONY_OPEN:
        if (a->excused)
            ceremony_end_without(m, ceremony_dealers(m, room),
                                 (uint16_t)~THRESHOLD_ONE(a->accused));
        else
            signer_blame(m, ceremony_dealers(m, room).v[a->accused - 1], "silent");
        break;
    }
}

/* --- Join ------------------------------------------------------------------------------------- */

static void ceremony_begin(struct signer_machine *m, uint32_t attempt, enum threshold_kind kind)
{
    struct mk_peers roster = signer_roster(m);

    signer_follow_roster(m);
    if (signer_record_of(m, SIGNER_CURRENT) == NULL && kind != THRESHOLD_CARRY)
        signer_pages_clear(m);
    m->state.attempt = (struct signer_attempt){attempt, kind, .running = true};
    ceremony_begin_step(m);
    for (size_t i = 0; i < roster.n; i++)
        coa_table_put(&m->seats, &(struct signer_seat){roster.v[i]});
    signer_publish_event(
        m, (struct signer_event){signer_event_Begun, .u.begun = {attempt, kind, roster}});
}

const char *signer_ceremony_join(struct signer_machine *m, const struct signer_signed_word *w)
{
    const struct signer_join *join = &w->word.u.join;
    struct signer_attempt *a = &m->state.attempt;
    enum threshold_kind kind;
    unsigned holder;

    if (m->key.content.key.n == 0 && signer_record_of(m, SIGNER_CURRENT) != NULL)
        return "key: a twin makes one key";
    if (!threshold_kex_valid(&join->kex))
        return "kex: it is of small order";
    if (join->attempt == a->number + 1 && signer_ceremony_due(m, &kind, signer_roster(m)))
        ceremony_begin(m, join->attempt, kind);
    holder = ceremony_holder(m, &w->peer);
    if (ceremony_step(m, join->attempt) != CEREMONY_JOIN || holder == 0 ||
        threshold_has(a->joined, holder))
        return ceremony_untimely;
    *ceremony_seat(m, holder) = (struct signer_seat){w->peer, join->kex, w->number, w->signature};
    a->joined |= THRESHOLD_ONE(holder);
    if (ceremony_step(m, a->number) != CEREMONY_DEAL)
        return NULL;
    ceremony_begin_step(m);
    if (signer_ceremony_adds(m))
        signer_pages_next(m);
    return NULL;
}

/* --- Deal ------------------------------------------------------------------------------------- */

/* False: a dealer made a coefficient cancel. It need not be the last, since deals can be seen
 * before they are logged. But it cannot make all its shares fit, so a complaint identifies it. */
static bool ceremony_draft_decodes(const struct signer_machine *m)
{
    struct mk_point points[THRESHOLD_HOLDERS_MAX];

    return threshold_points(m->key.suite, points, m->key.k,
                            signer_record_of(m, SIGNER_DRAFT)->commitments) == 0;
}

static void ceremony_draft(struct signer_machine *m, const struct threshold_ceremony *c)
{
    const struct signer_record *current = signer_record_of(m, SIGNER_CURRENT);
    struct threshold_deal deals[THRESHOLD_SLOTS];
    struct mk_peer room[MK_ROSTER_MAX];
    struct mk_buf commitments = {0};
    struct signer_record draft = {.epoch = current != NULL ? current->epoch + 1 : 1,
                                  .scheme = m->key.content.scheme,
                                  .threshold = m->key.content.threshold,
                                  .holders = ceremony_holders(m, room)};

    signer_ceremony_deals(m, deals);
    threshold_commitments(c, &commitments, deals, m->state.attempt.dealt);
    draft.commitments = mk_buf_bytes(&commitments);
    draft.transcript = threshold_transcript(c, deals, m->state.attempt.dealt);
    coa_table_put(&m->records,
                  &(struct signer_kept_record){SIGNER_DRAFT, m->key.deployment, draft});
    ceremony_begin_step(m);
    signer_pages_next(m);
    mk_buf_done(&commitments);
}

/* Returns the rule that the deal breaks. */
static const char *ceremony_take_deal(struct signer_machine *m, unsigned dealer,
                                      const struct threshold_deal *deal,
                                      const struct mk_point *constant, size_t needed)
{
    struct threshold_ceremony c;
    const char *rule;

    ceremony_describe(m, &c);
    rule = threshold_deal_check(&c, deal, dealer, constant);
    if (rule != NULL)
        return rule;
    coa_table_put(&m->deals, &(struct signer_dealt){(uint8_t)dealer, *deal});
    m->state.attempt.dealt |= THRESHOLD_ONE(dealer);
    if (m->deals.n < needed)
        return NULL;
    ceremony_draft(m, &c);
    return m->base.machine.revision >= SIGNER_REVISION_DISTRUST || ceremony_draft_decodes(m)
               ? NULL
               : "encoding";
}

const char *signer_ceremony_deal(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_deal *w)
{
    const struct signer_record *origin = ceremony_origin(m);
    unsigned dealer = signer_dealer_number(m, peer);
    const char *broken;

    if (ceremony_step(m, w->attempt) != CEREMONY_DEAL || dealer == 0 ||
        threshold_has(m->state.attempt.dealt, dealer))
        return ceremony_untimely;
    if (origin == NULL) {
        broken = ceremony_take_deal(m, dealer, &w->deal, NULL, m->seats.n);
    } else {
        struct mk_point share = signer_public_share(m->key.suite, origin, dealer);

        broken = ceremony_take_deal(m, dealer, &w->deal, &share,
                                    signer_quorum(origin->scheme, origin->threshold));
    }
    if (broken != NULL)
        signer_blame(m, *peer, broken);
    return NULL;
}

const char *signer_ceremony_import(struct signer_machine *m, const struct threshold_deal *deal)
{
    if (m->state.attempt.kind != THRESHOLD_IMPORT ||
        ceremony_step(m, m->state.attempt.number) != CEREMONY_DEAL)
        return "key: the members are not waiting for an import";
    return ceremony_take_deal(m, THRESHOLD_IMPORTER, deal, &m->key.point, 1);
}

/* --- pages ------------------------------------------------------------------------------------ */

static bool ceremony_awaits_page(const struct signer_machine *m, const struct signer_page_deal *w,
                                 unsigned dealer)
{
    return ceremony_step(m, w->attempt) == CEREMONY_PAGE && w->page == m->paging.page &&
           !m->paging.drafted && dealer != 0 && !threshold_has(m->paging.dealt, dealer);
}

const char *signer_ceremony_page_deal(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_deal *w)
{
    const struct signer_record *origin = ceremony_origin(m);
    unsigned dealer = signer_dealer_number(m, peer);
    struct threshold_ceremony c;
    const char *broken;

    if (!ceremony_awaits_page(m, w, dealer))
        return ceremony_untimely;
    ceremony_describe(m, &c);
    broken =
        signer_pages_take(m, &c, dealer, w->deals, origin != NULL ? origin->threshold : m->seats.n);
    if (broken != NULL)
        signer_blame(m, *peer, broken);
    return NULL;
}

const char *signer_ceremony_page_import(struct signer_machine *m, const struct signer_page_deal *o)
{
    struct threshold_ceremony c;

    if (m->state.attempt.kind != THRESHOLD_IMPORT ||
        !ceremony_awaits_page(m, o, THRESHOLD_IMPORTER))
        return "key: the members are not waiting for this page";
    if (signer_pages_would_repeat(m, o->deals))
        return "key: a key comes twice, or the signer holds it already";
    ceremony_describe(m, &c);
    return signer_pages_take(m, &c, THRESHOLD_IMPORTER, o->deals, 1);
}

const char *signer_ceremony_page_keep(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_keep *w)
{
    unsigned holder = ceremony_holder(m, peer);
    const char *rule;

    if (ceremony_step(m, w->attempt) != CEREMONY_PAGE || w->page != m->paging.page ||
        !m->paging.drafted || holder == 0 || threshold_has(m->paging.kept, holder))
        return ceremony_untimely;
    rule = signer_pages_keep(m, holder, w);
    if (rule == NULL)
        ceremony_begin_step(m);
    return rule;
}

/* --- Good, or a complaint --------------------------------------------------------------------- */

/* Open requests move to the new shares, so that the old ones can be erased at once. */
static void ceremony_install(struct signer_machine *m, const struct signer_record *r,
                             const struct mk_id *signed_under)
{
    if (signer_record_of(m, SIGNER_CURRENT) == NULL)
        m->state.created_ms = m->state.time_ms;
    m->state.refreshed_ms = m->state.time_ms;
    m->state.ordered = false;
    mk_apply_set(m->apply, SIGNER_KEYS, &r->epoch, r);
    coa_table_put(&m->records, &(struct signer_kept_record){SIGNER_CURRENT, *signed_under, *r});
    coa_table_remove(&m->records, &(uint8_t){SIGNER_SOURCE});
    signer_pages_install(m);
    signer_ceremony_end(m);
    signer_release(m, UINT16_MAX);
    for (size_t i = 0; i < m->jobs.n; i++)
        ((struct signer_job *)coa_table_at(&m->jobs, i))->declined = 0;
}

static void ceremony_complete(struct signer_machine *m)
{
    struct signer_record record = *signer_record_of(m, SIGNER_DRAFT);
    struct mk_peer_signature signatures[MK_ROSTER_MAX];

    for (unsigned i = 1; i <= m->seats.n; i++)
        signatures[i - 1] = (struct mk_peer_signature){ceremony_seat(m, i)->peer,
                                                       ceremony_seat(m, i)->good_signature};
    record.signatures = (struct mk_peer_signatures){signatures, m->seats.n};
    if (ceremony_draft_decodes(m))
        ceremony_install(m, &record, &m->key.deployment);
    else
        signer_ceremony_end(m);
}

/* The peer's number, if the ceremony waits for its verdict on the deals. */
static unsigned ceremony_undecided(const struct signer_machine *m, const struct mk_peer *peer,
                                   uint32_t attempt)
{
    unsigned holder = ceremony_holder(m, peer);

    return ceremony_step(m, attempt) == CEREMONY_GOOD &&
                   !threshold_has(m->state.attempt.good, holder)
               ? holder
               : 0;
}

const char *signer_ceremony_good(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_good *w)
{
    unsigned holder = ceremony_undecided(m, peer, w->attempt);
    struct mk_buf draft = {0};
    int rv;

    if (holder == 0)
        return ceremony_untimely;
    signer_unsigned(&draft, &signer_record_type, signer_record_of(m, SIGNER_DRAFT));
    rv = mk_verify_record(peer, SIGNER_TAG_KEY, &m->key.deployment, mk_buf_bytes(&draft),
                          &w->signature);
    mk_buf_done(&draft);
    if (rv != 0)
        return "signature: it is not of the record that these deals give";
    ceremony_seat(m, holder)->good_signature = w->signature;
    m->state.attempt.good |= THRESHOLD_ONE(holder);
    if (m->state.attempt.good == THRESHOLD_ALL(m->seats.n))
        ceremony_complete(m);
    return NULL;
}

const char *signer_ceremony_complain(struct signer_machine *m,
                                     const struct signer_signed_word *said)
{
    const struct signer_complain *w = &said->word.u.complain;
    struct signer_attempt *a = &m->state.attempt;
    unsigned holder = ceremony_undecided(m, &said->peer, w->attempt);

    if (ceremony_step(m, w->attempt) == CEREMONY_PAGE &&
        !threshold_has(m->paging.kept, ceremony_holder(m, &said->peer)))
        holder = ceremony_holder(m, &said->peer);
    if (holder == 0 || !threshold_has(a->dealt | m->paging.dealt, w->dealer))
        return ceremony_untimely;
    a->complainer = (uint8_t)holder;
    a->accused = (uint8_t)w->dealer;
    a->complaint_number = said->number;
    a->complaint_signature = said->signature;
    a->excused = false;
    ceremony_begin_step(m);
    if (a->kind == THRESHOLD_IMPORT) /* the operator keeps no seed to answer with */
        ceremony_end_without(m, (struct mk_peers){&said->peer, 1}, 0);
    return NULL;
}

/* A complaint is about all that the accused has dealt: the present page, and the file's key. */
const char *signer_ceremony_page_open(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_open *w)
{
    const struct signer_attempt *a = &m->state.attempt;
    const struct signer_dealt *dealt = coa_table_find(&m->deals, &a->accused);
    struct threshold_ceremony c;

    if (ceremony_step(m, w->attempt) != CEREMONY_OPEN || w->holder != a->complainer ||
        signer_dealer_number(m, peer) != a->accused || w->secrets.n != m->paging.count + 1u)
        return ceremony_untimely;
    ceremony_describe(m, &c);
    if (signer_pages_audit(m, &c, w->secrets.v) &&
        (dealt == NULL || threshold_deal_audit(&c, &dealt->deal, a->accused, a->complainer,
                                               w->secrets.v[m->paging.count].b)))
        signer_blame(m, ceremony_seat(m, a->complainer)->peer, "complaint");
    else
        signer_blame(m, *peer, "share");
    return NULL;
}

const char *signer_ceremony_open(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_open *w)
{
    return signer_ceremony_page_open(
        m, peer, &(struct signer_page_open){w->attempt, w->holder, {&w->secret, 1}});
}

/* --- Adopt ------------------------------------------------------------------------------------ */

/* Anybody can make up a record with this key. It could not complete a Carry, but would stall one.
 */
static bool ceremony_may_name_source(const struct signer_machine *m)
{
    const struct mk_opt_peer present = mk_apply_operator(m->apply), *operator_ = &present;
    const struct mk_peer *sender = mk_apply_sender(m->apply);

    return sender != NULL && ((operator_->some && mk_peer_eq(&operator_->v, sender)) ||
                              threshold_number(signer_roster(m), sender) != 0);
}

/* Before revision 2 a member could name a source, which then excluded an import for good. */
void signer_ceremony_forget_source(struct signer_machine *m)
{
    if (signer_record_of(m, SIGNER_SOURCE) == NULL || m->paging.pages > 0)
        return;
    signer_ceremony_end(m);
    coa_table_remove(&m->records, &(uint8_t){SIGNER_SOURCE});
}

const char *signer_ceremony_adopt(struct signer_machine *m, const struct signer_adopt *adopt)
{
    const struct signer_record *r = &adopt->record;

    if (m->key.content.key.n == 0 || signer_record_of(m, SIGNER_CURRENT) != NULL)
        return "key: only a signer without shares adopts a record";
    if (m->state.time_ms == 0)
        return "time: the committee has none yet";
    if (!signer_record_valid(&m->key, r, &adopt->deployment))
        return "key: it is no record of this key that all its holders signed";
    if (mk_id_eq(&adopt->deployment, &m->twin)) {
        if (!signer_same_peers(r->holders, signer_roster(m)))
            return "key: the twin's holders are not this roster";
        m->state.guarded = true;
        ceremony_install(m, r, &m->twin);
        return NULL;
    }
    if (signer_distrusts_members(m) && !mk_apply_is_operator(m->apply, mk_apply_sender(m->apply)))
        return "key: only the operator says from where the key is carried; use its key";
    if (!ceremony_may_name_source(m))
        return "key: only the operator or a member says from where the key is carried";
    signer_ceremony_end(m);
    coa_table_put(&m->records, &(struct signer_kept_record){SIGNER_SOURCE, adopt->deployment, *r});
    return NULL;
}
