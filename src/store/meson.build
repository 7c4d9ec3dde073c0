mosaik_src += files('append.c', 'aside.c', 'begin.c', 'frame.c', 'record.c', 'recover.c', 'scrub.c', 'slot.c', 'snap.c', 'snap_read.c', 'state.c', 'store.c', 'top.c')
mosaik_src += files('lost.c', 'presence.c', 'purge.c', 'reload.c', 'room.c', 'snap_parts.c')
