/* organism.h - coalition/organism.h for other languages, which has the meaning of each function.
 *
 * Types are layouts, with additions as mk_layout_at() writes them, and values are their encoded
 * bytes (mkf_value_convert() of ffi.h). Texts are terminated UTF-8. Arguments are copied. Inputs
 * have been checked against their layouts, and outputs are checked here. */
#ifndef MOSAIK_FFI_ORGANISM_H
#define MOSAIK_FFI_ORGANISM_H

#include <coalition/organism.h>

#ifdef __cplusplus
extern "C" {
#endif

#pragma GCC visibility push(default)

/* --- the definition --------------------------------------------------------------------------- */

enum mkf_rule_kind {
    MKF_RULE_COMMAND, /* input: its fields, without the variant's number */
    MKF_RULE_QUERY,   /* likewise */
    MKF_RULE_SOURCE,  /* input: the item, or the key followed by the value */
    MKF_RULE_START,
    MKF_RULE_TIMER, /* input: the name, without a length */
    MKF_RULE_UPGRADE,
    MKF_RULE_GAP, /* input: first and last, two u64; index: the source; see mkf_organism_gaps() */
};

/** Lent until the rule returns. Also the handle of the mkf_rule_ functions. */
struct mkf_rule {
    uint32_t kind, index; /* index: among the commands, the queries or the sources */
    struct mk_bytes input, content;
    struct mk_bytes key, value; /* what was read last from a map */
    uint64_t time_ms;
    uint8_t sender[32]; /* of a command; of a source, its member's stable id; else zero */
    uint16_t revision;
    bool from_member, from_operator;
};
/** What a callback returns once it has run to its end, also after a refusal or a failure. Any other
 * result counts as a halt, so an error in a binding never counts as success. */
#define MKF_RULE_DONE 0x600d
typedef int mkf_rule_cb(void *arg, struct mkf_rule *r);
/** Runs on a thread of its own. Any result but MKF_RULE_DONE starts it again, and logs reterr. */
typedef int mkf_driver_cb(void *arg, struct coa_io *io, const uint8_t *content, size_t n_content,
                          const uint8_t *settings, size_t n_settings, struct mk_fault *reterr);

struct mkf_organism;
/** rule gets every kind, and ignores those that the author left out. driver may be NULL. Mistakes
 * in the calls that follow are reported by mkf_organism_service(). Descriptions of parts may follow
 * in `about`, as for define_organism() of lib/wasm/abi.h. */
struct mkf_organism *mkf_organism_new(const char *type, const char *about, uint16_t revision,
                                      mkf_rule_cb *rule, mkf_driver_cb *driver, void *arg);
void mkf_organism_free(struct mkf_organism *o);
/** layout is a struct. defaults is a JSON object or NULL; a file must state the other fields,
 * except options. n_added is as in struct coa_form. */
void mkf_organism_content(struct mkf_organism *o, const char *layout, const char *defaults,
                          unsigned n_added);
void mkf_organism_settings(struct mkf_organism *o, const char *layout, const char *defaults);
/** A map if layout is "K>V", else a stream. */
void mkf_organism_surface(struct mkf_organism *o, const char *name, const char *layout,
                          uint16_t since);
/** input is a struct of any name, or NULL; answer is any layout, or NULL. */
void mkf_organism_command(struct mkf_organism *o, const char *name, const char *input,
                          const char *answer, uint16_t since);
void mkf_organism_query(struct mkf_organism *o, const char *name, const char *input,
                        const char *answer, uint16_t since);
void mkf_organism_source(struct mkf_organism *o, const char *role, const char *name,
                         const char *layout);
/** The same for a source that a revision added. */
void mkf_organism_source_since(struct mkf_organism *o, const char *role, const char *name,
                               const char *layout, uint16_t since);
/** Adds a struct coa_adoption to the source that was declared last. */
void mkf_organism_adopt(struct mkf_organism *o, uint16_t source_revision, uint16_t since);
/** The map that was declared last is ordered: the organism's own, or else that of a source. */
void mkf_organism_ordered(struct mkf_organism *o, bool is_source);
/** The map or stream that was declared last has that enum mk_closure, from that revision on. */
void mkf_organism_closed(struct mkf_organism *o, uint32_t closure, uint16_t since);
/** Adds a struct coa_report. With NULL it adds none, but still says that the list is complete. */
void mkf_organism_report(struct mkf_organism *o, const char *command, uint16_t since);
/** The rule also gets MKF_RULE_GAP, a kind that older bindings do not know. */
void mkf_organism_gaps(struct mkf_organism *o);
/** Returns the signal that the node's thread gets, repeatedly, while a rule is over a limit. Handle
 * it before mkf_main(), and end the rule if mkf_rule_expired(). If the rule does not return, the
 * node restarts. fork is fork() for this language. */
int mkf_organism_interpreted(struct mkf_organism *o, int (*fork)(void));
/** Ends the definition; the service is lent from o. It may be called again. MK_EINVALID. */
int mkf_organism_service(struct mkf_organism *o, const struct coa_service **ret,
                         struct mk_fault *reterr);

/* --- inside of a rule ------------------------------------------------------------------------- */

/* The first refusal or failure decides, also one that these functions cause, and all writes are
 * then dropped. A halt overrides both. */
bool mkf_rule_get(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key);
bool mkf_rule_next(struct mkf_rule *r, unsigned map, uint8_t cursor[32]);
/** coa_range_next(). query is that of mkf_range_read() in ffi.h, and the same at each step. */
bool mkf_rule_range_next(struct mkf_rule *r, unsigned map, const uint8_t *query, size_t n,
                         struct mk_range_cursor *cursor);
void mkf_rule_deployment(struct mkf_rule *r, struct mk_id *ret);
uint64_t mkf_rule_count(struct mkf_rule *r, unsigned surface);
void mkf_rule_caller(struct mkf_rule *r, uint8_t ret[32]);
void mkf_rule_set(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key,
                  const uint8_t *value, size_t n_value);
void mkf_rule_delete(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key);
void mkf_rule_append(struct mkf_rule *r, unsigned stream, const uint8_t *item, size_t n);
void mkf_rule_answer(struct mkf_rule *r, const uint8_t *answer, size_t n);
void mkf_rule_set_timer(struct mkf_rule *r, const char *name, size_t n, uint64_t at_ms);
void mkf_rule_refuse(struct mkf_rule *r, const char *text);
void mkf_rule_fail(struct mkf_rule *r, const char *why);
void mkf_rule_halt(struct mkf_rule *r, const char *why);
/** mkf_rule_halt() for a rule that has run out of stack, or else of memory. */
void mkf_rule_exhausted(struct mkf_rule *r, bool stack, const char *why);
/** Is this thread in a rule that has exceeded a limit? Nothing that it does counts any more. */
bool mkf_rule_expired(void);

/* --- coalition/crypto.h, for rules and clients ------------------------------------------------ */

void mkf_blake3(struct mk_id *ret, const uint8_t *data, size_t n);
void mkf_sha256(struct mk_id *ret, const uint8_t *data, size_t n);
void mkf_keccak256(struct mk_id *ret, const uint8_t *data, size_t n);
/* MK_EINVALID: the layout is malformed, or the value does not fit it. */
int mkf_digest(struct mk_id *ret, const char *layout, const uint8_t *value, size_t n,
               struct mk_fault *reterr);
int mkf_sign(struct mk_signature *ret, const uint8_t seed[32], const struct mk_id *domain,
             const char *layout, const uint8_t *value, size_t n, struct mk_fault *reterr);
int mkf_verify(bool *ret, const struct mk_peer *signer, const struct mk_id *domain,
               const char *layout, const uint8_t *value, size_t n, const uint8_t *signature,
               size_t n_signature, struct mk_fault *reterr);
bool mkf_verify_ed25519(const uint8_t *key, size_t n_key, const uint8_t *message, size_t n_message,
                        const uint8_t *signature, size_t n_signature);
bool mkf_verify_secp256k1(const uint8_t *signer, size_t n_signer, const uint8_t *digest,
                          size_t n_digest, const uint8_t *signature, size_t n_signature);

struct mkf_proven {
    struct mk_bytes value; /* given: mkf_free() */
    uint64_t version, time_ms, epoch;
    struct mk_id deployment;
    bool present;
};
/** layout is "K>V", else MK_EINVALID. */
int mkf_verify_proof(struct mkf_proven *ret, const uint8_t *proof, size_t n_proof,
                     const uint8_t *anchor, size_t n_anchor, const char *map, const char *layout,
                     const uint8_t *key, size_t n_key, struct mk_fault *reterr);
/** The same for an ordered map. */
int mkf_verify_ordered_proof(struct mkf_proven *ret, const uint8_t *proof, size_t n_proof,
                             const uint8_t *anchor, size_t n_anchor, const char *map,
                             const char *layout, const uint8_t *key, size_t n_key,
                             struct mk_fault *reterr);

/* --- inside of a driver ----------------------------------------------------------------------- */

bool mkf_io_sleep(struct coa_io *io, uint64_t ms);
bool mkf_io_leads(struct coa_io *io);
/** kind is MKF_RULE_COMMAND or MKF_RULE_QUERY. ret_answer has room for MK_ANSWER_MAX bytes. */
int mkf_io_call(struct coa_io *io, uint8_t *ret_answer, size_t *ret_n, uint32_t kind,
                unsigned index, const uint8_t *input, size_t n, struct mk_fault *reterr);

/* --- unit tests ------------------------------------------------------------------------------- */

int mkf_test_open(struct mkf_organism *o, struct coa_test **ret, const char *content,
                  uint16_t revision, struct mk_fault *reterr);
/** The hash of the interpreter that a WebAssembly module names, or zeros. MK_EMALFORMED. */
int mkf_module_interpreter(uint8_t ret[32], const uint8_t *module, size_t n,
                           struct mk_fault *reterr);
/** Makes mkf_test_open() run this module in place of o's rules. Both files are copied, and the
 * interpreter may be empty. MK_EINVALID: their layouts differ, or o has a module already;
 * MK_EMALFORMED; MK_ENOTSUP: there is no engine. */
int mkf_test_use_module(struct mkf_organism *o, const uint8_t *module, size_t n,
                        const uint8_t *interpreter, size_t n_interpreter, struct mk_fault *reterr);
void mkf_test_close(struct coa_test *t);
void mkf_test_peer(uint8_t ret[32], const char *name);
/** Runs a command, a query, a source or a gap. sender and input are as in struct mkf_rule; a
 * query's sender may be NULL. */
int mkf_test_call(struct coa_test *t, struct mk_bytes *ret_answer, uint32_t kind, unsigned index,
                  const uint8_t *sender, const uint8_t *input, size_t n, struct mk_fault *reterr);
int mkf_test_advance(struct coa_test *t, uint64_t ms, struct mk_fault *reterr);
int mkf_test_upgrade(struct coa_test *t, struct mk_fault *reterr);
/** For mkf_rule_get(), mkf_rule_next() and mkf_rule_count(); lent until the next call on t. */
struct mkf_rule *mkf_test_state(struct coa_test *t);
bool mkf_test_item(struct coa_test *t, struct mk_bytes *ret, unsigned stream, uint64_t index);
void mkf_test_hash(struct coa_test *t, uint8_t ret[32]);

#pragma GCC visibility pop

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_FFI_ORGANISM_H */
