/* options.c - plans brief answers, and the change of `offline` that a flag asks for. */
#include "setup/plan.h"

#include "gateway/directory/mandate_edit.h"

#include <mosaik/files.h>

#define OPTIONS_BRIEF "--brief"

static void options_plan_offline(struct setup_plan *p)
{
    const char *path = mk_files_join(&p->tool->arena, p->agent, MK_STR("mandate.toml"));
    const bool on = !coa_tool_has(p->tool, "--no-offline");
    struct setup_file *f;
    struct mk_fault fault;

    if (on && !coa_tool_has(p->tool, "--offline"))
        return;
    f = setup_open(p, path, NULL);
    if (door_mandate_set_offline(&f->after, path, on, &fault) != 0)
        setup_fail(p, MK_EINVALID, "%s; nothing was changed", fault.text);
    if (mk_bytes_eq(mk_buf_bytes(&f->before), mk_buf_bytes(&f->after)))
        return;
    mk_buf_printf(&f->summary, "  + offline = %s\n", on ? "true" : "false");
    if (on)
        mk_buf_put_str(&p->notes, DOOR_OFFLINE_NOTE);
}

static size_t options_find(const json_t *words, const char *word)
{
    size_t i = 0;

    while (i < json_array_size(words) && !mk_str_is(web_str(json_array_get(words, i)), word))
        i++;
    return i;
}

/* An entry that exists stays as its owner has chosen it. */
static void options_plan_brief(struct setup_plan *p, const struct setup_entry *e)
{
    const json_t *entry = setup_lookup(e->file->settings, SETUP_PATH(e->section, e->name));
    const char *key = web_has(entry, "args") ? "args" : "command";
    const json_t *words = json_object_get(entry, key);
    const size_t at = options_find(words, OPTIONS_BRIEF);
    const char *index = mk_arena_printf(&p->tool->arena, "%zu", at);

    if (coa_tool_has(p->tool, "--no-brief")) {
        setup_set(p, e->file, SETUP_PATH(e->section, e->name, key, index), NULL);
    } else if (at == json_array_size(words) &&
               (coa_tool_has(p->tool, OPTIONS_BRIEF) || e->is_new)) {
        setup_set(p, e->file, SETUP_PATH(e->section, e->name, key, index),
                  json_string(OPTIONS_BRIEF));
        mk_buf_put_str(&p->notes, "Brief: this client gets shorter answers, which cost fewer "
                                  "tokens. To do without, use --no-brief.\n");
    }
}

void setup_plan_options(struct setup_plan *p, const struct setup_entry *e)
{
    if (p->undo || p->status != 0)
        return;
    if (e != NULL)
        options_plan_brief(p, e);
    options_plan_offline(p);
}
