/* metal.c - the operator's own hosts: `coalition-run` over SSH, with a pinned host key. Those
 * of the kind qemu also run measured guests. */
#include "bridge/backend.h"

#include <stdio.h>
#include <string.h>

static bool metal_says(struct mk_str output, const char *text)
{
    return memmem(output.p, output.n, text, strlen(text)) != NULL;
}

static const char *metal_login(struct bridge_site *s, struct mk_str file)
{
    if (!metal_says(file, "PRIVATE KEY-----"))
        return "it has no private key in UTF-8";
    bridge_keep(&s->password, file);
    return NULL;
}

static void metal_call(struct bridge_task *t, const char *verb, const char *argument)
{
    const struct bridge_host *h = t->site->host;
    const char *run = h->run.some ? bridge_string(t, h->run.v) : "coalition-run";

    snprintf(t->machine.id, sizeof t->machine.id, "%u %.*s", h->ssh_port, BRIDGE_TEXT(h->host));
    t->call = (struct bridge_call){.command = bridge_format(t, "%s %s %s", run, verb, argument)};
    t->call.remote = (struct compute_remote){h->host,
                                             h->user.some ? h->user.v : MK_STR("root"),
                                             h->ssh_port,
                                             MK_BYTES(h->host_key.p, h->host_key.n),
                                             mk_buf_bytes(&t->site->password),
                                             .control = true};
}

/* The options that lead to the host's guest, then these words, then the guest's input. */
static const char *metal_guest_words(struct bridge_task *t, const char *before_input)
{
    const struct bridge_host *h = t->site->host;
    char *hex = mk_alloc(2 * t->guest_input.n + 1);
    const char *words;

    mk_hex(hex, t->guest_input.p, t->guest_input.n);
    words = bridge_format(
        t, "--guest '%.*s' %s %s %s", BRIDGE_TEXT(h->guest.v),
        h->launch.some ? bridge_format(t, "--launch '%.*s'", BRIDGE_TEXT(h->launch.v)) : "",
        before_input, hex);
    mk_free(hex);
    return words;
}

/* ssh has one exit status for all its failures, so its words must tell them apart. */
static enum bridge_next metal_failure(struct bridge_task *t, const struct bridge_answer *a)
{
    static const struct {
        const char *words, *why;
        enum bridge_next next;
    } failures[] = {
        {"Host key verification failed", "host key", BRIDGE_CLOSED},
        {"Permission denied (", "the host refuses `key`", BRIDGE_CLOSED},
        {"not found", "ssh is missing here, or coalition-run there; `run` can name its path",
         BRIDGE_CLOSED},
        {"No space left", "its disk is full", BRIDGE_ELSEWHERE},
        {"coalition-run: ", "the runner failed; try `coalition-run check` there", BRIDGE_ELSEWHERE},
    };

    for (size_t i = 0; i < MK_COUNT(failures); i++)
        if (metal_says(a->body, failures[i].words))
            return mk_fault(&t->why, failures[i].next, "metal: %s", failures[i].why);
    return bridge_refusal(t, 0, "");
}

static enum bridge_next metal_hear_usage(struct bridge_task *t, const struct bridge_answer *a)
{
    const enum bridge_next next = bridge_hear_status(t, a);

    snprintf(t->machine.address, sizeof t->machine.address, "%.*s",
             BRIDGE_TEXT(t->site->host->address));
    return next == BRIDGE_AGAIN ? metal_failure(t, a) : next;
}

static void metal_ask_usage(struct bridge_task *t)
{
    metal_call(t, "usage", t->machine.grant);
}

static void metal_ask_start(struct bridge_task *t)
{
    json_t *order = bridge_order_json(t);

    json_object_set_new(order, "port", json_integer(t->site->host->ports.v[0]));
    json_object_set_new(order, "last_port", json_integer(t->site->host->ports.v[1]));
    json_object_set_new(order, "mark", json_string(bridge_hex(t, t->site->stall.provider.b)));
    metal_call(t, "start",
               t->guest_input.n > 0 ? bridge_format(t, "%s -", metal_guest_words(t, "--assignment"))
                                    : "-");
    t->call.body = bridge_json(t, order);
}

static enum bridge_next metal_hear_start(struct bridge_task *t, const struct bridge_answer *a)
{
    const enum bridge_next next = metal_hear_usage(t, a);

    if (next == BRIDGE_GONE) /* the runner could not even write its status */
        return mk_fault(&t->why, BRIDGE_ELSEWHERE, "metal: its disk is full");
    return next;
}

static void metal_ask_list(struct bridge_task *t)
{
    metal_call(t, "list", "");
}

static enum bridge_next metal_hear_list(struct bridge_task *t, const struct bridge_answer *a)
{
    char mark[BRIDGE_NAME_TEXT], grant[BRIDGE_NAME_TEXT];
    struct mk_str output = a->body;
    struct mk_arena arena = {0};
    struct compute_status s;

    if (a->status != 200)
        return metal_failure(t, a);
    while (bridge_next_status(&output, &s, &arena)) {
        mk_hex(mark, &s.mark.v, COMPUTE_NAME_DIGITS / 2);
        mk_hex(grant, &s.grant.v, COMPUTE_NAME_DIGITS / 2);
        bridge_found(t, mark, grant, t->machine.id, "");
    }
    mk_arena_done(&arena);
    return BRIDGE_UP;
}

static void metal_ask_remove(struct bridge_task *t)
{
    metal_call(t, "remove", t->machine.grant);
}

static enum bridge_next metal_hear_remove(struct bridge_task *t, const struct bridge_answer *a)
{
    return a->status == 200 ? BRIDGE_GONE : metal_failure(t, a);
}

static void metal_ask_probe(struct bridge_task *t)
{
    metal_call(t, metal_guest_words(t, "probe"), "");
    t->call.held_ms = t->site->settings->boot_ms;
}

static enum bridge_next metal_hear_probe(struct bridge_task *t, const struct bridge_answer *a)
{
    struct mk_str output = a->body;
    struct mk_arena arena = {0};
    struct compute_probe probe;

    if (bridge_next_json(&output, &probe, &compute_probe_type, &arena))
        mk_encode(&t->probe, &compute_probe_type, &probe);
    mk_arena_done(&arena);
    /* messages: outside, ssh returns only what the remote command printed */
    if (t->probe.n == 0 && metal_says(a->body, "the guest gave no quote"))
        return mk_fault(&t->why, BRIDGE_ELSEWHERE,
                        "its guest gave no quote; try `coalition image boot` there");
    return t->probe.n > 0 ? BRIDGE_UP : metal_failure(t, a);
}

const struct bridge_step bridge_probe = {metal_ask_probe, metal_hear_probe, .ssh = true};
static const struct bridge_step metal_start = {metal_ask_start, metal_hear_start, .ssh = true};
static const struct bridge_step metal_usage = {metal_ask_usage, metal_hear_usage, .ssh = true};
static const struct bridge_step metal_list = {metal_ask_list, metal_hear_list, .ssh = true};
static const struct bridge_step metal_remove = {metal_ask_remove, metal_hear_remove, .ssh = true};

#define METAL_STEPS                                                                               \
    .login_keys = "an OpenSSH private key without a passphrase", .login = metal_login,            \
    .provision = &metal_start, .watch = &metal_usage, .usage = &metal_usage, .list = &metal_list, \
    .terminate = &metal_remove

const struct bridge_backend bridge_metal = {.kind = "metal", METAL_STEPS};
const struct bridge_backend bridge_qemu = {.kind = "qemu", .tdx = true, METAL_STEPS};
