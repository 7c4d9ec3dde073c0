/* issuer_bed.h - a ticket issuer, and a committee that admits only the holders of its tickets. */
#ifndef ISSUER_BED_H
#define ISSUER_BED_H

#include "cluster.h"

#include <mosaik/issuers.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define WALL_START_S UINT64_C(1700000000) /* of the simulated world */
#define DAY_S UINT64_C(86400)

struct issuer {
    struct mk_key signers[3];
    struct mk_peer peers[3];
    struct mk_roster roster;
    struct mk_id root;
    struct mk_issuer_book *book;
    struct mk_acl_clause clauses[2];
    struct mk_acl_composition acl;
    uint64_t exp_s[CLUSTER_MEMBERS_MAX]; /* of each member's ticket; 0: it shows none */
    struct mk_buf ticket;
    enum mk_trust_rule trust; /* with one, the committee has four members */
    uint64_t nbf_s;           /* tickets count from so long after the start on */
    unsigned withholding; /* bits: members that keep a committee of the last release at level 7 */
};

void issuer_open(struct issuer *o, bool readers_too);
void issuer_close(struct issuer *o);
/** Lent until the next one. */
struct mk_bytes issuer_ticket(struct issuer *o, const struct mk_peer *to, const struct mk_id *aud,
                              uint64_t exp_s);
/** A running committee in which "a" is "1"; given. */
struct cluster *issuer_committee(struct issuer *o, uint64_t seed);

#endif
