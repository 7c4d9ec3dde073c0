/* status_conflict.c - see status_conflict.h. */
#include "status_conflict.h"

#include <stdio.h>

static bool conflict_lists(const json_t *list, const json_t *peer)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), peer))
            return true;
    return false;
}

/** Appends the peers that a member's conflicts have under that key, each once. */
static void conflict_collect(json_t *list, const json_t *component, const char *key)
{
    json_t *c, *peer;
    size_t i, k;

    json_array_foreach(json_object_get(component, "conflicts"), i, c)
    {
        json_array_foreach(json_object_get(c, key), k, peer)
        {
            if (json_is_string(peer) && !conflict_lists(list, peer))
                json_array_append(list, peer);
        }
    }
}

static size_t conflict_reporters(const json_t *const *v, size_t n, const json_t *peer, bool sure)
{
    size_t reporters = 0;

    for (size_t i = 0; i < n; i++) {
        json_t *named = json_array();

        conflict_collect(named, v[i], "signed_both");
        if (!sure)
            conflict_collect(named, v[i], "unsure");
        reporters += conflict_lists(named, peer);
        json_decref(named);
    }
    return reporters;
}

/* A stored conflict may not say whether it is a fork, or one member's two signatures. */
static bool conflict_may_be_fork(const json_t *component)
{
    const json_t *all = json_object_get(component, "conflicts");

    for (size_t i = 0; i < json_array_size(all); i++)
        if (!json_is_false(json_object_get(json_array_get(all, i), "fork")))
            return true;
    return false;
}

static json_t *conflict_among(const json_t *const *v, size_t n, size_t needed)
{
    json_t *named, *sure, *unsure, *peer;
    size_t i, reporters = 0, forks = 0;

    for (i = 0; i < n; i++)
        reporters += json_array_size(json_object_get(v[i], "conflicts")) > 0;
    if (reporters == 0)
        return NULL;
    named = json_array();
    sure = json_array();
    unsure = json_array();
    for (i = 0; i < n; i++) {
        conflict_collect(named, v[i], "signed_both");
        conflict_collect(named, v[i], "unsure");
        forks += conflict_may_be_fork(v[i]);
    }
    json_array_foreach(named, i, peer)
    {
        if (conflict_reporters(v, n, peer, true) >= needed)
            json_array_append(sure, peer);
        else if (conflict_reporters(v, n, peer, false) >= needed)
            json_array_append(unsure, peer);
    }
    json_decref(named);
    return json_pack("{s:I, s:o, s:o, s:b}", "reported_by", (json_int_t)reporters, "signed_both",
                     sure, "unsure", unsure, "fork", forks >= mk_min(needed, reporters));
}

json_t *status_conflict_of(const struct health *h, const struct mk_trust *trust)
{
    const bool trusts_all = trust->rule == MK_TRUST_ALL && !mk_reports_say_simplex(&h->reports);

    if (mk_reports_deny(&h->reports, "conflicts"))
        return NULL;
    return conflict_among(h->reports.v, h->n, trusts_all ? 1 : (h->n + 1) / 2);
}

json_t *status_conflict_at(const json_t *component)
{
    return conflict_among(&component, 1, 1);
}

static void conflict_print_peers(const char *what, const json_t *list)
{
    if (json_array_size(list) > 0)
        printf("; %s:", what);
    for (size_t i = 0; i < json_array_size(list); i++)
        printf(" %.64s", json_string_value(json_array_get(list, i)));
}

void status_print_conflict(const char *component, const json_t *conflict)
{
    long long n = number_of(conflict, "reported_by");

    if (conflict == NULL)
        return;
    printf("conflict in %s: %lld member%s evidence of %s", component, n,
           n == 1 ? " holds" : "s hold",
           flag_at(conflict, "fork") ? "two histories" : "conflicting signatures, but of no fork");
    conflict_print_peers("signed both", json_object_get(conflict, "signed_both"));
    conflict_print_peers("signed both, but may have crossed over",
                         json_object_get(conflict, "unsure"));
    puts("");
}
