/* observer.c - what the services of societies on the frame have in common (observer.h). */
#include "span/observer.h"

#define HEARD_TABLE(F, S)                                         \
    F(S, mk_member_id, member)                                    \
    F(S, mk_id, deployment) /* a new one counts from the start */ \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(society_heard, HEARD_TABLE)
MK_STRUCT_DEFINE(society_heard, "SocietyHeard", HEARD_TABLE)

void society_machine_heard(struct society_machine *m, struct coa_table *heard)
{
    society_machine_table(m, heard, &society_heard_type, COA_KEY_SIZE(society_heard, deployment));
}

const void *society_hear(struct coa_table *heard, enum voice_stream stream,
                         const struct span_datum *d)
{
    const struct mk_resolved *commit = d->commit;
    struct society_heard now = {commit->pointer.member, commit->deployment, commit->pointer.clock};
    struct society_heard *last = coa_table_find(heard, &now);

    if ((last != NULL && now.seq <= last->seq) || d->value == NULL ||
        voice_check(stream, d->value, NULL) != 0)
        return NULL;
    if (last != NULL)
        last->seq = now.seq;
    else
        coa_table_put(heard, &now);
    return d->value;
}

int society_check_window(const void *content, struct mk_fault *reterr)
{
    if (((const struct span_frame *)content)->window == 0)
        return mk_fault(reterr, MK_EMALFORMED, "frame.window: window must be above 0");
    return span_check_roles(content, 1u << SPAN_VOICE, reterr);
}

int society_check_quorum(const void *content, struct mk_fault *reterr)
{
    if (((const struct span_frame *)content)->quorum == 0)
        return mk_fault(reterr, MK_EMALFORMED, "frame.quorum: quorum must be at least 1");
    return span_check_roles(content, 1u << SPAN_VOICE, reterr);
}

static void observer_forget_deployment(struct mk_machine *machine,
                                       const struct mk_member_id *member,
                                       const struct mk_id *deployment)
{
    struct society_machine *m = mk_container_of(machine, struct society_machine, machine);

    for (unsigned i = 0; i < m->n_tables + m->later.n_tables; i++) {
        struct coa_table *t = society_machine_table_at(m, i);

        if (t->type == &society_heard_type)
            coa_table_remove(t, &(struct society_heard){*member, *deployment});
    }
}

int society_observe(struct mk_machine **ret, struct society_machine *m,
                    const struct span_rules *rules, const struct span_frame *frame,
                    struct mk_fault *reterr)
{
    struct span_rules all = *rules;
    int rv;

    all.forget_deployment = observer_forget_deployment;
    rv = span_machine_new(ret, &m->machine, &all, frame, reterr);
    if (rv != 0)
        m->machine.ops->free(&m->machine);
    return rv;
}

void society_forget(struct coa_table *t, const struct mk_member_id *member)
{
    coa_table_remove_range(t, coa_table_range(t, member, sizeof *member));
}

struct mk_cap society_rolling_cap(const char *name, size_t used, size_t allowed)
{
    return (struct mk_cap){name, used, allowed, .rolls = true};
}

int society_query_length(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < m->ops->n_surfaces; i++) {
        if (mk_str_is(mk_bytes_str(query), m->ops->surfaces[i].name)) {
            mk_encode(answer, &mk_u64_type, &(uint64_t){mk_surface_index(s, i)});
            return 0;
        }
    }
    return mk_fault(reterr, MK_EMALFORMED, "query: expected the name of a surface");
}

uint64_t society_kth_greatest(const uint64_t *values, size_t n, unsigned k)
{
    uint64_t best = 0;

    for (size_t i = 0; i < n; i++) {
        unsigned reach = 0;

        for (size_t j = 0; j < n; j++)
            reach += values[j] >= values[i];
        if (reach >= k && values[i] > best)
            best = values[i];
    }
    return best;
}
