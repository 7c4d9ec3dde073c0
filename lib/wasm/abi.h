/* abi.h - version 1 of the interface between an organism's WebAssembly module, the guest, and its
 * host (spec/webassembly.md). A guest in C may include this file; it then declares the imports.
 *
 * The imports mirror bindings/ffi/organism.h, which has the meaning of each. Types are layouts, and
 * values are their encoded bytes. Each parameter and result is an i32, except that uint64_t is an
 * i64. A pointer is an offset in the guest's memory, needs no alignment, and is not kept. Texts are
 * UTF-8 with a length, not terminated. A range outside the memory traps.
 *
 * A guest exports:
 *
 *   memory               its only memory, of which the manifest limits the size
 *   rule(kind, index)    runs one rule. It has no result: the rule succeeds unless it calls
 *                        refuse() or fail(), or traps. It must return for a kind that it ignores.
 *   describe()           calls the define_ functions. Only `coalition build` calls it.
 *   initialize()         optional. `coalition build` calls it before describe(), on the same
 *                        instance. The memory that the two leave then replaces the module's own,
 *                        without a maximum. They must leave the globals and tables unchanged.
 *
 * Each call of rule() gets a fresh memory, globals and tables. Nothing else runs before it: a start
 * function is refused, and `_initialize` is not called, so rule() must run any constructors.
 * `unreachable` is the way to stop early; an earlier refuse() or fail() still decides the result.
 * memory.grow fails exactly at the manifest's limit, so running out of memory is an ordinary
 * failure, and there is no import for coa_halt().
 *
 * Growing the memory costs system calls, faults and a new instance, in every call. So let the
 * initial memory hold the heap of an ordinary call.
 *
 * An *interpreter* is a module that many organisms share. It imports its memory as env.memory
 * (wasm-ld --import-memory), and exports rule(), describe() and
 *
 *   initialize()         loads the author's program with build_file(). Only `coalition build` calls
 *                        it, and then describe() on the same instance.
 *
 * The memory that these two leave becomes the organism's module, which has no code. Only the memory
 * is kept, so they must leave the globals and tables as they found them. A stack pointer that is
 * back at its start is fine. The interpreter's data segments apply before initialize() only. */
#ifndef WASM_ABI_H
#define WASM_ABI_H

#include <stdint.h>

#define WASM_ABI_VERSION 1u
#define WASM_IMPORT_MODULE "coalition"

/** The same numbers and inputs as enum mkf_rule_kind. */
enum wasm_rule_kind {
    WASM_RULE_COMMAND, /* input: its fields, without the variant's number */
    WASM_RULE_QUERY,   /* likewise */
    WASM_RULE_SOURCE,  /* input: the item, or the key followed by the value */
    WASM_RULE_START,
    WASM_RULE_TIMER, /* input: the name, without a length */
    WASM_RULE_UPGRADE,
    WASM_RULE_GAP, /* input: first and last, as varints; index: the source */
};

/** Bytes that the host holds for the guest, which copies them with read(). */
enum wasm_slot {
    WASM_SLOT_INPUT,
    WASM_SLOT_CONTENT, /* the fields of the content that this module declares */
    WASM_SLOT_KEY,     /* of the last entry that next(), range_next() or range_step() found */
    WASM_SLOT_VALUE,   /* the same, or of get(), convert(), verify_proof() or build_file() */
    WASM_SLOT_ERROR,   /* the text of the last negative result */
};

/** Between the stored encoding of a type with added fields and the flat one (internal/growth.h). */
enum wasm_conversion {
    WASM_FROM_FLAT,
    WASM_TO_FLAT,
    WASM_KNOWN_TO_FLAT, /* it skips the fields that the layout lacks */
};

/* These structs are little endian, and have no hidden padding. */
struct wasm_context {
    uint64_t time_ms;
    uint8_t sender[32]; /* of a command; of a source or gap, its member's stable id; else zero */
    uint8_t deployment[32];
    uint32_t n_input, n_content; /* the lengths of those slots */
    uint16_t revision;
    uint8_t from_member, from_operator;
    uint32_t reserved;
}; /* 88 bytes */

/** All zero at the start of a range. */
struct wasm_range_cursor {
    uint64_t count;
    uint64_t n_last;
    uint8_t last[512];
}; /* 528 bytes */

struct wasm_proven {
    uint64_t version, time_ms, epoch;
    uint8_t deployment[32];
    uint64_t present; /* 1: WASM_SLOT_VALUE has the value */
}; /* 64 bytes */

/* Negative results. WASM_SLOT_ERROR has the text. */
#define WASM_INVALID (-2)  /* MK_EINVALID: a layout is malformed, or a value does not fit it */
#define WASM_REFUSED (-11) /* MK_EREFUSED: the proof is not valid; the text never changes */

#define WASM_SURFACE_ORDERED 1u /* a flag of define_surface() and define_source() */
/* For define_surface(), an enum mk_closure is shifted by this into `since`, and the revision that
 * closes the surface into `flags`. An earlier `coalition build` would ignore an unknown flag, and
 * leave the surface open, but it refuses such a `since`. */
#define WASM_CLOSED_SHIFT 16u

#if defined(__wasm__) || defined(WASM_GUEST)
#define WASM_IMPORT(name) \
    __attribute__((import_module(WASM_IMPORT_MODULE), import_name(#name))) wasm_import_##name

/* --- in rule(), and at build time ------------------------------------------------------------- */

/** Returns the slot's length, and copies it if that is at most `capacity`. */
uint32_t WASM_IMPORT(read)(uint32_t slot, void *out, uint32_t capacity);
/** The first refusal or failure decides, and all writes are then dropped. Both return. At build
 * time either makes the build fail with that text. */
void WASM_IMPORT(refuse)(const char *text, uint32_t n);
void WASM_IMPORT(fail)(const char *why, uint32_t n);
/** The guest's output. `coalition build`, `up` and `check organism` show it. A host discards it,
 * but logs its end if the rule traps. */
void WASM_IMPORT(log)(const char *text, uint32_t n);

void WASM_IMPORT(blake3)(uint8_t out[32], const void *data, uint32_t n);
void WASM_IMPORT(sha256)(uint8_t out[32], const void *data, uint32_t n);
void WASM_IMPORT(keccak256)(uint8_t out[32], const void *data, uint32_t n);
/** As mkf_digest(), so the value is flat (mk_encode_flat()). 0 or WASM_INVALID. */
int32_t WASM_IMPORT(digest)(uint8_t out[32], const char *layout, uint32_t n_layout,
                            const void *value, uint32_t n_value);
/** As mkf_value_convert(), with enum wasm_conversion. 0, and WASM_SLOT_VALUE has the result; or
 * WASM_INVALID. */
int32_t WASM_IMPORT(convert)(const char *layout, uint32_t n_layout, uint32_t conversion,
                             const void *value, uint32_t n_value);
/** As mkf_verify(). 1, 0 or WASM_INVALID. */
int32_t WASM_IMPORT(verify)(const uint8_t signer[32], const uint8_t domain[32], const char *layout,
                            uint32_t n_layout, const void *value, uint32_t n_value,
                            const void *signature, uint32_t n_signature);
/** 1 or 0. */
int32_t WASM_IMPORT(verify_ed25519)(const void *key, uint32_t n_key, const void *message,
                                    uint32_t n_message, const void *signature,
                                    uint32_t n_signature);
int32_t WASM_IMPORT(verify_secp256k1)(const void *signer, uint32_t n_signer, const void *digest,
                                      uint32_t n_digest, const void *signature,
                                      uint32_t n_signature);
/** As mkf_verify_proof(), or with WASM_SURFACE_ORDERED mkf_verify_ordered_proof(). layout is "K>V",
 * and the value is flat. 0, WASM_REFUSED or WASM_INVALID. */
int32_t WASM_IMPORT(verify_proof)(struct wasm_proven *out, const void *proof, uint32_t n_proof,
                                  const void *anchor, uint32_t n_anchor, const char *map,
                                  uint32_t n_map, const char *layout, uint32_t n_layout,
                                  const void *key, uint32_t n_key, uint32_t flags);

/* --- in rule() only; elsewhere they trap. Surfaces count from 0, as the guest declared them. -- */

void WASM_IMPORT(context)(struct wasm_context *out);
void WASM_IMPORT(caller)(uint8_t out[32]);
/** These four return 1 and set the slots, or return 0. */
int32_t WASM_IMPORT(get)(uint32_t map, const void *key, uint32_t n_key);
int32_t WASM_IMPORT(next)(uint32_t map, uint8_t cursor[32]);
/** query is that of mkf_rule_range_next(). */
int32_t WASM_IMPORT(range_next)(uint32_t map, const void *query, uint32_t n,
                                struct wasm_range_cursor *cursor);
/** The same for an encoded struct mk_range, whose bounds are sort keys. */
int32_t WASM_IMPORT(range_step)(uint32_t map, const void *range, uint32_t n,
                                struct wasm_range_cursor *cursor);
/** mk_sort_key_prefix() for an ordered map. Returns the length. After -1 the rule has been refused
 * or has failed, as in coa_range_narrow(). */
int32_t WASM_IMPORT(sort_key)(uint32_t map, uint8_t out[512], const void *fields, uint32_t n,
                              uint32_t partial);
uint64_t WASM_IMPORT(count)(uint32_t surface);
void WASM_IMPORT(set)(uint32_t map, const void *key, uint32_t n_key, const void *value,
                      uint32_t n_value);
void WASM_IMPORT(delete)(uint32_t map, const void *key, uint32_t n_key);
void WASM_IMPORT(append)(uint32_t stream, const void *item, uint32_t n);
void WASM_IMPORT(answer)(const void *answer, uint32_t n);
void WASM_IMPORT(set_timer)(const char *name, uint32_t n, uint64_t at_ms);

/* --- at build time only; in a rule they trap. An empty text stands for NULL. ------------------ */

/** Comes first, once. In `about`, descriptions may follow the organism's own: for each the byte
 * 0x1e, "surface", "command" or "query", a tab, its name, a tab, and the text. They have no import
 * of their own, because release 0.5.0 refuses a module with an unknown one. */
void WASM_IMPORT(define_organism)(const char *type, uint32_t n_type, const char *about,
                                  uint32_t n_about, uint32_t revision);
void WASM_IMPORT(define_content)(const char *layout, uint32_t n_layout, const char *defaults,
                                 uint32_t n_defaults, uint32_t n_added);
void WASM_IMPORT(define_surface)(const char *name, uint32_t n_name, const char *layout,
                                 uint32_t n_layout, uint32_t since, uint32_t flags);
void WASM_IMPORT(define_command)(const char *name, uint32_t n_name, const char *input,
                                 uint32_t n_input, const char *answer, uint32_t n_answer,
                                 uint32_t since);
void WASM_IMPORT(define_query)(const char *name, uint32_t n_name, const char *input,
                               uint32_t n_input, const char *answer, uint32_t n_answer,
                               uint32_t since);
void WASM_IMPORT(define_source)(const char *role, uint32_t n_role, const char *name,
                                uint32_t n_name, const char *layout, uint32_t n_layout,
                                uint32_t since, uint32_t flags);
/** For the source that was declared last. */
void WASM_IMPORT(define_adoption)(uint32_t source_revision, uint32_t since);
/** rule() also gets WASM_RULE_GAP. */
void WASM_IMPORT(define_gaps)(void);
/** The organism has a driver or settings. The build then fails, and says that it cannot. */
void WASM_IMPORT(define_driver)(void);
/** Asks `coalition build` for a file, by a name that the two agree on. 1: it is in
 * WASM_SLOT_VALUE. 0: there is none. */
int32_t WASM_IMPORT(build_file)(const char *name, uint32_t n);
#endif

#endif
