/* beacon.h - follows a beacon node's stream of `payload_attributes`, and keeps the newest of each
 * recent slot. A stream that ends or falls silent is opened again. */
#ifndef ORGANISMS_ATELIER_BEACON_H
#define ORGANISMS_ATELIER_BEACON_H

#include "lattice/payload.h"

#define ATELIER_BEACON_SLOTS 4u

struct atelier_beacon {
    struct mk_env *loop;
    const char *url; /* borrowed */
    uint32_t slot_ms;
    /* private */
    struct mk_http_call call;
    struct mk_timer again;
    struct mk_buf line, data;
    bool overlong; /* the present event is skipped */
    struct mk_fault fault;
    struct {
        struct lattice_announcement announcement;
        struct mk_arena arena;
    } slots[ATELIER_BEACON_SLOTS];
};

void atelier_beacon_start(struct atelier_beacon *b);
/** Safe on a zeroed one. */
void atelier_beacon_stop(struct atelier_beacon *b);
/** Takes the next bytes of the stream. */
void atelier_beacon_read(struct atelier_beacon *b, struct mk_bytes part);
/** Lent until the loop is entered again. NULL, with the reason, if the slot has none. */
const struct lattice_announcement *atelier_beacon_find(const struct atelier_beacon *b,
                                                       uint64_t slot, struct mk_fault *reterr);

#endif /* ORGANISMS_ATELIER_BEACON_H */
