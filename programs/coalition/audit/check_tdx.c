/* check_tdx.c - `coalition check tdx QUOTE`: parses and verifies a TDX or SGX quote.
 *
 * Without --collateral the chain to the root is all that is judged: tcb_status is null, and
 * nothing says whether the platform has been patched or revoked. */
#include "check.h"

#include <mosaik/attest.h>

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FILES_MAX 64u

struct tdx_input {
    struct words words; /* QUOTE... */
    const char *collateral[FILES_MAX];
    unsigned n_collateral;
    const char *root;
    uint64_t at;
};

static void tdx_parse(struct tdx_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"collateral", 'c', "FILE",
         "A file or directory with TCB info, QE identity, revocation lists and their chains; may "
         "be repeated",
         .text = in->collateral, .count = &in->n_collateral, .max = FILES_MAX},
        {"at", 'a', "UNIX_SECONDS", "Verify as of this time (default: now)", .number = &in->at,
         .max = INT64_MAX},
        {"root", 'r', "PEM", "Trust this root certificate instead of Intel's", .text = &in->root},
        {0},
    };
    const struct syntax syntax = {
        .usage = "QUOTE...",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = FILES_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
}

/* --- root and collateral ----------------------------------------------------------------- */

static int tdx_load_root(struct mk_quote_root **ret, const char *path)
{
    struct mk_buf pem = {0};
    struct mk_fault fault = {{0}};
    int status = STATUS_DONE;

    if (path == NULL)
        *ret = mk_quote_root_intel();
    else if (read_file(path, &pem, &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    else if (mk_quote_root_new(ret, mk_buf_bytes(&pem), &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s: %s", path, fault.text);
    mk_buf_done(&pem);
    return status;
}

struct docs {
    struct mk_buf v[FILES_MAX];
    const char *path[FILES_MAX];
    bool named[FILES_MAX]; /* else found in a directory */
    struct mk_arena arena;
    unsigned n;
};

static int tdx_docs_read(struct docs *d, const char *path)
{
    struct mk_fault fault = {{0}};

    if (d->n == FILES_MAX)
        return complain(STATUS_USAGE, "%s: more than %u files of collateral", path, FILES_MAX);
    d->path[d->n] = mk_arena_str(&d->arena, mk_str_of(path)).p;
    if (read_file(path, &d->v[d->n++], &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    return STATUS_DONE;
}

/* A file, or all plain files of a directory. */
static int tdx_docs_take(struct docs *d, const char *path)
{
    struct dirent *e;
    struct stat st;
    int status = STATUS_DONE;
    DIR *dir;

    if (stat(path, &st) != 0 || !S_ISDIR(st.st_mode)) {
        status = tdx_docs_read(d, path);
        if (status == STATUS_DONE)
            d->named[d->n - 1] = true;
        return status;
    }
    dir = opendir(path);
    if (dir == NULL)
        return complain(STATUS_USAGE, "%s: cannot be read", path);
    while (status == STATUS_DONE && (e = readdir(dir)) != NULL) {
        char full[4096];

        snprintf(full, sizeof full, "%s/%s", path, e->d_name);
        if (stat(full, &st) == 0 && S_ISREG(st.st_mode) && e->d_name[0] != '.')
            status = tdx_docs_read(d, full);
    }
    closedir(dir);
    return status;
}

/* A file that is no collateral at all is a bad file; whatever else is wrong with a document, the
 * verdict says when it was needed. Files of a directory may be anything: such a one is named and
 * left out, so that it is never taken for the reason of a refusal. */
static int tdx_docs_check(struct mk_collateral *c, const struct docs *d, struct mk_bytes *ret,
                          size_t *ret_n)
{
    for (unsigned i = 0; i < d->n; i++) {
        struct mk_bytes doc = mk_buf_bytes(&d->v[i]);
        struct mk_fault fault = {{0}};
        int rv = mk_collateral_add(c, &doc, 1, &fault);

        if (rv != MK_EMALFORMED && rv != MK_ELIMIT)
            ret[(*ret_n)++] = doc;
        else if (d->named[i])
            return complain_from(STATUS_USAGE, &fault, "%s: %s", d->path[i], fault.text);
        else
            fprintf(stderr, "warning: %s is left out: %s\n", d->path[i], fault.text);
    }
    return STATUS_DONE;
}

static int tdx_load_collateral(struct mk_collateral *c, const struct tdx_input *in,
                               struct mk_fault *why)
{
    struct mk_bytes slices[FILES_MAX];
    struct docs d = {0};
    size_t n = 0;
    int status = STATUS_DONE;

    for (unsigned i = 0; status == STATUS_DONE && i < in->n_collateral; i++)
        status = tdx_docs_take(&d, in->collateral[i]);
    if (status == STATUS_DONE)
        status = tdx_docs_check(c, &d, slices, &n);
    /* Together, since one may sign the contents of another. A superseded one explains nothing. */
    if (status == STATUS_DONE && mk_collateral_add(c, slices, n, why) == MK_ESTALE)
        why->text[0] = '\0';
    for (unsigned i = 0; i < d.n; i++)
        mk_buf_done(&d.v[i]);
    mk_arena_done(&d.arena);
    return status;
}

/* --- the item --------------------------------------------------------------------------- */

static const char *tdx_chain_name(enum mk_quote_chain c)
{
    switch (c) {
    case MK_QUOTE_CHAIN_OK:
        return "ok";
    case MK_QUOTE_CHAIN_REFUSED:
        return "refused";
    case MK_QUOTE_CHAIN_ABSENT:
        break;
    }
    return "absent";
}

static json_t *tdx_advisories(const struct mk_quote_verdict *v)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < v->n_advisories; i++)
        json_array_append_new(list, json_string(v->advisories[i]));
    return list;
}

/* The registers of a TDX quote; of an SGX quote they are null. */
static void tdx_set_measurements(json_t *o, const struct mk_quote *q)
{
    static const char *const names[] = {"rtmr0", "rtmr1", "rtmr2", "rtmr3"};
    bool td = q != NULL && q->tee == MK_TEE_TDX;
#define REGISTER(field) (td ? json_hex(q->td.field, sizeof q->td.field) : json_null())

    json_object_set_new(o, "mr_td", REGISTER(mr_td));
    for (unsigned i = 0; i < 4; i++)
        json_object_set_new(o, names[i], REGISTER(rtmr[i]));
    json_object_set_new(o, "mr_config_id", REGISTER(mr_config_id));
    json_object_set_new(o, "mr_owner", REGISTER(mr_owner));
    json_object_set_new(o, "mr_owner_config", REGISTER(mr_owner_config));
#undef REGISTER
    if (q != NULL && !td) {
        json_object_set_new(o, "mr_enclave", json_hex(q->enclave.mr_enclave, 32));
        json_object_set_new(o, "mr_signer", json_hex(q->enclave.mr_signer, 32));
    }
    json_object_set_new(o, "report_data",
                        q != NULL ? json_hex(mk_quote_report_data(q), 64) : json_null());
}

static json_t *tdx_item(const struct mk_quote *q, const struct mk_quote_verdict *v)
{
    json_t *o = json_object();

    json_object_set_new(o, "verdict", json_string(v->ok ? "ok" : "refused"));
    json_object_set_new(o, "reason", v->ok ? json_null() : json_string(v->reason));
    json_object_set_new(o, "version", q != NULL ? json_integer(q->version) : json_null());
    json_object_set_new(o, "tee", q != NULL ? json_string(mk_tee_name(q->tee)) : json_null());
    json_object_set_new(o, "chain", json_string(tdx_chain_name(v->chain)));
    json_object_set_new(o, "tcb_status",
                        v->has_status ? json_string(mk_tcb_status_name(v->status)) : json_null());
    json_object_set_new(o, "advisories", tdx_advisories(v));
    tdx_set_measurements(o, q);
    return o;
}

/* Collateral that was refused is the likelier reason than that it is missing. */
static void tdx_blame_collateral(struct mk_quote_verdict *v, const struct mk_fault *why)
{
    if (!v->ok && !v->has_status && why->text[0] != '\0' && v->lacks_collateral)
        memcpy(v->reason, why->text, sizeof v->reason);
}

static int tdx_judge(const struct tdx_input *in, const char *path, struct mk_quote_root *root,
                     struct mk_collateral *c, const struct mk_fault *why)
{
    struct mk_buf bytes = {0};
    struct mk_fault fault = {{0}};
    struct mk_quote_verdict v = {.chain = MK_QUOTE_CHAIN_ABSENT};
    struct mk_quote q;
    int status = read_raw_or_hex(path, &bytes);
    bool parsed;

    if (status != STATUS_DONE) {
        mk_buf_done(&bytes);
        return status;
    }
    parsed = mk_quote_parse(&q, mk_buf_bytes(&bytes), &fault) == 0;
    if (parsed)
        mk_quote_verify(root, c, &q, NULL, in->at, &v);
    else
        memcpy(v.reason, fault.text, sizeof v.reason);
    tdx_blame_collateral(&v, why);
    print_item(tdx_item(parsed ? &q : NULL, &v), in->words.json);
    mk_buf_done(&bytes);
    return v.ok ? STATUS_DONE : STATUS_CHECK;
}

int check_tdx(int argc, char **argv)
{
    struct tdx_input in = {.at = unix_now()};
    struct mk_quote_root *root = NULL;
    struct mk_collateral *c = NULL;
    struct mk_fault why = {{0}};
    int status;

    tdx_parse(&in, argc, argv);
    status = tdx_load_root(&root, in.root);
    if (status == STATUS_DONE && in.n_collateral > 0) {
        c = mk_collateral_new(root);
        status = tdx_load_collateral(c, &in, &why);
    }
    for (unsigned i = 0; status != STATUS_USAGE && i < in.words.n; i++) {
        int one = tdx_judge(&in, in.words.v[i], root, c, &why);

        status = one > status ? one : status;
    }
    mk_collateral_free(c);
    mk_quote_root_free(root);
    return status;
}
