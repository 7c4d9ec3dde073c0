/* journal_forgeries.h - the ways in which the liar of journal_liar.h alters its journal.
 *
 * Each forgery names the reason that it must be refused for, so that every check has its own. */
#ifndef SIM_JOURNAL_FORGERIES_H
#define SIM_JOURNAL_FORGERIES_H

#include "journal_liar.h"

#define COMMANDS "its commands do not add up"
#define CHANGES "its changes do not add up"
#define FORGERIES(X)                                  \
    X(ALTERED_COMMAND, COMMANDS)                      \
    X(ALTERED_SENDER, COMMANDS)                       \
    X(ALTERED_NUMBER, COMMANDS)                       \
    X(ALTERED_OUTCOME, COMMANDS)                      \
    X(OMITTED_REFUSAL, COMMANDS)                      \
    X(MOVED_REFUSAL, COMMANDS)                        \
    X(INVENTED_REFUSAL, COMMANDS)                     \
    X(ALTERED_CHANGE, CHANGES)                        \
    X(INVENTED_CHANGE, CHANGES)                       \
    X(CHANGE_AS_MARKER, CHANGES)                      \
    X(CHANGE_OF_NO_SURFACE, "of no surface")          \
    X(MALFORMED_OUTCOME, "an outcome is malformed")   \
    X(MALFORMED_RECORD, "a record is malformed")      \
    X(EMPTY_RECORD, "empty or out of order")          \
    X(LATER_RECORD, "later than its certificate")     \
    X(DETACHED_CHANGES, "separated from its changes") \
    X(CHANGES_AFTER_COMMAND, "lacks a change")        \
    X(HALF_A_COMMAND, "lacks a change")               \
    X(UNNAMED_CHANGE, "does not name")                \
    X(COMMAND_AS_READ, "a read has changes")          \
    X(UNSIGNED_UNDER_TRUST, "has no receipt")         \
    X(UNSIGNED_AFTER_RECEIPTS, "has no receipt")      \
    X(UNSIGNED_FOR_FIRST_RECEIPTS, "has no receipt")  \
    X(CHAIN_TWICE, "surfaces wrongly")                \
    X(CHAIN_OF_RECEIPTS, "surfaces wrongly")          \
    X(CHAIN_OF_MARKERS, "surfaces wrongly")           \
    X(ALTERED_END, "does not fit")                    \
    X(SPARE_CERTIFICATE, "does not fit")              \
    X(OMITTED_CERTIFICATE, "do not add up")           \
    X(ALTERED_TIME, "certificate: ")                  \
    X(TOO_FEW_SIGNERS, "certificate: ")               \
    X(UNKNOWN_EPOCH, "unknown roster")                \
    X(FORMER_SIGNERS, "later than the change")        \
    X(RECEIPTS_BEFORE_TRUST, "makes none")            \
    X(UNKNOWN_DEPLOYMENT, "unknown deployment")       \
    X(FOREIGN_DEPLOYMENT, "unknown deployment")       \
    X(OUTCOME_OF_NO_SURFACE, "lacks a change")        \
    X(BLOCK_AGAIN, "a block is out of order")         \
    X(OTHER_HISTORY, "does not continue")             \
    X(UNSIGNED_ROSTER, "roster")                      \
    X(INVENTED_ROSTER, "roster")                      \
    X(UNSIGNED_ROTATION, "")
#define FORGERY_NAME(name, reason) name,
enum forgery { FORGERIES(FORGERY_NAME) FORGERY_COUNT };

extern const struct forgery_texts {
    const char *name, *reason;
} forgeries[FORGERY_COUNT];

/** Loads the true journal into `told`, and alters it as that enum forgery says. */
void forge(unsigned f);

#endif
