#include "cli/records/schema_options.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/decode/json_schema.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {
namespace {

struct SchemaFileArgument {
  std::string topic, path, message;
};

SchemaFileArgument split_schema_argument(const std::string& text) {
  const auto is_name = [](std::string_view name) {
    return std::ranges::all_of(
        name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; });
  };
  SchemaFileArgument argument{.path = text};
  if (const std::size_t at = text.find('='); at != std::string::npos && is_name(text.substr(0, at))) {
    argument.topic = text.substr(0, at);
    argument.path = text.substr(at + 1);
  }
  if (const std::size_t at = base::to_lower(argument.path).rfind(".proto#"); at != std::string::npos) {
    argument.message = argument.path.substr(at + 7);
    argument.path.resize(at + 6);
  }
  return argument;
}

// Both Avro schemas and JSON schemas are often named *.json, so their content decides.
base::Result<decode::SchemaType> schema_type_of(const std::string& path, const std::string& text) {
  if (base::trim(text).empty()) return refuse(path + " is empty");
  const std::string name = base::to_lower(path);
  if (name.ends_with(".proto")) return decode::SchemaType::kProtobuf;
  if (name.ends_with(".avsc") || base::is_json_deeper_than(text)) return decode::SchemaType::kAvro;
  if (!nlohmann::json::accept(text, /*ignore_comments=*/true))
    return refuse(path + " is not valid JSON, and its name does not end in .proto");
  return decode::looks_like_json_schema(text) ? decode::SchemaType::kJson : decode::SchemaType::kAvro;
}

base::Result<> add_schema_file(const SchemaFileArgument& argument, std::vector<std::string> import_paths,
                               decode::SchemaSource& source) {
  TRY_ASSIGN(std::string text, read_text_file(argument.path, decode::kSchemaBytesMax));
  TRY_ASSIGN(const decode::SchemaType type, schema_type_of(argument.path, text));
  if (!source.texts.empty() && (type != decode::SchemaType::kAvro || source.type != type))
    return refuse("only an Avro schema may consist of several files; for Protobuf imports, use --proto-path");
  source.type = type;
  source.message = argument.message;
  source.texts.push_back({argument.path, std::move(text)});
  import_paths.push_back(std::filesystem::path(argument.path).parent_path());
  source.find_import = [import_paths](const std::string& name) -> std::optional<std::string> {
    for (const std::string& directory : import_paths) {
      if (auto found = read_text_file(std::filesystem::path(directory) / name, decode::kSchemaBytesMax))
        return std::move(*found);
    }
    return std::nullopt;
  };
  return {};
}

base::Result<> read_schema_files(const Options& options, std::string_view option,
                                 std::map<std::string, decode::SharedSchema, std::less<>>& by_topic) {
  std::map<std::string, decode::SchemaSource> sources;
  for (const std::string& text : options.values(option)) {
    const SchemaFileArgument argument = split_schema_argument(text);
    TRY(add_schema_file(argument, options.values("proto-path"), sources[argument.topic]));
  }
  for (const auto& [topic, source] : sources) {
    TRY_ASSIGN(by_topic[topic], decode::compile_schema(source));
  }
  return {};
}

base::Result<std::optional<registry::RegistrySettings>> read_registry(const Options& options,
                                                                      RegistryVariables variables) {
  std::optional<std::string> url = options.value("schema-registry");
  std::optional<std::string> file = options.value("schema-registry-config");
  const std::optional<std::string> secrets = options.value("schema-registry-secrets");
  // The environment's credentials must not go to a registry that an option names.
  if (!url && !file && !secrets && variables == RegistryVariables::kRead) {
    if (const char* text = std::getenv("PENSTOCK_SCHEMA_REGISTRY"); text != nullptr && *text != 0) url = text;
    if (const char* text = std::getenv("PENSTOCK_SCHEMA_REGISTRY_CONFIG"); text != nullptr && *text != 0)
      file = text;
  }
  if (!url && !file && !secrets) return std::nullopt;
  base::Properties properties;
  if (file) {
    TRY_ASSIGN(properties, load_properties_file(*file));
  }
  if (url) properties["schema.registry.url"] = *url;
  return registry::read_registry_settings(properties, secrets.value_or(""));
}

}  // namespace

base::Result<SchemaOptions> read_schema_options(const Options& options, RegistryVariables variables) {
  SchemaOptions schemas;
  for (const bool is_key : {true, false}) {
    const std::string option = is_key ? "key-schema" : "value-schema";
    const auto read =
        read_schema_files(options, option, is_key ? schemas.files.of_keys : schemas.files.of_values);
    if (!read) return base::fail(read.error().context("--" + option));
  }
  if (schemas.files.empty() && (options.has("schema-framing") || options.has("proto-path")))
    return refuse("--schema-framing and --proto-path require --key-schema or --value-schema");
  const std::string framing = options.value_or("schema-framing", "auto");
  if (framing == "confluent") {
    schemas.files.framing = decode::Framing::kConfluent;
  } else if (framing == "none") {
    schemas.files.framing = decode::Framing::kNone;
  } else if (framing != "auto") {
    return refuse("--schema-framing must be auto, confluent or none");
  }
  auto settings = read_registry(options, variables);
  if (!settings) return base::fail(settings.error().context("Invalid settings for the schema registry"));
  schemas.registry = std::move(*settings);
  return schemas;
}

}  // namespace penstock::cli
