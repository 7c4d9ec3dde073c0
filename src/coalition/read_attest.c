/* read_attest.c - [attest] of a node file, and the file that holds nothing else. */
#include <coalition/file.h>

#include "coalition/reader.h"
#include <mosaik/attest.h>

#define PUBLISHED_FILES_MAX 64u

#define ATTEST_TEXT(name, member) \
    {name, coa_read_text, offsetof(struct coa_attest, member), false, 1, 4096}

static int attest_read_texts(struct reader *r, const struct coa_tree *n, const struct field *f,
                             const struct mk_str **ret, size_t *ret_n)
{
    if (n->kind == TOML_ARRAY && n->n > PUBLISHED_FILES_MAX)
        return coa_reader_fail(r, n->at, "at most %u entries", PUBLISHED_FILES_MAX);
    return coa_read_texts(r, n, f, ret, ret_n);
}

static int attest_read_published(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    struct coa_attest *a = ret;

    return attest_read_texts(r, n, f, &a->published, &a->n_published);
}

/* Names of TCB statuses into bits; Revoked is never accepted. */
static int attest_read_statuses(struct reader *r, const struct coa_tree *n, const struct field *f,
                                void *ret)
{
    struct coa_attest *a = ret;
    const struct mk_str *v = NULL;
    size_t count = 0;
    int rv = attest_read_texts(r, n, f, &v, &count);

    for (size_t i = 0; rv == 0 && i < count; i++) {
        unsigned s = MK_TCB_UpToDate;

        while (s < MK_TCB_Revoked && !mk_str_is(v[i], mk_tcb_status_name(s)))
            s++;
        if (s == MK_TCB_Revoked)
            return coa_reader_fail(
                r, n->children[i].at,
                "\"%s\" is not an acceptable TCB status; expected one of UpToDate, "
                "SWHardeningNeeded, ConfigurationNeeded, ConfigurationAndSWHardeningNeeded, "
                "OutOfDate, OutOfDateConfigurationNeeded, TDRelaunchAdvised, "
                "TDRelaunchAdvisedConfigurationNeeded",
                v[i].p);
        a->statuses |= 1u << s;
    }
    if (rv == 0 && count == 0)
        rv = coa_reader_fail(r, n->at, "list at least one TCB status");
    return rv;
}

static const struct field attest_fields[] = {
    ATTEST_TEXT("source", source),
    ATTEST_TEXT("tsm", tsm),
    ATTEST_TEXT("emulator", emulator),
    ATTEST_TEXT("root", root),
    ATTEST_TEXT("collateral", collateral),
    ATTEST_TEXT("fetch", fetch),
    {"reload_s", coa_read_u32, offsetof(struct coa_attest, reload_s), false, 1, 86400},
    {"tcb", attest_read_statuses, 0, false, 1, 64},
    {"published", attest_read_published, 0, false, 1, 4096},
};

static int attest_check(struct reader *r, const struct coa_tree *n, const struct coa_attest *a)
{
    bool emulator = a->source.p != NULL && mk_str_is(a->source, "emulator");

    if (a->source.p != NULL && !emulator && !mk_str_is(a->source, "configfs-tsm"))
        return coa_reader_fail(r, n->at, "source is \"configfs-tsm\" or \"emulator\", not \"%s\"",
                               a->source.p);
    if (emulator != (a->emulator.p != NULL))
        return coa_reader_fail(r, n->at,
                               "emulator = DIR and source = \"emulator\" need each other");
    if (a->fetch.p != NULL && a->collateral.p == NULL)
        return coa_reader_fail(r, n->at, "fetch renews collateral = DIR, which is not stated");
    return 0;
}

int coa_read_attest(struct reader *r, const struct coa_tree *n, const struct field *f, void *ret)
{
    struct coa_attest *a = mk_arena_take(r->arena, sizeof *a);
    struct coa_node_file *file = ret;
    int rv = coa_read_table(r, n, "[attest]", FIELDS(attest_fields), a);

    (void)f;
    file->attest = a;
    return rv == 0 ? attest_check(r, n, a) : rv;
}

int coa_attest_file_parse(struct coa_attest *ret, const char *name, struct mk_bytes bytes,
                          struct mk_arena *arena, struct mk_fault *reterr)
{
    struct reader r = {.file = name, .arena = arena, .reterr = reterr};
    struct coa_warnings warnings;
    struct coa_tree root;
    int rv = coa_toml_parse(&root, name, bytes, arena, reterr);

    *ret = (struct coa_attest){0};
    if (rv == 0)
        rv = coa_read_table(&r, &root, "the attest file", FIELDS(attest_fields), ret);
    if (rv == 0)
        rv = attest_check(&r, &root, ret);
    coa_reader_done(&r, &warnings, NULL);
    return rv;
}
