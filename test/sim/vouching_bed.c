/* vouching_bed.c - see vouching_bed.h. */
#include "vouching_bed.h"

#include "group/requests/pacing.h"
#include "state/revision.h"

#include <mosaik/erasure.h>

#define BED_SLOW_MS 3000u
#define BED_DEADLINE_MS 3500u /* of an author's query */

struct bed bed;
struct mk_surface_spec bed_map;
static struct mk_machine_ops toy_ops;

/* --- the machine ------------------------------------------------------------------------------ */

static int bed_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_buf set = {0};
    int rv;

    if (mk_bytes_eq(command, TEXT("erase"))) {
        assert_true(mk_can_erase(a));
        rv = toy_ops.apply(m, a, TEXT("set a erased"));
        mk_map_erase_history(a, CLUSTER_MAP);
        return rv;
    }
    if (!mk_bytes_eq(command, TEXT("bump")))
        return toy_ops.apply(m, a, command);
    assert_int_equal(toy_ops.apply(m, a, TEXT("add 0")), 0);
    mk_buf_put_str(&set, "set hot ");
    assert_int_equal(toy_ops.query(m, mk_apply_surfaces(a), TEXT("count 0"), &set, NULL), 0);
    rv = toy_ops.apply(m, a, mk_buf_bytes(&set));
    mk_buf_done(&set);
    return rv;
}

static unsigned bed_member_of(const struct mk_machine *m)
{
    unsigned i = 0;

    while (cluster_group(bed.c, i) == NULL ||
           mk_state_own_machine(cluster_group(bed.c, i)->st) != m)
        i++;
    return i;
}

static void bed_kill(struct world *w, void *boot)
{
    world_kill(w, ((const struct cluster_boot *)boot)->i);
}

static int bed_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                     struct mk_buf *answer, struct mk_fault *reterr)
{
    const bool crashes = mk_bytes_eq(query, TEXT("crash"));

    if (mk_bytes_eq(query, TEXT("where"))) {
        mk_buf_put_str(answer, bed.says[bed_member_of(m)]);
        return 0;
    }
    if (mk_bytes_eq(query, TEXT("slow"))) {
        bed.runs++;
        (void)world_compute(bed.w, BED_SLOW_MS);
        return 0;
    }
    if (!crashes && !mk_bytes_eq(query, TEXT("hang")))
        return toy_ops.query(m, s, query, answer, reterr);
    bed.runs++;
    if (crashes)
        world_after(bed.w, 5, bed_kill, &bed.c->boots[bed_member_of(m)]);
    (void)world_compute(bed.w, BED_DEADLINE_MS);
    return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_RULE_FAILED, "failed: it expired");
}

static void bed_set_sender(struct mk_machine *m, const struct mk_peer *sender)
{
    (void)m;
    (void)sender;
}

static uint32_t bed_deadline_ms(const struct mk_machine *m)
{
    (void)m;
    return BED_DEADLINE_MS;
}

static struct mk_machine *bed_machine(void)
{
    static const struct mk_query_hooks hooks = {bed_set_sender, bed_deadline_ms};
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new_ordered();

    ops = toy_ops = *m->ops;
    bed_map = ops.surfaces[CLUSTER_MAP];
    ops.apply = bed_apply;
    ops.query = bed_query;
    ops.query_hooks = bed.is_paced ? &hooks : NULL;
    m->ops = &ops;
    return m;
}

/* --- the bed ---------------------------------------------------------------------------------- */

/* The cluster's own checkers know only a map that is not ordered. */
static void bed_applied(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

void bed_open(struct cluster_options o)
{
    struct cluster *c;

    world_use_simplex(true);
    o.machine = bed_machine;
    o.applied = bed_applied;
    c = bed.c = cluster_new(&o);
    bed.w = c->w;
    world_hash_bytes(c->w, false);
    for (unsigned i = 0; i < c->n; i++) {
        (void)snprintf(bed.texts[i], sizeof bed.texts[i], "%s@n%u:7000", MK_HEX(&c->peers[i]), i);
        bed.addresses[i] = mk_str_of(bed.texts[i]);
    }
    bed.reference = (struct mk_reference){.label = MK_STR_INIT("toy"),
                                          .stable_id = c->stable_id,
                                          .has_version0 = true,
                                          .deployment = c->deployment,
                                          .roster = c->roster,
                                          .addresses = bed.addresses,
                                          .n_addresses = c->n,
                                          .trust = cluster_trust(c)};
    assert_true(cluster_until_ready(c, BED_MS));
    if (o.acl == NULL)
        bed_write("set a 1");
}

int bed_close(void **state)
{
    (void)state;
    bed.is_writing = false;
    for (unsigned i = 0; i < BED_CLIENTS; i++)
        if (bed.clients[i].network != NULL)
            mk_network_close(bed.clients[i].network);
    if (bed.c != NULL)
        cluster_free(bed.c);
    mk_arena_done(&bed.arena);
    bed = (struct bed){0};
    return 0;
}

struct mk_bond *bed_bond(unsigned i)
{
    struct bed_client *x = &bed.clients[i];
    struct mk_env *e = world_node(bed.w, BED_NODE + i);

    if (x->network == NULL) {
        mk_key_from_seed(&x->key, (uint8_t[32]){'c', (uint8_t)i});
        mk_env_vouch(e, &x->key.peer);
        assert_succeeds(mk_network_open(
            e, &x->network, &(struct mk_network_options){.key = &x->key, .vouched = true},
            &bed.fault));
    }
    if (x->bond == NULL) {
        assert_succeeds(mk_bond_open(x->network, &x->bond, &bed.reference, &bed.fault));
        assert_succeeds(mk_bond_wait(x->bond, BED_MS, &bed.fault));
    }
    return x->bond;
}

void bed_write(const char *format, ...)
{
    char text[64];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    assert_succeeds(mk_execute_wait(bed_bond(BED_CLIENTS - 1), NULL, TEXT(text), MK_STEP_RELIABLE,
                                    3 * BED_MS, &bed.arena, &bed.fault));
}

static void bed_bump(struct mk_exec *x)
{
    assert_int_equal(
        mk_execute(bed_bond(BED_CLIENTS - 1), x, TEXT("bump"), MK_STEP_RELIABLE, 3 * BED_MS), 0);
}

static void bed_bumped(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                       const struct mk_fault *fault)
{
    if (!bed.is_writing)
        return;
    if (status != 0)
        fail_msg("a write has failed: %s", fault->text);
    bed.acknowledged = mk_max(bed.acknowledged, bed_number(outcome->answer));
    bed_bump(x);
}

/* They begin apart, or all would share each block. */
void bed_keep_writing(void)
{
    bed.is_writing = true;
    for (unsigned i = 0; i < BED_WRITERS; i++) {
        bed.writers[i].cb = bed_bumped;
        bed_bump(&bed.writers[i]);
        world_run(bed.w, 1);
    }
}

int bed_ask(struct mk_query_result *ret, const char *query, enum mk_query_mode mode,
            bool with_proof)
{
    const struct mk_query_request request = {TEXT(query), mode, with_proof, BED_MS};

    return mk_query_ask_wait(bed_bond(0), ret, &request, &bed.arena, &bed.fault);
}

uint64_t bed_number(struct mk_bytes digits)
{
    uint64_t n;

    assert_int_equal(mk_str_u64(&n, mk_bytes_str(digits), UINT64_MAX), 0);
    return n;
}

bool bed_anybody_warns(const char *part)
{
    for (unsigned i = 0; i < bed.c->n; i++)
        if (cluster_group(bed.c, i) != NULL && cluster_warns(bed.c, i, part))
            return true;
    return false;
}
