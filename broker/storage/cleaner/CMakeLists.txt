penstock_module(broker/storage/cleaner NO_EXCEPTIONS DEPS broker/storage kafka base)
penstock_unit_tests(broker/storage/cleaner DEPS tests/support)
