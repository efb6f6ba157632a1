# crds/*.yaml compiled in as text.
file(GLOB crd_files CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/crds/*.yaml")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${crd_files})
set(PENSTOCK_CRD_ARRAYS "")
set(PENSTOCK_CRD_ROWS "")
foreach(crd_file ${crd_files})
  get_filename_component(crd_name "${crd_file}" NAME_WE)
  # Each file becomes an array, because a string literal is limited to 65,536 characters.
  file(READ "${crd_file}" crd_bytes HEX)
  string(REGEX REPLACE "(..)" "'\\\\x\\1'," crd_bytes "${crd_bytes}")
  string(APPEND PENSTOCK_CRD_ARRAYS "constexpr char kCrd_${crd_name}[] = {${crd_bytes}};\n")
  string(APPEND PENSTOCK_CRD_ROWS "    {\"${crd_name}\", {kCrd_${crd_name}, sizeof kCrd_${crd_name}}},\n")
endforeach()
configure_file(schema/crd_texts.cc.in "${CMAKE_BINARY_DIR}/generated/operator/resources/crd_texts.cc" @ONLY)

penstock_module(operator/resources DEPS base kafka kafka/client kafka/config kafka/mirror kafka/sasl
                     operator/kube/document operator/kube/object
                FOLDERS backup cluster connect desired mirror schema topic user values
                SOURCES "${CMAKE_BINARY_DIR}/generated/operator/resources/crd_texts.cc"
                LIBS nlohmann_json::nlohmann_json PkgConfig::RE2)
penstock_precompile(operator/resources <cmake/json_templates.h> <operator/resources/desired/desired.h>)
penstock_unit_tests(operator/resources DEPS base operator/kube/object)
