aspen_module(ractor DEPS aspen_base aspen_port aspen_runtime aspen_links aspen_crypto)
