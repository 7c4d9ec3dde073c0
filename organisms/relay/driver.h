/* driver.h - relay's driver. driver.c decides what is offered, exchange.c talks to one
 * endpoint, and builder.c serves the builder API. */
#ifndef ORGANISMS_RELAY_DRIVER_H
#define ORGANISMS_RELAY_DRIVER_H

#include "relay/beacon.h"
#include "relay/boost.h"
#include "relay/internal.h"
#include "relay/registry.h"
#include "relay/roots.h"

#define RELAY_STATUS_CLASSES 6u /* no answer, 1xx, ..., 5xx */

enum relay_phase {
    RELAY_OFFER, /* Sequencer and Leaders */
    RELAY_DUTY,  /* MevBoost, as the next two */
    RELAY_SUBMIT,
    RELAY_DELIVERY,
    RELAY_TAKEN, /* `acceptance` goes to the log */
    RELAY_REFUSED,
};

struct relay_endpoint {
    const char *url;
    const char *name; /* its place in the settings, since a URL may hold a token */
    uint64_t sent[RELAY_STATUS_CLASSES];
};
struct relay_exchange {
    struct relay_driver *driver;
    struct relay_endpoint *endpoint;
    uint64_t slot, again_ms;
    enum relay_phase phase;
    unsigned tries;
    bool calling;
    struct mk_http_call call;
    struct relay_duty duty;
    struct relay_command acceptance;
};
/* What is under way for slot s, in recent[s % RELAY_RECENT]. */
struct relay_slot {
    struct lattice_proposal take, acceptance;
    struct relay_exchange *exchanges; /* one for each endpoint */
    struct relay_proposal proposal;   /* checked, if it has this slot */
    uint64_t check_ms;                /* when other members' proposals may be checked again */
};
struct relay_builder {
    const char *address; /* NULL: it is not served */
    struct mk_b48 key;
    struct mk_http_server server;
    struct relay_registry registry;
    struct mk_http_call publish;
    struct mk_http_asked *waiting; /* for that */
    uint64_t logged_slot;
};
struct relay_driver {
    struct lattice_driver base;
    const struct relay *machine;
    struct lattice_input *candidates, *blocks;
    struct relay_endpoint endpoints[RELAY_ENDPOINTS_MAX];
    size_t n_endpoints;
    struct relay_slot recent[RELAY_RECENT];
    struct lattice_opt_address fee_recipient;
    const char *bls_path;
    struct mk_scalar bls;
    struct relay_beacon beacon;
    struct relay_builder builder;
};

/** Makes the request that is due for a candidate, in place of any of an earlier slot. Returns the
 * command that says that the endpoint took the block, or NULL. */
const struct relay_command *relay_exchange_step(struct relay_driver *d, struct relay_exchange *x,
                                                struct relay_endpoint *to,
                                                const struct lattice_item *item,
                                                const struct atelier_block *block);

int relay_builder_start(struct relay_driver *d, struct mk_fault *reterr);
/** Safe on one that was not started. */
void relay_builder_stop(struct relay_builder *b);
/** The proposer's signature on the slot's block, from the builder API or from another member. NULL
 * until this member has checked one. */
const struct relay_proposal *relay_builder_proposal(struct relay_driver *d, uint64_t slot);

#endif /* ORGANISMS_RELAY_DRIVER_H */
