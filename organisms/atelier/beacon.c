/* beacon.c - see beacon.h. */
#include "atelier/beacon.h"
#include "evm/mev_boost.h"
#include "web/http.h"
#include "web/retry.h"

#define EVENTS_PATH "/eth/v1/events?topics=payload_attributes"
#define EVENT_MAX (1u << 20)
#define SILENT_SLOTS 4u
#define AGAIN_MS 500u /* it does not grow, since each missed event costs a block */
#define HTTP_OK 200u

static void beacon_take_event(struct atelier_beacon *b)
{
    json_t *event = json_loadb((const char *)b->data.p, b->data.n, 0, NULL);
    struct lattice_announcement a = {0};
    struct mk_arena arena = {0};

    if (lattice_json_read(&a, &lattice_announcement_type, json_object_get(event, "data"),
                          LATTICE_BEACON, &arena, &b->fault) == 0) {
        const size_t at = a.proposal_slot % ATELIER_BEACON_SLOTS;

        if (web_is(event, "version", "gloas"))
            a.payload_attributes.slot_number = (struct lattice_opt_u64){true, a.proposal_slot};
        mk_arena_done(&b->slots[at].arena);
        mk_datum_copy(&b->slots[at].announcement, &lattice_announcement_type, &a,
                      &b->slots[at].arena);
        b->fault.text[0] = 0;
    }
    mk_arena_done(&arena);
    json_decref(event);
}

static void beacon_take_line(struct atelier_beacon *b)
{
    struct mk_str line = mk_buf_str(&b->line);

    line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
    if (line.n == 0) {
        if (b->data.n > 0 && !b->overlong)
            beacon_take_event(b);
        mk_buf_clear(&b->data);
        b->overlong = false;
    } else if (!b->overlong && mk_str_skip(&line, "data:")) {
        mk_buf_put(&b->data, line.p, line.n);
    }
    mk_buf_clear(&b->line);
}

void atelier_beacon_read(struct atelier_beacon *b, struct mk_bytes part)
{
    for (size_t i = 0; i < part.n; i++) {
        if (part.p[i] == '\n') {
            beacon_take_line(b);
        } else if (b->line.n + b->data.n < EVENT_MAX) {
            mk_buf_put(&b->line, part.p + i, 1);
        } else {
            b->overlong = true;
            mk_buf_clear(&b->data);
        }
    }
}

static void beacon_part(struct mk_http_call *c, const struct mk_http_message *head,
                        struct mk_bytes part)
{
    struct atelier_beacon *b = mk_container_of(c, struct atelier_beacon, call);

    if (head->status == HTTP_OK)
        atelier_beacon_read(b, part);
    else
        mk_fault(&b->fault, 0, "HTTP %u to " EVENTS_PATH, head->status);
}

static void beacon_ended(struct mk_http_call *c, int status, const struct mk_http_message *answer,
                         const struct mk_fault *fault)
{
    struct atelier_beacon *b = mk_container_of(c, struct atelier_beacon, call);

    if (status != 0)
        b->fault = *fault;
    mk_timer_start(b->loop, &b->again,
                   mk_now(b->loop) + web_pause_ms(b->loop, AGAIN_MS, 1, answer) * MK_MS);
}

static void beacon_open(struct mk_timer *t)
{
    struct atelier_beacon *b = mk_container_of(t, struct atelier_beacon, again);
    const struct mk_http_message request = {.fields = WEB_FIELD("Accept", WEB_EVENTS),
                                            .n_fields = 1};
    struct mk_arena arena = {0};

    mk_buf_clear(&b->line);
    mk_buf_clear(&b->data);
    b->overlong = false;
    /* Only a bad URL fails here, and stays bad. */
    mk_http_send(b->loop, &b->call, relay_url(b->url, EVENTS_PATH, &arena), &request, NULL, 0,
                 SILENT_SLOTS * b->slot_ms, &b->fault);
    mk_arena_done(&arena);
}

void atelier_beacon_start(struct atelier_beacon *b)
{
    b->call.part = beacon_part;
    b->call.done = beacon_ended;
    b->again.cb = beacon_open;
    beacon_open(&b->again);
}

void atelier_beacon_stop(struct atelier_beacon *b)
{
    mk_http_cancel(&b->call);
    mk_timer_stop(&b->again);
    mk_buf_done(&b->line);
    mk_buf_done(&b->data);
    for (size_t i = 0; i < ATELIER_BEACON_SLOTS; i++)
        mk_arena_done(&b->slots[i].arena);
}

const struct lattice_announcement *atelier_beacon_find(const struct atelier_beacon *b,
                                                       uint64_t slot, struct mk_fault *reterr)
{
    const struct lattice_announcement *a = &b->slots[slot % ATELIER_BEACON_SLOTS].announcement;

    if (a->proposal_slot == slot)
        return a;
    mk_fault(reterr, MK_ENOTFOUND, "beacon_url: no payload attributes have come: %s",
             b->fault.text[0] != 0 ? b->fault.text : "have the node prepare every slot's payload");
    return NULL;
}
