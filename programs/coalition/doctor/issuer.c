/* issuer.c - whether the signers of a coalition's ticket issuer still answer. They are on no
 * committee, so a change of hosts leaves them as they are, and no other check would miss one. */
#include "doctor.h"
#include "examined.h"

#include <mosaik/trust.h>

#include <string.h>

#define ISSUER_ADVICE                                                                              \
    "start it; if it is gone, change the issuer's `committee` and `name` with `coalition rotate` " \
    "(docs/how-to/tickets.md)"

/* A society's issuer changes its roster, and its file names only the first. */
static bool issuer_has_later_roster(const struct doctor_round *r, const struct mk_id *root)
{
    const json_t *node, *issuer;
    const char *peer;
    size_t i;

    json_object_foreach(r->nodes, peer, node)
    {
        json_array_foreach(json_object_get(node, "issuers"), i, issuer)
        {
            if (strcmp(text_at(issuer, "root"), MK_HEX(root)) == 0 &&
                number_of(issuer, "epoch") > 1)
                return true;
        }
    }
    return false;
}

/* Lists the signers that do not answer, and returns their number. One without an address keeps its
 * key offline. */
static size_t issuer_list_silent(struct doctor *d, struct mk_buf *out, const struct doctor_round *r,
                                 struct agent *a)
{
    const struct coa_contacts *signers = &a->file.issuer.committee;
    struct mk_status_answer asked[MK_ROSTER_MAX] = {0};
    size_t n = 0, silent = 0;

    for (const struct coa_contact *c = signers->v; c < signers->v + signers->n; c++) {
        const json_t *node = json_object_get(r->nodes, MK_HEX(&c->peer));

        if (node != NULL && json_object_get(node, "error") != NULL)
            mk_buf_printf(out, "%s%.16s", silent++ > 0 ? ", " : "", MK_HEX(&c->peer));
        else if (node == NULL && c->address.n > MK_ID_HEX && n < MK_ROSTER_MAX)
            asked[n++].address = c->address;
    }
    if (n > 0)
        mk_node_ask_all(a->net, asked, n, d->timeout_ms);
    for (size_t i = 0; i < n; i++) {
        json_t *node = health_node(&asked[i]);

        if (json_object_get(node, "error") != NULL)
            mk_buf_printf(out, "%s%.16s", silent++ > 0 ? ", " : "", asked[i].address.p);
        json_decref(node);
        mk_buf_done(&asked[i].json);
    }
    return silent;
}

void doctor_check_issuer(struct doctor *d, const struct doctor_round *r, struct agent *a)
{
    const struct coa_coalition_file *f = &a->file;
    struct coa_coalition_ids ids;
    struct mk_buf names = {0};
    struct mk_roster roster;
    size_t silent, quorum;

    if (f->config.ticket_issuer == NULL || d->membership.charter != NULL)
        return;
    coa_coalition_derive(&f->config, &ids, NULL);
    if (!coa_first_roster(f, &ids, COA_ANCHOR_ISSUER, &roster, &d->arena) ||
        issuer_has_later_roster(r, &ids.tickets_root))
        return;
    silent = issuer_list_silent(d, &names, r, a);
    quorum = mk_trust_quorum(&f->issuer.trust, &roster);
    if (silent > 0)
        doctor_note(d, DOCTOR_COMMITTEES,
                    silent + quorum > roster.peers.n ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    ISSUER_ADVICE,
                    "ticket_issuer: %zu of its %zu signers answer, and a ticket needs %zu; "
                    "missing: %s",
                    roster.peers.n - silent, roster.peers.n, quorum, mk_buf_text(&names));
    mk_buf_done(&names);
}
