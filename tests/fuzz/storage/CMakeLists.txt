penstock_fuzz_test(storage_recovery recovery_fuzz.cc RUNS 500
                   LIBRARIES penstock_broker_raft penstock_broker_storage penstock_tests_support)
