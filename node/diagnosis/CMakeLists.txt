aspen_module(diagnosis WAITS DEPS aspen_base aspen_crypto aspen_observability aspen_proto
             SYSTEM_DEPS fmt::fmt)
