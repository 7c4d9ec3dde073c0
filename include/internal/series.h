/* series.h - commands that a committee applies in their writer's order, each once, however many are
 * in flight and whichever process sends them (docs/spec/committees.md, "Series"). Not installed. */
#ifndef INTERNAL_SERIES_H
#define INTERNAL_SERIES_H

#include <stdbool.h>
#include <stdint.h>

/** The outcome of a command is kept until the one that is this many places later is applied. */
#define MK_SERIES_WINDOW 256u
#define MK_SERIES_NUMBER (UINT64_C(1) << 63) /* a session's number is this plus the place */
#define MK_SERIES_SLOTS UINT64_C(0xfff)      /* these bits of a session's id are 0 in the series' */

struct mk_series_place {
    uint64_t series; /* random */
    uint64_t index;  /* from 1; 0 opens the series */
    /** Set before the callback: the status is the committee's outcome, so the next place is due. */
    bool is_settled;
};

struct mk_bond;
struct mk_bytes;
struct mk_exec;

/** As mk_execute() with MK_STEP_RELIABLE. *io is borrowed until the callback. The same key may send
 * the same command at the same place again at any time, and it is never applied twice.
 *
 * Place 0 takes an empty command, and gets MK_EEXISTS once the series is open. Any other status
 * means that it is not, as below MK_PROTOCOL_SERIES. Never send it again after a later place.
 * MK_EUNKNOWN at a later place: the committee has forgotten the series, or that outcome. */
int mk_execute_in_series(struct mk_bond *b, struct mk_exec *x, struct mk_series_place *io,
                         struct mk_bytes command, uint32_t timeout_ms);

#endif
