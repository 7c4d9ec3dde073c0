/* shell.c - `compute shell`: rents a machine, trades a letter for a receipt, and runs the stock
 * ssh. */
#include "compute/commands.h"

#include <mosaik/crypto.h>
#include <mosaik/http.h>
#include <mosaik/map.h>
#include <mosaik/world.h>

#include <string.h>

#define SHELL_CALL_MS 10000u
#define SHELL_BOOT_NS (600 * MK_S)
#define SHELL_SILENCE_NS (30 * MK_S) /* a provider that does not answer is given up after this */

struct shell {
    struct coa_tool *tool;
    struct compute_client client;
    struct compute_ask ask;
    struct mk_id module_id, grant;
    struct mk_key spare, login;
    struct {
        uint8_t login[32], reply[32], ephemeral[32];
    } secrets;
    struct compute_card card;
    struct compute_receipt receipt;
    struct mk_http_call call;
    bool answered;
    int status; /* of the last letter; MK_EFULL and MK_EUNREACHABLE: send it again */
    struct mk_fault fault;
};

/* The card of the grant's provider. Its signature is checked: the committee could have forged it.
 */
static int shell_find_card(struct shell *s, const struct mk_peer *provider)
{
    struct mk_id id = compute_provider_id(provider);
    struct mk_arena *a = &s->tool->arena;
    struct compute_grant grant;
    struct mk_bytes stored;
    int rv = mk_map_lookup_wait(s->client.bond, &compute_surfaces[COMPUTE_GRANTS],
                                MK_ID_BYTES(&s->grant), 0, SHELL_CALL_MS, &stored, a, &s->fault);

    if (rv == 0)
        rv = mk_decode(&grant, &compute_grant_type, stored, a, &s->fault);
    if (rv == 0)
        rv = mk_map_lookup_wait(s->client.bond, &compute_surfaces[COMPUTE_PROVIDERS],
                                MK_ID_BYTES(&id), 0, SHELL_CALL_MS, &stored, a, &s->fault);
    if (rv == MK_ENOTFOUND)
        return mk_fault(&s->fault, rv, "the grant's provider has withdrawn its card");
    if (rv == 0)
        rv = mk_decode(&s->card, &compute_card_type, stored, a, &s->fault);
    if (rv == 0 && memcmp(&grant.provider, &s->card.provider_id, sizeof grant.provider) != 0)
        return mk_fault(&s->fault, MK_EREFUSED,
                        "the module named another provider than the grant's");
    return rv != 0 ? rv : compute_card_check(&s->card, &s->module_id, NULL, UINT64_MAX, &s->fault);
}

static int shell_find_provider(struct shell *s)
{
    struct compute_query query = {.request = {true, s->grant}};
    struct compute_report report;
    int rv =
        compute_report_wait(&s->client, &report, &query, SHELL_CALL_MS, &s->tool->arena, &s->fault);

    if (rv == 0 && (report.jobs.n == 0 || report.jobs.v->phase != compute_phase_Granted))
        return mk_fault(&s->fault, MK_ENOTFOUND,
                        "no grant of that id is valid now; see `compute show`");
    return rv != 0 ? rv : shell_find_card(s, &report.jobs.v->provider_key);
}

static int shell_write_letter(struct shell *s, struct mk_buf *out)
{
    const char *from = coa_tool_word(s->tool, "--from", 0);
    struct compute_letter l = {s->grant, .acl_fp = s->ask.acl_fp,
                               .size = s->ask.workload.min_ram_mib << 20};
    struct mk_buf content = {0};
    int rv;

    mk_entropy(s->client.loop, &s->secrets, sizeof s->secrets);
    mk_key_from_seed(&s->login, s->secrets.login);
    memcpy(&l.ssh, &s->login.peer, sizeof l.ssh);
    mk_x25519(l.reply.b, s->secrets.reply, NULL);
    mk_encode(&content, &compute_workload_type, &s->ask.workload);
    l.content = mk_buf_bytes(&content);
    if (from != NULL)
        l.from = (struct compute_opt_text){true, mk_str_of(from)};
    compute_sign(&compute_letter_type, &l, COMPUTE_LETTER_TAG, &s->module_id, s->client.key);
    rv = compute_letter_seal(out, &l, s->card.reply.b, s->secrets.ephemeral);
    mk_buf_done(&content);
    return rv == 0 ? 0
                   : mk_fault(&s->fault, rv, "the letter cannot be sealed: %s", mk_strerror(rv));
}

static void shell_answered(struct mk_http_call *call, int status, const struct mk_http_message *m,
                           const struct mk_fault *fault)
{
    struct shell *s = mk_container_of(call, struct shell, call);

    s->answered = true;
    if (status != 0)
        s->status = mk_fault(&s->fault, MK_EUNREACHABLE, "the provider: %.300s", fault->text);
    else if (m->status != 200)
        s->status = mk_fault(&s->fault, m->status == 202 ? MK_EFULL : MK_EREFUSED,
                             "the provider says: %.*s", (int)m->body.n,
                             m->body.n > 0 ? (const char *)m->body.p : "");
    else if (compute_receipt_open(&s->receipt, m->body, s->secrets.reply, &s->tool->arena) != 0)
        s->status = mk_fault(&s->fault, MK_EREFUSED, "the provider's answer is no receipt");
    else
        s->status = compute_receipt_check(&s->receipt, &s->grant, &s->card.operator, & s->module_id,
                                          &s->fault);
}

static bool shell_is_answered(void *arg)
{
    return ((struct shell *)arg)->answered;
}

/* Posts the letter until the machine is up. */
static int shell_post(struct shell *s, const char *url, struct mk_bytes letter)
{
    struct mk_env *loop = s->client.loop;
    uint64_t began = mk_now(loop), heard = began;

    for (;;) {
        s->answered = false;
        if (mk_http_send(loop, &s->call, url, &(struct mk_http_message){.body = letter}, NULL,
                         COMPUTE_ITEM_SIZE, SHELL_CALL_MS, &s->fault) != 0)
            return MK_EREFUSED;
        while (!s->answered)
            mk_loop_run_until(loop, shell_is_answered, s, SHELL_CALL_MS);
        if (s->status == MK_EFULL)
            heard = mk_now(loop);
        else if (s->status != MK_EUNREACHABLE)
            return s->status;
        if (mk_now(loop) > began + SHELL_BOOT_NS || mk_now(loop) > heard + SHELL_SILENCE_NS)
            return MK_ETIMEDOUT;
        compute_pause(&s->client);
    }
}

static int shell_fetch_receipt(struct shell *s)
{
    const size_t prefix = strlen(COMPUTE_DIRECT_SCHEME);
    struct mk_buf letter = {0};
    const char *url = NULL;
    int rv = shell_find_provider(s);

    for (size_t i = 0; rv == 0 && i < s->card.schemes.n; i++) {
        const char *scheme = mk_arena_str(&s->tool->arena, s->card.schemes.v[i]).p;

        if (strncmp(scheme, COMPUTE_DIRECT_SCHEME, prefix) == 0)
            url = scheme + prefix;
    }
    if (rv == 0 && url == NULL)
        return mk_fault(&s->fault, MK_ENOTSUP,
                        "the winning provider's card names no way to log in");
    if (rv == 0)
        rv = shell_write_letter(s, &letter);
    if (rv == 0)
        rv = shell_post(s, url, mk_buf_bytes(&letter));
    mk_buf_done(&letter);
    return rv;
}

static int shell_log_in(struct shell *s)
{
    enum { CONFIG, HOSTS, KEY, CERTIFICATE, FILES };
    struct coa_tool_file files[FILES] = {{"config"}, {"known_hosts"}, {"key"}, {"key-cert.pub"}};
    const char *argv[] = {
        "ssh", "-F", "config", "--", "grant", coa_tool_word(s->tool, "--command", 0), NULL};
    const struct compute_receipt *r = &s->receipt;
    struct mk_buf texts[FILES] = {{0}};
    int status;

    mk_buf_printf(
        &texts[CONFIG],
        "HostName %.*s\nPort %u\nUser %.*s\nIdentityFile key\nIdentitiesOnly yes\nIdentityAgent "
        "none\n"
        "HostKeyAlias grant\nUserKnownHostsFile known_hosts\nGlobalKnownHostsFile none\n"
        "StrictHostKeyChecking yes\nBatchMode yes\nServerAliveInterval 30\nLogLevel ERROR\n",
        (int)r->host.n, r->host.p, r->port, (int)r->user.n, r->user.p);
    mk_buf_put_str(&texts[HOSTS], "grant ");
    compute_ssh_public_file(&texts[HOSTS], r->host_key.b);
    compute_ssh_private_file(&texts[KEY], &s->login);
    compute_ssh_certificate_file(&texts[CERTIFICATE], r->certificate);
    for (unsigned i = 0; i < FILES; i++)
        files[i].content = mk_buf_bytes(&texts[i]);
    status = coa_tool_spawn(s->tool, argv, files, FILES);
    mk_wipe(texts[KEY].p, texts[KEY].n);
    for (unsigned i = 0; i < FILES; i++)
        mk_buf_done(&texts[i]);
    return status;
}

static int shell_get_grant(struct shell *s)
{
    struct coa_tool *t = s->tool;
    struct compute_rental rental;
    int status;

    if (coa_tool_word(t, "--grant", 0) != NULL)
        return coa_tool_value(t, "--grant", 0, &mk_id_type, &s->grant);
    status = compute_tool_rent(t, &rental, &s->client, &s->ask);
    if (status == 0)
        s->grant = rental.grant.request_id;
    return status;
}

int compute_tool_shell(struct coa_tool *t)
{
    const char *from = coa_tool_word(t, "--from", 0);
    struct shell s = {t, .call.done = shell_answered};
    int status = compute_tool_ask(t, &s.ask);
    char hex[MK_ID_HEX];

    if (status == 0 && from != NULL &&
        (!compute_is_url(mk_str_of(from)) || strlen(from) > COMPUTE_TEXT_MAX))
        status =
            coa_tool_misuse(t, "--from takes an http(s) URL of up to %u bytes", COMPUTE_TEXT_MAX);
    if (status == 0)
        status = compute_tool_client(t, &s.client, &s.spare);
    if (status == 0)
        status = shell_get_grant(&s);
    if (status == 0) {
        if (coa_tool_word(t, "--command", 0) == NULL) /* a command's output stays its own */
            coa_tool_print(t, "grant %s: waiting for the machine", mk_id_hex(&s.grant, hex));
        s.module_id = compute_module_id(&s.client);
        status = coa_tool_fail(t, shell_fetch_receipt(&s), &s.fault);
    }
    if (status == 0)
        status = shell_log_in(&s);
    mk_wipe(&s, sizeof s);
    return status;
}
