/* cases.c - the open cases, and when they end (span.h).
 *
 * Each case stands in two sorted arrays: by key, to find it, and by (due, key), the order in which
 * cases are sealed. The frame keeps nothing of a sealed case; the organism knows what is over. */
#include "span/state.h"

#include <string.h>

/* Where a case is or would be. due NULL: v is sorted by key alone. */
static size_t case_place(struct span_open_case *const *v, size_t n, const uint64_t *due,
                         struct mk_bytes key)
{
    size_t low = 0;

    while (low < n) {
        size_t mid = (low + n) / 2;
        bool before = due != NULL && v[mid]->due != *due
                          ? v[mid]->due < *due
                          : mk_bytes_cmp(mk_buf_bytes(&v[mid]->key), key) < 0;

        if (before)
            low = mid + 1;
        else
            n = mid;
    }
    return low;
}

static void case_link(struct span *s, struct span_open_case *c)
{
    size_t k = case_place(s->by_key, s->n_cases, NULL, mk_buf_bytes(&c->key));
    size_t d = case_place(s->by_due, s->n_cases, &c->due, mk_buf_bytes(&c->key));

    memmove(s->by_key + k + 1, s->by_key + k, (s->n_cases - k) * sizeof s->by_key[0]);
    memmove(s->by_due + d + 1, s->by_due + d, (s->n_cases - d) * sizeof s->by_due[0]);
    s->by_key[k] = s->by_due[d] = c;
    s->n_cases++;
}

static void case_unlink(struct span *s, const struct span_open_case *c)
{
    size_t k = case_place(s->by_key, s->n_cases, NULL, mk_buf_bytes(&c->key));
    size_t d = case_place(s->by_due, s->n_cases, &c->due, mk_buf_bytes(&c->key));

    s->n_cases--;
    memmove(s->by_key + k, s->by_key + k + 1, (s->n_cases - k) * sizeof s->by_key[0]);
    memmove(s->by_due + d, s->by_due + d + 1, (s->n_cases - d) * sizeof s->by_due[0]);
}

static void case_free(struct span *s, struct span_open_case *c)
{
    for (size_t i = 0; i < s->n_seats; i++)
        s->seats[i].n_cases -= s->seats[i].n_cases > 0 && span_case_has(c, i);
    mk_buf_done(&c->key);
    mk_buf_done(&c->kept);
    mk_free(c);
}

void span_cases_clear(struct span *s)
{
    while (s->n_cases > 0)
        case_free(s, s->by_key[--s->n_cases]);
}

void span_cases_forget(struct span *s, const struct span_seat *seat)
{
    size_t number = (size_t)(seat - s->seats);

    for (size_t i = 0; seat->n_cases > 0 && i < s->n_cases; i++)
        s->by_key[i]->spoke.b[number / 8] &= (uint8_t)~(1u << (number % 8));
}

struct mk_cap span_cases_cap(const struct span *s)
{
    const struct span_rules *r = &s->rules;

    return (struct mk_cap){r->cases != NULL ? r->cases : "cases",
                           s->n_cases,
                           SPAN_CASES_MAX,
                           .remedy = r->cases_remedy != NULL
                                         ? r->cases_remedy
                                         : "wait until they end, or dismiss who opens them",
                           .holders = r->cases_holders,
                           .of = s->inner};
}

static struct span_open_case *case_find(const struct span *s, struct mk_bytes key)
{
    size_t at = case_place(s->by_key, s->n_cases, NULL, key);

    return at < s->n_cases && mk_bytes_eq(mk_buf_bytes(&s->by_key[at]->key), key) ? s->by_key[at]
                                                                                  : NULL;
}

static bool case_open(struct span *s, struct mk_bytes key, uint64_t due, size_t most)
{
    struct span_open_case *c = case_find(s, key);

    if (c == NULL && s->n_cases >= most)
        return false;
    if (c == NULL) {
        c = mk_alloc(sizeof *c);
        mk_buf_put(&c->key, key.p, key.n);
        c->opened = span_now(s);
    } else {
        case_unlink(s, c);
    }
    c->due = due;
    case_link(s, c);
    return true;
}

bool span_open(struct span *s, struct mk_bytes key, uint64_t due)
{
    return case_open(s, key, due, SPAN_CASES_MAX);
}

void span_open_admitted(struct span *s, struct mk_bytes key, uint64_t due)
{
    case_open(s, key, due, SPAN_CASES_ROOM);
}

void span_drop(struct span *s, struct mk_bytes key)
{
    struct span_open_case *c = case_find(s, key);

    if (c == NULL)
        return;
    case_unlink(s, c);
    case_free(s, c);
}

/* The case as the organism sees it. Returns whether all that are waited for have spoken. */
static bool case_view(const struct span *s, struct span_open_case *c, struct span_case *ret)
{
    bool all = true;

    *ret = (struct span_case){mk_buf_bytes(&c->key), c->opened, c->due, .kept = &c->kept};
    for (size_t i = 0; i < s->n_seats; i++) {
        bool spoke = span_case_has(c, i);
        bool waited_for = span_seat_waited_for(s, &s->seats[i]);

        ret->spoke += spoke;
        ret->voices += waited_for;
        all = all && (spoke || !waited_for);
    }
    return all;
}

/* The case is unlinked first, so that seal() may open the next round under the same key. */
static void case_seal(struct span *s, struct mk_apply *a, struct span_open_case *c)
{
    struct span_case view;

    case_unlink(s, c);
    case_view(s, c, &view);
    s->rules.seal(s->inner, s, a, &view);
    case_free(s, c);
}

static unsigned case_quorum(const struct span *s)
{
    struct span_voice voice;
    unsigned n = 0;

    if (s->frame.quorum > 0 || !s->rules.majority)
        return s->frame.quorum;
    for (size_t at = 0; span_next_voice(s, &at, &voice);)
        n++;
    return n / 2 + 1;
}

static bool case_ends_early(const struct span *s, const struct span_case *view)
{
    return s->rules.early && view->spoke >= case_quorum(s) &&
           (s->rules.undecided == NULL || !s->rules.undecided(s->inner, s, view));
}

bool span_case_fold(struct span *s, struct mk_apply *a, struct mk_bytes key, struct span_seat *seat,
                    const struct span_datum *d)
{
    size_t number = (size_t)(seat - s->seats);
    struct span_open_case *c = case_find(s, key);
    struct span_case view;
    bool all;

    if (c == NULL) {
        uint64_t due = s->frame.window > 0 ? mk_add_sat(span_now(s), s->frame.window) : UINT64_MAX;

        if (!span_open(s, key, due))
            return false;
        c = case_find(s, key);
    }
    if (d->role == SPAN_VOICE && !span_case_has(c, number)) {
        c->spoke.b[number / 8] |= (uint8_t)(1u << (number % 8));
        seat->n_cases++;
    }
    all = case_view(s, c, &view);
    s->rules.fold(s->inner, &view, d);
    /* A case that outgrew its room ends at once, which bounds the state without cutting it. */
    if (c->kept.n > SPAN_KEPT_MAX || (all && case_ends_early(s, &view)))
        case_seal(s, a, c);
    return true;
}

uint64_t span_cases_next(const struct span *s)
{
    return s->n_cases > 0 ? s->by_due[0]->due : UINT64_MAX;
}

bool span_cases_due(const struct span *s)
{
    return span_cases_next(s) != UINT64_MAX && span_cases_next(s) <= span_now(s);
}

void span_cases_seal(struct span *s, struct mk_apply *a)
{
    for (unsigned i = 0; i < SPAN_SEALS_MAX && span_cases_due(s); i++)
        case_seal(s, a, s->by_due[0]);
}
