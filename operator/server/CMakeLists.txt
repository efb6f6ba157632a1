penstock_module(operator/server DEPS base base/aio operator/kube operator/kube/object operator/resources operator/reconcile
                LIBS nlohmann_json::nlohmann_json Threads::Threads)
penstock_precompile(operator/server <cmake/json_templates.h> <operator/server/operator.h>)
penstock_program(penstock-operator operator/server)
penstock_unit_tests(operator/server DEPS base base/aio)
# The operator as a whole runs in the reconcilers' world.
if(PENSTOCK_TESTS)
  target_sources(unit_operator_server PRIVATE "${CMAKE_SOURCE_DIR}/tests/unit/operator/reconcile/world.cc"
                 "${CMAKE_SOURCE_DIR}/tests/unit/operator/reconcile/fake_access_admin.cc")
endif()
