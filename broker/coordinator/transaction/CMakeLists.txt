penstock_module(broker/coordinator/transaction NO_EXCEPTIONS DEPS broker/coordinator/runtime base/aio kafka base LIBS PkgConfig::RE2)
penstock_precompile(broker/coordinator/transaction <broker/coordinator/transaction/transaction_shard.h>)
penstock_unit_tests(broker/coordinator/transaction)
