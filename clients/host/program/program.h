/* program.h - the kind `program`: a new native program for an organism (spec/proposals.md).
 *
 * Nothing here runs a program. `host agree` copies it into the node's directory, tries it, and
 * stores a consent. The node then waits for its turn, stores a switch, and asks its process to
 * restart. That process starts the program, and undoes the switch if it does not come up.
 *
 *   program_files.c   the terms, and the files in PROGRAM_FOLDER
 *   program_kind.c    what a node does in each round
 *   program_turn.c    whether the other hosts can spare this one now */
#ifndef HOST_PROGRAM_PROGRAM_H
#define HOST_PROGRAM_PROGRAM_H

#include "host/proposal_kinds.h"

#include <internal/restarts.h>

#define PROGRAM_FOLDER "programs" /* beside the node file */
#define PROGRAM_SWITCH PROGRAM_FOLDER "/switch"
#define PROGRAM_DAYS 30u
#define PROGRAM_FILES_MAX 256u
#define PROGRAM_BYTES_MAX (1u << 30) /* of an executable */

extern const struct proposal_kind program_kind;

/* --- what travels ----------------------------------------------------------------------------- */

#define PROGRAM_TERMS_TABLE(F, S)                                                    \
    F(S, mk_u16, revision)                                                           \
    F(S, mk_id, digest)   /* of the content, or else of the proposer's executable */ \
    F(S, mk_text, source) /* of Python, as mk_reported_source_of(); else empty */
MK_STRUCT_DECLARE(program_terms, PROGRAM_TERMS_TABLE)

MK_BLOB_DECLARE(program_text)
#define PROGRAM_FILE_TABLE(F, S) \
    F(S, mk_text, name)          \
    F(S, program_text, text)
MK_STRUCT_DECLARE(program_file, PROGRAM_FILE_TABLE)
MK_SEQ_DECLARE(program_source, program_file) /* the content; the script is first */

/** Lent from h. MK_EMALFORMED, also for another kind. */
[[nodiscard]] int program_terms_read(struct program_terms *ret, const struct mk_proposal_header *h,
                                     struct mk_fault *reterr);
/** Lent from content and a. MK_EMALFORMED unless each name is a distinct relative path of a Python
 * file that stays inside its folder. */
[[nodiscard]] int program_source_read(struct program_source *ret, struct mk_bytes content,
                                      struct mk_arena *a, struct mk_fault *reterr);

/* --- what a node stores. config is the path of its node file ---------------------------------- */

MK_SEQ_DECLARE(program_words, mk_text) /* the key `program` of a node file */
#define PROGRAM_COPY_TABLE(F, S) \
    F(S, mk_text, path)          \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(program_copy, PROGRAM_COPY_TABLE)
MK_SEQ_DECLARE(program_copies, program_copy)

/** The files that the owner has allowed, and that have passed the trial. The first is started. */
#define PROGRAM_CONSENT_TABLE(F, S) F(S, program_copies, copies)
MK_STRUCT_DECLARE(program_consent, PROGRAM_CONSENT_TABLE)

enum program_stage {
    PROGRAM_TRYING,    /* `command` has not come up yet */
    PROGRAM_RUNS,      /* it has */
    PROGRAM_RETURNING, /* `previous` has not come up yet */
    PROGRAM_STAYS,     /* the node will not return to `previous` */
};
#define PROGRAM_SWITCH_TABLE(F, S) \
    F(S, mk_u8, stage)             \
    F(S, mk_id, deployment)        \
    F(S, mk_u16, revision)         \
    F(S, mk_id, digest)            \
    F(S, program_words, command)   \
    F(S, program_words, previous)
MK_STRUCT_DECLARE(program_switch, PROGRAM_SWITCH_TABLE)

/** The folder for the files with that digest; lent from a. */
const char *program_folder(struct mk_arena *a, const char *config, const struct mk_id *digest);
/** Also forgets that the program has failed to start. */
[[nodiscard]] int program_consent_write(struct host_io *io, const char *config,
                                        const struct mk_id *digest, const struct program_consent *c,
                                        struct mk_fault *reterr);
/** Lent from a. MK_ENOTFOUND: there is none; MK_EREFUSED: the program has failed to start. */
[[nodiscard]] int program_consent_read(struct host_io *io, struct program_consent *ret,
                                       const char *config, const struct mk_id *digest,
                                       struct mk_arena *a);
/** MK_ECORRUPT: a copy is not what the owner has allowed. */
[[nodiscard]] int program_consent_verify(struct host_io *io, const struct program_consent *c,
                                         struct mk_fault *reterr);
/** The command that has `entry` in place of the program, or of the script with its name; lent from
 * a. MK_EINVALID: it is not clear what it replaces. */
int program_command(struct program_words *ret, struct program_words present, struct mk_str entry,
                    struct mk_arena *a, struct mk_fault *reterr);
/** Does the command `own` run these words, with whatever interpreter? */
bool program_words_run(struct program_words own, struct program_words words);

/** Lent from a. False: there is none. */
[[nodiscard]] bool program_switch_read(struct host_io *io, struct program_switch *ret,
                                       const char *config, struct mk_arena *a);
[[nodiscard]] int program_switch_write(struct host_io *io, const char *config,
                                       const struct program_switch *s, struct mk_fault *reterr);
/** The command that is on trial; NULL: none. */
const struct program_words *program_switch_trial(const struct program_switch *s);
/** Records that this command did not come up, and returns the other one. */
struct program_words program_switch_undo(struct host_io *io, const char *config,
                                         struct program_switch s);

/* --- a running node --------------------------------------------------------------------------- */

/** All zero is valid. */
struct program_node {
    struct program_words command; /* that runs; borrowed. Empty: this process cannot restart */
    bool must_restart;            /* the switch is stored, and the process should end the node */

    struct mk_restart_claim claim;
    struct mk_buf offers;
    uint64_t next_ns; /* of the next attempt to get a turn */
};
/** Once in each round, after the proposals' own work. It may run the loop. True: the next
 * round should come soon. */
bool program_node_work(struct program_node *p, const struct proposal_site *s);
void program_node_done(struct program_node *p);

/** Why a node wants to restart. */
struct program_move {
    struct mk_id deployment;
    struct program_terms terms;
    struct mk_peers agreed;
    bool returns; /* to the previous program */
};
/** Asks the other hosts, and runs the loop. 0: this node has claimed the turn, and must restart or
 * withdraw the claim. Otherwise reterr says for whom it waits. */
int program_turn_take(struct program_node *p, const struct proposal_site *s,
                      const struct program_move *m, struct mk_fault *reterr);

#endif
