/* why.h - the cause behind a text in a component's status. It is not installed. */
#ifndef INTERNAL_WHY_H
#define INTERNAL_WHY_H

#include <mosaik/bytes.h>

/* X(constant, name in a status). Only what a program decides by has a name of its own. */
#define MK_WHY_MAP(X)                                                                     \
    X(NONE, "none")                         /* there is no text */                        \
    X(OTHER, "other")                       /* also any name of a later release */        \
    X(NO_MAJORITY, "no_majority")           /* it hears no majority of the roster */      \
    X(BELOW_QUORUM, "below_quorum")         /* it hears a majority, but no quorum */      \
    X(NOT_ON_ROSTER, "not_on_roster")       /* of the newest epoch */                     \
    X(RESTORED, "restored")                 /* from a backup; it listens for a while */   \
    X(DISK_FULL, "disk_full")               /* and that has stopped the member */         \
    X(UNKNOWN_REVISION, "unknown_revision") /* its program is older than its data */      \
    X(LACKS_CODE, "lacks_code")             /* it has stopped for a WebAssembly module */ \
    X(DISSENT, "dissent")                   /* members have signed different answers */   \
    X(REFUSED, "refused")                   /* of a link: an ACL keeps one of the two out */

enum mk_why {
#define MK_WHY_X(constant, name) MK_WHY_##constant,
    MK_WHY_MAP(MK_WHY_X)
#undef MK_WHY_X
};

/** Static. */
const char *mk_why_name(enum mk_why why);

#endif
