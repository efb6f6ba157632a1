add_compile_options(${PENSTOCK_SMALL_BROKER_CODE})
penstock_module(broker/server/container DEPS base)
penstock_unit_tests(broker/server/container)
