// Part of every program that calls through gRPC's library. gRPC shuts down on detached threads,
// which may still use OpenSSL while the program exits. So OpenSSL must not free its state in an
// exit handler, and only its first initialization can say so.
#include <openssl/crypto.h>

namespace {

[[gnu::constructor]] void keep_openssl_at_exit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

}  // namespace
