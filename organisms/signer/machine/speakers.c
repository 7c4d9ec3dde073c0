/* speakers.c - who may say a word, and what the machine knows of each: its process, whether it is
 * absent, and whether it is at fault. */
#include "signer/machine/machine.h"

#include <string.h>

struct mk_peers signer_roster(const struct signer_machine *m)
{
    return mk_apply_roster(m->apply)->peers;
}

unsigned signer_holder_number(const struct signer_machine *m, const struct mk_peer *peer)
{
    const struct signer_record *r = signer_record_of(m, SIGNER_CURRENT);

    return r != NULL ? threshold_number(r->holders, peer) : 0;
}

bool signer_is_faulty(const struct signer_machine *m, const struct mk_peer *peer)
{
    const struct signer_speaker *s = coa_table_find(&m->speakers, peer);

    return s != NULL && s->faulty;
}

struct signer_holders signer_holders_of(const struct signer_machine *m, struct mk_peers roster)
{
    const struct signer_record *r = signer_record_of(m, SIGNER_CURRENT);
    struct signer_holders h = {0};

    for (unsigned i = 1; r != NULL && i <= r->holders.n; i++) {
        const struct mk_peer *peer = &r->holders.v[i - 1];
        struct signer_speaker *s = coa_table_find(&m->speakers, peer);
        uint64_t until_ms;

        h.speakers[i] = s;
        h.levels[i] = signer_attested(m, &until_ms, roster, peer);
        if (s != NULL && s->faulty)
            h.faulty |= THRESHOLD_ONE(i);
        else if (threshold_number(roster, peer) != 0)
            h.sound |= THRESHOLD_ONE(i);
        if (s != NULL && s->booted && !s->absent)
            h.awake |= h.sound & THRESHOLD_ONE(i);
    }
    return h;
}

bool signer_needs_leavers(const struct signer_record *r, struct mk_peers roster)
{
    unsigned staying = 0;

    for (size_t i = 0; i < roster.n; i++)
        staying += threshold_number(r->holders, &roster.v[i]) != 0;
    return staying < signer_quorum(r->scheme, r->threshold);
}

void signer_blame(struct signer_machine *m, struct mk_peer peer, const char *rule)
{
    struct signer_speaker *s = coa_table_ensure(&m->speakers, &(struct signer_speaker){peer});
    struct signer_fault fault = {peer, mk_str_of(rule)};
    struct signer_tally *tally;
    struct mk_buf word = {0};

    if (s->faulty)
        return;
    if (m->word != NULL) {
        mk_encode(&word, &signer_word_type, m->word);
        fault.word = mk_hash(mk_buf_bytes(&word));
        mk_buf_done(&word);
    }
    s->faulty = m->unsettled = true;
    tally = coa_table_ensure(&m->tallies,
                             &(struct signer_tally){mk_id_of_text(fault.rule), fault.rule});
    tally->faults++;
    signer_publish_event(m, (struct signer_event){signer_event_Fault, .u.fault = fault});
    signer_ceremony_end(m);
}

void signer_blame_holders(struct signer_machine *m, uint16_t holders, const char *rule)
{
    THRESHOLD_EACH (i, holders)
        signer_blame(m, signer_record_of(m, SIGNER_CURRENT)->holders.v[i - 1], rule);
}

static void speaker_void_offers(struct signer_machine *m, struct signer_speaker *s)
{
    coa_table_remove_range(&m->pairs, coa_table_range(&m->pairs, &s->peer, sizeof s->peer));
    s->offered = s->used = 0;
}

void signer_follow_roster(struct signer_machine *m)
{
    if (m->state.roster_epoch == mk_apply_roster(m->apply)->epoch)
        return;
    m->state.roster_epoch = mk_apply_roster(m->apply)->epoch;
    m->unsettled = true;
    signer_ceremony_end(m);
    for (size_t i = m->speakers.n; i-- > 0;) {
        struct signer_speaker *s = coa_table_at(&m->speakers, i);

        if (threshold_number(signer_roster(m), &s->peer) != 0)
            continue;
        speaker_void_offers(m, s);
        signer_release(m, THRESHOLD_ONE(signer_holder_number(m, &s->peer)));
        coa_table_remove(&m->speakers, s);
    }
}

/* The same Boot again only says that the process is there. */
static const char *speaker_boot(struct signer_machine *m, struct signer_speaker *s,
                                const struct signer_boot *boot)
{
    if (!threshold_kex_valid(&boot->kex))
        return "kex: it is of small order";
    if (s->booted && memcmp(&s->boot, boot, sizeof *boot) == 0)
        return NULL;
    s->boot = *boot;
    s->booted = true;
    speaker_void_offers(m, s);
    signer_release_booted(m, &s->peer);
    if (m->state.attempt.running && signer_dealer_number(m, &s->peer) == m->state.attempt.accused)
        m->state.attempt.excused = true;
    return NULL;
}

static const char *speaker_dispatch(struct signer_machine *m, struct signer_speaker *s,
                                    const struct signer_signed_word *said)
{
    unsigned holder = signer_holder_number(m, &said->peer);
    const struct signer_word *w = &said->word;

    switch ((enum signer_word_tag)w->tag) {
    case signer_word_Boot:
        return speaker_boot(m, s, &w->u.boot);
    case signer_word_Join:
        return signer_ceremony_join(m, said);
    case signer_word_Deal:
        return signer_ceremony_deal(m, &s->peer, &w->u.deal);
    case signer_word_Good:
        return signer_ceremony_good(m, &s->peer, &w->u.good);
    case signer_word_Complain:
        return signer_ceremony_complain(m, said);
    case signer_word_Open:
        return signer_ceremony_open(m, &s->peer, &w->u.open);
    case signer_word_Judge:
        return signer_market_judge(m, &s->peer, &w->u.judge, NULL);
    case signer_word_Attest:
        return signer_market_judge(
            m, &s->peer,
            &(struct signer_judge){signer_provider_id(&w->u.attest.shown.peer), w->u.attest.level,
                                   w->u.attest.until_ms},
            &w->u.attest.shown);
    case signer_word_Nonces:
        return signer_offer_nonces(m, s, &w->u.nonces);
    case signer_word_Presign:
        return signer_batches_presign(m, holder, &w->u.presign);
    case signer_word_Reveal:
        return signer_batches_reveal(m, holder, &w->u.reveal);
    case signer_word_Signed:
        return signer_jobs_combined(m, &(struct signer_leaf_combined){w->u.combined});
    case signer_word_SignedMany:
        return signer_jobs_combined_many(m, w->u.many.list);
    case signer_word_Prove:
        return signer_jobs_prove(m, holder, &w->u.prove);
    case signer_word_Absent:
        return signer_name_absent(m, &s->peer, &w->u.absent);
    case signer_word_Decline:
        return signer_jobs_decline(m, holder, &w->u.decline);
    case signer_word_Reopen:
        return signer_jobs_reopen(m, w->u.reopen.round);
    case signer_word_PageDeal:
        return signer_ceremony_page_deal(m, &s->peer, &w->u.page_deal);
    case signer_word_PageKeep:
        return signer_ceremony_page_keep(m, &s->peer, &w->u.page_keep);
    case signer_word_PageOpen:
        return signer_ceremony_page_open(m, &s->peer, &w->u.page_open);
    }
    return "word: it is unknown";
}

/* Holders may deal without being members: those of a key that is carried here, and those who left
 * the roster. The latter may have been removed for cheating, so only where they are needed. */
static bool speaker_is_entitled(const struct signer_machine *m, const struct signer_signed_word *w)
{
    const struct signer_record *source = signer_record_of(m, SIGNER_SOURCE);
    const struct signer_record *current = signer_record_of(m, SIGNER_CURRENT);

    if (threshold_number(signer_roster(m), &w->peer) != 0)
        return true;
    if (current != NULL && signer_needs_leavers(current, signer_roster(m)))
        source = current;
    return source != NULL && threshold_number(source->holders, &w->peer) != 0 &&
           (w->word.tag == signer_word_Deal || w->word.tag == signer_word_Open ||
            w->word.tag == signer_word_PageDeal || w->word.tag == signer_word_PageOpen);
}

const char *signer_apply_word(struct signer_machine *m, const struct signer_signed_word *w,
                              bool spend)
{
    const struct signer_speaker *known = coa_table_find(&m->speakers, &w->peer);
    struct signer_speaker *s;
    const char *rule;

    if (!speaker_is_entitled(m, w))
        return "peer: it is not on the roster";
    /* Whoever logs a peer's later word first would void its Open, Reveal or Prove. */
    if (signer_distrusts_members(m) && !signer_is_sender(m, &w->peer))
        return "peer: it must send its words itself";
    if (known != NULL && w->number <= known->number)
        return "number: a peer's words ascend";
    if (!signer_word_valid(w, &m->key.deployment))
        return "signature: the peer did not say this word here";
    s = coa_table_ensure(&m->speakers, &(struct signer_speaker){w->peer});
    m->word = &w->word;
    rule = s->faulty ? "peer: it is at fault" : speaker_dispatch(m, s, w);
    m->word = NULL;
    if (rule == NULL || spend) {
        m->unsettled |= s->absent;
        s->absent = false;
        s->number = w->number;
    } else if (known == NULL) {
        coa_table_remove(&m->speakers, s);
    }
    return rule;
}
