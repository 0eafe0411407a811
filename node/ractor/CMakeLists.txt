aspen_module(ractor DEPS aspen_base aspen_port aspen_actor aspen_cluster aspen_crypto)
