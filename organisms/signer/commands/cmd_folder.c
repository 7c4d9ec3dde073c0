/* cmd_folder.c - `signer import` of a folder: its keys go into a validator's table, page by page.
 *
 * A page counts as soon as it is dealt, and a keystore states its public key. So a second run
 * decrypts only what the first has not finished. */
#include "signer/commands/layouts.h"
#include "signer/driver/driver.h"
#include "table.h"

#include <mosaik/files.h>
#include <mosaik/text.h>
#include <string.h>

#define FOLDER_FILE_MAX (64u << 10)
#define FOLDER_TELL_NS (2 * MK_S)

struct folder {
    struct signer_session *session;
    struct signer_key_file *entries;
    size_t n;
};

/* --- one file --------------------------------------------------------------------------------- */

static int folder_parse(struct coa_tool *t, struct signer_keystore *ret,
                        const struct signer_key_file *e, struct mk_arena *a)
{
    struct mk_buf json = {0};
    struct mk_fault fault;
    int rv = mk_files_read(t->loop, &json, e->path, 0, FOLDER_FILE_MAX, &fault);
    int status = coa_tool_fail(t, rv, &fault);

    if (status == 0 && (rv = signer_keystore_parse(ret, mk_buf_bytes(&json), a, &fault)) != 0)
        status = coa_tool_error_from(t, rv, &fault, "%s: %s", e->path, fault.text);
    mk_buf_done(&json);
    return status;
}

static int folder_decrypt(struct coa_tool *t, uint8_t ret[32], const struct signer_key_file *e,
                          struct mk_arena *a)
{
    const char *path = signer_find_password(t, e, a);
    struct signer_keystore store;
    struct mk_buf text = {0};
    struct mk_fault fault;
    int rv, status = folder_parse(t, &store, e, a);

    if (status == 0 && path == NULL)
        return coa_tool_misuse(t,
                               "%s needs --password-file, or its password in a .txt beside it. A "
                               "folder of passwords needs NAME.txt or 0xPUBKEY",
                               e->path);
    if (status == 0)
        status = coa_tool_fail(
            t, mk_files_read(t->loop, &text, path, MK_FILES_SECRET, SIGNER_SECRET_FILE_MAX, &fault),
            &fault);
    if (status == 0) {
        struct mk_bytes password = signer_password_of(mk_buf_bytes(&text));

        rv = mk_utf8_valid(password.p, password.n)
                 ? signer_keystore_open(&store, ret, password, &fault)
                 : mk_fault(&fault, MK_EMALFORMED, "save the password as UTF-8");
        status = rv == 0 ? 0 : coa_tool_error_from(t, rv, &fault, "%s: %s", e->path, fault.text);
    }
    mk_buf_wipe(&text);
    return status;
}

static int folder_unhex(struct coa_tool *t, uint8_t ret[32], const struct signer_key_file *e)
{
    struct mk_buf text = {0};
    struct mk_fault fault;
    int status = coa_tool_fail(
        t, mk_files_read(t->loop, &text, e->path, MK_FILES_SECRET, SIGNER_SECRET_FILE_MAX, &fault),
        &fault);
    struct mk_str digits = mk_str_trim(mk_buf_str(&text));

    mk_str_skip(&digits, "0x");
    if (status == 0 && mk_unhex(ret, THRESHOLD_SCALAR_LEN, digits.p, digits.n) != 0)
        status = coa_tool_error(t, MK_EMALFORMED, "%s: expected 64 hex digits", e->path);
    mk_buf_wipe(&text);
    return status;
}

/* Also sets the entry's key, or checks the one that it has. */
static int folder_secret(struct coa_tool *t, struct mk_scalar *ret, struct signer_key_file *e)
{
    static const struct mk_b48 unknown;
    struct mk_arena arena = {0};
    uint8_t raw[THRESHOLD_SCALAR_LEN];
    struct mk_point point;
    struct mk_b48 key;
    int status = e->is_keystore ? folder_decrypt(t, raw, e, &arena) : folder_unhex(t, raw, e);

    if (status == 0 && (mk_secret_eq(raw, MK_ZERO_ID.b, sizeof raw) ||
                        mk_scalar_decode(&mk_bls_g1, ret, raw) != 0))
        status = coa_tool_error(t, MK_EMALFORMED, "%s: it is no secret key of BLS12-381", e->path);
    mk_wipe(raw, sizeof raw);
    mk_arena_done(&arena);
    if (status != 0)
        return status;
    mk_point_mul(&mk_bls_g1, &point, ret, NULL);
    mk_point_encode(&mk_bls_g1, key.b, &point);
    if (memcmp(&e->key, &unknown, sizeof key) != 0 && memcmp(&e->key, &key, sizeof key) != 0)
        return coa_tool_error(t, MK_EREFUSED, "%s: its pubkey is not its secret's: it is damaged",
                              e->path);
    e->key = key;
    if (e->is_keystore)
        mk_loop_turn(t->loop, 0); /* decrypting takes long, and the links must be served */
    return 0;
}

static int folder_learn_key(struct coa_tool *t, struct signer_key_file *e)
{
    struct signer_keystore store = {0};
    struct mk_arena arena = {0};
    struct mk_scalar secret;
    int status = e->is_keystore ? folder_parse(t, &store, e, &arena) : 0;

    if (status == 0 && store.key.n == sizeof e->key)
        memcpy(&e->key, store.key.p, sizeof e->key);
    else if (status == 0)
        status = folder_secret(t, &secret, e);
    mk_wipe(&secret, sizeof secret);
    mk_arena_done(&arena);
    return status;
}

/* --- dealing ---------------------------------------------------------------------------------- */

/* Leaves out the keys that the signer holds, and those that come again. */
static void folder_keep_new(struct folder *f, struct signer_keys held)
{
    struct coa_table seen = {&mk_b48_type, sizeof(struct mk_b48)};
    size_t n = 0;

    for (size_t i = 0; i < f->n; i++) {
        const struct mk_b48 *key = &f->entries[i].key;

        if (signer_keys_have(held, key) || coa_table_find(&seen, key) != NULL)
            continue;
        coa_table_put(&seen, key);
        f->entries[n++] = f->entries[i];
    }
    f->n = n;
    coa_table_clear(&seen);
}

static bool folder_page_is_awaited(const struct signer_session *s)
{
    return s->paging.wanted == 0 ||
           (s->view.attempt.kind == THRESHOLD_IMPORT && s->paging.page != 0 && !s->paging.drafted);
}

static int folder_deal(struct signer_session *s, struct mk_peers holders,
                       const struct mk_scalar *secrets, size_t count)
{
    struct signer_order order = {signer_order_ImportPage,
                                 .u.import_page = {s->view.attempt.number, s->paging.page}};
    struct threshold_ceremony c;
    struct mk_arena arena = {0};
    uint8_t seed[32];
    int rv, status;

    if (s->paging.count != count || !signer_view_ceremony(&c, &s->view, &s->key, holders))
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "the ceremony has ended (`coalition signer events`); run the command "
                              "again to go on");
    mk_entropy(s->tool->loop, seed, sizeof seed);
    rv = signer_page_deal(&order.u.import_page.deals, &c, &s->paging, THRESHOLD_IMPORTER, seed,
                          secrets, &arena);
    mk_wipe(seed, sizeof seed);
    status = rv == 0 ? signer_session_order(s, order, NULL)
                     : coa_tool_error(s->tool, rv, "a member joined with a key of small order");
    mk_arena_done(&arena);
    return status;
}

/* The members deal with one page while the next is decrypted. */
static int folder_deal_all(struct folder *f, struct mk_peers holders)
{
    struct signer_session *s = f->session;
    uint64_t tell_ns = mk_now(s->tool->loop) + FOLDER_TELL_NS;
    int status = signer_table_order_growth(s, f->n, /* imported= */ true);

    for (size_t done = 0; status == 0 && done < f->n; done += SIGNER_PAGE_KEYS) {
        size_t count = mk_min(f->n - done, SIGNER_PAGE_KEYS);
        struct mk_scalar secrets[SIGNER_PAGE_KEYS];

        for (size_t i = 0; status == 0 && i < count; i++)
            status = folder_secret(s->tool, &secrets[i], &f->entries[done + i]);
        signer_session_extend(s);
        if (status == 0)
            status = signer_session_await(s, folder_page_is_awaited, "the members");
        if (status == 0)
            status = folder_deal(s, holders, secrets, count);
        mk_wipe(secrets, sizeof secrets);
        if (status == 0 && mk_now(s->tool->loop) >= tell_ns) {
            coa_tool_note(s->tool, "%zu of %zu keys are dealt", done + count, f->n);
            tell_ns = mk_now(s->tool->loop) + FOLDER_TELL_NS;
        }
    }
    return status != 0 ? status : signer_session_await(s, folder_page_is_awaited, "the members");
}

static int folder_fill_table(struct folder *f)
{
    struct signer_session *s = f->session;
    struct signer_keys held;
    int status = signer_table_halt(s);

    if (status == 0)
        status = signer_session_keys(s, &held);
    if (status != 0)
        return status;
    folder_keep_new(f, held);
    if (f->n == 0)
        return 0;
    status = folder_deal_all(f, held.holders);
    if (status == 0 && s->n_validators + 1 < held.n + f->n)
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "the last page was not kept (`coalition signer events`); run the "
                              "command again");
    if (status == 0)
        coa_tool_note(s->tool,
                      "the signer now holds %zu keys. The new ones sign once `coalition signer "
                      "interchange import` has "
                      "their history. Any copy of their files can still sign alone",
                      (size_t)s->n_validators + 1);
    return status;
}

/* The file's own key comes first: the one that it states, or the folder's first. */
static int folder_import_own(struct folder *f)
{
    struct signer_session *s = f->session;
    struct signer_key_file *own = s->key.content.key.n == 0 ? f->entries : NULL;
    struct mk_scalar secret;
    int status = own != NULL ? 0 : signer_session_open(s->tool, &f->session, s->path);

    f->session->step_ms = s->step_ms;
    signer_session_extend(f->session);
    if (status == 0 && own == NULL)
        status = signer_session_await(f->session, NULL, "the committee");
    if (status != 0 || (own == NULL && signer_has_shares(f->session)))
        return status;
    for (size_t i = 0; own == NULL && i < f->n; i++)
        if (mk_bytes_eq(MK_ID_BYTES(&f->entries[i].key), s->key.content.key))
            own = &f->entries[i];
    if (own == NULL)
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "%s states a key that neither its members nor the folder have",
                              s->path);
    status = folder_secret(s->tool, &secret, own);
    if (status == 0)
        status = signer_import_own(f->session, &secret, MK_ID_BYTES(&own->key));
    mk_wipe(&secret, sizeof secret);
    return status;
}

int signer_import_folder(struct signer_session **io, const char *path)
{
    struct folder f = {*io};
    struct coa_tool *t = f.session->tool;
    bool keyless = f.session->key.content.key.n == 0;
    int status = f.session->key.type == SIGNER_ETH2
                     ? signer_find_key_files(t, &f.entries, &f.n, path)
                     : signer_session_need_table(f.session);

    for (size_t i = 0; status == 0 && i < f.n; i++)
        status = folder_learn_key(t, &f.entries[i]);
    if (status == 0)
        status = folder_import_own(&f);
    if (status == 0 && !keyless)
        status = folder_fill_table(&f);
    *io = keyless && status == 0 ? signer_session_with(*io, MK_ID_BYTES(&f.entries[0].key))
                                 : f.session;
    return status;
}
