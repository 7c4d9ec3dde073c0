/* test_services.c - what holds of every service of organisms/all.c, by its table and its example.
 */
#include "unit.h"

#include "state/state.h"
#include "probe.h"
#include "script.h"

#include <mosaik/driver.h>

#include <stdio.h>
#include <stdlib.h>

#define EACH_MACHINE(s)                                                                      \
    for (const struct coa_service *const *at_ = coa_services, *s; (s = *at_) != NULL; at_++) \
        if (s->machine != NULL)

void fuzz_broken(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, what);
    abort();
}

/* --- names ----------------------------------------------------------------------------------- */

struct name {
    const char *kind, *text;
    uintptr_t of; /* two may have one name where they are the same thing */
};

static void names_add(struct mk_buf *names, const char *kind, const char *text, uintptr_t of)
{
    if (text != NULL)
        mk_buf_put(names, &(struct name){kind, text, of}, sizeof(struct name));
}

static uintptr_t names_digest(struct mk_id id)
{
    uintptr_t part;

    memcpy(&part, id.b, sizeof part);
    return part;
}

static void names_collect(struct mk_buf *names, const struct coa_service *s)
{
    const struct mk_type *t;

    names_add(names, "service", s->type, (uintptr_t)s);
    for (size_t i = 0; (t = coa_service_type(s, i)) != NULL; i++)
        names_add(names, "type", t->name, names_digest(mk_schema_digest(t)));
    for (const char *const *tag = s->signs; tag != NULL && *tag != NULL; tag++)
        names_add(names, "tag", *tag, (uintptr_t)s);
    for (const struct coa_command *c = s->commands; c != NULL && c->name != NULL; c++)
        names_add(names, "command", c->name, (uintptr_t)c->run);
    for (const struct mk_metric *m = s->metrics; m != NULL && m->name != NULL; m++)
        names_add(names, "metric", m->name, names_digest(mk_id_of_text(mk_str_of(m->help))));
}

/** The first name that two different things have, or NULL. A tag may not even begin another. */
static const char *names_clash(const struct coa_service *const *services)
{
    struct mk_buf names = {0};
    const struct name *v;
    const char *clash = NULL;

    names_add(&names, "tag", "mosaik.", 0);
    names_add(&names, "tag", "coalition.", 0);
    for (; *services != NULL; services++)
        names_collect(&names, *services);
    v = (const void *)names.p;
    for (size_t i = 0; i < names.n / sizeof *v; i++) {
        size_t n = strlen(v[i].text) + (strcmp(v[i].kind, "tag") != 0);

        for (size_t k = 0; k < names.n / sizeof *v && clash == NULL; k++) {
            if (v[i].of != v[k].of && strcmp(v[i].kind, v[k].kind) == 0 &&
                strncmp(v[i].text, v[k].text, n) == 0)
                clash = v[i].text;
        }
    }
    mk_buf_done(&names);
    return clash;
}

static void test_names_are_unique(void **state)
{
    const char *clash = names_clash(coa_services);

    (void)state;
    if (clash != NULL)
        fail_msg("two services have the name \"%s\"", clash);
}

static void test_shared_names_are_found(void **state)
{
    const struct coa_service *atlas = coa_service_of(coa_services, MK_STR("atlas"));
    const struct mk_type card = {.kind = MK_KIND_STRUCT, .name = "MemberCard"};
    struct coa_service other = {.commands = atlas->commands, .specs = atlas->specs, .n_specs = 1};
    const struct coa_service *const both[] = {atlas, &other, NULL};

    (void)state;
    assert_null(names_clash(both));
    other.commands = (const struct coa_command[]){{"atlas get"}, {0}};
    assert_string_equal(names_clash(both), "atlas get");
    other.signs = (const char *const[]){"atlas.card.", NULL};
    assert_string_equal(names_clash(both), "atlas.");
    other.values = (const struct mk_type *const[]){&card, NULL};
    assert_string_equal(names_clash(both), "MemberCard");
    other.type = "atlas";
    assert_string_equal(names_clash(both), "atlas");
}

/* --- contents and surfaces ------------------------------------------------------------------- */

static void content_reads_back(const struct coa_service *s, const struct coa_start *start,
                               bool json)
{
    struct mk_buf text = {0}, bytes = {0};
    struct mk_fault fault = {{0}};
    struct mk_arena a = {0};
    void *value = mk_arena_take(&a, s->content.type->size);

    mk_datum_copy(value, s->content.type, start->content, &a);
    mk_buf_put_u8(&text, '\n');
    if (json)
        mk_print_json(&text, s->content.type, value);
    else
        coa_print_toml(&text, &s->content, value);
    if (coa_read(value, &s->content, s->type, (struct mk_str){(char *)text.p, text.n}, &a,
                 &fault) != 0)
        fail_msg("%s in %.*s", fault.text, (int)text.n, (char *)text.p);
    coa_form_encode(&bytes, &s->content, value);
    if (!mk_bytes_eq(mk_buf_bytes(&bytes), start->encoded))
        fail_msg("%s: other bytes come from %.*s", s->type, (int)text.n, (char *)text.p);
    mk_buf_done(&text);
    mk_buf_done(&bytes);
    mk_arena_done(&a);
}

static void test_text_to_bytes_to_text(void **state)
{
    (void)state;
    EACH_MACHINE(s)
    {
        struct twins *t = twins_open(s, NULL);

        content_reads_back(s, &t->example.start, false);
        content_reads_back(s, &t->example.start, true);
        assert_true(twins_close(t));
    }
}

/** A struct or an enum on a surface can be had by its name, and it is that one. */
static void surface_type_is_listed(const struct coa_service *s, const struct mk_type *type)
{
    const struct mk_type *named = NULL;
    struct mk_arena a = {0};

    if (type == NULL || type->name == NULL || type->name[0] == '\0' ||
        (s->n_specs == 0 && s->surfaces == NULL))
        return;
    if (coa_type_of(&named, coa_services, mk_str_of(type->name), &a, NULL) != 0 ||
        names_digest(mk_schema_digest(named)) != names_digest(mk_schema_digest(type)))
        fail_msg("%s: its type %s is in no `values`", s->type, type->name);
    mk_arena_done(&a);
}

static void test_machines_serve_the_surfaces_of_their_files(void **state)
{
    (void)state;
    EACH_MACHINE(s)
    {
        struct twins *t = twins_open(s, NULL);
        const struct mk_machine_ops *ops = mk_state_machine(t->plain)->ops;
        const struct coa_example *e = &t->example;
        unsigned n = ops->n_surfaces;

        /* A module's list is frozen with its ids, so it lacks what a revision adds. */
        while (e->start.organism == NULL && ops->surfaces[n - 1].since > 0)
            n--;
        assert_int_equal(n, e->surfaces.n);
        for (unsigned i = 0; i < n; i++) {
            struct mk_id served = mk_surface_id(&ops->surfaces[i], &e->start.stable_id);
            bool stated = false;

            for (size_t k = 0; k < e->surfaces.n; k++) {
                struct mk_id id = coa_surface_id_of(&e->surfaces.v[k], &e->start.stable_id);

                stated |= mk_id_eq(&id, &served);
            }
            if (!stated)
                fail_msg("%s: readers expect another id of %s", s->type, ops->surfaces[i].name);
            surface_type_is_listed(s, ops->surfaces[i].key);
            surface_type_is_listed(s, ops->surfaces[i].value);
        }
        assert_true(twins_close(t));
    }
}

/* --- replicas -------------------------------------------------------------------------------- */

static bool replicas_agree(const struct coa_service *s)
{
    struct twins *t = twins_open(s, NULL);
    struct mk_buf script = {0};
    int accepted;

    script_make(s, 200, &(struct fuzz_random){1}, &script);
    accepted = script_play(t, mk_buf_bytes(&script));
    printf("# %s: %d commands were accepted\n", s->type, accepted);
    assert_true(accepted >= 0);
    mk_buf_done(&script);
    return twins_close(t);
}

static void test_replicas_agree_through_snapshots(void **state)
{
    (void)state;
    EACH_MACHINE(s)
    {
        assert_true(replicas_agree(s));
    }
}

static void test_a_forgetful_snapshot_is_found(void **state)
{
    struct coa_service s = *coa_service_of(coa_services, MK_STR("price-feed"));
    struct twins *t;
    char where[32];

    (void)state;
    s.machine = probe_service.machine;
    t = twins_open(&s, NULL);
    twins_execute(t, &t->stranger, MK_BYTES("a", 1));
    assert_string_equal(t->parted.text, "");
    twins_execute(t, &t->stranger, MK_BYTES("a", 1));
    snprintf(where, sizeof where, "entry %llu", (unsigned long long)t->index);
    assert_non_null(strstr(t->parted.text, where));
    assert_false(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_are_unique),
        cmocka_unit_test(test_shared_names_are_found),
        cmocka_unit_test(test_text_to_bytes_to_text),
        cmocka_unit_test(test_machines_serve_the_surfaces_of_their_files),
        cmocka_unit_test(test_replicas_agree_through_snapshots),
        cmocka_unit_test(test_a_forgetful_snapshot_is_found),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
