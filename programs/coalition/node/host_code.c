/* host_code.c - see host_code.h. */
#include "host_code.h"
#include "code.h"
#include "agent.h"
#include "code_engine.h"
#include "code_summary.h"
#include "host.h"
#include "present.h"
#include "prompt.h"
#include "target.h"

#include "organism/code.h"
#include "wasm/module.h"

#include <internal/os.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONSENT_GLANCE_MS 3000u /* for a module that is only to be shown */
#define CONSENT_OFFER_MS 10000u /* for one that a proposal names */

/** One organism. */
struct consent_item {
    struct hosted_code code;
    struct mk_ids chain;
    size_t n_allowed; /* of the chain's modules, from its start */
};

struct consenting {
    const struct host_consent *c;
    struct consent_item *v;
    size_t n;
    struct mk_buf accepted; /* struct mk_id */
    bool asks;              /* a person will be asked */
    bool only_shows;
    FILE *out;
    struct mk_env *loop; /* this and the next two are opened when a module is shown */
    struct mk_network *network;
    struct mk_key key;
    struct agent reader; /* of a host that joins; its network is used instead */
    struct mk_arena arena;
};

static void consent_put_abilities(struct mk_buf *out, const char *config)
{
    mk_buf_put_str(out, "A module can read and change its organism's data, within its limits. It "
                        "cannot use this\nmachine's files, keys or network, and cannot change "
                        "other organisms.\n");
    code_engine_put_warning(out, config);
}

/* --- getting a module ------------------------------------------------------------------------- */

struct consent_fetch {
    struct code_fetch fetch;
    struct code_places places[2];
};

static bool consent_find(struct code_fetch *x, struct mk_buf *out, const struct mk_id *hash)
{
    const struct consent_fetch *f = mk_container_of(x, struct consent_fetch, fetch);
    struct mk_fault unused;

    return code_find(out, &f->places[0], hash, &unused) == 0 ||
           code_find(out, &f->places[1], hash, &unused) == 0;
}

/** Keeps the module and its interpreter in the node's directory, and describes it. */
static int consent_get(struct mk_buf *out, const struct hosted_code *code, struct consent_fetch *f,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct wasm_module *m = NULL;
    int rv;

    f->fetch.find = consent_find;
    f->fetch.names = code->hosts;
    rv = code_fetch_wait(&f->fetch, timeout_ms, reterr);
    if (rv == 0)
        rv = wasm_module_read(&m, mk_buf_bytes(&f->fetch.module), reterr);
    if (rv == 0)
        rv = hosted_code_keep(code, &f->fetch, reterr);
    if (rv == 0) {
        code_summary_put(out, m, "  ");
        code_summary_put_run_time(out, m, "  ");
    }
    wasm_module_release(m);
    code_fetch_done(&f->fetch);
    return rv;
}

int host_code_explain(struct mk_buf *out, const struct hosted_code *code,
                      const struct mk_code_sources *from, struct mk_fault *reterr)
{
    struct consent_fetch f = {{*from, code->subject.first},
                              {{program_io(), code->config}, {program_io(), code->config}}};
    struct mk_fault why = {{0}};
    int rv = wasm_engine_load(NULL, reterr);

    if (rv != 0)
        return rv;
    mk_buf_put_str(out, "  Your node would run this WebAssembly module for it:\n");
    rv = consent_get(out, code, &f, CONSENT_OFFER_MS, &why);
    budgets_explain(out, code->config, NULL, code->name);
    consent_put_abilities(out, code->config);
    if (rv == MK_ETIMEDOUT)
        return mk_fault_from(reterr, rv, &why,
                             "%.250s; try again later, or get the module from the operator and add "
                             "--program FILE",
                             why.text);
    return rv != 0 ? mk_fault_from(reterr, rv, &why, "%s", why.text) : 0;
}

/* --- what a running organism has in force ----------------------------------------------------- */

static int consent_is_ticket(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');

    return dot != NULL && strcmp(dot, ".ticket") == 0;
}

/* The node does not run yet, so its key is free. */
static struct reach consent_credentials(struct consenting *x)
{
    const char *dir = target_directory(x->c->config);
    struct reach reach = {.key = x->c->key};
    struct dirent **names = NULL;
    const int n = scandir(dir, &names, consent_is_ticket, alphasort);

    for (int i = 0; i < n; i++) {
        if (reach.n_tickets < MK_COUNT(reach.tickets))
            reach.tickets[reach.n_tickets++] =
                mk_files_join(&x->arena, dir, mk_str_of(names[i]->d_name));
        free(names[i]);
    }
    free(names);
    return reach;
}

/* The proof is checked against the handshake's rosters, so no single member can add a module. */
static int consent_learn_chain(struct consenting *x, struct consent_item *io)
{
    const struct reach reach = consent_credentials(x);
    struct component component;
    struct mk_fault why = {{0}};
    struct code_map map = {0};
    struct mk_bond *bond = NULL;
    struct agent *a = &x->reader;
    struct mk_id *v;
    int rv = 0, status = a->net == NULL ? agent_open(a, x->c->source, &reach) : 0;

    for (size_t i = 0; status == 0 && i < io->code.hosts.n; i++)
        mk_network_hint(a->net, io->code.hosts.v[i].address, NULL);
    if (status == 0)
        status = agent_bond_open(a, MK_HEX(&io->code.subject.stable_id), &component, &bond);
    if (status == 0)
        rv = mk_bond_wait(bond, x->c->timeout_ms, &why);
    if (status == 0 && rv == 0)
        rv = organism_code_fetch(bond, &map, 0, x->c->timeout_ms, &x->arena, &why);
    if (rv == MK_EREFUSED)
        complain(STATUS_DONE,
                 "warning: only admitted peers may read %s, so its upgrades are not known yet; "
                 "after joining, `coalition host agree` shows any later module",
                 io->code.name);
    else if (rv != 0)
        status =
            complain_for(rv, &why, "cannot learn which code %s runs: %s", io->code.name, why.text);
    v = mk_arena_take(&x->arena, (map.n_periods + 1) * sizeof *v);
    for (size_t i = 0; i < map.n_periods; i++)
        v[i] = map.periods[i].module.file.hash;
    if (status == 0 && map.n_periods > 0 && !mk_id_eq(&v[0], &io->code.subject.first))
        status = complain(STATUS_CHECK, "%s began with the module %.16s, but its file names %.16s",
                          io->code.name, MK_HEX(&v[0]), MK_HEX(&io->code.subject.first));
    if (status == 0 && map.n_periods > 0)
        io->chain = (struct mk_ids){v, map.n_periods};
    return status;
}

/* --- asking ----------------------------------------------------------------------------------- */

static bool consent_is_accepted(const struct consenting *x, const struct mk_id *hash)
{
    return mk_id_among(hash, (const void *)x->accepted.p, x->accepted.n / sizeof *hash);
}

static int consent_open_network(struct consenting *x, struct mk_fault *reterr)
{
    int rv = x->loop == NULL ? mk_loop_open(&x->loop, NULL, reterr) : 0;

    if (rv == 0 && x->network == NULL) {
        rv = load_key(&x->key, x->c->key, reterr);
        if (rv == 0)
            rv = mk_network_open(x->loop, &x->network, &(struct mk_network_options){0}, reterr);
    }
    return rv;
}

static uint32_t consent_patience_ms(const struct consenting *x)
{
    return x->asks || x->c->joins ? x->c->timeout_ms : CONSENT_GLANCE_MS;
}

static bool consent_is_here(struct consent_fetch *f)
{
    struct mk_buf bytes = {0};
    const bool is_here = consent_find(&f->fetch, &bytes, &f->fetch.hash);

    mk_buf_done(&bytes);
    return is_here;
}

/* The owner's own node is not asked: it has only the files that are searched here. */
static struct mk_code_sources consent_sources(struct consenting *x, struct hosted_code code)
{
    struct coa_contact *others = mk_arena_take(&x->arena, (code.hosts.n + 1) * sizeof *others);
    struct mk_code_sources from;
    size_t n = 0;

    for (size_t i = 0; i < code.hosts.n; i++) {
        if (!mk_peer_eq(&code.hosts.v[i].peer, &x->key.peer))
            others[n++] = code.hosts.v[i];
    }
    code.hosts = (struct coa_contacts){others, n};
    from =
        hosted_code_sources(&code, x->reader.net != NULL ? x->reader.net : x->network, &x->arena);
    from.as = &x->key;
    return from;
}

/* Whoever names the hash need not wait for the other hosts, since the node can fetch the module. A
 * host that joins must have it, because its node proposes nothing before its member is open. */
static int consent_show(struct consenting *x, const struct hosted_code *code,
                        const struct mk_id *hash)
{
    struct consent_fetch f = {
        {.hash = *hash},
        {{program_io(), code->config, code->file}, {program_io(), .file = x->c->source}}};
    const bool accepted = consent_is_accepted(x, hash), is_here = consent_is_here(&f);
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    int rv = consent_open_network(x, &why);

    f.fetch.from = consent_sources(x, *code);
    if (rv == 0 && x->asks && !is_here && !x->c->joins)
        complain(STATUS_DONE,
                 "Getting the code of %s from the other hosts, to show it. Its author must start "
                 "first. To go on without seeing it, add --accept-code %s",
                 code->name, MK_HEX(hash));
    if (rv == 0 && (is_here || !accepted || x->c->joins))
        rv = consent_get(&text, code, &f, consent_patience_ms(x), &why);
    if (text.n == 0 && (rv == 0 || rv == MK_ETIMEDOUT))
        mk_buf_printf(&text, "  hash         %s\n  %s\n", MK_HEX(hash),
                      rv == 0 ? "The node fetches it from the other hosts." : why.text);
    budgets_explain(&text, code->config, x->c->budgets, code->name);
    (void)fputs(mk_buf_text(&text), x->out);
    mk_buf_done(&text);
    if (rv == MK_ETIMEDOUT && (x->asks || x->c->joins))
        return complain(STATUS_TIMEOUT,
                        "no host has sent the code of %s; try again later, or get the module from "
                        "an owner and add --program FILE",
                        code->name);
    return rv == MK_ETIMEDOUT ? 0 : complain_of(rv, &why);
}

static int consent_show_all(struct consenting *x)
{
    struct mk_buf text = {0};
    int status = 0;

    for (const struct consent_item *o = x->v; status == 0 && o < x->v + x->n; o++) {
        for (size_t i = o->n_allowed; status == 0 && i < o->chain.n; i++) {
            (void)fprintf(
                x->out, "%s %s:\n", o->code.name,
                i + 1 == o->chain.n
                    ? "runs this WebAssembly module"
                    : "ran this WebAssembly module earlier, and needs it for its history");
            (void)fflush(x->out);
            status = consent_show(x, &o->code, &o->chain.v[i]);
        }
    }
    if (status == 0)
        consent_put_abilities(&text, x->c->config);
    (void)fputs(mk_buf_text(&text), x->out);
    (void)fflush(x->out);
    mk_buf_done(&text);
    return status;
}

/** The options that would name the modules that were not named; empty: all were. */
static const char *consent_lacking(struct consenting *x)
{
    struct mk_buf text = {0};

    for (const struct consent_item *o = x->v; o < x->v + x->n; o++) {
        for (size_t i = o->n_allowed; i < o->chain.n; i++) {
            if (!consent_is_accepted(x, &o->chain.v[i]))
                mk_buf_printf(&text, " --accept-code %s", MK_HEX(&o->chain.v[i]));
        }
    }
    return mk_arena_keep(&x->arena, &text).p;
}

static int consent_record(struct consenting *x)
{
    struct mk_fault why = {{0}};
    int rv = 0;

    for (const struct consent_item *o = x->v; rv == 0 && o < x->v + x->n; o++)
        rv = code_allow_chain(program_io(), o->code.config, &o->code.subject, o->chain, &why);
    return complain_of(rv, &why);
}

static int consent_decide(struct consenting *x)
{
    struct mk_fault why = {{0}};
    int status = complain_of(wasm_engine_load(NULL, &why), &why);

    if (status == 0)
        status = consent_show_all(x);
    if (status != 0 || x->only_shows)
        return status;
    if (x->asks && !coa_prompt_ask(stdin, "Run this code?"))
        return complain(STATUS_CHECK, "you have not agreed, so the code is not run");
    if (!x->asks && consent_lacking(x)[0] != '\0')
        return complain(STATUS_USAGE, "%s; if you agree to run it, add%s",
                        x->c->n_accepted > 0 ? "--accept-code does not name all of this code"
                                             : "there is no terminal to ask on",
                        consent_lacking(x));
    return consent_record(x);
}

static void consent_begin(struct consenting *x, const struct host_consent *c, size_t most)
{
    struct mk_id hash;

    code_view_node(c->config);
    *x = (struct consenting){c, .out = c->json ? stderr : stdout};
    x->v = mk_arena_take(&x->arena, (most + 1) * sizeof *x->v);
    x->asks = c->n_accepted == 0 && !c->json && mk_os_is_interactive();
    if (!x->asks) {
        const struct mk_ids given = code_given_hashes();

        mk_buf_put(&x->accepted, given.v, given.n * sizeof *given.v);
    }
    for (unsigned i = 0; i < c->n_accepted; i++) {
        if (mk_id_unhex(&hash, mk_str_of(c->accepted[i])) != 0)
            wrong_usage("--accept-code %s: expected the module's whole hash, 64 hex digits",
                        c->accepted[i]);
        mk_buf_put(&x->accepted, &hash, sizeof hash);
    }
}

static int consent_end(struct consenting *x, int status)
{
    agent_close(&x->reader);
    mk_network_close(x->network);
    mk_loop_free(x->loop);
    mk_key_done(&x->key);
    mk_buf_done(&x->accepted);
    mk_arena_done(&x->arena);
    return status;
}

/** Lists the organism, unless its whole chain is allowed. */
static int consent_add(struct consenting *x, const struct hosted_code *code)
{
    struct consent_item *o = &x->v[x->n];
    struct mk_fault why = {{0}};
    struct mk_ids allowed = {0};
    int status = complain_of(
        code_allowed(program_io(), &allowed, code->config, &code->subject, &x->arena, &why), &why);

    *o = (struct consent_item){*code, {&o->code.subject.first, 1}};
    o->code.hosts = coa_contacts_merge(x->c->hosts, code->hosts, &x->arena);
    if (status == 0 && x->c->joins && (allowed.n == 0 || !path_exists(code->config)))
        status = consent_learn_chain(x, o);
    while (o->n_allowed < mk_min(allowed.n, o->chain.n) &&
           mk_id_eq(&allowed.v[o->n_allowed], &o->chain.v[o->n_allowed]))
        o->n_allowed++;
    x->n += status == 0 && o->n_allowed < o->chain.n;
    return status;
}

int host_consent_to_files(const struct host_consent *c, struct mk_bytes paths)
{
    struct hosted_code code;
    struct consenting x;
    size_t n = 0;
    int status = 0;

    for (size_t at = 0; at < paths.n; at++)
        n += paths.p[at] == '\0';
    consent_begin(&x, c, n);
    for (size_t at = 0; status == 0 && at < paths.n; at += strlen((const char *)paths.p + at) + 1) {
        const char *path = (const char *)paths.p + at;

        status = hosted_code_read(program_io(), &code, c->config, path, &x.arena)
                     ? consent_add(&x, &code)
                     : complain(STATUS_CHECK, "%s has changed; run the command again", path);
    }
    return consent_end(&x, status == 0 && x.n > 0 ? consent_decide(&x) : status);
}

int host_consent_to_waiting(const struct host_consent *c, bool *ret_done, const struct mk_id *hash,
                            bool decides)
{
    struct consenting x;
    struct present p;
    int status = 0;

    (void)present_read(&p, c->config, NULL); /* it lists whatever it can read */
    consent_begin(&x, c, p.n);
    for (const struct present_component *o = p.v; status == 0 && o < p.v + p.n; o++) {
        struct hosted_code code;
        struct mk_fault unused; /* the node reports it */
        struct mk_ids chain;

        if (o->kind == NULL &&
            hosted_code_read(program_io(), &code, c->config, o->file, &x.arena) &&
            hosted_code_chain(&chain, &code, o->release != NULL, &x.arena, &unused) == 0 &&
            chain.n == 0 && (hash == NULL || mk_id_eq(hash, &code.subject.first)))
            status = consent_add(&x, &code);
    }
    *ret_done = hash != NULL && x.n > 0;
    if (*ret_done)
        mk_buf_put(&x.accepted, &x.v->code.subject.first, sizeof(struct mk_id));
    x.asks = x.asks && decides && !*ret_done;
    x.only_shows = !decides || (!x.asks && !*ret_done);
    if (status == 0 && x.n > 0)
        status = consent_decide(&x);
    for (size_t i = 0; status == 0 && i < x.n; i++) {
        if (x.only_shows)
            (void)fprintf(x.out, "%s waits for your consent:\n  coalition host agree NODE %s\n",
                          x.v[i].code.name, MK_HEX(&x.v[i].code.subject.first));
        else
            (void)fprintf(x.out, "You agree, and your node starts %s.\n", x.v[i].code.name);
    }
    present_done(&p);
    return consent_end(&x, *ret_done ? status : 0); /* the proposals still need an answer */
}

/* --- a module that is supplied later ---------------------------------------------------------- */

/* The module is kept even without its interpreter, which another host may have. */
static int consent_keep_given(const char *config, const char *source, const struct mk_id *hash,
                              struct mk_fault *reterr)
{
    const struct code_places at = {program_io(), config, source};
    struct mk_buf bytes = {0};
    int rv = code_copy(config, &at, hash, reterr);

    if (rv == MK_ENOTFOUND && code_find(&bytes, &at, hash, reterr) == 0)
        rv = code_keep(program_io(), config, mk_buf_bytes(&bytes), reterr);
    mk_buf_done(&bytes);
    return rv;
}

int host_code_keep_given(const char *config, const char *source)
{
    struct mk_fault why = {{0}};
    const struct mk_ids given = code_given_hashes();
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < given.n; i++)
        rv = consent_keep_given(config, source, &given.v[i], &why);
    return complain_of(rv, &why);
}
