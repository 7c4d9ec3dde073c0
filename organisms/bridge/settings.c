/* settings.c - the rules for settings that their types cannot state (settings.h). */
#include "bridge/backend.h"

#include <internal/libc.h>
#include <mosaik/url.h>
#include <stdio.h>
#include <string.h>

#define SETTINGS_LIST_MAX 64u
#define SETTINGS_HOSTS_MAX 256u
#define SETTINGS_SSH_PORT 22
#define SETTINGS_PERIOD_MS (10 * COA_MINUTE_MS)
#define SETTINGS_URL_MARKS "-._~:/?&=%+@,[]" /* nothing that ends a shell's quotes */
#define SETTINGS_COMMAND_MARKS "-._/:=+@, "
#define SETTINGS_REFUSE(...) mk_fault(reterr, MK_EMALFORMED, __VA_ARGS__)

COA_AMOUNT_DEFINE(bridge_unit_price, 100)
COA_AMOUNT_DEFINE(bridge_cap_amount, 10000)
MK_OPTION_DEFINE(bridge_opt_amount, bridge_cap_amount)
MK_STRUCT_DEFINE(bridge_type, "MachineType", BRIDGE_TYPE_TABLE)
MK_SEQ_DEFINE(bridge_types, bridge_type, BRIDGE_TYPES_MAX, 0)
MK_SEQ_DEFINE(bridge_ports, mk_u16, 2, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(bridge_host, "MetalHost", BRIDGE_HOST_TABLE)
MK_SEQ_DEFINE(bridge_hosts, bridge_host, SETTINGS_HOSTS_MAX, 0)
MK_STRUCT_DEFINE(bridge_entry, "PlaceEntry", BRIDGE_ENTRY_TABLE)
MK_SEQ_DEFINE(bridge_entries, bridge_entry, SETTINGS_LIST_MAX, 0)
MK_SEQ_DEFINE(bridge_measurements, mk_b48, SETTINGS_LIST_MAX, 0)
MK_STRUCT_DEFINE(bridge_account, "BridgeBackend", BRIDGE_ACCOUNT_TABLE)
MK_SEQ_DEFINE(bridge_accounts, bridge_account, SETTINGS_LIST_MAX, 0)
MK_STRUCT_DEFINE(bridge_runner, "BridgeRunner", BRIDGE_RUNNER_TABLE)
MK_OPTION_DEFINE(bridge_opt_runner, bridge_runner)
MK_STRUCT_DEFINE(bridge_cap, "BridgeCap", BRIDGE_CAP_TABLE)
MK_OPTION_DEFINE(bridge_opt_cap, bridge_cap)
MK_OPTION_DEFINE(bridge_ranges, compute_texts)
MK_STRUCT_DEFINE(bridge_rates, "BridgeRates", BRIDGE_RATES_TABLE)
MK_STRUCT_DEFINE(bridge_settings, "BridgeSettings", BRIDGE_SETTINGS_TABLE)

const struct bridge_settings bridge_settings_defaults = {
    .rates = {.step_bps = 200, .margin_bps = 1000, .ceiling = 1000000},
    .least = 2000,
    .ends = compute_ends_Power,
    .prepare = true,
    .boot_ms = SETTINGS_PERIOD_MS,
    .patience_ms = SETTINGS_PERIOD_MS,
    .rest_ms = SETTINGS_PERIOD_MS,
    .log_every_ms = SETTINGS_PERIOD_MS,
    .card_every_ms = COA_MINUTE_MS,
    .price_every_ms = SETTINGS_PERIOD_MS,
    .sweep_every_ms = SETTINGS_PERIOD_MS,
};

struct mk_str bridge_account_place(const struct bridge_account *a, const char *key)
{
    for (size_t i = 0; i < a->place.n; i++)
        if (mk_str_is(a->place.v[i].name, key))
            return a->place.v[i].value;
    return MK_STR("");
}

struct mk_str bridge_account_region(const struct bridge_account *a)
{
    const struct mk_str zone = bridge_account_place(a, "zone");
    const char *last = zone.n > 0 ? mk_find_last(zone.p, '-', zone.n) : NULL;

    return a->region.some ? a->region.v
                          : (struct mk_str){zone.p, last != NULL ? (size_t)(last - zone.p) : 0};
}

int bridge_settings_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *all = coa_tree_at(table, "backend");

    (void)reterr;
    for (size_t i = 0; all != NULL && i < coa_tree_count(all); i++) {
        char number[MK_NAME_MAX];
        struct coa_tree *backend;

        snprintf(number, sizeof number, "%zu", i);
        backend = coa_tree_at(all, number);
        if (backend != NULL && coa_tree_at(backend, "machines.0") != NULL)
            coa_tree_move(backend, "machines", "hosts");
    }
    coa_tree_put(table, "backend.*.machines", 0);
    coa_tree_put(table, "backend.*.hosts.*.ssh_port", SETTINGS_SSH_PORT);
    coa_tree_entries(table, "backend.*.place");
    return 0;
}

static bool settings_is_url(struct mk_str url)
{
    return compute_is_url(url) && compute_is_plain(url, SETTINGS_URL_MARKS);
}

static int settings_check_metal(const struct bridge_account *a, struct mk_fault *reterr)
{
    if (a->hosts.n == 0 || a->endpoint.some || a->token_endpoint.some || a->login.some ||
        a->region.some || a->place.n > 0 || a->types.n > 0)
        return SETTINGS_REFUSE("%.*s takes a list of `machines` and nothing else",
                               BRIDGE_TEXT(a->kind));
    for (const struct bridge_host *h = a->hosts.v; h < a->hosts.v + a->hosts.n; h++) {
        if (!compute_is_plain(h->host, ".-:") || !compute_is_plain(h->address, ".-:"))
            return SETTINGS_REFUSE("`host` and `address` are host names or IP addresses");
        if (h->ports.n != 2 || h->ports.v[0] == 0 || h->ports.v[0] > h->ports.v[1])
            return SETTINGS_REFUSE("`ports` is the first and the last port, such as [2200, 2299]");
        if (h->host_key.n == 0 || memchr(h->host_key.p, ' ', h->host_key.n) == NULL)
            return SETTINGS_REFUSE("`host_key` is the line of the host's ssh_host_ed25519_key.pub");
        if (h->guest.some != mk_str_is(a->kind, bridge_qemu.kind) ||
            (h->launch.some && !h->guest.some))
            return SETTINGS_REFUSE(
                "just the hosts of the kind qemu have a `guest`, and perhaps `launch`");
        if (h->guest.some &&
            (!mk_str_starts(h->guest.v, "/") ||
             !compute_is_plain(h->guest.v, SETTINGS_COMMAND_MARKS) ||
             (h->launch.some && !compute_is_plain(h->launch.v, SETTINGS_COMMAND_MARKS))))
            return SETTINGS_REFUSE("`guest` is an absolute path and `launch` a command, both of "
                                   "letters, digits and \"" SETTINGS_COMMAND_MARKS "\"");
        if (h->core > COMPUTE_MICROUSD_MAX || h->gib > COMPUTE_MICROUSD_MAX)
            return SETTINGS_REFUSE("`core` and `gib` are at most 2^40 micro-dollars");
    }
    return 0;
}

static int settings_check_place(const struct bridge_account *a, const struct bridge_backend *b,
                                struct mk_fault *reterr)
{
    for (const char *const *key = b->place; *key != NULL; key++)
        if (bridge_account_place(a, *key).n == 0)
            return SETTINGS_REFUSE("`place` needs `%s`", *key);
    for (size_t i = 0; i < a->place.n; i++)
        if (!bridge_listed(b->place, a->place.v[i].name))
            return SETTINGS_REFUSE("`place` of %s has no key `%.*s`", b->kind,
                                   BRIDGE_TEXT(a->place.v[i].name));
    if (!compute_is_plain(bridge_account_region(a), "-_."))
        return SETTINGS_REFUSE("a cloud needs its `region`");
    return 0;
}

static int settings_check_cloud(const struct bridge_settings *s, const struct bridge_account *a,
                                const struct bridge_backend *b, struct mk_fault *reterr)
{
    if (!settings_is_url(a->endpoint.v))
        return SETTINGS_REFUSE("`endpoint` has no default; state the URL of the cloud's API");
    if (b->sign_in != NULL && !settings_is_url(a->token_endpoint.v))
        return SETTINGS_REFUSE("`token_endpoint` has no default; state its URL");
    if (!a->login.some || a->machines == 0 || a->types.n == 0 || a->hosts.n > 0)
        return SETTINGS_REFUSE("a cloud needs `login`, `types`, and `machines` as a number");
    if (!settings_is_url(s->runner.v.url))
        return SETTINGS_REFUSE("a cloud needs `runner`, with a URL of coalition-run");
    if (mk_url_check(a->endpoint.v, "endpoint", reterr) != 0 ||
        (a->token_endpoint.some &&
         mk_url_check(a->token_endpoint.v, "token_endpoint", reterr) != 0))
        return MK_EMALFORMED;
    for (const struct bridge_type *t = a->types.v; t < a->types.v + a->types.n; t++)
        if (t->millicores == 0 || t->ram_mib == 0 || t->hour == 0 || t->hour > COMPUTE_MICROUSD_MAX)
            return SETTINGS_REFUSE("%.*s needs a size and its price for an `hour`",
                                   BRIDGE_TEXT(t->name));
    return settings_check_place(a, b, reterr);
}

static int settings_check_account(const struct bridge_settings *s, const struct bridge_account *a,
                                  struct mk_fault *reterr)
{
    const struct bridge_backend *b = bridge_backend_of(a->kind);

    if (b == NULL)
        return SETTINGS_REFUSE("`kind` is metal, qemu, aws, gcp or azure");
    if (a->tdx && !b->tdx)
        return SETTINGS_REFUSE("%s cannot serve `tdx`", b->kind);
    return b == &bridge_metal || b == &bridge_qemu ? settings_check_metal(a, reterr)
                                                   : settings_check_cloud(s, a, b, reterr);
}

static int settings_check_numbers(const struct bridge_settings *s, struct mk_fault *reterr)
{
    const uint32_t periods[] = {
        s->boot_ms,        s->patience_ms,
        s->rest_ms,        s->log_every_ms,
        s->card_every_ms,  s->price_every_ms,
        s->sweep_every_ms, s->heartbeat_every_ms != 0 ? s->heartbeat_every_ms : SETTINGS_PERIOD_MS};

    for (size_t i = 0; i < MK_COUNT(periods); i++)
        if (periods[i] < COA_SECOND_MS)
            return SETTINGS_REFUSE("every time is at least \"1s\"");
    if (s->rates.step_bps > COMPUTE_BPS || s->rates.ceiling > COMPUTE_MICROUSD_MAX)
        return SETTINGS_REFUSE("rates: the step is at most 1, the ceiling 2^40 micro-dollars");
    if (s->images.n >= COMPUTE_LIST_MAX)
        return SETTINGS_REFUSE("images: at most %u stores", COMPUTE_LIST_MAX - 1);
    return 0;
}

int bridge_settings_check(const void *settings, struct mk_fault *reterr)
{
    const struct bridge_settings *s = settings;
    const struct compute_order order = {
        .from = s->images, .deny = s->deny.v, .millicores = 1000, .ram_mib = 1024};
    struct mk_fault rule;

    if (s->backend.n > 0 && !s->secret.some)
        return SETTINGS_REFUSE("a bridge with a backend needs its `secret`");
    if (s->backend.n > 0 && !s->cap.some)
        return SETTINGS_REFUSE("state `cap`, such as { day = \"50.00\", month = \"900.00\" }");
    if (s->backend.n > 0 && !s->deny.some)
        return SETTINGS_REFUSE(
            "`deny` has no default; list the ranges that workloads must not reach, "
            "above all your cloud's metadata address and your private networks");
    if (s->dashboard.some && !mk_str_starts(s->dashboard.v, "127.0.0.1:") &&
        !mk_str_starts(s->dashboard.v, "[::1]:"))
        return SETTINGS_REFUSE(
            "dashboard: it listens on 127.0.0.1:PORT; reach it through `ssh -L`");
    if (s->runner.some && mk_url_check(s->runner.v.url, "runner.url", reterr) != 0)
        return MK_EMALFORMED;
    for (size_t i = 0; i < s->images.n; i++)
        if (!mk_str_starts(s->images.v[i], "/") && mk_url_refusal(s->images.v[i]) != NULL)
            return SETTINGS_REFUSE("images.%zu: `images` has absolute folders and URLs; %s", i,
                                   mk_url_refusal(s->images.v[i]));
    for (size_t i = 0; i < s->backend.n; i++)
        if (settings_check_account(s, &s->backend.v[i], &rule) != 0)
            return SETTINGS_REFUSE("backend.%zu: %.300s", i, rule.text);
    return settings_check_numbers(s, reterr) != 0 ? MK_EMALFORMED
                                                  : compute_order_form.check(&order, reterr);
}
