/* state_bed.h - the state of three members, to which a test applies entries. */
#ifndef STATE_BED_H
#define STATE_BED_H

#include "state/state.h"

#include <mosaik/key.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HOUR UINT64_C(3600000)

struct bed {
    struct mk_key keys[3];
    struct mk_peer peers[3], sender;
    struct mk_roster roster;
    struct mk_id deployment;
    struct mk_state *s;
    uint64_t index;
    struct mk_applied last;
};

extern const struct mk_retention *retain; /* NULL: as declared */

struct mk_state *state_of(struct bed *b);
struct bed *bed_new(void);
void bed_free(struct bed *b);
void apply(struct bed *b, const struct mk_logged *e, unsigned frame);
void found(struct bed *b);
void advance(struct bed *b, unsigned who, uint64_t ms, unsigned frame);
int execute(struct bed *b, uint64_t session, uint64_t number, const char *text, unsigned frame);

#endif
