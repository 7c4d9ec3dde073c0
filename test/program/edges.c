/* edges.c - organisms for test_build.py. `edges` uses what differs between a native program and a
 * WebAssembly module. Each command of `failing` has one bug. */
#include <coalition/main.h>
#include <coalition/organism.h>
#include <mosaik/text.h>

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

MK_TEXT_DECLARE(tag)
MK_TEXT_DEFINE(tag, 4, 0)
MK_SEQ_DECLARE(numbers, mk_i128)
MK_SEQ_DEFINE(numbers, mk_i128, 16, MK_SEQ_SORTED)

/* clang-format off */
#define CONTENT(F, S) F(S, mk_u128, cap) F(S, mk_text, greeting) F(S, mk_name, owner) \
                      F(S, mk_f64, scale) F(S, mk_opt_peer, admin)
#define WIDE(F, S)    F(S, mk_u8, small) F(S, mk_u128, large) F(S, numbers, more)
#define TAGGED(F, S)  F(S, tag, tag) F(S, mk_text, text)
#define SEEN(F, S)    F(S, mk_id, from) F(S, mk_text, what)
/* clang-format on */
COA_STRUCT(content, "EdgesContent", CONTENT)
COA_STRUCT(wide, "Wide", WIDE)
COA_STRUCT(tagged, "Tagged", TAGGED)
COA_STRUCT(seen, "Seen", SEEN)

enum { WIDES, LOG };
static const struct mk_surface_spec surfaces[] = {
    [WIDES] = {MK_SURFACE_MAP, "wides", &mk_u8_type, &wide_type},
    [LOG] = {MK_SURFACE_STREAM, "log", NULL, &seen_type},
};

static void note(struct coa_context *c, const char *what)
{
    coa_append(c, LOG,
               &(struct seen){c->source != NULL ? *c->source : MK_ZERO_ID, mk_str_of(what)});
}

static int on_start(struct coa_context *c, const void *input)
{
    const struct content *content = c->content;
    char text[200];

    (void)input;
    snprintf(text, sizeof text, "%.*s %.*s %g %d", (int)content->greeting.n, content->greeting.p,
             (int)content->owner.n, content->owner.p, content->scale, content->admin.some);
    note(c, text);
    return 0;
}

static int on_wide(struct coa_context *c, const void *input)
{
    const struct content *content = c->content;
    struct wide sum = *(const struct wide *)input, each;

    for (struct mk_id cursor = {{0}}; coa_next(c, WIDES, &cursor, NULL, &each);)
        sum.large = (sum.large * 3 + each.large / 7) % content->cap;
    coa_set(c, WIDES, &sum.small, &sum);
    coa_set_timer(c, MK_STR("tick"), c->time_ms + 1000);
    return coa_answer(c, &sum);
}

/* The refusal is cut in the middle of a character. */
static int on_tagged(struct coa_context *c, const void *input)
{
    const struct tagged *t = input;
    char text[200] = "";

    if (t->text.n % 2 == 0) {
        note(c, c->from_operator ? "operator" : MK_HEX(coa_caller(c)));
        return 0;
    }
    for (size_t i = 0; i + 3 < sizeof text; i += 2)
        memcpy(text + i, "é", 3);
    return coa_refuse(c, "long: %s", text);
}

static int on_count(struct coa_context *c, const void *input)
{
    (void)input;
    return coa_answer(c,
                      &(uint64_t){coa_count(c, WIDES) + coa_count(c, LOG) + (c->sender != NULL)});
}

static int on_timer(struct coa_context *c, const void *name)
{
    coa_append(c, LOG, &(struct seen){.what = *(const struct mk_str *)name});
    return 0;
}

static int on_entry(struct coa_context *c, const void *value)
{
    coa_set(c, WIDES, c->source_key, value);
    note(c, "entry");
    return 0;
}

static int on_item(struct coa_context *c, const void *item)
{
    coa_append(c, LOG, item);
    return 0;
}

static int on_gap(struct coa_context *c, const void *input)
{
    const struct coa_gap *gap = input;
    char text[64];

    snprintf(text, sizeof text, "%u: %" PRIu64 " to %" PRIu64, gap->source, gap->first, gap->last);
    note(c, text);
    return 0;
}

static const struct coa_handler commands[] = {{"Wide", &wide_type, &wide_type, on_wide},
                                              {"Tagged", &tagged_type, NULL, on_tagged}};
static const struct coa_handler queries[] = {{"Count", NULL, &mk_u64_type, on_count}};
static const struct coa_observed sources[] = {
    {"other", {MK_SURFACE_MAP, "wides", &mk_u8_type, &wide_type}, on_entry},
    {"other", {MK_SURFACE_STREAM, "log", NULL, &seen_type}, on_item}};

static const struct coa_organism edges = {
    .type = "edges",
    .content = {&content_type, &(const struct content){.cap = (mk_u128_d)1 << 100,
                                                       .greeting = MK_STR_INIT("\"hi\""),
                                                       .scale = 0.1}},
    COA_SURFACES(surfaces),
    COA_COMMANDS(commands),
    COA_QUERIES(queries),
    COA_SOURCES(sources),
    .start = on_start,
    .timer = on_timer,
    .gap = on_gap,
};

/* NOLINTNEXTLINE(misc-no-recursion): it must overflow the stack */
static uint8_t descend(unsigned depth)
{
    volatile uint8_t frame[4096];

    frame[depth % sizeof frame] = 1;
    return depth == 0 ? 0 : descend(depth - 1) + frame[depth % sizeof frame];
}

static int on_bug(struct coa_context *c, const void *input)
{
    const struct mk_str bug = ((const struct tagged *)input)->text;

    if (mk_str_is(bug, "surface"))
        coa_append(c, WIDES, &(struct seen){0});
    if (mk_str_is(bug, "value"))
        note(c, "\xff");
    if (mk_str_is(bug, "answer"))
        coa_answer(c, "");
    if (mk_str_is(bug, "timer"))
        coa_set_timer(c, bug, 1);
    if (mk_str_is(bug, "memory"))
        mk_free(mk_alloc(100U << 20));
    if (mk_str_is(bug, "stack"))
        descend(100);
    if (mk_str_is(bug, "world")) {
        /* tidy: ok, it shows what a module gets */
        const bool inert = time(NULL) == 0 && getenv("PATH") == NULL && remove("absent") != 0;

        coa_fail(c, inert ? "there is no world" : "there is a world");
    }
    assert(!mk_str_is(bug, "assert"));
    return mk_str_is(bug, "result");
}

int main(int argc, char **argv)
{
    static const struct coa_handler bugs[] = {{"Bug", &tagged_type, NULL, on_bug}};
    static const struct coa_organism failing = {
        .type = "failing", COA_SURFACES(surfaces), COA_COMMANDS(bugs)};
    static const struct coa_service *services[3];

    if (coa_organism_define(&services[0], &edges, NULL) != 0 ||
        coa_organism_define(&services[1], &failing, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
