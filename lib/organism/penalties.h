/* penalties.h - limits the time that inputs whose rules do not finish can take.
 *
 * A skipped input stops the committee for a whole time limit, and a stranger can use a new key for
 * each. So every skip is charged twice, as a debt that machine time pays off: 4 minutes to its
 * sender, and 2 minutes to the sender's class. The classes are
 *
 *   insiders    members, and so drivers, and the operator
 *   regulars    keys whose command had succeeded before the trouble began, until one is skipped
 *   strangers   all other keys
 *   sources     observed organisms
 *   timers
 *
 * A debt of up to four skips has no effect. Above that, the commands that were skipped lately are
 * refused for that sender or class, and above six skips all commands are. Sources and timers wait
 * instead, so nothing of theirs is lost. Two skips with no success between them count as five,
 * which ends a batch of bad commands that is already in the log.
 *
 * So one class causes at most 7 + t / 2 minutes skips in a time t, and is served again at most 6
 * minutes after its last one. An input that was skipped is also refused as it is: for 10 minutes
 * from the same sender, and for 2 minutes from all others but regulars.
 *
 * All of this is replicated, so the numbers and the refusals' texts must never change. */
#ifndef ORGANISM_PENALTIES_H
#define ORGANISM_PENALTIES_H

#include "table.h"

#include <mosaik/machine.h>

#define ORGANISM_PRICE_MS UINT64_C(120000) /* of one skip, for a class */
#define ORGANISM_OFFENCES_MAX 96u          /* the limits above keep them fewer */
#define ORGANISM_REGULARS_MAX 4096u

enum organism_class {
    ORGANISM_STRANGERS,
    ORGANISM_REGULARS,
    ORGANISM_INSIDERS,
    ORGANISM_SOURCES,
    ORGANISM_TIMERS,
    ORGANISM_CLASSES
};

/** A skipped command or observed input. */
struct organism_offence {
    struct mk_peer sender; /* or the source's stable id */
    struct mk_id input;    /* its hash */
    uint64_t command;      /* its number + 1; 0 for a source */
    uint64_t at_ms;
    uint64_t paid_ms; /* when the sender's debt, with this skip, is paid */
};

/** All zero is a valid empty one. */
struct organism_penalties {
    uint64_t paid_ms[ORGANISM_CLASSES];                      /* when each debt is paid; 0: it is */
    struct organism_offence offences[ORGANISM_OFFENCES_MAX]; /* the oldest first */
    unsigned n;
    uint8_t streak; /* 1 + the class of the last offence, if nothing has succeeded since; else 0 */
    struct coa_table regulars;
};

/** A command, or an input from a source. */
struct organism_suspect {
    enum organism_class origin; /* never regulars: they are told from strangers here */
    struct mk_peer sender;
    unsigned command;
    struct mk_bytes input;
};

/** 0, or MK_EREFUSED with the refusal of a command that must not run now. */
int organism_penalties_admit(const struct organism_penalties *p, const struct organism_suspect *s,
                             uint64_t now_ms, struct mk_fault *reterr);
bool organism_penalties_hold_source(const struct organism_penalties *p, const struct mk_id *source,
                                    uint64_t now_ms);
bool organism_penalties_hold_timers(const struct organism_penalties *p, uint64_t now_ms);

/** The input was skipped. a gives the senders that become regulars. */
void organism_penalties_charge(struct organism_penalties *p, const struct organism_suspect *s,
                               const struct mk_apply *a, uint64_t now_ms);
/** The rule of a command or a source has succeeded. */
static inline void organism_penalties_succeeded(struct organism_penalties *p)
{
    p->streak = 0;
}
/** Machine time has moved. */
void organism_penalties_expire(struct organism_penalties *p, uint64_t now_ms);
void organism_penalties_clear(struct organism_penalties *p);

/** Appends nothing if p is empty, so that such a snapshot keeps its released form. */
void organism_penalties_save(const struct organism_penalties *p, struct mk_buf *out);
/** Reads what ends a snapshot. Sets in->failed if it is malformed. */
void organism_penalties_load(struct organism_penalties *p, struct mk_reader *in);

#endif
