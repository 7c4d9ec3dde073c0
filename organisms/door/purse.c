/* purse.c - see purse.h. */
#include "door/purse.h"

#include <inttypes.h>

#define BPS 10000u
#define EARNED_MAX (UINT64_MAX / BPS) /* in all, so that no sum or share overflows */

json_t *door_purse_new(void)
{
    return json_pack("{s:{s:i,s:i},s:{},s:{},s:{}}", "free", "operating", 0, "experiment", 0,
                     "earn", "hold", "pay");
}

static json_t *purse_earlier(const json_t *purse, const char *verb, const json_t *step)
{
    return json_object_get(json_object_get(purse, verb), web_get_text(step, "id"));
}

static int purse_check_hold(const json_t *purse, const json_t *step, struct mk_fault *reterr)
{
    json_t *part = json_object_get(json_object_get(purse, "free"), web_get_text(step, "part"));
    uint64_t amount = web_get_number(step, "amount"),
             available = (uint64_t)json_integer_value(part);

    if (part == NULL)
        return mk_fault(reterr, MK_EINVALID, "part: operating or experiment");
    if (amount > available)
        return mk_fault(reterr, MK_EREFUSED, "purse: %" PRIu64 " of %" PRIu64, amount, available);
    return 0;
}

static int purse_check_pay(const json_t *hold, uint64_t amount, struct mk_fault *reterr)
{
    if (hold == NULL)
        return mk_fault(reterr, MK_EREFUSED, "hold: none");
    if (amount > web_get_number(hold, "amount"))
        return mk_fault(reterr, MK_EREFUSED, "pay: %" PRIu64 " of %" PRIu64 " held", amount,
                        web_get_number(hold, "amount"));
    return 0;
}

int door_purse_check(const json_t *purse, const json_t *step, struct mk_fault *reterr)
{
    uint64_t amount = web_get_number(step, "amount");

    if (purse_earlier(purse, web_get_text(step, "do"), step) != NULL)
        return MK_EEXISTS;
    if (web_is(step, "do", "hold"))
        return purse_check_hold(purse, step, reterr);
    if (web_is(step, "do", "pay"))
        return purse_check_pay(purse_earlier(purse, "hold", step), amount, reterr);
    if (!web_is(step, "do", "earn"))
        return mk_fault(reterr, MK_EINVALID, "do: earn, hold or pay");
    if (amount > EARNED_MAX - web_get_number(purse, "earned"))
        return mk_fault(reterr, MK_EINVALID, "amount: negative, or more than a purse counts");
    if (web_get_number(step, "share_bps") > BPS)
        return mk_fault(reterr, MK_EINVALID, "share: 0 to 1");
    return 0;
}

static void purse_add(json_t *object, const char *key, uint64_t amount)
{
    web_set_number(object, key, web_get_number(object, key) + amount);
}

void door_purse_apply(json_t *purse, json_t *step)
{
    json_t *parts = json_object_get(purse, "free"), *hold = purse_earlier(purse, "hold", step);
    uint64_t amount = web_get_number(step, "amount");
    uint64_t share = amount * web_get_number(step, "share_bps") / BPS;

    if (web_is(step, "do", "earn")) {
        purse_add(purse, "earned", amount);
        purse_add(parts, "operating", amount - share);
        purse_add(parts, "experiment", share);
    } else if (web_is(step, "do", "hold")) {
        purse_add(parts, web_get_text(step, "part"), -amount);
    } else {
        purse_add(parts, web_get_text(hold, "part"), web_get_number(hold, "amount") - amount);
    }
    json_object_set(json_object_get(purse, web_get_text(step, "do")), web_get_text(step, "id"),
                    step);
}
