add_library(aspen_spec_samples STATIC spec_samples.cc)
target_link_libraries(aspen_spec_samples PUBLIC aspen_operator_plan aspen_test_checkout)
target_compile_options(aspen_spec_samples PRIVATE ${ASPEN_WARNINGS} -O1)

aspen_test(crd_schema_test LABEL unit DEPS aspen_spec_samples
           DEFINITIONS ASPEN_PROJECT_VERSION="${PROJECT_VERSION}")

aspen_python_test(pod_permission_test LABEL unit)
aspen_python_test(crd_test LABEL kube SCRIPT crd_test.py ${PROJECT_VERSION})
aspen_python_test(policy_test LABEL kube)
