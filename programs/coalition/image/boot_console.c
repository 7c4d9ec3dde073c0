/* boot_console.c - follows a guest's serial line (boot.h).
 *
 * What the firmware and the kernel print before process 1 is shown only if the guest does not get
 * that far. */
#include "boot.h"
#include "guest/console.h"
#include "supervise.h"

#include <internal/os.h>

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONSOLE_SIGNALLED 128

struct console {
    struct guest_console guest;
    struct mk_buf shown;
    int signal;           /* by which we were asked to stop, or 0 */
    uint64_t deadline_ms; /* 0: none */
};

static void console_show(struct console *c)
{
    if (c->shown.n > 0)
        fwrite(c->shown.p, 1, c->shown.n, stdout);
    mk_buf_clear(&c->shown);
    flush_output();
}

/* False at the end of the line. */
static bool console_read(struct console *c, int fd)
{
    const bool had_started = c->guest.started;
    uint8_t part[BUFSIZ];
    ssize_t n = read(fd, part, sizeof part);

    guest_console_feed(&c->guest, &c->shown, MK_BYTES(part, n > 0 ? (size_t)n : 0));
    if (c->guest.started && !had_started)
        c->deadline_ms = 0;
    console_show(c);
    return n > 0;
}

static int console_signals[2]; /* a pipe, open until the program ends */

static void console_signalled(int signo)
{
    const int error = errno;

    (void)!write(console_signals[1], &(uint8_t){(uint8_t)signo}, 1);
    errno = error;
}

/* A descriptor that gets one byte for each signal to stop, or -1. */
static int console_catch_signals(void)
{
    const struct sigaction stop = {.sa_handler = console_signalled, .sa_flags = SA_RESTART};
    struct sigaction hangup;

    if (mk_os_pipe(console_signals) != 0)
        return -1;
    sigaction(SIGINT, &stop, NULL);
    sigaction(SIGTERM, &stop, NULL);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* as by nohup */
        sigaction(SIGHUP, &stop, NULL);
    return console_signals[0];
}

/* False if there is nothing to wait for: no command runs yet, or this is the second signal. */
static bool console_ask_to_stop(struct console *c, int signals, int line, uint32_t stop_ms)
{
    uint8_t signo = 0;
    bool again = c->signal != 0;

    if (read(signals, &signo, 1) < 0)
        return true;
    c->signal = signo;
    c->deadline_ms = monotonic_ms() + stop_ms;
    return c->guest.started && !again && send(line, "\n", 1, MSG_NOSIGNAL) == 1;
}

static int console_conclude(struct console *c, bool late)
{
    guest_console_finish(&c->guest, &c->shown);
    console_show(c);
    if (c->guest.ended)
        return c->guest.status;
    if (c->signal != 0) {
        if (late)
            complain(STATUS_TIMEOUT, "the guest did not stop within --grace, and was killed");
        return CONSOLE_SIGNALLED + c->signal;
    }
    if (c->guest.started)
        complain(STATUS_CHECK, "the guest ended without a status: its kernel or QEMU failed");
    else if (c->guest.early.n > 0)
        fprintf(stderr, "%s\n", mk_buf_text(&c->guest.early));
    if (!c->guest.started)
        complain(STATUS_CHECK, late ? "the guest did not start within --timeout"
                                    : "the guest did not start; see the messages above");
    return GUEST_FAILED;
}

int boot_console_follow(bool *ret_started, int line, uint32_t start_ms, uint32_t stop_ms)
{
    struct console c = {.deadline_ms = monotonic_ms() + start_ms};
    struct pollfd events[] = {{line, POLLIN}, {console_catch_signals(), POLLIN}};
    bool open = true, late = false;
    int status;

    while (open && !late) {
        int wait_ms = c.deadline_ms == 0 ? -1 : (int)mk_sub_sat(c.deadline_ms, monotonic_ms());

        if (poll(events, MK_COUNT(events), wait_ms) > 0)
            open = events[1].revents != 0 ? console_ask_to_stop(&c, events[1].fd, line, stop_ms)
                                          : console_read(&c, line);
        late = open && c.deadline_ms != 0 && monotonic_ms() >= c.deadline_ms;
    }
    status = console_conclude(&c, late);
    *ret_started = c.guest.started;
    guest_console_done(&c.guest);
    mk_buf_done(&c.shown);
    return status;
}
