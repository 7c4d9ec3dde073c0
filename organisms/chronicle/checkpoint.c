/* checkpoint.c - the committee's checkpoints, and whose cosignatures make one valid. */
#include "chronicle/audit.h"
#include "chronicle/log.h"

#include <inttypes.h>
#include <mosaik/roster.h>
#include <stdio.h>

static struct mk_str checkpoint_origin(char out[CHRONICLE_KEY_NAME_MAX], const struct mk_id *module)
{
    snprintf(out, CHRONICLE_KEY_NAME_MAX, CHRONICLE_ORIGIN "%s", MK_HEX(module));
    return mk_str_of(out);
}

struct tlog_key chronicle_cosigner(char name[CHRONICLE_KEY_NAME_MAX], const struct mk_id *module,
                                   const struct mk_peer *peer)
{
    size_t n = checkpoint_origin(name, module).n;

    name[n] = '/';
    mk_peer_hex(peer, name + n + 1);
    return (struct tlog_key){mk_str_of(name), TLOG_COSIGNATURE, MK_ID_BYTES(peer)};
}

void chronicle_checkpoint_put(struct mk_buf *out, const struct chronicle_log *l, uint64_t size,
                              const struct chronicle_cosignature *v, size_t n)
{
    char name[CHRONICLE_KEY_NAME_MAX];

    tlog_checkpoint_put(out, &(struct tlog_checkpoint){checkpoint_origin(name, &l->module), size,
                                                       chronicle_log_root(l, size)});
    if (n > 0)
        mk_buf_put_u8(out, '\n');
    for (size_t i = 0; i < n; i++) {
        struct tlog_key key = chronicle_cosigner(name, &l->module, &v[i].peer);

        tlog_cosignature_put(out, &key, v[i].unix_s, &v[i].signature);
    }
}

const struct mk_roster *chronicle_roster_after(const struct mk_roster *first,
                                               struct mk_proof_chain changes, size_t n)
{
    return n > 0 ? &changes.v[n - 1].roster : first;
}

static size_t checkpoint_signers(const struct tlog_note *note, const struct mk_roster *r)
{
    char name[CHRONICLE_KEY_NAME_MAX];
    size_t n = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        struct tlog_key key = chronicle_cosigner(name, &r->deployment, &r->peers.v[i]);

        n += tlog_note_verify(note, &key) == 0;
    }
    return n;
}

/** A change states the stream's last head under the roster that it replaces; under a trust, among
 * others. */
static bool checkpoint_was_in_office(const struct mk_roster_change *end, const struct mk_id *stream,
                                     uint64_t size)
{
    for (size_t i = 0; i < end->heads.n; i++) {
        const struct mk_head *h = &end->heads.v[i];

        if ((end->heads.n == 1 || mk_id_is_zero(stream) || mk_id_eq(&h->surface, stream)) &&
            size <= h->index)
            return true;
    }
    return false;
}

int chronicle_checkpoint_check(struct mk_str text, const struct mk_roster *first,
                               const struct chronicle_committee *known,
                               struct mk_proof_chain changes, struct mk_fault *reterr)
{
    const struct mk_roster *r = first;
    struct mk_trust trust = known->trust;
    char origin[CHRONICLE_KEY_NAME_MAX];
    struct tlog_checkpoint c;
    struct tlog_note note;
    bool valid = false;
    size_t signers;

    if (first->peers.n == 0)
        return mk_fault(reterr, MK_EINVALID,
                        "the file states no committee of its Chronicle; use the directory of "
                        "`coalition up`, or give the operator's record with --deployment");
    if (tlog_note_parse(&note, text, reterr) != 0 ||
        tlog_checkpoint_parse(&c, note.text, reterr) != 0)
        return MK_ESIGNATURE;
    if (!mk_str_eq(c.origin, checkpoint_origin(origin, &first->deployment)))
        return mk_fault(reterr, MK_ESIGNATURE, "the checkpoint is of another log than %s", origin);
    for (size_t i = 0; i < changes.n; r = &changes.v[i++].roster) {
        if (mk_trust_check_change(&trust, &changes.v[i], r, reterr) != 0)
            return MK_ESIGNATURE;
        valid = valid || (checkpoint_was_in_office(&changes.v[i], &known->stream, c.size) &&
                          checkpoint_signers(&note, r) >= mk_roster_majority(r));
    }
    signers = checkpoint_signers(&note, r);
    if (!valid && signers < mk_roster_majority(r))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "%zu of the %zu members of epoch %" PRIu64 " cosigned the checkpoint",
                        signers, r->peers.n, r->epoch);
    return 0;
}
