/* import.c - `coalition call --csv`: checks the rows, and decides whether this is a new import, the
 * rest of an earlier one, or a mistake. */
#include "csv.h"
#include "sending.h"

#include <mosaik/text.h>

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct importing {
    struct csv_import import;
    struct csv_record given; /* what identifies this import */
    const char *role;
    const char *key_path; /* of the key that stands in for a temporary one */
    struct mk_arena arena;
};

/* Beside the progress file, since /tmp may be in memory. It has no name, so nothing is left. */
static int import_open_spool(struct importing *x)
{
    const char *progress = x->import.progress.path;
    char *name = mk_arena_printf(&x->arena, "%s.XXXXXX", progress);
    const int fd = mkstemp(name);

    if (fd >= 0 && unlink(name) == 0)
        x->import.rows.spool = fdopen(fd, "w+b");
    if (x->import.rows.spool != NULL)
        return 0;
    return complain(STATUS_USAGE, "no file can be made beside %s: %s; name another with --progress",
                    progress, strerror(errno));
}

static int import_refuse(const struct importing *x, const char *difference)
{
    const struct csv_record *r = &x->import.progress.record;
    const char *doubt = r->sent == r->settled
                            ? ""
                            : mk_arena_printf(&x->import.agent->arena,
                                              " and perhaps up to line %" PRIu64, r->sent_line);

    return complain_because(STATUS_USAGE, MK_CAUSE_EXISTS,
                            "%s records an import %s, which got up to line %" PRIu64
                            "%s; nothing was sent. For a new import, remove that file or name "
                            "another with --progress; --from-line leaves out earlier rows",
                            x->import.progress.path, difference, r->settled_line, doubt);
}

static int import_compare(struct importing *x)
{
    const struct csv_record *r = &x->import.progress.record, *given = &x->given;

    if (!mk_id_eq(&r->file, &given->file))
        return import_refuse(x, "of a file that has changed since");
    if (!mk_id_eq(&r->stable_id, &given->stable_id))
        return import_refuse(x, "into another organism");
    if (!mk_id_eq(&r->command, &given->command))
        return import_refuse(x, "with another command");
    if (r->from_line != given->from_line)
        return import_refuse(
            x, r->from_line == 0
                   ? "without --from-line"
                   : mk_arena_printf(&x->arena, "with --from-line %" PRIu64, r->from_line));
    return 0;
}

/* Only the same key can ask what became of a row, so a temporary one is kept until the end. */
static int import_keep_key(struct importing *x, const char *file, struct reach reach)
{
    struct agent *a = x->import.agent;
    struct mk_fault fault = {{0}};
    struct mk_key key;

    if (!path_exists(x->key_path)) {
        const int rv = x->import.progress.record.generation == 0
                           ? make_key(&key, x->key_path, &fault)
                           : MK_ENOTFOUND;

        if (rv != 0)
            return rv == MK_ENOTFOUND ? import_refuse(x, "with a key that --key must name")
                                      : complain_of(rv, &fault);
    }
    reach.key = x->key_path;
    agent_close(a);
    *a = (struct agent){0};
    return agent_open(a, file, &reach);
}

static int import_connect(struct importing *x, const char *file, const struct reach *reach)
{
    struct csv_import *m = &x->import;
    struct csv_record *r = &m->progress.record;
    struct component component;
    int status = m->agent->has_key ? 0 : import_keep_key(x, file, *reach);
    uint64_t deadline = deadline_in(reach->timeout_ms);

    if (status == 0 && r->generation > 0 && !mk_peer_eq(&r->sender, &m->agent->key.peer))
        status = import_refuse(x, "with another key");
    if (status == 0)
        status = agent_bond_by(m->agent, x->role, &deadline, &component, &m->bond);
    if (status != 0)
        return status;
    x->given.committee = csv_committee_of(m->bond);
    /* With rows in doubt, the series decides: only a successor that has the state knows it. */
    if (r->generation > 0 && !mk_id_eq(&r->committee, &x->given.committee) && r->sent == r->settled)
        return import_refuse(x, "into a committee with other members or another deployment");
    if (r->generation == 0)
        *r = x->given;
    r->sender = m->agent->key.peer;
    m->timeout_ms = agent_patience_ms(m->bond, reach->timeout_ms);
    return 0;
}

static int import_conclude(const struct importing *x, bool json)
{
    const struct csv_record *r = &x->import.progress.record;
    const uint64_t applied = r->settled - r->refused;

    if (json)
        print_report(json_pack("{s:I, s:I}", "applied", (json_int_t)applied, "refused",
                               (json_int_t)r->refused));
    else
        printf("%" PRIu64 " applied, %" PRIu64 " refused\n", applied, r->refused);
    if (r->refused == 0)
        return 0;
    complain_at_stage(WRITE_APPLIED);
    return complain_because(STATUS_CHECK, MK_CAUSE_REFUSED,
                            "the rows above were refused; correct them in a new file, and import "
                            "that");
}

static int import_run(struct importing *x, const struct words *words, const struct reach *reach)
{
    struct csv_import *m = &x->import;
    const struct csv_record *r = &m->progress.record;
    const bool resumes = r->generation > 0;
    int status = resumes ? import_compare(x) : 0;

    if (status == 0 && resumes && r->settled == m->rows.n) {
        (void)complain(STATUS_DONE,
                       "warning: %s was imported before, so nothing was sent; to import it again, "
                       "here or elsewhere, remove %s",
                       m->path, m->progress.path);
        status = csv_progress_show_refusals(&m->progress);
    } else if (status == 0) {
        status = import_connect(x, words->v[0], reach);
        if (status == 0 && resumes) {
            (void)fprintf(stderr, "%s: resuming after %" PRIu64 " of %" PRIu64 " rows\n", m->path,
                          r->settled, m->rows.n);
            status = csv_progress_show_refusals(&m->progress);
        }
        if (status == 0)
            status = csv_send(m);
    }
    if (status == 0 || r->generation == 0)
        (void)unlink(x->key_path);
    return status != 0 ? status : import_conclude(x, words->json);
}

int csv_import(struct agent *a, const struct words *words, const struct reach *reach,
               const char *role, const struct coa_call *call, const struct csv_options *options)
{
    struct importing x = {.import = {.path = options->path, .progress.fd = -1, .agent = a}};
    struct csv_import *m = &x.import;
    struct coa_call plain = *call;
    struct component component;
    int status;

    if (call->is_query || call->arguments == NULL)
        return complain(STATUS_USAGE, "--csv needs a command with arguments, and %s %s", call->name,
                        call->is_query ? "is a query" : "has none");
    plain.first_answer = true; /* answers are not shown, and every revision takes this form */
    x.role = mk_arena_str(&x.arena, mk_str_of(role)).p;
    m->progress.path = options->progress != NULL
                           ? options->progress
                           : mk_arena_printf(&x.arena, "%s.progress", options->path);
    x.key_path = mk_arena_printf(&x.arena, "%s.temporary-key", m->progress.path);
    status = agent_find(a, role, &component);
    if (status == 0)
        status = import_open_spool(&x);
    if (status == 0)
        status = csv_rows_load(&m->rows, options->path, &plain, options->from_line);
    if (status == 0)
        status = csv_progress_open(&m->progress);
    if (status == 0) {
        x.given = (struct csv_record){.file = m->rows.hash,
                                      .from_line = options->from_line,
                                      .command = mk_hash(mk_str_bytes(mk_str_of(call->name))),
                                      .stable_id = component.reference.stable_id};
        status = import_run(&x, words, reach);
    }
    csv_progress_close(&m->progress);
    if (m->rows.spool != NULL)
        (void)fclose(m->rows.spool);
    mk_arena_done(&x.arena);
    return status;
}
