/* layouts.c - see layouts.h. A file is skipped only if it is known to be something else, so a
 * damaged keystore is an error and not a validator that is silently missing. */
#include "signer/commands/layouts.h"

#include <internal/libc.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <string.h>

#define LAYOUTS_PRYSM_WALLET "all-accounts.keystore.json"

static bool layouts_name_ends(const char *name, const char *ending)
{
    return strlen(name) > strlen(ending) &&
           strcmp(name + strlen(name) - strlen(ending), ending) == 0;
}

static bool layouts_is_interchange(const char *path)
{
    struct signer_input file = {0};
    struct mk_buf head = {0};
    const bool found = signer_input_open(&file, path, NULL) == 0 &&
                       signer_input_read(&file, &head, NULL) == 0 &&
                       (strstr(mk_buf_text(&head), "\"interchange_format_version\"") != NULL ||
                        strstr(mk_buf_text(&head), "\"signed_attestations\"") != NULL ||
                        strstr(mk_buf_text(&head), "\"signed_blocks\"") != NULL);

    signer_input_close(&file);
    mk_buf_done(&head);
    return found;
}

static bool layouts_is_keystore(const char *path, const char *name)
{
    /* Of the deposit tool, Lighthouse (two) and Nimbus. */
    static const char *const others[] = {"deposit_data", "validator_key_cache.",
                                         "withdrawal-keystore.", "remote_keystore."};

    for (size_t i = 0; i < MK_COUNT(others); i++)
        if (mk_str_starts(mk_str_of(name), others[i]))
            return false;
    return layouts_name_ends(name, ".json") && !layouts_is_interchange(path);
}

static bool layouts_is_public_key(const char *name)
{
    struct mk_str digits = mk_str_of(name);
    struct mk_b48 key;

    mk_str_skip(&digits, "0x");
    return mk_unhex(&key, sizeof key, digits.p, digits.n) == 0;
}

/* An imported key cannot be removed. So a subfolder such as "exited" counts only if no key lies
 * beside it, and a *.hex, which may be a client's jwt.hex, only at the top. */
static int layouts_scan(struct coa_tool *t, struct mk_buf *out, const char *folder, bool is_top)
{
    struct mk_fault fault;
    const char **names = NULL;
    bool has_keys = false;
    size_t n = 0;
    int status =
        coa_tool_fail(t, signer_list_folder(&names, &n, folder, &t->arena, &fault), &fault);

    for (size_t i = 0; i < n; i++) {
        struct signer_key_file f = {mk_files_join(&t->arena, folder, mk_str_of(names[i]))};

        if (names[i][0] == '.')
            continue;
        f.is_keystore = layouts_is_keystore(f.path, names[i]);
        if (f.is_keystore || (is_top && layouts_name_ends(names[i], ".hex")))
            mk_buf_put(out, &f, sizeof f);
        has_keys |= out->n > 0 || layouts_is_public_key(names[i]);
    }
    for (size_t i = 0; is_top && status == 0 && i < n; i++) {
        const char *path = mk_files_join(&t->arena, folder, mk_str_of(names[i]));

        if (names[i][0] == '.' || !signer_is_folder(path))
            continue;
        if (!has_keys || layouts_is_public_key(names[i]))
            status = layouts_scan(t, out, path, /* is_top= */ false);
        else
            coa_tool_note(t, "skipped the folder %s; import it separately if it has keys", path);
    }
    return status;
}

static bool layouts_is_prysm_wallet(struct coa_tool *t, const char *folder)
{
    static const char *const places[] = {"", "accounts/", "direct/accounts/"};

    for (size_t i = 0; i < MK_COUNT(places); i++)
        if (mk_files_exists(
                t->loop,
                mk_arena_printf(&t->arena, "%s/%s" LAYOUTS_PRYSM_WALLET, folder, places[i]), 0))
            return true;
    return false;
}

int signer_find_key_files(struct coa_tool *t, struct signer_key_file **ret, size_t *ret_n,
                          const char *folder)
{
    struct mk_buf found = {0};
    int status;

    if (layouts_is_prysm_wallet(t, folder))
        return coa_tool_error(t, MK_EINVALID,
                              "%s is a Prysm wallet; export its keystores with Prysm's `validator "
                              "accounts backup`, and unzip them",
                              folder);
    status = layouts_scan(t, &found, folder, /* is_top= */ true);
    if (status == 0 && found.n == 0)
        status = coa_tool_error(
            t, MK_EINVALID, "%s has no keystore (*.json or */*.json) and no key (*.hex)", folder);
    if (status == 0) {
        *ret = mk_arena_copy(&t->arena, found.p, found.n);
        *ret_n = found.n / sizeof **ret;
    }
    mk_buf_done(&found);
    return status;
}

/* Teku and Web3Signer name a password after its keystore. Lighthouse, Lodestar and Nimbus name it
 * after the public key, in a folder "secrets" beside that of the validators. */
const char *signer_find_password(struct coa_tool *t, const struct signer_key_file *f,
                                 struct mk_arena *a)
{
    const char *given = coa_tool_word(t, "--password-file", 0);
    const char *beside =
        mk_arena_printf(a, "%.*s.txt", (int)(strlen(f->path) - strlen(".json")), f->path);
    const char *folder =
        given != NULL ? given : mk_files_beside(a, f->path, MK_STR("../../secrets"));
    const char *const paths[] = {mk_arena_printf(a, "%s/0x%s", folder, MK_HEX(&f->key)),
                                 mk_arena_printf(a, "%s/%s", folder, mk_file_name(beside))};

    if (mk_files_exists(t->loop, beside, 0))
        return beside;
    if (!signer_is_folder(folder))
        return given;
    for (size_t i = 0; i < MK_COUNT(paths); i++)
        if (mk_files_exists(t->loop, paths[i], 0))
            return paths[i];
    return NULL;
}
