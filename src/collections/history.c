/* history.c - why a ring: followers read the newest commits by index, and the
 * oldest go one by one; both are O(1) and nothing is moved. The ring starts
 * empty and doubles, so that a quiet surface costs nothing. Limits count both
 * commits and payload bytes; whichever is passed first drops the oldest.
 *
 * Machine time stops while nobody reads, so a commit's stamp may be a week old when it is made.
 * When time advances, commits with the previous stamp are treated as just made (mk_history_age()).
 * A commit may thus count as younger than it is, never as older, and a node's promised retention
 * also holds after an idle period.
 *
 * While a frozen copy exists, what is dropped is not freed: the copy points to it. */
#include "collections/history.h"

#include "base/assert.h"

#include <mosaik/retention.h>

#define HISTORY_RING_MIN 16u

struct mk_history *mk_history_new(const struct mk_id *before, uint32_t commits_max,
                                  uint32_t bytes_max)
{
    struct mk_history *h = mk_alloc(sizeof *h);

    h->before = *before;
    h->commits_max = commits_max > 0 ? commits_max : MK_RETAIN_COMMITS;
    h->bytes_max = bytes_max > 0 ? bytes_max : MK_RETAIN_BYTES;
    h->keep_commits = h->commits_max;
    h->keep_bytes = h->bytes_max;
    return h;
}

void mk_history_keep(struct mk_history *h, size_t commits, uint64_t ms, size_t bytes,
                     const uint64_t *clock)
{
    h->keep_commits = commits > h->commits_max ? commits : h->commits_max;
    h->keep_bytes = bytes > h->bytes_max ? bytes : h->bytes_max;
    h->keep_ms = ms;
    h->clock = clock;
}

static uint64_t history_clock_ms(const struct mk_history *h)
{
    return h->clock != NULL ? *h->clock : 0;
}

static struct mk_past *history_slot(const struct mk_history *h, size_t i)
{
    return &h->ring[(h->start + i) & (h->cap - 1)];
}

static void history_bury(struct mk_history *h, const struct mk_past *p)
{
    if (h->frozen == 0) {
        mk_free(p->payload);
        return;
    }
    if (h->n_grave == h->cap_grave) {
        h->cap_grave = h->cap_grave == 0 ? 64 : 2 * h->cap_grave;
        h->grave = mk_realloc(h->grave, h->cap_grave * sizeof *h->grave);
    }
    h->grave[h->n_grave++] = p->payload;
    h->grave_bytes += p->erased ? 0 : p->n_payload;
}

static void history_drop_oldest(struct mk_history *h)
{
    struct mk_past *p = history_slot(h, 0);

    MK_ASSERT(h->n > 0);
    if (h->n_window == h->n) {
        h->n_window--;
        h->window_bytes -= p->n_payload;
    }
    h->before = p->hash;
    h->bytes -= p->n_payload;
    h->erased_bytes -= p->erased ? p->n_payload : 0;
    history_bury(h, p);
    p->payload = NULL;
    h->start = (h->start + 1) & (h->cap - 1);
    h->n--;
}

void mk_history_reset(struct mk_history *h, const struct mk_id *before)
{
    while (h->n > 0)
        history_drop_oldest(h);
    h->before = *before;
    h->cut = false;
}

void mk_history_free(struct mk_history *h)
{
    if (h == NULL)
        return;
    MK_ASSERT(h->frozen == 0);
    mk_history_reset(h, &h->before);
    mk_free(h->ring);
    mk_free(h);
}

static void history_resize(struct mk_history *h, size_t cap)
{
    struct mk_past *ring = mk_alloc(cap * sizeof *ring);

    for (size_t i = 0; i < h->n; i++)
        ring[i] = *history_slot(h, i);
    mk_free(h->ring);
    h->ring = ring;
    h->cap = cap;
    h->start = 0;
}

void mk_history_shrink(struct mk_history *h)
{
    size_t cap = h->cap;

    while (cap > HISTORY_RING_MIN && h->n <= cap / 4)
        cap /= 2;
    if (cap != h->cap)
        history_resize(h, cap);
}

/* The declared window moves on as if nothing more were kept. */
static void history_slide_window(struct mk_history *h, size_t payload)
{
    while (h->n_window > 0 && (h->hidden || h->n_window >= h->commits_max ||
                               h->window_bytes + payload > h->bytes_max)) {
        h->window_bytes -= history_slot(h, h->n - h->n_window)->n_payload;
        h->n_window--;
    }
    h->n_window++;
    h->window_bytes += payload;
}

static void history_fit_window(struct mk_history *h)
{
    while (h->n_window > 1 &&
           (h->hidden || h->n_window > h->commits_max || h->window_bytes > h->bytes_max)) {
        h->window_bytes -= history_slot(h, h->n - h->n_window)->n_payload;
        h->n_window--;
    }
}

void mk_history_narrow(struct mk_history *h, size_t commits_max, size_t bytes_max)
{
    h->commits_max = mk_min(h->commits_max, commits_max);
    h->bytes_max = mk_min(h->bytes_max, bytes_max);
    history_fit_window(h);
}

void mk_history_hide(struct mk_history *h)
{
    h->hidden = true;
    history_fit_window(h);
}

void mk_history_age(struct mk_history *h, uint64_t was_ms, uint64_t to_ms)
{
    for (size_t i = h->n; i > 0 && history_slot(h, i - 1)->at_ms == was_ms; i--)
        history_slot(h, i - 1)->at_ms = to_ms;
}

static bool history_is_young(const struct mk_history *h)
{
    uint64_t now = history_clock_ms(h), at = history_slot(h, 0)->at_ms;

    return h->keep_ms > 0 && (now < at || now - at <= h->keep_ms);
}

/* Is the oldest to go, before one more of so many bytes comes? */
static bool history_is_over(struct mk_history *h, size_t payload)
{
    bool promised = h->n < h->keep_commits || history_is_young(h);

    if (h->n >= MK_RETAIN_COMMITS_MAX)
        return true;
    if (h->filling)
        return h->outline && h->n >= mk_max(h->keep_commits, MK_RETAIN_COMMITS);
    if (h->bytes + payload <= h->keep_bytes)
        return !promised;
    h->cut |= promised;
    return true;
}

/* Takes p's payload. */
static void history_add(struct mk_history *h, struct mk_past p)
{
    /* A marker displaces nothing, since a successor may go on from the commits before it. */
    while (h->n > 0 && (p.marker ? h->n >= MK_RETAIN_COMMITS_MAX : history_is_over(h, p.n_payload)))
        history_drop_oldest(h);
    history_slide_window(h, p.n_payload);
    if (h->n == h->cap)
        history_resize(h, mk_max(2 * h->cap, HISTORY_RING_MIN));
    p.at_ms = history_clock_ms(h);
    *history_slot(h, h->n) = p;
    h->n++;
    h->bytes += p.n_payload;
    h->erased_bytes += p.erased ? p.n_payload : 0;
}

void mk_history_push(struct mk_history *h, const struct mk_id *hash, struct mk_bytes payload,
                     bool marker)
{
    history_add(h, (struct mk_past){.hash = *hash,
                                    .payload = h->outline ? NULL : mk_memdup(payload.p, payload.n),
                                    .n_payload = (uint32_t)payload.n,
                                    .marker = marker});
}

void mk_history_push_erased(struct mk_history *h, const struct mk_id *hash,
                            const struct mk_id *payload_hash, size_t size)
{
    history_add(h, (struct mk_past){.hash = *hash,
                                    .payload = mk_memdup(payload_hash, sizeof *payload_hash),
                                    .n_payload = (uint32_t)size,
                                    .erased = true});
}

void mk_history_erase(struct mk_history *h, size_t i)
{
    struct mk_past *p = history_slot(h, i);
    struct mk_id payload_hash;

    MK_ASSERT(i < h->n);
    if (p->erased || p->marker)
        return;
    payload_hash = mk_hash(MK_BYTES(p->payload, p->n_payload));
    history_bury(h, p);
    p->payload = mk_memdup(&payload_hash, sizeof payload_hash);
    p->erased = true;
    h->erased_bytes += p->n_payload;
}

void mk_history_outline(struct mk_history *h)
{
    h->outline = true;
    for (size_t i = 0; i < h->n; i++) {
        history_bury(h, history_slot(h, i));
        history_slot(h, i)->payload = NULL;
    }
}

void mk_history_drop(struct mk_history *h, size_t n)
{
    for (; n > 0; n--)
        history_drop_oldest(h);
}

const struct mk_past *mk_history_at(const struct mk_history *h, size_t i)
{
    MK_ASSERT(i < h->n);
    return history_slot(h, i);
}

void mk_history_freeze(struct mk_history *h, struct mk_history_copy *ret)
{
    *ret = (struct mk_history_copy){.of = h, .before = h->before, .n = h->n};
    ret->v = mk_realloc(NULL, (h->n + 1) * sizeof *ret->v);
    for (size_t i = 0; i < h->n; i++)
        ret->v[i] = *history_slot(h, i);
    h->frozen++;
}

void mk_history_thaw(struct mk_history_copy *c)
{
    struct mk_history *h = c->of;

    mk_free(c->v);
    *c = (struct mk_history_copy){.of = NULL};
    if (h == NULL || --h->frozen > 0)
        return;
    while (h->n_grave > 0)
        mk_free(h->grave[--h->n_grave]);
    mk_free(h->grave);
    h->grave = NULL;
    h->cap_grave = h->grave_bytes = 0;
}
