/* folder.c - finds the backlog in a project's folder, and reads the folders of Backlog.md. */
#include "backlog/formats.h"

#include <internal/os.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define START_BYTES 65536u /* of a settings file, or to tell a task from another file */
#define ROOT_CONFIG "backlog.config.yml"

struct folder {
    struct backlog *backlog;
    struct mk_arena arena;
    struct mk_fault *fault;
};

bool backlog_is_folder(const char *path)
{
    struct stat s;

    return stat(path, &s) == 0 && S_ISDIR(s.st_mode);
}

static const char *folder_join(struct folder *f, const char *folder, const char *name)
{
    return mk_arena_printf(&f->arena, "%s%s%s", folder,
                           folder[strlen(folder) - 1] == '/' ? "" : "/", name);
}

static bool folder_has(struct folder *f, const char *folder, const char *name)
{
    return access(folder_join(f, folder, name), F_OK) == 0;
}

/* The start of a file; lent from a. Its `p` is NULL if it is unreadable.
 */
static struct mk_str folder_start_of(const char *path, struct mk_arena *a)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* tidy: ok, only its start */
    struct mk_buf text = {0};
    uint8_t *bytes;
    ssize_t n;

    if (fd < 0)
        return (struct mk_str){0};
    bytes = mk_arena_take(a, START_BYTES);
    n = mk_os_read(fd, bytes, START_BYTES);
    close(fd);
    if (n < 0)
        return (struct mk_str){0};
    (void)backlog_decode(&text, MK_BYTES(bytes, (size_t)n)); /* the cut may split a character */
    return mk_arena_keep(a, &text);
}

/* --- Backlog.md ------------------------------------------------------------------------------- */

/* Backlog.md reads its settings line by line, so the whole file need not be valid YAML. This parses
 * the lines of one key. *ret is given, and NULL if the file or the key is missing. */
static int folder_setting(struct folder *f, json_t **ret, const char *path, const char *key)
{
    struct backlog_reader r = {f->backlog, path, folder_start_of(path, &f->arena),
                               .lines = json_object(), .fault = f->fault};
    struct mk_str yaml = {0};
    json_t *map = NULL;

    for (struct mk_str rest = r.text; rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');
        struct mk_str after = line;

        if (yaml.p != NULL && line.n > 0 && strchr(" \t#-]", line.p[0]) == NULL)
            break;
        if (yaml.p == NULL && mk_str_skip(&after, key) && mk_str_starts(mk_str_trim(after), ":"))
            yaml.p = line.p;
        if (yaml.p != NULL)
            yaml.n = (size_t)(line.p - yaml.p) + line.n;
    }
    if (yaml.p != NULL)
        map = backlog_read_yaml(&r, yaml);
    *ret = json_incref(json_object_get(map, key));
    json_decref(map);
    json_decref(r.lines);
    return r.error;
}

/* Sets the backlog's `last_status` from the first of these files that lists the statuses. */
static int folder_read_statuses(struct folder *f, const char *project, const char *folder)
{
    const char *const paths[] = {
        folder_join(f, project, ROOT_CONFIG), folder_join(f, folder, "config.yml"),
        folder_join(f, folder, "config.yaml"), folder_join(f, folder, "../" ROOT_CONFIG),
        folder_join(f, folder, folder_has(f, folder, "../tasks") ? "../config.yml" : "config.yml")};
    json_t *statuses = NULL;
    int rv = 0;

    for (size_t i = 0; rv == 0 && statuses == NULL && i < MK_COUNT(paths); i++)
        rv = folder_setting(f, &statuses, paths[i], "statuses");
    if (json_array_size(statuses) > 1)
        f->backlog->last_status =
            json_incref(json_array_get(statuses, json_array_size(statuses) - 1));
    json_decref(statuses);
    return rv;
}

static int folder_is_listed(const struct dirent *e)
{
    return e->d_name[0] != '.' && strcasecmp(e->d_name, "readme.md") != 0;
}

/* Does the front matter end without an id, as that of a document does? */
static bool folder_lacks_id(struct mk_str text)
{
    mk_str_cut(&text, '\n');
    while (text.n > 0 && !mk_str_starts(text, "---")) {
        struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));
        const struct mk_str key = mk_str_trim(mk_str_cut(&line, ':'));

        if (mk_str_is(key, "id") || mk_str_is(key, "\"id\"") || mk_str_is(key, "'id'"))
            return false;
    }
    return text.n > 0;
}

/* NULL: it may be a task, which is named after its id. */
static const char *folder_why_no_task(const char *path, const char *name)
{
    const char *dot = strrchr(name, '.');
    struct stat s;

    if (stat(path, &s) != 0)
        return errno == ENOENT ? "it links to a file that is missing" : NULL;
    if (!S_ISREG(s.st_mode))
        return S_ISDIR(s.st_mode) ? "it is a folder" : "it is not a regular file";
    if (dot == NULL || strcasecmp(dot, ".md") != 0)
        return "its name does not end in .md";
    if (strpbrk(name, "0123456789") == NULL)
        return "its name has no task number";
    return s.st_size == 0 ? "it is empty" : NULL;
}

/* The id in a name such as "task-7 - Title.md"; "" if it is no Markdown file. */
static const char *folder_id_in(struct folder *f, const char *name)
{
    const char *dot = strrchr(name, '.');

    if (dot == NULL || strcasecmp(dot, ".md") != 0)
        return "";
    return mk_arena_printf(&f->arena, "%.*s", (int)mk_min(strcspn(name, " "), (size_t)(dot - name)),
                           name);
}

static void folder_read_task(struct folder *f, const char *path, const char *name,
                             const char *status)
{
    const char *why = folder_why_no_task(path, name);
    struct mk_arena scratch = {0};
    const struct mk_str start = why == NULL ? folder_start_of(path, &scratch) : (struct mk_str){0};
    struct mk_fault fault;
    int rv;

    if (start.p != NULL && !mk_str_starts(mk_str_trim(start), "---"))
        why = "it does not begin with front matter (---)";
    rv = why == NULL ? backlog_load_file(f->backlog, path, status, &fault) : 0;
    if (rv == MK_EMALFORMED && start.p != NULL && folder_lacks_id(mk_str_trim(start)))
        why = "its front matter has no id";
    mk_arena_done(&scratch);
    if (why != NULL) {
        json_array_append_new(f->backlog->skipped,
                              json_pack("{s:s,s:s}", "file", path, "why", why));
        backlog_count(f->backlog, "files and folders that are not tasks, skipped", path);
        backlog_note_unread(f->backlog, folder_id_in(f, name), false);
    } else if (rv != 0) {
        backlog_note_damage(f->backlog, BACKLOG_UNUSABLE, folder_id_in(f, name), fault.text);
    }
}

static int folder_read_tasks(struct folder *f, const char *folder, const char *status)
{
    struct dirent **entries = NULL;
    const int n = scandir(folder, &entries, folder_is_listed, mk_os_by_version);

    if (n < 0 && errno != ENOENT)
        return mk_fault(f->fault, MK_EINVALID, "%s: %s", folder, strerror(errno));
    for (int i = 0; i < n; i++) {
        folder_read_task(f, folder_join(f, folder, entries[i]->d_name), entries[i]->d_name, status);
        free(entries[i]); /* tidy: ok, from scandir() */
    }
    free((void *)entries); /* tidy: ok, from scandir() */
    return 0;
}

static int folder_read_markdown(struct folder *f, const char *project, const char *folder)
{
    static const char *const parts[][2] = {{"tasks", NULL},
                                           {"completed", "done"},
                                           {"drafts", "draft"},
                                           {"archive/tasks", "archived"},
                                           {"archive/drafts", "archived"}};
    /* git keeps no empty folder, so any may be missing. */
    const bool has_parts = backlog_is_folder(folder_join(f, folder, "tasks")) ||
                           backlog_is_folder(folder_join(f, folder, "completed")) ||
                           (folder != project && folder_has(f, folder, "drafts"));
    int rv = folder_read_statuses(f, project, folder);

    for (size_t i = 0; rv == 0 && has_parts && i < MK_COUNT(parts); i++)
        rv = folder_read_tasks(f, folder_join(f, folder, parts[i][0]), parts[i][1]);
    if (rv == 0 && !has_parts)
        rv = folder_read_tasks(f, folder, NULL);
    if (rv != 0 || f->backlog->n_skipped > 0 || f->backlog->format != NULL)
        return rv;
    if (!has_parts) /* then it is probably another folder altogether */
        json_array_clear(f->backlog->skipped);
    return mk_fault(f->fault, MK_EINVALID,
                    "%s: found no .beads/issues.jsonl, .taskmaster/tasks/tasks.json or "
                    "backlog/tasks/*.md; name the file, or pipe in `bd export`",
                    folder);
}

/* Leaves *io as it is unless the project's settings name the folder. */
static int folder_find_configured(struct folder *f, const char **io, const char *project)
{
    const char *config = folder_join(f, project, ROOT_CONFIG), *path;
    json_t *value;
    int rv = folder_setting(f, &value, config, "backlog_directory");

    if (rv == 0 && web_str(value).n > 0) {
        path = folder_join(f, project, web_str(value).p);
        if (web_str(value).p[0] == '/' ||
            strstr(mk_arena_printf(&f->arena, "/%s/", web_str(value).p), "/../") != NULL ||
            !backlog_is_folder(path))
            rv = mk_fault(f->fault, MK_EINVALID,
                          "%s: backlog_directory must be a folder inside the project; correct it, "
                          "or name the backlog's folder",
                          config);
        else
            *io = path;
    }
    json_decref(value);
    return rv;
}

/* --- beads ------------------------------------------------------------------------------------ */

/* Does this .beads folder keep its issues elsewhere than in its JSON Lines? Releases that used
 * SQLite rewrote that file after each change, and later ones do so only on request. Damaged
 * metadata may mean either, so it counts as a database. */
static bool folder_has_database(struct folder *f, const char *beads)
{
    const struct mk_str text = folder_start_of(folder_join(f, beads, "metadata.json"), &f->arena);
    json_t *metadata = text.n > 0 ? web_parse(mk_str_bytes(text), NULL) : NULL;
    const bool is_sqlite = web_is(metadata, "backend", "sqlite");
    const bool has_database =
        (text.p != NULL && (metadata == NULL || strstr(text.p, "dolt") != NULL)) ||
        (web_get_str(metadata, "backend").n > 0 && web_has(metadata, "database")) ||
        folder_has(f, beads, "embeddeddolt") || folder_has(f, beads, "dolt") ||
        folder_has(f, beads, "redirect");

    json_decref(metadata);
    return has_database && !is_sqlite;
}

bool backlog_may_be_stale(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    struct folder f = {0};
    const bool stale =
        (strcmp(name, "issues.jsonl") == 0 || strcmp(name, "beads.jsonl") == 0) &&
        folder_has_database(&f, mk_arena_printf(&f.arena, "%.*s.", (int)(name - path), path));

    mk_arena_done(&f.arena);
    return stale;
}

/* --- any tracker ------------------------------------------------------------------------------ */

/* The first of these that exists, or NULL. */
static const char *folder_first_of(struct folder *f, const char *project, const char *const *names)
{
    while (*names != NULL && !folder_has(f, project, *names))
        names++;
    return *names != NULL ? folder_join(f, project, *names) : NULL;
}

/* Gives the project itself if it holds none of the trackers' usual paths.
 *
 * `bd export` is not run here: it may upgrade the database, connect to a server that the project
 * names, and report its use. */
static int folder_find(struct folder *f, const char **ret, const char *project)
{
    static const char *const trackers[][5] = {
        {".beads/issues.jsonl", ".beads/beads.jsonl", "issues.jsonl", "beads.jsonl"},
        {".taskmaster/tasks/tasks.json", "tasks/tasks.json", "tasks.json"},
        {"backlog/", ".backlog/"}};
    const char *found[MK_COUNT(trackers)], *chosen = NULL;
    const bool has_database =
        folder_has_database(f, folder_join(f, project, ".beads")) ||
        (folder_has(f, project, "metadata.json") && folder_has(f, project, "../.beads") &&
         folder_has_database(f, project));
    int rv;

    for (size_t i = 0; i < MK_COUNT(trackers); i++)
        found[i] = folder_first_of(f, project, trackers[i]);
    if (has_database && found[0] == NULL)
        found[0] = folder_join(f, project, ".beads");
    rv = folder_find_configured(f, &found[MK_COUNT(trackers) - 1], project);
    for (size_t i = 0; rv == 0 && i < MK_COUNT(trackers); i++) {
        if (found[i] != NULL && chosen != NULL)
            return mk_fault(f->fault, MK_EINVALID, "found both %s and %s; name one of them", chosen,
                            found[i]);
        chosen = found[i] != NULL ? found[i] : chosen;
    }
    if (rv == 0 && has_database)
        return mk_fault(f->fault, MK_EINVALID,
                        "%.200s: beads keeps these issues in a database (Dolt), and issues.jsonl "
                        "may be out of date; in that project, run `bd export | coalition agent "
                        "import HOME -`",
                        project);
    *ret = chosen != NULL ? chosen : project;
    return rv;
}

int backlog_load_folder(struct backlog *b, const char *project, struct mk_fault *reterr)
{
    struct folder f = {b, .fault = reterr};
    const char *path = project;
    int rv = folder_find(&f, &path, project);

    if (rv == 0)
        rv = backlog_is_folder(path) ? folder_read_markdown(&f, project, path)
                                     : backlog_load_file(b, path, NULL, reterr);
    mk_arena_done(&f.arena);
    return rv;
}
