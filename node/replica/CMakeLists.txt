aspen_module(replica MUTANTS
             ROOMS driver disk repair requests log state snapshots members watches scrub messages
             DEPS aspen_base aspen_history aspen_port aspen_runtime aspen_raft aspen_kv
                  aspen_membership aspen_wire aspen_snapshot)
