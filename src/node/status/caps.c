/* caps.c - see caps.h. */
#include "node/caps.h"

#include "group/parts/parts.h"
#include "node/node.h"
#include "state/room.h"

#include <inttypes.h>

/* The limit rises with the state while the members have room, so only a budget, or a limit that is
 * near, tells anything. */
static void caps_put_size(struct mk_caps *io, const struct mk_group *g)
{
    const struct mk_room room = mk_state_room(g->st);

    if (io->n < MK_CAPS_MAX && room.limit != UINT64_MAX &&
        (g->headroom.budget != 0 || room.size > room.limit / 2))
        mk_caps_put(
            io,
            (struct mk_cap){
                "size_bytes", room.size, room.limit,
                .remedy = "delete data, or ask the owners for more memory, disk space or budget"});
}

/* A replica does not run the machine, so it has only its driver's caps. */
static void caps_of(struct mk_caps *ret, const struct mk_host *h)
{
    ret->n = 0;
    if (h->mirror == NULL)
        mk_machine_caps(h->machine, mk_group_surfaces(h->group), ret);
    if (h->driver != NULL && h->driver->ops->caps != NULL)
        h->driver->ops->caps(h->driver, ret);
    if (h->mirror == NULL)
        caps_put_size(ret, h->group);
}

static json_int_t caps_integer(uint64_t n)
{
    return (json_int_t)mk_min(n, INT64_MAX);
}

/* How much each key holds is the component's data, so it is left out where readers are gated. */
static json_t *caps_holders_json(const struct mk_host *h, const struct mk_cap *cap)
{
    const struct mk_holders holders =
        mk_host_gates_readers(h) ? (struct mk_holders){.n = 0} : mk_cap_holders(cap);
    json_t *list = json_array();

    for (const struct mk_holder *x = holders.v; x < holders.v + holders.n; x++)
        json_array_append_new(
            list, json_pack("{s:s, s:I}", "key", MK_HEX(&x->key), "held", caps_integer(x->held)));
    return list;
}

json_t *mk_caps_json(const struct mk_host *h)
{
    json_t *list = json_array();
    struct mk_caps caps = {0};

    if (h != NULL)
        caps_of(&caps, h);
    for (const struct mk_cap *c = caps.v; c < caps.v + caps.n; c++)
        json_array_append_new(
            list, json_pack("{s:s, s:I, s:I, s:b, s:s, s:s?, s:o}", "name", c->name, "used",
                            caps_integer(c->used), "allowed", caps_integer(c->allowed), "rolls",
                            c->rolls, "verdict", mk_cap_verdict_name(mk_cap_verdict(c)), "remedy",
                            c->remedy, "holders", caps_holders_json(h, c)));
    return list;
}

void mk_caps_warn(const struct mk_host *h, struct mk_buf *out)
{
    struct mk_caps caps;

    caps_of(&caps, h);
    for (const struct mk_cap *c = caps.v; c < caps.v + caps.n; c++) {
        if (mk_cap_verdict(c) == MK_CAP_OK)
            continue;
        mk_host_put_name(h, out);
        mk_buf_printf(out, ": %s is %s, %" PRIu64 " of %" PRIu64 "\n", c->name,
                      mk_cap_verdict_name(mk_cap_verdict(c)), c->used, c->allowed);
    }
}

static void caps_put_sample(struct mk_buf *out, const char *name, const struct mk_subject *host,
                            const struct mk_cap *cap, uint64_t value)
{
    mk_buf_printf(out, MK_SERIES_PREFIX "%s{", name);
    mk_buf_put(out, host->labels.p, host->labels.n);
    mk_buf_put_u8(out, ',');
    mk_series_label(out, MK_STR("cap"), mk_str_of(cap->name));
    mk_buf_printf(out, ",at_limit=\"%s\"} %" PRIu64 "\n", cap->rolls ? "rolls" : "refuses", value);
}

static void caps_put_samples(struct mk_buf *used, struct mk_buf *allowed,
                             const struct mk_subject *of, const struct mk_caps *caps)
{
    for (const struct mk_cap *c = caps->v; c < caps->v + caps->n; c++) {
        caps_put_sample(used, "cap_used", of, c, c->used);
        caps_put_sample(allowed, "cap_allowed", of, c, c->allowed);
    }
}

void mk_caps_metrics(const struct mk_subjects *hosts, struct mk_list *others, struct mk_buf *out)
{
    struct mk_subjects more = {0};
    struct mk_buf allowed = {0};
    struct mk_caps caps;

    mk_series_head(out, "cap_used", "gauge", "How much of a cap is in use.");
    mk_series_head(&allowed, "cap_allowed", "gauge", "How much a cap allows.");
    for (size_t i = 0; i < hosts->n; i++) {
        caps_of(&caps, hosts->v[i].of);
        caps_put_samples(out, &allowed, &hosts->v[i], &caps);
    }
    mk_list_each_of (struct mk_capped, c, others, node) {
        struct mk_subject *s = mk_subjects_add(&more, c, c->id);

        mk_subject_label(s, "component", mk_str_of(c->label));
        mk_subject_label_id(s, "root", c->id->b);
        caps.n = 0;
        c->caps(c, &caps);
        caps_put_samples(out, &allowed, s, &caps);
    }
    mk_subjects_done(&more);
    mk_buf_put(out, allowed.p, allowed.n);
    mk_buf_done(&allowed);
}
