/* oauth.h - verifies the access tokens of an authorization server, and follows its keys. */
#ifndef DOOR_OAUTH_H
#define DOOR_OAUTH_H

#include <coalition/tool.h>

struct door_oauth;

struct door_access {
    struct mk_id caller; /* the hash of the subject, so that a consent outlasts a token's renewal */
    bool may_write;
    bool may_read_history; /* as far as the mandate allows it */
};

/** Reads --issuer, --auth-server and --audience; t and loop are borrowed. Returns an exit status.
 * *ret is given: door_oauth_close(), for which NULL is fine. */
int door_oauth_open(struct door_oauth **ret, struct mk_env *loop, struct coa_tool *t);
void door_oauth_close(struct door_oauth *o);
/** url is the gateway's. Returns 0, or an HTTP status with a reason for the client: 401, 403 (no
 * scope), or 503 (the keys could not be fetched). */
unsigned door_oauth_verify(struct door_oauth *o, struct door_access *ret, struct mk_bytes token,
                           const char *url, struct mk_fault *reterr);

#endif
