aspen_module(replication MUTANTS WAITS ROOMS migration prefix standby
             DEPS aspen_backup aspen_diagnosis)
