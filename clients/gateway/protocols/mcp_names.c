/* mcp_names.c - marks the names that other owners choose, in an answer for a model (rpc.h).
 *
 * A member's name or a worker's label has room for a short instruction, and a label can differ in
 * every note. */
#include "gateway/protocols/rpc.h"

#include <string.h>

static bool mcp_names_is_among(const char *key, const char *const *keys)
{
    while (*keys != NULL && strcmp(*keys, key) != 0)
        keys++;
    return *keys != NULL;
}

/* Elsewhere `name` is that of the agent itself, of its files or of a call. */
static bool mcp_names_has_name(const json_t *object, const char *key, const char *list)
{
    static const char *const fields[] = {
        "by",        "from",         "worker",        "assignee",       "reviewer", "author",
        "held_by",   "changed_by",   "erased_by",     "stated_by",      "sponsor",  "reply_to",
        "to_worker", "worker_label", "worker_labels", "assignee_label", NULL};
    static const char *const lists[] = {"members", "key_changes", NULL};
    const char *suffix = strrchr(key, '_');

    if (strcmp(key, "name") == 0)
        return mcp_names_is_among(list, lists) || web_is(object, "news", "key_changed");
    return mcp_names_is_among(key, fields) || (suffix != NULL && strcmp(suffix, "_sponsor") == 0);
}

static void mcp_names_mark(json_t *io, const char *list)
{
    const char *key;
    json_t *value;

    for (size_t i = 0; i < json_array_size(io); i++)
        mcp_names_mark(json_array_get(io, i), list);
    json_object_foreach(io, key, value)
    {
        if (strcmp(key, "untrusted") == 0)
            continue;
        if ((json_is_string(value) || json_is_object(value)) && mcp_names_has_name(io, key, list))
            json_object_set_new(io, key, json_pack("{s:O}", "untrusted", value));
        else
            mcp_names_mark(value, key);
    }
}

json_t *door_mcp_mark_names(json_t *answer)
{
    json_t *copy = json_deep_copy(answer); /* the journal may share parts of it */

    mcp_names_mark(copy, "");
    json_decref(answer);
    return copy;
}
