/* fork.h - what the files of `coalition fork` share (docs/how-to/fork.md).
 *
 *   NEW/node.toml, node.key, operator.key, state/, releases/
 *   NEW/settings/NAME/         a component's settings, and the files that they name
 *   NEW/public/                the new files, and fork.json, which says what they continue
 *   NEW/public/original/       the original coalition's files
 *   NEW/archive/original/      the entries of its Chronicle
 *
 * Every forked name gets a suffix from the new host key. All ids follow from names, so a fork
 * shares no id with its original or with another fork.
 *
 * Functions return an exit status, after a complaint. Texts are lent from the fork's arena. */
#ifndef PROGRAMS_FORK_H
#define PROGRAMS_FORK_H

#include "forking.h"
#include "present.h"
#include "node_keys.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

#define FORK_PUBLIC "public"
#define FORK_STORE_KEY "store.key"
#define FORK_OPERATOR_KEY "operator.key"

/** A coalition that ships a part, or that the node file names for one. */
struct fork_coalition {
    struct fork_coalition *next;
    const char *path;
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    const struct coa_node_component *signer; /* of its ticket issuer; NULL: this node runs none */
    bool forked;
    const char *original; /* the folder with copies of its files, in `public` */
    /* If it is forked: */
    const char *name; /* of its file, in `public` */
    struct coa_coalition_file fork;
    struct coa_coalition_ids fork_ids;
};

/** A component of the source, in one of its deployments. */
struct fork_part {
    struct fork_part *next;          /* those of the node file, then by release */
    struct coa_node_component entry; /* with absolute paths */
    struct coa_coalition_file file;
    struct coa_component component;
    const struct coa_service *service;
    const char *name;
    struct fork_coalition *coalition; /* may be NULL for an organism */

    struct coa_copy copy;
    struct mk_fault damage; /* why its log cannot be read; else empty */
    uint64_t index;
    struct mk_id state;
    bool retired;
    bool chosen;
    struct mk_ids code;   /* its WebAssembly modules that have been in force, oldest first */
    const char *left_out; /* why, if that needs saying */

    /* If it is chosen: */
    struct coa_organism_file draft; /* of an organism; borrows from `file` */
    struct coa_organism_file fork;  /* the same, read back from its file */
    const char *stem;               /* of its file and its settings' folder */
    json_t *notes;                  /* sentences about what the fork has of it */
};

struct fork {
    /* The command line. */
    struct words words;
    const char *output, *at, *listen, *http, *operator_text, *store_key_path;
    const char *names[WORDS_MAX];
    unsigned n_names;
    bool retired, force, yes;
    uint32_t timeout_ms;

    /* The source. */
    const char *config, *data; /* its node file and its `dir`; absolute */
    const char *unpacked;      /* the folder with a backup's files; NULL: it is no backup */
    json_t *manifest;          /* of a backup */
    struct generations generations;
    struct store_key store;
    struct mk_env *from;
    struct fork_part *parts;
    struct fork_coalition *coalitions;
    struct coa_contacts hosts; /* all that it knows, each with its newest address */

    /* The new node. */
    const char *stage; /* the absolute path at which it is written; NULL: not made yet */
    int lock;
    struct mk_key key, operator_key;
    struct mk_peer operator_;
    const char *address, *contact; /* HOST:PORT, and the same as a committee lists it */
    struct mk_arena arena;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): p is the name of a new variable */
#define FORK_EACH_CHOSEN(p, f)                                          \
    for (struct fork_part *p = fork_chosen_from((f)->parts); p != NULL; \
         p = fork_chosen_from(p->next))
/* NOLINTEND(bugprone-macro-parentheses) */

/* --- source.c --------------------------------------------------------------------------------- */

/** Reads the node file and lists its parts. A backup is verified and unpacked first. */
int fork_source_open(struct fork *f);
void fork_source_close(struct fork *f);
/** The absolute path of a file that `base` names. For a backup it is that of the file's copy. */
const char *fork_source_path(struct fork *f, const char *base, struct mk_str path);
/** The place of a stable id among a coalition's organisms; their number if it is not there. */
size_t fork_member_index(const struct fork_coalition *c, const struct mk_id *stable_id);

/* --- choose.c --------------------------------------------------------------------------------- */

/** Replays the logs that were asked for, and chooses the parts and the coalitions to fork. */
int fork_choose(struct fork *f);
/** The first chosen part from p on; NULL: none. */
struct fork_part *fork_chosen_from(struct fork_part *p);
/** The chosen part with that stable id; NULL: none. */
struct fork_part *fork_chosen(const struct fork *f, const struct mk_id *stable_id);

/* --- fork_code.c ------------------------------------------------------------------------------ */

/** If the part names a WebAssembly module, gives it the service of those that the source may run.
 * It returns an error code, and does not complain. */
int fork_code_open(struct fork *f, struct fork_part *p, struct mk_fault *reterr);
/** Sets p->code, once the log is replayed. */
void fork_code_choose(struct fork *f, struct fork_part *p);
/** Refuses a module of --program that none of the chosen parts has run. */
[[nodiscard]] int fork_code_check_given(struct fork *f);
/** "the WebAssembly module HASH"; NULL for a native part. */
const char *fork_code_text(struct fork *f, const struct fork_part *p);
/** Gives the new node those modules, and allows them. */
[[nodiscard]] int fork_code_write(struct fork *f, struct fork_part *p);

/* --- survey.c --------------------------------------------------------------------------------- */

/** Refuses if a chosen part still has a majority, and warns of hosts with a longer log. */
int fork_survey(struct fork *f);

/* --- stage.c ---------------------------------------------------------------------------------- */

/** Makes the folder in which the fork is written, unless that is done. */
int fork_stage_open(struct fork *f);
/** With status 0 it renames the folder to the output; otherwise it removes it. Returns a status. */
int fork_stage_close(struct fork *f, int status);
/** The absolute path of a file in it. */
const char *fork_path(struct fork *f, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Writes a file durably, and makes the folders above it. text is emptied. */
[[nodiscard]] int fork_write(const char *path, struct mk_buf *text, unsigned mode);

/* --- the steps, in their order ---------------------------------------------------------------- */

/** Writes the public files, and reads them back into each `fork`. */
[[nodiscard]] int fork_write_public(struct fork *f);
/** Stores each part's state, or what else is kept of it. */
[[nodiscard]] int fork_write_state(struct fork *f);
/** Writes the settings and the node file. */
[[nodiscard]] int fork_write_node(struct fork *f);

/* --- report.c --------------------------------------------------------------------------------- */

/** Adds a sentence to what is reported of a part. */
void fork_note(struct fork_part *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** "NAME, deployment ..., at entry ..., state hash ...". */
const char *fork_origin(struct fork *f, const struct fork_part *p);
/** The file that has a part's fork, relative to the new directory. */
const char *fork_file_of(struct fork *f, const struct fork_part *p);
/** The fork's label and ids, once the public files are written. */
struct mk_reference fork_reference(struct fork *f, const struct fork_part *p);
/** Asks on a terminal. */
int fork_confirm(struct fork *f);
/** The object of --json and of fork.json; given. */
json_t *fork_describe(struct fork *f);
void fork_print(struct fork *f, const json_t *description);

#endif
