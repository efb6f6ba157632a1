# The default manifests are compiled in, so that `penstock up` needs no checkout.
set(plain_manifest "${CMAKE_SOURCE_DIR}/manifests/quickstart.yaml")
set(secure_manifest "${CMAKE_SOURCE_DIR}/manifests/quickstart-secure.yaml")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${plain_manifest}" "${secure_manifest}")
file(READ "${plain_manifest}" PENSTOCK_PLAIN_MANIFEST)
file(READ "${secure_manifest}" PENSTOCK_SECURE_MANIFEST)
set(manifest_source "${CMAKE_BINARY_DIR}/generated/cli/local/default_manifest.cc")
configure_file("${CMAKE_CURRENT_LIST_DIR}/default_manifest.cc.in" "${manifest_source}" @ONLY)
# Users edit these manifests, which must not recompile the rest of the folder.
set_source_files_properties("${manifest_source}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
list(APPEND cli_sources "${manifest_source}")
list(APPEND cli_modules operator/local)
