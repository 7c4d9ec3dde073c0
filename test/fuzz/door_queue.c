/* door_queue.c - a file of an agent's queue, as the gateway, `agent queue` and `restore` read it.
 * An input is accepted unless it counts as damaged. */
#include "targets.h"

#include "gateway/directory/queue_files.h"
#include "gateway/tools/queue/queue.h"

#include <mosaik/text.h>

#define QUEUED_NAME "000000000001-0123abcd.json"

static const struct mk_key queued_key = {.secret = {1}};

static void queued_check(json_t *entry, bool has_key)
{
    json_t *entries = json_pack("[O]", entry), *row = door_queue_row(entry, 80);
    const struct door_queue_counts counts = door_queue_count(entries);

    FUZZ_CHECK(web_is(entry, "file", QUEUED_NAME) && web_is(row, "change", "q-0123abcd"));
    FUZZ_CHECK(counts.open + counts.undelivered + web_is(entry, "state", "noted") == 1);
    if (counts.open > 0 && has_key)
        FUZZ_CHECK(json_is_object(json_object_get(entry, "arguments")));
    if (door_queue_is_about(entry, web_get_str(entry, "id")))
        door_queue_rename(entry, entry, json_object_get(row, "change"));
    json_decref(row);
    json_decref(entries);
}

/* No message is sent from a backup, and none loses its text. */
static void queued_check_restored(struct mk_bytes text, const json_t *before)
{
    struct mk_buf copy = {0};
    json_t *after;
    bool held;

    mk_buf_put(&copy, text.p, text.n);
    held = door_queue_hold_restored(&copy, "files/" DOOR_QUEUE_FOLDER "/" QUEUED_NAME);
    after = door_queue_parse(QUEUED_NAME, mk_buf_bytes(&copy), &queued_key);
    FUZZ_CHECK(held || mk_bytes_eq(mk_buf_bytes(&copy), text));
    FUZZ_CHECK(!door_queue_is_open(after) || !web_is(after, "tool", "say"));
    if (web_has(before, "arguments"))
        FUZZ_CHECK(
            json_equal(json_object_get(before, "arguments"), json_object_get(after, "arguments")));
    json_decref(after);
    mk_buf_done(&copy);
}

bool fuzz_door_queue(const uint8_t *p, size_t n)
{
    json_t *entry = door_queue_parse(QUEUED_NAME, MK_BYTES(p, n), &queued_key);
    json_t *keyless = door_queue_parse(QUEUED_NAME, MK_BYTES(p, n), NULL);
    const bool accepted = !web_has(entry, "damaged");

    queued_check_restored(MK_BYTES(p, n), entry);
    queued_check(entry, /* has_key= */ true);
    queued_check(keyless, /* has_key= */ false);
    json_decref(keyless);
    json_decref(entry);
    return accepted;
}

void fuzz_make_door_queue(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const kinds[] = {
        "'state':'waiting','tool':'say','arguments':{'text':'Hello','to':'ann','once':$8}",
        "'state':'noting','tool':'update_task','id':$32,'arguments':{'task':'t-1a2b','after':[$32]"
        "}",
        "'state':'undelivered','tool':'say','salt':$32,'encrypted':$60,'may_have_arrived':true",
        "'state':'noted','task':'t-1a2b','error':{'what':'stale','untrusted':'\\u202e'},'told':"
        "true"};

    fuzz_put_json(r, out, "{'act':{'at':#},'queued_ms':#,'worker':'w','nonce':'7',");
    fuzz_put_json(r, out, kinds[fuzz_below(r, MK_COUNT(kinds))]);
    mk_buf_put_str(out, "}");
}
