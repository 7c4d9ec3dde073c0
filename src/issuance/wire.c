/* wire.c - see wire.h. */
#include "issuance/wire.h"

#include <internal/libc.h>
#include <mosaik/crypto.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

MK_STRUCT_DEFINE(mk_issued, "Issued", MK_ISSUED_TABLE)
MK_SEQ_DEFINE(mk_issued_list, mk_issued, MK_ISSUED_MAX, 0)
MK_SEQ_DEFINE(mk_denied_peers, mk_peer, MK_PEER_LIST_MAX, MK_SEQ_SORTED)
MK_SEQ_DEFINE(mk_transferable_peers, mk_peer, MK_PEER_LIST_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(mk_issuer_policy, "IssuerPolicy", MK_ISSUER_POLICY_TABLE)
MK_STRUCT_DEFINE(mk_issuer_issue, "IssuerIssue", MK_ISSUER_ISSUE_TABLE)
MK_STRUCT_DEFINE(mk_issuer_extend, "IssuerExtend", MK_ISSUER_EXTEND_TABLE)
MK_STRUCT_DEFINE(mk_issuer_exchange, "IssuerExchange", MK_ISSUER_EXCHANGE_TABLE)
MK_STRUCT_DEFINE(mk_issuer_applied, "IssuerApply", MK_ISSUER_APPLY_TABLE)
MK_STRUCT_DEFINE(mk_transfer, "TicketTransfer", MK_TRANSFER_TABLE)
MK_OPTION_DEFINE(mk_opt_transfer, mk_transfer)
MK_STRUCT_DEFINE(mk_transfer_certificate, "TransferCertificate", MK_TRANSFER_CERTIFICATE_TABLE)
MK_OPTION_DEFINE(mk_opt_transfer_certificate, mk_transfer_certificate)
MK_STRUCT_DEFINE(mk_issuer_accept, "IssuerAccept", MK_ISSUER_ACCEPT_TABLE)
MK_STRUCT_DEFINE(mk_issuer_reissue, "IssuerReissue", MK_ISSUER_REISSUE_TABLE)
MK_ENUM_DEFINE(mk_issuer_request, "IssuerRequest", MK_ISSUER_REQUEST_TABLE)

const char *mk_issuer_protocol(const struct mk_id *root, char out[MK_NET_PROTO_MAX])
{
    snprintf(out, MK_NET_PROTO_MAX, "issuer.%.24s", MK_HEX(root));
    return out;
}

const struct mk_roster *mk_issuer_roster(struct mk_network *n, const struct mk_id *root,
                                         struct mk_fault *reterr)
{
    struct mk_issuers *view = mk_issuer_book_issuers(n->issuers);
    struct mk_issuer_state state;

    for (size_t i = 0; mk_issuer_book_state(n->issuers, i, &state, 0); i++) {
        if (mk_id_eq(&state.root, root))
            return view->roster(view, root, state.epoch);
    }
    mk_fault(reterr, MK_ENOTFOUND, "issuer unknown: no file states the committee of %s",
             MK_HEX(root));
    return NULL;
}

struct mk_b16 mk_issuer_jti(const struct mk_peer *sub, const struct mk_b16 *nonce)
{
    const struct mk_bytes parts[] = {{sub->b, sizeof sub->b}, {nonce->b, sizeof nonce->b}};
    struct mk_id hash = mk_tagged("ticket-id", parts, MK_COUNT(parts));
    struct mk_b16 jti;

    memcpy(jti.b, hash.b, sizeof jti.b);
    return jti;
}

int mk_issuer_read_list(struct mk_network *n, struct mk_ticket_revocations *ret,
                        const struct mk_id *root, struct mk_bytes list, struct mk_arena *arena,
                        struct mk_fault *reterr)
{
    struct mk_ticket_revocations read = {.root = *root};
    struct mk_signed_revocations body;
    int rv = 0;

    if (list.n > 0) {
        rv = mk_issuer_book_verify(n->issuers, list, reterr);
        if (rv == 0)
            rv = mk_decode(&body, &mk_signed_revocations_type, list, arena, reterr);
        if (rv == 0)
            rv = mk_decode(&read, &mk_ticket_revocations_type, body.list, arena, reterr);
    }
    if (rv == 0 && !mk_id_eq(&read.root, root))
        rv = mk_fault(reterr, MK_EREFUSED, "the revocation list is of another issuer");
    if (rv == 0)
        *ret = read;
    return rv;
}

static int wire_jti_order(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_b16));
}

void mk_issuer_next_list(struct mk_buf *out, const struct mk_ticket_revocations *base,
                         uint64_t epoch, const struct mk_issuer_extend *x)
{
    const size_t n = base->jti.n + x->added.n;
    struct mk_b16 *v = mk_alloc((n + 1) * sizeof *v);
    struct mk_ticket_revocations next = {base->root, epoch, x->version, {v, 0}};

    for (size_t i = 0; i < n; i++)
        v[i] = i < base->jti.n ? base->jti.v[i] : x->added.v[i - base->jti.n];
    mk_sort(v, n, sizeof *v, wire_jti_order);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || wire_jti_order(&v[next.jti.n - 1], &v[i]) != 0)
            v[next.jti.n++] = v[i];
    }
    mk_encode(out, &mk_ticket_revocations_type, &next);
    mk_free(v);
}

bool mk_issuer_list_has(const struct mk_ticket_revocations *list, const struct mk_b16 *jti)
{
    return list->jti.n > 0 &&
           bsearch(jti, list->jti.v, list->jti.n, sizeof *jti, wire_jti_order) != NULL;
}
