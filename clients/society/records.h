/* records.h - the founder's list of members: one file for each invitation, in DIR/members.
 *
 * Commands and the running node share the files. Whoever changes one holds the folder's lock. A
 * record is kept after its end, so that its key stays revoked and is told why. */
#ifndef SOCIETY_RECORDS_H
#define SOCIETY_RECORDS_H

#include "membership/membership.h"

#define SOCIETY_MEMBERS "members"

#define SOCIETY_RECORD_TABLE(F, S)                                     \
    F(S, mk_name, name)                                                \
    F(S, mk_bool, host)                                                \
    F(S, mk_id, secret)     /* its hash */                             \
    F(S, mk_id, invitation) /* its digest */                           \
    F(S, mk_u64, invited_s)                                            \
    F(S, mk_u64, expires_s)                                            \
    F(S, mk_u64, until_s)                                              \
    F(S, mk_opt_peer, peer) /* none: the invitation is unused */       \
    F(S, mk_u64, joined_s)                                             \
    F(S, mk_text, address)                                             \
    F(S, mk_bool, seated)                                              \
    F(S, membership_standing, ended) /* Member: nobody has ended it */ \
    F(S, mk_u64, ended_s)                                              \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(society_record, SOCIETY_RECORD_TABLE)

/** All zero but for loop and dir, which is borrowed. A read frees the records of the last. */
struct society_records {
    struct mk_env *loop;
    const char *dir;
    struct society_record *v; /* oldest first */
    size_t n;
    struct mk_fault skipped; /* why a file could not be read; else empty */
    uint64_t changed_ms;     /* of the folder when it was read; 0: it may change unnoticed */
    bool locked;
    int lock;
    struct mk_arena arena;
};
/** Reads them, unless the folder is as it was. */
int society_records_refresh(struct society_records *r, struct mk_fault *reterr);
/** Takes the lock, and reads them. */
int society_records_lock(struct society_records *r, struct mk_fault *reterr);
void society_records_unlock(struct society_records *r);
int society_records_save(struct society_records *r, const struct society_record *x,
                         struct mk_fault *reterr);
/** Ends a record now, and saves it. */
int society_records_end(struct society_records *r, struct society_record *x,
                        membership_standing_d how, struct mk_fault *reterr);
void society_records_done(struct society_records *r);

/** Member also stands for an invitation that may still be used. */
membership_standing_d society_record_standing(const struct society_record *x, uint64_t now_s);
/** Does its key get tickets? A removed host does until it has lost its seat, since a roster change
 * needs its signature. */
bool society_record_admits(const struct society_record *x, uint64_t now_s);
/** The record that admits that key, else its latest; or NULL. */
struct society_record *society_records_of(const struct society_records *r,
                                          const struct mk_peer *peer, uint64_t now_s);
/** The latest of that name, in any case of letters, among hosts or among agents; or NULL. */
struct society_record *society_records_named(const struct society_records *r, struct mk_str name,
                                             bool host);
/** The hosts that have joined and get tickets. Lent from r and a. */
struct membership_hosts society_records_hosts(const struct society_records *r, struct mk_arena *a);

#endif
