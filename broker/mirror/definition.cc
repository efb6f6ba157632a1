#include "broker/mirror/definition.h"

#include <fmt/format.h>

#include "base/identity/variables.h"
#include "broker/mirror/token_policy.h"
#include "kafka/mirror_configs.h"

namespace penstock::mirror {

bool has_mirrors(const metadata::MetadataImage& image) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kBroker, ""});
  const auto first = configs.lower_bound(kafka::kMirrorSpecPrefix);
  return first != configs.end() && first->first.starts_with(kafka::kMirrorSpecPrefix);
}

std::map<std::string, StoredDefinition> stored_definitions(const metadata::MetadataImage& image) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kBroker, ""});
  std::map<std::string, StoredDefinition> definitions;
  for (const auto& [key, spec] : configs) {
    if (!key.starts_with(kafka::kMirrorSpecPrefix)) continue;
    const std::string name = key.substr(kafka::kMirrorSpecPrefix.size());
    const auto source = configs.find(std::string(kafka::kMirrorSourcePrefix) + name);
    const bool is_over_limit = definitions.size() >= kMirrorsMax;
    definitions[name] = {spec, source == configs.end() ? "" : source->second, is_over_limit};
  }
  return definitions;
}

bool has_revision(const metadata::MetadataImage& image, const std::string& name,
                  const std::string& revision) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kBroker, ""});
  const auto spec = configs.find(std::string(kafka::kMirrorSpecPrefix) + name);
  return spec != configs.end() && spec_revision(spec->second) == revision;
}

Definition parse_definition(const std::string& name, const StoredDefinition& stored,
                            const MirrorConfig& config) {
  Definition definition{.name = name, .revision = spec_revision(stored.spec)};
  const auto parse = [&]() -> base::Result<> {
    if (stored.is_over_limit)
      return base::fail(base::Errc::kLimitExceeded,
                        fmt::format("a cluster has at most {} mirrors", kMirrorsMax));
    TRY(validate_mirror_name(name));
    TRY_ASSIGN(definition.spec, parse_spec(stored.spec));
    if (definition.spec->paused && definition.spec->dry_run_of.empty()) return {};
    if (stored.source.empty()) return base::fail(base::Errc::kInvalidArgument, "it has no source");
    TRY_ASSIGN(SourceSettings source, parse_source_settings(stored.source));
    TRY_ASSIGN(source.security.tokens, allowed_token_provider(source, config, identity::cloud_variables()));
    definition.source = std::move(source);
    return {};
  };
  if (const base::Result<> parsed = parse(); !parsed) definition.error = parsed.error().what();
  return definition;
}

}  // namespace penstock::mirror
