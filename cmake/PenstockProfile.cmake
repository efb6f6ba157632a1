# Optimizes the data path of a package with a recorded profile. See docs/adr/0046-profile-guided-optimization.md.
set(PENSTOCK_PROFILE USE CACHE STRING "USE the recorded profile, GENERATE one (see tests/bench/record_profile.py), or OFF")
if(NOT PENSTOCK_PROFILE MATCHES "^(USE|GENERATE|OFF)$")
  message(FATAL_ERROR "PENSTOCK_PROFILE is '${PENSTOCK_PROFILE}'. Use USE, GENERATE or OFF.")
endif()
# The profile describes the code of one compiler version, with these settings.
if(NOT (PENSTOCK_PROFILE AND PENSTOCK_OPTIMIZE_ALL AND PENSTOCK_JOIN AND CMAKE_BUILD_TYPE STREQUAL "Release")
   OR PENSTOCK_SANITIZE OR NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" OR CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 20)
  return()
endif()

block()
  # The standard library's inline code is part of each function's control flow, so each of its releases has its own profile.
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -x c++ -dM -E -include version /dev/null OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "_GLIBCXX_RELEASE ([0-9]+)" found "${macros}")
  set(PENSTOCK_PROFILE_ARCHIVE "${CMAKE_CURRENT_LIST_DIR}/profiles/libstdc++-${CMAKE_MATCH_1}.tar.xz"
      CACHE INTERNAL "Where tests/bench/record_profile.py writes the profile")
  # The name of a file-local function would otherwise contain the path of the build.
  set(flags "SHELL:-mllvm -static-func-full-module-prefix=false")
  if(PENSTOCK_PROFILE STREQUAL "GENERATE")
    list(APPEND flags -fprofile-generate)
    # Debian 12's mold crashes on these objects, and Debian 13 has no gold.
    find_program(GOLD_PROGRAM ld.gold)
    target_link_options(penstock-broker PRIVATE -fprofile-generate $<$<BOOL:${GOLD_PROGRAM}>:-fuse-ld=gold>)
  else()
    # Another release's profile still fits about two thirds of the functions.
    file(GLOB archives CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/profiles/*.tar.xz")
    list(GET archives -1 archive)
    if(PENSTOCK_PROFILE_ARCHIVE IN_LIST archives)
      set(archive "${PENSTOCK_PROFILE_ARCHIVE}")
    endif()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${archive}")
    # A new profile gets a new path, so the modules are compiled again.
    file(SHA1 "${archive}" digest)
    set(folder "${CMAKE_BINARY_DIR}/generated/profile-${digest}")
    file(ARCHIVE_EXTRACT INPUT "${archive}" DESTINATION "${folder}")
    # Clang warns of each function that has changed since, and compiles it without the profile.
    # Code that the recording rarely ran, such as log recovery, must not be optimized for size.
    list(APPEND flags "-fprofile-use=${folder}/broker.profdata" -Wno-backend-plugin "SHELL:-mllvm -pgso=false")
    # A request finds the CPU's caches cold, so the code that requests run is kept together, without its error paths.
    # The usual cutoff of 99% would leave out the requests of the workloads with a low rate.
    list(APPEND flags -fsplit-machine-functions "SHELL:-mllvm -profile-summary-cutoff-hot=999900")
    target_link_options(penstock-broker PRIVATE LINKER:-z,keep-text-section-prefix)
  endif()
  foreach(path broker/replication broker/handlers broker/storage broker/server base base/aio base/net broker/net kafka kafka/client
               kafka/tls kafka/tls/serving broker/metadata broker/security broker/traffic broker/coordinator/runtime
               broker/coordinator/group broker/coordinator/group/offsets broker/coordinator/transaction)
    penstock_target_name(target ${path})
    target_compile_options(${target} PRIVATE ${flags})
    # The linker keeps the first copy of a template, and options precede all other inputs.
    target_link_options(penstock-broker PRIVATE $<TARGET_OBJECTS:${target}>)
  endforeach()
endblock()
