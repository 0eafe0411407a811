# Examples with durable actors. Those that use a cluster also need libnghttp2-dev, and a library
# that was built with libprotozero-dev.
if(TARGET aspen::store_client OR PROJECT_NAME STREQUAL "aspen")
  add_executable(booking booking.cc)
  add_executable(store-client store_client.cc)
  target_link_libraries(booking PRIVATE aspen::store_client)
  target_link_libraries(store-client PRIVATE aspen::store_client)
endif()

# Aspen's own build needs those two only for a test, and leaves the rest to the package tests.
if(PROJECT_NAME STREQUAL "aspen")
  target_compile_options(booking PRIVATE -O0 -g0)
  target_compile_options(store-client PRIVATE -O0 -g0)
else()
  add_executable(account account.cc)
  add_executable(booking-test booking_test.cc)
  add_executable(migration migration.cc)
  target_link_libraries(migration PRIVATE aspen::durable)
  target_link_libraries(account PRIVATE aspen::durable)
  target_link_libraries(booking-test PRIVATE aspen::durable)
endif()
