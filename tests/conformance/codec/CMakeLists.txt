add_executable(conformance_codec main.cc "${CMAKE_SOURCE_DIR}/tests/support/kafka/random_message.cc")
penstock_optimize(conformance_codec test)
target_link_libraries(conformance_codec PRIVATE penstock_kafka)
set_target_properties(conformance_codec PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
penstock_test(conformance.codec LABEL conformance TIMEOUT 300
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py
          --ours $<TARGET_FILE:conformance_codec> --kafka-libs ${PENSTOCK_KAFKA_LIBS})
