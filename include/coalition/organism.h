/* organism.h - defines an organism by its types and rules. docs/reference/organisms.md is the
 * manual.
 *
 * All state lives in the organism's maps, streams and timers, so there is no snapshot code. Every
 * member runs every rule, so a rule must depend only on its arguments and on the functions below:
 * no clock, randomness, I/O or global variable. `coalition check organism` tests that.
 *
 * Use designated initialisers. Surfaces, commands and queries are named by their position in their
 * list, and later revisions only append to these lists, and to types as datum.h says. */
#ifndef COALITION_ORGANISM_H
#define COALITION_ORGANISM_H

#include <coalition/service.h>
#include <mosaik/range.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Declares and defines `struct T` and `T_type` from a table of datum.h, in one source file. */
#define COA_STRUCT(T, NAME, TABLE) MK_STRUCT_DECLARE(T, TABLE) MK_STRUCT_DEFINE(T, NAME, TABLE)

/* --- rules ------------------------------------------------------------------------------------ */

/** One run of a rule. It is lent until the rule returns, as is everything read through it. */
struct coa_context {
    const void *content;          /* the parameters in the organism's file */
    const struct mk_peer *sender; /* of a command; else NULL. See also coa_caller() */
    uint64_t time_ms;             /* machine time, in Unix ms; it moves about once a second */
    uint16_t revision;            /* in force; the first one is 0 */
    bool from_member;             /* the sender is on the committee, as a driver is */
    bool from_operator;
    const struct mk_id
        *source;            /* of an observed commit or gap: its member's stable id; else NULL */
    const void *source_key; /* of an observed map entry: its key; else NULL */
    const struct mk_id *deployment; /* this organism's id; a rotation changes it */
};

/** Returns 0, or the result of coa_refuse(), coa_fail() or coa_halt(). Its changes take effect
 * together, and only if it returns 0. */
typedef int coa_rule(struct coa_context *c, const void *input);

/** Refuses the input. The sender gets the text, by convention "rule: explanation". */
int coa_refuse(struct coa_context *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Reports a bug that every member meets alike. The sender gets a fixed refusal, `why` goes to the
 * node's log, and the committee continues. */
int coa_fail(struct coa_context *c, const char *why);
/** Reports trouble of this process alone, such as a failed allocation. The member abandons the run.
 * If a quorum does so, the input is skipped; otherwise the member runs it again. */
int coa_halt(struct coa_context *c, const char *why);

/** Who sent this command or query; never NULL. For a query it is the key that the client proved to
 * the answering member, or that member's own if its driver asks. If another member passed the
 * query on, the key is unknown: the query is then refused, whatever the rule
 * returns. In any other rule this has the effect of coa_fail(). Both give a key of zeros. */
const struct mk_peer *coa_caller(struct coa_context *c);

/* Keys and values have the types of the surface, and are copied. Reads see the rule's own changes.
 * A wrong surface, an invalid value or a write in a query has the effect of coa_fail(), and
 * exceeding a limit that of coa_refuse(), whatever the rule returns. */

/** False if the key is absent; *ret_value is then unchanged. ret_value may be NULL. */
bool coa_get(struct coa_context *c, unsigned map, const void *key, void *ret_value);
void coa_set(struct coa_context *c, unsigned map, const void *key, const void *value);
void coa_delete(struct coa_context *c, unsigned map, const void *key);
/** Iterates in the order of the keys' hashes. Start with *cursor zero; false at the end. Entries
 * may be changed or deleted meanwhile. Either result may be NULL. An ordered map is iterated
 * with coa_range_next() instead. */
bool coa_next(struct coa_context *c, unsigned map, struct mk_id *cursor, void *ret_key,
              void *ret_value);
/** Ends the loan of all texts, bytes and sequences that coa_get(), coa_next() and coa_range_next()
 * have given this run. Cursors, ranges, the input and the content stay valid. A WebAssembly module
 * holds a copy of each, so call this in a long scan of such entries. */
void coa_release_reads(struct coa_context *c);
void coa_append(struct coa_context *c, unsigned stream, const void *item);
/** The entries of a map, or the items ever appended to a stream. */
uint64_t coa_count(struct coa_context *c, unsigned surface);
/** Sets the answer of a command or query, a value of its `answer` type. Returns 0. */
int coa_answer(struct coa_context *c, const void *value);

/* Ranges of an ordered map (MK_SURFACE_ORDERED). mosaik/range.h has the order and the structs.
 *
 *     struct mk_range range = {.limit = 10};
 *     struct mk_range_cursor cursor = {0};
 *
 *     coa_range_narrow(c, ALLOWANCES, &range, MK_RANGE_PREFIX, &(struct pair){.owner = owner}, 1);
 *     while (coa_range_next(c, ALLOWANCES, &range, &cursor, &pair, &amount))
 *         ...
 *
 * Setting a key whose sort key is too long has the effect of coa_refuse(), as has such a bound. */

/** As mk_range_narrow(), with the first `fields` fields of a struct key; the others are not read.
 * 0 fields are the whole key, of any type. */
void coa_range_narrow(struct coa_context *c, unsigned map, struct mk_range *io,
                      enum mk_range_cut cut, const void *key, unsigned fields);
/** As MK_RANGE_PREFIX, but the last of those fields is only the start of a text or of bytes. */
void coa_range_starts_with(struct coa_context *c, unsigned map, struct mk_range *io,
                           const void *key, unsigned fields);
/** The next entry of a range. Start with *cursor zero; false at the end, or at the range's limit.
 * Entries may be added, changed or deleted meanwhile. Either result may be NULL. */
bool coa_range_next(struct coa_context *c, unsigned map, const struct mk_range *range,
                    struct mk_range_cursor *cursor, void *ret_key, void *ret_value);

#define COA_NEVER UINT64_MAX
/** Sets or moves a timer; COA_NEVER cancels it. `timer` runs once when machine time reaches it. */
void coa_set_timer(struct coa_context *c, struct mk_str name, uint64_t at_ms);

/* --- the driver: I/O on a thread of its own, on each member ----------------------------------- */

struct coa_io; /* lent until the driver returns; any thread may use it */

/** Sleeps. False, at once, when the node stops: the driver must then return. */
bool coa_io_sleep(struct coa_io *io, uint64_t ms);
/** Is this member the leader? Two members may briefly both believe so. */
bool coa_io_leads(struct coa_io *io);
/** Commits a command in this member's name, and blocks until it is applied. ret_answer may be NULL;
 * what it points to is lent from a, which may be NULL if it has no pointers. MK_EREFUSED with the
 * rule; MK_EINVALID: `reports` omits it; MK_ECLOSED: the node stops. After any other error, the
 * command may or may not have been applied. */
int coa_io_execute(struct coa_io *io, void *ret_answer, unsigned command, const void *input,
                   struct mk_arena *a, struct mk_fault *reterr);
/** The same for a query, which reads this member's state. */
int coa_io_query(struct coa_io *io, void *ret_answer, unsigned query, const void *input,
                 struct mk_arena *a, struct mk_fault *reterr);

/* --- the definition --------------------------------------------------------------------------- */

/** A command or a query. */
struct coa_handler {
    const char *name;             /* "Add" */
    const struct mk_type *input;  /* a struct; NULL: none */
    const struct mk_type *answer; /* NULL: none */
    coa_rule *rule;
    uint16_t since; /* the revision that added it */
};

/** From this organism's revision `since` on, a source's rule sees what its source added up to
 * `source_revision`. Before that, such fields are absent, and such a variant makes a gap. */
struct coa_adoption {
    uint16_t source_revision, since;
};
#define COA_ADOPTS(array) .adopts = (array), .n_adopts = MK_COUNT(array)

/** A map or stream of the members that the organism's file lists in a role. The rule gets each
 * appended item or inserted value once, after its certificate was verified. */
struct coa_observed {
    const char *role; /* up to 4 roles, each with up to 3 surfaces */
    struct mk_surface_spec surface;
    coa_rule *rule;
    /** The revision of this organism that added it; `surface.since` is ignored. The file lists
     * nobody in a role that a revision added: the operator uses `coalition enrol`. */
    uint16_t since;
    /** Set with COA_ADOPTS(array) if the types have additions. Those keep the source's `since`. */
    const struct coa_adoption *adopts;
    unsigned n_adopts;
};

/** Commits that a source's member no longer retained when the committee needed them, or one with a
 * variant that this organism has not adopted. */
struct coa_gap {
    unsigned source;      /* its position in `sources` */
    uint64_t first, last; /* a stream's items or a map's changes, counting from 1 */
};

/** What a command, a query or a surface is for. Clients see it as one line of plain text, of up to
 * 1,000 bytes. */
struct coa_description {
    const char *kind; /* "command", "query" or "surface" */
    const char *name, *text;
};

/** A command that the driver sends. Every present host may send it, even if the ACL does not list
 * that host. A host needs to be listed for any other command. */
struct coa_report {
    const char *command; /* its name */
    uint16_t since;      /* the revision that made it a report, if the command is older */
};

/** Only `type` and one surface are required. */
struct coa_organism {
    const char *type;  /* of [content] in its file */
    const char *about; /* one sentence */
    uint16_t revision; /* the newest that this code knows */
    struct coa_form content, settings;
    const struct mk_surface_spec *specs; /* maps and streams: COA_SURFACES(array) */
    unsigned n_specs;
    const struct coa_handler *commands, *queries; /* COA_COMMANDS(array), COA_QUERIES(array) */
    unsigned n_commands, n_queries;
    const struct coa_observed *sources; /* COA_SOURCES(array) */
    unsigned n_sources;
    coa_rule *start;   /* runs once, when machine time is first known; no input */
    coa_rule *timer;   /* its input is the timer's name, a struct mk_str */
    coa_rule *upgrade; /* c->revision has just come into force; no input */
    /** Returns 0 when it is done. After an error it is started again, with a growing delay. */
    int (*driver)(struct coa_io *io, const void *content, const void *settings,
                  struct mk_fault *reterr);
    /** Runs before a source's rule gets the commit after a gap. A commit whose rule was skipped is
     * a gap too. Its input is a struct coa_gap, and c->source is the member. */
    coa_rule *gap;
    /** For its clients; the list ends with a zero. May be NULL. */
    const struct coa_description *descriptions;
#ifndef __wasm__ /* a module has no driver */
    /** All commands that the driver sends; the list ends with a zero, and may have nothing else. If
     * it is NULL, the driver can send only what the ACL lets its host send. */
    const struct coa_report *reports;
#endif
};
#define COA_COMMANDS(array) .commands = (array), .n_commands = MK_COUNT(array)
#define COA_QUERIES(array) .queries = (array), .n_queries = MK_COUNT(array)
#define COA_SOURCES(array) .sources = (array), .n_sources = MK_COUNT(array)

/** Makes the service of an organism, which is borrowed. The service is given. MK_EINVALID with the
 * mistake in the definition. */
int coa_organism_define(const struct coa_service **ret, const struct coa_organism *o,
                        struct mk_fault *reterr);
void coa_organism_undefine(const struct coa_service *s); /* NULL is fine */

/* --- unit tests: one replica in this process, without network, disk or driver ----------------- */

struct coa_test;
#define COA_TEST_START_MS 1700000000000ull /* its machine time at first */

/** content is the keys of [content] as TOML or JSON, or NULL. o is borrowed. MK_EINVALID as
 * coa_organism_define(), or for an unknown revision; MK_EMALFORMED: the content. */
int coa_test_open(struct coa_test **ret, const struct coa_organism *o, const char *content,
                  uint16_t revision, struct mk_fault *reterr);
void coa_test_close(struct coa_test *t); /* NULL is fine */
/** The key of a name. "member" is on the committee, and "operator" is the operator. */
struct mk_peer coa_test_peer(const char *name);

/* These return 0, MK_EREFUSED with the refusal, or MK_EINVALID with the reason why a rule failed.
 * Answers may be NULL, and are lent until the next call. */
int coa_test_execute(struct coa_test *t, void *ret_answer, const char *sender, unsigned command,
                     const void *input, struct mk_fault *reterr);
int coa_test_query(struct coa_test *t, void *ret_answer, unsigned query, const void *input,
                   struct mk_fault *reterr);
/** The same with a sender; that of coa_test_query() is "client". */
int coa_test_query_as(struct coa_test *t, void *ret_answer, const char *sender, unsigned query,
                      const void *input, struct mk_fault *reterr);
/** Delivers a commit of a source as if it were proven. key is NULL for a stream. */
int coa_test_observe(struct coa_test *t, unsigned source, const struct mk_id *member,
                     const void *key, const void *value, struct mk_fault *reterr);
/** Reports a gap in a source, as the committee would. */
int coa_test_gap(struct coa_test *t, const struct mk_id *member, const struct coa_gap *gap,
                 struct mk_fault *reterr);
/** Moves machine time forward in one step, and runs the timers that are due. */
int coa_test_advance(struct coa_test *t, uint64_t ms, struct mk_fault *reterr);
/** Puts the next revision in force. */
int coa_test_upgrade(struct coa_test *t, struct mk_fault *reterr);

/** The state, for the functions by which a rule reads; lent until the next call on t. */
struct coa_context *coa_test_state(struct coa_test *t);
/** A stream's item, counting from 1; lent likewise. False: there is none. */
bool coa_test_item(struct coa_test *t, unsigned stream, uint64_t index, void *ret_item);
/** The hash of the whole replicated state. */
struct mk_id coa_test_hash(struct coa_test *t);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_ORGANISM_H */
