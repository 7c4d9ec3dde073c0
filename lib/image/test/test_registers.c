/* test_registers.c - registers against a real machine's quote, and the formats against their rules.
 */
#include "unit.h"
#include "vectors.h"

#include "image/fields.h"
#include "image/formats.h"
#include "image/image.h"
#include "samples.h"

#include <mosaik/attest.h>

static struct mk_b48 digest_at(const json_t *o, const char *key)
{
    const char *hex = json_string_value(json_object_get(o, key));
    struct mk_b48 digest;

    assert_int_equal(mk_unhex(digest.b, sizeof digest.b, hex, strlen(hex)), 0);
    return digest;
}

static void test_folding_gives_the_registers_of_a_real_quote(void **state)
{
    json_t *v = vectors_json("open/tdx/direct-boot.json");
    struct mk_buf bytes = unit_unhex(json_string_value(json_object_get(v, "quote")));
    const struct mk_b48 kernel = digest_at(v, "kernel_authenticode");
    const struct mk_b48 cmdline = digest_at(v, "cmdline"), initrd = digest_at(v, "initrd");
    const struct mk_b48 rtmr1 = image_rtmr1(&kernel), rtmr2 = image_rtmr2(&cmdline, &initrd);
    struct mk_quote quote;

    (void)state;
    assert_int_equal(mk_quote_parse(&quote, mk_buf_bytes(&bytes), NULL), 0);
    assert_memory_equal(rtmr1.b, quote.td.rtmr[1], sizeof rtmr1.b);
    assert_memory_equal(rtmr2.b, quote.td.rtmr[2], sizeof rtmr2.b);
    mk_buf_done(&bytes);
    json_decref(v);
}

static void test_the_events_fold_to_the_pins(void **state)
{
    const struct image_manifest m = {.cmdline = MK_STR("quiet"),
                                     .digests = {.kernel = {{1}}, .initrd = {{2}}}};
    const struct mk_id workload = {{3}};
    struct image_event events[IMAGE_EVENTS];
    struct mk_measurements pins, bare;
    struct mk_b48 rtmr[3] = {{{0}}};

    (void)state;
    image_events(events, &m, &workload);
    for (size_t i = 0; i < IMAGE_EVENTS; i++)
        image_rtmr_extend(&rtmr[events[i].rtmr], &events[i].digest);
    image_pins(&pins, &m, &workload);
    image_pins(&bare, &m, NULL);
    assert_memory_equal(&rtmr[1], &pins.rtmr1.v, sizeof rtmr[1]);
    assert_memory_equal(&rtmr[2], &pins.rtmr2.v, sizeof rtmr[2]);
    assert_memory_not_equal(&bare.rtmr2.v, &pins.rtmr2.v, sizeof rtmr[2]);
    assert_false(pins.rtmr0.some);
}

static void test_qemu_measures_in_one_pass_from_version_9(void **state)
{
    static const struct {
        const char *qemu;
        uint8_t passes;
    } cases[] = {{"8.2.2", 2}, {"9", 1}, {"9.0.0", 1}, {"10.1", 1}};
    struct image_manifest m = {.digests = {.mr_td = {{1}}, .mr_td_two_pass = {{2}}}};
    struct mk_measurements pins;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        m.qemu = mk_str_of(cases[i].qemu);
        image_pins(&pins, &m, NULL);
        assert_int_equal(pins.mr_td.b[0], cases[i].passes);
    }
}

/* The digest changes with every byte but those of the checksum and of the signatures. */
static void test_authenticode_covers_all_but_the_signatures(void **state)
{
    struct mk_buf pe = {0};
    struct mk_b48 first, again;

    (void)state;
    sample_kernel(&pe, 7);
    assert_int_equal(image_kernel_digest(&first, mk_buf_bytes(&pe), NULL), 0);
    for (size_t i = 0; i < pe.n; i++) {
        const bool left_out = (i >= SAMPLE_CHECKSUM && i < SAMPLE_CHECKSUM + 4) ||
                              (i >= SAMPLE_CERTIFICATES && i < SAMPLE_CERTIFICATES + 4) ||
                              i >= pe.n - SAMPLE_SIGNATURE_LEN;

        pe.p[i] ^= 1;
        assert_int_equal(image_kernel_digest(&again, mk_buf_bytes(&pe), NULL) == 0 &&
                             memcmp(&first, &again, sizeof first) == 0,
                         left_out);
        pe.p[i] ^= 1;
    }
    mk_buf_done(&pe);
}

static uint64_t initrd_address(uint32_t memory_mib, size_t initrd_len)
{
    struct mk_buf pe = {0};
    uint64_t address = 0;

    sample_kernel(&pe, 0);
    if (image_kernel_patch(&pe, initrd_len, memory_mib, NULL) == 0)
        address = fields_get(mk_buf_bytes(&pe), 0x218, 4);
    mk_buf_done(&pe);
    return address;
}

static void test_the_initrd_lies_below_the_acpi_tables(void **state)
{
    (void)state;
    assert_int_equal(initrd_address(2048, 0xfff), 0x7ffd7000);
    assert_int_equal(initrd_address(2048, 0x1000), 0x7ffd6000);
    assert_int_equal(initrd_address(2815, 0xfff), 0xafed7000);
    assert_int_equal(initrd_address(2816, 0xfff), 0x7ffd7000);
    assert_int_equal(initrd_address(UINT32_MAX, 0xfff), 0x7ffd7000);
    assert_int_equal(initrd_address(256, 65u << 20), 0);
}

/* A host may fill the variables as it likes, so mr_td has only their addresses. */
static void test_mr_td_covers_the_code_and_not_the_variables(void **state)
{
    struct mk_buf f = {0};
    struct mk_b48 first, again;

    (void)state;
    sample_firmware(&f, 2);
    assert_int_equal(image_firmware_measure(&first, mk_buf_bytes(&f), IMAGE_ONE_PASS, NULL), 0);
    assert_int_equal(image_firmware_measure(&again, mk_buf_bytes(&f), IMAGE_TWO_PASS, NULL), 0);
    assert_memory_not_equal(&first, &again, sizeof first);
    for (size_t i = 0; i < f.n; i += 7) {
        f.p[i] ^= 1;
        assert_int_equal(image_firmware_measure(&again, mk_buf_bytes(&f), IMAGE_ONE_PASS, NULL) ==
                                 0 &&
                             memcmp(&first, &again, sizeof first) == 0,
                         i < SAMPLE_PAGE);
        f.p[i] ^= 1;
    }
    mk_buf_done(&f);
}

static void test_a_program_that_was_cut_is_refused(void **state)
{
    struct mk_buf f = {0};
    struct image_elf elf;

    (void)state;
    sample_program(&f, 2);
    assert_int_equal(image_elf_parse(&elf, mk_buf_bytes(&f), NULL), 0);
    assert_string_equal(elf.interpreter, "/lib64/ld.so");
    assert_string_equal(elf.runpath, "$ORIGIN");
    assert_int_equal(elf.n_needed, 2);
    assert_string_equal(elf.needed[1], "libc.so.6");
    for (size_t n = 0; n < f.n; n++)
        assert_int_equal(image_elf_parse(&elf, MK_BYTES(f.p, n), NULL), MK_EMALFORMED);
    mk_buf_clear(&f);
    sample_program(&f, IMAGE_NEEDED_MAX + 1);
    assert_int_equal(image_elf_parse(&elf, mk_buf_bytes(&f), NULL), MK_EMALFORMED);
    mk_buf_done(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_folding_gives_the_registers_of_a_real_quote),
        cmocka_unit_test(test_the_events_fold_to_the_pins),
        cmocka_unit_test(test_qemu_measures_in_one_pass_from_version_9),
        cmocka_unit_test(test_authenticode_covers_all_but_the_signatures),
        cmocka_unit_test(test_the_initrd_lies_below_the_acpi_tables),
        cmocka_unit_test(test_mr_td_covers_the_code_and_not_the_variables),
        cmocka_unit_test(test_a_program_that_was_cut_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
