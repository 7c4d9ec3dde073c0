/* publish.h - how a fabric publishes a card; a roll has the same surfaces. */
#ifndef ORGANISMS_FABRIC_PUBLISH_H
#define ORGANISMS_FABRIC_PUBLISH_H

#include "fabric/fabric.h"
#include "span/map.h"

/** Publishes a card on both surfaces. One that ends at 0 leaves the map. */
void fabric_publish(struct society_map *scores, struct mk_apply *a, struct span_attested *card);

#endif /* ORGANISMS_FABRIC_PUBLISH_H */
