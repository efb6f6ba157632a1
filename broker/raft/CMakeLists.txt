penstock_module(broker/raft DEPS broker/storage kafka/client kafka base base/aio)
penstock_precompile(broker/raft <broker/raft/raft_core.h> <broker/raft/snapshot.h>)
penstock_unit_tests(broker/raft DEPS tests/support)
