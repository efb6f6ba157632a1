file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/corpus/*")
penstock_fuzz_test(properties properties_fuzz.cc penstock_base "${seeds}")
