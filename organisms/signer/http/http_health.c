/* http_health.c - health, metrics and the list of keys, at Web3Signer's paths (http.h). */
#include "signer/http/http.h"

#include <inttypes.h>

#define HTTP_PROBE_MS 3000u
#define HTTP_HEALTH_NS MK_S /* a signature, or a probe's failure, counts for so long */

static const unsigned http_statuses[HTTP_STATUSES] = {200, 400, 404, 412, 503};

void signer_http_count(struct server *s, unsigned status)
{
    for (size_t i = 0; i < HTTP_STATUSES; i++)
        s->answers[i] += http_statuses[i] == status;
}

void signer_http_judge_health(struct served *signer, const char *trouble)
{
    mk_fault(&signer->trouble, 0, "%s", trouble);
    signer->judged_until_ns = mk_now(signer->server->loop) + HTTP_HEALTH_NS;
}

void signer_http_keystores(struct exchange *x)
{
    json_t *keys = signer_http_names(x, SIGNER_ETH2, "0x"), *data = json_array();

    for (size_t i = 0; i < json_array_size(keys); i++)
        json_array_append_new(data,
                              json_pack("{sO ss sb}", "validating_pubkey", json_array_get(keys, i),
                                        "derivation_path", "", "readonly", true));
    json_decref(keys);
    web_answer_json(x->asked, 200, json_pack("{so}", "data", data), NULL);
}

static void http_answer_health(const struct server *s, struct mk_http_asked *a)
{
    json_t *checks = json_array();
    bool up = true;

    for (const struct served *v = s->signers; v < s->signers + s->n; v++) {
        bool well = v->trouble.text[0] == '\0';

        json_array_append_new(checks,
                              json_pack("{ss ss s{ss}}", "id", v->key->name, "status",
                                        well ? "UP" : "DOWN", "data", "trouble", v->trouble.text));
        up &= well;
    }
    web_answer_json(a, up ? 200 : 503,
                    json_pack("{ss so ss}", "status", up ? "UP" : "DOWN", "checks", checks,
                              "outcome", up ? "UP" : "DOWN"),
                    NULL);
}

static bool http_is_probed(const struct served *signer)
{
    return signer->probe.impl != NULL || signer->probe.call.impl != NULL;
}

static void http_end_checks(struct server *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (http_is_probed(&s->signers[i]))
            return;
    mk_list_each_of (struct waiting, w, &s->checking, node) {
        http_answer_health(s, w->asked);
        signer_http_forget(w);
    }
}

static void http_probed(struct signer_call *call)
{
    struct served *signer = mk_container_of(call, struct served, probe.call);

    signer_http_judge_health(signer, call->status == 0 ? "" : call->fault.text);
    http_end_checks(signer->server);
}

/* Only a signature shows that enough members have their shares and may use them. A validator's is
 * a selection proof under a version of no fork, and a beacon's is its latest round. */
static void http_probe(struct served *signer)
{
    const struct server *s = signer->server;
    struct mk_buf *body = &signer->probe_body;
    struct signer_duty duty = {
        {{UINT8_MAX, UINT8_MAX, UINT8_MAX, UINT8_MAX}},
        signer->key->content.chain.v,
        {signer_object_Other, .u.other = {signer_domain_bytes(SIGNER_DOMAIN_SELECTION)}}};

    mk_buf_clear(body);
    if (signer->key->type == SIGNER_BEACON) {
        struct randomness_chain chain = signer_beacon_chain(signer->key);
        uint64_t now_ms = mk_bond_time(signer_client_bond(signer->client)).ms;

        signer_beacon_body(mk_buf_grow(body, sizeof(uint64_t)),
                           randomness_drand_round_at(&chain, now_ms));
    } else {
        mk_encode(body, &signer_duty_type, &duty);
    }
    signer->probe.call =
        (struct signer_call){signer->client, mk_buf_bytes(body), s->floor,
                             (uint32_t)mk_min(s->deadline_ms, HTTP_PROBE_MS), http_probed};
    if (signer->key->type == SIGNER_BEACON) {
        signer_call_start(&signer->probe.call);
        return;
    }
    signer->probe.key = signer_page_key(signer->key->content.key, 1, 0);
    signer_pool_start(s->pool, &signer->probe);
}

void signer_http_health(struct exchange *x)
{
    struct server *s = x->server;

    signer_http_wait(x, NULL, &s->checking);
    for (struct served *v = s->signers; v < s->signers + s->n; v++)
        if (!http_is_probed(v) && mk_now(s->loop) >= v->judged_until_ns)
            http_probe(v);
    http_end_checks(s);
}

void signer_http_metrics(struct exchange *x)
{
    const struct server *s = x->server;
    json_t *keys = signer_http_names(x, SIGNER_ETH2, "");
    struct mk_buf text = {0};

    mk_buf_put_str(&text, "# HELP signer_http_answers_total Requests for a signature, by status.\n"
                          "# TYPE signer_http_answers_total counter\n");
    for (size_t i = 0; i < HTTP_STATUSES; i++)
        mk_buf_printf(&text, "signer_http_answers_total{status=\"%u\"} %" PRIu64 "\n",
                      http_statuses[i], s->answers[i]);
    mk_buf_printf(&text,
                  "# HELP signer_http_signing_seconds From a request to its signature.\n"
                  "# TYPE signer_http_signing_seconds summary\n"
                  "signer_http_signing_seconds_sum %" PRIu64 ".%09" PRIu64 "\n"
                  "signer_http_signing_seconds_count %" PRIu64 "\n"
                  "# HELP signer_http_keys Validators that are served.\n"
                  "# TYPE signer_http_keys gauge\nsigner_http_keys %zu\n",
                  (uint64_t)(s->signing_ns / MK_S), (uint64_t)(s->signing_ns % MK_S), s->answers[0],
                  json_array_size(keys));
    web_answer(x->asked, 200, "text/plain; version=0.0.4", mk_buf_text(&text), NULL);
    json_decref(keys);
    mk_buf_done(&text);
}
