aspen_python_test(tracing_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl)
foreach(language go python java node etcd3gw patroni)
  # Libraries that can log in do so here, and not in the test with TLS.
  set(login)
  if(language MATCHES "^(go|java|patroni)$")
    set(login --user)
  endif()
  aspen_python_test(${language}_client_test LABEL clients EXTENDED TIMEOUT 1800
    NEEDS aspen-node aspenctl SCRIPT clients_test.py ${language} ${login})
  aspen_python_test(${language}_client_tls_test LABEL clients EXTENDED TIMEOUT 1800
    NEEDS aspen-node aspenctl SCRIPT clients_test.py ${language} --tls)
  if(TEST ${language}_client_tls_test)
    # One of them fetches the packages for both.
    set_tests_properties(${language}_client_test ${language}_client_tls_test PROPERTIES
                         RESOURCE_LOCK packages_of_${language})
  endif()
endforeach()
aspen_python_test(resty_etcd_test LABEL clients EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_storage_test LABEL clients EXTENDED TIMEOUT 3600 NEEDS aspen-etcd)
aspen_python_test(grpcurl_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl)
aspen_python_test(go_grpc_cases_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-test-service
  SCRIPT grpc_cases_test.py)
aspen_python_test(h2spec_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl)
