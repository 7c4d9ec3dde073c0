/* key_forger.c - linked into the program with --wrap, it replaces the key in a signer's answer, as
 * a Byzantine member could. FORGE=key keeps the committee's signatures; FORGE=holders signs anew.
 */
#include "signer/commands/commands.h"

#include <stdlib.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(signer_session_await) __real_signer_session_await, __wrap_signer_session_await;

int __wrap_signer_session_await(struct signer_session *s,
                                bool (*holds)(const struct signer_session *s), const char *what)
{
    static struct mk_peer_signature forged;
    const int status = __real_signer_session_await(s, holds, what);
    struct signer_record *r = &s->view.record.v;
    const char *mode = getenv("FORGE");
    struct mk_buf text = {0};
    struct mk_key key;

    if (status != 0 || mode == NULL)
        return status;
    mk_key_from_seed(&key, (const uint8_t[32]){1});
    forged.peer = key.peer;
    r->threshold = 1;
    r->commitments = MK_ID_BYTES(&forged.peer);
    if (strcmp(mode, "holders") == 0) {
        r->holders = (struct mk_peers){&forged.peer, 1};
        r->signatures = (struct mk_peer_signatures){&forged, 1};
        mk_buf_put_str(&text, SIGNER_TAG_KEY);
        mk_encode(&text, &mk_id_type, &s->key.deployment);
        signer_unsigned(&text, &signer_record_type, r);
        mk_sign(&key, mk_buf_bytes(&text), &forged.signature);
    }
    mk_buf_done(&text);
    mk_key_done(&key);
    return 0;
}
