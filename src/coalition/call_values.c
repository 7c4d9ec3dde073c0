/* call_values.c - a call's arguments from JSON to bytes, and its answer back. */
#include <internal/calls.h>

#include "codec/scalar.h"
#include "coalition/toml.h"

#include <coalition/service.h>
#include <internal/exact_json.h>
#include <internal/growth.h>
#include <internal/retry.h>
#include <mosaik/text.h>
#include <mosaik/cause.h>

#include <string.h>

#define ARGUMENTS_MAX (1u << 20) /* bytes of JSON */
#define NAMES_MAX (8u << 20)     /* bytes of names and punctuation in a printed answer */
#define PUNCTUATION 6u           /* around one name */

static int call_put_arguments(const struct coa_call *c, struct mk_buf *out, struct mk_str text,
                              struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_field *withheld = NULL;
    struct coa_tree given = {0};
    void *value;
    int rv;

    if (c->arguments == NULL) {
        rv = coa_json_parse(&given, "arguments", mk_str_bytes(text), a, reterr);
        if (rv == 0 && given.kind != TOML_NULL && (given.kind != TOML_TABLE || given.n > 0))
            rv = mk_fault_for(reterr, MK_EMALFORMED, MK_CAUSE_UNKNOWN_FIELD,
                              "%s takes no arguments", c->name);
        return rv;
    }
    value = mk_arena_take(a, c->arguments->size);
    rv = coa_call_read_arguments(c, value, text, a, reterr);
    if (rv == 0 && c->withheld > 0)
        withheld = mk_value_after(c->arguments, value, c->withheld - 1);
    if (withheld != NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s was added after this call was allowed; the owner can allow it with "
                        "`coalition call FILE ROLE NAME --mandate RATE`",
                        withheld->name);
    if (rv == 0)
        mk_encode(out, c->arguments, value);
    return rv;
}

/* Makes the bytes a field of type `bytes`, after the tag unless that is -1. */
static void call_wrap(struct mk_buf *io, int64_t tag, struct mk_arena *a)
{
    const struct mk_bytes inner = mk_arena_keep_bytes(a, io);

    if (tag >= 0)
        mk_put_varint(io, (uint64_t)tag);
    mk_encode(io, &mk_blob_type, &inner);
}

static bool call_asks_full_answer(const struct coa_call *c)
{
    return !c->first_answer && c->tag >= 0 && c->answer != NULL &&
           mk_type_grown_at(c->answer, MK_REVISION_ANY) > 0;
}

bool coa_call_fall_back(struct coa_call *io, int status, const struct mk_fault *fault)
{
    if (status != MK_EREFUSED || !call_asks_full_answer(io) ||
        mk_cause_of(status, fault) != MK_CAUSE_UNKNOWN_COMMAND)
        return false;
    io->first_answer = true;
    return true;
}

int coa_call_encode(const struct coa_call *c, struct mk_bytes *ret, struct mk_str arguments,
                    struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf out = {0};
    int rv;

    if (arguments.n > ARGUMENTS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the arguments are larger than 1 MiB");
    if (c->tag >= 0)
        mk_put_varint(&out, (uint64_t)c->tag + (call_asks_full_answer(c) ? MK_FULL_ANSWER_TAG : 0));
    rv = call_put_arguments(c, &out, mk_str_trim(arguments).n > 0 ? arguments : MK_STR("{}"), a,
                            reterr);
    if (c->outer_tag >= 0)
        call_wrap(&out, c->outer_tag, a);
    if (c->evidenced) {
        call_wrap(&out, -1, a);
        mk_put_varint(&out, 0); /* the number of exhibits */
    }
    if (rv == 0)
        rv = mk_command_check_size(out.n, reterr);
    if (rv == 0)
        *ret = mk_arena_keep_bytes(a, &out);
    mk_buf_done(&out);
    return rv;
}

/* JSON repeats the names for each item of a list, so a small answer can give a huge text. */
/* NOLINTNEXTLINE(misc-no-recursion): the depth of a call's types is bounded */
static uint64_t call_names_size(const struct mk_type *t, const uint8_t *value)
{
    uint64_t size = 0;

    if (t->kind == MK_KIND_OPTION && *(const bool *)value)
        return call_names_size(t->inner, value + t->offset);
    if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *v = mk_variant_of(t, *(const uint32_t *)(const void *)value);

        return strlen(v->name) + PUNCTUATION + call_names_size(v->type, value + v->offset);
    }
    if (t->kind == MK_KIND_SEQ) {
        const struct mk_ids *list = (const void *)value;

        for (size_t i = 0; i < list->n && size <= NAMES_MAX; i++)
            size += call_names_size(t->inner, (const uint8_t *)list->v + i * t->inner->size);
    }
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++)
        size += strlen(t->fields[i].name) + PUNCTUATION +
                call_names_size(t->fields[i].type, value + t->fields[i].offset);
    return size;
}

static struct mk_str call_print_answer(const struct coa_call *c, struct mk_bytes answer, bool exact,
                                       struct mk_arena *a)
{
    void *value = c->answer != NULL ? mk_arena_take(a, c->answer->size) : NULL;
    const bool full = call_asks_full_answer(c);
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};

    if (answer.n == 0)
        return MK_STR("null");
    if (value != NULL &&
        (full ? mk_decode_known : mk_decode)(value, c->answer, answer, a, NULL) == 0 &&
        call_names_size(c->answer, value) <= NAMES_MAX)
        (exact ? mk_print_json_exact : mk_print_json)(&text, c->answer, value);
    else if (value != NULL && mk_decode_known(value, c->answer, answer, a, &why) != 0 &&
             mk_is_later_variant(&why))
        mk_buf_printf(&text, "{\"hex\":\"%s\",\"error\":\"" MK_LATER_VARIANT "\"}",
                      mk_arena_hex(a, answer.p, answer.n));
    else
        mk_buf_printf(&text, "{\"hex\":\"%s\"}", mk_arena_hex(a, answer.p, answer.n));
    return mk_arena_keep(a, &text);
}

struct mk_str coa_call_answer(const struct coa_call *c, struct mk_bytes answer, struct mk_arena *a)
{
    return call_print_answer(c, answer, false, a);
}

struct mk_str coa_call_answer_exact(const struct coa_call *c, struct mk_bytes answer,
                                    struct mk_arena *a)
{
    return call_print_answer(c, answer, true, a);
}

/* The reverse of call_wrap(). What follows the field stays in r. */
static struct mk_bytes call_unwrap(struct mk_reader *r, int64_t tag)
{
    uint64_t n;

    if (tag >= 0 && mk_read_varint(r) != (uint64_t)tag)
        r->failed = true;
    n = mk_read_varint(r);
    r->failed = r->failed || n > r->n;
    return mk_read_bytes(r, (size_t)n);
}

/* Exhibits are not arguments, so they are skipped. */
static bool call_strip_wrappers(const struct coa_call *c, struct mk_bytes *io)
{
    struct mk_reader r = {io->p, io->n};

    if (c->evidenced) {
        *io = call_unwrap(&r, -1);
        if ((mk_read_varint(&r) == 0) != (r.n == 0) || r.failed)
            return false;
    }
    if (c->outer_tag < 0)
        return true;
    r = (struct mk_reader){io->p, io->n};
    *io = call_unwrap(&r, c->outer_tag);
    return !r.failed && r.n == 0;
}

static bool call_read_bytes(const struct coa_call *c, struct mk_str *ret_arguments,
                            struct mk_bytes bytes, struct mk_arena *a)
{
    struct mk_reader r = {bytes.p, bytes.n};
    struct mk_buf text = {0};
    void *value;

    if (c->tag >= 0 &&
        (mk_read_varint(&r) !=
             (uint64_t)c->tag + (call_asks_full_answer(c) ? MK_FULL_ANSWER_TAG : 0) ||
         r.failed))
        return false;
    *ret_arguments = MK_STR("{}");
    if (c->arguments == NULL)
        return r.n == 0;
    value = mk_arena_take(a, c->arguments->size);
    if (mk_decode_at(value, c->arguments, MK_BYTES(r.p, r.n), MK_REVISION_ANY, /* open= */ false, a,
                     NULL) != 0 ||
        call_names_size(c->arguments, value) > NAMES_MAX)
        return false;
    mk_print_json(&text, c->arguments, value);
    *ret_arguments = mk_arena_keep(a, &text);
    return true;
}

bool coa_call_of_bytes(struct coa_call *ret, struct mk_str *ret_arguments, struct coa_calls calls,
                       struct mk_bytes bytes, bool is_query, struct mk_arena *a)
{
    for (size_t i = 0; i < calls.n; i++) {
        struct mk_bytes inner = bytes;

        *ret = calls.v[i];
        if (ret->is_query != is_query || !call_strip_wrappers(ret, &inner))
            continue;
        if (call_read_bytes(ret, ret_arguments, inner, a))
            return true;
        ret->first_answer = true;
        if (call_asks_full_answer(&calls.v[i]) && call_read_bytes(ret, ret_arguments, inner, a))
            return true;
    }
    return false;
}

struct mk_bytes coa_call_argument_bytes(const struct coa_call *c, struct mk_bytes bytes)
{
    struct mk_reader r;

    (void)call_strip_wrappers(c, &bytes);
    r = (struct mk_reader){bytes.p, bytes.n};
    if (c->tag >= 0)
        (void)mk_read_varint(&r);
    return MK_BYTES(r.p, r.n);
}
