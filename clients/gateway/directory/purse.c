/* purse.c - see purse.h. */
#include "gateway/directory/purse.h"

#include <mosaik/crypto.h>

#include <inttypes.h>

#define BPS 10000u
#define HASH_BYTES 16u
#define EARNED_MAX (UINT64_MAX / BPS) /* in all, so that no sum or share overflows */

json_t *door_purse_new(void)
{
    return json_pack("{s:{s:i,s:i},s:{},s:{},s:{},s:{}}", "free", "operating", 0, "experiment", 0,
                     "hold", "first", "earn", "pay");
}

static json_t *purse_hold(const json_t *purse, const json_t *step)
{
    return json_object_get(json_object_get(purse, "hold"), web_get_text(step, "id"));
}

static const char *purse_hash(char out[MK_ID_HEX], const json_t *step)
{
    const struct mk_id hash = mk_hash(mk_str_bytes(web_get_str(step, "id")));

    return mk_hex(out, hash.b, HASH_BYTES);
}

static bool purse_remembers(const json_t *purse, const char *set, const json_t *step)
{
    char hash[MK_ID_HEX];

    return web_has(json_object_get(purse, set), purse_hash(hash, step));
}

static void purse_remember(json_t *purse, const char *set, const json_t *step)
{
    json_t *ids = json_object_get(purse, set);
    char hash[MK_ID_HEX];

    json_object_set_new(ids, purse_hash(hash, step), json_true());
    if (json_object_size(ids) > DOOR_PURSE_RECENT)
        json_object_del(ids, json_object_iter_key(json_object_iter(ids)));
}

static bool purse_is_repeat(const json_t *purse, const json_t *step)
{
    if (web_is(step, "do", "earn"))
        return purse_remembers(purse, "first", step) || purse_remembers(purse, "earn", step);
    if (web_is(step, "do", "hold"))
        return purse_hold(purse, step) != NULL || purse_remembers(purse, "pay", step);
    return web_is(step, "do", "pay") && purse_remembers(purse, "pay", step);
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

    if (purse_is_repeat(purse, step))
        return MK_EEXISTS;
    if (web_is(step, "do", "hold"))
        return purse_check_hold(purse, step, reterr);
    if (web_is(step, "do", "pay"))
        return purse_check_pay(purse_hold(purse, step), amount, reterr);
    if (!web_is(step, "do", "earn"))
        return mk_fault(reterr, MK_EINVALID, "do: earn, hold or pay");
    if (amount > EARNED_MAX - web_get_number(purse, "earned"))
        return mk_fault(reterr, MK_EINVALID, "amount: negative, or more than a budget can hold");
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
    json_t *parts = json_object_get(purse, "free"), *hold = purse_hold(purse, step);
    json_t *holds = json_object_get(purse, "hold");
    uint64_t amount = web_get_number(step, "amount");
    uint64_t share = amount * web_get_number(step, "share_bps") / BPS;

    if (web_is(step, "do", "earn")) {
        purse_add(purse, "earned", amount);
        purse_add(parts, "operating", amount - share);
        purse_add(parts, "experiment", share);
        purse_remember(
            purse,
            json_object_size(json_object_get(purse, "first")) < DOOR_PURSE_FIRST ? "first" : "earn",
            step);
    } else if (web_is(step, "do", "hold")) {
        purse_add(parts, web_get_text(step, "part"), -amount);
        json_object_set(holds, web_get_text(step, "id"), step);
    } else {
        purse_add(parts, web_get_text(hold, "part"), web_get_number(hold, "amount") - amount);
        json_object_del(holds, web_get_text(step, "id"));
        purse_remember(purse, "pay", step);
    }
}
