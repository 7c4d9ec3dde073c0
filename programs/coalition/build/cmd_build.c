/* cmd_build.c - `coalition build`: makes an organism's WebAssembly module from its source, compares
 * a module with a source, or shows one. */
#include "build.h"
#include "code.h"
#include "code_summary.h"
#include "target.h"

#include "wasm/rollback.h"

#include <string.h>

struct build_options {
    const char *output, *check, *language, *type;
    uint64_t fuel, memory_mib, state_mib;
    bool show, fixed_fuel;
};

static int build_show(const char *path, bool json)
{
    struct wasm_module *m = NULL;
    struct mk_buf text = {0};
    const int status = build_read_module(&m, path);

    if (status != 0)
        return status;
    if (json) {
        json_t *o = code_summary_json(m);

        mk_print_json(&text, &wasm_definition_type, &m->manifest.definition);
        json_object_set_new(o, "definition", json_loads(mk_buf_text(&text), JSON_ALLOW_NUL, NULL));
        print_report(o);
    } else {
        code_summary_put(&text, m, "");
        code_summary_put_layouts(&text, m, "");
        printf("%s", mk_buf_text(&text));
    }
    mk_buf_done(&text);
    wasm_module_release(m);
    return STATUS_DONE;
}

static void build_override_number(struct mk_buf *lines, uint64_t *io, const char *key,
                                  uint64_t option)
{
    if (option == 0 || option == *io)
        return;
    *io = option;
    mk_buf_printf(lines, "    %s = %llu\n", key, (unsigned long long)option);
}

static void build_override_text(struct mk_buf *lines, struct mk_str *io, const char *key,
                                const char *option)
{
    if (option == NULL || mk_str_is(*io, option))
        return;
    *io = mk_str_of(option);
    mk_buf_printf(lines, "    %s = ", key);
    mk_print_json_str(lines, *io);
    mk_buf_put_u8(lines, '\n');
}

/* Returns the lines of BUILD_FILE that would have the effect of the options. */
static const char *build_override(struct build *b, const struct build_options *o)
{
    struct mk_buf lines = {0};

    build_override_text(&lines, &b->settings.language, "language", o->language);
    build_override_text(&lines, &b->settings.type, "type", o->type);
    build_override_number(&lines, &b->settings.fuel, "fuel", o->fuel);
    build_override_number(&lines, &b->settings.memory_mib, "memory_mib", o->memory_mib);
    build_override_number(&lines, &b->settings.state_mib, "state_mib", o->state_mib);
    if (o->fixed_fuel && !b->settings.fixed_fuel) {
        b->settings.fixed_fuel = true;
        mk_buf_put_str(&lines, "    fixed_fuel = true\n");
    }
    return mk_arena_keep(&b->arena, &lines).p;
}

/* The engine comes first, so that its absence does not waste a long compilation. */
static int build_make(struct build *b, struct wasm_module **ret)
{
    struct mk_fault fault;
    int status = build_choose_language(b);

    if (status == 0 && wasm_engine_load(NULL, &fault) != 0)
        status = complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    if (status == 0)
        status = build_open_work(b);
    if (status != 0)
        return status;
    status = b->language->make(b);
    build_remove(b->work);
    if (status == 0 && wasm_module_read(ret, mk_buf_bytes(&b->module), &fault) != 0)
        status = complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    return status;
}

/* No source gives a rollback, so it is replaced by the module whose rules it has. */
static int build_take_origin(struct wasm_module **io, bool json)
{
    struct mk_bytes file = (*io)->bytes;
    struct mk_fault fault = {{0}};
    struct wasm_module *origin;

    if (wasm_rollback_strip(&file) == 0)
        return 0;
    if (wasm_module_read(&origin, file, &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    if (!json)
        printf("The module %s is a rollback to %s.\n", MK_HEX(&(*io)->id.hash),
               MK_HEX(&origin->id.hash));
    wasm_module_release(*io);
    *io = origin;
    return 0;
}

static int build_check(struct build *b, const char *named, bool json)
{
    struct wasm_module *built = NULL, *other = NULL;
    struct mk_id hash;
    int status = STATUS_DONE;

    if (mk_id_unhex(&hash, mk_str_of(named)) != 0)
        status = build_read_module(&other, named);
    if (other != NULL) {
        status = build_take_origin(&other, json);
        hash = other->id.hash;
    }
    if (status == 0)
        status = build_make(b, &built);
    if (status == 0)
        status = build_compare(built, &hash, other, json);
    wasm_module_release(built);
    wasm_module_release(other);
    return status;
}

static void build_print(struct build *b, const struct wasm_module *m, const char *path,
                        const char *overrides)
{
    struct mk_buf text = {0};

    code_summary_put(&text, m, "");
    printf("file         %s\n%s", path, mk_buf_text(&text));
    mk_buf_done(&text);
    if (b->interpreter != NULL)
        printf("\nThe module needs its interpreter, which is in the folder `" CODE_FOLDER
               "` beside it. Copy them together.\n");
    if (b->prints != NULL)
        printf("\n%s calls print(), which costs fuel. Hosts discard the output; `coalition up` and "
               "`coalition check organism --verbose` show it.\n",
               b->prints);
    if (overrides[0] != '\0')
        printf("\nSo that others get the same module from this source, put this into %s:\n\n%s",
               build_path(b, b->folder, BUILD_FILE), overrides);
    if (m->manifest.definition.revision > 0)
        printf("\nTo upgrade a running organism, try the module on a copy of your node's data, and "
               "then propose it:\n\n    %s\n    %s\n",
               target_fill("coalition check upgrade NODE --program @", path),
               target_fill("coalition upgrade NODE @", path));
    printf("\nFor a new organism, put this into its file, keep the module beside that, and run "
           "`coalition check organism FILE`:\n\n"
           "    [content]\n    type = \"%s\"\n    code = \"%s\"\n",
           m->manifest.definition.type.p, MK_HEX(&m->id.hash));
}

static int build_save_interpreter(struct build *b, const char *beside)
{
    const char *folder = mk_files_beside(&b->arena, beside, MK_STR(CODE_FOLDER));
    const char *path =
        mk_arena_printf(&b->arena, "%s/%s.wasm", folder, MK_HEX(&b->interpreter->id.hash));

    (void)mkdir_durably(folder, 0755); /* save_file() reports a failure */
    return save_file(path, b->interpreter->bytes, 0644);
}

static int build_save(struct build *b, const char *output, const char *overrides, bool json)
{
    struct wasm_module *m = NULL;
    int status = build_make(b, &m);

    if (status != 0 || m == NULL)
        return status;
    if (output == NULL)
        output = build_path(b, b->folder,
                            mk_arena_printf(&b->arena, "%s.wasm", m->manifest.definition.type.p));
    if (b->interpreter != NULL)
        status = build_save_interpreter(b, output);
    if (status == 0)
        status = save_file(output, m->bytes, 0644);
    if (status == 0 && json) {
        json_t *o = code_summary_json(m);

        json_object_set_new(o, "file", mk_json_string(output));
        print_report(o);
    } else if (status == 0) {
        build_print(b, m, output, overrides);
    }
    wasm_module_release(m);
    return status;
}

static int build_start(struct build *b, const struct build_options *o, const struct words *in)
{
    const char *extension = o->output != NULL ? strrchr(o->output, '.') : ".wasm", *overrides;
    int status;

    if ((o->show + (o->check != NULL) + (o->output != NULL)) > 1)
        wrong_usage("use only one of --output, --check and --show");
    if (o->show && in->n == 0)
        wrong_usage("--show needs a module's file");
    if (o->show)
        return build_show(in->v[0], in->json);
    if (extension == NULL || strcmp(extension, ".wasm") != 0)
        wrong_usage("the name of --output must end with .wasm, or other commands will not find it");
    status = build_open_project(b, in->n > 0 ? in->v[0] : ".");
    if (status != 0)
        return status;
    overrides = build_override(b, o);
    b->checking = o->check != NULL;
    return b->checking ? build_check(b, o->check, in->json)
                       : build_save(b, o->output, overrides, in->json);
}

int cmd_build(int argc, char **argv)
{
    struct build_options o = {0};
    struct build b = {0};
    const struct cli_option options[] = {
        {"output", 'o', "FILE", "Write the module here (default: TYPE.wasm in the project)",
         .text = &o.output},
        {"check", 0, "MODULE", "Write nothing, but compare the result with this file or hash",
         .text = &o.check},
        {"show", 0, NULL, "Print a module's manifest, without running it", .given = &o.show},
        {"fuel", 0, "N",
         "Limit each rule to about N instructions (default: 100000000; for Python, 1000000000)",
         .number = &o.fuel, .min = WASM_FUEL_MIN, .max = WASM_FUEL_MAX},
        {"fixed-fuel", 0, NULL, "Give a rule no extra fuel for the entries that it iterates over",
         .given = &o.fixed_fuel},
        {"memory-mib", 0, "N", "Limit a rule's memory (default: 64)", .number = &o.memory_mib,
         .min = 1, .max = WASM_MEMORY_MIB_MAX},
        {"state-mib", 0, "N", "Limit the organism's state (default: 256)", .number = &o.state_mib,
         .min = 1, .max = WASM_STATE_MIB_MAX},
        {"lang", 0, "LANG", "The language of a folder that holds several", .text = &o.language},
        {"type", 0, "TYPE", "The organism to build, if the source defines several",
         .text = &o.type},
        {"install", 0, NULL, "Download a missing compiler without asking", .given = &b.install},
        {"interpreter", 0, "FILE", "Python: take the interpreter from this file or node folder",
         .text = &b.interpreter_file},
        {"trust-source", 0, NULL, "Let the source's build scripts run outside the sandbox",
         .given = &b.trust_source},
        {0}};
    const struct syntax syntax = {.usage = "[PROJECT]\n[PROJECT] --check MODULE\n--show FILE",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .most = 1};
    struct words in = {0};
    int status;

    parse_command(&in, &syntax, argc, argv);
    status = build_start(&b, &o, &in);
    wasm_module_release(b.interpreter);
    mk_buf_done(&b.module);
    mk_arena_done(&b.arena);
    return status;
}
