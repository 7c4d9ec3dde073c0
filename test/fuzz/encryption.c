/* encryption.c - an encrypted store as its host may leave it: whole files, and slots of the log.
 * Whatever is read from either is what was written under the key. */
#include "targets.h"

#include "env/cipher.h"
#include "env/env_ops.h"
#include "store/frame.h"
#include "store/record.h"

#include <mosaik/encryption.h>

#include <string.h>

#define ENCRYPTION_TEXT "what the host may not see"
#define ENCRYPTION_CONTENT mk_str_bytes(MK_STR(ENCRYPTION_TEXT))
#define ENCRYPTION_PATH "readers/a"

static const uint8_t encryption_log_key[MK_FRAME_KEY] = {2};

static void encryption_entropy(struct mk_env *e, void *out, size_t n)
{
    (void)e;
    memset(out, 7, n);
}

static struct mk_env *encryption_env(void)
{
    static const struct mk_env_ops ops = {.entropy = encryption_entropy};
    static struct mk_env env;

    if (env.ops == NULL) {
        mk_env_base_init(&env, &ops);
        mk_encrypt_files(&env, (uint8_t[32]){1});
    }
    return &env;
}

bool fuzz_encrypted_file(const uint8_t *p, size_t n)
{
    const struct mk_env *e = encryption_env();
    struct mk_buf content = {0};
    const bool opened =
        mk_cipher_open_file(e, &content, ENCRYPTION_PATH, MK_BYTES(p, n), NULL) == 0;

    FUZZ_CHECK(mk_cipher_open_file(e, &content, "elsewhere", MK_BYTES(p, n), NULL) != 0);
    FUZZ_CHECK(content.n == 0 || (opened && mk_str_is(mk_buf_str(&content), ENCRYPTION_TEXT)));
    mk_buf_done(&content);
    return opened;
}

void fuzz_make_encrypted_file(struct fuzz_random *r, struct mk_buf *out)
{
    mk_cipher_put_file(encryption_env(), out, ENCRYPTION_PATH,
                       fuzz_below(r, 4) > 0 ? ENCRYPTION_CONTENT : MK_BYTES("", 0));
}

/* An entry's index is the number of its frame, so one that was moved would show. */
static void encryption_check_record(const struct mk_record *record, uint64_t seq)
{
    FUZZ_CHECK(record->kind == MK_REC_ENTRY && record->index == seq);
    FUZZ_CHECK(mk_bytes_eq(record->bytes, ENCRYPTION_CONTENT));
}

static void encryption_salvage(struct mk_bytes slot, uint64_t at)
{
    struct mk_record record;
    struct mk_salvage s;

    if (!mk_frame_salvage(&s, slot, at, encryption_log_key, 0, 0))
        return;
    FUZZ_CHECK(s.size > 0);
    for (unsigned i = 0; i < s.n_runs; i++) {
        while (s.runs[i].good && mk_record_take(&record, &s.runs[i].records))
            encryption_check_record(&record, s.seq);
    }
    mk_free(s.runs);
}

/* As a recovery goes: the whole frames, and what is left of a damaged one before each. */
bool fuzz_encrypted_log(const uint8_t *p, size_t n)
{
    uint8_t *plain = n > 0 ? mk_memdup(p, n) : mk_alloc(1);
    const struct mk_bytes slot = {plain, n};
    struct mk_frame frame;
    uint64_t at = 0, found;
    bool whole = true;

    mk_frames_decrypt(plain, n, encryption_env());
    for (; mk_frame_scan(&frame, &found, slot, at, encryption_log_key, 1, 0);
         at = found + frame.size) {
        struct mk_bytes run = {0};
        struct mk_record record;

        whole &= found == at;
        encryption_salvage(slot, at);
        while (mk_frame_record(&record, &frame.runs, &run))
            encryption_check_record(&record, frame.seq);
    }
    encryption_salvage(slot, at);
    mk_free(plain);
    return whole && at == n;
}

void fuzz_make_encrypted_log(struct fuzz_random *r, struct mk_buf *out)
{
    for (uint64_t seq = 1, last = 1 + fuzz_below(r, 3); seq <= last; seq++) {
        struct mk_buf frame = {0};
        size_t run = 0;

        mk_buf_grow(&frame, MK_FRAME_HEADER);
        for (uint64_t i = fuzz_below(r, 4); i > 0; i--)
            mk_frame_add(&frame, &run,
                         &(struct mk_record){MK_REC_ENTRY, 1 + (uint32_t)fuzz_below(r, 2),
                                             .index = seq, .term = 1, .type = 1,
                                             .bytes = ENCRYPTION_CONTENT});
        mk_frame_seal(&frame, encryption_log_key, 1, seq);
        mk_frame_encrypt(&frame, encryption_log_key, encryption_env());
        FUZZ_CHECK(memmem(frame.p, frame.n, ENCRYPTION_TEXT, strlen(ENCRYPTION_TEXT)) == NULL);
        mk_buf_put(out, frame.p, frame.n);
        mk_buf_done(&frame);
    }
}
