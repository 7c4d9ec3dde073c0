/* report.c - see report.h and internal/code_status.h. */
#include "node/code/report.h"

#include "node/node.h"

#include <string.h>

static const struct {
    const char *name;
    struct mk_code_problem problem;
} report_states[] = {
    [MK_CODE_RUNNING] = {"running"},
    [MK_CODE_NEEDS_CONSENT] = {"needs consent",
                               {"waits for its owner's consent to the code",
                                "its owner can see and accept it with `coalition host agree NODE`",
                                true}},
    [MK_CODE_FETCHING] = {"fetching",
                          {"lacks the code, and is fetching it",
                           "start a host that has it, or give it with `coalition host start NODE "
                           "--program MODULE`"}},
    [MK_CODE_NEEDS_ENGINE] = {"needs engine",
                              {"lacks the WebAssembly engine",
                               "install it as the node's log says, and restart the node", true}},
    [MK_CODE_COMPILING] = {"compiling",
                           {"is compiling the code", "wait; this happens once for each module"}},
    [MK_CODE_FAILED] = {"failed",
                        {"cannot run the code",
                         "fix the cause that the node's log names, and restart the node", true}},
    [MK_CODE_MISSED] = {"missed upgrade",
                        {"has stopped its member, and waits for its owner's consent to an upgrade",
                         "its owner can see and accept it with `coalition host agree NODE`; a "
                         "quorum of the others works without this member",
                         .lasts = true, .has_member = true}},
    [MK_CODE_CATCHING_UP] = {"catching up",
                             {"has stopped its member until the accepted upgrade is ready to run",
                              "wait; if this lasts, the node's log says why", .has_member = true}},
    [MK_CODE_WITHDRAWN] =
        {"withdrawn",
         {"has stopped its member, because its owner has withdrawn consent from the code",
          "its owner can agree again with `coalition host agree NODE`, or a quorum can replace the "
          "module with `coalition upgrade`",
          .lasts = true, .has_member = true}},
};

void mk_node_set_code_reporter(struct mk_node *n, struct mk_code_reporter *r)
{
    n->code = r;
}

void mk_node_note_unstarted(struct mk_node *n, const struct mk_unstarted *u)
{
    struct mk_unstarted *v = (void *)n->unstarted.p;

    for (size_t i = 0; i < n->unstarted.n / sizeof *v; i++) {
        if (mk_id_eq(&v[i].stable_id, &u->stable_id)) {
            v[i] = *u;
            return;
        }
    }
    mk_buf_put(&n->unstarted, u, sizeof *u);
}

static bool report_is_served(struct mk_node *n, const struct mk_id *stable_id)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        bool has_retired = false;

        (void)mk_group_marker(h->group, &has_retired);
        if (mk_id_eq(&h->stable_id, stable_id) && !has_retired)
            return true;
    }
    return false;
}

static bool report_at(struct mk_node *n, struct mk_code_report *ret, size_t i)
{
    const struct mk_unstarted *v = (const void *)n->unstarted.p;

    for (size_t k = 0; k < n->unstarted.n / sizeof *v; k++) {
        if (report_is_served(n, &v[k].stable_id) || i-- > 0)
            continue;
        *ret = (struct mk_code_report){v[k].component, v[k].deployment, MK_CODE_FAILED,
                                       .why = v[k].why};
        return true;
    }
    *ret = (struct mk_code_report){0};
    return n->code != NULL && n->code->report(n->code, ret, i);
}

static json_t *report_json(const struct mk_code_report *r)
{
    return json_pack("{s:o, s:s, s:o, s:o?}", "component", mk_json_string(r->component), "state",
                     report_states[r->state].name, "module", json_id(&r->module), "revision",
                     r->in_force ? json_integer(r->revision) : NULL);
}

static void report_append(json_t *io, json_t *entry)
{
    if (json_object_get(io, "wasm") == NULL)
        json_object_set_new(io, "wasm", json_array());
    json_array_append_new(json_object_get(io, "wasm"), entry);
}

void mk_code_put_status(json_t *io, struct mk_node *n)
{
    struct mk_code_report r;

    for (size_t i = 0; report_at(n, &r, i); i++) {
        json_t *entry = report_json(&r);

        json_object_set_new(entry, "deployment", json_id(&r.deployment));
        json_object_set_new(entry, "why", mk_json_string(r.why.text));
        json_object_set_new(entry, "engine", json_pack("s?", r.engine));
        report_append(io, entry);
    }
}

/* The page names no peer and no path, so it has no details. */
void mk_code_put_page(json_t *io, struct mk_node *n)
{
    struct mk_code_report r;

    for (size_t i = 0; report_at(n, &r, i); i++) {
        const struct mk_code_problem *p = &report_states[r.state].problem;
        json_t *entry = report_json(&r);

        json_object_update_new(entry, json_pack("{s:s*, s:s*, s:b}", "problem", p->text, "advice",
                                                p->advice, "lasts", p->lasts));
        report_append(io, entry);
    }
}

bool mk_code_is_ready(struct mk_node *n, struct mk_buf *why)
{
    struct mk_code_report r;
    bool ready = true;

    for (size_t i = 0; report_at(n, &r, i); i++) {
        const struct mk_code_problem *p = &report_states[r.state].problem;

        if (r.state != MK_CODE_RUNNING)
            mk_buf_printf(why, "%s: %s%s%s\n", r.component, p->text, p->has_member ? "; " : "",
                          p->has_member ? p->advice : "");
        ready &= r.state == MK_CODE_RUNNING;
    }
    return ready;
}

bool mk_code_is_reported(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_code_report r;

    for (size_t i = 0; report_at(n, &r, i); i++) {
        if (mk_id_eq(&r.deployment, deployment))
            return true;
    }
    return false;
}

static bool report_says(const json_t *entry, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(entry, key));

    return value != NULL && strcmp(value, text) == 0;
}

const json_t *mk_code_entry_of(const json_t *node, const char *deployment)
{
    const json_t *all = json_object_get(node, "wasm");

    for (size_t i = 0; i < json_array_size(all); i++) {
        if (report_says(json_array_get(all, i), "deployment", deployment))
            return json_array_get(all, i);
    }
    return NULL;
}

const struct mk_code_problem *mk_code_problem_of(const json_t *entry)
{
    for (size_t i = MK_CODE_RUNNING + 1; i < MK_COUNT(report_states); i++) {
        if (report_says(entry, "state", report_states[i].name))
            return &report_states[i].problem;
    }
    return NULL;
}
