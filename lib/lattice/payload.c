/* payload.c - see payload.h. */
#include "lattice/payload.h"
#include "web/json.h"

#include <mosaik/text.h>

#define PAYLOAD_MARK 1u
#define KEY_MAX 48u

MK_OPTION_DEFINE(lattice_opt_u64, mk_u64)
MK_OPTION_DEFINE(lattice_opt_blobs, lattice_blobs)
MK_STRUCT_DEFINE(lattice_withdrawal, "Withdrawal", LATTICE_WITHDRAWAL_TABLE)
MK_SEQ_DEFINE(lattice_withdrawals, lattice_withdrawal, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(lattice_attributes, "PayloadAttributes", LATTICE_ATTRIBUTES_TABLE)
MK_STRUCT_DEFINE(lattice_announcement, "PayloadAnnouncement", LATTICE_ANNOUNCEMENT_TABLE)
MK_STRUCT_DEFINE(lattice_execution, "ExecutionPayload", LATTICE_EXECUTION_TABLE)
MK_STRUCT_DEFINE(lattice_payload, "Payload", LATTICE_PAYLOAD_TABLE)

struct mk_bytes lattice_payload_encode(const struct lattice_payload *p, struct mk_arena *a)
{
    struct mk_buf b = {0};

    mk_put_varint(&b, PAYLOAD_MARK);
    mk_encode(&b, &lattice_payload_type, p);
    return mk_str_bytes(mk_arena_keep(a, &b));
}

bool lattice_is_payload(struct mk_bytes header)
{
    return header.n > 0 && header.p[0] == PAYLOAD_MARK;
}

int lattice_payload_decode(struct lattice_payload *ret, struct mk_bytes header, struct mk_arena *a)
{
    if (!lattice_is_payload(header) ||
        mk_decode(ret, &lattice_payload_type, MK_BYTES(header.p + 1, header.n - 1), a, NULL) != 0)
        return MK_EMALFORMED;
    return 0;
}

/* --- JSON ------------------------------------------------------------------------------------- */

struct payload_seq {
    const void *v;
    size_t n;
};

static const char *payload_key(char out[KEY_MAX], const char *name, enum lattice_dialect d)
{
    size_t n = 0;

    for (; *name != 0 && n + 1 < KEY_MAX; name++) {
        if (*name == '_' && d == LATTICE_ENGINE)
            out[n++] = (char)(*++name - 'a' + 'A');
        else
            out[n++] = *name;
    }
    out[n] = 0;
    return out;
}

json_t *lattice_json_of(const struct mk_type *t, const void *value, enum lattice_dialect d)
{
    const struct payload_seq *seq = value;
    const char *at = value;
    char key[KEY_MAX];
    json_t *j;

    if (t->kind == MK_KIND_U64 || t->kind == MK_KIND_U128) {
        const mk_u128_d number =
            t->kind == MK_KIND_U64 ? *(const uint64_t *)value : *(const mk_u128_d *)value;

        return d == LATTICE_ENGINE ? evm_json_quantity(number) : evm_json_decimal(number);
    }
    if (t->kind == MK_KIND_ARRAY)
        return evm_json_data(MK_BYTES(value, t->size));
    if (t->kind == MK_KIND_BYTES)
        return evm_json_data(*(const struct mk_bytes *)value);
    if (t->kind == MK_KIND_OPTION)
        return *(const bool *)value ? lattice_json_of(t->inner, at + t->offset, d) : NULL;
    j = t->kind == MK_KIND_SEQ ? json_array() : json_object();
    for (size_t i = 0; t->kind == MK_KIND_SEQ && i < seq->n; i++)
        json_array_append_new(
            j, lattice_json_of(t->inner, (const char *)seq->v + i * t->inner->size, d));
    for (size_t i = 0; i < t->n_fields; i++)
        json_object_set_new(j, payload_key(key, t->fields[i].name, d),
                            lattice_json_of(t->fields[i].type, at + t->fields[i].offset, d));
    return j;
}

static bool payload_read_scalar(void *io, const struct mk_type *t, const json_t *j,
                                enum lattice_dialect d, struct mk_arena *a)
{
    struct mk_bytes *bytes = io;
    mk_u128_d number;

    if (t->kind == MK_KIND_ARRAY)
        return evm_json_get_exact(io, t->size, j) == 0;
    if (t->kind == MK_KIND_BYTES)
        return json_is_string(j) && web_unhex(bytes, web_str(j), a) == 0 && bytes->n <= t->limit;
    if ((d == LATTICE_ENGINE ? evm_json_get_quantity : evm_json_get_decimal)(&number, j) != 0)
        return false;
    if (t->kind == MK_KIND_U64)
        *(uint64_t *)io = (uint64_t)number;
    else
        *(mk_u128_d *)io = number;
    return t->kind == MK_KIND_U128 || number <= UINT64_MAX;
}

/** NULL, or the name of the innermost field that is wrong; "" if it is the value itself. */
static const char *payload_read(void *io, const struct mk_type *t, const json_t *j,
                                enum lattice_dialect d, struct mk_arena *a)
{
    const size_t n = json_array_size(j);
    const char *wrong = NULL;
    char key[KEY_MAX], *at = io;

    if (t->kind == MK_KIND_OPTION) {
        *(bool *)io = j != NULL && !json_is_null(j);
        return *(bool *)io ? payload_read(at + t->offset, t->inner, j, d, a) : NULL;
    }
    if (t->kind == MK_KIND_SEQ) {
        if (!json_is_array(j) || n > t->limit)
            return "";
        at = mk_arena_take(a, n * t->inner->size);
        *(struct payload_seq *)io = (struct payload_seq){at, n};
        for (size_t i = 0; wrong == NULL && i < n; i++)
            wrong = payload_read(at + i * t->inner->size, t->inner, json_array_get(j, i), d, a);
        return wrong;
    }
    if (t->kind != MK_KIND_STRUCT)
        return payload_read_scalar(io, t, j, d, a) ? NULL : "";
    for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++) {
        wrong = payload_read(at + f->offset, f->type,
                             json_object_get(j, payload_key(key, f->name, d)), d, a);
        if (wrong != NULL)
            return *wrong != 0 ? wrong : f->name;
    }
    return NULL;
}

int lattice_json_read(void *io, const struct mk_type *t, const json_t *j, enum lattice_dialect d,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    const char *wrong = payload_read(io, t, j, d, a);
    char key[KEY_MAX];

    return wrong == NULL ? 0
                         : mk_fault(reterr, MK_EMALFORMED, "%s: `%s` is missing or malformed",
                                    t->name, payload_key(key, wrong, d));
}
