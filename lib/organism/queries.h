/* queries.h - what a member and an organism tell each other about queries. */
#ifndef ORGANISM_QUERIES_H
#define ORGANISM_QUERIES_H

#include <internal/queries.h>

extern const struct mk_query_hooks organism_query_hooks;

#endif
