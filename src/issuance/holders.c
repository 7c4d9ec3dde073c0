/* holders.c - a signer's rules for transfers (internal/transfer.h): who holds each origin's
 * tickets.
 *
 * A signer stores the newest transfer of each origin, and signs no other of that number. Two
 * quorums overlap, so each number has one holder. A certificate lets a signer that missed transfers
 * catch up.
 *
 * A holder's tickets are recorded under the origin, which is the key that the operator knows. So
 * `deny`, `tickets revoke --sub` and the limit for one bearer cover all later holders. */
#include "issuance/signer.h"
#include "issuance/transfer.h"

#include "tickets/book.h"
#include "tickets/quorum.h"
#include "tickets/times.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/* --- the records ------------------------------------------------------------------------------ */

static const char *holders_note_name(const struct mk_peer *origin, char out[MK_NOTE_NAME_MAX])
{
    snprintf(out, MK_NOTE_NAME_MAX, "holder-%s", MK_HEX(origin));
    return out;
}

void mk_signer_holders_load(struct mk_issuer_signer *s)
{
    const struct mk_transferable_peers *origins = &s->options.policy.transferable;

    s->holders = mk_arena_take(&s->arena, (origins->n + 1) * sizeof *s->holders);
    for (size_t i = 0; i < origins->n; i++) {
        struct mk_ticket_holder *h = &s->holders[i];
        char name[MK_NOTE_NAME_MAX];
        struct mk_buf bytes = {0};
        int rv = mk_notes_get(s->ledger.notes, holders_note_name(&origins->v[i], name), &bytes);

        h->newest = (struct mk_transfer){.origin = origins->v[i], .to = origins->v[i]};
        if (rv == 0)
            rv = mk_decode(&h->newest, &mk_transfer_type, mk_buf_bytes(&bytes), NULL, NULL);
        h->damaged = rv != 0 && rv != MK_ENOTFOUND;
        mk_buf_done(&bytes);
    }
}

void mk_signer_holders_store(struct mk_issuer_signer *s, struct mk_note *note,
                             const struct mk_transfer *t)
{
    char name[MK_NOTE_NAME_MAX];
    struct mk_buf bytes = {0};

    mk_encode(&bytes, &mk_transfer_type, t);
    mk_notes_put(s->ledger.notes, note, holders_note_name(&t->origin, name), mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
}

static bool holders_is_revoked(const struct mk_issuer_signer *s, const struct mk_peer *key)
{
    const struct mk_b16 entry = mk_revocation_of_bearer(key);

    return mk_issuer_list_has(&s->list, &entry);
}

/** The list entry of the i-th origin's former holder. False: it has none. */
static bool holders_former(const struct mk_issuer_signer *s, size_t i, struct mk_b16 *ret)
{
    const struct mk_ticket_holder *h = &s->holders[i];

    *ret = mk_revocation_of_bearer(&h->newest.from);
    return !h->damaged && h->newest.number > 0;
}

bool mk_signer_is_former_holder(const struct mk_issuer_signer *s, const struct mk_b16 *entry)
{
    struct mk_b16 former;

    for (size_t i = 0; i < s->options.policy.transferable.n; i++) {
        if (holders_former(s, i, &former) && memcmp(&former, entry, sizeof former) == 0)
            return true;
    }
    return false;
}

bool mk_signer_next_unrevoked(struct mk_issuer_signer *s, struct mk_b16 *ret)
{
    const size_t n = s->options.policy.transferable.n;

    for (size_t tried = 0; tried < n; tried++) {
        s->next_holder = (s->next_holder + 1) % n;
        if (holders_former(s, s->next_holder, ret) && !mk_issuer_list_has(&s->list, ret))
            return true;
    }
    return false;
}

/* --- rules of both requests ------------------------------------------------------------------- */

/** A quote or a token says something about one key, which need not be true of the next. */
static int holders_judge_acl(const struct mk_issuer_signer *s, struct mk_fault *reterr)
{
    for (size_t i = 0; i < s->options.acl.clauses.n; i++) {
        const uint32_t tag = s->options.acl.clauses.v[i].tag;

        if (tag != mk_acl_clause_PeerList && tag != mk_acl_clause_GateReaders)
            return mk_fault(reterr, MK_EREFUSED,
                            "acl: an issuer that requires more than `peers` transfers no tickets");
    }
    return 0;
}

/** The record of the transfer's origin; NULL if this signer refuses the transfer. */
static struct mk_ticket_holder *holders_find(struct mk_issuer_signer *s,
                                             const struct mk_transfer *t, struct mk_fault *reterr)
{
    const struct mk_transferable_peers *origins = &s->options.policy.transferable;
    size_t i = 0;

    while (i < origins->n && !mk_peer_eq(&origins->v[i], &t->origin))
        i++;
    if (i == origins->n) {
        mk_fault(reterr, MK_EREFUSED, "transferable: ask the issuer's operator to list %s",
                 MK_HEX(&t->origin));
        return NULL;
    }
    if (s->holders[i].damaged) {
        mk_fault(reterr, MK_EREFUSED, "it cannot read its record of who holds these tickets");
        return NULL;
    }
    if (holders_judge_acl(s, reterr) != 0 || mk_signer_judge_denied(s, &t->origin, reterr) != 0 ||
        mk_signer_judge_denied(s, &t->from, reterr) != 0 ||
        mk_signer_judge_denied(s, &t->to, reterr) != 0 ||
        mk_signer_judge_list_known(s, reterr) != 0)
        return NULL;
    return &s->holders[i];
}

static int holders_check_quorum(const struct mk_issuer_signer *s, struct mk_bytes message,
                                const struct mk_peer_signatures *signatures,
                                struct mk_fault *reterr)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(s->network->issuers);

    return mk_quorum_check(&s->roster, issuers->trust(issuers, &s->options.root), message,
                           signatures->v, signatures->n, reterr);
}

static int holders_check_certificate(const struct mk_issuer_signer *s,
                                     const struct mk_transfer_certificate *c,
                                     struct mk_fault *reterr)
{
    struct mk_buf message = {0};
    int rv;

    mk_transfer_message(&message, MK_TRANSFER_TAG, &s->options.root, s->roster.epoch, &c->transfer);
    rv = holders_check_quorum(s, mk_buf_bytes(&message), &c->signatures, NULL);
    mk_buf_done(&message);
    return rv == 0 ? 0 : mk_fault(reterr, MK_EREFUSED, "certificate: no quorum has signed it");
}

static int holders_refuse_passed(struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EREFUSED, "these tickets have passed to another key");
}

/** Each transfer adds an entry for good, and the operator's revocations must always find room. */
static int holders_judge_room(const struct mk_issuer_signer *s, struct mk_fault *reterr)
{
    if (s->signed_list.n < MK_REVOCATIONS_BYTES_MAX / 2)
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "the revocation list is half full, so it transfers no more tickets; ask the "
                    "issuer's operator to start a new list");
}

/* --- accepting an offer ----------------------------------------------------------------------- */

static int holders_check_offer(const struct mk_issuer_signer *s, const struct mk_peer *asker,
                               const struct mk_issuer_accept *x, struct mk_fault *reterr)
{
    const struct mk_transfer *t = &x->transfer;
    const struct mk_transfer first = {.origin = t->origin, .to = t->origin};
    const struct mk_transfer *previous = x->previous.some ? &x->previous.v.transfer : &first;
    struct mk_buf message = {0};
    int rv;

    if (!mk_peer_eq(asker, &t->to) || mk_peer_eq(&t->from, &t->to))
        return mk_fault(reterr, MK_EREFUSED, "offer: it is for another key");
    if (!mk_peer_eq(&previous->origin, &t->origin) || !mk_peer_eq(&previous->to, &t->from) ||
        t->number != previous->number + 1)
        return mk_fault(reterr, MK_EREFUSED, "offer: it is not from the holder of these tickets");
    mk_transfer_message(&message, MK_OFFER_TAG, &s->options.root, 0, t);
    rv = mk_verify(&t->from, mk_buf_bytes(&message), &x->signature);
    mk_buf_done(&message);
    if (rv != 0)
        return mk_fault(reterr, MK_EREFUSED, "offer: its signature is not the holder's");
    return x->previous.some ? holders_check_certificate(s, &x->previous.v, reterr) : 0;
}

int mk_signer_judge_accept(struct mk_issuer_signer *s, const struct mk_peer *asker,
                           const struct mk_issuer_accept *x, struct mk_fault *reterr)
{
    const struct mk_transfer *t = &x->transfer;
    struct mk_ticket_holder *h = holders_find(s, t, reterr);

    if (h == NULL || holders_check_offer(s, asker, x, reterr) != 0)
        return MK_EREFUSED;
    if (t->number == h->newest.number && mk_peer_eq(&t->to, &h->newest.to))
        return 0;
    if (t->number <= h->newest.number || holders_is_revoked(s, &t->from))
        return holders_refuse_passed(reterr);
    /* Only the newest transfer is kept, so an earlier holder would never be revoked. */
    if (x->previous.some && !holders_is_revoked(s, &x->previous.v.transfer.from))
        return mk_fault(reterr, MK_EFULL, "the previous transfer is not complete");
    if (holders_judge_room(s, reterr) != 0)
        return MK_EREFUSED;
    h->newest = *t;
    return 0;
}

/* --- signing a ticket for the holder ---------------------------------------------------------- */

/** The claims of a ticket that this issuer signed for the origin, or renewed for a holder. */
static int holders_read_ticket(const struct mk_issuer_signer *s, struct mk_claims *ret,
                               struct mk_bytes bytes, const struct mk_peer *origin,
                               struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_buf message = {0};
    struct mk_signed_ticket body;
    struct mk_ticket ticket;
    struct mk_b16 renewal;
    bool valid = mk_decode(&ticket, &mk_ticket_type, bytes, &arena, NULL) == 0 &&
                 mk_decode(&body, &mk_signed_ticket_type, ticket.data, &arena, NULL) == 0 &&
                 mk_claims_parse(ret, body.claims, NULL) == 0;

    if (valid) {
        mk_quorum_message(&message, MK_TICKET_TAG, &s->options.root, s->roster.epoch, body.claims);
        valid = holders_check_quorum(s, mk_buf_bytes(&message), &body.signatures, NULL) == 0;
    }
    mk_buf_done(&message);
    mk_arena_done(&arena);
    if (!valid)
        return mk_fault(reterr, MK_EREFUSED, "ticket: this issuer has not signed it");
    renewal = mk_transfer_renewal_jti(origin, ret);
    if (!mk_peer_eq(&ret->sub, origin) && memcmp(renewal.b, ret->jti, sizeof renewal.b) != 0)
        return mk_fault(reterr, MK_EREFUSED, "ticket: it was issued to another key");
    return 0;
}

static int holders_judge_ticket(struct mk_issuer_signer *s, struct mk_claims *ret,
                                const struct mk_issuer_reissue *x, const struct mk_peer *origin,
                                struct mk_fault *reterr)
{
    char when[MK_DATE_TEXT];
    struct mk_b16 jti;
    int rv = holders_read_ticket(s, ret, x->ticket, origin, reterr);

    if (rv != 0)
        return rv;
    memcpy(jti.b, ret->jti, sizeof jti.b);
    if (mk_issuer_list_has(&s->list, &jti))
        return mk_fault(reterr, MK_EREFUSED, "ticket: it was revoked");
    if (x->renewed_s == 0 && ret->exp <= mk_wall_ms(s->network->env) / 1000)
        return mk_fault(reterr, MK_EREFUSED, "ticket: it expired at %s",
                        mk_date_text(ret->exp, when));
    if (x->renewed_s == 0)
        return 0;
    mk_transfer_renew(ret, origin, x->renewed_s);
    return mk_signer_judge_renewal(s, origin, ret, reterr);
}

/** Has the holder's predecessor lost its tickets? If not, the signers now revoke them. */
static int holders_await_revocation(struct mk_issuer_signer *s, const struct mk_transfer *t,
                                    struct mk_fault *reterr)
{
    if (t->number == 0 || holders_is_revoked(s, &t->from))
        return 0;
    mk_signer_renewal_hasten(s);
    return mk_fault(reterr, MK_EFULL, "the former holder's tickets are not revoked yet");
}

int mk_signer_judge_reissue(struct mk_issuer_signer *s, struct mk_claims *ret,
                            const struct mk_peer *asker, const struct mk_issuer_reissue *x,
                            struct mk_fault *reterr)
{
    const struct mk_transfer none = {*asker, 0, *asker, *asker};
    const struct mk_transfer *t = x->certificate.some ? &x->certificate.v.transfer : &none;
    struct mk_ticket_holder *h = holders_find(s, t, reterr);
    int rv;

    if (h == NULL)
        return MK_EREFUSED;
    if (!mk_peer_eq(asker, &t->to) || !(x->certificate.some || x->check))
        return mk_fault(reterr, MK_EREFUSED, "certificate: it must name the key that asks");
    if (x->certificate.some && holders_check_certificate(s, &x->certificate.v, reterr) != 0)
        return MK_EREFUSED;
    if (t->number < h->newest.number || holders_is_revoked(s, asker))
        return holders_refuse_passed(reterr);
    /* The quorum that certified it has it on disk, so this copy need not be stored. */
    if (x->certificate.some)
        h->newest = *t;
    rv = holders_judge_ticket(s, ret, x, &t->origin, reterr);
    if (rv == 0 && x->check)
        rv = holders_judge_room(s, reterr);
    return rv != 0 ? rv : holders_await_revocation(s, t, reterr);
}
