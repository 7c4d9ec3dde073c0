/* run.c - a committee under a workload (workload.h). */
#include "meter.h"
#include "unit.h"
#include "workload.h"

#include "node/node.h"

#define RUN_WRITERS 8u
#define RUN_FLOOD_MAX 100000u
#define RUN_FLOOD_BATCH 512u /* writes whose cost is compared with that of the first so many */
#define RUN_FLOOD_FACTOR 3u
#define RUN_SETTLE_MS 2500u /* machines ask for a second or two of time after a command */

/* --- the example ------------------------------------------------------------------------------ */

static const char *run_terminated(struct mk_buf *text)
{
    mk_buf_put_u8(text, 0);
    text->n--;
    return (const char *)text->p;
}

void run_edit(struct mk_buf *text, const char *from, const char *to)
{
    const char *old = run_terminated(text), *at = strstr(old, from);
    struct mk_buf edited = {0};

    if (at == NULL)
        fail_msg("the example has no \"%s\"", from);
    mk_buf_printf(&edited, "%.*s%s%s", (int)(at - old), old, to, at + strlen(from));
    mk_buf_done(text);
    *text = edited;
}

/* The first of the lines may replace one of the example's. */
static void run_add_content(struct run *r, const char *lines)
{
    const char *table = mk_arena_printf(&r->scratch, "\n[%s]\n", r->service.type), *key;

    if (strstr(run_terminated(&r->text), table) == NULL)
        table = "\n[content]\n";
    if (lines == NULL)
        return;
    key = mk_arena_printf(&r->scratch, "\n%.*s ", (int)strcspn(lines, " "), lines);
    if (strstr(run_terminated(&r->text), key) != NULL)
        run_edit(&r->text, key, "\n#");
    run_edit(&r->text, table, mk_arena_printf(&r->scratch, "%s%s\n", table, lines));
}

static void run_take_over_operators(struct mk_buf *text)
{
    struct mk_key operator_ = sim_committee_operator();

    run_terminated(text);
    for (char *at = (char *)text->p; (at = strstr(at, "\noperator ")) != NULL;) {
        at = strchr(at, '"') + 1;
        memcpy(at, MK_HEX(&operator_.peer), MK_ID_HEX - 1);
    }
}

static void run_write_text(struct run *r, const char *content)
{
    struct coa_example example;

    assert_int_equal(coa_example_open(&example, &r->service, NULL, NULL), 0);
    mk_buf_put_str(&r->text, example.text);
    coa_example_done(&example);
    if (r->workload->edit != NULL)
        r->workload->edit(&r->text);
    run_add_content(r, content);
    run_take_over_operators(&r->text);
}

/* --- opening and closing ---------------------------------------------------------------------- */

static bool run_is_revised(void *arg)
{
    for (const struct mk_machine *m = sim_committee_host(arg, 0)->machine; m != NULL; m = m->inner)
        if (m->revision < m->ops->revision)
            return false;
    return true;
}

struct run *run_open(const struct coa_service *s, const struct workload *w, const char *content,
                     bool small)
{
    struct run *r = mk_alloc(sizeof *r);

    *r = (struct run){w, world_new(1), .service = *s};
    world_hash_bytes(r->w, false);
    if (small && w->small != NULL)
        r->service.machine = w->small;
    if (w->sourceless) {
        r->service.driver = NULL;
        r->service.settings.type = NULL;
    }
    run_write_text(r, content);
    r->c =
        sim_committee_open(r->w, &(struct sim_committee_options){
                                     &r->service, run_terminated(&r->text), .members = w->alone});
    assert_true(world_run_until(r->w, run_is_revised, r->c, SIM_PATIENCE_MS));
    run_pass(r, 0);
    if (w->begin != NULL)
        w->begin(r);
    return r;
}

void run_tidy(struct run *r)
{
    mk_arena_done(&r->scratch);
    r->answer = (struct mk_bytes){0};
}

void run_close(struct run *r)
{
    run_tidy(r);
    world_free(r->w);
    sim_committee_free(r->c);
    mk_buf_done(&r->text);
    mk_free(r);
}

/* --- commands --------------------------------------------------------------------------------- */

bool run_is_well(const struct run *r)
{
    return r->trouble.text[0] == '\0';
}

bool run_expect(struct run *r, bool holds, const char *trouble)
{
    if (!holds && run_is_well(r))
        mk_fault(&r->trouble, 0, "%s, day %u: %s", r->service.type, r->day, trouble);
    return run_is_well(r);
}

bool run_must(struct run *r, int status)
{
    if (status == 0)
        return run_is_well(r);
    return run_expect(
        r, false, mk_arena_printf(&r->scratch, "an honest write is refused: %s", r->c->fault.text));
}

int run_send_bytes(struct run *r, const struct mk_key *sender, struct mk_bytes command)
{
    if (!run_is_well(r))
        return MK_ECANCELED;
    return sim_committee_send_as(r->c, &r->answer, &sender->peer, command, &r->scratch);
}

int run_send(struct run *r, const struct mk_key *sender, const void *command)
{
    struct mk_buf bytes = {0};
    int rv;

    mk_encode(&bytes, r->service.command, command);
    rv = run_send_bytes(r, sender, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    return rv;
}

void run_flood(struct run *r, int (*add)(struct run *r, const struct mk_key *writer))
{
    const struct mk_key writer = *run_stranger(r);
    uint64_t before = meter.steps, first = 0;

    for (unsigned n = 1; add(r, &writer) == 0; n++) {
        run_expect(r, n < RUN_FLOOD_MAX, "one key writes without a limit");
        run_tidy(r);
        if (n % RUN_FLOOD_BATCH != 0)
            continue;
        first = n == RUN_FLOOD_BATCH ? meter.steps - before : first;
        run_expect(r, meter.steps - before <= RUN_FLOOD_FACTOR * first,
                   "the cost of a write grows with the table");
        before = meter.steps;
    }
}

const void *run_answer(struct run *r, const struct mk_type *type)
{
    const void *value = mk_decode_in(&r->scratch, type, r->answer);

    return run_expect(r, value != NULL, "an answer is malformed")
               ? value
               : mk_arena_take(&r->scratch, type->size);
}

/* --- writers ---------------------------------------------------------------------------------- */

uint64_t run_serial(struct run *r)
{
    return ++r->serial;
}

struct mk_id run_fresh_id(struct run *r)
{
    uint64_t serial = run_serial(r);

    return mk_hash(MK_BYTES(&serial, sizeof serial));
}

static const struct mk_key *run_key(struct run *r, char kind, uint64_t number)
{
    struct mk_key *key = mk_arena_take(&r->scratch, sizeof *key);
    uint8_t seed[32] = {'y', (uint8_t)kind};

    memcpy(seed + 2, &number, sizeof number);
    mk_key_from_seed(key, seed);
    return key;
}

const struct mk_key *run_stranger(struct run *r)
{
    return run_key(r, 's', run_serial(r));
}

const struct mk_key *run_writer(struct run *r, unsigned i)
{
    return run_key(r, 'w', r->day + i % RUN_WRITERS);
}

const struct mk_key *run_member(struct run *r)
{
    return &r->c->keys[sim_committee_leader(r->c)];
}

struct mk_bytes run_filler(struct run *r, size_t n)
{
    return MK_BYTES(memset(mk_arena_take(&r->scratch, n), 'x', n), n);
}

/* --- time ------------------------------------------------------------------------------------- */

uint64_t run_now_ms(struct run *r)
{
    return mk_wall_ms(world_node(r->w, r->c->members));
}

uint64_t run_machine_ms(struct run *r)
{
    struct mk_group_status s;

    mk_group_glance(sim_committee_host(r->c, sim_committee_leader(r->c))->group, &s);
    return s.time_ms;
}

uint64_t run_wrong_ms(struct run *r)
{
    static const int64_t hours[] = {2, -2, 24 * 3650, -24 * 3650};

    return run_now_ms(r) +
           (uint64_t)(hours[world_workload(r->w, MK_COUNT(hours))] * (int64_t)COA_HOUR_MS);
}

void run_pass(struct run *r, uint64_t ms)
{
    world_run(r->w, mk_min(ms, RUN_SETTLE_MS));
    sim_committee_skip(r->c, mk_sub_sat(ms, RUN_SETTLE_MS));
}

/* --- the state -------------------------------------------------------------------------------- */

const struct mk_id *run_deployment(const struct run *r)
{
    return &r->c->reference.deployment;
}

struct mk_machine *run_machine(struct run *r)
{
    return sim_committee_host(r->c, sim_committee_leader(r->c))->machine;
}

struct mk_caps run_caps(struct run *r)
{
    const struct mk_machine *m = run_machine(r);
    struct mk_caps caps = {.n = 0};

    mk_machine_caps(m, sim_committee_surfaces(r->c), &caps);
    return caps;
}

uint64_t run_commits(struct run *r, unsigned surface)
{
    return mk_surface_index(sim_committee_surfaces(r->c), surface);
}

void run_await(struct run *r, unsigned surface, uint64_t commits, const char *trouble)
{
    uint64_t until_ms = world_time(r->w) + SIM_PATIENCE_MS;

    while (run_commits(r, surface) < commits && run_expect(r, world_time(r->w) < until_ms, trouble))
        world_run(r->w, 50);
}

const void *run_get(struct run *r, unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &run_machine(r)->ops->surfaces[surface];
    struct mk_bytes value;

    if (mk_map_get(sim_committee_surfaces(r->c), surface, mk_encode_in(&r->scratch, spec->key, key),
                   &value) != 0)
        return NULL;
    return mk_decode_in(&r->scratch, spec->value, mk_arena_bytes(&r->scratch, value));
}
