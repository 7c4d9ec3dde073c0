/* deeds.h - the acts of the last day that count against a mandate. Pure.
 *
 * They are kept by tool in the order of time, with their sum, so no question walks them. */
#ifndef DOOR_DEEDS_H
#define DOOR_DEEDS_H

#include <mosaik/bytes.h>

#define DOOR_DAY_MS 86400000u

struct door_deed {
    const char *tool;
    uint64_t at_ms, microusd;
};

/** All zero is empty. */
struct door_deeds {
    struct deeds_of_tool *tools;
};
void door_deeds_done(struct door_deeds *d);

/** deed is copied. */
void door_deeds_add(struct door_deeds *d, const struct door_deed *deed);
/** Takes back one that failed. Nothing happens if it has expired. */
void door_deeds_remove(struct door_deeds *d, const struct door_deed *deed);
/** Forgets those that are a day old, and returns the sum of the rest. */
uint64_t door_deeds_spent(struct door_deeds *d, uint64_t now_ms);
/** The time of the n-th latest deed with this tool, counted from 1. False: there are fewer. */
bool door_deeds_latest(const struct door_deeds *d, uint64_t *ret_at_ms, const char *tool,
                       uint64_t n);

#endif
