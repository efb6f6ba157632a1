penstock_fuzz_test(raft_quorum_files quorum_files_fuzz.cc RUNS 2000
                   LIBRARIES penstock_broker_metadata penstock_broker_raft penstock_tests_support)
