/* reader.h - reads a TOML tree into C structs by tables of fields, strictly.
 *
 * A table of fields names each key that may appear in a TOML table, how its value is read and where
 * it goes; everything else is an error with its place. */
#ifndef COALITION_READER_H
#define COALITION_READER_H

#include <coalition/file.h>

#include "coalition/check.h"
#include "coalition/toml.h"

struct reader {
    const char *file; /* for messages; terminated */
    struct mk_arena *arena;
    struct coa_loader *loader;
    struct mk_fault *reterr;
    enum coa_own own; /* of the ACL being read */
    /* gathered; given to the result at the end */
    struct mk_buf warnings;       /* struct reader_warning */
    struct mk_buf foreign;        /* struct coa_foreign_issuer */
    struct mk_buf *spanned;       /* struct reader_spanned; NULL: nobody asks */
    bool allows_zero;             /* ids: in data, unlike in a configuration, all zero is a value */
    bool for_pins;                /* see coa_organism_file_read_for_pins() */
    bool accepts_partial_pins;    /* the key `partial_pins` */
    const struct coa_tree *table; /* whose key is being read */
    uint64_t list_bytes;          /* of memory, in all lists so far */
    struct coa_omitted *omitted;  /* may be NULL */
};

struct reader_warning {
    struct mk_str line;
    bool is_unpinned;
};

/** A stable id in a content that must stand in [[span.organism]], too. */
struct reader_spanned {
    struct mk_id stable_id;
    struct toml_place at;
};

struct field {
    const char *key;
    int (*read)(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret);
    size_t offset; /* of ret in the struct */
    bool required;
    uint64_t min, max;       /* of numbers; of bytes; max also of rows */
    const struct rows *rows; /* for coa_read_rows */
};

/** An array of tables, and the struct that each becomes. */
struct rows {
    const char *what; /* for messages: "[[lattice]]" */
    size_t size;
    const struct field *fields;
    size_t n_fields;
};

#define FIELDS(a) (a), sizeof(a) / sizeof(a)[0]

/** MK_EMALFORMED with "file:line:column: " before the text. */
int coa_reader_fail(struct reader *r, struct toml_place at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** The same with a cause. */
int coa_reader_fail_for(struct reader *r, struct toml_place at, enum mk_cause cause,
                        const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void coa_reader_warn(struct reader *r, struct toml_place at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** coa_reader_warn() with a warning of mosaik/pins.h; NULL: there is none. */
void coa_reader_warn_unpinned(struct reader *r, struct toml_place at, const char *warning);
/** What was read ends here: gives warnings (and foreign issuers, may be NULL). */
void coa_reader_done(struct reader *r, struct coa_warnings *ret_warnings,
                     struct coa_foreign_issuers *ret_foreign);

/** A TOML table into a struct. what names it in messages: "[atlas]". */
[[nodiscard]] int coa_read_table(struct reader *r, const struct coa_tree *n, const char *what,
                                 const struct field *fields, size_t n_fields, void *ret);
/** An array of tables into an array of structs, given from the arena. */
[[nodiscard]] int coa_read_tables(struct reader *r, const struct coa_tree *n, const char *what,
                                  size_t limit, const struct field *fields, size_t n_fields,
                                  size_t size, void **ret, size_t *ret_n);
/** Is the root one of a coalition file, which has an instance_name? Then MK_EMALFORMED, since a
 * file of `wanted` ("organism", "lattice") is expected. */
int coa_reader_no_coalition(struct reader *r, const struct coa_tree *root, const char *wanted);
/** The node is of this kind, or an error that says what is expected. */
[[nodiscard]] int coa_read_expect(struct reader *r, const struct coa_tree *n, enum toml_kind kind);

/* Readers of values; f gives limits. The C type they write is in the comment. */
typedef int field_read(struct reader *r, const struct coa_tree *n, const struct field *f,
                       void *ret);
field_read coa_read_ignore;         /* nothing; checked elsewhere */
field_read coa_read_schema_version; /* nothing; must be 1 */
field_read coa_read_kind;           /* nothing; must name f->min: an organism or a lattice */
field_read coa_read_bool;           /* bool */
field_read coa_read_name;           /* struct mk_str */
field_read coa_read_text;           /* struct mk_str, f->max bytes */
field_read coa_read_id;             /* struct mk_id, not zero */
field_read coa_read_peer;           /* struct mk_peer, not zero */
field_read coa_read_opt_id;         /* struct mk_opt_id */
field_read coa_read_network;        /* struct mk_opt_id; text goes through id() */
field_read coa_read_opt_peer;       /* struct mk_opt_peer */
field_read coa_read_u8;             /* uint8_t, f->min to f->max; so with the next ones */
field_read coa_read_u16;
field_read coa_read_u32;
field_read coa_read_u64;
field_read coa_read_bps;          /* uint16_t: 0 to 1, at most four decimals */
field_read coa_read_hex;          /* struct mk_bytes, f->min to f->max bytes */
field_read coa_read_member_id;    /* struct mk_member_id */
field_read coa_read_b32;          /* struct mk_b32 */
field_read coa_read_b48;          /* struct mk_b48 */
field_read coa_read_opt_b48;      /* struct mk_opt_b48 */
field_read coa_read_measurements; /* struct mk_opt_measurements */
field_read coa_read_committee;    /* struct coa_contacts, sorted, 1 to 15 */
field_read coa_read_trust;        /* struct mk_trust, from the three keys of TRUST_FIELDS */
field_read coa_read_notes_trust;  /* the same and the choices, into a struct coa_notes */
field_read coa_read_public;       /* enum coa_public */
field_read coa_read_contacts;     /* struct coa_contacts, in order */
field_read coa_read_acl;          /* struct mk_acl_composition, by r->own */
field_read coa_read_publish;      /* struct coa_publish */
field_read coa_read_rows;         /* struct { T *v; size_t n; }, by f->rows */
field_read coa_read_attest;       /* into a struct coa_node_file */

/** An array of texts, each within f's limits; given from the arena. */
[[nodiscard]] int coa_read_texts(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 const struct mk_str **ret, size_t *ret_n);
/** size bytes of hex; what says what they are: "an id". */
[[nodiscard]] int coa_read_digits(struct reader *r, const struct coa_tree *n, const char *what,
                                  void *out, size_t size);
/** How messages name a node: items of an array have no key. */
const char *coa_reader_name(const struct coa_tree *n);

/** An array of ids, sorted here, distinct, not empty. */
[[nodiscard]] int coa_read_id_set(struct reader *r, const struct coa_tree *n, size_t limit,
                                  struct mk_id **ret, size_t *ret_n);

#define TRUST_FIELDS(read, at)                               \
    {"trust", read, at, false}, {"quorum", read, at, false}, \
    {                                                        \
        "trust_since", read, at, false                       \
    }
/** Refuses a trust that is stated for an organism whose own file, which its nodes run, has less. */
[[nodiscard]] int coa_reader_check_trust(struct reader *r, struct toml_place at, struct mk_str path,
                                         const struct mk_trust *stated,
                                         const struct coa_notes *own);
/** Warns if the organism has a trust that does not cover its service's content. */
void coa_reader_warn_unverified(struct reader *r, struct toml_place at,
                                const struct coa_organism_file *f);

/** The keys that may stand beside any component, for a struct with a member `notes`. */
#define NOTES_FIELDS(S)                                                                        \
    {"operator", coa_read_opt_peer, offsetof(S, notes.operator), false},                       \
        {"committee", coa_read_committee, offsetof(S, notes.committee), false},                \
        TRUST_FIELDS(coa_read_notes_trust, offsetof(S, notes)),                                \
        {"handshake", coa_read_text, offsetof(S, notes.handshake), false, 1, 2048},            \
        {"description", coa_read_text, offsetof(S, notes.description), false, 1, 65536},       \
        {"measurements", coa_read_measurements, offsetof(S, notes.measurements), false},       \
        {"state_machine", coa_read_text, offsetof(S, notes.state_machine), false, 1, 65536},   \
        {"ticket_root", coa_read_opt_id, offsetof(S, notes.ticket_root), false},               \
        {"operator_name", coa_read_text, offsetof(S, notes.operator_name), false, 1, 2048},    \
        {"failure_policy", coa_read_text, offsetof(S, notes.failure_policy), false, 1, 65536}, \
        {"retention", coa_read_text, offsetof(S, notes.retention), false, 1, 65536}

/** For the same struct, where it also has an `acl`. */
#define PUBLIC_FIELD(S) {"public", coa_read_public, offsetof(S, notes.choices.open), false}

extern const struct field coa_measurements_fields[];
#define MEASUREMENTS_FIELDS 8u

/** Why a name deserves a warning (not NFC, mixed scripts), or NULL. */
const char *coa_name_warning(struct mk_str name);

#endif
