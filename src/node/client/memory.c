/* memory.c - what a reader must not forget: the highest Deployment version it used, and the
 * highest certified point of each surface (spec/committees.md, "Rosters in time").
 *
 *     readers/<deployment>      pc of the reader's memory
 *     versions/<id>             of a stable id and an operator: u64le
 *     operators/<id>            of a stable id and its pinned operator: the present one
 *     successors/<deployment>   pc(Carried): where its state has gone
 *     trusts/<stable id>        a deployment, and the u8 rule that no later one may go below
 *
 * Kept in the loop's directory; a reader without one keeps only the rosters (rosters.c). A file is
 * replaced durably, which blocks for one sync, so a busy reader writes four times a second at most:
 * after a crash it may be up to a quarter of a second behind what it showed. */
#include "node/network.h"
#include "node/client/carried.h"

#include <internal/descent.h>
#include <mosaik/roster.h>

#include <stdio.h>
#include <string.h>

#define MEMORY_EVERY_NS (250 * MK_MS)
#define RECALL_EVERY_NS MK_S
#define MEMORY_FILE_MAX (4u << 20)

static void memory_path_of(char out[96], const char *dir, const struct mk_id *id)
{
    snprintf(out, 96, "%s/%s", dir, MK_HEX(id));
}

struct mk_reader_memory *mk_bond_recall(struct mk_env *e, const struct mk_id *deployment)
{
    struct mk_reader_memory *m = NULL;
    struct mk_buf b = {0};
    char path[96];

    memory_path_of(path, "readers", deployment);
    if (mk_file_load(e, path, MEMORY_FILE_MAX, &b) != 0 ||
        mk_reader_memory_decode(&m, mk_buf_bytes(&b), NULL) != 0)
        m = NULL;
    mk_buf_done(&b);
    return m;
}

void mk_bond_remember(struct mk_bond *b, bool now)
{
    struct mk_env *e = b->network->env;
    struct mk_buf out = {0};
    char path[96];

    if (b->memory != NULL) {
        /* Another program of this user may have met later members. */
        if (!now && mk_now(e) - b->recalled_ns >= RECALL_EVERY_NS &&
            mk_reader_is_confirmed(b->memory))
            mk_bond_recall_rosters(b);
        mk_bond_store_rosters(b);
        mk_bond_follow_roster(b);
        mk_bond_time_note(b, mk_reader_newest_ms(b->memory));
    }
    if (b->memory == NULL ||
        (!now && mk_now(e) - b->stored_ns < MEMORY_EVERY_NS && b->stored_ns != 0))
        return;
    if (mk_mkdir(e, "readers") != 0)
        return; /* no directory: nothing to remember in */
    /* The folder may be new. A reader works without this memory, as one without a directory does.
     */
    if (b->stored_ns == 0)
        (void)mk_dir_sync(e, "");
    b->stored_ns = mk_now(e);
    memory_path_of(path, "readers", &b->component.deployment);
    mk_reader_memory_encode(b->memory, &out);
    (void)mk_file_store(e, path, mk_buf_bytes(&out)); /* the next change tries again */
    mk_buf_done(&out);
}

static struct mk_id memory_pin_of(const struct mk_reference *r, const struct mk_peer *operator_)
{
    return mk_hash_many((struct mk_bytes[]){MK_ID_BYTES(&r->stable_id), MK_ID_BYTES(operator_)}, 2);
}

static uint64_t memory_version_at(struct mk_env *e, const struct mk_id *id)
{
    struct mk_buf b = {0};
    struct mk_reader r;
    uint64_t version = 0;
    char path[96];

    memory_path_of(path, "versions", id);
    if (mk_file_load(e, path, 8, &b) == 0) {
        r = (struct mk_reader){.p = b.p, .n = b.n};
        version = mk_read_u64le(&r);
    }
    mk_buf_done(&b);
    return version;
}

/* The first release stored it under the stable id alone, and knew only the key in the file. */
uint64_t mk_bond_recall_version(const struct mk_bond *b)
{
    const struct mk_id pin = memory_pin_of(&b->reference, &b->operator_);
    const uint64_t version = memory_version_at(b->network->env, &pin);

    return version == 0 && mk_peer_eq(&b->operator_, &b->reference.operator_.v)
               ? memory_version_at(b->network->env, &b->reference.stable_id)
               : version;
}

static void memory_store(struct mk_env *e, const char *dir, const struct mk_id *id,
                         struct mk_buf *taken)
{
    char path[96];

    memory_path_of(path, dir, id);
    /* A reader works without this memory, as one without a directory does. */
    if (mk_mkdir(e, dir) == 0 && mk_dir_sync(e, "") == 0)
        (void)mk_file_store(e, path, mk_buf_bytes(taken));
    mk_buf_done(taken);
}

void mk_bond_remember_version(const struct mk_bond *b)
{
    const struct mk_id pin = memory_pin_of(&b->reference, &b->operator_);
    struct mk_buf version = {0};

    mk_buf_put_u64le(&version, b->version);
    memory_store(b->network->env, "versions", &pin, &version);
}

struct mk_bond_floor mk_bond_recall_floor(struct mk_env *e, const struct mk_id *stable_id)
{
    struct mk_bond_floor floor = {.rule = MK_TRUST_ALL};
    const size_t size = sizeof floor.deployment.b + 1;
    struct mk_buf b = {0};
    char path[96];

    memory_path_of(path, "trusts", stable_id);
    if (mk_file_load(e, path, size, &b) == 0 && b.n == size &&
        b.p[size - 1] <= MK_TRUST_TWO_THIRDS) {
        memcpy(floor.deployment.b, b.p, sizeof floor.deployment.b);
        floor.rule = b.p[size - 1];
    }
    mk_buf_done(&b);
    return floor;
}

void mk_bond_remember_floor(struct mk_env *e, const struct mk_id *stable_id,
                            const struct mk_bond_floor *floor)
{
    struct mk_buf b = {0};

    mk_buf_put(&b, floor->deployment.b, sizeof floor->deployment.b);
    mk_buf_put_u8(&b, floor->rule);
    memory_store(e, "trusts", stable_id, &b);
}

static bool memory_lacks_roster(const struct mk_reader_memory *m, const struct mk_roster *r)
{
    const struct mk_roster *known = mk_reader_roster(m, r->epoch);
    const struct mk_id ours = known != NULL ? mk_roster_id(known) : MK_ZERO_ID;
    const struct mk_id theirs = mk_roster_id(r);

    return !mk_id_eq(&ours, &theirs);
}

bool mk_bond_record_descends(struct mk_bond *b, const struct mk_roster **io_first,
                             const struct mk_deployment *d, const struct mk_trust *trust,
                             struct mk_arena *a)
{
    struct mk_reader_memory *recalled = NULL;
    const struct mk_reader_memory *m = b->memory;
    const struct mk_roster *newest;
    bool descends = true;

    if (!b->bound)
        m = recalled = mk_bond_recall(b->network->env, &b->floor.deployment);
    if (m == NULL || mk_reader_trust(m)->rule == MK_TRUST_ALL) {
        mk_reader_memory_free(recalled);
        return true;
    }
    newest = mk_reader_roster(m, mk_reader_epoch(m));
    if (!mk_id_eq(&d->deployment, &newest->deployment)) {
        descends = mk_trust_keeps_hosts(mk_reader_trust(m), newest, trust, &d->roster);
    } else if (memory_lacks_roster(m, *io_first)) {
        struct mk_roster *copy = mk_arena_take(a, sizeof *copy);

        mk_datum_copy(copy, &mk_roster_type, newest, a);
        *io_first = copy;
    }
    if (!descends)
        mk_fault(&b->why, MK_EREFUSED,
                 "version %llu of its Deployment names other hosts than the verified ones; under "
                 "`trust` only a file that names the new committee does that",
                 (unsigned long long)d->version);
    mk_reader_memory_free(recalled);
    return descends;
}

struct mk_peer mk_bond_recall_operator(struct mk_env *e, const struct mk_reference *r)
{
    const struct mk_id pin = memory_pin_of(r, &r->operator_.v);
    struct mk_peer present = r->operator_.v;
    struct mk_buf b = {0};
    char path[96];

    memory_path_of(path, "operators", &pin);
    if (mk_file_load(e, path, sizeof present.b, &b) == 0 && b.n == sizeof present.b)
        memcpy(present.b, b.p, b.n);
    mk_buf_done(&b);
    return present;
}

void mk_bond_remember_operator(struct mk_env *e, const struct mk_reference *r,
                               const struct mk_peer *present)
{
    const struct mk_id pin = memory_pin_of(r, &r->operator_.v);
    struct mk_buf b = {0};

    mk_buf_put(&b, present->b, sizeof present->b);
    memory_store(e, "operators", &pin, &b);
}

bool mk_bond_recall_successor(const struct mk_bond *b, struct mk_buf *ret)
{
    char path[96];

    memory_path_of(path, "successors", &b->component.deployment);
    return mk_file_load(b->network->env, path, MEMORY_FILE_MAX, ret) == 0;
}

void mk_bond_remember_successor(const struct mk_bond *b, const struct mk_carried *c)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_carried_type, c);
    memory_store(b->network->env, "successors", &b->component.deployment, &pc);
}
