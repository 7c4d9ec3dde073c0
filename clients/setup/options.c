/* options.c - plans offline work and brief answers, which programs of earlier releases do not
 * expect.
 *
 * A flag turns each on or off. Without one, they are proposed only to a person who is about to be
 * asked anyway, so that a script meets no new question. */
#include "setup/plan.h"

#include "gateway/directory/mandate.h"
#include "gateway/directory/mandate_edit.h"

#include <mosaik/files.h>

#include <unistd.h>

#define OPTIONS_BRIEF "--brief"
#define OPTIONS_MANDATE_MAX (1u << 20)

/* An owner who wrote `offline = false` has decided, and a faulty mandate must not stop the setup.
 */
static bool options_may_propose_offline(struct setup_plan *p, const char *path)
{
    struct mk_buf text = {0};
    json_t *mandate = mk_files_read(p->tool->loop, &text, path, 0, OPTIONS_MANDATE_MAX, NULL) == 0
                          ? door_mandate_read(path, mk_buf_bytes(&text), NULL)
                          : NULL;
    const bool possible = mandate != NULL && access(path, W_OK) == 0 &&
                          !door_mandate_names_offline(mk_buf_bytes(&text));

    json_decref(mandate);
    mk_buf_done(&text);
    return possible;
}

static void options_plan_offline(struct setup_plan *p, bool proposes)
{
    const char *path = mk_files_join(&p->tool->arena, p->agent, MK_STR("mandate.toml"));
    const bool on = !coa_tool_has(p->tool, "--no-offline");
    struct setup_file *f;
    struct mk_fault fault;

    if (on && !coa_tool_has(p->tool, "--offline") &&
        !(proposes && options_may_propose_offline(p, path)))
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

/* A wrapper may start another release, which lacks the flag, so it is not proposed for one. */
static void options_plan_brief(struct setup_plan *p, const struct setup_entry *e, bool proposes)
{
    const json_t *entry = setup_lookup(e->file->settings, SETUP_PATH(e->section, e->name));
    const char *key = web_has(entry, "args") ? "args" : "command";
    const json_t *words = json_object_get(entry, key);
    const size_t at = options_find(words, OPTIONS_BRIEF);
    const char *index = mk_arena_printf(&p->tool->arena, "%zu", at);
    const bool is_direct = options_find(words, "mcp") == (web_has(entry, "args") ? 0 : 1);

    if (coa_tool_has(p->tool, "--no-brief")) {
        setup_set(p, e->file, SETUP_PATH(e->section, e->name, key, index), NULL);
    } else if (at == json_array_size(words) &&
               (coa_tool_has(p->tool, OPTIONS_BRIEF) || (proposes && is_direct))) {
        setup_set(p, e->file, SETUP_PATH(e->section, e->name, key, index),
                  json_string(OPTIONS_BRIEF));
        mk_buf_put_str(&p->notes, "Brief: this client gets shorter answers, which cost fewer "
                                  "tokens. To do without, use --no-brief.\n");
    }
}

void setup_plan_options(struct setup_plan *p, const struct setup_entry *e)
{
    const bool proposes = e != NULL && !coa_tool_has(p->tool, "--yes") && isatty(STDIN_FILENO) &&
                          isatty(STDOUT_FILENO) && setup_has_changes(p);

    if (p->undo || p->status != 0)
        return;
    if (e != NULL)
        options_plan_brief(p, e, proposes);
    options_plan_offline(p, proposes);
}
