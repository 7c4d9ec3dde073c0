/* code_allowed.c - the record of the modules that a node's owner allows (code.h). */
#include "host/code/parts.h"

#include "organism/code.h"

#include <mosaik/text.h>

_Static_assert(CODE_CHAIN_MAX == CODE_MODULES_MAX, "a host can record all that a code map holds");

/* The subjects that node files have named. It stands in for the record in a read-only folder. */
struct allowed_named {
    struct allowed_named *next;
    const char *record;
};

bool code_subject_of(struct code_subject *ret, const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;
    struct coa_code c;

    if (f == NULL || !coa_code_of(&c, f->config.content))
        return false;
    coa_organism_file_ids(f, &ids);
    *ret = (struct code_subject){ids.stable_id, c.module.hash, ids.organism_id};
    return true;
}

static const char *allowed_path_of(struct mk_arena *a, const char *node_file,
                                   const struct mk_id *id, const struct mk_id *first)
{
    const char *name =
        mk_arena_printf(a, CODE_FOLDER "/%s-%s" CODE_RECORD_EXTENSION, MK_HEX(id), MK_HEX(first));

    return mk_files_beside(a, node_file, mk_str_of(name));
}

static const char *allowed_path(struct host_io *io, struct mk_arena *a, const char *node_file,
                                const struct code_subject *s)
{
    const char *own = allowed_path_of(a, node_file, &s->deployment, &s->first);

    return io_has(io, own) ? own : allowed_path_of(a, node_file, &s->stable_id, &s->first);
}

static int allowed_parse(struct mk_ids *ret, const char *path, struct mk_str text,
                         const struct code_subject *s, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_id *v = mk_arena_take(a, CODE_CHAIN_MAX * sizeof *v);
    size_t n = 0;

    for (unsigned number = 1; text.n > 0; number++) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));

        if (line.n == 0 || line.p[0] == '#')
            continue;
        if (n == CODE_CHAIN_MAX || mk_id_unhex(&v[n++], line) != 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "%s:%u: expected the hash of a module, on each of at most %u lines",
                            path, number, CODE_CHAIN_MAX);
    }
    if (n == 0 || !mk_id_eq(&v[0], &s->first))
        return mk_fault(reterr, MK_EMALFORMED, "%s: its first line must be %s", path,
                        MK_HEX(&s->first));
    *ret = (struct mk_ids){v, n};
    return 0;
}

int code_allowed(struct host_io *io, struct mk_ids *ret, const char *node_file,
                 const struct code_subject *s, struct mk_arena *a, struct mk_fault *reterr)
{
    const char *path = allowed_path(io, a, node_file, s);
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    int rv = code_read_file(io, &text, path, &why);

    if (rv == 0) {
        rv = allowed_parse(ret, path, mk_buf_str(&text), s, a, reterr);
    } else if (rv == MK_ENOTFOUND) {
        *ret = (struct mk_ids){0};
        rv = 0;
    } else {
        rv = mk_fault_from(reterr, MK_EIO, &why, "%s", why.text);
    }
    mk_buf_done(&text);
    return rv;
}

int code_allow_chain(struct host_io *io, const char *node_file, const struct code_subject *s,
                     struct mk_ids chain, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    int rv;

    if (chain.n == 0 || !mk_id_eq(&chain.v[0], &s->first))
        return mk_fault(reterr, MK_EINVALID, "the chain of modules must begin with %s",
                        MK_HEX(&s->first));
    if (chain.n > CODE_CHAIN_MAX)
        return mk_fault(reterr, MK_ELIMIT, "an organism has at most %u modules", CODE_CHAIN_MAX);
    mk_buf_put_str(&text, "# The WebAssembly modules that this node may run, oldest first.\n");
    for (size_t i = 0; i < chain.n; i++)
        mk_buf_printf(&text, "%s\n", MK_HEX(&chain.v[i]));
    rv = io_write(io, allowed_path(io, &a, node_file, s), mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    mk_arena_done(&a);
    return rv;
}

int code_allow_apart(struct host_io *io, const char *node_file, const struct code_subject *s,
                     struct mk_ids chain, struct mk_fault *reterr)
{
    const struct code_subject own = {s->deployment, s->first, s->deployment};
    struct mk_arena a = {0};
    const bool exists = io_has(io, allowed_path(io, &a, node_file, &own));

    mk_arena_done(&a);
    return exists ? 0 : code_allow_chain(io, node_file, &own, chain, reterr);
}

int code_allow(struct host_io *io, const char *node_file, const struct code_subject *s,
               const struct mk_id *hash, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct mk_buf longer = {0};
    struct mk_ids chain = {0};
    int rv = code_allowed(io, &chain, node_file, s, &a, reterr);

    if (rv == 0 && !mk_id_among(hash, chain.v, chain.n)) {
        if (chain.n == 0)
            chain = (struct mk_ids){&s->first, 1};
        mk_buf_put(&longer, chain.v, chain.n * sizeof *chain.v);
        if (!mk_id_among(hash, chain.v, chain.n))
            mk_buf_put(&longer, hash, sizeof *hash);
        chain = (struct mk_ids){(const void *)longer.p, longer.n / sizeof *hash};
        rv = code_allow_chain(io, node_file, s, chain, reterr);
    }
    mk_buf_done(&longer);
    mk_arena_done(&a);
    return rv;
}

static bool allowed_was_named(struct host_io *io, const char *record)
{
    const struct allowed_named *x = io->code.named;

    while (x != NULL && !mk_str_is(mk_str_of(x->record), record))
        x = x->next;
    return x != NULL;
}

int code_runnable(struct host_io *io, struct mk_ids *ret, const char *node_file,
                  const struct code_subject *s, bool released, struct mk_arena *a,
                  struct mk_fault *reterr)
{
    const char *record = allowed_path(io, a, node_file, s);
    const int rv = code_allowed(io, ret, node_file, s, a, reterr);

    if (rv != 0 || ret->n > 0)
        return rv;
    if (!allowed_was_named(io, record)) {
        struct allowed_named named = {io->code.named};

        if (released)
            return mk_fault(reterr, MK_EREFUSED,
                            "a release names the WebAssembly module %.16s, which the node's owner "
                            "has not allowed; to allow it, write its full hash to %s",
                            MK_HEX(&s->first), record);
        named.record = mk_arena_printf(&io->code.arena, "%s", record);
        io->code.named = mk_arena_copy(&io->code.arena, &named, sizeof named);
    }
    *ret = (struct mk_ids){mk_arena_copy(a, &s->first, sizeof s->first), 1};
    return 0;
}
