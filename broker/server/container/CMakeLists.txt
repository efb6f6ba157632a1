penstock_module(broker/server/container DEPS base)
penstock_unit_tests(broker/server/container)
