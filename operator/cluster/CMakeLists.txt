# The names of all configs that a broker may have, for steps/check_config.cc.
set(configs "${CMAKE_SOURCE_DIR}/broker/metadata/kafka_configs.tsv")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${configs}")
file(STRINGS "${configs}" rows REGEX "^broker\t")
list(TRANSFORM rows REPLACE "^broker\t([^\t]+)\t.*" "\"\\1\",")
list(JOIN rows "\n" rows)
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/generated/operator/cluster/broker_configs.inc" CONTENT "${rows}\n" @ONLY)

penstock_module(operator/cluster FOLDERS steps
                DEPS base base/aio kafka operator/kube operator/kube/object operator/resources
                     operator/admin operator/backup operator/controller operator/doctor/collect operator/doctor/rules operator/pki
                     operator/rebalance operator/rebalance/planner operator/topic kafka/client kafka/tls
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/cluster <cmake/json_templates.h> <base/log.h> <operator/cluster/cluster_context.h>)
penstock_unit_tests(operator/cluster DEPS tests/unit/operator/world PRECOMPILE <tests/unit/operator/world/world.h>)
