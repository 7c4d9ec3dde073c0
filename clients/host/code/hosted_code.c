/* hosted_code.c - see hosted_code.h. It also has code_offer() of code_fetch.h.
 *
 *   FOLDER/code/<deployment>-<hash>.offered   an empty file for each offer */
#include "host/code/hosted_code.h"
#include "host/later_hosts.h"

#include <coalition/bind.h>
#include <mosaik/display.h>
#include <mosaik/text.h>

#define HOSTED_OFFERED ".offered"
#define HOSTED_ALLOWED ".allowed"

bool hosted_code_of(struct host_io *io, struct hosted_code *ret, const char *config,
                    const char *path, const struct coa_organism_file *f, struct mk_arena *a)
{
    struct coa_contacts later = {0};
    struct coa_organism_ids ids;
    struct code_subject subject;

    if (!code_subject_of(&subject, f))
        return false;
    coa_organism_file_ids(f, &ids);
    (void)later_hosts_read(io, &later, io_folder_of(a, config), a, NULL); /* the node warns of it */
    *ret = (struct hosted_code){
        io,
        config,
        path != NULL ? mk_arena_str(a, mk_str_of(path)).p : NULL,
        mk_display_text(a, f->config.name).p,
        subject,
        ids.organism_id,
        .committee = coa_contacts_merge(f->notes.committee, (struct coa_contacts){0}, a),
        .hosts = coa_contacts_merge(later, coa_contacts_merge(f->peers, f->notes.committee, a), a),
        .operator_ = f->notes.operator};
    return true;
}

bool hosted_code_read(struct host_io *io, struct hosted_code *ret, const char *config,
                      const char *file, struct mk_arena *a)
{
    struct coa_coalition_file f = {0};
    const bool found = coa_file_open(&f, file, io->loader, NULL) == 0 && f.alone != NULL &&
                       hosted_code_of(io, ret, config, file, f.alone, a);

    coa_coalition_file_done(&f);
    return found;
}

/** The HASH of each file ID-HASH with that suffix; lent from a. */
static struct mk_ids hosted_list(struct host_io *io, const char *config, const struct mk_id *id,
                                 const char *suffix, struct mk_arena *a)
{
    const struct mk_files_entries all =
        mk_files_list(io->files, mk_files_beside(a, config, MK_STR(CODE_FOLDER)), a);
    struct mk_id *v = mk_arena_take(a, (all.n + 1) * sizeof *v);
    size_t count = 0;

    for (size_t i = 0; i < all.n; i++) {
        struct mk_str name = mk_str_of(all.v[i].name);
        const size_t digits = MK_ID_HEX - 1;

        if (mk_str_skip(&name, MK_HEX(id)) && mk_str_skip(&name, "-") && name.n > digits &&
            mk_str_is((struct mk_str){name.p + digits, name.n - digits}, suffix))
            count += mk_id_unhex(&v[count], (struct mk_str){name.p, digits}) == 0;
    }
    return (struct mk_ids){v, count};
}

int hosted_code_chain(struct mk_ids *ret, const struct hosted_code *c, bool of_release,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    const int rv = code_allowed(c->io, ret, c->config, &c->subject, a, reterr);

    if (rv == 0 && ret->n == 0 && !of_release &&
        hosted_list(c->io, c->config, &c->subject.stable_id, HOSTED_ALLOWED, a).n == 0)
        *ret = (struct mk_ids){mk_arena_copy(a, &c->subject.first, sizeof c->subject.first), 1};
    return rv;
}

struct mk_code_sources hosted_code_sources(const struct hosted_code *c, struct mk_network *network,
                                           struct mk_arena *a)
{
    struct mk_str *peers = mk_arena_take(a, (c->hosts.n + 1) * sizeof *peers);

    for (size_t i = 0; i < c->hosts.n; i++)
        peers[i] = c->hosts.v[i].address;
    return (struct mk_code_sources){network, NULL, c->deployment, peers, c->hosts.n};
}

int hosted_code_keep(const struct hosted_code *c, const struct code_fetch *x,
                     struct mk_fault *reterr)
{
    const int rv = x->interpreter.n > 0
                       ? code_keep(c->io, c->config, mk_buf_bytes(&x->interpreter), reterr)
                       : 0;

    return rv != 0 ? rv : code_keep(c->io, c->config, mk_buf_bytes(&x->module), reterr);
}

/* The file is looked for first, so that asking for an unknown hash reads no module. */
bool hosted_code_load(struct mk_buf *out, const struct code_places *at, struct mk_ids modules,
                      const struct mk_id *hash)
{
    struct mk_buf bytes = {0};
    struct mk_fault unused;
    const bool is_here = modules.n > 0 && code_find(&bytes, at, hash, &unused) == 0;
    const bool belongs = is_here && (mk_id_among(hash, modules.v, modules.n) ||
                                     code_is_interpreter_of(at, hash, modules));

    if (belongs)
        mk_buf_put(out, bytes.p, bytes.n);
    mk_buf_done(&bytes);
    return belongs;
}

struct mk_ids hosted_code_offers(struct host_io *io, const char *config,
                                 const struct mk_id *deployment, struct mk_arena *a)
{
    return hosted_list(io, config, deployment, HOSTED_OFFERED, a);
}

int code_offer(struct host_io *io, const char *node_file, const struct mk_id *deployment,
               const struct mk_id *hash, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *name =
        mk_arena_printf(&a, CODE_FOLDER "/%s-%s" HOSTED_OFFERED, MK_HEX(deployment), MK_HEX(hash));
    const int rv =
        io_write(io, mk_files_beside(&a, node_file, mk_str_of(name)), MK_BYTES("", 0), reterr);

    mk_arena_done(&a);
    return rv;
}
