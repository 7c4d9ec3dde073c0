/* conflicts.h - a member's evidence of two histories (spec/trust.md, "Evidence"). */
#ifndef GROUP_CONFLICTS_H
#define GROUP_CONFLICTS_H

#include "collections/dossier.h"

struct mk_env;
struct mk_group;
struct mk_member;
struct mk_store_group;
struct mk_testimony;

/* --- conflicts.c: finding, keeping and passing on --------------------------------------------- */

void mk_conflicts_open(struct mk_group *g);
void mk_conflicts_close(struct mk_group *g);
/** Something does not fit this member's history: it compares statements with the others. */
void mk_conflicts_suspect(struct mk_group *g);
/** Keeps the pair if it proves something new. */
void mk_conflicts_submit(struct mk_group *g, const struct mk_certificate *a,
                         const struct mk_certificate *b);
void mk_conflicts_submit_pair(struct mk_group *g, const struct mk_statement pair[2]);
/** Counts a message with evidence from m. false: it has sent too many lately to verify this one. */
bool mk_conflicts_may_read(struct mk_member *m);
/** As mk_group_fail() with MK_ECONFLICT, once the others have had time to answer. */
void mk_conflicts_stop(struct mk_group *g, const char *why);
void mk_conflicts_greet(struct mk_member *m);
void mk_conflicts_received(struct mk_member *m, const struct mk_testimony *t);

/** The verdict on the i-th that is kept, lent; NULL: there are no more. ret_id may be NULL. */
const struct mk_conflict *mk_group_conflict_at(const struct mk_group *g, unsigned i,
                                               struct mk_id *ret_id);
unsigned mk_group_conflicts(const struct mk_group *g);
/** One that was kept or changed since the last call; NULL: none. */
const struct mk_conflict *mk_group_conflict_news(struct mk_group *g);
/** Appends its file. MK_ENOTFOUND, MK_EIO. */
int mk_group_conflict_file(const struct mk_group *g, struct mk_buf *out, unsigned i,
                           struct mk_fault *reterr);
/** At the word of that peer. MK_EREFUSED; MK_EIO, MK_ENOSPACE. */
int mk_group_conflicts_set_aside(struct mk_group *g, const struct mk_peer *by,
                                 struct mk_fault *reterr);
/** Appends what an owner signs, so that the peer `asker` may fetch evidence or set it aside. */
void mk_conflicts_request(struct mk_buf *out, const struct mk_id *deployment,
                          const struct mk_peer *asker, bool set_aside);
/** Appends a file from the directory of e, without a group. MK_ENOTFOUND, MK_EIO. */
[[nodiscard]] int mk_conflicts_read(struct mk_env *e, struct mk_buf *out,
                                    const struct mk_id *deployment, unsigned i, bool aside,
                                    struct mk_fault *reterr);

/* --- testimony.c: what this member can show of its own history -------------------------------- */

/** Its newest certificates, sealed point and changes of the roster. Lent from arena and g. */
struct mk_statements mk_testimony_statements(struct mk_group *g, struct mk_arena *arena);
/** Stores the certificates, so that it has them after a restart. */
void mk_testimony_store(struct mk_group *g);
/** Does its history leave out gap->low? Then *ret leads from there to gap->high, and has no links
 * if they are too many. false also where the history does not reach back that far. */
bool mk_testimony_refutes(struct mk_group *g, const struct mk_gap *gap, struct mk_run *ret,
                          struct mk_arena *arena);
/** It is about to leave its log for that point. */
void mk_testimony_crosses(struct mk_group *g, enum mk_crossing_kind kind,
                          const struct mk_sealed *to);
/* The certificates that Simplex's driver keeps, numbered from 0 without a gap. */
#define MK_TESTIMONY_VOTES_MAX 1024u
void mk_testimony_put_votes(struct mk_group *g, unsigned number, const struct mk_statement *s);
/** Lent from arena. false: there is none. */
bool mk_testimony_get_votes(const struct mk_store_group *disk, struct mk_statement *ret,
                            unsigned number, struct mk_arena *arena);
/** The statements and crossings in a store. Lent from arena. */
struct mk_dossier mk_testimony_stored(const struct mk_store_group *disk, struct mk_arena *arena);

/* heads.c: the newest head of a surface that a quorum has sent signatures for, which need not be
 * verified. Lent from arena and g. */
bool mk_heads_newest(struct mk_group *g, unsigned surface, struct mk_certificate *ret,
                     struct mk_arena *arena);

#endif
