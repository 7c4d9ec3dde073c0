/* authored.h - a map whose entries have authors, earlier versions and a quota for each author. It
 * is revisions 2 to 4 of a society's `memory` (docs/spec/notes.md). */
#ifndef INTERNAL_AUTHORED_H
#define INTERNAL_AUTHORED_H

#include <mosaik/machine.h>

#define MK_AUTHORED_OVERHEAD 256u      /* bytes that a version costs besides its key and value */
#define MK_AUTHORED_QUOTA (4u << 20)   /* of current entries, which every author may have */
#define MK_AUTHORED_TOTAL (128u << 20) /* of all versions that have an author */
#define MK_AUTHORED_KEEP_MS (UINT64_C(90) * 24 * 60 * 60 * 1000)
#define MK_AUTHORED_PAGE 8000u /* bytes of values in one answer */

#define MK_AUTHORED_VERSION_TABLE(F, S)                                                    \
    F(S, mk_u64, id) /* grows with every change */                                         \
    F(S, mk_blob, key)                                                                     \
    F(S, mk_blob, value)                                                                   \
    F(S, mk_u32, bytes)         /* of the whole value */                                   \
    F(S, mk_opt_peer, author)   /* none: it is older than the revision */                  \
    F(S, mk_u64, written_ms)    /* 0, here and below: not dated yet */                     \
    F(S, mk_u64, ended)         /* the id of the change that ended it; 0: it is current */ \
    F(S, mk_opt_peer, ended_by) /* none: a lease expired */                                \
    F(S, mk_u64, ended_ms)                                                                 \
    F(S, mk_bool, deleted) /* and not replaced */
MK_STRUCT_DECLARE(mk_authored_version, MK_AUTHORED_VERSION_TABLE)
MK_SEQ_DECLARE(mk_authored_versions, mk_authored_version)

#define MK_AUTHORED_QUERY_TABLE(F, S)                           \
    F(S, mk_opt_blob, key) /* pc(key) */                        \
    F(S, mk_blob, prefix)  /* of the key's text */              \
    F(S, mk_u64, from)     /* the greatest id */                \
    F(S, mk_u64, offset)   /* in the value of version `from` */ \
    F(S, mk_u8, limit)
MK_STRUCT_DECLARE(mk_authored_query, MK_AUTHORED_QUERY_TABLE)

/** Newest first. Keys and values are texts without their length prefix. A value that is longer than
 * a page continues on the next. */
#define MK_AUTHORED_PAGE_TABLE(F, S)                                \
    F(S, mk_authored_versions, versions)                            \
    F(S, mk_u64, from) /* of the next query; 0: there is no more */ \
    F(S, mk_u64, offset)
MK_STRUCT_DECLARE(mk_authored_page, MK_AUTHORED_PAGE_TABLE)

#define MK_AUTHORED_ARCHIVED_SINCE 4u /* the revision */
#define MK_AUTHORED_ARCHIVED_MAX 256u
/** A command that starts with these two bytes continues with pc(AuthoredArchived). */
#define MK_AUTHORED_ARCHIVED_PREFIX MK_BYTES("\x00\x7f", 2)
MK_SEQ_DECLARE(mk_authored_ids, mk_u64)
/** A committee member has archived these ended versions. This replaces its earlier report. */
#define MK_AUTHORED_ARCHIVED_TABLE(F, S) F(S, mk_authored_ids, ids)
MK_STRUCT_DECLARE(mk_authored_archived, MK_AUTHORED_ARCHIVED_TABLE)

/** The same for pc(AuthoredAdmins): a committee member's list of those who may erase any version.
 */
#define MK_AUTHORED_ADMINS_PREFIX MK_BYTES("\x00\x7e", 2)
#define MK_AUTHORED_ADMINS_MAX 256u
MK_SEQ_DECLARE(mk_authored_admins, mk_peer)

/** The same for pc(AuthoredErase), whose answer is pc(AuthoredErased). */
#define MK_AUTHORED_ERASE_PREFIX MK_BYTES("\x00\x7d", 2)
#define MK_AUTHORED_ERASED "[erased]"
#define MK_AUTHORED_ERASE_DAILY 1000u     /* commands of one key */
#define MK_AUTHORED_ERASED_OF_OTHERS 50u  /* versions a day, by one key */
#define MK_AUTHORED_ERASED_BY_ADMINS 200u /* ... and by all */
#define MK_AUTHORED_CUTS_MAX 1024u
#define MK_AUTHORED_CUT_TABLE(F, S) \
    F(S, mk_u32, offset)            \
    F(S, mk_u32, length)
MK_STRUCT_DECLARE(mk_authored_cut, MK_AUTHORED_CUT_TABLE)
MK_SEQ_DECLARE(mk_authored_cuts, mk_authored_cut)
/** If the first version is current, its entry is removed; or, with cuts, written anew without these
 * bytes of its text. */
#define MK_AUTHORED_ERASE_TABLE(F, S) \
    F(S, mk_authored_ids, ids)        \
    F(S, mk_authored_cuts, cuts)      \
    F(S, mk_bool, keys) /* the versions lose their keys too */
MK_STRUCT_DECLARE(mk_authored_erase, MK_AUTHORED_ERASE_TABLE)
#define MK_AUTHORED_ERASED_TABLE(F, S) \
    F(S, mk_u32, erased)               \
    F(S, mk_u32, denied) /* of others, or over the limit */
MK_STRUCT_DECLARE(mk_authored_erased, MK_AUTHORED_ERASED_TABLE)

/** An erased version has no bytes, and its value is this, the eraser's key in hex, and "]". No
 * writer can forge that. */
#define MK_AUTHORED_ERASED_BY "[erased by "
static inline bool mk_authored_is_erased(const struct mk_authored_version *v)
{
    return v->bytes == 0 && v->value.n > 0;
}

struct mk_authored;
/** Lent as m is. NULL: m is another machine, or its revision keeps no versions. */
const struct mk_authored *mk_collections_versions(const struct mk_machine *m);
/** The ended versions in the order of their ends; NULL past the last. */
const struct mk_authored_version *mk_authored_ended_at(const struct mk_authored *t, size_t i);
/** What all versions cost against MK_AUTHORED_TOTAL, and what one does. */
uint64_t mk_authored_used(const struct mk_authored *t);
uint64_t mk_authored_cost_of(const struct mk_authored_version *v);
struct mk_authored_usage {
    uint64_t current, ended;
};
/** What an author's versions cost. */
struct mk_authored_usage mk_authored_usage_of(const struct mk_authored *t,
                                              const struct mk_peer *author);
/** How many commands have erased something. */
uint64_t mk_authored_erasures(const struct mk_authored *t);
/** Is this that member's list of admins? member is NULL without majority trust. */
bool mk_authored_has_admins(const struct mk_authored *t, const struct mk_peer *member,
                            struct mk_authored_admins admins);
/** A version's key or value without its length prefix. */
struct mk_bytes mk_authored_text(struct mk_bytes encoded);

/** Gives those revisions to a new mk_collections_machine_new() whose only surface is a map. */
void mk_collections_keep_authors(struct mk_machine *m);
/** Was that called for m, which may be any machine? Then it erases, in whichever revision it is. */
bool mk_collections_will_erase(const struct mk_machine *m);

#endif
