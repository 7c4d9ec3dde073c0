/* blockers.c - see blockers.h.
 *
 * A liar can answer its owners as an upgraded host, and pose to the other members as an older or an
 * absent one. It can also accuse an honest host, so each row says whose word it rests on. */
#include "node/status/blockers.h"

#include <string.h>

/* What that report asks of the peer, as one of our own strings; NULL: nothing. */
static const char *blockers_demand(const json_t *report, const json_t *peer)
{
    static const char *const demands[] = {"upgrade", "return", "make room"};
    const json_t *rows = json_object_get(report, "switch_awaits");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *must = json_string_value(json_object_get(row, "must"));

        if (must == NULL || !json_equal(json_object_get(row, "peer"), peer))
            continue;
        for (size_t k = 0; k < MK_COUNT(demands); k++)
            if (strcmp(must, demands[k]) == 0)
                return demands[k];
    }
    return NULL;
}

json_t *mk_reports_blockers(const struct mk_reports *r, const struct mk_health *h)
{
    json_t *all = json_array();

    for (size_t i = 0; i < r->n; i++) {
        json_t *peer = json_id(&h->members[i].peer), *by = json_array();
        const char *must = NULL;

        for (size_t k = 0; k < r->n && json_object_get(r->v[i], "ordering") != NULL; k++) {
            const char *demand = k != i ? blockers_demand(r->v[k], peer) : NULL;

            if (demand == NULL)
                continue;
            must = demand;
            json_array_append_new(by, json_id(&h->members[k].peer));
        }
        if (must != NULL)
            json_array_append_new(
                all, json_pack("{s:O, s:s, s:O}", "peer", peer, "must", must, "reported_by", by));
        json_decref(peer);
        json_decref(by);
    }
    return all;
}
