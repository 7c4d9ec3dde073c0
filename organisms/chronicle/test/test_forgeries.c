/* test_forgeries.c - a forger with the keys of the committee's majority publishes a log, and verify
 * must name the entry, what happened to it, and the evidence. The files are on a simulated disk. */
#include "twins.h"
#include "unit.h"
#include "world.h"

#include "chronicle/anchor.h"
#include "collections/certificate.h"

#include <mosaik/files.h>

#define ENTRIES 12u
#define EVERY 4u
#define AT 5u /* the index of the entry that is forged; its seq is 6 */

extern const struct coa_service chronicle_service;

enum forgery {
    EDIT_PAYLOAD,
    EDIT_KIND,
    EDIT_AUTHOR,
    EDIT_TICK,
    IMPORT,
    BAD_PAYLOAD,
    DROP,
    SWAP,
    REPLAY,
    INSERT,
    REPLACE,
    TRUNCATE,
    BACKDATE_FAR,
    BACKDATE,
    POSTDATE,
    ONE_SIGNER,
    SAME_SIGNER,
    OUTSIDER,
    SELF_APPOINTED,
    OUT_OF_OFFICE,
    OLD_CHECKPOINT,
    WRONG_TILE,
    NO_BUNDLE,
    RUBBISH,
};

static const struct row {
    const char *name;
    enum forgery forgery;
    bool relinked; /* the forger also mends seq and previous */
    uint64_t seq;
    const char *what, *by;
} rows[] = {
    {"an edited payload", EDIT_PAYLOAD, true, 6, "changed", "author"},
    {"an edited kind", EDIT_KIND, true, 6, "changed", "author"},
    {"an entry in another author's name", EDIT_AUTHOR, true, 6, "changed", "author"},
    {"an entry of another log", IMPORT, true, 6, "changed", "author"},
    {"a payload of the wrong type", BAD_PAYLOAD, true, 6, "malformed", "author"},
    {"an edited tick", EDIT_TICK, false, 6, "changed", "chain"},
    {"a gap", DROP, false, 6, "dropped", "chain"},
    {"two entries exchanged", SWAP, false, 6, "reordered", "chain"},
    {"a replayed entry", REPLAY, true, 13, "replayed", "chain"},
    {"a time before the entry before", BACKDATE_FAR, true, 6, "backdated", "chain"},
    {"a bundle of rubbish", RUBBISH, true, 1, "malformed", "chain"},
    {"a withheld bundle", NO_BUNDLE, true, 1, "withheld", "checkpoint"},
    {"a hash tile of another history", WRONG_TILE, true, 6, "changed", "tiles"},
    {"a rewrite under the old checkpoint", OLD_CHECKPOINT, true, 0, "changed", "checkpoint"},
    {"signed by a minority", ONE_SIGNER, true, 0, "unsigned", "checkpoint"},
    {"signed twice by one member", SAME_SIGNER, true, 0, "unsigned", "checkpoint"},
    {"signed with an outsider", OUTSIDER, true, 0, "unsigned", "checkpoint"},
    {"signed by a roster that appointed itself", SELF_APPOINTED, true, 0, "unsigned", "checkpoint"},
    {"signed by a replaced roster", OUT_OF_OFFICE, true, 0, "unsigned", "checkpoint"},
    /* The rest is sound by itself: this much a majority can do until a witness appears. */
    {"a clean edit of a tick", EDIT_TICK, true, 6, "changed", "archive"},
    {"a clean drop", DROP, true, 6, "dropped", "archive"},
    {"a clean exchange", SWAP, true, 6, "reordered", "archive"},
    {"a clean insertion", INSERT, true, 6, "inserted", "archive"},
    {"a fork", REPLACE, true, 6, "forked", "archive"},
    {"a clean backdating", BACKDATE, true, 6, "backdated", "archive"},
    {"a clean postdating", POSTDATE, true, 6, "postdated", "archive"},
    {"a rollback", TRUNCATE, true, 6, "dropped", "archive"},
    {"a fork against anchors", REPLACE, true, 5, "rewritten", "anchor"},
    {"a rollback against anchors", TRUNCATE, true, 6, "dropped", "anchor"},
    {"a drop against a proof", DROP, true, 6, "dropped", "proof"},
    {"a backdating against a proof", BACKDATE, true, 6, "backdated", "proof"},
};
#define ROWS (sizeof rows / sizeof *rows)

static struct bed {
    struct twins *keys;
    struct world *world;
    struct mk_env *disk;
    struct mk_arena arena;
    struct chronicle_trust trust;
    /* what is published next */
    struct chronicle_entry v[ENTRIES + 1];
    size_t n;
    const struct mk_key *signers[2];
    struct mk_proof_chain changes;
    struct chronicle_log log; /* as it was published last */
} t;

static void sign_entry(struct chronicle_entry *e, const struct mk_id *module,
                       const struct mk_key *key)
{
    struct chronicle_draft d = {e->kind, .payload = e->payload, .author_nonce = e->author_nonce};

    chronicle_draft_sign(&d, module, key);
    e->author = d.author;
    e->author_signature = d.author_signature;
}

static void build_log(bool relink)
{
    chronicle_log_done(&t.log);
    t.log = chronicle_log_new(&t.trust.module, &t.trust.content.continues);
    for (size_t i = 0; i < t.n; i++) {
        struct mk_buf bytes = {0};

        if (relink) {
            t.v[i].seq = chronicle_log_seq(&t.log, i);
            t.v[i].previous = chronicle_log_previous(&t.log, i);
        }
        mk_encode(&bytes, &chronicle_entry_type, &t.v[i]);
        assert_int_equal(chronicle_log_append(&t.log, mk_buf_bytes(&bytes)), 0);
        mk_buf_done(&bytes);
    }
}

static int publish(const char *folder, bool relink)
{
    struct chronicle_archive archive = {t.disk, folder};
    struct mk_buf message = {0}, note = {0}, manifest = {0};
    struct chronicle_cosignature v[2] = {0};
    size_t n = 0;
    int rv;

    build_log(relink);
    tlog_cosignature_message(&message, 0, MK_BYTES("", 0));
    chronicle_checkpoint_put(&message, &t.log, t.n, NULL, 0);
    for (; n < 2 && t.signers[n] != NULL; n++) {
        v[n].peer = t.signers[n]->peer;
        mk_sign(t.signers[n], mk_buf_bytes(&message), &v[n].signature);
    }
    chronicle_checkpoint_put(&note, &t.log, t.n, v, n);
    mk_encode(&manifest, &chronicle_manifest_type,
              &(struct chronicle_manifest){t.trust.first, t.changes, t.trust.content.continues});
    assert_int_equal(chronicle_archive_open(&archive, NULL), 0);
    rv = chronicle_archive_plan(&archive, &t.log, t.n, mk_buf_bytes(&note), mk_buf_bytes(&manifest),
                                NULL);
    mk_buf_done(&message);
    mk_buf_done(&note);
    mk_buf_done(&manifest);
    return rv != 0 ? rv : chronicle_archive_write(&archive, NULL);
}

static void save(const char *path, struct mk_buf *content)
{
    assert_int_equal(mk_files_write(t.disk, path, 0, mk_buf_bytes(content), NULL), 0);
    mk_buf_done(content);
}

static void copy_file(const char *from, const char *to)
{
    struct mk_buf content = {0};

    assert_int_equal(mk_files_read(t.disk, &content, from, 0, CHRONICLE_FILE_MAX, NULL), 0);
    save(to, &content);
}

/** Publishes the honest log and its witnesses; each file is named as its evidence is. */
static int bed_open(void **state)
{
    struct chronicle_source honest;
    struct mk_buf file = {0};

    (void)state;
    t = (struct bed){twins_open(&chronicle_service, NULL), world_new(1), .n = ENTRIES};
    t.disk = world_node(t.world, 0);
    t.signers[0] = &t.keys->members[0];
    t.signers[1] = &t.keys->members[1];
    chronicle_trust_open(&t.trust, &t.keys->example.coalition, MK_BYTES("", 0), &t.arena, NULL);
    t.trust.first = t.keys->roster;
    for (unsigned i = 0; i < ENTRIES; i++) {
        t.v[i] = (struct chronicle_entry){.kind = {chronicle_kind_Other, .u.other = {MK_STR("t")}},
                                          .unix_ms = 1000 * i,
                                          .author_nonce = i};
        sign_entry(&t.v[i], &t.trust.module, &t.keys->operator_);
    }
    assert_int_equal(publish("archive", true), 0);
    for (unsigned size = EVERY; size <= ENTRIES; size += EVERY) {
        struct coa_continuation anchor = chronicle_log_state(&t.log, size);

        chronicle_anchor_put(&file, &anchor);
    }
    save("anchor", &file);
    honest = chronicle_source_at(t.disk, "archive", 0);
    assert_int_equal(chronicle_prove(&t.trust, &honest, &file, AT + 1, NULL), 0);
    save("proof", &file);
    return 0;
}

static int bed_close(void **state)
{
    (void)state;
    chronicle_log_done(&t.log);
    mk_arena_done(&t.arena);
    world_free(t.world);
    return !twins_close(t.keys);
}

/** The stranger takes over after AT entries, with the consent of so many old members. */
static void hand_over(size_t consenting)
{
    static struct mk_peer_signature old[2], new;
    static struct mk_roster_change change;
    static struct mk_head last;
    struct mk_buf message = {0};

    last = (struct mk_head){t.trust.module, 1, .index = AT};
    change = (struct mk_roster_change){
        {t.trust.module, 2, mk_roster_id(&t.trust.first), {&t.keys->stranger.peer, 1}},
        {&last, 1},
        {old, consenting},
        {&new, 1}};
    mk_roster_change_message(&message, &change);
    for (size_t i = 0; i < consenting; i++) {
        old[i].peer = t.keys->members[i].peer;
        mk_sign(&t.keys->members[i], mk_buf_bytes(&message), &old[i].signature);
    }
    new.peer = t.keys->stranger.peer;
    mk_sign(&t.keys->stranger, mk_buf_bytes(&message), &new.signature);
    t.changes = (struct mk_proof_chain){&change, 1};
    mk_buf_done(&message);
}

static void forge_entry(enum forgery f, struct chronicle_entry *e)
{
    if (f == EDIT_PAYLOAD)
        e->payload = MK_BYTES("x", 1);
    if (f == EDIT_KIND || f == BAD_PAYLOAD)
        e->kind.tag = chronicle_kind_Advisory;
    if (f == EDIT_AUTHOR)
        e->author = t.keys->stranger.peer;
    if (f == EDIT_TICK || f == OLD_CHECKPOINT || f == WRONG_TILE)
        e->tick.some = true;
    if (f == BACKDATE || f == BACKDATE_FAR)
        e->unix_ms -= f == BACKDATE ? 1 : 1001;
    if (f == POSTDATE)
        e->unix_ms++;
    if (f == IMPORT)
        sign_entry(e, &MK_UNIVERSE, &t.keys->operator_);
    if (f == INSERT || f == REPLACE || f == BAD_PAYLOAD)
        sign_entry(e, &t.trust.module, &t.keys->members[0]);
}

static void forge_order(enum forgery f, struct chronicle_entry *e)
{
    const struct chronicle_entry was = *e;

    if (f == DROP)
        memmove(e, e + 1, (--t.n - AT) * sizeof *e);
    if (f == INSERT)
        memmove(e + 1, e, (t.n++ - AT) * sizeof *e);
    if (f == REPLAY)
        t.v[t.n++] = was;
    if (f == TRUNCATE)
        t.n = AT;
    if (f == SWAP) {
        e[0] = e[1];
        e[1] = was;
        e[0].unix_ms = was.unix_ms;
    }
}

static void forge_signers(enum forgery f)
{
    if (f == ONE_SIGNER || f == SAME_SIGNER)
        t.signers[1] = f == SAME_SIGNER ? t.signers[0] : NULL;
    if (f == OUTSIDER || f == SELF_APPOINTED)
        t.signers[1] = &t.keys->stranger;
    if (f == SELF_APPOINTED || f == OUT_OF_OFFICE)
        hand_over(f == SELF_APPOINTED ? 1 : 2);
}

static void forge_files(enum forgery f)
{
    if (f == OLD_CHECKPOINT)
        copy_file("archive/checkpoint", "log/checkpoint");
    if (f == WRONG_TILE)
        copy_file("archive/tile/0/000.p/12", "log/tile/0/000.p/12");
    if (f == RUBBISH)
        copy_file("anchor", "log/tile/entries/000.p/12");
    if (f == NO_BUNDLE)
        mk_files_remove(t.disk, "log/tile/entries/000.p/12", 0);
}

static const char *const witness_names[] = {[CHRONICLE_ARCHIVE] = "archive",
                                            [CHRONICLE_EARLIER] = "continuation",
                                            [CHRONICLE_ANCHORS] = "anchor",
                                            [CHRONICLE_RPC] = "-",
                                            [CHRONICLE_PROOF] = "proof"};

/** The findings about "log", with the witness of that name if there is one. */
static struct chronicle_findings verify_with(const char *name)
{
    struct chronicle_witness w = {0, chronicle_source_at(t.disk, name, 0)};
    struct chronicle_source log = chronicle_source_at(t.disk, "log", 0);
    struct chronicle_report report;
    struct mk_fault fault;

    while (w.kind <= CHRONICLE_PROOF && strcmp(witness_names[w.kind], name) != 0)
        w.kind++;
    log.current = true;
    if (w.kind <= CHRONICLE_PROOF)
        assert_int_equal(verify_with("").n, 0);
    if (chronicle_verify(&t.trust, &log, &report, &w, w.kind <= CHRONICLE_PROOF, &t.arena,
                         &fault) != 0)
        fail_msg("%s", fault.text);
    return report.findings;
}

static void assert_convicted(uint64_t seq, const char *what, const char *by)
{
    struct chronicle_findings found = verify_with(by);

    assert_true(found.n > 0);
    assert_string_equal(found.v[0].what.p, what);
    assert_string_equal(found.v[0].by.p, by);
    assert_int_equal(found.v[0].seq, seq);
}

static void test_forgery(void **state)
{
    const struct row *r = *state;

    forge_order(r->forgery, &t.v[AT]);
    forge_entry(r->forgery, &t.v[AT]);
    forge_signers(r->forgery);
    assert_int_equal(publish("log", r->relinked), 0);
    forge_files(r->forgery);
    assert_convicted(r->seq, r->what, r->by);
}

static void test_an_honest_log_under_a_new_roster_is_not_convicted(void **state)
{
    (void)state;
    hand_over(2);
    t.signers[1] = &t.keys->stranger;
    assert_int_equal(publish("log", true), 0);
    assert_int_equal(verify_with("archive").n + verify_with("anchor").n + verify_with("proof").n,
                     0);
}

static void test_a_replaced_roster_cannot_hide_its_replacement(void **state)
{
    (void)state;
    assert_int_equal(publish("log", true), 0);
    hand_over(2);
    t.signers[1] = &t.keys->stranger;
    assert_int_equal(publish("archive", true), 0);
    assert_convicted(0, "unsigned", "archive");
}

static void test_an_archive_is_not_overwritten_by_another_history(void **state)
{
    (void)state;
    forge_entry(REPLACE, &t.v[AT]);
    assert_int_equal(publish("archive", true), MK_ECONFLICT);
    t.n--;
    assert_int_equal(publish("archive", true), MK_ESTALE);
}

static void test_an_earlier_segment_must_be_sealed_and_unchanged(void **state)
{
    (void)state;
    assert_int_equal(publish("continuation", true), 0);
    t.trust.content.continues =
        (struct coa_opt_continuation){true, chronicle_log_state(&t.log, t.n)};
    t.trust.module = t.trust.first.deployment = MK_UNIVERSE;
    t.n = 0;
    assert_int_equal(publish("log", true), 0);
    assert_convicted(ENTRIES, "unsealed", "continuation");
    t.trust.content.continues.v.digest.b[0]++;
    assert_convicted(0, "changed", "manifest");
    assert_int_equal(publish("log", true), 0);
    assert_convicted(1, "rewritten", "continuation");
}

#define IN_BED(test) cmocka_unit_test_setup_teardown(test, bed_open, bed_close)

int main(void)
{
    struct CMUnitTest tests[] = {
        [ROWS] = IN_BED(test_an_honest_log_under_a_new_roster_is_not_convicted),
        IN_BED(test_a_replaced_roster_cannot_hide_its_replacement),
        IN_BED(test_an_archive_is_not_overwritten_by_another_history),
        IN_BED(test_an_earlier_segment_must_be_sealed_and_unchanged),
    };

    for (size_t i = 0; i < ROWS; i++)
        tests[i] =
            (struct CMUnitTest){rows[i].name, test_forgery, bed_open, bed_close, (void *)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
