/* signed.c - commands of services that carry the agent's signature, made but not sent (ffi.h). */
#include "ffi/private.h"

#include "chronicle/chronicle.h"
#include "compute/client.h"
#include "offer/bid.h"
#include "reputation/reputation.h"

#include <coalition/bind.h>
#include <mosaik/clock.h>

#define SIGNED_OFFER_TABLE(F, S) \
    F(S, mk_u128, offered)       \
    F(S, offer_bundle, bundle)
MK_STRUCT_DECLARE(mkf_offer, SIGNED_OFFER_TABLE)
MK_STRUCT_DEFINE(mkf_offer, "Offer", SIGNED_OFFER_TABLE)

#define SIGNED_REPORT_TABLE(F, S)  \
    F(S, compute_request, request) \
    F(S, reputation_measured, measured)
MK_STRUCT_DECLARE(mkf_report_draft, SIGNED_REPORT_TABLE)
MK_STRUCT_DEFINE(mkf_report_draft, "ReportDraft", SIGNED_REPORT_TABLE)

static struct mk_id signed_deployment(const struct mk_bond *b)
{
    struct mk_bond_status status;

    mk_bond_status(b, &status);
    return status.deployment;
}

int mkf_compute_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *command, size_t n,
                     struct mkf_bytes *ret, char *err)
{
    const struct mk_id module = signed_deployment(b);
    struct mk_arena arena = {0};
    struct compute_command c;
    int rv = mk_decode(&c, &compute_command_type, MK_BYTES(command, n), &arena, mkf_fault(err));

    if (rv == 0) {
        compute_command_sign(&c, &module, &a->key);
        mkf_lend_encoded(a, &compute_command_type, &c, ret);
    }
    mk_arena_done(&arena);
    return rv;
}

int mkf_report_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *draft, size_t n,
                    struct mkf_bytes *ret, char *err)
{
    struct reputation_command c = {reputation_command_Report};
    struct mkf_report_draft d;
    int rv = mk_decode(&d, &mkf_report_draft_type, MK_BYTES(draft, n), NULL, mkf_fault(err));

    if (rv == 0) {
        c.u.report = (struct reputation_report){signed_deployment(b), d.request, d.measured};
        reputation_report_sign(&c.u.report, &a->key);
        mkf_lend_encoded(a, &reputation_command_type, &c, ret);
    }
    return rv;
}

int mkf_chronicle_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *draft, size_t n,
                       const struct mkf_bytes *size, struct mkf_bytes *ret, char *err)
{
    const struct mk_id module = signed_deployment(b);
    struct chronicle_command c = {chronicle_command_Append};
    struct mk_arena arena = {0};
    int rv =
        mk_decode(&c.u.append, &chronicle_draft_type, MK_BYTES(draft, n), &arena, mkf_fault(err));

    if (rv == 0) {
        chronicle_draft_sign(&c.u.append, &module, &a->key);
        if (size != NULL)
            c = chronicle_fresh_command(&c.u.append, MK_BYTES(size->p, size->n), &module, &a->key);
        mkf_lend_encoded(a, &chronicle_command_type, &c, ret);
    }
    mk_arena_done(&arena);
    return rv;
}

/* --- bids ------------------------------------------------------------------------------------- */

static int signed_bidder(struct offer_bidder *io, const struct mk_bond *b, const struct mkf_file *f,
                         struct mk_arena *arena, char *err)
{
    struct mk_bond_status status;
    struct coa_organism_ids ids;
    struct coa_component c;
    int rv;

    mk_bond_status(b, &status);
    rv = coa_file_component(&c, mkf_parsed(f), MK_HEX(&status.stable_id), arena, mkf_fault(err));
    if (rv != 0)
        return rv;
    if (c.organism == NULL || !mk_str_is(c.organism->content_type, "offer"))
        return mk_fault(mkf_fault(err), MK_EINVALID, "a bid takes the file of a lattice's offer");
    coa_organism_file_ids(c.organism, &ids);
    if (!mk_id_eq(&ids.organism_id, &status.deployment))
        return mk_fault(mkf_fault(err), MK_ESTALE,
                        "offer runs another deployment than the file's; get the new file");
    io->deployment = ids.organism_id;
    io->content = c.organism->content;
    return 0;
}

static void signed_put_bid(struct mk_buf *out, const struct offer_bidder *by,
                           const struct offer_bid *bid, uint64_t now_ms)
{
    const struct offer_content *c = by->content;
    const uint64_t opens_ms = lattice_time_ms(&c->clock, bid->slot, c->open_ms);
    const uint64_t closes_ms = lattice_time_ms(&c->clock, bid->slot, c->close_ms);
    const struct mk_id id = offer_bid_id(&by->deployment, bid);
    struct mk_buf command = {0};

    offer_bid_put(&command, bid);
    mk_put_varint(out, bid->slot);
    mk_encode(out, &mk_id_type, &id);
    mk_put_varint(out, opens_ms > now_ms ? opens_ms - now_ms : 0);
    mk_put_varint(out, closes_ms > now_ms ? closes_ms - now_ms : 0);
    mk_put_varint(out, command.n);
    mk_buf_put(out, command.p, command.n);
    mk_buf_done(&command);
}

int mkf_offer_sign(struct mkf_agent *a, const struct mk_bond *b, const struct mkf_file *f,
                   const uint8_t *bid, size_t n, struct mkf_bytes *ret, char *err)
{
    const uint64_t now_ms = mk_bond_time(b).ms;
    struct offer_bidder me = {a->loop, {.key = &a->key}};
    struct mk_arena arena = {0};
    struct offer_bid sealed;
    struct mkf_offer offer;
    int rv = mk_decode(&offer, &mkf_offer_type, MK_BYTES(bid, n), &arena, mkf_fault(err));

    if (rv == 0)
        rv = signed_bidder(&me, b, f, &arena, err);
    if (rv == 0)
        rv = offer_bid_make(&sealed, &me, offer_open_slot(me.content, now_ms), now_ms,
                            offer.offered, &offer.bundle, &arena, mkf_fault(err));
    if (rv == 0 && me.content != NULL) {
        mk_buf_clear(&a->lent);
        signed_put_bid(&a->lent, &me, &sealed, now_ms);
        *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    }
    mk_arena_done(&arena);
    return rv;
}
