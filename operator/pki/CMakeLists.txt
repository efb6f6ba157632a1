penstock_module(operator/pki DEPS base kafka/tls operator/kube/object LIBS OpenSSL::Crypto)
penstock_unit_tests(operator/pki DEPS base)
