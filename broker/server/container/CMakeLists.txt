set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/server/container DEPS base)
penstock_unit_tests(broker/server/container)
