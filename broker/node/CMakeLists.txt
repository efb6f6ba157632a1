set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/node NO_EXCEPTIONS DEPS broker/controller broker/health broker/metadata broker/raft kafka/client kafka base base/aio)
penstock_precompile(broker/node <base/config.h> <base/log.h> <broker/metadata/controller_messages.h>)
penstock_unit_tests(broker/node DEPS tests/support)
