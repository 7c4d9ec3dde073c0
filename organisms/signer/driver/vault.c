/* vault.c - this member's share file. Key derivation and writing happen off the loop.
 *
 * A file that cannot be opened is never replaced: the member reports it and tries again. */
#include "signer/driver/driver.h"

#include <mosaik/text.h>
#include <inttypes.h>
#include <mosaik/files.h>
#include <string.h>

#define VAULT_DRIVER(p, member) mk_container_of(p, struct signer_driver, vault.member)

static void vault_fail(struct signer_driver *d, const char *why)
{
    signer_warn(d, "the share file: %s", why);
    d->vault.retry_ms = mk_host_time_ms(d->host) + SIGNER_RETRY_MS;
}

/* The default name is the twin's, which the signer can compute too. */
void signer_vault_start(struct signer_driver *d)
{
    struct signer_vault *v = &d->vault;

    v->loop = mk_host_loop(d->host);
    v->flags = MK_FILES_SECRET | (d->settings.share.some ? 0 : MK_FILES_OWN);
    v->path = d->settings.share.some
                  ? d->settings.share.v.p
                  : mk_files_join(&d->arena, "shares", mk_str_of(MK_HEX(&d->m->twin)));
}

void signer_vault_close(struct signer_driver *d)
{
    struct signer_vault *v = &d->vault;

    mk_work_cancel(&v->work);
    mk_process_close(&v->password);
    mk_buf_done(&v->text);
    mk_buf_wipe(&v->secret);
    mk_wipe(&v->lock, sizeof v->lock);
    mk_wipe(&v->shares, sizeof v->shares);
    v->state = SIGNER_VAULT_CLOSED;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void vault_unlock(struct mk_work *w)
{
    struct signer_vault *v = mk_container_of(w, struct signer_vault, work);

    v->status = threshold_lock_derive(&v->lock, mk_buf_bytes(&v->secret), &v->fault);
    if (v->status == 0 && v->text.n > 0)
        v->status = threshold_shares_open(&v->lock, &v->shares, mk_buf_bytes(&v->text), &v->fault);
}

static void vault_give_up(struct signer_driver *d, const char *why)
{
    vault_fail(d, why);
    signer_vault_close(d);
}

static void vault_unlocked(struct mk_work *w)
{
    struct signer_driver *d = VAULT_DRIVER(w, work);
    struct signer_vault *v = &d->vault;
    struct threshold_share_file *f = &v->shares.file;
    bool own = mk_id_eq(&f->deployment, &d->key->deployment);

    mk_buf_wipe(&v->secret);
    signer_wake(d);
    if (v->status != 0 || (v->text.n > 0 && !own && !mk_id_eq(&f->deployment, &d->m->twin))) {
        vault_give_up(d, v->status != 0 ? v->fault.text
                                        : "it is another deployment's; give each its own `share`");
        return;
    }
    if (!own) {
        *f = (struct threshold_share_file){d->key->deployment,
                                           d->key->content.scheme,
                                           d->key->content.key,
                                           {v->shares.held, f->held.n}};
        v->dirty = v->text.n > 0;
    }
    v->state = SIGNER_VAULT_OPEN;
    d->trouble.text[0] = '\0';
}

static void vault_begin_unlock(struct signer_vault *v)
{
    v->work = (struct mk_work){vault_unlock, vault_unlocked};
    mk_work_start(v->loop, &v->work);
}

static void vault_password_line(struct mk_process *p, struct mk_str line, int status)
{
    struct signer_vault *v = mk_container_of(p, struct signer_vault, password);
    struct mk_bytes password = signer_password_of(mk_str_bytes(line));

    if (status == 0 && v->secret.n == 0)
        mk_buf_put(&v->secret, password.p, password.n);
}

static void vault_password_end(struct mk_process *p, int status)
{
    struct signer_driver *d = VAULT_DRIVER(p, password);

    mk_process_close(p);
    if (status == 0 && d->vault.secret.n > 0)
        vault_begin_unlock(&d->vault);
    else
        vault_give_up(d, "password_command failed or printed nothing");
}

struct mk_bytes signer_password_of(struct mk_bytes text)
{
    size_t n = 0;

    text = mk_without_bom(text);
    while (n < text.n && text.p[n] != '\r' && text.p[n] != '\n')
        n++;
    return n == 0 ? MK_BYTES("", 0) : MK_BYTES(text.p, n);
}

/* Reads how the file is locked, or decides it for a new one. */
static int vault_read(struct signer_vault *v, bool by_password, struct mk_fault *reterr)
{
    int rv = mk_files_read(v->loop, &v->text, v->path, v->flags, THRESHOLD_SHARE_FILE_MAX, reterr);

    if (rv == MK_ENOTFOUND) {
        if (by_password)
            v->lock = (struct threshold_lock){THRESHOLD_ARGON2_KIB, THRESHOLD_ARGON2_PASSES};
        mk_entropy(v->loop, v->lock.salt, sizeof v->lock.salt);
        return 0;
    }
    if (rv == 0)
        rv = threshold_lock_parse(&v->lock, mk_buf_bytes(&v->text), reterr);
    if (rv == 0 && by_password != (v->lock.kib > 0))
        return mk_fault(reterr, MK_EINVALID,
                        "it is locked with a %s; `coalition signer share passwd` changes that",
                        by_password ? "key" : "password");
    return rv;
}

static int vault_open(struct signer_driver *d, struct mk_fault *reterr)
{
    const struct signer_settings *s = &d->settings;
    struct signer_vault *v = &d->vault;
    int rv = vault_read(v, s->password_command.some, reterr);

    v->state = SIGNER_VAULT_OPENING;
    if (rv != 0)
        return rv;
    if (s->password_command.some) {
        v->password = (struct mk_process){vault_password_line, vault_password_end};
        return mk_process_open(v->loop, &v->password, s->password_command.v.p, '\n',
                               SIGNER_SECRET_FILE_MAX, reterr);
    }
    if (s->key_file.some)
        rv = mk_files_read(v->loop, &v->secret, s->key_file.v.p, MK_FILES_SECRET,
                           SIGNER_SECRET_FILE_MAX, reterr);
    else
        mk_host_secret(d->host, SIGNER_VAULT_LABEL, 0,
                       mk_buf_grow(&v->secret, sizeof(struct mk_id)));
    if (rv == 0 && v->secret.n < SIGNER_KEY_FILE_MIN)
        rv = mk_fault(reterr, MK_EINVALID, "key_file needs at least %u random bytes",
                      SIGNER_KEY_FILE_MIN);
    if (rv == 0)
        vault_begin_unlock(v);
    return rv;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void vault_write(struct mk_work *w)
{
    struct signer_vault *v = mk_container_of(w, struct signer_vault, work);

    v->status = mk_files_write(v->loop, v->path, v->flags, mk_buf_bytes(&v->text), &v->fault);
}

static void vault_written(struct mk_work *w)
{
    struct signer_driver *d = VAULT_DRIVER(w, work);

    d->vault.writing = false;
    if (d->vault.status != 0) {
        d->vault.dirty = true;
        vault_fail(d, d->vault.fault.text);
    }
    signer_wake(d);
}

static void vault_save(struct signer_vault *v)
{
    uint8_t fresh[32];

    mk_entropy(v->loop, fresh, sizeof fresh);
    mk_buf_clear(&v->text);
    threshold_shares_seal(&v->lock, &v->text, &v->shares.file, fresh);
    v->dirty = false;
    v->writing = true;
    v->work = (struct mk_work){vault_write, vault_written};
    mk_work_start(v->loop, &v->work);
}

bool signer_vault_durable(const struct signer_vault *v)
{
    return v->state == SIGNER_VAULT_OPEN && !v->dirty && !v->writing;
}

/* --- its content ------------------------------------------------------------------------------ */

static void vault_drop(struct signer_vault *v, size_t i)
{
    size_t n = --v->shares.file.held.n;

    memmove(&v->shares.held[i], &v->shares.held[i + 1], (n - i) * sizeof *v->shares.held);
    mk_wipe(&v->shares.held[n], sizeof *v->shares.held);
    v->dirty = true;
}

/* Shares of attempts that seem to have failed stay until an epoch is settled: a lying leader may
 * have shown the others their success. The first in the file is the one in force. */
void signer_vault_keep(struct signer_driver *d, uint64_t epoch, unsigned holder,
                       const struct mk_scalar *share)
{
    struct threshold_shares *s = &d->vault.shares;
    struct threshold_held held = {epoch, (uint16_t)holder};
    bool there = false;

    mk_scalar_encode(d->key->suite, held.share.b, share);
    for (size_t i = 0; i < s->file.held.n; i++)
        there |= s->held[i].epoch == epoch &&
                 mk_secret_eq(&s->held[i].share, &held.share, sizeof held.share);
    if (!there) {
        if (s->file.held.n == THRESHOLD_HELD_MAX)
            vault_drop(&d->vault, 1);
        s->held[s->file.held.n++] = held;
        d->vault.dirty = true;
        signer_wake(d);
    }
    mk_wipe(&held, sizeof held);
}

void signer_vault_erase(struct signer_driver *d, uint64_t through_epoch)
{
    struct threshold_shares *s = &d->vault.shares;

    for (size_t i = s->file.held.n; i-- > 0;)
        if (s->held[i].epoch <= through_epoch)
            vault_drop(&d->vault, i);
    if (s->file.held.n > 0)
        return;
    mk_wipe(&s->file.work, sizeof s->file.work);
    mk_wipe(&d->share, sizeof d->share);
    d->holder = 0;
    signer_warn(d, "others hold the key now; this member's share is erased");
    signer_wake(d);
}

void signer_vault_select(struct signer_driver *d, const struct signer_record *r)
{
    unsigned holder = threshold_number(r->holders, mk_host_peer(d->host));
    struct mk_point expected = signer_public_share(d->key->suite, r, holder);
    struct threshold_shares *s = &d->vault.shares;
    size_t at = 0, n = s->file.held.n;

    while (at < n && (s->held[at].epoch != r->epoch ||
                      mk_scalar_decode(d->key->suite, &d->share, s->held[at].share.b) != 0 ||
                      !threshold_is_logarithm(d->key->suite, &d->share, &expected)))
        at++;
    d->vault.selected = r->transcript;
    d->holder = at < n ? holder : 0;
    d->trouble.text[0] = '\0';
    if (at == n && holder != 0 && mk_host_founded(d->host) && mk_host_marker(d->host).n == 0)
        signer_warn(d,
                    "share of epoch %" PRIu64 ", present %" PRIu64
                    "; `coalition signer reshare` gives this member a new one",
                    s->held[0].epoch, r->epoch);
    for (size_t i = n; at < n && i-- > 0;)
        if (i != at && s->held[i].epoch <= r->epoch)
            vault_drop(&d->vault, i);
}

void signer_vault_step(struct signer_driver *d)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    const struct signer_attempt *attempt = &d->m->state.attempt;
    struct signer_vault *v = &d->vault;
    struct threshold_opt_work *work = &v->shares.file.work;
    struct mk_fault fault;

    if (v->state == SIGNER_VAULT_CLOSED && signer_is_due(d, v->retry_ms) &&
        vault_open(d, &fault) != 0)
        vault_give_up(d, fault.text);
    if (v->state != SIGNER_VAULT_OPEN)
        return;
    if (r != NULL && !mk_id_eq(&r->transcript, &v->selected))
        signer_vault_select(d, r);
    if (work->some && work->v.attempt < attempt->number + !attempt->running) {
        mk_wipe(work, sizeof *work); /* so that the log of that ceremony opens nothing any more */
        v->dirty = true;
    }
    if (v->dirty && !v->writing && signer_is_due(d, v->retry_ms))
        vault_save(v);
}
