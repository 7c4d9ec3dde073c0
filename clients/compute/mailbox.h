/* mailbox.h - a requester's end of a bridge, for compute/courier.c: letters go in through the
 * bridge's zipnet or by Post, and receipts come out of a map that every reader follows whole. */
#ifndef ORGANISMS_COMPUTE_MAILBOX_H
#define ORGANISMS_COMPUTE_MAILBOX_H

#include "bridge/bridge.h"

#include <mosaik/driver.h>
#include <mosaik/map.h>

struct bridge_mailbox;
struct bridge_mailbox_options {
    struct mk_env *loop;
    struct mk_network *network;
    void (*changed)(void *owner); /* it is worth collecting again */
    void *owner;
};

/** Adds one to the list for each bridge that can be reached through the file. Close the list after
 * a failure too. */
int bridge_mailboxes_open(struct mk_list *all, const struct coa_coalition_file *file,
                          const struct bridge_mailbox_options *o, struct mk_fault *reterr);
void bridge_mailboxes_close(struct mk_list *all);
/** Has each of the list seen a round of its zipnet, so that it is in the next one? */
bool bridge_mailboxes_joined(void *all);
void bridge_mailboxes_leave_wait(struct mk_list *all, uint32_t timeout_ms);

struct zipnet_client;
/** The client of that zipnet, lent; NULL: none of the bridges uses it. */
struct zipnet_client *bridge_mailboxes_shuffle(struct mk_list *all, const struct mk_id *stable_id);
bool bridge_mailbox_is_shuffled(const struct bridge_mailbox *m);

/** NULL: that provider is no stall of these bridges. */
struct bridge_mailbox *bridge_mailbox_of(struct mk_list *all, const struct mk_id *provider);
/** Replaces the letter that is on its way. Both are borrowed until it is cancelled. */
void bridge_mailbox_send(struct bridge_mailbox *m, const struct compute_letter *l,
                         const struct mk_id *to);
void bridge_mailbox_cancel(struct bridge_mailbox *m);
/** 0 and the item that stands for the grant, lent until the loop is entered again. MK_EFULL: call
 * again, which also repeats a failed Post. Any other error: the letter cannot be delivered. */
int bridge_mailbox_collect(struct bridge_mailbox *m, struct mk_bytes *ret,
                           const struct mk_id *grant, struct mk_fault *reterr);

#endif
