/* boot_console.c - follows a guest's serial line (boot.h).
 *
 * What the firmware and the kernel print before process 1 is held back, and shown only if the guest
 * does not get that far. The exit status is what the guest says: nothing vouches for it. */
#include "boot.h"
#include "supervise.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONSOLE_LINE_MAX 65536u
#define CONSOLE_EARLY_MAX 4096u
#define CONSOLE_SIGNALLED 128
#define CONSOLE_NO_STATUS (-1)

struct console {
    struct mk_buf line, early;
    bool started;
    int status;
    int signal;           /* by which we were asked to stop, or 0 */
    uint64_t deadline_ms; /* 0: none */
};

static void console_take_line(struct console *c)
{
    const char *text = mk_buf_text(&c->line);
    const char *ended = memmem(text, c->line.n, GUEST_ENDED, strlen(GUEST_ENDED));
    uint64_t status = 0;

    if (!c->started && mk_str_starts(mk_buf_str(&c->line), GUEST_STARTED)) {
        c->started = true;
        c->deadline_ms = 0;
    }
    if (ended != NULL &&
        mk_str_u64(&status, mk_str_trim(mk_str_of(ended + strlen(GUEST_ENDED))), UINT8_MAX) == 0)
        c->status = (int)status;
    if (!c->started) {
        mk_buf_put(&c->early, c->line.p, c->line.n);
        mk_buf_drop_front(&c->early, mk_sub_sat(c->early.n, CONSOLE_EARLY_MAX));
    } else if (c->status == CONSOLE_NO_STATUS || strstr(text, "reboot: Power down") == NULL) {
        fwrite(c->line.p, 1, c->line.n, stdout);
    }
    mk_buf_clear(&c->line);
}

/* False at the end of the line. */
static bool console_read(struct console *c, int fd)
{
    uint8_t part[BUFSIZ];
    ssize_t n = read(fd, part, sizeof part);

    for (ssize_t i = 0; i < n; i++) {
        if (part[i] != '\r')
            mk_buf_put_u8(&c->line, part[i]);
        if (part[i] == '\n' || c->line.n == CONSOLE_LINE_MAX)
            console_take_line(c);
    }
    flush_output();
    return n > 0;
}

/* False if there is nothing to wait for: no command runs yet, or this is the second signal. */
static bool console_ask_to_stop(struct console *c, int signals, int line, uint32_t stop_ms)
{
    struct signalfd_siginfo info = {0};
    bool again = c->signal != 0;

    if (read(signals, &info, sizeof info) < 0)
        return true;
    c->signal = (int)info.ssi_signo;
    c->deadline_ms = monotonic_ms() + stop_ms;
    return c->started && !again && send(line, "\n", 1, MSG_NOSIGNAL) == 1;
}

static int console_conclude(struct console *c, bool late)
{
    if (c->line.n > 0)
        console_take_line(c);
    if (c->status != CONSOLE_NO_STATUS)
        return c->status;
    if (c->signal != 0) {
        if (late)
            complain(STATUS_TIMEOUT, "the guest did not stop within --grace, and was killed");
        return CONSOLE_SIGNALLED + c->signal;
    }
    if (c->started)
        complain(STATUS_CHECK, "the guest ended without a status: its kernel or QEMU failed");
    else if (c->early.n > 0)
        fprintf(stderr, "%s\n", mk_buf_text(&c->early));
    if (!c->started)
        complain(STATUS_CHECK, late ? "the guest did not start within --timeout"
                                    : "the guest did not start; see the messages above");
    return GUEST_FAILED;
}

int boot_console_follow(bool *ret_started, int line, uint32_t start_ms, uint32_t stop_ms)
{
    struct console c = {.status = CONSOLE_NO_STATUS, .deadline_ms = monotonic_ms() + start_ms};
    struct pollfd events[] = {{line, POLLIN}, {-1, POLLIN}};
    bool open = true, late = false;
    struct sigaction hangup;
    sigset_t stops;
    int status;

    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* as by nohup */
        sigaddset(&stops, SIGHUP);
    events[1].fd = signalfd(-1, &stops, SFD_CLOEXEC);
    if (events[1].fd >= 0)
        sigprocmask(SIG_BLOCK, &stops, NULL);
    while (open && !late) {
        int wait_ms = c.deadline_ms == 0 ? -1 : (int)mk_sub_sat(c.deadline_ms, monotonic_ms());

        if (poll(events, MK_COUNT(events), wait_ms) > 0)
            open = events[1].revents != 0 ? console_ask_to_stop(&c, events[1].fd, line, stop_ms)
                                          : console_read(&c, line);
        late = open && c.deadline_ms != 0 && monotonic_ms() >= c.deadline_ms;
    }
    status = console_conclude(&c, late);
    *ret_started = c.started;
    close(events[1].fd);
    mk_buf_done(&c.line);
    mk_buf_done(&c.early);
    return status;
}
