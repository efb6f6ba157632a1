add_executable(fuzz_metadata_records records_fuzz.cc ../quiet_main.cc)
target_link_libraries(fuzz_metadata_records PRIVATE penstock_broker_controller penstock_broker_raft penstock_tests_support
                                                    -fsanitize=fuzzer)
set_target_properties(fuzz_metadata_records PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests/fuzz")
# From records of Apache Kafka, and from inputs that were not dealt with well once.
file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/corpus/*" "${CMAKE_CURRENT_SOURCE_DIR}/regressions/*")
list(JOIN seeds "," seeds)
add_test(NAME fuzz.metadata_records COMMAND fuzz_metadata_records -runs=10000 -seed=1 -max_len=8192 -rss_limit_mb=1024
                                            -seed_inputs=${seeds})
set_tests_properties(fuzz.metadata_records PROPERTIES LABELS fuzz TIMEOUT 300)
