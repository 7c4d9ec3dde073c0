/* commands.c - `coalition trust export`. */
#include "verifier/verifier.h"

#include <coalition/tool.h>
#include <internal/bond_hosts.h>

static int commands_write_trust(struct coa_tool *t, const struct verifier_trust *trust)
{
    const struct mk_id fingerprint = verifier_trust_fingerprint(trust);
    const char *path = coa_tool_word(t, "-o", 0);
    struct mk_buf text = {0};
    int status;

    verifier_trust_write(&text, trust);
    status = path != NULL ? coa_tool_write(t, path, false, mk_buf_bytes(&text)) : 0;
    mk_buf_done(&text);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"fingerprint\":\"%s\"}" : "%s", MK_HEX(&fingerprint));
    return status;
}

/* A later roster is not the default: it changes the fingerprint, and refuses all earlier proofs. */
static int commands_choose_rosters(struct coa_tool *t, struct door_catalog *catalog,
                                   struct mk_fault *reterr)
{
    const bool newest = coa_tool_has(t, "--newest");
    const char *changed = NULL;

    for (struct door_component *k = catalog->components; k != NULL; k = k->next) {
        struct mk_reference later = k->reference;
        const int rv = mk_reference_advance(t->loop, &later, &t->arena);

        if (newest && rv != 0)
            return mk_fault(reterr, MK_EREFUSED,
                            "the present roster of %s has not been verified yet; run `coalition "
                            "status` on this file first",
                            k->name);
        if (newest)
            k->reference = later;
        else if (rv != 0 || later.roster.epoch > k->reference.roster.epoch)
            changed = k->name;
    }
    if (changed != NULL && !t->json)
        coa_tool_note(
            t,
            "warning: the roster of %s has changed, and this trust also accepts its first "
            "members; to accept only proofs from now on, add --newest",
            changed);
    return 0;
}

static int commands_add_earlier(struct coa_tool *t, struct verifier_trust *io,
                                const struct door_catalog *catalog, struct mk_fault *reterr)
{
    if (coa_tool_has(t, "--newest"))
        return mk_fault(reterr, MK_EINVALID,
                        "--newest refuses the proofs that --earlier accepts; give only one");
    if (!verifier_trust_add_ancestries(io, catalog, &t->arena))
        return mk_fault(reterr, MK_EINVALID,
                        "this file leads to no earlier deployment; leave out --earlier, or use a "
                        "handshake from `coalition handshake NODE`");
    return 0;
}

static int commands_export(struct coa_tool *t)
{
    const char *file = coa_tool_word(t, "FILE", 0);
    struct door_catalog catalog = {0};
    struct verifier_trust trust = {0};
    struct mk_fault fault = {{0}};
    int status, rv = door_catalog_open(&catalog, t->loop, file, &fault);

    for (unsigned i = 0; rv == 0 && i < coa_tool_count(t, "--with"); i++)
        rv = door_catalog_add(&catalog, NULL, coa_tool_word(t, "--with", i), &fault);
    if (rv == 0)
        rv = commands_choose_rosters(t, &catalog, &fault);
    if (rv == 0) {
        trust = verifier_trust_of(&catalog, &t->arena);
        if (coa_tool_has(t, "--earlier"))
            rv = commands_add_earlier(t, &trust, &catalog, &fault);
    }
    if (rv == 0)
        rv = mk_validate(&verifier_trust_type, &trust, &fault);
    if (rv == 0 && trust.anchors.n == 0)
        rv = mk_fault(&fault, MK_EINVALID,
                      "%s states no committee and no operator; use the published handshake, or "
                      "the directory of `coalition up`",
                      file);
    status = rv == 0 ? commands_write_trust(t, &trust) : coa_tool_fail(t, rv, &fault);
    door_catalog_done(&catalog);
    return status;
}

static const char *const export_help[] = {
    "-o: Where to write the trust file (default: only print the fingerprint)",
    "--with: Include an agent or organism that the coalition does not list",
    "--newest: Start from the newest rosters that you have verified; earlier proofs then fail",
    "--earlier: Also accept proofs from before the rotations that kept the data", NULL};

static const struct coa_command commands[] = {
    {"trust export", "FILE [-o TRUST] [--with FILE...] [--newest] [--earlier]",
     "Write the public keys that verify proofs; print their fingerprint.", "fingerprint",
     commands_export, export_help, true},
    {0}};

const struct coa_service verifier_service = {
    .about = "Checks proofs for people outside a coalition.",
    .commands = commands,
};
