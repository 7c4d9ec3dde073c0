/* read_node.c - the node file: what runs in one process; and which kind a file is. */
#include <coalition/file.h>
#include <internal/budgets.h>
#include <internal/cleanup.h>
#include <internal/journaling.h>
#include <internal/node_program.h>
#include <internal/origins.h>
#include <mosaik/reach.h>
#include <mosaik/retention.h>

#include "coalition/published.h"
#include "coalition/reader.h"

#include <stdio.h>
#include <string.h>

#define TEXT(S, name, member, required) \
    {name, coa_read_text, offsetof(S, member), required, 1, 4096}

/* A port alone may be written as a number. */
static int node_read_http(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    char port[sizeof "65535"];

    if (n->kind != TOML_INTEGER)
        return coa_read_text(r, n, f, ret);
    if (n->integer < 0 || n->integer > UINT16_MAX)
        return coa_reader_fail(r, n->at, "http must be a port up to 65535, or \"host:port\"");
    snprintf(port, sizeof port, "%u", (uint16_t)n->integer);
    *(struct mk_str *)ret = mk_arena_str(r->arena, mk_str_of(port));
    return 0;
}

/* Only the service knows its settings, and another file names the service. */
static int node_read_settings(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    struct coa_node_component *c = ret;

    if (n->kind == TOML_TEXT)
        return coa_read_text(r, n, f, &c->settings);
    if (n->kind != TOML_TABLE)
        return coa_reader_fail(r, n->at, "settings must be the name of a file, or a table");
    c->settings_table = mk_arena_copy(r->arena, n, sizeof *n);
    return 0;
}

/* What one component's keys say together, and what the others before it have said. */
static int node_check_component(struct reader *r, const struct coa_node_component *v, size_t i,
                                struct toml_place at)
{
    const struct coa_node_component *c = &v[i];
    const char *other = c->read_leases        ? "read_leases"
                        : c->private_         ? "private"
                        : c->source.p != NULL ? "source"
                                              : NULL;

    if (c->replica && other != NULL)
        return coa_reader_fail(
            r, at, "replica = true and %s: a replica is not a member, so %s has no meaning for it",
            other, other);
    if (!c->replica && c->role.p != NULL)
        return coa_reader_fail(r, at, "only a replica can have a role; add replica = true");
    for (size_t j = 0; j < i; j++) {
        if (mk_str_eq(v[j].file, c->file) && mk_str_eq(v[j].component, c->component))
            return coa_reader_fail(
                r, at, "\"%s\"%s%s is among the components already; list each once", c->file.p,
                c->component.p != NULL ? ", " : "", c->component.p != NULL ? c->component.p : "");
    }
    return 0;
}

static int node_read_components(struct reader *r, const struct coa_tree *n, const struct field *f,
                                void *ret)
{
    static const struct field fields[] = {
        TEXT(struct coa_node_component, "file", file, true),
        TEXT(struct coa_node_component, "component", component, false),
        TEXT(struct coa_node_component, "deployment", deployment, false),
        TEXT(struct coa_node_component, "source", source, false),
        TEXT(struct coa_node_component, "retention", retention, false),
        {"replica", coa_read_bool, offsetof(struct coa_node_component, replica), false},
        {"read_leases", coa_read_bool, offsetof(struct coa_node_component, read_leases), false},
        {"private", coa_read_bool, offsetof(struct coa_node_component, private_), false},
        {"settings", node_read_settings, 0, false, 1, 4096},
        TEXT(struct coa_node_component, "coalition", coalition, false),
        TEXT(struct coa_node_component, "role", role, false),
    };
    struct coa_node_file *file = ret;
    enum coa_module_kind kind;
    void *v = NULL;
    int rv;

    (void)f;
    rv = coa_read_tables(r, n, "components", 1024, FIELDS(fields), sizeof *file->components, &v,
                         &file->n_components);
    if (rv != 0)
        return rv;
    file->components = v;
    for (size_t i = 0; i < file->n_components; i++) {
        struct mk_str component = file->components[i].component;
        struct mk_str retention = file->components[i].retention;
        struct mk_retention kept;
        struct mk_fault rule;

        if (retention.p != NULL && mk_retention_parse(&kept, retention, &rule) != 0)
            return coa_reader_fail(
                r, n->children[i].at,
                "retention is \"%s\": %s; like \"7d\", or \"200000 commits, 36h, "
                "512MiB\"",
                retention.p, rule.text);

        if (component.p != NULL && !mk_str_is(component, "ticket_issuer") &&
            coa_module_kind_of(&kind, component) != 0)
            return coa_reader_fail(
                r, n->children[i].at,
                "unknown component \"%s\"; it is atlas, almanac, chronicle, "
                "compute, randomness or ticket_issuer, and left out for an organism "
                "file",
                component.p);
        rv = node_check_component(r, file->components, i, n->children[i].at);
        if (rv != 0)
            return rv;
    }
    return 0;
}

static int node_read_anchor(struct reader *r, const struct coa_tree *n, const struct field *f,
                            void *ret)
{
    static const struct field fields[] = {
        TEXT(struct coa_node_file, "path", anchor_path, false),
        TEXT(struct coa_node_file, "rpc_url", anchor_rpc_url, false),
        TEXT(struct coa_node_file, "key", anchor_key, false),
    };

    (void)f;
    return coa_read_table(r, n, "[anchor]", FIELDS(fields), ret);
}

static int node_read_tickets(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    struct coa_node_file *file = ret;

    return coa_read_texts(r, n, f, &file->tickets, &file->n_tickets);
}

static int node_read_tags(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    struct coa_node_file *file = ret;

    if (n->kind == TOML_ARRAY && n->n > COA_TAGS_MAX)
        return coa_reader_fail(r, n->at, "at most %u tags", COA_TAGS_MAX);
    return coa_read_texts(r, n, f, &file->tags, &file->n_tags);
}

static int node_read_advertise(struct reader *r, const struct coa_tree *n, const struct field *f,
                               void *ret)
{
    struct coa_node_file *file = ret;
    int rv;

    if (n->kind != TOML_ARRAY) {
        rv = coa_read_text(r, n, f, &file->advertise);
        file->addresses = mk_arena_copy(r->arena, &file->advertise, sizeof file->advertise);
        file->n_addresses = 1;
        return rv;
    }
    if (n->n == 0 || n->n > MK_ADVERTISE_MAX)
        return coa_reader_fail(r, n->at, "advertise lists 1 to %u addresses", MK_ADVERTISE_MAX);
    rv = coa_read_texts(r, n, f, &file->addresses, &file->n_addresses);
    if (rv == 0)
        file->advertise = file->addresses[0];
    return rv;
}

static int node_read_relay_acl(struct reader *r, const struct coa_tree *n, const struct field *f,
                               void *ret)
{
    struct mk_acl_composition *acl = mk_arena_take(r->arena, sizeof *acl);

    ((struct mk_relay_options *)ret)->acl = acl;
    return coa_read_acl(r, n, f, acl);
}

static int node_read_relay(struct reader *r, const struct coa_tree *n, const struct field *f,
                           void *ret)
{
    static const struct field fields[] = {
        {"acl", node_read_relay_acl, 0, false},
        {"mbit", coa_read_u32, offsetof(struct mk_relay_options, mbit), false, 1, 100000},
        {"peers", coa_read_u32, offsetof(struct mk_relay_options, peers), false, 0, 4096},
    };
    struct mk_relay_options *o = mk_arena_take(r->arena, sizeof *o);

    (void)f;
    *o = (struct mk_relay_options){.mbit = MK_RELAY_MBIT, .peers = MK_RELAY_PEERS};
    ((struct coa_node_file *)ret)->relay = o;
    return coa_read_table(r, n, "[relay]", FIELDS(fields), o);
}

static int node_read_sealing(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    static const struct field fields[] = {
        TEXT(struct coa_sealing, "signer", signer, true),
        TEXT(struct coa_sealing, "signer_key", signer_key, false),
        TEXT(struct coa_sealing, "host_key", host_key, false),
    };
    struct coa_sealing *s = mk_arena_take(r->arena, sizeof *s);

    (void)f;
    ((struct coa_node_file *)ret)->sealing = s;
    return coa_read_table(r, n, "[sealing]", FIELDS(fields), s);
}

static int node_read_rules(struct reader *r, const struct coa_tree *n, const struct field *f,
                           void *ret)
{
    static const struct field fields[] = {
        {"time_ms", coa_read_u32, offsetof(struct coa_rule_limits, time_ms), false,
         COA_RULE_LIMIT_MIN, COA_RULE_LIMIT_MAX},
        {"query_ms", coa_read_u32, offsetof(struct coa_rule_limits, query_ms), false,
         COA_RULE_LIMIT_MIN, COA_RULE_LIMIT_MAX},
        {"memory_mib", coa_read_u32, offsetof(struct coa_rule_limits, memory_mib), false,
         COA_RULE_LIMIT_MIN, COA_RULE_LIMIT_MAX},
    };

    (void)f;
    return coa_read_table(r, n, "[rules]", FIELDS(fields), ret);
}

static int node_check_derived(struct reader *r, const struct coa_tree *root,
                              const struct coa_node_file *file, const char *name)
{
    const struct coa_tree *n = coa_tree_key(root, mk_str_of(name));
    struct mk_str label = n != NULL ? n->text : MK_STR("");
    struct mk_fault rule;

    if (file->sealing == NULL || !mk_str_skip(&label, COA_DERIVED))
        return 0;
    if (mk_validate(&mk_name_type, &label, &rule) != 0)
        return coa_reader_fail(r, n->at, "the label of %s: %s", name, rule.text);
    if (file->sealing->host_key.p == NULL)
        return coa_reader_fail(r, n->at,
                               "a derived %s needs host_key in [sealing], or every host of this "
                               "image would get the same; `coalition key new` makes one",
                               name);
    if (mk_str_eq(file->key, file->store_key))
        return coa_reader_fail(r, n->at, "key and store_key need different labels");
    return 0;
}

static int node_check_engine(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    struct mk_str path;

    (void)ret;
    return coa_read_text(r, n, f, &path);
}

static int node_check_program(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    const struct coa_tree *words = n->kind == TOML_ARRAY ? n->children : n;
    const size_t count = n->kind == TOML_ARRAY ? n->n : 1;
    bool valid = count > 0 && count <= COA_PROGRAM_WORDS_MAX;

    (void)f;
    (void)ret;
    for (size_t i = 0; valid && i < count; i++)
        valid = words[i].kind == TOML_TEXT && words[i].text.n > 0 &&
                strlen(words[i].text.p) == words[i].text.n;
    if (valid)
        return 0;
    return coa_reader_fail(r, n->at,
                           "program must be a path, or a list of a path and up to %u arguments",
                           COA_PROGRAM_WORDS_MAX - 1);
}

static int node_read_budgets(struct reader *r, struct coa_budgets *ret, const struct coa_tree *n)
{
    static const struct field fields[] = {
        TEXT(struct coa_budget, "name", name, false),
        {"mib", coa_read_u32, offsetof(struct coa_budget, mib), true, 1, COA_BUDGET_MIB_MAX},
    };
    struct coa_budgets all = {0};
    void *v = NULL;
    const int rv =
        coa_read_tables(r, n, "budgets", 1024, FIELDS(fields), sizeof *all.v, &v, &all.n);

    if (rv != 0)
        return rv;
    all.v = v;
    for (size_t i = 0; i < all.n; i++)
        for (size_t k = 0; k < i; k++)
            if (mk_str_eq(all.v[i].name, all.v[k].name))
                return coa_reader_fail(r, n->children[i].at,
                                       "an earlier budget has the same name; remove one of them");
    *ret = all;
    return 0;
}

static int node_check_budgets(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    (void)f;
    (void)ret;
    return node_read_budgets(r, &(struct coa_budgets){0}, n);
}

/* Skips the leading characters that are in the set, and says whether there were any. */
static bool node_skip_any(struct mk_str *io, const char *set)
{
    const size_t before = io->n;

    while (io->n > 0 && io->p[0] != '\0' && strchr(set, io->p[0]) != NULL)
        *io = (struct mk_str){io->p + 1, io->n - 1};
    return io->n < before;
}

bool coa_origin_is_valid(struct mk_str origin)
{
    static const char name[] = "abcdefghijklmnopqrstuvwxyz0123456789.-_";
    struct mk_str rest = origin;
    uint64_t port;

    if (!node_skip_any(&rest, name) || !mk_str_skip(&rest, "://"))
        return false;
    if (mk_str_skip(&rest, "[")
            ? !node_skip_any(&rest, "0123456789abcdef:") || !mk_str_skip(&rest, "]")
            : !node_skip_any(&rest, name))
        return false;
    if (rest.n == 0)
        return true;
    if (!mk_str_skip(&rest, ":") || mk_str_starts(rest, "0") ||
        mk_str_u64(&port, rest, UINT16_MAX) != 0)
        return false;
    return !(port == 80 && mk_str_starts(origin, "http:")) &&
           !(port == 443 && mk_str_starts(origin, "https:"));
}

static int node_read_origins(struct reader *r, struct mk_origins *ret, const struct coa_tree *n)
{
    struct mk_origins all;
    int rv = coa_read_texts(r, n, &(struct field){.min = 1, .max = 4096}, &all.v, &all.n);

    for (size_t i = 0; rv == 0 && i < all.n; i++)
        if (!coa_origin_is_valid(all.v[i]))
            rv = coa_reader_fail(r, n->children[i].at, "this is not an origin; " MK_ORIGIN_RULE);
    if (rv == 0)
        *ret = all;
    return rv;
}

static int node_check_origins(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    (void)f;
    (void)ret;
    return node_read_origins(r, &(struct mk_origins){0}, n);
}

static int node_read_journal_choice(struct reader *r, const struct coa_tree *n,
                                    const struct field *f, void *ret)
{
    bool keeps = false;

    MK_TRY(coa_read_bool(r, n, f, &keeps));
    *(enum coa_journal_choice *)ret = keeps ? COA_JOURNAL_ON : COA_JOURNAL_OFF;
    return 0;
}

static int node_check_journal(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    (void)ret;
    return node_read_journal_choice(r, n, f, &(enum coa_journal_choice){0});
}

static int node_read_journal_readers(struct reader *r, const struct coa_tree *n,
                                     const struct field *f, void *ret)
{
    struct mk_journal_readers *readers = ret;
    struct mk_peer *v;
    int rv = 0;

    (void)f;
    if (n->kind == TOML_TEXT && mk_str_eq(n->text, MK_STR("everyone"))) {
        *readers = (struct mk_journal_readers){.is_public = true};
        return 0;
    }
    if (n->kind != TOML_ARRAY || n->n > MK_JOURNAL_READERS_MAX)
        return coa_reader_fail(
            r, n->at, "a journal's readers are \"everyone\", or a list of at most %u peers",
            MK_JOURNAL_READERS_MAX);
    v = mk_arena_take(r->arena, (n->n + 1) * sizeof *v);
    for (size_t i = 0; rv == 0 && i < n->n; i++)
        rv = coa_read_peer(r, &n->children[i], NULL, &v[i]);
    if (rv == 0)
        *readers = (struct mk_journal_readers){.v = v, .n = n->n};
    return rv;
}

static int node_check_journal_readers(struct reader *r, const struct coa_tree *n,
                                      const struct field *f, void *ret)
{
    (void)ret;
    return node_read_journal_readers(r, n, f, &(struct mk_journal_readers){0});
}

static int node_read_journals(struct reader *r, struct coa_journal_settings *io,
                              const struct coa_tree *n)
{
    static const struct field fields[] = {
        TEXT(struct coa_journal, "name", name, true),
        {"keep", node_read_journal_choice, offsetof(struct coa_journal, keep), false},
        {"readers", node_read_journal_readers, offsetof(struct coa_journal, readers), false},
    };
    const struct coa_journal *all;
    void *v = NULL;
    size_t count = 0;

    MK_TRY(coa_read_tables(r, n, "journals", 1024, FIELDS(fields), sizeof *all, &v, &count));
    all = v;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < i; k++)
            if (mk_str_eq(all[i].name, all[k].name))
                return coa_reader_fail(r, n->children[i].at,
                                       "an earlier journal has the same name; remove one of them");
    io->v = v;
    io->n = count;
    return 0;
}

static int node_check_journals(struct reader *r, const struct coa_tree *n, const struct field *f,
                               void *ret)
{
    (void)f;
    (void)ret;
    return node_read_journals(r, &(struct coa_journal_settings){0}, n);
}

static const struct field node_fields[] = {
    TEXT(struct coa_node_file, "key", key, true),
    TEXT(struct coa_node_file, "store_key", store_key, false),
    TEXT(struct coa_node_file, "listen", listen, true),
    TEXT(struct coa_node_file, "dir", dir, true),
    {"http", node_read_http, offsetof(struct coa_node_file, http), false, 1, 4096},
    {"advertise", node_read_advertise, 0, false, 1, 4096},
    TEXT(struct coa_node_file, "proxy", proxy, false),
    {"relay", node_read_relay, 0, false},
    {"tickets", node_read_tickets, 0, false, 1, 4096},
    TEXT(struct coa_node_file, "lan", lan, false),
    {"tags", node_read_tags, 0, false, 1, 128},
    {"peers", coa_read_contacts, offsetof(struct coa_node_file, peers), false},
    {"components", node_read_components, 0, true},
    {"anchor", node_read_anchor, 0, false},
    {"attest", coa_read_attest, 0, false},
    {"sealing", node_read_sealing, 0, false},
    {"rules", node_read_rules, offsetof(struct coa_node_file, rules), false},
    {"coalition", coa_read_ignore, 0, false},
    TEXT(struct coa_node_file, "releases", releases, false),
    {"budgets", node_check_budgets, 0, false},
    {"origins", node_check_origins, 0, false},
    {"journal", node_check_journal, 0, false},
    {"journals", node_check_journals, 0, false},
    {"journal_readers", node_check_journal_readers, 0, false},
    {"program", node_check_program, 0, false},
    {"wasmtime", node_check_engine, 0, false, 1, 4096},
};

/* The file's own `coalition` goes to each component that has none. */
static int node_share_coalition(struct reader *r, const struct coa_tree *root,
                                struct coa_node_file *file)
{
    const struct coa_tree *n = coa_tree_key(root, MK_STR("coalition"));
    struct coa_node_component *v = (struct coa_node_component *)file->components;
    struct mk_str path = {0};
    int rv = n != NULL ? coa_read_text(r, n, &(struct field){.min = 1, .max = 4096}, &path) : 0;

    for (size_t i = 0; i < file->n_components; i++) {
        if (v[i].coalition.p == NULL)
            v[i].coalition = path;
    }
    return rv;
}

/* [anchor] stands for the settings of each Chronicle that has none of its own. */
static void node_share_anchor(const struct coa_tree *root, struct coa_node_file *file)
{
    const struct coa_tree *anchor = coa_tree_key(root, MK_STR("anchor"));
    struct coa_node_component *v = (struct coa_node_component *)file->components;

    for (size_t i = 0; anchor != NULL && i < file->n_components; i++) {
        if (mk_str_is(v[i].component, coa_module_name(COA_CHRONICLE)) && v[i].settings.p == NULL &&
            v[i].settings_table == NULL)
            v[i].settings_table = mk_arena_copy(&file->arena, anchor, sizeof *anchor);
    }
}

int coa_node_file_parse(struct coa_node_file *ret, const char *name, struct mk_bytes bytes,
                        struct mk_fault *reterr)
{
    struct reader r = {.file = name, .reterr = reterr};
    struct coa_tree root;
    int rv;

    *ret = (struct coa_node_file){0};
    r.arena = &ret->arena;
    rv = coa_toml_parse(&root, name, bytes, r.arena, reterr);
    if (rv == 0)
        rv = coa_read_table(&r, &root, "the node file", FIELDS(node_fields), ret);
    if (rv == 0)
        rv = node_check_derived(&r, &root, ret, "key");
    if (rv == 0)
        rv = node_check_derived(&r, &root, ret, "store_key");
    if (rv == 0)
        rv = node_share_coalition(&r, &root, ret);
    if (rv == 0)
        node_share_anchor(&root, ret);
    coa_reader_done(&r, &ret->warnings, NULL);
    if (rv != 0)
        coa_node_file_done(ret);
    return rv;
}

void coa_node_file_done(struct coa_node_file *f)
{
    mk_arena_done(&f->arena);
    *f = (struct coa_node_file){0};
}

/* NULL: the text is not TOML, or lacks that key. */
static const struct coa_tree *node_find_key(struct mk_bytes text, const char *key,
                                            struct mk_arena *a)
{
    struct coa_tree *root = mk_arena_take(a, sizeof *root);

    return coa_toml_parse(root, "", text, a, NULL) == 0 ? coa_tree_key(root, mk_str_of(key)) : NULL;
}

struct coa_budgets coa_budgets_read(struct mk_bytes text, struct mk_arena *a)
{
    struct reader r = {.file = "", .arena = a};
    struct coa_budgets all = {0};
    const struct coa_tree *n = node_find_key(text, "budgets", a);

    if (n != NULL)
        (void)node_read_budgets(&r, &all, n);
    coa_reader_done(&r, &(struct coa_warnings){0}, NULL);
    return all;
}

struct mk_origins coa_origins_read(struct mk_bytes text, struct mk_arena *a)
{
    struct reader r = {.file = "", .arena = a};
    struct mk_origins all = {0};
    const struct coa_tree *n = node_find_key(text, "origins", a);

    if (n != NULL)
        (void)node_read_origins(&r, &all, n);
    coa_reader_done(&r, &(struct coa_warnings){0}, NULL);
    return all;
}

struct coa_journal_settings coa_journal_settings_read(struct mk_bytes text, struct mk_arena *a)
{
    struct reader r = {.file = "", .arena = a};
    struct coa_journal_settings all = {0};
    const struct coa_tree *kept = node_find_key(text, "journal", a);
    const struct coa_tree *journals = node_find_key(text, "journals", a);
    const struct coa_tree *readers = node_find_key(text, "journal_readers", a);

    if (kept != NULL)
        (void)node_read_journal_choice(&r, kept, NULL, &all.keep);
    if (journals != NULL)
        (void)node_read_journals(&r, &all, journals);
    if (readers != NULL)
        (void)node_read_journal_readers(&r, readers, NULL, &all.wide_readers);
    coa_reader_done(&r, &(struct coa_warnings){0}, NULL);
    return all;
}

struct coa_journal coa_journal_of(const struct coa_journal_settings *s, struct mk_str name)
{
    for (size_t i = 0; i < s->n; i++) {
        if (mk_str_eq(s->v[i].name, name))
            return s->v[i];
    }
    return (struct coa_journal){name};
}

struct coa_journal *coa_journal_edit(struct coa_journal_settings *io, struct mk_str name,
                                     struct mk_arena *a)
{
    struct coa_journal *v;

    for (size_t i = 0; i < io->n; i++) {
        if (mk_str_eq(io->v[i].name, name))
            return &io->v[i];
    }
    v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    for (size_t i = 0; i < io->n; i++)
        v[i] = io->v[i];
    v[io->n] = (struct coa_journal){mk_arena_str(a, name)};
    io->v = v;
    return &v[io->n++];
}

void coa_journal_add_reader(struct mk_journal_readers *io, const struct mk_peer *peer,
                            struct mk_arena *a)
{
    struct mk_peer *v;

    if (io->is_public || mk_peer_among(peer, io->v, io->n))
        return;
    v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    for (size_t i = 0; i < io->n; i++)
        v[i] = io->v[i];
    v[io->n++] = *peer;
    io->v = v;
}

uint32_t coa_budget_of(struct coa_budgets all, struct mk_str name)
{
    uint32_t mib = 0;

    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].name.p == NULL)
            mib = all.v[i].mib;
        else if (mk_str_eq(all.v[i].name, name))
            return all.v[i].mib;
    }
    return mib;
}

bool coa_node_program_read(struct coa_node_program *ret, struct mk_bytes text, struct mk_arena *a)
{
    const struct coa_tree *n;
    struct coa_node_file file;
    struct coa_tree root;

    if (coa_node_file_parse(&file, "", text, NULL) != 0)
        return false;
    coa_node_file_done(&file);
    if (coa_toml_parse(&root, "", text, a, NULL) != 0)
        return false;
    *ret = (struct coa_node_program){0};
    n = coa_tree_key(&root, MK_STR("wasmtime"));
    if (n != NULL)
        *ret = (struct coa_node_program){.engine = n->text.p,
                                         .engine_first_line = n->key_at.line,
                                         .engine_last_line = n->end.line};
    n = coa_tree_key(&root, MK_STR("program"));
    if (n == NULL)
        return true;
    ret->words[0] = n->text.p;
    ret->first_line = n->key_at.line;
    ret->last_line = n->end.line;
    for (size_t i = 0; n->kind == TOML_ARRAY && i < n->n; i++)
        ret->words[i] = n->children[i].text.p;
    return true;
}

int coa_reader_no_coalition(struct reader *r, const struct coa_tree *root, const char *wanted)
{
    for (size_t i = 0; i < root->n; i++) {
        if (mk_str_is(root->children[i].key, "instance_name"))
            return coa_reader_fail(
                r, root->children[i].key_at,
                "this is a coalition file, which has an instance_name; %s file, with "
                "kind = \"%s\", is expected here",
                wanted[0] == 'o' ? "an organism" : "a lattice", wanted);
    }
    return 0;
}

static int node_kind_of(struct reader *r, const struct coa_tree *root, enum coa_file_kind *ret)
{
    /* If the user forgot the kind, the message of that kind's parser helps more. */
    static const char *const of_organisms[] = {"surface", "content", "committee", "acl", "name"};

    *ret = COA_FILE_COALITION;
    if (coa_tree_key(root, MK_STR("instance_name")) == NULL) {
        for (size_t i = 0; i < MK_COUNT(of_organisms); i++) {
            if (coa_tree_key(root, mk_str_of(of_organisms[i])) != NULL)
                *ret = COA_FILE_ORGANISM;
        }
        if (coa_tree_key(root, MK_STR("chain_id")) != NULL)
            *ret = COA_FILE_LATTICE;
    }
    for (size_t i = 0; i < root->n; i++) {
        const struct coa_tree *n = &root->children[i];

        if (!mk_str_is(n->key, "kind"))
            continue;
        if (n->kind == TOML_TEXT && mk_str_is(n->text, "organism"))
            *ret = COA_FILE_ORGANISM;
        else if (n->kind == TOML_TEXT && mk_str_is(n->text, "lattice"))
            *ret = COA_FILE_LATTICE;
        else if (n->kind != TOML_TEXT || !mk_str_is(n->text, "coalition"))
            return coa_reader_fail(r, n->at,
                                   "kind must be \"organism\" or \"lattice\"; a coalition "
                                   "file has none");
    }
    return 0;
}

/* A serialised config, which is no TOML, is hex digits alone. */
static bool node_is_hex(struct mk_bytes b)
{
    for (size_t i = 0; i < b.n; i++) {
        if (b.p[i] == 0 || strchr("0123456789abcdefABCDEF \t\r\n", b.p[i]) == NULL)
            return false;
    }
    return b.n > 0;
}

int coa_file_kind(enum coa_file_kind *ret, const char *name, struct mk_bytes bytes,
                  struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct reader r = {.file = name, .arena = &arena, .reterr = reterr};
    struct published handshake;
    struct coa_tree root;
    int rv = coa_published_open(&handshake, name, &bytes, &r.loader, reterr);

    if (rv == 0 && node_is_hex(bytes))
        *ret = COA_FILE_COALITION;
    else if (rv == 0 && (rv = coa_toml_parse(&root, name, bytes, &arena, reterr)) == 0)
        rv = node_kind_of(&r, &root, ret);
    coa_published_close(&handshake);
    mk_arena_done(&arena);
    return rv;
}
