aspen_test(node_test LABEL unit DEPS aspen_node_health aspen_node_peers)
aspen_python_test(replicated_counter_test LABEL interop EXTENDED NEEDS replicated-counter)
