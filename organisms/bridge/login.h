/* login.h - a cloud's credentials, from the files in which its own tools hand them out. Pure.
 *
 * It reads JSON, CSV with a header, and lines of `key = value`, which covers TOML, INI with its
 * profiles and a shell's `export`; in UTF-8 or UTF-16. Keys are compared by their letters alone, so
 * "aws_access_key_id", "AccessKeyId" and "Access key ID" are one. Other keys are passed over. */
#ifndef ORGANISMS_BRIDGE_LOGIN_H
#define ORGANISMS_BRIDGE_LOGIN_H

#include <mosaik/bytes.h>

enum { BRIDGE_IDENTITY, BRIDGE_PASSWORD, BRIDGE_TOKEN, BRIDGE_LOGIN_PARTS };

struct bridge_login_form {
    const char *prefix;                          /* that a key may have: "aws" */
    const char *const *keys[BRIDGE_LOGIN_PARTS]; /* in lower case; each ends with NULL */
};

/** Each part is terminated, or empty. */
struct bridge_login {
    struct mk_buf parts[BRIDGE_LOGIN_PARTS];
};

/** Returns NULL, or a static text that says what is wrong and quotes nothing of the file. Of
 * several profiles it takes `profile`, or with an empty one "default". Wipe *ret in either case. */
const char *bridge_login_read(struct bridge_login *ret, const struct bridge_login_form *form,
                              struct mk_str file, struct mk_str profile);
void bridge_login_wipe(struct bridge_login *l);

#endif
