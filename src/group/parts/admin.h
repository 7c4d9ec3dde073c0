/* admin.h - the data of ../admin. parts.h says who may use it. */
#ifndef GROUP_PARTS_ADMIN_H
#define GROUP_PARTS_ADMIN_H

#include "group/parts/limits.h"

struct mk_described {
    bool seen, settled;
    uint16_t revision; /* that was last seen in force */
    uint64_t result;   /* the index of the newest result at that time */
    struct mk_buf warnings;
};

/** The group's protocol, and the last check of its state. */
struct mk_level_part {
    uint64_t propose_ns; /* no Level is proposed before */
    struct mk_group_check check;
};

/** Beginning rules with a quorum. Each time is 0 while it does not apply.
 * Also used by core. */
struct mk_insist_part {
    uint64_t consent_until_ns; /* of the owners */
    uint64_t transfer_ns;      /* when it next asks a leader that lacks the rules for the lead */
    uint64_t hold_until_ns;    /* when a founder serves even without them */
    bool has_stopped_waiting;  /* it does */
};

/** This member's statements in an untrusted log. */
struct mk_stating_part {
    uint64_t claim_ns;     /* no statement is submitted before */
    uint64_t support_ns;   /* nor is another member's Check supported */
    uint64_t wanted_nonce; /* of the operator's Check, until that is applied */
};

/** What the host has decided about the operator and a retirement.
 * Also used by core, requests. */
struct mk_operate_part {
    bool ignores_operator; /* mk_hosted_ignore_operator() */
    bool tick_reached;     /* that of a retirement at a tick; not replicated */
};

/** The others run code that this member lacks (code_in_force.h).
 * Also used by core. */
struct mk_code_in_force_part {
    struct mk_fault lacked; /* empty: they do not */
    uint64_t lead_until_ns; /* while it hands over the lead before it stops; or 0 */
};

/** A pending revision. */
struct mk_revise_part {
    uint16_t failed; /* the revision whose upgrade this process has abandoned; 0: none */
};

#endif
