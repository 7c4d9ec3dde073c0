/* hosts.h - three simulated nodes, which do a round of work whenever a release is delivered. The
 * test's own files lie on the disk of a fourth node, the shelf. */
#ifndef ROTATION_TEST_HOSTS_H
#define ROTATION_TEST_HOSTS_H

#include "rotation/internal.h"
#include "unit.h"
#include "world.h"

#define HOSTS 3u
#define SHELF HOSTS

struct hosts {
    struct world *w;
    struct mk_key keys[HOSTS];
    const char *committee;            /* as TOML */
    struct coa_service_loader loader; /* of the shelf */
    struct mk_arena arena;
    struct mk_fault fault;
};

/** Fails the test with h->fault unless rv is 0. */
#define MUST(h, call) hosts_must(h, call, #call)
void hosts_must(const struct hosts *h, int rv, const char *call);

/** A machine with only a network, which is its state. Its argument is the key. */
extern const struct world_program hosts_client;

void hosts_init(struct hosts *h, struct world *w);
/** Founds all components of a file on the shelf. */
void hosts_boot(struct hosts *h, const char *first);
/** Copies a file to the shelf, if it exists. */
void hosts_shelve(struct hosts *h, struct mk_env *from, const char *path);
/** Writes and shelves the file of the organism `log`, which has the stream `lines`. acl: the
 * elements of that list, as TOML. */
void hosts_put_log(struct hosts *h, struct mk_env *e, const char *path,
                   const struct mk_peer *operator_, const char *acl);
/** Copies a release, and has the nodes take it. */
void hosts_deliver(struct hosts *h, struct mk_env *from, const char *folder);

#endif
