# No test runs these two programs, so they are built only by name and by `scripts/test --all`.
if(NOT PENSTOCK_TEST_ALL)
  set(on_demand EXCLUDE_FROM_ALL)
endif()
add_executable(bench-rdkafka ${on_demand} rdkafka_client.cc)
target_link_libraries(bench-rdkafka PRIVATE PkgConfig::RDKAFKA)
set_target_properties(bench-rdkafka PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")

add_executable(bench-planner ${on_demand} planner.cc)
target_link_libraries(bench-planner PRIVATE penstock_operator_rebalance_planner)
set_target_properties(bench-planner PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")

add_library(bench_common STATIC native/connection.cc native/program.cc)
target_link_libraries(bench_common PUBLIC penstock_kafka OpenSSL::SSL)
add_executable(bench-load native/consumer.cc native/load_main.cc native/producer.cc native/topic.cc)
add_executable(bench-floor native/floor_main.cc)
add_executable(bench-probe native/probe_main.cc)
target_link_libraries(bench-probe PRIVATE PkgConfig::RDKAFKA)
foreach(program bench-load bench-floor bench-probe)
  target_link_libraries(${program} PRIVATE bench_common)
endforeach()
set_target_properties(bench-load bench-floor bench-probe PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
set_target_properties(bench_common bench-load PROPERTIES UNITY_BUILD ${PENSTOCK_JOIN})
add_custom_target(benchmarks DEPENDS penstock penstock-broker penstock-local penstock-operator
                  bench-floor bench-load bench-planner bench-probe)

penstock_test(unit.bench LABEL unit TIMEOUT 60 COMMAND ${CMAKE_SOURCE_DIR}/tests/unit/bench/suite_test.py)
penstock_test(unit.bench.tables LABEL unit TIMEOUT 60 COMMAND ${CMAKE_SOURCE_DIR}/tests/unit/bench/tables_test.py)
