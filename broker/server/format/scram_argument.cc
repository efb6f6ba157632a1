#include "broker/server/format/scram_argument.h"

#include <charconv>
#include <map>

#include <fmt/format.h>

#include "base/base64.h"
#include "broker/metadata/records.h"
#include "kafka/sasl/scram.h"

namespace penstock::server {

namespace {

using Fields = std::map<std::string_view, std::string_view>;

auto refuse(std::string_view why) {
  return base::fail(base::Errc::kInvalidArgument, fmt::format("--add-scram: {}", why));
}

base::Result<Fields> read_fields(std::string_view text) {
  Fields fields{{"name", ""}, {"password", ""}, {"saltedpassword", ""}, {"salt", ""}, {"iterations", "4096"}};
  for (const std::string_view field : kafka::sasl_fields(text, ',')) {
    const std::size_t equals = field.find('=');
    const auto known = fields.find(field.substr(0, equals));
    if (equals == std::string_view::npos || known == fields.end())
      return refuse(
          "expected comma-separated name=, password=, saltedpassword=, salt= or iterations= fields");
    const std::string_view value = field.substr(equals + 1);
    const bool is_quoted = value.size() >= 2 && value.starts_with('"') && value.ends_with('"');
    known->second = is_quoted ? value.substr(1, value.size() - 2) : value;
  }
  return fields;
}

base::Result<base::Bytes> read_base64(const Fields& fields, std::string_view name) {
  const auto bytes = base::decode_base64(fields.at(name));
  if (!bytes) return refuse(fmt::format("{} is not base64", name));
  return base::Bytes(bytes->begin(), bytes->end());
}

}  // namespace

base::Result<kafka::UserScramCredentialRecord> parse_scram_argument(std::string_view text,
                                                                    base::Random& random) {
  const std::size_t open = text.find("=[");
  const auto mechanism = kafka::scram_mechanism(text.substr(0, open));
  if (!mechanism || !text.ends_with(']'))
    return refuse("expected SCRAM-SHA-256=[...] or SCRAM-SHA-512=[...]");
  TRY_ASSIGN(const Fields fields, read_fields(text.substr(open + 2, text.size() - open - 3)));
  if (fields.at("name").empty()) return refuse("name is required");
  std::int32_t iterations = 0;
  const std::string_view number = fields.at("iterations");
  const char* end = number.data() + number.size();
  if (std::from_chars(number.data(), end, iterations).ptr != end || iterations < kafka::kScramIterationsMin ||
      iterations > kafka::kScramIterationsMax) {
    return refuse(fmt::format("iterations must be from {} to {}", kafka::kScramIterationsMin,
                              kafka::kScramIterationsMax));
  }
  TRY_ASSIGN(base::Bytes salt, read_base64(fields, "salt"));
  TRY_ASSIGN(base::Bytes salted, read_base64(fields, "saltedpassword"));
  if (salted.empty() == fields.at("password").empty())
    return refuse("exactly one of password and saltedpassword is required");
  if (salt.empty()) {
    if (!salted.empty()) return refuse("saltedpassword requires salt");
    const std::string made = kafka::scram_nonce(random);
    salt.assign(made.begin(), made.end());
  }
  if (salted.empty()) salted = kafka::salt_password(*mechanism, fields.at("password"), salt, iterations);
  return metadata::scram_record(std::string(fields.at("name")), *mechanism,
                                kafka::make_credential(*mechanism, salted, salt, iterations));
}

}  // namespace penstock::server
