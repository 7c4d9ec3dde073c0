/* deeds.c - see deeds.h. */
#include "gateway/directory/deeds.h"

#include <mosaik/datum.h>

#include <string.h>

struct entry {
    uint64_t at_ms, microusd;
};

struct deeds_of_tool {
    struct deeds_of_tool *next;
    struct mk_buf entries; /* struct entry, oldest first */
    size_t expired;        /* at their front; they are cut off once they are half of all */
    mk_u128_d spent;       /* by the others */
    char name[];
};

static struct entry *deeds_entries(const struct deeds_of_tool *t)
{
    return (void *)t->entries.p;
}

static size_t deeds_count(const struct deeds_of_tool *t)
{
    return t->entries.n / sizeof(struct entry);
}

static struct deeds_of_tool *deeds_find(const struct door_deeds *d, const char *tool)
{
    struct deeds_of_tool *t = d->tools;

    while (t != NULL && strcmp(t->name, tool) != 0)
        t = t->next;
    return t;
}

/** The place behind those that are not later. It is the end, unless the clock was set back. */
static size_t deeds_after(const struct deeds_of_tool *t, uint64_t at_ms)
{
    size_t low = t->expired, high = deeds_count(t);

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (deeds_entries(t)[middle].at_ms <= at_ms)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void door_deeds_done(struct door_deeds *d)
{
    for (struct deeds_of_tool *t; (t = d->tools) != NULL;) {
        d->tools = t->next;
        mk_buf_done(&t->entries);
        mk_free(t);
    }
}

void door_deeds_add(struct door_deeds *d, const struct door_deed *deed)
{
    struct deeds_of_tool *t = deeds_find(d, deed->tool);
    struct entry *v;
    size_t at;

    if (t == NULL) {
        t = mk_alloc(sizeof *t + strlen(deed->tool) + 1);
        memcpy(t->name, deed->tool, strlen(deed->tool));
        t->next = d->tools;
        d->tools = t;
    }
    at = deeds_after(t, deed->at_ms);
    mk_buf_grow(&t->entries, sizeof *v);
    v = deeds_entries(t);
    memmove(v + at + 1, v + at, (deeds_count(t) - 1 - at) * sizeof *v);
    v[at] = (struct entry){deed->at_ms, deed->microusd};
    t->spent += deed->microusd;
}

void door_deeds_remove(struct door_deeds *d, const struct door_deed *deed)
{
    struct deeds_of_tool *t = deeds_find(d, deed->tool);
    struct entry *v;

    if (t == NULL)
        return;
    v = deeds_entries(t);
    for (size_t i = deeds_after(t, deed->at_ms); i-- > t->expired && v[i].at_ms == deed->at_ms;) {
        if (v[i].microusd != deed->microusd)
            continue;
        memmove(v + i, v + i + 1, (deeds_count(t) - 1 - i) * sizeof *v);
        t->entries.n -= sizeof *v;
        t->spent -= deed->microusd;
        return;
    }
}

static void deeds_expire(struct deeds_of_tool *t, uint64_t now_ms)
{
    const struct entry *v = deeds_entries(t);

    while (t->expired < deeds_count(t) && v[t->expired].at_ms + DOOR_DAY_MS <= now_ms)
        t->spent -= v[t->expired++].microusd;
    if (t->expired > deeds_count(t) / 2) {
        mk_buf_drop_front(&t->entries, t->expired * sizeof *v);
        t->expired = 0;
    }
}

uint64_t door_deeds_spent(struct door_deeds *d, uint64_t now_ms)
{
    mk_u128_d spent = 0;

    for (struct deeds_of_tool *t = d->tools; t != NULL; t = t->next) {
        deeds_expire(t, now_ms);
        spent += t->spent;
    }
    return spent < UINT64_MAX ? (uint64_t)spent : UINT64_MAX;
}

bool door_deeds_latest(const struct door_deeds *d, uint64_t *ret_at_ms, const char *tool,
                       uint64_t n)
{
    const struct deeds_of_tool *t = deeds_find(d, tool);

    if (t == NULL || n == 0 || n > deeds_count(t) - t->expired)
        return false;
    *ret_at_ms = deeds_entries(t)[deeds_count(t) - n].at_ms;
    return true;
}
