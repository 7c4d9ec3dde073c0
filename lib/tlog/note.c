/* note.c - C2SP signed notes: a text, an empty line, and a line for each signature, which has a
 * dash, the key's name, and the base64 of the key's id and the signature. */
#include "tlog/tlog.h"

#include <inttypes.h>
#include <mosaik/base64.h>
#include <mosaik/crypto.h>
#include <mosaik/spki.h>
#include <string.h>

#define NOTE_DASH "\xe2\x80\x94"
#define NOTE_ID_BYTES 4u
#define NOTE_DER_SEQUENCE 0x30u

/** The key's id is the first bytes of this hash. */
static struct mk_b32 note_key_hash(const struct tlog_key *k)
{
    struct mk_buf input = {0};
    struct mk_b32 hash;

    if (k->type != TLOG_ECDSA)
        mk_buf_printf(&input, "%.*s\n%c", (int)k->name.n, k->name.p, k->type);
    mk_buf_put(&input, k->key.p, k->key.n);
    mk_sha256(hash.b, mk_buf_bytes(&input));
    mk_buf_done(&input);
    return hash;
}

int tlog_key_parse(struct tlog_key *ret, struct mk_str text, struct mk_arena *a,
                   struct mk_fault *reterr)
{
    struct tlog_key k = {.type = TLOG_ECDSA};
    uint8_t id[NOTE_ID_BYTES];
    struct mk_str digits;
    struct mk_b32 hash;

    if (tlog_bytes_parse(&k.key, text, a) == 0 && k.key.p[0] == NOTE_DER_SEQUENCE &&
        mk_spki_ecdsa_verify(k.key, MK_BYTES("", 0), MK_BYTES("", 0)) != MK_EINVALID) {
        *ret = k;
        return 0;
    }
    k.name = tlog_cut(&text, '+');
    digits = tlog_cut(&text, '+');
    if (k.name.n == 0 || mk_unhex(id, sizeof id, digits.p, digits.n) != 0 ||
        tlog_bytes_parse(&k.key, text, a) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a verifier key is NAME+ID+BASE64, or an ECDSA public key in base64");
    k.type = k.key.p[0];
    k.key = MK_BYTES(k.key.p + 1, k.key.n - 1);
    if (k.type != TLOG_ECDSA && ((k.type != TLOG_ED25519 && k.type != TLOG_COSIGNATURE) ||
                                 k.key.n != sizeof(struct mk_peer)))
        return mk_fault(reterr, MK_EMALFORMED, "the key is not Ed25519, ECDSA or cosignature/v1");
    hash = note_key_hash(&k);
    if (memcmp(id, hash.b, sizeof id) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "the key's id does not fit its name and its bytes");
    *ret = k;
    return 0;
}

void tlog_key_put(struct mk_buf *out, const struct tlog_key *k)
{
    struct mk_b32 hash = note_key_hash(k);
    char id[2 * NOTE_ID_BYTES + 1];
    struct mk_buf typed = {0};

    mk_hex(id, hash.b, NOTE_ID_BYTES);
    mk_buf_put_u8(&typed, (uint8_t)k->type);
    mk_buf_put(&typed, k->key.p, k->key.n);
    mk_buf_printf(out, "%.*s+%s+", (int)k->name.n, k->name.p, id);
    mk_base64_put(out, mk_buf_bytes(&typed));
    mk_buf_done(&typed);
}

/** Takes a signature line off *lines; `signature` is replaced, and begins with the key's id. */
static bool note_next(struct mk_str *lines, struct mk_str *name, struct mk_buf *signature)
{
    struct mk_str line = tlog_cut(lines, '\n'), dash = tlog_cut(&line, ' ');

    *name = tlog_cut(&line, ' ');
    mk_buf_clear(signature);
    return mk_str_is(dash, NOTE_DASH) && name->n > 0 && memchr(name->p, '+', name->n) == NULL &&
           mk_base64_get(signature, line) == 0 && signature->n > NOTE_ID_BYTES;
}

static int note_check_lines(struct mk_str lines, struct mk_fault *reterr)
{
    struct mk_buf signature = {0};
    struct mk_str name;
    int rv = 0;

    for (unsigned n = 1; lines.n > 0 && rv == 0; n++) {
        if (n > TLOG_SIGNATURES_MAX)
            rv = mk_fault(reterr, MK_ELIMIT, "more than %u signatures", TLOG_SIGNATURES_MAX);
        else if (!note_next(&lines, &name, &signature))
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "signature line %u is not exactly \"" NOTE_DASH " NAME BASE64\"", n);
    }
    mk_buf_done(&signature);
    return rv;
}

int tlog_note_parse(struct tlog_note *ret, struct mk_str in, struct mk_fault *reterr)
{
    struct tlog_note note = {0};
    bool plain = mk_utf8_valid(in.p, in.n);
    int rv;

    if (in.n > TLOG_NOTE_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a note has at most %u bytes", TLOG_NOTE_MAX);
    for (size_t i = 0; i < in.n; i++) {
        plain &= (unsigned char)in.p[i] >= ' ' || in.p[i] == '\n';
        if (i > 0 && in.p[i - 1] == '\n' && in.p[i] == '\n')
            note = (struct tlog_note){{in.p, i}, {in.p + i + 1, in.n - i - 1}};
    }
    if (!plain)
        return mk_fault(reterr, MK_EMALFORMED, "a note is UTF-8 without control characters");
    if (note.signatures.n == 0 || in.p[in.n - 1] != '\n')
        return mk_fault(reterr, MK_EMALFORMED,
                        "a note is a text, an empty line without blanks, and signature lines");
    rv = note_check_lines(note.signatures, reterr);
    if (rv == 0)
        *ret = note;
    return rv;
}

void tlog_cosignature_message(struct mk_buf *out, uint64_t unix_s, struct mk_bytes text)
{
    mk_buf_printf(out, "cosignature/v1\ntime %" PRIu64 "\n", unix_s);
    mk_buf_put(out, text.p, text.n);
}

void tlog_cosignature_put(struct mk_buf *out, const struct tlog_key *k, uint64_t unix_s,
                          const struct mk_signature *signature)
{
    struct mk_b32 hash = note_key_hash(k);
    struct mk_buf bytes = {0};

    mk_buf_put(&bytes, hash.b, NOTE_ID_BYTES);
    for (size_t i = sizeof unix_s; i-- > 0;)
        mk_buf_put_u8(&bytes, (uint8_t)(unix_s >> 8 * i));
    mk_buf_put(&bytes, signature->b, sizeof signature->b);
    mk_buf_printf(out, NOTE_DASH " %.*s ", (int)k->name.n, k->name.p);
    mk_base64_put(out, mk_buf_bytes(&bytes));
    mk_buf_put_u8(out, '\n');
    mk_buf_done(&bytes);
}

static bool note_is_signed(const struct tlog_key *k, struct mk_bytes text, struct mk_reader sig)
{
    struct mk_buf message = {0};
    uint64_t unix_s = 0;
    bool good;

    if (k->type == TLOG_ECDSA)
        return mk_spki_ecdsa_verify(k->key, text, MK_BYTES(sig.p, sig.n)) == 0;
    if (k->type == TLOG_COSIGNATURE) {
        for (size_t i = 0; i < sizeof unix_s; i++)
            unix_s = unix_s << 8 | mk_read_u8(&sig);
        tlog_cosignature_message(&message, unix_s, text);
        text = mk_buf_bytes(&message);
    }
    good =
        sig.n == sizeof(struct mk_signature) &&
        mk_verify((const struct mk_peer *)k->key.p, text, (const struct mk_signature *)sig.p) == 0;
    mk_buf_done(&message);
    return good;
}

int tlog_note_verify(const struct tlog_note *n, const struct tlog_key *k)
{
    struct mk_b32 hash = note_key_hash(k);
    struct mk_str lines = n->signatures, name;
    struct mk_buf line = {0};
    int rv = MK_ENOTFOUND;

    while (rv != MK_ESIGNATURE && note_next(&lines, &name, &line)) {
        struct mk_reader signature = {line.p + NOTE_ID_BYTES, line.n - NOTE_ID_BYTES, false};

        if ((k->name.n == 0 || mk_str_eq(name, k->name)) &&
            memcmp(line.p, hash.b, NOTE_ID_BYTES) == 0)
            rv = note_is_signed(k, MK_BYTES(n->text.p, n->text.n), signature) ? 0 : MK_ESIGNATURE;
    }
    mk_buf_done(&line);
    return rv;
}
