/* status_proposals.c - see status_proposals.h. */
#include "status_proposals.h"
#include "host_names.h"
#include "target.h"

#include "rotation/proposal.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

static const char *status_one_line(const char *text, struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (const char *c = text; *c != '\0'; c++)
        mk_buf_put_u8(&out, *c == '\n' || *c == '\t' ? ' ' : (uint8_t)*c);
    return mk_arena_keep(a, &out).p;
}

/* The summary is the proposer's text. It comes last and stays on its line, so that it cannot pass
 * for anything that this program says. */
const char *status_proposal_text(const struct mk_reported_proposal *proposal, struct mk_arena *a)
{
    const size_t n = proposal->agreed.n;
    struct mk_buf out = {0};

    mk_buf_printf(&out, "proposal %.16s has %zu of %lld agreements",
                  proposal->hash.some ? MK_HEX(&proposal->hash.v) : "", n,
                  (long long)proposal->needed);
    for (size_t i = 0; i < n; i++) {
        const char *peer = MK_HEX(&proposal->agreed.v[i]), *name = host_name_of(peer);

        mk_buf_printf(&out, name != NULL ? "%s%s" : "%s%.16s", i == 0 ? " (" : ", ",
                      name != NULL ? name : peer);
    }
    mk_buf_printf(&out, "%s: %s", n > 0 ? ")" : "", status_one_line(proposal->summary, a));
    return mk_arena_keep(a, &out).p;
}

const char *status_proposal_command(const struct mk_reported_proposal *proposal,
                                    const struct mk_peer_status *node, const char *dir,
                                    struct mk_arena *a)
{
    if (!proposal->hash.some || mk_peer_among(&node->peer, proposal->agreed.v, proposal->agreed.n))
        return NULL;
    return mk_arena_printf(a, "coalition host agree %s %s", dir, MK_HEX(&proposal->hash.v));
}

const char *status_addition_advice(const struct mk_reported_proposal *proposal, const char *dir,
                                   struct mk_arena *a)
{
    if (proposal->state != MK_PROPOSAL_LACKS_ADDITION || !proposal->hash.some)
        return NULL;
    return mk_arena_printf(a,
                           "run `coalition host agree %s %s`, even if you have agreed before; add "
                           "--program if the node lacks the code",
                           dir, MK_HEX(&proposal->hash.v));
}

void status_print_proposals(const struct mk_peer_status *node, const char *dir)
{
    struct mk_arena arena = {0};

    for (size_t i = 0; dir != NULL && node != NULL && i < node->n_proposals; i++) {
        const struct mk_reported_proposal *p = &node->proposals[i];
        const char *command = status_proposal_command(p, node, target_fill("@", dir), &arena);
        const char *advice = status_addition_advice(p, target_fill("@", dir), &arena);

        printf("%s\n", status_proposal_text(p, &arena));
        if (command != NULL)
            printf("  if its proposer confirms the hash, agree with `%s`\n", command);
        if (p->note[0] != '\0')
            printf("  now: %s\n", status_one_line(p->note, &arena));
        if (advice != NULL)
            printf("  for that, %s\n", advice);
    }
    mk_arena_done(&arena);
}

static const struct health_member *status_own_member(const struct health *h,
                                                     const struct generations *g)
{
    for (unsigned i = 0; g->config != NULL && g->peer.some && i < h->n; i++) {
        if (mk_str_starts(h->members[i].address, MK_HEX(&g->peer.v)))
            return &h->members[i];
    }
    return NULL;
}

const char *status_missed_rotations(const struct mk_peer_status *node, const char *dir,
                                    struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (size_t i = 0; node != NULL && i < node->n_proposals; i++) {
        const struct mk_reported_proposal *p = &node->proposals[i];
        const char *command = status_proposal_command(p, node, dir, a);

        /* One without a quorum cannot have begun. */
        if (command != NULL && strcmp(p->kind, "rotation") == 0 && p->agreed.n >= p->needed)
            mk_buf_printf(&out, "%s`%s`", out.n > 0 ? " or " : "", command);
    }
    return out.n > 0 ? mk_arena_keep(a, &out).p : NULL;
}

const char *status_missed_successor(const struct health *h, const struct present *node,
                                    struct mk_arena *a)
{
    const struct health_member *own = status_own_member(h, &node->generations);
    const char *commands;

    if (own == NULL || h->best == NULL || !h->best->said->is_replaced)
        return NULL;
    commands = status_missed_rotations(own->status, target_fill("@", node->dir), a);
    return mk_arena_printf(a, "this node does not run the successor; %s%s",
                           commands != NULL
                               ? "to run it, review and accept the rotation with "
                               : "ask the operator for the rotation's proposal or release",
                           commands != NULL ? commands : "");
}
