aspen_test(operator_api_test LABEL unit SOURCES aspen_cluster_test.cc
  quantity_test.cc
  DEPS aspen_operator_api)
