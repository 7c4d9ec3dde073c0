/* address.h - "host:port", and "[v6]:port". */
#ifndef ENV_ADDRESS_H
#define ENV_ADDRESS_H

#include <mosaik/bytes.h>

#define MK_HOST_MAX 256u     /* with the terminator */
#define MK_ENDPOINT_MAX 264u /* host, colon, port, terminator */

/** Takes an address apart; brackets are not part of ret_host. Port 0 is allowed.
 * MK_EINVALID: no colon, an empty or too long host, a port that is no number below
 * 65536, or a second colon outside brackets. */
int mk_address_split(const char *address, char ret_host[MK_HOST_MAX], uint16_t *ret_port);

/** Is it made only of what names and numeric addresses are made of? */
bool mk_host_is_plain(const char *host);
int mk_address_hex_digit(char c); /* its value, or -1 */

/** IPv6, and IPv4 as ::ffff:a.b.c.d. */
struct mk_ip {
    uint8_t b[16];
};
[[nodiscard]] bool mk_ip_parse(struct mk_ip *ret, struct mk_str text);
bool mk_ip_is_v4(const struct mk_ip *ip);
/** Do their first bits, of 128, agree? */
bool mk_ip_in(const struct mk_ip *ip, const struct mk_ip *network, unsigned bits);

/** From the most local on. A name counts as private, since it may resolve to anything. */
enum mk_host_scope { MK_HOST_LINK_LOCAL, MK_HOST_LOOPBACK, MK_HOST_PRIVATE, MK_HOST_PUBLIC };
enum mk_host_scope mk_host_scope(const char *host);

#endif
