# Abseil is linked statically, like in base/aio.
pkg_check_modules(TIME_ZONES REQUIRED absl_time)
list(TRANSFORM TIME_ZONES_LIBRARIES REPLACE "^(absl_.+)$" "-l:lib\\1.a")

penstock_module(operator/backup
                DEPS base base/aio operator/kube operator/kube/object operator/resources operator/admin
                     operator/controller
                LIBS nlohmann_json::nlohmann_json ${TIME_ZONES_LIBRARIES})
penstock_unit_tests(operator/backup DEPS tests/unit/operator/world)
