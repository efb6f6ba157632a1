set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/account DEPS base LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(kafka/account)
