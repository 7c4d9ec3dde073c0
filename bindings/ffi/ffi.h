/* ffi.h - the library as other languages see it: functions alone, with numbers, texts and
 * opaque handles, exported from libmosaik_ffi.so. python/coalition and rust/coalition are written
 * on it. It is installed as <mosaik/ffi.h>; `pkg-config mosaik_ffi` finds it.
 *
 * Rules of every function: an int result is 0 or a MK_E code, and then err, which has room
 * for MK_FAULT_MAX bytes, has one line of text. Texts are terminated, ids and peers are hex
 * digits. Bytes that come back are lent from the agent until its next call. An agent and all
 * that hangs on it belongs to one thread at a time. Calls with a timeout run the loop. */
#ifndef FFI_FFI_H
#define FFI_FFI_H

#include <mosaik/collection.h>
#include <mosaik/feed.h>
#include <mosaik/lease.h>
#include <mosaik/loop.h>
#include <mosaik/network.h>
#include <mosaik/node.h>
#include <mosaik/stream.h>
#include <mosaik/when.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MKF __attribute__((visibility("default")))

struct mkf_bytes {
    const uint8_t *p;
    size_t n;
};

/* --- agents: a loop, a network handle, perhaps a node (network.c) ------------------------ */

struct mkf_agent {
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_node *node; /* NULL: an agent without components */
    struct mk_key key;
    struct mk_buf lent;        /* what came back last */
    struct mk_arena arena;     /* what components borrow */
    struct mk_fault failed;    /* why its node can do nothing more; empty while it can */
    bool (*interrupted)(void); /* mkf_agent_on_wait() */
    bool asking;
    struct mk_buf calls;               /* mkf_bound_calls() */
    struct credentials_attest *attest; /* NULL: it shows and verifies no quotes */
    struct mk_buf grown;               /* mkf_bound_grown() */
    bool bound_has_code;               /* mkf_bound_has_code() */
    const char *listen;                /* of its node */
};

MKF const char *mkf_version(void);
MKF const char *mkf_error(int code);
/* An error's cause, and whether its command was applied, as static names (mosaik/cause.h). err is
 * NULL, the unchanged `err` of the call that returned code, or the line that a callback got with
 * it. Callbacks may call these three. */
MKF const char *mkf_error_cause(int code, const char *err);
MKF const char *mkf_error_applied(int code, const char *err);
/** The words of the rule that refused, lent from err. False for any other cause. */
MKF bool mkf_error_words(int code, const char *err, struct mkf_bytes *ret);
/** dir NULL: nothing on disk. seed: 32 bytes, or NULL for a fresh key. listen NULL: dials only.
 * components: it may run them (dir and listen are needed). */
MKF int mkf_agent_open(struct mkf_agent **ret, const char *dir, const uint8_t *seed,
                       const char *listen, const char *const *hints, size_t n_hints,
                       const struct mkf_bytes *tickets, size_t n_tickets, bool components,
                       char *err);
/** An agent without components that shows and verifies quotes as the file at the path attest says
 * (as for --attest; NULL: none). */
MKF int mkf_client_open(struct mkf_agent **ret, const uint8_t *seed, const char *listen,
                        const struct mkf_bytes *tickets, size_t n_tickets, const char *attest,
                        char *err);
MKF void mkf_agent_close(struct mkf_agent *a); /* closes all that hangs on it */
/** MK_EIO with the reason once its disk, or each of its components, has failed. */
MKF int mkf_agent_check(const struct mkf_agent *a, char *err);
MKF void mkf_agent_peer(const struct mkf_agent *a, char hex[MK_ID_HEX]);
/** The words that its entry shows from now on. */
MKF int mkf_agent_tag(struct mkf_agent *a, const char *const *tags, size_t n, char *err);
MKF bool mkf_agent_tagged(struct mkf_agent *a, const char *peer, const char *tag_id);
MKF unsigned mkf_agent_peers(struct mkf_agent *a);
MKF int mkf_agent_sync(struct mkf_agent *a, const char *address, uint32_t timeout_ms, char *err);
MKF uint16_t mkf_agent_port(const struct mkf_agent *a);
/** Other tickets in the place of those that were given (network.h, mk_network_renew). */
MKF int mkf_agent_renew(struct mkf_agent *a, const struct mkf_bytes *tickets, size_t n_tickets,
                        char *err);
/** Runs the loop for so long. */
MKF void mkf_agent_run(struct mkf_agent *a, uint32_t ms);
/** What the agent says of itself, JSON (docs/reference/cli.md, `status`). */
MKF void mkf_agent_status(struct mkf_agent *a, struct mkf_bytes *ret);

/* --- in a host's own event loop: mosaik/embed.h ----------------------------------------------- */

MKF struct mk_env *mkf_agent_loop(struct mkf_agent *a);
MKF int mkf_loop_fd(struct mk_env *e);
MKF int mkf_loop_timeout(struct mk_env *e);
MKF void mkf_loop_turn(struct mk_env *e); /* without waiting */
/** Call it first if an agent's thread may outlive main(): OpenSSL then frees nothing at exit. */
MKF void mkf_skip_cleanup_at_exit(void);
/** For a thread that only serves the loop: mk_loop_turn(), and mk_loop_wake() from any other. */
MKF void mkf_loop_wait(struct mk_env *e, uint32_t wait_ms_max);
MKF void mkf_loop_wake(struct mk_env *e);
MKF void mkf_loop_abandon(struct mk_env *e);
/** As mk_loop_set_proxy(). */
MKF int mkf_loop_proxy(struct mk_env *e, const char *url, char *err);
MKF void mkf_agent_on_wait(struct mkf_agent *a, bool (*interrupted)(void));
/** Is that function running? Nothing of the agent may be closed then. */
MKF bool mkf_agent_asking(const struct mkf_agent *a);

/* --- the door: clients/gateway/door.h ----------------------------------------------------------
 */

struct mkf_door;
MKF int mkf_door_open(struct mkf_door **ret, const char *file, const char *home, const char *expect,
                      const char *const *tickets, const char *const *with, const char *key,
                      const char *attest, uint32_t timeout_ms, char *err);
/** A rule of clients/gateway/data/rules.h, from JSON to JSON; given: mkf_free(). */
MKF void mkf_door_rule(const char *name, const char *arguments, struct mkf_bytes *ret);
/** program (may be NULL) goes on with the duties that are due. */
MKF void mkf_door_close(struct mkf_door *d, const char *program);
MKF struct mk_env *mkf_door_loop(struct mkf_door *d);
/** Says once which worker makes the calls: name, or for NULL the git worktree around folder. */
MKF int mkf_door_set_worker(struct mkf_door *d, const char *name, const char *folder, char *err);
/** Begins a raw call under an id above 0. arguments are JSON. */
MKF void mkf_door_call(struct mkf_door *d, uint64_t id, const char *tool, const char *arguments,
                       const char *word, bool confirmed);
MKF void mkf_door_cancel(struct mkf_door *d, uint64_t id); /* 0: all */
/** One turn without waiting. Lends a JSON line [id, answer, question] for each call that ended. */
MKF void mkf_door_turn(struct mkf_door *d, struct mkf_bytes *ret);

/* --- ids ----------------------------------------------------------------------------------- */

MKF void mkf_id(const char *text, char hex[MK_ID_HEX]);
MKF void mkf_key_peer(const uint8_t seed[32], char hex[MK_ID_HEX]);
/** The seed in the text of a key file. MK_EMALFORMED. */
MKF int mkf_key_parse(const uint8_t *file, size_t n, uint8_t seed[32]);

/* --- Atlas and the ticket issuer (atlas.c, tickets.c) ---------------------------------------- */

/** Signs pc(MemberCard) with the operator's key, and publishes it. */
MKF int mkf_atlas_publish(struct mk_bond *b, const uint8_t seed[32], const uint8_t *card, size_t n,
                          uint32_t timeout_ms, char *err);
MKF int mkf_atlas_set_operator(struct mk_bond *b, const uint8_t seed[32],
                               const struct mk_id *member, const struct mk_peer *next,
                               uint32_t timeout_ms, char *err);
/** Checks the text of /atlas.json against the coalition file at path. ret: what was verified, as
 * JSON again, so that no second parser reads a stranger's text; given: mkf_free(). */
MKF int mkf_atlas_directory_check(const char *json, size_t n, const char *path,
                                  struct mkf_bytes *ret, char *err);
/** A ticket for the agent from the running issuer of the coalition file at path. */
MKF int mkf_ticket_request(struct mkf_agent *a, const char *path, const char *expect,
                           const char *component, const char *scope, uint64_t life_s,
                           uint32_t timeout_ms, struct mkf_bytes *ret, char *err);

/* --- the Compute module (compute.c); the agent's key signs ------------------------------------ */

struct compute_renter;

MKF int mkf_compute_layout(struct mkf_agent *a, const char *name, struct mkf_bytes *ret, char *err);
/** compute_send_wait() of pc(ComputeCommand). */
MKF int mkf_compute_send(struct mkf_agent *a, struct mk_bond *b, const uint8_t *command, size_t n,
                         uint32_t timeout_ms, char *err);
/** compute_renter_open() of pc(ComputeAsk); _wait gives pc(ComputeRental). */
MKF int mkf_renter_open(struct mkf_agent *a, struct mk_bond *b, struct compute_renter **ret,
                        const uint8_t *ask, size_t n, uint32_t renew_ms, char *err);
MKF int mkf_renter_wait(struct mkf_agent *a, struct compute_renter *r, uint32_t timeout_ms,
                        struct mkf_bytes *ret, char *err);
/** Of pc(ComputeNeeds); they are required if they name a scheme or a provider. */
MKF int mkf_renter_need(struct compute_renter *r, const uint8_t *needs, size_t n, char *err);
/** Of pc(ComputeLimits), which are required. */
MKF int mkf_renter_limit(struct compute_renter *r, const uint8_t *limits, size_t n, char *err);
MKF int mkf_renter_withdraw(struct compute_renter *r, uint32_t timeout_ms, char *err);
MKF void mkf_renter_close(struct compute_renter *r);
/** The stable id of that name, then the fingerprint of an empty ACL. */
MKF void mkf_workload_ids(struct mkf_agent *a, const char *name, struct mkf_bytes *ret);

/* --- a zipnet client (zipnet.c) --------------------------------------------------------------- */

struct mkf_zipnet;

/** b is what mkf_bind_file() gave for the same file and component. */
MKF int mkf_zipnet_open(struct mkf_agent *a, struct mk_bond *b, struct mkf_zipnet **ret,
                        const char *path, const char *component, const char *expect, char *err);
/** Leaves; it runs the loop for up to 2 s. */
MKF void mkf_zipnet_close(struct mkf_zipnet *z);
/** One attempt, in the place of any that is under way. refund: an address, or NULL. */
MKF int mkf_zipnet_post(struct mkf_zipnet *z, const uint8_t *message, size_t n, char *err);
MKF int mkf_zipnet_post_order(struct mkf_zipnet *z, const char *unseal, const uint8_t *tx, size_t n,
                              const char *refund, char *err);
MKF void mkf_zipnet_cancel(struct mkf_zipnet *z);
/** Is the attempt over? Then *ret_slot is its slot, or 0 if it was lost. */
MKF bool mkf_zipnet_sent(const struct mkf_zipnet *z, uint64_t *ret_slot);
/** JSON. Once `sending` is false, `sent` is the attempt's slot, or 0 if it was lost. */
MKF void mkf_zipnet_status(struct mkf_zipnet *z, struct mkf_bytes *ret);

/* --- bonds ---------------------------------------------------------------------------------- */

/** By what a file (coa_file_open) says of the component (coa_file_component). Hints of
 * the file are taken. expect: the pin that the file must have, or NULL. */
MKF int mkf_bind_file(struct mkf_agent *a, struct mk_bond **ret, const char *path,
                      const char *component, const char *expect, char *err);
/** The same; a deployment of another content hash than pin (NULL: any) is refused. */
MKF int mkf_bind_pinned(struct mkf_agent *a, struct mk_bond **ret, const char *path,
                        const char *component, const char *expect, const struct mk_id *pin,
                        char *err);
/** Right after mkf_bind_file(): what the file declares, a line "kind|name|layout" each. */
MKF void mkf_bound_surfaces(const struct mkf_agent *a, struct mkf_bytes *ret);
/** Its commands and queries: the JSON list of docs/reference/calls.md#the-neutral-form. */
MKF void mkf_bound_calls(const struct mkf_agent *a, struct mkf_bytes *ret);
/** By its first roster: addresses "<peer>@host:port" of every member. */
MKF int mkf_bind(struct mkf_agent *a, struct mk_bond **ret, const char *label,
                 const char *stable_id, const char *deployment, const char *content,
                 const char *const *addresses, size_t n, uint8_t trust, uint64_t trust_since,
                 char *err);
MKF int mkf_bond_wait(struct mk_bond *b, uint32_t timeout_ms, char *err);
/** Is it ready, or has it failed? mkf_bond_wait() then takes a few round trips at most. */
MKF bool mkf_bond_settled(const struct mk_bond *b);
MKF void mkf_bond_close(struct mk_bond *b);
/** One of `bonds` of mkf_agent_status(). */
MKF void mkf_bond_status(struct mkf_agent *a, const struct mk_bond *b, struct mkf_bytes *ret);
/** The course of the next write (network.h, mk_bond_trace_begin). */
MKF void mkf_bond_trace_begin(struct mk_bond *b, uint32_t timeout_ms);
/** A JSON list, one object a member. */
MKF void mkf_bond_trace_end(struct mkf_agent *a, struct mk_bond *b, uint32_t timeout_ms,
                            struct mkf_bytes *ret);
/** The fingerprint of a coalition file, or the organism id of an organism file. */
MKF int mkf_file_id(const char *path, char hex[MK_ID_HEX], char *err);
/** Is it the layout of one type? MK_EMALFORMED. */
MKF int mkf_layout_check(const char *layout, char *err);

/* --- layouts with fields that revisions added, such as "A{n:u8,memo@1:?str}" (growth.c) ------- */

/* A binding works with the flat encoding, which is postcard with every field in its place. */
enum mkf_conversion {
    MKF_FROM_FLAT,     /* to the encoding that is stored and sent */
    MKF_TO_FLAT,       /* back */
    MKF_KNOWN_TO_FLAT, /* the same, skipping fields that are newer than the layout */
};
/** conversion is an enum mkf_conversion. ret is given: mkf_free(). MK_EMALFORMED, MK_ELIMIT. */
MKF int mkf_value_convert(const char *layout, uint32_t conversion, const uint8_t *p, size_t n,
                          struct mkf_bytes *ret, char *err);
/** Right after mkf_bind_file(): a line "name|layout" for each surface whose types can grow, with
 * the additions that the file knows. Only these are read with MKF_KNOWN_TO_FLAT. */
MKF void mkf_bound_grown(const struct mkf_agent *a, struct mkf_bytes *ret);

/* --- commands and queries of any machine (commands.c) ----------------------------------------- */

/** H(bytes), for commands that carry a digest. */
MKF void mkf_hash(const uint8_t *p, size_t n, char hex[MK_ID_HEX]);
/** ret: pc(Outcome). */
MKF int mkf_execute(struct mkf_agent *a, struct mk_bond *b, const uint8_t *command, size_t n,
                    bool certified, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
/** The same, as mk_execute_once(). io_attempt: MKF_ATTEMPT_WORDS of uint64_t, zero at first. */
#define MKF_ATTEMPT_WORDS 32u
MKF int mkf_execute_once(struct mkf_agent *a, struct mk_bond *b, void *io_attempt,
                         const uint8_t *command, size_t n, bool certified, uint32_t timeout_ms,
                         struct mkf_bytes *ret, char *err);
/** Unless it is linear, one member answers from its own state, under either trust. */
MKF int mkf_query(struct mkf_agent *a, struct mk_bond *b, const uint8_t *query, size_t n,
                  bool linear, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
/** mk_file_fetch() of a piece, until it ends; file and piece are hashes of 32 bytes. ret is lent.
 */
MKF int mkf_fetch_piece(struct mkf_agent *a, struct mk_bond *b, const uint8_t *file, uint64_t size,
                        const uint8_t *piece, uint64_t offset, uint64_t length, uint32_t timeout_ms,
                        struct mkf_bytes *ret, char *err);

/* --- an agent's streams for societies (voice.c) ----------------------------------------------- */

struct mkf_voice; /* goes with its agent */

/** Runs the component `name`. operator_seed NULL: the agent's own key. ret: pc(Deployment). */
MKF int mkf_voice_add(struct mkf_agent *a, struct mkf_voice **ret_voice, const char *name,
                      const uint8_t *operator_seed, uint64_t version, struct mkf_bytes *ret,
                      char *err);
/** Gets the agent a fabric's card; ret: pc(Score). seed and measured are an emulator's, or NULL. */
MKF int mkf_fabric_claim(struct mkf_agent *a, struct mk_bond *b, const uint8_t *seed,
                         const char *measured, uint32_t timeout_ms, struct mkf_bytes *ret,
                         char *err);
MKF int mkf_voice_layout(struct mkf_agent *a, const char *stream, struct mkf_bytes *ret, char *err);
/** Appends an item under the next seq. ret: pc(EvidencePointer). MK_EMALFORMED names a rule for
 * which observers would pass the item over. */
MKF int mkf_voice_say(struct mkf_voice *v, const char *stream, const uint8_t *item, size_t n,
                      uint32_t timeout_ms, struct mkf_bytes *ret, char *err);

/* --- surfaces -------------------------------------------------------------------------------- */

struct mkf_surface;

/** kind "map" .. "queue", "stream"; key and value by the name of their type (bytes, str, u64, i64,
 * bool, f64, id, peer, member_id, AtlasCard, PriceTick, what else services publish) or by its
 * layout; key NULL where there is none. capacity: of a queue. retain_...: what its members keep for
 * readers, 0: the defaults. */
MKF int mkf_surface_new(struct mkf_surface **ret, const char *kind, const char *name,
                        const char *key, const char *value, uint64_t capacity,
                        uint32_t retain_commits, uint32_t retain_bytes, char *err);
/** mk_bond_time_wait() on that surface, or mk_bond_time() if it is NULL. On success err holds
 * mk_bond_clock_warning(), or "". */
MKF int mkf_bond_time(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms,
                      uint64_t *ret_ms, char *err);
MKF void mkf_surface_free(struct mkf_surface *s);
/** A value of a named type as JSON text. */
MKF int mkf_json(struct mkf_agent *a, const char *type, const uint8_t *p, size_t n,
                 struct mkf_bytes *ret, char *err);

/* --- components of collections (node.c) ------------------------------------------------------ */

/** A member of a committee whose component is collections. acl: pc(AclComposition), or NULL if the
 * caller has stated none, which admits everybody. retention: as in a node's file ("7d, 512MiB"), or
 * NULL: as declared. trusts_all and keeps_majority: the caller has stated these weaker settings.
 * It refuses to found a committee that rests on an omission, as coa_node_add_organism() does. */
MKF int mkf_component_add(struct mkf_agent *a, const char *label, const char *stable_id,
                          const char *deployment, const char *content, const char *const *addresses,
                          size_t n, struct mkf_surface *const *surfaces, size_t n_surfaces,
                          const uint8_t *acl, size_t acl_n, const char *retention, bool found,
                          uint8_t trust, uint64_t trust_since, bool trusts_all, bool keeps_majority,
                          bool journal, char *err);

/* --- collections ----------------------------------------------------------------------------- */

/** op: pc(Op). step: 0 committed, 1 certified. */
MKF int mkf_write(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *op, size_t n,
                  int step, uint32_t timeout_ms, uint64_t *ret_version, bool *ret_changed,
                  char *err);
MKF int mkf_collection_open(struct mk_bond *b, struct mk_collection **ret,
                            const struct mkf_surface *s, char *err);
MKF void mkf_collection_close(struct mk_collection *c);
MKF bool mkf_collection_online(const struct mk_collection *c);
MKF uint64_t mkf_collection_version(const struct mk_collection *c);
MKF int mkf_collection_wait(struct mk_collection *c, uint64_t version, uint32_t timeout_ms,
                            char *err);
MKF size_t mkf_collection_count(const struct mk_collection *c);
/** MK_ENOTFOUND: no such key, or it is offline. */
MKF int mkf_collection_get(const struct mk_collection *c, const uint8_t *key, size_t n,
                           struct mkf_bytes *ret);
/** cursor: 32 zero bytes first. */
MKF bool mkf_collection_next(const struct mk_collection *c, uint8_t cursor[32],
                             struct mkf_bytes *ret_key, struct mkf_bytes *ret_value);
MKF int mkf_vec_at(const struct mk_collection *c, uint64_t index, struct mkf_bytes *ret);
MKF int mkf_queue_at(const struct mk_collection *c, uint64_t rank, uint64_t *ret_priority,
                     struct mkf_bytes *ret_key, struct mkf_bytes *ret_value);
MKF int mkf_queue_priority(const struct mk_collection *c, const uint8_t *key, size_t n,
                           uint64_t *ret);
/** mk_collection_lags(). */
MKF bool mkf_collection_lags(const struct mk_collection *c);
/** mk_bond_expect_newest(). */
MKF bool mkf_expect_newest(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms);
/** mk_barrier_wait(). */
MKF int mkf_barrier(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms, char *err);
/** mk_collection_prove_wait(). */
MKF int mkf_prove(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                  const uint8_t *key, size_t n, uint64_t max_age_ms, uint32_t timeout_ms,
                  struct mkf_bytes *ret, char *err);
/** coa_proof_check() by the file at path; needs no agent. ret: a JSON object, given: mkf_free(). */
MKF int mkf_proof_check(const uint8_t *proof, size_t n, const char *path, const char *component,
                        uint64_t max_age_ms, uint64_t now_ms, struct mkf_bytes *ret, char *err);
/** Right after mkf_bind_file(): does that file name a WebAssembly module? Only then do the next two
 * apply. Their results are JSON (docs/spec/code.md), lent until the agent's next call. */
MKF bool mkf_bound_has_code(const struct mkf_agent *a);
/** The code map: periods, approvals and failure. */
MKF int mkf_code_history(struct mkf_agent *a, struct mk_bond *b, uint64_t max_age_ms,
                         uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
/** Which module wrote the value in a result of mkf_prove(), or a stream's item; with the proof. */
MKF int mkf_code_prove(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                       const uint8_t *lookup, size_t n, uint64_t item, uint32_t timeout_ms,
                       struct mkf_bytes *ret, char *err);
/** As mkf_proof_check(), for such a proof. */
MKF int mkf_code_proof_check(const uint8_t *proof, size_t n, const char *path,
                             const char *component, uint64_t max_age_ms, uint64_t now_ms,
                             struct mkf_bytes *ret, char *err);
/** The documents of coalition/report.h, from paths. Results are given: mkf_free(). */
MKF int mkf_file_diff(const char *before, const char *after, struct mkf_bytes *ret, char *err);
MKF int mkf_file_header(const char *path, struct mkf_bytes *ret, char *err);
MKF int mkf_file_handshake(const char *path, struct mkf_bytes *ret, char *err);
/** Surveys a component of a file; ret: mk_health_json(), lent. */
MKF int mkf_file_health(struct mkf_agent *a, const char *path, const char *component,
                        uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
MKF void mkf_free(void *given);
/** One entry with a proof, without following; key as in mk_collection_lookup_wait(). MK_ENOTFOUND:
 * proven absent. */
MKF int mkf_lookup(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                   const uint8_t *key, size_t n, uint64_t max_age_ms, uint32_t timeout_ms,
                   struct mkf_bytes *ret, char *err);

/* --- transactions and leases (transactions.c): as in transaction.h and lease.h ---------------- */

MKF struct mk_txn *mkf_txn_new(void);
MKF void mkf_txn_free(struct mk_txn *t);
MKF void mkf_txn_if(struct mk_txn *t, const struct mkf_surface *s, const uint8_t *key, size_t n,
                    unsigned target, unsigned relation, uint64_t number);
MKF void mkf_txn_if_value(struct mk_txn *t, const struct mkf_surface *s, const uint8_t *key,
                          size_t n, bool equal, const uint8_t *value, size_t n_value);
/** op: pc(Op). */
MKF int mkf_txn_write(struct mk_txn *t, unsigned branch, const struct mkf_surface *s,
                      const uint8_t *op, size_t n, uint64_t lease, char *err);
MKF void mkf_txn_get(struct mk_txn *t, unsigned branch, const struct mkf_surface *s,
                     const uint8_t *key, size_t n, bool with_value);
/** A TxnResult as JSON. */
MKF int mkf_txn_commit(struct mkf_agent *a, struct mk_bond *b, const struct mk_txn *t,
                       bool certified, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
MKF struct mk_lease *mkf_lease_open(struct mk_bond *b, uint32_t ttl_ms, uint64_t id);
MKF void mkf_lease_close(struct mk_lease *l);
MKF bool mkf_lease_held(const struct mk_lease *l);
MKF int mkf_lease_wait(struct mk_lease *l, uint32_t timeout_ms, uint64_t *ret_id, char *err);
/** A LeaseInfo as JSON. */
MKF int mkf_lease_ttl(struct mkf_agent *a, struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                      struct mkf_bytes *ret, char *err);
MKF int mkf_lease_revoke(struct mk_bond *b, uint64_t id, uint32_t timeout_ms, char *err);
/** Tries once. MK_EINUSE: somebody else holds it. */
MKF int mkf_lock(struct mk_lease *l, const struct mkf_surface *s, const uint8_t *key, size_t n,
                 const uint8_t *value, size_t n_value, uint64_t *ret_token, char *err);
MKF int mkf_unlock(struct mk_lease *l, const struct mkf_surface *s, const uint8_t *key, size_t n,
                   uint32_t timeout_ms, char *err);

/* --- streams (streams.c) --------------------------------------------------------------------- */

/* A cursor is a text, to be kept and given as `after` in another process; "": nothing is known yet.
 */

/** from: 0 the oldest retained, 1 the newest, where `after` is NULL. */
MKF int mkf_feed_open(struct mk_bond *b, struct mk_feed **ret, const struct mkf_surface *s,
                      int from, const char *after, char *err);
MKF void mkf_feed_close(struct mk_feed *f);
/** *ret_lost: how many before it were not retained any more. *ret_anew: it is the first of another
 * deployment than the one before it, or the cursor. */
MKF int mkf_feed_next(struct mkf_agent *a, struct mk_feed *f, uint32_t timeout_ms,
                      uint64_t *ret_index, uint64_t *ret_lost, bool *ret_anew,
                      struct mkf_bytes *ret, char *err);
MKF void mkf_feed_cursor(struct mkf_agent *a, const struct mk_feed *f, struct mkf_bytes *ret);

/** As struct mk_producer_options has them, 0: the default. slow: "close" or "drop". */
struct mkf_limits {
    uint32_t retain_items, retain_bytes, retain_ms, subscribers_max, online_at;
    const char *slow;
};
MKF int mkf_producer_open(struct mkf_agent *a, struct mk_producer **ret, const char *surface,
                          const char *stable_id, const struct mkf_limits *limits,
                          const uint8_t *acl, size_t acl_n, char *err);
MKF void mkf_producer_close(struct mk_producer *p);
MKF int mkf_producer_send(struct mk_producer *p, const uint8_t *item, size_t n,
                          uint64_t *ret_number);
MKF unsigned mkf_producer_subscribers(const struct mk_producer *p);
MKF bool mkf_producer_online(const struct mk_producer *p);
/** Blocks until no subscriber is more than n items behind. MK_ETIMEDOUT. */
MKF int mkf_producer_wait_within(struct mkf_agent *a, struct mk_producer *p, uint64_t n,
                                 uint32_t timeout_ms, char *err);

struct mkf_consumer;

MKF int mkf_consumer_open(struct mkf_agent *a, struct mkf_consumer **ret, const char *surface,
                          const char *stable_id, const char *peer, const char *address,
                          bool from_newest, const char *after, const uint8_t *acl, size_t acl_n,
                          char *err);
MKF void mkf_consumer_close(struct mkf_consumer *c);
/** The next item; *ret_lost: how many were lost before it; *ret_anew: it is the first since the
 * producer began anew. MK_ETIMEDOUT with why it is not subscribed; MK_EREFUSED with the clause. */
MKF int mkf_consumer_next(struct mkf_consumer *c, uint32_t timeout_ms, uint64_t *ret_number,
                          uint64_t *ret_lost, bool *ret_anew, struct mkf_bytes *ret, char *err);
MKF void mkf_consumer_cursor(const struct mkf_consumer *c, struct mkf_bytes *ret);

/* --- conditions (when.c) --------------------------------------------------------------------- */

/* A filter says whether an item is one of ours; called while the loop runs; NULL takes all. */

MKF struct mk_when *mkf_when_bound(struct mk_bond *b);
MKF struct mk_when *mkf_when_online(struct mk_collection *c);
MKF struct mk_when *mkf_when_updated(struct mk_collection *c);
MKF struct mk_when *mkf_when_reaches(struct mk_collection *c, uint64_t version);
MKF struct mk_when *mkf_when_subscribed(struct mk_producer *p, unsigned n);
MKF struct mk_when *mkf_when_tagged(struct mkf_agent *a, const char *id, unsigned n);
MKF struct mk_when *mkf_when_offered(struct mkf_agent *a, const char *id, unsigned n);
MKF struct mk_when *mkf_when_appended(struct mk_feed *f,
                                      bool (*filter)(const uint8_t *p, size_t n));
/** count 1 .. MK_WHEN_COUNT_MAX. */
MKF struct mk_when *mkf_when_feed_window(struct mk_feed *f, uint32_t window_ms, uint32_t count,
                                         bool (*filter)(const uint8_t *p, size_t n));
MKF struct mk_when *mkf_when_received(struct mkf_consumer *c,
                                      bool (*filter)(const uint8_t *p, size_t n));
MKF struct mk_when *mkf_when_consumer_window(struct mkf_consumer *c, uint32_t window_ms,
                                             uint32_t count,
                                             bool (*filter)(const uint8_t *p, size_t n));
MKF struct mk_when *mkf_when_consuming(struct mkf_consumer *c);
MKF struct mk_when *mkf_when_all(struct mk_when *const *v, size_t n);
MKF struct mk_when *mkf_when_any(struct mk_when *const *v, size_t n);
MKF struct mk_when *mkf_when_not(struct mk_when *w);
MKF bool mkf_when_holds(const struct mk_when *w);
MKF int mkf_when_wait(struct mk_when *w, uint32_t timeout_ms, char *err);
MKF int mkf_when_resume(struct mk_when *w, uint32_t timeout_ms, char *err);
/** From a filter: mkf_when_wait() ends. */
MKF void mkf_when_interrupt(struct mk_when *w);
MKF void mkf_when_explain(struct mkf_agent *a, const struct mk_when *w, struct mkf_bytes *ret);
MKF void mkf_when_free(struct mk_when *w);

/* --- admission (admission.c) ----------------------------------------------------------------- */

struct mk_jwt_keys;

MKF struct mk_jwt_keys *mkf_jwt_keys_new(void);
MKF void mkf_jwt_keys_free(struct mk_jwt_keys *k);
MKF int mkf_jwt_keys_add(struct mk_jwt_keys *k, const char *alg, const uint8_t *key, size_t n,
                         char *err);
MKF int mkf_jwt_keys_add_jwk(struct mk_jwt_keys *k, const char *json, char *err);
/** issuer, audience, peer (hex): NULL asks for nothing. */
MKF int mkf_jwt_judge(struct mkf_agent *a, const struct mk_jwt_keys *k, const char *token,
                      const char *issuer, const char *audience, int any_audience, const char *peer,
                      uint64_t now_ms, uint64_t *ret_expires_ms, struct mkf_bytes *ret_claims,
                      char *err);
MKF int mkf_jwt_issue_secret(struct mkf_agent *a, const char *alg, const uint8_t *secret, size_t n,
                             const char *claims, struct mkf_bytes *ret, char *err);
/** Signed with EdDSA by the peer of that seed. */
MKF void mkf_jwt_issue(struct mkf_agent *a, const uint8_t seed[32], const char *claims,
                       struct mkf_bytes *ret);
/** pc(Ticket) that carries a JWT, to be shown by an agent. */
MKF void mkf_jwt_ticket(struct mkf_agent *a, const char *token, struct mkf_bytes *ret);
/** pc(Measurements) that a TDX quote claims; nothing is verified. ret is given: mkf_free(). */
MKF bool mkf_quote_measurements(const uint8_t *quote, size_t n, struct mkf_bytes *ret);
/** Whether pc(AclComposition) is well formed, and as JSON text. */
MKF int mkf_acl_json(struct mkf_agent *a, const uint8_t *acl, size_t n, struct mkf_bytes *ret,
                     char *err);

/* --- a coalition's Chronicle (chronicle.c) ---------------------------------------------------- */

struct mkf_chronicle;
/** record: see chronicle_trust_open(). */
MKF int mkf_chronicle_open(struct mkf_agent *a, struct mkf_chronicle **ret, const char *path,
                           const char *expect, const uint8_t *record, size_t n, char *err);
MKF void mkf_chronicle_close(struct mkf_chronicle *c);
/** Signs with the agent's key; kind and payload are those of chronicle_draft_parse(). */
MKF int mkf_chronicle_append(struct mkf_chronicle *c, struct mk_bond *b, const char *kind,
                             const uint8_t *payload, size_t n, uint64_t nonce, uint32_t timeout_ms,
                             uint64_t *ret_seq, char *err);
/** Appends n payloads of one kind as a batch, with the nonces from `nonce` on. *ret_seq is the
 * first one's. Fails as chronicle_append_batch_wait(). */
MKF int mkf_chronicle_append_batch(struct mkf_chronicle *c, struct mk_bond *b, const char *kind,
                                   const struct mkf_bytes *payloads, size_t n, uint64_t nonce,
                                   uint32_t timeout_ms, uint64_t *ret_seq, char *err);
/** The calls below read the log at location, or through b if that is NULL. Entries come back as
 * lines of JSON. */
MKF int mkf_chronicle_entries(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                              uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
MKF int mkf_chronicle_archive(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                              uint32_t timeout_ms, const char *folder, uint64_t *ret_size,
                              char *err);
MKF int mkf_chronicle_prove(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                            uint32_t timeout_ms, uint64_t seq, struct mkf_bytes *ret, char *err);
MKF int mkf_chronicle_check(struct mkf_chronicle *c, const uint8_t *proof, size_t n,
                            struct mkf_bytes *ret, char *err);
/** A witness is an enum chronicle_witness_kind and a location. The report is JSON. */
MKF int mkf_chronicle_verify(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                             uint32_t timeout_ms, const uint8_t *kinds,
                             const char *const *locations, size_t n, struct mkf_bytes *ret,
                             char *err);

/* --- signers (organisms/signer/client.h) ------------------------------------------------------ */

struct signer_client;
MKF int mkf_signer_open(struct mkf_agent *a, struct signer_client **ret, const char *path,
                        const char *component, const char *expect, struct mkf_bytes *ret_key,
                        char *err);
MKF void mkf_signer_close(struct signer_client *c);
/** What its id folds as the committee key digest. */
MKF void mkf_signer_key_digest(const struct signer_client *c, struct mk_id *ret);
MKF bool mkf_signer_verify(struct signer_client *c, const uint8_t *body, size_t n,
                           const uint8_t *signature, size_t signature_len);
/** ret: for each signer {signature:bytes,request:id,level:u8,epoch:u64}, as a list; lent. The
 * signature is empty where that one has not signed. */
MKF int mkf_signer_request(struct mkf_agent *a, struct signer_client *const *signers,
                           size_t n_signers, size_t needed, const uint8_t *body, size_t n,
                           uint8_t floor, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);

/* --- a parsed file (parsed.c) ----------------------------------------------------------------- */

/* It never changes and needs no agent, so threads may share it. Results are given: mkf_free(). */
struct mkf_file;

MKF int mkf_file_new(struct mkf_file **ret, const char *path, char *err);
/** The same with a pin, as for mkf_bind_file(). */
MKF int mkf_file_new_pinned(struct mkf_file **ret, const char *path, const char *expect, char *err);
MKF void mkf_file_free(struct mkf_file *f);
/** ret: {fingerprint:id,components:*{label:str,stable_id:id,module_fp:?id,deployment:?id,
 * content_hash:?id,lattice:?id,service:str,clauses:*bytes,surfaces:*{kind:str,name:str,
 * layout:str}}}, where a clause is pc(AclClause). */
MKF void mkf_file_describe(const struct mkf_file *f, struct mkf_bytes *ret);
/** The stable id of what coa_file_component() finds. */
MKF int mkf_file_find(const struct mkf_file *f, const char *component, struct mk_id *ret,
                      char *err);
/** The lines of mkf_bound_grown() for a component; given: mkf_free(). */
MKF void mkf_file_grown(const struct mkf_file *f, const char *component, struct mkf_bytes *ret);
/** coa_proof_check(). ret: {stable_id:id,surface:id,deployment:id,version:u64,time_ms:u64,
 * key:bytes,value:?bytes}. */
MKF int mkf_file_check_entry(const struct mkf_file *f, const uint8_t *proof, size_t n,
                             struct mkf_bytes *ret, char *err);

/* --- requests that do not block (requests.c) -------------------------------------------------- */

/** Called exactly once for a _begin that returned 0, from the loop or from closing the bond. result
 * is lent; unless status is 0 it is the line of text. It must not call the library. */
typedef void mkf_done(void *arg, int status, struct mkf_bytes result);

/* MK_EFULL: too many are in flight; begin again later. Surfaces are borrowed until done. */

/** result: the machine's answer, once it is certified. */
MKF int mkf_execute_begin(struct mk_bond *b, const uint8_t *command, size_t n, uint32_t timeout_ms,
                          mkf_done *done, void *arg, char *err);
/** A linearizable query; result: its answer. mkf_query_ask_begin() says who vouches for it. */
MKF int mkf_query_begin(struct mk_bond *b, const uint8_t *query, size_t n, uint32_t timeout_ms,
                        mkf_done *done, void *arg, char *err);
/** op: pc(Op); MK_EMALFORMED if what it appends or sets is not of the surface's types. result:
 * pc(Written). An Append with if_version is a transaction on the surface's version; result:
 * pc(TxnResult), of one step in either branch. */
MKF int mkf_write_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *op, size_t n,
                        const uint64_t *if_version, uint32_t timeout_ms, mkf_done *done, void *arg,
                        char *err);
/** mk_bond_ask_newest(): a look-up that begins after its success is linearizable. No result. */
MKF int mkf_newest_begin(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms,
                         mkf_done *done, void *arg, char *err);
/** result: {proof:bytes,stored:?bytes}, verified. */
MKF int mkf_prove_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *key,
                        size_t n, uint32_t timeout_ms, mkf_done *done, void *arg, char *err);
/** result: as one answer of mkf_signer_request(). c must stay open until done. */
MKF int mkf_signer_begin(struct signer_client *c, const uint8_t *body, size_t n, uint8_t floor,
                         uint32_t timeout_ms, mkf_done *done, void *arg);

/* --- ranges of ordered maps (ranges.c) -------------------------------------------------------- */
/* A query is {reverse:bool,limit:u32,cuts:*bytes}. A cut is one byte of enum mk_range_cut, and then
 * a key or a struct's leading fields. The prefix of a text, of bytes or of an id may be its start.
 * A page is {entries:*{key:bytes,value:bytes},more:bool,version:u64,time_ms:u64,proof:bytes}. */

/** mk_range_read_wait(). ret: a page. */
MKF int mkf_range_read(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                       const uint8_t *query, size_t n, bool with_proof, uint64_t max_age_ms,
                       uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
/** mk_range_read(). result: a page. */
MKF int mkf_range_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *query,
                        size_t n, bool with_proof, uint32_t timeout_ms, mkf_done *done, void *arg,
                        char *err);
/** coa_page_proof_check(); component and query may be NULL. ret: {stable_id:id,surface:id,
 * deployment:id,name:str,layout:str,epoch:u64,lower:?bytes,higher:?bytes,page}; given: mkf_free().
 */
MKF int mkf_file_check_range(const struct mkf_file *f, const uint8_t *proof, size_t n,
                             const char *component, const uint8_t *query, size_t n_query,
                             uint64_t max_age_ms, uint64_t now_ms, struct mkf_bytes *ret,
                             char *err);

/* A scan keeps its pages in one read transaction where it can (mk_scan_open()). Its result is
 * {page,why_not_held:str}. Close it before b and s, and not while it is being read. */
struct mkf_scan;
MKF struct mkf_scan *mkf_scan_new(struct mk_bond *b, const struct mkf_surface *s);
MKF void mkf_scan_close(struct mkf_scan *s);
MKF int mkf_scan_read(struct mkf_agent *a, struct mkf_scan *s, const uint8_t *query, size_t n,
                      uint64_t max_age_ms, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
/** MK_EFULL also while another page is being read. */
MKF int mkf_scan_begin(struct mkf_scan *s, const uint8_t *query, size_t n, uint32_t timeout_ms,
                       mkf_done *done, void *arg, char *err);

/* --- read transactions (read_transactions.c): as in mosaik/read_transaction.h ----------------- */

struct mkf_read;
/** Start it once, with mkf_read_wait() or mkf_read_begin(), and read only after that has succeeded.
 * Close it before b, and not while a call on it is under way. */
MKF struct mkf_read *mkf_read_new(struct mk_bond *b);
MKF void mkf_read_close(struct mkf_read *r);
/** Both give {entry:u64,time_ms:u64,proof:bytes,versions:*{surface:id,version:u64}}. */
MKF int mkf_read_wait(struct mkf_agent *a, struct mkf_read *r, bool with_proof, uint32_t timeout_ms,
                      struct mkf_bytes *ret, char *err);
MKF int mkf_read_begin(struct mkf_read *r, bool with_proof, uint32_t timeout_ms, mkf_done *done,
                       void *arg, char *err);
MKF int mkf_read_version(const struct mkf_read *r, const struct mkf_surface *s, uint64_t *ret,
                         char *err);
/** Both give {proof:bytes,value:?bytes}. */
MKF int mkf_read_lookup(struct mkf_agent *a, struct mkf_read *r, const struct mkf_surface *s,
                        const uint8_t *key, size_t n, bool with_proof, uint32_t timeout_ms,
                        struct mkf_bytes *ret, char *err);
MKF int mkf_read_lookup_begin(struct mkf_read *r, const struct mkf_surface *s, const uint8_t *key,
                              size_t n, bool with_proof, uint32_t timeout_ms, mkf_done *done,
                              void *arg, char *err);
/** Both give a page. */
MKF int mkf_read_range(struct mkf_agent *a, struct mkf_read *r, const struct mkf_surface *s,
                       const uint8_t *query, size_t n, bool with_proof, uint32_t timeout_ms,
                       struct mkf_bytes *ret, char *err);
MKF int mkf_read_range_begin(struct mkf_read *r, const struct mkf_surface *s, const uint8_t *query,
                             size_t n, bool with_proof, uint32_t timeout_ms, mkf_done *done,
                             void *arg, char *err);

/* --- queries that say who vouches (queries.c): as in mosaik/query.h --------------------------- */
/* A reply is {error:u32,data:bytes}. If error is 0, data is the answer. Otherwise error is the
 * negated code, and data has the MK_FAULT_MAX bytes of its `err`. */

enum mkf_query_option {
    MKF_QUERY_CERTIFIED = 1,
    MKF_QUERY_ONE_MEMBER = 2, /* MK_EINVALID beside another option */
    MKF_QUERY_PROOF = 4,
};
/** Both give {reply,vouched:str,entry:u64,time_ms:u64,proof:bytes}. A query's failure
 * is in its reply, since a refusal has a proof too. vouched is empty if nobody has answered. */
MKF int mkf_query_ask(struct mkf_agent *a, struct mk_bond *b, const uint8_t *query, size_t n,
                      unsigned options, uint32_t timeout_ms, struct mkf_bytes *ret, char *err);
MKF int mkf_query_ask_begin(struct mk_bond *b, const uint8_t *query, size_t n, unsigned options,
                            uint32_t timeout_ms, mkf_done *done, void *arg, char *err);
/** coa_query_proof_check(); component may be NULL. ret: {stable_id:id,deployment:id,caller:peer,
 * entry:u64,time_ms:u64,epoch:u64,query:bytes,reply,is_read:bool,versions:*{surface:id,name:str,
 * version:u64},calls:str}; given: mkf_free(). A name is empty unless the file declares that
 * surface. calls is as from mkf_bound_calls(). */
MKF int mkf_file_check_answer(const struct mkf_file *f, const uint8_t *proof, size_t n,
                              const char *component, uint64_t max_age_ms, uint64_t now_ms,
                              struct mkf_bytes *ret, char *err);

/* --- commands with a proof (receipts.c): as in mosaik/receipt.h ------------------------------- */

/** mkf_execute_once() with a proof. ret: {reply,proof:bytes}; lent. It returns an error only for an
 * outcome without a proof. */
MKF int mkf_execute_proven(struct mkf_agent *a, struct mk_bond *b, void *io_attempt,
                           const uint8_t *command, size_t n, uint32_t timeout_ms,
                           struct mkf_bytes *ret, char *err);
/** The same as a request, whose result is that ret. */
MKF int mkf_execute_proven_begin(struct mk_bond *b, const uint8_t *command, size_t n,
                                 uint32_t timeout_ms, mkf_done *done, void *arg, char *err);
/** coa_receipt_proof_check(); component may be NULL. ret: {stable_id:id,deployment:id,sender:peer,
 * session:u64,number:u64,time_ms:u64,epoch:u64,command:bytes,reply,calls:str}; given: mkf_free().
 */
MKF int mkf_file_check_receipt(const struct mkf_file *f, const uint8_t *proof, size_t n,
                               const char *component, uint64_t max_age_ms, uint64_t now_ms,
                               struct mkf_bytes *ret, char *err);

/* --- past commands and changes (history.c): as in mosaik/journal.h ---------------------------- */

struct mkf_history;
/** surfaces: the lines of mkf_bound_surfaces(). calls: the text of mkf_bound_calls(), or NULL. Both
 * are copied. It belongs to the bond's agent. */
MKF struct mkf_history *mkf_history_new(struct mk_bond *b, const char *surfaces, const char *calls);
/** The same for a copy, without an agent. folder is named `journal`, or contains that. trust is a
 * file as for mkf_file_new_pinned(). expect and component may be NULL. */
MKF int mkf_history_new_folder(struct mkf_history **ret, const char *folder, const char *trust,
                               const char *expect, const char *component, char *err);
/** ret: {calls:str,surfaces:*{kind:str,name:str,layout:str}} of a copy's component, with the newest
 * layouts; lent until the next call with h. */
MKF void mkf_history_describe(struct mkf_history *h, struct mkf_bytes *ret);
/** Says what to read; once. after, surface (a name) and key may each be NULL. */
MKF int mkf_history_select(struct mkf_history *h, const char *after, const char *surface,
                           const uint8_t *key, size_t n, bool complete, char *err);
/** The next page. At the end it waits up to wait_ms for a record, in addition to timeout_ms.
 * ret, lent until the next call with h:
 *   {missing:u64,resumes_ms:u64,behind:u64,more:bool,complete:bool,cursor:str,warning:str,
 *    records:*{cursor:str,time_ms:u64,applied_ms:u64,deployment:id,
 *      command:?{certified:bool,repeat:bool,runtime:bool,sender:peer,session:u64,number:u64,
 *                encoded:bytes,name:str,arguments:bytes,reply},
 *      changes:*{op:str,surface:str,version:u64,attributed:bool,key:bytes,value:bytes}}} */
MKF int mkf_history_wait(struct mkf_history *h, uint32_t timeout_ms, uint32_t wait_ms,
                         struct mkf_bytes *ret, char *err);
/** The same as a request; not for a copy. MK_EEXISTS: one is under way. */
MKF int mkf_history_begin(struct mkf_history *h, uint32_t timeout_ms, uint32_t wait_ms,
                          mkf_done *done, void *arg, char *err);
/** No request may be under way, unless its bond has closed. */
MKF void mkf_history_close(struct mkf_history *h);

/* --- excerpts of streams (excerpt.c): as in mosaik/excerpt.h ---------------------------------- */

/** A request as above; result: pc(Excerpt). */
MKF int mkf_excerpt_begin(struct mk_bond *b, const struct mkf_surface *s,
                          const struct mk_id *deployment, uint64_t first, uint32_t timeout_ms,
                          mkf_done *done, void *arg, char *err);
/** Judges pc(Excerpt) of a stream that the file declares. MK_ENOTFOUND: it declares none such. */
MKF int mkf_file_check_excerpt(const struct mkf_file *f, const char *component, const char *stream,
                               const uint8_t *excerpt, size_t n, char *err);

/* --- followers that call back (follower.c) ---------------------------------------------------- */

enum mkf_event_kind {
    MKF_ITEM,     /* number: its index; key: the cursor after it */
    MKF_LOST,     /* number: how many items before the next were not retained */
    MKF_ENTRY,    /* of the snapshot that the next MKF_SNAPSHOT completes */
    MKF_SNAPSHOT, /* number: the map's version, here and below */
    MKF_INSERT,
    MKF_REMOVE,
};
/** kind is one of the above; or a MK_E code, with its line in value: nothing follows. The bytes are
 * lent, and it must not call the library. False for an item, an insertion or a removal pauses the
 * follower. A stream may still deliver what has arrived; a map resumes with a snapshot. */
typedef bool mkf_event(void *arg, int kind, uint64_t number, struct mkf_bytes key,
                       struct mkf_bytes value);
struct mkf_follower;

/** Follows a stream (from and after as in mkf_feed_open()) or a map. b and s are borrowed. */
MKF int mkf_follower_open(struct mk_bond *b, struct mkf_follower **ret, const struct mkf_surface *s,
                          int from, const char *after, mkf_event *event, void *arg, char *err);
/** Of a stream: does it know where it begins, or has it ended? */
MKF bool mkf_follower_placed(const struct mkf_follower *f);
/** mk_map_current() of a map that is not paused; false otherwise. */
MKF bool mkf_follower_current(struct mkf_follower *f);
MKF void mkf_follower_resume(struct mkf_follower *f);
MKF void mkf_follower_close(struct mkf_follower *f);
/** Call it right after mkf_consumer_open(): items and refusals then go to event, as a stream's. */
MKF void mkf_consumer_follow(struct mkf_consumer *c, mkf_event *event, void *arg);
MKF void mkf_consumer_resume(struct mkf_consumer *c);

/* --- commands that the agent's key signs, for mkf_execute_begin() (signed.c) ------------------ */

/** pc(ReputationCommand) for pc(ComputeRequest) and then pc(ReputationMeasured); b is the module.
 */
MKF int mkf_report_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *draft,
                        size_t n, struct mkf_bytes *ret, char *err);
/** Signs pc(ComputeCommand). */
MKF int mkf_compute_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *command,
                         size_t n, struct mkf_bytes *ret, char *err);
/** Signs pc(ChronicleDraft). size: for an AppendFresh, the answer to the query "size"; or NULL. */
MKF int mkf_chronicle_sign(struct mkf_agent *a, const struct mk_bond *b, const uint8_t *draft,
                           size_t n, const struct mkf_bytes *size, struct mkf_bytes *ret,
                           char *err);
/** Seals {offered:u128,bundle:Bundle} for the first slot that has not closed, of the offer that b
 * binds. ret: {slot:u64,bid:id,opens_in_ms:u64,closes_in_ms:u64,command:bytes}. */
MKF int mkf_offer_sign(struct mkf_agent *a, const struct mk_bond *b, const struct mkf_file *f,
                       const uint8_t *bid, size_t n, struct mkf_bytes *ret, char *err);

/* --- the program ------------------------------------------------------------------------------ */

struct coa_service;
/** coa_main() of <coalition/main.h>. */
MKF int mkf_main(int argc, char **argv, const struct coa_service *const *services,
                 const char *const *command);
/** Before mkf_main(): what `status` shows as this node's code. runtime names the language and its
 * version, and program is the source or the executable, which is hashed. Both are copied. */
MKF void mkf_set_code(const char *runtime, const uint8_t *program, size_t n);

/* --- conversions ------------------------------------------------------------------------------ */

static inline struct mk_fault *mkf_fault(char *err)
{
    return (struct mk_fault *)(void *)err;
}
static inline struct mkf_bytes mkf_bytes(struct mk_bytes b)
{
    const struct mkf_bytes same = {b.p, b.n};

    return same;
}

#ifdef __cplusplus
}
#endif

#endif /* FFI_FFI_H */
