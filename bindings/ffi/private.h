/* private.h - what the files of this folder share. The library does not export it. */
#ifndef FFI_PRIVATE_H
#define FFI_PRIVATE_H

#include "ffi/ffi.h"

#include <internal/pin.h>

/** An error's line for a callback, in which mkf_error_cause() finds the cause; lent from room.
 * fault may be NULL. */
struct mk_bytes mkf_error_line(struct mk_fault *room, int status, const struct mk_fault *fault);
/** Returns the status of a _begin, and says in err that nothing was sent unless it is 0. */
int mkf_begun(int status, char *err);
/** Calls done with the result, which it frees, or with the error's line. */
void mkf_finish(mkf_done *done, void *arg, int status, struct mk_buf *result,
                const struct mk_fault *fault);
/** Appends pc(bytes). */
void mkf_put_sized(struct mk_buf *out, struct mk_bytes b);
/** Appends a `reply` of ffi.h: the answer, or the error. */
void mkf_put_reply(struct mk_buf *out, int status, struct mk_bytes answer,
                   const struct mk_fault *fault);
struct coa_component;
/** Appends the JSON of mkf_bound_calls(). */
void mkf_put_calls(struct mk_buf *out, const struct coa_component *c, struct mk_arena *arena);
struct mk_read_transaction *mkf_read_transaction(const struct mkf_read *r);
/** Makes the agent lend it. */
void mkf_lend(struct mkf_agent *a, struct mk_bytes b, struct mkf_bytes *ret);
/** Lends pc(*value). */
void mkf_lend_encoded(struct mkf_agent *a, const struct mk_type *type, const void *value,
                      struct mkf_bytes *ret);
const struct mk_surface_spec *mkf_spec(const struct mkf_surface *s);
/** NULL: none of that name, and no layout. One of a layout is built in arena. */
const struct mk_type *mkf_type(const char *name, struct mk_arena *arena);
struct coa_surfaces;
/** Appends the lines of mkf_bound_grown(). */
void mkf_put_grown(struct mk_buf *out, struct coa_surfaces surfaces);
/** Appends a further member of a JSON object, with its comma. */
void mkf_put_field(struct mk_buf *out, const char *name, const struct mk_type *t,
                   const void *value);
int mkf_parse_id(struct mk_id *ret, const char *what, const char *hex, char *err);
struct coa_coalition_file;
/** Reads a file and compares its fingerprint unless expect is NULL. End it with _done in any case.
 */
int mkf_file_open(struct coa_coalition_file *ret, const char *path, const char *expect, char *err);
/** A roster and addresses out of "<peer>@host:port" texts, in arena. */
int mkf_roster(struct mk_roster *ret, struct mk_str **ret_addresses, const struct mk_id *deployment,
               const char *const *addresses, size_t n, struct mk_arena *arena, char *err);
/** n 0: OPEN. Into arena. */
int mkf_acl(struct mk_acl_composition *ret, const uint8_t *p, size_t n, struct mk_arena *arena,
            char *err);
struct mk_consumer *mkf_consumer_of(struct mkf_consumer *c);
const struct coa_coalition_file *mkf_parsed(const struct mkf_file *f);
/** mkf_feed_open() with callbacks. */
int mkf_feed_follow(struct mk_bond *b, struct mk_feed **ret, const struct mkf_surface *s, int from,
                    const char *after, const struct mk_feed_cbs *cbs, void *owner, char *err);
/** Appends the text of the feed's cursor, if it has one. */
void mkf_feed_cursor_put(struct mk_buf *out, const struct mk_feed *f);
/** Appends one answer of mkf_signer_request(). */
struct signer_call;
void mkf_signer_answer_put(struct mk_buf *out, const struct signer_call *c);

struct coa_coalition_file;
/** coa_file_open() from the disk. */
int mkf_open_file(struct coa_coalition_file *ret, const char *path, char *err);

#endif
