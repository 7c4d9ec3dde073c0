/* cmd_anchor.c - `coalition anchor`: whom a rule must trust to verify a component's proofs. */
#include "program.h"

#include <coalition/bind.h>
#include <internal/anchor.h>

#include <stdio.h>

static int anchor_print(const struct mk_reference *r, bool by_operator, const struct words *in,
                        struct mk_arena *arena)
{
    struct mk_trust_anchor a = {r->stable_id, r->trust};
    struct mk_bytes encoded;

    if (by_operator && !r->operator_.some)
        return complain(STATUS_USAGE,
                        "%s states %s for %.*s; use the file that its operator published, or the "
                        "directory of your own `coalition up`",
                        in->v[0], r->has_version0 ? "no operator" : "no committee or operator",
                        (int)r->label.n, r->label.p);
    if (by_operator)
        a.root = (struct mk_anchor_root){mk_anchor_root_Operator,
                                         .u.signer = {r->operator_.v, r->content_hash}};
    else
        a.root = (struct mk_anchor_root){mk_anchor_root_Committee, .u.committee = r->roster};
    encoded = mk_encode_in(arena, &mk_trust_anchor_type, &a);
    if (in->json)
        print_json(json_pack("{s:o, s:o, s:o?, s:o?, s:s}", "anchor",
                             json_hex(encoded.p, encoded.n), "stable_id", json_id(&r->stable_id),
                             "deployment", by_operator ? NULL : json_id(&r->roster.deployment),
                             "operator", by_operator ? json_string(MK_HEX(&r->operator_.v)) : NULL,
                             "trust", mk_trust_name(&r->trust)));
    else
        puts(mk_arena_hex(arena, encoded.p, encoded.n));
    return STATUS_DONE;
}

int cmd_anchor(int argc, char **argv)
{
    const char *name = NULL;
    bool by_operator = false;
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "The component, if the file has several", .text = &name},
        {"operator", 0, NULL, "Trust the operator instead of the committee", .given = &by_operator},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct coa_coalition_file file;
    struct mk_arena arena = {0};
    struct coa_component c;
    struct mk_fault fault;
    struct words in = {0};
    int status;

    parse_command(&in, &syntax, argc, argv);
    status = load_bindable(&file, in.v[0]);
    if (status == 0 && coa_file_component(&c, &file, name, &arena, &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s: %s", in.v[0], fault.text);
    else if (status == 0)
        status = anchor_print(&c.reference, by_operator || !c.reference.has_version0, &in, &arena);
    coa_coalition_file_done(&file);
    mk_arena_done(&arena);
    return status;
}
