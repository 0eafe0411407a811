aspen_module(backup MUTANTS WAITS
             DEPS aspen_base aspen_auth aspen_client aspen_proto aspen_snapshot aspen_posix
                  aspen_s3 aspen_age aspen_data_directory aspen_etcd_files aspen_history)
