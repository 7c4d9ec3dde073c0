/* share_file.c - see share_file.h. */
#include "threshold/share_file.h"
#include "web/text.h"

#include <string.h>

#define SHARE_MAGIC "mosaik-share-v1"
#define SHARE_FRESH_LEN 32u

MK_STRUCT_DEFINE(threshold_held, "HeldShare", THRESHOLD_HELD_TABLE)
MK_SEQ_DEFINE(threshold_helds, threshold_held, THRESHOLD_HELD_MAX, 0)
MK_STRUCT_DEFINE(threshold_work, "CeremonyWork", THRESHOLD_WORK_TABLE)
MK_OPTION_DEFINE(threshold_opt_work, threshold_work)
MK_STRUCT_DEFINE(threshold_share_file, "ShareFile", THRESHOLD_SHARE_FILE_TABLE)

struct share_line {
    struct threshold_lock lock;
    uint8_t fresh[SHARE_FRESH_LEN], sealed[THRESHOLD_SHARE_FILE_MAX / 2];
    size_t n_sealed;
};

static bool share_parse_kdf(struct threshold_lock *ret, struct mk_str kdf)
{
    uint64_t kib, passes;

    *ret = (struct threshold_lock){0};
    if (mk_str_is(kdf, "file"))
        return true;
    if (!mk_str_is(mk_str_cut(&kdf, ','), "argon2id") ||
        mk_str_u64(&kib, mk_str_cut(&kdf, ','), UINT64_MAX) != 0 ||
        mk_str_u64(&passes, kdf, UINT64_MAX) != 0)
        return false;
    ret->kib = (uint32_t)kib;
    ret->passes = (uint32_t)passes;
    return kib > 0 && kib <= MK_ARGON2_KIB_MAX && passes > 0 && passes <= MK_ARGON2_PASSES_MAX;
}

static int share_parse(struct share_line *ret, struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_str rest = web_trim(text), magic = mk_str_cut(&rest, ' ');
    struct mk_str kdf = mk_str_cut(&rest, ' '), salt = mk_str_cut(&rest, ' ');
    struct mk_str fresh = mk_str_cut(&rest, ' ');

    ret->n_sealed = rest.n / 2;
    if (!share_parse_kdf(&ret->lock, kdf) || !mk_str_is(magic, SHARE_MAGIC) ||
        ret->n_sealed > sizeof ret->sealed ||
        mk_unhex(ret->lock.salt, sizeof ret->lock.salt, salt.p, salt.n) != 0 ||
        mk_unhex(ret->fresh, sizeof ret->fresh, fresh.p, fresh.n) != 0 ||
        mk_unhex(ret->sealed, ret->n_sealed, rest.p, rest.n) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a share file is one line of ASCII, \"" SHARE_MAGIC
                        " KDF SALT FRESH SEALED\"");
    return 0;
}

int threshold_lock_parse(struct threshold_lock *ret, struct mk_bytes text, struct mk_fault *reterr)
{
    struct share_line line;
    int rv = share_parse(&line, text, reterr);

    if (rv == 0)
        *ret = line.lock;
    return rv;
}

int threshold_lock_derive(struct threshold_lock *io, struct mk_bytes secret,
                          struct mk_fault *reterr)
{
    int rv = 0;

    if (io->kib == 0)
        io->master =
            mk_tagged("signer-master", THRESHOLD_PARTS({io->salt, sizeof io->salt}, secret));
    else
        rv = mk_argon2id(io->master.b, mk_bytes_str(secret), io->salt, io->kib, io->passes);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "Argon2id with %u KiB: %s", io->kib, mk_strerror(rv));
}

static void share_put_hex(struct mk_buf *out, const uint8_t *p, size_t n, char after)
{
    mk_hex((char *)mk_buf_grow(out, 2 * n + 1), p, n);
    out->p[out->n - 1] = (uint8_t)after;
}

/* Appends the authenticated beginning of the line, and returns the key of this writing. */
static struct mk_id share_head(const struct threshold_lock *lock, struct mk_buf *out,
                               const uint8_t *fresh)
{
    if (lock->kib == 0)
        mk_buf_put_str(out, SHARE_MAGIC " file ");
    else
        mk_buf_printf(out, SHARE_MAGIC " argon2id,%u,%u ", lock->kib, lock->passes);
    share_put_hex(out, lock->salt, sizeof lock->salt, ' ');
    share_put_hex(out, fresh, SHARE_FRESH_LEN, ' ');
    return mk_tagged("signer-file",
                     THRESHOLD_PARTS(MK_ID_BYTES(&lock->master), {fresh, SHARE_FRESH_LEN}));
}

void threshold_shares_seal(const struct threshold_lock *lock, struct mk_buf *out,
                           const struct threshold_share_file *file, const uint8_t fresh[32])
{
    struct mk_buf plain = {0}, sealed = {0};
    size_t start = out->n;
    struct mk_id key = share_head(lock, out, fresh);

    mk_buf_reserve(&plain, THRESHOLD_SHARE_FILE_MAX);
    mk_encode(&plain, &threshold_share_file_type, file);
    mk_seal(&sealed, key.b, MK_BYTES(out->p + start, out->n - start), mk_buf_bytes(&plain));
    share_put_hex(out, sealed.p, sealed.n, '\n');
    mk_wipe(&key, sizeof key);
    mk_buf_wipe(&plain);
    mk_buf_done(&sealed);
}

static int share_decode(struct threshold_shares *ret, struct mk_bytes plain,
                        struct mk_fault *reterr)
{
    struct threshold_share_file *f = &ret->file;
    struct mk_arena arena = {0};
    int rv = 0;

    if (mk_decode(f, &threshold_share_file_type, plain, &arena, NULL) != 0 ||
        f->key.n > sizeof ret->key)
        rv = mk_fault(reterr, MK_EMALFORMED, "it opens, but holds no shares");
    if (rv == 0 && f->key.n > 0)
        memcpy(ret->key, f->key.p, f->key.n);
    if (rv == 0 && f->held.n > 0) {
        memcpy(ret->held, f->held.v, f->held.n * sizeof *ret->held);
        mk_wipe((void *)f->held.v, f->held.n * sizeof *ret->held);
    }
    f->key.p = ret->key;
    f->held.v = ret->held;
    mk_arena_done(&arena);
    return rv;
}

int threshold_shares_open(const struct threshold_lock *lock, struct threshold_shares *ret,
                          struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_buf head = {0}, plain = {0};
    struct share_line line;
    struct mk_id key;
    int rv = share_parse(&line, text, reterr);

    if (rv != 0)
        return rv;
    key = share_head(lock, &head, line.fresh);
    if (mk_unseal(&plain, key.b, mk_buf_bytes(&head), MK_BYTES(line.sealed, line.n_sealed)) == 0)
        rv = share_decode(ret, mk_buf_bytes(&plain), reterr);
    else
        rv = mk_fault(reterr, MK_ESIGNATURE, "it is locked with another %s, or damaged",
                      lock->kib == 0 ? "key" : "password");
    mk_wipe(&key, sizeof key);
    mk_buf_wipe(&plain);
    mk_buf_done(&head);
    return rv;
}
