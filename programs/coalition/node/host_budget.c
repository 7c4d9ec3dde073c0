/* host_budget.c - `coalition host budget NODE [[NAME=]MIB...]`, and budgets.h. */
#include "budgets.h"
#include "host.h"
#include "present.h"
#include "target.h"

#include "toml_out.h"

#include <mosaik/display.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/* A mib of 0 removes the budget. */
static struct coa_budget budget_parse(const char *word)
{
    const char *equals = strrchr(word, '='), *value = equals != NULL ? equals + 1 : word;
    struct coa_budget b = {0};
    uint64_t mib = 0;

    if (equals == word ||
        (strcmp(value, "none") != 0 &&
         (mk_str_u64(&mib, mk_str_of(value), COA_BUDGET_MIB_MAX) != 0 || mib == 0)))
        wrong_usage(
            "\"%s\" is not a budget: expected MiB from 1 to %u, or none, as in 512 or orders=64",
            word, COA_BUDGET_MIB_MAX);
    if (equals != NULL)
        b.name = (struct mk_str){word, (size_t)(equals - word)};
    b.mib = (uint32_t)mib;
    return b;
}

static struct coa_budgets budget_set(struct coa_budgets old, struct coa_budget b,
                                     struct mk_arena *a)
{
    struct coa_budgets all = {mk_arena_take(a, (old.n + 1) * sizeof *all.v)};
    bool found = false;

    for (size_t i = 0; i < old.n; i++) {
        const bool same = mk_str_eq(old.v[i].name, b.name);

        found |= same;
        if (!same || b.mib != 0)
            all.v[all.n++] = same ? b : old.v[i];
    }
    if (!found && b.mib != 0)
        all.v[all.n++] = b;
    return all;
}

struct coa_budgets budgets_load(const char *config, const struct budget_words *words,
                                struct mk_arena *a)
{
    struct coa_budgets all = {0};
    struct mk_bytes text;

    if (load_kept(a, config, &text, NULL) == 0)
        all = coa_budgets_read(text, a);
    for (unsigned i = 0; words != NULL && i < words->n; i++)
        all = budget_set(all, budget_parse(words->v[i]), a);
    return all;
}

int budgets_check_names(const struct budget_words *words, const json_t *names)
{
    for (unsigned i = 0; i < words->n; i++) {
        const struct coa_budget b = budget_parse(words->v[i]);
        bool known = b.name.p == NULL || b.mib == 0;

        for (size_t k = 0; k < json_array_size(names); k++)
            known = known || mk_str_is(b.name, json_string_value(json_array_get(names, k)));
        if (!known)
            return complain(STATUS_USAGE,
                            "the node runs no component \"%.*s\"; check the name, or leave it out "
                            "to give each component that budget",
                            (int)b.name.n, b.name.p);
    }
    return 0;
}

int budgets_put(struct mk_buf *io, struct coa_budgets all)
{
    struct mk_buf value = {0};
    int status;

    mk_buf_put_str(&value, "[");
    for (size_t i = 0; i < all.n; i++) {
        mk_buf_put_str(&value, i > 0 ? ", { " : "{ ");
        if (all.v[i].name.p != NULL)
            coa_toml_put(&value, "name = \"%.*s\", ", (int)all.v[i].name.n, all.v[i].name.p);
        mk_buf_printf(&value, "mib = %u }", all.v[i].mib);
    }
    mk_buf_put_str(&value, "]");
    status = host_set_key(io, "budgets", mk_buf_text(&value));
    mk_buf_done(&value);
    return status;
}

int budgets_change(const char *config, const struct budget_words *words)
{
    struct mk_fault why = {{0}};
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    int status = complain_of(read_file(config, &text, &why), &why);
    const struct mk_bytes old = mk_arena_bytes(&a, mk_buf_bytes(&text));

    if (status == 0)
        status = budgets_put(&text, budgets_load(config, words, &a));
    if (status == 0 && !mk_bytes_eq(old, mk_buf_bytes(&text)))
        status = host_replace_file(config, mk_buf_bytes(&text));
    mk_buf_done(&text);
    mk_arena_done(&a);
    return status;
}

void budgets_explain(struct mk_buf *out, const char *config, const struct budget_words *words,
                     const char *name)
{
    struct mk_arena a = {0};
    const uint32_t mib = coa_budget_of(budgets_load(config, words, &a), mk_str_of(name));

    if (mib != 0)
        mk_buf_printf(out, "Your budget for its data is %u MiB, whatever the module's limit is.\n",
                      mib);
    else
        mk_buf_put_str(out, "Its data may grow to the module's limit, if the hosts have room. To "
                            "allow less, add --budget.\n");
    mk_arena_done(&a);
}

/* --- the command ------------------------------------------------------------------------------ */

static void budget_print(const char *config, const json_t *names, bool json)
{
    struct mk_arena a = {0};
    const struct coa_budgets all = budgets_load(config, NULL, &a);
    json_t *rows = json_array();

    for (size_t i = 0; i < json_array_size(names); i++) {
        const struct mk_str name = mk_str_of(json_string_value(json_array_get(names, i)));
        const uint32_t mib = coa_budget_of(all, name);

        json_array_append_new(rows, json_pack("{s:s, s:o?}", "component", name.p, "mib",
                                              mib != 0 ? json_integer(mib) : NULL));
        if (!json)
            printf("%s: %s\n", mk_display_text(&a, name).p,
                   mib != 0 ? mk_arena_printf(&a, "%u MiB", mib) : "none");
    }
    if (json)
        print_json(json_pack("{s:O}", "budgets", rows));
    json_decref(rows);
    mk_arena_done(&a);
}

int cmd_host_budget(int argc, char **argv)
{
    const struct syntax syntax = {.usage = "NODE [BUDGET...]",
                                  .options = (const struct cli_option[]){{0}},
                                  .json = JSON_ONE,
                                  .least = 1,
                                  .most = 1 + BUDGET_WORDS_MAX};
    struct budget_words words = {.n = 0};
    struct mk_fault why = {{0}};
    struct present p;
    struct words w;
    const char *config;
    json_t *names;
    int rv, status;

    parse_command(&w, &syntax, argc, argv);
    for (; words.n + 1 < w.n; words.n++)
        (void)budget_parse(words.v[words.n] = w.v[words.n + 1]);
    config = file_in_folder(w.v[0], HOST_CONFIG);
    if (target_kind_of(config) != TARGET_FILE)
        return target_refuse(w.v[0], "a node file");
    rv = present_read(&p, config, &why);
    names = json_array();
    for (size_t i = 0; i < p.n; i++)
        if (!p.v[i].replica && !p.v[i].has_successor)
            json_array_append_new(names, json_string(p.v[i].name));
    status = rv != 0 && p.n == 0 ? complain_of(rv, &why) : budgets_check_names(&words, names);
    if (status == 0 && words.n > 0)
        status = budgets_change(config, &words);
    if (status == 0)
        budget_print(config, names, w.json);
    json_decref(names);
    present_done(&p);
    return status;
}
