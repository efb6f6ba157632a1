// Who may do what on this node, and how many partitions they may make.
#include "broker/security/node_authorizer.h"
#include "broker/server/broker_parts.h"

namespace penstock::server {

base::Result<> Broker::Parts::open_access() {
  const auto acls = [this]() -> std::shared_ptr<const security::AclTable> {
    // An older image may lack a denial, or have a grant that was taken back.
    if (!metadata->has_caught_up()) return nullptr;
    const metadata::ImagePtr image = metadata->images().current();
    return {image, &image->acls()};
  };
  TRY_ASSIGN(authorizer, security::make_authorizer(authorizer_config, acls));
  if (!server.nodes_tls_dir().empty())
    authorizer = std::make_unique<security::NodeAuthorizer>(std::move(authorizer));
  const double burst_seconds =
      static_cast<double>(handler_config.mutation_windows()) * handler_config.mutation_window_seconds();
  mutations = std::make_unique<handlers::MutationQuotas>(burst_seconds, metadata_config.num_partitions());
  return {};
}

}  // namespace penstock::server
