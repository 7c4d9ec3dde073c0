/* journal.c - the journal's file: one datum and its Keccak-256, replaced atomically. */
#include "evm/journal.h"

#include <internal/assert.h>
#include <coalition/service.h>
#include <mosaik/files.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define JOURNAL_VERSION 1u
#define JOURNAL_FILE_MAX (256u << 20)
#define JOURNAL_ENTRIES_KEPT 1024u /* on a chain that stops finalizing */
#define JOURNAL_LAG_MS (5 * COA_MINUTE_MS)
#define JOURNAL_RESUME_MS (30 * COA_DAY_MS)

MK_SEQ_DEFINE(evm_attempts, mk_blob, EVM_ATTEMPTS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(evm_entry, "JournalEntry", EVM_ENTRY_TABLE)
MK_SEQ_DECLARE(evm_entries, evm_entry)
MK_SEQ_DEFINE(evm_entries, evm_entry, 1u << 20, 0)
#define JOURNAL_FILE_TABLE(F, S) \
    F(S, mk_u8, version)         \
    F(S, mk_id, genesis)         \
    F(S, evm_entries, entries)
MK_STRUCT_DECLARE(evm_journal_file, JOURNAL_FILE_TABLE)
MK_STRUCT_DEFINE(evm_journal_file, "TransactionJournal", JOURNAL_FILE_TABLE)

bool evm_journal_fits_beside(const char *account_file, const char *folder)
{
    const struct mk_str path = mk_str_of(account_file);
    struct mk_arena a = {0};
    struct stat st;
    bool fits;

    if (mk_str_is(path, "-") || mk_str_is(path, "/dev/stdin") || mk_str_starts(path, "/dev/fd/"))
        return false;
    if (stat(account_file, &st) != 0 || access(folder, F_OK) == 0)
        return true;
    fits = S_ISREG(st.st_mode) && access(mk_files_beside(&a, account_file, MK_STR(".")), W_OK) == 0;
    mk_arena_done(&a);
    return fits;
}

static int journal_damaged(const struct evm_journal *j, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ECORRUPT,
                    "%s is damaged or from a newer version; check the account's recent "
                    "transactions before you remove it, or a repeated command may pay again",
                    j->path != NULL ? j->path : "the journal");
}

static int journal_read(const struct evm_journal *j, struct mk_buf *out, struct mk_fault *reterr)
{
    struct mk_fault why;
    const int rv = mk_files_read(j->env, out, j->path, 0, JOURNAL_FILE_MAX, &why);

    if (rv == 0 && out->n == 0) /* no journal is saved empty, so its entries were lost */
        return journal_damaged(j, reterr);
    return rv == 0 || rv == MK_ENOTFOUND ? 0 : mk_fault_from(reterr, MK_EIO, &why, "%s", why.text);
}

static bool journal_decode(struct evm_journal_file *ret, struct mk_bytes file, struct mk_arena *a)
{
    const struct mk_bytes body = {file.p, mk_sub_sat(file.n, sizeof(struct evm_word))};
    const struct evm_word sum = evm_keccak(body);
    struct evm_tx tx;

    if (body.n == 0 || memcmp(sum.b, file.p + body.n, sizeof sum.b) != 0 ||
        mk_decode(ret, &evm_journal_file_type, body, a, NULL) != 0)
        return false;
    for (size_t i = 0; i < ret->entries.n; i++) {
        const struct evm_entry *entry = &ret->entries.v[i];

        for (size_t k = 0; k < entry->attempts.n; k++)
            if (evm_tx_decode(&tx, NULL, entry->attempts.v[k], NULL) != 0 ||
                tx.nonce != entry->nonce)
                return false;
    }
    return ret->version == JOURNAL_VERSION;
}

int evm_journal_load(struct evm_journal *j, struct mk_fault *reterr)
{
    struct evm_journal_file file = {0};

    mk_arena_done(&j->arena);
    j->n = 0;
    if (j->path != NULL) {
        int rv;

        mk_buf_clear(&j->stored);
        rv = journal_read(j, &j->stored, reterr);
        if (rv != 0)
            return rv;
    }
    if (j->stored.n > 0 &&
        !journal_decode(&file, mk_arena_bytes(&j->arena, mk_buf_bytes(&j->stored)), &j->arena))
        return journal_damaged(j, reterr);
    j->v = mk_arena_take(&j->arena, (file.entries.n + 1) * sizeof *j->v);
    /* A development chain that was started again has the same id, and none of these. */
    if (mk_id_is_zero(&j->genesis))
        j->genesis = file.genesis;
    else if (!mk_id_is_zero(&file.genesis) && !mk_id_eq(&file.genesis, &j->genesis))
        return 0;
    for (; j->n < file.entries.n; j->n++)
        j->v[j->n] = file.entries.v[j->n];
    return 0;
}

static int journal_write(const struct evm_journal *j, struct mk_bytes content,
                         struct mk_fault *reterr)
{
    struct mk_fault why;
    const int rv = mk_files_write(j->env, j->path, MK_FILES_SECRET, content, &why);

    if (rv == 0)
        return 0;
    return mk_fault_from(
        reterr, rv, &why,
        "%s; make the journal's folder writable, or copy it and set `journal` in %s.toml", why.text,
        j->lock_path);
}

static int journal_replace(const struct evm_journal *j, struct mk_bytes content,
                           struct mk_fault *reterr)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    const int lock = open(j->lock_path, flags); /* tidy: ok, a simulated disk needs no lock */
    struct mk_buf present = {0};
    int rv = lock < 0 && errno != ENOENT ? MK_EIO : 0;

    while (rv == 0 && lock >= 0 && flock(lock, LOCK_EX) != 0 && errno == EINTR)
        continue;
    if (rv != 0)
        mk_fault(reterr, rv, "%s: %s", j->lock_path, strerror(errno));
    else
        rv = journal_read(j, &present, reterr);
    if (rv == 0 && !mk_bytes_eq(mk_buf_bytes(&present), mk_buf_bytes(&j->stored)))
        rv = mk_fault(reterr, MK_EINUSE, "another process is sending from this account");
    if (rv == 0)
        rv = journal_write(j, content, reterr);
    if (lock >= 0)
        close(lock);
    mk_buf_done(&present);
    return rv;
}

int evm_journal_save(struct evm_journal *j, struct mk_fault *reterr)
{
    const struct evm_journal_file file = {JOURNAL_VERSION, j->genesis, {j->v, j->n}};
    struct mk_buf content = {0};
    struct evm_word sum;
    int rv = 0;

    if (j->n == 0 && j->stored.n == 0)
        return 0;
    mk_encode(&content, &evm_journal_file_type, &file);
    sum = evm_keccak(mk_buf_bytes(&content));
    mk_buf_put(&content, sum.b, sizeof sum.b);
    if (j->path != NULL && !mk_bytes_eq(mk_buf_bytes(&content), mk_buf_bytes(&j->stored)))
        rv = journal_replace(j, mk_buf_bytes(&content), reterr);
    if (rv == 0) {
        mk_buf_clear(&j->stored);
        mk_buf_put(&j->stored, content.p, content.n);
    }
    mk_buf_done(&content);
    return rv;
}

void evm_journal_done(struct evm_journal *j)
{
    mk_buf_done(&j->stored);
    mk_arena_done(&j->arena);
    j->n = 0;
}

struct evm_entry *evm_journal_at(const struct evm_journal *j, uint64_t nonce)
{
    for (size_t i = 0; i < j->n; i++)
        if (j->v[i].nonce == nonce)
            return &j->v[i];
    return NULL;
}

struct evm_entry *evm_journal_add(struct evm_journal *j, const struct evm_entry *entry)
{
    j->v[j->n] = *entry;
    return &j->v[j->n++];
}

void evm_journal_remove(struct evm_journal *j, struct evm_entry *entry)
{
    j->n--;
    memmove(entry, entry + 1, (size_t)(j->v + j->n - entry) * sizeof *entry);
}

/* A final entry stays for a while, so that a lagging node cannot offer its nonce again. */
void evm_journal_prune(struct evm_journal *j, uint64_t now_ms)
{
    size_t kept = 0;

    for (size_t i = 0; i < j->n; i++) {
        const struct evm_entry *entry = &j->v[i];
        const uint64_t keep_ms = entry->acknowledged ? JOURNAL_LAG_MS : JOURNAL_RESUME_MS;
        const bool old = entry->final && mk_sub_sat(now_ms, entry->signed_ms) > keep_ms;

        if (!old && !(entry->acknowledged && j->n - i > JOURNAL_ENTRIES_KEPT))
            j->v[kept++] = *entry;
    }
    j->n = kept;
}

void evm_journal_sign(struct evm_journal *j, struct evm_entry *entry, const struct evm_tx *tx,
                      const struct evm_account *by)
{
    const size_t n = entry->attempts.n;
    struct mk_bytes *v = mk_arena_take(&j->arena, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = entry->attempts.v[i];
    v[n] = evm_tx_signed(tx, by, &j->arena);
    entry->attempts = (struct evm_attempts){v, n + 1};
    entry->signed_ms = mk_wall_ms(j->env);
}

struct evm_tx evm_entry_tx(const struct evm_entry *entry, size_t i)
{
    struct evm_tx tx = {0};

    MK_MUST(evm_tx_decode(&tx, NULL, entry->attempts.v[i], NULL)); /* checked when it was loaded */
    return tx;
}
