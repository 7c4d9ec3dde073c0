organisms_src += files('driver.c', 'input.c', 'machine.c', 'record.c', 'seat.c', 'slot.c', 'types.c')
organisms_headers += 'lattice/lattice.h'
