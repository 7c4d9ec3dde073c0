/* diff_advice.c - whom a change between two files concerns, and the steps to take.
 */
#include "coalition/diff.h"

static void advice_add(json_t *list, const char *text)
{
    json_array_append_new(list, json_string(text));
}

static bool advice_both_ship(const struct diff *d, enum coa_module_kind kind)
{
    return d->old->ids.modules[kind].shipped && d->new->ids.modules[kind].shipped;
}

static bool advice_ships_any(const struct side *s)
{
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++) {
        if (s->ids.modules[i].shipped)
            return true;
    }
    return false;
}

/* --- whom to advise --------------------------------------------------------------------------- */

/** Adds "WHO of organism ROLE: TEXT". */
static void advice_about(struct diff *d, const char *who, const struct coa_part *p,
                         const char *text)
{
    const char *kind = p->component.is_module ? "module" : coa_diff_kind_of(p);

    json_array_append_new(d->advise, json_sprintf("%s of %s %.*s: %s", who, kind,
                                                  (int)p->ref.role.n, p->ref.role.p, text));
}

static void advice_note_folded(struct diff *d)
{
    advice_add(d->advise, "integrators: the fingerprint changes; the old modules answer `retired` "
                          "after the cutover, and time out once their nodes drop them");
    if (advice_ships_any(d->new))
        advice_add(d->advise, "hosts: every module re-derives, including those whose own config is "
                              "unchanged; only the Chronicle continues its log");
    if (advice_both_ship(d, COA_ATLAS))
        advice_add(d->advise, "members' operators: sign your card again, since a card is tied to "
                              "its module id");
    if (d->old->f->config.ticket_issuer != NULL)
        advice_add(d->advise, "ticket holders: TICKETS_ROOT moves, and the new deployments refuse "
                              "tickets of the old root");
    if (d->renamed)
        advice_add(d->advise, "everybody: the old instance name is spent, and is never used again");
}

static bool advice_spans(const struct coa_part *p, const struct mk_id *member)
{
    const struct coa_organism_file *own = p != NULL ? p->component.organism : NULL;
    bool spans = false;

    for (size_t i = 0; own != NULL && i < own->config.lattices.n; i++)
        spans |= mk_id_eq(&own->config.lattices.v[i].stable_id, member);
    for (size_t i = 0; own != NULL && i < own->config.organisms.n; i++)
        spans |= mk_id_eq(&own->config.organisms.v[i].stable_id, member);
    return spans;
}

static void advice_note_spanning(struct diff *d, const struct coa_part *member, const char *text)
{
    for (const struct coa_change *c = d->changes.v; c < d->changes.v + d->changes.n; c++) {
        if (advice_spans(c->after, &member->ref.stable_id))
            advice_about(d, "the operator", c->after, text);
    }
}

static void advice_note_part(struct diff *d, const struct coa_change *c)
{
    static const char *const stagings[] = {
        [COA_IMAGES_ADDED] = "the old and the new image are both admitted; move to the new one",
        [COA_IMAGES_REMOVED] = "an image is no longer admitted; leave it before the cutover",
        [COA_IMAGES_REPLACED] = "its image is replaced; admit the old and the new measurements "
                                "(`tdx-in`, `peer-tdx-in`) before the cutover"};
    const struct mk_id *root = &d->old->ids.tickets_root;
    enum coa_staging staging = coa_change_staging(c);

    if (staging != COA_IMAGES_SAME)
        advice_about(d, "users", c->after, stagings[staging]);
    if (c->before == NULL || c->after == NULL || c->after->component.is_module)
        return;
    if (!coa_change_stays(c)) {
        advice_about(d, "readers", c->before, "its stable id changes, so bind the replacement");
        advice_note_spanning(d, c->before, "a member of its span retires, so it re-derives too");
    }
    if (coa_change_moves_content(c))
        advice_about(d, "readers", c->after,
                     "it is deployed again, and `coalition rotate` keeps its data or refuses; "
                     "followers rebind by "
                     "themselves unless they pinned the content hash");
    if (coa_change_moves_root(c)) {
        advice_about(d, "ticket holders", c->after,
                     "its ticket root changes; get new tickets before the cutover");
        advice_note_spanning(
            d, c->after,
            "a member of its span changes its ticket root, so its committee needs new tickets");
    }
    if (d->folded && coa_acl_names_issuer(c->after->component.reference.acl, root, false))
        advice_about(d, "the operator", c->after,
                     "its ACL names the old TICKETS_ROOT; keep the old "
                     "signers until it is rotated to the new one, since it refuses the new "
                     "tickets; `coalition rotate` keeps its data");
}

/* --- the steps -------------------------------------------------------------------------------- */

static void advice_steps_folded(struct diff *d)
{
    bool issuer = d->new->f->config.ticket_issuer != NULL;

    advice_add(d->steps, d->renamed ? "announce that the old coalition retires, weeks ahead"
                                    : "announce the change ahead of time");
    if (advice_both_ship(d, COA_CHRONICLE))
        advice_add(d->steps, "seal the old Chronicle with an entry Published that names the new "
                             "coalition, and put its checkpoint into `continues`; freeze again");
    advice_add(d->steps, "freeze the new file and record its fingerprint and anchors digest");
    if (issuer)
        advice_add(d->steps,
                   "start the ticket issuer under its new root and re-issue every ticket, "
                   "before any cutover");
    if (advice_ships_any(d->new))
        advice_add(d->steps, "sign a Deployment for each component and bring up the new committees "
                             "beside the old ones");
    if (d->new->ids.modules[COA_ATLAS].shipped)
        advice_add(d->steps, "publish the members' cards in the new Atlas");
    advice_add(d->steps,
               "publish the new handshake and announce it on the change channel, with the old "
               "and the new ids and the cutover time");
    advice_add(d->steps, "wait until the integrators that matter have recompiled");
    if (advice_ships_any(d->old))
        advice_add(d->steps, "retire the old deployments, each marker naming its replacement");
}

static void advice_steps_member(struct diff *d)
{
    advice_add(d->steps, "the member's operator brings up the new deployment beside the old one");
    advice_add(d->steps, "publish the handshake again and announce it on the change channel; "
                         "coalitions that pin the old content or name the old stable id republish");
    advice_add(d->steps, "after the announced window, retire the old deployment with a marker "
                         "that names the new one, and spread the new Deployment");
    advice_add(d->steps, "keep the old deployment readable for a grace period, then stop it");
}

/** What others must do comes before anything of the operator's. */
static void advice_steps_ahead(struct diff *d)
{
    if (d->retired && d->old->f->alone == NULL)
        advice_add(d->steps,
                   "get the new stable id and the cutover time from the member's operator");
    if (d->images)
        advice_add(d->steps, "publish the old and the new measurements side by side");
    if (d->roots)
        advice_add(d->steps, "announce the member's new ticket root, and put it on its Atlas card");
}

void coa_diff_advise(struct diff *d)
{
    bool lenient = d->new->f->config.retirement_policy == COA_LENIENT;
    bool coalition = d->old->f->alone == NULL;

    if (d->stop != NULL)
        advice_add(d->steps, "go on only if the old file was never in use");
    advice_steps_ahead(d);
    for (size_t i = 0; i < d->changes.n; i++)
        advice_note_part(d, &d->changes.v[i]);
    if (d->folded && coalition) {
        advice_note_folded(d);
        advice_steps_folded(d);
        return;
    }
    if (d->folded || d->content)
        advice_steps_member(d);
    if (d->content && coalition)
        advice_add(d->advise,
                   lenient ? "integrators: a member's content changed; under the lenient policy, "
                             "republishing is optional"
                           : "integrators: a member's content changed; the conservative policy "
                             "republishes the handshake, although the fingerprint stands");
    if (d->anchors) {
        advice_add(d->advise,
                   "integrators: the anchors digest changes; a "
                   "first roster in a file is never edited for a running deployment, later "
                   "rosters come from its chain");
        advice_add(d->steps, "publish the new anchors digest beside the standing fingerprint");
    }
    if (json_array_size(d->advise) == 0 && json_array_size(d->rotations) > 0)
        advice_add(d->advise, "nobody: nothing that integrators compiled in changes");
}
