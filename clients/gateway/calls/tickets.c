/* tickets.c - the tickets that a door shows: those of HOME/tickets, and those that it was given. */
#include "gateway/calls/tickets.h"
#include "gateway/calls/call.h"
#include "gateway/calls/log.h"
#include "gateway/calls/surfaces.h"
#include "gateway/directory/home.h"

#include <mosaik/ticket.h>

struct wallet {
    struct mk_bytes v[MK_TICKETS_MAX];
    size_t n;
    struct mk_id digest;
};

static int tickets_load(struct door *d, struct mk_bytes *ret, const char *path, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    struct mk_ticket ticket;
    int rv = coa_disk_read(d->loop, ret, path, MK_TICKET_MAX, a, reterr);

    if (rv == 0 && mk_decode(&ticket, &mk_ticket_type, *ret, NULL, NULL) != 0)
        rv = mk_fault(reterr, MK_EINVALID,
                      "%s: not a ticket of `coalition tickets issue`; a ticket file is binary: "
                      "write it with -o, or convert hex with `xxd -r -p`",
                      path);
    return rv == 0 ? 0 : MK_EINVALID;
}

int door_tickets_name(struct door *d, const char *path, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_bytes ticket;
    int rv = tickets_load(d, &ticket, path, &arena, reterr);

    if (rv == 0)
        json_object_set_new_nocheck(d->upkeep.named_tickets, door_path_absolute(&arena, path),
                                    web_json_hex(ticket));
    mk_arena_done(&arena);
    return rv;
}

static int tickets_put(struct wallet *w, struct mk_bytes ticket, struct mk_fault *reterr)
{
    for (size_t i = 0; i < w->n; i++) {
        if (mk_bytes_eq(w->v[i], ticket))
            return 0;
    }
    if (w->n == MK_TICKETS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "an agent shows at most %u tickets", MK_TICKETS_MAX);
    w->v[w->n++] = ticket;
    w->digest = mk_derive(&w->digest, mk_bytes_str(ticket));
    return 0;
}

/* A named file may be gone, since a program need not keep it. */
static int tickets_gather(struct door *d, struct wallet *ret, bool strict, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    json_t *paths = door_home_list(d, "tickets"), *last;
    struct mk_bytes ticket;
    const char *path;
    int rv = 0;

    *ret = (struct wallet){0};
    for (size_t i = 0; rv == 0 && i < json_array_size(paths); i++) {
        struct mk_fault fault;

        path = json_string_value(json_array_get(paths, i));
        if (tickets_load(d, &ticket, path, a, &fault) == 0) {
            rv = tickets_put(ret, ticket, reterr);
            door_log_trouble(d, path, NULL);
        } else if (strict) {
            rv = mk_fault_from(reterr, MK_EINVALID, &fault, "%s", fault.text);
        } else {
            door_log_trouble(d, path, fault.text);
        }
    }
    json_object_foreach(d->upkeep.named_tickets, path, last)
    {
        if (tickets_load(d, &ticket, path, a, NULL) == 0)
            json_object_set_new_nocheck(d->upkeep.named_tickets, path, web_json_hex(ticket));
        else
            /* Without an earlier ticket it stays empty. */
            (void)web_unhex(&ticket, web_str(last), a);
        rv = rv != 0 ? rv : tickets_put(ret, ticket, reterr);
    }
    json_decref(paths);
    return rv;
}

int door_tickets_read(struct door *d, struct mk_network_options *io, struct mk_fault *reterr)
{
    struct wallet *w = mk_arena_take(&d->catalog.arena, sizeof *w);
    int rv = tickets_gather(d, w, true, &d->catalog.arena, reterr);

    io->tickets = w->v;
    io->n_tickets = w->n;
    d->upkeep.shown = w->digest;
    return rv;
}

size_t door_tickets_list(struct door *d, struct mk_bytes ret[MK_TICKETS_MAX], struct mk_arena *a)
{
    struct wallet w;

    tickets_gather(d, &w, false, a, NULL);
    for (size_t i = 0; i < w.n; i++)
        ret[i] = w.v[i];
    return w.n;
}

/* What was refused with other tickets is asked for again when it is next needed. */
static void tickets_forget_refusals(struct door *d)
{
    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        s->component->refuses_reads = s->component->refuses_writes = false;
        if (s->archive != NULL && mk_archive_status(s->archive)->error == MK_EREFUSED)
            door_unfollow(s);
    }
}

int door_tickets_renew(struct door *d, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct wallet w;
    int rv = tickets_gather(d, &w, false, &arena, reterr);

    if (rv == 0 && !mk_id_eq(&w.digest, &d->upkeep.shown)) {
        rv = mk_network_renew(d->net, w.v, w.n, reterr);
        tickets_forget_refusals(d);
        door_wake(d);
    }
    if (rv == 0)
        d->upkeep.shown = w.digest;
    mk_arena_done(&arena);
    return rv;
}
