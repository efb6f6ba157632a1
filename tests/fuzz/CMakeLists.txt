# Stories of odd requests against a real broker. By the hour: requests/run.py --seconds 3600
if(NOT PENSTOCK_FUZZ)
  set(seconds 15)
  if(PENSTOCK_TEST_ALL)
    set(seconds 60)
  endif()
  penstock_test(fuzz.requests LABEL fuzz TIMEOUT 600
                COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/requests/run.py --seed 1 --seconds ${seconds})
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
    penstock_test(fuzz.${name} LABEL fuzz
                  COMMAND ${target} -runs=20000 -seed=1 -max_len=8192 -rss_limit_mb=1024 -seed_inputs=${joined})
  else()
    add_executable(${target} ${source} ../plain_main.cc)
    penstock_optimize(${target} test)
    target_link_libraries(${target} PRIVATE ${libraries})
    penstock_test(fuzz.${name} LABEL fuzz COMMAND ${target} 20000 ${seeds})
  endif()
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests/fuzz")
endfunction()
penstock_submodules(coordinator documents login properties)
