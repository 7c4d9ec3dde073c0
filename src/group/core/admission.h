/* admission.h - how membership and the ACL combine, and the count of refusals that `status` shows.
 */
#ifndef GROUP_ADMISSION_H
#define GROUP_ADMISSION_H

#include "net/net.h"
#include <mosaik/ticket.h>

struct mk_group;
struct mk_member;

/** Counts the verdict if it is a refusal. */
void mk_admission_note(struct mk_group *g, const struct mk_verdict *v);
void mk_admission_close(struct mk_group *g);
/** For the gate; lent from g. */
struct mk_admitter *mk_admission_writers(struct mk_group *g);
/** Could the committee have changed its writers in entries that this member has not applied? Any
 * command may change the map of InMap, so under load that would never end. Commands do not count
 * here, and a client asks the other members instead (reader/answers.c). */
bool mk_admission_list_is_behind(const struct mk_group *g);
/** Is it a refusal by Listed or InMap, of a peer that has become a writer since? */
bool mk_admission_is_outdated(const struct mk_group *g, const struct mk_verdict *v,
                              const struct mk_peer *peer);
/** Is it that, or a refusal by a list that is behind? */
bool mk_admission_is_premature(const struct mk_group *g, const struct mk_verdict *v,
                               const struct mk_peer *peer);
/** For an admission in the log: the gate's verdict, as if the peer were no member. A key that may
 * only join passes. */
void mk_admission_of_client(const struct mk_group *g, struct mk_verdict *ret,
                            const struct mk_bearer *b, enum mk_scope scope);
/** As mk_admission_verdict(), but a key that may only join passes. So each of its requests must be
 * checked with mk_exec_permits(). */
void mk_admission_of_caller(const struct mk_group *g, struct mk_verdict *ret,
                            const struct mk_bearer *b, enum mk_scope scope);
/** As mk_group_judge(), without counting a refusal. */
void mk_admission_verdict(const struct mk_group *g, struct mk_verdict *ret,
                          const struct mk_bearer *b, enum mk_scope scope);
/** If the state has gone to a successor, which may admit the peer, adds that to a refusal. */
void mk_admission_name_successor(const struct mk_group *g, struct mk_verdict *io);
/** Has it left the roster, with no place in the ACL's list? Then it may no longer read or write. */
bool mk_admission_has_lapsed(const struct mk_member *m);
/** An unlisted peer that was seated below MK_PROTOCOL_FLOOR, where that needed no quorum; or NULL.
 * It is kept out, and the committee stays below that level until it is removed. */
const struct mk_member *mk_admission_unapproved(const struct mk_group *g);
/** Is such a peer on the present roster? ret then names it, and the command that removes it. */
bool mk_admission_explain_unapproved(const struct mk_group *g, char ret[MK_REASON_MAX]);

/** The gate's verdict now; a refusal is remembered. */
void mk_group_judge(struct mk_group *g, struct mk_verdict *ret, const struct mk_bearer *b,
                    enum mk_scope scope);

#endif
