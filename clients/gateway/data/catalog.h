/* catalog.h - the components and surfaces behind a door, under the names that refs use, and how
 * their data look as JSON. It needs files only, so `check proof` sees what the door saw. */
#ifndef DOOR_CATALOG_H
#define DOOR_CATALOG_H

#include "gateway/data/text.h"
#include "disk.h"

#include <coalition/bind.h>
#include <coalition/service.h>
#include <mosaik/archive.h>
#include <mosaik/cause.h>

struct door_component {
    struct door_component *next;
    const char *name; /* its role; "oracle/2" for the second of a role */
    struct mk_reference reference;
    const struct coa_organism_file *organism; /* NULL: a module, or its file is not at hand */
    const char *added;                        /* the path that door_catalog_add() read; or NULL */
    /* The rest belongs to a running door. */
    struct door *door;
    struct door_hosted *hosted; /* its present deployment, if that runs in this process */
    struct mk_bond *bond;       /* NULL until it is first needed */
    struct mk_bond_watch watch;
    bool refuses_reads, refuses_writes; /* its ACL did, at the last try with the present tickets */
    enum mk_cause denial;               /* of that refusal */
    const char *rollback;     /* what callers are told once it went back to older data; or NULL */
    struct door_hosts *hosts; /* calls/outage.h; NULL until it is needed */
    uint64_t certified_ms;    /* the newest time that this gateway has seen certified */
    uint64_t scans_paused_until_ns; /* calls/scans.c begins no transaction before */
};

struct door_surface {
    struct door_surface *next;
    struct door_component *component;
    const char *name; /* "oracle:EUR/USD" */
    struct mk_surface_spec spec;
    struct mk_str layout, first_layout; /* with and without what revisions added */
    struct mk_id id;
    struct mk_archive *archive;    /* a running door's; NULL until it is first needed */
    struct door_kept_pages *pages; /* of an ordered map (calls/ranges.h); may be NULL */
    /* For work offline (calls/outage.h). While `shows_stored`, the two archives are swapped. */
    struct mk_archive *stored;
    bool shows_stored, is_used, is_kept;
};

/** All zero before door_catalog_open(), but for `folder`. */
struct door_catalog {
    const char *folder; /* stands for the working directory; may be NULL */
    struct coa_disk_loader files;
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    struct mk_id fingerprint; /* the coalition's id, or that of an organism which stands alone */
    const struct coa_coalition_file *modules; /* the coalition whose modules it uses */
    struct coa_coalition_ids module_ids;
    struct door_component *components;
    struct door_surface *surfaces;
    struct door_extra *extras;
    struct mk_arena arena;
};

/** Reads what coa_file_open() reads. End with door_catalog_done(), also after a failure. */
int door_catalog_open(struct door_catalog *c, struct mk_env *loop, const char *path,
                      struct mk_fault *reterr);
/** Adds an organism file, or the agent.toml of a HOME, as PATH or NAME=PATH. It keeps its role
 * where the coalition references it, and goes by NAME or its own name otherwise. ret may be NULL.
 * MK_EINVALID: another agent has its stable id, or NAME. */
int door_catalog_add(struct door_catalog *c, struct door_component **ret, const char *with,
                     struct mk_fault *reterr);
/** Adds the modules of another coalition. MK_EINVALID: this one has its own, or that one none. */
int door_catalog_add_modules(struct door_catalog *c, const char *path, struct mk_fault *reterr);
/** The PATH of NAME=PATH. A file whose name has a `=` is taken whole. */
const char *door_catalog_path(const char *with);
/** Adds the organism under which an agent tries its candidates. */
struct door_component *door_catalog_add_shadow(struct door_catalog *c,
                                               const struct door_component *agent);
/** Adds a surface to a component, unless its layout is invalid. The layout is borrowed. */
void door_catalog_put_surface(struct door_catalog *c, struct door_component *of,
                              const struct coa_surface *declared);
void door_catalog_done(struct door_catalog *c);

/** NULL where there is none. */
struct door_component *door_component_named(const struct door_catalog *c, struct mk_str name);
struct door_component *door_component_of(const struct door_catalog *c,
                                         const struct mk_id *stable_id);
struct door_surface *door_surface_named(const struct door_catalog *c, struct mk_str name);
struct door_surface *door_surface_of(const struct door_catalog *c, const struct mk_id *id);
/** The surface of a component that is declared as spec is. of NULL: of the first that has one. */
struct door_surface *door_surface_like(const struct door_catalog *c,
                                       const struct door_component *of,
                                       const struct mk_surface_spec *spec);

/* --- items (items.c) -------------------------------------------------------------------------- */

/** How many entries of a collection a proof shows, absent ones included, and the i-th of them. */
size_t door_entry_count(const struct mk_answer_proof *p);
struct mk_page_entry door_entry_at(const struct mk_answer_proof *p, size_t i);
/** What a proof holds, as a list of {ref, by, at_ms, key?, untrusted}, not yet cut or escaped. With
 * raw, `key` and `value` are the hex of their encodings. Given. */
json_t *door_items(const struct door_surface *s, const struct mk_answer_proof *p, bool raw);
/** The same for `verify`: its one item, or the head alone, with `certified`. */
json_t *door_items_certified(const struct door_surface *s, const struct mk_answer_proof *p,
                             bool raw, unsigned members);
/** An encoded value as items show it, or {malformed}. Given. */
json_t *door_value(const struct mk_type *t, struct mk_bytes encoded);
/** The same for what a collection stores under a key. */
json_t *door_stored_value(const struct door_surface *s, struct mk_bytes stored);
/** Bytes as a string if they are UTF-8, else as {hex}. Given. */
json_t *door_body(struct mk_bytes b);
/** The stored key that a text stands for; lent from a. false: it is no key of that surface. */
[[nodiscard]] bool door_key_parse(struct mk_bytes *ret, const struct door_surface *s,
                                  struct mk_str text, struct mk_arena *a);

#define DOOR_CITES_MAX 64u
struct door_pointers {
    struct mk_evidence_pointer v[DOOR_CITES_MAX];
    size_t n, left_out;
};
/** The evidence pointers anywhere in the first item of a proof. */
void door_pointers_of(struct door_pointers *ret, const struct door_surface *s,
                      const struct mk_answer_proof *p);
/** Sets `cites` (taken), and `unresolved` to the number of pointers that have no ref in it. */
void door_put_cites(json_t *item, json_t *cites, const struct door_pointers *of);

/** Does this stored key begin so, as its items show it? */
bool door_key_begins(const struct door_surface *s, struct mk_bytes key, struct mk_str prefix);

/* --- names and refs in items (legend.c) ------------------------------------------------------- */

/** Beside a page stands its legend, {hex: word}: what it shows in the place of ids and pointers. */
#define DOOR_LEGEND_KEY "coalition/legend"
#define DOOR_LEGEND_TASK "t-" /* before the hex of a task, whose word is its short id */
struct door_legend {
    /** The word for a peer or member id, or for `pointer` where that is not NULL; given. NULL: the
     * value stays as it is. */
    json_t *(*word)(struct door_legend *l, const char *hex,
                    const struct mk_evidence_pointer *pointer);
    json_t *used; /* an object of the caller, which gets the words */
};
/** Replaces pointers, and the ids in fields such as `author` and `holder`, in the items'
 * `untrusted`. A trace of the board gets its task's short id as `name`. */
void door_legend_apply(struct door_legend *l, json_t *io_items);
/** The component whose member id this is; or NULL. */
const struct door_component *door_legend_member(const struct door_catalog *c, const char *hex);

/* --- saved answers (answer.c) ----------------------------------------------------------------- */

#define DOOR_PROOF_KEY "coalition/proof"
/** Judges the result of a tool or resource, bare or in its JSON-RPC answer. *ret is given: it
 * has `certified`, the number of items shown, their `signers`, and the roster's size as `members`.
 * `names` has the part of its legend that neither the proof nor the files bear out, if any.
 * MK_EMALFORMED: it is no result; any other error names what was not certified. */
[[nodiscard]] int door_answer_check(const struct door_catalog *c, json_t **ret, json_t *answer,
                                    struct mk_fault *reterr);
/** Appends its verdict as lines for people, without the last line's end. */
void door_answer_describe(struct mk_buf *out, const json_t *verdict);
/** As door_answer_check(), but it returns the verified proof, lent from arena, and its surface. */
int door_answer_proof(const struct door_catalog *c, struct mk_answer_proof *ret,
                      const struct door_surface **ret_surface, json_t *answer,
                      struct mk_arena *arena, struct mk_fault *reterr);

#endif
