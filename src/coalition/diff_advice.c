/* diff_advice.c - the consequences of a change between two coalition files, and the steps to take.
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

static void advice_note_folded(struct diff *d)
{
    advice_add(d->advise,
               "the fingerprint changes: integrators compiled against the old one time out on "
               "every module until they recompile");
    if (advice_ships_any(d->new))
        advice_add(d->advise, "every module re-derives, including those whose own config is "
                              "unchanged; their logs start empty under new ids");
    if (advice_both_ship(d, COA_CHRONICLE))
        advice_add(d->advise,
                   "the Chronicle continues only through `continues`: seal the old log first "
                   "and put its checkpoint into the new file");
    if (advice_both_ship(d, COA_ATLAS))
        advice_add(d->advise,
                   "each operator must sign their card again: a card is tied to its module id");
    if (d->old->f->config.ticket_issuer != NULL)
        advice_add(d->advise, "TICKETS_ROOT moves: tickets of the old root are refused by the new "
                              "deployments");
    if (d->retired)
        advice_add(d->advise,
                   "organisms that span a retired member re-derive too; ask their operators");
    if (d->renamed)
        advice_add(d->advise, "never reuse the old instance name for another composition");
}

static void advice_steps_folded(struct diff *d)
{
    bool issuer = d->new->f->config.ticket_issuer != NULL;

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

void coa_diff_advise(struct diff *d)
{
    bool lenient = d->new->f->config.retirement_policy == COA_LENIENT;

    if (d->stop)
        advice_add(d->steps, "go on only if that committee was never founded");
    if (d->folded) {
        advice_note_folded(d);
        advice_steps_folded(d);
        return;
    }
    if (d->content) {
        advice_add(d->advise,
                   lenient ? "a member's content changed: the lenient policy leaves the "
                             "fingerprint's publication to you"
                           : "a member's content changed: the conservative policy republishes "
                             "the handshake, although the fingerprint stands");
        advice_add(d->advise,
                   "readers that pinned the old content hash refuse the new deployment, by "
                   "name");
        advice_add(d->steps,
                   "check the member's new content hash against its operator's handshake");
        advice_add(d->steps, "publish the handshake again and announce it on the change channel");
    }
    if (d->anchors) {
        advice_add(d->advise,
                   "the anchors digest changes: integrators that compare it must be told; a "
                   "first roster in a file is never edited for a running deployment, later "
                   "rosters come from its chain");
        advice_add(d->steps, "publish the new anchors digest beside the standing fingerprint");
    }
    if (!d->content && !d->anchors && json_array_size(d->rotations) > 0)
        advice_add(d->advise, "nothing that integrators compiled in changes");
}
