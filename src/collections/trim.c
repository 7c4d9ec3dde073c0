/* trim.c - see trim.h. */
#include "collections/trim.h"

#include "base/assert.h"
#include "collections/history.h"
#include "collections/outline.h"

void mk_surfaces_allow_trimming(struct mk_surfaces *s)
{
    s->trims = true;
    for (struct mk_surface *v = s->v; v < s->v + s->n; v++)
        if (mk_surface_keyed(v->spec->kind))
            mk_history_hide(v->history);
}

uint64_t mk_surface_history_memory(const struct mk_surface *s)
{
    const struct mk_history *h = s->history;

    return mk_surface_keyed(s->spec->kind)
               ? h->bytes - h->erased_bytes + h->n * mk_surface_commit_overhead()
               : 0;
}

uint64_t mk_surfaces_history_memory(const struct mk_surfaces *s)
{
    uint64_t bytes = 0;

    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++)
        bytes += mk_surface_history_memory(v);
    return bytes;
}

uint64_t mk_surfaces_largest_promise(const struct mk_surfaces *s)
{
    uint64_t most = 0;

    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++) {
        const struct mk_history *h = v->history;
        const uint64_t commits = h->keep_ms > 0 ? MK_RETAIN_COMMITS_MAX : h->keep_commits;

        if (mk_surface_keyed(v->spec->kind))
            most = mk_max(most, h->keep_bytes + commits * mk_surface_commit_overhead());
    }
    return most;
}

uint64_t mk_surfaces_dropped_memory(const struct mk_surfaces *s)
{
    uint64_t bytes = 0;

    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++)
        bytes += v->history->grave_bytes;
    return bytes;
}

void mk_surfaces_list_histories(const struct mk_surfaces *s, struct mk_buf *io_sizes)
{
    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++) {
        const uint64_t size = mk_surface_history_memory(v);

        if (v->history->hidden)
            mk_buf_put(io_sizes, &size, sizeof size);
    }
}

static uint64_t trim_sum(const struct mk_buf *sizes, uint64_t share)
{
    const uint64_t *v = (const void *)sizes->p;
    uint64_t sum = 0;

    for (size_t i = 0; i < sizes->n / sizeof *v; i++)
        sum += mk_min(v[i], share);
    return sum;
}

uint64_t mk_trim_share(const struct mk_buf *sizes, uint64_t total)
{
    uint64_t low = 0, high = total;

    while (low < high) {
        const uint64_t middle = high - (high - low) / 2;

        if (trim_sum(sizes, middle) <= total)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

void mk_surface_trim(struct mk_surface *s, uint64_t share, uint64_t needed_after)
{
    struct mk_history *h = s->history;
    /* A successor or a fork goes on from the commit before the marker. */
    const size_t kept = mk_max(mk_sub_sat(s->index, needed_after), 1) + s->retired;

    while (h->hidden && h->n > kept && mk_surface_history_memory(s) > share) {
        MK_ASSERT(h->n_window == 1);
        mk_history_drop(h, 1);
        h->cut = true;
    }
    mk_history_shrink(h);
}
