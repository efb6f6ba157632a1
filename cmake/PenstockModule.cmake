# One call per module: sources are globbed, DEPS are the only modules it may include.
#
#   penstock_module(broker/storage DEPS kafka base LIBS PkgConfig::ZSTD)
#
# makes the static library penstock_broker_storage from broker/storage/*.cc, and records the allowed
# edges in the global property PENSTOCK_MODULE_EDGES, which scripts/checks/include_direction.py reads.
# FOLDERS names subfolders that belong to the module; their unit tests are in the same subfolders of tests/unit.
# NO_EXCEPTIONS is for a module that calls no library whose errors are exceptions: it is a fifth smaller.
function(penstock_target_name out path)
  string(REPLACE "/" "_" name "${path}")
  set(${out} "penstock_${name}" PARENT_SCOPE)
endfunction()

# Reading these takes two of every five seconds of a common file, so a module of several files reads them once.
set(PENSTOCK_COMMON_HEADERS <algorithm> <atomic> <chrono> <coroutine> <deque> <expected> <functional> <map> <memory>
    <mutex> <optional> <set> <span> <string> <unordered_map> <variant> <vector> <cmake/common_templates.h>)

# With PENSTOCK_JOIN the files of a target are compiled as one: headers are read and templates are optimised once, which takes
# two fifths of the time. Each folder in APART is compiled separately from the rest. See docs/adr/0019-build-time.md.
function(penstock_join target)
  cmake_parse_arguments(arg "" "" "APART" ${ARGN})
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${PENSTOCK_JOIN} UNITY_BUILD_BATCH_SIZE 0)
  if(NOT arg_APART)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  foreach(source ${sources})
    cmake_path(GET source PARENT_PATH folder)
    cmake_path(GET folder FILENAME group)
    if(NOT group IN_LIST arg_APART)
      set(group rest)
    endif()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()

# Lists the files that match `pattern` in `path` and in the given subfolders of it.
function(penstock_glob out path pattern)
  set(patterns "${CMAKE_SOURCE_DIR}/${path}/${pattern}")
  foreach(folder ${ARGN})
    list(APPEND patterns "${CMAKE_SOURCE_DIR}/${path}/${folder}/${pattern}")
  endforeach()
  file(GLOB files CONFIGURE_DEPENDS ${patterns})
  set(${out} ${files} PARENT_SCOPE)
endfunction()

function(penstock_module path)
  cmake_parse_arguments(arg "NO_EXCEPTIONS" "" "DEPS;FOLDERS;LIBS;SOURCES" ${ARGN})
  penstock_target_name(target ${path})
  penstock_glob(sources ${path} "*.cc" ${arg_FOLDERS})
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  list(APPEND sources ${arg_SOURCES})
  if(sources)
    add_library(${target} STATIC ${sources})
    set(scope PUBLIC)
    penstock_join(${target})
    if(arg_NO_EXCEPTIONS)
      target_compile_options(${target} PRIVATE -fno-exceptions)
    endif()
    # No symbol of ours is for a shared library to find: cpprest brings a copy of Asio of its own, and ours, with
    # other options, must not be taken for it at load time. Archive by archive, for a sanitizer's must stay visible.
    target_link_options(${target} INTERFACE "LINKER:--exclude-libs,lib${target}.a")
    list(LENGTH sources count)
    if(count GREATER 3)
      penstock_precompile(${path} ${PENSTOCK_COMMON_HEADERS})
    endif()
  else()
    add_library(${target} INTERFACE)
    set(scope INTERFACE)
  endif()
  set_property(TARGET ${target} PROPERTY PENSTOCK_FOLDERS ${arg_FOLDERS})
  target_include_directories(${target} ${scope} "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}/generated")
  foreach(dep ${arg_DEPS})
    penstock_target_name(dep_target ${dep})
    target_link_libraries(${target} ${scope} ${dep_target})
  endforeach()
  target_link_libraries(${target} ${scope} ${arg_LIBS})
  string(REPLACE ";" "," deps "${arg_DEPS}")
  set_property(GLOBAL APPEND PROPERTY PENSTOCK_MODULE_EDGES "${path}:${deps}")
endfunction()

# Adds to a module's precompiled header the heavy headers that it uses in most files, ours too. A change to one of them
# builds the whole module again, as it nearly would anyway.
function(penstock_precompile path)
  if(PENSTOCK_JOIN)
    return()
  endif()
  penstock_target_name(target ${path})
  target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
  target_precompile_headers(${target} PRIVATE ${ARGN})
endfunction()

# The unit tests of a module: one binary from tests/unit/<path>/*_test.cc, and its ctest entries. They use the module's
# precompiled headers, and are compiled without optimisation, which takes half the time; the module itself is as it ships.
# It comes first for the linker, so that of a function that both have, as those of templates, the quick one is taken.
# PRECOMPILE names fixtures that most of the tests include.
function(penstock_unit_tests path)
  cmake_parse_arguments(arg "" "" "DEPS;PRECOMPILE" ${ARGN})
  if(NOT PENSTOCK_TESTS)
    return()
  endif()
  penstock_target_name(module_target ${path})
  get_property(folders TARGET ${module_target} PROPERTY PENSTOCK_FOLDERS)
  penstock_glob(sources tests/unit/${path} "*_test.cc" ${folders})
  if(NOT sources)
    return()
  endif()
  string(REPLACE "/" "_" name "${path}")
  set(target "unit_${name}")
  add_executable(${target} ${sources})
  foreach(dep ${path} ${arg_DEPS})
    penstock_target_name(dep_target ${dep})
    target_link_libraries(${target} PRIVATE ${dep_target})
  endforeach()
  target_link_libraries(${target} PRIVATE GTest::gtest GTest::gtest_main)
  target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-pch-timestamp" -Wno-global-constructors
                         -O0 $<$<CONFIG:Release>:-g0>)
  get_target_property(type ${module_target} TYPE)
  if(NOT type STREQUAL "INTERFACE_LIBRARY")
    target_link_options(${target} PRIVATE
                        "SHELL:-Wl,--whole-archive $<TARGET_FILE:${module_target}> -Wl,--no-whole-archive")
  endif()
  get_target_property(of_module ${module_target} PRECOMPILE_HEADERS)
  if(NOT of_module)
    set(of_module "")
  endif()
  penstock_join(${target})
  if(NOT PENSTOCK_JOIN)
    target_precompile_headers(${target} PRIVATE <gtest/gtest.h> <string> <vector> <memory> ${of_module}
                              ${arg_PRECOMPILE})
  endif()
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
  penstock_test(unit.${path} LABEL unit COMMAND ${target})
endfunction()

# A program: <path>/main.cc linked with its module.
function(penstock_program name path)
  if(NOT EXISTS "${CMAKE_SOURCE_DIR}/${path}/main.cc")
    return()
  endif()
  add_executable(${name} "${CMAKE_SOURCE_DIR}/${path}/main.cc")
  penstock_target_name(target ${path})
  target_link_libraries(${name} PRIVATE ${target})
  # What nobody calls, and what templates have made twice, is 2 MB of the image. Not with a sanitizer: mold 1.10
  # crashes on that.
  if(NOT PENSTOCK_SANITIZE)
    target_link_options(${name} PRIVATE LINKER:--gc-sections $<$<BOOL:${MOLD_PROGRAM}>:LINKER:--icf=safe>)
  endif()
endfunction()
