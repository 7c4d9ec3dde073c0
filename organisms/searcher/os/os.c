/* os.c - see os.h; and searcher_run() of policy.h. */
#include "searcher/os.h"
#include "searcher/home.h"
#include "searcher/lines.h"

#include <internal/os.h>
#include <mosaik/files.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLICY_VARIABLE "COALITION_SEARCHER_POLICY"
#define GATEWAY_VARIABLE "COALITION_SEARCHER_GATEWAY"
#define PRACTICE_SCRIPT "demos/market/practice.py"
#define FOLDER_DEPTH_MAX 4u

struct searcher_overrides searcher_os_overrides(void)
{
    /* tidy: ok, searcher_os_become() sets them */
    return (struct searcher_overrides){getenv(POLICY_VARIABLE), getenv(GATEWAY_VARIABLE)};
}

int searcher_os_become(const char *const *argv, struct searcher_overrides o,
                       struct mk_fault *reterr)
{
    char program[PATH_MAX];

    if (o.policy != NULL)
        setenv(POLICY_VARIABLE, o.policy, /* overwrite= */ true);
    if (o.gateway != NULL)
        setenv(GATEWAY_VARIABLE, o.gateway, /* overwrite= */ true);
    if (mk_os_program(program) != NULL)
        execv(program, (char *const *)argv);
    return mk_fault(reterr, MK_EIO, "cannot start the node: %s", strerror(errno));
}

int searcher_os_practise(struct mk_fault *reterr)
{
    /* From the program's folder, where it is installed and in a checkout's build. */
    static const char *const places[] = {"../share/coalition", "../../.."};
    char program[PATH_MAX], script[2 * PATH_MAX];
    const bool found = mk_os_program(program) != NULL;

    for (size_t i = 0; found && i < MK_COUNT(places); i++) {
        snprintf(script, sizeof script, "%.*s/%s/" PRACTICE_SCRIPT,
                 (int)(strrchr(program, '/') - program), program, places[i]);
        if (access(script, R_OK) != 0)
            continue;
        setenv("COALITION", program, /* overwrite= */ true);
        execlp("python3", "python3", script, (char *)NULL);
        return mk_fault(reterr, MK_ENOTFOUND,
                        "cannot start python3 (%s); install Python 3.15 or later", strerror(errno));
    }
    return mk_fault(reterr, MK_ENOTFOUND,
                    "this installation lacks share/coalition/" PRACTICE_SCRIPT
                    "; the Debian package and `make install` have it");
}

void searcher_os_end(void)
{
    raise(SIGTERM);
}

static bool os_send(int fd, struct mk_buf *unsent, int flags)
{
    const ssize_t n = send(fd, unsent->p, unsent->n, flags | MSG_NOSIGNAL);

    if (n > 0)
        mk_buf_drop_front(unsent, (size_t)n);
    return n > 0 || errno == EINTR;
}

void searcher_os_send(int fd, struct mk_buf *unsent)
{
    const int flags = fcntl(fd, F_GETFL);

    fcntl(fd, F_SETFL, flags | O_NONBLOCK); /* macOS's send() ignores MSG_DONTWAIT */
    os_send(fd, unsent, MSG_DONTWAIT);
    fcntl(fd, F_SETFL, flags);
}

/* --- paths ------------------------------------------------------------------------------------ */

const char *searcher_os_absolute(struct mk_arena *a, const char *path)
{
    char found[PATH_MAX];

    if (realpath(path, found) != NULL)
        return mk_arena_str(a, mk_str_of(found)).p;
    return mk_files_join(a, getcwd(found, sizeof found), mk_str_of(path));
}

static void os_gather(struct mk_buf *paths, struct mk_arena *a, const char *path, unsigned depth)
{
    const char *ending = strrchr(path, '.');
    struct dirent **entries = NULL;
    const int n = depth < FOLDER_DEPTH_MAX ? scandir(path, &entries, NULL, mk_os_by_version) : -1;
    const bool is_json =
        ending != NULL && (strcmp(ending, ".json") == 0 || strcmp(ending, ".jsonl") == 0);

    if (n < 0 && (is_json || depth == 0))
        mk_buf_put(paths, &path, sizeof path);
    for (int i = 0; i < n; i++) {
        if (entries[i]->d_name[0] != '.')
            os_gather(paths, a, mk_files_join(a, path, mk_str_of(entries[i]->d_name)), depth + 1);
        free(entries[i]); /* tidy: ok, from scandir() */
    }
    free(entries); /* tidy: ok, from scandir() */
}

const char *const *searcher_os_json_files(struct mk_arena *a, const char *path)
{
    const char *end = NULL;
    struct mk_buf paths = {0};

    os_gather(&paths, a, path, 0);
    mk_buf_put(&paths, &end, sizeof end);
    return (const void *)mk_arena_keep_bytes(a, &paths).p;
}

/* --- a policy in the caller's process --------------------------------------------------------- */

/** Returns 0 or an errno. */
static int os_spawn_bot(pid_t *ret, const char *node_file, int socket_fd)
{
    const char *const argv[] = {"coalition", "searcher", "run", node_file,
                                "--policy",  "fd:0",     NULL};

    return mk_os_spawn(ret, argv, (int[]){socket_fd, STDOUT_FILENO, STDERR_FILENO});
}

static void os_answer(int fd, struct searcher_policy *p, struct mk_str line)
{
    struct mk_arena arena = {0};
    struct mk_buf answer = {0};
    struct searcher_view view;

    if (searcher_view_parse(&view, line, &arena, NULL) == 0)
        searcher_policy_ask(p, &answer, &view);
    mk_buf_put_u8(&answer, '\n');
    while (answer.n > 0 && os_send(fd, &answer, 0))
        continue;
    mk_buf_done(&answer);
    mk_arena_done(&arena);
}

/** The bot sends no view before the last one is answered, so a line ends where a read ends. */
static void os_serve(int fd, struct searcher_policy *p)
{
    struct mk_buf line = {0};
    char piece[BUFSIZ];
    ssize_t n;

    while ((n = read(fd, piece, sizeof piece)) > 0 || (n < 0 && errno == EINTR)) {
        if (n < 0)
            continue;
        mk_buf_put(&line, piece, (size_t)n);
        if (piece[n - 1] == '\n') {
            os_answer(fd, p, mk_buf_str(&line));
            mk_buf_clear(&line);
        }
    }
    mk_buf_done(&line);
}

int searcher_run(const char *node_file, struct searcher_policy *p, struct mk_fault *reterr)
{
    int ends[2], error, status = 0;
    pid_t bot;

    if (mk_os_socketpair(ends) != 0)
        return mk_fault(reterr, MK_EIO, "cannot make a socket: %s", strerror(errno));
    error = os_spawn_bot(&bot, node_file, ends[1]);
    close(ends[1]);
    if (error == 0)
        os_serve(ends[0], p);
    close(ends[0]);
    if (error != 0)
        return mk_fault(reterr, MK_EIO, "cannot run `coalition`: %s; is it in PATH?",
                        strerror(error));
    while (waitpid(bot, &status, 0) < 0 && errno == EINTR)
        continue;
    return status == 0 ? 0 : mk_fault(reterr, MK_EIO, "the bot of %s has failed", node_file);
}
