penstock_module(broker/tiering NO_EXCEPTIONS
  DEPS broker/remote broker/coordinator/runtime broker/metadata broker/peers broker/replication broker/storage kafka base
       base/aio base/objects base/transfer)
penstock_precompile(broker/tiering <base/log.h> <broker/replication/partition_set.h>)
penstock_unit_tests(broker/tiering DEPS tests/support)
