penstock_module(kafka/sasl DEPS base LIBS OpenSSL::Crypto)
penstock_unit_tests(kafka/sasl)
