/* service.c - zipnet as a service (coalition/service.h), and the rules of its content. */
#include "zipnet/internal.h"

#include <string.h>

#define SERVERS_MIN 3u
#define PLACES_MIN 4u
#define CLIENTS_MIN 2u

MK_STRUCT_DEFINE(zipnet_settings, "ZipnetSettings", ZIPNET_SETTINGS_TABLE)

/* If two servers' keys give the same secret, their pads cancel. Different encodings can do that,
 * so the keys are compared by what they give. */
static int service_check_servers(struct zipnet_servers servers, struct mk_fault *reterr)
{
    static const uint8_t probe[32] = {1};
    struct mk_b32 shared[MK_ROSTER_MAX];

    if (servers.n < SERVERS_MIN)
        return mk_fault(reterr, MK_EMALFORMED, "servers: at least %u are needed", SERVERS_MIN);
    for (size_t i = 0; i < servers.n; i++) {
        if (mk_x25519(shared[i].b, probe, servers.v[i].dh.b) != 0)
            return mk_fault(reterr, MK_EMALFORMED, "servers: a dh is of small order");
        for (size_t k = 0; k < i; k++) {
            if (zipnet_key_order(&shared[k], &shared[i]) == 0)
                return mk_fault(reterr, MK_EMALFORMED, "servers: two have the same dh");
        }
    }
    return 0;
}

int zipnet_content_check(const void *content, struct mk_fault *reterr)
{
    const struct zipnet_content *c = content;

    if (mk_validate(&zipnet_content_type, c, reterr) != 0 ||
        lattice_range_check("places", c->places, PLACES_MIN, ZIPNET_PLACES_MAX, reterr) != 0 ||
        lattice_range_check("payload", c->payload, ZIPNET_PAYLOAD_MIN, ZIPNET_PAYLOAD_MAX,
                            reterr) != 0 ||
        lattice_range_check("copies", c->copies, 1, ZIPNET_COPIES_MAX, reterr) != 0 ||
        lattice_range_check("max_clients", c->max_clients, CLIENTS_MIN, ZIPNET_CLIENTS_MAX,
                            reterr) != 0 ||
        lattice_range_check("min_clients", c->min_clients, CLIENTS_MIN, c->max_clients, reterr) !=
            0 ||
        service_check_servers(c->servers, reterr) != 0)
        return MK_EMALFORMED;
    if (c->places > ZIPNET_BYTES_MAX / c->payload)
        return mk_fault(reterr, MK_EMALFORMED,
                        "places: with a payload of %u at most %u fit into a broadcast", c->payload,
                        ZIPNET_BYTES_MAX / c->payload);
    return lattice_times_check(&c->clock, (const uint32_t[]){c->open_ms, c->fold_ms, c->done_ms}, 3,
                               "open_ms, fold_ms, done_ms", reterr);
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    (void)reterr;
    if (s->member)
        *ret = zipnet_server_new(s);
    else if (s->role != NULL)
        *ret = strcmp(s->role, "aggregator") == 0 ? zipnet_aggregator_new(s) : zipnet_cover_new(s);
    return 0;
}

const struct zipnet_content zipnet_defaults = {
    .places = 60, .payload = 1024, .copies = 3, .min_clients = 3, .max_clients = 256};

const struct coa_service zipnet_service = {
    .type = "zipnet",
    .about = "Anonymous broadcast: publishes what its clients send, but not who sent what.",
    .content = {&zipnet_content_type, &zipnet_defaults,
                "clock servers aggregators open_ms fold_ms done_ms", .check = zipnet_content_check},
    .settings = {&zipnet_settings_type},
    COA_SURFACES(zipnet_surfaces),
    .machine = zipnet_machine_new,
    .driver = service_driver,
    .command = &zipnet_command_type,
    .signs = (const char *const[]){"zipnet.", NULL},
    .beside = (const char *const[]){"aggregator", "cover", NULL},
    .metrics = zipnet_metrics,
};
