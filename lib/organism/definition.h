/* definition.h - an author's definition (coalition/organism.h) as a service. */
#ifndef ORGANISM_DEFINITION_H
#define ORGANISM_DEFINITION_H

#include "span/span.h"

#include <internal/reserved_commands.h>
#include <coalition/organism.h>

enum organism_kind {
    ORGANISM_COMMAND,
    ORGANISM_QUERY,
    ORGANISM_SOURCE,
    ORGANISM_START,
    ORGANISM_TIMER,
    ORGANISM_UPGRADE,
    ORGANISM_GAP, /* its input is the first and the last index, as varints */
};

struct organism_guest;
struct coa_code_module;

struct organism {
    struct coa_service service;
    const struct coa_organism *author;
    struct mk_machine_ops ops;
    struct coa_handler *own_queries; /* by surface; all zero unless it is MK_CLOSED_OWN_KEY */
    uint32_t first_tag;              /* of its commands */
    struct span_rules span;          /* of a composite */
    size_t frame_offset;             /* of a composite's struct span_frame in its content */
    struct mk_id type_hash;
    bool has_binding;  /* its rules are not in C, so the guard must not jump out of one */
    int (*fork)(void); /* an interpreter's own, or NULL */
    const struct organism_guest *guest;    /* guest.h; NULL: its rules are native */
    const struct coa_code_module *modules; /* its chain (code.h); none if it is native */
    size_t n_modules;
    unsigned first_surface; /* the machine's number for the author's surface 0 */
    struct mk_arena arena;
};

/** A struct without fields, which stands in for the types that an author leaves out. */
extern const struct mk_type organism_empty_type;
static inline const struct mk_type *organism_type_or_empty(const struct mk_type *t)
{
    return t != NULL ? t : &organism_empty_type;
}

/** NULL if the service was not made by coa_organism_define(). */
const struct organism *organism_of(const struct coa_service *s);
/** A command or query; NULL if there is no such one. */
const struct coa_handler *organism_handler(const struct organism *o, enum organism_kind kind,
                                           uint64_t index);
/** Appends a command or query as it travels. It asks for all fields that its answer has at that
 * revision. MK_EINVALID: there is no such one. */
int organism_put_call(const struct organism *o, struct mk_buf *out, enum organism_kind kind,
                      unsigned index, uint16_t revision, struct mk_bytes input,
                      struct mk_fault *reterr);
/** Encodes its input into a. MK_EINVALID as above, or for an invalid value. */
int organism_encode_input(const struct organism *o, struct mk_bytes *ret, enum organism_kind kind,
                          unsigned index, const void *input, struct mk_arena *a,
                          struct mk_fault *reterr);
/** Decodes its answer, if it has one and ret is not NULL. The value is lent from a. */
[[nodiscard]] int organism_decode_answer(const struct coa_handler *h, void *ret,
                                         struct mk_bytes answer, struct mk_arena *a,
                                         struct mk_fault *reterr);

/* composite.c */
/** Did it have a source at revision 0? Only then has its content the keys `members` and `enrol`. */
bool organism_began_composite(const struct coa_organism *author);
/** Adds the observed members to the content, and fills in o->span. MK_EINVALID. */
int organism_compose(struct organism *o, struct mk_fault *reterr);
/** Puts the observer framework around a machine, which is taken. */
int organism_observe(const struct organism *o, struct mk_machine **ret, struct mk_machine *inner,
                     const void *content, struct mk_fault *reterr);

#endif
