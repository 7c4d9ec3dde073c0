/* test_files.c - the workspace's rules for files: uploads, the migration of chunks, and old mail.
 */
#include "state/state.h"
#include "twins.h"
#include "workspace/state.h"

#include <mosaik/erasure.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#define ALICE (&t->stranger)
#define BOB (&bob)
#define HOST(i) (&t->members[i])
#define ORGANISM \
    "schema_version = 1\nkind = 'organism'\nname = 'w'\n[content]\ntype = 'workspace'\n"

static struct twins *t;
static struct mk_arena arena;
static struct mk_key bob;
static const uint8_t file[WORKSPACE_CHUNK + 5] = "the file";
static struct mk_id id;

static int send_as(const struct mk_key *sender, struct workspace_command c)
{
    return twins_send(t, sender, &workspace_command_type, &c);
}

static void revise_and_retain(void)
{
    twins_revise(t);
    assert_int_equal(send_as(&t->operator_, (struct workspace_command){workspace_command_Retain}),
                     0);
}

static void open_unrevised(const char *text)
{
    t = twins_open_unrevised(&workspace_service, text);
    twins_advance(t, 1000);
    mk_key_from_seed(&bob, (const uint8_t[32]){'b'});
    id = mk_hash(MK_BYTES(file, sizeof file));
}

static void open_society(const char *text)
{
    open_unrevised(text);
    revise_and_retain();
}

static int close_twins(void **state)
{
    (void)state;
    mk_arena_done(&arena);
    return twins_close(t) ? 0 : -1;
}

static size_t count(unsigned surface)
{
    return mk_map_count(twins_surfaces(t), surface);
}

static const void *get(unsigned surface, const void *key)
{
    return workspace_get(twins_surfaces(t), surface, key, &arena);
}

static const struct workspace_machine *machine(void)
{
    return workspace_machine_of(mk_state_machine(t->plain));
}

static struct workspace_report report_of(struct workspace_copy copy)
{
    const struct workspace_pending *p = get(WORKSPACE_PENDING, &copy);

    assert_non_null(p);
    return (struct workspace_report){copy, p->serial};
}

static int have(const struct mk_key *host, struct workspace_report r)
{
    return send_as(host, (struct workspace_command){workspace_command_Have, .u.have = {{&r, 1}}});
}

static void store(struct workspace_copy copy)
{
    const struct workspace_report r = report_of(copy);

    assert_int_equal(have(HOST(0), r) | have(HOST(2), r), 0);
}

/* --- artifacts -------------------------------------------------------------------------------- */

static int declare(const struct mk_key *owner, struct mk_id hash, uint32_t bytes, const char *name)
{
    return send_as(owner, (struct workspace_command){workspace_command_Declare,
                                                     .u.declare = {hash, bytes, mk_str_of(name)}});
}

static int begin(const struct mk_key *owner, struct mk_id hash, uint32_t bytes)
{
    return send_as(owner,
                   (struct workspace_command){workspace_command_Begin, .u.begin = {hash, bytes}});
}

static int drop(const struct mk_key *owner)
{
    return send_as(owner, (struct workspace_command){workspace_command_Drop, .u.drop = {id}});
}

static int put_chunks(const struct mk_key *owner)
{
    int rv = 0;

    for (uint32_t i = 0; i < 2; i++) {
        const struct mk_bytes data = {file + (size_t)i * WORKSPACE_CHUNK,
                                      workspace_chunk_bytes(sizeof file, i)};

        rv |= send_as(owner,
                      (struct workspace_command){workspace_command_Put, .u.put = {id, i, data}});
    }
    return rv |
           send_as(owner, (struct workspace_command){workspace_command_Finish, .u.finish = {id}});
}

static bool is_whole(const struct mk_key *owner)
{
    const struct workspace_artifact *x =
        get(WORKSPACE_ARTIFACTS, &(struct workspace_copy){id, owner->peer});

    return x != NULL && x->whole;
}

static int ask_chunk(const struct mk_key *owner)
{
    const struct workspace_query q = {workspace_query_Chunk, .u.chunk = {{id, owner->peer}, 1}};
    struct mk_buf answer = {0};
    const int rv = twins_query(t, mk_encode_in(&arena, &workspace_query_type, &q), &answer);

    mk_buf_done(&answer);
    return rv;
}

static void assert_empty(void)
{
    const struct workspace_machine *w = machine();

    assert_int_equal(count(WORKSPACE_ARTIFACTS) + count(WORKSPACE_CHUNKS), 0);
    assert_int_equal(count(WORKSPACE_FILES) + count(WORKSPACE_PENDING), 0);
    assert_int_equal(w->usage.n + w->spares.n + w->unfinished.n + w->expiring.n, 0);
    assert_int_equal(w->totals.artifact_bytes + w->storage.chunk_bytes, 0);
}

static void test_only_a_quorum_of_hosts_makes_an_upload_whole(void **state)
{
    struct workspace_report r;

    (void)state;
    open_society(ORGANISM);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0);
    r = report_of((struct workspace_copy){id, ALICE->peer});
    assert_int_equal(have(ALICE, r), MK_EREFUSED);
    assert_int_equal(have(&t->operator_, r), MK_EREFUSED);
    assert_int_equal(have(HOST(0), r), 0);
    assert_int_equal(have(HOST(0), r), 0);
    assert_int_equal(put_chunks(ALICE), MK_EREFUSED);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0); /* a repeat keeps the report */
    assert_false(is_whole(ALICE));
    assert_int_equal(have(HOST(1), r), 0);
    assert_true(is_whole(ALICE) && count(WORKSPACE_FILES) == 1 && count(WORKSPACE_PENDING) == 0);
    assert_int_equal(ask_chunk(ALICE), MK_EFULL); /* twins have no file, and the client repeats */
    assert_int_equal(drop(ALICE), 0);
    assert_empty();
}

static void test_a_late_report_does_not_count_for_a_later_upload(void **state)
{
    struct workspace_report late;

    (void)state;
    open_society(ORGANISM);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0);
    late = report_of((struct workspace_copy){id, ALICE->peer});
    assert_int_equal(drop(ALICE) | declare(ALICE, id, sizeof file, "a"), 0);
    assert_int_equal(have(HOST(0), late) | have(HOST(1), late), 0);
    assert_false(is_whole(ALICE));
    twins_advance(t, WORKSPACE_UPLOAD_MS + 1000);
    assert_empty();
}

static void test_a_file_stays_until_its_last_owner_drops_it(void **state)
{
    const struct workspace_file *kept;

    (void)state;
    open_society(ORGANISM);
    assert_int_equal(declare(BOB, id, 7, "the wrong size"), 0);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0);
    store((struct workspace_copy){id, ALICE->peer});
    assert_int_equal(declare(BOB, id, 7, "the wrong size"), 0);
    assert_true(is_whole(ALICE) && !is_whole(BOB));
    assert_int_equal(drop(BOB) | begin(BOB, id, sizeof file), 0);
    assert_true(is_whole(BOB));
    assert_int_equal(put_chunks(BOB), 0);
    assert_int_equal(count(WORKSPACE_CHUNKS), 0);
    assert_int_equal(drop(BOB), 0);
    kept = get(WORKSPACE_FILES, &id);
    assert_true(kept != NULL && mk_peer_eq(&kept->owner, &ALICE->peer) &&
                mk_str_is(kept->name, "a"));
    assert_int_equal(declare(BOB, id, sizeof file, "b") | drop(ALICE), 0);
    assert_int_equal(count(WORKSPACE_FILES), 1);
    assert_int_equal(send_as(&t->operator_, (struct workspace_command){workspace_command_Evict,
                                                                       .u.evict = {BOB->peer}}),
                     0);
    assert_empty();
}

static void test_chunks_go_only_once_a_quorum_has_the_file(void **state)
{
    struct workspace_report r;

    (void)state;
    open_unrevised(ORGANISM);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), MK_EREFUSED);
    assert_memory_equal(t->outcome.rule.p, "command:", 8); /* gateways fall back on this */
    assert_int_equal(begin(ALICE, id, sizeof file), 0);
    assert_int_equal(put_chunks(ALICE) | begin(BOB, id, sizeof file), 0);
    revise_and_retain();
    r = report_of((struct workspace_copy){id, ALICE->peer});
    assert_int_equal(have(HOST(1), r), 0);
    assert_true(is_whole(ALICE) && count(WORKSPACE_CHUNKS) == 2 && ask_chunk(ALICE) == 0);
    assert_int_equal(have(HOST(2), r), 0);
    assert_true(is_whole(ALICE) && count(WORKSPACE_CHUNKS) == 0);
    assert_int_equal(put_chunks(BOB), 0); /* it began before the revision */
    assert_true(is_whole(BOB) && count(WORKSPACE_CHUNKS) == 0);
    assert_int_equal(drop(ALICE) | drop(BOB), 0);
    assert_empty();
}

static void test_without_retain_a_file_still_expires(void **state)
{
    (void)state;
    open_unrevised(ORGANISM "keep = '2h'\n");
    twins_revise(t);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0);
    store((struct workspace_copy){id, ALICE->peer});
    twins_advance(t, 2 * COA_HOUR_MS - 1000);
    assert_true(is_whole(ALICE));
    twins_advance(t, 2000);
    assert_empty();
}

static void test_default_limits_rise_for_files_but_not_for_chunks(void **state)
{
    uint8_t n = 0;

    (void)state;
    open_society(ORGANISM);
    while (n < 32)
        assert_int_equal(declare(ALICE, (struct mk_id){{n++}}, WORKSPACE_ARTIFACT_MAX, ""), 0);
    while (n < 35)
        assert_int_equal(begin(ALICE, (struct mk_id){{n++}}, WORKSPACE_ARTIFACT_MAX), 0);
    assert_int_equal(begin(ALICE, id, 1), MK_EREFUSED);
    assert_int_equal(begin(ALICE, (struct mk_id){{0}}, WORKSPACE_ARTIFACT_MAX), MK_EREFUSED);
    for (unsigned i = n; i < WORKSPACE_UNFINISHED_OF_KEY; i++)
        assert_int_equal(declare(ALICE, (struct mk_id){{(uint8_t)i}}, 1, ""), 0);
    assert_int_equal(declare(ALICE, id, 1, ""), MK_EREFUSED);
    assert_int_equal(declare(BOB, id, 1, ""), 0);
}

static void test_a_chosen_quota_stays_but_does_not_hinder_adoption(void **state)
{
    struct workspace_command adopt = {workspace_command_Adopt};

    (void)state;
    open_society(ORGANISM "quota_mib = 1\n");
    assert_int_equal(declare(ALICE, id, 2U << 20, ""), MK_EREFUSED);
    adopt.u.adopt = (struct workspace_adopt){{id, 2U << 20}, ALICE->peer};
    assert_int_equal(send_as(BOB, adopt), MK_EREFUSED);
    assert_int_equal(send_as(HOST(0), adopt), 0);
    assert_false(is_whole(ALICE));
    store((struct workspace_copy){id, ALICE->peer});
    assert_true(is_whole(ALICE));
}

static int adopt_for(const struct mk_key *owner)
{
    return send_as(HOST(1), (struct workspace_command){workspace_command_Adopt,
                                                       .u.adopt = {{id, 1}, owner->peer}});
}

static void test_a_late_host_brings_back_nothing_that_was_removed(void **state)
{
    struct workspace_command evict = {workspace_command_Evict};

    (void)state;
    open_society(ORGANISM);
    evict.u.evict.key = bob.peer;
    assert_int_equal(adopt_for(ALICE) | drop(ALICE), 0);
    assert_int_equal(adopt_for(ALICE), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 0);
    assert_int_equal(adopt_for(BOB), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 1);
    assert_int_equal(send_as(&t->operator_, evict), 0);
    assert_int_equal(adopt_for(BOB), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 0);
    assert_int_equal(declare(ALICE, id, 1, ""), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 1);
}

static void test_a_full_table_of_removals_forgets_none(void **state)
{
    struct workspace_machine w = {.base.machine.revision = WORKSPACE_FILES_SINCE};
    const struct workspace_copy first = {{{1}}, {{1}}}, other = {{{2}}, {{2}}};
    struct workspace_copy copy = first;

    (void)state;
    open_society(ORGANISM);
    w.removals = machine()->removals;
    for (uint32_t i = 0; i <= WORKSPACE_REMOVALS_MAX; i++) {
        memcpy(copy.artifact.b + 1, &i, sizeof i);
        workspace_note_removal(&w, &copy.owner, &copy.artifact);
    }
    assert_int_equal(workspace_adoption_of(&w.base.machine, &first), WORKSPACE_MAYBE_REMOVED);
    assert_int_equal(workspace_adoption_of(&w.base.machine, &other), WORKSPACE_ADOPTABLE);
    for (uint32_t i = 1; i <= WORKSPACE_REMOVALS_MAX; i++) {
        memcpy(copy.owner.b + 1, &i, sizeof i);
        workspace_note_removal(&w, &copy.owner, &copy.artifact);
    }
    assert_int_equal(workspace_adoption_of(&w.base.machine, &copy), WORKSPACE_MAYBE_REMOVED);
    assert_int_equal(w.removals.n, 1);
    coa_table_clear(&w.removals);
}

/* --- mail ------------------------------------------------------------------------------------- */

static struct workspace_command letter(const struct mk_key *author, uint64_t seq)
{
    struct workspace_command c = {
        workspace_command_Post, .u.post = {author->peer, .sent_ms = t->now_ms + seq, .act = {seq}}};

    mk_sign_value(&workspace_letter_type, &c.u.post, WORKSPACE_LETTER_TAG,
                  &t->example.start.deployment, author);
    return c;
}

static uint64_t post_until_refused(uint64_t seq)
{
    while (send_as(BOB, letter(BOB, seq + 1)) == 0)
        assert_true(++seq < 1000);
    return seq;
}

/* Stores the segments from that index on, and checks each against the stream. */
static void store_segments(uint64_t first)
{
    const struct workspace_segment *found;

    while ((found = get(WORKSPACE_MAIL_ARCHIVE, &first)) != NULL) {
        const struct workspace_segment segment = *found;
        struct mk_bytes items[64];
        struct mk_id hash;
        size_t n = 0;

        for (; first <= segment.last; first++)
            assert_int_equal(mk_stream_get(twins_surfaces(t), WORKSPACE_MAIL, first, &items[n++]),
                             0);
        hash = mk_hash(mk_encode_in(&arena, &workspace_mail_items_type,
                                    &(struct workspace_mail_items){items, n}));
        assert_true(mk_id_eq(&hash, &segment.file));
        if (!segment.stored)
            store((struct workspace_copy){hash});
    }
}

static void test_mail_makes_room_only_in_order_and_once_a_quorum_has_it(void **state)
{
    struct workspace_segment oldest;
    uint64_t sent;

    (void)state;
    open_unrevised(ORGANISM "mail_kib = 16\n");
    sent = post_until_refused(0);
    revise_and_retain();
    oldest = *(const struct workspace_segment *)get(WORKSPACE_MAIL_ARCHIVE, &(uint64_t){1});
    store_segments(oldest.last + 1);
    assert_int_equal(have(HOST(1), report_of((struct workspace_copy){oldest.file})), 0);
    twins_advance(t, 8 * COA_DAY_MS); /* time alone no longer lets a message go */
    assert_int_equal(post_until_refused(sent), sent);
    store_segments(1);
    assert_true(post_until_refused(sent) > sent + sent / 2);
}

static void test_repeats_are_refused_with_few_digests(void **state)
{
    struct workspace_command first, last;
    uint64_t sent = 0;

    (void)state;
    open_society(ORGANISM "mail_kib = 16\n");
    first = letter(BOB, 1);
    while (sent < 150) {
        sent = post_until_refused(sent);
        store_segments(1);
    }
    last = letter(BOB, sent);
    assert_true(machine()->posted.n < 64);
    for (unsigned day = 0; day < 9; day++) {
        assert_int_equal(send_as(BOB, first), MK_EREFUSED);
        assert_int_equal(send_as(BOB, last), day < 7 ? 0 : MK_EREFUSED);
        twins_advance(t, COA_DAY_MS + 1000);
    }
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL), sent);
    assert_int_equal(machine()->posted.n + machine()->floors.n, 0);
}

/* --- erasing ---------------------------------------------------------------------------------- */

static int erase(const struct mk_key *sender, uint64_t index, const struct mk_key *author)
{
    return send_as(sender, (struct workspace_command){workspace_command_Erase,
                                                      .u.erase = {index, author->peer}});
}

static struct workspace_segment first_segment(void)
{
    return *(const struct workspace_segment *)get(WORKSPACE_MAIL_ARCHIVE, &(uint64_t){1});
}

static struct mk_bytes first_file(void)
{
    struct mk_buf out = {0};

    assert_true(workspace_segment_encode(&out, twins_surfaces(t), 1, first_segment().last));
    return mk_arena_keep_bytes(&arena, &out);
}

static void test_an_erased_message_is_in_no_new_segment(void **state)
{
    struct workspace_report late;
    struct mk_id hash;
    uint64_t sent;

    (void)state;
    open_society(ORGANISM "mail_kib = 16\n");
    sent = post_until_refused(0);
    late = report_of((struct workspace_copy){first_segment().file});
    assert_int_equal(erase(ALICE, 1, ALICE), MK_EREFUSED); /* the stream knows the author */
    assert_int_equal(erase(BOB, sent + 1, BOB), MK_EREFUSED);
    assert_int_equal(erase(BOB, 1, BOB) | erase(BOB, sent, BOB), 0); /* although it is full */
    assert_int_equal(erase(BOB, 1, BOB), MK_EREFUSED);
    assert_int_equal(erase(BOB, sent + 1, BOB), MK_EREFUSED); /* the notice */
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_ERASURES), 2);
    assert_int_equal(send_as(BOB, letter(BOB, 1)), 0); /* a repeat does not bring it back */
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL), sent + 2);
    assert_true(mk_stream_is_erased(twins_surfaces(t), WORKSPACE_MAIL, 1));
    assert_int_equal(have(HOST(0), late) | have(HOST(1), late), 0);
    assert_false(first_segment().stored);
    hash = mk_hash(first_file());
    store((struct workspace_copy){hash});
    assert_true(first_segment().stored);
}

static void test_a_stored_segment_is_replaced_once_a_quorum_has_the_copy(void **state)
{
    struct workspace_command c = {workspace_command_Rewritten};
    const struct workspace_target wrong = {1, {{'x'}}};
    struct workspace_segment old;
    struct mk_buf copy = {0};
    struct mk_bytes before;

    (void)state;
    open_society(ORGANISM "mail_kib = 16\n");
    post_until_refused(0);
    store_segments(1);
    before = first_file();
    assert_true(
        workspace_segment_rewrite(&copy, NULL, before, 1, (struct workspace_targets){&wrong, 1}));
    assert_true(mk_bytes_eq(mk_buf_bytes(&copy), before));
    assert_int_equal(erase(BOB, 1, BOB), 0);
    old = first_segment();
    mk_buf_clear(&copy);
    assert_true(workspace_segment_rewrite(&copy, NULL, before, 1, old.erasing));
    assert_true(mk_bytes_eq(mk_buf_bytes(&copy), first_file()));
    c.u.rewritten = (struct workspace_rewritten){
        {1, 1}, old.file, mk_hash(mk_buf_bytes(&copy)), (uint32_t)copy.n};
    mk_buf_done(&copy);
    assert_int_equal(send_as(BOB, c), MK_EREFUSED);
    assert_int_equal(send_as(HOST(0), c) | erase(BOB, 2, BOB), 0);
    assert_int_equal(first_segment().bytes, old.bytes);
    store((struct workspace_copy){c.u.rewritten.file});
    assert_int_equal(send_as(HOST(1), c), 0); /* it is late, and changes nothing */
    old = first_segment();
    assert_true(mk_id_eq(&old.file, &c.u.rewritten.file) && !old.replacing);
    assert_true(old.erasing.n == 1 && old.erasing.v[0].index == 2);
}

/* Without the twins' snapshot after each command, which is slow for a full stream. */
static void send_quickly(const struct mk_key *sender, struct workspace_command c)
{
    struct mk_arena a = {0};
    const struct mk_logged logged = {
        mk_logged_Execute,
        .u.execute = {sender->peer, ++t->number, 1, mk_encode_in(&a, &workspace_command_type, &c)}};
    struct mk_buf entry = {0};
    struct mk_applied applied;

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &logged);
    mk_state_apply(t->plain, ++t->index, mk_buf_bytes(&entry), &applied);
    mk_state_apply(t->restored, t->index, mk_buf_bytes(&entry), &applied);
    mk_buf_done(&entry);
    mk_arena_done(&a);
}

/* Returns the file of its segment. */
static struct mk_bytes push_first_message_out(void)
{
    static const uint8_t body[16000];
    struct mk_bytes first = {0};

    for (uint64_t seq = 2; mk_stream_item_size(twins_surfaces(t), WORKSPACE_MAIL, 1) > 0; seq++) {
        const struct workspace_segment *next =
            get(WORKSPACE_MAIL_ARCHIVE, &(uint64_t){machine()->storage.archived + 1});
        struct workspace_command c = letter(BOB, seq);

        if (next != NULL && first.n == 0)
            first = first_file();
        for (unsigned i = 0; next != NULL && i < 2; i++) {
            const struct workspace_report r = report_of((struct workspace_copy){next->file});

            send_quickly(HOST(i),
                         (struct workspace_command){workspace_command_Have, .u.have = {{&r, 1}}});
        }
        c.u.post.act.body = MK_BYTES(body, sizeof body);
        mk_sign_value(&workspace_letter_type, &c.u.post, WORKSPACE_LETTER_TAG,
                      &t->example.start.deployment, BOB);
        send_quickly(BOB, c);
        assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL), seq);
    }
    return first;
}

static void replace_first_segment(struct mk_bytes before)
{
    const struct workspace_segment old = first_segment();
    struct workspace_command c = {workspace_command_Rewritten};
    struct mk_buf copy = {0}, removed = {0};

    assert_true(workspace_segment_rewrite(&copy, &removed, before, 1, old.erasing));
    c.u.rewritten = (struct workspace_rewritten){
        {1, (uint32_t)old.erasing.n},
        old.file,
        mk_hash(mk_buf_bytes(&copy)),
        (uint32_t)copy.n,
        {(const void *)removed.p, removed.n / sizeof(struct workspace_erase)}};
    assert_int_equal(send_as(HOST(0), c), 0);
    store((struct workspace_copy){c.u.rewritten.file});
    assert_int_equal(first_segment().erasing.n, 0);
    mk_buf_done(&removed);
    mk_buf_done(&copy);
}

/* What readers are told: they drop the items that the head certifies as erased. */
static bool mail_has_erasure(void)
{
    struct mk_head head;

    mk_surface_head(mk_state_surface(t->plain, WORKSPACE_MAIL), &head, &MK_ZERO_ID, 1, 0);
    return !mk_id_is_zero(&head.state);
}

static void test_a_stated_author_counts_once_the_members_confirm_it(void **state)
{
    const struct workspace_erasure *record;
    struct mk_bytes before, item;
    uint64_t last;

    (void)state;
    open_society(ORGANISM);
    assert_int_equal(send_as(BOB, letter(BOB, 1)), 0);
    before = push_first_message_out();
    last = mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL);
    assert_int_equal(erase(ALICE, 1, ALICE), 0);
    replace_first_segment(before);
    assert_false(mail_has_erasure());
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL), last);
    assert_int_equal(erase(ALICE, 1, ALICE) | erase(BOB, 1, BOB), 0);
    replace_first_segment(before);
    assert_true(mail_has_erasure());
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_MAIL), last + 1);
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_ERASURES), 1);
    assert_int_equal(mk_stream_get(twins_surfaces(t), WORKSPACE_ERASURES, 1, &item), 0);
    record = mk_decode_in(&arena, &workspace_erasure_type, item);
    assert_true(mk_peer_eq(&record->u.message.by, &BOB->peer));
    assert_int_equal(record->u.message.message.seq, 1); /* the members read it, so none is forged */
}

static void test_an_admin_erases_few_messages_of_others_a_day(void **state)
{
    const uint64_t next = WORKSPACE_ERASED_OF_OTHERS + 1;

    (void)state;
    open_society(ORGANISM);
    for (uint64_t i = 1; i <= next + 1; i++)
        assert_int_equal(send_as(BOB, letter(BOB, i)), 0);
    for (uint64_t i = 1; i < next; i++)
        assert_int_equal(erase(&t->operator_, i, BOB), 0);
    twins_advance(t, 3 * COA_DAY_MS); /* the committee had been idle */
    twins_advance(t, COA_DAY_MS - 1);
    assert_int_equal(erase(&t->operator_, next, BOB), MK_EREFUSED);
    assert_int_equal(erase(BOB, next + 1, BOB), 0);
    twins_advance(t, 1);
    assert_int_equal(erase(&t->operator_, next, BOB), 0);
}

static int erase_artifact(const struct mk_key *sender)
{
    return send_as(sender, (struct workspace_command){workspace_command_EraseArtifact,
                                                      .u.erase_artifact = {id}});
}

static struct workspace_artifact_erased last_erased(void)
{
    const struct mk_surfaces *s = twins_surfaces(t);
    const struct workspace_erasure *e;
    struct mk_bytes item;

    assert_int_equal(
        mk_stream_get(s, WORKSPACE_ERASURES, mk_surface_index(s, WORKSPACE_ERASURES), &item), 0);
    e = mk_decode_in(&arena, &workspace_erasure_type, item);
    assert_int_equal(e->tag, workspace_erasure_Artifact);
    return e->u.artifact;
}

static void test_only_an_admin_erases_the_copies_of_others(void **state)
{
    (void)state;
    open_unrevised(ORGANISM);
    assert_int_equal(begin(BOB, id, sizeof file) | put_chunks(BOB), 0);
    assert_int_equal(erase_artifact(BOB), MK_EREFUSED); /* before its revision */
    revise_and_retain();
    assert_int_equal(erase_artifact(ALICE), MK_EREFUSED);
    assert_int_equal(erase_artifact(HOST(0)), MK_EREFUSED);
    assert_int_equal(declare(ALICE, id, sizeof file, "a"), 0);
    store((struct workspace_copy){id, ALICE->peer});
    assert_int_equal(erase_artifact(ALICE), 0);
    assert_true(last_erased().remaining == 1 && !last_erased().gone &&
                count(WORKSPACE_CHUNKS) == 2);
    assert_int_equal(declare(ALICE, id, sizeof file, "a") | erase_artifact(&t->operator_), 0);
    assert_true(last_erased().gone && last_erased().by_admin);
    assert_int_equal(count(WORKSPACE_ARTIFACTS) + count(WORKSPACE_CHUNKS) + count(WORKSPACE_FILES) +
                         count(WORKSPACE_PENDING),
                     0);
    assert_int_equal(
        workspace_adoption_of(&machine()->base.machine, &(struct workspace_copy){id, BOB->peer}),
        WORKSPACE_REMOVED);
    assert_int_equal(erase_artifact(&t->operator_), MK_EREFUSED);
}

static void test_declaring_a_hash_gives_no_right_to_the_saved_copies(void **state)
{
    (void)state;
    open_society(ORGANISM);
    assert_int_equal(declare(BOB, id, sizeof file, "b") | erase_artifact(BOB), 0);
    assert_false(last_erased().gone);
}

static void test_an_admin_erases_few_attachments_of_others_a_day(void **state)
{
    (void)state;
    open_society(ORGANISM);
    for (unsigned i = 0; i <= WORKSPACE_ERASED_OF_OTHERS; i++) {
        assert_int_equal(declare(BOB, id, sizeof file, "b"), 0);
        assert_int_equal(erase_artifact(&t->operator_),
                         i < WORKSPACE_ERASED_OF_OTHERS ? 0 : MK_EREFUSED);
    }
    assert_int_equal(erase_artifact(BOB), 0);
}

/* --- the hosts' archives ---------------------------------------------------------------------- */

static int offer(const struct mk_key *host, struct workspace_archive_key key)
{
    return send_as(
        host, (struct workspace_command){workspace_command_OfferArchive, .u.offer_archive = key});
}

static int vote(const struct mk_key *host, struct workspace_archive_stored x)
{
    return send_as(
        host, (struct workspace_command){workspace_command_StoreArchive, .u.store_archive = x});
}

static const struct workspace_archive *archived(struct workspace_archive_key key)
{
    return get(WORKSPACE_HOST_ARCHIVES, &key);
}

static void test_only_a_quorum_stores_or_changes_a_hosts_archive(void **state)
{
    const struct workspace_archive_key key = {MK_STR("notes/1-a"), {{1}}, 5};
    const struct workspace_archive_stored first = {key, key.file, key.file, 5};
    const struct workspace_archive_stored edit = {key, key.file, {{2}}, 3};
    const struct workspace_archive_stored back = {key, edit.file, key.file, 5};

    (void)state;
    open_society(ORGANISM);
    twins_distrust(t);
    assert_int_equal(offer(ALICE, key), MK_EREFUSED);
    assert_int_equal(offer(HOST(0), (struct workspace_archive_key){MK_STR("notes/../x")}),
                     MK_EREFUSED);
    assert_int_equal(offer(HOST(0), (struct workspace_archive_key){MK_STR("tasks/1")}),
                     MK_EREFUSED);
    assert_int_equal(offer(HOST(0), key) | vote(HOST(0), first) | vote(HOST(0), first), 0);
    assert_int_equal(vote(ALICE, first), MK_EREFUSED);
    assert_false(archived(key)->stored);
    assert_int_equal(vote(HOST(1), first) | vote(HOST(0), edit), 0);
    assert_true(archived(key)->stored && archived(key)->bytes == 5);
    assert_int_equal(vote(HOST(2), edit), 0);
    assert_int_equal(archived(key)->bytes, 3);
    assert_int_equal(offer(HOST(1), key) | vote(HOST(0), back) | vote(HOST(1), back), 0);
    assert_true(mk_id_eq(&archived(key)->file, &edit.file));
    assert_true(archived(key)->hosts.n == 2 && mk_peer_eq(archived(key)->hosts.v, &HOST(0)->peer));
}

static void test_one_host_offers_a_bounded_archive(void **state)
{
    struct workspace_archive_key key = {MK_STR("traces/1"), .bytes = 64U << 20};

    (void)state;
    open_society(ORGANISM);
    twins_distrust(t);
    while (key.file.b[0]++ <= WORKSPACE_ARCHIVE_QUOTA / key.bytes)
        assert_int_equal(offer(HOST(0), key), 0);
    assert_int_equal(count(WORKSPACE_HOST_ARCHIVES), WORKSPACE_ARCHIVE_QUOTA / key.bytes);
    assert_int_equal(offer(HOST(1), key), 0);
    assert_non_null(archived(key));
}

#define CASE(test) cmocka_unit_test_teardown(test, close_twins)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_only_a_quorum_of_hosts_makes_an_upload_whole),
        CASE(test_a_late_report_does_not_count_for_a_later_upload),
        CASE(test_a_file_stays_until_its_last_owner_drops_it),
        CASE(test_chunks_go_only_once_a_quorum_has_the_file),
        CASE(test_without_retain_a_file_still_expires),
        CASE(test_default_limits_rise_for_files_but_not_for_chunks),
        CASE(test_a_chosen_quota_stays_but_does_not_hinder_adoption),
        CASE(test_a_late_host_brings_back_nothing_that_was_removed),
        CASE(test_a_full_table_of_removals_forgets_none),
        CASE(test_mail_makes_room_only_in_order_and_once_a_quorum_has_it),
        CASE(test_repeats_are_refused_with_few_digests),
        CASE(test_an_erased_message_is_in_no_new_segment),
        CASE(test_a_stored_segment_is_replaced_once_a_quorum_has_the_copy),
        CASE(test_a_stated_author_counts_once_the_members_confirm_it),
        CASE(test_an_admin_erases_few_messages_of_others_a_day),
        CASE(test_only_an_admin_erases_the_copies_of_others),
        CASE(test_declaring_a_hash_gives_no_right_to_the_saved_copies),
        CASE(test_an_admin_erases_few_attachments_of_others_a_day),
        CASE(test_only_a_quorum_stores_or_changes_a_hosts_archive),
        CASE(test_one_host_offers_a_bounded_archive),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
