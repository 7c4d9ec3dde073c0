/* cmd_conflicts.c - `coalition conflicts FILE`: fetches the members' evidence of two histories, and
 * sets it aside (mosaik/conflict.h). */
#include "examined.h"
#include "node_address.h"

#include <mosaik/conflict.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

struct conflicts_input {
    struct words words;
    const char *out, *component, *node;
    bool set_aside;
    const char *key_file;
    struct mk_key key; /* it only signs */
    struct reach reach;
    json_t *files, *dismissed; /* for --json */
};

static void conflicts_parse(struct conflicts_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "Write the evidence into DIR, for `coalition check conflict`",
         .text = &in->out},
        {"set-aside", 0, NULL,
         "Then make the members stop reporting this evidence; they keep the files",
         .given = &in->set_aside},
        {"component", 'c', "NAME", "Only this component", .text = &in->component},
        {"node", 'n', "NODE", "Only this member, named as for `coalition status`",
         .text = &in->node},
        {"key", 'k', "FILE", "The operator's key or a member's", .text = &in->key_file,
         .required = true},
        OPTION_TIMEOUT(&in->reach, "each answer"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE --key FILE [-o DIR] [--set-aside]",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->out == NULL && !in->set_aside)
        wrong_usage("expected -o DIR, --set-aside or both");
}

static int conflicts_fetch(const struct conflicts_input *in, struct agent *a, struct mk_str address,
                           const struct mk_id *deployment, struct mk_fault *fault)
{
    int rv = 0;

    for (unsigned i = 0; rv == 0 && i < MK_CONFLICTS_MAX; i++) {
        struct mk_buf file = {0}, path = {0};

        rv = mk_node_conflict_fetch(a->net, &file, address, deployment, i, &in->key,
                                    in->reach.timeout_ms, fault);
        mk_buf_printf(&path, "%s/%.8s-%.16s-%u.conflict", in->out, MK_HEX(deployment), address.p,
                      i);
        mk_buf_put_u8(&path, 0);
        if (rv == 0)
            rv = write_file((const char *)path.p, mk_buf_bytes(&file), 0644, fault);
        if (rv == 0 && in->words.json)
            json_array_append_new(in->files, json_text(mk_str_of((const char *)path.p)));
        else if (rv == 0)
            puts((const char *)path.p);
        mk_buf_done(&file);
        mk_buf_done(&path);
    }
    return rv == MK_ENOTFOUND ? 0 : rv;
}

static int conflicts_of_member(const struct conflicts_input *in, struct agent *a,
                               const struct health_member *m)
{
    const char *hex = text_at(m->component, "deployment");
    struct mk_fault fault = {{0}};
    struct mk_id deployment;
    int rv = 0;

    if (mk_unhex(deployment.b, sizeof deployment.b, hex, strlen(hex)) != 0)
        return complain(STATUS_TIMEOUT,
                        "member %.16s: no answer; its evidence is in the folder conflicts of its "
                        "state directory",
                        m->address.p);
    if (json_array_size(json_object_get(m->component, "conflicts")) == 0)
        return STATUS_DONE;
    if (in->out != NULL)
        rv = conflicts_fetch(in, a, m->address, &deployment, &fault);
    if (rv == 0 && in->set_aside)
        rv = mk_node_conflicts_set_aside(a->net, m->address, &deployment, &in->key,
                                         in->reach.timeout_ms, &fault);
    if (rv != 0)
        return complain_for(rv, &fault, "member %.16s: %s", m->address.p, fault.text);
    if (in->set_aside && in->words.json)
        json_array_append_new(in->dismissed, json_sprintf("%.64s", m->address.p));
    else if (in->set_aside)
        printf("member %.16s has set its evidence aside\n", m->address.p);
    return STATUS_DONE;
}

/* One member's failure does not keep the others' evidence from being fetched. */
static int conflicts_of_all(struct conflicts_input *in, struct agent *a,
                            const struct examined_committee *v, size_t n, struct mk_str only)
{
    struct mk_survey *survey = mk_survey_new(a->net);
    int worst = STATUS_DONE;

    in->files = json_array();
    in->dismissed = json_array();
    for (size_t i = 0; i < n; i++)
        mk_survey_add(survey, &v[i].component.reference);
    mk_survey_ask(survey, in->reach.timeout_ms);
    for (size_t i = 0; i < n; i++) {
        struct health h;

        health_read(&h, survey, i, &v[i].component.reference,
                    /* any_deployment= */ !v[i].of_release);
        for (const struct health_member *m = h.members; m < h.members + h.n; m++) {
            int status = only.n == 0 || strncmp(only.p, m->address.p, MK_ID_HEX - 1) == 0
                             ? conflicts_of_member(in, a, m)
                             : STATUS_DONE;

            worst = worst == STATUS_DONE ? status : worst;
        }
        health_done(&h);
    }
    mk_survey_free(survey);
    if (in->words.json)
        print_report(json_pack("{s:O, s:O}", "files", in->files, "set_aside", in->dismissed));
    json_decref(in->files);
    json_decref(in->dismissed);
    return worst;
}

int cmd_conflicts(int argc, char **argv)
{
    struct conflicts_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct mk_fault fault = {{0}};
    struct examined_committee one;
    struct mk_str only = {0};
    struct examined e;
    int status;

    conflicts_parse(&in, argc, argv);
    if (load_key(&in.key, in.key_file, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    status = examined_open(&e, in.words.v[0], &in.reach, 0);
    if (status == 0 && e.n_agents == 0)
        status = complain(STATUS_USAGE, "%s runs no component", in.words.v[0]);
    if (status == 0 && in.component != NULL)
        status = examined_find(&e, in.component, &one);
    if (status == 0 && in.node != NULL)
        status = node_address(e.agents, in.words.v[0], in.node, &e.agents->arena, &only);
    if (status == 0 && in.out != NULL && !path_exists(in.out) && mkdir_durably(in.out, 0755) != 0)
        status = complain(STATUS_USAGE, "%s: %s", in.out, strerror(errno));
    if (status == 0 && in.component != NULL)
        status = conflicts_of_all(&in, e.agents, &one, 1, only);
    else if (status == 0)
        status = conflicts_of_all(&in, e.agents, e.v, e.n, only);
    examined_close(&e);
    return status;
}
