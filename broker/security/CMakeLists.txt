penstock_module(broker/security NO_EXCEPTIONS DEPS base)
penstock_unit_tests(broker/security)
