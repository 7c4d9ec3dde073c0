/* complain.h - how a command reports a failure: a line on standard error, advice that follows the
 * failure's cause, and with --json the same as data (docs/reference/cli.md). */
#ifndef PROGRAMS_COMPLAIN_H
#define PROGRAMS_COMPLAIN_H

#include <mosaik/cause.h>
#include <mosaik/id.h>

/** docs/reference/cli.md: "Output and exit status". */
enum status {
    STATUS_DONE = 0,
    STATUS_CHECK = 1,   /* a check failed, or the thing is not there */
    STATUS_USAGE = 2,   /* wrong usage or a bad file */
    STATUS_TIMEOUT = 3, /* not reachable in time, or the outcome is unknown */
};

/** The exit status that stands for an error of the library. */
enum status status_of(int err);

/** Prints one line on standard error and returns status. With STATUS_DONE it is a warning. */
int complain(enum status status, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** complain() for a line that quotes a fault, whose cause it keeps. fault may be NULL. */
int complain_from(enum status status, const struct mk_fault *fault, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** complain_from() with the status of err, which also decides the cause if the fault has none. */
int complain_for(int err, const struct mk_fault *fault, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** complain_for() with the fault's text, or the error's own. If err is 0 it only returns
 * STATUS_DONE. */
int complain_of(int err, const struct mk_fault *f);

/** A check has failed, and its output says why. This gives --json the cause. */
void complain_in_output(int err, const struct mk_fault *fault);

/** Complaints and warnings about files go to this function from now on, not to standard error. */
void complain_through(void (*print)(const char *event, const char *text, enum mk_cause cause));
/** Notes the key with which this command calls committees, for the advice after a refusal. NULL: a
 * fresh one, and `better` then names a key to try instead, or is empty; it is copied. */
void complain_as_client(const struct mk_peer *peer, const char *better);

/** How far a command has got with its write, which decides `applied`. */
enum write_stage {
    WRITE_SENT, /* the error decides; this is assumed of a command that says nothing */
    WRITE_UNSENT,
    WRITE_APPLIED,
};
void complain_at_stage(enum write_stage stage);
/** Notes --json. */
void complain_as_json(void);
/** For a signal handler. Prints that line and, with --json, an error whose command may have
 * been applied. The line must need no escaping in JSON. */
void complain_interrupted(const char *line);
/** complain() with a cause. */
int complain_because(enum status status, enum mk_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** Prints a line of JSON that is the command's result, after which it ends and may fail. If that is
 * all of its output, complain_conclude() prints it, with the error in it. The text is copied. */
void complain_hold_report(struct mk_str json);
/** Call it before any other line of JSON is printed. It prints the report, if one is held. */
void complain_release_report(void);
/** Ends the command: prints its failure if --json asks for that, and returns status. */
int complain_conclude(int status);
/** exit() after complain_conclude(). */
_Noreturn void complain_exit(int status);

#endif
