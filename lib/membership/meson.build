organisms_src += files('accept.c', 'armor.c', 'ask.c', 'call.c', 'charter.c', 'command.c',
  'draft.c', 'import.c', 'invite.c', 'list.c', 'membership.c', 'names.c', 'removal.c', 'renewer.c',
  'roles.c', 'rules.c', 'terms.c', 'votes.c', 'wire.c')
