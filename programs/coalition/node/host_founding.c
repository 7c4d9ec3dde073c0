/* host_founding.c - decides when a host may found committees (host.h).
 *
 * A committee that is founded twice has two histories, and an empty disk does not show whether
 * there was a first. A key that has never run does. So `host init` marks a key that it creates, and
 * the first start uses the mark up. The mark names the key's file by its inode and change time,
 * which no copy or archive preserves: a restored directory has no valid mark, even if it was saved
 * before the first start. */
#include "host.h"
#include "supervisor/supervisor.h"

#include <internal/cleanup.h>
#include <mosaik/loop.h>
#include <mosaik/stored.h>
#include <mosaik/text.h>

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FOUNDING_NEW_KEY "never-started"

int host_allow_founding(const char *dir)
{
    struct mk_arena arena = {0};
    const char *state = host_path(&arena, dir, HOST_STATE);
    int status = host_make_folder(state);

    if (status == 0)
        status = save_file(host_found_mark(&arena, state), MK_BYTES("", 0), 0600);
    mk_arena_done(&arena);
    return status;
}

bool host_has_yet_to_found(const char *dir)
{
    MK_AUTO_ARENA(arena);
    const char *state = host_path(&arena, dir, HOST_STATE);
    struct mk_stored_logs logs;
    struct mk_env *loop;
    bool is_blank;

    if (!path_exists(host_found_mark(&arena, state)) || supervisor_data_in_use(state))
        return false;
    if (!path_exists(host_path(&arena, state, "log")))
        return true;
    if (mk_loop_open(&loop, state, NULL) != 0)
        return false;
    is_blank = mk_stored_logs_check(loop, &logs, &arena, NULL) == 0 && logs.n == 0;
    mk_loop_free(loop);
    return is_blank;
}

int host_keep_old_config(const char *config, struct mk_bytes text)
{
    MK_AUTO_ARENA(arena);
    const char *path = mk_arena_printf(&arena, "%s.old", config);

    MK_TRY(save_file(path, text, 0600));
    return complain(STATUS_DONE,
                    "warning: nothing was founded yet, so the node is set up anew; its earlier "
                    "settings are in %s",
                    path);
}

/** Empty if the key is missing. */
static struct mk_bytes founding_stamp(struct mk_arena *arena, const char *dir)
{
    struct stat key;

    if (stat(host_path(arena, dir, HOST_KEY), &key) != 0)
        return MK_BYTES("", 0);
    return mk_str_bytes(mk_str_of(mk_arena_printf(
        arena, "%llu %lld\n", (unsigned long long)key.st_ino, (long long)key.st_ctime)));
}

int host_mark_new_key(const char *dir)
{
    struct mk_arena arena = {0};
    const int status =
        save_file(host_path(&arena, dir, FOUNDING_NEW_KEY), founding_stamp(&arena, dir), 0600);

    mk_arena_done(&arena);
    return status;
}

bool host_key_is_new(const char *dir)
{
    struct mk_arena arena = {0};
    struct mk_bytes mark;
    const bool is_new =
        load_kept(&arena, host_path(&arena, dir, FOUNDING_NEW_KEY), &mark, NULL) == 0 &&
        mark.n > 0 && mk_bytes_eq(mark, founding_stamp(&arena, dir));

    mk_arena_done(&arena);
    return is_new;
}

int host_unmark_key(const char *dir)
{
    struct mk_arena arena = {0};
    const char *path = host_path(&arena, dir, FOUNDING_NEW_KEY);
    int status = 0;

    if (path_exists(path) && (unlink(path) != 0 || durable_sync_parent(path) != 0))
        status = complain(STATUS_CHECK, "cannot delete %s: %s", path, strerror(errno));
    mk_arena_done(&arena);
    return status;
}
