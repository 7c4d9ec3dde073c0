/* path.h - the way that a link's bytes take to its peer. */
#ifndef NET_PATH_H
#define NET_PATH_H

#include "net/net.h"

enum mk_path_kind {
    MK_PATH_DIRECT,
    MK_PATH_PROXY,  /* we dialed it through a proxy; the other side sees a direct link */
    MK_PATH_RELAYED /* a third peer carries it; both sides see that */
};

struct mk_path {
    enum mk_path_kind kind;
    struct mk_peer relay; /* if relayed */
};

/** A relayed link's mk_link_remote() names the relay and cannot be dialed. */
struct mk_path mk_link_path(const struct mk_link *l);
/** Of a monitored, relayed link: another relay that has lately agreed to carry it; lent. NULL:
 * none. */
const struct mk_peer *mk_link_spare_relay(const struct mk_link *l);
const char *mk_path_name(enum mk_path_kind kind); /* "direct", "proxy", "relayed" */

#endif /* NET_PATH_H */
