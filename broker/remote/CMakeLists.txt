penstock_module(broker/remote DEPS broker/storage kafka base LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(broker/remote DEPS tests/support)
