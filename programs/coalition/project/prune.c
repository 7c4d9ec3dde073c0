/* prune.c - deletes the copies of programs that a node no longer needs (project.h).
 *
 * A log is replayed with the newest program, so only a return to an earlier one needs its copy. It
 * runs when a node starts, since no process runs an older copy of that node then. */
#include "host/program/program.h"
#include "operate/backup.h"
#include "project.h"
#include "self.h"

#include <internal/cleanup.h>
#include <internal/libc.h>
#include <internal/vec.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define PRUNE_PROPOSAL_S ((PROGRAM_DAYS + 1) * 86400LL) /* for which a proposal can be open */

static const char *const prune_extensions[] = {"", PROJECT_ORIGINALS, ".consent", ".failed"};

struct prune_copy {
    const char *folder;
    time_t used; /* when it was last written, agreed to or replaced */
};

/* Several node files may share a directory. False: one that may name a copy cannot be read. */
static bool prune_read_names(struct mk_buf *out, const char *config, struct mk_arena *a)
{
    const char *last_switch = mk_files_beside(a, config, MK_STR(PROGRAM_SWITCH));
    struct dirent **names = NULL;
    const int n =
        scandir(mk_files_beside(a, config, MK_STR(".")), &names, backup_is_listed, alphasort);
    bool is_whole = n >= 0 && read_file(config, out, NULL) == 0 &&
                    (!path_exists(last_switch) || read_file(last_switch, out, NULL) == 0);

    for (int i = 0; i < n; i++) {
        const char *dot = strrchr(names[i]->d_name, '.');

        if (dot != NULL && strcmp(dot, ".toml") == 0)
            is_whole &=
                read_file(mk_files_beside(a, config, mk_str_of(names[i]->d_name)), out, NULL) == 0;
        free(names[i]);
    }
    free(names);
    for (const char *const *word = self_command(); *word != NULL; word++)
        mk_buf_put_str(out, *word);
    return is_whole;
}

static bool prune_is_named(const struct mk_buf *names, struct mk_str digest)
{
    for (size_t at = 0; at + digest.n <= names->n; at++) {
        if (memcmp(names->p + at, digest.p, digest.n) == 0)
            return true;
    }
    return false;
}

static int prune_newest_first(const void *x, const void *y)
{
    const time_t a = ((const struct prune_copy *)x)->used, b = ((const struct prune_copy *)y)->used;

    return (a < b) - (a > b);
}

static struct prune_copy prune_examine(const char *folder, struct mk_arena *a)
{
    struct prune_copy copy = {folder};

    for (size_t i = 0; i < MK_COUNT(prune_extensions); i++) {
        struct stat st;

        if (lstat(mk_arena_printf(a, "%s%s", folder, prune_extensions[i]), &st) == 0 &&
            st.st_mtime > copy.used)
            copy.used = st.st_mtime;
    }
    return copy;
}

static void prune_delete(const char *folder, struct mk_arena *a)
{
    for (size_t i = 0; i < MK_COUNT(prune_extensions); i++)
        backup_discard(mk_arena_printf(a, "%s%s", folder, prune_extensions[i]));
}

void project_prune(const char *config)
{
    MK_AUTO_ARENA(a);
    MK_AUTO_BUF(names);
    MK_AUTO_VEC(struct prune_copy, by_hand);
    const char *programs = mk_files_beside(&a, config, MK_STR(PROGRAM_FOLDER));
    struct dirent **entries = NULL;
    size_t n_named = 0, n_kept;
    int n;

    if (!path_exists(programs) || !prune_read_names(&names, config, &a))
        return;
    n = scandir(programs, &entries, backup_is_listed, alphasort);
    for (int i = 0; i < n; i++) {
        const struct mk_str name = mk_arena_str(&a, mk_str_of(entries[i]->d_name));
        const struct prune_copy copy = prune_examine(mk_files_join(&a, programs, name), &a);

        free(entries[i]);
        if (name.n != MK_ID_HEX - 1 || strspn(name.p, "0123456789abcdef") != name.n)
            continue;
        if (prune_is_named(&names, name))
            n_named++;
        else if (path_exists(mk_arena_printf(&a, "%s" PROJECT_ORIGINALS, copy.folder)))
            MK_VEC_PUSH(&by_hand, copy);
        else if (time(NULL) > copy.used + PRUNE_PROPOSAL_S)
            prune_delete(copy.folder, &a);
    }
    free(entries);
    /* The program before this one may have had as many scripts. */
    mk_sort(by_hand.v, by_hand.n, sizeof *by_hand.v, prune_newest_first);
    n_kept = mk_max(n_named, 1);
    for (size_t i = n_kept; i < by_hand.n; i++) {
        if (by_hand.v[i].used < by_hand.v[n_kept - 1].used)
            prune_delete(by_hand.v[i].folder, &a);
    }
}
