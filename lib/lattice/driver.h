/* driver.h - the common part of a lattice's drivers.
 *
 * It says the Turns, follows the organisms upstream, and calls the organism's step() whenever
 * anything may have changed. step() compares the machine's state with what this member could add,
 * and proposes what is missing:
 *
 *     if (!machine_has_my_word(m) && lattice_due(d, &word, m->slot, 0))
 *         lattice_propose(d, &word, &command, NULL, 0);
 *
 * A restart, a new leader or a lost command therefore needs no code of its own. */
#ifndef ORGANISMS_LATTICE_DRIVER_H
#define ORGANISMS_LATTICE_DRIVER_H

#include "lattice/machine.h"

#include <mosaik/driver.h>

struct lattice_driver;
struct mk_findings;

/** All but step may be NULL. */
struct lattice_driver_ops {
    int (*start)(struct lattice_driver *d, struct mk_fault *reterr);
    /** Called only while the committee is founded and not retired. */
    void (*step)(struct lattice_driver *d);
    /** Closes what the organism opened; the seat is wiped and the struct freed after it. */
    void (*stop)(struct lattice_driver *d);
    void (*metrics)(const struct lattice_driver *d, struct mk_metrics *m);
    /** For health: returns what the owners should do if slots keep ending with this cause, and
     * appends why they do. NULL: that is no failure. By default, Late and Overtaken are. */
    const char *(*failure)(const struct lattice_driver *d, struct mk_buf *why,
                           enum lattice_cause_tag cause);
};

/** One command at a time on its way to the log. All zero at first. */
struct lattice_proposal {
    int status; /* of the last one that was answered, as are the next two */
    struct mk_fault fault;
    struct mk_commit_ref commit; /* its first; zero if it made none */
    /* private */
    struct mk_exec exec;
    struct lattice_driver *driver;
    uint64_t slot, step, again_ms;
    bool sending;
};

/** The first field of an organism's driver. */
struct lattice_driver {
    struct mk_driver driver;
    struct mk_host *host;
    struct mk_env *loop;
    const struct lattice_machine *machine; /* on a replica it applies nothing */
    struct lattice_clock clock;
    uint32_t stage_ms[LATTICE_STAGES_MAX]; /* the organism sets them from its content */
    const char *lattice;                   /* its name; empty where the organism has no file */
    const char *seat_path;
    struct lattice_seat seat; /* from start() on; number 0: it has none */
    struct mk_arena arena;    /* goes with the driver */
    /* private */
    const struct lattice_driver_ops *ops;

    bool retired;
    struct mk_list inputs;
    struct mk_task task;
    struct mk_timer timer;
    uint64_t alarm_ms;
    struct lattice_proposal turn;
    uint64_t timed[LATTICE_STAGES_MAX + 1]; /* the last slot counted in took */
    struct mk_took took[LATTICE_STAGES_MAX + 1];
};

/** Allocates an organism's driver of `size` bytes. seat: the setting, or empty. */
void *lattice_driver_new(size_t size, const struct lattice_driver_ops *ops,
                         const struct coa_start *s, const struct lattice_clock *clock,
                         struct mk_str seat);
/** Has step() called at the end of this turn of the loop. */
void lattice_wake(struct lattice_driver *d);
/** For step(): has this unix time come? If not, step() is called again then. */
bool lattice_reached(struct lattice_driver *d, uint64_t at_ms);
/** Fills in a record's peer and signature as this node. */
void lattice_sign(struct lattice_driver *d, const struct mk_type *t, void *record);

/** For step(): may p carry the command that (slot, step) names now? Not while p is on its way, nor
 * shortly after it carried the same one. */
bool lattice_due(struct lattice_driver *d, struct lattice_proposal *p, uint64_t slot,
                 uint64_t step);
/** Sends a value of the organism's command type, with an exhibit for each of its pointers. */
void lattice_propose(struct lattice_driver *d, struct lattice_proposal *p, const void *command,
                     const struct mk_exhibit *evidence, size_t n);

/** Sends a value as the variant of the command that has its type. */
void lattice_propose_value(struct lattice_driver *d, struct lattice_proposal *p,
                           const struct mk_type *t, const void *value);
/** The same after signing it as this node. */
void lattice_propose_signed(struct lattice_driver *d, struct lattice_proposal *p,
                            const struct mk_type *t, void *record);

/** The metrics that every driver has. */
extern const struct mk_metric lattice_metrics[];

/* --- inputs ----------------------------------------------------------------------------------- */

/** A certified commit upstream. It is lent until the loop is entered again. */
struct lattice_item {
    uint64_t slot;
    const void *value; /* of the surface's type */
    struct mk_exhibit exhibit;
    /* private */
    uint64_t came_ms;
    struct mk_list node;
    struct mk_arena arena;
};
struct lattice_input;

/** Follows a stream of a source until the driver stops, and keeps its last `keep` commits. A
 * source whose deployment is zero is followed in whichever one its operator runs. */
struct lattice_input *lattice_follow(struct lattice_driver *d, const struct lattice_source *source,
                                     const struct mk_evidence_surface *surface, size_t keep);
/** These return NULL where there is none. _next goes from the oldest (after NULL) to the newest. */
const struct lattice_item *lattice_input_find(const struct lattice_input *in, uint64_t slot);
const struct lattice_item *lattice_input_newest(const struct lattice_input *in);
const struct lattice_item *lattice_input_next(const struct lattice_input *in,
                                              const struct lattice_item *after);
/** For step(): should this member propose the item? The leader does at once, others after 300 ms.
 */
bool lattice_take_due(struct lattice_driver *d, const struct lattice_item *item);

/** For driver.c. */
void lattice_health(const struct mk_driver *driver, struct mk_findings *f);
bool lattice_page(const struct lattice_driver *d, struct mk_str path, struct mk_buf *ret);
void lattice_inputs_sync(struct lattice_driver *d);
void lattice_inputs_close(struct lattice_driver *d);

#endif /* ORGANISMS_LATTICE_DRIVER_H */
