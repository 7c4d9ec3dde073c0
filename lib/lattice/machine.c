/* machine.c - see machine.h. */
#include "lattice/machine.h"

#include <mosaik/roster.h>

#include <inttypes.h>

/* The latest Turn of a member. */
#define TURNED_TABLE(F, S) \
    F(S, mk_peer, peer)    \
    F(S, mk_u64, slot)     \
    F(S, mk_u8, stage)
MK_STRUCT_DECLARE(lattice_turned, TURNED_TABLE)
MK_STRUCT_DEFINE(lattice_turned, "LatticeTurned", TURNED_TABLE)

#define MACHINE_OF(m) mk_container_of(m, struct lattice_machine, state.machine)

/* --- rules ------------------------------------------------------------------------------------ */

bool lattice_is_revised(const struct lattice_machine *m)
{
    return m->state.machine.revision > 0;
}

bool lattice_is_over(const struct lattice_machine *m, uint64_t slot)
{
    return slot < m->slot || (slot == m->slot && m->over);
}

int lattice_refuse_over(struct mk_apply *a, uint64_t slot)
{
    mk_refuse(a, "slot: %" PRIu64 " is over", slot);
    return MK_ESTALE;
}

int lattice_check_slot(const struct lattice_machine *m, struct mk_apply *a, uint64_t slot)
{
    if (lattice_is_over(m, slot))
        return lattice_refuse_over(a, slot);
    return slot == m->slot ? 0 : mk_refuse(a, "slot: %" PRIu64 " has not begun", slot);
}

int lattice_check_signed(const struct lattice_machine *m, struct mk_apply *a,
                         const struct mk_type *t, const void *record)
{
    if (lattice_record_verify(m->rules->name, &m->deployment, t, record) != 0)
        return mk_refuse(a, "signature: not this peer's");
    return 0;
}

int lattice_check_member(const struct lattice_machine *m, struct mk_apply *a,
                         const struct mk_type *t, const void *record)
{
    if (!mk_roster_has(mk_apply_roster(a), lattice_record_peer(t, record)))
        return mk_refuse(a, "peer: no member");
    return lattice_check_signed(m, a, t, record);
}

int lattice_cited(struct lattice_machine *m, struct mk_apply *a, void *ret, size_t i,
                  const struct mk_evidence_surface *surface, const char *field)
{
    size_t n;
    const struct mk_resolved *all = mk_apply_evidence(a, &n);
    struct mk_fault fault;

    if (i >= n || all[i].spec != surface->spec || all[i].marker)
        return mk_refuse(a, "%s: of another surface", field);
    for (unsigned k = 0; k < m->n_sources; k++) {
        if (m->cited[k] == surface && !mk_id_eq(&all[i].deployment, &m->sources[k].deployment))
            return mk_refuse(a, "%s: of another deployment", field);
    }
    if (mk_decode(ret, surface->spec->value, all[i].payload, mk_apply_arena(a), &fault) != 0)
        return mk_refuse(a, "%s: %.120s", field, fault.text);
    return 0;
}

int lattice_enter(struct lattice_machine *m, struct mk_apply *a, uint64_t slot)
{
    if (lattice_is_over(m, slot))
        return lattice_refuse_over(a, slot);
    if (slot == m->slot)
        return 0;
    if (!m->over)
        m->rules->abandon(m, a, lattice_cause_Overtaken);
    m->slot = slot;
    m->stages = 0;
    m->over = false;
    return 0;
}

/* --- commits ---------------------------------------------------------------------------------- */

/** The cause that an item of the stream `result` states, or Done where its type has none. */
static struct lattice_cause machine_cause(const struct lattice_machine *m, const void *item)
{
    const struct mk_field *second = &m->rules->surfaces[m->rules->result].value->fields[1];

    if (second->type != &lattice_cause_type)
        return (struct lattice_cause){lattice_cause_Done};
    return *(const struct lattice_cause *)(const void *)((const char *)item + second->offset);
}

void lattice_finish(struct lattice_machine *m, struct mk_apply *a, const void *item)
{
    mk_apply_append(a, m->rules->result, item);
    m->ended[machine_cause(m, item).tag]++;
    m->restored = false;
    m->over = true;
}

uint64_t lattice_find(const struct mk_surfaces *s, unsigned surface, uint64_t slot,
                      struct mk_bytes *ret)
{
    struct mk_bytes item;

    /* relay and tally may finish slots out of order, which rules out a binary search. */
    for (uint64_t i = mk_surface_index(s, surface);
         i > 0 && mk_stream_get(s, surface, i, &item) == 0; i--) {
        if (mk_read_varint(&(struct mk_reader){item.p, item.n}) == slot) {
            *ret = item;
            return i;
        }
    }
    return 0;
}

/* --- turns ------------------------------------------------------------------------------------ */

static bool machine_reaches(const struct lattice_turned *t, uint64_t slot, unsigned stage)
{
    return t != NULL && (t->slot > slot || (t->slot == slot && t->stage >= stage));
}

bool lattice_needs_turn(const struct lattice_machine *m, const struct mk_peer *member,
                        uint64_t slot, unsigned stage)
{
    return !lattice_is_over(m, slot) && (slot > m->slot || stage >= m->stages) &&
           !machine_reaches(coa_table_find(&m->turns, member), slot, stage);
}

/** The latest stage that a majority has reached, or NULL. It forgets who has left the roster. */
static const struct lattice_turned *machine_agreed(struct lattice_machine *m,
                                                   const struct mk_roster *roster)
{
    const struct lattice_turned *best = NULL;

    for (size_t i = m->turns.n; i-- > 0;) {
        const struct lattice_turned *t = coa_table_at(&m->turns, i);

        if (!mk_roster_has(roster, &t->peer))
            coa_table_remove(&m->turns, t);
    }
    for (size_t i = 0; i < m->turns.n; i++) {
        const struct lattice_turned *t = coa_table_at(&m->turns, i);
        size_t votes = 0;

        for (size_t k = 0; k < m->turns.n; k++)
            votes += machine_reaches(coa_table_at(&m->turns, k), t->slot, t->stage);
        if (votes >= mk_roster_majority(roster) && !machine_reaches(best, t->slot, t->stage))
            best = t;
    }
    return best;
}

static int machine_turn(struct lattice_machine *m, struct mk_apply *a, const struct lattice_turn *t)
{
    const struct lattice_turned *agreed;
    int rv;

    if (lattice_is_over(m, t->slot))
        return lattice_refuse_over(a, t->slot);
    if (t->stage >= m->rules->n_stages)
        return mk_refuse(a, "stage: the last one is %u", m->rules->n_stages - 1);
    rv = lattice_check_member(m, a, &lattice_turn_type, t);
    if (rv != 0 || !lattice_needs_turn(m, &t->peer, t->slot, t->stage))
        return rv;
    coa_table_put(&m->turns, &(struct lattice_turned){t->peer, t->slot, t->stage});
    agreed = machine_agreed(m, mk_apply_roster(a));
    if (agreed == NULL || lattice_is_over(m, agreed->slot))
        return 0;
    lattice_enter(m, a, agreed->slot);
    while (!m->over && m->stages <= agreed->stage) {
        if (++m->stages < m->rules->n_stages)
            m->rules->stage(m, a, m->stages - 1);
        else
            m->rules->abandon(m, a, lattice_cause_Late);
    }
    return 0;
}

/* --- commands and queries --------------------------------------------------------------------- */

/** The variant of a decoded command. Variants are numbered from 0 without gaps. */
static const struct mk_field *machine_variant(const struct lattice_machine *m, const void *command)
{
    return &m->rules->command->fields[*(const uint32_t *)command];
}

static uint32_t machine_last_command(const struct lattice_machine *m)
{
    if (m->rules->revision > 0 && !lattice_is_revised(m))
        return m->rules->last_unrevised;
    if (m->state.machine.revision == 1 && m->rules->last_of_revision_1 != 0)
        return m->rules->last_of_revision_1;
    return (uint32_t)m->rules->command->n_fields - 1;
}

static int machine_apply(struct mk_machine *machine, struct mk_apply *a, struct mk_bytes command)
{
    struct lattice_machine *m = MACHINE_OF(machine);
    const char *c = mk_apply_command_until(a, m->rules->command, machine_last_command(m), command);

    if (c == NULL)
        return MK_EREFUSED;
    if (machine_variant(m, c)->type == &lattice_turn_type)
        return machine_turn(m, a, (const void *)(c + machine_variant(m, c)->offset));
    return m->rules->apply(m, a, c);
}

void lattice_machine_report(const struct lattice_machine *m, const struct mk_surfaces *s,
                            struct lattice_report *io, struct mk_buf *text)
{
    const struct mk_type *type = m->rules->surfaces[m->rules->result].value;
    struct mk_arena arena = {0};
    const void *item;
    struct mk_bytes bytes = {0};

    io->index = lattice_find(s, m->rules->result, io->slot, &bytes);
    if (io->slot <= m->slot)
        io->stage = (uint8_t)(io->slot == m->slot ? m->stages : m->rules->n_stages);
    if (io->index != 0 && (item = mk_decode_in(&arena, type, bytes)) != NULL) {
        io->cause = (struct lattice_opt_cause){true, machine_cause(m, item)};
        m->rules->describe(m, text, io->slot, item);
    } else if (m->rules->n_stages > 0 && lattice_is_over(m, io->slot)) {
        io->cause = (struct lattice_opt_cause){true, {lattice_cause_Overtaken}};
        mk_buf_put_str(text, "the slot was skipped, or is no longer retained");
    } else if (m->rules->n_stages > 0 && io->slot > m->slot) {
        mk_buf_put_str(text,
                       m->n_sources > 0 ? "waits for its input" : "waits for the slot to begin");
    } else {
        m->rules->describe(m, text, io->slot, NULL);
    }
    io->text = mk_buf_str(text);
    mk_arena_done(&arena);
}

static int machine_query(struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct lattice_report report = {mk_read_u64le(&(struct mk_reader){query.p, query.n})};
    struct mk_buf text = {0};

    if (MACHINE_OF(machine)->rules->summarize != NULL) {
        MACHINE_OF(machine)->rules->summarize(MACHINE_OF(machine), answer);
        return 0;
    }
    if (query.n != sizeof report.slot)
        return mk_fault(reterr, MK_EMALFORMED, "query: a slot is 8 bytes, little-endian");
    lattice_machine_report(MACHINE_OF(machine), s, &report, &text);
    mk_encode(answer, &lattice_report_type, &report);
    mk_buf_done(&text);
    return 0;
}

/* --- evidence --------------------------------------------------------------------------------- */

static int machine_anchor(const struct mk_machine *inner, const struct mk_apply *a,
                          const struct mk_id *stable_id, struct mk_evidence_anchor *ret)
{
    const struct lattice_machine *m = MACHINE_OF(inner);

    for (unsigned i = 0; i < m->n_sources; i++) {
        if (!mk_id_eq(&m->sources[i].stable_id, stable_id))
            continue;
        *ret = (struct mk_evidence_anchor){.stable_id = *stable_id,
                                           .operator_.some = true,
                                           .surfaces = &m->anchored[i],
                                           .n_surfaces = 1u + m->has_second[i]};
        ret->operator_.v = m->sources[i].operator;
        return 0;
    }
    if (m->rules->siblings == NULL)
        return MK_ENOTFOUND;
    *ret = (struct mk_evidence_anchor){.stable_id = *stable_id,
                                       .operator_ = mk_apply_founding(a)->default_operator,
                                       .surfaces = m->rules->siblings,
                                       .n_surfaces = 1};
    return 0;
}

static int machine_cites(const struct mk_machine *inner, struct mk_bytes command,
                         struct mk_evidence_pointer ret[MK_EVIDENCE_MAX], size_t *ret_n)
{
    const struct lattice_machine *m = MACHINE_OF(inner);
    struct mk_arena arena = {0};
    const char *c = mk_decode_in(&arena, m->rules->command, command);
    const int rv =
        c != NULL && machine_variant(m, c)->tag <= machine_last_command(m) ? 0 : MK_EMALFORMED;

    *ret_n = 0;
    for (size_t i = 0; rv == 0 && i < machine_variant(m, c)->type->n_fields; i++) {
        const struct mk_field *variant = machine_variant(m, c), *f = &variant->type->fields[i];
        const void *value = c + variant->offset + f->offset;

        if (f->type == &mk_evidence_pointer_type)
            ret[(*ret_n)++] = *(const struct mk_evidence_pointer *)value;
        if (f->type == &mk_opt_evidence_pointer_type && *(const bool *)value)
            ret[(*ret_n)++] = ((const struct mk_opt_evidence_pointer *)value)->v;
    }
    mk_arena_done(&arena);
    return rv;
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void machine_snapshot(const struct mk_machine *machine, struct mk_buf *out)
{
    const struct lattice_machine *m = MACHINE_OF(machine);

    mk_buf_put_u64le(out, m->slot);
    mk_buf_put_u8(out, (uint8_t)m->stages);
    mk_buf_put_u8(out, m->over);
    society_machine_snapshot(machine, out);
}

static int machine_restore(struct mk_machine *machine, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct lattice_machine *m = MACHINE_OF(machine);
    struct mk_reader in = {snapshot.p, snapshot.n};
    uint8_t over;

    m->slot = mk_read_u64le(&in);
    m->stages = mk_read_u8(&in);
    over = mk_read_u8(&in);
    m->over = over != 0;
    m->restored = true;
    if (in.failed || m->stages > m->rules->n_stages || over > 1)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the slot of %s is damaged", m->ops.name);
    return society_machine_restore(machine, MK_BYTES(in.p, in.n), reterr);
}

static void machine_caps(const struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    MACHINE_OF(machine)->rules->caps(MACHINE_OF(machine), s, io);
}

void *lattice_machine_new(size_t size, const struct lattice_rules *rules, const struct coa_start *s)
{
    struct lattice_machine *m = mk_alloc(size);

    m->ops = (struct mk_machine_ops){.name = rules->name,
                                     .version = rules->version,
                                     .surfaces = rules->surfaces,
                                     .n_surfaces = rules->n_surfaces,
                                     .apply = machine_apply,
                                     .query = machine_query,
                                     .snapshot = machine_snapshot,
                                     .restore = machine_restore,
                                     .free = society_machine_free,
                                     .revision = rules->revision,
                                     .baseline = rules->baseline,
                                     .caps = rules->caps != NULL ? machine_caps : NULL};
    m->state.machine.ops = &m->ops;
    m->rules = rules;
    m->deployment = s->deployment;
    m->over = true;
    society_machine_table(&m->state, &m->turns, &lattice_turned_type, sizeof(struct mk_peer));
    return m;
}

void lattice_machine_reads(struct lattice_machine *m, const struct lattice_source *source,
                           const struct mk_evidence_surface *surface)
{
    m->sources[m->n_sources] = *source;
    m->anchored[m->n_sources] = *surface;
    m->cited[m->n_sources++] = surface;
}

void lattice_machine_reads_also(struct lattice_machine *m,
                                const struct mk_evidence_surface *surface)
{
    m->has_second[m->n_sources - 1] = true;
    lattice_machine_reads(m, &m->sources[m->n_sources - 1], surface);
}

struct mk_machine *lattice_machine_ready(struct lattice_machine *m)
{
    static const struct mk_evidence_hooks hooks = {machine_anchor, machine_cites};

    return m->n_sources > 0 ? mk_evidenced_machine_new(&m->state.machine, &hooks)
                            : &m->state.machine;
}

const void *lattice_machine_of(const struct mk_machine *m)
{
    return MACHINE_OF(m->ops->apply == machine_apply ? m : mk_evidenced_machine_inner(m));
}
