/* older_errors.c - the cause of an error that came as a text alone (internal/cause.h).
 *
 * A refusal that was stored below protocol 8 has no cause, and neither has the note of a proposal
 * that ended before 0.7.0. The forms here are theirs. They are spelt out, since they must stay when
 * a message is reworded. A rule can imitate one, which is why later outcomes state the cause. */
#include <internal/cause.h>
#include <internal/proposal_state.h>
#include <mosaik/text.h>

#include <string.h>

#define OLDER_CARRIED "retired, replacement with the same state"

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of a row */
struct older_form {
    int err; /* 0: any */
    /** The whole text. `*` stands for any characters, `#` for a number, and `@` for a word. */
    const char *pattern;
    enum mk_cause cause;
};

/* The first that fits counts. */
static const struct older_form older_forms[] = {
    {0, "clause # *this member is a reader, and cannot write*", MK_CAUSE_READ_ONLY},
    {0, "this member is a reader, and cannot write*", MK_CAUSE_READ_ONLY},
    {0, "clause # PeerList: the peer is not listed*", MK_CAUSE_NOT_LISTED},
    {0, "clause # Listed: the peer is not among the writers*", MK_CAUSE_NOT_WRITER},
    {0, "clause # @: the peer shows no ticket*", MK_CAUSE_NO_TICKET},
    {0, "clause # @: *", MK_CAUSE_NOT_ADMITTED},
    {MK_EREFUSED, "the peer is not among the writers*", MK_CAUSE_NOT_WRITER},
    {MK_EREFUSED, "not a write to a collection: *", MK_CAUSE_UNSUPPORTED},
    {MK_EREFUSED, "full: *, so writes that add data are refused*", MK_CAUSE_NO_ROOM},
    {MK_EREFUSED, "full: this key has its share, # of # *", MK_CAUSE_FULL},
    {MK_EREFUSED, "full: # of # * are in use; *", MK_CAUSE_FULL},
    {MK_EREFUSED, "full: # timers are set", MK_CAUSE_FULL},
    {MK_EREFUSED, "full: the changes do not fit", MK_CAUSE_FULL},
    {MK_EREFUSED, "full: the state would exceed its module's limit of # bytes*", MK_CAUSE_FULL},
    {MK_EREFUSED, "size: * has over # bytes", MK_CAUSE_TOO_LARGE},
    {MK_EREFUSED, "size: the changes have over # bytes", MK_CAUSE_TOO_LARGE},
    {MK_EREFUSED, "command: unknown variant at revision #", MK_CAUSE_UNKNOWN_COMMAND},
    {MK_EREFUSED, "*offset #, field *: unknown variant", MK_CAUSE_UNKNOWN_COMMAND},
    {MK_EREFUSED, "command: offset #, field *", MK_CAUSE_BAD_ARGUMENTS},
    {MK_EREFUSED, "command: the arguments do not fit its layout", MK_CAUSE_BAD_ARGUMENTS},
    {MK_EREFUSED, "failed: the rule * changed nothing; see a member's log", MK_CAUSE_RULE_FAILED},
    {MK_EREFUSED, "paused: * try again in # s", MK_CAUSE_PAUSED},
    {MK_EREFUSED, "starting: the members have not agreed on the time yet; try again",
     MK_CAUSE_STARTING},
    {MK_EREFUSED, "the log holds no admission of this writer", MK_CAUSE_REFUSED},
    {MK_EREFUSED, "the command's end is over ten minutes ahead *", MK_CAUSE_REFUSED},
    {MK_EREFUSED, "this session has another command of that number", MK_CAUSE_REFUSED},
    {MK_EREFUSED, "this component has no such surface", MK_CAUSE_REFUSED},
    {MK_EREFUSED, "this component answers no queries; read its surfaces", MK_CAUSE_REFUSED},
    {MK_EREFUSED, "this committee has not taken the `trust` that your file names; *",
     MK_CAUSE_REFUSED},
    {MK_EREFUSED, "failed: the member stopped while it ran this query, *", MK_CAUSE_RULE_FAILED},
    {MK_EREFUSED, "this committee takes only signed commands: *", MK_CAUSE_UNSIGNED},
    {0, "this committee takes only signed commands: *", MK_CAUSE_UNSIGNED},
    {MK_ETIMEDOUT, "not applied: its end had passed", MK_CAUSE_EXPIRED},
    {MK_EUNKNOWN, "not applied: its session had ended", MK_CAUSE_EXPIRED},
    {MK_EUNKNOWN, "this command's answer was erased", MK_CAUSE_ERASED},
    {MK_EREFUSED, "task: it is archived (*); *", MK_CAUSE_ARCHIVED},
    {MK_EREFUSED, "enrol: this organism's members are fixed by its content", MK_CAUSE_UNSUPPORTED},
    {MK_EREFUSED, "role: this organism enrols nobody in that role", MK_CAUSE_UNSUPPORTED},
    {MK_EREFUSED, "refreshed_ms: the stored card is as new", MK_CAUSE_STALE},
    {MK_ERETIRED, OLDER_CARRIED "*", MK_CAUSE_RETIRED},
    {MK_ERETIRED, "retired, replacement *; *", MK_CAUSE_RETIRED},
    {MK_ERETIRED, "retired, replacement *", MK_CAUSE_REPLACED},
};

/* Each of these counts only for its source, and before the forms above. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of a row */
static const struct {
    enum mk_older_source source;
    const char *pattern;
    enum mk_cause cause;
} older_own_forms[] = {
    {MK_OLDER_SOCIETY, "* needs no ticket; *", MK_CAUSE_INVALID},
    {MK_OLDER_SOCIETY, "*newer tickets are due*", MK_CAUSE_STALE},
    {MK_OLDER_GATEWAY, "this build has no such tool", MK_CAUSE_UNSUPPORTED},
    {MK_OLDER_IMPORT, "full: *archive*", MK_CAUSE_BUSY},
    {MK_OLDER_IMPORT, "full: *leave the board*", MK_CAUSE_BUSY},
    {MK_OLDER_RUNNER, "image*", MK_CAUSE_INVALID},
    {MK_OLDER_RUNNER, "out of memory*", MK_CAUSE_LIMIT},
    {MK_OLDER_RUNNER, "the workload*", MK_CAUSE_CANCELED},
    {MK_OLDER_RUNNER, "the grant*", MK_CAUSE_EXPIRED},
};

static size_t older_span(struct mk_str text, char first, char last)
{
    size_t n = 0;

    while (n < text.n && text.p[n] >= first && text.p[n] <= last)
        n++;
    return n;
}

/* How much of the text one character of a pattern takes; 0: it does not fit. */
static size_t older_take(char wanted, struct mk_str text)
{
    if (wanted == '#')
        return older_span(text, '0', '9');
    if (wanted == '@')
        return older_span(text, 'A', 'z');
    return text.n > 0 && text.p[0] == wanted;
}

/* After a mismatch only the last `*` takes one more character, so the work is at most quadratic. */
static bool older_fits(const char *pattern, struct mk_str text)
{
    const char *after_star = NULL;
    size_t at = 0, star_end = 0;

    while (*pattern != '\0' || at < text.n) {
        const size_t n =
            *pattern != '\0' ? older_take(*pattern, (struct mk_str){text.p + at, text.n - at}) : 0;

        if (*pattern == '*') {
            after_star = ++pattern;
            star_end = at;
        } else if (n > 0) {
            pattern++;
            at += n;
        } else if (after_star != NULL && star_end < text.n) {
            pattern = after_star;
            at = ++star_end;
        } else {
            return false;
        }
    }
    return true;
}

int mk_fault_from_older(struct mk_fault *ret, int err, enum mk_older_source source,
                        struct mk_str text)
{
    const bool may_be_rule = source == MK_OLDER_OUTCOME && (err == MK_EREFUSED || err == MK_ESTALE);
    enum mk_cause cause = may_be_rule ? MK_CAUSE_RULE : MK_CAUSE_NONE;
    struct mk_fault whole;

    mk_fault(&whole, err, "%.*s", (int)text.n, text.n > 0 ? text.p : "");
    text = mk_str_of(whole.text);
    for (size_t i = 0; i < sizeof older_own_forms / sizeof older_own_forms[0]; i++) {
        if (older_own_forms[i].source == source && older_fits(older_own_forms[i].pattern, text))
            return mk_fault_for(ret, err, older_own_forms[i].cause, "%s", whole.text);
    }
    for (size_t i = 0; i < sizeof older_forms / sizeof older_forms[0]; i++) {
        const struct older_form *form = &older_forms[i];

        /* Only an ACL's forms can also be those of a refused command. */
        if (form->err == 0 && may_be_rule && !mk_cause_denies_access(form->cause))
            continue;
        if ((form->err == 0 || form->err == err) && older_fits(form->pattern, text)) {
            cause = form->cause;
            break;
        }
    }
    mk_fault_for(ret, err, cause, "%s", whole.text);
    if (cause != MK_CAUSE_RULE &&
        (older_fits(OLDER_CARRIED "*", text) || older_fits("clause # *" OLDER_CARRIED, text)))
        mk_fault_set_carried(ret);
    if (older_fits("clause # @: *", text))
        mk_fault_set_gated(ret);
    return err;
}

const char *mk_code_lacked_in(const char *why)
{
    static const char phrase[] = "needs the WebAssembly module ";
    const char *at = why != NULL ? strstr(why, phrase) : NULL;

    return at != NULL && strstr(why, "the rule ") == NULL ? at + strlen(phrase) : NULL;
}

enum mk_cause mk_cause_of_older(enum mk_older_source source, struct mk_str text)
{
    struct mk_fault f;

    mk_fault_from_older(&f, MK_EREFUSED, source, text);
    return mk_fault_cause(&f);
}

/* --- what is no error, but was stored only as a text too -------------------------------------- */

enum mk_proposal_state mk_proposal_state_from_older(struct mk_str note)
{
    note.n = mk_min(note.n, MK_FAULT_MAX);
    if (older_fits("not done: its proposer has cancelled it", note))
        return MK_PROPOSAL_CANCELLED;
    return older_fits("not done: *", note) ? MK_PROPOSAL_NOT_DONE : MK_PROPOSAL_DONE;
}
