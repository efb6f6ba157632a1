penstock_fuzz_test(manifest manifest_fuzz.cc RUNS 20000 SEEDS manifest_corpus/* LIBRARIES penstock_operator_resources)
penstock_fuzz_test(kubeconfig kubeconfig_fuzz.cc RUNS 20000 SEEDS kubeconfig_corpus/* LIBRARIES penstock_operator_kube)
