/* vectors.c - the sections `numbers` and `surfaces` of society.json. */
#include "vectors.h"

#include "board/board.h"
#include "kit/numbers.h"

#include <stdio.h>
#include <string.h>

uint64_t *vectors_numbers(struct judge *j, json_t *v, const char *key, size_t most, size_t *ret_n)
{
    size_t n = vectors_count(j, v, key, most);
    uint64_t *numbers = mk_arena_take(judge_arena(j), n * sizeof *numbers);

    for (size_t i = 0; i < n; i++)
        numbers[i] = judge_unsigned(j, judge_item(j, v, key, i), NULL, UINT64_MAX);
    *ret_n = n;
    return numbers;
}

size_t vectors_count(struct judge *j, json_t *v, const char *key, size_t most)
{
    size_t n = json_array_size(judge_list(j, v, key));

    if (n > most)
        judge_stop(j, v, key, "it has more than %zu items", most);
    return n;
}

void vectors_same_item(struct judge *j, json_t *v, const char *key, size_t i, mk_i128_d got)
{
    char place[24];

    snprintf(place, sizeof place, "%zu", i);
    judge_same_integer(j, judge_list(j, v, key), place, got);
}

uint64_t vectors_positive(struct judge *j, json_t *v, const char *key, uint64_t max)
{
    uint64_t value = judge_unsigned(j, v, key, max);

    if (value == 0)
        judge_stop(j, v, key, "it must be above 0");
    return value;
}

static void numbers_isqrt(struct judge *j, json_t *c)
{
    char text[64];
    size_t n = json_dumpb(judge_at(j, c, "0"), text, sizeof text, JSON_ENCODE_ANY);
    mk_u128_d x = 0;

    /* judge_integer() ends at 2^127. */
    if (n > sizeof text ||
        coa_read_json(&x, &mk_u128_type, "x", (struct mk_str){text, n}, judge_arena(j), NULL) != 0)
        judge_stop(j, c, "0", "it is no number");
    judge_same_integer(j, c, "1", society_isqrt(x));
}
JUDGE_SECTION("numbers.isqrt", NULL, numbers_isqrt)

static void numbers_log2q(struct judge *j, json_t *c)
{
    judge_same_integer(j, c, "1", society_log2q(vectors_positive(j, c, "0", UINT64_MAX)));
}
JUDGE_SECTION("numbers.log2q", NULL, numbers_log2q)

static void numbers_keep(struct judge *j, json_t *c)
{
    judge_same_integer(j, c, "2",
                       society_keep(judge_unsigned(j, c, "0", UINT64_MAX),
                                    vectors_positive(j, c, "1", UINT64_MAX)));
}
JUDGE_SECTION("numbers.keep", NULL, numbers_keep)

static void numbers_split(struct judge *j, json_t *c)
{
    size_t n;
    uint64_t *parts = vectors_numbers(j, c, "1", SIZE_MAX, &n);

    society_split(parts, judge_unsigned(j, c, "0", UINT64_MAX), parts, n);
    vectors_same(j, c, "2", parts, n);
}
JUDGE_SECTION("numbers.split", NULL, numbers_split)

static void numbers_median(struct judge *j, json_t *c)
{
    size_t n = vectors_count(j, c, "0", SIZE_MAX);
    struct society_weighted *v = mk_arena_take(judge_arena(j), n * sizeof *v);
    uint64_t median;

    for (size_t i = 0; i < n; i++) {
        v[i].value = judge_unsigned(j, judge_item(j, c, "0", i), "0", UINT64_MAX);
        v[i].weight = judge_unsigned(j, judge_item(j, c, "0", i), "1", UINT64_MAX);
    }
    if (society_median(&median, v, n))
        judge_same_integer(j, c, "1", median);
    else if (judge_optional(j, c, "1") != NULL)
        judge_differs(j, c, "1", "nothing has weight");
}
JUDGE_SECTION("numbers.median", NULL, numbers_median)

static void numbers_tie(struct judge *j, json_t *c)
{
    judge_same_id(j, c, "2", society_tie(judge_id(j, c, "0"), judge_id(j, c, "1")->b));
}
JUDGE_SECTION("numbers.tie", NULL, numbers_tie)

static void numbers_pick(struct judge *j, json_t *c)
{
    struct board_order best = {UINT8_MAX};
    struct mk_id taken = {{0}};

    for (size_t i = 0; i < vectors_count(j, c, "1", SIZE_MAX); i++) {
        json_t *row = judge_item(j, c, "1", i);
        const struct board_task task = {.strength = judge_unsigned(j, row, "1", UINT64_MAX),
                                        .at_ms = judge_unsigned(j, row, "2", UINT64_MAX)};
        struct board_order order = board_order(
            judge_id(j, row, "0"), &task, judge_decoded(j, c, "0", &mk_peer_type),
            judge_unsigned(j, c, "2", UINT64_MAX), vectors_positive(j, c, "3", UINT64_MAX));

        if (memcmp(&order, &best, sizeof order) < 0) {
            best = order;
            taken = *judge_id(j, row, "0");
        }
    }
    judge_same_id(j, c, "4", taken);
}
JUDGE_SECTION("numbers.pick", NULL, numbers_pick)

static struct mk_surface_spec surfaces_find(struct judge *j, json_t *c)
{
    struct mk_str organism = judge_text(j, c, "organism"), name = judge_text(j, c, "name");
    const struct coa_service *service = coa_service_of(coa_services, organism);
    struct mk_surface_spec specs[MK_SURFACES_MAX];
    unsigned n;

    if (mk_str_is(organism, "agent") && voice_stream_of(name) < VOICE_STREAMS)
        return voice_surfaces[voice_stream_of(name)];
    if (service == NULL || (service->n_specs == 0 && service->surfaces == NULL) ||
        service->content.defaults == NULL)
        judge_leave(j, "this build has no such service");
    n = coa_service_surfaces(service, specs, service->content.defaults, judge_arena(j));
    for (unsigned i = 0; i < n; i++)
        if (mk_str_is(name, specs[i].name))
            return specs[i];
    judge_stop(j, c, "name", "the service has no such surface");
}

static void surfaces_section(struct judge *j, json_t *c)
{
    struct mk_surface_spec spec = surfaces_find(j, c);
    struct mk_buf *layout = judge_buf(j);

    if (spec.key != NULL) {
        mk_layout(layout, spec.key);
        mk_buf_put_u8(layout, '>');
    }
    mk_layout(layout, spec.value);
    judge_same_text(j, c, "kind", mk_str_of(mk_surface_kind_name(spec.kind)));
    judge_same_text(j, c, "layout", (struct mk_str){(const char *)layout->p, layout->n});
    judge_same_id(j, c, "digest", mk_surface_schema(&spec));
}
JUDGE_SECTION("surfaces", "organism", surfaces_section)
