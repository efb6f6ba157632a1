set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/backup
  DEPS broker/coordinator/group/common broker/coordinator/runtime broker/metadata broker/peers broker/replication broker/security
       kafka/account kafka/backup kafka/client kafka/mirror kafka/sasl kafka base base/aio base/net base/objects base/transfer
  LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(broker/backup DEPS tests/support)
