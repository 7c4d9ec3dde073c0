/* reads.h - the map entry that an upgrade is working on, for the message if it fails.
 *
 * That is the entry at which an iteration stands, or else the last one that was looked up. */
#ifndef ORGANISM_READS_H
#define ORGANISM_READS_H

#include <mosaik/bytes.h>

struct organism_run;

struct organism_reads {
    bool is_known, is_iterating;
    unsigned map;
    struct mk_buf key;
};

/** Forgets the entry, and frees its key. */
void organism_reads_clear(struct organism_reads *reads);
/** The rule has looked up an entry that exists. key is copied. */
void organism_reads_found(const struct organism_run *r, unsigned map, struct mk_bytes key);
/** Its iteration has come to that key; NULL: to the end. */
void organism_reads_iterated(const struct organism_run *r, unsigned map,
                             const struct mk_bytes *key);
/** Adds the entry, if there is one, to the `why` of a run that did not succeed. */
void organism_reads_explain(struct organism_run *r);

#endif
