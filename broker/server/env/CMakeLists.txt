penstock_module(broker/server/env DEPS base)
penstock_unit_tests(broker/server/env)
