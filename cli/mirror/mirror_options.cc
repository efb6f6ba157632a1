#include "cli/mirror/mirror_options.h"

#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/framework/refuse.h"
#include "kafka/mirror/source_settings.h"
#include "operator/resources/values/quantity.h"

namespace penstock::cli {

namespace {

void apply_regex_options(const Options& options, const std::string& name, mirror::Selection& selection) {
  if (options.has("exclude-" + name + "-regex"))
    selection.exclude_regex = mirror::Regexes(whole_values_of(options, "exclude-" + name + "-regex"));
  if (!options.has(name + "-regex")) return;
  selection.include_regex = mirror::Regexes(whole_values_of(options, name + "-regex"));
  // The default of all names applies only without a regular expression.
  const mirror::Patterns all = {"*"};
  if (!options.has(name) && (selection.include == all || selection.include.empty()))
    selection.include = selection.include_regex.is_empty() ? all : mirror::Patterns();
}

}  // namespace

std::vector<std::string> whole_values_of(const Options& options, std::string_view name) {
  std::vector<std::string> values = options.values(name);
  std::erase(values, "");
  return values;
}

mirror::Patterns patterns_of(const Options& options, std::string_view name) {
  mirror::Patterns patterns;
  for (const std::string& value : options.values(name)) {
    for (std::string& pattern : base::split_list(value)) patterns.push_back(std::move(pattern));
  }
  return patterns;
}

base::Result<std::optional<MirrorSource>> mirror_source_of(const Options& options,
                                                           const std::string& stored) {
  constexpr std::size_t kStoreBytesMax = 16 << 20;
  if (!options.has("source") && !options.has("source-config")) return std::nullopt;
  TRY_ASSIGN(base::Properties properties, properties_of(options, {"source-config"}, {}));
  TRY_ASSIGN(properties, mirror::with_jaas_file_login(std::move(properties)));
  if (const auto addresses = options.value("source")) properties["bootstrap.servers"] = *addresses;
  if (!stored.empty()) properties.try_emplace("bootstrap.servers", stored);
  if (!properties.contains("bootstrap.servers"))
    return refuse("pass --source HOST:PORT, or set bootstrap.servers in the file of --source-config");
  TRY_ASSIGN(std::string settings, mirror::source_settings_text(properties, [](const std::string& location) {
               return read_file_up_to(location, kStoreBytesMax);
             }));
  return MirrorSource{properties["bootstrap.servers"], std::move(settings)};
}

base::Result<mirror::Spec> apply_spec_options(mirror::Spec spec, const Options& options) {
  for (const auto& [name, patterns] :
       {std::pair("topics", &spec.topics.include), std::pair("exclude-topics", &spec.topics.exclude),
        std::pair("groups", &spec.groups.include), std::pair("exclude-groups", &spec.groups.exclude),
        std::pair("accept-data-loss", &spec.accept_data_loss)}) {
    if (options.has(name)) *patterns = patterns_of(options, name);
  }
  for (const auto& [name, selection] : {std::pair("topics", &spec.topics), std::pair("groups", &spec.groups)})
    apply_regex_options(options, name, *selection);
  if (options.has("accept-missing")) spec.accept_missing = whole_values_of(options, "accept-missing");
  if (const auto acls = options.value("acls")) {
    if (*acls != "true" && *acls != "false") return refuse("--acls must be true or false");
    spec.acls = *acls == "true";
  }
  if (const auto rate = options.value("bytes-per-second")) {
    const auto bytes = resources::parse_size_bytes(*rate);
    if (!bytes || *bytes < 0 || *bytes > 1e15)
      return refuse("--bytes-per-second must be a size such as 50Mi, or 0 for no limit");
    if (*bytes == 1 && rate->ends_with('m'))
      return refuse("--bytes-per-second: the suffix m means thousandths of a byte; use M or Mi, as in 50Mi");
    spec.bytes_per_second = static_cast<std::int64_t>(*bytes);
  }
  TRY(mirror::validate_spec(spec));
  return spec;
}

}  // namespace penstock::cli
