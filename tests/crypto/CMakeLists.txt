aspen_test(crypto_test LABEL unit DEPS aspen_crypto)
