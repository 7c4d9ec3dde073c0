/* node_log.c - see node_log.h.
 *
 * A stalled log collector or terminal must not stop a committee member. Lines that do not fit wait
 * in a bounded backlog. Beyond that they are dropped, and a later line gives their number. */
#include "node_log.h"
#include "host_names.h"
#include "program.h"
#include "supervise.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOG_BACKLOG_MAX (1u << 20)
#define LOG_DRAIN_MS 1000u

static struct {
    int fd;
    bool json;
    struct mk_buf backlog; /* ends with a newline */
    unsigned long dropped;
} out = {STDERR_FILENO};

static void log_put_json(const struct mk_log_line *line, const struct timespec *now)
{
    mk_buf_printf(&out.backlog,
                  "{\"unix_ms\":%lld,\"level\":\"%s\",\"event\":\"%s\",\"component\":",
                  (long long)now->tv_sec * 1000 + now->tv_nsec / 1000000,
                  line->warning ? "warning" : "info", line->event);
    mk_print_json_str(&out.backlog, line->component);
    mk_buf_put_str(&out.backlog, ",\"text\":");
    mk_print_json_str(&out.backlog, mk_str_of(line->text));
    mk_buf_put_str(&out.backlog, "}\n");
}

static void log_put(const struct mk_log_line *line)
{
    struct timespec now;
    struct tm utc;
    char when[32];

    clock_gettime(CLOCK_REALTIME, &now);
    if (out.json) {
        log_put_json(line, &now);
        return;
    }
    strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%S", gmtime_r(&now.tv_sec, &utc));
    mk_buf_printf(&out.backlog, "%s.%03ldZ ", when, now.tv_nsec / 1000000);
    if (line->component.n > 0)
        mk_buf_printf(&out.backlog, "%.*s: ", (int)line->component.n, line->component.p);
    mk_buf_printf(&out.backlog, "%s\n", line->text);
}

static bool log_is_writable(int timeout_ms)
{
    return poll(&(struct pollfd){out.fd, POLLOUT}, 1, timeout_ms) > 0;
}

/* One line per write, so that the output of child processes cannot split it. */
static void log_write(void)
{
    size_t done = 0;

    while (done < out.backlog.n && log_is_writable(0)) {
        const uint8_t *p = out.backlog.p + done, *end = memchr(p, '\n', out.backlog.n - done);
        size_t length = (size_t)(end - p) + 1;
        ssize_t n = write(out.fd, p, length < PIPE_BUF ? length : PIPE_BUF);

        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            break;
        done += n > 0 ? (size_t)n : length; /* after an error the line is lost */
    }
    if (done > 0)
        mk_buf_drop_front(&out.backlog, done);
}

bool node_log_flush(void)
{
    char text[96];

    log_write();
    if (out.dropped > 0 && out.backlog.n < LOG_BACKLOG_MAX) {
        snprintf(text, sizeof text, "%lu lines were dropped: standard error was not being read",
                 out.dropped);
        log_put(&(struct mk_log_line){.event = "dropped", .warning = true, .text = text});
        out.dropped = 0;
    }
    return out.backlog.n == 0;
}

void node_log_line(void *arg, const struct mk_log_line *line)
{
    struct mk_log_line named = *line;
    struct mk_buf text = {0};

    (void)arg;
    host_names_put(&text, line->text);
    named.text = mk_buf_text(&text);
    if (out.backlog.n < LOG_BACKLOG_MAX)
        log_put(&named);
    else
        out.dropped++;
    mk_buf_done(&text);
    node_log_flush();
}

static void log_complaint(const char *event, const char *text, enum mk_cause cause)
{
    (void)cause;
    if (out.json)
        log_put(&(struct mk_log_line){.event = event, .warning = true, .text = text});
    else
        mk_buf_printf(&out.backlog, "%s\n", text);
    node_log_flush();
}

static void log_drain(void)
{
    uint64_t deadline = monotonic_ms() + LOG_DRAIN_MS;

    while (!node_log_flush() && monotonic_ms() < deadline)
        log_is_writable(LOG_DRAIN_MS);
    mk_buf_done(&out.backlog);
}

/* O_NONBLOCK on the inherited descriptor would affect all who share it, so a pipe or terminal is
 * opened again. Where that is impossible, as for a socket, polling before each write has to do. */
void node_log_open(bool json)
{
    struct stat st;
    int own = -1;

    if (fstat(STDERR_FILENO, &st) == 0 && (S_ISFIFO(st.st_mode) || isatty(STDERR_FILENO)))
        own = mk_os_reopen(STDERR_FILENO, O_WRONLY | O_NONBLOCK);
    if (own >= 0)
        out.fd = own;
    out.json = json;
    complain_through(log_complaint);
    atexit(log_drain);
}
