/* status_proposals.c - see status_proposals.h. */
#include "status_proposals.h"
#include "host_names.h"
#include "target.h"

#include "rotation/proposal.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

static const char *status_agreed_at(const json_t *proposal, size_t i)
{
    const char *peer = json_string_value(json_array_get(json_object_get(proposal, "agreed"), i));

    return peer != NULL ? peer : "";
}

static const char *status_one_line(const char *text, struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (const char *c = text; *c != '\0'; c++)
        mk_buf_put_u8(&out, *c == '\n' || *c == '\t' ? ' ' : (uint8_t)*c);
    return mk_arena_keep(a, &out).p;
}

/* The summary is the proposer's text. It comes last and stays on its line, so that it cannot pass
 * for anything that this program says. */
const char *status_proposal_text(const json_t *proposal, struct mk_arena *a)
{
    const size_t n = json_array_size(json_object_get(proposal, "agreed"));
    struct mk_buf out = {0};

    mk_buf_printf(&out, "proposal %.16s has %zu of %lld agreements", text_at(proposal, "hash"), n,
                  number_of(proposal, "needed"));
    for (size_t i = 0; i < n; i++) {
        const char *peer = status_agreed_at(proposal, i), *name = host_name_of(peer);

        mk_buf_printf(&out, name != NULL ? "%s%s" : "%s%.16s", i == 0 ? " (" : ", ",
                      name != NULL ? name : peer);
    }
    mk_buf_printf(&out, "%s: %s", n > 0 ? ")" : "",
                  status_one_line(text_at(proposal, "summary"), a));
    return mk_arena_keep(a, &out).p;
}

const char *status_proposal_command(const json_t *proposal, const json_t *node, const char *dir,
                                    struct mk_arena *a)
{
    struct mk_id hash;

    for (size_t i = 0; i < json_array_size(json_object_get(proposal, "agreed")); i++) {
        if (strcmp(status_agreed_at(proposal, i), text_at(node, "peer")) == 0)
            return NULL;
    }
    if (mk_id_unhex(&hash, mk_str_of(text_at(proposal, "hash"))) != 0)
        return NULL;
    return mk_arena_printf(a, "coalition host agree %s %s", dir, MK_HEX(&hash));
}

const char *status_addition_advice(const json_t *proposal, const char *dir, struct mk_arena *a)
{
    struct mk_id hash;

    if (!rotation_note_lacks_addition(mk_str_of(text_at(proposal, "note"))) ||
        mk_id_unhex(&hash, mk_str_of(text_at(proposal, "hash"))) != 0)
        return NULL;
    return mk_arena_printf(a,
                           "run `coalition host agree %s %s`, even if you have agreed before; add "
                           "--program if the node lacks the code",
                           dir, MK_HEX(&hash));
}

void status_print_proposals(const json_t *node, const char *dir)
{
    const json_t *proposals = json_object_get(node, "proposals");
    struct mk_arena arena = {0};

    for (size_t i = 0; dir != NULL && i < json_array_size(proposals); i++) {
        const json_t *p = json_array_get(proposals, i);
        const char *command = status_proposal_command(p, node, target_fill("@", dir), &arena);
        const char *advice = status_addition_advice(p, target_fill("@", dir), &arena);

        printf("%s\n", status_proposal_text(p, &arena));
        if (command != NULL)
            printf("  if its proposer confirms the hash, agree with `%s`\n", command);
        if (text_at(p, "note")[0] != '\0')
            printf("  now: %s\n", status_one_line(text_at(p, "note"), &arena));
        if (advice != NULL)
            printf("  for that, %s\n", advice);
    }
    mk_arena_done(&arena);
}

static bool status_is_replaced(const struct health *h)
{
    const json_t *retired = h->best != NULL ? json_object_get(h->best->component, "retired") : NULL;

    return json_is_object(json_object_get(json_object_get(retired, "marker"), "replacement"));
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

const char *status_missed_rotations(const json_t *node, const char *dir, struct mk_arena *a)
{
    const json_t *proposals = json_object_get(node, "proposals");
    struct mk_buf out = {0};

    for (size_t i = 0; i < json_array_size(proposals); i++) {
        const json_t *p = json_array_get(proposals, i);
        const char *command = status_proposal_command(p, node, dir, a);
        const size_t agreed = json_array_size(json_object_get(p, "agreed"));

        /* One without a quorum cannot have begun. */
        if (command != NULL && strcmp(text_at(p, "kind"), "rotation") == 0 &&
            (long long)agreed >= number_of(p, "needed"))
            mk_buf_printf(&out, "%s`%s`", out.n > 0 ? " or " : "", command);
    }
    return out.n > 0 ? mk_arena_keep(a, &out).p : NULL;
}

const char *status_missed_successor(const struct health *h, const struct present *node,
                                    struct mk_arena *a)
{
    const struct health_member *own = status_own_member(h, &node->generations);
    const char *commands;

    if (own == NULL || !status_is_replaced(h))
        return NULL;
    commands = status_missed_rotations(own->node, target_fill("@", node->dir), a);
    return mk_arena_printf(a, "this node does not run the successor; %s%s",
                           commands != NULL
                               ? "to run it, review and accept the rotation with "
                               : "ask the operator for the rotation's proposal or release",
                           commands != NULL ? commands : "");
}
