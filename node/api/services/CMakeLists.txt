aspen_module(services DEPS aspen_base aspen_port aspen_pipeline aspen_kv aspen_wire aspen_etcd_codec
                           aspen_proto)
