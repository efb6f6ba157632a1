file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/corpus/*")
penstock_fuzz_test(login login_fuzz.cc penstock_broker_security_login "${seeds}")
