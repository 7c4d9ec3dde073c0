/* vectors.c - the sections door, card, mandate and purse of agents.json. */
#include "judge.h"

#include "gateway/protocols/card.h"
#include "gateway/directory/purse.h"
#include "gateway/protocols/rpc.h"

#include <string.h>

static void vectors_release(void *v)
{
    json_decref(v);
}

static json_t *vectors_own(struct judge *j, json_t *v)
{
    judge_defer(j, vectors_release, v);
    return v;
}

static void vectors_texts(struct judge *j, json_t *c)
{
    json_t *schema = vectors_own(j, door_schema_load()), *tools = json_array(), *tool;
    const char *name;

    json_object_foreach(json_object_get(schema, "tools"), name, tool)
    {
        json_array_append(tools, tool);
    }
    judge_same_json(j, c, "tools", tools);
    judge_same_json(j, c, "errors", json_incref(json_object_get(schema, "errors")));
    judge_same_text(j, c, "instructions", mk_str_of(web_get_text(schema, "instructions")));
}

static void vectors_ref(struct judge *j, json_t *c)
{
    const char *name = door_surface_name(judge_text(j, c, "component"), judge_text(j, c, "surface"),
                                         judge_arena(j));

    judge_same_json(
        j, c, "ref",
        door_ref(name, judge_unsigned(j, c, "index", UINT64_MAX), judge_id(j, c, "commit")));
}

static void vectors_shown(struct judge *j, json_t *c)
{
    judge_same_json(j, c, "shown", door_shown(judge_at(j, c, "text"), SIZE_MAX, ""));
}

/* Some cases describe their items in prose, and cannot be run. */
static void vectors_page(struct judge *j, json_t *c)
{
    struct mk_buf *text = judge_buf(j);
    json_t *page, *items, *refs;

    if (!json_is_array(judge_at(j, c, "items")))
        return;
    page =
        vectors_own(j, door_page(judge_at(j, c, "items"), judge_unsigned(j, c, "limit", SIZE_MAX)));
    items = json_object_get(page, "items");
    refs = json_array();
    for (size_t i = 0; i < json_array_size(items); i++)
        json_array_append(refs, json_object_get(json_array_get(items, i), "ref"));
    judge_same_json(j, c, "refs", refs);
    judge_same_json(j, c, "next", json_incref(json_object_get(page, "next")));
    judge_same_json(j, c, "more", json_object_get(page, "more"));
    door_canonical(text, page);
    judge_same_integer(j, c, "bytes", text->n);
    judge_same_id(j, c, "digest", mk_hash(mk_buf_bytes(text)));
}

static void vectors_each(struct judge *j, json_t *c, const char *key,
                         void (*run)(struct judge *j, json_t *c))
{
    for (size_t i = 0; i < json_array_size(judge_optional(j, c, key)); i++)
        run(j, judge_item(j, c, key, i));
}

static void vectors_door(struct judge *j, json_t *c)
{
    json_t *consent = judge_object(j, c, "consent");

    vectors_texts(j, c);
    vectors_each(j, c, "refs", vectors_ref);
    vectors_each(j, c, "shown", vectors_shown);
    vectors_each(j, c, "pages", vectors_page);
    judge_same_json(j, consent, "requestState",
                    door_consent_state(judge_id(j, consent, "key"),
                                       judge_text(j, consent, "caller").p,
                                       judge_at(j, consent, "params"),
                                       judge_unsigned(j, consent, "expires_ms", UINT64_MAX)));
}
JUDGE_SECTION("door", NULL, vectors_door)

static void vectors_card(struct judge *j, json_t *c)
{
    json_t *given = judge_object(j, c, "card"), *fresh = judge_object(j, c, "fresh"), *card;
    json_t *subject = judge_object(
        j, judge_item(j, judge_object(j, given, "capabilities"), "extensions", 0), "params");
    struct door_card_facts facts = {judge_text(j, given, "name"),
                                    judge_text(j, given, "description"),
                                    judge_unsigned(j, given, "version", UINT64_MAX),
                                    *judge_id(j, subject, "coalition"),
                                    *judge_id(j, subject, "stable_id"),
                                    true};
    const char *url = judge_text(j, c, "url").p;
    struct mk_buf *payload = judge_buf(j);
    struct mk_key key;

    mk_key_from_seed(&key, judge_id(j, c, "seed")->b);
    card = vectors_own(j, door_card_new(&facts, url, &key));
    judge_same_json(j, c, "card", json_incref(card));
    judge_same_json(j, c, "jwks", door_card_jwks(&key.peer));
    door_card_sign(card, url, &key, judge_text(j, fresh, "nonce").p,
                   1000 * judge_unsigned(j, fresh, "iat", UINT32_MAX));
    judge_same_json(j, fresh, "signature",
                    json_incref(json_array_get(json_object_get(card, "signatures"), 1)));
    json_object_del(card, "signatures");
    door_canonical(payload, card);
    judge_same_text(j, c, "payload", (struct mk_str){(const char *)payload->p, payload->n});
}
JUDGE_SECTION("card", "jwks", vectors_card)

static struct door_deed vectors_deed(struct judge *j, json_t *v)
{
    return (struct door_deed){judge_text(j, v, "kind").p, judge_unsigned(j, v, "at", UINT64_MAX),
                              judge_unsigned(j, v, "amount", UINT64_MAX)};
}

static void vectors_mandate(struct judge *j, json_t *section)
{
    for (size_t k = 0; k < json_array_size(judge_list(j, section, "cases")); k++) {
        json_t *c = judge_item(j, section, "cases", k);
        struct door_deeds past = {0};
        struct door_deed deed = vectors_deed(j, judge_object(j, c, "act"));
        struct door_verdict verdict;

        for (size_t i = 0; i < json_array_size(judge_list(j, c, "past")); i++) {
            const struct door_deed earlier = vectors_deed(j, judge_item(j, c, "past", i));

            door_deeds_add(&past, &earlier);
        }
        verdict = door_mandate_judge(judge_at(j, section, "mandate"), &past, &deed);
        door_deeds_done(&past);
        if (verdict.refused != NULL)
            judge_same_text(j, c, "refused", mk_str_of(verdict.refused));
        else
            judge_same_json(j, c, "confirm", json_boolean(verdict.confirm));
        if (verdict.retry_ms != 0 || judge_optional(j, c, "retry_ms") != NULL)
            judge_same_integer(j, c, "retry_ms", verdict.retry_ms);
    }
}
JUDGE_SECTION("mandate", NULL, vectors_mandate)

static void vectors_purse(struct judge *j, json_t *section)
{
    json_t *purse = vectors_own(j, door_purse_new()), *parts = json_object_get(purse, "free");

    for (size_t i = 0; i < json_array_size(judge_list(j, section, "steps")); i++) {
        json_t *c = judge_item(j, section, "steps", i);
        json_t *step = json_pack("{s:O,s:O,s:O,s:O*,s:O}", "do", judge_at(j, c, "do"), "id",
                                 judge_at(j, c, "id"), "amount", judge_at(j, c, "amount"), "part",
                                 judge_optional(j, c, "part"), "share_bps",
                                 judge_at(j, section, "experiment_share"));
        struct mk_fault says = {"ok"};

        if (door_purse_check(purse, vectors_own(j, step), &says) == 0)
            door_purse_apply(purse, step);
        judge_same_text(j, c, "says", mk_str_of(says.text));
        judge_same_integer(j, c, "operating", web_get_number(parts, "operating"));
        judge_same_integer(j, c, "experiment", web_get_number(parts, "experiment"));
    }
}
JUDGE_SECTION("purse", NULL, vectors_purse)
