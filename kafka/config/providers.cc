#include "kafka/config/providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/config_text.h"
#include "base/disk.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kProviderPackage = "org.apache.kafka.common.config.provider.";

struct Provider {
  enum class Kind { kFile, kDirectory, kEnvironment };
  Kind kind = Kind::kFile;
  std::vector<fs::path> allowed_paths;  // These are canonical. If there are none, every path is allowed.
  std::unique_ptr<RE2> allowlist;       // If it is null, every environment variable is allowed.

  // Symbolic links are resolved first, so that none leads out of the allowed paths.
  bool allows(const fs::path& path) const {
    if (allowed_paths.empty()) return true;
    std::error_code error;
    const fs::path real = fs::canonical(path, error);
    return !error && std::ranges::any_of(allowed_paths, [&real](const fs::path& allowed) {
      return std::ranges::mismatch(allowed, real).in1 == allowed.end();
    });
  }
};

std::unexpected<base::Error> invalid_setting(std::string_view name, std::string_view why) {
  return fail_config(Errc::kInvalidArgument, name, why);
}

base::Result<std::vector<fs::path>> parse_allowed_paths(std::string_view name, std::string_view list) {
  std::vector<fs::path> paths;
  for (const std::string& item : base::split_config_list(list)) {
    if (item.empty() && !paths.empty()) continue;
    if (!item.starts_with('/'))
      return invalid_setting(name, fmt::format("'{}' is not an absolute path", item));
    std::error_code error;
    paths.push_back(fs::canonical(item, error));
    if (error) return invalid_setting(name, fmt::format("{}: {}", item, error.message()));
  }
  return paths;
}

// `prefix` is "config.providers.NAME.".
base::Result<Provider> make_provider(const std::string& prefix, const base::Properties& properties) {
  Provider provider;
  const std::string_view class_name = base::trim_config_value(properties.at(prefix + "class"));
  const std::string_view simple_name =
      class_name.starts_with(kProviderPackage) ? class_name.substr(kProviderPackage.size()) : "";
  if (simple_name == "EnvVarConfigProvider") {
    provider.kind = Provider::Kind::kEnvironment;
    const auto pattern = properties.find(prefix + "param.allowlist.pattern");
    if (pattern == properties.end()) return provider;
    provider.allowlist = std::make_unique<RE2>(pattern->second, RE2::Quiet);
    if (!provider.allowlist->ok())
      return invalid_setting(pattern->first, "not a valid RE2 pattern: " + provider.allowlist->error());
    return provider;
  }
  if (simple_name != "FileConfigProvider" && simple_name != "DirectoryConfigProvider") {
    return fail_config(Errc::kUnsupported, fmt::format("{}class", prefix),
                       fmt::format("{} is not supported; use FileConfigProvider, "
                                   "DirectoryConfigProvider or EnvVarConfigProvider with the prefix {}",
                                   class_name, kProviderPackage));
  }
  if (simple_name == "DirectoryConfigProvider") provider.kind = Provider::Kind::kDirectory;
  if (const auto paths = properties.find(prefix + "param.allowed.paths"); paths != properties.end()) {
    TRY_ASSIGN(provider.allowed_paths, parse_allowed_paths(paths->first, paths->second));
  }
  return provider;
}

// This is the value of a variable, or the reason why it has none.
struct Lookup {
  std::optional<std::string> value;
  std::string why_missing;
};

Lookup missing_because(std::string why) { return {std::nullopt, std::move(why)}; }

class VariableResolver {
 public:
  base::Result<> configure(const base::Properties& properties, std::string_view names) {
    for (const std::string& name : base::split_config_list(names)) {
      const std::string prefix = fmt::format("config.providers.{}.", name);
      if (properties.contains(prefix + "class")) {
        TRY_ASSIGN(providers_[name], make_provider(prefix, properties));
      } else if (!name.empty() && can_warn()) {
        result_.warnings.push_back(
            fmt::format("Config provider {} is ignored: {}class is not set", name, prefix));
      }
    }
    return {};
  }

  base::Result<std::string> resolve(const std::string& config, std::string_view text) {
    std::string resolved;
    for (std::size_t start = text.find("${"); start != text.npos; start = text.find("${")) {
      const std::size_t end = text.find('}', start);
      if (end == text.npos) break;
      TRY_ASSIGN(const auto value, value_of(config, text.substr(start + 2, end - start - 2)));
      if (value) TRY(charge(value->size()));
      resolved.append(text.substr(0, value ? start : end + 1)).append(value.value_or(""));
      text.remove_prefix(end + 1);
      if (value && (result_.names.empty() || result_.names.back() != config)) result_.names.push_back(config);
    }
    return resolved.append(text);
  }

  ResolvedConfigs take_result() { return std::move(result_); }

 private:
  bool can_warn() const { return result_.warnings.size() < kProviderWarningsMax; }

  // `variable` is provider:key or provider:path:key.
  base::Result<std::optional<std::string>> value_of(const std::string& config, std::string_view variable) {
    const std::size_t colon = variable.find(':');
    const auto provider =
        colon == variable.npos ? providers_.end() : providers_.find(variable.substr(0, colon));
    if (provider == providers_.end()) return std::nullopt;
    const std::string_view rest = variable.substr(colon + 1);
    const std::size_t separator = rest.find(':');
    const std::string path(separator == rest.npos ? "" : rest.substr(0, separator));
    const std::string key(separator == rest.npos ? rest : rest.substr(separator + 1));
    TRY_ASSIGN(Lookup found, look_up(provider->second, path, key));
    if (!found.value && config.ends_with("sasl.jaas.config")) {
      return fail(
          Errc::kInvalidArgument,
          fmt::format("config provider {} did not resolve a variable, whose text could become a password: {}",
                      provider->first, found.why_missing));
    }
    if (!found.value && can_warn()) {
      result_.warnings.push_back(fmt::format(
          "Config provider {} did not resolve a variable in {}, so its text is used as the value: {}",
          provider->first, config, found.why_missing));
    }
    return std::move(found.value);
  }

  base::Result<Lookup> look_up(const Provider& provider, const std::string& path, const std::string& key) {
    if (provider.kind == Provider::Kind::kEnvironment) {
      if (!path.empty()) return fail(Errc::kInvalidArgument, "EnvVarConfigProvider does not take a path");
      if (provider.allowlist && !RE2::FullMatch(key, *provider.allowlist))
        return missing_because(key + " does not match allowlist.pattern");
      const char* value = std::getenv(key.c_str());
      return value == nullptr ? missing_because(key + " is not set") : Lookup{value, {}};
    }
    if (path.empty()) return missing_because("the variable has no path");
    const std::string file = provider.kind == Provider::Kind::kFile ? path : path + "/" + key;
    if (!provider.allows(file)) return missing_because(file + " does not exist or is outside allowed.paths");
    if (provider.kind == Provider::Kind::kFile) return look_up_property(path, key);
    std::error_code error;
    if (key.contains('/') || !fs::is_regular_file(file, error))
      return missing_because(fmt::format("directory {} has no file {}", path, key));
    TRY_ASSIGN(std::string content, read(file));
    return Lookup{std::move(content), {}};
  }

  base::Result<Lookup> look_up_property(const std::string& path, const std::string& key) {
    if (!files_.contains(path)) {
      TRY_ASSIGN(const std::string content, read(path));
      auto parsed = base::parse_properties(content);
      if (!parsed) return fail(parsed.error().context(path));
      files_[path] = std::move(*parsed);
    }
    const base::Properties& entries = files_[path];
    const auto found = entries.find(key);
    if (found == entries.end()) return missing_because(fmt::format("{} has no key {}", path, key));
    return Lookup{found->second, {}};
  }

  base::Result<std::string> read(const std::string& path) {
    std::error_code error;
    if (fs::exists(path, error) && !fs::is_regular_file(path, error))
      return fail(Errc::kInvalidArgument, path + " is not a regular file");
    base::PosixDisk disk;
    TRY_ASSIGN(const base::Bytes content, base::read_file(disk, path, kProviderFileBytesMax));
    TRY(charge(content.size()));
    return std::string(base::as_text(content));
  }

  base::Result<> charge(std::size_t bytes) {
    provided_bytes_ += bytes;
    if (provided_bytes_ <= kProvidedBytesMax) return {};
    return fail(Errc::kLimitExceeded,
                fmt::format("config providers supply more than {} bytes", kProvidedBytesMax));
  }

  std::map<std::string, Provider, std::less<>> providers_;
  std::map<std::string, base::Properties> files_;
  std::size_t provided_bytes_ = 0;
  ResolvedConfigs result_;
};

}  // namespace

base::Result<ResolvedConfigs> resolve_config_providers(base::Properties& properties) {
  VariableResolver resolver;
  const auto names = properties.find("config.providers");
  if (names != properties.end()) TRY(resolver.configure(properties, names->second));
  std::erase_if(properties, [](const auto& entry) { return entry.first.starts_with("config.providers."); });
  for (auto& [name, value] : properties) {
    auto resolved = resolver.resolve(name, value);
    if (!resolved) return fail(resolved.error().in_config(name));
    value = std::move(*resolved);
  }
  return resolver.take_result();
}

}  // namespace penstock::kafka
