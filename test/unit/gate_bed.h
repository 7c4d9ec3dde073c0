/* gate_bed.h - an issuer of three members, a component and a bearer, for the tests of the gate. */
#ifndef UNIT_GATE_BED_H
#define UNIT_GATE_BED_H

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>

#include <mosaik/base64.h>
#include <mosaik/issuers.h>
#include <mosaik/standing.h>

#define NOW_S UINT64_C(1800000000)
#define NOW_MS (NOW_S * 1000)
#define HOUR UINT64_C(3600)

struct scene {
    struct mk_key signers[3]; /* of the issuer, in roster order */
    struct mk_key stranger, bearer_key, jwt_key;
    struct mk_peer peers[3];
    struct mk_id root, other_root, component;
    struct mk_roster roster;
    struct mk_issuer_book *book;
    struct mk_acl_clause clauses[4];
    struct mk_acl_composition acl;
    struct mk_gate gate;
    struct mk_buf tickets[MK_TICKETS_MAX + 1];
    struct mk_bytes shown[MK_TICKETS_MAX + 1];
    size_t n_tickets;
    struct mk_verdict verdict;
};

int setup(void **state);
int teardown(void **state);
void clause(struct scene *s, struct mk_acl_clause c);
void show(struct scene *s, struct mk_bytes ticket);
struct mk_claims claims_for(const struct scene *s);

/* How a ticket is made; zero fields mean the honest way. */
struct forge {
    const char *claims; /* instead of the formatted ones */
    const struct mk_id *class, *signed_root;
    uint64_t epoch, signed_epoch;
    unsigned n_shares;         /* 0: two, a majority */
    const struct mk_key *with; /* signs in place of the second signer */
    bool flip;                 /* one bit of the first signature */
    bool reversed;             /* the signatures' order */
};

void issue(struct scene *s, const struct mk_claims *c, struct forge f);
void judge_at(struct scene *s, enum mk_scope scope, uint64_t now_ms);
void admitted(struct scene *s, enum mk_scope scope, uint64_t expires_ms);

/* Refused by that clause, and the reason begins with its name and holds `why`. */
void refused_now(struct scene *s, unsigned clause_no, const char *name, const char *why);
void refused(struct scene *s, unsigned clause_no, const char *name, const char *why);

struct mk_acl_clause own_issuer(void);

#define SCENE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

#endif
