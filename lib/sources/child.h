/* child.h - the reader as a child process, from both ends.
 *
 * The reader has the sockets and parsers, and the driver has the key. The driver writes one line,
 * the job, so both work from the same content and no credential stands on a command line. The
 * reader prints one JSON object a line. */
#ifndef ORGANISMS_SOURCES_CHILD_H
#define ORGANISMS_SOURCES_CHILD_H

#include "sources/json.h"
#include "sources/source.h"
#include <coalition/service.h>
#include <mosaik/driver.h>
#include <mosaik/input.h>
#include <mosaik/process.h>

#define SOURCES_LINE_MAX (4u << 20)

#define SOURCES_JOB_TABLE(F, S) \
    F(S, mk_blob, content)      \
    F(S, sources_settings, settings)
MK_STRUCT_DECLARE(sources_job, SOURCES_JOB_TABLE)

extern const char *const sources_state_names[SOURCES_FRESH + 1];

/* --- in the driver --- */

/** Appends a word, quoted for /bin/sh. */
void sources_put_shell_word(struct mk_buf *out, const char *word);

/** The owner sets the callback. */
struct sources_child {
    /** A line that is not about states, counts or warnings. False: it is malformed. */
    bool (*line)(struct sources_child *c, const json_t *object, struct mk_str text);

    uint8_t *states; /* an enum sources_state for each source */
    size_t n_sources;
    json_t *counts;       /* the reader's last line of them, or NULL */
    struct mk_host *host; /* NULL while it does not run */
    struct mk_arena arena;
    struct sources_job *job; /* NULL where the node file names a `source` */
    const char *folder;      /* of the settings' paths */
    struct mk_input_spec spec;
    struct mk_input input;
    struct mk_process process;
    struct mk_timer restart;
    uint64_t log_until_ns;
    size_t log_lines;
};
/** verb is the reader's command, "oracle read". MK_EINVALID: the node file's `source` is malformed.
 */
int sources_child_init(struct sources_child *c, const struct coa_start *s, const char *verb,
                       size_t n_sources, struct mk_fault *reterr);
/** Keeps the reader running until _stop(). Both may be called repeatedly. */
void sources_child_start(struct sources_child *c, struct mk_host *h);
void sources_child_stop(struct sources_child *c);
void sources_child_done(struct sources_child *c);
/** Records and logs a source's state. */
void sources_child_note_state(struct sources_child *c, size_t source, enum sources_state state,
                              const char *why);
/** A number of `counts`; 0 without it. */
uint64_t sources_child_count(const struct sources_child *c, const char *key);
/** Appends the member "sources" of the driver's status. */
void sources_child_status(const struct sources_child *c, struct mk_buf *json);

/** The first metrics of a service's list, and their values. */
/* clang-format off */
#define SOURCES_METRICS(prefix)                                                                  \
    {prefix "source_state", "source", "0 connecting, 1 stale, 2 fresh.", false},                 \
    {prefix "quotes_total", NULL, "Messages that the reader accepted.", true},                   \
    {prefix "ignored_total", NULL, "Messages that the reader ignored.", true},                   \
    {prefix "connects_total", NULL, "Connections and commands that the reader started.", true},  \
    {prefix "messages_refused_total", "rule", "Messages that broke a rule.", true}
/* clang-format on */
enum {
    SOURCES_METRIC_STATE,
    SOURCES_METRIC_QUOTES,
    SOURCES_METRIC_IGNORED,
    SOURCES_METRIC_CONNECTS,
    SOURCES_METRIC_REFUSED,
    SOURCES_METRICS_COUNT
};
void sources_child_metrics(const struct sources_child *c, struct mk_metrics *m,
                           const struct mk_metric *list);

/* --- in the reader --- */

struct sources_program {
    struct sources_reader reader;
    struct coa_tool *tool;
    const struct sources_source *first; /* source 0; the command sets it */
    bool once, driven;
    struct mk_timer counts;
};
/** Reads the content and the settings from the command's ORGANISM, --settings and --chain, or from
 * a job if ORGANISM is "-". Returns an exit status. */
int sources_program_open(struct sources_program *p, void *ret_content, struct coa_tool *t,
                         const struct coa_service *service);
/** Runs until a signal or mk_loop_stop(). */
void sources_program_run(struct sources_program *p);

#endif /* ORGANISMS_SOURCES_CHILD_H */
