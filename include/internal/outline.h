/* outline.h - what a node's files say about its coalition, for the operators' page. The node adds
 * the present rosters, and which hosts it is linked to. Not installed. */
#ifndef INTERNAL_OUTLINE_H
#define INTERNAL_OUTLINE_H

#include <mosaik/node.h>

/** A module or a member. */
struct mk_outline_part {
    struct mk_str name;
    const char *kind; /* "module", "organism" or "lattice" */
    struct mk_id stable_id, deployment;
    struct mk_opt_peer operator_;
    struct mk_str operator_name; /* p NULL: none */
    struct mk_peers first_hosts; /* shown if the node does not know a later roster */
};
struct mk_outline_parts {
    const struct mk_outline_part *v;
    size_t n;
};

struct mk_outline_host {
    struct mk_peer peer;
    struct mk_str name;    /* n 0: none */
    struct mk_str address; /* "host:port" */
};

struct mk_outline {
    struct mk_str name; /* of the coalition; p NULL: the node is in none */
    struct mk_id fingerprint;
    struct mk_outline_parts parts;
    const struct mk_outline_host *hosts;
    size_t n_hosts;
    const struct mk_str *relays; /* contacts, which the node's status reports */
    size_t n_relays;
    const char *agree_command; /* to which a proposal's hash is appended */
};

/** Replaces the node's outline; copied. */
void mk_node_set_outline(struct mk_node *n, const struct mk_outline *o);

#endif
