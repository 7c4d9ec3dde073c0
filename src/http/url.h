/* url.h - http, https, ws and wss URLs, taken apart. */
#ifndef HTTP_URL_H
#define HTTP_URL_H

#include "env/address.h"
#include <mosaik/error.h>

struct mk_url {
    bool tls;
    char host[MK_HOST_MAX];        /* without brackets */
    char address[MK_ENDPOINT_MAX]; /* with the port, also where the scheme implies it */
    struct mk_str authority;       /* as written; borrowed from the text, as the next */
    struct mk_str target;          /* path and query, unchecked; may be empty */
};

/** MK_EINVALID; the reason does not quote the text, which may hold credentials. */
[[nodiscard]] int mk_url_parse(struct mk_url *ret, const char *text, struct mk_fault *reterr);

#endif
