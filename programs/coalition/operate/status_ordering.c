/* status_ordering.c - see status_ordering.h. */
#include "status_ordering.h"
#include "host_names.h"
#include "owners.h"
#include "status_conflict.h"
#include "membership/membership.h"

#include <internal/folders.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct ordering_review {
    json_t *faults;
    const struct membership_state *membership; /* of a society's directory; NULL elsewhere */
    struct mk_arena arena;
};

/* NULL: it has none. A society has no names in its coalition file. */
static const char *ordering_name(struct ordering_review *r, const char *peer)
{
    for (size_t i = 0; r->membership != NULL && i < r->membership->status.hosts.n; i++) {
        const struct membership_host *h = &r->membership->status.hosts.v[i];

        if (strcmp(MK_HEX(&h->peer), peer) == 0)
            return mk_arena_str(&r->arena, h->name).p;
    }
    return host_name_of(peer);
}

/* Gives an object with a `peer` its `host_name`, and returns how a message refers to it. */
static const char *ordering_label(struct ordering_review *r, json_t *io)
{
    const char *peer = text_at(io, "peer"), *name = ordering_name(r, peer);

    if (name == NULL)
        return mk_arena_printf(&r->arena, "%.16s", peer);
    json_object_set_new(io, "host_name", json_string(name));
    return mk_arena_printf(&r->arena, "%s (%.16s)", name, peer);
}

/* `what` lacks its subject: that peer, or for NULL the committee. */
static void ordering_add_fault(struct ordering_review *r, const char *kind, const char *peer,
                               const char *what, const char *next)
{
    json_t *o = json_pack("{s:s, s:s?, s:s}", "kind", kind, "peer", peer, "next", next);

    json_object_set_new(o, "what",
                        json_sprintf("%s %s", peer != NULL ? ordering_label(r, o) : "it", what));
    json_array_append_new(r->faults, o);
}

static const char *ordering_advise_replacement(struct ordering_review *r, const char *before,
                                               const char *peer)
{
    const char *name = ordering_name(r, peer);

    if (r->membership != NULL)
        return mk_arena_printf(&r->arena,
                               "%s replace it: an admin runs `coalition society add-host`, and the "
                               "other hosts' owners `coalition host remove DIR %s`",
                               before, name != NULL ? name : "NAME");
    return mk_arena_printf(
        &r->arena,
        "%s replace it: a new host runs `coalition host join HANDSHAKE --at ADDRESS --name NAME "
        "--replaces "
        "%s` and `coalition host start node`, and the other owners `coalition host agree NODE`",
        before, name != NULL ? name : peer);
}

static void ordering_find_misses(struct ordering_review *r, json_t *turns)
{
    for (size_t i = 0; i < json_array_size(turns); i++) {
        json_t *t = json_array_get(turns, i);
        const char *peer = text_at(t, "peer");

        (void)ordering_label(r, t);
        if (flag_at(t, "failing"))
            ordering_add_fault(
                r, "missed_turns", peer,
                mk_arena_printf(&r->arena,
                                "is linked, but missed %lld of its last %lld turns to lead",
                                number_of(t, "recent_missed"), number_of(t, "recent")),
                ordering_advise_replacement(
                    r, "ask its owner to check its disk, load and links, or", peer));
    }
}

static const char *ordering_duration(struct ordering_review *r, long long ms)
{
    return ms < 10000 ? mk_arena_printf(&r->arena, "%lld ms", ms)
                      : mk_arena_printf(&r->arena, "%lld s", ms / 1000);
}

static void ordering_judge(struct ordering_review *r, const json_t *row)
{
    const char *peer = text_at(row, "peer"), *verdict = text_at(row, "verdict");
    const char *late = ordering_duration(r, number_of(row, "late_ms"));

    if (strcmp(verdict, "not_signing") == 0)
        ordering_add_fault(
            r, verdict, peer,
            flag_at(row, "invalid")
                ? "does not sign: it sends invalid signatures"
                : mk_arena_printf(&r->arena,
                                  "does not sign: it keeps up with the log, but a signature has "
                                  "been missing for %s",
                                  late),
            ordering_advise_replacement(
                r, "ask its owner to run `coalition doctor NODE` and restart it; if this lasts,",
                peer));
    else if (strcmp(verdict, "silent") == 0 && flag_at(row, "linked"))
        ordering_add_fault(
            r, verdict, peer,
            mk_arena_printf(
                &r->arena,
                "is silent: it is linked, but a vote or signature has been missing for %s", late),
            "ask its owner to run `coalition doctor NODE`; its disk may hang, it may be "
            "fetching a snapshot, or another member may keep from it what it needs");
    else if (strcmp(verdict, "slow") == 0)
        ordering_add_fault(
            r, verdict, peer,
            mk_arena_printf(&r->arena,
                            "is slow: its votes or signatures arrive %s late, and it reports %s "
                            "for a disk sync",
                            late, ordering_duration(r, number_of(row, "sync_ms"))),
            "ask its owner to check its disk, load and links; writes wait for it only while "
            "another "
            "member does not sign");
    if (flag_at(row, "floods"))
        ordering_add_fault(
            r, "floods", peer,
            "floods the others with inputs or messages that have no effect, so they slow it down",
            ordering_advise_replacement(
                r, "ask its owner to check its clients and its program; if this lasts,", peer));
}

/* The verdict already names a member that says it has no vote or has not finished a rule, and one
 * that is not linked. */
static void ordering_find_conduct(struct ordering_review *r, const struct health *h, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);

        (void)ordering_label(r, row);
        if (h->members[i].component == NULL ||
            (h->verdict.members[i].votes && !h->members[i].said->is_undecided_own) ||
            flag_at(row, "floods"))
            ordering_judge(r, row);
    }
    if (h->is_undecided && h->verdict.majority && !h->verdict.writes_blocked)
        ordering_add_fault(r, "undecided", NULL, "has not completed a fresh read within --timeout",
                           "repeat this command without --timeout");
}

/* A member that has been replaced needs no more advice. */
static void ordering_find_conflicts(struct ordering_review *r, const struct health *h,
                                    const struct mk_trust *trust)
{
    json_t *conflict = status_conflict_of(h, trust);
    const json_t *guilty = json_object_get(conflict, "signed_both");

    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        const char *peer = text_at(m->node, "peer");

        for (size_t i = 0; i < json_array_size(guilty); i++)
            if (json_equal(json_array_get(guilty, i), json_object_get(m->node, "peer")))
                ordering_add_fault(r, "conflict", peer, "signed conflicting statements",
                                   ordering_advise_replacement(r, "keep the evidence, and", peer));
        if (conflict == NULL && json_array_size(json_object_get(m->component, "conflicts")) > 0)
            ordering_add_fault(r, "unconfirmed", peer,
                               "reports evidence of a conflict that a quorum does not have",
                               "fetch it with `coalition conflicts`, and verify it with `coalition "
                               "check conflict`");
    }
    json_decref(conflict);
}

/* The same command finishes an order that is open, and removes a member that prevents the switch.
 */
static void ordering_find_raft(struct ordering_review *r, const struct health *h, const json_t *o)
{
    if (strcmp(text_at(o, "ordering"), "raft") != 0 ||
        h->best->said->trust.in_force.rule == MK_TRUST_ALL)
        return;
    ordering_add_fault(
        r, "raft", NULL, "is still on Raft, where one dishonest leader can stop it",
        "it switches to Simplex once a quorum of its members signs. If a forced removal is "
        "unfinished, or a member prevents the switch, a quorum of the owners runs `coalition "
        "committee NODE --force`, as in docs/how-to/removal.md");
}

json_t *status_ordering_of(const struct health *h, const struct mk_trust *trust, const char *path)
{
    struct ordering_review r = {json_array()};
    json_t *o = mk_reports_ordering(&h->reports, &h->verdict);
    struct membership_state state;
    struct mk_fault unused;

    if (membership_json_read(mk_files_env(), &state, &membership_state_type,
                             mk_arena_printf(&r.arena, "%s/" MEMBERSHIP_STATE, path), &r.arena,
                             &unused) == 0)
        r.membership = &state;
    if (!health_is_retired(h)) {
        ordering_find_conflicts(&r, h, trust);
        ordering_find_conduct(&r, h, json_object_get(o, "conduct"));
        ordering_find_misses(&r, json_object_get(o, "turns"));
        ordering_find_raft(&r, h, o);
    }
    json_object_set_new(o, "faults", r.faults);
    mk_arena_done(&r.arena);
    return o;
}

static void ordering_print_host(const json_t *turns, const char *peer)
{
    const char *name = "";

    for (size_t i = 0; i < json_array_size(turns); i++)
        if (strcmp(text_at(json_array_get(turns, i), "peer"), peer) == 0)
            name = text_at(json_array_get(turns, i), "host_name");
    printf(name[0] != '\0' ? "%s (%.16s)" : "%s%.16s", name, peer);
}

static void ordering_print_turns(const char *indent, const json_t *o)
{
    const json_t *turns = json_object_get(o, "turns");

    if (json_object_get(o, "ordering") == NULL)
        return;
    printf("%sordering: %s", indent,
           strcmp(text_at(o, "ordering"), "simplex") == 0 ? "Simplex" : "Raft");
    if (number_of(o, "view") > 0) {
        printf("; it takes %zu to stop it; view %lld, led by ", owners_shown_tolerance(o).to_stop,
               number_of(o, "view"));
        ordering_print_host(turns, shown_at(o, "view_leader"));
    }
    printf("\n");
    for (size_t i = 0; i < json_array_size(turns); i++) {
        const json_t *t = json_array_get(turns, i);

        printf("%s  ", indent);
        ordering_print_host(turns, text_at(t, "peer"));
        printf(" missed %lld of %lld turns", number_of(t, "missed"), number_of(t, "total"));
        if (number_of(t, "missed") > 0 && number_of(t, "recent") > 0)
            printf(", and %lld of the last %lld", number_of(t, "recent_missed"),
                   number_of(t, "recent"));
        printf("\n");
    }
}

void status_print_faults(const char *indent, const json_t *o)
{
    const json_t *faults = json_object_get(o, "faults");

    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *f = json_array_get(faults, i);

        printf("%swarning: %s\n%s  %s\n", indent, text_at(f, "what"), indent, text_at(f, "next"));
    }
}

void status_print_ordering(const char *indent, const json_t *o)
{
    ordering_print_turns(indent, o);
    status_print_faults(indent, o);
}
