penstock_module(broker/replication NO_EXCEPTIONS
  DEPS broker/remote broker/storage broker/storage/cleaner kafka/client kafka base base/aio base/transfer)
penstock_precompile(broker/replication <base/log.h> <broker/replication/partition_set.h> <kafka/api_keys.h>)
penstock_unit_tests(broker/replication DEPS tests/support)
