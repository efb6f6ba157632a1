penstock_module(base LIBS fmt::fmt spdlog::spdlog)
penstock_unit_tests(base)
penstock_module(base/aio DEPS base LIBS Boost::system Threads::Threads ${SYMBOLIZE_LIBRARIES})
penstock_unit_tests(base/aio)

# These modules pass the bytes of segments on in large blocks, so little time is spent in their own code.
set(PENSTOCK_OPTIMIZATION size)
penstock_module(base/transfer DEPS base/aio base)
penstock_unit_tests(base/transfer)
penstock_module(base/net DEPS base/aio base LIBS Boost::system PkgConfig::RE2 nlohmann_json::nlohmann_json)
penstock_unit_tests(base/net)
penstock_module(base/objects DEPS base/net base/aio base LIBS PkgConfig::RE2)
penstock_unit_tests(base/objects DEPS tests/support)
penstock_module(base/objects/s3 DEPS base/objects base/net base/aio base
                LIBS OpenSSL::Crypto PkgConfig::RE2 nlohmann_json::nlohmann_json)
penstock_unit_tests(base/objects/s3)
