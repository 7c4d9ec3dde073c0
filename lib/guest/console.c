/* console.c - see console.h. */
#include "guest/console.h"
#include "guest/guest.h"

#include <mosaik/datum.h>

#include <string.h>

#define CONSOLE_ENDING_MAX sizeof(GUEST_ENDED "255\n")

/* The command may have left its last line open, so the words of process 1 can follow anything. */
static void console_find_status(struct guest_console *c, struct mk_str line)
{
    const char *at;
    uint64_t status;

    while ((at = memmem(line.p, line.n, GUEST_ENDED, strlen(GUEST_ENDED))) != NULL) {
        at += strlen(GUEST_ENDED);
        line = (struct mk_str){at, line.n - (size_t)(at - line.p)};
        if (mk_str_u64(&status, mk_str_trim(line), UINT8_MAX) == 0) {
            c->ended = true;
            c->status = (uint8_t)status;
        }
    }
}

/* Takes the first n bytes of the line. */
static void console_take(struct guest_console *c, struct mk_buf *out, size_t n)
{
    static const char farewell[] = "reboot: Power down"; /* the kernel's */
    const struct mk_str text = {mk_buf_text(&c->line), n};

    c->started |= mk_str_starts(text, GUEST_STARTED);
    console_find_status(c, text);
    if (!c->started) {
        mk_buf_put(&c->early, text.p, n);
        mk_buf_drop_front(&c->early, mk_sub_sat(c->early.n, GUEST_CONSOLE_EARLY_MAX));
    } else if (!c->ended || memmem(text.p, n, farewell, strlen(farewell)) == NULL) {
        mk_buf_put(out, text.p, n);
    }
    mk_buf_drop_front(&c->line, n);
}

void guest_console_feed(struct guest_console *c, struct mk_buf *out, struct mk_bytes bytes)
{
    for (size_t i = 0; i < bytes.n; i++) {
        if (bytes.p[i] != '\r')
            mk_buf_put_u8(&c->line, bytes.p[i]);
        if (bytes.p[i] == '\n')
            console_take(c, out, c->line.n);
        else if (c->line.n == GUEST_CONSOLE_LINE_MAX) /* its tail may be half of the ending */
            console_take(c, out, c->line.n - CONSOLE_ENDING_MAX);
    }
}

void guest_console_finish(struct guest_console *c, struct mk_buf *out)
{
    if (c->line.n > 0)
        console_take(c, out, c->line.n);
}

void guest_console_done(struct guest_console *c)
{
    mk_buf_done(&c->line);
    mk_buf_done(&c->early);
}
