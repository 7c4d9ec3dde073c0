/* agent.h - what every command that reaches out begins with: a coalition file, a network
 * handle with its hints, and bonds by name. */
#ifndef PROGRAMS_AGENT_H
#define PROGRAMS_AGENT_H

#include "attest.h"
#include "program.h"

#include <coalition/bind.h>
#include <internal/pin.h>
#include <mosaik/machine.h>
#include <mosaik/ticket.h>

#define TICKET_FILE_ADVICE \
    "; a ticket file is binary: write it with -o, or convert hex with `xxd -r -p`"

struct agent {
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    enum coa_pin pin;           /* that --expect gave */
    bool of_up;                 /* the file is one that `coalition up` wrote */
    const char *shortcut;       /* the file that led to the directory of `up`; NULL: none did */
    const char *society_advice; /* what to do if a society's hosts are silent; else NULL */
    const char *node_advice;    /* the same for a node's directory */
    struct mk_env *loop;
    bool borrows_loop;
    struct mk_network *net;
    struct mk_key key;
    bool has_key;
    const struct mk_str *through; /* replicas */
    size_t n_through;
    struct credentials_attest attest; /* empty without --attest */
    bool attests;
    uint32_t fetch_ms; /* for a config that the file lacks; 0: none is fetched */
    struct mk_arena arena;
};

/** The coalition of a file, as whom and with what r says (NULL: a fresh key, no ticket). A status,
 * after a complaint. */
int agent_open(struct agent *a, const char *path, const struct reach *r);
/** The same for a command that only reads, to which an agent directory lends its key. */
[[nodiscard]] int agent_open_to_read(struct agent *a, const char *path, const struct reach *r);
/** Which of the file's fingerprints r->expect is. A status, after a complaint. */
int agent_take_pin(enum coa_pin *ret, const struct coa_coalition_file *f, const char *path,
                   const struct reach *r);
/** Checks a pin before a command reads its other inputs or acts on them. It leaves a file that it
 * cannot read to agent_open(), which checks the pin again. */
[[nodiscard]] int agent_check_pin_early(const char *path, const char *expect);
/** Runs the loop for that long, so that members are not asked all the time. */
void agent_pause(struct agent *a, uint32_t ms);
/** If path is a node's directory, the advice about silent members says how to start that node. An
 * agent without a key then asks for statuses as the owner, also in a society's or `up`'s directory.
 */
void agent_learn_node(struct agent *a, const char *path);
void agent_close(struct agent *a);

/** Do two files declare the same surfaces, in any order? */
bool agent_same_surfaces(const struct coa_organism_file *a, const struct coa_organism_file *b);

/** The tickets that r names: n_tickets of them, given from the arena. MK_EINVALID. */
[[nodiscard]] int load_tickets(const struct reach *r, const struct mk_bytes **ret,
                               struct mk_arena *arena, struct mk_fault *reterr);

/** A component by name: a module's kind, an organism's role or its own name, or a stable id in hex.
 */
struct component {
    struct mk_reference reference;
    bool is_module;
    enum coa_module_kind kind;
    const struct coa_organism_file *organism; /* when its file is at hand */
    const struct mk_surface_spec *surfaces;
    unsigned n_surfaces;
    struct coa_choices choices;
};
/** All of them: shipped modules, then organisms. */
size_t agent_components(struct agent *a, struct component **ret);
/** Every committee member that the file names, each once: whom mk_node_ask_all() may ask. */
struct mk_status_answer;
size_t agent_members(struct agent *a, struct mk_status_answer **ret);
/** Fetches the configs that the file lacks of its organisms, as far as they come at once. */
void agent_fetch_all(struct agent *a, uint32_t timeout_ms);
/** Is that its kind, role, own name or stable id? */
bool agent_is_named(const struct component *c, const char *name);
/** Fetches its config if the file lacks it. A status, after a complaint that names what there is.
 */
int agent_find(struct agent *a, const char *name, struct component *ret);
/** Does its file show that a list leaves this peer out? NULL stands for a fresh key. */
bool agent_excludes(const struct component *c, const struct mk_peer *peer);
/** Finds, binds, waits. */
int agent_bond(struct agent *a, const char *name, uint32_t timeout_ms,
               struct component *ret_component, struct mk_bond **ret);
/** The same in two steps, so that requests can travel with the first round trip. Unless --timeout
 * was given, the wait moves *deadline as far as the round trips to the members ask for. */
int agent_bond_open(struct agent *a, const char *name, struct component *ret_component,
                    struct mk_bond **ret);
int agent_bond_wait(struct agent *a, const struct component *c, struct mk_bond *bond,
                    uint64_t *deadline);
/** Both steps. */
int agent_bond_by(struct agent *a, const char *name, uint64_t *deadline,
                  struct component *ret_component, struct mk_bond **ret);
/** timeout_ms, or longer where the members are far and --timeout was not given. */
uint32_t agent_patience_ms(const struct mk_bond *bond, uint32_t timeout_ms);
/** What to do when no member answered. It may ask the file's `peers` for a second. */
const char *agent_silence_advice(struct agent *a);
const char *agent_silence_advice_within(struct agent *a, uint32_t timeout_ms);
/** A surface of a component by name. */
int agent_surface(const struct component *c, const char *name, enum mk_surface_kind kind,
                  const struct mk_surface_spec **ret);

/** The moment that many ms from now, and what is left until it: at least 1 ms. For commands that
 * wait several times and promise one --timeout. */
uint64_t deadline_in(uint32_t ms);
uint32_t left_until(uint64_t deadline);

#endif
