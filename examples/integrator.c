/* integrator.c - an agent that binds a coalition through its handshake: it checks the
 * pin, and uses the five modules, the ticket issuer and a price feed. Nothing that
 * it prints is believed because a server said so: all of it is covered by certificates.
 *
 *     integrator site PIN
 *
 * `coalition handshake` writes that folder and prints that fingerprint. Get the fingerprint from
 * the operator by another route than the folder. */
#include <coalition/members.h>
#include <mosaik/issuance.h>
#include <mosaik/world.h>

#include "almanac/almanac.h"
#include "atlas/atlas.h"
#include "chronicle/chronicle.h"
#include "compute/compute.h"
#include "randomness/randomness.h"
#include "price-feed/price_feed.h"
#include <superchain.h> /* coalition freeze --c examples/superchain.toml */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define WAIT_MS 30000u

static struct coa_coalition_file file;
static struct mk_env *loop;
static struct mk_network *net;
static struct mk_arena arena;
static struct mk_fault fault;

static void must(int rv, const char *what)
{
    if (rv == 0)
        return;
    fprintf(stderr, "%s: %s\n", what, fault.text[0] != '\0' ? fault.text : mk_strerror(rv));
    exit(1);
}

static int load(struct coa_loader *l, const char *path, struct mk_buf *ret, struct mk_fault *reterr)
{
    FILE *f = fopen(path, "rb");
    size_t n;

    (void)l;
    if (f == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "%s: cannot be read", path);
    n = fread(mk_buf_grow(ret, COA_FILE_MAX), 1, COA_FILE_MAX, f);
    ret->n -= COA_FILE_MAX - n;
    fclose(f);
    return n > 0 ? 0 : mk_fault(reterr, MK_ENOTFOUND, "%s: is empty, or a directory", path);
}

static struct mk_bond *bind_component(const char *name)
{
    struct coa_component c = {0};
    struct mk_bond *bond = NULL;

    /* Where the file names a member without its config, the member supplies it. */
    must(coa_file_fetch(&file, name, &(struct coa_fetch){loop, net, NULL, WAIT_MS}, &fault), name);
    must(coa_file_component(&c, &file, name, &arena, &fault), name);
    must(mk_bond_open(net, &bond, &c.reference, &fault), name);
    must(mk_bond_wait(bond, WAIT_MS, &fault), name);
    return bond;
}

/* The next item of a stream, decoded. */
static void read_next(void *ret, const char *component, const struct mk_surface_spec *stream)
{
    const struct mk_feed_options newest = {.from = MK_FEED_NEWEST};
    struct mk_feed *feed;
    struct mk_bytes item;
    uint64_t index;

    must(mk_feed_open(bind_component(component), &feed, stream, &newest, NULL, NULL), component);
    must(mk_feed_next_wait(feed, &item, &index, WAIT_MS, &arena, &fault), component);
    must(mk_decode(ret, stream->value, item, &arena, &fault), component);
    mk_feed_close(feed);
}

/* A verified copy of a map; the caller closes it. */
static struct mk_map *read_map(const char *component, const struct mk_surface_spec *spec)
{
    struct mk_map *map = NULL;

    must(mk_map_open(bind_component(component), &map, spec, NULL, NULL), component);
    must(mk_map_wait(map, 0, WAIT_MS, &fault), component);
    return map;
}

static void show_maps(void)
{
    struct mk_map *cards = read_map("atlas", &atlas_surfaces[0]);
    struct mk_map *providers = read_map("compute", &compute_surfaces[COMPUTE_PROVIDERS]);
    struct mk_id cursor = {{0}};
    struct atlas_card card;

    while (atlas_next(cards, &cursor, &card, &arena))
        printf("member %.*s, version %" PRIu64 "\n", (int)card.role.n, card.role.p, card.version);
    printf("compute providers: %zu\n", mk_map_size(providers));
    mk_map_close(providers);
    mk_map_close(cards);
}

static void show_streams(void)
{
    const struct mk_surface_spec eur_usd = price_feed_surface("EUR/USD");
    struct randomness_tick beacon;
    struct almanac_tick tick;
    struct price_tick price;
    char text[MK_ID_HEX];

    read_next(&tick, "almanac", &almanac_surfaces[ALMANAC_TICKS]);
    printf("almanac tick %" PRIu64 "\n", tick.seq);
    read_next(&beacon, "randomness", &randomness_surfaces[RANDOMNESS_BEACON]);
    mk_hex(text, beacon.value.b, sizeof beacon.value.b);
    printf("randomness round %" PRIu64 ": %s\n", beacon.round, text);
    read_next(&price, "oracle", &eur_usd);
    price_decimal_format(&price.price, text);
    printf("EUR/USD %s, seq %" PRIu64 "\n", text, price.seq);
}

/* Gets a ticket, which a gated Chronicle would ask for, and writes an entry. */
static void write_entry(const struct coa_coalition_ids *ids, const struct mk_key *key)
{
    const struct coa_module_ids *chronicle = &ids->modules[COA_CHRONICLE];
    const struct mk_ticket_request request = {
        .root = ids->tickets_root, .aud = chronicle->module_root, .write = true, .life_s = 600};
    struct chronicle_draft draft = {.kind = {chronicle_kind_Other, .u.other = {MK_STR("greeting")}},
                                    .coalition = ids->coalition_id,
                                    .payload = MK_BYTES("hello", 5)};
    struct mk_buf ticket = {0};
    uint64_t seq = 0;

    must(coa_know_issuers(&file, ids, mk_network_issuers(net), &fault), "issuer");
    must(mk_issuer_request_wait(net, &ticket, &request, WAIT_MS, &fault), "issuer");
    must(mk_network_renew(net, &(struct mk_bytes){ticket.p, ticket.n}, 1, &fault), "ticket");
    mk_buf_done(&ticket);
    chronicle_draft_sign(&draft, &chronicle->module_id, key);
    must(chronicle_append_wait(bind_component("chronicle"), &seq, &draft, WAIT_MS, &fault),
         "chronicle");
    printf("chronicle entry %" PRIu64 ", written with a ticket from the issuer\n", seq);
}

int main(int argc, char **argv)
{
    const struct mk_id compiled = coa_coalition_id(&ETHEREUM_SUPERCHAIN);
    struct coa_loader loader = {load};
    struct coa_coalition_ids ids;
    struct mk_key key;
    uint8_t seed[32];

    if (argc != 3) {
        fputs("usage: integrator HANDSHAKE PIN\n", stderr);
        return 2;
    }

    /* 1. The pin says whose keys to believe. The compiled config says only which services this
     * program was written for: anybody can run a coalition with the same one. */
    must(coa_file_open(&file, argv[1], &loader, &fault), "file");
    must(coa_file_check_pin(&file, argv[2], &fault), "pin");
    coa_coalition_derive(&file.config, &ids, NULL);
    must(mk_id_eq(&compiled, &ids.coalition_id) ? 0 : MK_EREFUSED,
         "this file is of another coalition");

    /* 2. One network handle, with a fresh key. */
    must(mk_loop_open(&loop, NULL, &fault), "loop");
    mk_entropy(loop, seed, sizeof seed);
    mk_key_from_seed(&key, seed);
    mk_wipe(seed, sizeof seed);
    must(mk_network_open(loop, &net, &(struct mk_network_options){.key = &key}, &fault), "network");
    for (size_t i = 0; i < file.peers.n; i++)
        must(mk_network_hint(net, file.peers.v[i].address, &fault), "peers");

    /* 3. Each component is bound by itself; none needs another. */
    show_maps();
    show_streams();
    write_entry(&ids, &key);

    mk_network_close(net);
    mk_loop_free(loop);
    mk_key_done(&key);
    coa_coalition_file_done(&file);
    mk_arena_done(&arena);
    return 0;
}
