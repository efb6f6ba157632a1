penstock_fuzz_test(login login_fuzz.cc RUNS 20000 SEEDS corpus/* LIBRARIES penstock_broker_security_login)
penstock_fuzz_test(token token_fuzz.cc RUNS 2000 LIBRARIES penstock_broker_security_login)
penstock_fuzz_test(key_store key_store_fuzz.cc RUNS 20000 SEEDS key_stores/* LIBRARIES penstock_kafka_tls)
