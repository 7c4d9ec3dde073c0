/* vectors.c - the section aggregates.frame of society.json. Its logs have no signatures, so they
 * enter the frame where evidence has been resolved. */
#include "count.h"
#include "judge.h"

#include "span/state.h"

/* A log begins at 0, which to a machine means that it has no time yet. */
#define EPOCH 1u

static void frame_release(void *machine)
{
    ((struct mk_machine *)machine)->ops->free(machine);
}

static struct span *frame_open(struct judge *j, json_t *c)
{
    struct span_member members[SPAN_MEMBERS_MAX] = {0};
    struct span_frame frame = {
        .members = {members, judge_unsigned(j, c, "voices", SPAN_MEMBERS_MAX)},
        .enrol = span_enrolment_Curated,
        .per_operator = 1,
        .window = judge_unsigned(j, c, "window", INT64_MAX),
        .quorum = (uint16_t)judge_unsigned(j, c, "quorum", UINT16_MAX),
        .patience = judge_unsigned(j, c, "patience", INT64_MAX)};
    struct mk_machine *m;

    for (size_t i = 0; i < frame.members.n; i++)
        members[i].stable_id.b[0] = (uint8_t)i;
    m = frame.members.n > 0 ? count_new(&frame, json_is_true(judge_at(j, c, "early"))) : NULL;
    if (m == NULL)
        judge_stop(j, c, "voices", "there is no such frame");
    judge_defer(j, frame_release, m);
    span_advance(span_of(m), EPOCH);
    return span_of(m);
}

static void frame_observe(struct judge *j, json_t *step, struct span *s,
                          struct span_cursor *cursors)
{
    uint64_t voice = judge_unsigned(j, step, "2", s->n_seats - 1);
    uint8_t key = (uint8_t)judge_unsigned(j, step, "4", 127);
    struct mk_resolved commit = {.index = judge_unsigned(j, step, "3", UINT64_MAX),
                                 .payload = {&key, 1}};
    struct span_counts n = {0};

    span_take(s, NULL, &s->seats[voice], &cursors[voice], &(struct span_datum){&commit, SPAN_VOICE},
              commit.index, &n);
    judge_same_text(j, step, "5",
                    mk_str_of(n.taken      ? "taken"
                              : n.late     ? "late"
                              : n.repeated ? "repeated"
                                           : "flood"));
}

static void frame_section(struct judge *j, json_t *c)
{
    struct span_cursor cursors[SPAN_MEMBERS_MAX] = {0};
    struct span *s = frame_open(j, c);
    const struct count_sealed *v;
    json_t *sealed;
    size_t n;

    for (size_t i = 0; i < json_array_size(judge_list(j, c, "log")); i++) {
        json_t *step = judge_item(j, c, "log", i);

        span_advance(s, EPOCH + judge_unsigned(j, step, "1", INT64_MAX));
        if (mk_str_is(judge_text(j, step, "0"), "seal"))
            span_cases_seal(s, NULL);
        else
            frame_observe(j, step, s, cursors);
    }
    v = count_sealed(&s->machine, &n);
    sealed = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(
            sealed, json_pack("[IIIb]", (json_int_t)v[i].key, (json_int_t)(v[i].at - EPOCH),
                              (json_int_t)v[i].spoke, v[i].spoke >= s->frame.quorum));
    judge_same_json(j, c, "sealed", sealed);
}
JUDGE_SECTION("aggregates.frame", NULL, frame_section)
