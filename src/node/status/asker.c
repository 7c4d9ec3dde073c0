/* asker.c - see internal/asker.h.
 *
 *   warrant = id("mosaik.asker.v1") || peer || signature over that id and the link's key
 *
 * It ends the opening of a conversation. */
#include <internal/asker.h>

#include "node/status.h"

#include <internal/cleanup.h>

#include <string.h>

struct asker_warrant {
    struct mk_id tag;
    struct mk_peer peer;
    struct mk_signature signature;
};
static_assert(sizeof(struct asker_warrant) == MK_WARRANT_LEN);

static struct mk_id asker_tag(void)
{
    return mk_id_of_text(MK_STR("mosaik.asker.v1"));
}

static void asker_put_message(struct mk_buf *out, const struct mk_peer *of_link)
{
    const struct mk_id tag = asker_tag();

    mk_buf_put(out, tag.b, sizeof tag.b);
    mk_buf_put(out, of_link->b, sizeof of_link->b);
}

void mk_network_ask_as(struct mk_network *n, const struct mk_key *key)
{
    struct asker_warrant w = {asker_tag(), key->peer};
    MK_AUTO_BUF(message);

    asker_put_message(&message, &n->key.peer);
    mk_sign(key, mk_buf_bytes(&message), &w.signature);
    memcpy(n->warrant, &w, sizeof w);
    n->has_warrant = true;
}

void mk_asker_put(struct mk_buf *opening, const struct mk_network *n)
{
    if (n->has_warrant)
        mk_buf_put(opening, n->warrant, sizeof n->warrant);
}

struct mk_peer mk_asker_take(struct mk_bytes *io_opening, const struct mk_link *from)
{
    const struct mk_id tag = asker_tag();
    struct asker_warrant w;
    MK_AUTO_BUF(message);

    if (io_opening->n < sizeof w)
        return *mk_link_peer(from);
    memcpy(&w, io_opening->p + io_opening->n - sizeof w, sizeof w);
    if (!mk_id_eq(&w.tag, &tag))
        return *mk_link_peer(from);
    io_opening->n -= sizeof w;
    asker_put_message(&message, mk_link_peer(from));
    return mk_verify(&w.peer, mk_buf_bytes(&message), &w.signature) == 0 ? w.peer
                                                                         : *mk_link_peer(from);
}
