/* login.c - the files that hold a cloud's credentials, and error messages that may quote them. */
#include "targets.h"

#include "bridge/backend.h"

#include <string.h>

bool fuzz_login(const uint8_t *p, size_t n)
{
    static const struct bridge_account account;
    const struct mk_str file = {n > 0 ? (const char *)p : "", n};
    struct bridge_site site = {.account = &account};
    const bool taken =
        bridge_aws.login(&site, file) == NULL || bridge_azure.login(&site, file) == NULL;

    FUZZ_CHECK(taken == (site.identity.n > 0) && taken == (site.password.n > 0));
    /* These two go into the fields of a request. */
    FUZZ_CHECK(strpbrk(bridge_kept(&site.identity), " \r\n") == NULL &&
               strpbrk(bridge_kept(&site.token), " \r\n") == NULL);
    bridge_site_done(&site);
    return taken;
}

void fuzz_make_login(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const forms[][3] = {
        {"access_key_id = \"", "\"\nsecret_access_key = '", "'\n"},
        {"[a]\naws_access_key_id=x\n[default]\naws_access_key_id = ", "\naws_secret_access_key = ",
         ""},
        {"\xef\xbb\xbfUser name,Access key ID,Secret access key\r\n\"a,b\",", ",", "\r\n"},
        {"{\"Credentials\":{\"AccessKeyId\":\"", "\",\"SecretAccessKey\":\"", "\"}}"},
        {"{\"appId\":\"", "\",\"password\":\"", "\",\"tenant\":\"t\"}"}};
    const char *const *form = forms[fuzz_below(r, MK_COUNT(forms))];

    mk_buf_printf(out, "%sID%u%s%u+/%s", form[0], (unsigned)fuzz_u64(r), form[1],
                  (unsigned)fuzz_u64(r), form[2]);
}

#define LOGIN_PASSWORD "pass+word/of+the+cloud"
#define LOGIN_PIECE 8u

bool fuzz_redact(const uint8_t *p, size_t n)
{
    struct bridge_site site = {0};
    struct bridge_task task = {&site};
    const char *shown;

    bridge_keep(&site.password, MK_STR(LOGIN_PASSWORD));
    shown = bridge_redact(&task, bridge_string(&task, mk_bytes_str(MK_BYTES(p, n))));
    for (size_t i = 0; i + LOGIN_PIECE <= strlen(LOGIN_PASSWORD); i++)
        FUZZ_CHECK(memmem(shown, strlen(shown), &LOGIN_PASSWORD[i], LOGIN_PIECE) == NULL);
    for (; *shown != '\0'; shown++)
        FUZZ_CHECK(*shown >= ' ' && *shown <= '~');
    bridge_task_done(&task);
    bridge_site_done(&site);
    return true;
}

void fuzz_make_redact(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {LOGIN_PASSWORD, "word/of+", "Denied", ": ", "\"", "\n"};

    for (uint64_t i = fuzz_below(r, 12); i > 0; i--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
}
