penstock_module(broker/maintenance NO_EXCEPTIONS
  DEPS broker/replication broker/storage broker/storage/cleaner kafka/client kafka base base/aio)
penstock_precompile(broker/maintenance <base/log.h> <broker/replication/replica_manager.h>)
penstock_unit_tests(broker/maintenance DEPS tests/support)
