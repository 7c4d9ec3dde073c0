/* commands.h - what the files of `coalition signer` share. An int is an exit status (tool.h). */
#ifndef ORGANISMS_SIGNER_COMMANDS_H
#define ORGANISMS_SIGNER_COMMANDS_H

#include "signer/client.h"
#include "signer/os/os.h"
#include "signer/wire.h"
#include "web/reader.h"

/** A command's connection to one deployment. It lives in the tool's arena. */
struct signer_session {
    struct coa_tool *tool;
    const char *path;
    struct coa_organism_file file;
    struct signer_key key;
    struct mk_bond *bond;
    struct signer_view view; /* as it was last asked for */
    uint64_t extended_ns;    /* waits may last until then, beyond --timeout */
    uint32_t step_ms;        /* --timeout, which begins anew with each page of a table */
    bool has_table;          /* a validator's; these come with the view: */
    struct signer_paging paging;
    uint32_t n_validators; /* besides the file's key */
};

/* --- open.c ----------------------------------------------------------------------------------- */

/** Reads an organism file, without a network. */
[[nodiscard]] int signer_session_read(struct coa_tool *t, struct signer_session **ret,
                                      const char *path);
int signer_session_need_committee(const struct signer_session *s);
/** Reads it and opens the network. The path may also be a directory of `up`, or a
 * coalition file with one signer. */
int signer_session_open(struct coa_tool *t, struct signer_session **ret, const char *path);
/** The same file with another key, which must be valid or empty. */
struct signer_session *signer_session_with(const struct signer_session *s, struct mk_bytes key);

/* --- session.c -------------------------------------------------------------------------------- */

/** Opens ORGANISM and asks for its view. */
int signer_session_begin(struct coa_tool *t, struct signer_session **ret);
struct mk_reference signer_session_reference(const struct signer_session *s);
/** The time that is left in all, and for one question. */
uint32_t signer_session_left_ms(const struct signer_session *s);
uint32_t signer_session_ask_ms(const struct signer_session *s);
/** Lets --timeout begin anew, after progress. */
void signer_session_extend(struct signer_session *s);
/** Pauses before another try; false where the time is up. */
bool signer_session_again(struct signer_session *s);
/** Asks for the view until `holds` (NULL: any) accepts it. `what` is awaited, for messages. */
int signer_session_await(struct signer_session *s, bool (*holds)(const struct signer_session *s),
                         const char *what);
bool signer_has_shares(const struct signer_session *s);
/** The --key of the file's operator, or NULL. */
const struct mk_key *signer_session_operator(const struct signer_session *s);
int signer_session_need_operator(const struct signer_session *s);
/** Signs and sends an order that follows the view. ret may be NULL. */
int signer_session_order(struct signer_session *s, struct signer_order order,
                         struct mk_outcome *ret);

/* --- cmd_table.c, cmd_folder.c ---------------------------------------------------------------- */

/** Waits until a validator's signer has its own key and can hold more. */
int signer_session_need_table(struct signer_session *s);
/** A signer's validators, the file's first; lent from the tool. */
struct signer_keys {
    const struct mk_b48 *v, *sorted;
    size_t n;
    struct mk_peers holders; /* certified; empty without a table */
};
int signer_session_keys(struct signer_session *s, struct signer_keys *ret);
bool signer_keys_have(struct signer_keys keys, const struct mk_b48 *key);
int signer_table_order_growth(struct signer_session *s, uint64_t keys, bool imported);
/** Ends what an earlier command has begun to add, so that the keys can be counted. */
int signer_table_halt(struct signer_session *s);
/** Has keys made until the signer holds so many, the file's included. */
int signer_table_create(struct signer_session *s, uint32_t total);
struct signer_left_pages {
    const struct signer_left_page *v;
    size_t n;
};
struct signer_census;
/** The table of a retired signer, from enough members that every signature had one of them. */
int signer_session_left_pages(struct signer_session *s, struct signer_left_pages *ret,
                              const struct signer_census *legacy);
int signer_table_hand_over(struct signer_session *next, struct signer_left_pages pages);
int signer_cmd_keys(struct coa_tool *t);
int signer_import_folder(struct signer_session **io, const char *path);
/** Writes the key into a keyless file, or deals it (cmd_keys.c). */
int signer_import_own(struct signer_session *s, const struct mk_scalar *secret,
                      struct mk_bytes key);

/* --- census.c --------------------------------------------------------------------------------- */

/** What the members say of a deployment in their status. */
struct signer_census {
    unsigned running, retired;
    unsigned held;                          /* restored members that wait for an import */
    uint64_t held_at_epoch;                 /* the highest target that one of those voted for */
    struct mk_str address;                  /* of one that runs it */
    unsigned legacies;                      /* from retired members; of them: */
    struct signer_adopt shares;             /* the newest valid record */
    struct signer_guard guard;              /* the maxima */
    bool unguarded;                         /* the file's key never got its history */
    uint16_t pages;                         /* the most that one states of its table */
    struct mk_str addresses[MK_ROSTER_MAX]; /* of those that run it */
};
struct signer_census signer_session_census(struct signer_session *s);
/** Retires it in favour of another, unless it is retired. */
int signer_session_retire(struct signer_session *s, const struct signer_session *replacement);
/** Waits for the legacies of enough retired members that every signature had one of them. */
int signer_session_legacy(struct signer_session *s, struct signer_census *ret);

/* --- cmd_chain.c ------------------------------------------------------------------------------ */

#define SIGNER_FAR_IMPORT_RULE                                                                   \
    "future: it has a block or a vote more than 2 epochs ahead, which would lock the guard. If " \
    "that was never signed, remove it; else use `coalition signer guard free`"
/** The present horizon of a validator's chain. The session has its view. */
int signer_session_horizon(struct signer_session *s, struct signer_moment *ret);
/** Describes the chain to another deployment that knows less of it. `to` has its view. */
int signer_session_copy_chain(struct signer_session *from, struct signer_session *to);
int signer_cmd_chain(struct coa_tool *t);
int signer_cmd_guard_free(struct coa_tool *t);

/* --- the commands ----------------------------------------------------------------------------- */

extern const struct coa_command signer_commands[];
/** --floor and --deadline; each keeps its value where it is not given. */
[[nodiscard]] int signer_read_call_options(struct coa_tool *t, uint8_t *io_floor,
                                           uint32_t *io_deadline_ms);

struct signer_each {
    void (*take)(struct signer_each *e, const void *item, uint64_t index);
};
/** Hands over a stream's retained items up to the index `last`; UINT64_MAX: it follows the stream.
 */
int signer_session_each(struct signer_session *s, unsigned surface, uint64_t last,
                        struct signer_each *each);

/* cmd_keys.c */
int signer_cmd_create(struct coa_tool *t);
int signer_cmd_rotate(struct coa_tool *t);
int signer_cmd_reshare(struct coa_tool *t);
int signer_cmd_carry(struct coa_tool *t);
int signer_cmd_import(struct coa_tool *t);
/* cmd_interchange.c */
/** What an interchange file says of a signer's keys; by their sorted places, lent from the tool. */
struct signer_histories {
    struct signer_keys keys;
    struct signer_history *v;
    bool *listed;
    struct signer_interchange_counts counts;
    size_t own; /* the place of the file's key */
};
/** Reports its progress. The time that it takes does not count towards --timeout. */
[[nodiscard]] int signer_read_histories(struct signer_session *s, struct signer_histories *ret,
                                        const struct signer_input *file,
                                        struct signer_moment horizon);
int signer_cmd_interchange_import(struct coa_tool *t);
int signer_cmd_interchange_export(struct coa_tool *t);
/* cmd_providers.c */
int signer_cmd_providers(struct coa_tool *t);
int signer_cmd_elect(struct coa_tool *t);
int signer_cmd_card(struct coa_tool *t);
/* cmd_quotes.c */
int signer_cmd_quotes(struct coa_tool *t);
/* cmd_seal.c */
int signer_cmd_seal(struct coa_tool *t);
int signer_cmd_seal_show(struct coa_tool *t);
int signer_cmd_seal_open(struct coa_tool *t);
int signer_cmd_seal_derive(struct coa_tool *t);
/* cmd_secrets.c */
int signer_cmd_share_show(struct coa_tool *t);
int signer_cmd_share_passwd(struct coa_tool *t);
/** The secret key in KEYSTORE. ret_key is set if the file states a public key. */
[[nodiscard]] int signer_read_secret(const struct signer_session *s, struct mk_scalar *ret,
                                     struct mk_bytes *ret_key);
/* cmd_http.c */
int signer_cmd_http(struct coa_tool *t);

#endif
