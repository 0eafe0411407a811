aspen_module(services DEPS aspen_base aspen_port aspen_runtime aspen_pipeline aspen_rpc aspen_kv
                           aspen_posix aspen_wire aspen_etcd_codec aspen_proto
                           aspen_observability aspen_history)
