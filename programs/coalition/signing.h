/* signing.h - who authorises a command: --key FILE, --signature PEER=HEX made elsewhere, and
 * --message, which prints what is to be signed there. */
#ifndef PROGRAMS_SIGNING_H
#define PROGRAMS_SIGNING_H

#include "program.h"

#include <mosaik/node.h>

/* clang-format off */
#define OPTION_SIGNING_KEY(s, help) {"key", 'k', "FILE", help, .take = signing_take_key, .to = (s)}
#define OPTION_SIGNATURE(s) \
    {"signature", 0, "PEER=HEX", "An ed25519 signature of --message that was made elsewhere, " \
     "or a file with such lines; may be repeated", .take = signing_take_signature, .to = (s)}
#define OPTION_MESSAGE(s) \
    {"message", 0, NULL, "Change nothing: print the bytes to sign, in hex, and PEER=HEX for " \
     "each --key", .given = &(s)->message}
/* clang-format on */

struct signing {
    const char *files[MK_ROSTER_MAX];
    struct mk_key keys[MK_ROSTER_MAX];
    struct mk_peer_signature made[MK_ROSTER_MAX];
    struct mk_signers by; /* its counts once parsed, the rest once loaded */
    bool message;
    bool peer_known; /* a signature need not name its peer, which is then zero */
};

void signing_take_key(const struct cli_option *o, const char *value);
void signing_take_signature(const struct cli_option *o, const char *value);
/** Was any of the three given? */
bool signing_given(const struct signing *s);
/** Reads the keys; a status. signing_done() wipes them, whatever it was. */
[[nodiscard]] int signing_load(struct signing *s);
void signing_done(struct signing *s);
/** What --message prints; message is freed. A status. */
int signing_print(const struct signing *s, struct mk_buf *message, bool json);

#endif
