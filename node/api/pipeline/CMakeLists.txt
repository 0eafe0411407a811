aspen_module(pipeline
             DEPS aspen_base aspen_port aspen_runtime aspen_raft aspen_kv aspen_replica
                  aspen_snapshot aspen_auth aspen_crypto)
