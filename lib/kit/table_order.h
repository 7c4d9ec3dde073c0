/* table_order.h - puts a row back into its place in a table's order by age (table.h). */
#ifndef KIT_TABLE_ORDER_H
#define KIT_TABLE_ORDER_H

#include "table.h"

/** As coa_table_put(), but the row becomes the one just before `newer`, a row of t with another
 * key. If that is NULL, it becomes the newest. It takes time in proportion to the newer rows. */
void *coa_table_put_before(struct coa_table *t, const void *row, const void *newer);

#endif
