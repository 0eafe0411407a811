aspen_module(replication WAITS ROOMS migration prefix standby DEPS aspen_backup aspen_diagnosis)
