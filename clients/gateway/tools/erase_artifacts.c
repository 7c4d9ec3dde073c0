/* erase_artifacts.c - lists and reads attachments for a search (artifact.h).
 *
 * Nothing is written to the agent directory, since a search must not make new copies of a secret.
 */
#include "gateway/calls/names.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/private.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/table.h"
#include "gateway/tools/transfer.h"

#include <mosaik/base64.h>

#define SEARCHED_ROWS_MAX 2048u
#define SEARCHED_PAGE_BYTES (4u << 20)

static bool searched_is_offered(struct door_call *c)
{
    return (c->raw && door_workspace(c->door, WORKSPACE_ARTIFACTS) != NULL) ||
           door_fail(c, "not_found", "the coalition has no attachments");
}

/* --- the list --------------------------------------------------------------------------------- */

static json_t *searched_row(struct door *d, const struct workspace_copy *copy,
                            const struct workspace_artifact *x)
{
    return json_pack("{s:s+,s:s,s:o,s:s%,s:I,s:b}", "artifact", DOOR_ARTIFACT_PREFIX,
                     MK_HEX(&copy->artifact), "owner", MK_HEX(&copy->owner), "by",
                     door_name_of(d, &copy->owner), "name", x->name.n > 0 ? x->name.p : "",
                     x->name.n, "bytes", (json_int_t)x->bytes, "whole", x->whole);
}

static void searched_list(struct door_call *c)
{
    struct door_surface *map = door_workspace(c->door, WORKSPACE_ARTIFACTS);
    const json_t *named = json_object_get(c->arguments, "artifact");
    struct mk_id cursor = web_get_id(c->arguments, "after"), wanted = {0};
    struct workspace_artifact artifact;
    struct workspace_copy copy;
    struct mk_bytes key, value;
    struct mk_ids forms = {0};
    json_t *rows;

    if (!searched_is_offered(c) ||
        (named != NULL && !door_artifact_parse(c, &wanted, "--attachment", named)) ||
        !door_need_current(c, map) || !door_need_names(c))
        return;
    rows = json_array();
    if (named != NULL)
        forms = door_staged_encrypted(c, &wanted);
    if (named != NULL && !web_has(c->arguments, "after") && door_is_staged(c, &wanted)) {
        copy = (struct workspace_copy){wanted, c->door->key.peer};
        artifact =
            (struct workspace_artifact){.bytes = door_staged_bytes(c, &wanted), .name = MK_STR("")};
        json_array_append_new(rows, searched_row(c->door, &copy, &artifact));
    }
    while (json_array_size(rows) < SEARCHED_ROWS_MAX &&
           mk_archive_each(door_present(map), &cursor, &key, &value)) {
        if (mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) != 0)
            continue;
        if (mk_id_among(&copy.artifact, forms.v, forms.n))
            copy.artifact = wanted;
        if ((named == NULL || mk_id_eq(&copy.artifact, &wanted)) &&
            mk_decode(&artifact, &workspace_artifact_type, value, NULL, NULL) == 0)
            json_array_append_new(rows, searched_row(c->door, &copy, &artifact));
    }
    c->result = json_pack("{s:o,s:s*}", "copies", rows, "next",
                          json_array_size(rows) == SEARCHED_ROWS_MAX ? MK_HEX(&cursor) : NULL);
}

const struct door_tool door_artifact_copies = {"artifact_copies", searched_list};

/* --- the contents ----------------------------------------------------------------------------- */

struct searched_state {
    struct door_transfer *transfer; /* NULL until it begins */
    bool has_arrived;
};

static void searched_state_done(void *arg)
{
    door_transfer_free(((struct searched_state *)arg)->transfer);
}

DOOR_CALL_STATE(searched_state, searched_state_done)

static bool searched_download(struct door_call *c, const struct mk_id *id)
{
    struct searched_state *s = searched_state(c);
    struct door_artifact found = {{*id}};
    struct mk_id hash;

    if (s->transfer == NULL) {
        const int rv = door_artifact_find(c, &found);

        if (rv != 0)
            return rv == MK_ENOTFOUND &&
                   door_fail(c, "not_found", "it has just been removed, or is not complete");
        s->transfer = door_transfer_new(c, door_workspace(c->door, WORKSPACE_ARTIFACTS)->component);
        s->transfer->copy = found.copy;
        s->transfer->bytes = (uint32_t)mk_min(found.bytes, WORKSPACE_ARTIFACT_MAX);
        s->transfer->as_file = found.is_file;
    }
    if (s->has_arrived || !door_transfer_step(s->transfer))
        return s->has_arrived;
    hash = mk_hash(mk_buf_bytes(&s->transfer->data));
    s->has_arrived = mk_id_eq(&hash, id);
    return s->has_arrived || door_fail(c, "stale", "a host sent bytes with another hash");
}

/* Makes it the gateway's `searched`. *ret_name stays empty unless it is a private file. */
static bool searched_load(struct door_call *c, struct mk_str *ret_name, const struct mk_id *id)
{
    struct door_searched *kept = &c->door->searched;
    struct mk_buf *data;
    int rv = 0;

    if (!searched_download(c, id))
        return false;
    data = &searched_state(c)->transfer->data;
    if (door_file_is_private(mk_buf_bytes(data)))
        rv = door_private_try_file(c, data, ret_name, id);
    if (rv != 0 && rv != MK_ESTALE)
        c->result = json_pack("{s:b}", "private", true);
    if (rv != 0)
        return false;
    mk_buf_done(&kept->bytes);
    *kept = (struct door_searched){*id, *data};
    *data = (struct mk_buf){0};
    return true;
}

static void searched_read(struct door_call *c)
{
    struct door_searched *kept = &c->door->searched;
    size_t offset = web_get_number(c->arguments, "offset"), end;
    struct mk_str name = {0};
    struct mk_id id;

    if (!searched_is_offered(c) ||
        !door_artifact_parse(c, &id, "artifact", json_object_get(c->arguments, "artifact")) ||
        ((offset == 0 || !mk_id_eq(&kept->artifact, &id)) && !searched_load(c, &name, &id)))
        return;
    offset = mk_min(offset, kept->bytes.n);
    end = mk_min(offset + SEARCHED_PAGE_BYTES, kept->bytes.n);
    c->result = json_pack("{s:o,s:o*}", "bytes",
                          door_base64(end > offset ? MK_BYTES(kept->bytes.p + offset, end - offset)
                                                   : MK_BYTES("", 0)),
                          "name", name.n > 0 ? json_stringn(name.p, name.n) : NULL);
    if (end < kept->bytes.n) {
        web_set_number(c->result, "next", end);
    } else {
        mk_buf_done(&kept->bytes);
        *kept = (struct door_searched){0};
    }
}

const struct door_tool door_artifact_bytes = {"artifact_bytes", searched_read};
