# Record batches that we write, read by Kafka's own classes.
add_executable(conformance_records main.cc)
penstock_optimize(conformance_records test)
target_link_libraries(conformance_records PRIVATE penstock_kafka)
set_target_properties(conformance_records PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
penstock_test(conformance.records LABEL conformance TIMEOUT 120
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py
          --ours $<TARGET_FILE:conformance_records> --kafka-libs ${PENSTOCK_KAFKA_LIBS})
