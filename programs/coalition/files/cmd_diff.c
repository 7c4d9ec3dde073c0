/* cmd_diff.c - `coalition diff`: which rotation is this, and what does it take? */
#include "program.h"

#include <coalition/report.h>

#include <stdio.h>

static void diff_print_list(const char *title, const json_t *list)
{
    size_t i;
    json_t *text;

    if (json_array_size(list) > 0)
        printf("%s\n", title);
    json_array_foreach(list, i, text) printf("  %zu. %s\n", i + 1, json_string_value(text));
}

static void diff_print_text(const json_t *d)
{
    size_t i;
    json_t *o;

    if (json_is_string(json_object_get(d, "stop")))
        printf("stop: %s\n", text_at(d, "stop"));
    printf("fingerprint: %s\nrepublish: %s\n",
           flag_at(d, "fingerprint_changes") ? "changes" : "stands", text_at(d, "republish"));
    json_array_foreach(json_object_get(d, "rotations"), i, o)
        printf("  %s: %s\n", text_at(o, "kind"), text_at(o, "component"));
    json_array_foreach(json_object_get(d, "moves"), i, o)
    {
        const char *old = json_string_value(json_object_get(o, "old"));
        const char *new = json_string_value(json_object_get(o, "new"));

        printf("%s\n  - %s\n  + %s\n", text_at(o, "id"), old != NULL ? old : "none",
               new != NULL ? new : "none");
    }
    diff_print_list("whom to advise", json_object_get(d, "advise"));
    diff_print_list("steps", json_object_get(d, "steps"));
}

static int diff_print(const struct coa_coalition_file *before,
                      const struct coa_coalition_file *after, bool json)
{
    struct mk_buf text = {0};
    enum coa_diff verdict = coa_file_diff(&text, before, after);
    json_t *d = json_loadb((const char *)text.p, text.n, 0, NULL);

    if (json)
        print_json_warned(json_incref(d));
    else
        diff_print_text(d);
    json_decref(d);
    mk_buf_done(&text);
    return verdict == COA_DIFF_STOP ? STATUS_CHECK : STATUS_DONE;
}

int cmd_diff(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "OLD NEW",
        .json = JSON_ONE,
        .least = 2,
        .most = 2,
    };
    struct words in = {0};
    struct coa_coalition_file before = {0}, after = {0};
    int status;

    parse_command(&in, &syntax, argc, argv);
    status = load_bindable(&before, in.v[0]);
    if (status == 0)
        status = load_bindable(&after, in.v[1]);
    if (status == 0 && (before.lattice != NULL || after.lattice != NULL ||
                        (before.alone == NULL) != (after.alone == NULL)))
        status = complain(STATUS_USAGE, "%s, %s: give two coalition files or two organism files",
                          in.v[0], in.v[1]);
    if (status == 0)
        status = diff_print(&before, &after, in.json);
    coa_coalition_file_done(&before);
    coa_coalition_file_done(&after);
    return status;
}
