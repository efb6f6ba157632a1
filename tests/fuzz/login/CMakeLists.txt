file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/corpus/*")
penstock_fuzz_test(login login_fuzz.cc penstock_broker_security_login "${seeds}")
file(GLOB stores CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/key_stores/*")
penstock_fuzz_test(key_store key_store_fuzz.cc penstock_kafka_tls "${stores}")
