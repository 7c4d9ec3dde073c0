/* collateral.c - loads collateral: see collateral.h and mosaik/attest.h.
 *
 * A batch of documents is taken apart; certificates go first, since they sign the lists and
 * the JSON, then lists, then JSON. Each piece is verified before it replaces anything, so
 * someone with write access to the directory can withhold documents but not forge them. */
#include "attest/collateral.h"

#include "attest/pem.h"
#include "attest/pieces.h"

#include <string.h>

#define DOCS_MAX 1024u

struct mk_collateral *mk_collateral_new(struct mk_quote_root *root)
{
    struct mk_collateral *c = mk_alloc(sizeof *c);

    c->root = root;
    return c;
}

void mk_collateral_free(struct mk_collateral *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->n_signers; i++) {
        mk_x509_cert_done(&c->signers[i].cert);
        mk_buf_done(&c->signers[i].der);
    }
    for (size_t i = 0; i < c->n_lists; i++) {
        mk_x509_crl_done(&c->lists[i].crl);
        mk_buf_done(&c->lists[i].der);
    }
    for (size_t i = 0; i < c->n_infos; i++)
        mk_tcb_info_free(c->infos[i]);
    for (size_t i = 0; i < c->n_identities; i++)
        mk_qe_identity_free(c->identities[i]);
    mk_free(c->seen);
    mk_free(c->signers);
    mk_free(c->lists);
    mk_free(c->infos);
    mk_free(c->identities);
    mk_free(c);
}

uint64_t mk_collateral_generation(const struct mk_collateral *c)
{
    return c->generation;
}

uint64_t mk_collateral_expires_s(const struct mk_collateral *c)
{
    uint64_t s = UINT64_MAX;

    for (size_t i = 0; i < c->n_lists; i++)
        s = c->lists[i].crl.next_update < s ? c->lists[i].crl.next_update : s;
    for (size_t i = 0; i < c->n_infos; i++)
        s = c->infos[i]->head.span.to < s ? c->infos[i]->head.span.to : s;
    for (size_t i = 0; i < c->n_identities; i++)
        s = c->identities[i]->head.span.to < s ? c->identities[i]->head.span.to : s;
    return s;
}

/* Room for one more item of an array; MK_ELIMIT. */
static int collateral_grow(void **array, size_t n, size_t size, const char *what,
                           struct mk_fault *reterr)
{
    if (n == MK_COLLATERAL_MAX)
        return mk_fault(reterr, MK_ELIMIT, "collateral: more than %u %s", MK_COLLATERAL_MAX, what);
    *array = mk_realloc(*array, (n + 1) * size);
    memset((char *)*array + n * size, 0, size);
    return 0;
}

/* --- certificates ---------------------------------------------------------------------------- */

/* May it join the signers? 0; MK_EEXISTS: it is one, or the root. */
static int collateral_check_signer(struct mk_collateral *c, const struct x509_cert *cert,
                                   struct mk_fault *reterr)
{
    if (mk_root_is(c->root, cert))
        return MK_EEXISTS;
    for (size_t i = 0; i < c->n_signers; i++) {
        if (mk_bytes_eq(c->signers[i].cert.der, cert->der))
            return MK_EEXISTS;
    }
    return cert->is_ca ? mk_root_check_ca(c->root, cert, reterr)
                       : mk_root_signed(c->root, cert, reterr);
}

static int collateral_add_certificate(struct mk_collateral *c, struct mk_bytes der,
                                      struct mk_fault *reterr)
{
    struct signer_item item = {0};
    int rv;

    mk_buf_put(&item.der, der.p, der.n);
    rv = mk_x509_cert_parse(&item.cert, mk_buf_bytes(&item.der), reterr);
    if (rv == 0)
        rv = collateral_check_signer(c, &item.cert, reterr);
    if (rv == 0)
        rv = collateral_grow((void **)&c->signers, c->n_signers, sizeof *c->signers, "certificates",
                             reterr);
    if (rv == 0) {
        c->signers[c->n_signers++] = item;
        return 0;
    }
    mk_x509_cert_done(&item.cert);
    mk_buf_done(&item.der);
    return rv == MK_EEXISTS ? 0 : rv;
}

/* --- revocation lists ------------------------------------------------------------------------ */

static bool collateral_signs(const struct x509_cert *s, struct mk_bytes message,
                             struct mk_bytes der, const uint8_t *raw)
{
    struct evp_pkey_st *key = mk_p256_key(s->key);
    bool ok = key != NULL && (raw != NULL ? mk_p256_verify(key, message, raw)
                                          : mk_p256_verify_der(key, message, der));

    mk_p256_key_free(key);
    return ok;
}

/* Who signed the list: the root or a CA of that name. */
static const struct x509_cert *collateral_crl_signer(const struct mk_collateral *c,
                                                     const struct x509_crl *crl)
{
    if (mk_bytes_eq(crl->issuer, c->root->cert.subject) &&
        mk_p256_verify_der(c->root->key, crl->signed_part, crl->signature))
        return &c->root->cert;
    for (size_t i = 0; i < c->n_signers; i++) {
        const struct x509_cert *s = &c->signers[i].cert;

        if (s->is_ca && (!s->has_usage || (s->usage & X509_CRL_SIGN) != 0) &&
            mk_bytes_eq(s->subject, crl->issuer) &&
            collateral_signs(s, crl->signed_part, crl->signature, NULL))
            return s;
    }
    return NULL;
}

struct crl_item *mk_collateral_list(const struct mk_collateral *c, const uint8_t signer[32])
{
    for (size_t i = 0; i < c->n_lists; i++) {
        if (memcmp(c->lists[i].signer, signer, 32) == 0)
            return &c->lists[i];
    }
    return NULL;
}

/* Is the new one to replace the old? 0; MK_EEXISTS: the same age; MK_ESTALE. */
static int collateral_newer(uint64_t fresh, uint64_t old, const char *what, struct mk_fault *reterr)
{
    if (fresh < old)
        return mk_fault(reterr, MK_ESTALE,
                        "%s: older than the one that is known; fetch current collateral", what);
    return fresh == old ? MK_EEXISTS : 0;
}

/* If *io is newer, it changes places with the list that it replaces, or with a zeroed one. */
static int collateral_put_list(struct mk_collateral *c, struct crl_item *io,
                               const struct x509_cert *signer, struct mk_fault *reterr)
{
    const struct x509_crl *crl = &io->crl;
    struct seen_item seen = {.kind = SEEN_LIST, .issued = crl->this_update};
    struct crl_item *item, old;
    int rv;

    mk_signer_id(signer, io->signer);
    memcpy(seen.key, io->signer, sizeof io->signer);
    rv = mk_seen_check(c, &seen, "revocation list", reterr);
    if (rv != 0)
        return rv;
    item = mk_collateral_list(c, io->signer);
    if (item != NULL)
        rv = collateral_newer(crl->this_update, item->crl.this_update, "revocation list", reterr);
    else
        rv = collateral_grow((void **)&c->lists, c->n_lists, sizeof *c->lists, "lists", reterr);
    if (rv == 0)
        rv = mk_seen_note(c, &seen, reterr);
    if (rv != 0)
        return rv == MK_EEXISTS ? 0 : rv;
    if (item == NULL)
        item = &c->lists[c->n_lists++];
    old = *item;
    *item = *io;
    *io = old;
    c->generation++;
    return 0;
}

static int collateral_add_list(struct mk_collateral *c, struct mk_bytes der,
                               struct mk_fault *reterr)
{
    struct crl_item item = {0};
    char name[64];
    int rv;

    mk_buf_put(&item.der, der.p, der.n);
    rv = mk_x509_crl_parse(&item.crl, mk_buf_bytes(&item.der), reterr);
    if (rv == 0) {
        const struct x509_cert *signer = collateral_crl_signer(c, &item.crl);

        if (signer != NULL)
            rv = collateral_put_list(c, &item, signer, reterr);
        else
            rv = mk_fault(
                reterr, MK_ESIGNATURE,
                "revocation list of \"%s\": not signed by a known certificate of that name",
                mk_x509_common_name(item.crl.issuer, name));
    }
    mk_x509_crl_done(&item.crl);
    mk_buf_done(&item.der);
    return rv;
}

/* --- signed JSON ----------------------------------------------------------------------------- */

/* The certificate that signed it: below the root, no CA, and named for this. */
static const struct x509_cert *collateral_json_signer(const struct mk_collateral *c,
                                                      const struct piece *p)
{
    char name[64];

    for (size_t i = 0; i < c->n_signers; i++) {
        const struct x509_cert *s = &c->signers[i].cert;

        if (!s->is_ca && s->sgx.p == NULL &&
            strstr(mk_x509_common_name(s->subject, name), "TCB Signing") != NULL &&
            (!s->has_usage || (s->usage & X509_DIGITAL_SIGNATURE) != 0) &&
            collateral_signs(s, p->bytes, MK_BYTES(NULL, 0), p->signature))
            return s;
    }
    return NULL;
}

/* What a document relies on besides itself. */
static void collateral_head_signed_by(struct tcb_head *h, const struct x509_cert *signer,
                                      const struct mk_quote_root *root)
{
    mk_span_narrow(&h->span, signer->not_before, signer->not_after);
    mk_span_narrow(&h->span, root->cert.not_before, root->cert.not_after);
    memcpy(h->serial, signer->serial.p, signer->serial.n);
    h->n_serial = (uint8_t)signer->serial.n;
}

/* The head's date narrowed by its signer's is not its own. */
static struct seen_item collateral_seen_of(const struct tcb_head *h, enum seen_kind kind,
                                           const uint8_t fmspc[6])
{
    struct seen_item s = {.kind = (uint8_t)kind, .issued = h->issued, .evaluation = h->evaluation};

    s.key[0] = (uint8_t)h->tee;
    if (fmspc != NULL)
        memcpy(s.key + 1, fmspc, 6);
    return s;
}

static int collateral_put_info(struct mk_collateral *c, struct tcb_info *t, struct mk_fault *reterr)
{
    int rv;

    for (size_t i = 0; i < c->n_infos; i++) {
        struct tcb_info *old = c->infos[i];

        if (old->head.tee != t->head.tee || memcmp(old->fmspc, t->fmspc, sizeof t->fmspc) != 0)
            continue;
        rv = collateral_newer(t->head.span.from, old->head.span.from, "TCB info", reterr);
        if (rv == 0) {
            c->infos[i] = t;
            mk_tcb_info_free(old);
        }
        return rv;
    }
    rv = collateral_grow((void **)&c->infos, c->n_infos, sizeof *c->infos, "TCB infos", reterr);
    if (rv == 0)
        c->infos[c->n_infos++] = t;
    return rv;
}

static int collateral_put_identity(struct mk_collateral *c, struct qe_identity *q,
                                   struct mk_fault *reterr)
{
    int rv;

    for (size_t i = 0; i < c->n_identities; i++) {
        struct qe_identity *old = c->identities[i];

        if (old->head.tee != q->head.tee)
            continue;
        rv = collateral_newer(q->head.span.from, old->head.span.from, "QE identity", reterr);
        if (rv == 0) {
            c->identities[i] = q;
            mk_qe_identity_free(old);
        }
        return rv;
    }
    rv = collateral_grow((void **)&c->identities, c->n_identities, sizeof *c->identities,
                         "identities", reterr);
    if (rv == 0)
        c->identities[c->n_identities++] = q;
    return rv;
}

static int collateral_add_info(struct mk_collateral *c, const struct piece *p,
                               const struct x509_cert *signer, struct mk_fault *reterr)
{
    struct seen_item seen;
    struct tcb_info *t;
    int rv = mk_tcb_info_parse(&t, p->bytes, reterr);

    if (rv != 0)
        return rv;
    seen = collateral_seen_of(&t->head, SEEN_INFO, t->fmspc);
    collateral_head_signed_by(&t->head, signer, c->root);
    rv = mk_seen_check(c, &seen, "TCB info", reterr);
    if (rv == 0)
        rv = collateral_put_info(c, t, reterr);
    if (rv != 0) {
        mk_tcb_info_free(t);
    } else {
        c->generation++;
        rv = mk_seen_note(c, &seen, reterr);
    }
    return rv == MK_EEXISTS ? 0 : rv;
}

static int collateral_add_identity(struct mk_collateral *c, const struct piece *p,
                                   const struct x509_cert *signer, struct mk_fault *reterr)
{
    struct seen_item seen;
    struct qe_identity *q;
    int rv = mk_qe_identity_parse(&q, p->bytes, reterr);

    if (rv != 0)
        return rv;
    seen = collateral_seen_of(&q->head, SEEN_IDENTITY, NULL);
    collateral_head_signed_by(&q->head, signer, c->root);
    rv = mk_seen_check(c, &seen, "QE identity", reterr);
    if (rv == 0)
        rv = collateral_put_identity(c, q, reterr);
    if (rv != 0) {
        mk_qe_identity_free(q);
    } else {
        c->generation++;
        rv = mk_seen_note(c, &seen, reterr);
    }
    return rv == MK_EEXISTS ? 0 : rv;
}

static int collateral_add_json(struct mk_collateral *c, const struct piece *p,
                               struct mk_fault *reterr)
{
    const char *what = p->kind == PIECE_TCB_INFO ? "TCB info" : "QE identity";
    const struct x509_cert *signer = collateral_json_signer(c, p);

    if (signer == NULL)
        return mk_fault(reterr, MK_ESIGNATURE,
                        "%s: not signed by a TCB signing certificate of this root", what);
    return p->kind == PIECE_TCB_INFO ? collateral_add_info(c, p, signer, reterr)
                                     : collateral_add_identity(c, p, signer, reterr);
}

/* --- documents ------------------------------------------------------------------------------- */

static int collateral_add_piece(struct mk_collateral *c, const struct piece *p,
                                struct mk_fault *reterr)
{
    switch (p->kind) {
    case PIECE_CERTIFICATE:
        return collateral_add_certificate(c, p->bytes, reterr);
    case PIECE_CRL:
        return collateral_add_list(c, p->bytes, reterr);
    case PIECE_TCB_INFO:
    case PIECE_QE_IDENTITY:
        break;
    }
    return collateral_add_json(c, p, reterr);
}

/* Keeps the first fault; that something is older than what is known is the least of them. */
static void collateral_keep_fault(int *rv, int err, struct mk_fault *reterr, const char *text)
{
    if (err != 0 && (*rv == 0 || (*rv == MK_ESTALE && err != MK_ESTALE)))
        *rv = mk_fault(reterr, err, "%s", text);
}

/* All pieces of a kind, of all documents. */
static void collateral_add_kind(struct mk_collateral *c, const struct pieces *docs, size_t n,
                                enum piece_kind kind, int *rv, struct mk_fault *reterr)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < docs[i].n; k++) {
            struct mk_fault why = {{0}};
            int err = docs[i].v[k].kind == kind ? collateral_add_piece(c, &docs[i].v[k], &why) : 0;

            collateral_keep_fault(rv, err, reterr, why.text);
        }
    }
}

int mk_collateral_add(struct mk_collateral *c, const struct mk_bytes *docs, size_t n,
                      struct mk_fault *reterr)
{
    struct mk_fault unread = {{0}};
    struct pieces *parts;
    int rv = 0, unread_rv = 0;

    if (n > DOCS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "collateral: more than %u documents", DOCS_MAX);
    parts = mk_alloc((n + 1) * sizeof *parts);
    for (size_t i = 0; i < n; i++) {
        struct mk_fault why = {{0}};
        int err = mk_pieces_read(&parts[i], docs[i], &why);
        bool stray = parts[i].n == 0 && !mk_pem_is(docs[i]);
        int *first = stray ? &unread_rv : &rv;

        if (err != 0 && *first == 0) /* the reader's own words need the document's number */
            *first = mk_fault_from(stray ? &unread : reterr, err, &why,
                                   "collateral document %zu: %s", i + 1, why.text);
    }
    for (enum piece_kind k = PIECE_CERTIFICATE; k <= PIECE_QE_IDENTITY; k++)
        collateral_add_kind(c, parts, n, k, &rv, reterr);
    collateral_keep_fault(&rv, unread_rv, reterr, unread.text); /* last: it may be a stray README */
    for (size_t i = 0; i < n; i++)
        mk_pieces_done(&parts[i]);
    mk_free(parts);
    return rv;
}
