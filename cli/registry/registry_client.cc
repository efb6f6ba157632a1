#include "cli/registry/registry_client.h"

#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/aio/asio_reactor.h"
#include "base/aio/asio_transport.h"
#include "base/aio/sleep.h"
#include "base/json_depth.h"
#include "base/random.h"
#include "base/rest/query.h"
#include "kafka/login/https_transport.h"

namespace penstock::registry {
namespace {

using Json = nlohmann::json;

constexpr base::Duration kOutageTime = base::seconds(10);
constexpr int kTimeoutsPerFetch = 6;

std::string text_at(const Json& object, const char* name) {
  return object.contains(name) && object[name].is_string() ? object[name].get<std::string>() : "";
}

Json parse_body(const std::string& body) {
  return base::is_json_deeper_than(body) ? Json() : Json::parse(body, nullptr, false);
}

base::Error status_error(const net::HttpClientResponse& response) {
  const std::string message = text_at(parse_body(response.body), "message");
  std::string what = fmt::format("HTTP status {}{}{}", response.status, message.empty() ? "" : ": ", message);
  if (response.status == 401 || response.status == 403)
    return {base::Errc::kPermissionDenied, what + "; check the registry's credentials"};
  return {response.status == 404 ? base::Errc::kNotFound : base::Errc::kUnavailable, std::move(what)};
}

base::Result<decode::SchemaType> type_of(const Json& schema) {
  const std::string name = text_at(schema, "schemaType");
  if (name.empty()) return decode::SchemaType::kAvro;
  for (const auto type :
       {decode::SchemaType::kAvro, decode::SchemaType::kProtobuf, decode::SchemaType::kJson}) {
    if (name == decode::type_name(type)) return type;
  }
  return base::fail(base::Errc::kUnsupported, fmt::format("the schema type {} is not supported", name));
}

// A proxy, or a wrong path in the URL, also causes a status 404, but not these codes.
bool is_subject_not_found(const net::HttpClientResponse& response) {
  constexpr int kSubjectNotFound = 40401;
  constexpr int kVersionNotFound = 40402;
  if (response.status != 404) return false;
  const Json body = parse_body(response.body);
  return body.contains("error_code") &&
         (body["error_code"] == kSubjectNotFound || body["error_code"] == kVersionNotFound);
}

base::Result<std::int32_t> id_of(const Json& schema) {
  if (schema.contains("id") && schema["id"].is_number_unsigned() && schema["id"] > 0 &&
      schema["id"] <= INT32_MAX)
    return schema["id"].get<std::int32_t>();
  return base::fail(base::Errc::kCorrupt, "the registry's response has no valid schema ID");
}

// Skipping a rule could write a field in clear text that must be encrypted.
base::Result<> check_no_write_rules(const Json& schema) {
  for (const char* group : {"domainRules", "encodingRules"}) {
    if (!schema.contains("ruleSet") || !schema["ruleSet"].contains(group)) continue;
    for (const Json& rule : schema["ruleSet"][group]) {
      if (text_at(rule, "mode") == "READ" || (rule.contains("disabled") && rule["disabled"] == true))
        continue;
      return base::fail(
          base::Errc::kUnsupported,
          fmt::format(
              "cannot apply the schema's {:.40} rule \"{:.100}\"; produce with a Confluent serializer",
              text_at(rule, "type"), text_at(rule, "name")));
    }
  }
  return {};
}

}  // namespace

struct RegistryClient::Fetch {
  aio::Reactor& reactor;
  aio::Transport& plain;
  aio::Transport& tls;
  const RegistryCredentials& credentials;
  base::MonoTime deadline;
  Purpose purpose;
  std::int32_t id = 0;
  bool is_subject_missing = false;
  decode::SchemaSource source{};
  std::set<std::string> requested{};
  std::size_t received_bytes = 0;
};

std::optional<base::Error> RegistryClient::outage(base::MonoTime now) const {
  return now < outage_end_ ? outage_ : std::nullopt;
}

aio::Task<base::Result<decode::SchemaSource>> RegistryClient::fetch(aio::AsioReactor& reactor,
                                                                    decode::SchemaId id) {
  const std::string path = fmt::format("/schemas/{}/{}", id.guid.empty() ? "ids" : "guids", id.text());
  CO_TRY_ASSIGN(auto found, co_await fetch_path(reactor, path, Purpose::kDecodeById));
  co_return std::move(found->source);
}

aio::Task<base::Result<RegisteredSchema>> RegistryClient::fetch_for_encoding(aio::AsioReactor& reactor,
                                                                             std::int32_t id) {
  CO_TRY_ASSIGN(auto found,
                co_await fetch_path(reactor, fmt::format("/schemas/ids/{}", id), Purpose::kEncodeById));
  co_return RegisteredSchema{id, std::move(found->source)};
}

aio::Task<base::Result<std::optional<RegisteredSchema>>> RegistryClient::fetch_latest(
    aio::AsioReactor& reactor, std::string subject) {
  return fetch_path(reactor, fmt::format("/subjects/{}/versions/latest", rest::encode_value(subject)),
                    Purpose::kEncodeBySubject);
}

aio::Task<base::Result<std::optional<RegisteredSchema>>> RegistryClient::fetch_path(aio::AsioReactor& reactor,
                                                                                    std::string path,
                                                                                    Purpose purpose) {
  if (auto error = outage(reactor.now())) co_return base::fail(std::move(*error));
  const auto credentials =
      co_await aio::run_blocking(reactor, [this] { return load_credentials(settings_); });
  if (!credentials)
    co_return base::fail(credentials.error().context("Failed to load the registry's credentials"));
  base::SystemRandom random;
  aio::AsioTransport sockets(reactor);
  kafka::HttpsTransport tls(reactor, sockets, random, credentials->tls,
                            net::ProxySettings::from_environment());
  Fetch fetch{
      reactor, sockets, tls, *credentials, reactor.now() + kTimeoutsPerFetch * settings_.request_timeout,
      purpose};
  const base::Result<> added = co_await add_schema(fetch, "the schema", path);
  if (fetch.is_subject_missing) co_return std::nullopt;
  CO_TRY(added);
  co_return RegisteredSchema{fetch.id, std::move(fetch.source)};
}

aio::Task<base::Result<>> RegistryClient::add_schema(Fetch& fetch, std::string name, std::string path) {
  const bool is_root = fetch.requested.empty();
  // Avro does not refer to a text by the reference's name.
  const bool is_by_name = fetch.source.type != decode::SchemaType::kAvro;
  if (!fetch.requested.insert(is_by_name ? name : path).second) co_return base::Result<>();
  if (fetch.requested.size() > decode::kSchemaTextsMax) {
    co_return base::fail(base::Errc::kLimitExceeded,
                         fmt::format("the schema has {} references or more", decode::kSchemaTextsMax));
  }
  CO_TRY_ASSIGN(const Json schema, co_await get_json(fetch, path));
  if (is_root) {
    CO_TRY_ASSIGN(fetch.source.type, type_of(schema));
  }
  if (is_root && fetch.purpose == Purpose::kEncodeBySubject) {
    CO_TRY_ASSIGN(fetch.id, id_of(schema));
  }
  const bool is_for_encoding = fetch.purpose != Purpose::kDecodeById;
  if (is_root && is_for_encoding) CO_TRY(check_no_write_rules(schema));
  // A JSON payload is decoded without its schema.
  if ((is_for_encoding || fetch.source.type != decode::SchemaType::kJson) && schema.contains("references")) {
    for (const Json& reference : schema["references"]) {
      const std::string subject = text_at(reference, "subject");
      if (subject.empty() || !reference.contains("version") || !reference["version"].is_number_integer())
        co_return base::fail(base::Errc::kCorrupt, "a reference of the schema has no subject or no version");
      // Records outlive the versions that they were written with.
      const std::string target =
          fmt::format("/subjects/{}/versions/{}?deleted=true", rest::encode_value(subject),
                      reference["version"].get<std::int64_t>());
      CO_TRY(co_await add_schema(fetch, text_at(reference, "name"), target));
    }
  }
  fetch.source.texts.push_back({std::move(name), text_at(schema, "schema")});
  co_return base::Result<>();
}

aio::Task<base::Result<Json>> RegistryClient::get_json(Fetch& fetch, std::string path) {
  const std::size_t first = preferred_url_;
  std::optional<base::Error> failure;
  bool has_response = false;
  for (std::size_t i = 0; i < settings_.urls.size(); ++i) {
    if (fetch.reactor.now() >= fetch.deadline)
      co_return base::fail(base::Errc::kUnavailable, "timed out fetching the schema and its references");
    const std::size_t index = (first + i) % settings_.urls.size();
    const net::HttpUrl& url = settings_.urls[index];
    const std::string where = fmt::format("Failed to fetch http{}://{}{}{}", url.is_tls ? "s" : "",
                                          url.authority, url.target, path);
    const auto response = co_await get(fetch, url, path);
    // An oversized response, or a status 500, may concern only this schema.
    has_response |= response ? response->status < 502 && response->status != 429
                             : response.error().code() == base::Errc::kCorrupt;
    if (!response || response->status >= 500 || response->status == 429) {
      failure = (response ? status_error(*response) : response.error()).context(where);
      continue;
    }
    preferred_url_ = index;
    fetch.is_subject_missing = fetch.purpose == Purpose::kEncodeBySubject && fetch.requested.size() == 1 &&
                               is_subject_not_found(*response);
    if (response->status != 200) co_return base::fail(status_error(*response).context(where));
    if ((fetch.received_bytes += response->body.size()) > 2 * decode::kSchemaBytesMax)
      co_return base::fail(base::Errc::kLimitExceeded, "the schema and its references are too large");
    Json schema = parse_body(response->body);
    if (!text_at(schema, "schema").empty()) co_return std::move(schema);
    co_return base::fail(base::Errc::kCorrupt, where + ": the response has no schema");
  }
  if (!has_response) {
    outage_ = failure->context("the registry is unavailable");
    outage_end_ = fetch.reactor.now() + kOutageTime;
  }
  co_return base::fail(base::Errc::kUnavailable, failure->what());
}

aio::Task<base::Result<net::HttpClientResponse>> RegistryClient::get(Fetch& fetch, const net::HttpUrl& url,
                                                                     std::string path) {
  const base::MonoTime deadline = fetch.reactor.now() + settings_.request_timeout;
  aio::Transport& transport = url.is_tls ? fetch.tls : fetch.plain;
  CO_TRY_ASSIGN(const auto stream, co_await transport.connect(url.host, url.port, deadline));
  net::HttpClientRequest request{
      .target = url.target + path,
      .host = url.authority,
      .headers =
          "User-Agent: penstock\r\nAccept: application/vnd.schemaregistry.v1+json, application/json\r\n" +
          fetch.credentials.headers.text,
      .response_body_bytes_max = 2 * decode::kSchemaBytesMax};
  CO_TRY_ASSIGN(auto response,
                co_await net::http_exchange(fetch.reactor, *stream, std::move(request), deadline));
  if (response.status == 0)
    co_return base::fail(base::Errc::kUnavailable, "the server closed the connection without a response");
  co_return std::move(response);
}

}  // namespace penstock::registry
