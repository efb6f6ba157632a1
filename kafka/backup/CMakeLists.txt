set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/backup DEPS kafka kafka/account base/objects base/transfer base/aio base
                LIBS OpenSSL::Crypto PkgConfig::RE2 nlohmann_json::nlohmann_json)
penstock_unit_tests(kafka/backup DEPS tests/support)
