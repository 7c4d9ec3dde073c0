/* fabric.c - the fabric's workload: keys answer challenges with quotes under a forged PKI, whose
 * collateral is renewed each month. */
#include "unit.h"
#include "workload.h"

#include "fabric/fabric.h"
#include "forge.h"
#include "web/text.h"

#define COLLATERAL_DAYS 30u

/* Made once, for all runs. */
static struct forge pki;
static struct mk_quote quote;

static void fabric_edit(struct mk_buf *text)
{
    struct mk_arena a = {0};
    struct mk_buf root = {0};

    if (pki.root == NULL) {
        forge_init(&pki);
        forge_quote(&pki, &quote, 4, MK_BODY_TDX10);
    }
    forge_certificate(&pki, &pki.cert[FORGE_ROOT], &root);
    run_edit(text, "\n[[content.accept]]",
             mk_arena_printf(&a,
                             "root = '%s'\n[[content.accept]]\nmr_td = '%s'\n[[content.accept]]",
                             web_hex(mk_buf_bytes(&root), &a),
                             web_hex(MK_BYTES(quote.td.mr_td, sizeof quote.td.mr_td), &a)));
    mk_buf_done(&root);
    mk_arena_done(&a);
}

static int fabric_bring_collateral(struct run *r, const struct mk_key *by, uint64_t issued_ms)
{
    struct mk_buf doc = {0};
    struct mk_bytes bytes;
    int rv;

    pki.info_from = pki.qe_from = pki.list_from = issued_ms / COA_SECOND_MS;
    pki.info_to = pki.qe_to = pki.list_to =
        (issued_ms + (COLLATERAL_DAYS + 1) * COA_DAY_MS) / COA_SECOND_MS;
    forge_collateral(&pki, &doc);
    bytes = mk_buf_bytes(&doc);
    rv = run_send(
        r, by, &(struct fabric_command){fabric_command_Collateral, .u.collateral = {{&bytes, 1}}});
    mk_buf_done(&doc);
    return rv;
}

static void fabric_begin(struct run *r)
{
    run_must(r, fabric_bring_collateral(r, run_writer(r, 0), run_machine_ms(r)));
}

static void fabric_daily(struct run *r)
{
    if (r->day % COLLATERAL_DAYS == 0)
        fabric_begin(r);
}

static int fabric_challenge(struct run *r, const struct mk_key *key)
{
    return run_send(r, key, &(struct fabric_command){.tag = fabric_command_Challenge});
}

static void fabric_use(struct run *r, unsigned n)
{
    const uint64_t cards = run_commits(r, FABRIC_ATTESTED);

    for (unsigned i = 0; i < n; i++) {
        const struct mk_key *key = run_writer(r, i);
        struct mk_buf signed_quote = {0};
        struct fabric_data data;

        run_must(r, fabric_challenge(r, key));
        data = fabric_report_data(run_deployment(r), &key->peer, run_answer(r, &mk_id_type));
        memcpy(quote.td.report_data, data.b, sizeof data.b);
        forge_sign(&pki, &quote, &signed_quote);
        run_must(r, run_send(r, key,
                             &(struct fabric_command){fabric_command_Claim,
                                                      .u.claim = {mk_buf_bytes(&signed_quote)}}));
        mk_buf_done(&signed_quote);
    }
    run_await(r, FABRIC_ATTESTED, cards + n, "a claim got no card");
}

/* It brings collateral of ten years ago, and asks for challenges that it never answers. */
static void fabric_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    fabric_bring_collateral(r, key, run_now_ms(r) - 3650 * COA_DAY_MS);
    for (unsigned i = 0; i < 1000; i++)
        fabric_challenge(r, key);
}

static int fabric_add_challenge(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    return fabric_challenge(r, run_stranger(r));
}

static const struct fill fills[] = {
    {"challenges", fabric_add_challenge, .large = "challenge_ms = 3600000", .slow = true},
    {0},
};

const struct workload fabric_workload = {"fabric",
                                         fabric_use,
                                         fabric_careless,
                                         fills,
                                         .begin = fabric_begin,
                                         .daily = fabric_daily,
                                         .edit = fabric_edit};
