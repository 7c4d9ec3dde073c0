organisms_src += files('clients.c', 'edit.c', 'git.c', 'hooks.c', 'jsonc.c', 'lines.c', 'options.c', 'plan.c', 'service.c', 'toml.c')
organisms_src += files('init.c', 'ignore.c', 'init_checkout.c', 'init_society.c', 'step.c')
organisms_live += {'society_init': files('test/live_init.py')}
organisms_live += {'agent_setup': files('test/live_setup.py')}
organisms_interop += {'coding_agents': files('test/interop_coding_agents.py')}
organisms_interop += {'hook_managers': files('test/interop_hook_managers.py')}
