/* cmd_handover.c - `coalition handover FILE COMPONENT`: passes a component to another operator
 * (mosaik/handover.h).
 *
 * The new key is named by a Deployment that it has signed, so a typing error cannot give the
 * component to nobody. The statement goes to the committee, which spreads only what it has taken:
 * a second one by mistake is refused, and makes no conflict. */
#include "agent.h"
#include "confirm.h"
#include "signing.h"

#include "rotation/rotation.h"

#include <mosaik/handover.h>

#include <stdio.h>

struct handover_input {
    struct words words; /* FILE, COMPONENT */
    struct reach reach;
    struct signing signing;
    bool yes;
    const char *to, *out;
};

static void handover_parse(struct handover_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"to", 0, "FILE",
         "The new operator's Deployment of this committee, from `coalition deploy`",
         .text = &in->to, .required = true},
        OPTION_SIGNING_KEY(&in->signing, "The current operator's key"),
        OPTION_SIGNATURE(&in->signing),
        OPTION_MESSAGE(&in->signing),
        {"output", 'o', "OUT", "Send nothing: write the statement, for a node's `deployment`",
         .text = &in->out},
        OPTION_YES(&in->yes),
        OPTION_TIMEOUT(&in->reach, "the commit"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE COMPONENT",
        .options = options,
        .json = JSON_ONE,
        .least = 2,
        .most = 2,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (!signing_given(&in->signing))
        wrong_usage("--key or --signature is missing; --message prints what is to be signed");
    if (in->signing.by.n_keys + in->signing.by.n_made > 1)
        wrong_usage("only the operator signs: give one --key or one --signature");
}

static int handover_read_successor(struct mk_deployment *ret, const struct handover_input *in,
                                   const struct mk_reference *r, struct mk_arena *arena)
{
    struct mk_buf bytes = {0};
    struct mk_fault fault;
    int rv = read_file(in->to, &bytes, &fault);
    const struct mk_bytes kept = mk_arena_keep_bytes(arena, &bytes);

    if (rv != 0)
        return complain_of(rv, &fault);
    if (mk_decode(ret, &mk_deployment_type, kept, arena, NULL) != 0 ||
        mk_deployment_verify(ret) != 0)
        return complain(
            STATUS_USAGE,
            "--to: %s is no Deployment; the new operator signs one with `coalition deploy`",
            in->to);
    if (!r->has_version0 || !mk_id_eq(&ret->deployment, &r->deployment))
        return complain(STATUS_USAGE,
                        "--to: %s is not of the committee that %s states for %s; both operators "
                        "need the file that its members run",
                        in->to, in->words.v[0], in->words.v[1]);
    return STATUS_DONE;
}

static int handover_sign(const struct signing *s, struct mk_deployment *io)
{
    if (s->by.n_keys > 0) {
        mk_deployment_sign(io, &s->keys[0]);
        return STATUS_DONE;
    }
    io->operator = s->made[0].peer;
    io->signature = s->made[0].signature;
    if (mk_deployment_verify(io) == 0)
        return STATUS_DONE;
    return complain(STATUS_CHECK, "--signature is for another message, or by another key");
}

static int handover_deliver(const struct handover_input *in, struct agent *a,
                            const struct mk_reference *r, const struct mk_handover *h)
{
    const struct rotation_options o = {a->loop, a->net, .timeout_ms = in->reach.timeout_ms};
    struct mk_buf record = {0};
    struct mk_fault fault;

    if (in->out == NULL)
        return complain_of(rotation_commit_handover(&o, r, h, &fault), &fault);
    mk_encode(&record, &mk_deployment_type, &h->statement);
    return save_file(in->out, mk_arena_keep_bytes(&a->arena, &record), 0644);
}

static bool handover_acl_omits(const struct mk_acl_composition *acl, const struct mk_peer *peer)
{
    for (size_t i = 0; acl != NULL && i < acl->clauses.n; i++) {
        const struct mk_peer_list *list = &acl->clauses.v[i].u.peer_list.peers;

        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList &&
            !mk_peer_among(peer, list->v, list->n))
            return true;
    }
    return false;
}

static bool handover_chronicle_omits(struct agent *a, const struct mk_peer *peer)
{
    struct component *v = NULL;
    const size_t n = agent_components(a, &v);

    for (size_t i = 0; i < n; i++) {
        if (v[i].is_module && v[i].kind == COA_CHRONICLE)
            return handover_acl_omits(v[i].reference.acl, peer);
    }
    return false;
}

/* A rotation is announced in the Chronicle, so an operator whom that omits cannot admit itself. */
static void handover_warn_of_acl(const struct handover_input *in, struct agent *a,
                                 const struct component *c, const struct mk_peer *next)
{
    if (c->is_module && handover_chronicle_omits(a, next))
        complain(STATUS_DONE,
                 "warning: the ACL of chronicle does not list the new operator, who therefore "
                 "cannot rotate the modules. Admit it before the handover, with `coalition rotate "
                 "%s --component chronicle --admit %s --key KEY -o DIR`. Afterwards, the owners "
                 "would have to name another key with `coalition host operator`",
                 in->words.v[0], MK_HEX(next));
    else if (c->is_module && handover_acl_omits(c->reference.acl, next))
        complain(STATUS_DONE,
                 "warning: the ACL of %s does not list the new operator, who cannot write to it "
                 "yet. Once it operates all modules, it can admit itself with `coalition rotate %s "
                 "--component %s --admit %s --key KEY -o DIR`",
                 in->words.v[1], in->words.v[0], in->words.v[1], MK_HEX(next));
}

static int handover_run(const struct handover_input *in, struct agent *a)
{
    struct mk_buf message = {0};
    struct mk_handover h = {0};
    struct component c;
    int status = agent_find(a, in->words.v[1], &c);

    if (status == 0)
        status = handover_read_successor(&h.successor, in, &c.reference, &a->arena);
    if (status != 0)
        return status;
    handover_warn_of_acl(in, a, &c, &h.successor.operator);
    h.statement = mk_handover_statement(&c.reference.stable_id, &h.successor.operator);
    if (in->signing.message) {
        h.statement.operator =
            in->signing.by.n_keys > 0 ? in->signing.keys[0].peer : c.reference.operator_.v;
        mk_deployment_message(&message, &h.statement);
        return signing_print(&in->signing, &message, in->words.json);
    }
    status = handover_sign(&in->signing, &h.statement);
    if (status == 0 && in->out == NULL)
        status = confirm(in->yes,
                         "This gives %s to the operator %.16s, and your key loses control of it.",
                         in->words.v[1], MK_HEX(&h.successor.operator));
    if (status == 0)
        status = handover_deliver(in, a, &c.reference, &h);
    if (status == 0 && in->words.json)
        print_report(json_pack("{s:s, s:o, s:b}", "component", in->words.v[1], "operator",
                               json_id(&h.successor.operator), "committed", in->out == NULL));
    else if (status == 0)
        printf("%s: %s %s\n", in->words.v[1],
               in->out == NULL ? "the operator is" : "the statement is written, and names",
               MK_HEX(&h.successor.operator));
    return status;
}

int cmd_handover(int argc, char **argv)
{
    struct handover_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct agent a;
    int status;

    handover_parse(&in, argc, argv);
    status = signing_load(&in.signing);
    if (status == 0) {
        status = agent_open(&a, in.words.v[0], NULL);
        if (status == 0)
            status = handover_run(&in, &a);
        agent_close(&a);
    }
    signing_done(&in.signing);
    return status;
}
