/* private.h - private messages and files, for `say`, `wait`, `verify`, `attach` and `fetch`.
 *
 * Both are encrypted before they leave the call, and then travel like any other. The key of a file
 * stays in the author's agent directory until a private message carries it. */
#ifndef DOOR_TOOLS_PRIVATE_H
#define DOOR_TOOLS_PRIVATE_H

#include "gateway/data/envelope.h"
#include "gateway/tools/workspace.h"

/** Does the call have `private`? A `say` is also private if it cites a private message, or if it is
 * to one member, has no `public` and cites no task. The cited items must be here (door_cites()). */
bool door_private_is_wanted(struct door_call *c);
/** Refuses `public` where that is so. */
[[nodiscard]] bool door_private_check_choice(struct door_call *c);
/** Does the call have `private` or `public`? */
bool door_private_is_chosen(const struct door_call *c);
/** Is there mail, and does the argument `to` name a member whose key has not changed? */
[[nodiscard]] bool door_private_check_recipient(struct door_call *c,
                                                const struct door_surface *mail,
                                                const struct mk_opt_peer *to);
/** Encrypts a text, with the keys of the call's attachments. plan is {sent_ms, to}. */
bool door_private_encrypt(struct door_call *c, struct mk_bytes *io_body, const json_t *plan);
/** The content of any genuine message, lent for the step. Sets `private`, `unreadable` and
 * its author's door_member_marks() in io_row. The text of an unreadable one is empty. */
struct door_envelope door_private_read(struct door_call *c, json_t *io_row,
                                       const struct door_surface *mail,
                                       const struct workspace_letter *message);
/** If the item of `verify` is a private message of this agent, puts the plaintext into it. */
bool door_private_reveal(struct door_call *c, json_t *io_item, const struct door_found *f);

/** Until a private file is attached, another attempt gets the same ciphertext, and so resumes. */
struct door_private_upload {
    struct mk_id id, salt;
    struct door_file_key key;
};
/** Encrypts a file for `attach`. *ret borrows name. */
bool door_private_encrypt_file(struct door_call *c, struct door_private_upload *ret,
                               struct mk_buf *io, struct mk_str name);
/** Call the first before anything is sent, and the second once the file is attached. */
[[nodiscard]] bool door_private_save_upload(struct door_call *c,
                                            const struct door_private_upload *u);
void door_private_end_upload(struct door_call *c, const struct door_private_upload *u);
/** Stores a delivered message that has the keys of files, since it will leave the stream. item is
 * its encoding. */
[[nodiscard]] bool door_private_keep_message(struct door_call *c,
                                             const struct workspace_letter *message,
                                             struct mk_bytes item);
/** Deletes those of them that `erased` has, as {author: {hash of the act: true}} in hex. */
int door_private_forget_messages(struct door *d, const json_t *erased, struct mk_fault *reterr);
/** Refuses a private file in a public place, and a public file in a private message that was not
 * queued. */
[[nodiscard]] bool door_private_check_attachment(struct door_call *c, const struct mk_id *artifact);
/** Replaces a fetched file by its plaintext. *ret_name is lent for the step. */
[[nodiscard]] bool door_private_decrypt_file(struct door_call *c, struct mk_buf *io,
                                             struct mk_str *ret_name, const struct mk_id *artifact);
/** The same, but a missing or wrong key does not fail the call. MK_ENOTFOUND: the agent has no key;
 * MK_ECORRUPT: the file does not decrypt; MK_ESTALE: the call has failed or must wait. */
int door_private_try_file(struct door_call *c, struct mk_buf *io, struct mk_str *ret_name,
                          const struct mk_id *artifact);
/** Where the key of one of the agent's own files is; lent from a. */
const char *door_private_key_path(const struct door *d, const struct mk_id *artifact,
                                  struct mk_arena *a);
/** Has the agent attached or fetched that file as a private one? */
bool door_private_knows_file(const struct door *d, const struct mk_id *artifact,
                             struct mk_arena *a);

#endif
