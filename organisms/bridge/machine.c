/* machine.c - the bridge's two surfaces, and what it has spent. Items are sealed, so the rules only
 * know their size. */
#include "bridge/bridge.h"
#include "span/publish.h"

#include <mosaik/cap.h>
#include <mosaik/roster.h>

struct machine {
    struct society_machine base;
    struct bridge_content content;
    bool closed;
    struct coa_table spent; /* has only the last */
};
#define MACHINE_OF(m) mk_container_of(m, struct machine, base.machine)

const struct mk_surface_spec bridge_surfaces[BRIDGE_SURFACES] = {
    {MK_SURFACE_STREAM, "letters", NULL, &bridge_posted_type},
    {MK_SURFACE_MAP, "receipts", &mk_id_type, &bridge_sealed_type},
};

static int machine_post(const struct machine *m, struct mk_apply *a, struct mk_bytes item)
{
    const struct bridge_posted posted = {mk_surface_index(mk_apply_surfaces(a), BRIDGE_LETTERS) + 1,
                                         item};

    if (m->content.shuffle.some)
        return mk_refuse(a, "shuffle: this bridge takes letters only through its zipnet");
    if (item.n != COMPUTE_ITEM_SIZE)
        return mk_refuse(a, "item: a letter has %u bytes", COMPUTE_ITEM_SIZE);
    mk_apply_append(a, BRIDGE_LETTERS, &posted);
    return 0;
}

/* A receipt is for a grant, and a module keeps no more grants than this. */
static struct mk_cap machine_receipts_cap(const struct mk_surfaces *s)
{
    return (struct mk_cap){"receipts", mk_map_count(s, BRIDGE_RECEIPTS), COMPUTE_JOBS_MAX,
                           .remedy = "wait until the leader has dropped those without a grant"};
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    if (m->revision >= 1)
        mk_caps_put(io, machine_receipts_cap(s));
}

static int machine_answer(const struct machine *m, struct mk_apply *a,
                          const struct bridge_receipt *r)
{
    const struct bridge_sealed *old = mk_apply_get(a, BRIDGE_RECEIPTS, &r->grant);
    const struct bridge_sealed sealed = {r->item, mk_apply_time_ms(a)};
    const struct mk_cap cap = machine_receipts_cap(mk_apply_surfaces(a));

    if (r->item.n != COMPUTE_ITEM_SIZE)
        return mk_refuse(a, "item: a receipt has %u bytes", COMPUTE_ITEM_SIZE);
    if (old != NULL && mk_bytes_eq(old->item, r->item))
        return 0;
    if (old == NULL && m->base.machine.revision >= 1 && mk_cap_admit(a, &cap, NULL, 0, 1) != 0)
        return MK_EREFUSED;
    return mk_apply_set(a, BRIDGE_RECEIPTS, &r->grant, &sealed);
}

static int machine_close(struct machine *m, struct mk_apply *a, const struct bridge_close *c)
{
    const struct mk_id provider = compute_provider_id(&c->key);

    if (bridge_stall_of(&m->content, &provider) == NULL ||
        mk_verify_value(&bridge_close_type, c, BRIDGE_CLOSE_TAG, mk_apply_deployment(a), &c->key) !=
            0)
        return mk_refuse(a, "signature: not that of a stall's operator");
    m->closed = true;
    return 0;
}

struct bridge_spent bridge_machine_spent(const struct mk_machine *m)
{
    const struct bridge_spent *last = coa_table_oldest(&MACHINE_OF(m)->spent);

    return last != NULL ? *last : (struct bridge_spent){0};
}

static int machine_spend(struct machine *m, struct mk_apply *a, const struct bridge_spent *spent)
{
    if (spent->seq != bridge_machine_spent(&m->base.machine).seq + 1)
        return mk_refuse(a, "seq: another leader has spent meanwhile");
    coa_table_clear(&m->spent);
    coa_table_put(&m->spent, spent);
    return 0;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes bytes)
{
    const struct bridge_command *c = mk_apply_command(a, &bridge_command_type, bytes);
    const struct mk_peer *sender = mk_apply_sender(a);
    struct machine *m = MACHINE_OF(base);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == bridge_command_Post)
        return machine_post(m, a, c->u.post.item);
    if (c->tag == bridge_command_Close)
        return machine_close(m, a, &c->u.close);
    if (sender == NULL || !mk_roster_has(mk_apply_roster(a), sender))
        return mk_refuse(a, "sender: only the bridge's members keep its receipts and books");
    if (c->tag == bridge_command_Spend)
        return machine_spend(m, a, &c->u.spend);
    if (c->tag == bridge_command_Answer)
        return machine_answer(m, a, &c->u.answer);
    for (size_t i = 0; i < c->u.drop.grants.n; i++)
        mk_apply_set(a, BRIDGE_RECEIPTS, &c->u.drop.grants.v[i], NULL);
    return 0;
}

bool bridge_machine_closed(const struct mk_machine *m)
{
    return MACHINE_OF(m)->closed;
}

int bridge_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {
        .name = "bridge",
        .version = 1,
        .surfaces = bridge_surfaces,
        .n_surfaces = BRIDGE_SURFACES,
        .apply = machine_apply,
        .snapshot = society_machine_snapshot,
        .restore = society_machine_restore,
        .free = society_machine_free,
        .revision = 1,
        .baseline = 1,
        .caps = machine_caps,
    };
    struct machine *m = mk_alloc(sizeof *m);

    (void)reterr;
    m->base = (struct society_machine){{&ops}, &mk_bool_type, &m->closed};
    society_machine_table(&m->base, &m->spent, &bridge_spent_type, sizeof(uint64_t));
    mk_datum_copy(&m->content, &bridge_content_type, s->content, &m->base.arena);
    *ret = &m->base.machine;
    return 0;
}
