/* node_tickets.h - the tickets that a running node shows, which follow the files that hold them. */
#ifndef PROGRAMS_NODE_TICKETS_H
#define PROGRAMS_NODE_TICKETS_H

#include <coalition/file.h>
#include <mosaik/network.h>
#include <mosaik/wallet.h>

#include <sys/stat.h>

/** Set the first two, which are borrowed, and zero the rest. */
struct node_tickets {
    const char *config;               /* the path of the node file */
    const struct coa_node_file *file; /* a release may change its `tickets` */
    struct stat read[MK_WALLET_MAX];  /* the files as they were when they were read */
    uint64_t retry_s[MK_WALLET_MAX];  /* when to ask their issuers again */
};

/** One ticket for each file, lent from the arena. MK_EINVALID, or as mk_tickets_fit(). */
int node_tickets_read(struct node_tickets *t, const struct mk_bytes **ret, struct mk_arena *arena,
                      struct mk_fault *reterr);
bool node_tickets_have_changed(const struct node_tickets *t);
/** Makes the network show all of the new tickets, or else keep all of the old ones. It logs which.
 */
void node_tickets_reload(struct node_tickets *t, struct mk_network *net);
/** Replaces each file that is due with a ticket from its issuer, until *stop. It runs the loop. */
void node_tickets_request(struct node_tickets *t, struct mk_network *net, const bool *stop);

#endif
