/* test_env_input.c - reading lines from commands, files and descriptors. */
#include "env_fixture.h"

#include <fcntl.h>

struct input {
    struct mk_input in;
    struct fixture *f;
    struct mk_timer resume;
    char got[256];
    unsigned n, too_long, pause_every;
    bool ended;
    int status;
};

static void input_line(struct mk_input *mi, struct mk_str line, int status)
{
    struct input *x = mk_container_of(mi, struct input, in);
    size_t n = strlen(x->got);

    x->n++;
    x->too_long += status == MK_ELIMIT;
    if (line.n < 20)
        snprintf(x->got + n, sizeof(x->got) - n, "%.*s|", (int)line.n, line.p);
    if (x->pause_every > 0 && x->n % x->pause_every == 0) {
        mk_input_pause(mi, true);
        mk_timer_start(x->f->a, &x->resume, mk_now(x->f->a) + MK_MS);
    }
}

static void input_resume_cb(struct mk_timer *t)
{
    mk_input_pause(&mk_container_of(t, struct input, resume)->in, false);
}

static void input_ended(struct mk_input *mi, int status)
{
    struct input *x = mk_container_of(mi, struct input, in);

    x->ended = true;
    x->status = status;
}

static bool input_at_end(void *arg)
{
    return ((struct input *)arg)->ended;
}

static void input_open(struct input *x, struct fixture *f, struct mk_input_spec spec)
{
    struct mk_fault fault;

    *x = (struct input){.in = {.line = input_line, .end = input_ended},
                        .f = f,
                        .resume = {.cb = input_resume_cb},
                        .pause_every = x->pause_every};
    assert_int_equal(mk_input_open(f->a, &x->in, &spec, &fault), 0);
}

static void input_from_command(void **state)
{
    struct fixture *f = *state;
    struct input x = {.pause_every = 2};
    struct mk_input_spec spec = {.kind = MK_INPUT_COMMAND,
                                 .line_max = 16,
                                 .command = "printf 'one\\r\\ntwo\\n\\n'; "
                                            "printf '%0100d\\nlast' 0"};

    input_open(&x, f, spec);
    if (f->w != NULL) {
        char text[128];

        snprintf(text, sizeof(text), "one\r\ntwo\n\n%0100d\nlast", 0);
        assert_true(world_input(f->w, 0, spec.command, text));
        assert_true(world_input_end(f->w, 0, spec.command, 0));
        assert_false(world_input(f->w, 0, "another", text));
    }
    assert_true(fixture_run_until(f, input_at_end, &x));
    assert_int_equal(x.status, 0);
    assert_string_equal(x.got, "one|two||0000000000000000|last|");
    assert_int_equal(x.too_long, 1);
    mk_input_close(&x.in);
    mk_input_close(&x.in);
}

static bool input_n(void *arg)
{
    struct input *x = arg;

    return strstr(x->got, "end|") != NULL;
}

static void append(const char *path, const char *text, int flags)
{
    int fd = open(path, O_WRONLY | O_CREAT | flags, 0600);

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

/* A file is followed as it grows, is cut, and is replaced. */
static void real_input_file(void **state)
{
    struct fixture *f = *state;
    struct input x = {.pause_every = 1};
    char path[80], other[80];
    struct mk_fault fault;
    struct mk_input_spec spec = {.kind = MK_INPUT_FILE, .path = path};

    x.in.line = input_line;
    x.in.end = input_ended;
    snprintf(path, sizeof(path), "%s/feed", f->dir);
    snprintf(other, sizeof(other), "%s/feed.new", f->dir);
    assert_int_equal(mk_input_open(f->a, &x.in, &spec, &fault), MK_ENOTFOUND);
    append(path, "1\n2\n1end\n", 0);
    input_open(&x, f, spec);
    assert_true(fixture_run_until(f, input_n, &x));
    assert_string_equal(x.got, "1|2|1end|");
    x.got[0] = 0;
    append(path, "3\n2end\n", O_APPEND);
    assert_true(fixture_run_until(f, input_n, &x));
    assert_string_equal(x.got, "3|2end|");
    x.got[0] = 0;
    append(path, "end\n", O_TRUNC);
    assert_true(fixture_run_until(f, input_n, &x));
    assert_string_equal(x.got, "end|");
    x.got[0] = 0;
    append(other, "new\nend\n", 0);
    assert_int_equal(rename(other, path), 0);
    assert_true(fixture_run_until(f, input_n, &x));
    assert_string_equal(x.got, "new|end|");
    assert_false(x.ended);
    mk_timer_stop(&x.resume);
    mk_input_close(&x.in);
}

static void real_input_fd(void **state)
{
    struct fixture *f = *state;
    struct input x = {0};
    struct mk_input_spec spec = {.kind = MK_INPUT_FD};
    char path[80];
    int fds[2], flags;

    assert_int_equal(pipe(fds), 0);
    flags = fcntl(fds[0], F_GETFL);
    spec.fd = fds[0];
    input_open(&x, f, spec);
    assert_int_equal(write(fds[1], "a\nb", 3), 3);
    close(fds[1]);
    assert_true(fixture_run_until(f, input_at_end, &x));
    assert_string_equal(x.got, "a|b|");
    mk_input_close(&x.in);
    assert_int_equal(fcntl(fds[0], F_GETFL), flags); /* as we found it */
    close(fds[0]);

    snprintf(path, sizeof(path), "%s/text", f->dir); /* a shell's "<file" */
    append(path, "c\nd\n", 0);
    spec.fd = open(path, O_RDONLY);
    input_open(&x, f, spec);
    assert_true(fixture_run_until(f, input_at_end, &x));
    assert_string_equal(x.got, "c|d|");
    mk_input_close(&x.in);
    close(spec.fd);
}

/* A command that fails is an error; one that lasts is ended with its input. */
static void real_input_command_fails(void **state)
{
    struct fixture *f = *state;
    struct input x = {0};

    input_open(&x, f,
               (struct mk_input_spec){.kind = MK_INPUT_COMMAND, .command = "echo a; exit 3"});
    assert_true(fixture_run_until(f, input_at_end, &x));
    assert_string_equal(x.got, "a|");
    assert_int_equal(x.status, MK_EIO);
    mk_input_close(&x.in);
    input_open(&x, f,
               (struct mk_input_spec){.kind = MK_INPUT_COMMAND,
                                      .command = "trap '' TERM; echo end; sleep 1000"});
    assert_true(fixture_run_until(f, input_n, &x));
    mk_input_close(&x.in); /* it will not listen: mk_loop_free() kills it */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(input_from_command),
        REAL(real_input_file),
        REAL(real_input_fd),
        REAL(real_input_command_fails),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
