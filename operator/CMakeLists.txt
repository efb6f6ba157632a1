set(PENSTOCK_OPTIMIZATION size)

# The kind of crds/kafkaNAME.yaml is reconciled in operator/NAME, unless it shares the folder of another kind.
file(GLOB crd_names RELATIVE "${CMAKE_SOURCE_DIR}/crds" CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/crds/*.yaml")
file(GLOB module_files RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS "*/CMakeLists.txt")
set(kind_folders "")
foreach(module_file ${module_files})
  cmake_path(GET module_file PARENT_PATH folder)
  if("kafka${folder}.yaml" IN_LIST crd_names)
    list(APPEND kind_folders ${folder})
  endif()
endforeach()
list(TRANSFORM kind_folders PREPEND "operator/" OUTPUT_VARIABLE PENSTOCK_KIND_MODULES)

penstock_submodules(kube pki resources api doctor/rules doctor/collect admin controller rebalance/planner rebalance
                    ${kind_folders} local server)
