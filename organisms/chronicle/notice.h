/* notice.h - the Chronicle as a change channel: operators' entries in words, and as an Atom feed.
 *
 * Whoever the ACL admits can append any entry. An entry is a notice only if the coalition's
 * operator signed it, or the operator of the component that it is about; or if the committee
 * witnessed it and is trusted to. The functions here compare the author; the caller has checked the
 * signature (chronicle_entry_check). */
#ifndef CHRONICLE_NOTICE_H
#define CHRONICLE_NOTICE_H

#include "chronicle.h"

#ifdef __cplusplus
extern "C" {
#endif

#define CHRONICLE_FEED_MAX 100u /* notices of one feed */

/** The coalition itself, a member or a module. */
struct chronicle_subject {
    struct mk_component_ref ref; /* with its operator and its pin, where the file has them */
    struct mk_str name;          /* an organism's own name, if its file is at hand */
    struct mk_opt_id ticket_root;
};
/** What notices need to know of a coalition file. */
struct chronicle_channel {
    struct mk_str name, url; /* url: `change_channel`, or empty */
    struct coa_coalition_ids ids;
    struct mk_id sealed_as;                   /* chronicle_successor_id() */
    const struct chronicle_subject *subjects; /* the first is the coalition */
    size_t n_subjects;
    struct mk_peers committee; /* the Chronicle's first roster */
    bool trusts_members;       /* none of them lies, so what one has witnessed is a notice */
};
/** Lent from a, and independent of f. */
struct chronicle_channel chronicle_channel_of(const struct coa_coalition_file *f,
                                              struct mk_arena *a);
/** The subject with that stable id; NULL: the file has none. */
const struct mk_component_ref *chronicle_channel_find(const struct chronicle_channel *c,
                                                      const struct mk_id *stable_id);
/** Is it of a kind that the Chronicle's committee writes by itself, and by a member that the file
 * names? Those are the first publication, MemberRotated and OrganismRetired. */
bool chronicle_is_witnessed(const struct chronicle_entry *e, const struct coa_coalition_file *f);
/** Is the entry a notice? */
bool chronicle_is_notice(const struct chronicle_channel *c, const struct chronicle_entry *e);

/** Texts are terminated, and hold no control character but newlines. */
struct chronicle_notice {
    const char *kind; /* "member-added" */
    const char *component;
    const char *text;
    const char *action; /* what a holder of the channel's file must do; NULL: nothing */
};
/** Lent from a. False: the entry is no notice. */
bool chronicle_notice_of(const struct chronicle_channel *c, struct chronicle_notice *ret,
                         const struct chronicle_entry *e, struct mk_arena *a);

/** The newest notices of a log. All zero is an empty one. */
struct chronicle_feed {
    struct mk_buf entries[CHRONICLE_FEED_MAX]; /* a ring of <entry> elements */
    uint64_t count, updated_ms;
};
/** Takes the log's next entry, and keeps it if it is a notice. */
void chronicle_feed_add(struct chronicle_feed *f, const struct chronicle_channel *c,
                        const struct chronicle_entry *e);
/** Appends the Atom document (RFC 4287). The same file and entries give the same bytes. */
void chronicle_feed_print(struct mk_buf *out, const struct chronicle_feed *f,
                          const struct chronicle_channel *c);
void chronicle_feed_done(struct chronicle_feed *f);

/** A terminated copy with blanks for control characters other than newlines. Lent from a. */
const char *chronicle_printable(struct mk_str text, struct mk_arena *a);

#ifdef __cplusplus
}
#endif

#endif /* CHRONICLE_NOTICE_H */
