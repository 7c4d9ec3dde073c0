/* code_service.c - makes services from chains of modules, and gives them to files (code.h).
 *
 * Machines and parsed files borrow a service, so modules and services are kept until the process
 * ends. Each is made once, and all organisms share an interpreter. */
#include "host/code/parts.h"

#include <mosaik/text.h>

#include <string.h>

struct service_module {
    struct service_module *next;
    struct wasm_module *module;
};
struct service_chain {
    struct service_chain *next;
    struct mk_id digest; /* of its hashes */
    const struct coa_service *service;
};

/* --- modules ---------------------------------------------------------------------------------- */

static struct wasm_module *service_known(struct host_io *io, const struct mk_id *hash,
                                         bool is_interpreter)
{
    for (const struct service_module *x = io->code.modules; x != NULL; x = x->next) {
        if (mk_id_eq(&x->module->id.hash, hash) && x->module->is_interpreter == is_interpreter)
            return x->module;
    }
    return NULL;
}

static void service_remember(struct host_io *io, struct wasm_module *m)
{
    const struct service_module x = {io->code.modules, m};

    io->code.modules = mk_arena_copy(&io->code.arena, &x, sizeof x);
}

/* [content] has these keys besides the author's. */
static int service_check_keys(const struct wasm_module *m, struct mk_fault *reterr)
{
    const struct coa_service *s;
    struct mk_arena a = {0};
    int rv = wasm_service_new(&s, (struct wasm_module *const *)&m, 1, reterr);

    if (rv != 0)
        return rv;
    for (const struct coa_key *k = coa_form_keys(&s->content, &a); k->name != NULL; k++) {
        if (strcmp(k->name, "code") == 0 || mk_str_starts(mk_str_of(k->name), "code."))
            rv = mk_fault(reterr, MK_EMALFORMED, "the content's key `code` is reserved; rename it");
    }
    wasm_service_free(s);
    mk_arena_done(&a);
    return rv;
}

int code_adopt(struct host_io *io, struct wasm_module **ret, struct mk_bytes bytes,
               struct mk_fault *reterr)
{
    const struct mk_id hash = mk_hash(bytes);
    struct wasm_module *m = service_known(io, &hash, false);
    int rv = 0;

    if (m == NULL) {
        rv = wasm_module_read(&m, bytes, reterr);
        if (rv == 0)
            rv = service_check_keys(m, reterr);
        if (rv == 0)
            service_remember(io, m);
        else
            wasm_module_release(m);
    }
    if (rv == 0)
        *ret = m;
    return rv;
}

static int service_load_file(struct wasm_module **ret, const struct code_places *at,
                             const struct mk_id *hash, bool is_interpreter, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    struct mk_buf bytes = {0};
    int rv;

    *ret = service_known(at->io, hash, is_interpreter);
    if (*ret != NULL)
        return 0;
    rv = code_find(&bytes, at, hash, reterr);
    if (rv != 0)
        return rv;
    rv = is_interpreter ? wasm_interpreter_read(ret, mk_buf_bytes(&bytes), &why)
                        : code_adopt(at->io, ret, mk_buf_bytes(&bytes), &why);
    mk_buf_done(&bytes);
    if (rv != 0)
        return mk_fault_from(reterr, rv, &why, "the module %.16s is unusable: %s", MK_HEX(hash),
                             why.text);
    if (is_interpreter)
        service_remember(at->io, *ret);
    return 0;
}

int code_load(struct wasm_module **ret, const struct code_places *at, const struct mk_id *hash,
              struct mk_fault *reterr)
{
    struct wasm_module *m, *interpreter;
    struct mk_fault why = {{0}};
    int rv = service_load_file(&m, at, hash, false, reterr);

    if (rv == 0 && m->interpreter_id.size > 0 && m->interpreter == NULL) {
        rv = service_load_file(&interpreter, at, &m->interpreter_id.hash, true, &why);
        if (rv == 0)
            rv = wasm_module_link(m, interpreter, &why);
        if (rv != 0)
            mk_fault_from(reterr, rv, &why, "the module %.16s needs its interpreter: %s",
                          MK_HEX(hash), why.text);
    }
    if (rv == 0)
        *ret = m;
    return rv;
}

/* --- services --------------------------------------------------------------------------------- */

static int service_make(struct host_io *io, const struct coa_service **ret,
                        struct wasm_module *const *modules, struct mk_ids chain,
                        struct mk_fault *reterr)
{
    struct service_chain made = {io->code.chains,
                                 mk_hash(MK_BYTES(chain.v, chain.n * sizeof *chain.v))};
    int rv;

    for (const struct service_chain *x = io->code.chains; x != NULL; x = x->next) {
        if (mk_id_eq(&x->digest, &made.digest)) {
            *ret = x->service;
            return 0;
        }
    }
    rv = wasm_service_new(&made.service, modules, chain.n, reterr);
    if (rv != 0)
        return rv;
    ((struct coa_service *)made.service)->type =
        mk_arena_printf(&io->code.arena, COA_CODE_TYPE_PREFIX "%s", made.service->type);
    io->code.chains = mk_arena_copy(&io->code.arena, &made, sizeof made);
    *ret = made.service;
    return 0;
}

int code_service(const struct coa_service **ret, const struct code_places *at, struct mk_ids chain,
                 bool link, struct mk_fault *reterr)
{
    struct wasm_module **modules = mk_alloc(chain.n * sizeof(struct wasm_module *));
    int rv = 0;

    for (size_t i = 0; i < chain.n && rv == 0; i++)
        rv = link ? code_load(&modules[i], at, &chain.v[i], reterr)
                  : service_load_file(&modules[i], at, &chain.v[i], false, reterr);
    if (rv == 0)
        rv = service_make(at->io, ret, modules, chain, reterr);
    mk_free(modules);
    return rv;
}

int code_attach(struct coa_organism_file *io, const struct code_places *at, struct mk_ids chain,
                struct mk_fault *reterr)
{
    const char *name = at->file != NULL ? at->file : io->config.name.p;
    const struct coa_service *first, *newest;
    struct wasm_module *const *modules;
    struct coa_code c;
    int rv;

    if (!coa_code_of(&c, io->config.content) ||
        (chain.n > 0 && !mk_id_eq(&chain.v[0], &c.module.hash)))
        return mk_fault(reterr, MK_EINVALID, "%s: its content does not name that module", name);
    if (chain.n == 0)
        chain = (struct mk_ids){&c.module.hash, 1};
    rv = code_service(&first, at, (struct mk_ids){chain.v, 1}, /* link= */ true, reterr);
    if (rv == 0)
        rv = code_service(&newest, at, chain, /* link= */ true, reterr);
    if (rv != 0)
        return rv;
    wasm_service_chain(first, &modules);
    if (modules[0]->id.size != c.module.size)
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s: its neutral form states a wrong size of the module; get the file or "
                        "the handshake again from its operator",
                        name);
    at->io->code.is_in_use = true;
    return coa_code_attach(io, name, first, newest, reterr);
}

void code_cache_done(struct code_cache *c)
{
    for (const struct service_chain *x = c->chains; x != NULL; x = x->next)
        wasm_service_free(x->service);
    for (const struct service_module *x = c->modules; x != NULL; x = x->next)
        wasm_module_release(x->module);
    mk_arena_done(&c->arena);
    *c = (struct code_cache){0};
}

bool code_is_type(const char *type)
{
    return type != NULL && mk_str_starts(mk_str_of(type), COA_CODE_TYPE_PREFIX);
}

struct mk_ids code_chain_of(const struct coa_service *service, struct mk_arena *a)
{
    struct wasm_module *const *chain;
    const size_t n = wasm_service_chain(service, &chain);
    struct mk_id *v = mk_arena_take(a, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = chain[i]->id.hash;
    return (struct mk_ids){v, n};
}
