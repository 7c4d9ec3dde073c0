/* toml_out.h - writes node, organism and coalition files. Every function appends to `out`.
 *
 * Names and paths come from users, so each text is escaped. coa_print_toml() writes a whole value
 * of a datum type. */
#ifndef ORGANISMS_TOML_OUT_H
#define ORGANISMS_TOML_OUT_H

#include <coalition/service.h>

/** As mk_buf_printf(), but a text is escaped for the double quotes that the format puts around it,
 * and a byte that is not UTF-8 becomes U+FFFD. Such a string is also one of JSON. It knows %s,
 * %.*s, %u, %zu and PRIu64. */
void coa_toml_put(struct mk_buf *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** The line `key = "text"`; nothing if text.p is NULL. */
void coa_toml_text(struct mk_buf *out, const char *key, struct mk_str text);
/** The line `key = ["a", "b"]`. */
void coa_toml_list(struct mk_buf *out, const char *key, const struct mk_str *v, size_t n);
/** A list of peers that listen on loopback, at `port` and the ports after it. */
void coa_toml_loopback(struct mk_buf *out, const char *key, const struct mk_peer *peers, unsigned n,
                       unsigned port);

/** Begins a file of a kind, "organism" or "lattice"; NULL: a coalition file. operator_ may be NULL.
 */
void coa_toml_head(struct mk_buf *out, const char *kind, struct mk_str name,
                   const struct mk_peer *operator_);
/** The line `acl`: only these keys and the committee's hosts write, and anybody may read. */
void coa_toml_writers(struct mk_buf *out, const struct mk_peer *peers, size_t n);
/** The line `public`, unless it is unstated. */
void coa_toml_public(struct mk_buf *out, enum coa_public open);
/** The lines of a service that publishes: anybody reads, and only that key and the hosts write. */
void coa_toml_publisher(struct mk_buf *out, const struct mk_peer *writer);
/** [content] of that type, and the value unless form is NULL. */
void coa_toml_content(struct mk_buf *out, const char *type, const struct coa_form *form,
                      const void *value);
/** One [[table]] that refers to an organism. content_hash and config may be NULL. */
void coa_toml_organism(struct mk_buf *out, const char *table, struct mk_str role,
                       const struct mk_id *stable_id, const struct mk_id *content_hash,
                       const char *config);

#endif
