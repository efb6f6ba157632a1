foreach(what handlers unauthenticated)
  penstock_fuzz_test(broker_${what} ${what}_fuzz.cc RUNS 1000 LIBRARIES penstock_tests_sim)
endforeach()
