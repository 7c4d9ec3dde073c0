/* commands.c - `coalition reputation ...`. */
#include "reputation/state.h"

#include "compute/client.h"
#include "kit/field_options.h"

#include <internal/libc.h>
#include <mosaik/map.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int command_staff(struct coa_tool *t)
{
    struct mk_peer peers[REPUTATION_STAFF_MAX];
    struct reputation_command c = {reputation_command_Staff, .u.staff = {{peers}}};
    struct mk_bond *bond = NULL;
    int status = 0;

    if (coa_tool_word(t, "--peers", REPUTATION_STAFF_MAX) != NULL)
        return coa_tool_misuse(t, "the staff has at most %u keys", REPUTATION_STAFF_MAX);
    for (unsigned i = 0; status == 0 && coa_tool_word(t, "--peers", i) != NULL; i++)
        status = coa_tool_value(t, "--peers", i, &mk_peer_type, &peers[c.u.staff.peers.n++]);
    if (status == 0)
        status = society_bind(t, "reputation", &bond);
    if (status == 0)
        status = span_tool_execute(t, bond, &reputation_command_type, &c, NULL);
    if (status == 0)
        coa_tool_say(t, &reputation_staff_type, &c.u.staff);
    return status;
}

static int command_read_measured(struct coa_tool *t, struct reputation_measured *ret)
{
    const struct coa_tool_option options[] = {
        {"--served", &coa_ms_type, &ret->seconds.v},
        {"--core-seconds", &mk_u64_type, &ret->cpu_core_seconds.v},
        {"--mib-seconds", &mk_u64_type, &ret->ram_mib_seconds.v},
        {"--net-bytes", &mk_u64_type, &ret->net_bytes.v},
        {0}};
    const int status = coa_tool_values(t, options);
    bool any = false;

    ret->seconds.v /= COA_SECOND_MS;
    for (const struct coa_tool_option *o = options; o->name != NULL; o++) {
        mk_container_of(o->value, struct reputation_measure, v)->some = coa_tool_has(t, o->name);
        any |= coa_tool_has(t, o->name);
    }
    return status != 0 || any
               ? status
               : coa_tool_misuse(t, "give at least one measurement, such as --served 10m");
}

static int command_find_request(struct coa_tool *t, struct reputation_report *io)
{
    struct compute_client module = {t->loop};
    struct mk_fault fault = {{0}};
    struct mk_bytes stored;
    struct mk_id grant = {{0}};
    int rv, status = coa_tool_value(t, "--grant", 0, &mk_id_type, &grant);

    if (status == 0)
        status = coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "compute", &module.bond);
    if (status != 0)
        return status;
    io->module_id = compute_module_id(&module);
    rv = mk_map_lookup_wait(module.bond, &compute_surfaces[COMPUTE_REQUESTS], MK_ID_BYTES(&grant),
                            0, coa_tool_left_ms(t), &stored, &t->arena, &fault);
    if (rv == MK_ENOTFOUND)
        return coa_tool_error(t, rv, "the Compute module knows no grant of that id");
    if (rv == 0)
        rv = mk_decode(&io->request, &compute_request_type, stored, NULL, &fault);
    return coa_tool_fail(t, rv, &fault);
}

static int command_report(struct coa_tool *t)
{
    struct reputation_command c = {reputation_command_Report, .u.report = {.measured = {{0}}}};
    const struct mk_key *key = NULL;
    struct mk_bond *bond = NULL;
    int status = command_read_measured(t, &c.u.report.measured);

    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    if (status == 0)
        status = command_find_request(t, &c.u.report);
    if (status == 0)
        status = society_bind_found(t, "reputation", &bond);
    if (status != 0)
        return status;
    reputation_report_sign(&c.u.report, key);
    status = span_tool_execute(t, bond, &reputation_command_type, &c, NULL);
    if (status == 0)
        coa_tool_say(t, &reputation_measured_type, &c.u.report.measured);
    return status;
}

static int command_best_first(const void *x, const void *y)
{
    const struct reputation_entry *a = x, *b = y;

    if ((a->rank == 0) != (b->rank == 0))
        return a->rank == 0 ? 1 : -1;
    return a->score_bps != b->score_bps ? b->score_bps - a->score_bps
                                        : memcmp(&a->member, &b->member, sizeof a->member);
}

static void command_print_table(struct coa_tool *t, const struct reputation_entries *entries)
{
    struct reputation_entry *v = mk_arena_copy(&t->arena, entries->v, entries->n * sizeof *v);
    char rank[sizeof "65535"];

    mk_sort(v, entries->n, sizeof *v, command_best_first);
    coa_tool_print(t, "rank  score  last round  samples  member");
    for (size_t i = 0; i < entries->n; i++) {
        snprintf(rank, sizeof rank, "%u", v[i].rank);
        coa_tool_print(t, "%4s  %5u  %10d  %7u  %s", v[i].rank > 0 ? rank : "-", v[i].score_bps,
                       v[i].fresh_bps, v[i].samples, MK_HEX(&v[i].member));
    }
}

static int command_ranks(struct coa_tool *t)
{
    struct reputation_ranks ranks;
    struct mk_bond *bond = NULL;
    int status = society_bind(t, "reputation", &bond);

    if (status == 0)
        status = coa_tool_query(t, bond, &mk_unit_type, &(struct mk_unit){0},
                                &reputation_ranks_type, &ranks);
    if (status != 0)
        return status;
    if (t->json)
        coa_tool_say(t, &reputation_ranks_type, &ranks);
    else if (ranks.entries.n == 0)
        coa_tool_print(t, "nobody has been scored yet");
    else
        command_print_table(t, &ranks.entries);
    return 0;
}

static const char *const staff_options[] = {"--peers: A key of the staff; may be repeated",
                                            "--none: Clear the list", NULL};

const struct coa_command reputation_commands[] = {
    {"reputation ranks", "COALITION [ROLE]", "Print the scores and ranks of the last round.",
     "seq, at_ms, staff, entries", command_ranks},
    {"reputation report",
     "COALITION [ROLE] --grant ID --key FILE [--served DURATION] [--core-seconds N] [--mib-seconds "
     "N] [--net-bytes N]",
     "Report what a rented machine delivered, for its provider's score.\n"
     "This needs the key that signed the request. Send it once, at most one window after the "
     "grant's end.",
     "seconds, cpu_core_seconds, ram_mib_seconds, net_bytes", command_report,
     (const char *const[]){"--grant: The grant's id", "--served: How long you had the machine",
                           "--core-seconds: The CPU time that you measured",
                           "--mib-seconds: The memory use that you measured",
                           "--net-bytes: The traffic that you measured", NULL}},
    {"reputation staff", "COALITION [ROLE] (--peers PEER... | --none) --key FILE",
     "Set the keys that get a full score without earning it.\n"
     "If an organism requires this reputation, its own committee must be staff. The list replaces "
     "the previous one. This needs the key of the reputation's operator.",
     "peers", command_staff, staff_options},
    {0},
};
