/* plan.c - see the header. */
#include "setup/plan.h"
#include "gateway/data/folder.h"
#include "gateway/directory/client_settings.h"
#include "gateway/directory/commit_hook.h"
#include "prompt.h"
#include "society/society.h"

#include <internal/output.h>
#include <mosaik/files.h>

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *setup_resolve(struct mk_arena *a, const char *path)
{
    char *resolved = mk_arena_take(a, PATH_MAX);
    const char *parent = dirname(mk_arena_printf(a, "%s", path));

    if (realpath(path, resolved) != NULL)
        return resolved;
    if (errno != ENOENT || strcmp(parent, path) == 0)
        return path;
    return mk_files_join(a, setup_resolve(a, parent),
                         mk_str_of(basename(mk_arena_printf(a, "%s", path))));
}

void setup_fail(struct setup_plan *p, int err, const char *fmt, ...)
{
    struct mk_fault fault;
    va_list args;

    va_start(args, fmt);
    vsnprintf(fault.text, sizeof fault.text, fmt, args);
    va_end(args);
    if (p->status == 0)
        p->status = coa_tool_fail(p->tool, err, &fault);
}

static bool plan_read(struct setup_plan *p, struct mk_buf *out, const char *path)
{
    struct mk_fault fault;
    const int rv = mk_files_read(p->tool->loop, out, path, 0, DOOR_SETTINGS_MAX, &fault);

    if (rv != 0 && rv != MK_ENOTFOUND)
        setup_fail(p, rv, "%s", fault.text);
    return rv == 0;
}

static void plan_parse(struct setup_plan *p, struct setup_file *f)
{
    uint64_t line;

    json_decref(f->settings);
    f->settings = f->format->parse(mk_buf_str(&f->after), &line);
    if (f->settings == NULL)
        setup_fail(p, MK_EMALFORMED,
                   "%s:%" PRIu64 ": not valid %s settings in UTF-8; nothing was changed. Correct "
                   "the file and try again",
                   f->path, line, f->format->name);
}

bool setup_is_link(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0 && S_ISLNK(st.st_mode);
}

struct setup_file *setup_open(struct setup_plan *p, const char *path,
                              const struct setup_format *format)
{
    const char *target = realpath(path, mk_arena_take(&p->tool->arena, PATH_MAX));
    struct setup_file **last = &p->files, *f;

    for (; *last != NULL; last = &(*last)->next) {
        /* Two plans for one file would overwrite each other. */
        if (strcmp((*last)->path, path) == 0 ||
            (target != NULL && strcmp((*last)->target, target) == 0))
            return *last;
    }
    f = *last = mk_arena_take(&p->tool->arena, sizeof *f);
    *f = (struct setup_file){NULL, path, target != NULL ? target : path, .mode = 0600,
                             .format = format};
    if (target == NULL && setup_is_link(path))
        setup_fail(p, MK_EINVALID, "%s is a broken symbolic link; repair or remove it", path);
    f->exists = p->status == 0 && plan_read(p, &f->before, f->target);
    mk_buf_put(&f->after, f->before.p, f->before.n);
    if (format != NULL)
        plan_parse(p, f);
    return f;
}

void setup_set(struct setup_plan *p, struct setup_file *f, const char *const *path, json_t *value)
{
    struct mk_buf change = {0}, old = {0};

    for (size_t i = 0; path[i] != NULL; i++)
        mk_buf_printf(&change, "%s%s", i > 0 ? "." : "", path[i]);
    mk_buf_put(&old, f->after.p, f->after.n);
    if (p->status == 0 && !setup_edit(f->format, &f->after, path, value))
        setup_fail(p, MK_EINVALID,
                   "%s: cannot edit %s without altering other settings; nothing was changed. %s",
                   f->path, mk_buf_text(&change),
                   f->format == &setup_toml
                       ? "Give each server a [table] of its own and try again"
                       : "Look there for a repeated key or a value of the wrong type");
    if (!mk_bytes_eq(mk_buf_bytes(&old), mk_buf_bytes(&f->after))) {
        if (value != NULL) {
            mk_buf_put_str(&change, " = ");
            mk_json_dump(&change, value, JSON_ENCODE_ANY);
        }
        mk_buf_printf(&f->summary, "  %c %s\n", value != NULL ? '+' : '-', mk_buf_text(&change));
        plan_parse(p, f);
    }
    mk_buf_done(&change);
    mk_buf_done(&old);
    json_decref(value);
}

void setup_git_config(struct setup_plan *p, const char *repository, const char *key,
                      const char *value)
{
    if (p->git_config == NULL)
        p->git_config = json_array();
    json_array_append_new(p->git_config,
                          json_pack("[o,s,o*]", json_string_nocheck(repository), key,
                                    value != NULL ? json_string_nocheck(value) : NULL));
}

bool setup_has_changes(const struct setup_plan *p)
{
    for (const struct setup_file *f = p->files; f != NULL; f = f->next) {
        if (f->summary.n > 0)
            return true;
    }
    return json_array_size(p->git_config) > 0;
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Does the file end up empty? */
static bool setup_deletes(struct setup_file *f)
{
    return strspn(mk_buf_text(&f->after), "{} \t\r\n") == f->after.n && !setup_is_link(f->path);
}

const char *setup_verb(struct setup_file *f)
{
    return !f->exists ? "Create" : setup_deletes(f) ? "Delete" : "Change";
}

/* The client may have saved its settings while the user was reading the plan. */
static void plan_check(struct setup_plan *p, const struct setup_file *f)
{
    struct mk_buf now = {0};

    plan_read(p, &now, f->target);
    if (!mk_bytes_eq(mk_buf_bytes(&now), mk_buf_bytes(&f->before)))
        setup_fail(p, MK_ECONFLICT, "%s was modified meanwhile; nothing was changed. Try again",
                   f->path);
    if (f->exists && f->move_to == NULL && access(f->target, W_OK) != 0)
        setup_fail(p, MK_EIO, "%s: %s; nothing was changed. Make the change above by hand", f->path,
                   strerror(errno));
    mk_buf_done(&now);
}

static void plan_make_parents(struct setup_plan *p, const char *path)
{
    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/'))
        mkdir(mk_arena_printf(&p->tool->arena, "%.*s", (int)(end - path), path), 0755);
}

static void plan_store(struct setup_plan *p, const struct setup_file *f, const char *path)
{
    struct mk_fault fault;
    struct stat old;
    const bool existed = stat(path, &old) == 0;

    plan_make_parents(p, path);
    if (mk_files_store(path, 0, existed ? old.st_mode & 0777 : f->mode, mk_buf_bytes(&f->after),
                       &fault) != 0)
        setup_fail(p, MK_EIO, "%s", fault.text);
    else if (existed &&
             (chmod(path, old.st_mode & 0777) != 0 || chown(path, old.st_uid, old.st_gid) != 0))
        coa_tool_note(p->tool, "warning: %s: cannot keep its mode or owner: %s", path,
                      strerror(errno));
}

static void plan_write(struct setup_plan *p, struct setup_file *f)
{
    int rv = 0;

    if (f->move_from != NULL) {
        rv = rename(f->move_from, f->path);
    } else if (setup_deletes(f)) {
        rv = unlink(f->path);
    } else if (f->move_to == NULL) {
        plan_store(p, f, f->target);
    } else if ((rv = rename(f->path, f->move_to)) == 0) {
        plan_store(p, f, f->path);
        if (p->status != 0)
            rv = rename(f->move_to, f->path);
    }
    if (rv != 0)
        setup_fail(p, MK_EIO, "%s: %s", f->path, strerror(errno));
}

/* Shows one change of git's configuration, or makes it. */
static void plan_configure(struct setup_plan *p, const json_t *change, bool applies)
{
    struct mk_arena *a = &p->tool->arena;
    const char *repository = json_string_value(json_array_get(change, 0));
    const char *key = json_string_value(json_array_get(change, 1));
    const char *value = json_string_value(json_array_get(change, 2));
    const char *action = value != NULL ? "--replace-all" : "--unset-all";
    const char *shown =
        mk_arena_printf(a, "git -C %s config %s%s%s%s", society_quote(a, repository),
                        value != NULL ? "" : "--unset ", key, value != NULL ? " " : "",
                        value != NULL ? society_quote(a, value) : "");

    if (!applies)
        coa_tool_print(p->tool, "Run %s\n", shown);
    else if (door_hook_git(repository,
                           (const char *[]){"config", "--local", action, key, value, NULL},
                           a) == NULL)
        setup_fail(p, MK_EIO, "the files were changed, but `%s` failed; run it to see why", shown);
}

static bool plan_show(struct setup_plan *p)
{
    const bool changes = setup_has_changes(p);

    for (struct setup_file *f = p->files; f != NULL; f = f->next) {
        if (f->summary.n == 0)
            continue;
        coa_tool_print(p->tool, "%s %s%s%s\n%s", setup_verb(f), f->path,
                       setup_is_link(f->path) ? " -> " : "",
                       setup_is_link(f->path) ? f->target : "", mk_buf_text(&f->summary));
    }
    for (size_t i = 0; i < json_array_size(p->git_config); i++)
        plan_configure(p, json_array_get(p->git_config, i), /* applies= */ false);
    if (!changes)
        coa_tool_print(p->tool, "Nothing to change: %s is %s set up in %s.", p->agent,
                       p->undo ? "not" : "already", p->files->path);
    else if (!p->undo)
        coa_tool_print(p->tool, "%s", mk_buf_text(&p->notes));
    return changes;
}

static void plan_confirm(struct setup_plan *p)
{
    if (coa_tool_has(p->tool, "--yes"))
        return;
    fflush(stdout);
    if (!isatty(STDIN_FILENO)) {
        setup_fail(p, MK_EINVALID, "nothing was changed; to apply this, repeat it with --yes");
        return;
    }
    if (!coa_prompt_ask(stdin, "Apply these changes?"))
        setup_fail(p, MK_EREFUSED, "nothing was changed");
}

static void plan_warn_of_copies(struct setup_plan *p, const struct mk_fault *fault)
{
    coa_tool_note(p->tool, "warning: the client's settings were not copied: %s", fault->text);
}

/* An entry that spells the agent directory in another way could not be found again. */
static void plan_list_settings(struct setup_plan *p)
{
    struct mk_env *loop = p->tool->loop;
    json_t *list = door_settings_list(loop, p->agent), *before = json_deep_copy(list);
    struct mk_fault fault;

    /* Only listed files are copied. */
    if (p->undo && door_settings_copy(loop, p->agent, &fault) != 0)
        plan_warn_of_copies(p, &fault);
    for (struct setup_file *f = p->files; f != NULL; f = f->next) {
        const bool has_entry = f->has_entry && strstr(mk_buf_text(&f->after), p->agent) != NULL;

        json_object_del(list, f->path);
        if (!p->undo && f->format != NULL)
            json_object_set_new(list, f->path,
                                json_pack("{s:s,s:s*,s:o*}", "client", p->client, "root", p->root,
                                          "has_entry", has_entry ? json_true() : NULL));
    }
    if ((!json_equal(list, before) && door_settings_save(loop, p->agent, list, &fault) != 0) ||
        (!p->undo && door_settings_copy(loop, p->agent, &fault) != 0))
        plan_warn_of_copies(p, &fault);
    json_decref(before);
    json_decref(list);
}

int setup_finish(struct setup_plan *p)
{
    if (p->status == 0 && plan_show(p) && !coa_tool_has(p->tool, "--dry-run")) {
        plan_confirm(p);
        for (struct setup_file *f = p->files; f != NULL; f = f->next) {
            if (p->status == 0 && f->summary.n > 0)
                plan_check(p, f);
        }
        for (struct setup_file *f = p->files; f != NULL; f = f->next) {
            if (p->status == 0 && f->summary.n > 0)
                plan_write(p, f);
        }
        for (size_t i = 0; p->status == 0 && i < json_array_size(p->git_config); i++)
            plan_configure(p, json_array_get(p->git_config, i), /* applies= */ true);
        if (p->status == 0)
            coa_tool_print(p->tool, "Done.%s", p->undo ? "" : " Add --undo to remove it again.");
    }
    if (p->status == 0 && p->client != NULL && !coa_tool_has(p->tool, "--dry-run"))
        plan_list_settings(p);
    for (struct setup_file *f = p->files; f != NULL; f = f->next) {
        mk_buf_done(&f->before);
        mk_buf_done(&f->after);
        mk_buf_done(&f->summary);
        json_decref(f->settings);
    }
    json_decref(p->git_config);
    mk_buf_done(&p->notes);
    return p->status;
}
