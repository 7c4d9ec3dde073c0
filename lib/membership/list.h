/* list.h - a society's members, hosts and invitations, as the workspace's map `members` has them.
 * Pure. rules.h changes them, and docs/spec/agents.md is the specification. */
#ifndef MEMBERSHIP_LIST_H
#define MEMBERSHIP_LIST_H

#include "membership/wire.h"

#include <mosaik/machine.h>

#define MEMBERSHIP_RECORDS_MAX 16384u
/* With three or more hosts, so that neither one admin nor the founder's import fills the list. */
#define MEMBERSHIP_ORIGIN_MAX (MEMBERSHIP_RECORDS_MAX / 4)
#define MEMBERSHIP_IMPORT_MAX (MEMBERSHIP_RECORDS_MAX / 2)
#define MEMBERSHIP_REASON_MAX 200u
#define MEMBERSHIP_MANDATE_MAX 8192u
#define MEMBERSHIP_ADDRESS_MAX 512u
#define MEMBERSHIP_ADDRESSES_MAX 8u
#define MEMBERSHIP_REPLACED "its key was replaced" /* the `reason` of such a record */

MK_TEXT_DECLARE(membership_reason)
MK_TEXT_DECLARE(membership_mandate)
MK_TEXT_DECLARE(membership_address)
MK_SEQ_DECLARE(membership_addresses, membership_address)

#define MEMBERSHIP_MOTION_TABLE(F, S) \
    F(S, AddHost, 0)                  \
    F(S, RemoveHost, 1)               \
    F(S, AddAdmin, 2)                 \
    F(S, RemoveAdmin, 3)
MK_CHOICE_DECLARE(membership_motion, MEMBERSHIP_MOTION_TABLE)

#define MEMBERSHIP_BALLOT_TABLE(F, S) \
    F(S, mk_peer, host)               \
    F(S, membership_motion, motion)
MK_STRUCT_DECLARE(membership_ballot, MEMBERSHIP_BALLOT_TABLE)
MK_SEQ_DECLARE(membership_ballots, membership_ballot)

/* --- details, which the workspace's map `member_details` has from revision 3 on -----------------
 */

#define MEMBERSHIP_DETAILS_SINCE 3u
#define MEMBERSHIP_UPGRADE_HOSTS \
    "this needs a newer release on every host; upgrade the hosts, and restart them"

#define MEMBERSHIP_ROLE_TABLE(F, S) \
    F(S, Member, 0)                 \
    F(S, Reader, 1)                 \
    F(S, Editor, 2)
MK_CHOICE_DECLARE(membership_role, MEMBERSHIP_ROLE_TABLE)

/** Who agreed that a record takes a name which another key had. None: the name was new, it went
 * back to the same key, or it passed before revision 3. */
#define MEMBERSHIP_HANDOVER_TABLE(F, S)                   \
    F(S, None, 0)                                         \
    F(S, OldKey, 1)                                       \
    F(S, Owner, 2)   /* the old key's owner or sponsor */ \
    F(S, Vote, 3)    /* the hosts */                      \
    F(S, Earlier, 4) /* see membership_list_keep_rekeys(); it is set before the key joins */
MK_CHOICE_DECLARE(membership_handover, MEMBERSHIP_HANDOVER_TABLE)

/** What a removal asks for. */
#define MEMBERSHIP_REMOVAL_TABLE(F, S) \
    F(S, mk_bool, with_agents)         \
    F(S, mk_bool, hold_tasks)          \
    F(S, mk_bool, free_space)
MK_STRUCT_DECLARE(membership_removal, MEMBERSHIP_REMOVAL_TABLE)

/** The options that a host asks for in a vote to remove a host, or an admin's role. */
#define MEMBERSHIP_OPTION_BALLOT_TABLE(F, S) \
    F(S, mk_peer, host)                      \
    F(S, mk_bool, admin_only)                \
    F(S, membership_removal, flags)
MK_STRUCT_DECLARE(membership_option_ballot, MEMBERSHIP_OPTION_BALLOT_TABLE)
MK_SEQ_DECLARE(membership_option_ballots, membership_option_ballot)

MK_SEQ_DECLARE(membership_voters, mk_peer)
MK_BLOB_DECLARE(membership_signed)

/** All zero for a record that has not changed since revision 3 began. */
#define MEMBERSHIP_DETAILS_TABLE(F, S)                                                           \
    F(S, mk_opt_id, owner) /* an identity, with `own`; use membership_list_owner() */            \
    F(S, membership_role, role)                                                                  \
    F(S, membership_removal, removal)                                                            \
    F(S, membership_handover, handover) /* set when a key joins; `invited_by` asked for it */    \
    F(S, membership_voters, voters) /* hosts that agreed to the handover, besides the inviter */ \
    F(S, membership_signed, signed_invite) /* see membership_record_signed_by() in rules.h */    \
    F(S, mk_signature, accept_proof)                                                             \
    F(S, membership_option_ballots, options) /* for its removal */                               \
    F(S, mk_u64, members_version)            /* of the map `members`, when this was written */
MK_STRUCT_DECLARE(membership_details, MEMBERSHIP_DETAILS_TABLE)

/* --- records ---------------------------------------------------------------------------------- */

/** An invitation, which becomes a membership when a key joins. Times are unix seconds. */
#define MEMBERSHIP_RECORD_TABLE(F, S)                                                            \
    F(S, mk_id, id)       /* the hash of the invitation's secret */                              \
    F(S, mk_id, identity) /* the id of the member's first record; a key change keeps it */       \
    F(S, mk_name, name)                                                                          \
    F(S, mk_bool, host)                                                                          \
    F(S, mk_bool, founder)                                                                       \
    F(S, mk_bool, admin)                                                                         \
    F(S, mk_bool, own)                /* an agent of the admin who invited it */                 \
    F(S, mk_id, invited_by)           /* a record's id */                                        \
    F(S, mk_opt_id, sponsor)          /* the identity with which it ends */                      \
    F(S, mk_u16, allowance)           /* how many agents it may sponsor at a time */             \
    F(S, mk_opt_peer, verifier)       /* the invitation's public key; 0.3.0 stored none */       \
    F(S, mk_id, invitation)           /* the hash of what the invitee was sent */                \
    F(S, membership_mandate, mandate) /* proposed; dropped once nobody can join by it */         \
    F(S, mk_u32, uses)                /* left, if it is reusable; the founder's: the revision */ \
    F(S, mk_u32, lease_s)   /* not 0: a reusable invitation, or a key that joined by one */      \
    F(S, mk_u64, invited_s) /* unique, so it orders the records */                               \
    F(S, mk_u64, expires_s) /* of the invitation */                                              \
    F(S, mk_u64, until_s)   /* of the membership; 0: it has no end */                            \
    F(S, mk_opt_peer, peer) /* none: it is still an invitation */                                \
    F(S, mk_u64, joined_s)                                                                       \
    F(S, mk_u64, serial) /* of its last command that has one */                                  \
    F(S, membership_address, address)                                                            \
    F(S, membership_addresses, routes) /* a host's further addresses and relays */               \
    F(S, mk_bool, approved)            /* the hosts have agreed to this host */                  \
    F(S, mk_bool, seated) /* false in the map; whoever loads it takes it from the roster */      \
    F(S, membership_ballots, ballots) /* of undecided motions */                                 \
    F(S, membership_standing, ended)  /* Member: nobody has ended it */                          \
    F(S, mk_u64, ended_s)                                                                        \
    F(S, mk_opt_id, ended_by) /* a record's id */                                                \
    F(S, membership_reason, reason)                                                              \
    F(S, mk_u32, ticket_life_s) /* the founder's setting; 0: the default */                      \
    F(S, mk_id, origin) /* the admin who invited it or its sponsor; zero if it was imported */
#define MEMBERSHIP_ENTRY_TABLE(F, S) MEMBERSHIP_RECORD_TABLE(F, S) F(S, membership_details, details)
/** The struct has `details`, but membership_record_type leaves them out, since released programs
 * decode it strictly. membership_entry_type encodes the same struct with them. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order is that of the encoding */
MK_STRUCT_DECLARE(membership_record, MEMBERSHIP_ENTRY_TABLE)
MK_SEQ_DECLARE(membership_records, membership_record)
typedef struct membership_record membership_entry_d;
extern const struct mk_type membership_entry_type;
MK_SEQ_DECLARE(membership_entries, membership_entry)

/** All zero is an empty one. Records are lent until it changes. */
struct membership_list {
    struct membership_record *v; /* oldest first */
    size_t n;
    struct mk_arena arena;
};
/** Replaces the content by a copy of these records. */
void membership_list_set(struct membership_list *l, const struct membership_record *v, size_t n);
/** Replaces it by the map's, with the details of the next surface. roster may be NULL: nobody is
 * seated. */
void membership_list_load(struct membership_list *l, const struct mk_surfaces *s, unsigned surface,
                          const struct mk_roster *roster);
void membership_list_done(struct membership_list *l);
/** It rises with each change of those two maps. */
uint64_t membership_list_version(const struct mk_surfaces *s, unsigned surface);
/** For a reader that follows the two maps apart: adds an entry of `member_details`, which is
 * copied, to its record. */
void membership_list_add_details(struct membership_list *l, struct mk_bytes key,
                                 struct mk_bytes value);
/** Were those details written for that version of `members`? If not, one of the two copies is
 * behind, and the reader keeps its last list. */
bool membership_list_is_whole(const struct membership_list *l, uint64_t members_version);
/** The workspace's revision; 2 stands for any earlier one too. The founder's record states it, so
 * that a reader of `members` knows whether to expect details. */
uint16_t membership_list_revision(const struct membership_list *l);

/* Each of these returns NULL if there is no such record. */

struct membership_record *membership_list_find(const struct membership_list *l,
                                               const struct mk_id *id);
/** The founder's record is imported last, so the list is complete if it has one. */
struct membership_record *membership_list_founder(const struct membership_list *l);
/** The latest record of a key. All its earlier ones have ended. */
struct membership_record *membership_list_of(const struct membership_list *l,
                                             const struct mk_peer *peer);
/** The record with the latest key of an identity, or else its invitation. */
struct membership_record *membership_list_current(const struct membership_list *l,
                                                  const struct mk_id *identity);
/** The key that has replaced this one, after any number of key changes. */
const struct mk_peer *membership_list_heir(const struct membership_list *l,
                                           const struct mk_peer *peer);
/** The current record of that name, in any case of letters, among hosts or among agents. */
struct membership_record *membership_list_named(const struct membership_list *l, struct mk_str name,
                                                bool host);
/** The current record of the member that answers for x: its sponsor, the host or admin whose own
 * agent it is, or the maker of its reusable invitation. It may have ended. NULL: x is its own
 * owner, like a host or an invited guest. */
struct membership_record *membership_list_owner(const struct membership_list *l,
                                                const struct membership_record *x);
/** The hosts that have joined and are admitted. Lent from l and a. */
struct membership_hosts membership_list_hosts(const struct membership_list *l, struct mk_arena *a);

/** While it is, the operator's key and the founder's tickets and revocations count. */
bool membership_list_founder_is_admin(const struct membership_list *l);
/** Is x a present admin, or an admin's own agent? x may be NULL. */
bool membership_list_acts_as_admin(const struct membership_list *l,
                                   const struct membership_record *x, uint64_t now_s);
/** The same by the rule of a revision. Before revision 3, an own agent lost this with its key. */
bool membership_list_acts_as_admin_at(const struct membership_list *l,
                                      const struct membership_record *x, uint64_t now_s,
                                      uint16_t revision);

/** Member also stands for an invitation that may still be used. */
membership_standing_d membership_record_standing(const struct membership_record *x, uint64_t now_s);
/** The standing with its date and reason, and without hosts. x may be NULL. Lent from x. */
struct membership_status membership_record_status(const struct membership_record *x,
                                                  uint64_t now_s);
/** Is its key admitted? A removed host is until it has left the roster, since that change may need
 * its signature. */
bool membership_record_admits(const struct membership_record *x, uint64_t now_s);
/** Has that host voted for the motion? NULL: has any? */
bool membership_record_has_ballot(const struct membership_record *x, membership_motion_d motion,
                                  const struct mk_peer *host);

#endif
