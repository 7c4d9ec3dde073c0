/* reports.c - see internal/reports.h. */
#include <internal/reports.h>

#include "group/group.h"

#include <string.h>

static bool reports_has_text(const json_t *o, const char *key, const char *text)
{
    const char *s = json_string_value(json_object_get(o, key));

    return s != NULL && strcmp(s, text) == 0;
}

/* true counts as 1. */
static uint64_t reports_number(const json_t *o, const char *key)
{
    const json_t *x = json_object_get(o, key);

    return json_integer_value(x) > 0 ? (uint64_t)json_integer_value(x) : json_is_true(x);
}

bool mk_reports_say_simplex(const struct mk_reports *r)
{
    size_t answered = 0, agree = 0;

    for (size_t i = 0; i < r->n; i++) {
        answered += r->v[i] != NULL;
        agree += reports_has_text(r->v[i], "ordering", "simplex");
    }
    return 2 * agree > answered;
}

/* Are those members, as bits, a working quorum? Each counts only for the size that it states. */
static bool reports_are_quorum(const struct mk_reports *r, unsigned members)
{
    for (size_t quorum = r->n / 2 + 1; quorum <= r->n; quorum++) {
        size_t n = 0;

        for (size_t i = 0; i < r->n; i++)
            n += (members >> i & 1) != 0 && reports_has_text(r->v[i], "ordering", "simplex") &&
                 reports_number(r->v[i], "certifies") != 0 &&
                 reports_number(json_object_get(r->v[i], "trust"), "quorum") == quorum;
        if (n >= quorum)
            return true;
    }
    return false;
}

bool mk_reports_contradict(const struct mk_reports *r, const json_t *component, const char *key)
{
    const json_t *its = json_object_get(component, key);
    unsigned others = 0;

    for (size_t i = 0; i < r->n; i++) {
        const json_t *x = json_object_get(r->v[i], key);

        if (x != its && !json_equal(x, its))
            others |= 1u << i;
    }
    return reports_are_quorum(r, others);
}

bool mk_reports_deny(const struct mk_reports *r, const char *key)
{
    unsigned silent = 0;

    for (size_t i = 0; i < r->n; i++) {
        const json_t *x = json_object_get(r->v[i], key);

        if (x == NULL || json_is_null(x) || json_is_false(x) || reports_has_text(r->v[i], key, ""))
            silent |= 1u << i;
    }
    return reports_are_quorum(r, silent);
}

uint64_t mk_reports_median(const struct mk_reports *r, const char *key)
{
    uint64_t median = 0;

    for (size_t i = 0; i < r->n; i++) {
        const uint64_t value = reports_number(r->v[i], key);
        size_t reach = 0;

        for (size_t k = 0; k < r->n; k++)
            reach += reports_number(r->v[k], key) >= value;
        if (2 * reach >= r->n)
            median = mk_max(median, value);
    }
    return median;
}

/* --- the ordering ----------------------------------------------------------------------------- */

/* What each member says of that peer, in its list under that key. */
static struct mk_reports reports_rows_of(const struct mk_reports *r, const char *key,
                                         const struct mk_peer *peer)
{
    struct mk_reports rows = {.n = r->n};

    for (size_t i = 0; i < r->n; i++) {
        const json_t *all = json_object_get(r->v[i], key);

        for (size_t k = 0; k < json_array_size(all); k++)
            if (reports_has_text(json_array_get(all, k), "peer", MK_HEX(peer)))
                rows.v[i] = json_array_get(all, k);
    }
    return rows;
}

static json_t *reports_turns_of(const struct mk_reports *r, const struct mk_peer *peer)
{
    static const char *const keys[] = {"total", "missed", "recent", "recent_missed"};
    const struct mk_reports rows = reports_rows_of(r, "turns", peer);
    json_t *o = json_pack("{s:o}", "peer", json_id(peer));

    for (size_t k = 0; k < MK_COUNT(keys); k++)
        mk_json_u64(o, keys[k], mk_reports_median(&rows, keys[k]));
    json_object_set_new(o, "failing", json_boolean(mk_reports_median(&rows, "failing") != 0));
    return o;
}

/* The gravest that half of the roster reaches. */
static enum mk_conduct reports_verdict(const struct mk_reports *rows)
{
    static const enum mk_conduct order[] = {MK_CONDUCT_UNSIGNING, MK_CONDUCT_SILENT,
                                            MK_CONDUCT_SLOW};
    size_t reach = 0;

    for (size_t k = 0; k < MK_COUNT(order); k++) {
        for (size_t i = 0; i < rows->n; i++)
            reach += reports_has_text(rows->v[i], "verdict", mk_conduct_name(order[k]));
        if (2 * reach >= rows->n)
            return order[k];
    }
    return MK_CONDUCT_FINE;
}

/* It takes no text from the reports. A member's word counts only for its own disk. */
static json_t *reports_conduct_of(const struct mk_reports *r, const struct mk_peer *peer,
                                  size_t place)
{
    struct mk_reports rows = reports_rows_of(r, "conduct", peer);
    const uint64_t own_sync_ms = reports_number(rows.v[place], "sync_ms");
    enum mk_conduct verdict;
    size_t floods = 0;
    json_t *o;

    rows.v[place] = NULL;
    verdict = reports_verdict(&rows);
    for (size_t i = 0; i < rows.n; i++)
        floods += json_object_get(rows.v[i], "floods") != NULL;
    if (2 * floods >= rows.n && verdict != MK_CONDUCT_UNSIGNING)
        verdict = MK_CONDUCT_FLOODING;
    o = json_pack("{s:o, s:s, s:b, s:b, s:b}", "peer", json_id(peer), "verdict",
                  mk_conduct_name(verdict), "linked", mk_reports_median(&rows, "linked") != 0,
                  "invalid", mk_reports_median(&rows, "invalid") != 0, "floods",
                  2 * floods >= rows.n);
    mk_json_u64(o, "late_ms", mk_reports_median(&rows, "late_ms"));
    mk_json_u64(o, "sync_ms", mk_max(own_sync_ms, mk_reports_median(&rows, "sync_ms")));
    return o;
}

static json_t *reports_simplex(const struct mk_reports *r, const struct mk_health *h)
{
    const json_t *roster = json_object_get(r->v[h->best], "roster");
    const uint64_t view = mk_reports_median(r, "view");
    json_t *o = json_pack("{s:s}", "ordering", "simplex"), *turns, *conduct;

    if (view == 0 || r->n == 0)
        return o;
    mk_json_u64(o, "view", view);
    json_object_set(o, "view_leader", json_array_get(roster, (view - 1) % r->n));
    turns = json_array();
    conduct = json_array();
    for (size_t i = 0; i < r->n; i++) {
        json_array_append_new(turns, reports_turns_of(r, &h->members[i].peer));
        json_array_append_new(conduct, reports_conduct_of(r, &h->members[i].peer, i));
    }
    json_object_set_new(o, "turns", turns);
    json_object_set_new(o, "conduct", conduct);
    return o;
}

json_t *mk_reports_ordering(const struct mk_reports *r, const struct mk_health *h)
{
    if (h->best < 0 || h->with_log == 0)
        return json_object();
    return mk_reports_say_simplex(r) ? reports_simplex(r, h)
                                     : json_pack("{s:s}", "ordering", "raft");
}
