/* serve_int.h - what serve.c (surfaces, admission, turns) and serve_reader.c (what one
 * reader is sent) share. */
#ifndef GROUP_SERVE_INT_H
#define GROUP_SERVE_INT_H

#include "collections/trie.h"
#include "group/readers/serve.h"
#include <mosaik/world.h>

/* A map as a marked entry left it, until the certificate of that head comes. */
struct mk_mark {
    uint64_t index;
    struct mk_id commit;
    struct mk_trie map;
};

/* The messages that lead to one certificate. The first reader that needs one has it encoded. */
struct mk_encoded {
    struct mk_buf certificate, records;
    uint64_t first; /* of the commits in `records` */
    size_t n;       /* 0: there are none */
};

/* One surface: its newest certificate, and the map that it certifies. */
struct mk_served {
    unsigned n_readers; /* without any, nothing is kept */
    bool certified;
    struct mk_certificate certificate; /* signatures below */
    struct mk_peer_signature signatures[MK_ROSTER_MAX];
    struct mk_trie map;
    struct mk_encoded encoded;
    struct mk_mark *marks; /* ring, oldest first; maps only */
    unsigned first, n_marks;
};

enum mk_reader_state {
    MK_READER_START,    /* waits for a certificate that says where to begin */
    MK_READER_SNAPSHOT, /* items go out */
    MK_READER_FOLLOWS,  /* commits and certificates go out; or look-ups alone */
};

struct mk_asked {
    uint64_t id;
    uint8_t *key; /* or the whole pc(RangeLookup) */
    size_t n_key;
};

struct mk_serve_reader {
    struct mk_list node;
    struct mk_serve *serve;
    struct mk_conv *conv;
    unsigned surface;
    struct mk_served *served; /* the surface's, or the transaction's */
    struct mk_held *held;     /* the transaction in which it reads; or NULL */
    enum mk_reader_state state;
    struct mk_from from;          /* where it wants to begin, or to begin again */
    bool blocked;                 /* no credit: writable() comes */
    uint64_t epoch;               /* the newest it knows */
    uint64_t next;                /* commit to be sent next */
    struct mk_trie snap;          /* SNAPSHOT: what is sent, from which index on */
    struct mk_trie_walk *snap_at; /* what comes next of it */
    bool any_sent;                /* a certificate went out: */
    uint64_t sent_index, sent_ms, sent_epoch;
    struct mk_id sent_erasures; /* the root of those that went out, of a stream */
    uint64_t sent_past;         /* the last PastErased, of a map */
    struct mk_asked *asked;     /* [MK_SERVE_LOOKUPS_MAX]; NULL until the first look-up */
    unsigned n_asked;
    struct mk_arena tickets_mem;
    struct mk_bearer bearer;
    uint64_t expires_ms;
};

struct mk_serve {
    struct mk_env *env;
    struct mk_serve_host *host;
    struct mk_served *v; /* [MK_SURFACES_MAX]; NULL until a first reader came */
    struct mk_list readers;
    unsigned n_readers;
    struct mk_task task;
    struct mk_timer again;  /* the turn's budget was used up */
    struct mk_timer expiry; /* of an admission */
    struct mk_buf scratch;
    struct mk_serve_stats stats;
    struct { /* held.c */
        struct mk_list all;
        unsigned n;
        uint64_t wanted_from;
        uint64_t interest; /* the surfaces whose certificates it waits for, as bits */
        struct mk_timer timer;
    } held;
};

/** Sends what this reader can take of at most budget bytes; returns the bytes sent. May end the
 * reader. */
size_t mk_serve_reader_turn(struct mk_serve_reader *r, size_t budget);
/** Frees it; the conversation is closed by the caller, or is over. */
void mk_serve_reader_free(struct mk_serve_reader *r);
/** Begins anew, from where it is. */
void mk_serve_reader_restart(struct mk_serve_reader *r);
/** Gives the conversation its cause. Returns the close code, with detail. */
unsigned mk_serve_refuse_closed(struct mk_conv *c, const struct mk_surface *s,
                                char detail[MK_REASON_MAX]);
void mk_serve_wake(struct mk_serve *s);
/** A surface's first reader came, its last one went. */
void mk_serve_begin(struct mk_serve *s, unsigned surface);
void mk_serve_end(struct mk_serve *s, unsigned surface);

/** c is copied. */
void mk_served_set_certificate(struct mk_served *v, const struct mk_certificate *c);
void mk_served_done(struct mk_served *v);

/* held.c */
#define MK_HELD_GONE "this member does not hold the read transaction"
/** Makes it a reader of that transaction. 0, or a close code with detail. */
unsigned mk_held_attach(struct mk_serve *s, struct mk_serve_reader *io, const struct mk_id *id,
                        char detail[MK_REASON_MAX]);
void mk_held_note_use(const struct mk_serve_reader *r);
/** Also closes their readers. */
void mk_held_drop_all(struct mk_serve *s);

/* serve_erased.c; these need a certificate */
/** The first commit that this reader can be sent. */
uint64_t mk_serve_oldest(const struct mk_serve_reader *r, const struct mk_surface *s);
/** Is one of its next commits erased, and the certificate of that erasure still to come? */
bool mk_serve_awaits_erasure(const struct mk_serve_reader *r, const struct mk_surface *s);
/** The message about erasures that it lacks, lent from arena; false: there is none. */
bool mk_serve_erasure_news(const struct mk_serve_reader *r, const struct mk_surface *s,
                           struct mk_surface_message *ret, struct mk_arena *arena);
void mk_serve_erasure_sent(struct mk_serve_reader *r, const struct mk_surface_message *m);

extern const struct mk_conv_cbs mk_serve_reader_cbs;

#endif
