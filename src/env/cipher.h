/* cipher.h - encryption of the files in an env's directory (mosaik/encryption.h).
 *
 *   a box:   24 nonce | 16 tag | ciphertext           XChaCha20-Poly1305
 *   a file:  "MKENC001" | 8 fingerprint of the key | a box, bound to the file's path
 *
 * Each nonce is drawn at random. A counter would repeat after a crash or a truncation, and whenever
 * a host puts an older disk back. All calls may be made from a mk_work's run. */
#ifndef ENV_CIPHER_H
#define ENV_CIPHER_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

struct mk_env;

#define MK_BOX_MORE 40u                         /* bytes that a box has besides its content */
#define MK_CIPHER_FILE_MORE (16u + MK_BOX_MORE) /* and a file */

bool mk_env_encrypts(const struct mk_env *e);
/** MK_BOX_MORE if it encrypts, else 0. */
size_t mk_box_more(const struct mk_env *e);

/** Appends a box, or the content itself if e does not encrypt. `place` says where it belongs, and
 * opening it needs the same. */
void mk_box_put(struct mk_env *e, struct mk_buf *out, struct mk_bytes place,
                struct mk_bytes content);
/** Appends its content. MK_ECORRUPT, and out is as it was: this is no box for that key and place.
 */
[[nodiscard]] int mk_box_open(const struct mk_env *e, struct mk_buf *out, struct mk_bytes place,
                              struct mk_bytes box);

/** Appends the encrypted form of a whole file. e must encrypt. */
void mk_cipher_put_file(struct mk_env *e, struct mk_buf *out, const char *path,
                        struct mk_bytes content);
/** Does a file begin like an encrypted one? */
bool mk_cipher_is_file(struct mk_bytes file);
/** Appends the content of a whole file. e must encrypt. MK_EINVALID: it is not encrypted, or has
 * another key; MK_ECORRUPT. reterr names the path. */
[[nodiscard]] int mk_cipher_open_file(const struct mk_env *e, struct mk_buf *out, const char *path,
                                      struct mk_bytes file, struct mk_fault *reterr);

/** mk_file_load() and mk_file_store() go through the calls above if e encrypts. These never do:
 * they are for files that are also written in place, and protect their parts themselves. */
[[nodiscard]] int mk_file_load_raw(struct mk_env *e, const char *path, size_t max,
                                   struct mk_buf *out);
[[nodiscard]] int mk_file_store_raw(struct mk_env *e, const char *path, struct mk_bytes content);

#endif
