# Stories of odd requests against a real broker. By the hour: requests/run.py --seconds 3600
if(PENSTOCK_TESTS AND NOT PENSTOCK_FUZZ)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME fuzz.requests COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/requests/run.py --seed 1)
  set_tests_properties(fuzz.requests PROPERTIES LABELS fuzz TIMEOUT 600
    ENVIRONMENT "PENSTOCK_BIN=${CMAKE_BINARY_DIR}/bin;PENSTOCK_SANITIZE=${PENSTOCK_SANITIZE}")
endif()

# libFuzzer targets: cmake -DPENSTOCK_FUZZ=ON -DPENSTOCK_SANITIZE=address,undefined, then run tests/fuzz/<name>.
if(PENSTOCK_FUZZ)
  penstock_submodules(kafka metadata raft storage)
endif()

# A target of every build: where there is no libFuzzer it runs over the same inputs, and over changes of them by seed.
function(penstock_fuzz_test name source libraries seeds)
  set(target fuzz_${name})
  if(PENSTOCK_FUZZ)
    add_executable(${target} ${source} ../quiet_main.cc)
    target_link_libraries(${target} PRIVATE ${libraries} -fsanitize=fuzzer)
    list(JOIN seeds "," joined)
    add_test(NAME fuzz.${name} COMMAND ${target} -runs=20000 -seed=1 -max_len=8192 -rss_limit_mb=1024
                                                   -seed_inputs=${joined})
  else()
    add_executable(${target} ${source} ../plain_main.cc)
    target_link_libraries(${target} PRIVATE ${libraries})
    add_test(NAME fuzz.${name} COMMAND ${target} 20000 ${seeds})
  endif()
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests/fuzz")
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 300)
endfunction()
if(PENSTOCK_TESTS OR PENSTOCK_FUZZ)
  penstock_submodules(coordinator login)
endif()
