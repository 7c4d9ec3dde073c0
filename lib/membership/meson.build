organisms_src += files('armor.c')
organisms_src += files('ask.c', 'call.c', 'charter.c', 'command.c', 'import.c',
  'list.c', 'membership.c', 'renewer.c', 'rules.c', 'wire.c')
