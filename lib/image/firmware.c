/* firmware.c - mr_td, from the TDX metadata of an OVMF file.
 *
 * The metadata (Intel's TDVF design guide) lists the sections of memory that the host fills before
 * a TD starts. The TDX module hashes a record of 128 bytes for each page that is added, and for
 * each 256 bytes of a measured section a record and those bytes. The result is mr_td. */
#include "image/fields.h"
#include "image/formats.h"

#include <mosaik/sha384.h>

#include <string.h>

#define PAGE 4096u
#define CHUNK 256u
#define RECORD_LEN 128u
#define RESET_VECTOR_LEN 32u
#define TRAILER_LEN 18u /* each entry of OVMF's table ends with its length and its GUID */
#define DESCRIPTOR_LEN 16u
#define SECTION_LEN 32u
#define SECTIONS_MAX 64u
#define ADDED_MAX (64u << 20) /* bytes in all sections; OVMF has about 4 MiB */

#define VARIABLE_GUID 44u /* where an authenticated variable's header has its vendor */

#define IS_MEASURED 1u
#define IS_ADDED_LATER 2u /* after the TD has started, so mr_td does not cover it */

struct section {
    uint64_t at, len;       /* in the file */
    uint64_t address, size; /* in the TD's memory */
    uint64_t attributes;
};

/* 96b582de-1fb2-45f7-baea-a366c55a082d and e47a6535-984a-4798-865e-4685a7bf8ec2 */
static const char table_guid[] = "\xde\x82\xb5\x96\xb2\x1f\xf7\x45\xba\xea\xa3\x66\xc5\x5a\x08\x2d";
static const char tdx_guid[] = "\x35\x65\x7a\xe4\x4a\x98\x98\x47\x86\x5e\x46\x85\xa7\xbf\x8e\xc2";

/* The table lies before the reset vector, and is read from its end. */
static bool firmware_find_descriptor(uint64_t *ret, struct mk_bytes f)
{
    uint64_t end = mk_sub_sat(f.n, RESET_VECTOR_LEN), start;

    if (end < TRAILER_LEN || memcmp(f.p + end - 16, table_guid, 16) != 0)
        return false;
    start = mk_sub_sat(end, fields_get(f, end - TRAILER_LEN, 2));
    for (end -= TRAILER_LEN; end >= start + TRAILER_LEN;) {
        const uint64_t len = fields_get(f, end - TRAILER_LEN, 2);

        if (len < TRAILER_LEN || len > end - start)
            return false;
        if (len >= TRAILER_LEN + 4 && memcmp(f.p + end - 16, tdx_guid, 16) == 0) {
            *ret = f.n - fields_get(f, end - TRAILER_LEN - 4, 4);
            return fields_fit(f, *ret, DESCRIPTOR_LEN) && memcmp(f.p + *ret, "TDVF", 4) == 0;
        }
        end -= len;
    }
    return false;
}

static struct section firmware_section_at(struct mk_bytes f, uint64_t at)
{
    return (struct section){
        .at = fields_get(f, at, 4),
        .len = fields_get(f, at + 4, 4),
        .address = fields_get(f, at + 8, 8),
        .size = fields_get(f, at + 16, 8),
        .attributes = fields_get(f, at + 28, 4),
    };
}

static const char *firmware_section_fault(struct mk_bytes f, const struct section *s)
{
    if (s->address % PAGE != 0 || s->size % PAGE != 0)
        return "is not aligned to pages";
    if (!fields_fit(f, s->at, s->len))
        return "lies outside of the file; use OVMF.fd, which has both code and variables";
    if (s->len > s->size)
        return "is larger than its memory";
    if ((s->attributes & IS_MEASURED) != 0 && (s->attributes & IS_ADDED_LATER) != 0)
        return "is measured, but not added";
    return NULL;
}

static uint8_t *firmware_put_zeros(struct mk_buf *log, size_t n)
{
    return memset(mk_buf_grow(log, n), 0, n);
}

static void firmware_put_record(struct mk_buf *log, struct mk_str name, uint64_t address)
{
    uint8_t *record = firmware_put_zeros(log, RECORD_LEN);

    memcpy(record, name.p, name.n);
    fields_set(record + 16, 8, address);
}

static void firmware_measure_page(struct mk_buf *log, struct mk_bytes f, const struct section *s,
                                  uint64_t page)
{
    if ((s->attributes & IS_MEASURED) == 0)
        return;
    for (uint64_t at = page; at < page + PAGE; at += CHUNK) {
        uint8_t *chunk;

        firmware_put_record(log, MK_STR("MR.EXTEND"), s->address + at);
        chunk = firmware_put_zeros(log, CHUNK);
        if (at < s->len)
            memcpy(chunk, f.p + s->at + at, mk_min(CHUNK, s->len - at));
    }
}

static void firmware_add_section(struct mk_buf *log, struct mk_bytes f, const struct section *s,
                                 enum image_page_order order)
{
    for (uint64_t page = 0; page < s->size; page += PAGE) {
        firmware_put_record(log, MK_STR("MEM.PAGE.ADD"), s->address + page);
        if (order == IMAGE_ONE_PASS)
            firmware_measure_page(log, f, s, page);
    }
    for (uint64_t page = 0; order == IMAGE_TWO_PASS && page < s->size; page += PAGE)
        firmware_measure_page(log, f, s, page);
}

int image_firmware_measure(struct mk_b48 *ret, struct mk_bytes firmware,
                           enum image_page_order order, struct mk_fault *reterr)
{
    struct mk_buf log = {0};
    uint64_t at, n, added = 0;
    int rv = 0;

    if (!firmware_find_descriptor(&at, firmware))
        return mk_fault(reterr, MK_EMALFORMED,
                        "it has no TDX metadata; Debian's /usr/share/ovmf/OVMF.fd has");
    n = fields_get(firmware, at + 12, 4);
    if (fields_get(firmware, at + 8, 4) != 1)
        return mk_fault(reterr, MK_EMALFORMED, "its TDX metadata is not of version 1");
    at += DESCRIPTOR_LEN;
    if (n == 0 || n > SECTIONS_MAX || !fields_fit(firmware, at, n * SECTION_LEN))
        return mk_fault(reterr, MK_EMALFORMED, "its list of TDX sections is damaged");
    for (uint64_t i = 0; rv == 0 && i < n; i++) {
        const struct section s = firmware_section_at(firmware, at + i * SECTION_LEN);
        const char *fault = firmware_section_fault(firmware, &s);

        if (fault == NULL && (s.attributes & IS_ADDED_LATER) != 0)
            continue;
        added = mk_add_sat(added, s.size);
        if (fault == NULL && added > ADDED_MAX)
            fault = "takes the firmware's memory above 64 MiB";
        if (fault != NULL)
            rv = mk_fault(reterr, MK_EMALFORMED, "TDX section %u %s", (unsigned)i, fault);
        else
            firmware_add_section(&log, firmware, &s, order);
    }
    if (rv == 0)
        mk_sha384(ret->b, mk_buf_bytes(&log));
    mk_buf_done(&log);
    return rv;
}

bool image_firmware_has_secure_boot(struct mk_bytes firmware)
{
    /* A variable that is not deleted begins so. Its header ends with the vendor, here
     * 8be4df61-93ca-11d2-aa0d-00e098032b8c, and its name follows in UTF-16. */
    static const char live[] = "\xaa\x55\x3f";
    static const char pk[] = "\x61\xdf\xe4\x8b\xca\x93\xd2\x11\xaa\x0d\x00\xe0\x98\x03\x2b\x8c"
                             "P\0K\0\0";

    for (size_t at = 0; fields_fit(firmware, at, VARIABLE_GUID + sizeof pk); at += 4) {
        if (memcmp(firmware.p + at, live, sizeof live - 1) == 0 &&
            memcmp(firmware.p + at + VARIABLE_GUID, pk, sizeof pk) == 0)
            return true;
    }
    return false;
}
