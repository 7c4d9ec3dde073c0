/* restore_code.c - says which WebAssembly modules a restored node will run (restore.h).
 *
 * It reads the restored files themselves, since whoever made the backup wrote its manifest. */
#include "code.h"
#include "host/components.h"
#include "host/releases.h"
#include "restore.h"

#include <mosaik/loop.h>

#include <stdio.h>

struct restored_code {
    const char *config;
    json_t *found, *chain; /* chain: of the organism that is being read; NULL for a native one */
    struct mk_arena *arena;
};

static void restore_note_chain(void *arg, const struct code_subject *s)
{
    struct restored_code *c = arg;
    struct mk_ids chain = {&s->first, 1}, allowed = {0};
    struct mk_fault ignored;

    if (code_allowed(program_io(), &allowed, c->config, s, c->arena, &ignored) == 0 &&
        allowed.n > 0)
        chain = allowed;
    json_decref(c->chain);
    c->chain = json_array();
    for (size_t i = 0; i < chain.n; i++)
        json_array_append_new(c->chain, json_id(&chain.v[i]));
}

static int restore_note_organism(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct restored_code *c = arg;

    (void)fault;
    if (o->machine != NULL) {
        o->machine->ops->free(o->machine);
        return 0;
    }
    json_object_set_new(
        c->found, MK_HEX(&o->deployment),
        json_pack("{s:o, s:O}", "component", json_text(o->label), "modules", c->chain));
    return 0;
}

static bool restore_has_code(struct restore *r, const char *config,
                             const struct coa_node_file *file)
{
    bool has = path_exists(mk_files_beside(&r->arena, config, MK_STR(CODE_FOLDER)));

    for (size_t i = 0; !has && i < file->n_components; i++)
        has = code_is_named_in(mk_files_beside(&r->arena, config, file->components[i].file));
    return has;
}

void restore_find_code(struct restore *r, const char *config)
{
    struct restored_code c = {config, r->code != NULL ? r->code : json_object(),
                              .arena = &r->arena};
    const struct component_use use = {restore_note_organism, &c, .names_code = restore_note_chain};
    struct coa_node_file file = {0};
    struct mk_fault ignored = {{0}};
    struct releases *releases;

    r->code = c.found;
    if (load_node(&file, config, &ignored) != 0 || !restore_has_code(r, config, &file)) {
        coa_node_file_done(&file);
        return;
    }
    each_component(program_io(), config, &file, use, &r->arena, &ignored);
    releases = releases_new(program_io(), config, &file, NULL);
    releases_scan_quietly(releases);
    releases_start(releases, use, &ignored);
    releases_free(releases);
    coa_node_file_done(&file);
    json_decref(c.chain);
}

void restore_print_code(const struct restore *r)
{
    const char *deployment;
    json_t *o;

    json_object_foreach(r->code, deployment, o)
    {
        const json_t *chain = json_object_get(o, "modules");

        for (size_t i = 0; i < json_array_size(chain); i++)
            printf("  %s: %s the WebAssembly module %s\n", text_at(o, "component"),
                   i == 0 ? "will run" : "and, as an upgrade,",
                   json_string_value(json_array_get(chain, i)));
    }
}

json_t *restore_code_json(const struct restore *r)
{
    return json_object_size(r->code) > 0 ? json_incref(r->code) : NULL;
}
