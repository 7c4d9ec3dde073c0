/* door.c - what models, other agents and operators hand to the door: arguments, refs, cards,
 * consents and mandates. An input is accepted if it holds the arguments of a read. */
#include "targets.h"

#include "gateway/directory/mandate_edit.h"
#include "gateway/protocols/card.h"
#include "gateway/protocols/rpc.h"

#include <string.h>

bool fuzz_door(const uint8_t *p, size_t n)
{
    json_t *input = door_parse(MK_BYTES(p, n)), *schema = door_schema_open();
    json_t *items = json_pack("[{s:s,s:O?}]", "ref", "r", "untrusted", input);
    json_t *page = door_page(items, 1), *text = door_mcp_text(page), *tool;
    json_t *whole = door_page_in(items, 1, &(struct door_layout){true, n / 2});
    struct door_card_subject subject;
    struct door_ref ref;
    bool accepted = false;
    const char *name;

    FUZZ_CHECK(door_size(json_array_get(json_object_get(whole, "items"), 0)) <= DOOR_PAGE_BYTES);
    FUZZ_CHECK(strstr(json_string_value(text), "\u202e") == NULL);
    FUZZ_CHECK(door_card_check(&subject, input, "http://a", "00", NULL) != 0);
    FUZZ_CHECK(!door_consent_holds(&MK_ZERO_ID, "a", input, 0));
    json_object_foreach(json_object_get(schema, "tools"), name, tool)
    {
        json_t *checked = door_schema_check(tool, input, false, NULL);
        json_t *again = checked != NULL ? door_schema_check(tool, checked, true, NULL) : NULL;

        /* What a step is given needs no guessing any more. */
        FUZZ_CHECK(checked == NULL || json_equal(checked, again));
        FUZZ_CHECK(strcmp(name, "read") != 0 || web_get_number(checked, "limit") <= 50);
        json_decref(again);
        accepted |= door_ref_parse(&ref, web_get_str(checked, "after"));
        json_decref(checked);
    }
    json_decref(text);
    json_decref(whole);
    json_decref(page);
    json_decref(items);
    json_decref(schema);
    json_decref(input);
    return accepted;
}

void fuzz_make_door(struct fuzz_random *r, struct mk_buf *out)
{
    unsigned index = (unsigned)fuzz_odd_number(r), limit = 1 + (unsigned)fuzz_below(r, 50);

    mk_buf_printf(out, "{\"surface\":\"a:\\u202e\",\"after\":\"a:b#%u~%08x\",\"limit\":%u}", index,
                  index, limit);
}

/* Turning offline work on or off changes nothing else. */
static void door_check_offline_edit(struct mk_bytes original, const json_t *mandate, bool on)
{
    json_t *expected = json_deep_copy(mandate), *edited;
    struct mk_buf text = {0};

    mk_buf_put(&text, original.p, original.n);
    FUZZ_CHECK(door_mandate_set_offline(&text, "m", on, NULL) == 0);
    edited = door_mandate_read("m", mk_buf_bytes(&text), NULL);
    json_object_del(expected, "offline");
    if (on)
        json_object_set_new(expected, "offline", json_true());
    FUZZ_CHECK(json_equal(edited, expected));
    json_decref(edited);
    json_decref(expected);
    mk_buf_done(&text);
}

/* An act that a mandate allows is one that it offers, and within its limits. */
bool fuzz_mandate(const uint8_t *p, size_t n)
{
    static const char *const tools[] = {"say", "bid", "hold", "attach"};
    struct mk_fault fault = {{0}};
    json_t *mandate = door_mandate_read("m", MK_BYTES(p, n), &fault);
    struct door_deeds past = {0};

    if (mandate == NULL) {
        FUZZ_CHECK(strncmp(fault.text, "m:", 2) == 0);
        return false;
    }
    for (size_t i = 0; i < MK_COUNT(tools); i++) {
        const struct door_deed deed = {tools[i], 1, i};

        if (door_mandate_judge(mandate, &past, &deed).refused == NULL)
            FUZZ_CHECK(door_mandate_offers(mandate, tools[i]) &&
                       i <= door_mandate_left(mandate, &past, deed.at_ms));
    }
    door_check_offline_edit(MK_BYTES(p, n), mandate, true);
    door_check_offline_edit(MK_BYTES(p, n), mandate, false);
    json_decref(mandate);
    door_deeds_done(&past);
    return true;
}

void fuzz_make_mandate(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const lines[] = {
        "# A comment.\n",
        "\r\n",
        "'offline' = true # why\n",
        "until = 2027-01-31T02:00:00+02:00\n",
        "folders = [\"outbox\", \"/srv\"]\n",
        "spend = { per_act = \"0.05\", per_day = 900000, confirm_over = 0 }\n",
        "may.say = \"120/h\"\n",
        "may.bid = \"confirm 5/d\"\n",
        "may.hold = \"0/m\"\n",
        "may.write = { \"memory:notes\" = \"1/m\" }\n",
    };

    for (size_t i = 0; i < MK_COUNT(lines); i++)
        mk_buf_put_str(out, fuzz_below(r, 3) > 0 ? lines[i] : "");
}
