foreach(what transactions offsets)
  # From logs of Apache Kafka, and from inputs that were not dealt with well once.
  penstock_fuzz_test(coordinator_${what} ${what}_fuzz.cc RUNS 20000 SEEDS corpus/${what}_* regressions/${what}_*
                     LIBRARIES penstock_broker_coordinator_transaction penstock_broker_coordinator_group penstock_tests_support)
endforeach()
