/* local_network.h - what a failed connection says where macOS may have refused it. Not installed.
 *
 * Since macOS 15, a program that the user has not allowed on the local network gets EHOSTUNREACH
 * there, as it does for a machine that is off. Programs that run in Terminal or over SSH are
 * exempt, but launchd agents are not (Apple's technical note TN3179). */
#ifndef INTERNAL_LOCAL_NETWORK_H
#define INTERNAL_LOCAL_NETWORK_H

#include <stdbool.h>

#define MK_LOCAL_NETWORK_SETTING "System Settings > Privacy & Security > Local Network"
#define MK_LOCAL_NETWORK_LOG_S 600u /* a node logs such failures at most this often */

struct mk_env;
/** Has a connection of this real loop failed that way since the last call? */
bool mk_loop_lacked_local_route(struct mk_env *loop);

#endif
