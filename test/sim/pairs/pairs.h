/* pairs.h - two changes to a running coalition at once (docs/development/simulation.md).
 *
 * The hosts run clients/host, and the operators clients/rotation. This folder stands in for the
 * people, and for the commands with which they write files and proposals. The coalition has an
 * Atlas and the organism `notes`. Each seed is one process, which frees nothing. */
#ifndef SIM_PAIRS_H
#define SIM_PAIRS_H

#include "sim_host.h"
#include "threads.h"

#include "host/present.h"
#include "rotation/texts.h"

#include <internal/pause.h>
#include <internal/proposals.h>
#include <mosaik/text.h>

#define CHANGES 2u
#define FIRST_HOSTS_MAX 5u
#define HOSTS_MAX (FIRST_HOSTS_MAX + CHANGES)
#define HOME 0u /* the host whose owner makes the proposals; it never leaves */
/* The other machines. */
enum { PROPOSER = HOSTS_MAX, WRITER = PROPOSER + CHANGES, CHECKER, MACHINES };
#define NOBODY MACHINES
#define BIT(i) (1u << (i))

#define REQUEST_MS 5000u
#define PATIENCE_MS 120000u

enum committee { ATLAS, NOTES, COMMITTEES };
extern const char *const committee_names[COMMITTEES];

enum change_kind {
    ADD_HOST,
    REPLACE_HOST,
    REMOVE_HOST,
    RAISE_QUORUM,
    ADMIT,
    EXCLUDE,
    NEW_OPERATOR,
    ADD_ORGANISM,
    CHANGE_SETTING,
    WITHDRAW,
    UPGRADE,
    CHANGE_KINDS,
    RECOVER,    /* plan_draw() puts it in place of some seeds' second change */
    NEW_PROGRAM /* which programs_draw() chooses */
};

struct planned {
    enum change_kind kind;
    enum change_kind edit; /* the same, or what WITHDRAW proposes first */
    unsigned index;
    unsigned joins, leaves; /* hosts, or NOBODY */
    struct mk_key key;      /* of the writer or the operator that it is about */
    uint32_t delay_ms;
    uint64_t window_ms;
    bool detaches;
    /* Its progress, which outlasts a crash of the proposer. */
    unsigned attempt;
    bool is_withdrawing, is_done;
    const struct mk_key *signer;
    struct mk_id added;    /* the deployment of ADD_ORGANISM */
    struct mk_id detached; /* the proposal of a rotation that is left to the nodes */
    struct mk_fault waits;
};

extern struct scene {
    struct world *w;
    bool verbose;
    unsigned n_first;
    unsigned absent, down; /* an owner who decides nothing, and a host; they may be the same */
    bool is_lost;          /* that host never returns, and a change removes it */
    bool is_listed, is_wasm, has_faults;
    struct planned changes[CHANGES];
    struct mk_key hosts[HOSTS_MAX], operators[COMMITTEES], writer;
    struct mk_str handshake; /* the first one */
    unsigned started;        /* bits of the hosts that should be running */
    bool owner_is_back, stops_writing;
    struct mk_buf acknowledged; /* the uint32_t key of each write */
    struct mk_arena arena;
    struct mk_fault fault;
} scene;

/* --- main.c ----------------------------------------------------------------------------------- */

void pairs_say(unsigned machine, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
_Noreturn void pairs_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
#define MUST(call) ((call) == 0 ? (void)0 : pairs_fail("%s: %s", #call, scene.fault.text))
#define TEXT(...) mk_arena_printf(&scene.arena, __VA_ARGS__)

/* --- plan.c: what a seed draws ---------------------------------------------------------------- */

void plan_draw(uint64_t seed, bool has_engine);
const char *plan_text(void);
unsigned plan_count(enum change_kind kind);
bool plan_is_rotation(const struct planned *c);
/** Bits of the hosts after both changes; and of those that run an added organism. */
unsigned plan_last_hosts(void);
unsigned plan_lasting_hosts(void);
/** Must every member run for one of the changes? */
bool plan_needs_all(void);
/** Can both changes be made without that host, whichever comes first? */
bool plan_spares_down_host(void);

/* --- notes.c: the organism, in C and as WebAssembly ------------------------------------------- */

/** Its one command sets a key, and answers this. */
#define NOTES_ANSWER(setting, revision) ((setting) + 16u * (revision))
extern const struct mk_surface_spec notes_maps[1];
/** False: there is no engine, and so no module. */
bool notes_define(void);
struct mk_bytes notes_module(unsigned revision);
/** Returns the answer, or an error. */
int notes_put(struct mk_bond *b, uint32_t key, struct mk_fault *reterr);

/* --- files.c ---------------------------------------------------------------------------------- */

const char *files_contact(unsigned host);
void files_write(struct mk_env *e, const char *path, struct mk_str text);
/** Returns the path of the main file. */
const char *files_save(struct mk_env *e, const char *folder, struct rotation_texts texts);
struct rotation_texts files_first(void);
/** What an organism's own program adds to its file, after each edit. */
void files_describe(struct mk_buf *io_text);
/** The file of an organism for ADD_ORGANISM; it sets c->added. */
struct rotation_text files_added(struct planned *c);
/** An organism's row in a coalition file. */
const char *files_row(struct rotation_text organism);
struct coa_coalition_file *files_open(struct mk_env *e, const char *path);
struct mk_reference files_reference(const struct coa_coalition_file *f, const char *name);

/* --- hosts.c: nodes and their owners ---------------------------------------------------------- */

/** Stops the host, and writes its directory from a coalition's files. */
struct mk_env *hosts_configure(unsigned i, struct rotation_texts files, bool founds);
void hosts_start(unsigned i);
/** NULL while it does not run. Lent until the caller blocks. */
struct sim_host *hosts_at(unsigned i);
/** A client's network. key NULL: a fresh one. */
struct mk_network *hosts_connect(struct mk_env *e, const struct mk_key *key);
struct mk_proposals_client hosts_client(struct mk_network *net, unsigned i);

/** What `coalition handshake` would find on the host HOME. */
struct outlook {
    struct rotation_texts files[COMMITTEES]; /* the coalition's, and that of `notes` alone */
    struct mk_proposal_committee committees[COMMITTEES];
    struct coa_contacts hosts;
};
/** Blocks until that host runs, and neither committee is retired. */
struct outlook hosts_look(struct mk_env *e);

/* --- proposals.c and rotations.c: one attempt at a change ------------------------------------- */

/** They block. False: the product has refused it, for the reason in c->waits. */
bool proposals_attempt(struct mk_env *e, struct planned *c);
bool rotations_attempt(struct mk_env *e, struct planned *c);
/** The same, for a proposal that has been made. */
bool proposals_await_end(struct mk_env *e, struct planned *c, const struct mk_id *hash);

/* --- recoveries.c: RECOVER, which the test plays itself --------------------------------------- */

/** Too many of those hosts, which all run, lose their data. Dishonest proposals then fail. */
void recoveries_lose(unsigned hosts);
/** A quorum of the owners recovers both committees. */
void recoveries_resume(void);
/** Replayed proposals fail, also after a second loss, which is then recovered. */
void recoveries_repeat(void);

/* --- programs.c: a native program with the next revision -------------------------------------- */

void programs_draw(uint64_t seed);
/** Before a node opens; and after each of its rounds. True: it must do no more. */
void programs_boot(struct sim_host *h, unsigned i);
bool programs_restarts(struct sim_host *h, unsigned i);
/** Before its owner agrees to a proposal of any kind. */
void programs_accept(struct sim_host *h, const struct mk_proposal_header *header);
bool programs_attempt(struct mk_env *e, struct planned *c);

/* --- faults.c and checks.c -------------------------------------------------------------------- */

/** Runs the world under faults for a while, and repairs them. */
void faults_run(void);

void checks_start_writer(void);
/** Runs the world until the condition has no complaint; the test fails if it keeps one. */
void checks_await(const char *(*complaint)(void), const char *what);
/** Restarts the hosts. A writer that was just admitted may have to wait, but is never refused. */
void checks_admitted(struct mk_env *e, struct planned *c);
void checks_before(void);
void checks_after(void);
/** After a later recovery. */
void checks_recovered(void);

#endif
