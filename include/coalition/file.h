/* file.h - the coalition file, the organism file, the lattice file, the node file
 * (docs/reference/files.md), read strictly: an unknown key, a wrong type, a bad id is an error.
 *
 * Parsing takes bytes and touches no disk; a file that names another asks the loader.
 * Every error is one line, `file:line:column: what; which rule, what would be right`. */
#ifndef COALITION_FILE_H
#define COALITION_FILE_H

#include <coalition/config.h>
#include <mosaik/cause.h>

#ifdef __cplusplus
extern "C" {
#endif

#define COA_FILE_MAX (4u << 20)        /* bytes of a TOML file */
#define COA_SERIALISED_MAX (16u << 20) /* bytes of the hex of a serialised config */

/** Reads a file that another one names. path is already joined to the folder of the naming file.
 * Returns 0 and the bytes (no more than COA_FILE_MAX + 1 need be read), or an error with reterr.
 * With a plain loader the contents of collections, price-feed and oracle can be read; for all
 * services see struct coa_service_loader of service.h. */
struct coa_loader {
    int (*load)(struct coa_loader *l, const char *path, struct mk_buf *ret,
                struct mk_fault *reterr);
};

/** A contact, "<peer hex>@host:port", optionally with "name=" before it. */
struct coa_contact {
    struct mk_peer peer;
    struct mk_str address; /* as written, without the name; terminated */
    struct mk_str name;    /* for people, and part of no id; not terminated; n 0: none */
};
struct coa_contacts {
    const struct coa_contact *v;
    size_t n;
};

/** The key `public`: what the owners let anybody do, if the ACL does not forbid it. */
enum coa_public { COA_PUBLIC_UNSTATED, COA_PUBLIC_READ, COA_PUBLIC_WRITE };

/** The keys by which owners accept less than the safest settings. */
struct coa_choices {
    bool trusts_all;     /* trust = "all" */
    bool keeps_majority; /* quorum = "majority" */
    enum coa_public open;
};

/** What a file states about a component without affecting any id. Texts are terminated; p is NULL
 * for one that is not stated. */
struct coa_notes {
    struct mk_opt_peer MK_MEMBER(operator);
    struct coa_contacts committee; /* sorted by peer: the first roster; n 0: not stated */
    struct mk_str handshake, description, state_machine, operator_name, failure_policy, retention;
    struct mk_opt_id ticket_root;
    struct mk_opt_measurements measurements;
    struct mk_str config;                     /* path as written */
    const struct coa_organism_file *organism; /* what config names, when there was a loader */
    const struct coa_lattice_file *lattice;   /* likewise for a [[lattice]] */
    struct mk_trust trust;                    /* `trust`, `quorum` and `trust_since` */
    bool config_optional;                     /* config may be absent; `up` runs it if it is not */
    struct mk_str unreadable;                 /* why config could not be read; p NULL: no error */
    struct mk_peers hosts;                    /* a society's later hosts (coa_file_open()) */
    struct mk_bytes ancestry;                 /* of an organism file in a handshake; unverified */
    enum mk_cause unreadable_cause;           /* of `unreadable` */
    struct coa_choices choices;               /* they count only in the component's own table */
};

/** What counts for a component: whatever notes state, and the rest from fallback. With NULL, the
 * fallback is the member's own file, if notes name one that was loaded. It borrows from both.
 * Of two trusts the higher counts. */
struct coa_notes coa_notes_resolve(const struct coa_notes *notes, const struct coa_notes *fallback);

struct coa_publish {
    struct mk_str change_channel, contact, notes;
};

/** A root that an `issuer` clause names, with the roster that the file gives for it. */
struct coa_foreign_issuer {
    struct mk_id root;
    struct mk_opt_peer MK_MEMBER(operator);
    struct coa_contacts committee;
    struct mk_trust trust;
};
struct coa_foreign_issuers {
    const struct coa_foreign_issuer *v;
    size_t n;
};

/** Warnings, each a whole line in the format of an error. */
struct coa_warnings {
    const struct mk_str *v;
    size_t n;
    const bool *is_unpinned; /* n of them, or NULL */
};
/** Is warning i about TDX pins that admit other programs (mosaik/pins.h)? */
bool coa_warning_is_unpinned(const struct coa_warnings *w, size_t i);

/* --- coalition ----------------------------------------------------------------- */

struct coa_names {
    const struct mk_str *v;
    size_t n;
};

struct coa_coalition_file {
    struct coa_coalition_config config;
    bool serialised; /* read from the hex of `freeze --hex`, so the fields below are unknown */
    struct mk_opt_peer MK_MEMBER(operator);
    struct coa_contacts peers;
    const struct coa_notes *lattices;  /* as config.lattices; NULL when serialised */
    const struct coa_notes *organisms; /* as config.organisms; NULL when serialised */
    struct coa_notes modules[COA_MODULE_KINDS];
    struct coa_notes issuer;
    struct coa_foreign_issuers foreign;
    struct coa_publish publish;
    struct coa_warnings warnings;
    struct mk_arena arena; /* holds all of it */
    /** The organism file that coa_file_open() presents as this coalition; else NULL. */
    const struct coa_organism_file *alone;
    /** The same for a lattice file, whose organisms have their types as roles. */
    const struct coa_lattice_file *lattice;
    struct coa_names spent_names; /* earlier instance names, which are never used again */
    struct mk_str origin;         /* the path that coa_file_open() read; else empty */
};

/** bytes: TOML, or the hex of a serialised config. name is for messages and for the folder of
 * files it refers to. loader may be NULL: then `config` files are not looked at. Nothing is
 * borrowed. Free it with coa_coalition_file_done(), which is also safe after a failure. */
MK_NODISCARD int coa_coalition_file_parse(struct coa_coalition_file *ret, const char *name,
                                          struct mk_bytes bytes, struct coa_loader *loader,
                                          struct mk_fault *reterr);
/** Frees a parsed file. Safe on a zeroed or already freed one. */
void coa_coalition_file_done(struct coa_coalition_file *f);

/** The first roster of a module or, with COA_ANCHOR_ISSUER, of the issuer. False when the file
 * states no committee. Lent from arena. */
bool coa_first_roster(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                      unsigned component, struct mk_roster *ret, struct mk_arena *arena);
/** The file's anchors_digest. */
struct mk_id coa_file_anchors_digest(const struct coa_coalition_file *f,
                                     const struct coa_coalition_ids *ids, struct coa_explain *x);

/* --- organism -------------------------------------------------------------------- */

struct coa_service;     /* service.h */
struct mk_surface_spec; /* mosaik/machine.h */
struct coa_organism_file {
    struct coa_organism_config config;
    struct mk_id network;
    struct mk_str content_type;        /* "price-feed", or p NULL */
    struct coa_notes notes;            /* operator, committee, ... */
    struct coa_surfaces surfaces;      /* those that follow from the content, then [[surface]] */
    const struct coa_service *service; /* of its content; NULL: none of the loader's */
    const void *content;               /* a value of that service's type; NULL: hex, or none */
    struct coa_publish publish;
    struct coa_foreign_issuers foreign;
    struct coa_warnings warnings;
    struct mk_arena arena;
    const struct mk_surface_spec *declared; /* [[surface]] with types: the last of `surfaces` */
    unsigned n_declared;
    /** Set if the file was read by its neutral form (docs/reference/calls.md): the name of its type
     * and its layouts, without code. `service`, `content` and `content_type` are then NULL. */
    const struct coa_service *published;
    struct coa_contacts peers; /* further hosts to dial, such as later members; part of no id */
    struct mk_bytes text;      /* the TOML that was read */
    uint32_t omitted_keys;     /* bit i: [content] lacks the i-th of its service's `needed_keys` */
};
/** As coa_coalition_file_parse(): TOML bytes, name for messages, nothing borrowed. */
MK_NODISCARD int coa_organism_file_parse(struct coa_organism_file *ret, const char *name,
                                         struct mk_bytes bytes, struct mk_fault *reterr);
/** The same, with the services that loader knows. loader may be NULL; no file is loaded through
 * it. */
MK_NODISCARD int coa_organism_file_read(struct coa_organism_file *ret, const char *name,
                                        struct mk_bytes bytes, struct coa_loader *loader,
                                        struct mk_fault *reterr);
/** As coa_coalition_file_done(). */
void coa_organism_file_done(struct coa_organism_file *f);
/** Derives all ids of the organism: those of coa_organism_derive(), with any that its service
 * overrides. */
void coa_organism_file_ids(const struct coa_organism_file *f, struct coa_organism_ids *ret);
/** The first roster of the organism's committee; as coa_first_roster. */
bool coa_organism_first_roster(const struct coa_organism_file *f, const struct mk_id *organism_id,
                               struct mk_roster *ret, struct mk_arena *arena);

/* --- lattice --------------------------------------------------------------------- */

#define COA_LATTICE_ORGANISMS 6u
/** "zipnet", "unseal", "offer", "atelier", "relay", "tally". */
extern const char *const COA_LATTICE_ORGANISM_NAMES[COA_LATTICE_ORGANISMS];

struct coa_lattice_file {
    struct coa_lattice_config config;
    const struct coa_organism_file *organisms[COA_LATTICE_ORGANISMS];
    struct mk_str paths[COA_LATTICE_ORGANISMS]; /* as written */
    struct coa_notes notes;
    struct coa_publish publish;
    struct coa_warnings warnings;
    struct mk_arena arena;
};
/** loader must not be NULL: the six organism files are read. */
MK_NODISCARD int coa_lattice_file_parse(struct coa_lattice_file *ret, const char *name,
                                        struct mk_bytes bytes, struct coa_loader *loader,
                                        struct mk_fault *reterr);
/** As coa_coalition_file_done(). */
void coa_lattice_file_done(struct coa_lattice_file *f);

/* --- node --------------------------------------------------------------------------- */

struct coa_tree; /* service.h */
struct coa_node_component {
    struct mk_str file;       /* a coalition or organism file */
    struct mk_str component;  /* a module's kind or "ticket_issuer"; p NULL for an organism file */
    struct mk_str deployment; /* a signed Deployment; p NULL: version 0, from the file */
    /** How much history is kept (mosaik/retention.h); p NULL: as published or declared. */
    struct mk_str retention;
    bool replica;           /* follow it and serve readers, without being a committee member */
    bool read_leases;       /* reads under a leader's lease */
    struct mk_str source;   /* where a feed reads: "-", "file:PATH", "exec:COMMAND"; p NULL: - */
    bool private_;          /* members use their own network, derive(deployment, "private") */
    struct mk_str settings; /* a file with its service's settings; p NULL: none */
    struct coa_tree *settings_table; /* or the settings inline, for coa_read_tree(); NULL: none */
    /** A coalition file that locates the organisms named by its ACL and span; defaults to the node
     * file's; p NULL: none. */
    struct mk_str coalition;
    struct mk_str role; /* what a replica does besides serving, "aggregator"; p NULL: nothing */
};

/** Which quotes a node or an integrator presents and accepts (docs/attestation.md). Paths are as
 * written in the file. */
struct coa_attest {
    struct mk_str source;           /* "configfs-tsm", "emulator"; p NULL: shows none */
    struct mk_str tsm;              /* where configfs-tsm is; p NULL: where Linux has it */
    struct mk_str emulator;         /* of source "emulator": its directory */
    struct mk_str root;             /* a certificate; p NULL: Intel's */
    struct mk_str collateral;       /* a directory; p NULL: none */
    struct mk_str fetch;            /* a command that renews it; p NULL: none */
    uint32_t reload_s;              /* interval for rereading the directory; 0: default */
    uint32_t statuses;              /* 1 << enum mk_tcb_status; 0: the default */
    const struct mk_str *published; /* files of reproducible builds' measurements */
    size_t n_published;
};

/** [sealing] of a node in a guest (docs/how-to/sealing.md). */
struct coa_sealing {
    struct mk_str signer;     /* the file of a signer of image keys */
    struct mk_str signer_key; /* the `key` that this file must have, in hex; p NULL: any */
    struct mk_str host_key;   /* a key file that derived keys are bound to; p NULL: none */
};
/** With [sealing], `key` and `store_key` may be this and a label instead of a path. */
#define COA_DERIVED "derived:"

#define COA_TAGS_MAX 32u

#define COA_RULE_LIMIT_MIN 50u
#define COA_RULE_LIMIT_MAX 3600000u
/** [rules]: when a node ends a rule of an author's organism. 0: the default. */
struct coa_rule_limits {
    uint32_t time_ms, query_ms, memory_mib;
};

struct coa_node_file {
    struct mk_str key, listen, dir;
    struct mk_str http;           /* p NULL: no admin interface */
    struct mk_str advertise;      /* "host:port" that others dial; p NULL: what listen says */
    const struct mk_str *tickets; /* paths of tickets to show */
    size_t n_tickets;
    struct mk_str lan;         /* an interface or "*": multicast DNS; p NULL: none */
    const struct mk_str *tags; /* words that its entry shows */
    size_t n_tags;
    struct coa_contacts peers;
    const struct coa_node_component *components;
    size_t n_components;
    struct mk_str anchor_path, anchor_rpc_url, anchor_key; /* p NULL: not stated */
    const struct coa_attest *attest;                       /* NULL: no [attest] */
    struct coa_warnings warnings;
    struct mk_arena arena;
    struct mk_str releases; /* where the folders of `coalition rotate` arrive; p NULL: nowhere */
    const struct mk_str *addresses; /* all that `advertise` names; the member above is the first */
    size_t n_addresses;
    struct mk_str proxy; /* a URL, which may hold a password; p NULL: the environment's */
    const struct mk_relay_options *relay; /* mosaik/reach.h; NULL: the default */
    struct mk_str store_key;           /* the file of the key that encrypts `dir`; p NULL: none */
    const struct coa_sealing *sealing; /* NULL: no [sealing] */
    struct coa_rule_limits rules;
};
/** As coa_coalition_file_parse(). Paths are left as written, relative to the folder of the file. */
MK_NODISCARD int coa_node_file_parse(struct coa_node_file *ret, const char *name,
                                     struct mk_bytes bytes, struct mk_fault *reterr);
/** As coa_coalition_file_done(). */
void coa_node_file_done(struct coa_node_file *f);
/** Parses a file that holds only the keys of [attest], for programs that are not nodes. */
MK_NODISCARD int coa_attest_file_parse(struct coa_attest *ret, const char *name,
                                       struct mk_bytes bytes, struct mk_arena *arena,
                                       struct mk_fault *reterr);

/* --- which is it? --------------------------------------------------------------------- */

enum coa_file_kind { COA_FILE_COALITION, COA_FILE_ORGANISM, COA_FILE_LATTICE };
/** Detects the kind of a file from its key `kind`. Without that key it is a coalition, unless it
 * has an organism's tables. Fails as parsing does. */
int coa_file_kind(enum coa_file_kind *ret, const char *name, struct mk_bytes bytes,
                  struct mk_fault *reterr);

/** A contact from text. MK_EMALFORMED with the rule. address and name are borrowed, not copied. */
MK_NODISCARD int coa_contact_parse(struct coa_contact *ret, struct mk_str text,
                                   struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_FILE_H */
