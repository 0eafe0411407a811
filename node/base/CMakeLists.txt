aspen_module(base SYSTEM_DEPS PkgConfig::XXHASH absl::strings absl::time)
