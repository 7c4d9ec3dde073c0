/* commands.c - `enrol`, `dismiss`, `accept-gaps` and `accept-deployment`, for every observer. */
#include "span/state.h"

#include <internal/calls.h>
#include <mosaik/deployment.h>
#include <mosaik/text.h>
#include <mosaik/cause.h>
#include <mosaik/refusal.h>

#include <string.h>

#define RESULT_TABLE(F, S)     \
    F(S, mk_member_id, member) \
    F(S, mk_text, state)
MK_STRUCT_DECLARE(span_result, RESULT_TABLE)
MK_STRUCT_DEFINE(span_result, "SpanResult", RESULT_TABLE)

static int command_read_record(struct coa_tool *t, const char *path, struct mk_deployment *ret)
{
    struct mk_bytes bytes;
    int status = coa_tool_read(t, path, /* secret= */ false, &bytes);

    if (status != 0 || mk_decode(ret, &mk_deployment_type, bytes, &t->arena, NULL) != 0)
        return coa_tool_error(
            t, MK_EMALFORMED,
            "%s is not a Deployment file, or a damaged copy of one; name the one from `coalition "
            "deploy`, or NAME.deployment in the directory of `up`",
            path);
    return 0;
}

static int command_read_enrol(struct coa_tool *t, const char *word, struct span_command *ret)
{
    ret->tag = span_command_Enrol;
    return command_read_record(t, word, &ret->u.enrol.record);
}

/* An organism's own names for its roles come first. They are known once it is bound. */
static int command_read_role(struct coa_tool *t, uint8_t *io_role)
{
    const struct coa_service *s = t->organism != NULL ? t->organism->service : NULL;
    const struct mk_type *names = s != NULL && s->values != NULL ? s->values[0] : NULL;
    const char *word = coa_tool_word_or(t, "--as", "");

    if (names == NULL || names->name == NULL || strcmp(names->name, SPAN_ROLE_NAMES) != 0)
        names = &span_role_type;
    for (size_t i = 0; i < names->n_fields; i++) {
        if (strcmp(names->fields[i].name, word) == 0) {
            *io_role = (uint8_t)names->fields[i].tag;
            return 0;
        }
    }
    if ((s == NULL || names != &span_role_type) && word[0] >= '0' && word[0] < '0' + SPAN_FABRIC &&
        word[1] == '\0') {
        *io_role = (uint8_t)(word[0] - '0');
        return 0;
    }
    for (unsigned role = 0; role < SPAN_ROLES; role++) {
        if (strcmp(span_role_name(role), word) == 0)
            names = &span_role_type;
    }
    return coa_tool_value(t, "--as", 0, names, io_role);
}

static struct mk_member_id command_member_of(const struct mk_deployment *record)
{
    const struct mk_id subject = mk_deployment_subject(record, NULL);

    return mk_member_id_of(&subject);
}

/* The operator of an open organism has no file of a member that enrolled itself, only its id. */
static int command_read_dismiss(struct coa_tool *t, const char *word, struct span_command *ret)
{
    struct mk_deployment record = {0};
    int status = 0;

    if (mk_unhex(&record.stable_id, sizeof(struct mk_member_id), word, strlen(word)) != 0 &&
        mk_id_unhex(&record.stable_id, mk_str_of(word)) != 0)
        status = command_read_record(t, word, &record);
    ret->tag = span_command_Dismiss;
    ret->u.dismiss.member = command_member_of(&record);
    return status;
}

static int command_read_accept(struct coa_tool *t, const char *word, struct span_command *ret)
{
    struct span_command dismiss = {0};
    int status = command_read_dismiss(t, word, &dismiss);

    ret->tag = span_command_AcceptGaps;
    ret->u.accept_gaps.member = dismiss.u.dismiss.member;
    if (status == 0)
        status = coa_tool_value(t, "--missing", 0, &mk_u64_type, &ret->u.accept_gaps.missing);
    return status;
}

static int command_read_deployment(struct coa_tool *t, const char *word, struct span_command *ret)
{
    ret->tag = span_command_AcceptDeployment;
    return command_read_record(t, word, &ret->u.accept_deployment.record);
}

int span_tool_execute(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                      const void *command, struct mk_outcome *ret)
{
    const struct span_command c = {span_command_Own,
                                   .u.own = {mk_encode_in(&t->arena, type, command)}};
    const struct mk_evidenced wrapped = {mk_encode_in(&t->arena, &span_command_type, &c)};

    return coa_tool_execute(t, bond, &mk_evidenced_type, &wrapped, ret);
}

/* Its commands have the numbers of an organism that began without sources. */
static bool command_observer_is_late(struct coa_tool *t)
{
    const struct coa_calls calls = coa_organism_calls(t->organism, &t->arena);

    return calls.n > 0 && !calls.v[0].is_query && !calls.v[0].evidenced && calls.v[0].tag == 0;
}

static int command_try(struct coa_tool *t, struct mk_bond *bond, const struct span_command *c,
                       bool late, struct mk_outcome *ret, struct mk_fault *reterr)
{
    struct mk_buf bytes = {0};

    if (late)
        mk_put_varint(&bytes, SPAN_LATE_TAG);
    span_command_put(&bytes, c, NULL);
    return mk_execute_wait(bond, ret, mk_arena_keep_bytes(&t->arena, &bytes), MK_STEP_CERTIFIED,
                           coa_tool_left_ms(t), &t->arena, reterr);
}

/* The refusals are those of builds that lack the role, so they cannot say this themselves. */
static const char *command_advice(const struct coa_tool *t, const struct mk_fault *refusal)
{
    const enum mk_cause cause = mk_cause_of(MK_EREFUSED, refusal);
    const struct coa_service *s = coa_organism_interface(t->organism);

    if (s != NULL && s->evidenced)
        return NULL;
    if (cause == MK_CAUSE_UNSUPPORTED && mk_fault_is(refusal, "enrol"))
        return "only a role that a revision added takes more, once `coalition status` shows that "
               "revision in force; another [content] would be another deployment, without the data";
    if ((cause == MK_CAUSE_UNSUPPORTED && mk_fault_is(refusal, "role")) ||
        cause == MK_CAUSE_UNKNOWN_COMMAND)
        return "a source that a revision added is observed only once `coalition status` shows that "
               "revision in force";
    return NULL;
}

/* Without its file, only its refusal shows that an observer is late. */
static int command_submit(struct coa_tool *t, struct mk_bond *bond, const struct span_command *c,
                          struct mk_outcome *ret)
{
    const bool late = command_observer_is_late(t);
    struct mk_fault why = {{0}};
    int rv = command_try(t, bond, c, late, ret, &why);

    if (!late && mk_cause_of(rv, &why) == MK_CAUSE_UNKNOWN_COMMAND)
        rv = command_try(t, bond, c, /* late= */ true, ret, &why);
    if (rv == MK_EREFUSED && command_advice(t, &why) != NULL)
        mk_fault_from(&why, rv, &why, "%s; %s", why.text, command_advice(t, &why));
    return coa_tool_fail(t, rv, &why);
}

static int command_send(struct coa_tool *t, struct mk_bond *bond, const struct span_command *c)
{
    struct span_result result;
    struct mk_outcome outcome;
    const int status = command_submit(t, bond, c, &outcome);

    if (status != 0)
        return status;
    if (c->tag == span_command_Enrol)
        result = (struct span_result){command_member_of(&c->u.enrol.record), MK_STR("enrolled")};
    else if (c->tag == span_command_Dismiss)
        result = (struct span_result){c->u.dismiss.member, MK_STR("dismissed")};
    else
        result = (struct span_result){c->tag == span_command_AcceptGaps
                                          ? c->u.accept_gaps.member
                                          : command_member_of(&c->u.accept_deployment.record),
                                      mk_str_of(outcome.answer.n == 1 && outcome.answer.p[0] != 0
                                                    ? "accepted"
                                                    : "waiting for other peers")};
    coa_tool_say(t, &span_result_type, &result);
    return 0;
}

/* All records are read before the first is sent, so a mistyped name changes nothing. */
static int command_run(struct coa_tool *t,
                       int (*read)(struct coa_tool *t, const char *word, struct span_command *ret))
{
    const char *role = coa_tool_word(t, "ROLE", 0);
    struct mk_bond *bond = NULL;
    const unsigned n = coa_tool_count(t, "RECORD");
    struct span_command *v = mk_arena_take(&t->arena, n * sizeof *v);
    int status = 0;

    for (unsigned i = 0; i < n && status == 0; i++)
        status = read(t, coa_tool_word(t, "RECORD", i), &v[i]);
    if (status == 0)
        status = coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), role, &bond);
    if (status == 0 && t->organism != NULL && t->organism->service != NULL &&
        t->organism->service->command != &span_command_type &&
        t->organism->service->commands != span_commands)
        return coa_tool_error(
            t, MK_EINVALID,
            "%s is of type %s, which enrols no members; ROLE names the organism that observes",
            role, t->organism->service->type);
    for (unsigned i = 0; i < n && status == 0; i++) {
        if (v[i].tag == span_command_Enrol)
            status = command_read_role(t, &v[i].u.enrol.role);
        if (status == 0)
            status = command_send(t, bond, &v[i]);
    }
    return status;
}

static int command_enrol(struct coa_tool *t)
{
    return command_run(t, command_read_enrol);
}

static int command_dismiss(struct coa_tool *t)
{
    return command_run(t, command_read_dismiss);
}

static int command_accept(struct coa_tool *t)
{
    return command_run(t, command_read_accept);
}

static int command_accept_deployment(struct coa_tool *t)
{
    return command_run(t, command_read_deployment);
}

static const char *const accept_options[] = {
    "--missing: How many of the member's commits are missing, as `coalition doctor` shows it",
    NULL};

static const char *const enrol_options[] = {
    "--as: The members' role: `voice` (a participant; the default), `judge`, `ranks` or `market`. "
    "For your own organism, a role's name, or its number from 0",
    NULL};

const struct coa_command span_commands[] = {
    {"enrol", "COALITION ROLE RECORD... [--as AS] --key FILE",
     "Add members to an organism that observes others.\n"
     "ROLE names that organism. Each RECORD is a member's Deployment, from `coalition deploy`. "
     "The key is that of the organism's operator, unless its content has enrol = \"open\".",
     "member, state", command_enrol, enrol_options},
    {"dismiss", "COALITION ROLE RECORD... --key FILE",
     "Stop observing members.\n"
     "ROLE names the organism that observes. Each RECORD is a member's Deployment, or its id as "
     "`coalition status` shows it. The key is that of the organism's operator or of the member's.",
     "member, state", command_dismiss},
    {"accept-gaps", "COALITION ROLE RECORD --missing N --key FILE",
     "Confirm that an observer's missing commits have been dealt with.\n"
     "`coalition doctor` fails until then. ROLE names the organism that observes. RECORD is the "
     "member's Deployment or id. The key is that of the organism's operator, or of a peer of its "
     "committee; with trust = \"majority\", half of the peers must each run the command.",
     "member, state", command_accept, accept_options},
    {"accept-deployment", "COALITION ROLE RECORD --key FILE",
     "Make an observer follow a source that has moved to other hosts.\n"
     "An observer follows a source with trust = \"majority\" only to hosts that its committee has "
     "certified. Use this if the source's owners confirm the move, for example after losing all "
     "hosts. ROLE names the organism that observes, and RECORD is the source's new Deployment. The "
     "key is that of the observer's operator; if the observer has majority trust, a quorum of its "
     "hosts must each run the command with their node's key.",
     "member, state", command_accept_deployment},
    {0},
};
