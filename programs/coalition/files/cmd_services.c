/* cmd_services.c - `coalition services [TYPE]`: describes the services of this build. The
 * description is made as JSON, and the text is printed from that. */
#include "code.h"
#include "code_summary.h"
#include "program.h"
#include "known_services.h"

#include "example.h"

#include <internal/about.h>
#include <mosaik/driver.h>

#include <stdio.h>
#include <string.h>

struct services_input {
    struct words words;
    bool example;
};

static void services_parse(struct services_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"example", 'e', NULL, "Print an example file for TYPE", .given = &in->example},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[TYPE]",
        .options = options,
        .json = JSON_ONE,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    expect_words(&in->words, in->example, 1, "TYPE");
}

static json_t *services_describe_keys(const struct coa_form *form)
{
    struct mk_arena a = {0};
    json_t *keys = json_array();

    for (const struct coa_key *k = coa_form_keys(form, &a); k->name != NULL; k++)
        json_array_append_new(keys, json_pack("{s:s, s:s, s:s?}", "name", k->name, "takes",
                                              k->takes, "default", k->otherwise));
    mk_arena_done(&a);
    return keys;
}

static json_t *services_describe_spec(const struct mk_surface_spec *s)
{
    struct mk_buf layout = {0};
    json_t *o;

    if (s->key != NULL) {
        mk_layout(&layout, s->key);
        mk_buf_put_u8(&layout, '>');
    }
    mk_layout(&layout, s->value);
    o = json_pack("{s:s, s:s, s:o}", "name", s->name, "kind", mk_surface_kind_name(s->kind),
                  "layout", json_text(mk_buf_str(&layout)));
    mk_buf_done(&layout);
    return o;
}

static json_t *services_describe_surfaces(const struct coa_service *s)
{
    json_t *surfaces = json_array();
    struct coa_example e = {0};

    for (unsigned i = 0; code_is_type(s->type) && i < s->n_specs; i++)
        json_array_append_new(surfaces, services_describe_spec(&s->specs[i]));
    if (s->type != NULL)
        coa_example_open(&e, s, NULL, NULL); /* without an example none are shown */
    for (size_t i = 0; i < e.surfaces.n; i++)
        json_array_append_new(surfaces,
                              json_pack("{s:o, s:o, s:o}", "name", json_text(e.surfaces.v[i].name),
                                        "kind", json_text(e.surfaces.v[i].kind), "layout",
                                        json_text(e.surfaces.v[i].layout)));
    coa_example_done(&e);
    return surfaces;
}

static json_t *services_describe_service(const struct coa_service *s)
{
    json_t *commands = json_array(), *metrics = json_array();

    for (const struct coa_command *c = s->commands; c != NULL && c->name != NULL; c++)
        json_array_append_new(commands, json_pack("{s:s, s:s, s:s, s:s?}", "name", c->name, "usage",
                                                  c->usage, "about", c->about, "keys", c->keys));
    for (const struct mk_metric *m = s->metrics; m != NULL && m->name != NULL; m++)
        json_array_append_new(metrics,
                              json_pack("{s:s, s:s?, s:s?, s:b}", "name", m->name, "labels",
                                        m->labels, "help", m->help, "counter", m->counter));
    return json_pack("{s:s?, s:o?, s:o, s:o, s:o, s:o, s:o}", "type", s->type, "about",
                     s->about != NULL ? json_text(coa_about_own(s)) : NULL, "content",
                     services_describe_keys(&s->content), "settings",
                     services_describe_keys(&s->settings), "surfaces",
                     services_describe_surfaces(s), "commands", commands, "metrics", metrics);
}

/** A list of the description: each row has its name, one more member, and a third after `lead`. */
static const struct section {
    const char *list, *title, *second, *lead, *third, *without;
} sections[] = {
    {"content", "Content", "takes", "; default ", "default", "; required"},
    {"settings", "Settings of a node", "takes", "; default ", "default", "; required"},
    {"surfaces", "Surfaces of its example", "kind", " ", "layout", ""},
    {"commands", "Commands", "usage", "\n      ", "about", ""},
    {"metrics", "Metrics (coalition_...)", "help", " Labels: ", "labels", ""},
};

static void services_print_section(const json_t *service, const struct section *s)
{
    const json_t *row;
    size_t i;

    json_array_foreach(json_object_get(service, s->list), i, row)
    {
        const char *third = json_string_value(json_object_get(row, s->third));

        if (i == 0)
            printf("\n%s:\n", s->title);
        printf("  %-24s %s%s", json_string_value(json_object_get(row, "name")),
               json_string_value(json_object_get(row, s->second)),
               third != NULL && *third != '\0' ? s->lead : s->without);
        for (; third != NULL && *third != '\0'; third++)
            putchar(*third == '\n' ? ' ' : *third);
        putchar('\n');
    }
}

static void services_print_module(const struct wasm_module *m)
{
    struct mk_buf text = {0};

    code_summary_put(&text, m, "  ");
    code_summary_put_layouts(&text, m, "  ");
    printf("%s", mk_buf_text(&text));
    mk_buf_done(&text);
}

static int services_show(const struct coa_service *s, bool json)
{
    json_t *o = services_describe_service(s);
    struct wasm_module *const *chain = NULL;
    const bool is_module = wasm_service_chain(s, &chain) > 0;

    if (json) {
        if (is_module)
            json_object_set_new(o, "code", code_summary_json(chain[0]));
        print_json(o);
        return STATUS_DONE;
    }
    printf("%s: %.*s\n", s->type, (int)coa_about_own(s).n, coa_about_own(s).p);
    if (is_module)
        services_print_module(chain[0]);
    for (size_t i = 0; i < MK_COUNT(sections); i++)
        services_print_section(o, &sections[i]);
    if (s->content.shorten != NULL || s->content.complete != NULL)
        printf("\nA default shown as 0 may follow from other keys.");
    if (coa_service_of(coa_services, mk_str_of(s->type)) != NULL)
        printf("\nIts manual is organisms/%s/README.md; --example prints a file.\n", s->type);
    json_decref(o);
    return STATUS_DONE;
}

static int services_example(const struct coa_service *s)
{
    struct mk_fault fault = {{0}};
    struct coa_example e;
    int rv = coa_example_open(&e, s, NULL, &fault);

    if (rv == 0)
        fputs(e.text, stdout);
    coa_example_done(&e);
    return complain_of(rv, &fault);
}

static int services_example_of_module(const struct coa_service *s)
{
    struct mk_buf text = {0};
    struct mk_arena a = {0};

    code_put_given(&text, NULL);
    for (const struct coa_key *k = coa_form_keys(&s->content, &a); k->name != NULL; k++) {
        mk_buf_printf(&text, "# %s = ", k->name);
        for (const char *c = k->otherwise != NULL ? k->otherwise : "(required)"; *c != '\0'; c++)
            mk_buf_put_u8(&text, *c == '\n' ? ' ' : (uint8_t)*c);
        mk_buf_put_u8(&text, '\n');
    }
    printf("%s", mk_buf_text(&text));
    mk_buf_done(&text);
    mk_arena_done(&a);
    return STATUS_DONE;
}

static int services_list(bool json)
{
    json_t *all = json ? json_array() : NULL;

    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        if (json)
            json_array_append_new(all, services_describe_service(*s));
        else if ((*s)->type != NULL)
            printf("%-14s %.*s\n", (*s)->type, (int)coa_about_own(*s).n, coa_about_own(*s).p);
    }
    if (json)
        print_json(json_pack("{s:o}", "services", all));
    return STATUS_DONE;
}

int cmd_services(int argc, char **argv)
{
    struct services_input in = {0};
    const struct coa_service *s;

    services_parse(&in, argc, argv);
    s = code_given_service();
    if (s != NULL)
        return in.example ? services_example_of_module(s) : services_show(s, in.words.json);
    if (in.words.n == 0)
        return services_list(in.words.json);
    s = coa_service_of(coa_known_services(), mk_str_of(in.words.v[0]));
    if (s == NULL)
        return complain(STATUS_CHECK, "no service \"%s\"; `coalition services` lists them",
                        in.words.v[0]);
    return in.example ? services_example(s) : services_show(s, in.words.json);
}
