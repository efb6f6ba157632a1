set(PENSTOCK_OPTIMIZATION test)
penstock_module(tests/histories DEPS tests/unit/operator/world)
penstock_program(histories tests/histories)
penstock_link_fast_json(histories)
# The linker takes the first copy of a template, and those of the tests are not optimized.
target_link_options(histories PRIVATE
  "SHELL:-Wl,--whole-archive $<TARGET_FILE:penstock_operator_resources> $<TARGET_FILE:penstock_operator_cluster> -Wl,--no-whole-archive")

set(seeds 40)
if(PENSTOCK_TEST_ALL)
  set(seeds 2000)
endif()
file(GLOB scripts CONFIGURE_DEPENDS scripts/*.txt)
penstock_test(histories.model.seeds LABEL sim COMMAND histories --seeds 1 ${seeds})
penstock_test(histories.model.scripts LABEL sim COMMAND histories --run ${scripts})
penstock_test(histories.replay LABEL integration TIMEOUT 600 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/replay.py)
