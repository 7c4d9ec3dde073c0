/* origins.h - the web pages that may open a link to a node. It is not installed. */
#ifndef INTERNAL_ORIGINS_H
#define INTERNAL_ORIGINS_H

#include <mosaik/bytes.h>
#include <mosaik/text.h>

#define MK_ORIGIN_RULE                                                                             \
    "write it as a page's location.origin, such as https://app.example or http://localhost:5173: " \
    "in lower case, with no path, wildcard or default port"

struct mk_origins {
    const struct mk_str *v;
    size_t n;
};

static inline bool mk_origins_have(struct mk_origins all, struct mk_str origin)
{
    for (size_t i = 0; i < all.n; i++)
        if (mk_str_eq(all.v[i], origin))
            return true;
    return false;
}

/** Whether it follows MK_ORIGIN_RULE. Anything else would match no page, or, as "null", any. */
[[nodiscard]] bool coa_origin_is_valid(struct mk_str origin);
/** The `origins` of a node file's text, in a; none if they are invalid. */
struct mk_origins coa_origins_read(struct mk_bytes text, struct mk_arena *a);

struct mk_network;
/** From now on, pages of exactly these origins (borrowed) may connect. */
void mk_network_allow_origins(struct mk_network *n, struct mk_origins origins);
struct mk_net;
void mk_net_allow_origins(struct mk_net *net, struct mk_origins origins);

#endif
