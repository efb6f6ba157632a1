penstock_fuzz_test(kafka_decode decode_fuzz.cc RUNS 20000 LIBRARIES penstock_kafka)
penstock_fuzz_test(kafka_records records_fuzz.cc RUNS 20000 LIBRARIES penstock_kafka)
penstock_fuzz_test(kafka_compression compression_fuzz.cc RUNS 5000 LIBRARIES penstock_kafka)
penstock_fuzz_test(kafka_client client_fuzz.cc RUNS 2000 LIBRARIES penstock_kafka_client)
