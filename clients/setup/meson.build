organisms_src += files('clients.c', 'edit.c', 'git.c', 'jsonc.c', 'plan.c', 'service.c', 'toml.c')
organisms_live += {'agent_setup': files('test/live_setup.py')}
organisms_interop += {'coding_agents': files('test/interop_coding_agents.py')}
