/* test_guest.c - the input's records, QEMU's arguments as text, and the report's findings. */
#include "unit.h"

#include "guest/guest.h"
#include "guest/qemu.h"
#include "guest/report.h"

#include <stdio.h>

static int parse(enum guest_record_kind kind, uint64_t size, const char *path)
{
    struct guest_record record = {kind, size}, again;
    uint8_t header[GUEST_HEADER];
    int rv;

    snprintf(record.path, sizeof record.path, "%s", path);
    guest_record_format(header, &record);
    rv = guest_record_parse(&again, header, NULL);
    assert_true(rv != 0 || (again.kind == kind && again.size == size && !strcmp(again.path, path)));
    header[GUEST_HEADER - 1] = 'x';
    assert_int_equal(guest_record_parse(&again, header, NULL), MK_EMALFORMED);
    return rv;
}

static void test_no_record_leaves_the_folder(void **state)
{
    static const char *const bad[] = {"",     "/init", "..",   "../init", "a/../../init",
                                      "a/..", "a/./b", "a//b", "a/",      "a\nb"};
    char longest[GUEST_PATH_MAX + 1] = "";

    (void)state;
    memset(longest, 'a', GUEST_PATH_MAX);
    assert_int_equal(parse(GUEST_RECORD_FILE, UINT64_MAX - 1, longest), 0);
    assert_int_equal(parse(GUEST_RECORD_FILE, 0, "a b/..c/.d"), 0);
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(parse(GUEST_RECORD_FILE, 1, bad[i]), MK_EMALFORMED);
    assert_int_equal(parse(GUEST_RECORD_WORKLOAD, 1, "a"), MK_EMALFORMED);
    assert_int_equal(parse(GUEST_RECORD_EMULATOR, 1, ""), MK_EMALFORMED);
    assert_int_equal(parse(GUEST_RECORD_EMULATOR + 1, 0, ""), MK_EMALFORMED);
}

static const char *joined(struct mk_buf *out, const struct guest_machine *m)
{
    struct mk_arena arena = {0};
    const char *const *argv = NULL;

    mk_buf_clear(out);
    if (guest_qemu_arguments(&argv, m, &arena, NULL) == 0)
        for (; *argv != NULL; argv++)
            mk_buf_printf(out, "%s ", *argv);
    mk_arena_done(&arena);
    return mk_buf_text(out);
}

static void test_arguments_for_tdx(void **state)
{
    static const char *const bad[] = {"",
                                      "0",
                                      "65536",
                                      "1:",
                                      ":1",
                                      "1.2.3:4:5",
                                      "1.2.3.4.5:6:7",
                                      "1.2.3.256:1:1",
                                      "1:2:3:4",
                                      "1,restrict=off"};
    struct guest_forward forwards[3];
    struct guest_machine m = {.firmware = "f",
                              .kernel = "k",
                              .initrd = "i",
                              .cmdline = "quiet",
                              .input = "a,b",
                              .memory_mib = 2048,
                              .cpus = 2,
                              .forwards = forwards,
                              .n_forwards = 3};
    struct mk_buf text = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(guest_forward_parse(forwards, mk_str_of(bad[i]), NULL), MK_EINVALID);
    assert_int_equal(guest_forward_parse(&forwards[0], MK_STR("80"), NULL), 0);
    assert_int_equal(guest_forward_parse(&forwards[1], MK_STR("2222:22"), NULL), 0);
    assert_int_equal(guest_forward_parse(&forwards[2], MK_STR("0.0.0.0:1:2"), NULL), 0);
    assert_string_equal(
        joined(&text, &m),
        "qemu-system-x86_64 -object {\"qom-type\":\"tdx-guest\",\"id\":\"tdx0\","
        "\"quote-generation-socket\":{\"type\":\"vsock\",\"cid\":\"2\",\"port\":\"4050\"}} "
        "-machine q35,smm=off,sata=off,smbus=off,i8042=off,"
        "kernel-irqchip=split,confidential-guest-support=tdx0 -accel kvm -cpu host "
        "-m 2048M -smp 2 -nodefaults -no-user-config -no-reboot -display none "
        "-bios f -kernel k -initrd i -append quiet "
        "-chardev stdio,id=console,signal=off -serial chardev:console "
        "-drive if=none,id=input,format=raw,readonly=on,file.locking=off,file.filename=a,,b "
        "-device virtio-blk-pci,drive=input,disable-legacy=on,iommu_platform=on "
        "-netdev user,id=net,ipv6=off,hostfwd=tcp:127.0.0.1:80-10.0.2.15:80,"
        "hostfwd=tcp:127.0.0.1:2222-10.0.2.15:22,hostfwd=tcp:0.0.0.0:1-10.0.2.15:2 "
        "-device virtio-net-pci,netdev=net,romfile=,disable-legacy=on,iommu_platform=on ");
    m.qgs = "/run/\"qgs";
    m.restricted = true;
    assert_non_null(strstr(joined(&text, &m), "{\"type\":\"unix\",\"path\":\"/run/\\\"qgs\"}} "));
    assert_non_null(strstr(joined(&text, &m), "ipv6=off,restrict=on,"));
    m.qgs = "vsock:2";
    assert_string_equal(joined(&text, &m), "");
    mk_buf_done(&text);
}

/* Three events are computed for rtmr1, with the digests 'a' to 'c'. `logged` has a letter for each
 * event of the log, or is NULL. */
static void expect(const struct mk_td_report *td, const char *logged, const char *finding)
{
    static const struct image_event events[] = {
        {1, "kernel", {{'a'}}}, {1, "second", {{'b'}}}, {1, "third", {{'c'}}}};
    const struct guest_computed computed = {
        {.mr_td = {{1}}, .rtmr1 = {true, {{2}}}, .rtmr2 = {true, {{3}}}}, {{9}}, events, 3};
    struct mk_eventlog_result log = {.rtmr = {{0}, {7}, {3}}};
    struct mk_event v[8];
    struct mk_buf text = {0};
    bool ok;

    for (unsigned i = 0; logged != NULL && logged[i] != '\0'; i++)
        v[log.n_extended++] = (struct mk_event){i, 1, 5, {{logged[i]}}, MK_BYTES("o\0k\n", 4)};
    ok = guest_report(&text, &computed, &(struct guest_observed){td, logged ? &log : NULL, v});
    assert_int_equal(ok, finding == NULL);
    if (finding != NULL && strstr(mk_buf_text(&text), finding) == NULL)
        fail_msg("\"%s\" is not in\n%s", finding, mk_buf_text(&text));
    mk_buf_done(&text);
}

static void test_the_report_names_the_cause(void **state)
{
    struct mk_td_report td = {.mr_td = {1}, .rtmr = {{8}, {2}, {3}}};

    (void)state;
    expect(&td, NULL, NULL);
    td.td_attributes[0] = 1;
    expect(&td, NULL, "DEBUG");
    td.td_attributes[0] = 0;
    td.mr_td[0] = 9;
    expect(&td, NULL, "in the other order");
    td.mr_td[0] = 5;
    expect(&td, NULL, "the image's own firmware");
    td.mr_td[0] = 1;
    td.rtmr[1][0] = 0;
    expect(&td, "", "Nothing was measured");
    td.rtmr[1][0] = 6;
    expect(&td, NULL, "no event log");
    expect(&td, "abc", "does not fold");
    td.rtmr[1][0] = 7;
    expect(&td, "xbc", "Event 0 (type 0x5, \"ok\") differs from the computed one: kernel.");
    expect(&td, "xbc", "What to do: QEMU writes");
    expect(&td, "axbc", "Event 1 (type 0x5, \"ok\") was not expected");
    expect(&td, "abcx", "Event 3 (type 0x5, \"ok\") was not expected");
    expect(&td, "ac", "missing: second");
    expect(&td, "ab", "missing: third");
    expect(NULL, "xbc", "one: kernel");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_record_leaves_the_folder),
        cmocka_unit_test(test_arguments_for_tdx),
        cmocka_unit_test(test_the_report_names_the_cause),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
