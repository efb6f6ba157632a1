# The records of __remote_log_metadata and their partitions, compared with Kafka's serializer and partitioner.
add_executable(conformance_remote main.cc)
penstock_optimize(conformance_remote test)
target_link_libraries(conformance_remote PRIVATE penstock_broker_remote)
set_target_properties(conformance_remote PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
penstock_test(conformance.remote LABEL conformance TIMEOUT 120
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py
          --ours $<TARGET_FILE:conformance_remote> --kafka-libs ${PENSTOCK_KAFKA_LIBS})
