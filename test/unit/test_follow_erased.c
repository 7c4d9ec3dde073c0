/* test_follow_erased.c - what followers are served of a surface with erased commits. */
#include "reader_bed.h"

#include "collections/history.h"
#include "collections/trim.h"

struct seen {
    struct bed_reader *r;
    struct mk_buf text; /* the items, "-" for an erased one, and "[from-to]" for a gap */
    unsigned notices;
};

static void on_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker)
{
    struct seen *s = mk_follow_owner(f);

    (void)index;
    (void)marker;
    if (mk_follow_is_erased(f))
        mk_buf_put_str(&s->text, "-");
    else
        mk_buf_put(&s->text, payload.p + payload.n - 1, 1);
}

static void on_gap(struct mk_follow *f, uint64_t from, uint64_t to)
{
    mk_buf_printf(&((struct seen *)mk_follow_owner(f))->text, "[%u-%u]", (unsigned)from,
                  (unsigned)to);
}

static void on_erased(struct mk_follow *f)
{
    ((struct seen *)mk_follow_owner(f))->notices++;
}

static void on_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    (void)f;
    fail_msg("%d: %s", status, fault->text);
}

static void follow(struct seen *s, struct bed *b, unsigned node, unsigned surface)
{
    static const struct mk_follow_cbs cbs = {
        .gap = on_gap, .commit = on_commit, .failed = on_failed, .erased = on_erased};
    const struct mk_surface *of = &b->truth.v[surface];
    const struct mk_follow_options o = {of->id, of->spec->kind, of->schema,
                                        surface == BED_MAP ? mk_from_Snapshot : mk_from_After};

    *s = (struct seen){bed_reader(b, node)};
    assert_int_equal(mk_follow_open(s->r->env, s->r->net, &s->r->follow, &s->r->component,
                                    s->r->memory, &o, &cbs, s, &s->r->report),
                     0);
    bed_dial(s->r, 0);
    world_run(b->w, 1000);
}

static void end(struct seen *s)
{
    bed_reader_free(s->r);
    mk_buf_done(&s->text);
}

static struct mk_surface *surface_of(struct bed *b, unsigned member, unsigned surface)
{
    return member < BED_MEMBERS ? &b->members[member].surfaces.v[surface] : &b->truth.v[surface];
}

static void erase(struct bed *b, uint64_t index)
{
    for (unsigned i = 0; i <= BED_MEMBERS; i++)
        mk_surface_erase_item(surface_of(b, i, BED_STREAM), index, b->truth.v[BED_STREAM].index);
}

static void certify(struct bed *b)
{
    bed_certify(b, 7);
    world_run(b->w, 500);
}

static struct bed *bed_with_abc(void)
{
    struct bed *b = bed_new(1);

    bed_append(b, "a");
    bed_append(b, "b");
    bed_append(b, "c");
    certify(b);
    return b;
}

static void an_erased_item_keeps_its_place(void **state)
{
    struct bed *b = bed_with_abc();
    struct seen early, waiting, late;
    size_t n;

    (void)state;
    follow(&early, b, 10, BED_STREAM);
    erase(b, 2);
    bed_append(b, "d");
    follow(&waiting, b, 11, BED_STREAM);
    assert_string_equal(mk_buf_text(&waiting.text), "");
    assert_int_equal(early.notices, 0);
    certify(b);
    follow(&late, b, 12, BED_STREAM);
    assert_string_equal(mk_buf_text(&early.text), "abcd");
    assert_string_equal(mk_buf_text(&waiting.text), "a-cd");
    assert_string_equal(mk_buf_text(&late.text), "a-cd");
    assert_int_equal(early.notices, 1);
    assert_int_equal(mk_erasures_at(mk_follow_erasures(early.r->follow, &n), 0)->index, 2);
    assert_int_equal(n, 1);
    end(&early);
    end(&waiting);
    end(&late);
    bed_free(b);
}

static void what_cannot_be_shown_as_erased_is_a_gap(void **state)
{
    struct bed *b = bed_with_abc();
    struct seen uncertified;

    (void)state;
    erase(b, 2);
    follow(&uncertified, b, 10, BED_STREAM);
    assert_string_equal(mk_buf_text(&uncertified.text), "[1-2]c");
    end(&uncertified);
    bed_free(b);
}

static void a_member_cannot_pass_an_item_off_as_erased(void **state)
{
    (void)state;
    for (unsigned with_true_erasure = 0; with_true_erasure < 2; with_true_erasure++) {
        struct bed *b = bed_with_abc();
        struct seen s;

        if (with_true_erasure)
            erase(b, 1);
        bed_append(b, "d");
        certify(b);
        mk_surface_erase_payload(surface_of(b, 0, BED_STREAM), 3);
        follow(&s, b, 10, BED_STREAM);
        assert_string_equal(mk_buf_text(&s.text), "");
        bed_dial(s.r, 1);
        assert_true(bed_until_synced(s.r, 20000));
        assert_string_equal(mk_buf_text(&s.text), with_true_erasure ? "-bcd" : "abcd");
        end(&s);
        bed_free(b);
    }
}

static void a_maps_erased_changes_are_never_sent(void **state)
{
    struct bed *b = bed_new(2);
    struct seen s;

    (void)state;
    bed_put(b, "k", "a");
    certify(b);
    follow(&s, b, 10, BED_MAP);
    for (unsigned round = 1; round <= 2; round++) {
        if (round == 2)
            bed_put(b, "k", "secret");
        bed_put(b, "k", round == 1 ? "b" : "c");
        for (unsigned i = 0; i <= BED_MEMBERS; i++)
            mk_surface_erase_past(surface_of(b, i, BED_MAP), b->truth.v[BED_MAP].index);
        certify(b);
        bed_assert_map(s.r);
        assert_int_equal(s.notices, round);
        assert_int_equal(mk_follow_past_erased(s.r->follow), b->truth.v[BED_MAP].index);
    }
    assert_string_equal(mk_buf_text(&s.text), "b"); /* the second round came as a snapshot */
    end(&s);
    bed_free(b);
}

/* No seal covers a map's older commits, so their sender could have kept the erased ones. */
static void a_loaded_history_is_erased_again(void **state)
{
    struct bed *b = bed_new(2);
    struct mk_surface *map = surface_of(b, 0, BED_MAP);

    (void)state;
    bed_put(b, "k", "secret");
    bed_put(b, "k", "a");
    bed_put(b, "k", "b");
    mk_surfaces_allow_trimming(&b->members[0].surfaces);
    map->erasures.highest = 1;
    mk_surface_drop_unaccounted(map);
    assert_true(mk_history_at(map->history, 0)->erased);
    assert_false(mk_history_at(map->history, 1)->erased);
    bed_free(b);
}

/* Under majority trust a snapshot is believed by this hash. */
static void the_state_hash_covers_what_is_erased(void **state)
{
    struct bed *b = bed_with_abc();
    const struct mk_id honest = mk_surfaces_hash_whole(&b->members[0].surfaces);
    struct mk_id forged;

    (void)state;
    mk_surface_erase_payload(surface_of(b, 0, BED_STREAM), 2);
    forged = mk_surfaces_hash_whole(&b->members[0].surfaces);
    assert_false(mk_id_eq(&honest, &forged));
    bed_free(b);
}

/* One index has one head, however many erasures wait for the next commit. */
static void a_full_list_never_changes_a_signed_head(void **state)
{
    const struct mk_surface_spec spec = {MK_SURFACE_STREAM, "items", .value = &mk_u8_type};
    struct mk_head before, after;
    struct mk_surfaces all;
    struct mk_surface *s;

    (void)state;
    mk_surfaces_init(&all, &spec, 1, &MK_ZERO_ID, &MK_ZERO_ID);
    s = all.v;
    while (s->index < MK_ERASURES_MAX + 2)
        mk_surface_commit(s, &s->schema, MK_BYTES("x", 1));
    mk_surface_head(s, &before, &MK_ZERO_ID, 1, 0);
    for (uint64_t i = 1; i <= MK_ERASURES_MAX + 1; i++)
        mk_surface_erase_item(s, i, s->index);
    mk_surface_head(s, &after, &MK_ZERO_ID, 1, 0);
    assert_true(mk_head_eq(&before, &after));
    assert_int_equal(s->erasures.unlisted, MK_ERASURES_MAX + 1);
    assert_int_equal(mk_stream_get(&all, 0, MK_ERASURES_MAX + 1, &(struct mk_bytes){0}),
                     MK_ENOTFOUND);
    mk_surface_commit(s, &s->schema, MK_BYTES("x", 1));
    mk_surface_head(s, &before, &MK_ZERO_ID, 1, 0);
    mk_surface_erase_item(s, MK_ERASURES_MAX + 2, s->index);
    mk_surface_head(s, &after, &MK_ZERO_ID, 1, 0);
    assert_true(mk_head_eq(&before, &after));
    assert_int_equal(mk_erasures_count(&s->erasures), MK_ERASURES_MAX);
    mk_surfaces_done(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_erased_item_keeps_its_place),
        cmocka_unit_test(what_cannot_be_shown_as_erased_is_a_gap),
        cmocka_unit_test(a_member_cannot_pass_an_item_off_as_erased),
        cmocka_unit_test(a_maps_erased_changes_are_never_sent),
        cmocka_unit_test(a_loaded_history_is_erased_again),
        cmocka_unit_test(the_state_hash_covers_what_is_erased),
        cmocka_unit_test(a_full_list_never_changes_a_signed_head),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
