/* check_conflict.c - `coalition check conflict FILE... --trust FILE`: whether signed statements of
 * a committee exclude each other, and who signed both (mosaik/conflict.h). */
#include "check.h"
#include "host/components.h"
#include "node/node_guard.h"
#include "node_keys.h"
#include "host/releases.h"

#include <coalition/bind.h>
#include <mosaik/conflict.h>
#include <mosaik/loop.h>
#include <mosaik/replay.h>

#include <stdio.h>

#define STORES_MAX 64u

struct conflict_input {
    struct words words;
    const char *trust, *component, *stores[STORES_MAX];
    unsigned n_stores;
};

struct conflict_case {
    struct mk_inquiry *q;
    struct mk_id deployment;
    struct coa_rule_limits limits; /* of the node that is being read */
    struct mk_env *loop;           /* of the store that is being read */
    bool found;                    /* the deployment in it */
    struct mk_arena arena;
};

static void conflict_parse(struct conflict_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"trust", 0, "FILE",
         "The organism file, coalition file or directory of `up` that states the committee",
         .text = &in->trust, .required = true},
        {"component", 0, "NAME", "The component (default: that of the first file)",
         .text = &in->component},
        {"store", 's', "DIR",
         "Also use what the member with DIR/node.toml has stored; may be repeated",
         .text = in->stores, .count = &in->n_stores, .max = STORES_MAX},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[A [B...]] --trust FILE",
        .options = options,
        .json = JSON_ONE,
        .most = WORDS_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->words.n == 0 && in->n_stores == 0)
        wrong_usage("expected files of evidence, or --store");
}

static int conflict_add_file(struct conflict_case *c, const char *path)
{
    struct mk_fault fault = {{0}};
    struct mk_buf file = {0};
    int status = read_raw_or_hex(path, &file);

    if (status == 0 && mk_inquiry_add(c->q, mk_buf_bytes(&file), &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s: %s", path, fault.text);
    mk_buf_done(&file);
    return status;
}

/* --- stores ----------------------------------------------------------------------------------- */

static int conflict_replay(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct conflict_case *c = arg;
    struct mk_replay_options ro = {o->stable_id, o->deployment, o->roster,
                                   o->machine,   o->trust,      o->acl};
    struct mk_replay *r;
    int rv;

    if (o->replica || c->found || !mk_id_eq(&o->deployment, &c->deployment)) {
        o->machine->ops->free(o->machine);
        return 0;
    }
    node_guard_begin_replay(&c->limits, /* probe_all= */ false);
    rv = mk_replay_open(c->loop, &r, &ro, fault);
    node_guard_end_replay(o->label);
    if (rv != 0)
        return rv;
    c->found = true;
    mk_inquiry_add_store(c->q, r);
    mk_replay_close(r);
    return 0;
}

static int conflict_read_store(struct conflict_case *c, const char *config,
                               const struct coa_node_file *f, struct mk_fault *fault)
{
    const char *dir = mk_files_beside(&c->arena, config, f->dir);
    struct component_use use = {conflict_replay, c};
    struct releases *releases;
    int rv = path_exists(dir)
                 ? store_loop_of_node(&c->loop, dir, config, f, fault) /* opening would make it */
                 : mk_fault(fault, MK_ENOTFOUND, "%s does not exist", dir);

    if (rv != 0)
        return rv;
    c->found = false;
    use.loop = c->loop;
    releases = releases_new(program_io(), config, f, NULL);
    c->limits = f->rules;
    rv = each_component(program_io(), config, f, use, &c->arena, fault);
    releases_scan(releases);
    if (rv == 0)
        rv = releases_start(releases, use, fault);
    releases_free(releases);
    mk_loop_free(c->loop);
    if (rv == 0 && !c->found)
        return mk_fault(fault, MK_ENOTFOUND, "it is no member of that committee");
    return rv;
}

static int conflict_add_store(struct conflict_case *c, const char *member)
{
    const char *config = mk_files_join(&c->arena, member, mk_str_of("node.toml"));
    struct mk_fault fault = {{0}};
    struct coa_node_file f;
    int rv = load_node(&f, config, &fault);

    if (rv == 0) {
        rv = conflict_read_store(c, config, &f, &fault);
        coa_node_file_done(&f);
    }
    return rv == 0 ? 0 : complain_from(STATUS_USAGE, &fault, "%s: %s", member, fault.text);
}

/* --- the verdict ------------------------------------------------------------------------------ */

static int conflict_component(const struct conflict_input *in, struct conflict_case *c,
                              const struct coa_coalition_file *f, struct coa_component *ret)
{
    struct mk_fault fault = {{0}};
    struct mk_id stable_id = MK_ZERO_ID;
    bool known = mk_inquiry_subject(c->q, &c->deployment, &stable_id);
    struct coa_coalition_ids ids;
    struct coa_component *v;
    size_t n, i = 0;

    if (in->component != NULL) {
        if (coa_file_component(ret, f, in->component, &c->arena, &fault) != 0)
            return complain_from(STATUS_USAGE, &fault, "%s: %s", in->trust, fault.text);
    } else {
        coa_coalition_derive(&f->config, &ids, NULL);
        n = coa_file_components(f, &ids, &v, &c->arena);
        while (known && i < n && !mk_id_eq(&v[i].reference.stable_id, &stable_id) &&
               !mk_id_eq(&v[i].reference.roster.deployment, &c->deployment))
            i++;
        if (i == n || (!known && n > 1))
            return complain(STATUS_USAGE,
                            known ? "%s: it does not state the committee that this evidence is of"
                                  : "%s: it has several components; give --component",
                            in->trust);
        *ret = v[i];
    }
    if (!known)
        c->deployment = ret->reference.roster.deployment;
    return 0;
}

static json_t *conflict_signers(const struct mk_conflict *c, enum mk_blame blame)
{
    json_t *list = json_array();

    for (size_t i = 0; i < c->n_signers; i++)
        if (c->signers[i].blame == blame)
            json_array_append_new(list, json_id(&c->signers[i].peer));
    return list;
}

static int conflict_print(const struct conflict_input *in, const struct mk_conflict *c)
{
    bool conflict = c->finding > MK_FINDING_UNDECIDED;
    const char *verdict = conflict                        ? "conflict"
                          : c->finding == MK_FINDING_NONE ? "none"
                                                          : "unknown";
    const char *note = NULL;

    if (!conflict && in->n_stores == 0 && (c->ignored > 0 || c->counted < 2))
        return complain(STATUS_USAGE,
                        "%zu of %zu statements are signed by a quorum of the committee in %s; give "
                        "two that are, with the roster changes up to their epoch",
                        c->counted, c->counted + c->ignored, in->trust);
    if (conflict)
        note = "a member that ran twice, lost its disk or was restored from an older copy looks "
               "the same as one that lied; under a trust, a member's own --store may clear it";
    else if (c->finding == MK_FINDING_UNDECIDED)
        note = "it takes the commits or entries between them; give --store with a member that has "
               "the higher one and reaches back to the lower";
    print_item(json_pack("{s:s, s:s?, s:s?, s:o, s:o, s:o, s:s?}", "verdict", verdict, "kind",
                         !conflict                       ? NULL
                         : c->finding == MK_FINDING_FORK ? "fork"
                                                         : "equivocation",
                         "between", c->what[0] != '\0' ? c->what : NULL, "signed_both",
                         conflict_signers(c, MK_BLAME_GUILTY), "unsure",
                         conflict_signers(c, MK_BLAME_UNSURE), "cleared",
                         conflict_signers(c, MK_BLAME_CLEARED), "note", note),
               in->words.json);
    return conflict ? STATUS_CHECK : c->finding == MK_FINDING_NONE ? STATUS_DONE : STATUS_TIMEOUT;
}

static int conflict_judge(const struct conflict_input *in, struct conflict_case *c,
                          const struct coa_coalition_file *trusted)
{
    struct mk_fault fault = {{0}};
    struct coa_component component = {0};
    struct mk_conflict verdict;
    int status = 0;

    for (unsigned i = 0; i < in->words.n && status == 0; i++)
        status = conflict_add_file(c, in->words.v[i]);
    if (status == 0)
        status = conflict_component(in, c, trusted, &component);
    for (unsigned i = 0; i < in->n_stores && status == 0; i++)
        status = conflict_add_store(c, in->stores[i]);
    if (status != 0)
        return status;
    if (mk_inquiry_judge(c->q, &verdict, &component.reference, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", in->trust, fault.text);
    return conflict_print(in, &verdict);
}

int check_conflict(int argc, char **argv)
{
    struct conflict_input in = {0};
    struct conflict_case c = {0};
    struct coa_coalition_file trusted;
    int status;

    conflict_parse(&in, argc, argv);
    c.q = mk_inquiry_new();
    status = load_bindable(&trusted, in.trust);
    if (status == 0)
        status = conflict_judge(&in, &c, &trusted);
    coa_coalition_file_done(&trusted);
    mk_inquiry_free(c.q);
    mk_arena_done(&c.arena);
    return status;
}
