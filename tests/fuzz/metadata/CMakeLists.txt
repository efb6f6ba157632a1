# From records of Apache Kafka, and from inputs that were not dealt with well once.
penstock_fuzz_test(metadata_records records_fuzz.cc RUNS 500 SEEDS corpus/* regressions/*
                   LIBRARIES penstock_broker_controller penstock_broker_raft penstock_tests_support)
