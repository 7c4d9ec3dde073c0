/* markers.c - the marker by which a rotation ends a deployment, and who signs it. */
#include "rotation/internal.h"

#include <coalition/retirement.h>
#include <internal/carry.h>
#include <mosaik/text.h>

struct mk_retirement_marker rotation_marker(const struct rotation_move *m, uint64_t effective_ms)
{
    const struct coa_part *next = m->change.after;

    if (m->carries)
        return mk_carry_marker(&next->component.reference);
    return next != NULL ? coa_rotation(coa_at_timestamp(effective_ms), next->ref)
                        : coa_retired(coa_at_timestamp(effective_ms));
}

uint64_t rotation_grace_ms(const struct rotation *r)
{
    bool is_needed = !r->o->grace_is_default;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->carries && r->o->keeps_no_log)
            return ROTATION_NO_GRACE_MS;
        is_needed |= m->ends && !(m->carries &&
                                  mk_bytes_eq(m->change.before->component.organism->config.content,
                                              m->change.after->component.organism->config.content));
    }
    return is_needed ? r->o->grace_ms : 0;
}

static int markers_read(struct rotation *r, const struct rotation_view *v, void *marked)
{
    *(bool *)marked = v->marked;
    return v->marked ? 0 : rotation_need_answers(r, v);
}

int rotation_is_marked(struct rotation *r, bool *ret, const struct mk_reference *of)
{
    return rotation_await(r, of, markers_read, ret);
}

/* With a coalition's file, `retire` would also mark the card that the winner's deployment has. */
static void markers_advise_retiring(struct rotation *r, const struct coa_part *p)
{
    const struct coa_organism_file *own = p->component.organism;

    rotation_note(r,
                  "the new %s still runs. Unless another rotation has led or will lead to it, "
                  "end it: coalition retire %s %s --reason retired --key KEY",
                  p->ref.role.p, rotation_path(r, rotation_file_of(r, own)),
                  own != NULL ? own->config.name.p : p->ref.role.p);
}

/* The command does not retire them itself: a later rotation may have made the same change, and
 * then uses the same deployments. */
static void markers_name_leftovers(struct rotation *r)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        struct mk_opt_id named;

        if (!m->starts || !m->ends || m->carries)
            continue;
        named = rotation_ask_predecessor(r, m).successor;
        if (!named.some || !mk_id_eq(&named.v, &m->change.after->component.reference.deployment))
            markers_advise_retiring(r, m->change.after);
    }
}

/* Without a proposal, an organism that leaves may have a successor by `coalition retire --to`. */
static int markers_check_end(struct rotation *r, const struct rotation_move *m)
{
    const struct coa_component *old = &m->change.before->component;

    if (m->change.after != NULL || (!old->is_module && !r->o->propose) ||
        !rotation_ask_predecessor(r, m).successor.some)
        return 0;
    return mk_fault(r->fault, MK_EREFUSED,
                    "another rotation has replaced the %s of OLD; start from a node's "
                    "directory or the newest handshake",
                    old->reference.label.p);
}

int rotation_check_winner(struct rotation *r, const struct rotation_move *m)
{
    const struct mk_reference *new;
    struct mk_opt_id named;

    if (!m->starts)
        return markers_check_end(r, m);
    new = &m->change.after->component.reference;
    named = rotation_ask_predecessor(r, m).successor;
    if (!named.some || mk_id_eq(&named.v, &new->deployment))
        return 0;
    if (!r->o->propose && r->step > ROTATION_DEPLOY)
        markers_name_leftovers(r);
    return mk_fault(
        r->fault, MK_EREFUSED,
        "the change was NOT made: another rotation has replaced %s; %s in another folder",
        new->label.p, r->o->propose ? "propose it again" : "start from that rotation's new file,");
}

/* Where the members must sign, each owner runs the same command. */
static int markers_ask_owners(struct rotation *r, const struct rotation_move *m, uint64_t at_ms)
{
    const struct coa_change *c = &m->change;
    struct mk_buf command = {0};
    char date[MK_DATE_TEXT];

    mk_buf_printf(&command, "coalition retire %s %s --reason %s", r->before.path,
                  c->before->ref.role.p, c->after != NULL ? "rotation" : "retired");
    if (c->after != NULL)
        mk_buf_printf(&command, " --to %s:%s", r->after.path, c->after->ref.role.p);
    if (m->carries)
        mk_buf_put_str(&command, " --keep-state");
    else
        mk_buf_printf(&command, " --at %s", mk_date_text(at_ms / 1000, date));
    if (!m->carries && c->after != NULL && !c->after->component.is_module)
        mk_buf_put_str(&command, " --empty");
    rotation_note(r,
                  "each owner signs, with these files: %s --message --key NODE/node.key >OWNER.sig",
                  mk_buf_text(&command));
    rotation_note(r, "then, with one --signature for each: %s --signature OWNER.sig",
                  mk_buf_text(&command));
    mk_buf_done(&command);
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "under its trust only its members retire it: collect their signatures for "
                    "`coalition retire`, as shown above, then go on");
}

static int markers_commit(struct rotation *r, const struct rotation_move *m)
{
    const struct mk_reference *old = &m->change.before->component.reference;
    const uint64_t at_ms = rotation_time_ms(r, old) + r->o->grace_ms;
    const struct mk_retirement_marker marker = rotation_marker(m, at_ms);
    const struct mk_signers by = {rotation_authority(r, m->change.before), 1};
    bool changed = false, marked = false;
    int rv = rotation_commit_marker(r->o, &changed, old, &marker, &by, r->fault);

    if (rv == MK_EREFUSED && rotation_is_marked(r, &marked, old) != 0)
        rv = MK_ETIMEDOUT;
    if (rv == MK_EREFUSED && !marked && old->trust.rule != MK_TRUST_ALL)
        rv = markers_ask_owners(r, m, at_ms);
    if (rv != 0 && !marked)
        return rotation_blame(r, rv, old->label.p);
    return changed ? 0 : rotation_check_winner(r, m);
}

/* A marker that is there stands, be it of an earlier run or of `coalition retire`. It must not
 * name another successor. */
int rotation_mark(struct rotation *r, const struct rotation_move *m)
{
    if (r->proposal != NULL)
        return rotation_request_marker(r, m);
    return markers_commit(r, m);
}
