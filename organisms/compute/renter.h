/* renter.h - what commands and paid requests need of a renter besides client.h. Not installed. */
#ifndef ORGANISMS_COMPUTE_RENTER_H
#define ORGANISMS_COMPUTE_RENTER_H

#include "compute/client.h"

#include <coalition/tool.h>

/** Lets a single request survive its process. */
struct compute_renter_journal {
    /** Of an earlier request with the same key and ask, which is continued. deadline 0: none. */
    uint64_t nonce, deadline;
    /** Called before the request is sent. An error ends the request. */
    int (*store)(void *owner, const struct compute_request *request, struct mk_fault *reterr);
    void *owner;
};

/** One request. All borrowed. */
struct compute_rent {
    const struct compute_client *client;
    struct compute_ask ask;
    struct compute_needs needs; /* valid for their type */
    bool needs_required;
    struct coa_tool *tool; /* prints progress, and its interruption withdraws; may be NULL */
    bool quiet;            /* do not print the request's id */
    const char *hint;      /* follows the message that no provider was found; may be NULL */
    struct compute_limits limits;
    bool limits_required;
};
/** As compute_submit_and_await(), or MK_ECANCELED. journal may be NULL. */
int compute_rent_wait(const struct compute_rent *rent, struct compute_rental *ret,
                      const struct compute_renter_journal *journal, struct mk_fault *reterr);

/** The unsigned request of an ask, without nonce and deadline; lent from a. */
struct compute_submit compute_submit_of(const struct compute_ask *ask, struct mk_arena *a);
/** Says that no provider met these limits in time, and returns MK_ENOTFOUND. */
int compute_unmatched(const struct compute_limits *limits, struct mk_fault *reterr);

#endif
