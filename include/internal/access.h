/* access.h - changing an organism's writers or a committee's operator by one log entry that a
 * quorum has signed (spec/committees.md, "Writers and the operator"). It is not installed. */
#ifndef INTERNAL_ACCESS_H
#define INTERNAL_ACCESS_H

#include <mosaik/records.h>

struct mk_apply;
struct mk_network;
struct mk_node;
struct mk_proposal_record;

#define MK_ACCESS_KEYS_MAX 120u       /* that one change admits, and as many that it excludes */
#define MK_ACCESS_ADMITTED_MAX 10000u /* writers that the log adds to the first ones */
#define MK_ACCESS_OPERATORS_MAX 128u  /* replacements of the operator */

MK_SEQ_DECLARE(mk_access_keys, mk_peer) /* sorted and distinct */
/** It applies only while nothing that it names has changed after `version`. So it applies once, old
 * consent cannot undo a later change, and changes of different keys do not wait for each other. */
#define MK_ACCESS_CHANGE_TABLE(F, S)                              \
    F(S, mk_u64, version) /* of the view that its proposer saw */ \
    F(S, mk_access_keys, admit)                                   \
    F(S, mk_access_keys, exclude)                                 \
    F(S, mk_opt_peer, next_operator)
MK_STRUCT_DECLARE(mk_access_change, MK_ACCESS_CHANGE_TABLE)

MK_SEQ_DECLARE(mk_access_writers, mk_peer) /* sorted and distinct */
/** What one member has applied. */
#define MK_ACCESS_VIEW_TABLE(F, S)                    \
    F(S, mk_u64, version) /* the number of changes */ \
    F(S, mk_bool, is_listed)                          \
    F(S, mk_access_writers, writers)                  \
    F(S, mk_opt_peer, present_operator)
MK_STRUCT_DECLARE(mk_access_view, MK_ACCESS_VIEW_TABLE)

/** The first writers of the clause Listed; lent from acl. NULL: it has no such clause, or is NULL.
 */
const struct mk_peer_list *mk_acl_first_writers(const struct mk_acl_composition *acl);
/** The name in the clause InMap; lent from acl. NULL: it has no such clause, or is NULL. */
const struct mk_str *mk_acl_map(const struct mk_acl_composition *acl);
/** MK_EMALFORMED if it is empty, or both admits and excludes a key. */
[[nodiscard]] int mk_access_change_verify(const struct mk_access_change *c,
                                          struct mk_fault *reterr);

/** For machines. The runtime refuses every sender that is no writer, except the members, whose own
 * commands keep a service running. So a machine calls this before a command that is meant for its
 * users. 0, or mk_refuse(). */
int mk_apply_require_writer(struct mk_apply *a);

/** Asks the member at that address, or its successor there; blocks. *ret is lent from a.
 * MK_ENOTLEADER: the member has not caught up; MK_EREFUSED: readers are gated, and n does not ask
 * as a member or the operator (asker.h). */
int mk_node_ask_access(struct mk_network *n, struct mk_access_view *ret, struct mk_str address,
                       const struct mk_id *deployment, uint32_t timeout_ms, struct mk_arena *a,
                       struct mk_fault *reterr);
/** The name of the node's member of that committee or its successor, lent, and the version that it
 * has reached. False: the node has no such member. */
bool mk_hosted_access(struct mk_node *n, const char **ret_name, uint64_t *ret_version,
                      const struct mk_id *deployment);
/** One attempt to make the change in that committee or its successor, as in gather.h. It signs only
 * while this member and a quorum agree to r. Three results are final. MK_EEXISTS: all is as the
 * change asks; MK_ESTALE: a later change has overtaken it; MK_EREFUSED: it cannot be made. */
int mk_gather_access(struct mk_node *n, const struct mk_id *deployment,
                     const struct mk_access_change *c, const struct mk_proposal_record *r,
                     struct mk_fault *reterr);

#endif
