foreach(what transactions offsets)
  set(libraries penstock_broker_coordinator_transaction penstock_broker_coordinator_group penstock_tests_support)
  # From logs of Apache Kafka, and from inputs that were not dealt with well once.
  file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${what}_*"
       "${CMAKE_CURRENT_SOURCE_DIR}/regressions/${what}_*")
  penstock_fuzz_test(coordinator_${what} ${what}_fuzz.cc "${libraries}" "${seeds}")
endforeach()
