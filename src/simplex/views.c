/* views.c - which views are kept in memory (docs/spec/simplex.md, "Bounds").
 *
 * The window reaches from a little before the finalized view to a little after the present one.
 * Only a certificate moves either end, so liars alone cannot widen it. It does grow while views
 * end without a finalization: a fixed limit could prevent the one that empties it. */
#include "simplex/simplex_int.h"

#include <string.h>

#define VIEWS_BEHIND 4u /* late votes there still show activity, or are evidence */
#define VIEWS_AHEAD 4u  /* for messages that overtake a certificate */

bool mk_simplex_view_is_old(const struct mk_simplex *s, uint64_t number)
{
    return s->finalized.view > VIEWS_BEHIND && number < s->finalized.view - VIEWS_BEHIND;
}

bool mk_simplex_view_is_in_window(const struct mk_simplex *s, uint64_t number)
{
    return !mk_simplex_view_is_old(s, number) && number <= s->view + VIEWS_AHEAD;
}

bool mk_simplex_view_is_open(const struct mk_simplex *s, uint64_t number)
{
    return number > s->finalized.view && number <= s->view;
}

/* How many of the kept views are earlier. */
static size_t views_position(const struct mk_simplex *s, uint64_t number)
{
    size_t low = 0, high = s->n_views;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (s->views[middle]->number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct mk_simplex_view *mk_simplex_view_find(const struct mk_simplex *s, uint64_t number)
{
    size_t i = views_position(s, number);

    return i < s->n_views && s->views[i]->number == number ? s->views[i] : NULL;
}

struct mk_simplex_view *mk_simplex_view_make(struct mk_simplex *s, uint64_t number)
{
    size_t i = views_position(s, number), size = sizeof(struct mk_simplex_view *);

    if (i == s->n_views || s->views[i]->number != number) {
        s->views = mk_realloc(s->views, (s->n_views + 1) * size);
        memmove(s->views + i + 1, s->views + i, (s->n_views - i) * size);
        s->n_views++;
        s->views[i] = mk_alloc(sizeof(struct mk_simplex_view));
        s->views[i]->number = number;
    }
    return s->views[i];
}

const struct mk_simplex_cert *mk_simplex_view_cert(const struct mk_simplex *s, uint64_t number,
                                                   mk_simplex_kind_d kind)
{
    const struct mk_simplex_view *v = mk_simplex_view_find(s, number);

    return v != NULL && v->tally[kind].certified ? &v->tally[kind].cert : NULL;
}

static void views_free_one(struct mk_simplex_view *v)
{
    for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
        mk_free(v->tally[kind].votes);
        mk_free((void *)v->tally[kind].cert.signatures.v);
    }
    mk_free(v);
}

void mk_simplex_views_prune(struct mk_simplex *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->n_views; i++)
        if (mk_simplex_view_is_old(s, s->views[i]->number))
            views_free_one(s->views[i]);
        else
            s->views[kept++] = s->views[i];
    s->n_views = kept;
}

void mk_simplex_views_free(struct mk_simplex *s)
{
    for (size_t i = 0; i < s->n_views; i++)
        views_free_one(s->views[i]);
    mk_free(s->views);
}
