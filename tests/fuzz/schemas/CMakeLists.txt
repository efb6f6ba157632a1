penstock_fuzz_test(schemas schemas_fuzz.cc RUNS 2000 LIBRARIES penstock_cli_decode)
