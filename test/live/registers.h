/* registers.h - a component whose commands and queries span several keys, in two maps.
 *
 * A key is one byte, and a value is pc(u64). A command is a Put of bench/kv.h, which gives its
 * value to each byte of its key. A query is a list of keys, and the answer has their values, with 0
 * for an absent one. So for single keys, a client can treat it like the benchmarks' component. */
#ifndef TEST_LIVE_REGISTERS_H
#define TEST_LIVE_REGISTERS_H

#include <mosaik/machine.h>

/** Even keys are in the first, and odd keys in the second, which is ordered. */
extern const struct mk_surface_spec registers_surfaces[2];

static inline unsigned registers_map_of(uint8_t key)
{
    return key % 2u;
}

struct mk_machine *registers_machine_new(void);

#endif
