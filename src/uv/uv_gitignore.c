/* uv_gitignore.c - see mosaik/gitignore.h. The rules are those of gitignore(5) and
 * gitrepository-layout(5).
 *
 * A .gitignore is ours if it begins with MARK. Any other gets rules only where nothing else would
 * protect a new secret, and those follow HEADING. Rules are only appended, each by one write, so
 * concurrent commands lose none. */
#include <internal/cleanup.h>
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
#define HEADING "# Secrets that coalition wrote here:\n"
#define EVERYTHING MARK "*\n"
#define SETTINGS "*.settings.toml" /* private if its URLs may contain tokens */
#define READ_MAX (16u << 20)

/** Where a directory lies. Paths are absolute, and the root directory is "". */
struct location {
    const char *directory;
    const char *top;   /* of its working tree; NULL: it is in none */
    const char *list;  /* the nearest directory with a .gitignore of ours, or NULL */
    bool ignored;      /* that file ignores everything */
    bool listed;       /* a rule of ours in a parent names this directory, or one that holds it */
    const char *rules; /* of all .gitignore files on the way */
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

/** The part of a .gitignore that we wrote; NULL: none. */
static char *gitignore_own_part(char *rules)
{
    return mk_str_starts(mk_str_of(rules), MARK) ? rules : strstr(rules, HEADING);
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
    l->rules = "";
    do {
        char *text = gitignore_read(&l->arena, at, ".gitignore");
        const struct mk_str rules = mk_str_of(text);
        const char *below = l->directory + strlen(at);

        l->rules = mk_arena_printf(&l->arena, "%s\n%s", l->rules, text);
        if (l->list == NULL && mk_str_starts(rules, MARK)) {
            l->list = mk_arena_printf(&l->arena, "%s", at);
            l->ignored = mk_str_starts(rules, EVERYTHING);
        }
        if (access(mk_arena_printf(&l->arena, "%s/.git", at), F_OK) == 0)
            l->top = mk_arena_printf(&l->arena, "%s", at);
        l->listed |= *below != '\0' && mk_gitignore_covers(gitignore_own_part(text), below, below);
        slash = strrchr(at, '/');
        if (slash != NULL)
            *slash = '\0';
    } while (slash != NULL && l->top == NULL && !l->ignored);
    return !l->ignored;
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

/** Adds a rule to the file `name` of `directory`, whose rules are relative to base. With a
 * heading, which may be empty, only the rules after that count. */
static bool gitignore_append(struct location *l, const char *directory, const char *name,
                             const char *base, const char *heading, const char *glob)
{
    struct mk_arena *a = &l->arena;
    const char *below = l->directory + strlen(base);
    const char *rule = mk_arena_printf(a, "%s/%s", mk_gitignore_escape(a, below), glob);
    char *rules = gitignore_read(a, directory, name);
    const bool ends_line = rules[0] == '\0' || rules[strlen(rules) - 1] == '\n';
    char *own = strstr(rules, heading);
    const char *line =
        mk_arena_printf(a, "%s%s%s\n", ends_line ? "" : "\n", own != NULL ? "" : heading, rule);
    bool written;
    int fd;

    if (mk_gitignore_covers(own, rule, mk_arena_printf(a, "%s/%s", below, glob)))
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
    return gitignore_append(l, info, "exclude", l->top, "", glob);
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

/* The rule that works in any repository: a deeper file and a later line take precedence. */
static bool gitignore_beside(struct location *l, const char *glob)
{
    const bool is_ours = l->list != NULL && strcmp(l->list, l->directory) == 0;

    return gitignore_append(l, l->directory, ".gitignore", l->directory, is_ours ? "" : HEADING,
                            glob);
}

/* The same in a new file, which git ignores too. False also if there is one already. */
static bool gitignore_in_new_list(struct location *l, const char *glob)
{
    return mk_gitignore_new_list(l->directory) &&
           gitignore_append(l, l->directory, ".gitignore", l->directory, "", glob);
}

/* A rule with `!` overrides info/exclude. Its directories are not compared, which errs safely. */
static bool gitignore_may_be_overridden(struct location *l, const char *glob)
{
    for (struct mk_str rest = mk_str_of(l->rules); rest.n > 0;) {
        struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (mk_str_skip(&line, "!") &&
            fnmatch(basename(mk_arena_printf(&l->arena, "%.*s", (int)line.n, line.p)), glob, 0) ==
                0)
            return true;
    }
    return false;
}

/* Leaves `git status` as it is. */
static bool gitignore_unseen(struct location *l, const char *glob)
{
    if (l->list != NULL && gitignore_append(l, l->list, ".gitignore", l->list, "", glob))
        return true;
    /* Sandboxes of coding agents often make .git read-only. */
    return l->top != NULL && (gitignore_exclude(l, glob) || gitignore_in_new_list(l, glob));
}

/* Any directory may become the top of a working tree later, and git then reads no rule above it. */
static bool gitignore_protect(struct location *l, const char *glob)
{
    if (l->top == NULL) {
        if (!l->listed)
            (void)gitignore_beside(l, glob); /* it may be a directory that users share, like /tmp */
        return true;
    }
    if (!gitignore_unseen(l, glob) || gitignore_may_be_overridden(l, glob))
        return gitignore_in_new_list(l, glob) || gitignore_beside(l, glob);
    if (!l->listed && strcmp(l->top, l->directory) != 0)
        (void)gitignore_in_new_list(l, glob); /* the present repository has its rule */
    return true;
}

static bool gitignore_with(bool (*add)(struct location *, const char *), const char *directory,
                           const char *glob)
{
    struct location l = {0};
    const bool done = !gitignore_locate(&l, directory) || add(&l, glob);

    mk_arena_done(&l.arena);
    return done;
}

static bool gitignore_path_with(bool (*add)(struct location *, const char *), const char *path)
{
    MK_AUTO_ARENA(a);
    const char *name = basename(mk_arena_printf(&a, "%s", path));

    /* gitignore_create() comes back here, and its files cover themselves. */
    return strcmp(name, ".gitignore") == 0 ||
           gitignore_with(add, dirname(mk_arena_printf(&a, "%s", path)),
                          mk_gitignore_escape(&a, name));
}

bool mk_gitignore_matching(const char *directory, const char *glob)
{
    return gitignore_with(gitignore_protect, directory, glob);
}

bool mk_gitignore_path(const char *path)
{
    return gitignore_path_with(gitignore_protect, path);
}

void mk_gitignore_found(const char *path)
{
    gitignore_path_with(gitignore_unseen, path);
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
                mk_gitignore_found(path);
        }
        mk_arena_done(&a);
    }
    closedir(entries);
}

void mk_gitignore_existing(const char *directory)
{
    struct location l = {0};

    if (gitignore_locate(&l, directory) && (l.top != NULL || l.list != NULL))
        gitignore_scan(directory, true);
    mk_arena_done(&l.arena);
}
