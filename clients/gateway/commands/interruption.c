/* interruption.c - see interruption.h. */
#include "gateway/commands/interruption.h"

#include <mosaik/world.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define INTERRUPTION_FILE "interrupted.txt"
#define INTERRUPTION_FILE_MAX 256u
#define INTERRUPTION_LIFE_S 3600

static const struct door_interruption *interruption_caught;

const char *door_interruption_key(const json_t *call)
{
    const json_t *arguments = json_object_get(call, "arguments");

    return web_has(arguments, "once") ? web_get_text(arguments, "once")
                                      : web_get_text(call, "word");
}

/** The file's content: the key, and a hash of the call, so that none of its text is stored. */
static struct mk_str interruption_line(struct mk_arena *a, struct mk_str key,
                                       const struct door_options *o, const json_t *call)
{
    struct mk_buf text = {0};
    struct mk_id hash;

    mk_buf_printf(&text, "%.*s\n%s\n%s\n", (int)key.n, key.p, web_get_text(call, "tool"),
                  o->worker != NULL ? o->worker : "");
    web_dump(&text, json_object_get(call, "arguments"), JSON_SORT_KEYS);
    hash = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return mk_str_of(mk_arena_printf(a, "%.*s %s\n", (int)key.n, key.p, MK_HEX(&hash)));
}

static bool interruption_resume(struct coa_tool *t, const char *path, const struct door_options *o,
                                json_t *io_call)
{
    struct mk_buf file = {0};
    struct mk_str rest, key;
    struct stat st;
    bool same;

    if (stat(path, &st) != 0 ||
        mk_wall_ms(t->loop) / 1000 > (uint64_t)st.st_mtime + INTERRUPTION_LIFE_S)
        return false;
    (void)mk_files_read(t->loop, &file, path, 0, INTERRUPTION_FILE_MAX, NULL);
    rest = mk_str_of(mk_buf_text(&file));
    key = mk_str_cut(&rest, ' ');
    same = mk_utf8_valid(key.p, key.n) &&
           mk_str_eq(mk_buf_str(&file), interruption_line(&t->arena, key, o, io_call));
    if (same)
        json_object_set_new(io_call, "word", json_stringn(key.p, key.n));
    mk_buf_done(&file);
    return same;
}

void door_interruption_prepare(struct door_interruption *ret, struct coa_tool *t,
                               const struct door_options *o, json_t *io_call)
{
    *ret = (struct door_interruption){0};
    if (isatty(STDIN_FILENO) && !web_has(json_object_get(io_call, "arguments"), "once")) {
        ret->path = mk_files_join(&t->arena, o->home, MK_STR(INTERRUPTION_FILE));
        ret->resumes = interruption_resume(t, ret->path, o, io_call);
        ret->kept = interruption_line(&t->arena, web_get_str(io_call, "word"), o, io_call);
    }
    if (ret->resumes)
        coa_tool_note(t, "this continues the call that you interrupted, so it acts only once");
    ret->said = mk_str_of(mk_arena_printf(
        &t->arena,
        "\ninterrupted, but the action may still take effect; to retry safely, add --once %s\n",
        door_interruption_key(io_call)));
}

static void interruption_write(int fd, struct mk_str text)
{
    const ssize_t written = write(fd, text.p, text.n);

    (void)written; /* the printed key works without the file */
}

static void interruption_on_signal(int signo)
{
    const struct door_interruption *i = interruption_caught;
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC;
    const int fd = i->path != NULL ? open(i->path, flags, 0600) : -1; /* tidy: ok, in a handler */

    if (fd >= 0)
        interruption_write(fd, i->kept);
    interruption_write(STDERR_FILENO, i->said);
    (void)raise(signo);
}

void door_interruption_catch(struct door_interruption *i)
{
    const struct sigaction warn = {.sa_handler = interruption_on_signal,
                                   .sa_flags = (int)SA_RESETHAND};

    i->catches = i->said.n > 0 && sigaction(SIGINT, NULL, &i->before) == 0 &&
                 i->before.sa_handler == SIG_DFL;
    if (!i->catches)
        return;
    interruption_caught = i;
    sigaction(SIGINT, &warn, NULL);
}

void door_interruption_release(struct door_interruption *i)
{
    if (i->catches)
        sigaction(SIGINT, &i->before, NULL);
    interruption_caught = NULL;
}

void door_interruption_settle(const struct door_interruption *i, const json_t *result)
{
    const json_t *error = json_object_get(result, "error");
    const bool is_open = web_is(error, "code", "unknown") || web_is(error, "code", "unreachable") ||
                         web_is(error, "code", "starting");

    if (i->resumes && (!is_open || web_has(error, "final")))
        unlink(i->path);
}
