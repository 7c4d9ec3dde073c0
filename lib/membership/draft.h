/* draft.h - what the files behind rules.h share. Only they include it.
 *
 * A rule edits a shallow copy of the list, and the command's effect is the records that it marked
 * with membership_draft_edit(). A refusal discards the copy. Logs of earlier revisions must replay
 * unchanged, so a new rule checks `at.revision`, and only such a rule writes a record's details. */
#ifndef MEMBERSHIP_DRAFT_H
#define MEMBERSHIP_DRAFT_H

#include "membership/rules.h"

#define MEMBERSHIP_TIME_MAX_S (1ull << 40)

struct membership_draft {
    struct membership_list list; /* with room for one more */
    bool *changed;
    struct membership_record *author; /* NULL: a stranger */
    const struct membership_command *command;
    struct membership_context at;
    struct membership_effect *effect;
    struct mk_arena *arena;
    struct mk_fault *fault;
};

#define MEMBERSHIP_REFUSE(d, ...) mk_fault((d)->fault, MK_EREFUSED, __VA_ARGS__)

/* --- draft.c --------------------------------------------------------------------------------- */

struct membership_record *membership_draft_edit(struct membership_draft *d,
                                                struct membership_record *x);
bool membership_draft_is_active(const struct membership_draft *d,
                                const struct membership_record *x);
bool membership_record_sponsors(const struct membership_record *sponsor,
                                const struct membership_record *x);
struct membership_record *membership_draft_sponsor(const struct membership_draft *d,
                                                   const struct membership_record *x);
/** The member whose allowance x uses. A reusable invitation may stand between the two. */
struct membership_record *membership_draft_allowance_holder(const struct membership_draft *d,
                                                            const struct membership_record *x);
bool membership_draft_manages(const struct membership_draft *d, const struct membership_record *x);
bool membership_record_votes(const struct membership_record *x);
size_t membership_draft_count(const struct membership_draft *d, bool voters_only);
/** Of two ends, where 0 is none. */
uint64_t membership_earlier(uint64_t a_s, uint64_t b_s);
void membership_draft_close(struct membership_draft *d, struct membership_record *x,
                            membership_standing_d how, struct mk_str reason);
/** Closes the records that x sponsors directly. */
void membership_draft_close_sponsored(struct membership_draft *d,
                                      const struct membership_record *x);
/** Whoever made an invitation knows its secret, so it must not outlast that key's authority. */
void membership_draft_withdraw_invitations(struct membership_draft *d,
                                           const struct membership_record *x);
void membership_draft_withdraw_rekeys(struct membership_draft *d,
                                      const struct membership_record *x);
/** Ends x with all that depends on it. */
void membership_draft_terminate(struct membership_draft *d, struct membership_record *x,
                                membership_standing_d how, struct mk_str reason);
/** Key changes count towards the records of their author, so that nobody can fill the list. */
[[nodiscard]] int membership_draft_append(struct membership_draft *d,
                                          const struct membership_record *x);
/** Addresses go into members' TOML files and onto terminals. */
[[nodiscard]] int membership_draft_check_address(struct membership_draft *d, struct mk_str address);

/* --- votes.c --------------------------------------------------------------------------------- */

[[nodiscard]] int membership_draft_check_departure(struct membership_draft *d,
                                                   const struct membership_record *x);
/** Of the two voters that release 0.3.0 allowed, the founder decides as it did there. */
void membership_draft_cast(struct membership_draft *d, struct membership_record *x,
                           const struct membership_record *voter, membership_motion_d motion);
/** The record of that id, or NULL. A vote that takes the admin role follows a key change. */
struct membership_record *membership_draft_vote_subject(const struct membership_draft *d,
                                                        const struct mk_id *id, bool demotes);
int membership_draft_vote(struct membership_draft *d, const struct membership_vote *c);

/* --- removal.c ------------------------------------------------------------------------------- */

int membership_draft_remove(struct membership_draft *d, const struct membership_remove *c);
/** Replaces the options that the author, a voting host, asks for in a vote on x. */
void membership_draft_choose_options(struct membership_draft *d, struct membership_record *x,
                                     bool admin_only, struct membership_removal flags);

/* --- invite.c -------------------------------------------------------------------------------- */

[[nodiscard]] int membership_draft_check_room_for_host(struct membership_draft *d,
                                                       const struct membership_record *but);
int membership_draft_invite(struct membership_draft *d, const struct membership_invite *c,
                            membership_role_d role);

/* --- names.c --------------------------------------------------------------------------------- */

/** May the author invite x under that name? An admin's invitation may still need votes. */
[[nodiscard]] int membership_draft_check_name(struct membership_draft *d,
                                              const struct membership_record *x);
/** Gives a new invitation the votes of the open one that it repeats. */
void membership_draft_keep_votes(const struct membership_draft *d, struct membership_record *x);
/** Refuses the Accept of invitation x without consent, and otherwise records whose it has. */
int membership_draft_take_name(struct membership_draft *d, struct membership_record *x,
                               const struct membership_command *c);
int membership_draft_approve(struct membership_draft *d, const struct membership_approve *c);

/* --- accept.c -------------------------------------------------------------------------------- */

int membership_draft_accept(struct membership_draft *d, const struct membership_command *c);

/* --- roles.c --------------------------------------------------------------------------------- */

[[nodiscard]] int membership_draft_check_invite_role(struct membership_draft *d,
                                                     const struct membership_invite *c,
                                                     membership_role_d role);
/** The role of the key that replaces that of `old`. */
membership_role_d membership_draft_inherited_role(const struct membership_draft *d,
                                                  const struct membership_record *old);
int membership_draft_set_role(struct membership_draft *d, const struct membership_set_role *c);

/* --- terms.c --------------------------------------------------------------------------------- */

int membership_draft_end(struct membership_draft *d, const struct membership_end *c);
int membership_draft_extend(struct membership_draft *d, const struct membership_extend *c);

#endif
