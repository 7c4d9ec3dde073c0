/* complain.c - see complain.h. */
#include "cli/tilde.h"
#include "host_names.h"
#include "program.h"
#include "project.h"

#include <internal/cause.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COMPLAIN_TEXT_MAX 1024u

struct complaint {
    enum status status;
    int err;
    struct mk_fault fault; /* its text is empty if the complaint quotes none */
    struct mk_buf line;
};

static void (*complain_printer)(const char *event, const char *text, enum mk_cause cause);
/* The last one of each status, since a command may go on after a complaint. */
static struct complaint complain_last[STATUS_TIMEOUT + 1];
static enum write_stage complain_stage;
static bool complain_wants_json;
static struct mk_buf complain_report;
static bool complain_has_output; /* a line of JSON was printed or held */

enum status status_of(int err)
{
    switch ((enum mk_err)err) {
    case MK_ETIMEDOUT:
    case MK_EUNREACHABLE:
    case MK_ENOMAJORITY:
    case MK_ENOTLEADER:
    case MK_ECANCELED:
    case MK_EUNKNOWN:
        return STATUS_TIMEOUT;
    case MK_EINVALID:
    case MK_EMALFORMED:
    case MK_ELIMIT:
        return STATUS_USAGE;
    case MK_ENOMEM:
    case MK_ENOTFOUND:
    case MK_EEXISTS:
    case MK_EFULL:
    case MK_ECLOSED:
    case MK_EREFUSED:
    case MK_ESIGNATURE:
    case MK_ESTALE:
    case MK_ECONFLICT:
    case MK_EIO:
    case MK_ENOSPACE:
    case MK_ECORRUPT:
    case MK_ENOTSUP:
    case MK_ERETIRED:
    case MK_EPROTOCOL:
    case MK_EIDENTITY:
    case MK_ELOSTDISK:
    case MK_EINUSE:
        return STATUS_CHECK;
    }
    return err == 0 ? STATUS_DONE : STATUS_CHECK;
}

/* --- advice ----------------------------------------------------------------------------------- */

static char complain_unlisted_advice[384], complain_writer_advice[384];
static char complain_enrolment_advice[384];

void complain_as_client(const struct mk_peer *peer, const char *better)
{
    if (peer == NULL)
        snprintf(complain_unlisted_advice, sizeof complain_unlisted_advice,
                 "; this command used a fresh key, so give a listed one with --key FILE%s", better);
    else
        snprintf(
            complain_unlisted_advice, sizeof complain_unlisted_advice,
            "; ask the operator to admit this key with `coalition rotate NODE --component NAME "
            "--admit %s --key KEY -o DIR`; if that rotation has begun, use its new handshake",
            MK_HEX(peer));
    if (peer == NULL)
        memcpy(complain_writer_advice, complain_unlisted_advice, sizeof complain_writer_advice);
    else
        snprintf(complain_writer_advice, sizeof complain_writer_advice,
                 "; ask an owner to run `coalition writers NODE --component NAME --admit %s`",
                 MK_HEX(peer));
    if (peer == NULL)
        snprintf(complain_enrolment_advice, sizeof complain_enrolment_advice,
                 "; this command used a fresh key, so give an enrolled one with --key FILE%s",
                 better);
    else
        snprintf(complain_enrolment_advice, sizeof complain_enrolment_advice, "; its peer id is %s",
                 MK_HEX(peer));
}

/* A member's refusal and a decoder's fault know nothing of this program's options. */
static const char *complain_advice(const struct complaint *c, const char *text)
{
    const enum mk_cause cause = mk_fault_cause(&c->fault);

    if (cause == MK_CAUSE_RULE_FAILED && c->err == MK_EREFUSED)
        return ", or run `coalition failures` with the operator's key";
    if (cause == MK_CAUSE_UNKNOWN_CONTENT && c->status != STATUS_DONE)
        return project_advice();
    if (cause == MK_CAUSE_NOT_LISTED)
        return complain_unlisted_advice;
    if (cause == MK_CAUSE_NOT_WRITER)
        return complain_writer_advice;
    if (cause == MK_CAUSE_NOT_ENROLLED)
        return complain_enrolment_advice;
    if (cause == MK_CAUSE_NO_TICKET)
        return "; in a society, name an agent directory to read, and use `coalition agent do` to "
               "write; elsewhere give a command --ticket FILE with its holder's --key, and a "
               "node `tickets` (see `coalition tickets --help`)";
    if (cause != MK_CAUSE_RULE && text[0] == '~' && tilde_left_a_missing_path())
        return "; ~ is expanded only as ~/ at the start of an argument, so give the full path";
    return "";
}

/* --- the line --------------------------------------------------------------------------------- */

/* The library says that too few members are left for this client, and released programs match that
 * text. A person would conclude from it that the committee is broken. */
static void complain_reword_denial(char text[COMPLAIN_TEXT_MAX], const struct mk_fault *fault)
{
    const size_t n = strlen(fault->text);
    struct mk_fault plain = *fault;
    char rest[COMPLAIN_TEXT_MAX];
    char *quoted = memmem(text, strlen(text), fault->text, n);

    mk_fault_reword_denial(&plain);
    if (quoted == NULL)
        return;
    (void)snprintf(rest, sizeof rest, "%s", quoted + n);
    (void)snprintf(quoted, COMPLAIN_TEXT_MAX - (size_t)(quoted - text), "%s%s", plain.text, rest);
}

__attribute__((format(printf, 4, 0))) static int complain_print(enum status status, int err,
                                                                const struct mk_fault *fault,
                                                                const char *fmt, va_list ap)
{
    struct complaint c = {status, err, fault != NULL ? *fault : (struct mk_fault){{0}}};
    const enum mk_cause cause = mk_fault_cause(&c.fault);
    char text[COMPLAIN_TEXT_MAX];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    if (cause == MK_CAUSE_RULE) {
        mk_buf_put_str(&c.line, text);
    } else {
        complain_reword_denial(text, &c.fault);
        host_names_put(&c.line, text);
    }
    flush_output_quietly();
    if (complain_printer != NULL) {
        complain_printer(status != STATUS_DONE ? "error" : "file", mk_buf_text(&c.line), cause);
    } else {
        mk_buf_put_str(&c.line, complain_advice(&c, text));
        (void)fprintf(stderr, "%s\n", mk_buf_text(&c.line));
    }
    if (complain_wants_json && status != STATUS_DONE && status <= STATUS_TIMEOUT) {
        mk_buf_done(&complain_last[status].line);
        complain_last[status] = c;
    } else {
        mk_buf_done(&c.line);
    }
    return (int)status;
}

void complain_through(void (*print)(const char *event, const char *text, enum mk_cause cause))
{
    complain_printer = print;
}

/* The error that a status stands for, where the caller has none. For a failed check that is one
 * which leaves the effect to the fault's cause, or else one that claims nothing. */
static int complain_error_of(int status, const struct mk_fault *fault)
{
    if (status == STATUS_USAGE)
        return MK_EINVALID;
    if (status == STATUS_TIMEOUT)
        return MK_ETIMEDOUT;
    return mk_fault_cause(fault) != MK_CAUSE_NONE ? MK_ENOTSUP : MK_EPROTOCOL;
}

int complain(enum status status, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    complain_print(status, complain_error_of((int)status, NULL), NULL, fmt, ap);
    va_end(ap);
    return (int)status;
}

int complain_from(enum status status, const struct mk_fault *fault, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    complain_print(status, complain_error_of((int)status, fault), fault, fmt, ap);
    va_end(ap);
    return (int)status;
}

int complain_because(enum status status, enum mk_cause cause, const char *fmt, ...)
{
    struct mk_fault fault = {{0}};
    va_list ap;

    mk_fault_set_cause(&fault, cause);
    va_start(ap, fmt);
    complain_print(status, complain_error_of((int)status, &fault), &fault, fmt, ap);
    va_end(ap);
    return (int)status;
}

int complain_for(int err, const struct mk_fault *fault, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    complain_print(status_of(err), err, fault, fmt, ap);
    va_end(ap);
    return (int)status_of(err);
}

int complain_of(int err, const struct mk_fault *f)
{
    if (err == 0)
        return STATUS_DONE;
    return complain_for(
        err, f, "%s%s", f != NULL && f->text[0] != '\0' ? f->text : mk_strerror(err),
        mk_fault_cause(f) == MK_CAUSE_REPLACED ? "; ask the operator for the new handshake" : "");
}

/* --- --json ----------------------------------------------------------------------------------- */

void complain_at_stage(enum write_stage stage)
{
    complain_stage = stage;
}

void complain_in_output(int err, const struct mk_fault *fault)
{
    struct complaint *c = &complain_last[STATUS_CHECK];

    mk_buf_done(&c->line);
    *c = (struct complaint){STATUS_CHECK, err, *fault};
    mk_buf_put_str(&c->line, fault->text);
}

void complain_as_json(void)
{
    complain_wants_json = true;
}

static void complain_write(int fd, const char *before, const char *line, const char *after)
{
    (void)!write(fd, before, strlen(before));
    (void)!write(fd, line, strlen(line));
    (void)!write(fd, after, strlen(after));
}

void complain_interrupted(const char *line)
{
    complain_write(STDERR_FILENO, "\n", line, "\n");
    if (complain_wants_json)
        complain_write(STDOUT_FILENO, "{\"error\":{\"message\":\"", line,
                       "\",\"cause\":\"canceled\",\"applied\":\"maybe\"}}\n");
}

static enum mk_effect complain_effect(const struct complaint *c)
{
    switch (complain_stage) {
    case WRITE_UNSENT:
        return MK_EFFECT_NONE;
    case WRITE_APPLIED:
        return MK_EFFECT_APPLIED;
    case WRITE_SENT:
        break;
    }
    return mk_effect_of(c->err, &c->fault);
}

static json_t *complain_json(struct complaint *c)
{
    const enum mk_cause cause = mk_cause_of(c->err, &c->fault);

    return json_pack("{s:o, s:s, s:s, s:o*}", "message",
                     json_text(mk_str_of(mk_buf_text(&c->line))), "cause", mk_cause_name(cause),
                     "applied", mk_effect_name(complain_effect(c)), "words",
                     cause == MK_CAUSE_RULE ? json_text(mk_fault_words(&c->fault)) : NULL);
}

void complain_release_report(void)
{
    if (complain_report.n > 0)
        puts(mk_buf_text(&complain_report));
    mk_buf_done(&complain_report);
    complain_has_output = true;
}

void complain_hold_report(struct mk_str json)
{
    const bool is_first = !complain_has_output;

    complain_release_report();
    mk_buf_put(&complain_report, json.p, json.n);
    if (!is_first || !complain_wants_json)
        complain_release_report();
    flush_output_quietly();
}

/* A script that parses the whole output gets one object, and one that takes the last line finds the
 * error. A tool's answer has an `error` of its own, which gains the keys. `error` is taken. */
static void complain_print_json(json_t *error)
{
    json_t *report = json_loads(mk_buf_text(&complain_report), JSON_ALLOW_NUL, NULL);
    json_t *own = json_object_get(report, "error");

    if (json_is_object(report) && (own == NULL || json_is_object(own))) {
        mk_buf_done(&complain_report);
        json_object_update(error, own);
    } else {
        json_decref(report);
        report = json_object();
    }
    json_object_set_new(report, "error", error);
    print_json(report);
}

int complain_conclude(int status)
{
    /* A check that fails may say so only in its output. */
    struct complaint silent = {.err = complain_error_of(status, NULL)};
    const bool complained =
        status > 0 && status <= STATUS_TIMEOUT && complain_last[status].status != STATUS_DONE;

    mk_buf_put_str(&silent.line, "the command failed, and its output says why");
    if (complain_wants_json && status != STATUS_DONE)
        complain_print_json(complain_json(complained ? &complain_last[status] : &silent));
    complain_release_report();
    mk_buf_done(&silent.line);
    return status;
}

void complain_exit(int status)
{
    exit(complain_conclude(status));
}
