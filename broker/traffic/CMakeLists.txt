penstock_module(broker/traffic NO_EXCEPTIONS
  DEPS broker/metadata broker/replication broker/security broker/storage kafka base base/aio)
penstock_unit_tests(broker/traffic DEPS tests/support)
