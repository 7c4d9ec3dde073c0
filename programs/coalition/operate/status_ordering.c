/* status_ordering.c - see status_ordering.h. */
#include "status_ordering.h"
#include "host_names.h"
#include "owners.h"
#include "status_conflict.h"
#include "target.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Takes what and next. peer may be NULL. */
static void ordering_add_fault(json_t *faults, const char *kind, const char *peer, json_t *what,
                               json_t *next)
{
    json_t *o =
        json_pack("{s:s, s:s?, s:o, s:o}", "kind", kind, "peer", peer, "what", what, "next", next);

    health_put_name(o);
    json_array_append_new(faults, o);
}

static json_t *ordering_advise_replacement(const char *before, const char *peer, bool is_society)
{
    const char *name = host_name_of(peer);

    if (is_society)
        return json_sprintf("%s replace it: see `coalition society add-host --help` and `coalition "
                            "society remove --help`",
                            before);
    return json_sprintf("%s replace it: a new host runs `coalition host join HANDSHAKE --at "
                        "ADDRESS --replaces %s`, and the other owners `coalition host agree NODE`",
                        before, name != NULL ? name : peer);
}

static void ordering_find_misses(json_t *faults, json_t *turns, bool is_society)
{
    for (size_t i = 0; i < json_array_size(turns); i++) {
        json_t *t = json_array_get(turns, i);
        const char *peer = text_at(t, "peer");

        health_put_name(t);
        if (flag_at(t, "failing"))
            ordering_add_fault(
                faults, "missed_turns", peer,
                json_sprintf("%.16s is linked, but missed %lld of its last %lld turns to lead",
                             peer, number_of(t, "recent_missed"), number_of(t, "recent")),
                ordering_advise_replacement("ask its owner to check its disk, load and links, or",
                                            peer, is_society));
    }
}

/* A member that has been replaced needs no more advice. */
static void ordering_find_conflicts(json_t *faults, const struct health *h,
                                    const struct mk_trust *trust, bool is_society)
{
    json_t *conflict = status_conflict_of(h, trust);
    const json_t *guilty = json_object_get(conflict, "signed_both");

    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        const char *peer = text_at(m->node, "peer");

        for (size_t i = 0; i < json_array_size(guilty); i++)
            if (json_equal(json_array_get(guilty, i), json_object_get(m->node, "peer")))
                ordering_add_fault(
                    faults, "conflict", peer,
                    json_sprintf("%.16s signed conflicting votes or histories", peer),
                    ordering_advise_replacement("keep the evidence, and", peer, is_society));
        if (conflict == NULL && json_array_size(json_object_get(m->component, "conflicts")) > 0)
            ordering_add_fault(
                faults, "unconfirmed", peer,
                json_sprintf("%.16s reports evidence of a conflict that a quorum does not have",
                             peer),
                json_string("fetch it with `coalition conflicts`, and verify it with `coalition "
                            "check conflict`"));
    }
    json_decref(conflict);
}

static void ordering_find_awaited(json_t *faults, json_t *awaited)
{
    struct mk_buf next = {0}, named = {0};

    if (awaited == NULL)
        return;
    for (size_t i = 0; i < json_array_size(awaited); i++) {
        json_t *m = json_array_get(awaited, i);

        health_put_name(m);
        mk_buf_printf(&next, "%.16s must %s; ", text_at(m, "peer"), text_at(m, "must"));
    }
    mk_buf_put_str(&next, "it switches to Simplex once all members are upgraded and linked");
    host_names_put(&named, mk_buf_text(&next));
    ordering_add_fault(faults, "raft", NULL,
                       json_string("it is still on Raft, where one dishonest leader can stop it"),
                       mk_json_string(mk_buf_text(&named)));
    mk_buf_done(&next);
    mk_buf_done(&named);
}

json_t *status_ordering_of(const struct health *h, const struct mk_trust *trust, const char *path)
{
    const enum target_kind kind = target_kind_of(path);
    const bool is_society = kind == TARGET_SOCIETY || kind == TARGET_AGENT;
    json_t *o = mk_reports_ordering(&h->reports, &h->verdict), *faults = json_array();

    if (!health_is_retired(h)) {
        ordering_find_conflicts(faults, h, trust, is_society);
        ordering_find_misses(faults, json_object_get(o, "turns"), is_society);
        ordering_find_awaited(faults, json_object_get(o, "switch_awaits"));
    }
    json_object_set_new(o, "faults", faults);
    return o;
}

void status_print_turns(const char *indent, const json_t *o)
{
    const json_t *turns = json_object_get(o, "turns");

    if (json_object_get(o, "ordering") == NULL)
        return;
    printf("%sordering: %s", indent,
           strcmp(text_at(o, "ordering"), "simplex") == 0 ? "Simplex" : "Raft");
    if (number_of(o, "view") > 0)
        print_named("; view %lld, led by %.16s; it takes %zu to stop it", number_of(o, "view"),
                    shown_at(o, "view_leader"), owners_tolerance(o).to_stop);
    printf("\n");
    for (size_t i = 0; i < json_array_size(turns); i++) {
        const json_t *t = json_array_get(turns, i);

        print_named("%s  %.16s missed %lld of %lld turns", indent, shown_at(t, "peer"),
                    number_of(t, "missed"), number_of(t, "total"));
        if (number_of(t, "missed") > 0 && number_of(t, "recent") > 0)
            printf(", and %lld of the last %lld", number_of(t, "recent_missed"),
                   number_of(t, "recent"));
        printf("\n");
    }
}

void status_print_ordering(const char *indent, const json_t *o, bool verbose)
{
    const json_t *faults = json_object_get(o, "faults");
    const bool shows_all = verbose || isatty(STDOUT_FILENO);

    if (shows_all)
        status_print_turns(indent, o);
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *f = json_array_get(faults, i);

        if (shows_all || json_is_string(json_object_get(f, "peer")))
            print_named("%swarning: %s\n%s  %s\n", indent, text_at(f, "what"), indent,
                        text_at(f, "next"));
    }
}
