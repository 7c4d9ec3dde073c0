/* uv_gitignore.c - see mosaik/gitignore.h. The rules are those of gitignore(5) and
 * gitrepository-layout(5).
 *
 * A .gitignore is ours if it begins with MARK. No other is ever changed. Rules are only appended,
 * each by one write, so concurrent commands lose none. */
#include <internal/os.h>
#include <mosaik/gitignore.h>

#include "uv/uv_gitignore.h"
#include "uv/uv_secrets.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MARK "# Written by coalition to keep secrets out of git. Git ignores this file too.\n"
#define EVERYTHING MARK "*\n"
#define SETTINGS "*.settings.toml" /* private if its URLs may contain tokens */
#define READ_MAX (16u << 20)

/** Where a directory lies. Paths are absolute, and the root directory is "". */
struct location {
    const char *directory;
    const char *top;  /* of its working tree; NULL: it is in none */
    const char *list; /* the nearest directory with a .gitignore of ours, or NULL */
    bool ignored;     /* that file ignores everything */
    struct mk_arena arena;
};

/** "" unless it is a readable, regular file. */
static char *gitignore_read(struct mk_arena *a, const char *directory, const char *name)
{
    const int fd =
        open(mk_arena_printf(a, "%s/%s", directory, name), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;
    const bool fits =
        fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= READ_MAX;
    char *text = mk_arena_take(a, fits ? (size_t)st.st_size + 1 : 1);
    const ssize_t n = fits ? read(fd, text, (size_t)st.st_size) : 0;

    text[n > 0 ? n : 0] = '\0';
    if (fd >= 0)
        close(fd);
    return text;
}

/** Returns whether a secret in that directory needs a rule. */
static bool gitignore_locate(struct location *l, const char *directory)
{
    char at[PATH_MAX], *slash;

    if (realpath(directory, at) == NULL)
        return false;
    if (at[1] == '\0')
        at[0] = '\0';
    l->directory = mk_arena_printf(&l->arena, "%s", at);
    do {
        const struct mk_str rules = mk_str_of(gitignore_read(&l->arena, at, ".gitignore"));

        if (l->list == NULL && mk_str_starts(rules, MARK)) {
            l->list = mk_arena_printf(&l->arena, "%s", at);
            l->ignored = mk_str_starts(rules, EVERYTHING);
        }
        if (access(mk_arena_printf(&l->arena, "%s/.git", at), F_OK) == 0)
            l->top = mk_arena_printf(&l->arena, "%s", at);
        slash = strrchr(at, '/');
        if (slash != NULL)
            *slash = '\0';
    } while (slash != NULL && l->top == NULL && !l->ignored);
    return !l->ignored && (l->top != NULL || l->list != NULL);
}

const char *mk_gitignore_escape(struct mk_arena *a, const char *path)
{
    char *escaped = mk_arena_take(a, 2 * strlen(path) + 1), *to = escaped;

    for (; *path != '\0'; path++) {
        if (strchr("\\*?[ ", *path) != NULL)
            *to++ = '\\';
        *to++ = (char)(*path == '\n' || *path == '\r' ? '?' : *path);
    }
    *to = '\0';
    return escaped;
}

bool mk_gitignore_covers(char *rules, const char *rule, const char *path)
{
    for (const char *line; (line = strsep(&rules, "\n")) != NULL;) {
        if (strcmp(line, rule) == 0 ||
            (line[0] == '/' && fnmatch(line, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0))
            return true;
    }
    return false;
}

/** Adds a rule to the file `name` of `directory`, whose rules are relative to base. */
static bool gitignore_append(struct location *l, const char *directory, const char *name,
                             const char *base, const char *glob)
{
    struct mk_arena *a = &l->arena;
    const char *below = l->directory + strlen(base);
    const char *rule = mk_arena_printf(a, "%s/%s", mk_gitignore_escape(a, below), glob);
    char *rules = gitignore_read(a, directory, name);
    const bool ends_line = rules[0] == '\0' || rules[strlen(rules) - 1] == '\n';
    const char *line = mk_arena_printf(a, "%s%s\n", ends_line ? "" : "\n", rule);
    bool written;
    int fd;

    if (mk_gitignore_covers(rules, rule, mk_arena_printf(a, "%s/%s", below, glob)))
        return true;
    fd = open(mk_arena_printf(a, "%s/%s", directory, name),
              O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
    if (fd < 0)
        return false;
    written = write(fd, line, strlen(line)) == (ssize_t)strlen(line) && mk_os_sync_data(fd) == 0;
    close(fd);
    return written;
}

/** The directory that a file of one line names after a prefix; else `otherwise`. */
static const char *gitignore_follow(struct mk_arena *a, const char *directory, const char *name,
                                    const char *prefix, const char *otherwise)
{
    struct mk_str line = mk_str_trim(mk_str_of(gitignore_read(a, directory, name)));

    return line.n > 0 && mk_str_skip(&line, prefix) ? mk_files_join(a, directory, line) : otherwise;
}

/* In a submodule or a linked working tree, .git is a file that names the repository. Like git, we
 * distrust another user's .git, which could point anywhere. */
static bool gitignore_exclude(struct location *l, const char *glob)
{
    struct mk_arena *a = &l->arena;
    const char *git = mk_arena_printf(a, "%s/.git", l->top), *info;
    struct stat st;

    if (lstat(git, &st) != 0 || st.st_uid != geteuid())
        return false;
    git = gitignore_follow(a, l->top, ".git", "gitdir: ", git);
    info = mk_arena_printf(a, "%s/info", gitignore_follow(a, git, "commondir", "", git));
    mkdir(info, 0755); /* a failure shows below */
    return gitignore_append(l, info, "exclude", l->top, glob);
}

static bool gitignore_create(const char *directory, unsigned mode, struct mk_str rules)
{
    struct mk_arena a = {0};
    const int rv = mk_files_store(mk_arena_printf(&a, "%s/.gitignore", directory), MK_FILES_NEW,
                                  mode, mk_str_bytes(rules), NULL);

    mk_arena_done(&a);
    return rv == 0;
}

bool mk_gitignore_new_directory(const char *directory)
{
    struct location l = {0};

    gitignore_locate(&l, directory);
    mk_arena_done(&l.arena);
    return l.ignored || gitignore_create(directory, 0600, MK_STR(EVERYTHING));
}

bool mk_gitignore_new_list(const char *directory)
{
    return gitignore_create(directory, 0644, MK_STR(MARK "/.gitignore\n"));
}

bool mk_gitignore_matching(const char *directory, const char *glob)
{
    struct location l = {0};
    bool done = !gitignore_locate(&l, directory);

    if (!done && l.list != NULL)
        done = gitignore_append(&l, l.list, ".gitignore", l.list, glob);
    if (!done)
        done = l.top == NULL || gitignore_exclude(&l, glob);
    /* Sandboxes of coding agents often make .git read-only. */
    if (!done && mk_gitignore_new_list(l.directory))
        done = gitignore_append(&l, l.directory, ".gitignore", l.directory, glob);
    mk_arena_done(&l.arena);
    return done;
}

bool mk_gitignore_path(const char *path)
{
    char *directory = mk_strdup(path), *copy = mk_strdup(path);
    const char *name = basename(copy);
    struct mk_arena a = {0};
    /* gitignore_create() comes back here, and its files cover themselves. */
    const bool done = strcmp(name, ".gitignore") == 0 ||
                      mk_gitignore_matching(dirname(directory), mk_gitignore_escape(&a, name));

    mk_arena_done(&a);
    mk_free(directory);
    mk_free(copy);
    return done;
}

static void gitignore_scan(const char *directory, bool descend)
{
    DIR *entries = opendir(directory);

    if (entries == NULL)
        return;
    for (const struct dirent *e; (e = readdir(entries)) != NULL;) {
        struct mk_arena a = {0};
        const char *path = mk_arena_printf(&a, "%s/%s", directory, e->d_name);
        struct stat st;

        if (e->d_name[0] != '.' && lstat(path, &st) == 0) {
            if (S_ISDIR(st.st_mode) && descend)
                gitignore_scan(path, false);
            else if (S_ISREG(st.st_mode) && mk_files_is_private(st.st_mode, st.st_uid) &&
                     (fnmatch(SETTINGS, e->d_name, 0) == 0 || mk_uv_is_own_secret(path)))
                mk_gitignore_path(path);
        }
        mk_arena_done(&a);
    }
    closedir(entries);
}

void mk_gitignore_existing(const char *directory)
{
    struct location l = {0};

    if (gitignore_locate(&l, directory))
        gitignore_scan(directory, true);
    mk_arena_done(&l.arena);
}
