aspen_module(snapshot DEPS aspen_base aspen_port aspen_crypto)
