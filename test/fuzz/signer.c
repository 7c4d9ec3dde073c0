/* signer.c - what signers and Randomness read: drand's answers, a validator's requests,
 * interchange files, keystores, share files, sealed files and records of a signed batch. */
#include "node/network.h"
#include "randomness/drand.h"
#include "signer/ethereum/eth2.h"
#include "signer/images/image_keys.h"
#include "signer/wire.h"
#include "targets.h"
#include "threshold/share_file.h"

#define ZEROS_16 "00000000000000000000000000000000"
#define ROOT "'0x" ZEROS_16 ZEROS_16 "'"
#define SIGNATURE "'0x" ZEROS_16 ZEROS_16 ZEROS_16 ZEROS_16 ZEROS_16 ZEROS_16 "'"
#define POINT "{'epoch':'#','root':" ROOT "}"
#define VOTE \
    "{'slot':'#','index':'#','beacon_block_root':" ROOT ",'source':" POINT ",'target':" POINT "}"
#define VALIDATOR MK_BYTES("key", 3)

bool fuzz_drand(const uint8_t *p, size_t n)
{
    const struct randomness_round *rounds;
    struct randomness_chain chain;
    struct mk_arena a = {0};
    size_t count = 1;
    bool accepted = randomness_chain_parse(&chain, MK_BYTES(p, n), &a, NULL) == 0 ||
                    randomness_rounds_parse(&rounds, &count, MK_BYTES(p, n), &a, NULL) == 0;

    FUZZ_CHECK(!accepted || count > 0);
    mk_arena_done(&a);
    return accepted;
}

void fuzz_make_drand(struct fuzz_random *r, struct mk_buf *out)
{
    uint64_t rounds = fuzz_below(r, 3);

    if (rounds == 0)
        fuzz_put_json(r, out, "{'schemeID':'x','public_key':'ab','genesis_time':#,'period':3}");
    while (rounds-- > 0)
        fuzz_put_json(r, out,
                      "{'round':#,'signature':'ab','previous_signature':'cd','randomness':'ef'}\n");
}

bool fuzz_duty(const uint8_t *p, size_t n)
{
    struct signer_guard guard = {0};
    struct signer_context c = {&MK_ZERO_ID};
    struct mk_arena a = {0};
    struct signer_chain chain;
    struct signer_duty duty;
    const char *guess;
    bool is_chain = signer_chain_parse(&chain, MK_BYTES(p, n), c.root, &a, NULL) == 0;

    FUZZ_CHECK(!is_chain || signer_fork_at(&chain, SIGNER_UNDATED) != NULL);
    mk_arena_done(&a);
    if (is_chain)
        return true;
    chain =
        (struct signer_chain){0, 6, 8, 4, {&(struct signer_fork){MK_STR("electra"), {{5}}, 0}, 1}};
    /* Either verdict will do. */
    (void)signer_duty_parse(&duty, &guess, MK_BYTES(p, n), &(struct signer_context){c.root, &chain},
                            NULL, NULL);
    if (signer_duty_parse(&duty, &guess, MK_BYTES(p, n), &c, NULL, NULL) != 0)
        return false;
    if (signer_guard_pass(&guard, &duty) == NULL) {
        FUZZ_CHECK(signer_guard_pass(&guard, &duty) == NULL);
        duty.version.b[0] ^= 1;
        FUZZ_CHECK(duty.duty.tag == signer_object_Other ||
                   signer_guard_pass(&guard, &duty) != NULL);
    }
    return true;
}

void fuzz_make_duty(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const duties[] = {
        "'EXECUTION_PAYLOAD_BID','execution_payload_bid':{'version':'GLOAS','data':{'slot':'#','"
        "parent_block_hash':" ROOT ",'parent_block_root':" ROOT ",'block_hash':" ROOT
        ",'prev_randao':" ROOT ",'fee_recipient':'0x00000000" ZEROS_16 "','gas_limit':'#','"
        "builder_index':'#','value':'#','execution_payment':'#','execution_requests_root':" ROOT
        ",'blob_kzg_commitments':['0x" ZEROS_16 ZEROS_16 ZEROS_16 "']}}}",
        "'a chain file','preset':'minimal','genesis_time':#,'genesis_validators_root':" ROOT
        ",'forks':[{'name':'fulu','version':'0x06000000','epoch':#},{'name':'deneb','version':"
        "'0x04000000','epoch':0}]}",
        "'ATTESTATION','attestation':" VOTE "}",
        "'BLOCK_V2','beacon_block':{'block_header':{'slot':'#','proposer_index':'#','parent_root'"
        ":" ROOT ",'state_root':" ROOT ",'body_root':" ROOT "}}}",
        "'AGGREGATE_AND_PROOF','aggregate_and_proof':{'aggregator_index':'#','aggregate':{'"
        "aggregation_bits':'0x0101','data':" VOTE ",'signature':" SIGNATURE
        "},'selection_proof':" SIGNATURE "}}",
    };

    fuzz_put_json(
        r, out,
        "{'fork_info':{'fork':{'previous_version':'0x04000000','current_version':'0x05000000',"
        "'epoch':'#'},'genesis_validators_root':" ROOT "},'type':");
    fuzz_put_json(r, out, duties[fuzz_below(r, sizeof duties / sizeof *duties)]);
}

bool fuzz_interchange(const uint8_t *p, size_t n)
{
    struct signer_maxima read, again;
    struct mk_buf text = {0};

    if (signer_interchange_parse(&read, MK_BYTES(p, n), &MK_ZERO_ID, VALIDATOR, NULL) != 0)
        return false;
    signer_interchange_print(&text, &read, &MK_ZERO_ID, VALIDATOR);
    FUZZ_CHECK(
        signer_interchange_parse(&again, mk_buf_bytes(&text), &MK_ZERO_ID, VALIDATOR, NULL) == 0);
    FUZZ_CHECK(again.slot.v == read.slot.v && again.source.v == read.source.v &&
               again.target.v == read.target.v);
    mk_buf_done(&text);
    return true;
}

void fuzz_make_interchange(struct fuzz_random *r, struct mk_buf *out)
{
    struct signer_maxima m = {{fuzz_below(r, 2) == 0}, {true}, {true}};

    m.slot.v = fuzz_odd_number(r);
    m.target.v = fuzz_odd_number(r);
    signer_interchange_print(out, &m, &MK_ZERO_ID, VALIDATOR);
}

bool fuzz_keystore(const uint8_t *p, size_t n)
{
    struct signer_keystore store;
    struct mk_arena a = {0};
    uint8_t secret[32];
    bool accepted = signer_keystore_parse(&store, MK_BYTES(p, n), &a, NULL) == 0;

    if (accepted && (store.rounds | store.n | store.r | store.p) < 16) /* others take long */
        FUZZ_CHECK(signer_keystore_open(&store, secret, MK_BYTES(p, n), NULL) != 0);
    mk_arena_done(&a);
    return accepted;
}

void fuzz_make_keystore(struct fuzz_random *r, struct mk_buf *out)
{
    fuzz_put_json(r, out,
                  "{'version':4,'crypto':{'checksum':{'function':'sha256','message':" ROOT
                  "},'cipher':{'function':'aes-128-ctr','params':{'iv':'" ZEROS_16
                  "'},'message':" ROOT
                  "},'kdf':{'params':{'salt':'ab','prf':'hmac-sha256','c':#,'n':#,'r':#,'p':#},");
    fuzz_put_json(r, out,
                  fuzz_below(r, 2) == 0 ? "'function':'scrypt'}}}" : "'function':'pbkdf2'}}}");
}

bool fuzz_share_file(const uint8_t *p, size_t n)
{
    struct threshold_shares shares;
    struct threshold_lock lock;

    if (threshold_lock_parse(&lock, MK_BYTES(p, n), NULL) != 0)
        return false;
    lock.master = MK_ZERO_ID;
    return threshold_shares_open(&lock, &shares, MK_BYTES(p, n), NULL) == 0;
}

void fuzz_make_share_file(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t fresh[32] = {(uint8_t)fuzz_u64(r)};

    threshold_shares_seal(&(struct threshold_lock){0}, out,
                          &(struct threshold_share_file){.key = {fresh, sizeof fresh}}, fresh);
}

bool fuzz_sealed_file(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct signer_sealed file;
    const bool parsed = signer_sealed_parse(&file, "f", MK_BYTES(p, n), &arena, NULL) == 0;

    /* Either verdict will do. */
    if (parsed)
        (void)signer_sealed_check(&file, "f", MK_STR("f"), file.head.signer,
                                  &(struct mk_fault){{0}});
    mk_arena_done(&arena);
    return parsed;
}

void fuzz_make_sealed_file(struct fuzz_random *r, struct mk_buf *out)
{
    const struct signer_sealing nobody = {&(struct signer_key){0}, .name = MK_STR("name")};
    const uint8_t secret[200] = {0};

    signer_sealed_format(out, &nobody, MK_BYTES(secret, fuzz_below(r, sizeof secret)));
}

/* --- a sealed file, opened by the guest that it is for ---------------------------------------- */

#define SEALED_SECRET "a credential"
static const struct signer_image sealed_image = {{{1}}};
static const struct mk_scalar sealed_master = {{7}};

/* The input is the file without its base64. What opens is what was sealed, under that name. */
bool fuzz_sealed_secret(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_buf secret = {0};
    struct signer_sealed file;
    struct mk_point signature;
    bool opened = false;

    if (mk_decode(&file, &signer_sealed_type, MK_BYTES(p, n), &arena, NULL) == 0) {
        const struct mk_point identity =
            signer_identity_hash(&sealed_image, &(struct signer_purpose){signer_purpose_Files});

        mk_point_mul(&mk_bls_g1, &signature, &sealed_master, &identity);
        opened = signer_sealed_open(&secret, &file, "f", &sealed_image, &signature, NULL) == 0;
    }
    FUZZ_CHECK(!opened || mk_str_is(file.head.name, "f"));
    FUZZ_CHECK(mk_str_is(mk_buf_str(&secret), opened ? SEALED_SECRET : ""));
    mk_buf_done(&secret);
    mk_arena_done(&arena);
    return opened;
}

void fuzz_make_sealed_secret(struct fuzz_random *r, struct mk_buf *out)
{
    struct signer_key key = {0};
    const struct signer_sealing sealing = {
        &key, &sealed_image, 1, MK_STR("f"), {{(uint8_t)fuzz_u64(r)}}};
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    struct signer_sealed file;

    mk_point_mul(&mk_bls_g2, &key.point, &sealed_master, NULL);
    signer_sealed_format(&text, &sealing, mk_str_bytes(MK_STR(SEALED_SECRET)));
    FUZZ_CHECK(signer_sealed_parse(&file, "f", mk_buf_bytes(&text), &arena, NULL) == 0);
    mk_encode(out, &signer_sealed_type, &file);
    mk_buf_done(&text);
    mk_arena_done(&arena);
}

/* --- a record of a batch ---------------------------------------------------------------------- */

#define LEAVES_MAX 9u
static const struct signer_kind leaf_kind = {&signer_partial_type, SIGNER_TAG_PARTIAL,
                                             &MK_UNIVERSE};

static const struct mk_network *leaf_author(void)
{
    static struct mk_network author;
    static bool made;

    if (!made)
        mk_key_from_seed(&author.key, (uint8_t[32]){1});
    made = true;
    return &author;
}

/* The author signs only partials whose number is their place, and whose epoch is one more. */
bool fuzz_signed_leaf(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct signer_leaf_partial x;
    const bool accepted =
        mk_decode(&x, &signer_leaf_partial_type, MK_BYTES(p, n), &arena, NULL) == 0 &&
        signer_signed_by(&leaf_kind, &leaf_author()->key.peer, &x.partial, x.path);

    if (accepted)
        FUZZ_CHECK(x.partial.number == x.path.index && x.partial.epoch == x.path.index + 1u &&
                   mk_id_is_zero(&x.partial.request) && x.partial.share.n == 0);
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_signed_leaf(struct fuzz_random *r, struct mk_buf *out)
{
    const size_t n = 1 + fuzz_below(r, LEAVES_MAX), chosen = fuzz_below(r, n);
    struct signer_partial partials[LEAVES_MAX];
    struct signer_path paths[LEAVES_MAX];
    struct mk_arena arena = {0};

    for (uint16_t i = 0; i < LEAVES_MAX; i++)
        partials[i] = (struct signer_partial){.number = i, .epoch = i + 1u};
    signer_sign_batch(&leaf_kind, paths, leaf_author(), partials, n, &arena);
    mk_encode(out, &signer_leaf_partial_type,
              &(struct signer_leaf_partial){partials[chosen], paths[chosen]});
    mk_arena_done(&arena);
}
