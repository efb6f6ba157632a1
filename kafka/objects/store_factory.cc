#include "kafka/objects/store_factory.h"

#include <utility>

#include "base/net/proxy_transport.h"
#include "base/objects/azure/azure_store.h"
#include "base/objects/directory_store.h"
#include "base/objects/s3/s3_store.h"
#include "kafka/client/secure_transport.h"
#include "kafka/tls/context.h"

namespace penstock::kafka {

namespace {

// `to_server` runs TLS through the tunnels of `tunnels`, which uses `to_proxy` for an https proxy.
struct HttpsTransports {
  HttpsTransports(aio::Reactor& reactor, aio::Transport& plain, base::Random& random,
                  const SecureTransport::Choose& choose, net::ProxySettings proxies)
      : to_proxy(reactor, plain, random, choose),
        tunnels(reactor, plain, to_proxy, std::move(proxies)),
        to_server(reactor, tunnels, random, choose) {}

  SecureTransport to_proxy;
  net::ProxyTransport tunnels;
  SecureTransport to_server;
};

}  // namespace

base::Result<StoreFactory> StoreFactory::create(objects::StoreSettings settings, base::Disk& disk) {
  StoreFactory factory(std::move(settings));
  const objects::BucketSettings* bucket = factory.settings_.bucket();
  if (bucket == nullptr) return factory;
  SslConfig config;
  TRY(config.load({{"ssl.truststore.type", "PEM"}, {"ssl.truststore.location", bucket->ca_file}}));
  const auto files = TlsContext::read_files(config, disk);
  auto tls = files ? TlsContext::for_client(config, *files) : base::fail(files.error());
  if (!tls) return base::fail(tls.error().context("load the CA file of the object store"));
  factory.tls_ = std::move(*tls);
  return factory;
}

StoreFactory StoreFactory::without_prefix() const {
  StoreFactory whole = *this;
  whole.settings_.prefix.clear();
  return whole;
}

std::unique_ptr<objects::ObjectStore> StoreFactory::open(aio::Reactor& reactor, aio::Transport& transport,
                                                         base::Disk& disk, base::Random& random) const {
  if (directory() != nullptr)
    return objects::make_directory_store(reactor, disk, random, directory()->path, settings_.prefix);
  const auto choose = [tls = tls_](const std::string&) { return ClientSecurity{.tls = tls}; };
  const auto https =
      std::make_shared<HttpsTransports>(reactor, transport, random, choose, settings_.bucket()->proxies);
  std::shared_ptr<aio::Transport> secure(https, &https->to_server);
  const rest::Environment environment{reactor, transport, std::move(secure), disk, random};
  if (const auto* azure = std::get_if<objects::AzureSettings>(&settings_.backend))
    return objects::azure::make_azure_store(environment, *azure, settings_.prefix);
  return objects::s3::make_s3_store(environment, std::get<objects::S3Settings>(settings_.backend),
                                    settings_.prefix);
}

}  // namespace penstock::kafka
