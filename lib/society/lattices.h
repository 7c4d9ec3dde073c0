/* lattices.h - the name under which earlier releases installed span/lattices.h. */
#include "span/lattices.h"
