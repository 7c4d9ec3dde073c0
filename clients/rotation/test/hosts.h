/* hosts.h - three simulated nodes that run whatever is delivered to them, as `releases` makes a
 * real node do. Their files lie on the disk of a fourth node, the shelf. */
#ifndef ROTATION_TEST_HOSTS_H
#define ROTATION_TEST_HOSTS_H

#include "rotation/internal.h"
#include "unit.h"
#include "world.h"

#define HOSTS 3u
#define SHELF HOSTS
#define HOSTS_RELEASES_MAX 16u

struct hosts {
    struct world *w;
    struct mk_key keys[HOSTS];
    const char *committee;            /* as TOML */
    struct coa_service_loader loader; /* of the shelf */
    const char *first;                /* the coalition file that they begin with */
    const char *releases[HOSTS_RELEASES_MAX];
    unsigned n_releases;
    bool take_proposals; /* they store them, and no owner decides */
    struct mk_arena arena;
    struct mk_fault fault;
};

/** Fails the test with h->fault unless rv is 0. */
#define MUST(h, call) hosts_must(h, call, #call)
void hosts_must(const struct hosts *h, int rv, const char *call);

void hosts_init(struct hosts *h, struct world *w);
/** Founds all components of a file on the shelf. */
void hosts_boot(struct hosts *h, const char *first);
/** Copies a file to the shelf, if it exists. */
void hosts_shelve(struct hosts *h, struct mk_env *from, const char *path);
/** Copies a release, and has the nodes take it. folder is borrowed. */
void hosts_deliver(struct hosts *h, struct mk_env *from, const char *folder);

#endif
