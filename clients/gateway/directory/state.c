/* state.c - see the header. */
#include "gateway/directory/state.h"

#include <mosaik/files.h>

const char *door_state_path(struct mk_arena *a, const char *home, const char *folder,
                            const char *worker)
{
    const struct mk_id id = mk_id_of_text(mk_str_of(worker));

    return mk_arena_printf(a, "%s/%s/%.32s.json", home, folder, MK_HEX(&id));
}

json_t *door_state_load(struct mk_env *loop, const char *path)
{
    struct mk_buf text = {0};
    json_t *state = NULL;

    if (mk_files_read(loop, &text, path, 0, COA_FILE_MAX, NULL) == 0)
        state = web_parse(mk_buf_bytes(&text), NULL);
    mk_buf_done(&text);
    if (json_is_object(state))
        return state;
    json_decref(state);
    return json_object();
}

int door_state_save(struct mk_env *loop, const char *path, const json_t *state,
                    struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv;

    web_dump(&text, state, 0);
    rv = mk_files_write(loop, path, 0, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return rv;
}
