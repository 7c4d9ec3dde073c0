/* builder.c - the builder API, by which a beacon node or mev-boost takes blocks from a member.
 *
 * It bids the header of the slot's candidate, and gives the payload away only for the proposer's
 * signature on a block with that header. That signature goes to the log as a Proposal. Each other
 * member checks it against its own beacon node, which says whose slot it is, and repeats it. */
#include "chains/ssz.h"
#include "relay/driver.h"
#include "relay/ssz.h"
#include "web/http.h"

#include <inttypes.h>
#include <string.h>

#define PUBLISH_PATH "/eth/v2/beacon/blocks?broadcast_validation=consensus_and_equivocation"
#define VERSION_FIELD "Eth-Consensus-Version"
#define BODY_MAX (8u << 20) /* 18,000 registrations in JSON */
#define CALLS_MAX 16u
#define DUTIES_AHEAD 64u

#define BUILDER_DRIVER_OF(s) mk_container_of(s, struct relay_driver, builder.server)

/** A slot's block as the API shows it. */
struct builder_block {
    const struct atelier_candidate *candidate;
    const struct relay_proposer *proposer;
    const char *version;
    struct relay_fork fork;
    struct evm_address payee;
    struct lattice_opt_hash beacon_root;
    json_t *contents; /* execution_payload, blobs_bundle, execution_requests */
    json_t *bid;      /* a BuilderBid without its key */
    struct relay_hasher hasher;
};

static json_t *builder_header(struct relay_hasher *h, json_t *payload)
{
    const struct mk_id txs =
        relay_root(h, RELAY_TRANSACTIONS, json_object_get(payload, "transactions"));
    const struct mk_id withdrawals =
        relay_root(h, RELAY_WITHDRAWALS, json_object_get(payload, "withdrawals"));
    json_t *header = json_copy(payload);

    json_object_del(header, "transactions");
    json_object_del(header, "withdrawals");
    json_object_set_new(header, "transactions_root", evm_json_data(MK_ID_BYTES(&txs)));
    json_object_set_new(header, "withdrawals_root", evm_json_data(MK_ID_BYTES(&withdrawals)));
    return header;
}

/** io is zeroed, and needs builder_block_done() in any case. */
static int builder_block_open(struct builder_block *io, const struct relay_driver *d, uint64_t slot,
                              struct mk_fault *reterr)
{
    const struct lattice_item *c = lattice_input_find(d->candidates, slot);
    const struct lattice_item *item = lattice_input_find(d->blocks, slot);
    const struct atelier_block *block = item != NULL ? item->value : NULL;
    struct evm_tx last;
    int rv;

    if (c == NULL || block == NULL || block->txs.n == 0 || !lattice_is_revised(d->base.machine) ||
        evm_tx_decode(&last, NULL, block->txs.v[block->txs.n - 1], NULL) != 0)
        return mk_fault(reterr, MK_ENOTFOUND, "the slot has no block of this lattice");
    io->candidate = c->value;
    io->payee = last.to;
    io->proposer = relay_beacon_proposer(&d->beacon, slot);
    if (io->proposer == NULL)
        return mk_fault(reterr, MK_ESTALE, "the beacon node has not named the slot's proposer");
    io->version = relay_beacon_fork(&d->beacon, &io->fork, slot);
    if (io->version == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "the builder API is served for Electra and Fulu");
    rv = relay_boost_contents(&io->contents, &io->beacon_root, block, reterr);
    if (rv != 0)
        return rv;
    io->hasher.spec = d->beacon.spec;
    io->bid =
        json_pack("{sos[]sO*so}", "header",
                  builder_header(&io->hasher, json_object_get(io->contents, "execution_payload")),
                  "blob_kzg_commitments", "execution_requests",
                  json_object_get(io->contents, "execution_requests"), "value",
                  evm_json_decimal(io->candidate->value));
    return 0;
}

static void builder_block_done(struct builder_block *b)
{
    json_decref(b->contents);
    json_decref(b->bid);
}

/** Answers in the encoding that the request prefers. data is taken. */
static void builder_answer_data(struct mk_http_asked *a, const struct mk_http_message *request,
                                const struct builder_block *b, enum relay_object what, json_t *data)
{
    const struct mk_http_field fields[] = {*WEB_FIELD(VERSION_FIELD, b->version),
                                           *WEB_FIELD("Content-Type", RELAY_SSZ_TYPE),
                                           *WEB_FIELD("Cache-Control", "no-store")};
    struct mk_buf ssz = {0};

    if (relay_ssz_is_preferred(mk_http_value(request, "Accept")) &&
        relay_ssz_encode(&ssz, what, data, b->hasher.spec, NULL) == 0)
        mk_http_answer(a,
                       &(struct mk_http_message){RELAY_OK, .fields = fields,
                                                 .n_fields = MK_COUNT(fields),
                                                 .body = mk_buf_bytes(&ssz)},
                       /* more= */ false);
    else
        web_answer_json(a, RELAY_OK, json_pack("{sssO}", "version", b->version, "data", data),
                        &fields[0]);
    mk_buf_done(&ssz);
    json_decref(data);
}

static bool builder_has_ssz(const struct mk_http_message *m)
{
    return relay_ssz_is_preferred(mk_http_value(m, "Content-Type"));
}

/* --- bids ------------------------------------------------------------------------------------- */

/** What the request asks for must be what the block is. */
static int builder_check_wish(const struct relay_driver *d, const struct builder_block *b,
                              const struct evm_word *parent, const struct mk_b48 *key,
                              struct mk_fault *reterr)
{
    const struct relay_registered *r = coa_table_find(&d->builder.registry.validators, key);

    if (!evm_word_eq(parent, &b->candidate->parent))
        return mk_fault(reterr, MK_ESTALE, "the block has another parent");
    if (b->proposer == NULL || memcmp(key, &b->proposer->pubkey, sizeof *key) != 0)
        return mk_fault(reterr, MK_ENOTFOUND, "another validator proposes the slot");
    if (r == NULL || !evm_address_eq(&r->message.fee_recipient, &b->payee))
        return mk_fault(reterr, MK_ESTALE,
                        "the block pays no address that the proposer has registered here");
    return 0;
}

static void builder_bid(struct relay_driver *d, struct mk_http_asked *a,
                        const struct mk_http_message *m, struct mk_str rest)
{
    struct builder_block b = {0};
    struct evm_word parent;
    struct mk_fault fault;
    struct mk_b48 key;
    struct mk_id root;
    uint64_t slot;
    int rv;

    if (mk_str_u64(&slot, mk_str_cut(&rest, '/'), UINT64_MAX) != 0 ||
        evm_unhex_exact(&parent, sizeof parent, mk_str_cut(&rest, '/')) != 0 ||
        evm_unhex_exact(&key, sizeof key, rest) != 0) {
        relay_answer(a, RELAY_BAD_REQUEST, "expected header/SLOT/PARENT_HASH/PUBKEY");
        return;
    }
    rv = builder_block_open(&b, d, slot, &fault);
    if (rv == 0)
        rv = builder_check_wish(d, &b, &parent, &key, &fault);
    if (rv == 0) {
        json_object_set_new(b.bid, "pubkey", evm_json_data(MK_ID_BYTES(&d->builder.key)));
        root = relay_signing_root(relay_root(&b.hasher, RELAY_BID, b.bid), SIGNER_DOMAIN_BUILDER,
                                  d->builder.registry.genesis_fork, MK_ZERO_ID);
        if (b.hasher.failed)
            rv = mk_fault_from(&fault, MK_EMALFORMED, &b.hasher.fault, "%s", b.hasher.fault.text);
    }
    if (rv == 0)
        builder_answer_data(
            a, m, &b, RELAY_SIGNED_BID,
            json_pack("{sOso}", "message", b.bid, "signature", relay_sign(&d->bls, root)));
    else
        relay_answer(a, RELAY_NO_CONTENT, "");
    if (rv != 0 && rv != MK_ENOTFOUND && d->builder.logged_slot != slot) {
        mk_host_log(d->base.host, "slot %" PRIu64 ": no bid: %s", slot, fault.text);
        d->builder.logged_slot = slot;
    }
    builder_block_done(&b);
}

/** The next slots' proposers that have registered, as a relay lists them for atelier. */
static json_t *builder_duties(const struct relay_driver *d)
{
    const uint64_t now = lattice_slot_at(&d->base.clock, mk_host_time_ms(d->base.host), 0);
    json_t *list = json_array();

    for (uint64_t slot = now; slot < now + DUTIES_AHEAD; slot++) {
        const struct relay_proposer *p = relay_beacon_proposer(&d->beacon, slot);
        const void *r =
            p != NULL ? coa_table_find(&d->builder.registry.validators, &p->pubkey) : NULL;

        if (r != NULL)
            json_array_append_new(
                list, json_pack("{sososo}", "slot", evm_json_decimal(slot), "validator_index",
                                evm_json_decimal(p->validator_index), "entry",
                                lattice_json_of(&relay_registered_type, r, LATTICE_BEACON)));
    }
    return list;
}

/* --- signed blocks ---------------------------------------------------------------------------- */

/** Checks what the proposer has signed, and sets the rest of the proposal from what this member
 * knows itself. */
static int builder_complete(const struct relay_driver *d, struct builder_block *b,
                            struct relay_proposal *io, struct mk_fault *reterr)
{
    const struct mk_id root = relay_signing_root(relay_block_root(io), SIGNER_DOMAIN_BLOCK, b->fork,
                                                 d->beacon.validators_root);

    if (!relay_body_has(&b->hasher, &io->body, b->bid))
        return mk_fault(reterr, MK_EREFUSED,
                        "body: it has not the bid's header, commitments and requests");
    if (!evm_word_eq(&io->parent_root, &b->beacon_root.v))
        return mk_fault(reterr, MK_EREFUSED, "parent_root: the payload was built for another");
    if (io->proposer_index != b->proposer->validator_index ||
        !relay_verifies(&b->proposer->pubkey, root, &io->proposer_signature))
        return mk_fault(reterr, MK_ESIGNATURE, "signature: not that of the slot's proposer");
    io->block = b->candidate->block.v;
    io->proposer = b->proposer->pubkey;
    io->payee = b->payee;
    return 0;
}

static int builder_read_signed(const struct relay_driver *d, struct relay_proposal *ret,
                               const json_t *j, struct mk_fault *reterr)
{
    const json_t *message = json_object_get(j, "message");
    struct relay_hasher h = {d->beacon.spec};

    if (!web_get_u64(&ret->slot, message, "slot") ||
        !web_get_u64(&ret->proposer_index, message, "proposer_index") ||
        !EVM_BOOST_READ(&ret->parent_root, message, "parent_root") ||
        !EVM_BOOST_READ(&ret->state_root, message, "state_root") ||
        !EVM_BOOST_READ(&ret->proposer_signature, j, "signature"))
        return mk_fault(reterr, MK_EMALFORMED, "expected a signed blinded block");
    ret->body = relay_body_roots(&h, json_object_get(message, "body"));
    return h.failed ? mk_fault_from(reterr, MK_EMALFORMED, &h.fault, "%s", h.fault.text) : 0;
}

static void builder_published(struct mk_http_call *c, int status,
                              const struct mk_http_message *answer, const struct mk_fault *why)
{
    struct relay_driver *d = mk_container_of(c, struct relay_driver, builder.publish);
    const bool out =
        status == 0 && (answer->status == RELAY_OK || answer->status == RELAY_ACCEPTED_LATER);
    struct mk_fault fault = {{0}};

    if (status != 0)
        mk_fault_from(&fault, 0, why, "the block is not published: %s", why->text);
    else if (!out)
        mk_fault(&fault, 0, "the block is not published: the beacon node says HTTP %u",
                 answer->status);
    if (!out)
        mk_host_log(d->base.host, "%s", fault.text);
    if (d->builder.waiting != NULL)
        relay_answer(d->builder.waiting, out ? RELAY_ACCEPTED_LATER : RELAY_BAD_GATEWAY,
                     fault.text);
    d->builder.waiting = NULL;
}

/** Puts the payload in the place of its header, and has the beacon node publish that. */
static void builder_publish(struct relay_driver *d, struct mk_http_asked *a,
                            const struct builder_block *b, json_t *block)
{
    const struct mk_http_field fields[] = {*WEB_FIELD("Content-Type", "application/json"),
                                           *WEB_FIELD(VERSION_FIELD, b->version)};
    json_t *body = json_object_get(json_object_get(block, "message"), "body");
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    struct mk_fault fault;
    int rv;

    if (d->builder.waiting != NULL) {
        relay_answer(a, RELAY_UNAVAILABLE, "a block is being published");
        return;
    }
    json_object_del(body, "execution_payload_header");
    json_object_set(body, "execution_payload", json_object_get(b->contents, "execution_payload"));
    web_put(&text, json_pack("{sOs[]s[]}", "signed_block", block, "kzg_proofs", "blobs"));
    mk_http_cancel(&d->builder.publish);
    d->builder.publish.done = builder_published;
    d->builder.waiting = a;
    rv = mk_http_send(
        d->base.loop, &d->builder.publish, relay_url(d->beacon.url, PUBLISH_PATH, &arena),
        &(struct mk_http_message){
            .fields = fields, .n_fields = MK_COUNT(fields), .body = mk_buf_bytes(&text)},
        NULL, 0, d->base.clock.slot_ms, &fault);
    if (rv != 0)
        builder_published(&d->builder.publish, rv, NULL, &fault);
    mk_buf_done(&text);
    mk_arena_done(&arena);
}

static void builder_unblind(struct relay_driver *d, struct mk_http_asked *a,
                            const struct mk_http_message *m, bool publish)
{
    struct relay_proposal p = {0};
    struct builder_block b = {0};
    struct mk_fault fault;
    json_t *block = NULL;
    int rv = 0;

    if (builder_has_ssz(m))
        rv = relay_ssz_decode(&block, RELAY_SIGNED_BLOCK, m->body, d->beacon.spec, &fault);
    else
        block = relay_json_of(m);
    if (rv == 0)
        rv = builder_read_signed(d, &p, block, &fault);
    if (rv == 0)
        rv = builder_block_open(&b, d, p.slot, &fault);
    /* The orders of a block that can no longer be proposed stay secret. */
    if (rv == 0 && mk_host_time_ms(d->base.host) >= lattice_time_ms(&d->base.clock, p.slot + 1, 0))
        rv = mk_fault(&fault, MK_ESTALE, "slot: it is over");
    if (rv == 0)
        rv = builder_complete(d, &b, &p, &fault);
    if (rv == 0) {
        d->recent[p.slot % RELAY_RECENT].proposal = p;
        lattice_wake(&d->base);
    }
    if (rv != 0)
        relay_answer(a, RELAY_BAD_REQUEST, fault.text);
    else if (publish)
        builder_publish(d, a, &b, block);
    else
        builder_answer_data(a, m, &b, RELAY_PAYLOAD_AND_BLOBS,
                            json_pack("{sOsO}", "execution_payload",
                                      json_object_get(b.contents, "execution_payload"),
                                      "blobs_bundle", json_object_get(b.contents, "blobs_bundle")));
    json_decref(block);
    builder_block_done(&b);
}

const struct relay_proposal *relay_builder_proposal(struct relay_driver *d, uint64_t slot)
{
    const struct coa_table *claims = &d->machine->claims;
    const struct coa_range range = coa_table_range(claims, &slot, sizeof slot);
    struct relay_slot *s = &d->recent[slot % RELAY_RECENT];
    struct builder_block b = {0};

    if (s->proposal.slot != slot && range.first < range.end && d->beacon.url != NULL &&
        lattice_reached(&d->base, s->check_ms)) {
        const bool known = builder_block_open(&b, d, slot, NULL) == 0;

        s->check_ms = mk_host_time_ms(d->base.host) + d->base.clock.slot_ms / 2;
        for (size_t i = range.first; known && i < range.end; i++) {
            struct relay_proposal p = ((struct relay_claim *)coa_table_at(claims, i))->proposal;

            if (builder_complete(d, &b, &p, NULL) == 0)
                s->proposal = p;
        }
        builder_block_done(&b);
    }
    return s->proposal.slot == slot ? &s->proposal : NULL;
}

/* --- the server ------------------------------------------------------------------------------- */

static void builder_asked(struct mk_http_server *s, struct mk_http_asked *a,
                          const struct mk_http_message *m)
{
    struct relay_driver *d = BUILDER_DRIVER_OF(s);
    const bool post = mk_str_is(m->method, "POST");
    struct mk_arena arena = {0};
    struct mk_str path = mk_http_path(m, &arena);
    struct mk_fault fault;

    if (!builder_has_ssz(m) && web_check_values(m->body, &fault) != 0)
        relay_answer(a, RELAY_TOO_LARGE, fault.text);
    else if (post && mk_str_is(path, "/eth/v1/builder/validators"))
        relay_registry_add(&d->builder.registry, a, m->body, builder_has_ssz(m));
    else if (post && mk_str_is(path, "/eth/v1/builder/blinded_blocks"))
        builder_unblind(d, a, m, /* publish= */ false);
    else if (post && mk_str_is(path, "/eth/v2/builder/blinded_blocks"))
        builder_unblind(d, a, m, /* publish= */ true);
    else if (!post && mk_str_skip(&path, "/eth/v1/builder/header/"))
        builder_bid(d, a, m, path);
    else if (!post && mk_str_is(path, "/eth/v1/builder/status"))
        relay_answer(a, d->beacon.has_genesis && !d->beacon.failing ? RELAY_OK : RELAY_UNAVAILABLE,
                     "the beacon node does not answer");
    else if (!post && mk_str_is(path, RELAY_BOOST_VALIDATORS))
        web_answer_json(a, RELAY_OK, builder_duties(d), NULL);
    else
        relay_answer(a, RELAY_NOT_FOUND, "no route of the builder API");
    mk_arena_done(&arena);
}

static void builder_gone(struct mk_http_server *s, struct mk_http_asked *a)
{
    struct relay_builder *b = &BUILDER_DRIVER_OF(s)->builder;

    if (b->waiting == a)
        b->waiting = NULL;
    relay_registry_gone(&b->registry, a);
}

int relay_builder_start(struct relay_driver *d, struct mk_fault *reterr)
{
    struct relay_builder *b = &d->builder;
    int rv;

    if (d->beacon.url == NULL)
        return mk_fault(reterr, MK_EINVALID, "`listen` needs the setting beacon_url");
    relay_registry_open(&b->registry, d->base.host,
                        d->machine->content.policy.u.mev_boost.fork_version);
    b->key = relay_public_key(&d->bls);
    b->server = (struct mk_http_server){builder_asked, builder_gone, BODY_MAX, CALLS_MAX};
    rv = mk_http_listen(d->base.loop, &b->server, b->address, reterr);
    if (rv == 0)
        mk_host_log(d->base.host, "the builder API is at http://0x%s@%s", MK_HEX(&b->key),
                    b->address);
    return rv;
}

void relay_builder_stop(struct relay_builder *b)
{
    mk_http_close(&b->server);
    mk_http_cancel(&b->publish);
    relay_registry_close(&b->registry);
}
