set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/mirror NO_EXCEPTIONS
  DEPS broker/coordinator/runtime broker/metadata broker/peers broker/replication broker/storage
       kafka/account kafka/client kafka/config kafka/login kafka/mirror kafka base base/aio base/identity base/transfer)
penstock_unit_tests(broker/mirror DEPS broker/replication kafka)
