/* up_tickets.c - the tickets of `coalition up`, where the file ships a ticket issuer.
 *
 * The members of the first component are the issuer's signers. `up` has their key files, so it
 * signs the first tickets before anything runs, and new ones when two thirds of their life are
 * over. Nodes notice the changed files. */
#include "issuer.h"
#include "up.h"

#include <coalition/changes.h>
#include <internal/os.h>
#include <mosaik/issuance.h>
#include <mosaik/text.h>

#include <time.h>

#define RETRY_S 60u

static bool tickets_is_atlas(const struct part *p)
{
    return p->organism == NULL && p->kind == COA_ATLAS;
}

bool up_needs_ticket(const struct up *u, const struct part *p)
{
    const struct mk_acl_composition *acl = p->organism != NULL
                                               ? &p->organism->config.acl
                                               : &coa_module_body(&u->file.config, p->kind)->acl;

    return u->issues && coa_acl_names_issuer(acl, &u->ids.tickets_root, /* own= */ true);
}

const char *up_ticket_name(struct up *u, const struct part *p)
{
    return tickets_is_atlas(p) ? "ticket" : mk_arena_printf(&u->arena, "%s.ticket", p->name);
}

const char *up_operator_ticket(struct up *u, const struct part *p)
{
    if (!u->issues || !(tickets_is_atlas(p) || up_needs_ticket(u, p)))
        return NULL;
    return up_below(u, mk_arena_printf(&u->arena, "operator.%s", up_ticket_name(u, p)));
}

static int tickets_issue(struct up *u, const struct part *p, const struct mk_peer *sub,
                         const char *path)
{
    const struct part *signers = &u->parts[0];
    const char *keys[MK_ROSTER_MAX];
    struct mk_claims c = {u->ids.tickets_root, *sub, p->ids.stable_id, .read = true, .write = true};
    struct mk_buf ticket = {0};
    int status;

    c.nbf = c.iat = (uint64_t)time(NULL);
    c.exp = c.iat + u->in.ticket_s;
    u->renew_s = mk_ticket_renewal_s(&c);
    mk_os_random(c.jti, sizeof c.jti);
    for (unsigned k = 0; k < signers->n; k++)
        keys[k] = up_node_file(u, up_place_name(u, signers, NULL, k), "node.key");
    status = issuer_ticket(u->issuer, &ticket, &c, keys, signers->n);
    return status != 0 ? status : up_put_file(path, &ticket);
}

/** Those that its node file names; a ticket that the user added there is left alone. */
static int tickets_issue_node(struct up *u, const char *node, const struct part *unused)
{
    const char *path = up_node_file(u, node, "node.toml");
    struct coa_node_file file;
    struct mk_key key = {0};
    int status;

    (void)unused;
    if (load_node(&file, path, NULL) != 0)
        return 0; /* the node reports it */
    status = up_take_key(&key, up_node_file(u, node, "node.key"));
    for (size_t i = 0; i < file.n_tickets; i++) {
        for (const struct part *p = u->parts; status == 0 && p < u->parts + u->n_parts; p++) {
            if (up_operator_ticket(u, p) != NULL &&
                mk_str_is(file.tickets[i], up_ticket_name(u, p)))
                status = tickets_issue(u, p, &key.peer, up_node_file(u, node, file.tickets[i].p));
        }
    }
    mk_key_done(&key);
    coa_node_file_done(&file);
    return status;
}

int up_issue_tickets(struct up *u)
{
    const struct mk_arena lasting = u->arena;
    struct issuer issuer;
    int status;

    if (!u->issues)
        return 0;
    u->arena = (struct mk_arena){0}; /* this runs again and again, so its paths must not pile up */
    status = issuer_open(&issuer, up_below(u, "local.toml"));
    if (status == 0) {
        u->issuer = &issuer;
        status = up_each_node(u, tickets_issue_node);
        for (const struct part *p = u->parts; status == 0 && p < u->parts + u->n_parts; p++) {
            if (up_operator_ticket(u, p) != NULL)
                status = tickets_issue(u, p, &u->operator_.peer, up_operator_ticket(u, p));
        }
        u->issuer = NULL;
        issuer_done(&issuer);
    }
    mk_arena_done(&u->arena);
    u->arena = lasting;
    return status;
}

void up_renew_tickets(struct up *u)
{
    if (u->renew_s == 0 || (uint64_t)time(NULL) < u->renew_s)
        return;
    if (up_issue_tickets(u) == 0)
        up_say(u, up_event("tickets"), "renewed    the tickets of the members and the operator");
    else
        u->renew_s = (uint64_t)time(NULL) + RETRY_S;
}
