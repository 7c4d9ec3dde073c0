/* service_tool.c - the real world behind a service's command (coalition/tool.h). */
#include "code.h"
#include "service_commands.h"
#include "confirm.h"
#include "target_words.h"
#include "trace.h"

#include <mosaik/url.h>
#include <mosaik/files.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** What the command was lent: a file's bytes, a key, or the agent of a coalition file. */
struct held {
    struct held *next;
    struct mk_buf bytes;
    struct mk_key key;
    const char *file; /* of the agent; NULL: there is none, or it did not open */
    struct agent agent;
};

struct tool {
    struct coa_tool base;
    struct service_call *call;
    uint64_t deadline;
    struct mk_bond *traced;
    struct held *held;
};
#define TOOL_OF(t) mk_container_of(t, struct tool, base)

static struct held *tool_hold(struct coa_tool *t)
{
    struct held *h = mk_arena_take(&t->arena, sizeof *h);

    h->next = TOOL_OF(t)->held;
    return TOOL_OF(t)->held = h;
}

static const char *tool_word(const struct coa_tool *t, const char *name, unsigned i)
{
    const struct service_call *call = TOOL_OF(t)->call;
    const struct usage *u = usage_find(&call->usage, name) >= 0 ? &call->usage : &call->common;
    int at = usage_find(u, name);

    return at >= 0 && i < u->v[at].n_given ? u->v[at].given[i] : NULL;
}

static int tool_fail(struct coa_tool *t, int err, const struct mk_fault *fault)
{
    (void)t;
    return err != 0 ? complain_of(err, fault) : 0;
}

static void tool_note(struct coa_tool *t, const char *text)
{
    (void)t;
    complain(STATUS_DONE, "%s", text);
}

static int tool_read(struct coa_tool *t, const char *path, bool secret, struct mk_bytes *ret)
{
    struct held *h = tool_hold(t);
    struct mk_fault fault = {{0}};
    struct stat st;

    if (secret && stat(path, &st) == 0 && !mk_files_is_private(st.st_mode, st.st_uid))
        return complain(STATUS_USAGE, "%s: others may read this secret; make it 0600", path);
    if (secret)
        mk_buf_reserve(&h->bytes, 256u << 10); /* a buffer that grows leaves copies behind */
    if (read_named(path, &h->bytes, &fault) != 0)
        return complain_of(MK_EINVALID, &fault);
    *ret = mk_buf_bytes(&h->bytes);
    return 0;
}

static int tool_write(struct coa_tool *t, const char *path, bool secret, struct mk_bytes content)
{
    struct mk_fault fault = {{0}};
    int rv = secret ? write_secret(path, content, &fault) : write_file(path, content, 0644, &fault);

    return tool_fail(t, rv, &fault);
}

static int tool_key(struct coa_tool *t, const char *path, const struct mk_key **ret)
{
    struct held *h = tool_hold(t);
    struct mk_fault fault = {{0}};
    int rv = load_key(&h->key, path, &fault);

    if (rv == 0)
        *ret = &h->key;
    return tool_fail(t, rv, &fault);
}

static uint32_t tool_left_ms(const struct coa_tool *t)
{
    return left_until(TOOL_OF(t)->deadline);
}

/* Every file must have the pin, except one that another argument names, such as a successor's. */
static const char *tool_pin_of(const struct coa_tool *t, const char *file)
{
    const struct usage *u = &TOOL_OF(t)->call->usage;
    const struct usage_item *pinned = target_pinned_word(u);
    bool is_another = false;

    for (const struct usage_item *item = u->v; item < u->v + u->n; item++) {
        if (item->n_given == 0 || strcmp(item->given[0], file) != 0)
            continue;
        if (item == pinned)
            return tool_word(t, "--expect", 0);
        is_another = true;
    }
    return is_another ? NULL : tool_word(t, "--expect", 0);
}

static int tool_check_record(const struct coa_tool *t, const struct agent *a)
{
    struct mk_fault fault = {{0}};

    if (a->pin == COA_PIN_NONE || tool_word(t, "--deployment", 0) == NULL ||
        coa_pin_check_chronicle_record(&a->file, &fault) == 0)
        return 0;
    return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
}

/** One agent a file, all on one loop. */
static int tool_agent(struct coa_tool *t, const char *file, struct agent **ret)
{
    struct reach *reach = &TOOL_OF(t)->call->reach;
    struct held *h = TOOL_OF(t)->held;
    int status = 0;

    while (h != NULL && (h->file == NULL || strcmp(h->file, file) != 0))
        h = h->next;
    if (h == NULL) {
        reach->loop = t->loop;
        h = tool_hold(t);
        reach->key = tool_word(t, "--key", 0);
        reach->expect = tool_pin_of(t, file);
        status = agent_open(&h->agent, file, reach);
        if (status == 0)
            status = tool_check_record(t, &h->agent);
        h->file = status == 0 ? mk_arena_str(&t->arena, mk_str_of(file)).p : NULL;
    }
    if (status == 0) {
        *ret = &h->agent;
        t->network = h->agent.net;
    }
    return status;
}

static int tool_coalition(struct coa_tool *t, const char *file)
{
    struct agent *a = NULL;
    int status = tool_agent(t, file, &a);

    if (status == 0)
        t->coalition = &a->file;
    return status;
}

/** The file's only component, or its only organism of the type that the command is named after. */
static const struct component *tool_implied(struct agent *a, struct mk_str command)
{
    const struct mk_str type = mk_str_cut(&command, ' ');
    struct component *all, *found = NULL;
    size_t n = agent_components(a, &all), matches = 0;

    for (size_t i = 0; i < n; i++) {
        const struct coa_organism_file *o = all[i].organism;

        if (n == 1 || (o != NULL && mk_str_eq(o->content_type, type))) {
            found = &all[i];
            matches++;
        }
    }
    return matches == 1 ? found : NULL;
}

/* A file has no names of roles, and an upgrade may have added some. */
static void tool_learn_roles(struct coa_tool *t, const char *file, struct mk_bond *bond)
{
    const char *role = coa_tool_word_or(t, "--as", "");
    struct coa_organism_file known = *t->organism;
    struct mk_fault why = {{0}};

    if (role[strspn(role, "0123456789")] == '\0' || !coa_code_of(NULL, known.config.content))
        return;
    if (code_running_service(&known.service, bond, file, tool_left_ms(t) / 2 + 1, &why) == 0)
        t->organism = mk_arena_copy(&t->arena, &known, sizeof known);
    else
        complain_from(
            STATUS_DONE, &why,
            "warning: cannot read the module's roles: %s; try again, or give --as the role's "
            "number, from 0",
            why.text);
}

static int tool_bond(struct coa_tool *t, const char *file, const char *name, struct mk_bond **ret)
{
    struct tool *tool = TOOL_OF(t);
    struct component c;
    struct agent *a = NULL;
    char hex[MK_ID_HEX];
    int status = tool_agent(t, file, &a);

    if (status != 0)
        return status;
    if (name == NULL) {
        const struct mk_str command = mk_str_of(tool->call->command->name);
        const struct component *implied = tool_implied(a, command);

        if (implied == NULL) {
            agent_fetch_all(a, tool_left_ms(t));
            implied = tool_implied(a, command);
        }
        if (implied == NULL)
            return complain(
                STATUS_USAGE, "%s: this is a coalition file; give the organism's %s", file,
                usage_find(&tool->call->usage, "ROLE") >= 0 ? "role after it" : "own file");
        name = mk_id_hex(&implied->reference.stable_id, hex);
    }
    status = agent_bond_by(a, name, &TOOL_OF(t)->deadline, &c, ret);
    if (status != 0)
        return status;
    t->coalition = &a->file;
    t->organism = c.organism;
    if (c.organism != NULL && strcmp(tool->call->command->name, "enrol") == 0)
        tool_learn_roles(t, file, *ret);
    if (tool->call->reach.trace) {
        tool->traced = *ret;
        trace_begin(*ret, &tool->call->reach, tool_left_ms(t));
    }
    return 0;
}

/** The course of the write, once; NULL without --trace. */
static json_t *tool_trace(struct tool *tool)
{
    struct mk_bond *bond = tool->traced;

    tool->traced = NULL;
    return bond != NULL ? trace_end(bond, &tool->call->reach, left_until(tool->deadline)) : NULL;
}

static void tool_print(struct coa_tool *t, struct mk_bytes line)
{
    struct tool *tool = TOOL_OF(t);
    json_t *o = NULL;

    if (t->json && tool->traced != NULL)
        o = json_loadb((const char *)line.p, line.n, 0, NULL);
    if (o != NULL) {
        json_object_set_new(o, "trace", tool_trace(tool));
        (t->reports ? print_report : print_json)(o);
    } else if (t->json && t->reports) {
        complain_hold_report(mk_bytes_str(line));
    } else {
        complain_release_report();
        printf("%.*s\n", (int)line.n, line.n > 0 ? (const char *)line.p : "");
    }
    flush_output();
}

/* What a usage calls URL must be one, and so must a store or a log's copy that is no folder. A web
 * page's origin may have any scheme. */
static bool tool_is_url(const struct usage_item *item, const char *given)
{
    const char *kind = item->value != NULL ? item->value : item->name;

    if (strcmp(kind, "URL") == 0)
        return strcmp(item->name, "--origin") != 0;
    return (strcmp(kind, "SOURCE") == 0 || strcmp(kind, "STORE") == 0) &&
           strstr(given, "://") != NULL;
}

static int tool_start(struct tool *tool)
{
    const struct usage *u = &tool->call->usage;
    const struct usage_item *pinned = target_pinned_word(u);
    const char *expect = tool_word(&tool->base, "--expect", 0);
    int status;

    if (pinned != NULL && pinned->n_given > 1 && expect != NULL)
        return coa_tool_misuse(&tool->base, "--expect pins one file, so give only one");
    for (const struct usage_item *item = u->v; item < u->v + u->n; item++) {
        for (unsigned i = 0; i < item->n_given; i++) {
            const char *given = item->given[i];
            const char *why = tool_is_url(item, given) ? mk_url_refusal(mk_str_of(given)) : NULL;

            if (why != NULL)
                return coa_tool_misuse(&tool->base, "%s: %s", item->name, why);
        }
    }
    status = target_resolve(tool->call);
    if (status == 0 && expect != NULL && pinned != NULL && pinned->n_given > 0 &&
        tool->call->pin_is_implied)
        status = agent_check_pin_early(pinned->given[0], expect);
    if (status == 0)
        status = confirm_command(tool->call->command->name, u);
    return status != 0 ? status : tool->call->command->run(&tool->base);
}

int service_tool_run(struct service_call *call)
{
    static const struct coa_tool_ops ops = {tool_word,      tool_read,     tool_write, tool_key,
                                            tool_bond,      tool_left_ms,  tool_print, tool_fail,
                                            tool_coalition, service_spawn, tool_note};
    struct tool tool = {.base = {.ops = &ops,
                                 .name = call->family,
                                 .json = call->json,
                                 .max_age_ms = call->reach.max_age_ms},
                        .call = call,
                        .deadline = deadline_in(call->reach.timeout_ms)};
    struct mk_fault fault;
    int rv = mk_loop_open(&tool.base.loop, NULL, &fault);
    int status = rv == 0 ? tool_start(&tool) : complain_of(rv, &fault);
    json_t *course = status == 0 && !call->json ? tool_trace(&tool) : NULL;

    trace_print(course);
    json_decref(course);
    for (struct held *h = tool.held; h != NULL; h = h->next) {
        agent_close(&h->agent);
        mk_key_done(&h->key);
        if (h->bytes.p != NULL)
            mk_wipe(h->bytes.p, h->bytes.n);
        mk_buf_done(&h->bytes);
    }
    mk_loop_free(tool.base.loop);
    mk_arena_done(&tool.base.arena);
    return status;
}
