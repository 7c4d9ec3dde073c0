/* code_status.h - what a node says about the WebAssembly modules of its organisms, and about any
 * deployment that it could not start: the list `wasm` of its status, its readiness, and the
 * operators' page. It is not installed. */
#ifndef INTERNAL_CODE_STATUS_H
#define INTERNAL_CODE_STATUS_H

#include <internal/json.h>
#include <mosaik/node.h>

#define MK_UNSTARTED_NAME_MAX 128u

/** In any state but the first, the organism has no running member here, and the node is not ready.
 */
enum mk_code_state {
    MK_CODE_RUNNING,
    MK_CODE_NEEDS_CONSENT,
    MK_CODE_FETCHING,
    MK_CODE_NEEDS_ENGINE,
    MK_CODE_COMPILING,
    MK_CODE_FAILED,
    MK_CODE_MISSED,      /* its member has stopped at an upgrade that the owner has not accepted */
    MK_CODE_CATCHING_UP, /* the owner has accepted that, and the member will open again */
    MK_CODE_WITHDRAWN,   /* its member has stopped, since the owner has withdrawn consent */
};

/* --- the program's side ----------------------------------------------------------------------- */

struct mk_code_report {
    const char *component; /* lent */
    struct mk_id deployment;
    enum mk_code_state state;
    struct mk_id module; /* the one in force, or else the one that the state is about */
    bool in_force;       /* according to this member's copy of the code map */
    uint16_t revision;   /* if in_force */
    struct mk_fault why; /* details; may be empty. Anybody can read a status */
    const char *engine;  /* the version of Wasmtime; static. NULL: it is not loaded */
};
struct mk_code_reporter {
    /** Fills *ret, which starts zeroed, for the i-th organism; false past the last. */
    bool (*report)(struct mk_code_reporter *r, struct mk_code_report *ret, size_t i);
};
/** r is borrowed until it is replaced; NULL: there is none. */
void mk_node_set_code_reporter(struct mk_node *n, struct mk_code_reporter *r);

struct mk_unstarted {
    char component[MK_UNSTARTED_NAME_MAX];
    struct mk_id stable_id, deployment;
    struct mk_fault why; /* anybody can read a status */
};
/** Reports it as MK_CODE_FAILED, with a zero module, whenever the node has no member of that stable
 * id that has not retired. It replaces an earlier note for that stable id. */
void mk_node_note_unstarted(struct mk_node *n, const struct mk_unstarted *u);

/* --- reading a status, which may be another owner's ------------------------------------------- */

/** The entry of `wasm` for a deployment in hex; lent. NULL: there is none, or node is NULL. */
const json_t *mk_code_entry_of(const json_t *node, const char *deployment);

struct mk_code_problem {
    const char *text; /* follows the node's name: "is compiling the code" */
    const char *advice;
    bool lasts;      /* waiting does not help */
    bool has_member; /* which has stopped, and is among the `components` */
};
/** Static. NULL: the code runs, or entry is NULL. */
const struct mk_code_problem *mk_code_problem_of(const json_t *entry);

#endif
