organisms_src += files('commands.c', 'machine.c', 'rules.c', 'service.c', 'types.c')
organisms_headers += 'board/board.h'
