/* cause.h - why something failed, and what became of the command, as data.
 *
 * A fault's text is for people, and may quote a user or an author's rule. Programs ask for its
 * cause instead, and never search the text (docs/reference/errors.md):
 *
 *     rv = mk_execute_wait(bond, &outcome, command, step, 5000, &arena, &fault);
 *     if (mk_cause_of(rv, &fault) == MK_CAUSE_RULE)
 *         show(mk_fault_words(&fault));
 *     else if (mk_effect_of(rv, &fault) == MK_EFFECT_NONE)
 *         send_it_again_later();
 *
 * struct mk_fault keeps its size and layout, so the cause is stored in the unused end of `text`.
 * Copy a fault as a whole struct. Once its text is changed in any other way than by mk_fault_for()
 * or mk_fault_from(), it has no cause of its own, and the error code decides. */
#ifndef MOSAIK_CAUSE_H
#define MOSAIK_CAUSE_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What became of the command. Its names are "no", "maybe" and "yes", for "was it applied?". */
enum mk_effect { MK_EFFECT_NONE, MK_EFFECT_UNKNOWN, MK_EFFECT_APPLIED };

/* X(constant, name, usual effect, meaning). A row's position is its number, which travels between
 * releases and is stored in logs, so rows are only ever appended. */
/* clang-format off */
#define MK_CAUSE_MAP(X) \
    X(NONE, "none", APPLIED, "Nothing failed.") \
    X(OTHER, "other", UNKNOWN, "No more is known than the message says.") \
    X(INVALID, "invalid", NONE, "An argument, a file or a value is not valid.") \
    X(LIMIT, "limit", NONE, "Something is larger than its limit.") \
    X(NOT_FOUND, "not_found", NONE, "What was named does not exist.") \
    X(EXISTS, "exists", NONE, "What should be created exists already, or another process uses it.") \
    X(UNSUPPORTED, "unsupported", NONE, "This program or that host cannot do it.") \
    X(TIMEOUT, "timeout", UNKNOWN, "No answer came in time.") \
    X(CANCELED, "canceled", UNKNOWN, "The caller stopped waiting, or closed the connection.") \
    X(UNREACHABLE, "unreachable", UNKNOWN, "No member answered.") \
    X(NO_MAJORITY, "no_majority", UNKNOWN, "Too few members are up and linked.") \
    X(OUTCOME_UNKNOWN, "outcome_unknown", UNKNOWN, "The committee can no longer say what became of the command. Read the state to find out.") \
    X(BUSY, "busy", NONE, "The member has too much to do. Try again later.") \
    X(STALE, "stale", NONE, "What the caller or the member knows is not recent enough.") \
    X(BAD_SIGNATURE, "bad_signature", UNKNOWN, "A signature or a proof does not hold.") \
    X(CONFLICT, "conflict", UNKNOWN, "The committee has certified two different histories.") \
    X(IDENTITY, "identity", NONE, "A peer or a handshake is not the expected one.") \
    X(STORAGE, "storage", UNKNOWN, "A disk is full, damaged or unreadable.") \
    X(REFUSED, "refused", NONE, "The runtime refused, for a reason that has no name here.") \
    X(RETIRED, "retired", NONE, "This deployment has retired. Its operator has the new handshake.") \
    X(RULE, "rule", NONE, "A rule of the organism refused. Its own words come with the error.") \
    X(RULE_FAILED, "rule_failed", NONE, "A rule has a bug or did not finish, so it changed nothing.") \
    X(PAUSED, "paused", NONE, "Such commands have failed repeatedly, so they are refused for a while.") \
    X(STARTING, "starting", NONE, "The committee has only just started. Try again.") \
    X(UNKNOWN_COMMAND, "unknown_command", NONE, "The committee does not know this command or query at its present revision.") \
    X(BAD_ARGUMENTS, "bad_arguments", NONE, "The arguments do not fit the command's layout.") \
    X(TOO_LARGE, "too_large", NONE, "A key, a value, an answer or the changes of a rule exceed a limit.") \
    X(FULL, "full", NONE, "A cap is reached, or this key's share of it.") \
    X(NO_ROOM, "no_room", NONE, "Hosts are short of memory or disk space, so writes that add data are refused.") \
    X(NOT_ADMITTED, "not_admitted", NONE, "A clause of the ACL does not admit this key.") \
    X(NO_TICKET, "no_ticket", NONE, "The ACL wants a ticket, and this key shows none.") \
    X(NOT_LISTED, "not_listed", NONE, "The ACL lists keys, and not this one.") \
    X(NOT_WRITER, "not_writer", NONE, "The owners have not admitted this key as a writer.") \
    X(UNSIGNED, "unsigned", NONE, "The committee takes only signed commands, and the client's file lacks its trust.") \
    X(EXPIRED, "expired", NONE, "The command or its session had ended before the committee reached it.") \
    X(ERASED, "erased", APPLIED, "The command was applied, but its answer was erased.") \
    X(UNKNOWN_VARIANT, "unknown_variant", NONE, "A value has a variant that its type lacks.") \
    X(LATER_VARIANT, "later_variant", NONE, "A value has a variant that a later revision may have added. Fetch the new handshake.") \
    X(NOT_RUN, "not_run", NONE, "The host does not run this deployment. It may be starting, or the file may have been replaced.") \
    X(MEMBER_UNLINKED, "member_unlinked", NONE, "A member that the change needs has no link to the leader.") \
    X(CHANGE_UNDER_WAY, "change_under_way", NONE, "Another change of the roster has not finished.") \
    X(SAME_ROSTER, "same_roster", NONE, "The proposed roster is the present one.") \
    X(ROLLBACK, "rollback", UNKNOWN, "The committee went back to older data than this reader has verified.") \
    X(FREED, "freed", NONE, "This retired copy was deleted, since its successor has the data.") \
    X(EARLIER_EPOCH, "earlier_epoch", NONE, "The member has an earlier roster than this client has verified.") \
    X(NO_SURFACE, "no_surface", NONE, "The deployment has no such map or stream.") \
    X(UNKNOWN_CONTENT, "unknown_content", NONE, "This program does not know the type of an organism's content.") \
    X(LAYOUTS_ONLY, "layouts_only", NONE, "This program can be the organism's client, but lacks the code to run it.") \
    X(NO_MODULE, "no_module", NONE, "The organism's file cannot be read without its WebAssembly module.") \
    X(CERTIFICATE, "certificate", NONE, "A web server's TLS certificate is refused.") \
    X(NOT_AS_PROVEN, "not_as_proven", UNKNOWN, "A proof holds, but for other values than the answer shows.") \
    X(READ_ONLY, "read_only", NONE, "This member of a society is a reader, and cannot write.") \
    X(ARCHIVED, "archived", NONE, "The task is in the board's archive. Restore it, and repeat the command.") \
    X(UNKNOWN_FIELD, "unknown_field", NONE, "A file or a call has a key that its type lacks.") \
    X(REPLACED, "replaced", NONE, "This deployment has retired, and names a replacement that does not have its state.") \
    X(OTHER_LAYOUT, "other_layout", NONE, "The stored data has another layout than this program.") \
    X(OTHER_MACHINE, "other_machine", NONE, "The stored log was written by another state machine.") \
    X(CHANGED_RESULT, "changed_result", UNKNOWN, "A rule gives another result than this member has signed before.") \
    X(OTHER_RESULT, "other_result", UNKNOWN, "A rule gives another result here than on most members.") \
    X(LATER_REVISION, "later_revision", NONE, "The committee has a later revision than this program.") \
    X(LACKS_CODE, "lacks_code", NONE, "The member needs a WebAssembly module that it does not have, or may not run.") \
    X(MANDATE, "mandate", NONE, "The agent's mandate does not allow it, or not yet.") \
    X(CONSENT, "consent", NONE, "A person has to allow it, and has not.") \
    X(KEY_REUSED, "key_reused", UNKNOWN, "The idempotency key was used for another request, which may have acted.") \
    X(NOT_CERTIFIED, "not_certified", NONE, "The members cannot certify this answer: the query reads a clock or a file.") \
    X(TRANSACTION_ENDED, "transaction_ended", NONE, "The members no longer hold this read transaction. Begin another, and read again.") \
    X(PRIVATE, "private", NONE, "The map or stream is closed to clients. Read it through the organism's queries.") \
    X(NOT_ENROLLED, "not_enrolled", NONE, "The organism admits the keys in one of its maps, and this key is not there. Ask somebody whom its rules allow to enrol it.") \
    X(OUTDATED, "outdated", NONE, "The application has been upgraded since this page or program was built. Reload the page, or get the new handshake and fingerprint.") \
    /* the end */
/* clang-format on */

enum mk_cause {
#define MK_CAUSE_X(constant, name, effect, meaning) MK_CAUSE_##constant,
    MK_CAUSE_MAP(MK_CAUSE_X)
#undef MK_CAUSE_X
};

/** The fault's own cause, or else the one that goes with the code. f may be NULL. */
enum mk_cause mk_cause_of(int err, const struct mk_fault *f);
/** What became of the command that failed like this. f may be NULL. */
enum mk_effect mk_effect_of(int err, const struct mk_fault *f);
/** The words of the rule that refused, exactly as it gave them; lent from f, and not terminated.
 * Empty for any other cause. f may be NULL. */
struct mk_str mk_fault_words(const struct mk_fault *f);

/** Static texts. The name is the same in every language. */
const char *mk_cause_name(enum mk_cause cause);
const char *mk_cause_meaning(enum mk_cause cause);
const char *mk_effect_name(enum mk_effect effect);
/** The cause of that name; MK_CAUSE_OTHER if there is none. */
enum mk_cause mk_cause_named(struct mk_str name);
/** Does it say that the ACL or the list of writers keeps this key out? */
bool mk_cause_denies_access(enum mk_cause cause);

/** mk_fault() with a cause. For MK_CAUSE_RULE the whole text is the rule's words. */
int mk_fault_for(struct mk_fault *f, int err, enum mk_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CAUSE_H */
