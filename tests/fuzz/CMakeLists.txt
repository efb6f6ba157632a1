# Stories of odd requests against a real broker. By the hour: requests/run.py --seconds 3600
if(NOT PENSTOCK_FUZZ)
  set(seconds 15)
  if(PENSTOCK_TEST_ALL)
    set(seconds 60)
  endif()
  penstock_test(fuzz.requests LABEL fuzz TIMEOUT 600
                COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/requests/run.py --seed 1 --seconds ${seconds})
endif()

add_custom_target(fuzzers)

#   penstock_fuzz_test(NAME SOURCE RUNS count LIBRARIES library... [SEEDS glob...])
#
# With PENSTOCK_FUZZ, libFuzzer guides the target by coverage (see run.py). Every other build replays its seeds, and the inputs in
# regressions/NAME, and then RUNS random changes of them.
function(penstock_fuzz_test name source)
  cmake_parse_arguments(arg "" "RUNS" "LIBRARIES;SEEDS" ${ARGN})
  set(target fuzz_${name})
  file(GLOB seeds CONFIGURE_DEPENDS ${arg_SEEDS} "${CMAKE_SOURCE_DIR}/tests/fuzz/regressions/${name}/*")
  add_executable(${target} ${source})
  add_dependencies(fuzzers ${target})
  penstock_optimize(${target} test)
  target_link_libraries(${target} PRIVATE fuzz_main ${arg_LIBRARIES})
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests/fuzz")
  if(PENSTOCK_FUZZ)
    penstock_test(fuzz.${name} LABEL fuzz TIMEOUT 86400 COMMAND ${CMAKE_SOURCE_DIR}/tests/fuzz/run.py $<TARGET_FILE:${target}> ${seeds})
  else()
    penstock_test(fuzz.${name} LABEL fuzz COMMAND ${target} ${arg_RUNS} ${seeds})
  endif()
endfunction()

if(PENSTOCK_FUZZ)
  add_library(fuzz_main OBJECT quiet_main.cc)
  target_link_options(fuzz_main INTERFACE -fsanitize=fuzzer)
else()
  add_library(fuzz_main OBJECT plain_main.cc)
endif()
penstock_optimize(fuzz_main test)
target_link_libraries(fuzz_main PUBLIC penstock_base)
penstock_submodules(broker bucket coordinator documents http kafka login metadata mirror properties raft schemas storage)
