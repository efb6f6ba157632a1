#include "broker/server/subsystems/object_storage.h"

#include <utility>

namespace penstock::server {

base::Result<> ObjectStorageSubsystem::open() {
  TRY_ASSIGN(auto backup_settings, backup_config_.settings(config_, identity::cloud_variables()));
  if (backup_settings) {
    auto factory = kafka::StoreFactory::create(std::move(*backup_settings), node().environment->disk());
    if (!factory) return base::fail(factory.error().context("config penstock.backup.object.store.ca.file"));
    backup_factory_ = std::make_unique<kafka::StoreFactory>(std::move(*factory));
  }
  if (!config_.is_configured()) return {};
  TRY_ASSIGN(auto settings, objects::parse_store_settings(config_, identity::cloud_variables()));
  TRY_ASSIGN(auto factory, kafka::StoreFactory::create(std::move(settings), node().environment->disk()));
  factory_ = std::make_unique<kafka::StoreFactory>(std::move(factory));
  return {};
}

std::unique_ptr<objects::ObjectStore> ObjectStorageSubsystem::open_store(const kafka::StoreFactory& factory,
                                                                         aio::Reactor& lane) {
  Environment& environment = *node().environment;
  if (auto store = environment.object_store(lane)) return store;
  aio::Transport& transport = *transports_.emplace_back(environment.transport(lane));
  const objects::DirectorySettings* directory = factory.directory();
  aio::Reactor& reactor =
      directory == nullptr ? lane : environment.for_store_directory(lane, directory->path);
  return factory.open(reactor, transport, environment.disk(), environment.random());
}

}  // namespace penstock::server
