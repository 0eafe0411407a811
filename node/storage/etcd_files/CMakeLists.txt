aspen_module(etcd_files
             DEPS aspen_base aspen_port aspen_crypto aspen_auth aspen_kv aspen_snapshot
                  aspen_etcd_codec aspen_proto aspen_json_text)
