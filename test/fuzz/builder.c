/* builder.c - requests to the builder API of a relay's member that has a block for one slot.
 *
 * Requests end with a zero byte. Each is a byte of flags, a path, a newline and a body. No fuzzer
 * guesses a signature, so the target signs where a flag says so. The member keeps each validator's
 * newest signed registration and no other, bids only if the proposer's names the block's payee, and
 * shows the transactions only for the proposer's signature on that bid. An input is accepted if its
 * last request succeeds. */
#include "blocks.h"
#include "http_bed.h"

#include "chains/ssz.h"
#include "node/node.h"
#include "relay/driver.h"
#include "relay/ssz.h"
#include "web/json.h"

/* NOLINTNEXTLINE(bugprone-suspicious-include): only its struct takes items without a certificate */
#include "lattice/input.c" /* NOLINT(bugprone-suspicious-include) */

#include <string.h>

#define POST 1u /* bits of the flags */
#define SIGNED 2u
#define BY_OTHER 4u /* a block is signed by the validator whose slot it is not */
#define SSZ 8u      /* for the answer, and for a signed block that has such an encoding */
#define FLAGS(bits) ((uint8_t)('0' | (bits)))

#define SLOT 7u
#define SLOT_MS 12000u
#define PROPOSER_INDEX 5u
#define REQUESTS_MAX 6u
#define UNSURE_S 60u /* around now, a timestamp's fate depends on when it arrives */
#define VALIDATORS_PATH "/eth/v1/builder/validators"
#define HEADER_PATH "/eth/v1/builder/header/"
#define UNBLIND_PATH "/eth/v1/builder/blinded_blocks"
#define PUBLISH_PATH "/eth/v2/builder/blinded_blocks"

enum { PROPOSER, OTHER, VALIDATORS };

static const struct evm_address payee = {{0xee}};
static const struct evm_word beacon_root = {{0xbb}};
static const struct atelier_candidate candidate = {SLOT, .parent = {{0xaa}}};

/* What is the same for all inputs. */
static struct {
    struct mk_scalar secrets[VALIDATORS];
    struct mk_b48 keys[VALIDATORS];
    struct mk_bytes tx;
    struct atelier_block block;
    const char *header_path;
    json_t *tx_json, *spec;
    struct mk_arena arena;
} fixed;

struct member {
    struct mk_node node;
    struct mk_mirror mirror;
    struct mk_host host;
    struct relay machine;
    struct relay_driver driver;
    struct lattice_input inputs[2];
    struct lattice_item items[2];
    struct mk_http_server beacon;
    struct fuzz_client client;
    /* What the validators know. */
    bool registered[VALIDATORS];
    struct relay_registration newest[VALIDATORS];
    json_t *bid;
    bool shown, succeeded; /* by the last request */
};

/* --- the member ------------------------------------------------------------------------------- */

static void builder_prepare(void)
{
    static const uint8_t bloom[256];
    const struct lattice_payload payload = {
        {.logs_bloom = {bloom, sizeof bloom}}, {true}, {true, beacon_root}};

    if (fixed.spec != NULL)
        return;
    for (unsigned i = 0; i < VALIDATORS; i++) {
        const struct mk_id seed = mk_hash(MK_BYTES(&i, sizeof i));

        mk_scalar_reduce(&mk_bls_g1, &fixed.secrets[i], MK_ID_BYTES(&seed));
        fixed.keys[i] = relay_public_key(&fixed.secrets[i]);
    }
    fixed.tx = evm_tx_signed(&(struct evm_tx){.chain_id = 1, .to = payee},
                             &(struct evm_account){{1}}, &fixed.arena);
    fixed.block = (struct atelier_block){
        SLOT, {&fixed.tx, 1}, lattice_payload_encode(&payload, &fixed.arena)};
    fixed.tx_json = evm_json_data(fixed.tx);
    fixed.header_path = mk_arena_printf(&fixed.arena, HEADER_PATH "%u/0x%s/0x%s", SLOT,
                                        MK_HEX(&candidate.parent), MK_HEX(&fixed.keys[PROPOSER]));
    fixed.spec = json_pack("{sssssi}", "ELECTRA_FORK_EPOCH", "0", "ELECTRA_FORK_VERSION",
                           "0x00000000", "MAX_BYTES_PER_TRANSACTION", 1024);
    json_object_update(fixed.spec, fuzz_beacon_spec());
}

static bool builder_has_tx(struct mk_bytes body)
{
    const struct mk_str hex = web_str(fixed.tx_json);

    return body.n > 0 && (memmem(body.p, body.n, hex.p, hex.n) != NULL ||
                          memmem(body.p, body.n, fixed.tx.p, fixed.tx.n) != NULL);
}

static void builder_beacon_asked(struct mk_http_server *s, struct mk_http_asked *a,
                                 const struct mk_http_message *block)
{
    mk_container_of(s, struct member, beacon)->shown |= builder_has_tx(block->body);
    relay_answer(a, RELAY_OK, "");
}

static void builder_woken(struct mk_task *t)
{
    (void)t;
}

static struct lattice_input *builder_input(struct member *m, unsigned i, const void *value)
{
    m->items[i] = (struct lattice_item){SLOT, value};
    mk_list_init(&m->inputs[i].items);
    mk_list_add_tail(&m->inputs[i].items, &m->items[i].node);
    return &m->inputs[i];
}

static void builder_start(struct member *m, struct world *w)
{
    struct relay_driver *d = &m->driver;

    m->node.env = world_node(w, 0);
    mk_slewed_start(&m->mirror.clock, m->node.env);
    m->host = (struct mk_host){&m->node, .mirror = &m->mirror};
    m->machine.base.state.machine.revision = 1;
    m->beacon = (struct mk_http_server){builder_beacon_asked, .body_max = MK_VALUE_MAX};
    FUZZ_CHECK(mk_http_listen(world_node(w, 2), &m->beacon, "127.0.0.1:5052", NULL) == 0);
    d->base.host = &m->host;
    d->base.loop = m->node.env;
    d->base.machine = &m->machine.base;
    d->base.clock = (struct lattice_clock){world_wall_ms(w, 0) - (uint64_t)SLOT * SLOT_MS, SLOT_MS};
    d->base.task.cb = builder_woken;
    d->machine = &m->machine;
    d->candidates = builder_input(m, 0, &candidate);
    d->blocks = builder_input(m, 1, &fixed.block);
    d->bls = fixed.secrets[OTHER];
    d->beacon.url = "http://n2:5052";
    d->beacon.spec = fixed.spec;
    d->beacon.has_genesis = true;
    d->beacon.proposers[SLOT] = (struct relay_proposer){SLOT, PROPOSER_INDEX, fixed.keys[PROPOSER]};
    d->builder.address = "127.0.0.1:18550";
    FUZZ_CHECK(relay_builder_start(d, NULL) == 0);
}

/* --- the validators --------------------------------------------------------------------------- */

static void builder_sign(json_t *io, unsigned by, struct mk_id root, uint32_t domain)
{
    root = relay_signing_root(root, domain, (struct relay_fork){{0}}, MK_ZERO_ID);
    json_object_set_new(io, "signature", relay_sign(&fixed.secrets[by], root));
}

static void builder_sign_registration(struct member *m, json_t *io)
{
    const uint64_t now = mk_host_time_ms(&m->host) / 1000;
    struct relay_registration r = {0};

    if (lattice_json_read(&r, &relay_registration_type, json_object_get(io, "message"),
                          LATTICE_BEACON, NULL, NULL) != 0 ||
        (r.timestamp > now && r.timestamp < now + UNSURE_S))
        return;
    for (unsigned i = 0; i < VALIDATORS; i++) {
        if (memcmp(&r.pubkey, &fixed.keys[i], sizeof r.pubkey) != 0)
            continue;
        builder_sign(io, i,
                     SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(MK_ID_BYTES(&r.fee_recipient), 0),
                                          signer_ssz_number(r.gas_limit),
                                          signer_ssz_number(r.timestamp),
                                          signer_ssz_merkleize(MK_ID_BYTES(&r.pubkey), 0)),
                     SIGNER_DOMAIN_BUILDER);
        if (r.timestamp <= now && (!m->registered[i] || r.timestamp > m->newest[i].timestamp)) {
            m->registered[i] = true;
            m->newest[i] = r;
        }
    }
}

/* What the body lacks is taken from the bid. True if the block has earned the transactions. */
static bool builder_sign_block(struct member *m, json_t *io, unsigned by)
{
    json_t *message = json_object_get(io, "message"), *body = json_object_get(message, "body");
    struct relay_hasher h = {fixed.spec};
    struct relay_proposal p = {0};

    if (m->bid == NULL || !web_get_u64(&p.slot, message, "slot") ||
        !web_get_u64(&p.proposer_index, message, "proposer_index") ||
        !EVM_BOOST_READ(&p.parent_root, message, "parent_root") ||
        !EVM_BOOST_READ(&p.state_root, message, "state_root"))
        return false;
    json_object_update_missing(body, m->bid);
    if (!web_has(body, "execution_payload_header"))
        json_object_set(body, "execution_payload_header", json_object_get(m->bid, "header"));
    p.body = relay_body_roots(&h, body);
    builder_sign(io, by, relay_block_root(&p), SIGNER_DOMAIN_BLOCK);
    return by == PROPOSER && p.slot == SLOT && p.proposer_index == PROPOSER_INDEX &&
           evm_word_eq(&p.parent_root, &beacon_root) && relay_body_has(&h, &p.body, m->bid);
}

static void builder_check_registry(const struct member *m)
{
    const struct coa_table *kept = &m->driver.builder.registry.validators;

    FUZZ_CHECK(kept->n == (size_t)m->registered[PROPOSER] + m->registered[OTHER]);
    for (unsigned i = 0; i < VALIDATORS; i++) {
        const struct relay_registered *r = coa_table_find(kept, &fixed.keys[i]);
        const struct relay_registration *newest = &m->newest[i];

        FUZZ_CHECK(m->registered[i] == (r != NULL));
        FUZZ_CHECK(r == NULL ||
                   (r->message.timestamp == newest->timestamp &&
                    r->message.gas_limit == newest->gas_limit &&
                    evm_address_eq(&r->message.fee_recipient, &newest->fee_recipient)));
    }
}

static json_t *builder_read_answer(const struct mk_http_message *request,
                                   const struct mk_http_message *answer)
{
    const bool is_ssz = mk_str_is(mk_http_value(answer, "Content-Type"), RELAY_SSZ_TYPE);
    const bool is_post = mk_str_is(request->method, "POST");
    json_t *data = NULL;

    FUZZ_CHECK(is_ssz == (mk_http_value(answer, "Eth-Consensus-Version").n > 0 &&
                          relay_ssz_is_preferred(mk_http_value(request, "Accept"))));
    if (!is_ssz)
        return answer->body.n > 0 ? relay_json_of(answer) : NULL;
    FUZZ_CHECK(relay_ssz_decode(&data, is_post ? RELAY_PAYLOAD_AND_BLOBS : RELAY_SIGNED_BID,
                                answer->body, fixed.spec, NULL) == 0);
    return json_pack("{so}", "data", data);
}

static void builder_judge(struct fuzz_client *c, const struct mk_http_message *request,
                          const struct mk_http_message *answer)
{
    struct member *m = mk_container_of(c, struct member, client);
    json_t *body = builder_read_answer(request, answer);
    json_t *bid = json_object_get(json_object_get(body, "data"), "message");
    const bool is_paid =
        m->registered[PROPOSER] && evm_address_eq(&m->newest[PROPOSER].fee_recipient, &payee);
    struct mk_arena arena = {0};
    const char *path = mk_arena_str(&arena, mk_http_path(request, &arena)).p;

    FUZZ_CHECK(answer->status < RELAY_BAD_REQUEST || web_get_str(body, "message").n > 0);
    if (mk_str_is(request->method, "GET") && mk_str_is(request->target, fixed.header_path))
        FUZZ_CHECK(is_paid == (bid != NULL));
    if (bid != NULL) {
        FUZZ_CHECK(is_paid && strcasestr(path, MK_HEX(&candidate.parent)) != NULL &&
                   strcasestr(path, MK_HEX(&fixed.keys[PROPOSER])) != NULL);
        json_decref(m->bid);
        m->bid = json_incref(bid);
    }
    m->shown |= builder_has_tx(answer->body);
    m->succeeded = answer->status < RELAY_BAD_REQUEST;
    mk_arena_done(&arena);
    json_decref(body);
}

static void builder_request(struct member *m, struct world *w, struct mk_str rest)
{
    const unsigned flags = (uint8_t)rest.p[0];
    struct mk_buf body = {0}, request = {0};
    struct mk_str path;
    bool earned = false, is_ssz;
    json_t *j;

    rest = (struct mk_str){rest.p + 1, rest.n - 1};
    path = mk_str_cut(&rest, '\n');
    j = (flags & POST) != 0 && (flags & SIGNED) != 0 && rest.n > 0
            ? relay_json_of(&(struct mk_http_message){.body = mk_str_bytes(rest)})
            : NULL;
    for (size_t i = 0; mk_str_is(path, VALIDATORS_PATH) && i < json_array_size(j); i++)
        builder_sign_registration(m, json_array_get(j, i));
    if (mk_str_is(path, UNBLIND_PATH) || mk_str_is(path, PUBLISH_PATH))
        earned = builder_sign_block(m, j, (flags & BY_OTHER) != 0 ? OTHER : PROPOSER);
    is_ssz =
        (flags & SSZ) != 0 && relay_ssz_encode(&body, RELAY_SIGNED_BLOCK, j, fixed.spec, NULL) == 0;
    body.n = is_ssz ? body.n : 0;
    if (is_ssz)
        json_decref(j);
    else if (j != NULL)
        web_put(&body, j);
    else
        mk_buf_put(&body, rest.p, rest.n);
    mk_buf_printf(&request, "%s %.*s HTTP/1.1\r\nHost: n0\r\n%s%sContent-Length: %zu\r\n\r\n",
                  (flags & POST) != 0 ? "POST" : "GET", (int)path.n, path.p,
                  (flags & SSZ) != 0 ? "Accept: " RELAY_SSZ_TYPE "\r\n" : "",
                  is_ssz ? "Content-Type: " RELAY_SSZ_TYPE "\r\n" : "", body.n);
    mk_buf_put(&request, body.p, body.n);
    m->shown = m->succeeded = false;
    fuzz_client_send(&m->client, w, "n0:18550", mk_buf_bytes(&request));
    do
        world_run(w, FUZZ_ROUND_MS);
    while (!mk_list_empty(&m->driver.builder.registry.batches));
    fuzz_client_finish(&m->client, SIZE_MAX);
    FUZZ_CHECK(m->shown == earned);
    builder_check_registry(m);
    mk_buf_done(&request);
    mk_buf_done(&body);
}

bool fuzz_builder_api(const uint8_t *p, size_t n)
{
    struct mk_str rest = mk_bytes_str(MK_BYTES(p, n));
    struct member *m;
    struct world *w;
    bool accepted;

    builder_prepare();
    m = mk_alloc(sizeof *m);
    w = world_new(1);
    m->client.judge = builder_judge;
    builder_start(m, w);
    for (unsigned i = 0; i < REQUESTS_MAX && rest.n > 0; i++) {
        const struct mk_str request = mk_str_cut(&rest, '\0');

        if (request.n > 0)
            builder_request(m, w, request);
    }
    accepted = m->succeeded;
    relay_builder_stop(&m->driver.builder);
    mk_http_close(&m->beacon);
    world_free(w);
    json_decref(m->bid);
    mk_free(m);
    return accepted;
}

/* --- requests --------------------------------------------------------------------------------- */

static void builder_put_request(struct mk_buf *out, unsigned flags, const char *path, json_t *taken)
{
    mk_buf_printf(out, "%c%s\n", FLAGS(flags), path);
    if (taken != NULL)
        web_put(out, taken);
    mk_buf_put_u8(out, 0);
}

/* Its signature is the point at infinity. */
static json_t *builder_make_registration(struct fuzz_random *r, struct mk_b48 key)
{
    const struct relay_registered made = {{key, payee, fuzz_odd_number(r), fuzz_below(r, 3)},
                                          {{0xc0}}};

    return lattice_json_of(&relay_registered_type, &made, LATTICE_BEACON);
}

static json_t *builder_make_block(struct fuzz_random *r)
{
    struct mk_buf text = {0};
    json_t *body;

    fuzz_make_blinded_block(r, &text);
    body = web_parse(mk_buf_bytes(&text), NULL);
    mk_buf_done(&text);
    json_object_del(body, "execution_payload_header");
    json_object_del(body, "blob_kzg_commitments");
    json_object_del(body, "execution_requests");
    return json_pack("{s{sososososo}}", "message", "slot", evm_json_decimal(SLOT), "proposer_index",
                     evm_json_decimal(PROPOSER_INDEX), "parent_root",
                     evm_json_data(MK_ID_BYTES(&beacon_root)), "state_root",
                     evm_json_data(MK_ID_BYTES(&MK_ZERO_ID)), "body", body);
}

void fuzz_make_builder_api(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const reads[] = {"/eth/v1/builder/status", RELAY_BOOST_VALIDATORS};
    static const char *const routes[] = {UNBLIND_PATH, PUBLISH_PATH};
    static const struct mk_b48 infinity = {{0xc0}};
    const uint64_t second = fuzz_below(r, VALIDATORS + 1);
    const unsigned encoding = fuzz_below(r, 2) == 0 ? SSZ : 0;
    json_t *list;

    builder_prepare();
    builder_put_request(out, POST, VALIDATORS_PATH, /* without the validator's signature */
                        json_pack("[o]", builder_make_registration(r, fixed.keys[PROPOSER])));
    list = json_pack("[o]", builder_make_registration(r, fixed.keys[PROPOSER]));
    json_array_append_new(
        list, builder_make_registration(r, second < VALIDATORS ? fixed.keys[second] : infinity));
    builder_put_request(out, POST | SIGNED, VALIDATORS_PATH, list);
    builder_put_request(out, 0, FUZZ_ANY(r, reads), NULL);
    builder_put_request(out, encoding, fixed.header_path, NULL);
    for (uint64_t left = 1 + fuzz_below(r, 2); left > 0; left--) {
        const char *route = FUZZ_ANY(r, routes);

        builder_put_request(out, POST | SIGNED | encoding | (left > 1 ? BY_OTHER : 0), route,
                            builder_make_block(r));
    }
}
