/* rosters.c - the verified roster changes of readers that have no directory, such as commands.
 *
 *     ~/.local/state/coalition/rosters/<chain>/<roster id>     the change that ends that roster
 *     ~/.local/state/coalition/rosters/<chain>/successor       the Carried that ends the chain
 *     ~/.local/state/coalition/rosters/<roster id>             the last chain that got such a
 * change
 *
 * A chain belongs to a first roster and to the folder of the file that names it. A copy of a whole
 * deployment in another folder, such as a test's data or a trial of a backup, has its own history,
 * which must neither be refused nor make readers refuse the original. A file that was only
 * moved or copied looks the same, so another chain's change causes a warning.
 *
 * A reader follows the files from its own first roster and verifies each change as if a peer had
 * sent it, so the store needs no trust, and a damaged file only ends the chain early. Readers
 * only add files, so they need no lock. A chain is deleted only by its user, or by a node of that
 * user which founds the committee anew, and never because of what a peer says. */
#include "collections/hosts.h"
#include "env/shared.h"
#include "node/client/carried.h"
#include "node/evidence.h"
#include "node/network.h"
#include "node/proof/ancestry.h"

#include <internal/carry.h>
#include <internal/bond_hosts.h>
#include <internal/proof_types.h>
#include <mosaik/files.h>
#include <mosaik/proof.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

#include <inttypes.h>
#include <string.h>

#define CHANGE_MAX (1u << 20) /* bytes */
#define CHAIN_DIGITS 16
#define ENDED_ELSEWHERE                                                                         \
    "the signers may be former members: a file in another folder has seen a later roster. Use " \
    "that file; if its deployment is a separate copy, ignore this or delete %s"

/* NULL: this loop has no such store. */
static const char *rosters_folder(struct mk_env *e, struct mk_id origin,
                                  const struct mk_roster *first, struct mk_arena *a)
{
    const struct mk_id ids[] = {origin, mk_roster_id(first)};
    const struct mk_id chain = mk_hash((struct mk_bytes){(const uint8_t *)ids, sizeof ids});
    const char *state = mk_env_user_state(e);

    return state != NULL
               ? mk_arena_printf(a, "%s/rosters/%.*s", state, CHAIN_DIGITS, MK_HEX(&chain))
               : NULL;
}

static const char *rosters_bond_folder(const struct mk_bond *b, struct mk_arena *a)
{
    return rosters_folder(b->network->env, b->origin, &b->component.roster, a);
}

static const char *rosters_path(const char *folder, const struct mk_roster *ended,
                                struct mk_arena *a)
{
    const struct mk_id id = mk_roster_id(ended);

    return mk_arena_printf(a, "%s/%s", folder, MK_HEX(&id));
}

static const char *rosters_index_path(struct mk_env *e, const struct mk_roster *ended,
                                      struct mk_arena *a)
{
    return rosters_path(mk_arena_printf(a, "%s/rosters", mk_env_user_state(e)), ended, a);
}

/* The chain besides `own` in which that roster has ended; or NULL. */
static const char *rosters_other_folder(struct mk_env *e, const char *own,
                                        const struct mk_roster *ended, struct mk_arena *a)
{
    uint8_t chain[CHAIN_DIGITS / 2];
    const char *folder = NULL;
    struct mk_buf name = {0};

    if (own != NULL &&
        mk_files_read(e, &name, rosters_index_path(e, ended, a), 0, CHAIN_DIGITS, NULL) == 0 &&
        mk_unhex(chain, sizeof chain, mk_buf_text(&name), name.n) == 0)
        folder = mk_arena_printf(a, "%s/rosters/%s", mk_env_user_state(e), mk_buf_text(&name));
    mk_buf_done(&name);
    return folder != NULL && strcmp(folder, own) != 0 ? folder : NULL;
}

/* The change is not verified yet. */
static bool rosters_read(struct mk_env *e, struct mk_roster_change *ret, const char *path,
                         struct mk_arena *a)
{
    struct mk_buf bytes = {0};
    const int rv = mk_files_read(e, &bytes, path, 0, CHANGE_MAX, NULL);
    const struct mk_bytes kept = mk_str_bytes(mk_arena_keep(a, &bytes));

    return rv == 0 && mk_decode(ret, &mk_roster_change_type, kept, a, NULL) == 0;
}

/* Returns whether m has learned anything. */
static bool rosters_follow(struct mk_env *e, struct mk_reader_memory *m, const char *folder)
{
    const uint64_t before = mk_reader_epoch(m);

    for (uint64_t epoch = before; folder != NULL && mk_reader_epoch(m) == epoch; epoch++) {
        struct mk_roster_change change;
        struct mk_arena a = {0};

        if (rosters_read(e, &change, rosters_path(folder, mk_reader_roster(m, epoch), &a), &a))
            mk_reader_learn(m, &change, NULL);
        mk_arena_done(&a);
    }
    return mk_reader_epoch(m) > before;
}

static const char *rosters_successor_path(const char *folder, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/successor", folder);
}

/** What is stored of one deployment. */
struct rosters_stage {
    const char *folder;
    struct mk_roster first, last;
    struct mk_trust trust;          /* of the last */
    struct mk_roster_change change; /* the first one, if the two differ */
    const struct mk_carried *carried;
    const struct rosters_stage *next;
};

static void rosters_read_stage(struct mk_env *e, struct rosters_stage *io, struct mk_arena *a)
{
    struct mk_roster_change change;
    struct mk_buf pc = {0};

    io->last = io->first;
    if (io->folder == NULL)
        return;
    while (rosters_read(e, &change, rosters_path(io->folder, &io->last, a), a) &&
           mk_trust_check_change(&io->trust, &change, &io->last, NULL) == 0) {
        if (io->last.epoch == io->first.epoch)
            io->change = change;
        io->last = change.roster;
    }
    /* The file may be missing. */
    (void)mk_files_read(e, &pc, rosters_successor_path(io->folder, a), 0, CHANGE_MAX, NULL);
    io->carried = mk_decode_in(a, &mk_carried_type, mk_arena_keep_bytes(a, &pc));
    if (io->carried != NULL && mk_carried_follows(io->carried, &io->last, &io->trust, NULL) != 0)
        io->carried = NULL;
}

/* That deployment and its successors. */
static const struct rosters_stage *rosters_stages(struct mk_env *e, struct mk_id origin,
                                                  struct mk_roster first, struct mk_trust trust,
                                                  struct mk_arena *a)
{
    const struct rosters_stage *all = NULL, **end = &all;

    for (size_t i = 0; i <= MK_CARRY_STEPS_MAX; i++) {
        struct rosters_stage *s = mk_arena_take(a, sizeof *s);

        *s = (struct rosters_stage){rosters_folder(e, origin, &first, a), first, .trust = trust};
        rosters_read_stage(e, s, a);
        *end = s;
        end = &s->next;
        if (s->carried == NULL)
            break;
        first = s->carried->carry.founding.roster;
        trust = mk_trust_join(&s->trust, &s->carried->carry.trust);
    }
    return all;
}

/* The first one from s on whose roster has changed, or NULL. */
static const struct rosters_stage *rosters_changed(const struct rosters_stage *s)
{
    while (s != NULL && s->last.epoch == s->first.epoch)
        s = s->next;
    return s;
}

/* Until then the old members are as good as the new ones, and may have restored an old backup. */
bool mk_bond_stored_successor(const struct mk_bond *b, struct mk_buf *ret)
{
    struct mk_env *e = b->network->env;
    struct mk_arena a = {0};
    const char *folder = rosters_bond_folder(b, &a);
    const struct rosters_stage *s = NULL;
    bool has;

    if (folder != NULL && mk_files_exists(e, rosters_successor_path(folder, &a), 0))
        s = rosters_stages(e, b->origin, b->component.roster, b->component.trust, &a);
    has = s != NULL && rosters_changed(s->next) != NULL;
    if (has)
        mk_encode(ret, &mk_carried_type, s->carried);
    mk_arena_done(&a);
    return has;
}

void mk_bond_store_successor(struct mk_bond *b, const struct mk_carried *c)
{
    struct mk_arena a = {0};
    const char *folder = rosters_bond_folder(b, &a);
    struct rosters_stage s = {folder, b->component.roster, .trust = b->component.trust};

    rosters_read_stage(b->network->env, &s, &a);
    /* A reader works without this memory. */
    if (folder != NULL && (s.carried == NULL || !mk_id_eq(&s.carried->carry.founding.deployment,
                                                          &c->carry.founding.deployment)))
        (void)mk_files_write(b->network->env, rosters_successor_path(folder, &a), 0,
                             mk_encode_in(&a, &mk_carried_type, c), NULL);
    mk_arena_done(&a);
}

void mk_bond_recall_rosters(struct mk_bond *b)
{
    struct mk_env *e = b->network->env;
    const bool is_stored =
        mk_max(b->stored_epoch, b->component.roster.epoch) >= mk_reader_epoch(b->memory);
    struct mk_arena a = {0};

    b->recalled_ns = mk_now(e);
    b->recalled |= rosters_follow(e, b->memory, rosters_bond_folder(b, &a));
    if (is_stored) /* or the bond would write back a chain that is being deleted */
        b->stored_epoch = mk_reader_epoch(b->memory);
    mk_arena_done(&a);
}

/* A command that starts together with the nodes reads the old chain before they have deleted it. */
void mk_bond_drop_deleted_rosters(struct mk_bond *b)
{
    struct mk_arena a = {0};

    if (b->recalled && b->version == 0 && b->hosts.n == 0 &&
        !mk_files_exists(b->network->env,
                         rosters_path(rosters_bond_folder(b, &a), &b->component.roster, &a), 0) &&
        mk_reader_drop_unused(b->memory, &b->reference.trust)) {
        b->recalled = b->contradicted = false;
        b->stored_epoch = 0;
        b->dropped_rosters++;
    }
    mk_arena_done(&a);
}

void mk_rosters_forget(struct mk_env *e, struct mk_str file, const struct mk_roster *first)
{
    struct mk_arena a = {0};
    const char *folder = rosters_folder(e, mk_env_folder_id(e, file), first, &a);
    struct mk_roster_change change = {.roster = *first};

    if (folder != NULL)
        mk_files_remove(e, rosters_successor_path(folder, &a), 0);
    for (bool goes_on = folder != NULL; goes_on;) {
        const char *path = rosters_path(folder, &change.roster, &a);
        const uint64_t epoch = change.roster.epoch;

        goes_on = rosters_read(e, &change, path, &a) && change.roster.epoch > epoch;
        mk_files_remove(e, path, 0);
    }
    mk_arena_done(&a);
}

/* Returns whether the stored chain continues as the bond's does. Former members can sign a second
 * chain, so a valid change gives way only to one that the later hosts have confirmed. */
static bool rosters_store(struct mk_bond *b, const char *folder, uint64_t epoch, struct mk_arena *a)
{
    const struct mk_roster_change *ours = mk_reader_change(b->memory, epoch);
    const struct mk_roster *ended = mk_reader_roster(b->memory, epoch - 1);
    const char *path = rosters_path(folder, ended, a);
    struct mk_trust trust = *mk_reader_trust(b->memory);
    struct mk_roster_change stored;

    if (rosters_read(b->network->env, &stored, path, a) &&
        mk_trust_check_change(&trust, &stored, ended, NULL) == 0) {
        const struct mk_id x = mk_roster_id(&stored.roster), y = mk_roster_id(&ours->roster);

        if (mk_id_eq(&x, &y) || b->hosts.n == 0)
            return mk_id_eq(&x, &y);
    }
    /* A reader works without this memory. */
    (void)mk_files_write(b->network->env, rosters_index_path(b->network->env, ended, a), 0,
                         MK_BYTES(folder + strlen(folder) - CHAIN_DIGITS, CHAIN_DIGITS), NULL);
    return mk_files_write(b->network->env, path, 0, mk_encode_in(a, &mk_roster_change_type, ours),
                          NULL) == 0;
}

void mk_bond_store_rosters(struct mk_bond *b)
{
    const uint64_t newest = mk_reader_epoch(b->memory);
    uint64_t epoch = mk_max(b->stored_epoch, b->component.roster.epoch);
    struct mk_arena a = {0};
    const char *folder;

    if (epoch >= newest || !mk_reader_is_confirmed(b->memory))
        return;
    folder = rosters_bond_folder(b, &a);
    while (folder != NULL && epoch < newest && rosters_store(b, folder, epoch + 1, &a))
        epoch++;
    b->stored_epoch = newest; /* also after a failure: the store may be read-only */
    mk_arena_done(&a);
}

void mk_bond_compare_rosters(struct mk_bond *b)
{
    struct mk_env *e = b->network->env;
    const struct mk_roster *newest;
    struct mk_roster_change change;
    struct mk_arena a = {0};
    struct mk_trust trust;
    const char *other;

    if (b->memory == NULL || !mk_reader_has_present_head(b->memory))
        return;
    newest = mk_reader_roster(b->memory, mk_reader_epoch(b->memory));
    trust = *mk_reader_trust(b->memory);
    other = rosters_other_folder(e, rosters_bond_folder(b, &a), newest, &a);
    if (other != NULL && rosters_read(e, &change, rosters_path(other, newest, &a), &a) &&
        mk_trust_check_change(&trust, &change, newest, NULL) == 0)
        mk_fault(&b->network->roster_warning, 0, ENDED_ELSEWHERE, other);
    mk_arena_done(&a);
}

struct mk_fault mk_network_roster_warning(struct mk_network *n)
{
    mk_list_each_of (struct mk_bond, b, &n->bonds, node)
        mk_bond_compare_rosters(b);
    return n->roster_warning;
}

static bool rosters_first_is_linked(const struct mk_bond *b)
{
    for (size_t i = 0; i < b->component.roster.peers.n; i++) {
        if (mk_net_link(b->network->net, &b->component.roster.peers.v[i]) != NULL)
            return true;
    }
    return false;
}

struct mk_fault mk_bond_advice(const struct mk_bond *b)
{
    struct mk_fault advice = {{0}};
    struct mk_arena a = {0};

    if (b->bound && b->component.n_through > 0 && mk_bond_origin(b).n > 0 &&
        !mk_reader_has_present_head(b->memory)) {
        mk_fault(&advice, 0,
                 "the state has moved to a new deployment (a replica needs the new file; until it "
                 "has that, read without it); ");
        return advice;
    }
    if (!b->bound || mk_reader_has_present_head(b->memory) || !rosters_first_is_linked(b))
        return advice;
    if (!mk_reader_is_confirmed(b->memory))
        mk_fault(&advice, 0,
                 "the society's later hosts have not confirmed the host that answers (if they are "
                 "lost, fork the society); ");
    /* The stored rosters keep former members out, and are not why present ones are slow. */
    if (b->hosts.n > 0 || !b->recalled || (mk_bond_linked(b) > 0 && !b->contradicted))
        return advice;
    mk_fault(&advice, 0,
             "epoch %" PRIu64 " is known from earlier (only if the owners say that they "
             "restored the committee or founded it anew, delete %s); ",
             mk_reader_epoch(b->memory), rosters_bond_folder(b, &a));
    mk_arena_done(&a);
    return advice;
}

int mk_reference_advance(struct mk_env *e, struct mk_reference *io, struct mk_arena *a)
{
    const struct mk_reader_hosts hosts = mk_reader_hosts_of(io->hosts);
    struct mk_reader_memory *m;
    bool moved, confirmed;

    if (!io->has_version0)
        return 0;
    m = mk_reader_memory_new(&io->roster);
    mk_reader_raise_trust(m, &io->trust);
    mk_reader_require_hosts(m, &hosts);
    moved =
        rosters_follow(e, m, rosters_folder(e, mk_env_folder_id(e, io->origin), &io->roster, a));
    confirmed = mk_reader_is_confirmed(m);
    if (moved && confirmed) {
        mk_datum_copy(&io->roster, &mk_roster_type, mk_reader_roster(m, mk_reader_epoch(m)), a);
        io->trust = *mk_reader_trust(m);
        io->operator_ = (struct mk_opt_peer){0};
    }
    mk_reader_memory_free(m);
    return confirmed ? 0 : MK_ESTALE;
}

/* mk_reader_check() knows only the heads of surfaces, so it refuses any answer of an ended epoch.
 */
static int rosters_check_proof(const struct mk_reader_memory *m, const struct mk_proof *p,
                               struct mk_fault *reterr)
{
    const struct mk_roster *signers = mk_reader_roster(m, p->certificate.head.epoch);
    const struct mk_roster_change *end = mk_reader_change(m, p->certificate.head.epoch + 1);
    int rv;

    if (p->kind != MK_PROOF_KIND_ANSWER || signers == NULL || end == NULL)
        return mk_reader_check(m, &p->certificate, reterr);
    rv = mk_trust_check_certificate(mk_reader_trust(m), &p->certificate, signers, reterr);
    return rv != 0 ? rv : mk_ancestry_check_before(p, end, reterr);
}

static bool rosters_contradict(struct mk_env *e, const char *folder, const struct mk_roster *first,
                               const struct mk_proof *p, struct mk_fault *ret_why)
{
    struct mk_reader_memory *m = mk_reader_memory_new(first);
    bool contradict = false;

    if (rosters_follow(e, m, folder)) {
        for (size_t i = 0; i < p->chain.n; i++)
            mk_reader_learn(m, &p->chain.v[i], NULL);
        contradict = rosters_check_proof(m, p, ret_why) != 0;
    }
    mk_reader_memory_free(m);
    return contradict;
}

static int rosters_refuse(const char *folder, const struct mk_fault *why, struct mk_fault *reterr)
{
    return mk_fault_from(reterr, MK_ESIGNATURE, why,
                         "it contradicts the roster changes that are stored in %s; %s", folder,
                         why->text);
}

/* The proof is of the deployment s. */
static int rosters_check_within(struct mk_env *e, struct mk_fault *ret_warning,
                                const struct rosters_stage *s, const struct mk_proof *p,
                                struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    const struct rosters_stage *later = rosters_changed(s->next);
    const bool has_changes = p->chain.n > 0 && head->epoch > s->first.epoch;
    const char *other = rosters_other_folder(
        e, s->folder, has_changes ? &p->chain.v[p->chain.n - 1].roster : &s->first, a);
    struct mk_fault why;

    if (rosters_contradict(e, s->folder, &s->first, p, &why))
        return rosters_refuse(s->folder, &why, reterr);
    if (later != NULL && mk_ancestry_check_before(p, &later->change, &why) != 0)
        return rosters_refuse(later->folder, &why, reterr);
    if (rosters_contradict(e, other, &s->first, p, &why))
        mk_fault(ret_warning, 0, ENDED_ELSEWHERE, other);
    return 0;
}

/* The proof is of a deployment before all that are stored, or it must descend from the newest
 * roster. Former members could sign a second successor. */
static int rosters_check_beyond(const struct rosters_stage *all, const struct mk_proof *p,
                                struct mk_reference anchor, struct mk_fault *reterr)
{
    const struct rosters_stage *oldest = rosters_changed(all), *newest = oldest;
    struct mk_fault why;

    if (oldest == NULL || mk_ancestry_check_before(p, &oldest->change, &why) == 0)
        return 0;
    while (rosters_changed(newest->next) != NULL)
        newest = rosters_changed(newest->next);
    anchor.roster = newest->last;
    anchor.trust = newest->trust;
    anchor.ancestry.n = 0;
    return mk_proof_is_anchored(p, &anchor) ? 0 : rosters_refuse(newest->folder, &why, reterr);
}

int mk_proof_check_stored(struct mk_env *e, struct mk_fault *ret_warning, const struct mk_proof *p,
                          const struct mk_reference *anchor, struct mk_fault *reterr)
{
    const struct mk_id origin = mk_env_folder_id(e, anchor->origin);
    const struct rosters_stage *all = NULL, *s;
    struct mk_reference moved = *anchor;
    struct mk_arena a = {0};
    int rv = 0;

    if (anchor->has_version0)
        all = rosters_stages(e, origin, anchor->roster, anchor->trust, &a);
    for (s = all; s != NULL && !mk_id_eq(&s->first.deployment, &p->certificate.head.deployment);)
        s = s->next;
    if (s == NULL && mk_ancestry_move_anchor(&moved, p, &a, NULL) == 0) {
        rv = rosters_check_beyond(all, p, *anchor, reterr);
        s = rosters_stages(e, origin, moved.roster, moved.trust, &a);
    } else if (s == NULL && p->record.some) {
        s = rosters_stages(e, origin, p->record.v.roster, (struct mk_trust){0}, &a);
    }
    if (rv == 0 && s != NULL)
        rv = rosters_check_within(e, ret_warning, s, p, &a, reterr);
    mk_arena_done(&a);
    return rv;
}
