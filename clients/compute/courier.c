/* courier.c - see courier.h. A claim finds the provider's card, writes the letter, and delivers it
 * again and again until the receipt is there or the module says that the grant is over. */
#include "compute/courier.h"
#include "compute/mailbox.h"
#include "compute/challenge.h"
#include "compute/guest.h"
#include "compute/hidden.h"
#include "compute/shuffled.h"
#include "threshold/threshold.h"
#include "web/retry.h"

#include <coalition/bind.h>
#include <mosaik/quoting.h>
#include <mosaik/text.h>

#include <string.h>

#define COURIER_CALL_MS 10000u
/* A provider is given up when it has not answered, or has only said "not yet", for this long. */
#define COURIER_SILENCE_NS (30 * MK_S)
#define COURIER_BOOT_NS (600 * MK_S)
/* A bridge keeps one receipt for a grant. If another login took its place, the claim starts over.
 */
#define COURIER_DISPLACED_NS (15 * MK_S)
#define COURIER_MAPS (COMPUTE_PROVIDERS + 1)

struct courier_errand {
    struct compute_claim claim;
    struct compute_workload workload;
    struct mk_opt_measurements pins;
    bool guest; /* it pins all registers */
    struct compute_challenge challenge;
    struct compute_letter letter;
    struct compute_card card;
    struct mk_id binding; /* what the machine's quote must vouch for */
    struct mk_id reply_secret;
    const char *url; /* either of these is set once the provider is known */
    struct bridge_mailbox *mailbox;
    bool posting;
    uint64_t began_ns, heard_ns;
    struct mk_buf host_key, key, certificate;
    struct compute_remote login;
    struct mk_fault fault;
    struct mk_arena arena;
};

struct compute_courier {
    struct compute_client client;
    struct mk_map *maps[COURIER_MAPS];
    struct mk_list mailboxes;
    struct mk_timer timer;
    struct compute_call call;
    struct web_call post;
    struct courier_errand errand;  /* none is under way while its claim has no `done` */
    struct zipnet_client *shuffle; /* these two are NULL unless it is hidden */
    struct compute_hidden *hidden;
};

static void courier_wake(void *courier)
{
    struct compute_courier *c = courier;

    if (c->errand.claim.done != NULL)
        mk_timer_start(c->client.loop, &c->timer, mk_now(c->client.loop));
}

static void courier_halt(struct compute_courier *c)
{
    c->errand.claim.done = NULL;
    mk_timer_stop(&c->timer);
    compute_call_cancel(&c->call);
    web_cancel(&c->post);
    compute_challenge_done(&c->errand.challenge);
    if (c->errand.mailbox != NULL)
        bridge_mailbox_cancel(c->errand.mailbox);
}

/* A receipt is only the provider's word, so a confidential machine must first show its quote. */
static void courier_finish(struct compute_courier *c, int status)
{
    const struct compute_claim claim = c->errand.claim;
    struct courier_errand *e = &c->errand;

    if (status == 0 && compute_asks_tdx(&e->workload) && e->challenge.until_ns == 0) {
        compute_challenge_begin(&e->challenge, &c->client, &e->login, &e->binding);
        return;
    }
    courier_halt(c);
    claim.done(claim.owner, status, status == 0 ? &c->errand.login : NULL, &c->errand.fault);
}

/* --- letter and receipt ----------------------------------------------------------------------- */

static void courier_write(struct compute_courier *c)
{
    struct mk_id module_id = compute_module_id(&c->client), seed;
    struct courier_errand *e = &c->errand;
    struct mk_key login;

    mk_entropy(c->client.loop, &seed, sizeof seed);
    mk_entropy(c->client.loop, &e->reply_secret, sizeof e->reply_secret);
    mk_key_from_seed(&login, seed.b);
    mk_buf_wipe(&e->key);
    compute_ssh_private_file(&e->key, &login);
    memcpy(&e->letter.ssh, &login.peer, sizeof e->letter.ssh);
    mk_x25519(e->letter.reply.b, e->reply_secret.b, NULL);
    mk_sign_value(&compute_letter_type, &e->letter, COMPUTE_LETTER_TAG, &module_id, c->client.key);
    mk_key_done(&login);
    mk_wipe(&seed, sizeof seed);
    e->heard_ns = mk_now(c->client.loop);
}

static int courier_take_login(struct compute_courier *c, const struct compute_receipt *r)
{
    struct courier_errand *e = &c->errand;

    e->binding = compute_machine_binding(&e->claim.grant, &e->workload.image, r->host_key.b);
    if (e->guest)
        e->binding = compute_guest_binding(&e->binding, &c->client.key->peer);
    compute_ssh_public_file(&e->host_key, r->host_key.b);
    compute_ssh_certificate_file(&e->certificate, r->certificate);
    e->login = (struct compute_remote){r->host,
                                       r->user,
                                       r->port,
                                       mk_buf_bytes(&e->host_key),
                                       mk_buf_bytes(&e->key),
                                       mk_buf_bytes(&e->certificate)};
    return 0;
}

/* A guest trusts only the requester's key, so the requester certifies its own login. That needs no
 * dates, for which the guest would have only its host's clock. */
static int courier_read_guest_receipt(struct compute_courier *c, struct mk_bytes item)
{
    struct mk_id module_id = compute_module_id(&c->client), nonce;
    struct courier_errand *e = &c->errand;
    const struct compute_login login = {e->claim.grant, e->letter.ssh, .valid_to_ms = INT64_MAX,
                                        .dir = COMPUTE_RUN_DIR, .verb = "enter"};
    const struct mk_peer signer = e->card.operator;
    struct mk_buf certificate = {0};
    struct compute_guest_receipt r;

    if (compute_guest_receipt_open(&r, item, e->reply_secret.b, &e->arena) != 0)
        return mk_fault(&e->fault, MK_EMALFORMED, "the provider's answer is no receipt of a guest");
    if (compute_guest_receipt_check(&r, &e->claim.grant, &signer, &module_id, &e->pins.v,
                                    &e->fault) != 0)
        return MK_EREFUSED;
    mk_entropy(c->client.loop, &nonce, sizeof nonce);
    compute_ssh_certificate_by(&certificate, &login, c->client.key, &nonce);
    return courier_take_login(
        c, &(struct compute_receipt){.host = r.host,
                                     .port = r.port,
                                     .user = MK_STR("root"),
                                     .host_key = r.guest.host_key,
                                     .certificate = mk_arena_keep_bytes(&e->arena, &certificate)});
}

/* MK_EMALFORMED: the item is not sealed to this claim. */
static int courier_read_receipt(struct compute_courier *c, struct mk_bytes item)
{
    struct mk_id module_id = compute_module_id(&c->client);
    struct courier_errand *e = &c->errand;
    const struct mk_peer signer = e->card.operator;
    struct compute_receipt r;

    if (e->guest)
        return courier_read_guest_receipt(c, item);
    if (compute_receipt_open(&r, item, e->reply_secret.b, &e->arena) != 0)
        return mk_fault(&e->fault, MK_EMALFORMED, "the provider's answer is no receipt");
    if (compute_receipt_check(&r, &e->claim.grant, &signer, &module_id, &e->fault) != 0)
        return MK_EREFUSED;
    return courier_take_login(c, &r);
}

/* --- by HTTP ---------------------------------------------------------------------------------- */

static void courier_posted(struct web_call *call, int status, const struct mk_http_message *m,
                           const struct mk_fault *fault)
{
    struct compute_courier *c = mk_container_of(call, struct compute_courier, post);
    struct courier_errand *e = &c->errand;

    e->posting = false;
    if (status != 0) {
        courier_finish(
            c, mk_fault_from(&e->fault, MK_ETIMEDOUT, fault, "the provider: %.300s", fault->text));
    } else if (m->status == 202) {
        e->heard_ns = mk_now(c->client.loop);
        if (e->heard_ns > e->began_ns + COURIER_BOOT_NS)
            courier_finish(c, mk_fault(&e->fault, MK_ETIMEDOUT,
                                       "the provider's machine did not come up in time"));
    } else if (m->status == 200) {
        courier_finish(c, courier_read_receipt(c, m->body) == 0 ? 0 : MK_EREFUSED);
    } else {
        courier_finish(c, mk_fault(&e->fault, MK_EREFUSED, "the provider says: %.*s",
                                   (int)m->body.n, m->body.n > 0 ? (const char *)m->body.p : ""));
    }
}

/* Sends the letter on the provider's way. */
static int courier_deliver(struct compute_courier *c)
{
    struct courier_errand *e = &c->errand;
    struct mk_buf item = {0};
    int rv = compute_letter_seal_afresh(&item, &e->letter, &e->card.reply, c->client.loop);

    if (rv != 0)
        mk_fault(&e->fault, rv, "the access request cannot be encrypted: %s", mk_strerror(rv));
    else if (e->mailbox != NULL)
        bridge_mailbox_send(e->mailbox, &e->letter, &e->card.reply);
    else
        rv = web_send(c->client.loop, &c->post, e->url,
                      &(struct mk_http_message){.body = mk_buf_bytes(&item)}, NULL,
                      COMPUTE_ITEM_SIZE, COURIER_SILENCE_NS / MK_MS, &e->fault);
    e->posting = true;
    mk_buf_done(&item);
    return rv == 0 ? MK_EFULL : MK_EREFUSED;
}

/* --- the provider. From here on MK_EFULL means "not yet". ------------------------------------- */

static int courier_look_up(struct compute_courier *c, void *ret, enum compute_surface map,
                           const struct mk_id *id)
{
    struct mk_bytes stored;

    if (!mk_map_synced(c->maps[map]))
        return MK_EFULL;
    if (mk_map_read(c->maps[map], MK_ID_BYTES(id), &stored) != 0)
        return MK_ENOTFOUND;
    stored.p = mk_arena_copy(&c->errand.arena, stored.p, stored.n);
    return mk_decode(ret, compute_surfaces[map].value, stored, &c->errand.arena, NULL);
}

static int courier_choose_way(struct compute_courier *c, const struct compute_grant *grant,
                              const struct compute_request *request)
{
    struct mk_id module_id = compute_module_id(&c->client);
    struct courier_errand *e = &c->errand;

    for (size_t i = 0; c->hidden == NULL && i < e->card.schemes.n; i++) {
        struct mk_str scheme = e->card.schemes.v[i];

        if (mk_str_skip(&scheme, COMPUTE_DIRECT_SCHEME))
            e->url = mk_arena_str(&e->arena, scheme).p;
    }
    if (e->url != NULL)
        return 0;
    e->mailbox = bridge_mailbox_of(&c->mailboxes, &e->card.provider_id);
    if (c->hidden != NULL && (e->mailbox == NULL || !bridge_mailbox_is_shuffled(e->mailbox)))
        return mk_fault(
            &e->fault, MK_ENOTSUP,
            "the winning provider %.16s is not behind the shuffle; avoid it, and ask again",
            MK_HEX(&e->card.provider_id));
    if (e->mailbox == NULL)
        return mk_fault(
            &e->fault, MK_ENOTSUP,
            "the winning provider's card names no way to log in; if it is a bridge, the "
            "coalition file needs the `config` of that and of its zipnet");
    /* A bridge drops a bad letter in silence, so the sender judges it first. */
    return compute_letter_check(&e->letter, grant, request, &module_id, 1, &e->fault);
}

/* A card need not have a quote, and a requester need not verify any. */
static int courier_judge_card_quote(struct compute_courier *c, const struct mk_id *module_id)
{
    const struct compute_card *card = &c->errand.card;
    struct mk_measurements measured;
    struct mk_fault why;
    uint8_t data[64];
    int rv;

    if (!card->quote.some)
        return 0;
    compute_card_report_data(data, card, module_id);
    rv = mk_network_judge_quote(mk_bond_network(c->client.bond), &measured, card->quote.v, data,
                                &why);
    if (rv == 0 || rv == MK_ENOTSUP)
        return 0;
    return mk_fault_from(&c->errand.fault, rv, &why, "tdx: the card's quote: %.300s", why.text);
}

/* The card's signature is checked, since the committee could have forged it. */
static int courier_find_provider(struct compute_courier *c, const struct mk_peer *provider)
{
    struct mk_id id = compute_provider_id(provider), module_id = compute_module_id(&c->client);
    struct courier_errand *e = &c->errand;
    struct compute_request request;
    struct compute_grant grant;
    int rv;

    if (courier_look_up(c, &grant, COMPUTE_GRANTS, &e->claim.grant) != 0 ||
        courier_look_up(c, &request, COMPUTE_REQUESTS, &e->claim.grant) != 0)
        return MK_EFULL;
    rv = courier_look_up(c, &e->card, COMPUTE_PROVIDERS, &id);
    if (rv != 0)
        return mk_fault(&e->fault, rv, "the grant's provider has withdrawn its card");
    if (memcmp(&grant.provider, &e->card.provider_id, sizeof grant.provider) != 0)
        return mk_fault(&e->fault, MK_EREFUSED,
                        "the module named another provider than the grant's");
    courier_write(c);
    rv = compute_card_check(&e->card, &module_id, NULL, UINT64_MAX, &e->fault);
    if (rv == 0)
        rv = courier_judge_card_quote(c, &module_id);
    if (rv == 0)
        rv = courier_choose_way(c, &grant, &request);
    return rv != 0 ? rv : courier_deliver(c);
}

static int courier_judge(struct compute_courier *c, const struct compute_report *report)
{
    const unsigned phase = report->jobs.n > 0 ? report->jobs.v->phase : compute_phase_Expired;
    struct courier_errand *e = &c->errand;

    if (phase == compute_phase_Granted)
        return e->mailbox != NULL ? MK_EFULL
                                  : courier_find_provider(c, &report->jobs.v->provider_key);
    if (e->mailbox == NULL)
        return mk_fault(&e->fault, MK_ENOTFOUND,
                        "no grant of that id is valid now; see `compute show`");
    return mk_fault(&e->fault, MK_ENOTFOUND,
                    "the grant ended without a login: the bridge got no machine in time, or the "
                    "image was in no store, had another hash or did not fit into min_ram_mib%s",
                    e->guest ? "; or the guest stopped, since it had other measurements, or the "
                               "archive's " COMPUTE_REQUESTERS_FILE " lacks this key"
                             : "");
}

static void courier_reported(struct compute_call *call, int status,
                             const struct compute_report *report, const struct mk_fault *fault)
{
    struct compute_courier *c = mk_container_of(call, struct compute_courier, call);
    struct courier_errand *e = &c->errand;
    const bool hopeless =
        status == MK_EREFUSED || status == MK_ERETIRED ||
        (e->mailbox == NULL && mk_now(c->client.loop) > e->heard_ns + COURIER_SILENCE_NS);

    if (report != NULL)
        status = courier_judge(c, report);
    else
        status = mk_fault_from(&e->fault, hopeless ? status : MK_EFULL, fault, "%s", fault->text);
    if (status != MK_EFULL)
        courier_finish(c, status);
}

static int courier_collect(struct compute_courier *c)
{
    struct courier_errand *e = &c->errand;
    struct mk_bytes item;
    int rv = bridge_mailbox_collect(e->mailbox, &item, &e->claim.grant, &e->fault);

    if (rv != 0) {
        e->heard_ns = mk_now(c->client.loop);
        return rv;
    }
    rv = courier_read_receipt(c, item);
    if (rv != MK_EMALFORMED)
        return rv;
    if (mk_now(c->client.loop) < e->heard_ns + COURIER_DISPLACED_NS)
        return MK_EFULL;
    courier_write(c);
    return courier_deliver(c);
}

static int courier_check_grant(struct compute_courier *c)
{
    struct courier_errand *e = &c->errand;
    struct compute_job job;

    if (c->hidden != NULL && compute_hidden_job(c->hidden, &job, &e->claim.grant))
        return courier_judge(c, &(struct compute_report){.jobs = {&job, 1}});
    if (c->hidden == NULL && e->url == NULL && c->call.flight == NULL)
        compute_call_query(&c->call, &c->client,
                           &(struct compute_query){.request = {true, e->claim.grant}});
    return MK_EFULL;
}

static void courier_step(struct mk_timer *t)
{
    struct compute_courier *c = mk_container_of(t, struct compute_courier, timer);
    struct courier_errand *e = &c->errand;
    int rv = courier_check_grant(c);

    mk_timer_start(c->client.loop, t, mk_now(c->client.loop) + COMPUTE_POLL_MS * MK_MS);
    if (rv != MK_EFULL) {
        courier_finish(c, rv);
        return;
    }
    if (e->challenge.until_ns != 0)
        rv = compute_challenge_judge(&e->challenge, &c->client, &e->pins, &e->fault);
    else if (e->mailbox != NULL)
        rv = courier_collect(c);
    else if (e->url != NULL && !e->posting)
        rv = courier_deliver(c);
    if (rv != MK_EFULL)
        courier_finish(c, rv);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void courier_forget(struct compute_courier *c)
{
    struct courier_errand *e = &c->errand;

    courier_halt(c);
    mk_buf_wipe(&e->key);
    mk_buf_done(&e->host_key);
    mk_buf_done(&e->certificate);
    mk_arena_done(&e->arena);
    mk_wipe(e, sizeof *e);
}

void compute_courier_claim(struct compute_courier *c, const struct compute_claim *claim)
{
    struct courier_errand *e = &c->errand;
    struct mk_buf content = {0};

    courier_forget(c);
    e->claim = *claim;
    mk_datum_copy(&e->workload, &compute_workload_type, &claim->ask->workload, &e->arena);
    e->pins = compute_pins(&e->workload, &claim->ask->registers);
    e->guest = claim->ask->registers.some;
    compute_content_encode(&content, &e->workload, &claim->ask->registers);
    e->began_ns = e->heard_ns = mk_now(c->client.loop);
    e->letter =
        (struct compute_letter){claim->grant, mk_arena_keep_bytes(&e->arena, &content),
                                claim->ask->acl_fp, .size = claim->ask->workload.min_ram_mib << 20};
    if (claim->from != NULL)
        e->letter.from =
            (struct compute_opt_text){true, mk_arena_str(&e->arena, mk_str_of(claim->from))};
    courier_wake(c);
}

int compute_courier_open(struct compute_courier **ret, const struct compute_client *client,
                         const struct coa_coalition_file *file, struct mk_fault *reterr)
{
    struct compute_courier *c = mk_alloc(sizeof *c);
    const struct bridge_mailbox_options options = {client->loop, mk_bond_network(client->bond),
                                                   courier_wake, c};
    int rv = 0;

    *c = (struct compute_courier){*client, .timer.cb = courier_step, .call.cb = courier_reported,
                                  .post = {courier_posted, .idempotent = true,
                                           .wait_for_server = true, .attempt_ms = COURIER_CALL_MS}};
    mk_list_init(&c->mailboxes);
    for (unsigned i = 0; rv == 0 && i < COURIER_MAPS; i++)
        rv = mk_map_open(client->bond, &c->maps[i], &compute_surfaces[i], NULL, NULL);
    if (rv == 0 && file != NULL)
        rv = bridge_mailboxes_open(&c->mailboxes, file, &options, reterr);
    if (rv == 0)
        *ret = c;
    else
        compute_courier_close(c);
    return rv;
}

int compute_courier_open_hidden(struct compute_courier **ret, const struct compute_client *client,
                                const struct coa_coalition_file *file, struct mk_fault *reterr)
{
    struct compute_courier *c = NULL;
    struct mk_arena arena = {0};
    struct coa_component zipnet;
    int rv = compute_courier_open(&c, client, file, reterr);

    if (rv != 0)
        return rv;
    if (file != NULL &&
        coa_file_component(&zipnet, file, COMPUTE_SHUFFLE_ROLE, &arena, NULL) == 0 &&
        zipnet.organism != NULL &&
        (c->shuffle = bridge_mailboxes_shuffle(&c->mailboxes, &zipnet.reference.stable_id)) !=
            NULL) {
        const struct zipnet_content *content = zipnet.organism->content;

        c->hidden = compute_hidden_open(&c->client, c->maps, c->shuffle, &content->clock);
        *ret = c;
    } else {
        compute_courier_close(c);
        rv = mk_fault(reterr, MK_ENOTSUP,
                      "the coalition file needs the `config` of a zipnet with the role "
                      "\"" COMPUTE_SHUFFLE_ROLE
                      "\", and of a bridge that uses it; see `bridge new --hidden`");
    }
    mk_arena_done(&arena);
    return rv;
}

size_t compute_courier_crowd(const struct compute_courier *c, struct mk_fault *ret_why)
{
    const struct zipnet_client_status *status = zipnet_client_status(c->shuffle);

    *ret_why = status->why;
    return status->error == 0 && status->envelopes > 0 ? status->crowd : 0;
}

int compute_courier_request(struct compute_courier *c, const struct compute_hidden_request *r,
                            struct mk_fault *reterr)
{
    return c->hidden != NULL
               ? compute_hidden_send(c->hidden, r, reterr)
               : mk_fault(reterr, MK_EINVALID, "this client was not opened for anonymous requests");
}

struct compute_schemes compute_courier_schemes(const struct compute_courier *c)
{
    static const struct mk_str names[] = {MK_STR_INIT(COMPUTE_DIRECT_NAME),
                                          MK_STR_INIT(BRIDGE_SCHEME)};

    return (struct compute_schemes){names, mk_list_empty(&c->mailboxes) ? 1 : MK_COUNT(names)};
}

void compute_courier_join_wait(struct compute_courier *c, uint32_t timeout_ms)
{
    mk_loop_run_until(c->client.loop, bridge_mailboxes_joined, &c->mailboxes, timeout_ms);
}

void compute_courier_leave_wait(struct compute_courier *c, uint32_t timeout_ms)
{
    bridge_mailboxes_leave_wait(&c->mailboxes, timeout_ms);
}

void compute_courier_close(struct compute_courier *c)
{
    if (c == NULL)
        return;
    courier_forget(c);
    compute_hidden_close(c->hidden);
    bridge_mailboxes_close(&c->mailboxes);
    for (unsigned i = 0; i < COURIER_MAPS; i++)
        mk_map_close(c->maps[i]);
    mk_free(c);
}
