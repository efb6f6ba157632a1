penstock_module(broker/storage DEPS kafka base LIBS ZLIB::ZLIB)
penstock_precompile(broker/storage <base/log.h> <broker/storage/log_view.h> <broker/storage/producer_state.h>)
penstock_unit_tests(broker/storage DEPS tests/support)
penstock_submodules(cleaner)
