/* ssz.c - see ssz.h. A container or a list begins with its parts of fixed size, and an offset in
 * the place of each other part. Those others follow in order, without gaps. */
#include "relay/ssz.h"
#include "relay/schema.h"

#include <string.h>
#include <strings.h>

#define OFFSET_LEN 4u
#define U256_LEN 32u
#define VARIABLE 0u /* as a size */
#define QUALITY_MAX 1000u

static size_t ssz_size(struct relay_hasher *h, const struct relay_field *f)
{
    size_t sum = 0;

    switch (f->kind) {
    case FIELD_U64:
        return sizeof(uint64_t);
    case FIELD_U256:
        return U256_LEN;
    case FIELD_BYTES:
        return f->size != 0 ? f->size : (relay_field_limit(h, f) + 7) / 8;
    case FIELD_VECTOR:
        return f->size * ssz_size(h, f->of);
    case FIELD_BYTE_LIST:
    case FIELD_BIT_LIST:
    case FIELD_LIST:
        return VARIABLE;
    case FIELD_CONTAINER:
        break;
    }
    for (const struct relay_field *part = f->of; part->name != NULL; part++) {
        const size_t size = ssz_size(h, part);

        if (size == VARIABLE)
            return VARIABLE;
        sum += size;
    }
    return sum;
}

/* How many bytes a part has at the front of its container or list. */
static size_t ssz_front_size(struct relay_hasher *h, const struct relay_field *f)
{
    const size_t size = ssz_size(h, f);

    return size != VARIABLE ? size : OFFSET_LEN;
}

static size_t ssz_count_fields(const struct relay_field *f)
{
    size_t n = 0;

    while (f->of[n].name != NULL)
        n++;
    return n;
}

static const struct relay_field *ssz_part(const struct relay_field *f, size_t i)
{
    return f->kind == FIELD_CONTAINER ? &f->of[i] : f->of;
}

/* --- decoding --------------------------------------------------------------------------------- */

static mk_u128_d ssz_get_number(const uint8_t *p, size_t n)
{
    mk_u128_d number = 0;

    while (n-- > 0)
        number = number << 8 | p[n];
    return number;
}

/* Divides b into the n parts of f, or fails. */
static void ssz_split(struct relay_hasher *h, struct mk_bytes *ret, const struct relay_field *f,
                      size_t n, struct mk_bytes b)
{
    size_t front = 0, end = b.n;

    for (size_t i = 0; i < n; i++)
        front += ssz_front_size(h, ssz_part(f, i));
    relay_expect(h, front <= b.n, f->name, "its SSZ is cut off");
    for (size_t i = n, at = front; !h->failed && i-- > 0;) {
        const size_t size = ssz_front_size(h, ssz_part(f, i));

        at -= size;
        ret[i] = MK_BYTES(b.p + at, size);
        if (ssz_size(h, ssz_part(f, i)) == VARIABLE) {
            const size_t offset = (size_t)ssz_get_number(b.p + at, OFFSET_LEN);

            relay_expect(h, offset <= end, f->name, "an SSZ offset is out of range");
            if (!h->failed)
                ret[i] = MK_BYTES(b.p + offset, end - offset);
            end = offset;
        }
    }
    relay_expect(h, end == front, f->name, "its SSZ has a wrong length or first offset");
}

static size_t ssz_count_items(struct relay_hasher *h, const struct relay_field *f,
                              struct mk_bytes b)
{
    size_t front = b.n, n;

    if (ssz_size(h, f->of) == VARIABLE && b.n >= OFFSET_LEN)
        front = mk_min(b.n, (size_t)ssz_get_number(b.p, OFFSET_LEN));
    n = front / ssz_front_size(h, f->of);
    relay_expect(h, n <= relay_field_limit(h, f), f->name, "it is too long");
    return h->failed ? 0 : n;
}

static json_t *ssz_decode(struct relay_hasher *h, const struct relay_field *f, struct mk_bytes b);

static json_t *ssz_decode_parts(struct relay_hasher *h, const struct relay_field *f, size_t n,
                                struct mk_bytes b)
{
    json_t *j = f->kind == FIELD_CONTAINER ? json_object() : json_array();
    struct mk_bytes *parts = mk_alloc((n + 1) * sizeof *parts);

    ssz_split(h, parts, f, n, b);
    for (size_t i = 0; i < n && !h->failed; i++) {
        json_t *part = ssz_decode(h, ssz_part(f, i), parts[i]);

        if (f->kind == FIELD_CONTAINER)
            json_object_set_new(j, f->of[i].name, part);
        else
            json_array_append_new(j, part);
    }
    mk_free(parts);
    return j;
}

/* The limits of byte and bit lists are checked when they are hashed. */
static json_t *ssz_decode(struct relay_hasher *h, const struct relay_field *f, struct mk_bytes b)
{
    switch (f->kind) {
    case FIELD_U64:
    case FIELD_U256:
        for (size_t i = sizeof(mk_u128_d); i < b.n; i++)
            relay_expect(h, b.p[i] == 0, f->name, "it is 2^128 or more");
        return evm_json_decimal(ssz_get_number(b.p, mk_min(b.n, sizeof(mk_u128_d))));
    case FIELD_BYTES:
    case FIELD_BYTE_LIST:
    case FIELD_BIT_LIST:
        return evm_json_data(b);
    case FIELD_LIST:
        return ssz_decode_parts(h, f, ssz_count_items(h, f, b), b);
    case FIELD_VECTOR:
        return ssz_decode_parts(h, f, f->size, b);
    case FIELD_CONTAINER:
        break;
    }
    return ssz_decode_parts(h, f, ssz_count_fields(f), b);
}

int relay_ssz_decode(json_t **ret, enum relay_object what, struct mk_bytes ssz, const json_t *spec,
                     struct mk_fault *reterr)
{
    struct relay_hasher h = {spec};
    json_t *j = ssz_decode(&h, &relay_objects[what], ssz);

    if (h.failed) {
        json_decref(j);
        return mk_fault_from(reterr, MK_EMALFORMED, &h.fault, "%s", h.fault.text);
    }
    *ret = j;
    return 0;
}

/* --- encoding --------------------------------------------------------------------------------- */

static void ssz_encode(struct relay_hasher *h, struct mk_buf *out, const struct relay_field *f,
                       const json_t *j);

static void ssz_encode_parts(struct relay_hasher *h, struct mk_buf *out,
                             const struct relay_field *f, size_t n, const json_t *j)
{
    struct mk_buf back = {0};
    size_t front = 0;

    for (size_t i = 0; i < n; i++)
        front += ssz_front_size(h, ssz_part(f, i));
    for (size_t i = 0; i < n && !h->failed; i++) {
        const struct relay_field *part = ssz_part(f, i);
        const bool variable = ssz_size(h, part) == VARIABLE;

        if (variable)
            mk_buf_put_u32le(out, (uint32_t)(front + back.n));
        ssz_encode(h, variable ? &back : out, part,
                   f->kind == FIELD_CONTAINER ? json_object_get(j, part->name)
                                              : json_array_get(j, i));
    }
    mk_buf_put(out, back.p, back.n);
    mk_buf_done(&back);
}

static void ssz_encode(struct relay_hasher *h, struct mk_buf *out, const struct relay_field *f,
                       const json_t *j)
{
    const size_t size = ssz_size(h, f), start = out->n;
    mk_u128_d number = 0;
    bool fits = true;

    switch (f->kind) {
    case FIELD_U64:
    case FIELD_U256:
        fits = evm_json_get_decimal(&number, j) == 0;
        for (size_t i = 0; i < size; i++, number >>= 8)
            mk_buf_put_u8(out, (uint8_t)number);
        fits &= number == 0;
        break;
    case FIELD_BYTES:
    case FIELD_BYTE_LIST:
    case FIELD_BIT_LIST:
        fits = evm_json_get_data(out, j) == 0;
        break;
    case FIELD_LIST:
    case FIELD_VECTOR:
        fits = json_is_array(j);
        ssz_encode_parts(h, out, f, json_array_size(j), j);
        break;
    case FIELD_CONTAINER:
        ssz_encode_parts(h, out, f, ssz_count_fields(f), j);
        break;
    }
    relay_expect(h, fits && (size == VARIABLE || out->n - start == size), f->name,
                 "it does not fit its SSZ type");
}

int relay_ssz_encode(struct mk_buf *out, enum relay_object what, const json_t *j,
                     const json_t *spec, struct mk_fault *reterr)
{
    struct relay_hasher h = {spec};

    ssz_encode(&h, out, &relay_objects[what], j);
    return h.failed ? mk_fault_from(reterr, MK_EMALFORMED, &h.fault, "%s", h.fault.text) : 0;
}

/* --- media types (RFC 9110, 12.5.1) ----------------------------------------------------------- */

static bool ssz_type_is(struct mk_str type, const char *name)
{
    return type.n == strlen(name) && strncasecmp(type.p, name, type.n) == 0;
}

/* In thousandths. */
static unsigned ssz_quality(struct mk_str parameters)
{
    while (parameters.n > 0) {
        struct mk_str q = mk_str_trim(mk_str_cut(&parameters, ';'));
        unsigned quality = 0, unit = QUALITY_MAX;

        if (!mk_str_skip(&q, "q=") && !mk_str_skip(&q, "Q="))
            continue;
        for (size_t i = 0; i < q.n; i++) {
            if (q.p[i] >= '0' && q.p[i] <= '9') {
                quality += unit * (unsigned)(q.p[i] - '0');
                unit /= 10;
            }
        }
        return quality;
    }
    return QUALITY_MAX;
}

bool relay_ssz_is_preferred(struct mk_str types)
{
    bool preferred = false;
    unsigned best = 0;

    while (types.n > 0) {
        struct mk_str item = mk_str_cut(&types, ',');
        const struct mk_str type = mk_str_trim(mk_str_cut(&item, ';'));
        const bool is_ssz = ssz_type_is(type, RELAY_SSZ_TYPE);
        const unsigned quality = ssz_quality(item);

        if (quality > best && (is_ssz || ssz_type_is(type, "application/json"))) {
            best = quality;
            preferred = is_ssz;
        }
    }
    return preferred;
}
