/* raft_only.h - for a case that needs Raft's leader, its exact entries or an earlier release. */
#ifndef SIM_RAFT_ONLY_H
#define SIM_RAFT_ONLY_H

#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static inline void raft_only_skip(void **state)
{
    (void)state;
    skip();
}

/** In place of cmocka_unit_test(): SIM_SIMPLEX skips the case. */
/* clang-format off */
#define RAFT_ONLY(f) {#f, world_uses_simplex() ? raft_only_skip : (f)}
/* clang-format on */

#endif
