/* eventlog.c - replays an event log (TCG "PC Client Platform Firmware Profile", 10.2; TDX: the
 * table CCEL of UEFI 2.10, 38.4).
 *
 *   Spec ID event (SHA-1 format): which digests follow, and their sizes
 *   events (format 2): register, type, digests, data
 *
 * rtmr[i] = SHA-384(rtmr[i] || digest), for each event but EV_NO_ACTION. Register 0 of the
 * log is MR_TD, which cannot be extended; 1 to 4 are RTMR0 to RTMR3. The log is a stranger's
 * claim: only a replay that gives the registers of a verified quote makes its digests true,
 * and nothing makes an event's data true but its digest. */
#include <mosaik/eventlog.h>
#include <mosaik/sha384.h>

#include "attest/le.h"

#include <string.h>

#define ALG_SHA384 0x000cu
#define ALGS_MAX 16u
#define EV_NO_ACTION 3u
#define EV_SEPARATOR 4u
#define SHA1_LEN 20u

struct log {
    const uint8_t *p;
    size_t n, at;
    unsigned event; /* for messages */
    struct {
        uint16_t id, size;
    } algs[ALGS_MAX];
    uint32_t n_algs;
    enum mk_eventlog_kind kind;
    struct mk_buf events; /* of struct mk_event */
};

static int eventlog_bad(const struct log *l, const char *what, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EMALFORMED, "event log: event %u at byte %zu: %s", l->event, l->at,
                    what);
}

/* The next n bytes; NULL past the end. */
static const uint8_t *eventlog_take(struct log *l, size_t n)
{
    const uint8_t *p = l->p + l->at;

    if (l->n - l->at < n)
        return NULL;
    l->at += n;
    return p;
}

static bool eventlog_u32(struct log *l, uint32_t *ret)
{
    const uint8_t *p = eventlog_take(l, 4);

    if (p != NULL)
        *ret = le32(p);
    return p != NULL;
}

/* Signature 16, class 4, version 4, count 4, then { id 2, size 2 } each. */
static int eventlog_algorithms(struct log *l, const uint8_t *data, size_t n,
                               struct mk_fault *reterr)
{
    bool sha384 = false;

    if (n < 28 || memcmp(data, "Spec ID Event03", 16) != 0)
        return eventlog_bad(l, "not a Spec ID event of version 3", reterr);
    l->n_algs = le32(data + 24);
    if (l->n_algs == 0 || l->n_algs > ALGS_MAX || n < 28 + 4 * (size_t)l->n_algs)
        return eventlog_bad(l, "bad number of algorithms", reterr);
    for (uint32_t i = 0; i < l->n_algs; i++) {
        l->algs[i].id = le16(data + 28 + 4 * i);
        l->algs[i].size = le16(data + 30 + 4 * i);
        if (l->algs[i].id == ALG_SHA384 && l->algs[i].size != 48)
            return eventlog_bad(l, "a SHA-384 digest that is not 48 bytes", reterr);
        sha384 |= l->algs[i].id == ALG_SHA384;
    }
    if (!sha384)
        return mk_fault(reterr, MK_ENOTSUP, "event log: it has no SHA-384 digests");
    return 0;
}

static int eventlog_first(struct log *l, struct mk_fault *reterr)
{
    uint32_t index, type, n;
    const uint8_t *data;

    if (!eventlog_u32(l, &index) || !eventlog_u32(l, &type) || eventlog_take(l, SHA1_LEN) == NULL ||
        !eventlog_u32(l, &n) || (data = eventlog_take(l, n)) == NULL)
        return eventlog_bad(l, "it is truncated", reterr);
    if (type != EV_NO_ACTION)
        return eventlog_bad(l, "the first event must be EV_NO_ACTION", reterr);
    return eventlog_algorithms(l, data, n, reterr);
}

/* The digest's size, or 0 when the log's head did not name the algorithm. */
static size_t eventlog_alg_size(const struct log *l, uint16_t id)
{
    for (uint32_t i = 0; i < l->n_algs; i++) {
        if (l->algs[i].id == id)
            return l->algs[i].size;
    }
    return 0;
}

/* The SHA-384 digest among an event's digests. */
static int eventlog_digest(struct log *l, const uint8_t **ret, struct mk_fault *reterr)
{
    uint32_t count;

    *ret = NULL;
    if (!eventlog_u32(l, &count) || count > l->n_algs)
        return eventlog_bad(l, "bad number of digests", reterr);
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t *id = eventlog_take(l, 2), *digest;
        size_t n = id != NULL ? eventlog_alg_size(l, le16(id)) : 0;

        digest = n > 0 ? eventlog_take(l, n) : NULL;
        if (digest == NULL)
            return eventlog_bad(l, "a digest of an unknown algorithm, or cut off", reterr);
        if (le16(id) == ALG_SHA384)
            *ret = digest;
    }
    if (*ret == NULL)
        return eventlog_bad(l, "no SHA-384 digest", reterr);
    return 0;
}

static void eventlog_extend(uint8_t rtmr[48], const uint8_t digest[48])
{
    uint8_t both[96];

    memcpy(both, rtmr, 48);
    memcpy(both + 48, digest, 48);
    mk_sha384(rtmr, MK_BYTES(both, sizeof both));
}

/* The index that a TD's firmware would give this event of a TPM's log; 0: it has no such event. */
static uint32_t eventlog_index_of_pcr(uint32_t pcr, uint32_t type)
{
    if (pcr == 0 || pcr > 15 || (type == EV_SEPARATOR && pcr < 7 && pcr != 4))
        return 0;
    return pcr == 1 || pcr == 7 ? 1 : pcr < 7 ? 2 : 3;
}

static int eventlog_event(struct log *l, struct mk_eventlog_result *r, struct mk_fault *reterr)
{
    uint32_t index, type, n;
    const uint8_t *digest, *data;
    struct mk_event event;
    int rv;

    if (!eventlog_u32(l, &index) || !eventlog_u32(l, &type))
        return eventlog_bad(l, "it is truncated", reterr);
    rv = eventlog_digest(l, &digest, reterr);
    if (rv != 0)
        return rv;
    if (!eventlog_u32(l, &n) || (data = eventlog_take(l, n)) == NULL)
        return eventlog_bad(l, "its data are cut off", reterr);
    if (l->kind == MK_EVENTLOG_TPM)
        index = eventlog_index_of_pcr(index, type);
    if (type == EV_NO_ACTION || (l->kind == MK_EVENTLOG_TPM && index == 0))
        return 0;
    if (index < 1 || index > 4)
        return eventlog_bad(l, "it extends a register other than RTMR0 to RTMR3", reterr);
    eventlog_extend(r->rtmr[index - 1], digest);
    r->n_extended++;
    event = (struct mk_event){l->event, index - 1, type, .data = {data, n}};
    memcpy(event.digest.b, digest, sizeof event.digest.b);
    mk_buf_put(&l->events, &event, sizeof event);
    return 0;
}

/* Nothing but zeros, or nothing but 0xff, is left: firmware fills its area so. */
static bool eventlog_ended(const struct log *l)
{
    const uint8_t *p = l->p + l->at;
    size_t n = l->n - l->at;

    return n == 0 || ((p[0] == 0 || p[0] == 0xff) && memcmp(p, p + 1, n - 1) == 0);
}

int mk_eventlog_read(struct mk_eventlog_result *ret, const struct mk_event **ret_events,
                     struct mk_bytes log, enum mk_eventlog_kind kind, struct mk_arena *arena,
                     struct mk_fault *reterr)
{
    struct mk_eventlog_result r = {.n_events = 1};
    struct log l = {.p = log.p, .n = log.n, .kind = kind};
    int rv;

    if (log.n > MK_EVENTLOG_MAX)
        return mk_fault(reterr, MK_ELIMIT, "event log: longer than %u bytes", MK_EVENTLOG_MAX);
    rv = eventlog_first(&l, reterr);
    while (rv == 0 && !eventlog_ended(&l)) {
        l.event = r.n_events++;
        rv = eventlog_event(&l, &r, reterr);
    }
    if (rv == 0) {
        *ret = r;
        *ret_events = mk_arena_copy(arena, l.events.p, l.events.n);
    }
    mk_buf_done(&l.events);
    return rv;
}

int mk_eventlog_replay(struct mk_eventlog_result *ret, struct mk_bytes log, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const struct mk_event *events;
    int rv = mk_eventlog_read(ret, &events, log, MK_EVENTLOG_CCEL, &arena, reterr);

    mk_arena_done(&arena);
    return rv;
}
