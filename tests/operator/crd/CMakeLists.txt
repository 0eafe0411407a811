aspen_test(crd_schema_test LABEL unit DEPS aspen_operator_plan)
target_compile_definitions(crd_schema_test PRIVATE
  ASPEN_CRD="${CMAKE_SOURCE_DIR}/charts/aspen/files/aspenclusters.yaml"
  ASPEN_PROJECT_VERSION="${PROJECT_VERSION}")

aspen_python_test(crd_test LABEL kube SCRIPT crd_test.py ${PROJECT_VERSION})
