/* vouch.c - see vouch.h. */
#include "reader/vouch.h"

#include <mosaik/machine.h>
#include <mosaik/read_versions.h>
#include <mosaik/vouching.h>

#define VOUCH_DOMAIN "mosaik.answer.v1"

MK_STRUCT_DEFINE(mk_exec_poll, "ExecPoll", MK_EXEC_POLL_TABLE)
MK_STRUCT_DEFINE(mk_exec_await, "ExecAwait", MK_EXEC_AWAIT_TABLE)
MK_STRUCT_DEFINE(mk_exec_steer, "ExecSteer", MK_EXEC_STEER_TABLE)
MK_OPTION_DEFINE(mk_vouch_signature, mk_signature)
MK_STRUCT_DEFINE(mk_vouch, "Vouch", MK_VOUCH_TABLE)
MK_STRUCT_DEFINE(mk_signed_answer, "SignedAnswer", MK_SIGNED_ANSWER_TABLE)
MK_SEQ_DEFINE(mk_signed_answers, mk_signed_answer, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(mk_exec_dissent, "ExecDissent", MK_EXEC_DISSENT_TABLE)
MK_STRUCT_DEFINE(mk_read_version, "ReadVersion", MK_READ_VERSION_TABLE)
MK_SEQ_DEFINE(mk_read_versions, mk_read_version, MK_SURFACES_MAX, 0)

struct mk_head mk_vouch_head(const struct mk_vouch_subject *s, uint64_t epoch, uint64_t entry,
                             uint64_t time_ms)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, VOUCH_DOMAIN);
    mk_hasher_put(&h, s->caller.b, sizeof s->caller.b);
    mk_hasher_put(&h, s->query.b, sizeof s->query.b);
    mk_hasher_put(&h, s->outcome.b, sizeof s->outcome.b);
    return (struct mk_head){.deployment = s->deployment,
                            .epoch = epoch,
                            .surface = mk_hasher_end(&h),
                            .index = entry,
                            .time_ms = time_ms};
}

static const struct {
    const char *name, *reason;
} vouch_texts[] = {
    [MK_VOUCHED_CERTIFIED] = {"certified", ""},
    [MK_VOUCHED_TRUSTED] = {"trusted", "one member has answered, as trust = \"all\" allows"},
    [MK_VOUCHED_ONE_MEMBER] = {"one_member", "only one member was asked"},
    [MK_VOUCHED_NOT_DETERMINISTIC] = {"not_deterministic",
                                      "the members answer it differently from one state, so the "
                                      "query probably reads a clock or a file"},
};

const char *mk_vouched_name(enum mk_vouched v)
{
    return vouch_texts[(size_t)v < MK_COUNT(vouch_texts) ? v : MK_VOUCHED_ONE_MEMBER].name;
}

const char *mk_vouched_reason(enum mk_vouched v)
{
    return vouch_texts[(size_t)v < MK_COUNT(vouch_texts) ? v : MK_VOUCHED_ONE_MEMBER].reason;
}
