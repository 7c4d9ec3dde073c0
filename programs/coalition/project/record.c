/* record.c - the file by which commands find a project's program (project.h).
 *
 * It has two lines: the program, and a keyed hash of that and of the folder's absolute path. The
 * key is the user's and is kept elsewhere, so a record that arrives in a repository, an archive or
 * a backup has no effect. */
#include "project.h"

#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** NULL: there is no HOME. */
static const char *record_key_path(struct mk_arena *a)
{
    const char *home = getenv("HOME");

    if (home == NULL || home[0] != '/')
        return NULL;
    return mk_arena_printf(a, "%s/.local/state/coalition/projects.key", home);
}

static int record_ensure_key(const char *path, struct mk_fault *reterr)
{
    struct mk_env *loop = NULL;
    struct mk_key key = {0};
    struct mk_buf text = {0};
    int rv;

    if (path == NULL)
        return mk_fault(reterr, MK_EINVALID, "HOME is not set");
    if (path_exists(path))
        return 0;
    rv = mk_loop_open(&loop, NULL, reterr);
    if (rv == 0) {
        draw_key(&key);
        mk_key_format(&key, &text);
        rv =
            mk_files_write(loop, path, MK_FILES_SECRET | MK_FILES_NEW, mk_buf_bytes(&text), reterr);
    }
    mk_buf_wipe(&text);
    mk_key_done(&key);
    mk_loop_free(loop);
    return rv == MK_EEXISTS ? 0 : rv;
}

/** The text of a valid record; NULL if the key cannot be read. */
static const char *record_text(struct mk_arena *a, const char *folder, const char *program,
                               struct mk_fault *reterr)
{
    const char *path = record_key_path(a);
    struct mk_key key;
    const struct mk_bytes parts[] = {MK_BYTES(key.secret, sizeof key.secret),
                                     MK_BYTES(folder, strlen(folder) + 1),
                                     MK_BYTES(program, strlen(program))};
    struct mk_id mac;

    if (path == NULL || load_key(&key, path, reterr) != 0)
        return NULL;
    mac = mk_hash_many(parts, MK_COUNT(parts));
    mk_key_done(&key);
    return mk_arena_printf(a, "%s\n%s\n", program, MK_HEX(&mac));
}

int project_record(const char *folder, const char *program, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    char absolute[PATH_MAX];
    const char *text = NULL;
    int rv = MK_EIO;

    if (realpath(folder, absolute) == NULL)
        return mk_fault(reterr, MK_EIO, "%s: %s", folder, strerror(errno));
    if (record_ensure_key(record_key_path(&a), reterr) == 0)
        text = record_text(&a, absolute, program, reterr);
    if (text != NULL)
        rv = mk_files_store(mk_files_join(&a, folder, MK_STR(PROJECT_RECORD)), 0, 0600,
                            MK_BYTES(text, strlen(text)), reterr);
    mk_arena_done(&a);
    return rv;
}

static const char *record_read(struct mk_arena *a, const char *folder)
{
    const char *path = mk_files_join(a, folder, MK_STR(PROJECT_RECORD)), *valid;
    struct mk_str rest, program;
    struct mk_bytes text;
    struct stat st;

    if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode) || load_kept(a, path, &text, NULL) != 0)
        return NULL;
    rest = mk_bytes_str(text);
    program = mk_arena_str(a, mk_str_cut(&rest, '\n'));
    valid = record_text(a, folder, program.p, NULL);
    if (valid == NULL || strlen(valid) != text.n || !mk_secret_eq(valid, text.p, text.n))
        return NULL;
    return mk_files_join(a, folder, program);
}

const char *project_find(struct mk_arena *a, const char *path)
{
    const char *program = NULL;
    char folder[PATH_MAX];

    if (realpath(path, folder) == NULL)
        return NULL;
    while (program == NULL && folder[0] == '/') {
        program = record_read(a, folder);
        *strrchr(folder, '/') = '\0';
    }
    return program;
}

bool project_is_own(const char *folder)
{
    struct mk_arena a = {0};
    char absolute[PATH_MAX];
    const bool is = realpath(folder, absolute) != NULL && record_read(&a, absolute) != NULL;

    mk_arena_done(&a);
    return is;
}

/** The text of a valid record for a node; NULL if there can be none. */
static const char *record_node_text(struct mk_arena *a, const char *folder,
                                    const char *const *command)
{
    struct mk_buf line = {0};
    char absolute[PATH_MAX];

    if (realpath(folder, absolute) == NULL)
        return NULL;
    /* The line break keeps it from passing as a project's record. */
    mk_buf_put_str(&line, "node\n");
    for (size_t i = 0; command[i] != NULL; i++)
        mk_buf_printf(&line, "%zu:%s ", strlen(command[i]), command[i]);
    return record_text(a, absolute, mk_arena_keep(a, &line).p, NULL);
}

bool project_is_node_recorded(const char *folder, const char *const *command)
{
    struct mk_arena a = {0};
    const char *path = mk_files_join(&a, folder, MK_STR(PROJECT_NODE_RECORD));
    const char *valid = record_node_text(&a, folder, command);
    struct mk_bytes text;
    struct stat st;
    const bool is = valid != NULL && lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
                    load_kept(&a, path, &text, NULL) == 0 && strlen(valid) == text.n &&
                    mk_secret_eq(valid, text.p, text.n);

    mk_arena_done(&a);
    return is;
}

void project_record_node(const char *folder, const char *const *command)
{
    struct mk_arena a = {0};
    const char *text = NULL;

    if (!project_is_node_recorded(folder, command) &&
        record_ensure_key(record_key_path(&a), NULL) == 0)
        text = record_node_text(&a, folder, command);
    /* The node runs without this record too. */
    if (text != NULL)
        (void)mk_files_store(mk_files_join(&a, folder, MK_STR(PROJECT_NODE_RECORD)), 0, 0600,
                             MK_BYTES(text, strlen(text)), NULL);
    mk_arena_done(&a);
}
