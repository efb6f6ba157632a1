penstock_module(broker/coordinator/runtime NO_EXCEPTIONS DEPS base/aio kafka base LIBS fmt::fmt)
penstock_precompile(broker/coordinator/runtime <broker/coordinator/runtime/shard_host.h>)
penstock_unit_tests(broker/coordinator/runtime)
