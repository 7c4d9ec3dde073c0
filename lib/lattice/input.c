/* input.c - follows a stream upstream and keeps its newest commits with their evidence (driver.h).
 * A feed that fails is opened again after a pause, where it stood. */
#include "lattice/driver.h"
#include "trouble.h"
#include "follower.h"

#include <mosaik/distance.h>

#define FOLLOWER_DELAY_MS 300u
#define PAUSE_NS MK_S

struct lattice_input {
    struct mk_list node;
    struct lattice_driver *driver;
    struct lattice_source source;
    const struct mk_evidence_surface *surface;
    struct mk_bond *bond;
    struct coa_follower follower;
    struct mk_fault trouble; /* the last one that was logged */
    struct mk_list items;
    size_t n, keep;
};
#define INPUT_OF(f) mk_container_of(f, struct lattice_input, follower)

int lattice_source_bond(struct mk_network *n, struct mk_bond **ret, const struct lattice_source *s,
                        const char *label, struct mk_fault *reterr)
{
    struct mk_reference r = {
        .label = mk_str_of(label), .stable_id = s->stable_id, .operator_.some = true};

    r.operator_.v = s->operator;
    return mk_bond_open(n, ret, &r, reterr);
}

static struct lattice_item *input_item(const struct lattice_input *in, struct mk_list *node)
{
    return node != &in->items ? mk_container_of(node, struct lattice_item, node) : NULL;
}

const struct lattice_item *lattice_input_newest(const struct lattice_input *in)
{
    return input_item(in, in->items.prev);
}

const struct lattice_item *lattice_input_next(const struct lattice_input *in,
                                              const struct lattice_item *after)
{
    return input_item(in, after != NULL ? after->node.next : in->items.next);
}

const struct lattice_item *lattice_input_find(const struct lattice_input *in, uint64_t slot)
{
    const struct lattice_item *item = lattice_input_newest(in);

    while (item != NULL && item->slot != slot)
        item = input_item(in, item->node.prev);
    return item;
}

bool lattice_take_due(struct lattice_driver *d, const struct lattice_item *item)
{
    return mk_host_leads(d->host) ||
           lattice_reached(d, item->came_ms + mk_host_patience_ms(d->host, FOLLOWER_DELAY_MS, 2));
}

static void input_drop(struct lattice_input *in, struct mk_list *node)
{
    struct lattice_item *item = mk_container_of(node, struct lattice_item, node);

    mk_list_del(node);
    in->n--;
    mk_arena_done(&item->arena);
    mk_free(item);
}

static void input_clear(struct lattice_input *in)
{
    while (in->n > 0)
        input_drop(in, in->items.next);
}

static bool input_is_pinned(const struct lattice_input *in)
{
    return !mk_id_eq(&in->source.deployment, &MK_ZERO_ID);
}

static void input_fail(struct lattice_input *in, const char *why)
{
    if (coa_trouble_note(&in->trouble, why))
        mk_host_log(in->driver->host, "cannot follow `%s`: %s", in->surface->spec->name, why);
    if (!input_is_pinned(in))
        input_clear(in); /* the next bond may be to a deployment that lacks these commits */
    coa_follower_pause(&in->follower);
    lattice_wake(in->driver);
}

static void input_evidence(struct coa_follower *f, const struct mk_exhibit *e)
{
    struct lattice_input *in = INPUT_OF(f);
    const struct lattice_item *newest = lattice_input_newest(in);
    const struct mk_type *type = in->surface->spec->value;
    const struct mk_id *deployment = &e->certificate.head.deployment;
    struct lattice_item *item;
    void *value;

    if (input_is_pinned(in) && !mk_id_eq(deployment, &in->source.deployment)) {
        input_fail(in, "its operator runs another deployment than the content names");
        return;
    }
    if (newest != NULL && !mk_id_eq(deployment, &newest->exhibit.certificate.head.deployment)) {
        input_clear(in);
        newest = NULL;
    }
    /* e->between counts the commits that follow at once and would push this one out. */
    if (e->marker || e->between.n >= in->keep ||
        (newest != NULL && e->index <= newest->exhibit.index))
        return;
    item = mk_alloc(sizeof *item);
    item->slot = e->pointer.clock;
    item->came_ms = mk_host_time_ms(in->driver->host);
    item->value = value = mk_arena_take(&item->arena, type->size);
    mk_datum_copy(&item->exhibit, &mk_large_exhibit_type, e, &item->arena);
    mk_list_add_tail(&in->items, &item->node);
    in->n++;
    if (mk_decode(value, type, item->exhibit.payload, &item->arena, NULL) != 0)
        input_drop(in, &item->node);
    if (in->n > in->keep)
        input_drop(in, in->items.next);
    lattice_wake(in->driver);
}

static void input_ended(struct coa_follower *f, int status, const char *why)
{
    (void)status;
    input_fail(INPUT_OF(f), why);
}

static void input_ready(struct coa_follower *f)
{
    lattice_wake(INPUT_OF(f)->driver);
}

static const struct coa_follower_ops input_ops = {.evidence = input_evidence,
                                                  .ended = input_ended,
                                                  .ready = input_ready,
                                                  .pause_ns = PAUSE_NS,
                                                  .payload_max = MK_VALUE_MAX};

static void input_follow(struct lattice_input *in)
{
    const struct lattice_item *newest = lattice_input_newest(in);
    struct mk_fault fault;

    in->follower.host = in->driver->host;
    if (in->bond == NULL &&
        lattice_source_bond(mk_host_network(in->driver->host), &in->bond, &in->source,
                            in->surface->spec->name, &fault) != 0) {
        input_fail(in, fault.text);
        return;
    }
    coa_follower_start(&in->follower, in->bond, in->surface,
                       newest != NULL ? newest->exhibit.index : 0,
                       newest != NULL ? &newest->exhibit.pointer.commit : NULL);
}

static void input_unbind(struct lattice_input *in)
{
    mk_bond_close(in->bond);
    in->bond = NULL;
}

struct lattice_input *lattice_follow(struct lattice_driver *d, const struct lattice_source *source,
                                     const struct mk_evidence_surface *surface, size_t keep)
{
    struct lattice_input *in = mk_arena_take(&d->arena, sizeof *in);

    *in = (struct lattice_input){.driver = d, .source = *source, .surface = surface, .keep = keep};
    in->follower.ops = &input_ops;
    mk_list_init(&in->items);
    mk_list_add_tail(&d->inputs, &in->node);
    return in;
}

void lattice_inputs_sync(struct lattice_driver *d)
{
    mk_list_each_of (struct lattice_input, in, &d->inputs, node) {
        if (coa_follower_paused(&in->follower))
            input_unbind(in);
        else
            input_follow(in);
    }
}

void lattice_inputs_close(struct lattice_driver *d)
{
    mk_list_each_of (struct lattice_input, in, &d->inputs, node) {
        coa_follower_stop(&in->follower);
        input_unbind(in);
        input_clear(in);
    }
}
