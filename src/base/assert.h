/* assert.h - the runtime's name for internal/assert.h. */
#ifndef BASE_ASSERT_H
#define BASE_ASSERT_H

#include <internal/assert.h>

#endif
