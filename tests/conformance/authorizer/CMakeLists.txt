# Random ACLs and questions, answered by Kafka's StandardAuthorizer and by ours.
add_executable(conformance_authorizer main.cc)
penstock_optimize(conformance_authorizer test)
target_link_libraries(conformance_authorizer PRIVATE penstock_broker_security)
set_target_properties(conformance_authorizer PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/tests")
penstock_test(conformance.authorizer LABEL conformance TIMEOUT 120
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py
          --ours $<TARGET_FILE:conformance_authorizer> --kafka-libs ${PENSTOCK_KAFKA_LIBS})
