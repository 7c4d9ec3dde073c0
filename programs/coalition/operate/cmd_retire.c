/* cmd_retire.c - `coalition retire FILE COMPONENT`: commits the marker that ends a deployment
 * (spec/committees.md, "Retirement").
 *
 * The marker follows from the arguments and the files alone, never from a clock or a member's word.
 * So the same command gives the same bytes on the machine that signs and on the one that sends, and
 * running it twice changes nothing. */
#include "agent.h"
#include "confirm.h"
#include "signing.h"

#include "rotation/rotation.h"
#include "target.h"

#include <coalition/retirement.h>
#include <coalition/service.h>
#include <internal/carry.h>
#include <internal/libc.h>
#include <mosaik/roster.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

struct retire_input {
    struct words words; /* FILE, COMPONENT */
    struct reach reach;
    struct signing signing;
    bool yes, keep_state, empty;
    const char *reason, *to;
    struct mk_retirement_marker marker;
};

static const char *const reasons[] = {[mk_retirement_reason_Rotation] = "rotation",
                                      [mk_retirement_reason_Retired] = "retired",
                                      [mk_retirement_reason_OperatorExit] = "operator-exit",
                                      [mk_retirement_reason_Emergency] = "emergency"};

static bool retire_read_date(struct mk_retirement_instant *ret, const char *text)
{
    struct tm tm = {0};
    long zone_s = 0;
    const char *zone = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    const char *end = zone != NULL ? mk_parse_zone(&zone_s, zone) : NULL;
    int day = tm.tm_mday;
    time_t unix_s = timegm(&tm) - zone_s; /* it moves 30 February into March */

    *ret = coa_at_timestamp((uint64_t)unix_s * 1000);
    return end != NULL && *end == '\0' && unix_s >= 0 && tm.tm_mday == day;
}

static bool retire_read_instant(struct mk_retirement_instant *ret, const char *text)
{
    const char *number = strrchr(text, ':');

    *ret = coa_at_sequence(0);
    if (strcmp(text, "now") == 0)
        return true;
    if (strncmp(text, "seq:", 4) == 0)
        return parse_u64(&ret->u.at_sequence.seq, text + 4, INT64_MAX) == 0;
    if (strncmp(text, "tick:", 5) != 0)
        return retire_read_date(ret, text);
    *ret = coa_at_tick(MK_ZERO_ID, 0);
    return number - text == 5 + 64 &&
           mk_id_unhex(&ret->u.at_tick.almanac, (struct mk_str){text + 5, 64}) == 0 &&
           parse_u64(&ret->u.at_tick.tick, number + 1, INT64_MAX) == 0;
}

static uint32_t retire_read_reason(const char *text)
{
    for (uint32_t i = 0; text != NULL && i < MK_COUNT(reasons); i++)
        if (strcasecmp(text, reasons[i]) == 0 ||
            strcasecmp(text, mk_retirement_reason_type.fields[i].name) == 0)
            return i;
    wrong_usage("--reason: expected rotation, retired, operator-exit or emergency");
}

static void retire_check_input(struct retire_input *in)
{
    in->marker.reason.tag = retire_read_reason(in->reason);
    in->marker.replacement.some = in->to != NULL;
    if (mk_retirement_marker_check(&in->marker, NULL) != 0)
        wrong_usage("--reason %s %s", in->reason,
                    in->to != NULL ? "names no replacement; with --to it is a rotation"
                                   : "needs --to, the replacement");
    if (!signing_given(&in->signing))
        wrong_usage("--key or --signature is missing; --message prints what is to be signed");
}

static void retire_parse(struct retire_input *in, int argc, char **argv)
{
    const char *at = NULL;
    const struct cli_option options[] = {
        {"reason", 'r', "R", "rotation (with --to), retired, operator-exit or emergency",
         .text = &in->reason},
        {"at", 'a', "T",
         "When lookups end: now (default), 2030-01-31T12:00:00Z, seq:N (log entries after the "
         "marker) or tick:ALMANAC:N",
         .text = &at},
        {"to", 0, "REF",
         "The replacement: a component of FILE, OTHER-FILE:COMPONENT, or an organism's stable id",
         .text = &in->to},
        {"keep-state", 0, NULL,
         "The replacement takes over the data. `rotate` prepares it, and prints this command",
         .given = &in->keep_state},
        {"empty", 0, NULL, "The replacement is the same organism, but without the data",
         .given = &in->empty},
        OPTION_SIGNING_KEY(&in->signing,
                           "The operator's key, or the keys of a majority of the members, one "
                           "--key each; with trust = \"majority\" only those of a quorum"),
        OPTION_SIGNATURE(&in->signing),
        OPTION_MESSAGE(&in->signing),
        OPTIONS_CREDENTIALS(&in->reach),
        OPTION_YES(&in->yes),
        OPTION_TIMEOUT(&in->reach, "the commit"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE COMPONENT",
        .options = options,
        .json = JSON_ONE,
        .least = 2,
        .most = 2,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->keep_state && (at != NULL || in->to == NULL || strchr(in->to, ':') == NULL ||
                           retire_read_reason(in->reason) != mk_retirement_reason_Rotation))
        wrong_usage("--keep-state goes with --reason rotation and --to NEW-FILE:COMPONENT, and "
                    "without --at");
    if (in->keep_state && in->empty)
        wrong_usage("give either --keep-state or --empty");
    if (at != NULL && !retire_read_instant(&in->marker.effective_at, at))
        wrong_usage("--at is \"%s\"; it must be now, a time with its zone as 2030-01-31T12:00:00Z, "
                    "seq:N or tick:ALMANAC:N",
                    at);
    retire_check_input(in);
}

/* --- the replacement -------------------------------------------------------------------------- */

static int retire_name_component(struct mk_component_ref *ret, struct agent *of, const char *name,
                                 bool keep_state, struct mk_arena *arena)
{
    struct component c;
    int status = agent_find(of, name, &c);

    if (status == 0 && keep_state && !c.reference.has_version0)
        return complain(STATUS_USAGE, "--to: the file states no committee for %s", name);
    if (status == 0 && keep_state) {
        c.reference.label = mk_arena_str(arena, c.reference.label);
        *ret = mk_carry_marker(&c.reference).replacement.v;
    } else if (status == 0)
        *ret = (struct mk_component_ref){
            .kind = c.is_module ? MK_COMPONENT_MODULE : MK_COMPONENT_ORGANISM,
            .role = mk_arena_str(arena, c.reference.label),
            .stable_id = c.reference.stable_id,
            .content_hash = c.reference.content_hash,
            .deployment = {c.reference.has_version0, c.reference.deployment},
            .coalition = {c.is_module, of->ids.coalition_id},
            .operator = c.reference.operator_};
    return status;
}

static int retire_name_replacement(struct mk_component_ref *ret, struct agent *a,
                                   const struct component *retiring, const char *to,
                                   bool keep_state)
{
    const char *colon = strrchr(to, ':');
    struct agent other;
    int status;

    *ret =
        (struct mk_component_ref){.kind = MK_COMPONENT_ORGANISM, .role = retiring->reference.label};
    if (mk_id_unhex(&ret->stable_id, mk_str_of(to)) == 0)
        return STATUS_DONE;
    if (colon == NULL && path_exists(to) && strstr(to, ".toml") != NULL)
        return complain(STATUS_USAGE, "--to: name the component too, as %s:COMPONENT", to);
    if (colon == NULL)
        return retire_name_component(ret, a, to, keep_state, &a->arena);
    status = agent_open(&other,
                        mk_arena_str(&a->arena, (struct mk_str){to, (size_t)(colon - to)}).p, NULL);
    if (status == 0)
        status = retire_name_component(ret, &other, colon + 1, keep_state, &a->arena);
    agent_close(&other);
    return status;
}

/* --- committing ------------------------------------------------------------------------------- */

static void retire_report(void *arg, const char *event, enum rotation_step step, const char *text)
{
    (void)arg;
    (void)event;
    (void)step;
    complain(STATUS_DONE, "warning: %s", text);
}

/** Which --key is the operator's, or -1. A member's key must not connect beside its node. */
static int retire_operator_key(const struct retire_input *in, const struct mk_reference *r)
{
    for (size_t i = 0; r->operator_.some && i < in->signing.by.n_keys; i++) {
        const struct mk_peer *peer = &in->signing.keys[i].peer;

        if (mk_peer_eq(peer, &r->operator_.v) && !mk_roster_has(&r->roster, peer))
            return (int)i;
    }
    return -1;
}

/** Tells the Chronicle and Atlas as the operator. Modules gate nobody, so a failure only warns. */
static void retire_record(const struct retire_input *in, const struct mk_reference *r)
{
    struct rotation_options o = {
        .before = in->words.v[0], .timeout_ms = in->reach.timeout_ms, .report = retire_report};
    int key = retire_operator_key(in, r);
    struct reach reach = in->reach;
    struct mk_fault fault;
    struct agent a;

    if (key < 0)
        return;
    reach.key = in->signing.files[key];
    if (agent_open(&a, o.before, &reach) == 0) {
        o.loop = a.loop;
        o.network = a.net;
        o.keys = (struct rotation_keys){&a.key, 1};
        if (rotation_record_marker(&o, &r->stable_id, &in->marker, &fault) != 0)
            complain_from(
                STATUS_DONE, &fault,
                "warning: it is retired, but not yet recorded (%s); the same command tries again",
                fault.text);
    }
    agent_close(&a);
}

static int retire_commit(const struct retire_input *in, struct agent *a,
                         const struct mk_reference *r)
{
    const struct rotation_options o = {a->loop, a->net, .timeout_ms = in->reach.timeout_ms};
    const char *name = in->words.v[1], *reason = reasons[in->marker.reason.tag];
    struct mk_fault fault;
    bool changed;
    int rv = rotation_commit_marker(&o, &changed, r, &in->marker, &in->signing.by, &fault);

    if (rv != 0)
        return complain_of(rv, &fault);
    if (in->words.json)
        print_json(json_pack("{s:s, s:o, s:s, s:b}", "component", name, "deployment",
                             json_id(&r->deployment), "reason", reason, "changed", changed));
    else
        printf("%s: %sdeployment %s is retired (%s)\n", name, changed ? "" : "unchanged, ",
               MK_HEX(&r->deployment), reason);
    if (a->file.config.atlas != NULL || a->file.config.chronicle != NULL)
        retire_record(in, r);
    return STATUS_DONE;
}

/* Clients follow to such a replacement. Some services move their own keys or records there. */
static bool retire_empties(const struct retire_input *in, const struct component *c)
{
    const struct coa_service *s = c->organism != NULL ? c->organism->service : NULL;

    return in->to != NULL && !in->keep_state && !c->is_module &&
           mk_id_eq(&in->marker.replacement.v.stable_id, &c->reference.stable_id) &&
           (s == NULL || (s->signs == NULL && !s->succeeds_itself));
}

static int retire_run(struct retire_input *in, struct agent *a)
{
    struct mk_component_ref *next = &in->marker.replacement.v;
    struct mk_buf message = {0};
    struct component c;
    int status = agent_find(a, in->words.v[1], &c);

    if (status == 0 && in->to != NULL)
        status = retire_name_replacement(next, a, &c, in->to, in->keep_state);
    if (status != 0)
        return status;
    if (!c.reference.has_version0)
        return complain(STATUS_USAGE,
                        "%s states no committee for %s; give the file that its members run",
                        in->words.v[0], in->words.v[1]);
    if (next->deployment.some && mk_id_eq(&next->deployment.v, &c.reference.deployment))
        return complain(STATUS_USAGE,
                        "--to: %s is the deployment that retires; name its replacement", in->to);
    if (retire_empties(in, &c) && !in->empty)
        return complain(STATUS_USAGE,
                        "%s would go on without its data, so nothing was changed; use `coalition "
                        "rotate`, which keeps it",
                        in->words.v[1]);
    if (!in->signing.message) {
        status =
            confirm(in->yes, "This permanently retires %s of %s.", in->words.v[1], in->words.v[0]);
        return status != 0 ? status : retire_commit(in, a, &c.reference);
    }
    mk_retire_message(&message, &c.reference.deployment, &in->marker);
    return signing_print(&in->signing, &message, in->words.json);
}

int cmd_retire(int argc, char **argv)
{
    struct retire_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct agent a;
    int status;

    retire_parse(&in, argc, argv);
    in.words.v[0] = target_openable(in.words.v[0]);
    status = signing_load(&in.signing);
    if (status == 0) {
        status = agent_open(&a, in.words.v[0], NULL);
        if (status == 0)
            status = retire_run(&in, &a);
        agent_close(&a);
    }
    signing_done(&in.signing);
    return status;
}
