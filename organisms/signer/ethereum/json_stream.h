/* json_stream.h - reads JSON of any size piece by piece, where jansson would build a whole tree.
 *
 * Errors latch: after the first one the input reads as ended, and `failed` and `fault` say why. */
#ifndef ORGANISMS_SIGNER_JSON_STREAM_H
#define ORGANISMS_SIGNER_JSON_STREAM_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

/** Set `rest`, `refill` or both, and zero the other fields. */
struct signer_json {
    struct mk_bytes rest; /* not read yet; borrowed */
    /** Puts the next piece into `rest`, which stays empty at the end of the input. */
    int (*refill)(struct signer_json *s, struct mk_fault *reterr);
    bool failed;
    struct mk_fault fault;

    struct mk_buf token; /* private from here on */
    size_t newlines;
    bool at_first; /* of a container's items */
};

/** Skips a byte order mark. */
void signer_json_begin(struct signer_json *s);
/** Checks that nothing follows the value, and frees the reader. MK_EMALFORMED after any error. */
int signer_json_end(struct signer_json *s, struct mk_fault *reterr);

/** Enters the next value if it begins with this bracket. Any other value is skipped. */
bool signer_json_enter(struct signer_json *s, char bracket);
/** Is there another item of the list, or member of the object? Then read or skip its value. The
 * name is lent until the next call. */
bool signer_json_item(struct signer_json *s);
bool signer_json_member(struct signer_json *s, struct mk_str *ret_name);
/** Consumes a value. Returns a string's content or another scalar's text, and "" for a container;
 * lent until the next call. */
struct mk_str signer_json_value(struct signer_json *s);

#endif
