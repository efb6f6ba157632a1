#include "cli/mirror/mirror_options.h"

#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/framework/refuse.h"
#include "kafka/mirror/source_settings.h"
#include "operator/resources/quantity.h"

namespace penstock::cli {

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
  if (const auto acls = options.value("acls")) {
    if (*acls != "true" && *acls != "false") return refuse("--acls must be true or false");
    spec.acls = *acls == "true";
  }
  if (const auto rate = options.value("bytes-per-second")) {
    const auto bytes = resources::parse_size_bytes(*rate);
    if (!bytes || *bytes < 0 || *bytes > 1e15)
      return refuse("--bytes-per-second must be a size such as 50Mi, or 0 for no limit");
    spec.bytes_per_second = static_cast<std::int64_t>(*bytes);
  }
  TRY(mirror::validate_spec(spec));
  return spec;
}

}  // namespace penstock::cli
