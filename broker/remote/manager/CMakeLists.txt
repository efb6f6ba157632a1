penstock_module(broker/remote/manager NO_EXCEPTIONS
  DEPS broker/remote broker/coordinator/runtime broker/metadata broker/replication broker/storage kafka base base/aio
       base/objects)
penstock_precompile(broker/remote/manager <base/log.h> <broker/replication/partition_set.h>)
penstock_unit_tests(broker/remote/manager DEPS tests/support)
