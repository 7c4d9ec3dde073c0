/* vectors.c - the sections of bridge.json that Compute's provider shares with a bridge. */
#include "judge.h"

#include "compute/access.h"

#include <mosaik/crypto.h>
#include <string.h>

static void vectors_seed(struct judge *j, json_t *c, const char *field, const char *what,
                         struct mk_bytes x)
{
    judge_same_id(j, c, field, compute_secret(judge_id(j, c, "secret"), what, x));
}

static struct mk_key *vectors_key(struct judge *j, json_t *c, const char *seed, const char *public)
{
    struct mk_key *key = mk_arena_take(judge_arena(j), sizeof *key);

    mk_key_from_seed(key, judge_id(j, c, seed)->b);
    judge_same_bytes(j, c, public, MK_ID_BYTES(&key->peer));
    return key;
}

static void vectors_keys(struct judge *j, json_t *c)
{
    struct mk_str stall = judge_text(j, c, "stall");
    struct mk_bytes grant = judge_bytes(j, c, "grant");
    struct mk_id reply;

    vectors_seed(j, c, "operator_seed", "operator", MK_BYTES(stall.p, stall.n));
    vectors_seed(j, c, "reply_secret", "reply", MK_BYTES(stall.p, stall.n));
    vectors_seed(j, c, "host_seed", "host", grant);
    vectors_seed(j, c, "ca_seed", "ca", grant);
    vectors_seed(j, c, "meter_seed", "meter", grant);
    vectors_key(j, c, "host_seed", "host_key");
    vectors_key(j, c, "ca_seed", "ca");
    mk_x25519(reply.b, judge_id(j, c, "reply_secret")->b, NULL);
    judge_same_id(j, c, "reply", reply);
    judge_same_id(j, c, "provider_id",
                  compute_provider_id(&vectors_key(j, c, "operator_seed", "operator")->peer));
}
JUDGE_SECTION("keys", "stall", vectors_keys)

static void vectors_letter(struct judge *j, json_t *c)
{
    json_t *keys = judge_object(j, judge_root(j), "keys");
    struct compute_letter l = {*judge_id(j, keys, "grant"), judge_bytes(j, c, "content"),
                               *judge_id(j, c, "acl_fp"),
                               judge_unsigned(j, c, "image_size", UINT64_MAX)};
    struct mk_buf *item = judge_buf(j);

    memcpy(&l.ssh, &vectors_key(j, c, "login_seed", "login")->peer, sizeof l.ssh);
    mk_x25519(l.reply.b, judge_id(j, c, "reply_secret")->b, NULL);
    mk_sign_value(&compute_letter_type, &l, COMPUTE_LETTER_TAG, judge_id(j, c, "module"),
                  vectors_key(j, c, "requester_seed", "requester_key"));
    compute_letter_seal(item, &l, judge_id(j, keys, "reply")->b, judge_id(j, c, "ephemeral")->b);
    judge_decoded(j, c, "content", &compute_workload_type);
    judge_same_bytes(j, c, "reply", MK_ID_BYTES(&l.reply));
    judge_same_id(j, c, "content_hash", compute_content_hash(l.content, &l.acl_fp));
    judge_same_encoding(j, c, "pc", &compute_letter_type, &l);
    judge_same_bytes(j, c, "item", mk_buf_bytes(item));
}
JUDGE_SECTION("letter", "login_seed", vectors_letter)

static void vectors_files(struct judge *j, json_t *c, const struct compute_receipt *r,
                          const struct mk_key *login)
{
    struct mk_buf *certificate = judge_buf(j), *host = judge_buf(j), *key = judge_buf(j);

    compute_ssh_certificate_file(certificate, r->certificate);
    compute_ssh_public_file(host, r->host_key.b);
    compute_ssh_private_file(key, login);
    judge_same_text(j, c, "certificate_line",
                    (struct mk_str){(char *)certificate->p, certificate->n - 1});
    judge_same_text(j, c, "host_key_line", (struct mk_str){(char *)host->p, host->n - 1});
    judge_same_text(j, c, "login_file", (struct mk_str){(char *)key->p, key->n});
}

static void vectors_receipt(struct judge *j, json_t *c)
{
    json_t *keys = judge_object(j, judge_root(j), "keys"),
           *letter = judge_object(j, judge_root(j), "letter");
    struct compute_login l = {*judge_id(j, keys, "grant"),
                              .number = judge_unsigned(j, c, "number", UINT16_MAX),
                              .valid_from_ms = judge_unsigned(j, c, "valid_from_ms", UINT64_MAX),
                              .valid_to_ms = judge_unsigned(j, c, "valid_to_ms", UINT64_MAX),
                              .dir = COMPUTE_RUN_DIR,
                              .verb = "enter"};
    struct compute_receipt r = {l.grant,
                                l.number,
                                judge_text(j, c, "host"),
                                judge_unsigned(j, c, "port", UINT16_MAX),
                                judge_text(j, c, "user"),
                                .valid_to_ms = l.valid_to_ms};
    struct mk_buf *certificate = judge_buf(j), *item = judge_buf(j);
    struct mk_id sender;

    memcpy(&l.key, judge_id(j, letter, "login"), sizeof l.key);
    memcpy(&r.host_key, judge_id(j, keys, "host_key"), sizeof r.host_key);
    compute_ssh_certificate(certificate, &l, judge_id(j, keys, "secret"));
    r.certificate = mk_buf_bytes(certificate);
    mk_sign_value(&compute_receipt_type, &r, COMPUTE_RECEIPT_TAG, judge_id(j, letter, "module"),
                  vectors_key(j, keys, "operator_seed", "operator"));
    compute_receipt_seal(item, &r, judge_id(j, letter, "reply")->b, judge_id(j, keys, "secret"));
    judge_same_bytes(j, c, "certificate", r.certificate);
    judge_same_encoding(j, c, "pc", &compute_receipt_type, &r);
    judge_same_bytes(j, c, "item", mk_buf_bytes(item));
    mk_x25519(sender.b, judge_id(j, c, "ephemeral")->b, NULL);
    if (item->n == 0 || memcmp(item->p, &sender, sizeof sender) != 0)
        judge_differs(j, c, "ephemeral", "the item is sealed with another key");
    vectors_files(j, c, &r, vectors_key(j, letter, "login_seed", "login"));
}
JUDGE_SECTION("receipt", "login_file", vectors_receipt)

static void vectors_usage(struct judge *j, json_t *c)
{
    const struct compute_usage none = {0};
    struct compute_meter meter = {0};
    json_t *logs = json_array();

    for (size_t i = 1; i < json_array_size(judge_list(j, c, "samples")); i++) {
        json_t *before = judge_item(j, c, "samples", i - 1), *now = judge_item(j, c, "samples", i);
        struct compute_usage logged = compute_usage_since(&meter, &none), log;

        meter.cpu_ns = judge_integer(j, now, "1");
        meter.mib_ms += judge_integer(j, before, "2") *
                        (judge_integer(j, now, "0") - judge_integer(j, before, "0"));
        meter.net_bytes = judge_integer(j, now, "3");
        log = compute_usage_since(&meter, &logged);
        json_array_append_new(
            logs, json_pack("[III]", log.cpu_core_seconds, log.ram_mib_seconds, log.net_bytes));
    }
    judge_same_json(j, c, "logs", logs);
}
JUDGE_SECTION("usage", "samples", vectors_usage)
