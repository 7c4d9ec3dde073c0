/* apply.h - what a state machine can ask of its own member. No request is replicated. */
#ifndef INTERNAL_APPLY_H
#define INTERNAL_APPLY_H

#include <mosaik/cause.h>
#include <mosaik/machine.h>

/** mk_refuse() for a refusal that is not a rule's own. From protocol 8 the cause is replicated, so
 * changing it takes a revision, as changing the text does. */
int mk_refuse_for(struct mk_apply *a, enum mk_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** The same with a fault's text and cause. One without a cause counts as a rule's. */
int mk_refuse_with(struct mk_apply *a, const struct mk_fault *why);
/** The cause with which to refuse a command that could not be decoded. */
enum mk_cause mk_cause_of_undecoded(const struct mk_fault *why);
/** The refusal that the command has just been given, as a fault. Returns MK_EREFUSED. */
int mk_apply_refusal(const struct mk_apply *a, struct mk_fault *ret);

/** Stops this member before it answers, signs or stores the result of the present entry. A replay
 * ends with the same text, which is copied. */
void mk_apply_halt(struct mk_apply *a, const char *why);
/** The same with a cause, as MK_NOTICE_STOPPED lists them (notice.h). */
void mk_apply_halt_for(struct mk_apply *a, enum mk_cause cause, const char *why);
void mk_apply_halt_with(struct mk_apply *a, const struct mk_fault *why);
/** Asks for a snapshot that keeps no entries, so that nobody applies those so far again. */
void mk_apply_compact(struct mk_apply *a);
#define MK_ENTRY_OVERHEAD 200u /* bytes of memory that an entry costs besides its key and value */
/** Are writes that add data to be refused, since members are short of memory or disk space? Then
 * ret_rule is the refusal. All members answer alike. mk_cap_admit() asks this too. */
bool mk_apply_lacks_room(const struct mk_apply *a, char ret_rule[MK_RULE_MAX]);
/** From now on the collections retain few commits, and members keep a short log. This one is
 * replicated, so call it only from a revision that no release before 0.5.0 has. */
void mk_apply_save_memory(struct mk_apply *a);
/** Do all members count an observed commit as lost if its run is skipped (protocol 7)? */
bool mk_apply_counts_losses(const struct mk_apply *a);
/** Names the rule that runs now, for the message if its result differs. name is copied. */
void mk_apply_name_rule(struct mk_apply *a, const char *name);
/** Visits, until `visit` returns false, the sender of each session of the last hour whose last
 * command succeeded, the newest first. The sessions are replicated, so all members see the same. */
void mk_apply_each_satisfied(const struct mk_apply *a,
                             bool (*visit)(void *arg, const struct mk_peer *sender), void *arg);

/* --- runs that may not finish (spec/committees.md, "Skipped inputs") --------------------------
 *
 * A run is one call of an author's rule while an entry is applied. Its place is the entry's index
 * and its number there. A machine that sets `skips_inputs` in its ops does this for each:
 *
 *   if (!mk_run_enter(a, name, &run))    the input is skipped
 *   else if (the rule finishes)          mk_run_leave(), and its result counts
 *   else if (mk_run_abandon(...))        the input is skipped
 *   else                                 the member has halted
 *
 * "Skipped" must have the same effect in both cases, whatever the cause. The machine cannot tell
 * whether the committee has decided yet. It may write its own state then, such as a penalty.
 *
 * The rules, from protocol 6 on. A quorum is that of certificates.
 *
 *  1. A member that abandons a run treats it as skipped and goes on applying, but is in doubt. It
 *     reports, records, signs, answers and snapshots nothing from that entry on. It still seals
 *     points without a state hash.
 *  2. It votes with a Ballot entry, which is on its disk before it is sent. It votes only
 *      - for its earliest doubt, naming the epoch and the number of skips before that run;
 *      - if its disk does not say that it has completed the run;
 *      - if this disk had its seat at that entry;
 *      - where a minority may lie, once that entry is sealed.
 *  3. The state keeps one ballot for each member. A ballot counts if it names the present epoch,
 *     number of skips and seat, and is later than that member's last by (place, attempt,
 *     withdrawn). A quorum of standing votes for one run decides, and clears all ballots.
 *  4. A voter stays in doubt until the decision or its withdrawal is final: applied, and where a
 *     minority may lie also sealed. It withdraws if too many members have completed the run, or
 *     if one has and no decision comes in time. It then rewinds, and tries ten times the limits.
 *  5. A member that completed a skipped run rewinds once the decision is final. It reports nothing
 *     for the entries between a skipped run and the decision.
 *  6. A result is recorded only when a quorum has reported it. Where a minority may lie, a member
 *     reports only what its disk says it has completed. Under trust = "all" that holds only
 *     for runs whose answers wait (7). Of the others it may forget, and a record between a skipped
 *     run and the decision is then void: it never had a certificate.
 *  7. Under trust = "all" a member answers at once, unless a run was expensive or another
 *     member has said that it abandoned it; then it waits for a quorum of results. A member votes
 *     only when each of the others has said that it has not answered, or has been silent for
 *     three seconds. So like any uncertified answer, this one presumes that the rule behaves alike
 *     on all members. If it is skipped all the same, the member that may have given it says so.
 *  8. A Propose follows only runs that are skipped or have a quorum of results. The leader waits
 *     for that, and where a minority may lie it proves it with a sealed state hash. So one roster
 *     decides each run. A removal decides open runs by the signatures under its change.
 *  9. A member that cannot finish a run which will not be skipped fetches a later snapshot. */

/** Names one attempt at one run. It has no padding, so memcmp() compares it.
 *
 * A process that dies in a run keeps this in a note. When the next process enters a run with an
 * equal id, it calls mk_run_abandon() without running the rule. It may die in several runs before
 * the member has stored any, so the note must keep the last MK_DOUBTS_MAX. */
struct mk_run_id {
    uint64_t index;
    uint64_t skips; /* of earlier runs */
    uint32_t number, attempt;
    struct mk_id log; /* up to that entry, where a minority may lie; otherwise ZERO */
};
#define MK_DOUBTS_MAX 16u /* a member with so many undecided runs starts no more */

struct mk_attempt {
    struct mk_run_id id;
    unsigned factor; /* for the limits: 1, 10 or 100; 0: there are none */
};

enum mk_run_cause {
    MK_RUN_TIME,
    MK_RUN_MEMORY,
    MK_RUN_STACK,
    MK_RUN_CRASH,
    MK_RUN_HALT,
    MK_RUN_FUEL, /* the status and the disk have MK_RUN_TIME for it, as in earlier releases */
};

/** Begins a run, and names its rule as mk_apply_name_rule() does. false: the input is skipped. */
bool mk_run_enter(struct mk_apply *a, const char *rule, struct mk_attempt *ret);
/** The rule has finished. expensive: it used over a hundredth of a limit at factor 1. */
void mk_run_leave(struct mk_apply *a, bool expensive);
/** The rule has not finished, and has changed nothing. limit_ms is the time limit of this attempt,
 * which says how far behind the others may be. why is copied for the log. false: the committee is
 * below protocol 6, so mk_apply_halt() was called with that text. */
bool mk_run_abandon(struct mk_apply *a, enum mk_run_cause cause, uint64_t limit_ms,
                    const char *why);
/** Was the last run of this entry skipped or abandoned? */
bool mk_run_was_skipped(const struct mk_apply *a);

#endif
