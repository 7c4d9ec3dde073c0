/* run.h - one run of a rule, and what it can do, on encoded values. */
#ifndef ORGANISM_RUN_H
#define ORGANISM_RUN_H

#include "organism/machine.h"

#include <internal/apply.h>
#include <internal/guard.h>
#include <internal/room.h>

#define ORGANISM_WRITTEN_MAX (256u << 20) /* replicated: it must never change */

/* What a scan adds to this node's limits for each entry. A migration in Python takes about 50 us
 * for one, and holds four copies of it. */
#define ORGANISM_SCAN_NS 250000u
#define ORGANISM_SCAN_BYTES 512u
#define ORGANISM_SCAN_COPIES 6u

enum organism_result { ORGANISM_OK, ORGANISM_REFUSED, ORGANISM_FAILED, ORGANISM_HALTED };

struct organism_run {
    struct coa_context context;
    struct organism_machine *machine;
    enum organism_kind kind;
    unsigned index;
    struct mk_bytes input, answer;
    char *output; /* the beginning of what a module has printed, if that is shown */
    uint64_t n_printed, fuel_used;
    struct organism_changes changes;
    size_t written_bytes, new_timers;
    enum organism_result result;
    const char *why;           /* of any result but ORGANISM_OK */
    enum mk_cause refused_for; /* of ORGANISM_REFUSED: MK_CAUSE_RULE if `why` is the author's */
    enum mk_run_cause halt_cause;
    bool out_of_fuel;
    const char *cause;    /* of ORGANISM_HALTED, in words that anybody may read; or NULL */
    bool skipped;         /* of ORGANISM_FAILED: the run did not finish, here or on most members */
    uint64_t need;        /* of ORGANISM_REFUSED: the bytes that found no room; else 0 */
    struct mk_room room;  /* that the committee had before the run */
    uint64_t added_bytes; /* of all changes but deletes */
    uint64_t check_at;    /* the added_bytes at which the growth is next counted; 0: never */
    struct mk_bytes *reused;  /* for each surface, once the run is refused midway */
    uint64_t scanned, stored; /* entries that it has iterated over; those of all maps */
    uint64_t decoded_bytes;   /* of memory that checking its encoded values has taken */
    uint32_t n_set_timers;    /* how often a WebAssembly module has set one */
    uint32_t factor;          /* for a WebAssembly module's limits; 0 counts as 1 */
    bool expensive;           /* the module used over a hundredth of its fuel */
    struct mk_arena arena;
};

/** coa_refuse() for the library's own refusals. */
int organism_refuse(struct organism_run *r, enum mk_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** Of a run that did not end with ORGANISM_OK. */
enum mk_cause organism_run_cause(const struct organism_run *r);

static inline struct organism_run *organism_run_of(struct coa_context *c)
{
    return mk_container_of(c, struct organism_run, context);
}

static inline bool organism_hold(void)
{
    mk_guard_hold();
    return true;
}

static inline void organism_release(const bool *held)
{
    (void)held;
    mk_guard_release();
}

/** Begins each function that a rule can call and that changes the library's data. The guard does
 * not jump out of the rule until that function returns. */
#define ORGANISM_HOLD() \
    __attribute__((cleanup(organism_release), unused)) const bool held_ = organism_hold()

/** The caller frees r->arena afterwards. */
void organism_run_begin(struct organism_run *r, struct organism_machine *m,
                        const struct mk_surfaces *s, enum organism_kind kind);
/** Makes the changes of a run that succeeded. */
void organism_run_commit(const struct organism_run *r, struct mk_apply *a);

/** The surface, if it has that kind and is in force. Otherwise the run fails, and this is NULL. */
const struct mk_surface_spec *organism_run_surface(struct organism_run *r, unsigned surface,
                                                   enum mk_surface_kind kind);
/** The same for the type of the answer. */
const struct mk_type *organism_run_answer_type(struct organism_run *r);
/** organism_changes_get() that notes where an upgrade is. */
bool organism_run_get(struct organism_run *r, unsigned map, struct mk_bytes key,
                      struct mk_bytes *ret_value);
/** organism_changes_next() that ends early once the run is over its limits. */
bool organism_run_next(struct organism_run *r, unsigned map, struct mk_id *cursor,
                       struct mk_bytes *ret_key, struct mk_bytes *ret_value);
/** The same for organism_changes_range_next(). */
bool organism_run_range_next(struct organism_run *r, unsigned map, const struct mk_range *range,
                             struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                             struct mk_bytes *ret_value);
/** The time that it has earned by iterating. */
uint64_t organism_run_earned_ns(const struct organism_run *r);
/** Refuses the input for a key or a bound whose sort key is too long. */
void organism_run_refuse_long_key(struct organism_run *r);
/** These take valid encodings, which are borrowed. */
void organism_run_write(struct organism_run *r, struct organism_change change);
void organism_run_answer(struct organism_run *r, struct mk_bytes answer);

#endif
