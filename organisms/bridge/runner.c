/* runner.c - orders for `coalition-run`, and its answers (backend.h). */
#include "bridge/backend.h"

#include <internal/cause.h>

#include <string.h>

/* Stock images mount /run with noexec and forward no packets. An image that forbids these changes
 * may not need them, so the script goes on. */
static const char runner_preparation[] =
    "d=" COMPUTE_RUN_DIR "\n"
    "mount --bind $d $d && mount -o remount,bind,exec $d || true\n"
    "echo 1 >/proc/sys/net/ipv4/ip_forward || true\n";

static json_t *runner_texts(struct compute_texts texts)
{
    json_t *array = json_array();

    for (size_t i = 0; i < texts.n; i++)
        json_array_append_new(array, json_stringn(texts.v[i].p, texts.v[i].n));
    return array;
}

json_t *bridge_order_json(struct bridge_task *t)
{
    const struct compute_order *o = t->order;
    const bool power = t->site->host == NULL && t->site->settings->ends == compute_ends_Power;

    return json_pack("{s:s, s:s, s:s, s:s, s:o, s:o, s:s, s:I, s:I, s:I, s:I, s:i}", "grant",
                     bridge_hex(t, o->grant.b), "image", bridge_hex(t, o->image.b), "ca",
                     bridge_hex(t, o->ca.b), "host", bridge_hex(t, o->host.b), "from",
                     runner_texts(o->from), "deny", runner_texts(o->deny), "ends",
                     power ? "power" : "process", "size", (json_int_t)o->size, "millicores",
                     (json_int_t)o->millicores, "ram_mib", (json_int_t)o->ram_mib, "until",
                     (json_int_t)o->until, "port", BRIDGE_DOOR_PORT);
}

/* The order is one line of JSON, so no text of a requester can end the here-document. */
const char *bridge_script(struct bridge_task *t)
{
    const struct bridge_runner *runner = &t->site->settings->runner.v;
    const char *preparation = t->site->settings->prepare ? runner_preparation : "";
    const char *folder = bridge_format(t, COMPUTE_RUN_DIR "/%s", t->machine.grant);

    return bridge_format(t,
                         "#!/bin/sh\nset -eu\numask 077\nmkdir -p %s\n%scd %s\n"
                         "cat >spec <<'END'\n%s\nEND\n"
                         "curl -fsS --retry 9 --retry-connrefused -o run '%.*s'\n"
                         "echo '%s  run' | sha256sum -c - >&2\n"
                         "chmod 700 run\nexec ./run start spec\n",
                         folder, preparation, folder, bridge_json(t, bridge_order_json(t)),
                         BRIDGE_TEXT(runner->url), bridge_hex(t, runner->sha256.b));
}

bool bridge_next_json(struct mk_str *io, void *ret, const struct mk_type *type, struct mk_arena *a)
{
    for (const char *end; (end = memchr(io->p, '\n', io->n)) != NULL;) {
        const struct mk_str line = {io->p, (size_t)(end - io->p)};

        *io = (struct mk_str){end + 1, io->n - line.n - 1};
        if (coa_read_json(ret, type, "run", line, a, NULL) == 0)
            return true;
    }
    return false;
}

bool bridge_next_status(struct mk_str *io, struct compute_status *ret, struct mk_arena *a)
{
    return bridge_next_json(io, ret, &compute_status_type, a);
}

enum bridge_next bridge_hear_status(struct bridge_task *t, const struct bridge_answer *a)
{
    static const char *const states[] = {"absent", "starting", "running", "ended"};
    enum bridge_next next = BRIDGE_AGAIN;
    struct mk_str output = a->body;
    struct mk_arena arena = {0};
    struct compute_status s;

    if (bridge_next_status(&output, &s, &arena)) {
        for (unsigned i = 0; i < MK_COUNT(states); i++)
            if (mk_str_is(s.state, states[i]))
                t->workload = i;
        t->meter = s.meter;
        if (t->guest_input.n > 0 &&
            !bridge_next_json(&output, &t->guest, &compute_guest_type, &arena))
            t->guest = (struct compute_guest){0};
        if (s.port != 0)
            t->machine.port = s.port;
        mk_fault(&t->why, 0, "%s", bridge_string(t, s.why));
        next = t->workload == BRIDGE_UNKNOWN ? BRIDGE_GONE : BRIDGE_UP;
    }
    mk_arena_done(&arena);
    return next;
}

bool bridge_ended_itself(const struct mk_fault *why)
{
    return mk_cause_of_older(MK_OLDER_RUNNER, mk_str_of(why->text)) != MK_CAUSE_NONE;
}

static struct mk_bytes runner_lend(struct bridge_task *t, struct mk_buf *b)
{
    const size_t n = b->n;

    return MK_BYTES(bridge_scratch(t, b), n);
}

static void runner_ask_door(struct bridge_task *t)
{
    struct compute_login login = {t->order->grant,
                                  .valid_to_ms = (t->order->until + COMPUTE_LINGER_S) * 1000,
                                  .dir = COMPUTE_RUN_DIR, .verb = "usage"};
    struct mk_buf host_file = {0}, key_file = {0}, certificate = {0}, certificate_file = {0};
    struct mk_key host, meter;

    compute_grant_key(&host, t->site->secret, "host", &login.grant);
    compute_grant_key(&meter, t->site->secret, "meter", &login.grant);
    memcpy(&login.key, &meter.peer, sizeof login.key);
    compute_ssh_public_file(&host_file, host.peer.b);
    compute_ssh_private_file(&key_file, &meter);
    compute_ssh_certificate(&certificate, &login, t->site->secret);
    compute_ssh_certificate_file(&certificate_file, runner_lend(t, &certificate));
    t->call = (struct bridge_call){.command = "usage"};
    t->call.remote = (struct compute_remote){mk_str_of(t->machine.address),
                                             MK_STR("root"),
                                             t->machine.port,
                                             runner_lend(t, &host_file),
                                             runner_lend(t, &key_file),
                                             runner_lend(t, &certificate_file),
                                             .control = true};
    mk_key_done(&host);
    mk_key_done(&meter);
}

/* Silence ends the task, so that its owner can ask the cloud what became of the machine. */
static enum bridge_next runner_hear_door(struct bridge_task *t, const struct bridge_answer *a)
{
    const enum bridge_next next = bridge_hear_status(t, a);

    return next == BRIDGE_AGAIN ? BRIDGE_LATE : next;
}

const struct bridge_step bridge_door = {runner_ask_door, runner_hear_door, .ssh = true};
