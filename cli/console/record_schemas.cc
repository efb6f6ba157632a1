#include "cli/console/record_schemas.h"

#include <nlohmann/json.hpp>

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
    if (auto found = cache_.find(id)) return std::move(*found);
    missing.insert(id);
    // Registries count up, so the largest ID is the least likely to exist.
    if (missing.size() > kMissingMax) missing.erase(std::prev(missing.end()));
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

base::Result<decode::SharedSchema> RecordSchemas::cached(const decode::SchemaId& id) {
  if (auto found = cache_.find(id)) return std::move(*found);
  return base::fail(base::Errc::kUnavailable, "Schema " + id.text() + " is no longer cached. Try again.");
}

aio::Task<nlohmann::json> RecordSchemas::describe(decode::SharedSchema schema) {
  co_return co_await aio::run_blocking(reactor_, [&schema] {
    nlohmann::json json = {{"type", decode::type_name(schema->type())},
                           {"messages", schema->message_names()}};
    const std::vector<decode::SchemaText> texts = schema->readable_texts();
    for (auto one = texts.rbegin(); one != texts.rend(); ++one)
      json["texts"].push_back({{"name", one == texts.rbegin() ? "" : one->name}, {"text", one->text}});
    return json;
  });
}

aio::Task<base::Result<WriteSchema>> RecordSchemas::fetch_for_encoding(std::int32_t id) {
  CO_TRY_ASSIGN(auto registered, co_await client_->fetch_for_encoding(reactor_, id));
  co_return co_await compile(std::move(registered), "schema " + std::to_string(id));
}

aio::Task<base::Result<std::optional<WriteSchema>>> RecordSchemas::fetch_latest(std::string subject) {
  CO_TRY_ASSIGN(auto registered, co_await client_->fetch_latest(reactor_, subject));
  if (!registered) co_return std::nullopt;
  co_return co_await compile(std::move(*registered), "subject " + subject);
}

aio::Task<base::Result<WriteSchema>> RecordSchemas::compile(registry::RegisteredSchema registered,
                                                            std::string origin) {
  auto schema =
      co_await aio::run_blocking(reactor_, [&] { return decode::compile_schema(registered.source); });
  if (!schema) co_return base::fail(schema.error().context(origin));
  co_return WriteSchema{std::move(*schema), registered.id, std::move(origin)};
}

}  // namespace penstock::console
