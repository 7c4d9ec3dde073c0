/* commands.c - `enrol`, `dismiss` and `accept-gaps`, for every organism on the frame. */
#include "span/span.h"

#include <mosaik/deployment.h>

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
    int status = coa_tool_value(t, "--as", 0, &span_role_type, &ret->u.enrol.role);

    ret->tag = span_command_Enrol;
    return status != 0 ? status : command_read_record(t, word, &ret->u.enrol.record);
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

static int command_execute(struct coa_tool *t, struct mk_bond *bond, const struct span_command *c,
                           struct mk_outcome *ret)
{
    const struct mk_evidenced wrapped = {mk_encode_in(&t->arena, &span_command_type, c)};

    return coa_tool_execute(t, bond, &mk_evidenced_type, &wrapped, ret);
}

int span_tool_execute(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                      const void *command, struct mk_outcome *ret)
{
    const struct span_own own = {mk_encode_in(&t->arena, type, command)};

    return command_execute(t, bond, &(struct span_command){span_command_Own, .u.own = own}, ret);
}

static int command_send(struct coa_tool *t, struct mk_bond *bond, const struct span_command *c)
{
    struct span_result result;
    struct mk_outcome outcome;
    const int status = command_execute(t, bond, c, &outcome);

    if (status != 0)
        return status;
    if (c->tag == span_command_Enrol)
        result = (struct span_result){command_member_of(&c->u.enrol.record), MK_STR("enrolled")};
    else if (c->tag == span_command_Dismiss)
        result = (struct span_result){c->u.dismiss.member, MK_STR("dismissed")};
    else if (outcome.answer.n == 1 && outcome.answer.p[0] != 0)
        result = (struct span_result){c->u.accept_gaps.member, MK_STR("accepted")};
    else
        result = (struct span_result){c->u.accept_gaps.member, MK_STR("waiting for other peers")};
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
    for (unsigned i = 0; i < n && status == 0; i++)
        status = command_send(t, bond, &v[i]);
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

static const char *const accept_options[] = {
    "--missing: How many of the member's commits are missing, as `coalition doctor` shows it",
    NULL};

static const char *const enrol_options[] = {
    "--as: The members' role: `voice` (a participant; the default), `judge`, `ranks` or `market`",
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
    {0},
};
