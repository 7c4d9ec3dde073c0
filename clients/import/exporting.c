/* exporting.c - see exporting.h.
 *
 * The tasks are first read into a file without a name, so that memory does not grow with their
 * texts, and nothing is written unless all could be read. That file is in the agent directory,
 * since /tmp may be in memory. Progress is shown only on a terminal, so that cron sends no mail. */
#include "import/exporting.h"

#include "import/export.h"
#include "import/omitted.h"
#include "import/reading.h"

#include <internal/file_parts.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OUTPUT_BYTES (256u << 10) /* that are written at once */

struct exporting {
    struct import_session session;
    struct import_export export;
    struct import_omissions omissions;
    FILE *spool;
    uint64_t spooled; /* bytes */
    size_t printed;   /* lines */
    struct mk_buf lines;
    int status; /* of exporting_next() */
};

static int exporting_fail(const struct exporting *x)
{
    struct coa_tool *t = x->session.tool;

    return coa_tool_error(t, MK_EIO, "cannot keep the tasks in a temporary file in %s: %s",
                          coa_tool_word(t, "HOME", 0), strerror(errno));
}

static int exporting_open_spool(struct exporting *x)
{
    struct coa_tool *t = x->session.tool;
    char *path = mk_arena_printf(&t->arena, "%s/export.XXXXXX", coa_tool_word(t, "HOME", 0));
    const int fd = mkstemp(path);

    if (fd < 0)
        return exporting_fail(x);
    unlink(path);
    x->spool = fdopen(fd, "w+");
    return x->spool != NULL ? 0 : exporting_fail(x);
}

static int exporting_keep(void *arg, const struct import_task *t, struct mk_bytes rows)
{
    struct exporting *x = arg;
    const int status = x->spool == NULL ? exporting_open_spool(x) : 0;

    if (status != 0 || t->rank == IMPORT_REPLACED)
        return status;
    if (fwrite(rows.p, 1, rows.n, x->spool) != rows.n)
        return exporting_fail(x);
    import_export_add(&x->export, t, x->spooled, rows.n);
    x->spooled += rows.n;
    return 0;
}

/* A result that was handed in before the board had a timeline. */
static int exporting_add_old_result(struct exporting *x, struct import_task *io, struct mk_arena *a)
{
    struct import_session *s = &x->session;
    int status;

    if (io->archived || !io->card.result.some || io->detail.result > 0 || io->detail.source.some)
        return 0;
    status =
        import_session_call(s, "tasks", json_pack("{s:o}", "task", json_id(&io->card.id)), NULL);
    io->old_result = mk_arena_bytes(
        a, mk_str_bytes(web_get_str(json_object_get(s->value, "untrusted"), "result")));
    return status;
}

static int exporting_add_line(struct exporting *x, const struct import_export_entry *e)
{
    struct mk_arena arena = {0};
    uint8_t *rows = mk_arena_take(&arena, e->size);
    struct import_task task;
    int status;

    errno = EIO;
    if (pread(fileno(x->spool), rows, e->size, (off_t)e->offset) != (ssize_t)e->size ||
        !import_task_decode(&task, MK_BYTES(rows, e->size), &arena)) {
        status = exporting_fail(x);
    } else {
        status = exporting_add_old_result(x, &task, &arena);
        import_task_read_origin(&task);
        import_export_line(&x->lines, &x->export, &task);
        import_omissions_add(&x->omissions, &task);
        json_decref(task.origin);
    }
    mk_arena_done(&arena);
    return status;
}

/* The next lines; none at the end. */
static bool exporting_next(void *arg, struct mk_bytes *ret)
{
    struct exporting *x = arg;

    if (isatty(STDERR_FILENO) && import_session_is_due(&x->session))
        coa_tool_note(x->session.tool, "writing: %zu of %zu tasks", x->printed, x->export.n);
    x->lines.n = 0;
    while (x->status == 0 && x->printed < x->export.n && x->lines.n < OUTPUT_BYTES)
        x->status = exporting_add_line(x, x->export.lines[x->printed++]);
    *ret = mk_buf_bytes(&x->lines);
    return x->status == 0;
}

static int exporting_write(struct exporting *x, const char *path)
{
    struct coa_tool *t = x->session.tool;
    struct mk_fault fault;
    struct mk_bytes lines;
    int rv;

    if (x->spool != NULL && fflush(x->spool) != 0)
        return exporting_fail(x);
    if (strcmp(path, "-") == 0) {
        while (exporting_next(x, &lines) && lines.n > 0)
            coa_tool_print_buf(t, &x->lines);
        return x->status;
    }
    rv = mk_files_store_parts(path, MK_FILES_SPARE_SECRETS, 0644,
                              &(struct mk_file_parts){exporting_next, x}, &fault);
    /* A folder that is missing is a mistake in the command line. */
    return x->status != 0 ? x->status
                          : coa_tool_fail(t, rv == MK_ENOTFOUND ? MK_EINVALID : rv, &fault);
}

int import_run_export(struct coa_tool *t)
{
    const char *path = coa_tool_word_or(t, "-o", "-");
    struct import_snapshot board = {0};
    struct exporting x = {.export.board = &board};
    const struct import_reading reading = {exporting_keep, &x, .count_archived = true,
                                           .ignore_lost = coa_tool_has(t, "--ignore-lost"),
                                           .quiet = !isatty(STDERR_FILENO)};
    int status = import_session_open(&x.session, t);
    json_t *omitted;

    import_session_limit_patience(&x.session);
    x.session.from_copy = coa_tool_has(t, "--offline");
    x.session.if_away =
        x.session.from_copy
            ? "and this agent has no whole copy of the board; with `offline = true` in "
              "its mandate.toml, it keeps one from then on"
            : "so nothing was exported; add --offline for the last verified copy";
    if (status == 0 && t->json && strcmp(path, "-") == 0)
        status =
            coa_tool_misuse(t, "--json prints a summary, so name a file for the tasks with -o");
    if (status == 0)
        status = import_read(&x.session, &board, &reading);
    if (status == 0) {
        import_export_order(&x.export);
        status = exporting_write(&x, path);
    }
    import_session_close(&x.session);
    omitted = import_omitted(&x.omissions, &board);
    if (status == 0)
        import_omitted_explain(t, omitted, x.session.used_copy);
    if (status == 0 && x.session.used_copy)
        coa_tool_note(t, "the hosts do not answer; this is the verified copy of %llu min ago",
                      (unsigned long long)(x.session.age_s + 59) / 60);
    if (status == 0 && t->json)
        web_print(
            t, json_pack("{s:I,s:O,s:o*,s:o*}", "tasks", (json_int_t)x.export.n, "omitted", omitted,
                         "offline", x.session.used_copy ? json_true() : NULL, "age_s",
                         x.session.used_copy ? json_integer((json_int_t)x.session.age_s) : NULL));
    json_decref(omitted);
    json_decref(board.names);
    if (x.spool != NULL)
        fclose(x.spool);
    mk_buf_done(&x.lines);
    import_export_done(&x.export);
    return status;
}
