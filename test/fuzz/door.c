/* door.c - what models, other agents and operators hand to the door: arguments, refs, cards,
 * consents and mandates. An input is accepted if it holds the arguments of a read. */
#include "targets.h"

#include "door/card.h"
#include "door/rpc.h"

#include <string.h>

bool fuzz_door(const uint8_t *p, size_t n)
{
    json_t *input = door_parse(MK_BYTES(p, n)), *schema = door_schema_load();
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
    json_decref(door_mandate_read("mandate", MK_BYTES(p, n), NULL));
    json_object_foreach(json_object_get(schema, "tools"), name, tool)
    {
        json_t *checked = door_schema_check(tool, input, false, NULL);

        FUZZ_CHECK(web_get_number(checked, "limit") <= 50);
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
