/* selling.c - a provider's commands: `compute provide`, `register` and `deregister`. */
#include "compute/commands.h"
#include "web/http.h"

#include <coalition/clock.h>

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define SELLING_PERIOD_MS 600000u
#define SELLING_FAREWELL_MS 10000u

#define COMPUTE_EVENT_TABLE(F, S) \
    F(S, mk_text, event)          \
    F(S, mk_opt_id, grant)        \
    F(S, mk_text, text)
MK_STRUCT_DECLARE(compute_event, COMPUTE_EVENT_TABLE)
MK_STRUCT_DEFINE(compute_event, "ProviderEvent", COMPUTE_EVENT_TABLE)

struct selling {
    struct coa_tool *tool;
    struct compute_client client;
    bool registered;
    int status;
};

/* A file takes a whole number as micro-dollars, which nobody would expect of a flag. */
int compute_tool_dollars(struct coa_tool *t, const char *name, const struct mk_type *type,
                         uint64_t *io)
{
    const char *word = coa_tool_word(t, name, 0);

    if (word != NULL && strchr(word, '.') == NULL && strcmp(word, "0") != 0)
        return coa_tool_misuse(t, "%s takes dollars with a decimal point, such as 2.00", name);
    return coa_tool_value(t, name, 0, type, io);
}

/* The runner takes only URLs and absolute paths. */
static int selling_images(struct coa_tool *t, struct compute_texts *io)
{
    struct mk_str *v = mk_arena_take(&t->arena, COMPUTE_LIST_MAX * sizeof *v);
    const int status = compute_tool_texts(t, "--images", COMPUTE_LIST_MAX, io);

    for (unsigned i = 0; status == 0 && i < io->n; i++) {
        const char *word = coa_tool_word(t, "--images", i);
        struct mk_fault fault;
        char path[PATH_MAX];

        v[i] = io->v[i];
        if (word[0] == '/' || strstr(word, "://") != NULL)
            continue;
        if (realpath(word, path) == NULL)
            return coa_tool_misuse(t, "--images %s: %s", word, strerror(errno));
        v[i] = mk_arena_str(&t->arena, mk_str_of(path));
        if (mk_validate(&compute_text_type, &v[i], &fault) != 0)
            return coa_tool_misuse(t, "--images %s: %s", path, fault.text);
    }
    io->v = v;
    return status;
}

/* One place stays free for the scheme of `compute provide`. */
static int selling_schemes(struct coa_tool *t, struct compute_texts *ret)
{
    struct mk_str *v = mk_arena_take(&t->arena, COMPUTE_LIST_MAX * sizeof *v);
    struct compute_texts given = {0};
    struct mk_buf text = {0};
    uint64_t longest_ms = 0;
    int status = compute_tool_texts(t, "--scheme", COMPUTE_LIST_MAX - 2, &given);

    if (status == 0)
        status = coa_tool_value(t, "--max-duration", 0, &coa_ms_type, &longest_ms);
    if (status != 0)
        return status;
    for (*ret = (struct compute_texts){v}; ret->n < given.n; ret->n++)
        v[ret->n] = given.v[ret->n];
    if (!coa_tool_has(t, "--max-duration"))
        return 0;
    if (longest_ms < 1000 || longest_ms > COMPUTE_DURATION_MAX * 1000ull)
        return coa_tool_misuse(t, "--max-duration is from 1s to 194d");
    mk_buf_printf(&text, COMPUTE_MAX_DURATION "%u", (unsigned)(longest_ms / 1000));
    v[ret->n++] = mk_arena_keep(&t->arena, &text);
    return 0;
}

static int selling_card(struct coa_tool *t, struct compute_card *io)
{
    struct compute_rate *rate = mk_arena_take(&t->arena, sizeof *rate);
    const struct coa_tool_option options[] = {
        {"--cpu", &mk_u64_type, &io->capabilities.max_cpu_millicores},
        {"--ram", &mk_u64_type, &io->capabilities.max_ram_mib},
        {0}};
    int status = coa_tool_values(t, options);

    rate->backend = MK_STR("metal");
    io->declared_rates = (struct compute_rates){rate, 1};
    io->capabilities.tdx_capable = coa_tool_has(t, "--tdx");
    if (status == 0)
        status =
            compute_tool_dollars(t, "--core-hour", &coa_microusd_type, &rate->core_hour_microusd);
    if (status == 0)
        status =
            compute_tool_dollars(t, "--gib-hour", &coa_microusd_type, &rate->gib_hour_microusd);
    if (status == 0)
        status = selling_schemes(t, &io->schemes);
    return status != 0
               ? status
               : compute_tool_texts(t, "--region", COMPUTE_LIST_MAX, &io->capabilities.regions);
}

static int selling_send(struct coa_tool *t, struct compute_command *command)
{
    struct compute_client client;
    struct mk_fault fault;
    int status = compute_tool_client(t, &client, NULL);

    if (status != 0)
        return status;
    status =
        coa_tool_fail(t, compute_send_wait(&client, command, coa_tool_left_ms(t), &fault), &fault);
    coa_tool_note_clock(t, client.bond);
    if (status == 0 && command->tag == compute_command_Register &&
        command->u.card.capabilities.tdx_capable && compute_tool_prove(t, &client, &fault) != 0)
        coa_tool_note(t, "warning: the card's TDX counts only with a verified quote: %s",
                      fault.text);
    return status;
}

int compute_tool_register(struct coa_tool *t)
{
    struct compute_command command = {compute_command_Register, .u.card = {.refreshed_at = 0}};
    int status = selling_card(t, &command.u.card);

    if (status == 0)
        status = selling_send(t, &command);
    if (status == 0 && t->json)
        coa_tool_say(t, &compute_card_type, &command.u.card);
    else if (status == 0)
        coa_tool_print(t, "registered provider %s", MK_HEX(&command.u.card.provider_id));
    return status;
}

struct selling_search {
    struct mk_bytes prefix;
    struct compute_deregister found;
    unsigned n_found;
};

static void selling_match(void *arg, const struct mk_type *type, const void *value)
{
    const struct compute_card *card = value;
    struct selling_search *s = arg;

    (void)type;
    if (memcmp(&card->provider_id, s->prefix.p, s->prefix.n) != 0)
        return;
    s->found = (struct compute_deregister){card->provider_id, card->refreshed_at};
    s->n_found++;
}

static int selling_remove_card(struct coa_tool *t)
{
    struct selling_search s = {{0}};
    struct compute_client client;
    struct mk_id module_id;
    int status = compute_tool_provider(t, "--provider", 0, &s.prefix);

    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status == 0)
        status = compute_tool_each(t, client.bond, COMPUTE_PROVIDERS, selling_match, &s);
    if (status != 0)
        return status;
    if (s.n_found != 1)
        return coa_tool_error(
            t, MK_ENOTFOUND,
            "%u cards have such an id; see `compute list COALITION providers --json`", s.n_found);
    module_id = compute_module_id(&client);
    mk_sign_value(&compute_deregister_type, &s.found, COMPUTE_DEREGISTER_TAG, &module_id,
                  client.key);
    return coa_tool_execute(
        t, client.bond, &compute_command_type,
        &(struct compute_command){compute_command_Deregister, .u.deregister = s.found}, NULL);
}

int compute_tool_deregister(struct coa_tool *t)
{
    int status = coa_tool_has(t, "--provider")
                     ? selling_remove_card(t)
                     : selling_send(t, &(struct compute_command){compute_command_Deregister});

    if (status == 0)
        coa_tool_note(t, "the card is withdrawn; stop any `compute provide` with this key, or it "
                         "posts the card again");
    return status;
}

static int selling_options(struct coa_tool *t, struct compute_provider_options *o)
{
    static const struct mk_str private_ranges[] = {
        MK_STR_INIT("169.254.0.0/16"),
        MK_STR_INIT("10.0.0.0/8"),
        MK_STR_INIT("100.64.0.0/10"),
        MK_STR_INIT("172.16.0.0/12"),
        MK_STR_INIT("192.168.0.0/16"),
        MK_STR_INIT("168.63.129.16/32") /* Azure's platform address */};
    const struct coa_tool_option options[] = {{"--port", &mk_u16_type, &o->port},
                                              {"--log-every", &coa_ms_type, &o->log_every_ms},
                                              {"--patience", &coa_ms_type, &o->patience_ms},
                                              {0}};
    const char *listen = coa_tool_word_or(t, "--listen", "127.0.0.1");
    int status = coa_tool_values(t, options);

    o->address = coa_tool_word_or(t, "--address", listen);
    o->runner = coa_tool_word_or(t, "--runner", "coalition-run");
    o->rail = coa_tool_word(t, "--rail", 0);
    o->dir = coa_tool_word_or(t, "--dir", COMPUTE_RUN_DIR);
    o->order.listen = (struct compute_opt_text){true, mk_str_of(listen)};
    o->order.deny = (struct compute_texts){private_ranges, MK_COUNT(private_ranges)};
    if (o->port > UINT16_MAX - COMPUTE_REPORT_JOBS_MAX)
        return coa_tool_misuse(t, "--port must leave %u ports above it", COMPUTE_REPORT_JOBS_MAX);
    if (o->port != 0) {
        o->order.port = o->port + 1;
        o->order.last_port = o->port + COMPUTE_REPORT_JOBS_MAX;
    }
    if (status == 0)
        status = selling_images(t, &o->order.from);
    if (status == 0 && o->dir[0] != '/')
        status = coa_tool_misuse(t, "--dir takes an absolute path");
    if (status == 0)
        status = compute_tool_texts(t, "--deny", COMPUTE_LIST_MAX, &o->order.deny);
    return status != 0 ? status : selling_card(t, &o->card);
}

static void selling_event(void *owner, const char *event, const struct mk_id *grant,
                          const char *text)
{
    struct compute_event e = {
        mk_str_of(event), {grant != NULL, grant != NULL ? *grant : MK_ZERO_ID}, mk_str_of(text)};
    struct selling *s = owner;

    s->registered |= strcmp(event, "registered") == 0;
    if (strcmp(event, "failed") == 0) {
        s->status = coa_tool_error(s->tool, MK_EIO, "%s", text);
        mk_loop_stop(s->client.loop);
    } else if (s->tool->json) {
        coa_tool_say(s->tool, &compute_event_type, &e);
    } else if (grant != NULL) {
        coa_tool_print(s->tool, "%s %s: %s", event, MK_HEX(grant), text);
    } else {
        coa_tool_print(s->tool, "%s: %s", event, text);
    }
}

int compute_tool_provide(struct coa_tool *t)
{
    struct selling s = {t};
    struct compute_provider_options o = {.log_every_ms = SELLING_PERIOD_MS,
                                         .patience_ms = SELLING_PERIOD_MS,
                                         .event = selling_event,
                                         .owner = &s};
    struct compute_command farewell = {compute_command_Deregister};
    struct compute_provider *provider;
    struct mk_fault fault = {{0}};
    int status = selling_options(t, &o);

    if (status == 0)
        status = compute_tool_client(t, &s.client, NULL);
    if (status == 0)
        status = coa_tool_fail(t, compute_provider_open(&s.client, &provider, &o, &fault), &fault);
    if (status != 0)
        return status;
    mk_loop_stop_on_signal(t->loop);
    mk_loop_run(s.client.loop);
    compute_provider_close(provider);
    if (s.status != 0 || !s.registered)
        return s.status;
    status = coa_tool_fail(t, compute_send_wait(&s.client, &farewell, SELLING_FAREWELL_MS, &fault),
                           &fault);
    if (status == 0)
        selling_event(&s, "withdrawn", NULL,
                      "workloads run on to their end; the next start logs them");
    return status;
}
