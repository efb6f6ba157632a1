#include "cli/console/record_schemas.h"

#include "base/aio/asio_reactor.h"
#include "base/aio/sleep.h"

namespace penstock::console {

RecordSchemas::RecordSchemas(aio::AsioReactor& reactor, const cli::SchemaOptions& options)
    : reactor_(reactor), options_(options) {
  if (options.registry) client_.emplace(*options.registry);
}

std::optional<decode::DecodedField> RecordSchemas::decode(const decode::EncodedField& field, Ids& missing) {
  constexpr std::size_t kMissingMax = 200;
  if (!client_) return decode::decode_field(field, options_.files, {});
  const auto lookup = [this, &missing](const decode::SchemaId& id) -> base::Result<decode::SharedSchema> {
    if (auto cached = cache_.find(id)) return std::move(*cached);
    if (missing.size() < kMissingMax) missing.insert(id);
    return base::fail(base::Errc::kUnavailable, "it has not been fetched yet; search again");
  };
  return decode::decode_field(field, options_.files, lookup);
}

aio::Task<> RecordSchemas::fetch(Ids ids) {
  const base::MonoTime deadline = reactor_.now() + base::seconds(5);
  for (const decode::SchemaId& id : ids) {
    // During an outage a fetch takes no time, and gives the reason.
    if (cache_.find(id) || (reactor_.now() >= deadline && !client_->outage(reactor_.now()))) continue;
    const auto fetched = co_await client_->fetch(reactor_, id);
    (void)co_await aio::run_blocking(reactor_, [&] { return cache_.add(id, fetched); });
  }
}

}  // namespace penstock::console
