/* envelope.h - the formats of private messages and files (docs/spec/private-messages.md).
 *
 * Nonces and file keys are hashes of the author's secret key, a salt and the plaintext. So a retry
 * produces the same bytes, and two plaintexts never share a nonce, even after a restore. */
#ifndef DOOR_DATA_ENVELOPE_H
#define DOOR_DATA_ENVELOPE_H

#include "workspace/workspace.h"

/* Each format begins with a line for those whose gateway does not know it. */
#define DOOR_ENVELOPE_NOTICE \
    "[Encrypted private message, format 1. Its recipient needs coalition newer than 0.3.0.]\n"
#define DOOR_FILE_NOTICE \
    "[Encrypted private file, format 1. Its recipient needs coalition newer than 0.3.0.]\n"
#define DOOR_FILE_PUBLIC_NAME "private.enc"

#define DOOR_FILE_KEY_TABLE(F, S)                      \
    F(S, mk_id, artifact) /* hash of the ciphertext */ \
    F(S, mk_id, key)                                   \
    F(S, workspace_name, name)
MK_STRUCT_DECLARE(door_file_key, DOOR_FILE_KEY_TABLE)
MK_SEQ_DECLARE(door_file_keys, door_file_key)

#define DOOR_ENVELOPE_TABLE(F, S)                  \
    F(S, mk_id, deployment) /* of the workspace */ \
    F(S, mk_peer, author)                          \
    F(S, mk_peer, to)                              \
    F(S, mk_u64, sent_ms)                          \
    F(S, mk_blob, text)                            \
    F(S, door_file_keys, files)
MK_STRUCT_DECLARE(door_envelope, DOOR_ENVELOPE_TABLE)

bool door_body_is_private(struct mk_bytes body);
/** *ret_body is lent from a. False: e->to is not a valid public key. */
bool door_envelope_encrypt(struct mk_bytes *ret_body, const struct door_envelope *e,
                           const struct mk_key *author, const struct mk_id *salt,
                           struct mk_arena *a);
/** *ret is lent from a. False: the message is not from or to `own`, or its body is damaged or was
 * copied from another message. The caller verifies the message's signature. */
[[nodiscard]] bool door_envelope_decrypt(struct door_envelope *ret,
                                         const struct workspace_letter *message,
                                         const struct mk_id *deployment, const struct mk_key *own,
                                         struct mk_arena *a);

bool door_file_is_private(struct mk_bytes file);
/** Replaces a file's content by its ciphertext. The result borrows name. */
struct door_file_key door_file_encrypt(struct mk_buf *io, struct mk_str name,
                                       const struct mk_key *author, const struct mk_id *salt);
/** Is it the one key and name with which the file was encrypted? Only the header is read. */
bool door_file_key_fits(const struct door_file_key *k, struct mk_bytes file);
/** Appends the plaintext to out. False: the key does not fit, or the file is damaged. */
[[nodiscard]] bool door_file_decrypt(struct mk_buf *out, const struct door_file_key *k,
                                     struct mk_bytes file);

#endif
