/* cmd_stream.c - `coalition stream publish`, and how `get --stream` follows the certified items of
 * a committee or a producer's own. */
#include "agent.h"
#include "collection.h"
#include "stream.h"
#include "terminal.h"
#include "names.h"
#include "known_services.h"

#include <internal/carry.h>
#include <mosaik/address.h>
#include <coalition/service.h>
#include <mosaik/feed.h>
#include <mosaik/input.h>
#include <mosaik/stream.h>

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void stream_parse(struct stream_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"surface", 0, "NAME", "The name or hex id of a producer's stream", .text = &in->surface},
        {"listen", 0, "HOST:PORT", "Where subscribers connect (default: 127.0.0.1:0)",
         .text = &in->listen},
        OPTIONS_IDENTITY(&in->reach),
        {0},
    };
    const struct syntax syntax = {
        .usage = "publish --surface NAME",
        .options = options,
        .verbs = (const char *const[]){"publish", NULL},
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
}

/* --- a committee's -------------------------------------------------------------------------- */

/** Lets the service that lists this type print the item; false where none does. */
static bool stream_print_by_service(const struct mk_type *type, struct mk_bytes item, bool json)
{
    struct mk_arena arena = {0};
    struct mk_buf line = {0};
    struct mk_id digest = mk_schema_digest(type);
    bool shown = false;

    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        const struct mk_type *t;

        for (size_t i = 0; !shown && (*s)->show != NULL && (t = coa_service_type(*s, i)) != NULL;
             i++) {
            struct mk_id listed = mk_schema_digest(t);
            void *value = mk_id_eq(&listed, &digest) ? mk_decode_in(&arena, t, item) : NULL;

            shown = value != NULL && (*s)->show(&line, t, value, json);
        }
    }
    if (shown) {
        printf("%.*s\n", (int)line.n, (const char *)line.p);
        if (!json)
            names_note(mk_buf_str(&line));
    }
    mk_buf_done(&line);
    mk_arena_done(&arena);
    return shown;
}

static void stream_print_item(const struct mk_surface_spec *spec, uint64_t index,
                              struct mk_bytes item, bool json)
{
    json_t *value;

    if (stream_print_by_service(spec->value, item, json))
        return;
    value = datum_json(spec->value, item);
    if (json) {
        print_json(json_pack("{s:I, s:o}", "index", (json_int_t)index, "value", value));
        return;
    }
    printf("%" PRIu64 " ", index);
    print_value(value);
    putchar('\n');
    names_note_of(spec->value, item);
    json_decref(value);
}

/** One item, or none in time: *ret_n counts it. */
static int stream_tail_one(const struct stream_input *in, struct mk_feed *feed, uint32_t timeout_ms,
                           const struct mk_surface_spec *spec, uint64_t *ret_n)
{
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_bytes item;
    uint64_t index;
    struct mk_feed_cursor before, here;
    bool placed = mk_feed_cursor(feed, &before);
    int rv = mk_feed_next_wait(feed, &item, &index, timeout_ms, &arena, &fault);

    if (placed && mk_feed_cursor(feed, &here) && !mk_id_eq(&before.deployment, &here.deployment) &&
        !mk_feed_continues(feed, &before.deployment))
        fprintf(stderr, "new deployment: the old one was read up to item %" PRIu64 "\n",
                before.index);
    if (rv == 0 && mk_feed_lost(feed) > 0)
        fprintf(stderr, "lost: %" PRIu64 " items before %" PRIu64 "\n", mk_feed_lost(feed), index);
    if (rv == 0) {
        stream_print_item(spec, index, item, in->words.json);
        flush_output();
        ++*ret_n;
    }
    mk_arena_done(&arena);
    if (rv == 0 || (rv == MK_ETIMEDOUT && in->count == 0))
        return 0;
    return complain_of(rv, &fault);
}

int stream_tail_feed(const struct stream_input *in, struct mk_bond *bond,
                     const struct mk_surface_spec *spec)
{
    const struct mk_feed_options o = {.from = in->oldest ? MK_FEED_OLDEST : MK_FEED_NEWEST};
    struct mk_feed *feed = NULL;
    uint64_t n = 0;
    int rv = 0;

    mk_feed_open(bond, &feed, spec, &o, NULL, NULL);
    while (rv == 0 && (in->count == 0 || n < in->count))
        rv = stream_tail_one(in, feed, agent_patience_ms(bond, in->reach.timeout_ms), spec, &n);
    mk_feed_close(feed);
    return rv;
}

/* --- a producer's ---------------------------------------------------------------------------- */

struct direct {
    const struct stream_input *in;
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_key key;
    struct credentials_attest attest; /* empty without --attest */
    struct mk_arena arena;            /* the tickets */
    struct mk_id surface;
    uint64_t n;
    uint64_t seen; /* items when the wait for the next one began */
    bool stop, told_of_loss;
    char why[256];       /* why it is not subscribed */
    struct mk_peer from; /* whom it asks */
};

/** Why nothing came: what was said last of the subscription, or why there is no link. */
static const char *stream_trouble(const struct direct *d, char room[MK_FAULT_MAX])
{
    mk_network_why_not(d->net, &d->from, room);
    return room[0] != '\0' ? room : d->why;
}

static int stream_open_direct(struct direct *d, const char *listen, struct mk_fault *fault)
{
    struct mk_network_options o = {.listen = listen, .n_tickets = d->in->reach.n_tickets};
    bool hashed;
    int rv;

    if (d->in->surface == NULL || d->in->surface[0] == '\0')
        return mk_fault(fault, MK_EINVALID,
                        "--surface: give the stream's name, or its id in 64 hex digits; see "
                        "`coalition stream publish --help`");
    d->surface = id_of_word("--surface", d->in->surface, &hashed);
    rv = load_tickets(&d->in->reach, &o.tickets, &d->arena, fault);
    if (rv == 0 && d->in->reach.key != NULL) {
        rv = load_key(&d->key, d->in->reach.key, fault);
        o.key = &d->key;
    }
    if (rv == 0)
        rv = mk_loop_open(&d->loop, NULL, fault);
    if (rv == 0 && d->in->reach.attest != NULL) {
        rv = credentials_attest_read(&d->attest, d->loop, d->in->reach.attest, /* of_node= */ false,
                                     fault);
        o.witness = &d->attest.options;
        print_warnings(&d->attest.warnings);
    }
    return rv != 0 ? rv : mk_network_open(d->loop, &d->net, &o, fault);
}

static void stream_close_direct(struct direct *d)
{
    mk_network_close(d->net);
    mk_loop_free(d->loop);
    credentials_attest_done(&d->attest);
    mk_key_done(&d->key);
    mk_arena_done(&d->arena);
}

static void stream_consumer_item(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    struct direct *d = mk_consumer_owner(c);

    if (d->in->count > 0 && d->n >= d->in->count)
        return;
    if (d->in->oldest && d->n == 0 && !d->told_of_loss && seq > 1)
        fprintf(stderr, "lost: items 1 to %" PRIu64 "\n", seq - 1);
    d->n++;
    if (d->in->words.json) {
        print_json(
            json_pack("{s:I, s:o}", "seq", (json_int_t)seq, "item", json_hex(item.p, item.n)));
    } else {
        terminal_allow_raw();
        printf("%" PRIu64 " %.*s\n", seq, (int)item.n, (const char *)item.p);
    }
    flush_output();
}

static void stream_consumer_lost(struct mk_consumer *c, uint64_t first, uint64_t last)
{
    struct direct *d = mk_consumer_owner(c);

    fprintf(stderr, "lost: items %" PRIu64 " to %" PRIu64 "\n",
            d->in->oldest && d->n == 0 && !d->told_of_loss ? 1 : first, last);
    d->told_of_loss = true;
}

static void stream_consumer_restarted(struct mk_consumer *c)
{
    (void)c;
    fprintf(stderr, "the producer restarted: its item numbers start over\n");
}

static void stream_consumer_state(struct mk_consumer *c, bool subscribed, unsigned close,
                                  const char *detail)
{
    struct direct *d = mk_consumer_owner(c);

    (void)close;
    snprintf(d->why, sizeof d->why, "%s", subscribed ? "" : detail);
    if (!subscribed)
        fprintf(stderr, "not subscribed: %s; trying again\n", detail);
}

static void stream_tail_stop(void *arg, int signo)
{
    struct direct *d = arg;

    (void)signo;
    d->stop = true;
}

static bool stream_tail_moved(void *arg)
{
    const struct direct *d = arg;

    return d->stop || d->n > d->seen;
}

/** Until the count is reached, a signal, or no item within the timeout (when a count was asked for,
 * or none ever came). */
static int stream_follow_direct(struct direct *d)
{
    char room[MK_FAULT_MAX];
    const char *why;

    while (!d->stop && (d->in->count == 0 || d->n < d->in->count)) {
        d->seen = d->n;
        if (!mk_loop_run_until(d->loop, stream_tail_moved, d, d->in->reach.timeout_ms) &&
            (d->in->count > 0 || d->n == 0)) {
            why = stream_trouble(d, room);
            return complain(STATUS_TIMEOUT, "no item within %u ms%s%s", d->in->reach.timeout_ms,
                            why[0] != '\0' ? ": " : "", why);
        }
    }
    return 0;
}

int stream_tail_direct(const struct stream_input *in)
{
    static const struct mk_consumer_cbs cbs = {.item = stream_consumer_item,
                                               .lost = stream_consumer_lost,
                                               .state = stream_consumer_state,
                                               .restarted = stream_consumer_restarted};
    struct direct d = {.in = in};
    struct mk_consumer_options o = {.from_newest = !in->oldest};
    struct mk_consumer *c;
    struct coa_contact contact;
    struct mk_fault fault = {{0}};
    int rv = coa_contact_parse(&contact, mk_str_of(in->from), &fault), status = 0;

    if (rv == 0)
        rv = stream_open_direct(&d, NULL, &fault);
    if (rv == 0) {
        o.surface = d.surface;
        o.producer = d.from = contact.peer;
        o.address = strchr(in->from, '@') + 1;
        rv = mk_consumer_open(d.net, &c, &o, &cbs, &d);
    }
    if (rv == 0) {
        mk_loop_on_signal(d.loop, stream_tail_stop, &d);
        status = stream_follow_direct(&d);
        mk_consumer_close(c);
    }
    stream_close_direct(&d);
    return rv != 0 ? complain_of(rv, &fault) : status;
}

struct publishing {
    struct direct d;
    struct mk_input input;
    struct mk_producer *producer;
};

static void stream_publish_line(struct mk_input *input, struct mk_str line, int status)
{
    struct publishing *p = mk_container_of(input, struct publishing, input);

    if (status == 0)
        mk_producer_send(p->producer, MK_BYTES(line.p, line.n));
    else
        fprintf(stderr, "a line over %u bytes was skipped\n", MK_INPUT_LINE_MAX);
}

static void stream_publish_end(struct mk_input *input, int status)
{
    (void)input;
    (void)status; /* subscribers may still be reading: Ctrl-C ends us */
}

static int stream_publish(const struct stream_input *in)
{
    struct publishing p = {.d = {.in = in},
                           .input = {.line = stream_publish_line, .end = stream_publish_end}};
    struct mk_producer_options o = {.slow = MK_SLOW_DROP};
    struct mk_fault fault = {{0}};
    int rv = stream_open_direct(&p.d, in->listen != NULL ? in->listen : "127.0.0.1:0", &fault);

    o.surface = p.d.surface;
    if (rv == 0)
        rv = mk_producer_open(p.d.net, &p.producer, &o);
    if (rv == 0)
        rv =
            mk_input_open(p.d.loop, &p.input, &(struct mk_input_spec){.kind = MK_INPUT_FD}, &fault);
    if (rv == 0) {
        printf("%s@%s\n", MK_HEX(mk_network_peer(p.d.net)),
               mk_network_address(p.d.net, &p.d.arena).p);
        flush_output();
        mk_loop_stop_on_signal(p.d.loop);
        mk_loop_run(p.d.loop);
        mk_input_close(&p.input);
        mk_producer_close(p.producer);
    }
    stream_close_direct(&p.d);
    return complain_of(rv, &fault);
}

int cmd_stream(int argc, char **argv)
{
    struct stream_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};

    stream_parse(&in, argc, argv);
    return stream_publish(&in);
}
