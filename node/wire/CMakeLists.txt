aspen_module(wire DEPS aspen_base aspen_link_wire aspen_raft aspen_membership aspen_snapshot)

# The codec of etcd's messages is a library of its own, so that the cluster layer and the simulator
# do not link protobuf.
get_target_property(wire_sources aspen_wire SOURCES)
list(FILTER wire_sources EXCLUDE REGEX "etcd_codec\\.cc$")
set_target_properties(aspen_wire PROPERTIES SOURCES "${wire_sources}")
add_library(aspen_etcd_codec STATIC etcd_codec.cc)
target_compile_options(aspen_etcd_codec PRIVATE ${ASPEN_WARNINGS})
target_link_libraries(aspen_etcd_codec PUBLIC aspen_base aspen_kv aspen_proto)
