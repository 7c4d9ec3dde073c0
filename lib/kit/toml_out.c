/* toml_out.c - see toml_out.h. */
#include "toml_out.h"

#include <internal/choices.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

static void toml_escape(struct mk_buf *out, struct mk_str text)
{
    struct mk_buf quoted = {0};

    mk_print_json_str(&quoted, text);
    mk_buf_put(out, quoted.p + 1, quoted.n - 2);
    mk_buf_wipe(&quoted); /* URLs hold tokens */
}

void coa_toml_put(struct mk_buf *out, const char *format, ...)
{
    struct mk_str rest = mk_str_of(format);
    va_list args;

    va_start(args, format);
    while (rest.n > 0) {
        if (mk_str_skip(&rest, "%s")) {
            toml_escape(out, mk_str_of(va_arg(args, const char *)));
        } else if (mk_str_skip(&rest, "%.*s")) {
            const size_t n = (size_t)va_arg(args, int);

            toml_escape(out, (struct mk_str){va_arg(args, const char *), n});
        } else if (mk_str_skip(&rest, "%u")) {
            mk_buf_printf(out, "%u", va_arg(args, unsigned));
        } else if (mk_str_skip(&rest, "%zu")) {
            mk_buf_printf(out, "%zu", va_arg(args, size_t));
        } else if (mk_str_skip(&rest, "%" PRIu64)) {
            mk_buf_printf(out, "%" PRIu64, va_arg(args, uint64_t));
        } else if (*rest.p == '%') {
            abort(); /* formats are literals, so this is the programmer's mistake */
        } else {
            mk_buf_put(out, rest.p++, 1);
            rest.n--;
        }
    }
    va_end(args);
}

void coa_toml_text(struct mk_buf *out, const char *key, struct mk_str text)
{
    if (text.p != NULL)
        coa_toml_put(out, "%s = \"%.*s\"\n", key, (int)text.n, text.p);
}

void coa_toml_list(struct mk_buf *out, const char *key, const struct mk_str *v, size_t n)
{
    coa_toml_put(out, "%s = [", key);
    for (size_t i = 0; i < n; i++)
        coa_toml_put(out, "%s\"%.*s\"", i > 0 ? ", " : "", (int)v[i].n, v[i].p);
    coa_toml_put(out, "]\n");
}

void coa_toml_loopback(struct mk_buf *out, const char *key, const struct mk_peer *peers, unsigned n,
                       unsigned port)
{
    coa_toml_put(out, "%s = [\n", key);
    for (unsigned i = 0; i < n; i++)
        coa_toml_put(out, "    \"%s@127.0.0.1:%u\",\n", MK_HEX(&peers[i]), port + i);
    coa_toml_put(out, "]\n");
}

void coa_toml_head(struct mk_buf *out, const char *kind, struct mk_str name,
                   const struct mk_peer *operator_)
{
    coa_toml_put(out, "schema_version = %u\n", COA_SCHEMA_VERSION);
    if (kind != NULL)
        coa_toml_text(out, "kind", mk_str_of(kind));
    coa_toml_text(out, kind != NULL ? "name" : "instance_name", name);
    if (operator_ != NULL)
        coa_toml_put(out, "operator = \"%s\"\n", MK_HEX(operator_));
}

void coa_toml_writers(struct mk_buf *out, const struct mk_peer *peers, size_t n)
{
    mk_buf_put_str(out, "acl = [{ require = \"peers\", peers = [");
    for (size_t i = 0; i < n; i++)
        coa_toml_put(out, "%s\"%s\"", i > 0 ? ", " : "", MK_HEX(&peers[i]));
    mk_buf_put_str(out, "] }]\n");
}

void coa_toml_public(struct mk_buf *out, enum coa_public open)
{
    coa_choices_put_toml(out, &(struct coa_choices){.open = open}, &(struct mk_trust){0});
}

void coa_toml_publisher(struct mk_buf *out, const struct mk_peer *writer)
{
    coa_toml_writers(out, writer, 1);
    coa_toml_public(out, COA_PUBLIC_READ);
}

void coa_toml_content(struct mk_buf *out, const char *type, const struct coa_form *form,
                      const void *value)
{
    coa_toml_put(out, "\n[content]\ntype = \"%s\"\n", type);
    if (form != NULL)
        coa_print_toml(out, form, value);
}

void coa_toml_organism(struct mk_buf *out, const char *table, struct mk_str role,
                       const struct mk_id *stable_id, const struct mk_id *content_hash,
                       const char *config)
{
    coa_toml_put(out, "\n[[%s]]\nrole = \"%.*s\"\nstable_id = \"%s\"\n", table, (int)role.n, role.p,
                 MK_HEX(stable_id));
    if (content_hash != NULL)
        coa_toml_put(out, "content_hash = \"%s\"\n", MK_HEX(content_hash));
    if (config != NULL)
        coa_toml_text(out, "config", mk_str_of(config));
}
