set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/health NO_EXCEPTIONS DEPS broker/metadata kafka/client kafka base base/aio)
penstock_unit_tests(broker/health)
