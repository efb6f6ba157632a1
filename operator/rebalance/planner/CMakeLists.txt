# Planning is CPU-bound, so it needs more inlining than the rest of the operator.
add_compile_options($<$<CONFIG:Release>:-Os>)
penstock_module(operator/rebalance/planner NO_EXCEPTIONS DEPS base)
# Planning for a large cluster is CPU-bound, so this module is not optimized for size like the rest of the operator.
target_compile_options(penstock_operator_rebalance_planner PRIVATE $<$<CONFIG:Release>:-O2>)
penstock_unit_tests(operator/rebalance/planner)
