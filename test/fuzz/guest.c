/* guest.c - the records of a guest's input disk, its serial line, and the report on its event log.
 */
#include "targets.h"

#include "guest/console.h"
#include "guest/guest.h"
#include "guest/report.h"

#include <stdio.h>
#include <string.h>

/* An accepted path stays in its folder. */
bool fuzz_guest_record(const uint8_t *p, size_t n)
{
    struct guest_record record;
    char path[GUEST_HEADER];

    if (n != GUEST_HEADER || guest_record_parse(&record, p, NULL) != 0)
        return false;
    snprintf(path, sizeof path, "/%s/", record.path);
    if (record.kind == GUEST_RECORD_FILE)
        FUZZ_CHECK(strstr(path, "//") == NULL && strstr(path, "/../") == NULL);
    else
        FUZZ_CHECK(record.path[0] == '\0');
    return true;
}

void fuzz_make_guest_record(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const paths[] = {"a", "a/b", "a/..b", "a../b", ".../.a"};
    struct guest_record record = {GUEST_RECORD_FILE, fuzz_odd_number(r)};

    snprintf(record.path, sizeof record.path, "%s", paths[fuzz_below(r, MK_COUNT(paths))]);
    guest_record_format(mk_buf_grow(out, GUEST_HEADER), &record);
}

/* Some logged events are taken for the computed ones, so that the two lists match in part. A log
 * alone proves nothing, and its texts never reach the terminal as they are. */
bool fuzz_guest_report(const uint8_t *p, size_t n)
{
    struct image_event expected[IMAGE_EVENTS];
    struct guest_computed computed = {.events = expected};
    struct mk_eventlog_result log;
    struct guest_observed observed = {NULL, &log};
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    const bool read = mk_eventlog_read(&log, &observed.events, MK_BYTES(p, n), MK_EVENTLOG_CCEL,
                                       &arena, NULL) == 0;

    for (size_t i = 0; read && i < mk_min(log.n_extended, IMAGE_EVENTS); i++) {
        const struct mk_event *e = &observed.events[observed.events[i].type % log.n_extended];

        expected[computed.n_events] = (struct image_event){e->rtmr, "kernel", e->digest};
        expected[computed.n_events++].digest.b[0] &= 0xfe;
    }
    FUZZ_CHECK(!read || !guest_report(&text, &computed, &observed));
    for (size_t i = 0; i < text.n; i++)
        FUZZ_CHECK(text.p[i] == '\n' || (text.p[i] >= ' ' && text.p[i] <= '~'));
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return read;
}

#define CONSOLE_PADDED 224u /* from this first byte on */

/* The rest of the input is what the command printed. It is shown as it is, but for carriage returns
 * and the kernel's farewell, and cannot spoil the status that follows it, which is the first byte.
 * For a high one the last line is padded to nearly its limit. */
bool fuzz_guest_console(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    const uint8_t status = mk_read_u8(&in);
    struct mk_buf sent = {0}, plain = {0}, shown = {0};
    struct guest_console c = {0}, firmware = {0};

    guest_console_feed(&firmware, &shown, MK_BYTES(in.p, in.n));
    guest_console_finish(&firmware, &shown);
    FUZZ_CHECK(firmware.early.n <= GUEST_CONSOLE_EARLY_MAX);
    FUZZ_CHECK(shown.n == 0 || mk_str_starts(mk_buf_str(&shown), GUEST_STARTED));
    mk_buf_clear(&shown);

    mk_buf_put_str(&sent, GUEST_STARTED "\r\n");
    mk_buf_put(&sent, in.p, in.n);
    if (status >= CONSOLE_PADDED)
        mk_buf_printf(&sent, "\n%*s", (int)(GUEST_CONSOLE_LINE_MAX + status - UINT8_MAX - 1), "");
    mk_buf_printf(&sent, GUEST_ENDED "%u\r\n", status);
    for (size_t i = 0; i < sent.n; i++)
        if (sent.p[i] != '\r')
            mk_buf_put_u8(&plain, sent.p[i]);
    mk_buf_put_str(&sent, "[1.5] reboot: Power down\r\n");
    guest_console_feed(&c, &shown, mk_buf_bytes(&sent));
    guest_console_finish(&c, &shown);
    FUZZ_CHECK(c.started && c.ended && c.status == status && c.early.n == 0);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&shown), mk_buf_bytes(&plain)) ||
               (shown.n < plain.n && memmem(plain.p, plain.n, "reboot: Power down", 18) != NULL));
    guest_console_done(&firmware);
    guest_console_done(&c);
    mk_buf_done(&shown);
    mk_buf_done(&plain);
    mk_buf_done(&sent);
    return true;
}

void fuzz_make_guest_console(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {"a",         "\r\n", "\n",   GUEST_STARTED,
                                         GUEST_ENDED, "7",    "256 ", "reboot: Power down"};

    mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
    for (uint64_t left = fuzz_below(r, 12); left > 0; left--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
}
