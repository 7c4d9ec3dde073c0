/* unverified.h - the warning for a service whose content majority trust does not cover. */
#ifndef INTERNAL_UNVERIFIED_H
#define INTERNAL_UNVERIFIED_H

/** A format for a coa_service's `type` and `unverified`. */
#define COA_UNVERIFIED_WARNING                                                                     \
    "majority trust does not cover the content of a %s, since any one member can publish what it " \
    "likes; %s"

#endif
