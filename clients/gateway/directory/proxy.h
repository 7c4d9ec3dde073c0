/* proxy.h - an agent's directory remembers the proxy through which it joined.
 *
 * MCP clients start a server without the shell's variables. The URL may contain a password, so it
 * is kept in a private file and not in the printed entry. */
#ifndef DOOR_PROXY_H
#define DOOR_PROXY_H

#include <mosaik/error.h>

#define DOOR_PROXY_FILE "proxy.json"

struct mk_env;

/** Stores the proxy variables of this process. Without any, it changes nothing. */
int door_proxy_remember(struct mk_env *loop, const char *home, struct mk_fault *reterr);
/** Copies the stored proxy and certificates of another directory, unless home has its own. */
int door_proxy_inherit(struct mk_env *loop, const char *home, const char *from,
                       struct mk_fault *reterr);
/** Has the loop use the stored proxy, unless the variables name one. No error quotes the URL. It
 * also recalls the certificates (roots.h). */
int door_proxy_and_roots_recall(struct mk_env *loop, const char *home, struct mk_fault *reterr);

#endif
