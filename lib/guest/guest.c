/* guest.c - the records of the input disk, and whether this is a trust domain (guest.h). */
#include "guest/guest.h"

#include <mosaik/datum.h>

#include <string.h>
#ifdef __x86_64__
#include <cpuid.h>
#endif

#define GUEST_SIZE_AT 1u
#define GUEST_PATH_AT 9u
#define GUEST_TDX_LEAF 0x21u

bool guest_path_is_valid(struct mk_str path)
{
    if (path.n == 0 || path.n > GUEST_PATH_MAX)
        return false;
    for (size_t i = 0; i < path.n; i++)
        if ((uint8_t)path.p[i] < ' ' || path.p[i] == '\x7f')
            return false;
    while (path.p != NULL) {
        struct mk_str part = mk_str_cut(&path, '/');

        if (part.n == 0 || mk_str_is(part, ".") || mk_str_is(part, ".."))
            return false;
    }
    return true;
}

void guest_record_format(uint8_t ret[GUEST_HEADER], const struct guest_record *r)
{
    memset(ret, 0, GUEST_HEADER);
    ret[0] = (uint8_t)r->kind;
    for (unsigned i = 0; i < sizeof r->size; i++)
        ret[GUEST_SIZE_AT + i] = (uint8_t)(r->size >> 8 * i);
    memcpy(ret + GUEST_PATH_AT, r->path, strlen(r->path));
}

static bool guest_record_is_valid(const struct guest_record *r)
{
    switch (r->kind) {
    case GUEST_RECORD_END:
        return r->path[0] == '\0' && r->size == 0;
    case GUEST_RECORD_FILE:
        return guest_path_is_valid(mk_str_of(r->path));
    case GUEST_RECORD_WORKLOAD:
        return r->path[0] == '\0';
    case GUEST_RECORD_EMULATOR:
        return r->path[0] == '\0' && r->size == sizeof(struct guest_emulator);
    }
    return false;
}

int guest_record_parse(struct guest_record *ret, const uint8_t header[GUEST_HEADER],
                       struct mk_fault *reterr)
{
    struct mk_reader size = {header + GUEST_SIZE_AT, sizeof ret->size};
    struct guest_record r = {(enum guest_record_kind)header[0], mk_read_u64le(&size)};
    uint8_t again[GUEST_HEADER];

    memcpy(r.path, header + GUEST_PATH_AT, GUEST_PATH_MAX);
    guest_record_format(again, &r);
    if (!guest_record_is_valid(&r) || memcmp(again, header, sizeof again) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "the input disk has a malformed record, or a path that leaves its folder");
    *ret = r;
    return 0;
}

bool guest_is_td(void)
{
#ifdef __x86_64__
    unsigned highest, name[3];

    /* Linux asks in the same way. A processor without this leaf answers with another one. */
    __cpuid_count(GUEST_TDX_LEAF, 0, highest, name[0], name[2], name[1]);
    (void)highest;
    return memcmp(name, "IntelTDX    ", sizeof name) == 0;
#else
    return false;
#endif
}
