#include "operator/local/manifest_source.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/log.h"
#include "operator/kube/document/reader.h"
#include "operator/resources/desired/object_storage_pods.h"
#include "operator/resources/schema/manifest.h"
#include "operator/resources/schema/validation.h"

namespace penstock::local {

namespace fs = std::filesystem;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr base::Logger manifests_log("manifests");
constexpr const char* kManager = "penstock-manifests";
constexpr const char* kSourceAnnotation = "penstock.dev/applied-from";

bool is_manifest(const fs::path& path) {
  const std::string extension = path.extension().string();
  return extension == ".yaml" || extension == ".yml" || extension == ".json";
}

// A change of this is worth reading the files for.
std::string fingerprint_of(const std::vector<fs::path>& paths) {
  std::string fingerprint;
  std::error_code ignored;
  for (const fs::path& path : paths)
    fingerprint += fmt::format("{}:{}:{};", path.string(), fs::file_size(path, ignored),
                               fs::last_write_time(path, ignored).time_since_epoch().count());
  return fingerprint;
}

Result<std::vector<fs::path>> manifests_in(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status)) return fail(Errc::kNotFound, path + " does not exist");
  if (!fs::is_directory(status)) return std::vector<fs::path>{path};
  std::vector<fs::path> paths;
  for (fs::directory_iterator entry(path, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    if (is_manifest(entry->path())) paths.push_back(entry->path());
    if (paths.size() > ManifestSource::kFilesMax) {
      return fail(Errc::kLimitExceeded,
                  fmt::format("{} has more than {} manifest files", path, ManifestSource::kFilesMax));
    }
  }
  if (error) return fail(Errc::kUnavailable, path + ": " + error.message());
  if (paths.empty()) return fail(Errc::kNotFound, path + " contains no manifest files");
  std::sort(paths.begin(), paths.end());
  return paths;
}

Result<ManifestSource::Files> contents_of(const std::vector<fs::path>& paths) {
  ManifestSource::Files files;
  std::size_t total_bytes = 0;
  for (const fs::path& path : paths) {
    // Opening a named pipe would block.
    if (std::error_code ignored; !fs::is_regular_file(path, ignored))
      return fail(Errc::kUnavailable, path.string() + " cannot be read");
    TRY_ASSIGN(std::string content, document::read_file(path.string()));
    total_bytes += content.size();
    if (total_bytes > ManifestSource::kTotalBytesMax) {
      return fail(Errc::kLimitExceeded,
                  fmt::format("the manifests in {} exceed the limit of {} bytes", path.parent_path().string(),
                              ManifestSource::kTotalBytesMax));
    }
    files[path.filename().string()] = std::move(content);
  }
  return files;
}

// Object storage that was set through the API stays as it is. `live` is null for a new cluster.
void add_default_storage(Json& cluster, const ObjectPtr& live) {
  if (!value_at(cluster, "/spec").is_object() || cluster["spec"].contains("objectStorage")) return;
  if (live && value_at(*live, "/spec/objectStorage").is_object() &&
      text_at(*live, "/spec/objectStorage/directory/claimName") != resources::kDefaultObjectsClaim)
    return;
  Json& spec = cluster["spec"];
  spec["objectStorage"]["directory"] = Json::object();
  // The default of 50 partitions is meant for large clusters.
  if (Json& config = spec["config"]; config.is_null() || config.is_object())
    config.emplace(std::string(resources::kRemoteMetadataConfigPrefix) + "num.partitions", 3);
}

}  // namespace

struct ManifestSource::Entry {
  const std::string& file;
  const resources::ManifestDocument& document;
  const Kind& kind;
  ObjectKey key;

  std::string describe(const resources::FieldError& error) const {
    return file + ": " + resources::describe(document, error);
  }
};

ManifestSource::ManifestSource(aio::Reactor& reactor, Objects& objects, std::string path,
                               bool adds_default_storage)
    : reactor_(reactor),
      objects_(objects),
      path_(std::move(path)),
      adds_default_storage_(adds_default_storage) {}

void ManifestSource::start() {
  // There may be some of the last run.
  if (path_.empty()) return tell_problems();
  aio::spawn(gate_, "manifests", run());
}

aio::Task<> ManifestSource::stop() {
  stopping_.cancel();
  co_await gate_.close();
}

ManifestSource::Look ManifestSource::look_at(const std::string& path, const std::string& before) {
  const auto paths = manifests_in(path);
  // Said once, and not at every look.
  if (!paths) return {paths.error().what(), paths.error().what(), std::nullopt};
  Look look{fingerprint_of(*paths), {}, std::nullopt};
  if (look.fingerprint == before) return look;
  auto files = contents_of(*paths);
  // Written meanwhile: the next look finds it whole.
  if (fingerprint_of(*paths) != look.fingerprint) return {};
  if (!files) return {look.fingerprint, files.error().what(), std::nullopt};
  look.files = std::move(*files);
  return look;
}

aio::Task<> ManifestSource::run() {
  std::string fingerprint = "never looked";
  for (bool is_first = true; !stopping_.is_cancelled(); is_first = false) {
    auto look = [this, fingerprint] { return look_at(path_, fingerprint); };
    // The first read precedes the first API request, so no client sees the previous run's spec or problems.
    Look seen;
    if (is_first) {
      seen = look();
    } else {
      seen = co_await aio::run_blocking(reactor_, std::move(look));
    }
    if (seen.files) apply(*seen.files);
    if (!seen.problem.empty() && seen.fingerprint != fingerprint) {
      problems_.clear();
      add_problem(seen.problem + "; no objects were changed");
      tell_problems();
    }
    fingerprint = std::move(seen.fingerprint);
    (void)co_await aio::sleep_for(reactor_, kLookEvery, stopping_.token());
  }
}

void ManifestSource::apply(const Files& files) {
  problems_.clear();
  Wanted wanted;
  bool all_fine = true;
  for (const auto& [file, content] : files) all_fine = apply_file(file, content, wanted) && all_fine;
  if (all_fine && !files.empty()) prune(wanted);
  tell_problems();
}

void ManifestSource::tell_problems() {
  const Kind& kind = *objects_.kinds().find_resource("configmaps");
  base::Result<ObjectPtr> told;
  if (!problems_.empty()) {
    std::string text;
    for (std::size_t i = 0; i < std::min(problems_.size(), kToldMax); ++i) text += problems_[i] + "\n";
    WriteOptions options;
    options.manager = kManager;
    options.is_forced = true;
    told = objects_.apply(kind, kDefaultNamespace, resources::kProblemsName,
                          {{"data", {{resources::kProblemsKey, text}}}}, options);
  } else if (objects_.store().get({kind.resource(), kDefaultNamespace, resources::kProblemsName})) {
    told = objects_.remove(kind, kDefaultNamespace, resources::kProblemsName, {});
  }
  if (!told)
    manifests_log.warn("Failed to update the manifest error report in ConfigMap {}: {}",
                       resources::kProblemsName, told.error().what());
}

void ManifestSource::add_problem(std::string problem) {
  manifests_log.error("{}", problem);
  problems_.push_back(std::move(problem));
}

bool ManifestSource::apply_file(const std::string& file, const std::string& content, Wanted& wanted) {
  std::vector<std::string> warnings;
  const auto documents = resources::parse_manifest(content, resources::ManifestMode::kStrict, &warnings);
  if (!documents) {
    add_problem(file + ": " + documents.error().what());
    return false;
  }
  for (const std::string& warning : warnings) manifests_log.warn("{}: {}", file, warning);
  // An editor may be about to write it, and whoever wants its objects to go deletes the file.
  if (documents->empty()) {
    add_problem(file + ": contains no YAML document; to delete the objects that it defined, delete the file");
    return false;
  }
  const std::size_t problems_before = problems_.size();
  std::vector<Entry> entries;
  std::set<std::string> new_namespaces;
  for (const resources::ManifestDocument& document : *documents) {
    const Json& object = *document.object;
    const Kind* kind = objects_.kinds().find_kind(text_at(object, "/apiVersion"), text_at(object, "/kind"));
    if (kind == nullptr) {
      add_problem(file + ": " +
                  describe(document,
                           {"kind", fmt::format("no matches for kind {} in version {}",
                                                text_at(object, "/kind"), text_at(object, "/apiVersion"))}));
      continue;
    }
    std::string ns = kind->is_namespaced ? namespace_of(object) : "";
    if (kind->is_namespaced && ns.empty()) ns = kDefaultNamespace;
    entries.push_back({file, document, *kind, {kind->resource(), ns, name_of(object)}});
    check(entries.back(), new_namespaces, wanted);
    if (kind->kind == "Namespace" && !objects_.store().get(entries.back().key))
      new_namespaces.insert(name_of(object));
  }
  if (problems_.size() > problems_before) return false;
  for (const Entry& entry : entries) {
    const ObjectPtr before = objects_.store().get(entry.key);
    const auto applied = write(entry, false);
    if (!applied) {
      add_problem(entry.describe({"", applied.error().what()}));
    } else if (*applied != before) {
      manifests_log.info("{}: {} {}", file, entry.key.to_string(), before ? "changed" : "created");
    }
  }
  return problems_.size() == problems_before;
}

// Finds everything that would fail the write, so that a file is applied completely or not at all.
void ManifestSource::check(const Entry& entry, const std::set<std::string>& new_namespaces, Wanted& wanted) {
  const std::size_t problems_before = problems_.size();
  Json object = object_of(entry);
  for (const std::string& unknown : resources::normalize(object))
    add_problem(entry.describe({unknown, "unknown field in kind " + entry.kind.kind}));
  const ObjectPtr old = objects_.store().get(entry.key);
  for (const resources::FieldError& error : resources::validate(object, old.get()))
    add_problem(entry.describe(error));
  const auto [first, is_new] =
      wanted.try_emplace(entry.key, fmt::format("{}, line {}", entry.file, entry.document.line));
  if (!is_new)
    add_problem(entry.describe({"", entry.key.to_string() + " is already defined in " + first->second}));
  if (problems_.size() > problems_before) return;
  // A dry run needs a namespace that exists, and the file may be about to create this one.
  Entry trial = entry;
  if (new_namespaces.contains(entry.key.ns)) {
    trial.key.ns = kDefaultNamespace;
    // The dry run would be judged as an update of this unrelated object.
    if (objects_.store().get(trial.key)) return;
  }
  if (const auto tried = write(trial, true); !tried) add_problem(entry.describe({"", tried.error().what()}));
}

Json ManifestSource::object_of(const Entry& entry) const {
  Json object = *entry.document.object;
  if (adds_default_storage_ && entry.kind.kind == "KafkaCluster")
    add_default_storage(object, objects_.store().get(entry.key));
  return object;
}

Result<ObjectPtr> ManifestSource::write(const Entry& entry, bool is_dry_run) {
  Json object = object_of(entry);
  object["metadata"]["annotations"][kSourceAnnotation] = entry.file;
  WriteOptions options;
  options.manager = kManager;
  options.is_forced = true;
  options.is_dry_run = is_dry_run;
  return objects_.apply(entry.kind, entry.key.ns, entry.key.name, std::move(object), options);
}

void ManifestSource::prune(const Wanted& wanted) {
  std::vector<ObjectKey> gone;
  for (const auto& [key, object] : objects_.store().objects()) {
    // Ours have a file's name there. A path is that of a directory from which `penstock apply` has sent it.
    const std::string source = annotation_of(*object, kSourceAnnotation);
    const bool is_ours = !source.empty() && !source.starts_with('/');
    if (is_ours && !wanted.contains(key) && !is_being_deleted(*object)) gone.push_back(key);
  }
  for (const ObjectKey& key : gone) {
    const Kind* kind = objects_.kinds().find_resource(key.resource);
    if (kind == nullptr) continue;
    manifests_log.info("Deleting {} because it was removed from the manifests", key.to_string());
    if (const auto done = objects_.remove(*kind, key.ns, key.name, {}); !done)
      add_problem(done.error().what());
  }
}

}  // namespace penstock::local
