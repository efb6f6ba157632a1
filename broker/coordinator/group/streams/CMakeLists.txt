set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/coordinator/group/streams NO_EXCEPTIONS
                DEPS broker/coordinator/group/common broker/coordinator/runtime broker/metadata kafka base LIBS fmt::fmt)
penstock_unit_tests(broker/coordinator/group/streams DEPS broker/coordinator/group)
