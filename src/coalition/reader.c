/* reader.c - fields and values of TOML files; see reader.h.
 *
 * Every message names the key, what is wrong, and what would be right: the reader is
 * a person with an editor open. */
#include "coalition/reader.h"

#include "base/assert.h"
#include "coalition/unpinned.h"

#include <internal/libc.h>
#include <internal/contacts.h>
#include <internal/reach.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int coa_reader_fail(struct reader *r, struct toml_place at, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    return mk_fault(r->reterr, MK_EMALFORMED, "%s:%u:%u: %s", r->file, at.line, at.column, text);
}

int coa_reader_fail_for(struct reader *r, struct toml_place at, enum mk_cause cause,
                        const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    return mk_fault_for(r->reterr, MK_EMALFORMED, cause, "%s:%u:%u: %s", r->file, at.line,
                        at.column, text);
}

static void reader_add_warning(struct reader *r, struct toml_place at, const char *text,
                               bool is_unpinned)
{
    struct reader_warning w = {.is_unpinned = is_unpinned};
    struct mk_fault line;

    mk_fault(&line, 0, "%s:%u:%u: %s", r->file, at.line, at.column, text);
    w.line = mk_arena_str(r->arena, mk_str_of(line.text));
    mk_buf_put(&r->warnings, &w, sizeof w);
}

void coa_reader_warn(struct reader *r, struct toml_place at, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    reader_add_warning(r, at, text, /* is_unpinned= */ false);
}

void coa_reader_warn_unpinned(struct reader *r, struct toml_place at, const char *warning)
{
    if (warning != NULL)
        reader_add_warning(r, at, warning, /* is_unpinned= */ true);
}

static struct coa_warnings reader_give_warnings(struct reader *r)
{
    const struct reader_warning *all = (const void *)r->warnings.p;
    const size_t n = r->warnings.n / sizeof *all;
    struct mk_str *lines;
    bool *is_unpinned;
    size_t kept = 0;

    if (n == 0)
        return (struct coa_warnings){0};
    lines = mk_arena_take(r->arena, n * sizeof *lines);
    is_unpinned = mk_arena_take(r->arena, n * sizeof *is_unpinned);
    for (size_t i = 0; i < n; i++) {
        if (all[i].is_unpinned && r->accepts_partial_pins)
            continue;
        lines[kept] = all[i].line;
        is_unpinned[kept++] = all[i].is_unpinned;
    }
    return (struct coa_warnings){lines, kept, is_unpinned};
}

bool coa_warning_is_unpinned(const struct coa_warnings *w, size_t i)
{
    return w->is_unpinned != NULL && w->is_unpinned[i];
}

void coa_reader_done(struct reader *r, struct coa_warnings *ret_warnings,
                     struct coa_foreign_issuers *ret_foreign)
{
    *ret_warnings = reader_give_warnings(r);
    if (ret_foreign != NULL) {
        ret_foreign->n = r->foreign.n / sizeof(struct coa_foreign_issuer);
        ret_foreign->v = mk_arena_copy(r->arena, r->foreign.p, r->foreign.n);
    }
    mk_buf_done(&r->warnings);
    mk_buf_done(&r->foreign);
}

/* --- tables --------------------------------------------------------------------- */

static const char *reader_kind_name(enum toml_kind kind)
{
    static const char *const names[] = {"a table",  "an array",  "a string", "an integer",
                                        "a number", "a boolean", "a date",   "null"};

    return names[kind];
}

int coa_read_expect(struct reader *r, const struct coa_tree *n, enum toml_kind kind)
{
    if (n->kind == kind)
        return 0;
    if (n->key.n == 0)
        return coa_reader_fail(r, n->at, "an item is %s; it must be %s", reader_kind_name(n->kind),
                               reader_kind_name(kind));
    return coa_reader_fail(r, n->at, "%s is %s; it must be %s", n->key.p, reader_kind_name(n->kind),
                           reader_kind_name(kind));
}

static const struct field *reader_find_field(const struct field *fields, size_t n_fields,
                                             struct mk_str key)
{
    for (size_t i = 0; i < n_fields; i++) {
        if (mk_str_is(key, fields[i].key))
            return &fields[i];
    }
    return NULL;
}

/** Are they equal but for one letter that is added, missing or another? */
static bool reader_is_near(const char *a, const char *b)
{
    while (*a != '\0' && *a == *b) {
        a++;
        b++;
    }
    if (*a == '\0' || *b == '\0')
        return strlen(a) + strlen(b) == 1;
    return strcmp(a + 1, b) == 0 || strcmp(a, b + 1) == 0 || strcmp(a + 1, b + 1) == 0;
}

static int reader_unknown_key(struct reader *r, const struct coa_tree *n, const char *what,
                              const struct field *fields, size_t n_fields)
{
    char known[MK_FAULT_MAX] = "";
    size_t at = 0;

    for (size_t i = 0; i < n_fields; i++) {
        if (reader_is_near(n->key.p, fields[i].key))
            return coa_reader_fail_for(r, n->key_at, MK_CAUSE_UNKNOWN_FIELD,
                                       "unknown key \"%s\" in %s; did you mean \"%s\"?", n->key.p,
                                       what, fields[i].key);
    }
    for (size_t i = 0; i < n_fields && at < sizeof known; i++) {
        int len = snprintf(known + at, sizeof known - at, "%s%s", i > 0 ? ", " : "", fields[i].key);

        at += len > 0 ? (size_t)len : 0;
    }
    if (n_fields == 0)
        return coa_reader_fail_for(r, n->key_at, MK_CAUSE_UNKNOWN_FIELD,
                                   "unknown key \"%s\" in %s; it takes no further keys", n->key.p,
                                   what);
    return coa_reader_fail_for(r, n->key_at, MK_CAUSE_UNKNOWN_FIELD,
                               "unknown key \"%s\" in %s; expected one of %s", n->key.p, what,
                               known);
}

int coa_read_table(struct reader *r, const struct coa_tree *n, const char *what,
                   const struct field *fields, size_t n_fields, void *ret)
{
    uint64_t seen = 0;
    int rv;

    MK_ASSERT(n_fields <= 64);
    rv = coa_read_expect(r, n, TOML_TABLE);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < n->n; i++) {
        const struct coa_tree *child = &n->children[i];
        const struct field *f = reader_find_field(fields, n_fields, child->key);

        if (f == NULL)
            return reader_unknown_key(r, child, what, fields, n_fields);
        r->table = n;
        rv = f->read(r, child, f, (char *)ret + f->offset);
        if (rv != 0)
            return rv;
        seen |= 1ull << (f - fields);
    }
    for (size_t i = 0; i < n_fields; i++) {
        if (fields[i].required && (seen >> i & 1) == 0)
            return coa_reader_fail(r, n->at, "%s has no %s; it must be stated", what,
                                   fields[i].key);
    }
    return 0;
}

int coa_read_tables(struct reader *r, const struct coa_tree *n, const char *what, size_t limit,
                    const struct field *fields, size_t n_fields, size_t size, void **ret,
                    size_t *ret_n)
{
    char *items;
    int rv;

    rv = coa_read_expect(r, n, TOML_ARRAY);
    if (rv != 0)
        return rv;
    if (n->n > limit)
        return coa_reader_fail(r, n->children[limit].at, "more than %zu of %s; that is the limit",
                               limit, what);
    items = mk_arena_take(r->arena, n->n * size);
    for (size_t i = 0; i < n->n; i++) {
        rv = coa_read_table(r, &n->children[i], what, fields, n_fields, items + i * size);
        if (rv != 0)
            return rv;
    }
    *ret = items;
    *ret_n = n->n;
    return 0;
}

int coa_read_rows(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    const struct rows *t = f->rows;
    struct {
        void *v;
        size_t n;
    } all = {0};
    int rv =
        coa_read_tables(r, n, t->what, f->max, t->fields, t->n_fields, t->size, &all.v, &all.n);

    memcpy(ret, &all, sizeof all);
    return rv;
}

const char *coa_reader_name(const struct coa_tree *n)
{
    return n->key.n > 0 ? n->key.p : "an item";
}

/* --- texts and numbers ------------------------------------------------------------ */

int coa_read_ignore(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)r;
    (void)n;
    (void)f;
    (void)ret;
    return 0;
}

int coa_read_schema_version(struct reader *r, const struct coa_tree *n, const struct field *f,
                            void *ret)
{
    int rv = coa_read_expect(r, n, TOML_INTEGER);

    (void)f;
    (void)ret;
    if (rv != 0)
        return rv;
    if (n->integer != COA_SCHEMA_VERSION)
        return coa_reader_fail(r, n->at, "schema_version is %lld; this build reads version %u",
                               (long long)n->integer, COA_SCHEMA_VERSION);
    return 0;
}

int coa_read_kind(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    const bool organism = f->min == COA_FILE_ORGANISM;
    const char *kind = organism ? "organism" : "lattice";
    int rv = coa_read_expect(r, n, TOML_TEXT);

    (void)ret;
    if (rv == 0 && !mk_str_is(n->text, kind))
        return coa_reader_fail(r, n->at, "kind is \"%s\"; %s %s file has kind = \"%s\"", n->text.p,
                               organism ? "an" : "a", kind, kind);
    return rv;
}

int coa_read_name(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_fault rule;
    const char *warning;
    int rv;

    (void)f;
    rv = coa_read_expect(r, n, TOML_TEXT);
    if (rv != 0)
        return rv;
    if (coa_name_check(n->text, &rule) != 0)
        return coa_reader_fail(
            r, n->at,
            "%s is not a name: %s; a name is 1 to 128 bytes without control characters and '|'",
            coa_reader_name(n), rule.text);
    warning = coa_name_warning(n->text);
    if (warning != NULL)
        coa_reader_warn(r, n->at, "%s \"%s\" %s", coa_reader_name(n), n->text.p, warning);
    *(struct mk_str *)ret = n->text;
    return 0;
}

int coa_read_bool(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    int rv = coa_read_expect(r, n, TOML_BOOL);

    (void)f;
    if (rv == 0)
        *(bool *)ret = n->flag;
    return rv;
}

int coa_read_text(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    int rv = coa_read_expect(r, n, TOML_TEXT);

    if (rv != 0)
        return rv;
    if (n->text.n < f->min)
        return coa_reader_fail(r, n->at, "%s is empty; state it or leave the key out",
                               coa_reader_name(n));
    if (n->text.n > f->max)
        return coa_reader_fail(r, n->at, "%s has %zu bytes; at most %llu are allowed",
                               coa_reader_name(n), n->text.n, (unsigned long long)f->max);
    if (memchr(n->text.p, 0, n->text.n) != NULL)
        return coa_reader_fail(r, n->at, "%s holds U+0000; a text must not", coa_reader_name(n));
    *(struct mk_str *)ret = n->text;
    return 0;
}

int coa_read_texts(struct reader *r, const struct coa_tree *n, const struct field *f,
                   const struct mk_str **ret, size_t *ret_n)
{
    struct mk_str *v = mk_arena_take(r->arena, (n->n + 1) * sizeof *v);
    int rv = coa_read_expect(r, n, TOML_ARRAY);

    for (size_t i = 0; rv == 0 && i < n->n; i++)
        rv = coa_read_text(r, &n->children[i], f, &v[i]);
    *ret = v;
    *ret_n = rv == 0 ? n->n : 0;
    return rv;
}

static int reader_read_integer(struct reader *r, const struct coa_tree *n, const struct field *f,
                               uint64_t *ret)
{
    int rv = coa_read_expect(r, n, TOML_INTEGER);

    if (rv != 0)
        return rv;
    if (n->integer < 0 || (uint64_t)n->integer < f->min || (uint64_t)n->integer > f->max)
        return coa_reader_fail(r, n->at, "%s is %lld; it must be %llu to %llu", coa_reader_name(n),
                               (long long)n->integer, (unsigned long long)f->min,
                               (unsigned long long)f->max);
    *ret = (uint64_t)n->integer;
    return 0;
}

#define READ_UNSIGNED(name, T)                                                             \
    int name(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret) \
    {                                                                                      \
        uint64_t v = 0;                                                                    \
        int rv = reader_read_integer(r, n, f, &v);                                         \
                                                                                           \
        if (rv == 0)                                                                       \
            *(T *)ret = (T)v;                                                              \
        return rv;                                                                         \
    }
READ_UNSIGNED(coa_read_u8, uint8_t)
READ_UNSIGNED(coa_read_u16, uint16_t)
READ_UNSIGNED(coa_read_u32, uint32_t)
READ_UNSIGNED(coa_read_u64, uint64_t)

/* A fraction of one as basis points: the double that four decimals make is exact enough to
 * tell whether there were more. */
int coa_read_bps(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    double v;
    long bps;

    (void)f;
    if (n->kind != TOML_FLOAT && n->kind != TOML_INTEGER)
        return coa_read_expect(r, n, TOML_FLOAT);
    v = n->kind == TOML_FLOAT ? n->real : (double)n->integer;
    if (!(v >= 0 && v <= 1))
        return coa_reader_fail(r, n->at, "%s is out of range; it must be 0 to 1",
                               coa_reader_name(n));
    bps = (long)(v * 10000 + 0.5);
    if ((double)bps / 10000 != v)
        return coa_reader_fail(r, n->at, "%s has more than four decimals; at most four are kept",
                               coa_reader_name(n));
    *(uint16_t *)ret = (uint16_t)bps;
    return 0;
}

/* --- hex ---------------------------------------------------------------------------- */

int coa_read_digits(struct reader *r, const struct coa_tree *n, const char *what, void *out,
                    size_t size)
{
    const char *key = coa_reader_name(n);
    int rv = coa_read_expect(r, n, TOML_TEXT);

    if (rv != 0)
        return rv;
    if (n->text.n >= 2 && n->text.p[0] == '0' && (n->text.p[1] == 'x' || n->text.p[1] == 'X'))
        return coa_reader_fail(r, n->at, "%s starts with 0x; %s is written as %zu hex digits alone",
                               key, what, 2 * size);
    if (n->text.n != 2 * size)
        return coa_reader_fail(r, n->at, "%s has %zu characters; %s is exactly %zu hex digits", key,
                               n->text.n, what, 2 * size);
    if (mk_unhex(out, size, n->text.p, n->text.n) != 0)
        return coa_reader_fail(
            r, n->at, "%s holds a character that is not a hex digit; %s is exactly %zu hex digits",
            key, what, 2 * size);
    return 0;
}

static int reader_read_nonzero(struct reader *r, const struct coa_tree *n, const char *what,
                               uint8_t out[32])
{
    int rv = coa_read_digits(r, n, what, out, 32);

    if (rv == 0 && !r->allows_zero && memcmp(out, MK_ZERO_ID.b, 32) == 0)
        return coa_reader_fail(r, n->at,
                               "%s is all zero, which stands for an absent id; give the id "
                               "or leave the key out",
                               coa_reader_name(n));
    return rv;
}

int coa_read_id(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return reader_read_nonzero(r, n, "an id", ((struct mk_id *)ret)->b);
}

int coa_read_opt_id(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_opt_id *id = ret;

    (void)f;
    id->some = true;
    return reader_read_nonzero(r, n, "an id", id->v.b);
}

int coa_read_network(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_opt_id *id = ret;
    int rv = coa_read_expect(r, n, TOML_TEXT);

    (void)f;
    if (rv != 0)
        return rv;
    if (n->text.n == 0)
        return coa_reader_fail(r, n->at,
                               "network is empty; give a text or 64 hex digits, or leave "
                               "the key out for mosaik.universe");
    *id = (struct mk_opt_id){true, mk_id_of_text(n->text)};
    if (mk_id_is_zero(&id->v))
        return coa_reader_fail(r, n->at,
                               "network is all zero, which stands for an absent id; give "
                               "the id or leave the key out");
    return 0;
}

int coa_read_opt_peer(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_opt_peer *peer = ret;

    (void)f;
    peer->some = true;
    return reader_read_nonzero(r, n, "a peer", peer->v.b);
}

int coa_read_peer(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return reader_read_nonzero(r, n, "a peer", ((struct mk_peer *)ret)->b);
}

int coa_read_hex(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_bytes *bytes = ret;
    uint8_t *out;
    int rv = coa_read_expect(r, n, TOML_TEXT);

    if (rv != 0)
        return rv;
    if (n->text.n >= 2 && n->text.p[0] == '0' && (n->text.p[1] == 'x' || n->text.p[1] == 'X'))
        return coa_reader_fail(r, n->at, "%s starts with 0x; bytes are written as hex digits alone",
                               coa_reader_name(n));
    if (n->text.n / 2 < f->min || n->text.n / 2 > f->max)
        return coa_reader_fail(r, n->at, "%s has %zu bytes; it must have %llu to %llu",
                               coa_reader_name(n), n->text.n / 2, (unsigned long long)f->min,
                               (unsigned long long)f->max);
    out = mk_arena_take(r->arena, n->text.n / 2);
    if (mk_unhex(out, n->text.n / 2, n->text.p, n->text.n) != 0)
        return coa_reader_fail(r, n->at, "%s is not hex; bytes are written as pairs of hex digits",
                               coa_reader_name(n));
    *bytes = (struct mk_bytes){out, n->text.n / 2};
    return 0;
}

int coa_read_member_id(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return coa_read_digits(r, n, "a member id", ret, sizeof(struct mk_member_id));
}

int coa_read_b32(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return coa_read_digits(r, n, "a root", ret, sizeof(struct mk_b32));
}

int coa_read_b48(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    (void)f;
    return coa_read_digits(r, n, "a measurement", ret, sizeof(struct mk_b48));
}

int coa_read_opt_b48(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct mk_opt_b48 *b = ret;

    b->some = true;
    return coa_read_b48(r, n, f, &b->v);
}

#define READER_REGISTER(name) \
    {#name, coa_read_opt_b48, offsetof(struct mk_measurements, name), false}
const struct field coa_measurements_fields[] = {
    {"mr_td", coa_read_b48, offsetof(struct mk_measurements, mr_td), true},
    READER_REGISTER(mr_config_id),
    READER_REGISTER(mr_owner),
    READER_REGISTER(mr_owner_config),
    READER_REGISTER(rtmr0),
    READER_REGISTER(rtmr1),
    READER_REGISTER(rtmr2),
    READER_REGISTER(rtmr3),
};
_Static_assert(MK_COUNT(coa_measurements_fields) == MEASUREMENTS_FIELDS, "all registers");

int coa_read_measurements(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    struct mk_opt_measurements *m = ret;
    int rv = coa_read_table(r, n, "measurements", FIELDS(coa_measurements_fields), &m->v);

    (void)f;
    m->some = true;
    if (rv == 0)
        coa_warn_unpinned(r, n->at, &m->v, 1);
    return rv;
}

static int reader_id_cmp(const void *a, const void *b)
{
    return mk_id_cmp(a, b);
}

int coa_read_id_set(struct reader *r, const struct coa_tree *n, size_t limit, struct mk_id **ret,
                    size_t *ret_n)
{
    struct mk_id *ids;
    int rv;

    rv = coa_read_expect(r, n, TOML_ARRAY);
    if (rv != 0)
        return rv;
    if (n->n == 0 || n->n > limit)
        return coa_reader_fail(r, n->at, "%s has %zu items; it must have 1 to %zu",
                               coa_reader_name(n), n->n, limit);
    ids = mk_arena_take(r->arena, n->n * sizeof *ids);
    for (size_t i = 0; i < n->n; i++) {
        rv = coa_read_id(r, &n->children[i], NULL, &ids[i]);
        if (rv != 0)
            return rv;
    }
    mk_sort(ids, n->n, sizeof *ids, reader_id_cmp);
    for (size_t i = 1; i < n->n; i++) {
        if (mk_id_eq(&ids[i - 1], &ids[i]))
            return coa_reader_fail(r, n->at, "%s holds an item twice; items must be distinct",
                                   coa_reader_name(n));
    }
    *ret = ids;
    *ret_n = n->n;
    return 0;
}

/* --- contacts ------------------------------------------------------------------------- */

static const char *reader_port_rule(struct mk_str port)
{
    uint64_t v;

    if (mk_str_u64(&v, port, UINT16_MAX) != 0 || port.p[0] == '0')
        return "the port must be 1 to 65535";
    return NULL;
}

static const char *reader_host_rule(struct mk_str host)
{
    bool bracketed = host.n > 2 && host.p[0] == '[' && host.p[host.n - 1] == ']';

    if (host.n == 0)
        return "the host is missing";
    if (bracketed)
        host = (struct mk_str){host.p + 1, host.n - 2};
    for (size_t i = 0; i < host.n; i++) {
        char c = host.p[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     c == '.' || c == '-' || c == '_';

        if (!plain && !(bracketed && (c == ':' || c == '%')))
            return "the host is a name, an IPv4 address, or an IPv6 address in brackets";
    }
    return NULL;
}

static const char *reader_address_rule(struct mk_str text)
{
    const char *colon = mk_find_last(text.p, ':', text.n), *rule;

    if (mk_address_is_url(text))
        return mk_address_url_refusal(text);
    if (memchr(text.p, '/', text.n) != NULL)
        return "leave out http:// and any path, or write wss://host/path behind an HTTPS proxy";
    if (colon == NULL)
        return "the port is missing";
    rule = reader_host_rule((struct mk_str){text.p, (size_t)(colon - text.p)});
    if (rule != NULL)
        return rule;
    return reader_port_rule((struct mk_str){colon + 1, text.n - (size_t)(colon + 1 - text.p)});
}

/** Takes "name=" off the front of a contact. A URL may have an equals sign too, but after the @. */
static int reader_cut_name(struct mk_str *ret, struct mk_str *io_text, struct mk_fault *reterr)
{
    size_t n = 0;

    while (n < io_text->n && io_text->p[n] != '=' && io_text->p[n] != '@')
        n++;
    if (n == io_text->n || io_text->p[n] != '=')
        return 0;
    *ret = mk_str_cut(io_text, '=');
    return coa_host_name_check(*ret, reterr);
}

int coa_contact_parse(struct coa_contact *ret, struct mk_str text, struct mk_fault *reterr)
{
    static const char form[] = "a contact is <64 hex digits>@host:port";
    const char *rule;
    struct mk_str name = {0};
    struct mk_peer peer;

    if (reader_cut_name(&name, &text, reterr) != 0)
        return MK_EMALFORMED;
    if (text.n < 65 || text.p[64] != '@' || mk_peer_unhex(&peer, (struct mk_str){text.p, 64}) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "%s", form);
    if (memcmp(peer.b, MK_ZERO_ID.b, 32) == 0)
        return mk_fault(reterr, MK_EMALFORMED, "the peer is all zero");
    if (text.n > MK_ADDRESS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a contact has at most %u bytes", MK_ADDRESS_MAX);
    rule = reader_address_rule((struct mk_str){text.p + 65, text.n - 65});
    if (rule != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s; %s", rule, form);
    *ret = (struct coa_contact){peer, text, name};
    return 0;
}

static int reader_read_contact_list(struct reader *r, const struct coa_tree *n, size_t limit,
                                    struct coa_contact **ret)
{
    struct coa_contact *v;
    struct mk_fault rule;
    size_t at;
    int rv;

    rv = coa_read_expect(r, n, TOML_ARRAY);
    if (rv != 0)
        return rv;
    if (n->n > limit)
        return coa_reader_fail(r, n->children[limit].at,
                               "%s has %zu items; at most %zu are allowed", n->key.p, n->n, limit);
    v = mk_arena_take(r->arena, n->n * sizeof *v);
    for (size_t i = 0; i < n->n; i++) {
        rv = coa_read_expect(r, &n->children[i], TOML_TEXT);
        if (rv != 0)
            return rv;
        if (coa_contact_parse(&v[i], n->children[i].text, &rule) != 0)
            return coa_reader_fail(r, n->children[i].at, "bad item of %s: %s", n->key.p, rule.text);
    }
    if (coa_contacts_check((struct coa_contacts){v, n->n}, &at, &rule) != 0)
        return coa_reader_fail(r, n->children[at].at, "bad item of %s: %s", n->key.p, rule.text);
    *ret = v;
    return 0;
}

int coa_read_contacts(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct coa_contact *v;
    int rv = reader_read_contact_list(r, n, MK_PEER_LIST_MAX, &v);

    (void)f;
    if (rv == 0)
        *(struct coa_contacts *)ret = (struct coa_contacts){v, n->n};
    return rv;
}

static int reader_contact_cmp(const void *a, const void *b)
{
    const struct coa_contact *x = a, *y = b;

    return mk_peer_cmp(&x->peer, &y->peer);
}

int coa_read_committee(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct coa_contact *v;
    int rv;

    (void)f;
    rv = reader_read_contact_list(r, n, MK_ROSTER_MAX, &v);
    if (rv != 0)
        return rv;
    if (n->n == 0)
        return coa_reader_fail(r, n->at, "%s is empty; a roster has 1 to %u peers", n->key.p,
                               MK_ROSTER_MAX);
    for (size_t i = 0; i < n->n; i++) {
        for (size_t k = 0; k < i; k++) {
            if (mk_peer_eq(&v[i].peer, &v[k].peer))
                return coa_reader_fail(
                    r, n->children[i].at,
                    "a peer appears twice in %s; the peers of a roster are distinct", n->key.p);
        }
    }
    if (n->n % 2 == 0 && coa_tree_key(r->table, MK_STR("trust")) == NULL)
        coa_reader_warn(r, n->at,
                        "%s has %zu peers; an even number tolerates no more failures than "
                        "one less, unless it is for trust = \"majority\"",
                        n->key.p, n->n);
    mk_sort(v, n->n, sizeof *v, reader_contact_cmp);
    *(struct coa_contacts *)ret = (struct coa_contacts){v, n->n};
    return 0;
}

int coa_read_publish(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    static const struct field fields[] = {
        {"change_channel", coa_read_text, offsetof(struct coa_publish, change_channel), false, 1,
         2048},
        {"contact", coa_read_text, offsetof(struct coa_publish, contact), false, 1, 2048},
        {"notes", coa_read_text, offsetof(struct coa_publish, notes), false, 1, 65536},
    };

    (void)f;
    return coa_read_table(r, n, "[publish]", FIELDS(fields), ret);
}
