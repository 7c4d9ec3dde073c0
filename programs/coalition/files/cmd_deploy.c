/* cmd_deploy.c - `coalition deploy`: the operator's signed statement of where a component runs
 * (spec/committees.md, "Binding a reference").
 *
 * The record says the component's ids, its first roster and its addresses, all from the
 * file; readers take it only from the operator that the file names, so no other key signs
 * one here. Two records of one version with different bytes convict their operator: an OUT
 * that holds this component's record of the same or a later version is not overwritten. */
#include "signing.h"
#include "target.h"

#include <mosaik/deployment.h>

#include <stdio.h>
#include <string.h>

struct deploy_input {
    const char *file, *component, *out;
    struct signing signing;
    uint64_t version; /* 0: not given */
    bool takes_over, json;
};

/* The component as its file has it. */
struct target {
    struct mk_id stable_id, deployment, content_hash;
    struct mk_opt_peer owner;
    struct coa_contacts committee;
    struct mk_roster roster;
    struct mk_trust trust;
};

static void deploy_parse(struct deploy_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"component", 'c', "C", "A module's kind, ticket_issuer, or an organism's name",
         .text = &in->component, .required = true},
        OPTION_SIGNING_KEY(&in->signing, "The operator's key"),
        {"signature", 0, "HEX", "Instead of --key: the operator's ed25519 signature of --message",
         .take = signing_take_signature, .to = &in->signing},
        OPTION_MESSAGE(&in->signing),
        {"version", 'n', "N", "Increase this with each change (default: 1)", .number = &in->version,
         .min = 1, .max = UINT64_MAX},
        {"take-over", 0, NULL, "Sign as the next operator, for `coalition handover`",
         .given = &in->takes_over},
        {"output", 'o', "OUT", "The file to write", .text = &in->out},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    in->file = target_file(w.v[0]);
    in->json = w.json;
    if (!signing_given(&in->signing))
        wrong_usage("--key is missing");
    if (in->signing.by.n_keys + in->signing.by.n_made > 1)
        wrong_usage("only the operator signs: give one --key or one --signature");
    if (in->takes_over && in->signing.by.n_keys == 0)
        wrong_usage("--take-over needs the next operator's --key");
    if (in->out == NULL && !in->signing.message)
        wrong_usage("-o OUT is missing");
}

/* --- the component ------------------------------------------------------------------- */

static int deploy_no_committee(const struct deploy_input *in)
{
    return complain(STATUS_USAGE, "%s: %s has no committee; its first roster must be stated",
                    in->file, in->component);
}

static int deploy_target_issuer(struct target *t, const struct deploy_input *in,
                                const struct coa_coalition_file *f,
                                const struct coa_coalition_ids *ids)
{
    if (f->config.ticket_issuer == NULL)
        return complain(STATUS_CHECK,
                        "%s: it ships no ticket issuer; add [ticket_issuer], or give the issuer's "
                        "coalition file",
                        in->file);
    t->stable_id = ids->tickets_root;
    t->deployment = ids->issuer_deployment;
    t->content_hash = ids->ticket_issuer_fp;
    t->owner = f->issuer.operator;
    t->committee = f->issuer.committee;
    t->trust = f->issuer.trust;
    return 0;
}

static int deploy_target_module(struct target *t, const struct deploy_input *in,
                                const struct coa_coalition_file *f,
                                const struct coa_coalition_ids *ids, enum coa_module_kind kind)
{
    const struct coa_module_ids *m = &ids->modules[kind];

    if (!m->shipped)
        return complain(STATUS_CHECK,
                        "%s: it does not ship %s; `coalition freeze` lists its modules", in->file,
                        in->component);
    t->stable_id = m->module_root;
    t->deployment = m->module_id;
    t->content_hash = m->content_hash;
    t->owner = f->modules[kind].operator;
    t->committee = f->modules[kind].committee;
    t->trust = f->modules[kind].trust;
    return 0;
}

static int deploy_target_of_organism(struct target *t, const struct deploy_input *in,
                                     const struct coa_organism_file *f, struct mk_arena *arena)
{
    struct coa_organism_ids ids;

    if (!mk_str_is(f->config.name, in->component))
        return complain(STATUS_USAGE, "--component is \"%s\"; the organism of %s is \"%s\"",
                        in->component, in->file, f->config.name.p);
    coa_organism_file_ids(f, &ids);
    t->stable_id = ids.stable_id;
    t->deployment = ids.organism_id;
    t->content_hash = ids.content_hash;
    t->owner = f->notes.operator;
    t->committee = f->notes.committee;
    t->trust = f->notes.trust;
    return coa_organism_first_roster(f, &ids.organism_id, &t->roster, arena)
               ? 0
               : deploy_no_committee(in);
}

/** The file of the listed organism with that name; NULL if there is none. */
static const struct coa_organism_file *deploy_find_member(const struct coa_coalition_file *f,
                                                          const char *name)
{
    for (size_t i = 0; f->organisms != NULL && i < f->config.organisms.n; i++) {
        const struct coa_organism_file *member = f->organisms[i].organism;

        if (member != NULL && mk_str_is(member->config.name, name))
            return member;
    }
    return NULL;
}

static int deploy_target_of_coalition(struct target *t, const struct deploy_input *in,
                                      const struct coa_coalition_file *f, struct mk_arena *arena)
{
    const struct coa_organism_file *member = deploy_find_member(f, in->component);
    struct coa_coalition_ids ids;
    enum coa_module_kind kind;
    unsigned component = COA_ANCHOR_ISSUER;
    int status;

    if (f->serialised)
        return complain(STATUS_USAGE, "%s: a serialised config states no committee; name the file",
                        in->file);
    coa_coalition_derive(&f->config, &ids, NULL);
    if (strcmp(in->component, "ticket_issuer") == 0) {
        status = deploy_target_issuer(t, in, f, &ids);
    } else if (coa_module_kind_of(&kind, mk_str_of(in->component)) == 0) {
        component = kind;
        status = deploy_target_module(t, in, f, &ids, kind);
    } else if (member != NULL) {
        return deploy_target_of_organism(t, in, member, arena);
    } else {
        return complain(STATUS_USAGE,
                        "--component is \"%s\"; it must be atlas, almanac, chronicle, compute, "
                        "randomness, ticket_issuer or the name of a member whose file is there; "
                        "see `coalition deploy --help`",
                        in->component);
    }
    if (status != 0)
        return status;
    if (!t->owner.some)
        t->owner = f->operator;
    return coa_first_roster(f, &ids, component, &t->roster, arena) ? 0 : deploy_no_committee(in);
}

/* --- the record ---------------------------------------------------------------------- */

static struct mk_deployment deploy_unsigned(const struct target *t, uint64_t version,
                                            struct mk_arena *arena)
{
    mk_address_d *addresses = mk_arena_take(arena, t->committee.n * sizeof *addresses);
    struct mk_deployment d = {
        .stable_id = t->stable_id,
        .deployment = t->deployment,
        .content_hash = t->content_hash,
        .version = version,
        .roster = t->roster,
        .addresses = {addresses, t->committee.n},
        .operator = t->owner.v,
    };

    for (size_t i = 0; i < t->committee.n; i++)
        addresses[i] = t->committee.v[i].address;
    mk_deployment_state_trust(&d, &t->trust, arena);
    return d;
}

/* Is there, at OUT, what this record must not replace? */
static int deploy_check_earlier(const struct deploy_input *in, const struct target *t,
                                uint64_t version, struct mk_bytes record)
{
    struct mk_deployment old;
    struct mk_trust earlier = {0};
    struct mk_id subject = MK_ZERO_ID;
    struct mk_arena arena = {0};
    struct mk_buf b = {0};
    int status = 0;

    if (read_file(in->out, &b, NULL) == 0 && !mk_bytes_eq(mk_buf_bytes(&b), record) &&
        mk_decode(&old, &mk_deployment_type, mk_buf_bytes(&b), &arena, NULL) == 0)
        subject = mk_deployment_subject(&old, &earlier);
    if (mk_id_eq(&subject, &t->stable_id) && earlier.rule > t->trust.rule)
        status = complain(STATUS_CHECK,
                          "%s: it states more trust than %s, and readers never lower it; restore "
                          "`trust` and `quorum`",
                          in->out, in->file);
    else if (mk_id_eq(&subject, &t->stable_id) && old.version >= version)
        status =
            complain(STATUS_CHECK,
                     "%s: it holds version %llu, with other contents; readers refuse a version "
                     "that goes back or comes twice, so give --version %llu",
                     in->out, (unsigned long long)old.version, (unsigned long long)old.version + 1);
    mk_arena_done(&arena);
    mk_buf_done(&b);
    return status;
}

static int deploy_check_owner(const struct deploy_input *in, const struct target *t)
{
    const struct mk_key *key = &in->signing.keys[0];

    if (!t->owner.some)
        return complain(STATUS_USAGE,
                        "%s: no operator is stated for %s; readers take a Deployment only from "
                        "the operator that their file names",
                        in->file, in->component);
    if (in->signing.by.n_keys == 0 || mk_peer_eq(&t->owner.v, &key->peer))
        return 0;
    return complain(STATUS_CHECK,
                    "%s: the key of %s; %s names the operator %s; give that operator's key",
                    in->signing.files[0], MK_HEX(&key->peer), in->file, MK_HEX(&t->owner.v));
}

static int deploy_sign(const struct signing *s, struct mk_deployment *d, struct mk_buf *out)
{
    if (s->by.n_keys > 0)
        mk_deployment_sign(d, &s->keys[0]);
    else
        d->signature = s->made[0].signature;
    if (s->by.n_keys == 0 && mk_deployment_verify(d) != 0)
        return complain(STATUS_CHECK,
                        "--signature is not that of the operator %s over this record; --message "
                        "prints what is to be signed",
                        MK_HEX(&d->operator));
    mk_encode(out, &mk_deployment_type, d);
    return STATUS_DONE;
}

static int deploy_run(struct deploy_input *in, struct target *t, struct mk_arena *arena)
{
    uint64_t version = in->version != 0 ? in->version : 1;
    struct mk_deployment d;
    struct mk_buf record = {0};
    int status = signing_load(&in->signing);

    if (status == 0 && in->takes_over)
        t->owner = (struct mk_opt_peer){true, in->signing.keys[0].peer};
    if (status == 0)
        status = deploy_check_owner(in, t);
    if (status != 0)
        return status;
    d = deploy_unsigned(t, version, arena);
    if (in->signing.message) {
        mk_deployment_message(&record, &d);
        return signing_print(&in->signing, &record, in->json);
    }
    status = deploy_sign(&in->signing, &d, &record);
    if (status == 0)
        status = deploy_check_earlier(in, t, version, mk_buf_bytes(&record));
    if (status == 0)
        status = save_file(in->out, mk_buf_bytes(&record), 0644);
    mk_buf_done(&record);
    if (status != STATUS_DONE)
        return status;
    if (in->json)
        print_json(json_pack("{s:o, s:I, s:s}", "deployment", json_id(&t->deployment), "version",
                             (json_int_t)version, "file", in->out));
    else
        printf("deployment %s version %llu of %s, %zu peers, in %s\n", MK_HEX(&t->deployment),
               (unsigned long long)version, in->component, t->roster.peers.n, in->out);
    return STATUS_DONE;
}

static int deploy_of_coalition(struct deploy_input *in, struct mk_arena *arena)
{
    struct coa_coalition_file f;
    struct target t = {0};
    int status = load_coalition(&f, in->file);

    if (status != 0)
        return status;
    status = deploy_target_of_coalition(&t, in, &f, arena);
    if (status == 0)
        status = deploy_run(in, &t, arena);
    coa_coalition_file_done(&f);
    return status;
}

static int deploy_of_organism(struct deploy_input *in, struct mk_arena *arena)
{
    struct coa_organism_file f;
    struct target t = {0};
    int status = load_organism(&f, in->file);

    if (status != 0)
        return status;
    status = deploy_target_of_organism(&t, in, &f, arena);
    if (status == 0)
        status = deploy_run(in, &t, arena);
    coa_organism_file_done(&f);
    return status;
}

int cmd_deploy(int argc, char **argv)
{
    struct deploy_input in = {.signing.peer_known = true};
    struct mk_arena arena = {0};
    enum coa_file_kind kind;
    int status;

    deploy_parse(&in, argc, argv);
    status = load_kind(&kind, in.file);
    if (status == 0 && kind == COA_FILE_COALITION)
        status = deploy_of_coalition(&in, &arena);
    else if (status == 0 && kind == COA_FILE_ORGANISM)
        status = deploy_of_organism(&in, &arena);
    else if (status == 0)
        status =
            complain(STATUS_USAGE,
                     "%s: a lattice has no committee of its own; deploy its organisms", in.file);
    signing_done(&in.signing);
    mk_arena_done(&arena);
    return status;
}
