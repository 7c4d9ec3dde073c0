/* guest.c - `coalition-run guest`, the command of a measured guest (organisms/compute/GUESTS.md).
 *
 * Its input is the host's, and not trusted. It either quotes a provider's challenge, or serves one
 * grant: it compares its own quote with the grant, draws a host key, and runs the workload with the
 * requester's key as the only authority over logins. Any failure ends it, and so the guest. */
#include "run.h"
#include "guest/guest.h"
#include "image/image.h"

#include <mosaik/attest.h>

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <unistd.h>

#define GUEST_POLL_MS 1000
#define GUEST_SSHD_USER "sshd:*:100:65534::/run/sshd:/bin/false\n"

static int guest_read(void *ret, const struct mk_type *type, const char *path)
{
    return mk_decode(ret, type, os_read_bytes(path), &run_arena, NULL) == 0
               ? 0
               : run_refuse("%s is missing or malformed; a provider's runner starts this image",
                            path);
}

int guest_probe(void)
{
    static const char path[] = GUEST_INPUT_DIR "/" GUEST_MANIFEST;
    struct compute_probe_order order;
    struct image_manifest manifest;
    struct mk_buf quote = {0};
    uint8_t data[64];
    int rv;

    if (guest_read(&order, &compute_probe_order_type, GUEST_INPUT_DIR "/" RUN_PROBE_FILE) != 0 ||
        image_manifest_parse(&manifest, path, os_read_bytes(path), &run_arena, &run_fault) != 0)
        return MK_EIO;
    compute_attest_report_data(data, &order.module_id, &order.provider, &order.nonce);
    rv = quote_make(&quote, ".", data);
    if (rv == 0)
        os_print(&compute_probe_type,
                 &(struct compute_probe){mk_buf_bytes(&quote),
                                         {manifest.cmdline, manifest.digests.initrd}});
    mk_buf_done(&quote);
    return rv;
}

static _Noreturn void guest_write_quote(int output, int errors)
{
    static const uint8_t nothing[64];
    struct mk_buf quote = {0};
    const int rv = quote_make(&quote, ".", nothing);

    dprintf(errors, "%s", run_fault.text);
    _exit(rv != 0 || os_send(output, quote.p, quote.n) != 0);
}

/* The registers that identify an image. A child asks for them, since an event loop would leave
 * handlers behind that close descriptors in every later fork. */
static int guest_measure(struct mk_measurements *ret)
{
    const int output = memfd_create("quote", MFD_CLOEXEC),
              errors = memfd_create("errors", MFD_CLOEXEC);
    const pid_t pid = fork();
    struct mk_measurements all;
    struct mk_quote quote;
    int rv;

    if (pid == 0)
        guest_write_quote(output, errors);
    rv = os_finish(pid, "quoting", errors);
    if (rv == 0)
        rv = mk_quote_parse(&quote, os_read_bytes(os_format("/proc/self/fd/%d", output)),
                            &run_fault);
    close(output);
    if (rv != 0)
        return rv;
    mk_measurements_of(&quote.td, &all);
    *ret = (struct mk_measurements){all.mr_td, .rtmr1 = all.rtmr1, .rtmr2 = all.rtmr2};
    return 0;
}

/* The host's clock and sizes count for nothing here: it ends the guest when the grant is over. */
static int guest_order(struct compute_order *ret, struct compute_guest *ret_self)
{
    static const struct mk_str store = MK_STR_INIT(GUEST_WORKLOAD_DIR);
    struct compute_assignment assignment;
    struct compute_workload workload;
    struct mk_key host;

    if (guest_read(&assignment, &compute_assignment_type,
                   GUEST_INPUT_DIR "/" RUN_ASSIGNMENT_FILE) != 0 ||
        guest_measure(&ret_self->measurements) != 0 ||
        compute_assignment_check(&workload, &assignment, &ret_self->measurements, &run_fault) != 0)
        return MK_EREFUSED;
    *ret = (struct compute_order){assignment.grant.request_id,
                                  workload.image,
                                  UINT64_MAX,
                                  {&store, 1},
                                  .ram_mib = os_number("/proc/meminfo", "MemAvailable:", 0) / 1024,
                                  .ca = assignment.submit.request.requester_key,
                                  .port = RUN_GUEST_PORT,
                                  .until = UINT64_MAX};
    if (getrandom(&ret->host, sizeof ret->host, 0) != sizeof ret->host)
        return os_fail("drawing a host key");
    mk_key_from_seed(&host, ret->host.b);
    memcpy(&ret_self->host_key, &host.peer, sizeof ret_self->host_key);
    mk_key_done(&host);
    return 0;
}

static int guest_add_sshd_user(void)
{
    const char *users = os_read("/etc/passwd");

    if (strstr(users, "\nsshd:") != NULL)
        return 0;
    users = os_format("%s" GUEST_SSHD_USER, users);
    return os_write("/etc/passwd", MK_BYTES(users, strlen(users)));
}

int guest_serve(struct run *r)
{
    struct compute_status status;
    struct compute_guest self;

    r->kind = RUN_IN_GUEST;
    r->unlimited = true;
    if (guest_order(&r->order, &self) != 0 || guest_add_sshd_user() != 0 ||
        supervisor_start(r) != 0)
        return MK_EREFUSED;
    mk_wipe(&r->order.host, sizeof r->order.host);
    if (mk_str_is(supervisor_status().state, "running"))
        os_print(&compute_guest_type, &self);
    while (mk_str_is((status = supervisor_status()).state, "running")) {
        mk_arena_done(&run_arena);
        poll(NULL, 0, GUEST_POLL_MS);
    }
    poll(NULL, 0, GUEST_POLL_MS); /* for the login that ended it to send its last output */
    return run_refuse("%.*s", (int)status.why.n, status.why.p);
}

/* Whoever logs in can have quotes made, and so can get all keys of these measurements. So who that
 * is must be measured too. */
int guest_admit(const struct mk_peer *requester)
{
    char *rest = os_read(COMPUTE_REQUESTERS_FILE), *word;

    while ((word = strsep(&rest, " \t\r\n\xef\xbb\xbf")) != NULL)
        if (strcmp(word, MK_HEX(requester)) == 0)
            return 0;
    return run_refuse("image: its " COMPUTE_REQUESTERS_FILE " lacks the line %s",
                      MK_HEX(requester));
}
