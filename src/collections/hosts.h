/* hosts.h - a reader that trusts only a committee's present members (reader.c).
 *
 * The keys of the first roster can sign any chain of rosters. So for a reader that knows later
 * hosts from elsewhere, the chain counts only from the first change that more of those hosts signed
 * than may be Byzantine. None of these settings is stored. */
#ifndef COLLECTIONS_HOSTS_H
#define COLLECTIONS_HOSTS_H

#include "collections/certificate.h"

struct mk_reader_hosts {
    struct mk_peer v[MK_ROSTER_MAX];
    size_t n; /* 0: the first roster is trusted */
};

/** Makes it a live reader, which forgets each certificate that a later roster change disproves.
 * State machines do not call this: what their memories accept is replicated state. */
void mk_reader_set_live(struct mk_reader_memory *m);
/** How often it has forgotten certificates. Data that was verified before may be false. */
uint64_t mk_reader_retractions(const struct mk_reader_memory *m);
/** Is m live, and the head of an epoch that has ended? Such a head is never the current one. */
bool mk_reader_has_ended(const struct mk_reader_memory *m, const struct mk_head *head);
/** Has it accepted a certificate of its newest epoch? */
bool mk_reader_has_present_head(const struct mk_reader_memory *m);
/** Has it accepted any certificate? */
bool mk_reader_has_head(const struct mk_reader_memory *m);
/** Checks a certificate's signatures, and that it lies within its epoch. Changes nothing.
 * MK_ESIGNATURE; MK_ENOTFOUND: its epoch is not known yet. */
[[nodiscard]] int mk_reader_check(const struct mk_reader_memory *m, const struct mk_certificate *c,
                                  struct mk_fault *reterr);

/** Copies the first MK_ROSTER_MAX of them. */
struct mk_reader_hosts mk_reader_hosts_of(struct mk_peers peers);
void mk_reader_require_hosts(struct mk_reader_memory *m, const struct mk_reader_hosts *hosts);
const struct mk_reader_hosts *mk_reader_required_hosts(const struct mk_reader_memory *m);
/** Until it is, mk_reader_accept() returns MK_ENOTFOUND; afterwards, for earlier epochs. */
bool mk_reader_is_confirmed(const struct mk_reader_memory *m);
/** Goes back to the first roster and to that trust, unless it is confirmed or proves a conflict.
 * Nothing may be lent from it. */
void mk_reader_drop_unconfirmed(struct mk_reader_memory *m, const struct mk_trust *trust);
/** Forgets all roster changes, and returns to that trust. It does nothing, and returns false, once
 * the reader has seen a conflict, or a head of a later roster than the first. */
bool mk_reader_drop_unused(struct mk_reader_memory *m, const struct mk_trust *trust);
/** May this member be asked for data? */
bool mk_reader_may_read_from(const struct mk_reader_memory *m, const struct mk_peer *peer);

#endif
