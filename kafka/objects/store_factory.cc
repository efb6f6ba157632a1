#include "kafka/objects/store_factory.h"

#include <utility>

#include "base/objects/azure/azure_store.h"
#include "base/objects/directory_store.h"
#include "base/objects/s3/s3_store.h"
#include "kafka/login/https_transport.h"
#include "kafka/tls/context.h"

namespace penstock::kafka {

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
  auto secure = std::make_shared<HttpsTransport>(reactor, transport, random, ClientSecurity{.tls = tls_},
                                                 settings_.bucket()->proxies);
  const rest::Environment environment{reactor, transport, std::move(secure), disk, random};
  if (const auto* azure = std::get_if<objects::AzureSettings>(&settings_.backend))
    return objects::azure::make_azure_store(environment, *azure, settings_.prefix);
  return objects::s3::make_s3_store(environment, std::get<objects::S3Settings>(settings_.backend),
                                    settings_.prefix);
}

}  // namespace penstock::kafka
