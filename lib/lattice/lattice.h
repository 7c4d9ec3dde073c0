/* lattice.h - what the six organisms of a lattice share: slots, sources, signed records and seats
 * (spec/lattice.md). machine.h and driver.h have the common parts of their machines and drivers. */
#ifndef ORGANISMS_LATTICE_H
#define ORGANISMS_LATTICE_H

#include "evm/evm.h"

#include <mosaik/crypto.h>
#include <mosaik/evidence.h>
#include <mosaik/values.h>

#ifdef __cplusplus
extern "C" {
#endif

#define LATTICE_RETAINED 8192u /* commits that each stream keeps, within 16 MiB */
#define LATTICE_LIST_MAX 4096u /* items of a list of transactions, hashes or addresses */

/* --- values of the chain ---------------------------------------------------------------------- */

/** r || s || v. */
struct lattice_ecdsa {
    uint8_t b[65];
};
typedef struct lattice_ecdsa lattice_ecdsa_d;
typedef struct evm_address lattice_address_d;
typedef struct evm_word lattice_hash_d;
extern const struct mk_type lattice_ecdsa_type, lattice_address_type, lattice_hash_type;
/** Defines the descriptor of a token whose C type is a struct of raw bytes. */
#define LATTICE_ARRAY_DEFINE(T) \
    const struct mk_type T##_type = {.kind = MK_KIND_ARRAY, .size = sizeof(T##_d), .token = #T};
MK_OPTION_DECLARE(lattice_opt_address, lattice_address)
MK_OPTION_DECLARE(lattice_opt_hash, lattice_hash)
MK_SEQ_DECLARE(lattice_hashes, lattice_hash)
MK_SEQ_DECLARE(lattice_blobs, mk_blob)
MK_SEQ_DECLARE(lattice_points, mk_b32)

/** Bit i of a bitmap is bit i mod 8 of byte i / 8. */
#define LATTICE_BITMAP_LEN(bits) (((size_t)(bits) + 7) / 8)
bool lattice_bit(struct mk_bytes bitmap, size_t i);
void lattice_bit_set(uint8_t *bitmap, size_t i);
size_t lattice_bit_count(struct mk_bytes bitmap);
/** Has it the length for so many bits, and none set beyond them? */
bool lattice_bitmap_fits(struct mk_bytes bitmap, size_t bits);

/* --- slots ------------------------------------------------------------------------------------ */

#define LATTICE_CLOCK_TABLE(F, S) \
    F(S, mk_u64, genesis_ms)      \
    F(S, mk_u32, slot_ms)
MK_STRUCT_DECLARE(lattice_clock, LATTICE_CLOCK_TABLE)
/** The unix time before_ms ahead of the moment at which the slot's block is due. It saturates. */
uint64_t lattice_time_ms(const struct lattice_clock *c, uint64_t slot, uint32_t before_ms);
/** The last slot for which that time has come. With before_ms = slot_ms, it is the slot whose block
 * is due next. Slots count from 1; 0 says that none has begun. */
uint64_t lattice_slot_at(const struct lattice_clock *c, uint64_t now_ms, uint32_t before_ms);
/** Has a network handle notice and redial broken links within a slot (mosaik/keepalive.h). */
void lattice_keepalive(struct mk_network *n, const struct lattice_clock *c);
/** Checks a content's clock and its times, which must fall. names: "open_ms, done_ms". */
MK_NODISCARD int lattice_times_check(const struct lattice_clock *c, const uint32_t *before_ms,
                                     size_t n, const char *names, struct mk_fault *reterr);

/** Checks a number of a content. MK_EMALFORMED names the key and the range. */
MK_NODISCARD int lattice_range_check(const char *key, unsigned value, unsigned least, unsigned most,
                                     struct mk_fault *reterr);

/** How a slot ended in an organism. */
#define LATTICE_CAUSE_TABLE(F, S)       \
    F(S, Done, 0, mk_unit, done)        \
    F(S, TooFew, 1, mk_unit, too_few)   \
    F(S, NoInput, 2, mk_unit, no_input) \
    F(S, Late, 3, mk_unit, late)        \
    F(S, Overtaken, 4, mk_unit, overtaken)
MK_ENUM_DECLARE(lattice_cause, LATTICE_CAUSE_TABLE)
MK_OPTION_DECLARE(lattice_opt_cause, lattice_cause)
#define LATTICE_CAUSES 5u
/** "Done", "TooFew", ... */
const char *lattice_cause_name(uint32_t tag);

/** Every machine's answer to the query `u64le slot`. */
#define LATTICE_REPORT_TABLE(F, S)                                         \
    F(S, mk_u64, slot)                                                     \
    F(S, mk_u8, stage)             /* how many of its stages have begun */ \
    F(S, lattice_opt_cause, cause) /* none: it has not ended */            \
    F(S, mk_u64, index)            /* of its commit, or 0 */               \
    F(S, mk_text, text)
MK_STRUCT_DECLARE(lattice_report, LATTICE_REPORT_TABLE)
/** Asks one member; blocks. ret is lent from a. Errors as mk_query_wait(). */
int lattice_report_wait(struct mk_bond *b, struct lattice_report *ret, uint64_t slot,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr);

/* --- sources ---------------------------------------------------------------------------------- */

/** An organism whose commits another one reads. Its operator's Deployments say who runs it. */
#define LATTICE_SOURCE_TABLE(F, S) \
    F(S, mk_id, stable_id)         \
    F(S, mk_id, deployment)        \
    F(S, mk_peer, operator)
MK_STRUCT_DECLARE(lattice_source, LATTICE_SOURCE_TABLE)
/** Binds it through its operator's Deployment, as mk_bond_open(). */
int lattice_source_bond(struct mk_network *n, struct mk_bond **ret, const struct lattice_source *s,
                        const char *label, struct mk_fault *reterr);

/* --- signed records --------------------------------------------------------------------------- */

/** The last fields of a signed record. The signature is over "<organism>.<type's name in lower
 * case>.v1" || deployment || the encoding without the signature; H of that is the record's id. */
#define LATTICE_SIGNED(F, S) \
    F(S, mk_peer, peer)      \
    F(S, mk_signature, signature)

/** Who signs: a key, or where that is NULL the key of a network handle. Both are borrowed. */
struct lattice_signer {
    const struct mk_key *key;
    const struct mk_network *network;
};
/** Fills in the record's peer and signature. */
void lattice_record_sign(struct lattice_signer by, const char *organism,
                         const struct mk_id *deployment, const struct mk_type *t, void *record);
/** Appends what is signed. */
void lattice_record_message(struct mk_buf *out, const char *organism,
                            const struct mk_id *deployment, const struct mk_type *t,
                            const void *record);
struct mk_id lattice_record_id(const char *organism, const struct mk_id *deployment,
                               const struct mk_type *t, const void *record);
/** 0, or MK_ESIGNATURE. */
MK_NODISCARD int lattice_record_verify(const char *organism, const struct mk_id *deployment,
                                       const struct mk_type *t, const void *record);
/** Its field `peer`. */
const struct mk_peer *lattice_record_peer(const struct mk_type *t, const void *record);

/** A member says that this stage of the slot has begun by its clock. */
#define LATTICE_TURN_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, mk_u8, stage)           \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(lattice_turn, LATTICE_TURN_TABLE)

/* --- seats ------------------------------------------------------------------------------------ */

/** The secret half of a key that a content names. Wipe it after use. */
struct lattice_seat {
    unsigned number; /* the key's place in the content, from 1 */
    uint8_t secret[32];
};
/** Appends the file's line, "lattice-seat-v1 <organism> <number> <64 hex digits>". */
void lattice_seat_format(struct mk_buf *out, const struct lattice_seat *s, const char *organism);
/** MK_EMALFORMED: it is no seat, or one of another organism. */
MK_NODISCARD int lattice_seat_parse(struct lattice_seat *ret, struct mk_bytes file,
                                    const char *organism, struct mk_fault *reterr);
/** Reads a file of mode 0600. Errors as above and as mk_files_read(). */
MK_NODISCARD int lattice_seat_read(struct mk_env *e, struct lattice_seat *ret, const char *path,
                                   const char *organism, struct mk_fault *reterr);

/** An organism is called LATTICE.TYPE. Returns LATTICE, lent from a. */
const char *lattice_name_of(struct mk_str organism, struct mk_arena *a);

/** The settings of unseal and offer. */
#define LATTICE_SETTINGS_TABLE(F, S) F(S, mk_text, seat) /* its path; empty: none */
MK_STRUCT_DECLARE(lattice_settings, LATTICE_SETTINGS_TABLE)

#define MK_KEYWORD_public , public_
/** Any `threshold` seats together open what is sealed to `public` (seal.h). */
#define LATTICE_KEY_TABLE(F, S) \
    F(S, mk_u8, threshold)      \
    F(S, mk_b32, public)        \
    F(S, lattice_points, shares) /* the public half of each seat */
MK_STRUCT_DECLARE(lattice_key, LATTICE_KEY_TABLE)
/** One seat's decryption shares of a list of ciphertexts, with one proof (e, z) for all. */
#define LATTICE_SHARES_TABLE(F, S)                     \
    F(S, mk_u64, slot)                                 \
    F(S, mk_id, of) /* the hash that names the list */ \
    F(S, mk_u8, seat)                                  \
    F(S, lattice_points, points)                       \
    F(S, mk_b32, e)                                    \
    F(S, mk_b32, z)
MK_STRUCT_DECLARE(lattice_shares, LATTICE_SHARES_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LATTICE_H */
