/* raft_only.h - for a case that needs Raft's leader or its exact entries under a trust. Such a
 * committee exists only as stored data, until it switches. */
#ifndef SIM_RAFT_ONLY_H
#define SIM_RAFT_ONLY_H

#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static inline int raft_only_begin(void **state)
{
    (void)state;
    world_use_raft(true);
    return 0;
}

static inline int raft_only_end(void **state)
{
    (void)state;
    world_use_raft(false);
    return 0;
}

/** In place of cmocka_unit_test(): the case always runs on Raft. */
#define RAFT_ONLY(f) cmocka_unit_test_setup_teardown(f, raft_only_begin, raft_only_end)

#endif
