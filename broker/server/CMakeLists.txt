penstock_module(broker/server FOLDERS admin auth check config dispatch env format publish subsystems transactions
  SMALL "(admin|check|config|env|format|subsystems)/|broker|check_command|config_table|node|preflight|restored_copy"
  DEPS broker/metrics broker/handlers broker/net broker/coordinator/group broker/coordinator/share broker/coordinator/transaction
       broker/coordinator/group/common broker/coordinator/group/offsets
       broker/coordinator/runtime broker/node broker/controller broker/metadata broker/maintenance broker/replication broker/security
       broker/raft broker/storage broker/security/login kafka/client kafka/sasl kafka/tls kafka base base/aio base/net
       kafka/tls/serving kafka/config broker/server/container broker/share broker/remote broker/tiering base/objects base/transfer
       kafka/objects kafka/account kafka/backup broker/backup broker/health broker/peers broker/mirror kafka/mirror broker/traffic
  LIBS OpenSSL::Crypto nlohmann_json::nlohmann_json)
penstock_precompile(broker/server <base/config.h> <base/disk.h> <base/log.h> <base/aio/sleep.h>
                    <broker/handlers/handler.h> <broker/node/metadata_node.h>
                    <broker/replication/replica_manager.h>)
penstock_unit_tests(broker/server DEPS tests/support)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/main.cc")
  penstock_program(penstock-broker broker/server)
  # Sanitizers bring an allocator of their own.
  if(NOT PENSTOCK_SANITIZE)
    target_link_libraries(penstock-broker PRIVATE PkgConfig::JEMALLOC)
  endif()
endif()
