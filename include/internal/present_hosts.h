/* present_hosts.h - a file or a handshake as it is today, after hosts and members have changed. Not
 * installed.
 *
 * A `committee` states a first roster, from which readers verify all later ones, so it is never
 * edited. The present hosts go into `peers`, which only says whom to dial. */
#ifndef INTERNAL_PRESENT_HOSTS_H
#define INTERNAL_PRESENT_HOSTS_H

#include <mosaik/error.h>
#include <mosaik/id.h>

struct coa_contact;
struct coa_contacts;
struct coa_handshake;
struct coa_loader;

/* These two edit the text of a coalition file, an organism file or a handshake. They change no id,
 * and do not check the result. Their errors are those of coa_text_set(). */

/** Replaces `peers`. */
int coa_amend_peers(struct mk_buf *io_text, struct coa_contacts peers, struct mk_fault *reterr);

/** Another deployment of a member organism. */
struct coa_amended_member {
    size_t index;                         /* among the coalition's organisms */
    const char *path;                     /* of its organism file; absolute */
    struct mk_bytes text;                 /* of that file */
    const struct coa_contacts *committee; /* as that file states it */
};
int coa_amend_member(struct mk_buf *io_text, const struct coa_amended_member *m,
                     struct mk_fault *reterr);

/** The present members of a component's committee. */
struct coa_present_hosts {
    struct mk_id stable_id;
    const struct coa_contact *v;
    size_t n;
    struct mk_bytes ancestry;        /* of its deployment (internal/ancestry.h), or empty */
    const struct mk_peer *operator_; /* that most of them obey; NULL if unknown */
    const bool *keeps_journal;       /* for each of v, by its own word; may be NULL */
};
/** coa_handshake_make(), with these hosts in the roll call instead of the first rosters. */
int coa_handshake_make_present(struct coa_handshake *ret, const char *path,
                               struct coa_loader *loader, const struct coa_present_hosts *v,
                               size_t n, struct mk_fault *reterr);

#endif
