/* up.h - what the files of `coalition up` share.
 *
 *   cmd_up.c      the options; running: from the first start to Ctrl-C
 *   up_parts.c    what is to run: the file's modules and the organisms of --with
 *   up_lattices.c  the organisms of its lattices
 *   up_seats.c    keys and settings that lie beside their files
 *   up_operators.c  an operator for each, put into the contents that name it
 *   up_nodes.c    the nodes: keys, ports, node files
 *   up_lay_out.c  a new directory: Deployments, organism files, local.toml
 *   up_tickets.c  tickets for the members and the operator, where the file ships an issuer
 *   up_dir.c      whose directory it is; one that is there already is taken over
 *   web.h         the web server of --web
 *   up_advice.c   what to type next
 *   up_members.c  the processes, and reports on them */
#ifndef PROGRAMS_UP_H
#define PROGRAMS_UP_H

#include "agent.h"
#include "journal_settings.h"
#include "origins.h"
#include "supervise.h"

#include <coalition/service.h>

#include <limits.h>

#define MEMBERS_DEFAULT 3u
#define MEMBERS_TRUST 4u /* the fewest that one liar cannot fork */
#define WITH_MAX 64u
#define TICKET_LIFE_S (MK_TICKET_DAYS_MAX * 86400u)
#define PROBE_MS 5000u

struct up_input {
    const char *file, *dir;
    const char *with[WITH_MAX], *sources[WITH_MAX], *peers[WITH_MAX];
    unsigned n_with, n_sources, n_peers;
    struct origin_words origins;
    const char *emulator; /* a TDX emulator's directory; NULL: none */
    uint64_t ticket_s;    /* the life of the tickets that it issues */
    const char *site;     /* a folder of web pages; NULL: none */
    uint64_t web_port;
    const char *program; /* FILE, if it is a program or a module; `file` is then in memory */
    struct journal_words journal;
    bool json, http, web;
};

/** A component to run: a module (organism NULL), or an organism. */
struct part {
    char name[80];
    const char *file_name; /* organism: its file below DIR */
    struct coa_organism_file *organism;
    enum coa_module_kind kind;     /* of a module */
    const char *path;              /* of the file that the user named */
    const struct coa_notes *notes; /* what that file says beside it */
    const struct coa_service *service;
    struct coa_organism_ids ids; /* of a module: stable_id, content_hash and organism_id */
    struct mk_key operator_;
    bool observed;      /* a content names it */
    bool looks_outside; /* its content names one that does not run here */
    bool rewritten;     /* its content is not the file's any more */
    enum { PART_UNSETTLED, PART_SETTLING, PART_SETTLED } progress;
    struct mk_trust trust; /* of the directory */
    unsigned n;
    char addresses[MK_ROSTER_MAX][96];
    struct mk_str list[MK_ROSTER_MAX];
    struct mk_peer peers[MK_ROSTER_MAX];
    const char *source; /* NULL: it reads none */
    bool source_given;
    bool retired;     /* asked of collections only */
    char record[128]; /* path of its Deployment below DIR */
};

struct up {
    struct up_input in;
    char dir[PATH_MAX];
    int dir_fd; /* locked while we run */
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    struct part parts[WITH_MAX + COA_MODULE_KINDS];
    unsigned n_parts;
    struct mk_key operator_;
    struct place *places; /* while it is laid out */
    struct children children;
    struct web *web;           /* NULL without --web */
    json_t *outside_peers;     /* the addresses from --peers, as keys */
    struct mk_id last_failure; /* the hash of the rule failure that was reported last */
    bool downgraded;           /* a member's code is older than its data */
    bool fresh;
    bool issues;                 /* the members of parts[0] are the signers of a ticket issuer */
    const char *issuer_settings; /* their path, or NULL */
    const struct issuer *issuer; /* while tickets are signed */
    uint64_t renew_s;            /* when they are due, unix; 0: there are none */
    uint16_t port;               /* that was given last; 0: none */
    char emulator[PATH_MAX];     /* absolute; "" without */
    uint64_t started_ms, first_card_ms;
    struct mk_arena arena;
};

/** Prints one event: the object with --json (taken), else the line. */
void up_say(struct up *u, json_t *event, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
json_t *up_event(const char *name);
/** DIR/name; lent from the arena. */
const char *up_below(struct up *u, const char *name);
/** The i-th member, "atlas-1", or replica in a role, "zipnet.aggregator-1"; lent from the arena. */
const char *up_place_name(struct up *u, const struct part *p, const char *role, unsigned i);
/** DIR/node/file; lent from the arena. */
const char *up_node_file(struct up *u, const char *node, const char *file);
/** The path of seats/ROLE-<i + 1>.key, or NULL. */
const char *up_role_seat(struct up *u, const struct part *p, const char *role, unsigned i);
/** The part that runs this component, or NULL. */
const struct part *up_part_of(const struct up *u, const struct mk_id *stable_id);

/* Each a status, after a complaint. */

/** Fills u->parts from the file and --with. */
int up_collect_parts(struct up *u);
int up_add_organism(struct up *u, const char *path);
int up_collect_lattices(struct up *u);
struct emit_coalition;
/** Writes DIR/lattice-N.toml for the N-th [[lattice]] if it runs here, and names it in io. */
[[nodiscard]] int up_write_lattices(struct up *u, struct emit_coalition *io);
/** Makes DIR, holds its lock, and lays it out or takes it over. */
int up_open_directory(struct up *u);
int up_make_dir(const char *path);
/** Writes the buffer and frees it. */
[[nodiscard]] int up_put_file(const char *path, struct mk_buf *taken);
/** The key of a file; path NULL: a new one. */
int up_take_key(struct mk_key *ret, const char *path);
[[nodiscard]] int up_save_key(const struct mk_key *key, const char *path);
/** The file in seats/ with that peer's key, or NULL. */
int up_find_seat(struct up *u, const struct part *p, const struct mk_peer *peer, const char **ret);
/** The absolute path of the settings for that seat (may be NULL), or NULL; they are checked. */
int up_find_settings(struct up *u, const struct part *p, const char *seat, const char **ret);
/** Makes or loads the operators and puts them into the contents. It writes nothing. */
int up_choose_operators(struct up *u);
[[nodiscard]] int up_save_operators(struct up *u);
/** Fills u->outside_peers. */
int up_collect_peers(struct up *u);
/** Warns if a node file that is there lacks one of them. */
void up_check_peers(struct up *u);
/** Gives each place a key, a port and settings. It writes nothing. */
int up_plan_nodes(struct up *u);
[[nodiscard]] int up_write_nodes(struct up *u);
void up_forget_plan(struct up *u);
/** Visits the node of each place, so some more than once. p is NULL for a replica. */
int up_each_node(struct up *u, int (*visit)(struct up *u, const char *node, const struct part *p));
/** Puts --source into a node file that is there. */
int up_renew_source(struct up *u, const char *node, const struct part *p);
/** A new directory, whole; coalition.id comes last. */
int up_lay_out(struct up *u);
/** Does its ACL ask for tickets of this coalition's issuer? */
bool up_needs_ticket(const struct up *u, const struct part *p);
/** The name of a ticket for it in a node's folder; lent from the arena. */
const char *up_ticket_name(struct up *u, const struct part *p);
/** The path of the operator's ticket for it, or NULL; lent from the arena. */
const char *up_operator_ticket(struct up *u, const struct part *p);
/** Writes new tickets for all nodes and for the operator; _renew does so when they are due. */
int up_issue_tickets(struct up *u);
void up_renew_tickets(struct up *u);
/** Starts every member. */
int up_start_members(struct up *u);
/** Has each member's folder what it starts with? */
[[nodiscard]] int up_check_members(struct up *u);
/** Do the members refuse their data, because another program wrote it or gave other results? */
bool up_data_is_incompatible(const struct up *u);
/** Why `start` or `upgrade` has stopped a member, which no restart can fix; else NULL. */
const char *up_start_failure(const struct up *u);
/** When the whole fails: a line for each member that ended, with its reason. */
void up_complain_ends(struct up *u);
/** Starts again what ended, and says so. */
void up_tend(struct up *u);
/** Says that all runs, and which commands reach it. */
void up_say_ready(struct up *u);

#endif
