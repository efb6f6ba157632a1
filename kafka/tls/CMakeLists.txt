penstock_module(kafka/tls DEPS base LIBS OpenSSL::SSL OpenSSL::Crypto fmt::fmt)
penstock_unit_tests(kafka/tls DEPS tests/support)
penstock_submodules(serving)
