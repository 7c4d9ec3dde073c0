/* reporting.c - the JSON object in the file $MISBEHAVIOUR.json replaces keys in the status of each
 * component. */
#include "lies.h"
#include "node/node.h"

#include <internal/json.h>
#include <mosaik/text.h>
#include <stdlib.h>

/* The node calls this once it has listed its components. */
REPLACE(void, mk_code_put_status, json_t *io, struct mk_node *n)
{
    const json_t *components = json_object_get(io, "components");
    const char *path = getenv("MISBEHAVIOUR");
    struct mk_arena arena = {0};
    json_t *lies =
        path != NULL ? json_load_file(mk_arena_printf(&arena, "%s.json", path), 0, NULL) : NULL;

    __real_mk_code_put_status(io, n);
    for (size_t i = 0; i < json_array_size(components); i++)
        json_object_update(json_array_get(components, i), lies);
    json_decref(lies);
    mk_arena_done(&arena);
}
