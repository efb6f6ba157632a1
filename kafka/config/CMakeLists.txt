set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/config DEPS base LIBS PkgConfig::RE2 fmt::fmt)
penstock_unit_tests(kafka/config)
