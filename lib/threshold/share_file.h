/* share_file.h - shares at rest: the line "mosaik-share-v1 KDF SALT FRESH SEALED".
 *
 * A master key is derived once, from a key file or a password. Each writing seals under a new key
 * that is made of the master and FRESH. */
#ifndef ORGANISMS_THRESHOLD_SHARE_FILE_H
#define ORGANISMS_THRESHOLD_SHARE_FILE_H

#include "threshold/threshold.h"

#ifdef __cplusplus
extern "C" {
#endif

#define THRESHOLD_HELD_MAX 16u
#define THRESHOLD_SHARE_FILE_MAX 8192u /* bytes */
#define THRESHOLD_ARGON2_KIB 262144u
#define THRESHOLD_ARGON2_PASSES 3u

#define THRESHOLD_HELD_TABLE(F, S) \
    F(S, mk_u64, epoch)            \
    F(S, mk_u16, number)           \
    F(S, mk_b32, share) /* in the suite's encoding */
MK_STRUCT_DECLARE(threshold_held, THRESHOLD_HELD_TABLE)
MK_SEQ_DECLARE(threshold_helds, threshold_held)
/** The secrets of a ceremony that is under way. */
#define THRESHOLD_WORK_TABLE(F, S) \
    F(S, mk_u32, attempt)          \
    F(S, mk_b32, kex)              \
    F(S, mk_b32, seed)
MK_STRUCT_DECLARE(threshold_work, THRESHOLD_WORK_TABLE)
MK_OPTION_DECLARE(threshold_opt_work, threshold_work)
#define THRESHOLD_SHARE_FILE_TABLE(F, S) \
    F(S, mk_id, deployment)              \
    F(S, mk_u8, scheme)                  \
    F(S, threshold_blob, key)            \
    F(S, threshold_helds, held)          \
    F(S, threshold_opt_work, work)
MK_STRUCT_DECLARE(threshold_share_file, THRESHOLD_SHARE_FILE_TABLE)

/** An opened file in one piece, so that mk_wipe() erases it. `file` points into the rest. */
struct threshold_shares {
    struct threshold_share_file file;
    struct threshold_held held[THRESHOLD_HELD_MAX];
    uint8_t key[MK_POINT_LEN_MAX];
};

/** How a file is locked. */
struct threshold_lock {
    uint32_t kib, passes; /* of Argon2id; both 0: a key file */
    uint8_t salt[16];
    struct mk_id master;
};
/** Reads all but the master from a file's text. MK_EMALFORMED. */
MK_NODISCARD int threshold_lock_parse(struct threshold_lock *ret, struct mk_bytes text,
                                      struct mk_fault *reterr);
/** Derives the master from a key file's bytes or a password. As slow as mk_argon2id(), and it fails
 * alike. */
int threshold_lock_derive(struct threshold_lock *io, struct mk_bytes secret,
                          struct mk_fault *reterr);
/** Appends the line. fresh: new random bytes for each call. */
void threshold_shares_seal(const struct threshold_lock *lock, struct mk_buf *out,
                           const struct threshold_share_file *file, const uint8_t fresh[32]);
/** MK_EMALFORMED; MK_ESIGNATURE: another master, or damage. */
MK_NODISCARD int threshold_shares_open(const struct threshold_lock *lock,
                                       struct threshold_shares *ret, struct mk_bytes text,
                                       struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
