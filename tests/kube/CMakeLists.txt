aspen_python_test(local_cluster_usage_test LABEL unit SCRIPT usage_test.py)
aspen_python_test(local_volumes_test LABEL kube SCRIPT provisioner_test.py)
