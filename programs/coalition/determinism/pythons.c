/* pythons.c - `check organism` under the other installed versions of Python.
 *
 * The package names its script `_versions.py` in the environment. That script finds the
 * interpreters, and starts an organism under one that lacks the package. */
#include "checker.h"
#include "self.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PYTHONS_SCRIPT "COALITION_PYTHON_VERSIONS"

/* An array of objects with `version`, and `path`, `reason` or `own`. NULL: it has complained. */
static json_t *pythons_list(const struct checker_pythons *p, const char *script)
{
    const char *words[CHECKER_PYTHONS_MAX + 4] = {self_command()[0], script, "list"};
    const int out = launch_temporary_file();
    struct mk_buf text = {0};
    json_t *found = NULL;
    pid_t child = 0;
    int error;

    memcpy((void *)(words + 3), (const void *)p->chosen, p->n_chosen * sizeof *p->chosen);
    error = out < 0 ? errno
                    : mk_os_spawn(&child, words, (const int[]){MK_OS_DEV_NULL, out, STDERR_FILENO});
    if (error == 0 && mk_os_wait(child) == 0) {
        launch_read_file(&text, out);
        found = json_loads(mk_buf_text(&text), 0, NULL);
    }
    if (found == NULL)
        complain(STATUS_CHECK, "cannot list the versions of Python with %s: %s", script,
                 error != 0 ? strerror(error) : "it failed");
    if (out >= 0)
        close(out);
    mk_buf_done(&text);
    return found;
}

int pythons_find(struct checker_pythons *p)
{
    const char *script = getenv(PYTHONS_SCRIPT);

    if (script == NULL)
        return p->n_chosen == 0
                   ? STATUS_DONE
                   : complain(STATUS_USAGE, "--python is only for organisms written in Python");
    p->found = pythons_list(p, script);
    if (p->found == NULL)
        return STATUS_CHECK;
    for (size_t i = 0; p->n_chosen > 0 && i < json_array_size(p->found); i++) {
        const json_t *one = json_array_get(p->found, i);

        if (text_at(one, "reason")[0] != '\0')
            return complain(STATUS_USAGE, "--python %s: %s", text_at(one, "version"),
                            text_at(one, "reason"));
    }
    p->ran = json_array();
    p->not_run = json_array();
    return STATUS_DONE;
}

/* An author need not support every version, unless the command names it. */
static int pythons_leave_out(struct checker_pythons *p, const char *version, const char *reason)
{
    if (p->n_chosen > 0)
        return complain(STATUS_CHECK, "the organism does not start under Python %s: %s", version,
                        reason);
    json_array_append_new(p->not_run, json_pack("{s:s, s:o}", "version", version, "reason",
                                                json_text(mk_str_of(reason))));
    return STATUS_DONE;
}

static int pythons_run(struct checker_pythons *p, struct checker *c, const json_t *one)
{
    const char *version = text_at(one, "version");
    const char *words[] = {text_at(one, "path"), getenv(PYTHONS_SCRIPT), "run", NULL};
    struct checker_run run = {
        .python = words, .python_name = mk_arena_printf(&c->script.arena, "Python %s", version)};
    int status = STATUS_DONE;

    if (text_at(one, "reason")[0] != '\0')
        return pythons_leave_out(p, version, text_at(one, "reason"));
    if (!flag_at(one, "own")) {
        checker_progress(run.python_name);
        status = compare_run(c, &run, 0);
    }
    if (status == STATUS_DONE)
        json_array_append_new(p->ran, json_string(version));
    return status == STATUS_DONE || run.began ? status
                                              : pythons_leave_out(p, version, run.why.text);
}

int pythons_compare(struct checker_pythons *p, struct checker *c)
{
    int status = STATUS_DONE;

    for (size_t i = 0; i < json_array_size(p->found) && status == STATUS_DONE; i++)
        status = pythons_run(p, c, json_array_get(p->found, i));
    return status;
}

void pythons_done(struct checker_pythons *p)
{
    json_decref(p->found);
    json_decref(p->ran);
    json_decref(p->not_run);
}
