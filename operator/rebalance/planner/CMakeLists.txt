# Planning for a large cluster is CPU-bound, so this module is not optimized for size like the rest of the operator.
set(PENSTOCK_OPTIMIZATION speed)
penstock_module(operator/rebalance/planner NO_EXCEPTIONS DEPS base)
penstock_unit_tests(operator/rebalance/planner)
