set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/remote/backup NO_EXCEPTIONS
  DEPS broker/coordinator/group/common broker/coordinator/runtime broker/metadata broker/replication broker/security
       kafka/backup kafka/sasl kafka base base/aio base/objects)
penstock_unit_tests(broker/remote/backup DEPS tests/support)
