file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/manifest_corpus/*")
penstock_fuzz_test(manifest manifest_fuzz.cc penstock_operator_resources "${seeds}")
file(GLOB seeds CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/kubeconfig_corpus/*")
penstock_fuzz_test(kubeconfig kubeconfig_fuzz.cc penstock_operator_kube "${seeds}")
