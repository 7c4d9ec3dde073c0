/* Forged journals, in a file with valid frames and from a host that lies (mosaik/journal.h). */
#include "journal_forgeries.h"

#include "collections/surface.h"
#include "node/journal/reader.h"
#include "reader/newest.h"
#include "state/writes.h"

#include <mosaik/values.h>

static const struct mk_journal_request everything = {.complete = true};

/* It begins with the default trust, replaces a host, takes majority trust, and rotates. */
static struct bed_history make_history(void)
{
    struct bed_history truth;

    bed_open((struct bed_options){1, .keepers = BED_ALL_HOSTS});
    bed_write(10);
    bed_change_roster(BED_ALL_HOSTS & ~8u, MK_TRUST_ALL);
    bed_write(10);
    bed_change_roster(bed.members, MK_TRUST_MAJORITY);
    bed_write(30);
    bed_rotate();
    bed_write(50);
    world_run(bed.w, 10000);
    truth = bed_read(everything);
    bed_assert(truth.status == 0 && truth.is_complete);
    world_run(bed.w, 2000);
    begin_lying();
    return truth;
}

/* Each read with `complete` adds receipts, which the liar must have too. */
static void load_present(void)
{
    world_run(bed.w, 2000);
    load_truth();
}

static void expect_refusal(unsigned f, const char *source, struct bed_history h)
{
    if (h.status != (f == OTHER_HISTORY ? MK_ECONFLICT : MK_ESIGNATURE) ||
        strstr(bed.fault.text, forgeries[f].reason) == NULL)
        fail_msg("%s from a %s: %s (%s)", forgeries[f].name, source, mk_strerror(h.status),
                 bed.fault.text);
}

static void test_each_forgery_is_refused_and_the_reader_goes_to_an_honest_host(void **state)
{
    const struct bed_history truth = make_history();
    struct bed_history h;

    (void)state;
    load_truth();
    write_folder();
    h = bed_read_copy(0, everything);
    bed_assert(h.is_complete && bed_histories_equal(&h, &truth));
    h = read_liar((struct mk_journal_request){0});
    bed_assert(h.status == 0 && h.n > 0);
    for (unsigned f = 0; f < MK_COUNT(forgeries); f++) {
        forge(f);
        write_folder();
        if (f != BLOCK_AGAIN && f != OTHER_HISTORY) { /* a folder's reader skips these */
            expect_refusal(f, "file", bed_read_copy(0, everything));
            expect_refusal(f, "file", bed_read_copy(1, everything));
        }
        expect_refusal(f, "host", read_liar(everything));
        h = bed_drain(reader_beginning_at_liar(everything), 0);
        bed_assert(h.is_complete);
        /* These two look like a restored host, and like a gap. */
        bed_assert(h.warning.text[0] != '\0' || f == OTHER_HISTORY || f == FOREIGN_DEPLOYMENT);
        bed_assert(bed_histories_equal(&h, &truth));
    }
}

static int read_page(struct mk_journal_reader *r)
{
    struct mk_journal_page page;

    return mk_journal_read_wait(r, &page, &(struct mk_journal_step){0, 30000}, &bed.fault);
}

/* Followers go on after these two errors, and end at any other. */
static void expect_temporary_error(struct mk_journal_reader *r)
{
    const int rv = read_page(r);

    bed_assert(rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE);
    bed_assert(strstr(bed.fault.text, "is false") != NULL);
}

static void test_a_liar_cannot_end_a_reader_while_an_honest_host_is_away(void **state)
{
    struct mk_journal_reader *follower, *newcomer;
    struct mk_journal_page page;

    (void)state;
    bed_open((struct bed_options){10, true, .keepers = BED_ALL_HOSTS});
    bed_write(10);
    world_run(bed.w, 2000);
    follower = bed_reader((struct mk_journal_request){0});
    do {
        bed_assert(mk_journal_read_wait(follower, &page, &(struct mk_journal_step){0, 30000},
                                        &bed.fault) == 0);
    } while (page.more);
    begin_lying();
    load_present();
    told.lineage.deployment.b[0] ^= 1;
    world_crash(bed.w, 0);
    world_crash(bed.w, 2);
    world_crash(bed.w, 3);
    newcomer = bed_reader((struct mk_journal_request){0});
    expect_temporary_error(newcomer);
    expect_temporary_error(follower);

    /* What most hosts say ends a new reader, but not one that the absent host may have served. */
    world_restart(bed.w, 2);
    world_restart(bed.w, 3);
    world_run(bed.w, 60000);
    for (unsigned i = 2; i < 4; i++)
        bed.nodes[i]->keeper->service.accept = bed.nodes[LIAR]->keeper->service.accept;
    bed_assert(read_page(newcomer) == MK_ESIGNATURE);
    bed_assert(strstr(bed.fault.text, "not every host has answered") != NULL);
    expect_temporary_error(follower);

    world_restart(bed.w, 0);
    world_run(bed.w, 60000);
    bed_assert(bed_drain(follower, 0).status == 0);
    bed_assert(bed_drain(newcomer, 0).n > 0);
}

static void test_omitted_blocks_are_a_gap(void **state)
{
    const struct bed_history truth = make_history();
    const struct mk_bytes key = bed_key(0);
    struct mk_journal_request search = {.surface = &bed_surfaces[BED_LEFT], &key, true};

    (void)state;
    for (unsigned where = 0; where < 4; where++) {
        struct block *b;
        struct bed_history h;

        load_present();
        b = where == 0 ? told.v : where == 1 ? find(1, 3).b : find(0, 3).b;
        remove_blocks(b, where == 3 ? first_of_successor() : b + 1);
        write_folder();
        h = bed_read_copy(0, everything);
        bed_assert(h.status == 0 && h.missing > 0 && !h.is_complete);
        h = read_liar(search);
        bed_assert(h.status == 0 && h.missing > 0 && !h.is_complete);
        h = bed_drain(reader_beginning_at_liar(everything), 0);
        bed_assert(h.is_complete && bed_histories_equal(&h, &truth));
    }
}

static void test_a_host_must_give_the_rosters_of_the_present_deployment(void **state)
{
    (void)state;
    (void)make_history();
    load_truth();
    told.lineage.deployment.b[31] ^= 1;
    bed_assert(read_liar(everything).status == MK_ESIGNATURE);
    told.omits_lineage = true;
    bed_assert(read_liar(everything).status == MK_ESIGNATURE);
}

/* A host that hides a change of the roster could have the former members sign what came later. */
static void test_a_reader_counts_the_rosters_that_its_bond_knows(void **state)
{
    (void)state;
    bed_open((struct bed_options){10, true, .keepers = 3});
    bed_write(10);
    bed_change_roster(BED_ALL_HOSTS & ~8u, MK_TRUST_ALL); /* which keeps the trust */
    bed_write(10);
    begin_lying();
    load_present();
    told.lineage.changes.n = 0;
    for (struct block *b = told.v; b < told.v + told.n; b++) {
        for (size_t i = 0; i < b->head.certificates.n; i++)
            sign_as_first_roster(&b->certificates[i]);
    }
    expect_refusal(FORMER_SIGNERS, "host", read_liar(everything));
}

static void test_an_anchor_that_pins_its_content_stays_in_its_deployment(void **state)
{
    const struct bed_history truth = make_history();
    struct bed_history h;

    (void)state;
    (void)bed_copy_disk(0);
    for (unsigned i = 0; i < 2; i++)
        bed.references[i].content_hash =
            (struct mk_opt_id){true, bed.references[i].deployed_content};
    bed_assert(bed_read_copy(0, everything).status == MK_ECONFLICT);
    h = bed_read_copy(1, everything);
    bed_assert(h.status == 0 && h.n > 0 && h.missing > 0);
    bed_assert(mk_id_eq(&h.v->deployment, &bed.references[1].deployment));
    bed_assert(bed_records_equal(&h.v[h.n - 1], &truth.v[truth.n - 1]));
}

static void test_a_cursor_of_another_history_is_refused(void **state)
{
    const struct bed_history truth = make_history();
    char text[MK_JOURNAL_CURSOR_MAX];
    struct mk_journal_reader *r;
    struct mk_cursor c;

    (void)state;
    (void)bed_copy_disk(0);
    for (unsigned how = 0; how < 3; how++) {
        assert_true(mk_cursor_parse(&c, mk_str_of(truth.v[truth.n - 2].cursor)));
        c.hash[0] ^= how == 0;
        c.place.point.count += how == 1 ? 100000 : 0;
        c.place.deployment ^= how == 2;
        mk_cursor_print(text, &c);
        bed_assert(bed_read((struct mk_journal_request){text}).status == MK_ECONFLICT);
        bed_assert(bed_read_copy(0, (struct mk_journal_request){text}).status == MK_ECONFLICT);
    }
    text[0] = 'x';
    assert_int_equal(
        mk_journal_open(bed.clients[0].bond, &r, &(struct mk_journal_request){text}, NULL),
        MK_EINVALID);
}

static void test_a_withheld_end_is_not_complete(void **state)
{
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed_history h, truth;
        struct mk_journal_reader *r;
        struct mk_journal_page page;

        bed_open((struct bed_options){2, majority, .keepers = 3});
        bed_write(30);
        begin_lying();
        load_present();
        /* Under majority trust only the receipts of the reader's own questions are withheld. */
        if (!majority)
            bed_write(10);
        h = read_liar(everything);
        bed_assert(h.status == 0 && h.missing == 0 && h.behind > 0 && !h.is_complete);
        truth = bed_drain(reader_beginning_at_liar(everything), 0);
        bed_assert(truth.is_complete && truth.n >= h.n + (majority ? 0 : 10));

        /* Nor does it help to pass on to a successor that came during the read. */
        r = bed_reader((struct mk_journal_request){.complete = true, .host = &bed.peers[LIAR]});
        bed_assert(mk_journal_read_wait(r, &page, &(struct mk_journal_step){1, BED_MS}, NULL) == 0);
        h.n = told.n;
        bed_rotate();
        bed_write(10);
        load_present();
        told.v[h.n] = empty_successor_at(&told.v[h.n]);
        told.n = h.n + 1;
        h = bed_drain(r, 0);
        bed_assert(h.status == 0 && h.missing == 0 && h.behind > 0 && !h.is_complete);
        (void)bed_close(state);
    }
}

static void test_a_liar_cannot_lead_a_reader_past_an_honest_journal(void **state)
{
    const struct bed_history truth = make_history();
    struct mk_journal_reader *r;
    const struct mk_journal_step follows = {0, BED_MS, 10};
    struct mk_journal_page page;
    struct bed_history h;
    struct block *b;

    (void)state;
    load_present();
    b = find(0, 3).b;
    *b = empty_successor_at(b);
    told.n = (size_t)(b - told.v) + 1;
    h = bed_drain(reader_beginning_at_liar(everything), 0);
    bed_assert(h.is_complete && bed_histories_equal(&h, &truth));

    told.is_endless = true;
    h = bed_drain(reader_beginning_at_liar(everything), 0);
    bed_assert(h.is_complete && h.warning.text[0] != '\0' && bed_histories_equal(&h, &truth));

    /* A follower leaves a host that has nothing, and must forget how far that has searched. */
    r = reader_beginning_at_liar((struct mk_journal_request){0});
    bed_assert(mk_journal_read_wait(r, &page, &follows, NULL) == 0 && page.n == 0);
    told.is_endless = false;
    told.n = 1;
    told.v->head = (struct mk_block_head){bed.references[1].deployment};
    bed_assert(mk_journal_read_wait(r, &page, &follows, NULL) == 0 && page.n == 0);
    bed_assert(mk_journal_read_wait(r, &page, &follows, NULL) == 0 && page.n > 0);
    bed_assert(bed_records_equal(page.records, truth.v));
    mk_journal_close(r);
}

static void execute(uint8_t verb)
{
    const uint8_t command[] = {verb, 0, verb};

    bed_assert(mk_execute_wait(bed.clients[0].bond, NULL, MK_BYTES(command, sizeof command),
                               MK_STEP_CERTIFIED, BED_MS, &bed.arena, &bed.fault) == 0);
    world_run(bed.w, 5000);
}

/* The liar shows all receipts of the successor, but not the one change that a timer has made. */
static void test_a_marker_does_not_count_as_the_successors_first_change(void **state)
{
    struct mk_journal_reader *r;
    struct mk_journal_page page;
    struct mk_chain_ends ends;
    struct bed_history h;
    struct block *b;

    (void)state;
    bed_open((struct bed_options){6, true, .keepers = 3, .protocol = MK_PROTOCOL_RECEIPTS - 1});
    bed_write(20);
    bed_rotate();
    execute(BED_SET_TIMER);
    begin_lying();
    r = bed_reader((struct mk_journal_request){.complete = true, .host = &bed.peers[LIAR]});
    bed_assert(mk_journal_read_wait(r, &page, &(struct mk_journal_step){0, BED_MS}, NULL) != 0);
    load_present();
    b = first_of_successor();
    mk_block_after(&ends, &b[-1].head);
    for (; b < told.v + told.n; b++) {
        size_t n = 0;

        for (size_t i = 0; i < b->n; i++) {
            if (b->v[i].kind != MK_RECORD_NO_COMMAND)
                b->v[n++] = b->v[i];
        }
        b->n = n;
        b->head.certificates.n = n > 0; /* that of the receipts comes first */
        b->head.chains = (struct mk_block_chains){ends.v, ends.n};
        b->head.end.count = mk_block_start(&b->head).count + n;
    }
    h = bed_drain(r, 0);
    bed_assert(h.status == 0 && h.missing == 0 && h.behind > 0 && !h.is_complete);
}

/* A follower asks the committee nothing, so the block itself must show the lie. */
static void expect_follower_to_refuse(const char *reason)
{
    const struct bed_history truth = bed_read((struct mk_journal_request){.host = &bed.peers[0]});
    const struct bed_history h = read_liar((struct mk_journal_request){0});

    bed_assert(h.n < truth.n && strstr(h.warning.text, reason) != NULL);
    for (size_t i = 0; i < h.n; i++)
        bed_assert(bed_records_equal(&h.v[i], &truth.v[i]));
    write_folder();
    bed_assert(bed_read_copy(0, (struct mk_journal_request){0}).status == MK_ESIGNATURE);
}

static void test_a_command_cannot_pass_for_a_timer(void **state)
{
    for (uint16_t protocol = MK_PROTOCOL_RECEIPTS - 1; protocol <= MK_PROTOCOL_RECEIPTS;
         protocol++) {
        struct block *b;

        bed_open((struct bed_options){7, true, .keepers = 3, .protocol = protocol});
        execute(BED_SET_TIMER);
        execute(BED_BURST + 1);
        begin_lying();
        load_present();
        b = &told.v[told.n - 1];
        assert_true(b->n == 1 && b->v->n_commits == 3);
        b->v[0] = changes_of(b->v);
        b->head.certificates.v++; /* that of the receipts comes first */
        b->head.certificates.n--;
        b->head.end.count--;
        expect_follower_to_refuse("no receipt accounts");
        (void)bed_close(state);
    }
}

/* Its outcome is full, so the changes of a withheld command could pass for its last ones. */
static void test_a_long_command_needs_a_later_receipt(void **state)
{
    struct mk_id receipts;
    const uint8_t burst[] = {BED_BURST, 0, 0};
    const struct mk_certificate *own;
    struct block *b;

    (void)state;
    bed_open((struct bed_options){7, true, .keepers = 3, .protocol = MK_PROTOCOL_RECEIPTS - 1});
    bed_assert(mk_execute_wait(bed.clients[0].bond, NULL, MK_BYTES(burst, sizeof burst),
                               MK_STEP_CERTIFIED, BED_MS, &bed.arena, &bed.fault) == 0);
    receipts = mk_receipts_id(&bed.references[0].stable_id);
    assert_int_equal(mk_reader_newest(bed.clients[0].bond->memory, &receipts, &own), 0);
    begin_lying();
    load_present();
    b = find(0, MK_COMMITS_MAX + 5).b;
    assert_true(b->v->kind == MK_RECORD_SIGNED && b->n > 1); /* the hosts have added barriers */
    b->head.end.count -= b->n - 1;
    b->n = 1;
    b->certificates[0] = *own;
    told.n = (size_t)(b - told.v) + 1;
    expect_follower_to_refuse("no receipt accounts");
}

static struct spot find_uncommanded(void)
{
    for (struct block *b = told.v; b < told.v + told.n; b++) {
        for (struct mk_block_record *r = b->v; r < b->v + b->n; r++) {
            if (r->kind == MK_RECORD_NO_COMMAND)
                return (struct spot){b, r};
        }
    }
    fail_msg("no timer has fired");
    return (struct spot){told.v, told.v->v};
}

/* The first commit becomes a record of its own. */
static void split_record(struct spot at)
{
    struct mk_block_record first = changes_of(at.r);

    first.n_commits = 1;
    first.commits.n = first_commit_size(at.r);
    at.r->n_commits--;
    at.r->commits = MK_BYTES(first.commits.p + first.commits.n, at.r->commits.n - first.commits.n);
    insert_record(at.b, at.r, first);
}

static void test_commits_that_no_outcome_names_have_their_own_receipt(void **state)
{
    struct spot burst;

    (void)state;
    bed_open((struct bed_options){8, true, .keepers = 3});
    execute(BED_SET_TIMER);
    execute(BED_BURST);
    begin_lying();
    load_present();
    split_record(find_uncommanded());
    expect_follower_to_refuse(COMMANDS);
    load_truth();
    find_uncommanded().r->time_ms--;
    expect_follower_to_refuse(COMMANDS);

    /* The receipts stay the same only if the first was not marked as a command's. */
    load_truth();
    burst = find(0, MK_COMMITS_MAX + 5);
    insert_record(burst.b, burst.r, *burst.r);
    burst.r->kind = MK_RECORD_NO_COMMAND;
    burst.r[1].n_commits = burst.r[1].commits.n = 0;
    burst.r[1].is_vouched = false;
    expect_follower_to_refuse(COMMANDS);
}

static void test_a_read_accounts_only_for_the_changes_that_it_has_seen(void **state)
{
    struct mk_block_record changes;
    struct spot timer;

    (void)state;
    bed_open((struct bed_options){9, true, .keepers = 3, .protocol = MK_PROTOCOL_RECEIPTS - 1});
    execute(BED_SET_TIMER);
    execute(BED_BURST + 1);
    begin_lying();
    load_present();
    timer = find_uncommanded();
    changes = changes_of(find(0, 3).r);
    insert_record(timer.b, timer.r + 1, changes);
    for (size_t i = 1; i <= BED_SURFACES; i++)
        timer.b->certificates[i] = told.v[told.n - 1].certificates[i];
    timer.b->head.end.count += changes.n_commits;
    told.n = (size_t)(timer.b - told.v) + 1;
    expect_follower_to_refuse("has seen other changes");
}

static void expect_no_poison_and_then_a_fill(void)
{
    const struct mk_journal_request own = {.complete = true, .host = &bed.peers[0]};
    const uint64_t used = world_disk_used(bed.w, 0, MK_JOURNAL_FOLDER);
    struct bed_history h;

    world_run(bed.w, 60000);
    bed_assert(world_disk_used(bed.w, 0, MK_JOURNAL_FOLDER) == used);
    h = bed_read(own);
    bed_assert(h.status == 0 && h.missing > 0);
    load_present();
    world_run(bed.w, 300000);
    bed_assert(bed_read(own).is_complete);
}

/* `withheld` may be NULL. */
static struct mk_block_record changes_without(const struct block *b,
                                              const struct mk_block_record *r,
                                              const struct mk_id *withheld)
{
    struct mk_reader in = {r->commits.p, r->commits.n};
    struct mk_block_record_commit commit;
    struct mk_block_record changes = {0};
    struct mk_buf commits = {0};

    while (mk_block_record_next_commit(&in, &commit)) {
        if (withheld != NULL && mk_id_eq(&b->chains[commit.chain].surface, withheld))
            continue;
        mk_block_record_put_commit(&commits, &commit);
        changes.n_commits++;
    }
    changes.commits = mk_arena_keep_bytes(&bed.arena, &commits);
    return changes;
}

/* Adds the next block's changes to b, without their commands and without those of the surface
 * `withheld`, which may be NULL. */
static void absorb_changes(struct block *b, const struct block *next, const struct mk_id *withheld)
{
    const struct mk_id receipts = mk_receipts_id(&bed.references[0].stable_id);

    for (const struct mk_block_record *r = next->v; r < next->v + next->n; r++) {
        const struct mk_block_record changes = changes_without(next, r, withheld);

        if (changes.n_commits > 0)
            b->v[b->n++] = changes;
        b->head.end.count += changes.n_commits;
    }
    for (size_t i = 0; i < next->head.certificates.n; i++) {
        const struct mk_certificate *c = &next->certificates[i];
        size_t at = 0;

        if (mk_id_eq(&c->head.surface, &receipts) ||
            (withheld != NULL && mk_id_eq(&c->head.surface, withheld)))
            continue;
        while (at < b->head.certificates.n &&
               !mk_id_eq(&b->certificates[at].head.surface, &c->head.surface))
            at++;
        b->certificates[at] = *c;
        b->head.certificates.n += at == b->head.certificates.n;
    }
}

/* Host 0 misses writes that only the liar has. Returns the liar's block that ends the gap. */
static struct block *leave_gap(bool majority)
{
    const struct mk_segment *own;
    struct block *b = told.v;
    size_t n;

    bed_open((struct bed_options){3, majority, .keepers = 3, .snapshot_entries = 24});
    bed_write(10);
    begin_lying();
    world_crash(bed.w, 0);
    bed_write(100);
    world_restart(bed.w, 0);
    world_run(bed.w, 5000);
    bed_write(30);
    load_present();
    own = mk_journal_segments(kept_by(0, 0)->journal, &n);
    while (b->head.end.count < own[n - 1].start.point.count)
        b++;
    return b;
}

static void test_a_liar_cannot_poison_a_fill(void **state)
{
    for (unsigned overreaches = 0; overreaches < 2; overreaches++) {
        struct block *b = leave_gap(/* majority= */ true);

        for (size_t i = 1; overreaches && i <= 4; i++)
            absorb_changes(b, b + i, NULL);
        for (struct mk_block_record *r = b[-1].v; !overreaches && r < b[-1].v + b[-1].n; r++)
            r->sender.b[0] ^= 1;
        expect_no_poison_and_then_a_fill();
        (void)bed_close(state);
    }
}

/* Without receipts, a block in which one surface lags behind verifies. But it ends at a point that
 * the host's own blocks never pass. */
static void test_a_fill_must_end_on_the_hosts_own_history(void **state)
{
    struct block *b = leave_gap(/* majority= */ false);

    (void)state;
    for (size_t i = 1; i <= 4; i++)
        absorb_changes(b, b + i, &b->chains[0].surface);
    told.n = (size_t)(b - told.v) + 1;
    bed_assert(read_liar((struct mk_journal_request){0}).status == 0);
    expect_no_poison_and_then_a_fill();
}

/* Nothing shows that honest journals continue the stretch before the liar's own gap. */
static void test_a_fill_keeps_nothing_from_before_a_gap(void **state)
{
    struct block *b = leave_gap(/* majority= */ true) - 4;
    const uint64_t resumes = mk_block_start(&b->head).count;
    const struct mk_journal *own = kept_by(0, 0)->journal;
    size_t before, after;

    (void)state;
    (void)mk_journal_segments(own, &before);
    remove_blocks(b - 2, b);
    told.names_end = true;
    world_run(bed.w, 60000);
    bed_assert(mk_journal_segments(own, &after)[before - 1].start.point.count == resumes);
    bed_assert(after == before + 1);
    load_present();
    world_run(bed.w, 300000);
    bed_assert(
        bed_read((struct mk_journal_request){.complete = true, .host = &bed.peers[0]}).is_complete);
}

static void test_a_liar_cannot_invent_the_end_of_a_predecessor(void **state)
{
    struct mk_journal *lost;
    struct block *b;
    size_t n;

    (void)state;
    bed_open((struct bed_options){4, true, .keepers = 3});
    bed_write(20);
    bed_rotate();
    bed_write(20);
    begin_lying();
    load_present();
    lost = kept_by(0, 0)->journal;
    mk_journal_end_segment(lost);
    mk_journal_flush(lost);
    (void)mk_journal_segments(lost, &n);
    assert_int_equal(mk_journal_drop(lost, n), 0);
    b = first_of_successor() - 1;
    *b = empty_at(b + 1);
    b->head.deployment = bed.references[0].deployment;
    b->head.receipts = 1000000;
    b->head.end = mk_block_start(&b->head);
    remove_blocks(told.v, b);
    expect_no_poison_and_then_a_fill();
}

static void test_a_folder_whose_last_block_is_damaged_is_not_complete(void **state)
{
    const struct mk_segment *s;
    struct mk_journal_path folder;
    struct mk_journal *j;
    struct bed_history h;
    size_t n;

    (void)state;
    bed_open((struct bed_options){5, true, .keepers = 3});
    bed_write(20);
    load_present();
    write_folder();
    folder = mk_journal_folder(&bed.references[0].deployment);
    assert_int_equal(mk_journal_load(world_node(bed.w, BED_COPY), &j, &folder, true), 0);
    s = mk_journal_segments(j, &n);
    world_disk_rot(bed.w, BED_COPY, mk_segment_path(&folder, s->start.point, "seg").text,
                   s->size - 1);
    mk_journal_free(j);
    h = bed_read_copy(0, everything);
    bed_assert(h.status == 0 && h.behind > 0 && !h.is_complete);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_each_forgery_is_refused_and_the_reader_goes_to_an_honest_host),
        BED_TEST(test_a_liar_cannot_end_a_reader_while_an_honest_host_is_away),
        BED_TEST(test_omitted_blocks_are_a_gap),
        BED_TEST(test_a_host_must_give_the_rosters_of_the_present_deployment),
        BED_TEST(test_a_reader_counts_the_rosters_that_its_bond_knows),
        BED_TEST(test_an_anchor_that_pins_its_content_stays_in_its_deployment),
        BED_TEST(test_a_cursor_of_another_history_is_refused),
        BED_TEST(test_a_withheld_end_is_not_complete),
        BED_TEST(test_a_liar_cannot_lead_a_reader_past_an_honest_journal),
        BED_TEST(test_a_marker_does_not_count_as_the_successors_first_change),
        BED_TEST(test_a_command_cannot_pass_for_a_timer),
        BED_TEST(test_commits_that_no_outcome_names_have_their_own_receipt),
        BED_TEST(test_a_read_accounts_only_for_the_changes_that_it_has_seen),
        BED_TEST(test_a_long_command_needs_a_later_receipt),
        BED_TEST(test_a_liar_cannot_poison_a_fill),
        BED_TEST(test_a_fill_must_end_on_the_hosts_own_history),
        BED_TEST(test_a_fill_keeps_nothing_from_before_a_gap),
        BED_TEST(test_a_liar_cannot_invent_the_end_of_a_predecessor),
        BED_TEST(test_a_folder_whose_last_block_is_damaged_is_not_complete),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
