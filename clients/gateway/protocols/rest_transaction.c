/* rest_transaction.c - the routes that begin and end a read transaction. */
#include "gateway/calls/transactions.h"
#include "gateway/protocols/rest.h"

#include <inttypes.h>

static json_t *rest_transaction_indexes(const struct door *d, const struct door_component *k,
                                        const struct mk_read_transaction *t)
{
    json_t *indexes = json_object();
    uint64_t version;

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->component == k && mk_read_version_of(t, &version, &s->spec) == 0)
            json_object_set_new(indexes, s->spec.name, json_sprintf("%" PRIu64, version));
    }
    return indexes;
}

static void rest_transaction_begin(struct door_call *c, struct door_rest *x)
{
    const char *id = NULL;
    const struct mk_read_transaction *t =
        door_transaction_open(c, &id, x->component, x->route.proof);
    const struct mk_read_moment *moment;

    if (t == NULL)
        return;
    moment = mk_read_moment(t);
    c->result = json_pack("{s:s,s:o,s:o,s:o,s:o*}", "transaction", id, "entry",
                          json_sprintf("%" PRIu64, moment->entry), "time_ms",
                          json_sprintf("%" PRIu64, moment->time_ms), "indexes",
                          rest_transaction_indexes(c->door, x->component, t), "proof",
                          x->route.proof ? web_json_hex(moment->proof) : NULL);
}

static void rest_transaction_step(struct door_call *c)
{
    struct door_rest *x = mk_container_of(c->request, struct door_rest, request);

    if (x->route.kind == DOOR_ROUTE_BEGIN) {
        rest_transaction_begin(c, x);
    } else {
        door_transaction_end(c, x->component, x->route.name);
        c->result = json_object();
        c->answered_locally = true;
    }
    if (c->result != NULL && !web_has(c->result, "error")) {
        web_dump(&x->body, c->result, 0);
        mk_buf_put_u8(&x->body, '\n');
    }
}

const struct door_tool door_rest_transaction = {"transaction", rest_transaction_step};
