/* follow_erased.c - what a follower does about erased commits (spec/erasure.md).
 *
 * The member's list of erasures counts only as far as it leads to the root in a certified head. An
 * item that came without its payload is not delivered until that part of the list names it. */
#include "reader/follow_int.h"

#include <internal/libc.h>

#include <string.h>

static bool erased_is_expected(struct mk_follow *f, bool keyed)
{
    if (f->state == FOLLOW_FOLLOWS && mk_surface_keyed(f->o.kind) == keyed)
        return true;
    mk_follow_reject_liar(f, "an unsolicited erasure");
    return false;
}

void mk_follow_on_erased(struct mk_follow *f, const struct mk_erased_record *r)
{
    struct mk_fault fault;

    if (!erased_is_expected(f, /* keyed= */ false))
        return;
    if (r->index != mk_chain_last(&f->chain) + 1) {
        mk_follow_reject_liar(f, "it skipped commits before an erased one");
    } else if (mk_chain_push_erased(&f->chain, &r->payload, &fault) != 0) {
        mk_follow_reject_liar(f, fault.text);
    } else {
        f->erased.any = true;
        mk_pace_advance(&f->pace, mk_now(f->env), sizeof r->payload);
        mk_follow_certify(f);
    }
}

void mk_follow_on_erasures(struct mk_follow *f, const struct mk_erasure_list *l)
{
    if (!erased_is_expected(f, /* keyed= */ false))
        return;
    mk_erasures_continue(&f->erased.list, &l->before);
    for (size_t i = 0; i < l->indices.n; i++)
        mk_erasures_push(&f->erased.list, l->indices.v[i], 0);
    f->erased.told = MK_ZERO_ID; /* the last member may have left some out */
}

void mk_follow_on_past_erased(struct mk_follow *f, uint64_t index)
{
    if (erased_is_expected(f, /* keyed= */ true))
        f->erased.past = index;
}

static int erased_index_order(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* The indices of the first n erasures, in ascending order; given. */
static uint64_t *erased_sorted(const struct mk_erasures *e, size_t n)
{
    uint64_t *v = mk_alloc((n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = mk_erasures_at(e, i)->index;
    mk_sort(v, n, sizeof *v, erased_index_order);
    return v;
}

static bool erased_is_among(const uint64_t *sorted, size_t n, uint64_t index)
{
    size_t low = 0, high = n;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (sorted[middle] < index)
            low = middle + 1;
        else
            high = middle;
    }
    return low < n && sorted[low] == index;
}

bool mk_follow_erased_are_certified(const struct mk_follow *f, const struct mk_head *head)
{
    const struct mk_chain *c = &f->chain;
    bool certified = true;
    uint64_t *sorted;
    size_t n = 0;

    if (!f->erased.any || c->n == c->n_verified || head->index > mk_chain_last(c))
        return true;
    (void)mk_erasures_find(&f->erased.list, &n, &head->state);
    sorted = erased_sorted(&f->erased.list, n);
    for (size_t i = c->n_verified; i < c->n && certified; i++) {
        const struct mk_chain_commit *p = &c->v[c->first + i];

        certified = !p->erased || p->index > head->index || erased_is_among(sorted, n, p->index);
    }
    mk_free(sorted);
    return certified;
}

const struct mk_erasures *mk_follow_erasures(const struct mk_follow *f, size_t *ret_n)
{
    return f->has_certificate && !mk_surface_keyed(f->o.kind) &&
                   mk_erasures_find(&f->erased.list, ret_n, &f->certificate.head.state)
               ? &f->erased.list
               : NULL;
}

void mk_follow_tell_erasures(struct mk_follow *f)
{
    struct mk_chain *c = &f->chain;
    uint64_t *sorted;
    size_t n;

    if (mk_id_eq(&f->erased.told, &f->certificate.head.state) || mk_follow_erasures(f, &n) == NULL)
        return;
    f->erased.told = f->certificate.head.state;
    sorted = erased_sorted(&f->erased.list, n);
    for (size_t i = 0; i < c->n_verified; i++)
        if (erased_is_among(sorted, n, c->v[c->first + i].index))
            mk_chain_erase(c, i);
    mk_free(sorted);
    if (f->cbs->erased != NULL)
        f->cbs->erased(f);
}

void mk_follow_tell_past_erased(struct mk_follow *f)
{
    if (f->erased.past <= f->erased.told_past || !f->has_certificate ||
        f->erased.past > f->certificate.head.index)
        return;
    f->erased.told_past = f->erased.past;
    mk_copies_trim(f->chain.copies, f->erased.past);
    if (f->cbs->erased != NULL)
        f->cbs->erased(f);
}

uint64_t mk_follow_past_erased(const struct mk_follow *f)
{
    return f->erased.told_past;
}

bool mk_follow_is_erased(const struct mk_follow *f)
{
    return f->erased.delivered;
}

struct mk_id mk_follow_payload_hash(const struct mk_follow *f, struct mk_bytes payload)
{
    struct mk_id hash;

    if (!f->omitted)
        return mk_hash(payload);
    memcpy(hash.b, payload.p, sizeof hash.b);
    return hash;
}
