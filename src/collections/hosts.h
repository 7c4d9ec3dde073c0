/* hosts.h - a reader that knows a committee's later hosts from elsewhere (reader.c).
 *
 * The keys of the first roster can sign any chain of rosters. So the chain counts only from the
 * first change that more of those hosts signed than may be Byzantine. The hosts are not stored. */
#ifndef COLLECTIONS_HOSTS_H
#define COLLECTIONS_HOSTS_H

#include "collections/certificate.h"

struct mk_reader_hosts {
    struct mk_peer v[MK_ROSTER_MAX];
    size_t n; /* 0: the first roster is trusted */
};

void mk_reader_require_hosts(struct mk_reader_memory *m, const struct mk_reader_hosts *hosts);
const struct mk_reader_hosts *mk_reader_required_hosts(const struct mk_reader_memory *m);
/** Until it is, mk_reader_accept() returns MK_ENOTFOUND; afterwards, for earlier epochs. */
bool mk_reader_is_confirmed(const struct mk_reader_memory *m);
/** Goes back to the first roster, unless it is confirmed or proves a conflict. Nothing may be lent
 * from it. */
void mk_reader_drop_unconfirmed(struct mk_reader_memory *m);
/** May this peer be asked for data? For roster changes? */
bool mk_reader_may_read_from(const struct mk_reader_memory *m, const struct mk_peer *peer);
bool mk_reader_may_learn_from(const struct mk_reader_memory *m, const struct mk_peer *peer);

#endif
