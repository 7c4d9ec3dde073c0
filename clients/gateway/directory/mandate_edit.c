/* mandate_edit.c - see mandate_edit.h. */
#include "gateway/directory/mandate_edit.h"

#include "gateway/directory/mandate.h"

#include <coalition/changes.h>
#include <internal/toml.h>
#include <mosaik/text.h>

#include <string.h>

static bool mandate_edit_names(struct mk_bytes text, const char *key)
{
    json_t *tree = coa_toml_to_json("", text, NULL);
    const bool named = web_has(tree, key);

    json_decref(tree);
    return named;
}

/* After an opening paragraph of comments, or else at the top, so no comment loses its key. */
static size_t mandate_edit_place(struct mk_bytes text)
{
    struct mk_str rest = mk_bytes_str(mk_without_bom(text));
    const size_t top = text.n - rest.n;

    while (rest.n > 0) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (line.n == 0 && rest.n > 0)
            return text.n - rest.n;
        if (!mk_str_starts(line, "#"))
            break;
    }
    return top;
}

static void mandate_edit_insert(struct mk_buf *io_text, const char *key, const char *comment)
{
    const size_t at = mandate_edit_place(mk_buf_bytes(io_text));
    const char *text = mk_buf_text(io_text);
    struct mk_buf out = {0};

    mk_buf_put(&out, text, at);
    mk_buf_printf(&out, "%s = true  # %s%s", key, comment,
                  strstr(text, "\r\n") != NULL ? "\r\n" : "\n");
    mk_buf_put(&out, text + at, io_text->n - at);
    mk_buf_done(io_text);
    *io_text = out;
}

static int mandate_edit_set(struct mk_buf *io_text, const char *file, const char *key,
                            const char *comment, bool on, struct mk_fault *reterr)
{
    json_t *mandate = door_mandate_read(file, mk_buf_bytes(io_text), reterr);
    const bool is_on = web_has(mandate, key);

    if (mandate == NULL)
        return MK_EINVALID;
    json_decref(mandate);
    if (is_on == on)
        return 0;
    if (mandate_edit_names(mk_buf_bytes(io_text), key))
        return coa_text_set(io_text, key, on ? "true" : "false", reterr);
    mandate_edit_insert(io_text, key, comment);
    return 0;
}

int door_mandate_set_offline(struct mk_buf *io_text, const char *file, bool on,
                             struct mk_fault *reterr)
{
    return mandate_edit_set(io_text, file, "offline",
                            "read a copy and queue changes while no host answers", on, reterr);
}

int door_mandate_set_keep_tasks(struct mk_buf *io_text, const char *file, bool on,
                                struct mk_fault *reterr)
{
    return mandate_edit_set(io_text, file, "keep_tasks",
                            "a task waits a day for this agent after its claim runs out", on,
                            reterr);
}
