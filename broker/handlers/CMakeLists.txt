# In each folder, a file named after an API (its schema is kafka/schema/rpc/NAME_request.msg) is that API's handler;
# controller_NAME.cc is the one of controller listeners, where the two differ.
file(GLOB_RECURSE files CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
set(declarations "")
set(pointers "")
foreach(file ${files})
  get_filename_component(name "${file}" NAME_WE)
  string(REGEX REPLACE "^controller_" "" api "${name}")
  if(EXISTS "${CMAKE_SOURCE_DIR}/kafka/schema/rpc/${name}_request.msg" OR
     EXISTS "${CMAKE_SOURCE_DIR}/kafka/schema/rpc/${api}_request.msg")
    string(APPEND declarations "extern const Handler ${name}_handler;\n")
    string(APPEND pointers "    &${name}_handler,\n")
  endif()
endforeach()
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/generated/broker/handlers/handler_list.h" CONTENT
"// Generated from the file names in broker/handlers.
#pragma once

#include \"broker/handlers/handler.h\"

namespace penstock::handlers {

${declarations}
inline constexpr const Handler* kHandlers[] = {
${pointers}};

}  // namespace penstock::handlers
" @ONLY)

# These are the handlers of administrative requests.
string(JOIN "|" small "(alter|create|delete|describe|incremental|streams|unregister)_" "[a-z_]+_(describe|registration|voter)"
       "list_(config|groups|partition|transactions)" "assign_replicas|audit|elect_leaders|envelope|loggers|offset_delete|update_features")

penstock_module(broker/handlers NO_EXCEPTIONS SMALL "[a-z]+/(${small})"
  FOLDERS audit cluster configs groups records security share topics transactions
  DEPS broker/coordinator/group broker/coordinator/share broker/coordinator/transaction
       broker/coordinator/group/streams
       broker/coordinator/group/consumer broker/coordinator/group/share
       broker/coordinator/runtime broker/controller broker/health broker/metadata broker/replication broker/security
       broker/peers broker/raft broker/share broker/storage broker/traffic kafka kafka/client kafka/config base base/aio)
penstock_precompile(broker/handlers <base/config.h> <broker/handlers/access.h> <broker/metadata/controller_api.h>
                    <broker/metadata/image.h> <broker/coordinator/group/group_coordinators.h>
                    <broker/replication/replica_manager.h>)
penstock_unit_tests(broker/handlers DEPS tests/support)
