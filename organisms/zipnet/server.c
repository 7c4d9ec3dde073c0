/* server.c - a member's driver. With a seat it is a server, and answers each aggregate with a
 * partial.
 *
 * Two partials for different sets of one round would expose the clients in which the sets differ.
 * So a server notes the set on its disk before the partial exists, and opens no other set of that
 * slot or an earlier one. A corrupt majority can hand it any log or snapshot, so it checks the set
 * against the round itself and does not rely on the machine having done so. */
#include "threshold/threshold.h"
#include "zipnet/client.h"
#include "zipnet/internal.h"

#include <mosaik/member.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

/* A note of the slot before, restored within this one, would let it be opened a second time. */
#define NOTE "opened.nobackup"
#define NOTE_AGAIN_MS 200u

#define OPENED_TABLE(F, S) \
    F(S, mk_u64, slot)     \
    F(S, mk_id, set) /* covers the aggregate, the round and who is present */
MK_STRUCT_DECLARE(zipnet_opened, OPENED_TABLE)
MK_STRUCT_DEFINE(zipnet_opened, "ZipnetOpened", OPENED_TABLE)

struct server {
    struct lattice_driver base;
    const struct zipnet *machine;
    struct zipnet_keyring keyring;
    uint64_t first_slot; /* it opens none before this one */
    struct zipnet_opened opened;
    bool noting, durable; /* of `opened` */
    struct mk_note note;
    uint64_t note_again_ms, logged_slot;
    struct lattice_proposal partial;
    bool moved; /* the content names another host for its seat */
    /* With the setting `cover`: */
    bool covers;
    uint64_t covered_slot; /* in which the client was last opened */
    struct mk_bond *bond;
    struct zipnet_client *client;
};
#define SERVER_OF(d) mk_container_of(d, struct server, base)

static void server_complain(struct server *s, uint64_t slot, const char *why)
{
    if (s->logged_slot != slot)
        mk_host_log(s->base.host, "slot %" PRIu64 ": %s", slot, why);
    s->logged_slot = slot;
}

static void server_noted(struct mk_note *n, int status)
{
    struct server *s = mk_container_of(n, struct server, note);

    s->noting = false;
    s->durable = status == 0;
    if (status != 0) {
        s->note_again_ms = mk_host_time_ms(s->base.host) + NOTE_AGAIN_MS;
        server_complain(s, s->opened.slot, "the disk did not take the note, so no partial is sent");
    }
    lattice_wake(&s->base);
}

/** True once the disk says that this is the one set of its slot. */
static bool server_commit_to(struct server *s, const struct zipnet_opened *asked)
{
    const bool same = asked->slot == s->opened.slot && mk_id_eq(&asked->set, &s->opened.set);
    struct mk_buf note = {0};

    if (!same && asked->slot <= s->opened.slot) {
        server_complain(s, asked->slot, "another set was opened");
        return false;
    }
    if (same && s->durable)
        return true;
    if (s->noting || !lattice_reached(&s->base, s->note_again_ms))
        return false;
    s->opened = *asked;
    s->durable = false;
    s->noting = true;
    mk_encode(&note, &zipnet_opened_type, asked);
    mk_host_note(s->base.host, &s->note, NOTE, mk_buf_bytes(&note));
    mk_buf_done(&note);
    return false;
}

static void server_answer(struct server *s, const struct zipnet_round *round,
                          const struct zipnet_set *set)
{
    const struct zipnet_frame frame =
        zipnet_frame_of(&s->machine->content, &s->machine->base.deployment, round);
    const struct zipnet_opened asked = {
        round->slot, mk_hash_many(THRESHOLD_PARTS(MK_ID_BYTES(&set->aggregate),
                                                  MK_ID_BYTES(&frame.round), set->present))};
    struct mk_buf sum = {0};

    if (!server_commit_to(s, &asked) || !lattice_due(&s->base, &s->partial, round->slot, 0) ||
        zipnet_partial_put(&sum, &frame, &s->keyring, round->clients, set->present) != 0)
        return;
    if (s->moved)
        lattice_propose_signed(&s->base, &s->partial, &zipnet_moved_type,
                               &(struct zipnet_moved){round->slot, set->aggregate,
                                                      (uint8_t)s->base.seat.number,
                                                      mk_buf_bytes(&sum)});
    else
        lattice_propose_signed(
            &s->base, &s->partial, &zipnet_partial_type,
            &(struct zipnet_partial){round->slot, set->aggregate, mk_buf_bytes(&sum)});
    mk_buf_done(&sum);
}

/* Even a refused partial stands in the log, so two hosts must never answer with one seat. */
static bool server_has_the_seat(const struct server *s)
{
    const struct mk_roster *roster = mk_host_roster(s->base.host);
    const unsigned seat = s->base.seat.number;

    if (seat == 0 || !mk_roster_has(roster, mk_host_peer(s->base.host)))
        return false;
    return !s->moved || (s->machine->base.state.machine.revision >= ZIPNET_MOVES_SEATS &&
                         !mk_roster_has(roster, &s->machine->content.servers.v[seat - 1].peer));
}

static void server_stop_covering(struct server *s)
{
    zipnet_client_close(s->client);
    mk_bond_close(s->bond);
    s->client = NULL;
    s->bond = NULL;
}

static void server_cover(struct server *s)
{
    struct mk_host *h = s->base.host;
    struct mk_reference own;
    struct mk_fault fault;

    if (s->client != NULL && zipnet_client_status(s->client)->error != 0) {
        server_complain(s, s->machine->base.slot, zipnet_client_status(s->client)->why.text);
        server_stop_covering(s);
    }
    if (!s->covers || s->client != NULL || s->covered_slot == s->machine->base.slot)
        return;
    s->covered_slot = s->machine->base.slot;
    own = mk_host_reference(h);
    if (mk_bond_open(mk_host_network(h), &s->bond, &own, &fault) == 0 &&
        zipnet_client_open(
            &s->client,
            &(struct zipnet_client_options){s->base.loop, s->bond, &s->machine->content},
            &fault) == 0)
        return;
    server_complain(s, s->machine->base.slot, fault.text);
    server_stop_covering(s);
}

static void server_step(struct lattice_driver *d)
{
    struct server *s = SERVER_OF(d);
    const struct zipnet_set *set = coa_table_oldest(&s->machine->set);
    struct mk_arena arena = {0};
    struct zipnet_round round;
    struct mk_fault fault;

    server_cover(s);
    if (!server_has_the_seat(s) || set == NULL || threshold_has(set->answered, d->seat.number))
        return;
    round = zipnet_round_of(mk_host_surfaces(d->host), &arena);
    if (round.slot < s->first_slot)
        server_complain(s, round.slot, "it began before this server started, and is not opened");
    else if (zipnet_present_check(&s->machine->content, round.clients.n, set->present, &fault) != 0)
        server_complain(s, round.slot, fault.text);
    else
        server_answer(s, &round, set);
    mk_arena_done(&arena);
}

/* The note may be lost, or be an old one from a copied disk, so the clock bounds the past as well.
 */
static void server_recall(struct server *s)
{
    struct lattice_driver *d = &s->base;
    struct mk_buf note = {0};

    s->durable = mk_host_noted(d->host, NOTE, &note) == 0 &&
                 mk_decode(&s->opened, &zipnet_opened_type, mk_buf_bytes(&note), NULL, NULL) == 0;
    s->first_slot = lattice_slot_at(&d->clock, mk_host_time_ms(d->host), d->stage_ms[0]);
    if (!s->durable || s->opened.slot + 1 < s->first_slot)
        s->first_slot++;
    mk_buf_done(&note);
}

static int server_start(struct lattice_driver *d, struct mk_fault *reterr)
{
    struct server *s = SERVER_OF(d);
    const struct zipnet_content *c = &s->machine->content;
    const unsigned number = zipnet_server_number(c, mk_host_peer(d->host));
    struct mk_b32 dh;

    if (d->seat.number == 0 && number == 0)
        return 0;
    if (d->seat.number == 0)
        return mk_fault(reterr, MK_EINVALID,
                        "this node is server %u of zipnet, so its settings must name its `seat`",
                        number);
    mk_x25519(dh.b, d->seat.secret, NULL);
    s->moved = number == 0;
    if ((!s->moved && d->seat.number != number) || d->seat.number > c->servers.n ||
        zipnet_key_order(&dh, &c->servers.v[d->seat.number - 1].dh) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: the content's `servers` do not give this seat to this node",
                        d->seat_path);
    memcpy(s->keyring.secret, d->seat.secret, sizeof s->keyring.secret);
    server_recall(s);
    return 0;
}

static void server_stop(struct lattice_driver *d)
{
    server_stop_covering(SERVER_OF(d));
    zipnet_keyring_done(&SERVER_OF(d)->keyring);
}

static const char *server_failure(const struct lattice_driver *d, struct mk_buf *why,
                                  enum lattice_cause_tag cause)
{
    const struct zipnet *m = SERVER_OF(d)->machine;
    const unsigned seat = threshold_next(m->missing, 0);
    const struct mk_peer *holder;

    if (cause == lattice_cause_NoInput) {
        mk_buf_put_str(why, "no aggregate came");
        return "check that an aggregator runs, and that the clients reach it; if most clients have "
               "vanished, rounds resume within 64 slots";
    }
    if (cause != lattice_cause_Late || seat == 0)
        return NULL;
    holder = zipnet_seat_holder(m, mk_host_roster(d->host), seat);
    if (holder != NULL)
        mk_buf_printf(why, "server %u, the host %.16s, sent no partial", seat, MK_HEX(holder));
    else
        mk_buf_printf(why, "the host of server %u has left, and no member answers for it", seat);
    return holder != NULL ? "a round needs every server; start that host, or replace it with "
                            "`coalition host join --replaces HOST --seats SEATS`"
                          : "give that host's seats to a member, or create a new lattice; see "
                            "organisms/lattice/README.md";
}

const struct mk_metric zipnet_metrics[] = {
    {"zipnet_clients", NULL, "Clients that have joined.", false},
    {"zipnet_present", NULL, "Clients whose envelopes were in the last round.", false},
    {"zipnet_lost_total", NULL, "Places that could not be read.", true},
    {0},
};

static void server_metrics(const struct lattice_driver *d, struct mk_metrics *m)
{
    if (mk_host_founded(d->host))
        mk_metric_put(m, &zipnet_metrics[0], NULL,
                      mk_map_count(mk_host_surfaces(d->host), ZIPNET_CLIENTS));
    mk_metric_put(m, &zipnet_metrics[1], NULL, SERVER_OF(d)->machine->present);
    mk_metric_put(m, &zipnet_metrics[2], NULL, SERVER_OF(d)->machine->lost);
}

struct mk_driver *zipnet_server_new(const struct coa_start *start)
{
    static const struct lattice_driver_ops ops = {server_start, server_step, server_stop,
                                                  server_metrics, server_failure};
    const struct zipnet_content *c = start->content;
    const struct zipnet_settings *settings = start->settings;
    struct server *s = lattice_driver_new(sizeof *s, &ops, start, &c->clock, settings->seat);

    s->machine = lattice_machine_of(start->machine);
    s->covers = settings->cover;
    s->note.cb = server_noted;
    s->base.stage_ms[0] = c->open_ms;
    s->base.stage_ms[1] = c->done_ms;
    return &s->base.driver;
}
