/* card.h - signed A2A agent cards. Pure. Functions that return json_t give a new reference.
 *
 * A signature is a JWS over the canonical card without its `signatures`. A fresh one also covers a
 * caller's nonce, the door's URL and the time, which a copy of the card cannot answer. */
#ifndef DOOR_CARD_H
#define DOOR_CARD_H

#include "gateway/data/catalog.h"

#define DOOR_CARD_PATH "/.well-known/agent-card.json"
#define DOOR_JWKS_PATH "/.well-known/jwks.json"

#define DOOR_CARD_SUBJECT_TABLE(F, S) \
    F(S, mk_id, coalition)            \
    F(S, mk_id, stable_id)            \
    F(S, mk_peer, peer)
MK_STRUCT_DECLARE(door_card_subject, DOOR_CARD_SUBJECT_TABLE)

struct door_card_facts {
    struct mk_str name, description;
    uint64_t version;
    struct mk_id coalition, stable_id;
    bool takes_tasks;
    /* That a token needs. NULL gives the card of the published vectors, whose empty requirement
     * A2A's SDKs drop before they verify it. */
    const char *scope;
};
/** url has no slash at its end. */
json_t *door_card_new(const struct door_card_facts *facts, const char *url,
                      const struct mk_key *key);
json_t *door_card_of(struct door *d, const char *url);
/** Adds a signature: a fresh one, unless nonce is NULL. */
void door_card_sign(json_t *card, const char *url, const struct mk_key *key, const char *nonce,
                    uint64_t now_ms);
json_t *door_card_jwks(const struct mk_peer *peer);

/** Judges the card that url gave for a nonce. MK_EREFUSED or MK_ESIGNATURE, with the reason. */
[[nodiscard]] int door_card_check(struct door_card_subject *ret, json_t *card, const char *url,
                                  const char *nonce, struct mk_fault *reterr);

/** A command's URL without slashes at its end, lent from its arena. An exit status. */
int door_tool_url(struct coa_tool *t, const char *name, const char **ret);

#endif
