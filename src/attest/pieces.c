/* pieces.c - see pieces.h.
 *
 * Collateral comes in as many shapes as there are tools. All of them hold the same four
 * things, and each thing can be recognised by how it begins; so files need no names. What is signed
 * is kept byte by byte as it came: a JSON value is cut out of its document, not re-encoded. */
#include "attest/pieces.h"

#include "attest/pem.h"

#include <mosaik/text.h>
#include <ctype.h>
#include <jansson.h>
#include <mosaik/attest.h>
#include <string.h>

void mk_pieces_done(struct pieces *p)
{
    mk_arena_done(&p->arena);
}

/* bytes must be in the arena. */
static int pieces_add(struct pieces *p, enum piece_kind kind, struct mk_bytes bytes,
                      struct piece **ret, struct mk_fault *reterr)
{
    if (p->n == PIECES_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u pieces in one document", PIECES_MAX);
    p->v[p->n].kind = kind;
    p->v[p->n].bytes = bytes;
    if (ret != NULL)
        *ret = &p->v[p->n];
    p->n++;
    return 0;
}

static struct mk_bytes pieces_keep(struct pieces *p, struct mk_bytes b)
{
    return mk_arena_bytes(&p->arena, b);
}

/* --- certificates and lists ------------------------------------------------------------------ */

static int pieces_add_pem(struct pieces *p, struct mk_bytes text, struct mk_fault *reterr)
{
    struct pem_block blocks[16];
    struct mk_buf der = {0};
    size_t n = 0;
    int rv = mk_pem_read_lax(blocks, 16, &n, text, &der, reterr);

    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = pieces_add(p, blocks[i].kind == PEM_CRL ? PIECE_CRL : PIECE_CERTIFICATE,
                        pieces_keep(p, blocks[i].der), NULL, reterr);
    mk_buf_done(&der);
    return rv;
}

/* Both are SEQUENCE { SEQUENCE { ..; a certificate goes on with [0], a list with INTEGER. */
static int pieces_add_der(struct pieces *p, struct mk_bytes der, struct mk_fault *reterr)
{
    static const uint8_t tag_of_length[] = {2, 3, 4, 5}; /* header bytes by length's length */
    size_t at = 0;

    for (unsigned depth = 0; depth < 2; depth++) {
        unsigned len;

        if (der.n < at + 2 || der.p[at] != 0x30)
            return mk_fault(reterr, MK_EMALFORMED, "neither certificate nor revocation list");
        len = der.p[at + 1] < 0x80 ? 0 : der.p[at + 1] & 0x7fu;
        if (len >= sizeof tag_of_length)
            return mk_fault(reterr, MK_EMALFORMED, "neither certificate nor revocation list");
        at += tag_of_length[len];
    }
    return pieces_add(p, at < der.n && der.p[at] == 0xa0 ? PIECE_CERTIFICATE : PIECE_CRL,
                      pieces_keep(p, der), NULL, reterr);
}

static struct mk_bytes pieces_trim(struct mk_bytes b)
{
    while (b.n > 0 && isspace(b.p[0]))
        b = MK_BYTES(b.p + 1, b.n - 1);
    while (b.n > 0 && isspace(b.p[b.n - 1]))
        b.n--;
    return b;
}

/* Tools break long hex into lines. */
static struct mk_str pieces_without_space(struct pieces *p, struct mk_bytes text)
{
    char *kept = mk_arena_take(&p->arena, text.n + 1);
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++) {
        if (!isspace(text.p[i]))
            kept[n++] = (char)text.p[i];
    }
    return (struct mk_str){kept, n};
}

/* PEM, DER, or DER in hex. */
static int pieces_add_x509(struct pieces *p, struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_str hex;
    uint8_t *der;

    if (text.n > 0 && text.p[0] == 0x30 && (text.n < 2 || text.p[1] >= 0x80))
        return pieces_add_der(p, text, reterr);
    if (mk_pem_is(text))
        return pieces_add_pem(p, text, reterr);
    hex = pieces_without_space(p, text);
    der = mk_arena_take(&p->arena, hex.n / 2 + 1);
    if (mk_unhex(der, hex.n / 2, hex.p, hex.n) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "neither PEM nor DER nor hex");
    return pieces_add_der(p, MK_BYTES(der, hex.n / 2), reterr);
}

/* --- signed JSON ---------------------------------------------------------------------------- */

static int pieces_add_signed(struct pieces *p, enum piece_kind kind, struct mk_bytes json,
                             struct mk_bytes signature, struct mk_fault *reterr)
{
    struct mk_str hex = pieces_without_space(p, signature);
    struct piece *piece = NULL;
    int rv = pieces_add(p, kind, pieces_keep(p, json), &piece, reterr);

    if (rv == 0 && mk_unhex(piece->signature, 64, hex.p, hex.n) != 0)
        rv = mk_fault(reterr, MK_EMALFORMED, "signature: not 128 hex digits");
    return rv;
}

struct scan {
    const char *p, *end;
};

static void pieces_scan_space(struct scan *s)
{
    while (s->p < s->end && isspace((unsigned char)*s->p))
        s->p++;
}

/* Behind the string that begins here. */
static bool pieces_scan_string(struct scan *s)
{
    bool escaped = false;

    for (s->p++; s->p < s->end; s->p++) {
        if (*s->p == '"' && !escaped) {
            s->p++;
            return true;
        }
        escaped = *s->p == '\\' && !escaped;
    }
    return false;
}

/* Behind the value that begins here; the text is JSON, so brackets match. */
static bool pieces_scan_value(struct scan *s)
{
    unsigned depth = 0;

    while (s->p < s->end) {
        char c = *s->p;

        if (c == '"') {
            if (!pieces_scan_string(s))
                return false;
        } else if (depth == 0 && (c == ',' || c == '}')) {
            return true;
        } else {
            if (c == '{' || c == '[')
                depth++;
            else if (c == '}' || c == ']')
                depth--;
            s->p++;
        }
    }
    return false;
}

/* The text of a member of the object json, verbatim. */
static bool pieces_raw_member(struct mk_bytes json, const char *key, struct mk_bytes *ret)
{
    struct scan s = {(const char *)json.p, (const char *)json.p + json.n};
    size_t n = strlen(key);

    pieces_scan_space(&s);
    while (s.p < s.end && (*s.p == '{' || *s.p == ',')) {
        const char *name, *value;
        bool match;

        s.p++;
        pieces_scan_space(&s);
        name = s.p + 1;
        if (s.p == s.end || *s.p != '"' || !pieces_scan_string(&s))
            return false;
        match = (size_t)(s.p - 1 - name) == n && memcmp(name, key, n) == 0;
        pieces_scan_space(&s);
        if (s.p == s.end || *s.p++ != ':')
            return false;
        pieces_scan_space(&s);
        value = s.p;
        if (!pieces_scan_value(&s))
            return false;
        if (match) {
            *ret = pieces_trim(MK_BYTES(value, (size_t)(s.p - value)));
            return true;
        }
    }
    return false;
}

/* --- bundles --------------------------------------------------------------------------------- */

/* What one file of everything calls its parts; both kinds of file give these texts. */
enum { TCB_INFO, TCB_SIGNATURE, QE_IDENTITY, QE_SIGNATURE, N_SIGNED, N_FIELDS = 9 };
static const char *const fields[N_FIELDS] = {"tcb_info",
                                             "tcb_info_signature",
                                             "qe_identity",
                                             "qe_identity_signature",
                                             "tcb_info_issuer_chain",
                                             "qe_identity_issuer_chain",
                                             "pck_crl_issuer_chain",
                                             "root_ca_crl",
                                             "pck_crl"};

struct bundle {
    struct mk_bytes v[N_FIELDS];
};

static int pieces_add_bundle(struct pieces *p, const struct bundle *b, struct mk_fault *reterr)
{
    int rv = 0;

    for (unsigned i = N_SIGNED; rv == 0 && i < N_FIELDS; i++) {
        struct mk_fault why = {{0}};

        if (b->v[i].p == NULL)
            continue;
        rv = pieces_add_x509(p, b->v[i], &why);
        if (rv != 0)
            mk_fault_from(reterr, rv, &why, "%s: %s", fields[i], why.text);
    }
    if (rv == 0 && b->v[TCB_INFO].p != NULL)
        rv = pieces_add_signed(p, PIECE_TCB_INFO, b->v[TCB_INFO], b->v[TCB_SIGNATURE], reterr);
    if (rv == 0 && b->v[QE_IDENTITY].p != NULL)
        rv = pieces_add_signed(p, PIECE_QE_IDENTITY, b->v[QE_IDENTITY], b->v[QE_SIGNATURE], reterr);
    return rv;
}

static struct mk_bytes pieces_text_of(const json_t *v)
{
    return MK_BYTES(json_string_value(v), json_string_length(v));
}

/* {"tcbInfo": .., "signature": ..} and its like: true when it is one. */
static bool pieces_add_signed_member(struct pieces *p, const json_t *o, struct mk_bytes doc,
                                     const char *key, enum piece_kind kind, int *ret_rv,
                                     struct mk_fault *reterr)
{
    struct mk_bytes raw;

    if (json_object_get(o, key) == NULL)
        return false;
    if (!pieces_raw_member(doc, key, &raw))
        *ret_rv = mk_fault(reterr, MK_EMALFORMED, "%s cannot be extracted", key);
    else
        *ret_rv = pieces_add_signed(p, kind, raw, pieces_text_of(json_object_get(o, "signature")),
                                    reterr);
    return true;
}

static int pieces_add_json(struct pieces *p, struct mk_bytes doc, struct mk_fault *reterr)
{
    json_error_t where;
    json_t *o = json_loadb((const char *)doc.p, doc.n, JSON_REJECT_DUPLICATES, &where);
    struct bundle b = {0};
    int rv = 0;

    if (o == NULL)
        return mk_fault(reterr, MK_EMALFORMED, "line %d: not JSON: %s", where.line, where.text);
    if (!pieces_add_signed_member(p, o, doc, "tcbInfo", PIECE_TCB_INFO, &rv, reterr) &&
        !pieces_add_signed_member(p, o, doc, "enclaveIdentity", PIECE_QE_IDENTITY, &rv, reterr)) {
        for (unsigned i = 0; i < N_FIELDS; i++)
            b.v[i] = pieces_text_of(json_object_get(o, fields[i]));
        rv = pieces_add_bundle(p, &b, reterr);
    }
    json_decref(o);
    return rv;
}

/* --- block scalars of YAML ------------------------------------------------------------------- */

/* The next line without its end; what is left in *rest. */
static struct mk_bytes pieces_line_next(struct mk_bytes *rest)
{
    const uint8_t *end = memchr(rest->p, '\n', rest->n);
    size_t n = end != NULL ? (size_t)(end - rest->p) : rest->n;
    struct mk_bytes line = MK_BYTES(rest->p, n - (n > 0 && rest->p[n - 1] == '\r'));

    *rest = end != NULL ? MK_BYTES(end + 1, rest->n - n - 1) : MK_BYTES(rest->p + n, 0);
    return line;
}

static unsigned pieces_indent_of(struct mk_bytes line)
{
    unsigned n = 0;

    while (n < line.n && line.p[n] == ' ')
        n++;
    return n;
}

/* The lines that are deeper, without their indent; the last ends of line are cut ("|-"). When
 * folded (">-"), a single line break between two lines that are not indented further is a blank,
 * and of several there the first is dropped. */
static struct mk_bytes pieces_block_read(struct pieces *p, struct mk_bytes *rest, bool folded)
{
    unsigned indent = pieces_indent_of(*rest), breaks = 0;
    bool joins = false; /* the last line of text may be folded with the next */
    struct mk_buf out = {0};
    struct mk_bytes kept;

    while (indent > 0 && rest->n > 0) {
        struct mk_bytes after = *rest, line = pieces_line_next(&after);

        if (line.n > 0 && pieces_indent_of(line) < indent)
            break;
        if (line.n > indent) {
            bool plain = folded && !isblank(line.p[indent]);

            if (joins && plain && --breaks == 0)
                mk_buf_put_u8(&out, ' ');
            for (; breaks > 0; breaks--)
                mk_buf_put_u8(&out, '\n');
            mk_buf_put(&out, line.p + indent, line.n - indent);
            joins = plain;
        }
        breaks++;
        *rest = after;
    }
    kept = pieces_keep(p, mk_buf_bytes(&out));
    mk_buf_done(&out);
    return kept;
}

/* `name: |-` or `name: >-` and lines below it, or `name: value`. */
static int pieces_add_yaml(struct pieces *p, struct mk_bytes doc, struct mk_fault *reterr)
{
    struct bundle b = {0};

    while (doc.n > 0) {
        struct mk_bytes line = pieces_line_next(&doc), value;
        const uint8_t *colon = memchr(line.p, ':', line.n);
        size_t n = colon != NULL ? (size_t)(colon - line.p) : 0;

        if (pieces_trim(line).n == 0 || line.p[0] == '#' || line.p[0] == '-')
            continue;
        if (n == 0 || line.p[0] == ' ')
            return mk_fault(reterr, MK_EMALFORMED, "neither JSON, PEM, DER, hex nor block scalars");
        value = pieces_trim(MK_BYTES(colon + 1, line.n - n - 1));
        if (value.n > 0 && (value.p[0] == '|' || value.p[0] == '>'))
            value = pieces_block_read(p, &doc, value.p[0] == '>');
        for (unsigned i = 0; i < N_FIELDS; i++) {
            if (mk_bytes_eq(MK_BYTES(line.p, n), MK_BYTES(fields[i], strlen(fields[i]))))
                b.v[i] = value;
        }
    }
    return pieces_add_bundle(p, &b, reterr);
}

/* A bundle holds PEM too; what tells it from a PEM file with comments is a field's name. */
static bool pieces_is_bundle(struct mk_bytes doc)
{
    while (doc.n > 0) {
        struct mk_bytes line = pieces_line_next(&doc);

        for (unsigned i = 0; i < N_FIELDS; i++) {
            size_t n = strlen(fields[i]);

            if (line.n > n && memcmp(line.p, fields[i], n) == 0 && line.p[n] == ':')
                return true;
        }
    }
    return false;
}

static bool pieces_is_hex(struct mk_bytes t)
{
    for (size_t i = 0; i < t.n; i++) {
        if (!isxdigit(t.p[i]) && !isspace(t.p[i]))
            return false;
    }
    return true;
}

int mk_pieces_read(struct pieces *ret, struct mk_bytes doc, struct mk_fault *reterr)
{
    struct mk_bytes t;
    int rv;

    doc = mk_without_bom(doc);
    t = pieces_trim(doc);
    if (doc.n > MK_COLLATERAL_DOC_MAX)
        return mk_fault(reterr, MK_ELIMIT, "longer than %u bytes", MK_COLLATERAL_DOC_MAX);
    if (t.n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "empty");
    if (t.p[0] == '{')
        rv = pieces_add_json(ret, doc, reterr);
    else if (mk_pem_is(doc) && !pieces_is_bundle(doc))
        rv = pieces_add_pem(ret, doc, reterr);
    else if ((doc.p[0] == 0x30 && doc.n > 1 && doc.p[1] >= 0x80) || pieces_is_hex(t))
        rv = pieces_add_x509(ret, doc, reterr);
    else
        rv = pieces_add_yaml(ret, doc, reterr);
    if (rv == 0 && ret->n == 0)
        rv = mk_fault(reterr, MK_EMALFORMED, "nothing in it is collateral");
    return rv;
}
