/* note.h - a small mapped file that says which rule is running, so that the next process knows
 * where this one died, even after SIGKILL. It holds no input.
 *
 * It is never synced, so after a power cut it may name a run that had finished. A death that the
 * process did not explain therefore counts only when it happens twice in the same place. */
#ifndef ORGANISM_NOTE_H
#define ORGANISM_NOTE_H

#include <internal/apply.h>
#include <internal/guard.h>

#define ORGANISM_NOTE_FILE "running-rule"

/** A run of an entry, or with index 0 the query of that number. */
struct organism_place {
    struct mk_id deployment;
    struct mk_run_id run;
};

struct organism_death {
    struct organism_place place;
    char rule[48];
    uint32_t cause; /* enum mk_guard_cause; MK_GUARD_FINISHED: it is not known */
    uint32_t signo, times;
};

/** Maps the file in dir, whose lock the caller holds. *ret_last is how the previous process ended;
 * its `times` is 0 if no rule was involved. MK_EIO. */
int organism_note_open(struct organism_death *ret_last, const char *dir, struct mk_fault *reterr);
/** For a process that has no successor. */
void organism_note_open_in_memory(void);
/** Removes the file, and with it all that was noted. */
void organism_note_close(void);

void organism_note_enter(const struct organism_place *p, const char *rule);
void organism_note_leave(void);
/** Calls `wait`, during which the present rule is not blamed for the end of the process. */
void organism_note_pause(void (*wait)(void));
/** The process is about to restart. Safe in a signal handler. */
void organism_note_restarting(struct mk_guard_outcome why);
/** NULL unless an earlier process died in that run of an entry. */
const struct organism_death *organism_note_death(const struct organism_place *p);

/** Marks a query as one that must run in a child process. So is one in which a process died. */
void organism_note_isolate(const struct organism_place *query);
/** Marks a query that was ended at a limit. It is isolated after a restart for leaked memory. */
void organism_note_suspect(const struct organism_place *query);
bool organism_note_is_isolated(const struct organism_place *query);

#endif
