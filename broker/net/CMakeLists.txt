penstock_module(broker/net DEPS broker/security/login kafka kafka/tls base base/aio base/net kafka/tls/serving LIBS Boost::system)
penstock_unit_tests(broker/net)
