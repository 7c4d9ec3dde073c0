/* guest.c - the records of a guest's input disk, and the report on its event log. */
#include "targets.h"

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
