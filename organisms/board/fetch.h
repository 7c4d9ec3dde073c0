/* fetch.h - archived tasks for the commands, which may block. Each function returns an MK_E code.
 *
 * Only certified records are read, and not the statements of single hosts. */
#ifndef ORGANISMS_BOARD_FETCH_H
#define ORGANISMS_BOARD_FETCH_H

#include "board/lookup.h"

/** All of it is borrowed. Results are lent from the copy's arena. */
struct board_fetcher {
    struct mk_bond *bond;
    const struct board_copy *copy;
    uint32_t timeout_ms; /* without progress, for each file */
    struct mk_fault *fault;
};

/** board_copy_locate() of a certified record. */
int board_fetch_place(const struct board_fetcher *x, struct board_place *ret,
                      const struct mk_id *id, unsigned bytes);
/** The verified record at that place, and its bytes as they are stored. MK_ENOTFOUND: no host that
 * answers has it. MK_ESTALE, here and below: one copy is behind another. */
int board_fetch_record(const struct board_fetcher *x, struct board_archived *ret,
                       struct mk_bytes *ret_bytes, const struct board_place *place);
/** board_copy_list() that goes on into the archive, and counts it in `total`. */
int board_fetch_list(const struct board_fetcher *x, struct board_page *ret,
                     const struct board_filter *f);

#endif /* ORGANISMS_BOARD_FETCH_H */
