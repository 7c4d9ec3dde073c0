/* users.h - honest clients, which check what they are told and how long it takes.
 *
 * Two regular users write and read all the time. Three more come once, for their first write. One
 * is a stranger, whom an ACL does not list. */
#ifndef SIM_GENERATED_USERS_H
#define SIM_GENERATED_USERS_H

#include "reader/client.h"
#include "run.h"

#define USERS 6u

/** A client with its key and links. */
struct user_line {
    unsigned i;
    struct mk_env *env;
    struct mk_key key;
    struct mk_net *net; /* NULL until it is opened */
    struct mk_dial dials[CLUSTER_MEMBERS_MAX];
    struct mk_reader_memory *memory;
    struct mk_acks acks;
    struct mk_client *client;
    struct mk_client_report report;
};
/** As the ith user. */
void user_line_open(struct user_line *ret, unsigned i);
/** Replaces the client by one that knows nothing of the members' conduct. */
void user_line_reopen(struct user_line *l);

/** Lists the members and all users but the stranger. */
const struct mk_acl_composition *users_acl(unsigned n_members);
unsigned users_number(const struct mk_peer *peer);
/** The regular users begin a write each, which also stores that much. */
void users_write(unsigned ballast_kb);
/** All begin calls by themselves, for so long from now. */
void users_work(uint64_t ms);
bool users_are_idle(void);
/** Fails the run if a call has exceeded the bound. */
void users_check_waits(void);
/** Fails the run unless each command has had the effect there that its answer promised. */
void users_check_effects(unsigned member);

#endif
