/* repositories.h - what the gateway remembers of its callers' repositories, so that most calls run
 * no git. repositories.json in the agent directory keeps the first commits, since finding them
 * takes seconds in a long history. */
#ifndef DOOR_DIRECTORY_REPOSITORIES_H
#define DOOR_DIRECTORY_REPOSITORIES_H

#include "gateway/directory/checkout.h"
#include "gateway/directory/gateway.h"

struct door_repository_query {
    const struct door_checkout *checkout;
    bool identity;        /* false: the tag is enough */
    uint64_t asked_ns;    /* since then, git is not asked again for a first commit that it lacks */
    uint64_t patience_ms; /* from the start of git; after that the query gets what is known */
    void (*wake)(struct door *d); /* from the loop, when git has answered; the same for all */
};

/** Returns 0 and door_repository_of() in *ret (given), or how long to wait for wake(). */
uint64_t door_repositories_get(struct door *d, json_t **ret, const struct door_repository_query *q);
/** NULL is fine. */
void door_repositories_free(struct door_repositories *all);

#endif
