/* growth.h - types that gain fields and variants in later revisions (spec/identity.md, "Growing a
 * layout"). It is not installed; mosaik/datum.h has what authors and readers need.
 *
 * An *addition* is a field or variant with mk_field.since > 0. A value is encoded as its *base*,
 * which leaves out the added fields, and a *trailer* that holds those which are present. */
#ifndef INTERNAL_GROWTH_H
#define INTERNAL_GROWTH_H

#include <mosaik/machine.h>

/* In mk_type.flags of an outermost type: mk_decode() treats it as mk_decode_known() does. Readers
 * set it on the values and answers of an author's organism, and on nothing else. */
#define MK_TYPE_OPEN 16u

#define MK_GROWTHS_MAX 64u /* revisions that add fields to one type */

/* Added to the number of a command or query, it asks for the answer with its added fields. Without
 * it the answer is the base alone, which every earlier client decodes. */
#define MK_FULL_ANSWER_TAG 500000u

/* How a decoder that skips unknown fields reports an unknown variant. */
#define MK_LATER_VARIANT \
    "unknown variant; if a later revision added it, fetch the new handshake or update your types"

/* Gives a decoder's fault its cause, and is err. A module's guest library has no use for causes,
 * and leaves them out. */
#ifdef MK_WITHOUT_CAUSES
#define MK_NO_VARIANT(fault, is_open, err) (err)
#else
#define MK_NO_VARIANT(fault, is_open, err) mk_fault_no_variant(fault, is_open, err)
int mk_fault_no_variant(struct mk_fault *f, bool is_open, int err);
#endif

/* --- types ------------------------------------------------------------------------------------ */

/** mk_type_of_layout() for a text of mk_layout_at(). It also applies mk_growth_check(). Nothing
 * certifies the additions in such a text, so a proof must not supply it. */
MK_NODISCARD int mk_type_of_grown_layout(const struct mk_type **ret_key, const struct mk_type **ret,
                                         struct mk_str layout, struct mk_arena *a,
                                         struct mk_fault *reterr);

enum mk_growth_place {
    MK_GROWTH_VALUE,
    MK_GROWTH_ARGUMENTS, /* all fields of the outermost struct may be additions */
    MK_GROWTH_FIXED,     /* a key or a configuration, which may gain only variants */
};
/** Does each addition stand where a type can grow? MK_EINVALID with its name and the reason. */
MK_NODISCARD int mk_growth_check(const struct mk_type *t, enum mk_growth_place place,
                                 struct mk_fault *reterr);

/** The addition with the highest `since` anywhere in t; NULL if there is none, or t is NULL. */
const struct mk_field *mk_type_newest(const struct mk_type *t);
/** The same among those up to a revision. */
const struct mk_field *mk_type_newest_at(const struct mk_type *t, uint16_t revision);
/** The last revision, up to `revision`, that added a field to t; 0: none did. */
uint16_t mk_type_grown_at(const struct mk_type *t, uint16_t revision);
/** t with MK_TYPE_OPEN, lent from a and t; t itself if it is NULL or holds no struct or enum. */
const struct mk_type *mk_type_open(const struct mk_type *t, struct mk_arena *a);
/** The same for the key and the value of a surface. */
void mk_surface_open(struct mk_surface_spec *io, struct mk_arena *a);

/* --- values ----------------------------------------------------------------------------------- */

/** An addition after `revision` that a valid value uses; NULL: none. */
const struct mk_field *mk_value_after(const struct mk_type *t, const void *value,
                                      uint16_t revision);

/** mk_decode() as by a program whose type ends at `revision`, whatever t's flags say. With `open`
 * it skips later fields, as mk_decode_known() does; without, it rejects them. */
MK_NODISCARD int mk_decode_at(void *ret, const struct mk_type *t, struct mk_bytes in,
                              uint16_t revision, bool open, struct mk_arena *arena,
                              struct mk_fault *reterr);
/** Does this error of a decoder say MK_LATER_VARIANT? */
bool mk_is_later_variant(const struct mk_fault *fault);
/** Appends the base alone, which a program with the first layout decodes. */
void mk_encode_base(struct mk_buf *out, const struct mk_type *t, const void *value);

/* The *flat* encoding has every field in its place, as a stock postcard library writes the type.
 * Bindings convert to and from it. It is never stored or sent. */
void mk_encode_flat(struct mk_buf *out, const struct mk_type *t, const void *value);
MK_NODISCARD int mk_decode_flat(void *ret, const struct mk_type *t, struct mk_bytes in,
                                struct mk_arena *arena, struct mk_fault *reterr);

#endif
