/* audience.h - tells a driver how many read its component. */
#ifndef MOSAIK_AUDIENCE_H
#define MOSAIK_AUDIENCE_H

#include <mosaik/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** How many readers this member serves that surface to now. Those of other members and of replicas
 * are not counted. 0 on a replica, and for a surface that does not exist. */
unsigned mk_host_readers(const struct mk_host *h, unsigned surface);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_AUDIENCE_H */
