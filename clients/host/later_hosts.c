/* later_hosts.c - see later_hosts.h. */
#include "host/later_hosts.h"

#include <internal/utf16.h>
#include <mosaik/text.h>

/* Bounds the work on the list. Beyond it, later_hosts_put() drops the oldest lines. */
#define LATER_HOSTS_MAX 1024u

static bool later_is_contact(struct mk_str line)
{
    return line.n > 0 && line.p[0] != '#';
}

int later_hosts_decode(struct mk_str *io_text, const char *path, struct mk_fault *reterr)
{
    if (mk_looks_like_utf16(mk_str_bytes(*io_text)))
        return mk_fault(reterr, MK_EMALFORMED, "%s: it is UTF-16; save it as UTF-8", path);
    *io_text = mk_bytes_str(mk_without_bom(mk_str_bytes(*io_text)));
    return 0;
}

static int later_load(struct host_io *io, struct mk_str *ret, const char *path, struct mk_arena *a,
                      struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    const int rv = io_has(io, path) ? io_read(io, path, &text, reterr) : 0;

    *ret = mk_arena_keep(a, &text);
    return rv != 0 ? rv : later_hosts_decode(ret, path, reterr);
}

static int later_parse(struct coa_contacts *ret, const char *path, struct mk_str text,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    struct coa_contact *v = mk_arena_take(a, LATER_HOSTS_MAX * sizeof *v);
    struct mk_fault why;
    size_t n = 0, at;

    for (unsigned number = 1; text.n > 0; number++) {
        const struct mk_str line = mk_arena_str(a, mk_str_trim(mk_str_cut(&text, '\n')));

        if (!later_is_contact(line))
            continue;
        if (n == LATER_HOSTS_MAX)
            return mk_fault(reterr, MK_EMALFORMED, "%s:%u: more than %u hosts; delete former ones",
                            path, number, LATER_HOSTS_MAX);
        if (coa_contact_parse(&v[n], line, &why) != 0)
            return mk_fault_from(reterr, MK_EMALFORMED, &why, "%s:%u: %s", path, number, why.text);
        v[n].name = mk_arena_str(a, v[n].name);
        n++;
    }
    if (coa_contacts_check((struct coa_contacts){v, n}, &at, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "%s: %s", path, why.text);
    *ret = (struct coa_contacts){v, n};
    return 0;
}

int later_hosts_read(struct host_io *io, struct coa_contacts *ret, const char *dir,
                     struct mk_arena *a, struct mk_fault *reterr)
{
    const char *path = mk_files_join(a, dir, MK_STR(LATER_HOSTS_FILE));
    struct mk_str text;
    const int rv = later_load(io, &text, path, a, reterr);

    return rv != 0 ? rv : later_parse(ret, path, text, a, reterr);
}

static bool later_is_replaced(const struct coa_contact *old, const struct coa_contact *host)
{
    return mk_peer_eq(&old->peer, &host->peer) ||
           (host->name.n > 0 && mk_str_eq(old->name, host->name));
}

/** Copies text without the lines that host replaces, and keeps the owner's comments. */
static void later_put_others(struct mk_buf *out, struct mk_str text, struct coa_contacts old,
                             const struct coa_contact *host)
{
    for (size_t i = 0; text.n > 0;) {
        const struct mk_str line = mk_str_cut(&text, '\n');
        bool keeps = true;

        if (i < old.n && later_is_contact(mk_str_trim(line))) {
            keeps = !later_is_replaced(&old.v[i], host) && old.n - i < LATER_HOSTS_MAX;
            i++;
        }
        if (keeps)
            mk_buf_printf(out, "%.*s\n", (int)line.n, line.p);
    }
}

static bool later_has(struct coa_contacts list, const struct coa_contact *host)
{
    const struct coa_contact *known = coa_contacts_find(list, &host->peer);

    return known != NULL && mk_str_eq(known->name, host->name) &&
           mk_str_eq(known->address, host->address);
}

int later_hosts_put(struct host_io *io, const char *dir, const struct coa_contact *host,
                    struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *path = mk_files_join(&a, dir, MK_STR(LATER_HOSTS_FILE));
    const char *line = coa_contact_text(host, &a);
    struct coa_contacts old = {0};
    struct coa_contact checked;
    struct mk_buf out = {0};
    struct mk_str text;
    int rv = coa_contact_parse(&checked, mk_str_of(line), reterr);

    if (rv == 0)
        rv = later_load(io, &text, path, &a, reterr);
    if (rv == 0)
        rv = later_parse(&old, path, text, &a, reterr);
    if (rv == 0 && !later_has(old, &checked)) {
        later_put_others(&out, text, old, &checked);
        mk_buf_printf(&out, "%s\n", line);
        rv = io_write(io, path, mk_buf_bytes(&out), reterr);
    }
    mk_buf_done(&out);
    mk_arena_done(&a);
    return rv;
}
