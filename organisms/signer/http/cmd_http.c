/* cmd_http.c - `coalition signer http`: Ethereum's remote signing API for validators' keys, and
 * drand's HTTP API for beacons. It is a requester like any other and holds no share. */
#include "signer/http/http.h"

#include <mosaik/http_guard.h>
#include <string.h>

#define HTTP_LISTEN "127.0.0.1:9000"
#define HTTP_DEADLINE_MS 8000u
#define HTTP_CALLS_MAX (2 * SIGNER_VALIDATORS_MAX) /* a client asks for all its keys at once */
#define HTTP_LOAD_MS 3000u        /* it waits so long for the lists of keys before it listens */
#define HTTP_BODY_MAX (32u << 20) /* Gloas signs whole payloads */
#define HTTP_SKEW_MS 1000u /* a round that is due so soon is awaited: clients' clocks differ */
#define HTTP_ROUND_MS 50u  /* the committee gets so long to sign a due round by itself */
#define HTTP_FEW_SIGNERS 16u
#define HTTP_REST_NS (2 * MK_S)

/* Any web page may read a beacon. */
static void http_json(struct mk_http_asked *a, enum signer_type of, json_t *taken)
{
    web_answer_json(a, 200, taken,
                    of == SIGNER_BEACON ? WEB_FIELD("Access-Control-Allow-Origin", "*") : NULL);
}

/* --- waiting for the committee ---------------------------------------------------------------- */

void signer_http_forget(struct waiting *w)
{
    if (w->large != NULL)
        w->large->waiting = NULL;
    signer_pool_cancel(&w->asking);
    mk_timer_stop(&w->start);
    mk_list_del(&w->node);
    mk_buf_done(&w->body);
    mk_free(w);
}

static void http_deliver(const struct waiting *w)
{
    char signature[2 * SIGNER_SIGNATURE_MAX + sizeof "0x"] = "0x";
    enum signer_type type = signer_client_key(w->asking.call.client)->type;
    struct mk_id value;

    mk_hex(signature + 2, w->asking.call.signature, w->asking.call.signature_len);
    mk_sha256(value.b, MK_BYTES(w->asking.call.signature, w->asking.call.signature_len));
    if (type == SIGNER_BEACON)
        http_json(w->asked, type,
                  json_pack("{sI ss ss}", "round",
                            (json_int_t)signer_beacon_round(w->asking.call.body), "randomness",
                            MK_HEX(&value), "signature", signature + 2));
    else if (w->wants_json)
        http_json(w->asked, type, json_pack("{ss}", "signature", signature));
    else
        web_answer_text(w->asked, 200, signature);
}

void signer_http_refuse(struct waiting *w, unsigned status, const char *why)
{
    signer_http_count(w->signer->server, status);
    web_answer_text(w->asked, status, why);
    signer_http_forget(w);
}

static void http_ended(struct signer_call *call)
{
    struct waiting *w = mk_container_of(call, struct waiting, asking.call);
    struct server *s = w->signer->server;

    if (s->n > HTTP_FEW_SIGNERS && w->signer->key->type == SIGNER_ETH2)
        mk_timer_start(s->loop, &w->signer->rest, mk_now(s->loop) + HTTP_REST_NS);
    if (call->status != 0) {
        signer_http_refuse(w, call->status == MK_EREFUSED ? 412 : 503, call->fault.text);
        return;
    }
    signer_http_count(s, 200);
    s->signing_ns += mk_now(s->loop) - w->since_ns;
    signer_http_judge_health(w->signer, "");
    http_deliver(w);
    signer_http_forget(w);
}

static void http_start(struct mk_timer *t)
{
    signer_call_start(&mk_container_of(t, struct waiting, start)->asking.call);
}

static void http_rest(struct mk_timer *t)
{
    signer_client_rest(mk_container_of(t, struct served, rest)->client);
}

struct waiting *signer_http_wait(struct exchange *x, struct served *signer, struct mk_list *in)
{
    const char *accept = mk_arena_str(&x->arena, mk_http_value(x->message, "Accept")).p;
    struct waiting *w = mk_alloc(sizeof *w);

    *w = (struct waiting){.asked = x->asked, .signer = signer, .since_ns = mk_now(x->server->loop)};
    w->wants_json = strstr(accept, "application/json") != NULL || strstr(accept, "*/*") != NULL;
    mk_list_add_tail(in, &w->node);
    return w;
}

/* A request has an outcome and names a cheater, and programs rely on both for a file's key. It
 * costs several times as much, so the selection proofs of many committees would hold a block up. */
static bool http_goes_by_request(const struct waiting *w, const struct signer_duty *duty)
{
    return mk_bytes_eq(MK_ID_BYTES(&w->asking.key), w->signer->key->content.key) &&
           (w->signer->server->n <= HTTP_FEW_SIGNERS ||
            signer_duty_domain(duty) != SIGNER_DOMAIN_SELECTION);
}

void signer_http_await(struct waiting *w, const struct signer_duty *duty, uint64_t delay_ms)
{
    struct server *s = w->signer->server;

    w->asking.call = (struct signer_call){w->signer->client, mk_buf_bytes(&w->body), s->floor,
                                          s->deadline_ms, http_ended};
    w->start.cb = http_start;
    if (duty != NULL && !http_goes_by_request(w, duty))
        signer_pool_start(s->pool, &w->asking);
    else
        mk_timer_start(s->loop, &w->start, mk_now(s->loop) + delay_ms * MK_MS);
}

/* a NULL: all of them. */
static void http_drop(struct server *s, const struct mk_http_asked *a)
{
    struct mk_list *lists[] = {&s->waiting, &s->unread, &s->checking};

    for (size_t i = 0; i < sizeof lists / sizeof(struct mk_list *); i++) {
        mk_list_each_of (struct waiting, w, lists[i], node) {
            if (a == NULL || w->asked == a)
                signer_http_forget(w);
        }
    }
}

static void http_gone(struct mk_http_server *http, struct mk_http_asked *a)
{
    http_drop(mk_container_of(http, struct server, http), a);
}

/* A beacon is named by its chain's hash, a validator by its key. */
struct served *signer_http_find(const struct server *s, enum signer_type type,
                                const struct mk_bytes *name)
{
    const struct signer_client *holder =
        type == SIGNER_ETH2 && name != NULL ? signer_pool_find(s->pool, *name) : NULL;

    for (struct served *v = s->signers; v < s->signers + s->n; v++)
        if (v->key->type == type &&
            (name == NULL || (type == SIGNER_ETH2 ? v->client == holder
                                                  : mk_bytes_eq(*name, MK_ID_BYTES(&v->hash)))))
            return v;
    return NULL;
}

json_t *signer_http_names(struct exchange *x, enum signer_type type, const char *prefix)
{
    const struct server *s = x->server;
    json_t *names = json_array();
    const struct mk_b48 *key;

    for (size_t i = 0; type == SIGNER_ETH2 && (key = signer_pool_key(s->pool, i)) != NULL; i++)
        json_array_append_new(names, json_pack("s+", prefix, MK_HEX(key)));
    for (const struct served *v = s->signers; type == SIGNER_BEACON && v < s->signers + s->n; v++)
        if (v->key->type == type)
            json_array_append_new(names, json_pack("s+", prefix, MK_HEX(&v->hash)));
    return names;
}

/* --- drand ------------------------------------------------------------------------------------ */

/* As drand hashes a chain. The stable id is its group's hash, so that it outlasts a carry. */
static struct mk_id http_chain_hash(const struct signer_key *k)
{
    struct mk_buf info = {0};
    struct mk_id hash;

    mk_buf_put_u32le(&info, __builtin_bswap32(k->content.rounds.v.period_s));
    mk_buf_put_u64le(&info, __builtin_bswap64(k->content.rounds.v.genesis_s));
    mk_buf_put(&info, k->content.key.p, k->content.key.n);
    mk_encode(&info, &mk_id_type, &k->stable_id);
    if (strcmp(k->name, "default") != 0)
        mk_buf_put_str(&info, k->name);
    mk_sha256(hash.b, mk_buf_bytes(&info));
    mk_buf_done(&info);
    return hash;
}

static void http_info(struct exchange *x, const struct served *beacon)
{
    struct randomness_chain chain = signer_beacon_chain(beacon->key);

    http_json(x->asked, SIGNER_BEACON,
              json_pack("{so sI sI ss ss ss s{ss}}", "public_key", web_json_hex(chain.public_key),
                        "period", (json_int_t)chain.period, "genesis_time",
                        (json_int_t)chain.genesis, "hash", MK_HEX(&beacon->hash), "groupHash",
                        MK_HEX(&beacon->key->stable_id), "schemeID", chain.scheme.p, "metadata",
                        "beaconID", beacon->key->name));
}

static void http_round(struct exchange *x, struct served *beacon)
{
    struct randomness_chain chain = signer_beacon_chain(beacon->key);
    uint64_t round = 0, now = mk_bond_time(signer_client_bond(beacon->client)).ms, ready_ms;
    struct waiting *w;

    if (!mk_str_is(x->path, "latest") && mk_str_u64(&round, x->path, UINT64_MAX) != 0) {
        web_answer_text(x->asked, 400, "a round is a number, or latest");
        return;
    }
    if (round == 0)
        round = randomness_drand_round_at(&chain, now);
    ready_ms = randomness_drand_time_ms(&chain, round) + HTTP_ROUND_MS;
    if (ready_ms > now + HTTP_SKEW_MS) {
        web_answer_text(x->asked, 404, "that round is still to come");
        return;
    }
    w = signer_http_wait(x, beacon, &x->server->waiting);
    signer_beacon_body(mk_buf_grow(&w->body, sizeof round), round);
    signer_http_await(w, NULL, mk_sub_sat(ready_ms, now));
}

static void http_drand(struct exchange *x)
{
    struct mk_id hash;
    bool named = x->path.n > MK_ID_HEX &&
                 mk_id_unhex(&hash, (struct mk_str){x->path.p + 1, MK_ID_HEX - 1}) == 0;
    struct served *beacon =
        signer_http_find(x->server, SIGNER_BEACON, named ? &MK_ID_BYTES(&hash) : NULL);

    if (named)
        x->path = (struct mk_str){x->path.p + MK_ID_HEX, x->path.n - MK_ID_HEX};
    if (beacon != NULL && mk_str_is(x->path, "/info"))
        http_info(x, beacon);
    else if (beacon != NULL && mk_str_skip(&x->path, "/public/"))
        http_round(x, beacon);
    else
        web_answer_text(x->asked, 404, "not found");
}

/* --- the server ------------------------------------------------------------------------------- */

static void http_asked(struct mk_http_server *http, struct mk_http_asked *a,
                       const struct mk_http_message *m)
{
    struct exchange x = {mk_container_of(http, struct server, http), a, m};

    if (!mk_str_is(m->target, "/upcheck") && !mk_str_is(m->target, "/healthcheck") &&
        !mk_http_admit(a, m))
        return;
    x.path = mk_http_path(m, &x.arena);
    if (mk_str_skip(&x.path, "/api/v1/eth2/sign/"))
        signer_http_sign(&x);
    else if (!web_is_read(m))
        web_refuse_method(a, "GET, HEAD", "use GET");
    else if (mk_str_is(x.path, "/upcheck"))
        web_answer_text(a, 200, "OK");
    else if (mk_str_is(x.path, "/api/v1/eth2/publicKeys"))
        http_json(a, SIGNER_ETH2, signer_http_names(&x, SIGNER_ETH2, "0x"));
    else if (mk_str_is(x.path, "/eth/v1/keystores"))
        signer_http_keystores(&x);
    else if (mk_str_is(x.path, "/healthcheck"))
        signer_http_health(&x);
    else if (mk_str_is(x.path, "/metrics"))
        signer_http_metrics(&x);
    else if (mk_str_is(x.path, "/chains"))
        http_json(a, SIGNER_BEACON, signer_http_names(&x, SIGNER_BEACON, ""));
    else
        http_drand(&x);
    mk_arena_done(&x.arena);
}

static int http_add(struct coa_tool *t, struct server *server, const char *path)
{
    struct signer_session *s;
    struct signer_client *client;
    struct mk_fault fault;
    int status = signer_session_open(t, &s, path);

    if (status == 0 && s->key.type != SIGNER_ETH2 && s->key.type != SIGNER_BEACON)
        return coa_tool_error(t, MK_EINVALID,
                              "%s: only eth2-validator.v1 and beacon-round.v1 have an HTTP API",
                              path);
    if (status == 0)
        status = coa_tool_fail(
            t, signer_client_open(&client, t->loop, t->network, &s->file, &fault), &fault);
    if (status != 0)
        return status;
    if (s->key.type == SIGNER_ETH2)
        signer_pool_add(server->pool, client);
    server->signers[server->n++] =
        (struct served){client,
                        &s->key,
                        http_chain_hash(&s->key),
                        server,
                        signer_chain_builtin(&s->key.content.chain.v, SIGNER_REVISION_NEWEST),
                        .poll.cb = signer_http_poll,
                        .rest.cb = http_rest};
    return 0;
}

static void http_remove(struct served *signer)
{
    if (signer->asking)
        mk_exec_abandon(&signer->query);
    mk_timer_stop(&signer->poll);
    mk_timer_stop(&signer->rest);
    signer_client_close(signer->client);
    mk_buf_done(&signer->probe_body);
    mk_arena_done(&signer->arena);
}

static int http_configure(struct coa_tool *t, struct server *s)
{
    const char *path, *fork = coa_tool_word(t, "--genesis-fork", 0);
    struct mk_bytes version = {0};
    int status = signer_read_call_options(t, &s->floor, &s->deadline_ms);

    if (status == 0 && fork != NULL &&
        (web_unhex(&version, mk_str_of(fork), &t->arena) != 0 ||
         version.n != sizeof *s->genesis_fork))
        return coa_tool_misuse(t, "--genesis-fork takes 8 hex digits");
    s->genesis_fork = (const struct signer_b4 *)version.p;
    s->signers = mk_arena_take(&t->arena, coa_tool_count(t, "ORGANISM") * sizeof *s->signers);
    for (unsigned i = 0; status == 0 && (path = coa_tool_word(t, "ORGANISM", i)) != NULL; i++)
        status = http_add(t, s, path);
    return status;
}

static bool http_is_loaded(void *pool)
{
    return !signer_pool_is_loading(pool);
}

/* A validator client may open a connection for each of its keys. */
static void http_prepare(struct server *s)
{
    signer_use_all_descriptors();
    mk_loop_run_until(s->loop, http_is_loaded, s->pool, HTTP_LOAD_MS);
}

int signer_cmd_http(struct coa_tool *t)
{
    struct server s = {.http = {http_asked, http_gone, HTTP_BODY_MAX, HTTP_CALLS_MAX},
                       .loop = t->loop,
                       .pool = signer_pool_new(t->loop),
                       .deadline_ms = HTTP_DEADLINE_MS};
    const char *address = coa_tool_word_or(t, "--listen", HTTP_LISTEN);
    struct mk_fault fault;
    int status = http_configure(t, &s);

    mk_list_init(&s.waiting);
    mk_list_init(&s.unread);
    mk_list_init(&s.checking);
    if (status == 0 && !mk_http_is_loopback(mk_str_of(address)) && !coa_tool_has(t, "--public") &&
        signer_http_find(&s, SIGNER_ETH2, NULL) != NULL)
        status = coa_tool_misuse(t,
                                 "whoever reaches %s would get the validators' signatures, since "
                                 "this API has no login; listen on loopback, or add --public if a "
                                 "firewall admits only your validator client",
                                 address);
    if (status == 0)
        http_prepare(&s);
    if (status == 0)
        status = coa_tool_fail(t, mk_http_listen(s.loop, &s.http, address, &fault), &fault);
    if (status == 0) {
        mk_loop_stop_on_signal(s.loop);
        coa_tool_print(t, t->json ? "{\"port\":%u}" : "listening on port %u; Ctrl-C stops it",
                       mk_http_port(&s.http));
        mk_loop_run(s.loop);
    }
    mk_http_close(&s.http);
    http_drop(&s, NULL);
    signer_http_stop_reading(&s);
    signer_pool_free(s.pool);
    for (size_t i = 0; i < s.n; i++)
        http_remove(&s.signers[i]);
    return status;
}
