/* machine.h - what a replicated component is made of: surfaces, and one
 * deterministic machine that commits to them (spec/committees.md).
 *
 * A component author declares the surfaces and fills in struct mk_machine_ops. The group calls its
 * functions with the committed log, in order, on every member alike. A machine sees no clock, no
 * randomness, no disk, no network: time and observations enter as commands; the machine's time is
 * mk_apply_time_ms().
 *
 *     command --apply--> refuse(rule)   nothing changed, the sender gets the rule
 *                    \-> mutate surfaces (each mutation is one commit) + answer */
#ifndef MOSAIK_MACHINE_H
#define MOSAIK_MACHINE_H

#include <mosaik/datum.h>
#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_COMMAND_MAX (256u << 10) /* bytes of a command */
#define MK_ANSWER_MAX (64u << 10)   /* bytes of an answer that is kept for retries */
#define MK_KEY_MAX 1024u            /* bytes of pc(key) */
#define MK_VALUE_MAX (128u << 10)   /* bytes of pc(value), or of a stream's item */
#define MK_SURFACES_MAX 64u         /* of one component */
#define MK_MACHINE_LAYERS_MAX 4u    /* a machine and those that it wraps */
#define MK_RULE_MAX 160u            /* bytes of a refusal's text */

enum mk_surface_kind {
    MK_SURFACE_STREAM,
    MK_SURFACE_MAP,
    /* The other shapes of a keyed store (collection.h). */
    MK_SURFACE_VEC,
    MK_SURFACE_SET,
    MK_SURFACE_CELL,
    MK_SURFACE_ONCE,
    MK_SURFACE_QUEUE,
    MK_SURFACE_ORDERED, /* a map in the order of its keys (range.h) */
};
/** Is it a map, ordered or not? */
static inline bool mk_surface_is_map(enum mk_surface_kind k)
{
    return k == MK_SURFACE_MAP || k == MK_SURFACE_ORDERED;
}
const char *mk_surface_kind_name(enum mk_surface_kind k); /* "stream", "map", "vec", ... */
/** Does this kind have keyed state? All but a stream do. */
bool mk_surface_keyed(enum mk_surface_kind k);

/** Who may read a surface besides its own machine. The hosts always can. */
enum mk_closure {
    MK_OPEN,           /* every reader whom the ACL admits */
    MK_CLOSED,         /* nobody: clients reach it only through queries */
    MK_CLOSED_OWN_KEY, /* likewise, and an organism has a query for its caller's own entries */
};

/** One declared surface. Borrowed for the component's life (usually static). */
struct mk_surface_spec {
    enum mk_surface_kind kind;
    const char *name;            /* 1..128 bytes */
    const struct mk_type *key;   /* map, ordered, queue: K; else NULL */
    const struct mk_type *value; /* V, or the one type of another kind */
    /* How much history is kept for followers (a declared property): a stream's items,
     * a map's changes. 0 takes the defaults: 65,536 commits, 16 MiB. */
    uint32_t retain_commits;
    uint32_t retain_bytes;
    /* queue: the most entries it holds; beyond that, the lowest priority is dropped. 0: no bound. A
     * rule of the machine, so it is folded into its signature. */
    uint64_t capacity;
    /* The revision that added it; 0: it was there from the start. Later surfaces stand last, in the
     * order of their revisions. Until then it reads as empty, and must not be written. */
    uint16_t since;
    uint16_t closed_since; /* the revision that closes it, if it was open before */
    uint8_t closed;        /* enum mk_closure */
};

/** Copies specs into a, including their names and any types that were built from a layout. */
struct mk_surface_spec *mk_surfaces_copy(const struct mk_surface_spec *specs, unsigned n,
                                         struct mk_arena *a);
/** The schema digest of a surface, and its id under a stable id (identity.md). */
struct mk_id mk_surface_schema(const struct mk_surface_spec *s);
struct mk_id mk_surface_id(const struct mk_surface_spec *s, const struct mk_id *stable_id);

/* --- apply ----------------------------------------------------------------------- */

struct mk_apply; /* one command being applied; valid during the call */

/** The machine's time; it is 0 until a majority has reported its clock. */
uint64_t mk_apply_time_ms(const struct mk_apply *a);
uint64_t mk_apply_index(const struct mk_apply *a); /* of the log entry */
const struct mk_peer *
mk_apply_sender(const struct mk_apply *a); /* who sent the command; NULL from the group itself */
const struct mk_roster *mk_apply_roster(const struct mk_apply *a);
/** The component's founding record (first roster, operators); lent. */
const struct mk_founding *mk_apply_founding(const struct mk_apply *a);
/** The id of the deployment that is applying the command; lent. */
const struct mk_id *mk_apply_deployment(const struct mk_apply *a);

/** Refuses the command; returns MK_EREFUSED, so `return mk_refuse(a, "...")`. Must come
 * before any mutation of this command. The text says which rule. */
int mk_refuse(struct mk_apply *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** The answer that goes to the sender (copied). */
void mk_answer(struct mk_apply *a, struct mk_bytes answer);

/* Surfaces are identified by their index in the machine's list. Keys and values are pc bytes,
 * copied. A mutation that leaves the state as it is makes no commit: returns 0 with *ret_changed
 * false. An ordered map stores no key that mk_sort_key_of() refuses, and returns its error. */
int mk_map_insert(struct mk_apply *a, unsigned surface, struct mk_bytes key, struct mk_bytes value,
                  bool *ret_changed);
/** Removes a key; an absent key changes nothing. Returns 0 or MK_ERETIRED. */
int mk_map_remove(struct mk_apply *a, unsigned surface, struct mk_bytes key, bool *ret_changed);
/** expect NULL: the key must be absent. MK_EREFUSED when it does not match. */
int mk_map_compare_set(struct mk_apply *a, unsigned surface, struct mk_bytes key,
                       const struct mk_bytes *expect, struct mk_bytes value, bool *ret_changed);
/** Removes all keys in one commit. Returns 0 or MK_ERETIRED. */
int mk_map_clear(struct mk_apply *a, unsigned surface, bool *ret_changed);
/** Appends an item, which always makes one commit. */
void mk_stream_append(struct mk_apply *a, unsigned surface, struct mk_bytes item);

/* --- reading one's own surfaces (apply and query) ------------------------------------ */

struct mk_surfaces; /* the component's surfaces as of the last applied command */

/** The surfaces, including this command's changes so far; lent for the call. */
const struct mk_surfaces *mk_apply_surfaces(const struct mk_apply *a);
/** Gets the value of a key, lent until the next mutation. MK_ENOTFOUND. */
int mk_map_get(const struct mk_surfaces *s, unsigned surface, struct mk_bytes key,
               struct mk_bytes *ret_value);
/** The number of keys. */
size_t mk_map_count(const struct mk_surfaces *s, unsigned surface);
/** Iterates in the order of H(key); for an ordered map see range.h. Start with *cursor zero;
 * returns false at the end. */
bool mk_map_next(const struct mk_surfaces *s, unsigned surface, struct mk_id *cursor,
                 struct mk_bytes *ret_key, struct mk_bytes *ret_value);
/** The number of commits so far. */
uint64_t mk_surface_index(const struct mk_surfaces *s, unsigned surface);
/** Gets the item at an index, counting from 1; lent. MK_ENOTFOUND: it is not committed yet, or is
 * outside the declared retention. */
int mk_stream_get(const struct mk_surfaces *s, unsigned surface, uint64_t index,
                  struct mk_bytes *ret_item);

/* --- the machine ------------------------------------------------------------------ */

struct mk_machine;
struct mk_caps;   /* cap.h */
struct mk_blocks; /* blocks.h */
struct mk_source;
struct mk_query_hooks;
struct mk_file_hooks;

struct mk_machine_ops {
    const char *name; /* "atlas" */
    /** Hashed with the name and surfaces into the machine signature; a member with another
     * signature is refused, and the error names its machine. */
    uint32_t version;
    const struct mk_surface_spec *surfaces;
    unsigned n_surfaces;

    /** Applies a command, which is any bytes that an admitted writer sent. Returns 0 or the result
     * of mk_refuse(). After mk_refuse() it may return MK_ESTALE instead, if the sender's knowledge
     * is out of date. */
    int (*apply)(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command);
    /** A read that makes no commit. Returns 0, or MK_EREFUSED or MK_EMALFORMED with reterr. May be
     * NULL: every query is then refused with MK_EREFUSED. */
    int (*query)(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                 struct mk_buf *answer, struct mk_fault *reterr);
    /** Saves the machine's own state as deterministic bytes; NULL if it has none. The group saves
     * the surfaces. */
    void (*snapshot)(const struct mk_machine *m, struct mk_buf *out);
    int (*restore)(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr);
    /** The genesis entry was applied (see mk_apply_founding()). May be NULL. */
    void (*founded)(struct mk_machine *m, struct mk_apply *a);
    /** Machine time moved. May be NULL. */
    void (*advanced)(struct mk_machine *m, struct mk_apply *a);
    /** The machine time this machine waits for, UINT64_MAX for none. May be NULL. */
    uint64_t (*waits_for)(const struct mk_machine *m);
    /** Frees the machine. */
    void (*free)(struct mk_machine *m);

    /** The newest revision of the rules that this build knows; 0: those of the first release. The
     * machine applies the rules of mk_machine.revision, so it keeps all earlier ones exactly,
     * refusals' texts and snapshots included. docs/reference/revisions.md is the manual. */
    uint16_t revision;
    /** m->revision has just risen by one: converts the state, and may commit. May be NULL. */
    void (*revised)(struct mk_machine *m, struct mk_apply *a);
    /** Adds each of its caps with mk_caps_put(). It changes nothing, and is called for every
     * scrape, so it must be quick. May be NULL. */
    void (*caps)(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io);

    /** For a state that is too large to copy: the group then calls these in place of `snapshot` and
     * `restore`, with the same bytes. `share` puts their start into out and the rest into blocks
     * that it goes on using; `restore_from` frees the old state and reads all of in. Both or
     * neither may be NULL. */
    void (*share)(const struct mk_machine *m, struct mk_buf *out, struct mk_blocks *rest);
    int (*restore_from)(struct mk_machine *m, struct mk_source *in, struct mk_fault *reterr);

    /** The committee may skip an input whose rule does not finish. Only the library sets this. */
    bool skips_inputs;
    /** The revision that every build with protocol 7 knows, so that no member can withhold it.
     * No committee serves below it. It never changes, and only the library sets it. */
    uint16_t baseline;
    /** Appends its layouts up to a revision, which members store. Only the library sets this. */
    void (*describe)(const struct mk_machine *m, uint16_t revision, struct mk_buf *out);
    /** Set by <coalition/organism.h>; leave it NULL. */
    const struct mk_query_hooks *query_hooks;
    /** Set by built-in services whose state names files; leave it NULL. */
    const struct mk_file_hooks *file_hooks;
};

/** Base of a machine's own struct. */
struct mk_machine {
    const struct mk_machine_ops *ops;
    /** The revision in force. The group sets it: from the log, and before restore(). It starts at
     * 0, also in a new committee, and rises once every member knows the next one. */
    uint16_t revision;
    /** The machine that this one wraps, which has revisions and caps of its own; else NULL. */
    struct mk_machine *inner;
};

/** The machine at the end of m's `inner`: the service's own, whose revisions `since` counts. */
const struct mk_machine *mk_machine_innermost(const struct mk_machine *m);

/** H over name, version and the kinds, names and digests of the surfaces of revision 0. Members of
 * one component must all run machines of one signature, and go on running them: the log records
 * which one wrote it, and a different one cannot open it. So a released machine keeps its version,
 * and gains rules by a revision. */
struct mk_id mk_machine_signature(const struct mk_machine_ops *ops);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_MACHINE_H */
