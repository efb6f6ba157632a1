penstock_module(kafka/client DEPS kafka/tls kafka/sasl kafka base/aio base)
penstock_unit_tests(kafka/client)
