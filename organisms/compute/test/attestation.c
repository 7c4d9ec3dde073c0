/* attestation.c - a card's TDX counts only with a quote that the committee has verified. */
#include "bed.h"
#include "forge.h"
#include "twins.h"

#include "compute/guest.h"
#include "image/image.h"
#include "state/state.h"

#include <mosaik/crypto.h>
#include <mosaik/text.h>

#define SEND(command) twins_send(t, &t->stranger, &compute_command_type, command)
#define ACCEPTED(command) assert_int_equal(SEND(command), 0)
#define REFUSED(command, text)                                                             \
    do {                                                                                   \
        assert_int_not_equal(SEND(command), 0);                                            \
        assert_non_null(memmem(t->outcome.rule.p, t->outcome.rule.n, text, strlen(text))); \
    } while (0)

enum { NOBODY, CHEAP, DEAR };

static const struct compute_workload plain = {.min_cpu_millicores = 1};
static const struct compute_workload any_td = {.min_cpu_millicores = 1, .tdx = true};
static struct twins *t;
static struct forge pki;
static struct mk_quote quote;
static struct mk_bytes root;
static uint64_t rounds;

static struct compute_command *attestation_trust(const struct mk_key *by, uint32_t statuses)
{
    struct compute_command c = {compute_command_Trust,
                                .u.trust = {.statuses = statuses, .at_ms = t->now_ms}};

    c.u.trust.root = root;
    compute_command_sign(&c, &bed_module, by);
    return mk_arena_copy(&bed_arena, &c, sizeof c);
}

static struct compute_command *attestation_collateral(void)
{
    struct mk_bytes *bytes = mk_arena_take(&bed_arena, sizeof *bytes);
    struct mk_buf doc = {0};

    forge_collateral(&pki, &doc);
    *bytes = mk_arena_keep_bytes(&bed_arena, &doc);
    return bed_sign(
        0, (struct compute_command){compute_command_Collateral, .u.collateral = {{bytes, 1}}});
}

static void attestation_register(uint8_t party, bool tdx)
{
    struct compute_command card;

    twins_advance(t, 1);
    card = *bed_card(party, 64, 3600000ull * party, t->now_ms);
    card.u.card.capabilities.tdx_capable = tdx;
    ACCEPTED(bed_sign(party, card));
}

static bool attestation_stored(uint8_t party, struct compute_attestation *ret)
{
    const struct mk_id id = compute_provider_id(&bed_key(party)->peer);
    struct mk_bytes stored;

    return mk_map_get(twins_surfaces(t), COMPUTE_ATTESTATIONS, MK_ID_BYTES(&id), &stored) == 0 &&
           mk_decode(ret, &compute_attestation_type, stored, &bed_arena, NULL) == 0;
}

/* `quote`, answering the challenge to that party. */
static struct compute_command *attestation_answer(uint8_t party)
{
    struct compute_attestation asked = {0};
    struct mk_buf bytes = {0};

    attestation_stored(party, &asked);
    compute_attest_report_data(quote.td.report_data, &bed_module, &bed_key(party)->peer,
                               &asked.nonce);
    forge_sign(&pki, &quote, &bytes);
    if (quote.version == 5)
        forge_extend(&pki, &bytes, 0);
    return bed_sign(
        party, (struct compute_command){compute_command_Attest,
                                        .u.attest.quote = mk_arena_keep_bytes(&bed_arena, &bytes)});
}

static struct compute_command *attestation_request(struct mk_bytes content, uint64_t patience_ms)
{
    struct compute_command r = *bed_request(10, t->now_ms + patience_ms);

    r.u.submit.evidence.content = content;
    r.u.submit.request.pin.v = compute_content_hash(content, &MK_ZERO_ID);
    return bed_sign(0, r);
}

static uint8_t attestation_clear(const struct compute_command *request)
{
    ACCEPTED((&(struct compute_command){compute_command_Clear, .u.clear = {++rounds}}));
    return bed_winner(twins_surfaces(t), request, NULL);
}

static uint8_t attestation_winner(const struct compute_workload *w)
{
    const struct compute_command *r = attestation_request(bed_encode(&compute_workload_type, w), 0);

    ACCEPTED(r);
    return attestation_clear(r);
}

static int attestation_open(void **state)
{
    struct mk_buf der = {0};

    (void)state;
    t = twins_open_unrevised(&compute_service, NULL);
    bed_module = t->example.start.deployment;
    rounds = 0;
    twins_advance(t, FORGE_NOW * 1000ull - t->now_ms);
    forge_init(&pki);
    forge_quote(&pki, &quote, 4, MK_BODY_TDX10);
    forge_certificate(&pki, &pki.cert[FORGE_ROOT], &der);
    root = mk_arena_keep_bytes(&bed_arena, &der);
    return 0;
}

static int attestation_close(void **state)
{
    (void)state;
    forge_done(&pki);
    return !twins_close(t);
}

/* Both parties claim TDX, and the module can judge the forged quotes. */
static void attestation_prepare(void)
{
    twins_revise(t);
    ACCEPTED(attestation_trust(&t->operator_, 0));
    ACCEPTED(attestation_collateral());
    attestation_register(CHEAP, true);
    attestation_register(DEAR, true);
}

static void test_a_claim_counts_only_before_the_revision(void **state)
{
    (void)state;
    attestation_register(CHEAP, true);
    assert_int_equal(attestation_winner(&any_td), CHEAP);
    REFUSED(attestation_collateral(), "command:");
    twins_revise(t);
    assert_int_equal(attestation_winner(&any_td), NOBODY);
    assert_int_equal(attestation_winner(&(struct compute_workload){.mrtd.some = true}), NOBODY);
    assert_int_equal(attestation_winner(&plain), CHEAP);
}

static void test_a_quote_wins_what_it_measures(void **state)
{
    const struct compute_command *waiting;
    struct compute_workload pinned = {.mrtd.some = true};

    (void)state;
    attestation_prepare();
    ACCEPTED(waiting = attestation_request(bed_encode(&compute_workload_type, &any_td), 1000));
    assert_int_equal(attestation_clear(waiting), NOBODY);
    ACCEPTED(attestation_answer(DEAR));
    assert_int_equal(attestation_clear(waiting), DEAR);
    assert_int_equal(attestation_winner(&plain), CHEAP);
    assert_int_equal(attestation_winner(&pinned), NOBODY);
    memcpy(&pinned.mrtd.v, quote.td.mr_td, sizeof pinned.mrtd.v);
    assert_int_equal(attestation_winner(&pinned), DEAR);
    attestation_register(DEAR, false);
    assert_int_equal(attestation_winner(&pinned), NOBODY);
}

static void test_a_quote_serves_one_key_once(void **state)
{
    struct compute_command *answer, *withdrawal;
    struct compute_attestation stored;

    (void)state;
    attestation_prepare();
    answer = attestation_answer(DEAR);
    REFUSED(bed_sign(CHEAP, *answer), "report data:");
    answer->u.attest.signature.b[0] ^= 1;
    REFUSED(answer, "signature:");
    answer->u.attest.signature.b[0] ^= 1;
    ACCEPTED(answer);
    REFUSED(answer, "report data:");
    withdrawal = bed_sign(DEAR, (struct compute_command){compute_command_Deregister,
                                                         .u.deregister.refreshed_at = t->now_ms});
    ACCEPTED(withdrawal);
    assert_false(attestation_stored(DEAR, &stored));
    REFUSED(answer, "challenge:");
    attestation_register(DEAR, true);
    REFUSED(answer, "report data:");
    assert_int_equal(attestation_winner(&any_td), NOBODY);
}

static void test_a_bad_platform_is_refused(void **state)
{
    struct compute_command *answer;

    (void)state;
    attestation_prepare();
    quote.td.td_attributes[0] = 1;
    REFUSED(attestation_answer(DEAR), "under debug");
    quote.td.td_attributes[0] = 0;
    answer = attestation_answer(DEAR);
    ((uint8_t *)
         answer->u.attest.quote.p)[sizeof quote.header + offsetof(struct mk_td_report, mr_td)] ^= 1;
    REFUSED(bed_sign(DEAR, *answer), "quote:");
    answer->u.attest.quote.n = sizeof quote.header;
    REFUSED(bed_sign(DEAR, *answer), "quote:");
    pki.list_from++;
    pki.revoked_by_ca = pki.cert[FORGE_PCK].serial;
    ACCEPTED(attestation_collateral());
    REFUSED(attestation_answer(DEAR), "revoked");
    pki.list_from--;
    pki.revoked_by_ca = 0;
    REFUSED(attestation_collateral(), "docs:");
    assert_int_equal(attestation_winner(&any_td), NOBODY);
}

static void test_a_proof_ends_with_its_day_or_its_collateral(void **state)
{
    struct compute_command *late;

    (void)state;
    attestation_prepare();
    late = attestation_answer(CHEAP);
    twins_advance(t, COMPUTE_VERIFIED_MS / 2);
    ACCEPTED(attestation_answer(DEAR));
    twins_advance(t, COMPUTE_VERIFIED_MS / 2 - 2);
    attestation_register(DEAR, true);
    assert_int_equal(attestation_winner(&any_td), DEAR);
    attestation_register(DEAR, true);
    assert_int_equal(attestation_winner(&any_td), NOBODY);
    REFUSED(late, "challenge: it has expired");

    twins_advance(t, FORGE_TO * 1000ull - 10000 - t->now_ms);
    attestation_register(DEAR, true);
    ACCEPTED(attestation_answer(DEAR));
    assert_int_equal(attestation_winner(&any_td), DEAR);
    twins_advance(t, 20000);
    assert_int_equal(attestation_winner(&any_td), NOBODY);
    REFUSED(attestation_answer(DEAR), "expired");
}

static void test_only_the_operator_changes_the_root(void **state)
{
    struct compute_command *first;

    (void)state;
    twins_revise(t);
    attestation_register(DEAR, true);
    REFUSED(attestation_collateral(), "docs:"); /* it is not Intel's */
    REFUSED(attestation_trust(bed_key(DEAR), 0), "signature:");
    REFUSED(attestation_trust(&t->operator_, 1u << MK_TCB_Revoked), "statuses:");
    ACCEPTED(first = attestation_trust(&t->operator_, 0));
    REFUSED(attestation_answer(DEAR), "collateral:");
    ACCEPTED(attestation_collateral());
    ACCEPTED(attestation_answer(DEAR));
    assert_int_equal(attestation_winner(&any_td), DEAR);
    twins_advance(t, 1);
    ACCEPTED(attestation_trust(&t->operator_, 1u << MK_TCB_OutOfDate));
    assert_int_equal(attestation_winner(&any_td), NOBODY);
    REFUSED(attestation_answer(DEAR), "quote:");
    REFUSED(first, "at_ms:");
}

/* --- measured guests ---------------------------------------------------------------------------
 */

static const struct compute_boot runner = {MK_STR_INIT("quiet"), {{7}}};

/* Makes `quote` that of the runner's guest, and a workload for it, as `image measure` computes. */
static void attestation_measure(struct compute_workload *ret,
                                struct compute_opt_registers *ret_registers, bool initrd_first)
{
    const struct image_manifest image = {
        .qemu = MK_STR("10.1"),
        .cmdline = runner.cmdline,
        .initrd_first = initrd_first,
        .digests = {.mr_td = {{1}}, .kernel = {{2}}, .initrd = runner.initrd}};
    const struct mk_id archive = {{3}};
    struct mk_measurements m;

    image_pins(&m, &image, NULL);
    memcpy(quote.td.mr_td, &m.mr_td, sizeof m.mr_td);
    memcpy(quote.td.rtmr[1], &m.rtmr1.v, sizeof m.rtmr1.v);
    memcpy(quote.td.rtmr[2], &m.rtmr2.v, sizeof m.rtmr2.v);
    image_pins(&m, &image, &archive);
    *ret = (struct compute_workload){archive, 1, .mrtd = {true, m.mr_td}};
    *ret_registers = (struct compute_opt_registers){true, {m.rtmr1.v, m.rtmr2.v}};
}

static struct compute_command *attestation_pinned(const struct compute_workload *w,
                                                  const struct compute_opt_registers *r)
{
    struct mk_buf content = {0};

    compute_content_encode(&content, w, r);
    return attestation_request(mk_arena_keep_bytes(&bed_arena, &content), 0);
}

static void attestation_prove_guest(uint8_t party)
{
    struct compute_command answer = *attestation_answer(party);

    answer.u.attest.boot = (struct compute_opt_boot){true, runner};
    answer.u.attest.boot.v.initrd.b[1] = 1;
    REFUSED(bed_sign(party, answer), "boot:");
    answer.u.attest.boot.v = runner;
    ACCEPTED(bed_sign(party, answer));
}

static void test_newer_firmware_and_quotes_need_revision_2(void **state)
{
    struct mk_machine *m = mk_state_machine(t->plain);
    const struct mk_machine_ops *ops = m->ops;
    struct mk_machine_ops older = *ops;
    struct compute_opt_registers registers, of_older_firmware;
    struct compute_command answer, *request;
    struct compute_workload w;

    (void)state;
    older.revision = 1;
    m->ops = &older;
    attestation_prepare();
    m->ops = ops;
    attestation_measure(&w, &of_older_firmware, /* initrd_first= */ false);
    attestation_measure(&w, &registers, /* initrd_first= */ true);
    answer = *attestation_answer(DEAR);
    answer.u.attest.boot = (struct compute_opt_boot){true, runner};
    REFUSED(bed_sign(DEAR, answer), "boot:");
    quote.version = 5;
    quote.body = MK_BODY_TDX15;
    REFUSED(attestation_answer(DEAR), "quote: quote: body type 4; types 1 to 3 are known");
    ACCEPTED(request = attestation_pinned(&w, &registers));
    twins_revise(t);
    attestation_prove_guest(DEAR);
    assert_int_equal(attestation_clear(request), DEAR);
    ACCEPTED(request = attestation_pinned(&w, &of_older_firmware));
    assert_int_equal(attestation_clear(request), NOBODY);
}

static void test_all_registers_decide_a_guest(void **state)
{
    struct compute_opt_registers registers;
    struct compute_command *request;
    struct compute_workload w;
    uint8_t *const pinned[] = {w.mrtd.v.b, registers.v.rtmr1.b, registers.v.rtmr2.b, w.image.b};

    (void)state;
    attestation_measure(&w, &registers, /* initrd_first= */ false);
    REFUSED(attestation_pinned(&w, &registers), "content:");
    attestation_prepare();
    ACCEPTED(attestation_answer(CHEAP)); /* the same firmware and kernel, but no known runner */
    attestation_prove_guest(DEAR);
    ACCEPTED(request = attestation_pinned(&w, &registers));
    assert_int_equal(attestation_clear(request), DEAR);
    for (size_t i = 0; i < MK_COUNT(pinned); i++) {
        pinned[i][5] ^= 1;
        ACCEPTED(request = attestation_pinned(&w, &registers));
        assert_int_equal(attestation_clear(request), NOBODY);
        pinned[i][5] ^= 1;
    }
    attestation_register(CHEAP, false);
    assert_int_equal(attestation_winner(&w), NOBODY);
    w.mrtd.some = false;
    REFUSED(attestation_pinned(&w, &registers), "content:");
}

static void test_a_guest_serves_only_its_grant(void **state)
{
    struct compute_assignment x = {.unit_ms = 1};
    struct compute_opt_registers registers;
    struct compute_command *request;
    struct compute_workload w;
    struct mk_measurements own;
    struct mk_fault why;

    (void)state;
    attestation_measure(&w, &registers, /* initrd_first= */ false);
    attestation_prepare();
    attestation_prove_guest(DEAR);
    ACCEPTED(request = attestation_pinned(&w, &registers));
    attestation_clear(request);
    assert_int_equal(bed_winner(twins_surfaces(t), request, &x.grant), DEAR);
    x.submit = request->u.submit;
    x.module_id = bed_module;
    own = compute_pins(&w, &registers).v;
    assert_int_equal(compute_assignment_check(&w, &x, &own, &why), 0);
    own.rtmr2.v.b[0] ^= 1;
    assert_int_equal(compute_assignment_check(&w, &x, &own, &why), MK_EREFUSED);
    assert_non_null(strstr(why.text, "another rtmr2"));

    /* A host that rewrites the pins to fit its own guest. */
    registers.v.rtmr2 = own.rtmr2.v;
    x.submit.evidence = attestation_pinned(&w, &registers)->u.submit.evidence;
    x.grant.content_hash = compute_content_hash(x.submit.evidence.content, &MK_ZERO_ID);
    assert_int_equal(compute_assignment_check(&w, &x, &own, &why), MK_EREFUSED);
    assert_non_null(strstr(why.text, "not what was granted"));
}

static void test_a_receipt_states_the_registers(void **state)
{
    const struct mk_id secret = {{4}}, reply_secret = {{5}}, grant = {{6}};
    const struct compute_issuer issuer = {&secret, &bed_module, bed_key(DEAR), MK_STR("192.0.2.1"),
                                          2200};
    struct compute_opt_registers registers;
    struct compute_guest_receipt r;
    struct compute_workload w;
    struct mk_measurements pins;
    struct mk_buf item = {0};
    struct mk_b32 reply;

    (void)state;
    attestation_measure(&w, &registers, /* initrd_first= */ false);
    pins = compute_pins(&w, &registers).v;
    mk_x25519(reply.b, reply_secret.b, NULL);
    assert_int_equal(compute_guest_receipt_issue(&item, &issuer, &grant,
                                                 &(struct compute_guest){{{8}}, pins}, &reply),
                     0);
    assert_int_equal(
        compute_guest_receipt_open(&r, mk_buf_bytes(&item), reply_secret.b, &bed_arena), 0);
    assert_int_equal(
        compute_guest_receipt_check(&r, &grant, &bed_key(DEAR)->peer, &bed_module, &pins, NULL), 0);
    assert_int_equal(
        compute_guest_receipt_check(&r, &grant, &bed_key(CHEAP)->peer, &bed_module, &pins, NULL),
        MK_EREFUSED);
    pins.rtmr1.v.b[0] ^= 1;
    assert_int_equal(
        compute_guest_receipt_check(&r, &grant, &bed_key(DEAR)->peer, &bed_module, &pins, NULL),
        MK_EREFUSED);
    mk_buf_done(&item);
}

#define ON_TWINS(test) cmocka_unit_test_setup_teardown(test, attestation_open, attestation_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_TWINS(test_a_claim_counts_only_before_the_revision),
        ON_TWINS(test_a_quote_wins_what_it_measures),
        ON_TWINS(test_a_quote_serves_one_key_once),
        ON_TWINS(test_a_bad_platform_is_refused),
        ON_TWINS(test_a_proof_ends_with_its_day_or_its_collateral),
        ON_TWINS(test_only_the_operator_changes_the_root),
        ON_TWINS(test_newer_firmware_and_quotes_need_revision_2),
        ON_TWINS(test_all_registers_decide_a_guest),
        ON_TWINS(test_a_guest_serves_only_its_grant),
        ON_TWINS(test_a_receipt_states_the_registers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
