/* voices.c - 64 committees of one that enrol with an organism and publish 100 forecasts a second
 * each.
 *
 *     voices_bench UP_DIR OWN_DIR
 *
 * They share one process and one log, so that most of the machine is left to the observers. Each
 * first says one thing; the load begins with SIGINT and lasts a minute at most. */
#include "client.h"
#include "measure.h"

#include "span/span.h"
#include "voice/voice.h"

#include <mosaik/collection.h>
#include <mosaik/deployment.h>
#include <mosaik/world.h>
#include <stdio.h>

#define VOICES 64u
#define PERIOD_NS (10 * MK_MS)
#define LIFE_NS (CLIENT_PATIENCE_MS * MK_MS)

struct voice {
    struct mk_driver driver;
    struct mk_host *host;
    uint64_t said;
};

static struct voice voices[VOICES];
static struct client client;
static uint64_t began_ns;

static int voices_started(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    (void)reterr;
    mk_container_of(d, struct voice, driver)->host = h;
    return 0;
}

static void voices_stopped(struct mk_driver *d)
{
    (void)d;
    measure_fail("a voice has stopped");
}

static void voices_add(struct mk_node *node, const struct mk_key *key, struct mk_bond *observer,
                       unsigned number)
{
    static const struct mk_driver_ops ops = {.start = voices_started, .stop = voices_stopped};
    const struct mk_id id = mk_hash(MK_BYTES(&number, sizeof number));
    char hex[MK_ID_HEX], address[MK_ADDRESS_MAX];
    const struct mk_str hint = {address,
                                (size_t)snprintf(address, sizeof address, "%s@127.0.0.1:%u",
                                                 mk_peer_hex(&key->peer, hex), mk_node_port(node))};
    struct span_command c = {
        span_command_Enrol,
        .u.enrol.record = {
            id, id, id, 1, {.deployment = id, .epoch = 1, .peers = {&key->peer, 1}}, {&hint, 1}}};
    const struct mk_component_options o = {
        MK_STR("voice"),
        id,
        id,
        id,
        &c.u.enrol.record.roster,
        .acl = &(struct mk_acl_composition){{0}},
        .machine = mk_collections_machine_new("voice", 1, &voice_surfaces[VOICE_FORECASTS], 1),
        .driver = &voices[number].driver,
        .found = true};
    struct mk_buf command = {0};

    voices[number].driver.ops = &ops;
    client_check(mk_node_add(node, &o, &client.fault), &client.fault);
    mk_deployment_sign(&c.u.enrol.record, key);
    span_command_put(&command, &c, NULL);
    client_check(mk_execute_wait(observer, NULL, mk_buf_bytes(&command), MK_STEP_COMMITTED,
                                 CLIENT_PATIENCE_MS, &client.file.arena, &client.fault),
                 &client.fault);
    mk_buf_done(&command);
}

static void voices_said(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    (void)outcome;
    client_check(status, fault);
    mk_free(x);
}

static void voices_say(struct voice *v)
{
    const struct mk_surface_spec *spec = &voice_surfaces[VOICE_FORECASTS];
    struct mk_exec *x = mk_alloc(sizeof *x);
    struct mk_buf item = {0}, command = {0};
    struct mk_bytes bytes;

    mk_encode(&item, spec->value,
              &(struct voice_forecast){++v->said, .p = {(uint16_t[]){VOICE_BPS, 0}, 2}});
    bytes = mk_buf_bytes(&item);
    mk_encode(&command, &mk_collection_command_type,
              &(struct mk_collection_command){mk_str_of(spec->name),
                                              {mk_op_Append, .u.append = {{&bytes, 1}}},
                                              mk_surface_id(spec, &MK_ZERO_ID)});
    x->cb = voices_said;
    client_check(mk_host_execute(v->host, x, mk_buf_bytes(&command)), NULL);
    mk_buf_done(&item);
    mk_buf_done(&command);
}

static void voices_begin(void *arg, int signo)
{
    (void)arg;
    (void)signo;
    began_ns = measure_ns();
}

int main(int argc, char **argv)
{
    uint64_t end_ns = measure_ns() + LIFE_NS;
    struct mk_node *node = NULL;
    struct mk_bond *observer;
    struct mk_key key;

    if (argc != 3)
        measure_fail("usage: voices_bench UP_DIR OWN_DIR");
    client_open(&client, argv[1], argv[2]);
    mk_loop_on_signal(client.loop, voices_begin, NULL);
    mk_key_from_seed(&key, (uint8_t[32]){1});
    client_check(mk_node_open(client.loop, &node,
                              &(struct mk_node_options){&key, .listen = "127.0.0.1:0"},
                              &client.fault),
                 &client.fault);
    observer = client_bind(&client, mk_node_network(node));
    for (unsigned i = 0; i < VOICES; i++)
        voices_add(node, &key, observer, i);
    while (measure_ns() < end_ns) {
        uint64_t due = 1 + (began_ns > 0 ? (measure_ns() - began_ns) / PERIOD_NS : 0);

        for (struct voice *v = voices; v < voices + VOICES; v++)
            while (v->said < due)
                voices_say(v);
        mk_loop_turn(client.loop, 1);
    }
    return 0;
}
