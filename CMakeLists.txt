# Penstock: options and the module list. Each module's own CMakeLists.txt says what it may use.
cmake_minimum_required(VERSION 4.4)
include(cmake/PenstockFindClang.cmake)
set(CMAKE_BUILD_TYPE_INIT Release)
# This is the only source of the version. After you change it, run `scripts/checks/version.py --update`.
project(penstock VERSION 0.7.0 LANGUAGES CXX)

option(PENSTOCK_FUZZ "Build the libFuzzer targets under tests/fuzz" OFF)
option(PENSTOCK_TESTS "Build the tests" ON)
option(PENSTOCK_TEST_ALL "Register the tests with all their seeds and longer timeouts (scripts/test --all)" OFF)
option(PENSTOCK_JOIN "Compile each module as one file: a quick first build, and slow ones after a change" ON)
option(PENSTOCK_OPTIMIZE_ALL "Optimize all code, as in the packages. The quickstart turns this off to compile faster." ON)
set(PENSTOCK_SANITIZE "" CACHE STRING "Sanitizers, comma separated: address,undefined or thread")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
include(PenstockCompiler)
include(PenstockHardening)
include(PenstockModule)
include(PenstockSubmodules)
include(PenstockTests)
include(PenstockDependencies)
include(PenstockOptimization)
include(PenstockSharedUnits)

configure_file(cmake/version.h.in generated/base/version.h @ONLY)

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
if(PENSTOCK_TESTS)
  enable_testing()
endif()

penstock_submodules(base kafka broker operator cli)
include(PenstockProfile)
if(PENSTOCK_TESTS)
  add_subdirectory(tests)
endif()

include(PenstockChecks)
include(PenstockInstall)
