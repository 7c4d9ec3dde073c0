/* errors.c - see errors.h. */
#include "gateway/data/errors.h"

#include <internal/cause.h>

static enum mk_cause errors_cause_of_code(const json_t *error)
{
    if (web_is(error, "code", "argument"))
        return MK_CAUSE_INVALID;
    if (web_is(error, "code", "unknown"))
        return MK_CAUSE_TIMEOUT;
    return mk_cause_named(web_get_str(error, "code")); /* the other codes are names of causes */
}

static void errors_set_effect(json_t *error, enum mk_effect effect)
{
    json_object_set_new(error, "applied", json_string(mk_effect_name(effect)));
}

void door_error_complete(json_t *error)
{
    if (web_has(error, "cause"))
        return;
    door_error_set_cause(error, errors_cause_of_code(error));
    errors_set_effect(error, web_is(error, "code", "unknown") ? MK_EFFECT_UNKNOWN : MK_EFFECT_NONE);
}

/* Releases up to 0.6.0 kept only a committee's text. They also did not keep whether a queued change
 * that was given up had been sent. */
void door_error_complete_stored(json_t *error)
{
    const struct mk_str reason = web_get_str(error, "untrusted");
    struct mk_fault fault;

    if (web_has(error, "cause"))
        return;
    door_error_complete(error);
    if (web_has(error, "change") || web_is(error, "code", "consent"))
        door_error_set_uncertain(error);
    if (reason.n == 0 || !web_is(error, "code", "refused"))
        return;
    mk_fault_from_older(&fault, MK_EREFUSED, MK_OLDER_OUTCOME, reason);
    door_error_set_fault(error, MK_EREFUSED, &fault, /* exact= */ true);
    if (!mk_is_acl_refusal(MK_EREFUSED, &fault))
        json_object_set_new(error, DOOR_QUOTED, json_true());
}

enum mk_cause door_error_cause(const json_t *error)
{
    return web_has(error, "cause") ? mk_cause_named(web_get_str(error, "cause"))
                                   : errors_cause_of_code(error);
}

int door_error_fault(struct mk_fault *ret, int err, const json_t *error, const char *text)
{
    mk_fault_for(ret, err, door_error_cause(error), "%s", web_get_text(error, "words"));
    for (enum mk_effect effect = MK_EFFECT_NONE; effect <= MK_EFFECT_APPLIED; effect++) {
        if (web_is(error, "applied", mk_effect_name(effect)))
            mk_fault_set_effect(ret, effect);
    }
    return mk_fault_from(ret, err, ret, "%s", text);
}

void door_error_set_cause(json_t *error, enum mk_cause cause)
{
    json_object_set_new(error, "cause", json_string(mk_cause_name(cause)));
    json_object_del(error, "words");
}

void door_error_set_fault(json_t *error, int err, const struct mk_fault *fault, bool exact)
{
    const enum mk_cause cause = mk_cause_of(err, fault);
    const struct mk_str words = mk_fault_words(fault);
    json_t *said;

    door_error_set_cause(error, cause);
    if (mk_effect_of(err, fault) == MK_EFFECT_APPLIED)
        errors_set_effect(error, MK_EFFECT_APPLIED);
    if (cause != MK_CAUSE_RULE)
        return;
    said = json_stringn(words.p, words.n);
    json_object_set_new(error, "words",
                        exact ? json_incref(said) : door_shown(said, MK_FAULT_MAX, ""));
    json_decref(said);
}

void door_error_set_harmless(json_t *error)
{
    errors_set_effect(error, MK_EFFECT_NONE);
}

void door_error_set_uncertain(json_t *error)
{
    if (web_is(error, "applied", mk_effect_name(MK_EFFECT_APPLIED)))
        return;
    errors_set_effect(error, MK_EFFECT_UNKNOWN);
    /* Why a repeat has failed says nothing about the first attempt. */
    if (web_has(error, "final"))
        door_error_set_cause(error, MK_CAUSE_OUTCOME_UNKNOWN);
}
