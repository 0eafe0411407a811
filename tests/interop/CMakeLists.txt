foreach(folder etcd auth backup standby cli faults clients)
  add_subdirectory(${folder})
endforeach()
