/* cmd_bind.c - `coalition bind FILE...`: bind as an integrator and say, surface by surface, what
 * was admitted, and for what was not, which rule refused. */
#include "agent.h"

#include <internal/cause.h>
#include <mosaik/distance.h>
#include <mosaik/retention.h>
#include <mosaik/feed.h>
#include <mosaik/map.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FILES_MAX 32u
/* A linked member answers a reader at once, but it may wait for a certificate. */
#define READ_MS 3000u

static uint32_t bind_read_ms(const struct mk_bond *bond)
{
    return mk_bond_patience_ms(bond, READ_MS, 4);
}

struct bind_input {
    struct words words; /* FILE... */
    struct reach reach;
    bool write;
};

static void bind_parse(struct bind_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        OPTIONS_IDENTITY(&in->reach),
        OPTION_EXPECT(&in->reach),
        {"write", 'w', NULL, "Also request write access", .given = &in->write},
        OPTION_TIMEOUT(&in->reach, "each component"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE...",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = FILES_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->reach.expect != NULL && in->words.n > 1)
        wrong_usage("--expect pins one file, so give only one");
}

/* --- one surface ------------------------------------------------------------------------ */

struct tried {
    struct mk_feed *feed;
    bool empty, done, retired;
    char text[420];
};

/* The library words a denial as a missing majority. */
static void bind_note_failure(struct tried *t, int err, const struct mk_fault *fault)
{
    struct mk_fault plain = fault != NULL ? *fault : (struct mk_fault){};

    mk_fault_reword_denial(&plain);
    snprintf(t->text, sizeof t->text, "%s", plain.text[0] != '\0' ? plain.text : mk_strerror(err));
}

static void bind_stream_item(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct tried *t = mk_feed_owner(f);

    (void)index;
    (void)item;
    t->done = true;
}

static void bind_stream_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct tried *t = mk_feed_owner(f);

    bind_note_failure(t, status, fault);
    t->retired = status == MK_ERETIRED;
    t->done = true;
}

/* A stream without commits sends nothing, so being served is the whole answer. */
static bool bind_tried_done(void *arg)
{
    const struct tried *t = arg;
    struct mk_feed_cursor served;

    return t->done || (t->empty && mk_feed_cursor(t->feed, &served));
}

/** "admitted", or which rule refused. */
static void bind_try_read(struct agent *a, struct mk_bond *bond, const struct mk_surface_spec *spec,
                          struct tried *t)
{
    static const struct mk_feed_cbs cbs = {.item = bind_stream_item, .ended = bind_stream_ended};
    struct mk_fault fault = {{0}};
    struct mk_str said;
    struct mk_map *m;
    int rv;

    if (mk_surface_keyed(spec->kind)) {
        mk_map_open(bond, &m, spec, NULL, NULL);
        rv = mk_map_wait(m, 0, bind_read_ms(bond), &fault);
        t->retired = rv == MK_ERETIRED;
        if (rv != 0)
            bind_note_failure(t, rv, &fault);
        mk_map_close(m);
    } else {
        mk_feed_open(bond, &t->feed, spec, &(struct mk_feed_options){.from = MK_FEED_OLDEST}, &cbs,
                     t);
        /* No item within the time is no refusal: the stream may be silent. */
        if (!mk_loop_run_until(a->loop, bind_tried_done, t, bind_read_ms(bond)) &&
            mk_bond_said(bond, 0, &said))
            snprintf(t->text, sizeof t->text, "%.*s", (int)said.n, said.p);
        mk_feed_close(t->feed);
    }
    if (t->text[0] == '\0')
        snprintf(t->text, sizeof t->text, "admitted");
}

/** By an empty command; a query would not tell, for who may not write may still ask. */
static void bind_try_write(struct mk_bond *bond, struct tried *t)
{
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    struct mk_fault fault = {{0}};
    int rv = mk_execute_wait(bond, &outcome, MK_BYTES(NULL, 0), MK_STEP_COMMITTED,
                             bind_read_ms(bond), &arena, &fault);
    bool machine = rv == MK_EREFUSED && !mk_cause_denies_access(mk_cause_of(rv, &fault));

    /* Whatever the machine thinks of an empty command: it came past the door. */
    if (rv == 0 || rv == MK_ESTALE || machine)
        snprintf(t->text, sizeof t->text, "admitted");
    else
        bind_note_failure(t, rv, &fault);
    mk_arena_done(&arena);
}

/* --- one component -------------------------------------------------------------------------- */

static const char *const state_names[] = {"resolving", "connecting", "ready", "failed"};

/** What the member that reaches back furthest promises and still has; null when none says. */
static json_t *bind_retention_json(struct mk_bond *bond, const struct mk_surface_spec *spec,
                                   bool *ret_empty)
{
    struct mk_retained v[MK_ROSTER_MAX];
    size_t n = 0;

    if (mk_retention_wait(bond, spec, bind_read_ms(bond), v, &n, NULL) != 0)
        return json_null();
    *ret_empty = true;
    for (size_t i = 0; i < n; i++)
        *ret_empty &= v[i].index == 0;
    return json_pack("{s:I, s:I, s:I, s:I, s:i}", "oldest", (json_int_t)v[0].oldest, "commits",
                     (json_int_t)v[0].promised.commits, "ms", (json_int_t)v[0].promised.ms, "bytes",
                     (json_int_t)v[0].promised.bytes, "members", (int)n);
}

static json_t *bind_surfaces_json(struct agent *a, struct mk_bond *bond, const struct component *c,
                                  const struct bind_input *in)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < c->n_surfaces; i++) {
        struct mk_id id = mk_surface_id(&c->surfaces[i], &c->reference.stable_id);
        struct tried t = {0}, w = {0};
        json_t *s = json_object();

        json_object_set_new(s, "name", json_string(c->surfaces[i].name));
        json_object_set_new(s, "kind", json_string(mk_surface_kind_name(c->surfaces[i].kind)));
        json_object_set_new(s, "surface", json_id(&id));
        json_object_set_new(s, "retention", bind_retention_json(bond, &c->surfaces[i], &t.empty));
        bind_try_read(a, bond, &c->surfaces[i], &t);
        json_object_set_new(s, "read", json_string(t.text));
        if (t.retired)
            json_object_set_new(s, "retired", json_true());
        if (in->write)
            bind_try_write(bond, &w);
        json_object_set_new(s, "write", in->write ? json_string(w.text) : json_null());
        json_array_append_new(list, s);
    }
    return list;
}

/** Why a component that is bound shows no surface; empty where it does. */
static const char *bind_no_surface(const struct component *c)
{
    if (c->n_surfaces > 0)
        return "";
    return c->organism == NULL && !c->is_module
               ? "no surface is known here: add its `config` to the coalition file"
               : "its file declares no surface";
}

/** Was a write asked for and not admitted? */
static bool bind_write_refused(const json_t *surfaces)
{
    for (size_t i = 0; i < json_array_size(surfaces); i++) {
        const char *said = json_string_value(json_object_get(json_array_get(surfaces, i), "write"));

        if (said != NULL && strcmp(said, "admitted") != 0)
            return true;
    }
    return false;
}

/** *ret_status: 0, or the exit status that it deserves. */
static json_t *bind_component_json(struct agent *a, const struct component *c,
                                   const struct bind_input *in, int *ret_status)
{
    struct mk_fault fault = {{0}};
    struct mk_bond_status st = {0};
    struct mk_bond *bond = NULL;
    json_t *o = json_object();
    int rv = mk_bond_open(a->net, &bond, &c->reference, &fault);

    json_object_set_new(o, "component", json_text(c->reference.label));
    json_object_set_new(o, "stable_id", json_id(&c->reference.stable_id));
    if (rv == 0)
        rv = mk_bond_wait(bond, in->reach.timeout_ms, &fault);
    mk_fault_reword_denial(&fault);
    if (rv == 0) {
        json_object_set_new(o, "surfaces", bind_surfaces_json(a, bond, c, in));
        snprintf(fault.text, sizeof fault.text, "%s", bind_no_surface(c));
    } else
        json_object_set_new(o, "surfaces", json_array());
    if (bond != NULL)
        mk_bond_status(bond, &st);
    else
        st.state = MK_BOND_FAILED;
    json_object_set_new(o, "state", json_string(state_names[st.state]));
    json_object_set_new(o, "text", json_string(fault.text));
    json_object_set_new(o, "deployment", json_id(&st.deployment));
    json_object_set_new(o, "version", json_integer((json_int_t)st.version));
    json_object_set_new(o, "epoch", json_integer((json_int_t)st.epoch));
    json_object_set_new(o, "certified_ms",
                        st.certified_ms > 0 ? json_integer((json_int_t)st.certified_ms)
                                            : json_null());
    json_object_set_new(o, "members", json_integer(st.members));
    json_object_set_new(o, "linked", json_integer(st.linked));
    mk_bond_close(bond);
    *ret_status = bind_write_refused(json_object_get(o, "surfaces")) ? STATUS_CHECK : status_of(rv);
    return o;
}

/** The bond to a retired component is ready; only its reads tell. */
static const char *bind_state(const json_t *o)
{
    const json_t *s;
    size_t i;

    json_array_foreach(json_object_get(o, "surfaces"), i, s)
    {
        if (json_is_true(json_object_get(s, "retired")))
            return "retired";
    }
    return shown_at(o, "state");
}

static void bind_print_component(const json_t *o)
{
    const json_t *s;
    size_t i;

    printf("  %-14s %-10s version %lld, epoch %lld, %lld of %lld members linked%s%s\n",
           shown_at(o, "component"), bind_state(o), number_of(o, "version"), number_of(o, "epoch"),
           number_of(o, "linked"), number_of(o, "members"),
           shown_at(o, "text")[0] != '\0' ? "\n    " : "", shown_at(o, "text"));
    json_array_foreach(json_object_get(o, "surfaces"), i, s)
    {
        printf("    %-6s %-16s read: %s", shown_at(s, "kind"), shown_at(s, "name"),
               shown_at(s, "read"));
        if (json_is_string(json_object_get(s, "write")))
            printf("; write: %s", shown_at(s, "write"));
        if (json_is_object(json_object_get(s, "retention")))
            printf("; kept from commit %lld on",
                   number_of(json_object_get(s, "retention"), "oldest"));
        putchar('\n');
    }
}

/** What members showed us, when we judge quotes: null without --attest. */
static json_t *bind_quotes_of(const struct agent *a)
{
    const struct mk_evidence *e;
    json_t *list = json_array();
    struct mk_peer peer;

    if (!a->attests) {
        json_decref(list);
        return json_null();
    }
    for (unsigned i = 0; mk_witness_peer(mk_network_witness(a->net), i, &peer, &e); i++)
        json_array_append_new(list, json_pack("{s:o, s:s, s:s}", "peer", json_id(&peer), "quote",
                                              mk_evidence_name(e), "reason", e->reason));
    return list;
}

static void bind_print_quotes(const struct agent *a, const json_t *quotes)
{
    struct mk_witness_status st;
    const json_t *q;
    size_t i;

    if (!a->attests)
        return;
    mk_witness_status(mk_network_witness(a->net), &st);
    if (!st.intel)
        puts("  !!! THE ROOT OF --attest IS NOT INTEL'S: QUOTES HERE PROVE NOTHING !!!");
    json_array_foreach(quotes, i, q)
    {
        printf("  quote of %.16s: %s%s%s\n", shown_at(q, "peer"), shown_at(q, "quote"),
               shown_at(q, "reason")[0] != '\0' ? ": " : "", shown_at(q, "reason"));
    }
}

/* A component that refused or cannot be bound at all outweighs one that was not reached. */
static int bind_worse_of(int a, int b)
{
    if (a == STATUS_DONE || b == STATUS_DONE)
        return a == STATUS_DONE ? b : a;
    return a == STATUS_TIMEOUT && b == STATUS_TIMEOUT ? STATUS_TIMEOUT : STATUS_CHECK;
}

/** Binds all of one file's components; the exit status of those that are not ready. */
static int bind_file(struct agent *a, const char *path, const struct bind_input *in,
                     json_t *coalitions)
{
    struct component *v;
    json_t *o = json_object(), *components = json_array(), *quotes;
    int all = STATUS_DONE;
    size_t n;

    agent_fetch_all(a, a->fetch_ms);
    n = agent_components(a, &v);
    json_object_set_new(o, "file", json_string(path));
    json_object_set_new(o, "coalition_id", json_id(&a->ids.coalition_id));
    if (!in->words.json)
        printf("%s  %s\n", path, MK_HEX(&a->ids.coalition_id));
    for (size_t i = 0; i < n; i++) {
        int status = STATUS_CHECK;
        json_t *c;

        if (!v[i].reference.has_version0 && !v[i].reference.operator_.some) {
            c = json_pack("{s:o, s:o, s:s, s:s, s:[]}", "component",
                          json_text(v[i].reference.label), "stable_id",
                          json_id(&v[i].reference.stable_id), "state", "failed", "text",
                          "the file states neither its config nor its operator: it cannot be bound",
                          "surfaces");
        } else {
            c = bind_component_json(a, &v[i], in, &status);
        }
        all = bind_worse_of(all, status);
        if (!in->words.json)
            bind_print_component(c);
        json_array_append_new(components, c);
    }
    json_object_set_new(o, "components", components);
    quotes = bind_quotes_of(a);
    if (!in->words.json)
        bind_print_quotes(a, quotes);
    json_object_set_new(o, "quotes", quotes);
    json_array_append_new(coalitions, o);
    return all;
}

int cmd_bind(int argc, char **argv)
{
    struct bind_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    json_t *o = json_object(), *coalitions = json_array();
    int all = STATUS_DONE;
    int rv = 0;

    bind_parse(&in, argc, argv);
    for (unsigned i = 0; rv == 0 && i < in.words.n; i++) {
        struct agent a;

        rv = agent_open_to_read(&a, in.words.v[i], &in.reach);
        if (rv == 0) {
            all = bind_worse_of(all, bind_file(&a, in.words.v[i], &in, coalitions));
            json_object_set_new(o, "peer", json_string(MK_HEX(mk_network_peer(a.net))));
        }
        agent_close(&a);
    }
    json_object_set_new(o, "coalitions", coalitions);
    if (rv == 0 && in.words.json)
        print_json_warned(o);
    else
        json_decref(o);
    return rv != 0 ? rv : all;
}
