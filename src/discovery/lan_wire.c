/* lan_wire.c - see lan_wire.h.
 *
 * Records of one message are gathered by name, then put together: a peer counts when its SRV and
 * its TXT are there. The only check is that the TXT names a peer and that the record's name agrees.
 * Nothing here is authenticated, so it only decides where to dial. */
#include "discovery/lan_wire.h"

#include "discovery/dns.h"
#include "env/address.h"
#include <mosaik/error.h>

#include <stdio.h>
#include <string.h>

#define SERVICE "_coalition._tcp.local"
#define SERVICE_TYPES "_services._dns-sd._udp.local"
#define NAME_HEX 40u
#define FLAG_RESPONSE 0x8000u
#define REPLY_TTL_S 10u /* for a plain DNS client, which hears no goodbye */

/* What was said of one instance. */
struct instance {
    struct mk_dns_name name, host;
    bool has_srv, has_txt;
    struct mk_lan_peer peer;
};

struct gathered {
    struct mk_dns_name service;
    struct instance v[MK_LAN_PEERS_MAX];
    unsigned n;
};

static void wire_peer_label(char out[NAME_HEX + 1], const struct mk_peer *peer)
{
    char hex[MK_ID_HEX];

    mk_peer_hex(peer, hex);
    memcpy(out, hex, NAME_HEX);
    out[NAME_HEX] = 0;
}

static struct mk_dns_name wire_instance_name(const struct mk_peer *peer)
{
    char label[NAME_HEX + 1], text[NAME_HEX + sizeof SERVICE + 1];

    wire_peer_label(label, peer);
    snprintf(text, sizeof text, "%s.%s", label, SERVICE);
    return mk_dns_name_of(text);
}

static struct mk_dns_name wire_host_name(const struct mk_peer *peer)
{
    char label[NAME_HEX + 1], text[NAME_HEX + 8];

    wire_peer_label(label, peer);
    snprintf(text, sizeof text, "%s.local", label);
    return mk_dns_name_of(text);
}

/* --- reading ------------------------------------------------------------------------------- */

/* Is it <one label>.<service>? */
static bool wire_is_instance(const struct gathered *g, const struct mk_dns_name *name)
{
    size_t label = 1u + name->b[0];

    return name->n == label + g->service.n &&
           memcmp(name->b + label, g->service.b, g->service.n) == 0;
}

static struct instance *wire_instance_get(struct gathered *g, const struct mk_dns_name *name)
{
    for (unsigned i = 0; i < g->n; i++) {
        if (mk_dns_name_eq(&g->v[i].name, name))
            return &g->v[i];
    }
    if (g->n == MK_LAN_PEERS_MAX || !wire_is_instance(g, name))
        return NULL;
    g->v[g->n].name = *name;
    return &g->v[g->n++];
}

/* "key=<64 hex>" among the strings of a TXT; the first counts (RFC 6763 section 6.4). */
static bool wire_txt_id(struct mk_id *ret, struct mk_bytes txt, const char *key)
{
    size_t n = strlen(key);

    for (size_t at = 0; at < txt.n; at += 1u + txt.p[at]) {
        struct mk_str s = {(const char *)txt.p + at + 1, txt.p[at]};

        if (s.n > txt.n - at - 1)
            return false;
        if (s.n > n && memcmp(s.p, key, n) == 0)
            return mk_id_unhex(ret, (struct mk_str){s.p + n, s.n - n}) == 0;
    }
    return false;
}

static void wire_take_txt(struct instance *i, const struct mk_dns_record *rec)
{
    struct mk_dns_name named;
    struct mk_id peer;

    if (!wire_txt_id(&peer, rec->data, "peer=") ||
        !wire_txt_id(&i->peer.universe, rec->data, "universe="))
        return;
    memcpy(i->peer.peer.b, peer.b, sizeof i->peer.peer.b);
    named = wire_instance_name(&i->peer.peer);
    i->has_txt = mk_dns_name_eq(&named, &i->name);
    i->peer.ttl_s = rec->ttl;
}

static void wire_take_srv(const struct mk_dns_reader *r, struct instance *i,
                          const struct mk_dns_record *rec)
{
    size_t at = rec->data_at + 6;

    if (rec->data.n < 7 || mk_dns_read_name(r, &at, &i->host) != 0 ||
        at != rec->data_at + rec->data.n)
        return;
    i->peer.port = (uint16_t)(256u * rec->data.p[4] + rec->data.p[5]);
    i->has_srv = i->peer.port != 0;
}

static void wire_take_record(const struct mk_dns_reader *r, struct gathered *g,
                             const struct mk_dns_record *rec)
{
    struct instance *i = rec->type == MK_DNS_SRV || rec->type == MK_DNS_TXT
                             ? wire_instance_get(g, &rec->name)
                             : NULL;

    if (i != NULL && rec->type == MK_DNS_TXT)
        wire_take_txt(i, rec);
    else if (i != NULL)
        wire_take_srv(r, i, rec);
}

/* Addresses are looked for when the hosts are known. */
static void wire_take_addresses(struct gathered *g, struct mk_dns_reader r)
{
    struct mk_dns_record rec;

    while (mk_dns_record(&r, &rec)) {
        if (rec.type != MK_DNS_A || rec.data.n != 4)
            continue;
        for (unsigned i = 0; i < g->n; i++) {
            if (!g->v[i].has_srv || !mk_dns_name_eq(&g->v[i].host, &rec.name))
                continue;
            g->v[i].peer.has_address = true;
            memcpy(g->v[i].peer.address, rec.data.p, 4);
        }
    }
}

/* Known answers of a question name only instances, and count for half of their lifetime. */
static void wire_take_known(struct mk_lan_said *ret, const struct mk_dns_reader *r,
                            const struct gathered *g, const struct mk_dns_record *rec)
{
    char hex[MK_ID_HEX];
    struct mk_dns_name name;
    struct mk_id id;
    size_t at = rec->data_at;

    if (rec->type != MK_DNS_PTR || rec->ttl < MK_LAN_TTL_S / 2 ||
        !mk_dns_name_eq(&rec->name, &g->service) || ret->n_known == MK_LAN_PEERS_MAX ||
        mk_dns_read_name(r, &at, &name) != 0 || !wire_is_instance(g, &name) ||
        name.b[0] != NAME_HEX)
        return;
    memset(hex, '0', sizeof hex);
    memcpy(hex, name.b + 1, NAME_HEX);
    if (mk_id_unhex(&id, (struct mk_str){hex, 64}) == 0)
        memcpy(ret->known[ret->n_known++].b, id.b, sizeof id.b);
}

int mk_lan_read(struct mk_lan_said *ret, struct mk_bytes message)
{
    struct gathered g = {.service = mk_dns_name_of(SERVICE)};
    struct mk_dns_reader r, records;
    struct mk_dns_question q;
    struct mk_dns_record rec;
    int rv = mk_dns_open(&r, message);

    *ret = (struct mk_lan_said){0};
    if (rv != 0)
        return rv;
    while (mk_dns_question(&r, &q))
        ret->asks |= (r.flags & FLAG_RESPONSE) == 0 && mk_dns_name_eq(&q.name, &g.service) &&
                     q.class == MK_DNS_IN && (q.type == MK_DNS_PTR || q.type == MK_DNS_ANY);
    records = r;
    while (mk_dns_record(&r, &rec)) {
        if (rec.class != MK_DNS_IN)
            continue;
        if ((r.flags & FLAG_RESPONSE) == 0)
            wire_take_known(ret, &r, &g, &rec);
        else
            wire_take_record(&r, &g, &rec);
    }
    if (r.failed || r.at != message.n)
        return MK_EMALFORMED;
    wire_take_addresses(&g, records);
    for (unsigned i = 0; i < g.n; i++) {
        if (g.v[i].has_srv && g.v[i].has_txt)
            ret->peers[ret->n_peers++] = g.v[i].peer;
    }
    return 0;
}

/* --- writing ------------------------------------------------------------------------------- */

void mk_lan_put_question(struct mk_buf *out, const struct mk_peer *known, unsigned n_known)
{
    const struct mk_dns_name service = mk_dns_name_of(SERVICE);

    mk_dns_put_header(out, 0, 1, n_known, 0);
    mk_dns_put_question(out, &service, MK_DNS_PTR);
    for (unsigned i = 0; i < n_known; i++) {
        struct mk_dns_name name = wire_instance_name(&known[i]);

        mk_dns_put_record(out, &service, MK_DNS_PTR, MK_DNS_IN, MK_LAN_TTL_S,
                          MK_BYTES(name.b, name.n));
    }
}

static void wire_put_string(struct mk_buf *out, const char *key, const char *hex)
{
    mk_buf_put_u8(out, (uint8_t)(strlen(key) + strlen(hex)));
    mk_buf_put(out, key, strlen(key));
    mk_buf_put(out, hex, strlen(hex));
}

enum wire_record { WIRE_PTR, WIRE_SRV, WIRE_TXT, WIRE_A, WIRE_TYPE, WIRE_RECORDS };
static const unsigned wire_types[WIRE_RECORDS] = {MK_DNS_PTR, MK_DNS_SRV, MK_DNS_TXT, MK_DNS_A,
                                                  MK_DNS_PTR};

static struct mk_dns_name wire_owner(enum wire_record which, const struct mk_peer *peer)
{
    if (wire_types[which] == MK_DNS_PTR)
        return mk_dns_name_of(which == WIRE_PTR ? SERVICE : SERVICE_TYPES);
    return which == WIRE_A ? wire_host_name(peer) : wire_instance_name(peer);
}

static void wire_put_data(struct mk_buf *out, enum wire_record which, const struct mk_lan_peer *p)
{
    struct mk_dns_name target = {.n = 0};

    switch (which) {
    case WIRE_PTR:
        target = wire_instance_name(&p->peer);
        break;
    case WIRE_SRV:
        mk_dns_put_u16(out, 0); /* priority, weight */
        mk_dns_put_u16(out, 0);
        mk_dns_put_u16(out, p->port);
        target = wire_host_name(&p->peer);
        break;
    case WIRE_TXT:
        wire_put_string(out, "peer=", MK_HEX(&p->peer));
        wire_put_string(out, "universe=", MK_HEX(&p->universe));
        break;
    case WIRE_A:
        mk_buf_put(out, p->address, sizeof p->address);
        break;
    case WIRE_TYPE:
        target = mk_dns_name_of(SERVICE);
        break;
    case WIRE_RECORDS:
        break;
    }
    mk_buf_put(out, target.b, target.n);
}

/* set has a bit for each wire_record. */
static void wire_put_records(struct mk_buf *out, const struct mk_lan_peer *p, unsigned set,
                             bool multicast)
{
    for (enum wire_record i = 0; i < WIRE_RECORDS; i++) {
        struct mk_dns_name name = wire_owner(i, &p->peer);
        unsigned flush = multicast && wire_types[i] != MK_DNS_PTR ? MK_DNS_FLUSH : 0;
        struct mk_buf data = {0};

        if ((set & 1u << i) == 0)
            continue;
        wire_put_data(&data, i, p);
        mk_dns_put_record(out, &name, wire_types[i], MK_DNS_IN | flush,
                          multicast ? p->ttl_s : REPLY_TTL_S, mk_buf_bytes(&data));
        mk_buf_done(&data);
    }
}

/* The set of the peer's records that a query asks for; *ret_last: the last question that does. */
static unsigned wire_asked(struct mk_dns_question *ret_last, struct mk_bytes query,
                           const struct mk_peer *peer)
{
    struct mk_dns_reader r;
    struct mk_dns_question q;
    unsigned set = 0;

    if (mk_dns_open(&r, query) != 0 || (r.flags & FLAG_RESPONSE) != 0)
        return 0;
    while (mk_dns_question(&r, &q)) {
        for (enum wire_record i = 0; i < WIRE_RECORDS; i++) {
            struct mk_dns_name name = wire_owner(i, peer);

            if ((q.class == MK_DNS_IN || q.class == MK_DNS_ANY) &&
                (q.type == wire_types[i] || q.type == MK_DNS_ANY) &&
                mk_dns_name_eq(&q.name, &name)) {
                set |= 1u << i;
                *ret_last = q;
            }
        }
    }
    return set;
}

/* A peer that leaves does not withdraw the service type, which others share. */
static unsigned wire_held(const struct mk_lan_peer *p)
{
    return 1u << WIRE_PTR | 1u << WIRE_SRV | 1u << WIRE_TXT | (p->has_address ? 1u << WIRE_A : 0) |
           (p->ttl_s > 0 ? 1u << WIRE_TYPE : 0);
}

bool mk_lan_asks_details(struct mk_bytes query, const struct mk_peer *peer)
{
    struct mk_dns_question q;

    return (wire_asked(&q, query, peer) & ~(1u << WIRE_PTR)) != 0;
}

void mk_lan_put_reply(struct mk_buf *out, const struct mk_lan_peer *p, struct mk_bytes query)
{
    struct mk_dns_question q = {0};
    unsigned set = wire_asked(&q, query, &p->peer) & wire_held(p);
    size_t start = out->n;

    if (set == 0)
        return;
    mk_dns_put_header(out, MK_DNS_RESPONSE, 1, (unsigned)__builtin_popcount(set), 0);
    memcpy(out->p + start, query.p, 2); /* the query's id */
    mk_dns_put_question(out, &q.name, q.type);
    wire_put_records(out, p, set, /* multicast= */ false);
}

void mk_lan_put_answer(struct mk_buf *out, const struct mk_lan_peer *p)
{
    mk_dns_put_header(out, MK_DNS_RESPONSE, 0, (unsigned)__builtin_popcount(wire_held(p)), 0);
    wire_put_records(out, p, wire_held(p), /* multicast= */ true);
}

/* "a.b.c.d", and nothing else. */
static bool wire_ipv4(uint8_t ret[4], const char *host)
{
    for (unsigned i = 0; i < 4; i++) {
        unsigned v = 0, digits = 0;

        for (; *host >= '0' && *host <= '9' && digits < 3; digits++)
            v = 10 * v + (unsigned)(*host++ - '0');
        if (digits == 0 || v > 255 || *host++ != (i < 3 ? '.' : 0))
            return false;
        ret[i] = (uint8_t)v;
    }
    return true;
}

void mk_lan_place(struct mk_lan_peer *p, const char *address)
{
    char host[MK_HOST_MAX];

    if (mk_address_split(address, host, &p->port) != 0)
        return;
    p->has_address = wire_ipv4(p->address, host) && p->address[0] != 0 && p->address[0] != 127;
}
