penstock_fuzz_test(properties properties_fuzz.cc RUNS 20000 SEEDS corpus/* LIBRARIES penstock_base)
