/* surfaces.c - following surfaces when they are first asked for, and finding what a ref names. */
#include "gateway/calls/surfaces.h"
#include "gateway/calls/member.h"
#include "gateway/calls/outage.h"
#include "gateway/calls/ranges.h"
#include "gateway/calls/rollback.h"
#include "membership/membership.h"

#include <internal/bond_records.h>
#include <internal/cause.h>
#include <mosaik/clock.h>
#include <mosaik/consistency.h>

#include <inttypes.h>
#include <string.h>

#define STARTING_MS 10000u /* until then, a committee without a link may just not be found yet */
#define RESUMING_POLL_MS 5u
#define SILENT_MS 7000u   /* members renew a followed head every 5 s */
#define LAG_COMMITS 1024u /* a ref that is so far ahead of our copy is waited for */
#define RECORDS_POLL_MS 5u
#define LARGE_BYTES (32u << 10) /* of a download that is worth reporting */

static void surfaces_bond_changed(struct mk_bond_watch *w, struct mk_bond *b)
{
    (void)b;
    door_wake(mk_container_of(w, struct door_component, watch)->door);
}

static void surfaces_copy_changed(void *arg)
{
    struct door_surface *s = arg;

    door_rollback_detect(s);
    door_outage_observe(s);
    door_wake(s->component->door);
}

static bool surfaces_bind(struct door *d, struct door_component *k)
{
    if (k->bond != NULL)
        return true;
    if (mk_bond_open(k->hosted != NULL ? d->home.reader : d->net, &k->bond, &k->reference, NULL) !=
        0)
        return false;
    if (door_membership(d) != NULL) /* the hosts may have changed since the files were read */
        membership_require_hosts(door_membership(d), d->net);
    k->door = d;
    k->watch.changed = surfaces_bond_changed;
    mk_bond_watch(k->bond, &k->watch);
    return true;
}

static bool surfaces_fail_unbound(struct door_call *c, const struct door_component *k)
{
    return door_fail(c, "unreachable", "%s: the file states neither its committee nor its operator",
                     k->name);
}

/* An old handshake names a replaced deployment. The move to the present one would cancel a command,
 * and a read would get old values. As in mk_bond_wait(), this takes at most half of the time. */
static bool surfaces_awaits_records(struct door_call *c, const struct door_component *k)
{
    return k->hosted == NULL && door_extra(c, "held") == NULL && mk_bond_awaits_records(k->bond) &&
           door_before(c, mk_min(c->elapsed_ms + RECORDS_POLL_MS, c->timeout_ms / 2));
}

bool door_need_bond(struct door_call *c, struct door_component *k)
{
    struct mk_bond_status bond;

    if (!door_need_membership(c) || !door_rollback_check(c, k))
        return false;
    if (!surfaces_bind(c->door, k))
        return surfaces_fail_unbound(c, k);
    mk_bond_status(k->bond, &bond);
    if (bond.state == MK_BOND_READY)
        return !surfaces_awaits_records(c, k);
    if (bond.state != MK_BOND_FAILED && door_before(c, c->limit_ms))
        return false;
    mk_bond_fault(k->bond, &c->fault);
    return door_fail_by(c, k, MK_EUNREACHABLE, &c->fault);
}

/* The tools for other services search their streams from the start. */
static unsigned surfaces_flags(const struct door *d, const struct door_surface *s, uint64_t from)
{
    const struct coa_organism_file *f = s->component->organism;
    const char *type = f != NULL && f->service != NULL ? f->service->type : "";
    const bool may_be_partial = mk_surface_keyed(s->spec.kind) || strcmp(type, "board") == 0 ||
                                strcmp(type, "workspace") == 0;

    if (s->component->hosted != NULL)
        return 0;
    return (d->home.path != NULL ? MK_ARCHIVE_STORED : 0) |
           (may_be_partial && from > DOOR_WHOLE ? MK_ARCHIVE_PARTIAL : 0);
}

const struct mk_archive_status *door_follow_part(struct door *d, struct door_surface *s,
                                                 uint64_t from)
{
    struct door_component *k = s->component;

    if (!surfaces_bind(d, k))
        return NULL;
    if (s->archive == NULL)
        s->archive = mk_archive_open_with(k->bond, &s->spec, surfaces_flags(d, s, from),
                                          surfaces_copy_changed, s);
    if (from != DOOR_HEAD)
        mk_archive_extend(s->archive, from);
    if (d->copy_reading != NULL)
        door_copy_select(d, s);
    return mk_archive_status(s->archive);
}

const struct mk_archive_status *door_follow(struct door *d, struct door_surface *s)
{
    return door_follow_part(d, s, DOOR_WHOLE);
}

void door_unfollow(struct door_surface *s)
{
    mk_archive_close(s->archive);
    s->archive = NULL;
}

bool door_has_part(const struct door_surface *s, uint64_t from)
{
    return s->archive != NULL && mk_archive_status(s->archive)->newest != NULL &&
           (from == DOOR_HEAD || mk_archive_covers(s->archive, from));
}

uint64_t door_downloading(const struct door *d)
{
    uint64_t bytes = 0;

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next)
        bytes += s->archive != NULL ? mk_archive_downloading(s->archive) : 0;
    return bytes >= LARGE_BYTES ? bytes : 0;
}

const char *door_ticket_advice(const struct door *d, const struct door_component *k, bool writes,
                               struct mk_arena *a)
{
    if (k->denial == MK_CAUSE_NOT_WRITER)
        return mk_arena_printf(a,
                               "%s does not let you %s, because it does not list your key. Tell "
                               "your owner to ask one of its owners for `coalition writers NODE "
                               "--admit %s`",
                               k->name, writes ? "act" : "in", MK_HEX(&d->key.peer));
    if (k->denial == MK_CAUSE_NOT_ENROLLED)
        return mk_arena_printf(a,
                               "%s does not let you %s, because its rules have not enrolled your "
                               "key. Tell your owner to ask for the enrolment of %s",
                               k->name, writes ? "act" : "in", MK_HEX(&d->key.peer));
    if (k->denial == MK_CAUSE_NOT_LISTED)
        return mk_arena_printf(a,
                               "%s does not let you %s, because it does not list your key. Tell "
                               "your owner to ask its operator for `coalition rotate --admit %s`",
                               k->name, writes ? "act" : "in", MK_HEX(&d->key.peer));
    return mk_arena_printf(a,
                           "%s does not let you %s. Ask its operator for an invitation, or a "
                           "ticket: --sub %s --aud %s --scope %s",
                           k->name, writes ? "act" : "in", MK_HEX(&d->key.peer),
                           MK_HEX(&k->reference.stable_id), writes ? "write" : "read");
}

static bool surfaces_wait(struct door_call *c, const struct door_surface *s, uint64_t from)
{
    bool young = mk_now(c->door->loop) - c->door->opened_ns < STARTING_MS * MK_MS;
    struct mk_bond_status bond;

    if (door_extra(c, "held") == NULL && door_before(c, c->limit_ms))
        return false;
    mk_bond_status(s->component->bond, &bond);
    if (!door_has_part(s, from) && (young || 2 * bond.linked > bond.members))
        door_fail(c, "starting", "%s: nothing certified has come yet", s->name);
    else if (2 * bond.linked > bond.members && !mk_bond_time(s->component->bond).sure)
        door_fail(c, "unreachable",
                  "%s: its time disagrees with this host's clock; check the clocks of this host "
                  "and of its members",
                  s->component->name);
    else
        door_fail(c, "unreachable", "%s: %u of %u known members answer", s->component->name,
                  bond.linked, bond.members);
    return bond.linked < bond.members && door_member_explain_outage(c);
}

/* Just after a renewal the copy is still that of the deployment before. */
static bool surfaces_is_loaded(const struct door_surface *s, uint64_t from)
{
    const struct mk_certificate *newest = mk_archive_status(s->archive)->newest;
    const struct door_hosted *hosted = s->component->hosted;

    return door_has_part(s, from) &&
           (hosted == NULL || mk_id_eq(&newest->head.deployment, &hosted->ids.organism_id));
}

bool door_need(struct door_call *c, struct door_surface *s)
{
    return door_need_part(c, s, DOOR_WHOLE);
}

bool door_need_part(struct door_call *c, struct door_surface *s, uint64_t from)
{
    const struct mk_archive_status *status;

    if (c->offline)
        return door_copy_use(c->door, s, from);
    if (s->component->hosted == NULL && !door_need_membership(c))
        return false;
    status = door_follow_part(c->door, s, from);
    if (status == NULL)
        return surfaces_fail_unbound(c, s->component);
    if (surfaces_awaits_records(c, s->component))
        return false;
    door_rollback_detect(s);
    if (!door_rollback_check(c, s->component))
        return false;
    if (status->error == 0 && status->newest != NULL)
        s->component->refuses_reads = false;
    if (status->error == 0 || (status->error == MK_ERETIRED && status->newest != NULL))
        return surfaces_is_loaded(s, from) || surfaces_wait(c, s, from);
    door_fail_by(c, s->component, status->error, &status->fault);
    door_unfollow(s); /* a refusal may pass, so the next call asks again */
    return false;
}

struct awaited {
    const struct door_surface *surface;
    uint64_t index;
};

struct surfaces_state {
    struct mk_buf awaited; /* an array of struct awaited */
};

static void surfaces_state_done(void *arg)
{
    struct surfaces_state *s = arg;

    mk_buf_done(&s->awaited);
}

DOOR_CALL_STATE(surfaces_state, surfaces_state_done)

/* The call keeps the first version that it waits for, or it would chase the writes of others. */
static bool surfaces_lacks_own_write(struct door_call *c, const struct door_surface *s)
{
    const struct mk_head *head = &mk_archive_status(s->archive)->newest->head;
    const uint64_t expected = mk_bond_expected(s->component->bond, head);
    const struct awaited *awaited;
    struct mk_buf *all;

    if (expected == 0)
        return false;
    all = &surfaces_state(c)->awaited;
    awaited = (const void *)all->p;
    for (size_t i = 0; i < all->n / sizeof *awaited; i++) {
        if (awaited[i].surface == s)
            return head->index < awaited[i].index;
    }
    mk_buf_put(all, &(struct awaited){s, expected}, sizeof *awaited);
    return head->index < expected;
}

bool door_need_current(struct door_call *c, struct door_surface *s)
{
    return door_need_current_part(c, s, DOOR_WHOLE);
}

/* Through a single member or a replica, a renewed certificate shows that a majority lives. */
bool door_need_current_part(struct door_call *c, struct door_surface *s, uint64_t from)
{
    const struct mk_archive_status *status;
    struct mk_bond_status bond;

    if (c->offline)
        return door_need_part(c, s, from);
    if (door_extra(c, "timed") != NULL) /* the caller wants a clock_ahead_ms that is sure */
        return door_need_time_part(c, s, from);
    if (!door_need_part(c, s, from))
        return false;
    if (door_extra(c, "held") != NULL) /* the caller takes the copy as it is, and never waits */
        return true;
    status = mk_archive_status(s->archive);
    if (status->error == 0 && surfaces_lacks_own_write(c, s) &&
        door_before(c, c->door->timeout_ms / 2))
        return false;
    if (mk_archive_is_resuming(s->archive) &&
        door_before(c, mk_min(c->elapsed_ms + RESUMING_POLL_MS, c->door->timeout_ms / 2)))
        return false;
    mk_bond_status(s->component->bond, &bond);
    return status->error == MK_ERETIRED || 2 * bond.linked > bond.members ||
           (bond.state == MK_BOND_READY &&
            mk_now(c->door->loop) - status->heard_ns < SILENT_MS * MK_MS) ||
           surfaces_wait(c, s, from);
}

bool door_need_time(struct door_call *c, struct door_surface *s)
{
    return door_need_time_part(c, s, DOOR_WHOLE);
}

bool door_need_time_part(struct door_call *c, struct door_surface *s, uint64_t from)
{
    return door_need_part(c, s, from) &&
           (mk_bond_time(s->component->bond).sure ||
            mk_archive_status(s->archive)->error == MK_ERETIRED || surfaces_wait(c, s, from));
}

/* A copy shows claims and reservations as they were, since their holders may have extended them. */
uint64_t door_time_ms(const struct door_surface *s)
{
    if (s->component->door->copy_reading != NULL && door_has_part(s, DOOR_HEAD))
        return mk_archive_status(s->archive)->newest->head.time_ms;
    return mk_bond_time(s->component->bond).ms;
}

struct door_surface *door_need_module(struct door_call *c, enum coa_module_kind kind,
                                      const struct mk_surface_spec *spec)
{
    struct mk_id id = mk_surface_id(spec, &c->door->catalog.module_ids.modules[kind].module_root);
    struct door_surface *s = door_surface_of(&c->door->catalog, &id);

    if (s == NULL)
        door_fail(c, "not_found", "the coalition ships no %s", coa_module_name(kind));
    return s != NULL && door_need_current(c, s) ? s : NULL;
}

struct mk_archive_state *door_present(const struct door_surface *s)
{
    return mk_archive_state(s->archive, mk_archive_status(s->archive)->newest->head.index);
}

json_t *door_ref_at(const struct door_surface *s, uint64_t index)
{
    struct mk_id commit;

    return mk_archive_item(s->archive, index, NULL, &commit) ? door_ref(s->name, index, &commit)
                                                             : NULL;
}

json_t *door_ref_unless_erased(const struct door_surface *s, uint64_t index)
{
    return mk_archive_is_erased(s->archive, index) ? NULL : door_ref_at(s, index);
}

static bool surfaces_find_state(struct door_call *c, struct door_found *io, const char *name)
{
    const struct door_surface *s = io->surface;

    io->state = mk_archive_state(s->archive, io->ref.index);
    if (io->state == NULL)
        return door_fail(c, "stale", "%s: %s has changed since, and that state is not kept", name,
                         s->name);
    io->pointer =
        (struct mk_evidence_pointer){mk_member_id_of(&s->component->reference.stable_id), s->id,
                                     io->ref.index, mk_archive_head(io->state)->commit};
    return true;
}

static bool surfaces_find_item(struct door_call *c, struct door_found *io, const char *name)
{
    struct door_surface *s = io->surface;

    if (!door_need_part(c, s, io->ref.index))
        return false;
    if (!mk_archive_item(s->archive, io->ref.index, &io->payload, NULL)) {
        const uint64_t first = mk_archive_status(s->archive)->first;

        door_fail(c, "not_found", "%s: %s is kept since #%" PRIu64, name, s->name, first);
        if (first > io->ref.index + 1)
            web_set_number(json_object_get(c->result, "error"), "lost", first - io->ref.index - 1);
        return false;
    }
    io->pointer = mk_archive_pointer(s->archive, io->ref.index);
    return true;
}

bool door_find(struct door_call *c, struct door_found *ret, const char *name, json_t *ref)
{
    struct door_surface *s;
    uint64_t head;

    *ret = (struct door_found){0};
    if (!door_ref_parse(&ret->ref, web_str(ref)))
        return door_fail(c, "argument", "%s: a ref is component:surface#index~check", name);
    s = ret->surface = door_surface_named(&c->door->catalog, ret->ref.surface);
    if (s == NULL)
        return door_fail(c, "not_found", "%s: the coalition has no such surface", name);
    if (!door_need_part(c, s, DOOR_HEAD))
        return false;
    head = mk_archive_status(s->archive)->newest->head.index;
    if (ret->ref.index > head) {
        if (!door_need_current_part(c, s, DOOR_HEAD) ||
            (ret->ref.index - head <= LAG_COMMITS && door_before(c, c->door->timeout_ms / 2)))
            return false;
        return door_fail(c, "not_found", "%s: %s ends at #%" PRIu64, name, s->name, head);
    }
    if (mk_surface_keyed(s->spec.kind) ? !surfaces_find_state(c, ret, name)
                                       : !surfaces_find_item(c, ret, name))
        return false;
    return door_ref_names(&ret->ref, &ret->pointer.commit) ||
           door_fail(c, "not_found", "%s: #%" PRIu64 " of %s has another check", name,
                     ret->ref.index, s->name);
}

bool door_decode(void *ret, const struct door_surface *s, const struct mk_surface_spec *spec,
                 uint64_t index, struct mk_arena *a)
{
    struct mk_id id = mk_surface_id(spec, &s->component->reference.stable_id);
    struct mk_bytes payload;

    return mk_id_eq(&id, &s->id) && mk_archive_item(s->archive, index, &payload, NULL) &&
           mk_decode(ret, spec->value, payload, a, NULL) == 0;
}

/* Sets only the pointer, which for an ordered map needs no copy. */
static bool surfaces_find_cited(struct door_call *c, struct door_found *ret, json_t *ref)
{
    struct door_surface *s = door_ref_parse(&ret->ref, web_str(ref))
                                 ? door_surface_named(&c->door->catalog, ret->ref.surface)
                                 : NULL;
    struct door_range page;

    if (s == NULL || s->spec.kind != MK_SURFACE_ORDERED)
        return door_find(c, ret, "cites", ref);
    if (!door_find_range(c, &page, s, &ret->ref, "cites", NULL))
        return false;
    ret->pointer =
        (struct mk_evidence_pointer){mk_member_id_of(&s->component->reference.stable_id), s->id,
                                     ret->ref.index, page.proof.u.range.certificate.head.commit};
    return true;
}

bool door_cites(struct door_call *c, struct voice_cites *ret, const struct door_found *first,
                const json_t *refs)
{
    struct mk_evidence_pointer *v =
        mk_arena_take(&c->arena, (json_array_size(refs) + 1) * sizeof *v);
    struct door_found found;

    *ret = (struct voice_cites){v, 0};
    if (first != NULL)
        v[ret->n++] = first->pointer;
    for (size_t i = 0; i < json_array_size(refs); i++) {
        if (!surfaces_find_cited(c, &found, json_array_get(refs, i)))
            return false;
        if (first == NULL || !mk_id_eq(&found.pointer.commit, &first->pointer.commit))
            v[ret->n++] = found.pointer;
    }
    return true;
}
