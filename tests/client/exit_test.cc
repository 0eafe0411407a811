// gRPC's threads may still run while a program exits.
#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <cstdlib>

namespace aspen::client {
namespace {

bool is_openssl_usable() {
  return OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1;
}

// Exit handlers run in reverse order, so this one runs after any that OpenSSL registers.
[[noreturn]] void use_openssl_and_exit() {
  const auto check = [] { std::_Exit(is_openssl_usable() ? 0 : 1); };
  if (std::atexit(check) != 0 || !is_openssl_usable()) std::_Exit(2);
  std::exit(3);  // NOLINT(concurrency-mt-unsafe)
}

TEST(ClientExit, OpenSslOutlivesTheExitHandlers) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // a new process, which has not used OpenSSL
  EXPECT_EXIT(use_openssl_and_exit(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace aspen::client
