/* bid.c - a bid in a lot of a market, and opening it in time.
 *
 * A sealed bid first sends an envelope. Its duty opens it once the lot has closed, also after a
 * restart, because the market benches a bidder who does not. The salt is derived from the agent's
 * key, so a repeated call sends the same envelope. A market publishes nothing of a bid before it
 * clears, so the ref of the outcome is the lot's. */
#include "almanac/almanac.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/call.h"
#include "gateway/tools/table.h"
#include "market/market.h"

#define TRIES_PER_OPENING 8u
#define LOT_MAX_MS (31ull * DOOR_DAY_MS)

/* NULL: the surface is not a market's stream. */
static const struct market *bid_terms(const struct door_surface *s)
{
    const struct coa_organism_file *file = s != NULL ? s->component->organism : NULL;

    if (file == NULL || file->service != &market_service || mk_surface_keyed(s->spec.kind))
        return NULL;
    return file->content;
}

/* Does an entry name an item or project, instead of a quantity? */
static bool bid_is_numbered(const struct market *terms)
{
    return terms->clearing >= market_clearing_Items && terms->clearing <= market_clearing_Fund;
}

static bool bid_acts_on(const struct door *d, const struct door_surface *s)
{
    (void)d;
    return bid_terms(s) != NULL;
}

void door_bid_extend(struct door *d)
{
    json_t *tool = json_object_get(json_object_get(d->schema, "tools"), door_bid.name);
    json_t *numbered = json_object_get(d->schema, "numbered_bid");

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (bid_terms(s) != NULL && bid_is_numbered(bid_terms(s)))
            json_object_update_recursive(tool, numbered);
    }
}

static struct door_surface *bid_target(const struct door *d)
{
    struct door_surface *s = d->catalog.surfaces;

    while (s != NULL && bid_terms(s) == NULL)
        s = s->next;
    return s;
}

/* The ticks of the market's clock; NULL: it is unix time, or another coalition's Almanac. */
static struct door_surface *bid_ticks(const struct door *d, const struct market *terms)
{
    const struct coa_clock *clock = &terms->frame.clock;
    struct door_surface *s = door_surface_like(&d->catalog, NULL, almanac_evidence.spec);

    return s != NULL && clock->tag == coa_clock_Tick &&
                   mk_id_eq(&clock->u.tick.almanac, &s->component->reference.deployment)
               ? s
               : NULL;
}

/* Of {items, amounts} or of {units, amount}; lent from a. */
static struct market_entries bid_entries(const json_t *of, struct mk_arena *a)
{
    json_t *items = json_object_get(of, "items"), *amounts = json_object_get(of, "amounts");
    struct market_entry *v = mk_arena_take(a, MARKET_ENTRIES_MAX * sizeof *v);
    size_t n = 0;

    if (items == NULL)
        v[n++] = (struct market_entry){(uint16_t)web_get_number(of, "units"),
                                       web_get_number(of, "amount")};
    for (; n < json_array_size(items) && n < MARKET_ENTRIES_MAX; n++) {
        v[n].item = (uint16_t)json_number_value(json_array_get(items, n));
        v[n].amount = (uint64_t)json_number_value(json_array_get(amounts, n));
    }
    return (struct market_entries){v, n};
}

/* Sends the bid of the record, or its envelope. */
static void bid_send(struct door_call *c, const struct door_surface *rounds, bool sealed)
{
    struct market_offer offer = {
        web_get_id(c->record, "lot"), bid_entries(c->record, &c->arena),
        door_act_secret(c->door, c->record, web_get_number(c->record, "at"))};
    struct market_command command = market_offer_command(&offer, &c->door->key.peer, sealed);
    struct mk_buf bytes = {0};

    span_own_put(&bytes, &market_command_type, &command);
    door_send_bytes(c, rounds->component, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
}

/* These two put the entries into the note, and set what the bid can cost. */
static bool bid_note_units(struct door_call *c, json_t *note, const struct market *terms)
{
    uint64_t units = web_get_number(c->arguments, "units");
    uint64_t price = web_get_number(c->arguments, "microusd");
    uint64_t amount = terms->clearing <= market_clearing_Uniform ? price : units * price;

    if (units == 0 || price == 0)
        return door_fail(c, "argument", "units: this market takes `units` and `microusd`");
    c->microusd = units * price;
    web_set_number(note, "units", units);
    web_set_number(note, "amount", amount);
    return true;
}

static bool bid_note_items(struct door_call *c, json_t *note, const struct market *terms,
                           unsigned units)
{
    json_t *items = json_object_get(c->arguments, "items");
    json_t *amounts = json_object_get(c->arguments, "amounts");
    struct market_entries entries = bid_entries(c->arguments, &c->arena);
    uint64_t dearest = 0;

    if (items == NULL || json_array_size(amounts) != entries.n)
        return door_fail(c, "argument", "items: this market takes `items`, and as many `amounts`");
    for (size_t i = 0; i < entries.n; i++) {
        if (entries.v[i].item >= units)
            return door_fail(c, "argument", "items: this lot has the numbers 0 to %u", units - 1);
        dearest = mk_max(dearest, entries.v[i].amount);
    }
    /* A bidder wins one item at most, but a fund counts all of its gifts. */
    c->microusd = terms->clearing == market_clearing_Fund ? market_stake(&entries) : dearest;
    json_object_set(note, "items", items);
    json_object_set(note, "amounts", amounts);
    return true;
}

/* The lot that the argument `lot` names; lent for this step. */
struct lot {
    struct door_surface *rounds;
    struct mk_id id;
    struct market_posted posted;
    struct door_found found; /* its Posted; or, for an id, the present state of the map `lots` */
    uint64_t from;           /* its Cleared comes after this index of `rounds` */
};

static bool bid_find_posted(struct door_call *c, struct lot *ret)
{
    struct market_event e;

    if (!door_find(c, &ret->found, "lot", json_object_get(c->arguments, "lot")))
        return false;
    if (bid_terms(ret->found.surface) == NULL ||
        mk_decode(&e, &market_event_type, ret->found.payload, &c->arena, NULL) != 0 ||
        e.event.tag != market_step_Posted)
        return door_fail(c, "argument", "lot: its id, or the ref of a Posted item of %s",
                         bid_target(c->door)->name);
    *ret =
        (struct lot){ret->found.surface, e.lot, e.event.u.posted, ret->found, ret->found.ref.index};
    return true;
}

/* A lot can be open for longer than `rounds` keeps its Posted, but the map has it. */
static bool bid_find_listed(struct door_call *c, struct lot *io)
{
    const struct door_catalog *catalog = &c->door->catalog;

    for (struct door_surface *s = catalog->surfaces; s != NULL; s = s->next) {
        struct door_surface *lots =
            bid_terms(s) != NULL
                ? door_surface_like(catalog, s->component, &market_all_surfaces[MARKET_LOTS])
                : NULL;
        struct market_listing listing;
        struct mk_bytes value;

        if (lots == NULL)
            continue;
        if (!door_need_current(c, lots) || !door_need(c, s))
            return false;
        if (mk_archive_get(door_present(lots), MK_ID_BYTES(&io->id), &value) == 0 &&
            mk_decode(&listing, &market_listing_type, value, &c->arena, NULL) == 0) {
            const struct mk_head *head = mk_archive_head(door_present(lots));

            *io = (struct lot){
                s,
                io->id,
                listing.posted,
                {.surface = lots, .ref.index = head->index, .pointer.commit = head->commit},
                mk_archive_status(s->archive)->last};
            return true;
        }
    }
    return door_fail(c, "not_found", "lot: no market lists that id");
}

static void bid_place(struct door_call *c, const struct lot *lot)
{
    const struct market *terms = bid_terms(lot->rounds);
    uint64_t due = terms->sealed ? mk_wall_ms(c->door->loop) + LOT_MAX_MS : 0;
    json_t *note = json_pack("{s:s,s:o,s:I,s:I,s:I}", "market", lot->rounds->name, "lot",
                             web_json_hex(MK_ID_BYTES(&lot->id)), "from", (json_int_t)lot->from,
                             "closes", (json_int_t)lot->posted.closes, "due", (json_int_t)due);
    bool valid = bid_is_numbered(terms) ? bid_note_items(c, note, terms, lot->posted.units)
                                        : bid_note_units(c, note, terms);

    if (!valid)
        json_decref(note);
    else if (door_act_begin(c, note, &lot->found))
        bid_send(c, lot->rounds, terms->sealed);
}

static bool bid_took_part(const struct door_call *c, const struct market_cleared *cleared)
{
    for (size_t i = 0; i < cleared->bids.n; i++) {
        if (mk_peer_eq(&cleared->bids.v[i].peer, &c->door->key.peer))
            return true;
    }
    return mk_peer_among(&c->door->key.peer, cleared->unopened.v, cleared->unopened.n);
}

/* A lot that has closed refuses a repeated bid, but its Cleared says whether the first arrived. */
static bool bid_arrived_earlier(struct door_call *c, const struct lot *lot)
{
    const struct mk_archive_status *held = mk_archive_status(lot->rounds->archive);
    struct market_event e;

    for (uint64_t i = held->last; c->resumed && i > 0 && i >= held->first; i--) {
        if (!door_decode(&e, lot->rounds, &market_surfaces[MARKET_ROUNDS], i, &c->arena) ||
            e.event.tag != market_step_Cleared || !mk_id_eq(&e.lot, &lot->id))
            continue;
        if (bid_took_part(c, &e.event.u.cleared))
            return true;
        door_act_found_unapplied(c);
        break;
    }
    return false;
}

static void bid_step(struct door_call *c)
{
    struct lot lot = {.id = web_get_id(c->arguments, "lot")};
    const struct door_found *found = &lot.found;

    if (!(mk_id_is_zero(&lot.id) ? bid_find_posted(c, &lot) : bid_find_listed(c, &lot)))
        return;
    if (c->sent && c->status != 0 && !bid_arrived_earlier(c, &lot))
        door_fail_by(c, lot.rounds->component, c->status, &c->fault);
    else if (c->sent || json_is_true(json_object_get(c->record, "opened")))
        c->result =
            json_pack("{s:o}", "ref",
                      door_ref(found->surface->name, found->ref.index, &found->pointer.commit));
    else if (bid_terms(lot.rounds)->frame.clock.tag == coa_clock_Tick &&
             bid_ticks(c->door, bid_terms(lot.rounds)) == NULL)
        door_fail(c, "refused", "the market goes by an Almanac that this coalition does not ship");
    else
        bid_place(c, &lot);
}

static bool bid_was_cleared(struct door_call *c, const struct door_surface *rounds)
{
    const struct mk_archive_status *held = mk_archive_status(rounds->archive);
    struct mk_id lot = web_get_id(c->record, "lot");
    struct market_event e;

    for (uint64_t i = held->last; i > web_get_number(c->record, "from") && i >= held->first; i--) {
        if (door_decode(&e, rounds, &market_surfaces[MARKET_ROUNDS], i, &c->arena) &&
            mk_id_eq(&e.lot, &lot))
            return true;
    }
    web_set_number(c->record, "from", held->last);
    return false;
}

/* Opening early would show the bid to the committee, so an Almanac's tick must be known first. */
static bool bid_may_open(struct door_call *c, struct door_surface *rounds)
{
    const struct market *terms = bid_terms(rounds);
    const struct coa_clock *clock = &terms->frame.clock;
    uint64_t closes = web_get_number(c->record, "closes");
    struct door_surface *ticks = bid_ticks(c->door, terms);
    struct almanac_tick tick;

    if (clock->tag == coa_clock_Millis)
        return door_need_time(c, rounds) && door_time_ms(rounds) >= closes &&
               door_every(c, terms->opening / TRIES_PER_OPENING);
    return ticks != NULL && door_need(c, ticks) &&
           door_decode(&tick, ticks, almanac_evidence.spec, mk_archive_status(ticks->archive)->last,
                       &c->arena) &&
           tick.seq >= closes &&
           door_every(c, terms->opening * clock->u.tick.cadence_ms / TRIES_PER_OPENING);
}

static void bid_open(struct door_call *c)
{
    struct door_surface *rounds =
        door_surface_named(&c->door->catalog, mk_str_of(web_get_text(c->record, "market")));
    const struct market *terms = bid_terms(rounds);

    if (c->sent && c->status == 0) {
        json_object_set_new(c->record, "opened", json_true());
        c->result = json_object();
    } else if (terms == NULL || mk_wall_ms(c->door->loop) >= web_get_number(c->record, "due")) {
        door_fail(c, "not_found", "the market is gone");
    } else if (!door_need(c, rounds)) {
        return;
    } else if (bid_was_cleared(c, rounds)) {
        door_fail(c, "stale", "the lot was cleared without this bid");
    } else if (bid_may_open(c, rounds)) {
        bid_send(c, rounds, false);
    }
}

const struct door_tool door_bid = {"bid", bid_step, bid_target, bid_open, bid_acts_on};
