/* service.h - what a service is: one folder under organisms/ and one line in organisms/all.c.
 *
 * The folder holds a type for the content, a machine (machine.h), a driver where it needs I/O
 * (node.h), and service.c, which ties them together in one struct coa_service:
 *
 *     const struct coa_service tally_service = {
 *         .type = "tally",
 *         .about = "Counts what members say.",
 *         .content = {&tally_content_type, .needs = "options"},
 *         COA_SURFACES(tally_surfaces),
 *         .machine = tally_open,
 *     };
 *
 * With that line, `coalition host`, `up`, `bind`, `status`, `organism`, Python, the fuzz targets
 * and the tests of test/organisms know it. docs/reference/services.md shows how to write one;
 * `coalition new organism NAME` makes a folder to begin with.
 *
 * How a value is written in a file: a field's name is its key. An omitted key takes its default,
 * which is hashed as if it were given. An unknown key is an error, reported with its position.
 *
 *   a number             a number, or decimal text; x_bps is also x = 0.55; x_ms and x_s are also
 *                        x = "10m" (ms, s, m, h, d), as is each coa_ms; a coa_microusd is also
 *                        dollars, "0.09"
 *   MK_CHOICE            the name or the number
 *   id, peer, bytes      hex without 0x; a coa_text_id is the id of a sentence
 *   option               left out: none
 *   sequence             an array, sorted here where the type wants it; duplicates are errors
 *   enum                 "first-price"; with a payload { weighted-median = { k = 3 } }, of one
 *                        field { leader = "<hex>" }; the name is optional if the keys fit one
 *                        variant alone, { almanac, cadence_ms }
 *   struct               a table; its keys may go in the parent table if they are unambiguous */
#ifndef COALITION_SERVICE_H
#define COALITION_SERVICE_H

#include <coalition/config.h>
#include <coalition/file.h>
#include <coalition/tool.h>
#include <mosaik/machine.h>
#include <mosaik/node.h>
#include <mosaik/values.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coa_tree; /* a TOML or JSON value with its place */
struct mk_metric;

/** How a struct is written in a file. The functions may be NULL. */
struct coa_form {
    const struct mk_type *type;
    const void *defaults; /* a value of it, or NULL: zeros */
    const char *needs;    /* keys without a default: "clock servers". An id, a peer or a name whose
                           * default is zero has none either, and needs no mention */
    /** Expands short forms before the table is read. */
    int (*shorten)(struct coa_tree *table, struct mk_fault *reterr);
    /** Checks rules that the type cannot express; returns MK_EMALFORMED with the rule. If the text
     * begins with a path, as in "pairs.0.scale: a scale is 0 to 18", the message names that
     * position in the file. */
    int (*check)(const void *value, struct mk_fault *reterr);
    /** Fills in defaults that follow from other values; runs before check. */
    void (*complete)(void *value, struct coa_tree *table);
    /** Of an organism's content: how many fields at the end of the type were added by revisions.
     * Such a key enters the ids only where it differs from its default, which must never change. */
    unsigned n_added;
};

/** What a service is opened with; lent for the call. A machine gets no settings, since it must
 * behave the same on every member. */
struct coa_start {
    const void *content, *settings; /* values of the forms' types */
    struct mk_bytes encoded;        /* pc of the content */
    struct mk_id stable_id, deployment;
    struct mk_machine *machine; /* for drivers only */
    const char *folder;         /* base of relative paths: the settings file's folder */
    const char *source;         /* the node file's `source`; NULL: none */
    bool member; /* false: a replica, whose driver (an aggregator) works through a bond */
    const struct mk_surface_spec *declared; /* [[surface]] of its file */
    unsigned n_declared;
    /* For drivers only; NULL where the node file does not say. */
    const char *role;                           /* of a replica: one of `beside` */
    const struct coa_coalition_file *coalition; /* `coalition`, or the file that ships a module */
    const struct coa_organism_config *organism; /* its name and ACL; NULL for a module */
    const char *program; /* the running `coalition`, for child processes; NULL: look in PATH */
    const struct coa_service *service; /* the one that is opened; NULL for a module */
};

/** The type of the answer to one command or query. */
struct coa_answer {
    const char *name; /* of its variant; "command" or "query" if their type is not an enum */
    const struct mk_type *type;
};

/** A key of a content whose default suits only a trial, but cannot change, since it enters ids. */
struct coa_needed_key {
    const char *key;
    const char *otherwise; /* what the default does: "delete attachments after 7 days" */
    const char *example;   /* a safe value, as TOML */
};

/** Static and borrowed; lists end with a zero. */
struct coa_service {
    const char *type;  /* of [content] and of the folder, NULL: commands alone (`lattice`) */
    const char *about; /* one sentence */
    struct coa_form content, settings;
    const struct mk_surface_spec *specs; /* its surfaces; COA_SURFACES() sets both */
    unsigned n_specs;
    /** Instead, where they depend on the content: lists them and returns their number; names are
     * allocated from a. With neither, they are those that the file declares with [[surface]]. */
    unsigned (*surfaces)(const void *content, struct mk_surface_spec ret[MK_SURFACES_MAX],
                         struct mk_arena *a);
    int (*machine)(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
    /** Creates the driver. May be NULL, or set *ret to NULL, if this node needs none. */
    int (*driver)(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
    /** Overrides ids in io, which holds those of identity.md's general rule. May be NULL. */
    void (*derive)(struct coa_organism_ids *io, const struct coa_start *s);
    /** Adjusts the founding record. io holds the roster, the default operator and the operators
     * that the coalition file states. If NULL, only the component's own operator is recorded. */
    void (*founding)(struct mk_founding *io, const struct coa_start *s, struct mk_arena *a);
    const struct mk_type *const *values; /* types found by name, besides those of `specs` */
    const char *const *signs;  /* prefixes of tags that the node's key signs for it, "zipnet." */
    const char *const *beside; /* what `up` runs besides the committee, "aggregator" */
    const struct coa_command *commands;
    const struct mk_metric *metrics;
    /** Does the file's [span] name what the content observes? MK_EMALFORMED with the rule. NULL:
     * each coa_spanned of the content must be listed there, and nothing else is checked. */
    int (*check_span)(const void *content, const struct coa_organism_config *config,
                      struct mk_fault *reterr);
    /** What apply() and query() decode, usually enums. They are published for `coalition call`,
     * and tests make their input from them. NULL: tests send random bytes. */
    const struct mk_type *command, *query;
    bool evidenced;    /* a command travels inside of pc(Evidenced) */
    bool reads_source; /* its driver reads `source`, so `up` runs one member unless told more */
    /** Appends a value of one of its types as `get --stream` prints it: a line without its end, or
     * a JSON object. If it is NULL or returns false, the type's generic format is used. */
    bool (*show)(struct mk_buf *out, const struct mk_type *type, const void *value, bool json);
    /** Returns a static warning for a content that is legal but unwise, else NULL. */
    const char *(*warning)(const void *content);
    /** The size of its committee, where the content states one; for `up`. */
    unsigned (*members)(const void *content);
    /** Its file gains content and a new id while it runs (mosaik/member.h). So `up` spreads no
     * Deployment of it, and starts its directory's copy of the file as it is. */
    bool succeeds_itself;
    /** One more id of a content, which `coalition organism` shows. Returns its static name. */
    const char *(*content_id)(struct mk_id *ret, const void *content);
    /** Published with `command` and `query`. An answer that is not listed is shown as hex. */
    const struct coa_answer *command_answers, *query_answers;
    /** If `command` has a variant `Own` that holds only bytes: the type of those bytes. Callers are
     * then offered these commands instead of the other variants. */
    const struct mk_type *own_command;
    /** Set if the machine takes its content from any one member, unverified: what to use instead.
     * A file that asks for majority trust then gets a warning that ends with this text. */
    const char *unverified;
    /** Returns a static warning if majority trust does not cover a part of this content, else NULL.
     */
    const char *(*uncovered)(const void *content);
    /** Under the clause `listed`, its machine refuses the commands of a host that is not listed. */
    bool can_refuse_hosts;
    /** What an organism's file must state to found a committee that other machines can reach;
     * at most 32. May be NULL. */
    const struct coa_needed_key *needed_keys;
    /** MK_EINVALID, with what to do, if this content is safe only on loopback. May be NULL. */
    int (*check_exposed)(const void *content, struct mk_fault *reterr);
};

/** The fields `specs` and `n_specs`, of an array. */
#define COA_SURFACES(array) .specs = (array), .n_specs = MK_COUNT(array)

/** All services of this build (organisms/all.c). */
extern const struct coa_service *const coa_services[];

/** Passes a list of services to the parsers of file.h:
 *
 *     struct coa_service_loader l = COA_SERVICE_LOADER(my_load, coa_services);
 *     coa_organism_file_read(&file, name, bytes, &l.loader, &fault);
 *
 * my_load gets &l.loader, and may be NULL where no file names another. */
struct coa_service_loader {
    struct coa_loader loader, files;
    const struct coa_service *const *services;
};
#define COA_SERVICE_LOADER(load, services) {{coa_service_load}, {load}, services}
/** Calls files.load; the parsers know a coa_service_loader by this function. */
MK_NODISCARD int coa_service_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                                  struct mk_fault *reterr);

/** The service of a content type, among those of a list; NULL: none has it. */
const struct coa_service *coa_service_of(const struct coa_service *const *services,
                                         struct mk_str type);

/** Lists a service's surfaces for a content, and returns their number; lent from a. 0: s is NULL,
 * or leaves them to the file. */
unsigned coa_service_surfaces(const struct coa_service *s,
                              struct mk_surface_spec ret[MK_SURFACES_MAX], const void *content,
                              struct mk_arena *a);
/** The i-th of the named types of its `specs` and its `values`; NULL after the last. */
const struct mk_type *coa_service_type(const struct coa_service *s, size_t i);

/** Fills io from an organism file: content, ids, declared surfaces. Lent from f. */
void coa_organism_start(struct coa_start *io, const struct coa_organism_file *f);
/** The same for a module that a coalition ships. Lent from c and a. MK_ENOTFOUND, MK_EMALFORMED. */
int coa_module_start(struct coa_start *io, const struct coa_coalition_config *c,
                     enum coa_module_kind kind, struct mk_arena *a, struct mk_fault *reterr);

/** A type by its name ("PriceTick", "str", one of coa_service_type()), or by its layout, which
 * is then built in a. MK_EMALFORMED: neither. */
int coa_type_of(const struct mk_type **ret, const struct coa_service *const *services,
                struct mk_str text, struct mk_arena *a, struct mk_fault *reterr);

/** Converts a surface as files declare it into a spec. The name and the types, built from the
 * layout, are lent from a. MK_EMALFORMED: unknown kind or invalid layout. */
int coa_surface_spec(struct mk_surface_spec *ret, const struct coa_surface *s, struct mk_arena *a,
                     struct mk_fault *reterr);

/* --- types with their own notation in files -------------------------------------------------- */

/** u64: a time in ms; in a file also "10m". */
typedef uint64_t coa_ms_d;
#define COA_SECOND_MS 1000ull
#define COA_MINUTE_MS (60 * COA_SECOND_MS)
#define COA_HOUR_MS (60 * COA_MINUTE_MS)
#define COA_DAY_MS (24 * COA_HOUR_MS)
/** u64: millionths of a dollar; in a file also "0.09", dollars. */
typedef uint64_t coa_microusd_d;
/** id: the file holds a sentence, and this is its id. */
typedef struct mk_id coa_text_id_d;
extern const struct mk_type coa_ms_type, coa_microusd_type, coa_text_id_type;

/* --- values and texts ------------------------------------------------------------------------ */

/** Reads a value from a file's text, TOML or (it begins with '{') JSON. Texts are lent from a.
 * MK_EMALFORMED with file:line:column. */
MK_NODISCARD int coa_read(void *ret, const struct coa_form *f, const char *file, struct mk_str text,
                          struct mk_arena *a, struct mk_fault *reterr);
/** The same for a table inside another file, such as a node file's `settings`. */
MK_NODISCARD int coa_read_tree(void *ret, const struct coa_form *f, struct coa_tree *table,
                               struct mk_arena *a, struct mk_fault *reterr);
/** Reads one JSON value of any type, as mk_print_json() prints it. Only options, lists and booleans
 * may be left out of a struct. As coa_read(); `what` stands for the file in messages. */
MK_NODISCARD int coa_read_json(void *ret, const struct mk_type *t, const char *what,
                               struct mk_str text, struct mk_arena *a, struct mk_fault *reterr);
/** Appends the bytes of a content, from which its ids come: pc of the first release's fields, then
 * the place and pc of each added field that differs from its default. */
void coa_form_encode(struct mk_buf *out, const struct coa_form *f, const void *value);
/** Appends the value as TOML, one key per line. The output reads back to the same bytes. */
void coa_print_toml(struct mk_buf *out, const struct coa_form *f, const void *value);
/** Appends a C initialiser: `static const <C type> NAME = {...};`. name NULL: the braces alone. */
void coa_print_c(struct mk_buf *out, const struct mk_type *t, const void *value, const char *name);

/** A key of a file, for manuals. */
struct coa_key {
    const char *name;      /* "quorum"; inside of a struct "frame.window" */
    const char *takes;     /* "u16", "fixed | curated | open" */
    const char *otherwise; /* its default as TOML, or "none"; NULL: it must be stated */
};
/** All keys of a form, ending with a zero; lent from a. */
const struct coa_key *coa_form_keys(const struct coa_form *f, struct mk_arena *a);

/* For shorten(). A path goes from table to table by '.', from array to item by a number, and by '*'
 * to every item. Pointers into a table are lent until something is put into it. */

/** Moves the value of a key, if present: "venue" to "from.cex.venue". path is relative to the table
 * that holds the key, so "sources.*.venue" is moved within each source. Missing tables are created.
 * An existing value at path is kept, and the key is then reported as unknown. */
void coa_tree_move(struct coa_tree *table, const char *key, const char *path);
/** Sets a number unless the path has a value: for a default that depends on other keys. */
void coa_tree_put(struct coa_tree *table, const char *path, int64_t number);
/** The value at a path without '*'; NULL: not there. */
struct coa_tree *coa_tree_at(struct coa_tree *t, const char *path);
/** Items of an array or keys of a table; 0: neither. */
size_t coa_tree_count(const struct coa_tree *t);
/** The value as a terminated string; p is NULL if it is not a string. */
struct mk_str coa_tree_text(const struct coa_tree *t);
/** Converts a TOML date to unix ms. False: it is not a date, or is before 1970. */
bool coa_tree_date_to_ms(struct coa_tree *t);
/** Takes the value at a path out of t and appends it to the array `to` of another table. False: it
 * is not there. */
bool coa_tree_append(struct coa_tree *t, const char *path, struct coa_tree *table, const char *to);
/** Turns the table at a path into an array of { name, value }, for keys that the user chooses. */
void coa_tree_entries(struct coa_tree *table, const char *path);
/** Replaces an array of exactly n items by n keys beside it: decimals = [6, 18]. */
void coa_tree_spread(struct coa_tree *table, const char *key, const char *const *names, size_t n);
/** Turns the text "name" into { name = {} }, which can then take a variant's keys. t may be NULL.
 */
void coa_tree_variant(struct coa_tree *t);
/** Sorts an array by qsort(): x and y are struct coa_tree. */
void coa_tree_sort(struct coa_tree *array, int (*order)(const void *x, const void *y));
/** For complete(), which sees arrays sorted: did item x come before item y in the file? */
bool coa_tree_precedes(const struct coa_tree *array, size_t x, size_t y);
/** Returns MK_EMALFORMED, with the value's position before the message. */
int coa_tree_fail(const struct coa_tree *t, struct mk_fault *reterr, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The forms of the two contents that modules.h has: for their services, and for code that reads
 * files without a list of services. */
int coa_pairs_shorten(struct coa_tree *table, struct mk_fault *reterr);  /* sorts `pairs` by name */
int coa_oracle_shorten(struct coa_tree *table, struct mk_fault *reterr); /* and states the quorum */
int coa_price_feed_rule(const void *value, struct mk_fault *reterr);
int coa_oracle_rule(const void *value, struct mk_fault *reterr);
#define COA_PRICE_FEED_FORM                \
    {.type = &coa_price_feed_content_type, \
     .needs = "pairs",                     \
     .shorten = coa_pairs_shorten,         \
     .check = coa_price_feed_rule}
#define COA_ORACLE_FORM                \
    {.type = &coa_oracle_content_type, \
     .needs = "pairs sources",         \
     .shorten = coa_oracle_shorten,    \
     .check = coa_oracle_rule}

#ifdef __cplusplus
}
#endif

#endif /* COALITION_SERVICE_H */
