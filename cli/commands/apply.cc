#include <filesystem>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/framework/words.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/manifests.h"
#include "cli/kube/pruning.h"
#include "cli/kube/status_report.h"
#include "operator/kube/http_client.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/object.h"
#include "operator/resources/schema/irreversible.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/spec_checks.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kube::HttpKubeClient;
using Json = nlohmann::json;

constexpr std::int64_t kDefaultTimeoutS = 300;

constexpr OptionSpec kApplyOptions[] = {
    {"filename", "PATH", "Manifest file, directory of manifests, or '-' for standard input. Repeatable.", 'f',
     true},
    {"namespace", "NS",
     "Namespace for resources that do not specify one (default: that of the kubeconfig context).", 'n'},
    {"prune", "", "Delete resources that were applied from the same directory and are no longer in it."},
    {"dry-run", "", "Validate the manifests without contacting Kubernetes."},
    {"wait", "", "Wait until the Penstock resources in the manifests are Ready."},
    {"timeout", "SECONDS", "Maximum time that --wait waits (default 300)."},
    kKubeconfigOption,
    kContextOption,
};

struct ApplyRequest {
  std::vector<LoadedObject> objects;
  std::set<std::string> directories;  // Those to prune.
  std::string default_namespace;
  bool waits = false;
  std::int64_t timeout_s = kDefaultTimeoutS;
};

std::string version_of(const Json& object) {
  const auto metadata = object.find("metadata");
  return metadata == object.end() ? std::string() : metadata->value("resourceVersion", "");
}

// What may not become of the object that is there: a topic cannot have another name. Asked of all objects
// before the first is sent, so that a manifest takes effect whole or not at all.
Task<Result<std::vector<std::string>>> check_changes(HttpKubeClient& client, const ApplyRequest& request) {
  std::vector<std::string> errors;
  for (const LoadedObject& object : request.objects) {
    const std::string ns = object.ns().empty() ? request.default_namespace : object.ns();
    const auto before = co_await client.get(object.kind, ns, object.name());
    if (!before && before.error().code() == Errc::kNotFound) continue;
    if (!before) co_return fail(before.error());
    for (const auto& change : resources::find_irreversible_changes(*object.document.object, *before))
      fmt::print(stderr, "warning: {}: {}\n", object.file, resources::describe(object.document, change));
    for (const auto& error : resources::validate(*object.document.object, &*before)) {
      errors.push_back(fmt::format("{}: {}", object.file, resources::describe(object.document, error)));
    }
  }
  co_return errors;
}

// Sends one object and says what became of it.
Task<Result<>> apply_one(HttpKubeClient& client, const LoadedObject& object, std::string ns) {
  Json wanted = *object.document.object;
  wanted["metadata"]["namespace"] = ns;
  wanted.erase("status");
  if (!object.directory.empty()) {
    wanted["metadata"]["annotations"][kDirectoryAnnotation] = object.directory;
    if (!object.ns().empty()) wanted["metadata"]["annotations"][kOwnNamespaceAnnotation] = "true";
  }
  const auto before = co_await client.get(object.kind, ns, object.name());
  if (!before && before.error().code() != Errc::kNotFound) co_return fail(before.error());
  kube::ApplyOptions options;
  options.field_manager = kFieldManager;
  const auto after = co_await client.apply(object.kind, std::move(wanted), std::move(options));
  if (!after) co_return fail(after.error());
  const char* outcome = "created";
  if (before) outcome = version_of(*before) == version_of(*after) ? "unchanged" : "configured";
  print_out("{} {}\n", object.title(), outcome);
  co_return Result<>{};
}

// The object's place in its manifest, for an error of the server.
std::string place_of(const LoadedObject& object) {
  return fmt::format("{}: document {}, line {}: {}", object.file, object.document.index, object.document.line,
                     object.title());
}

Task<Result<>> prune(HttpKubeClient& client, const ApplyRequest& request) {
  CO_TRY_ASSIGN(const auto pruned, co_await find_pruned(client, request.objects, request.directories,
                                                        request.default_namespace));
  for (const auto& [kind, object] : pruned) {
    const kube::ObjectMeta meta = kube::read_meta(object);
    CO_TRY(co_await client.remove(kind, meta.ns, meta.name, {.uid = meta.uid}));
    print_out("{}.{}/{} deleted\n", kind.plural, kind.group, meta.name);
  }
  co_return Result<>{};
}

Task<Result<>> wait_until_ready(HttpKubeClient& client, aio::Reactor& reactor, const LoadedObject& object,
                                std::string ns, base::MonoTime deadline) {
  constexpr auto kPause = base::milliseconds(250);
  std::string said;
  while (true) {
    const auto found = co_await client.get(object.kind, ns, object.name());
    if (!found) co_return fail(found.error());
    if (kube::is_condition_true(*found, "Ready")) {
      print_out("{} is ready\n", object.title());
      for (const Json& warning : kube::list_at(*found, "/status/warnings")) {
        if (warning.is_string())
          fmt::print(stderr, "warning: {}: {}\n", object.title(), printable(warning.get<std::string>()));
      }
      co_return Result<>{};
    }
    if (std::string why = not_ready_text(*found); why != said) {
      said = std::move(why);
      print_out("{} is not ready yet: {}\n", object.title(), said);
      (void)flush_output();
    }
    if (kube::is_condition_true(*found, "Stalled") && said.starts_with("NotSupported:") &&
        !kube::is_condition_true(*found, "Reassigning"))
      co_return fail(Errc::kInvalidArgument, fmt::format("{} cannot become ready: {}", object.title(), said));
    if (reactor.now() >= deadline) {
      co_return fail(Errc::kTimedOut,
                     fmt::format("timed out waiting for {} to become ready: {}\nThe change remains applied. "
                                 "To wait longer, repeat the command with a higher --timeout.",
                                 object.title(), said));
    }
    CO_TRY(co_await aio::sleep_for(reactor, kPause));
  }
}

bool has_conditions(const LoadedObject& object) { return object.kind.group == kube::kKafkaClusterKind.group; }

Task<int> apply_main(HttpKubeClient& client, aio::Reactor& reactor, const ApplyRequest& request) {
  const auto ns_of = [&](const LoadedObject& object) {
    return object.ns().empty() ? request.default_namespace : object.ns();
  };
  const auto errors = co_await check_changes(client, request);
  if (!errors) {
    fmt::print(stderr, "penstock apply: {}: {}\n", client.credentials().server, errors.error().what());
    co_return 1;
  }
  for (const std::string& error : *errors) fmt::print(stderr, "{}\n", error);
  if (!errors->empty()) {
    fmt::print(stderr, "penstock apply: nothing was changed\n");
    co_return 1;
  }
  bool is_failed = false;
  for (const LoadedObject& object : request.objects) {
    const auto applied = co_await apply_one(client, object, ns_of(object));
    if (applied) continue;
    fmt::print(stderr, "{}: {}\n", place_of(object), applied.error().what());
    is_failed = true;
  }
  if (is_failed) co_return 1;  // Nothing is pruned after a failure: the directory may not be what was meant.
  if (!request.directories.empty()) {
    const auto pruned = co_await prune(client, request);
    if (!pruned) fmt::print(stderr, "penstock apply: failed to prune: {}\n", pruned.error().what());
    if (!pruned) co_return 1;
  }
  if (!request.waits) co_return 0;
  const base::MonoTime deadline = reactor.now() + base::seconds(request.timeout_s);
  for (const LoadedObject& object : request.objects) {
    if (!has_conditions(object)) continue;
    const auto ready = co_await wait_until_ready(client, reactor, object, ns_of(object), deadline);
    if (ready) continue;
    fmt::print(stderr, "penstock apply: {}\n", ready.error().what());
    co_return 1;
  }
  co_return 0;
}

// Adds what an API server would accept, but the operator or a broker would refuse.
void add_spec_problems(Manifests& manifests) {
  for (const LoadedObject& object : manifests.objects) {
    const resources::SpecProblems problems = resources::check_spec(*object.document.object);
    const auto describe = [&object](const resources::FieldError& problem) {
      return fmt::format("{}: {}", object.file, resources::describe(object.document, problem));
    };
    for (const auto& error : problems.errors) manifests.errors.push_back(describe(error));
    for (const auto& warning : problems.warnings) manifests.warnings.push_back(describe(warning));
  }
}

// What is asked, or nothing when errors were written.
Result<std::optional<ApplyRequest>> read_apply_request(const Options& options) {
  const auto& paths = options.values("filename");
  if (paths.empty())
    return fail(Errc::kInvalidArgument, "no manifests specified; use -f FILE or -f DIRECTORY");
  ApplyRequest request;
  TRY_ASSIGN(const auto timeout, options.number("timeout", 0, INT32_MAX));
  request.timeout_s = timeout.value_or(kDefaultTimeoutS);
  request.waits = options.has("wait");
  auto loaded = load_manifests(paths, options.has("prune"));
  if (!loaded) {
    fmt::print(stderr, "penstock apply: {}\n", loaded.error().what());
    return std::optional<ApplyRequest>();
  }
  add_spec_problems(*loaded);
  for (const std::string& warning : loaded->warnings) fmt::print(stderr, "warning: {}\n", warning);
  for (const std::string& error : loaded->errors) fmt::print(stderr, "{}\n", error);
  if (!loaded->errors.empty()) {
    fmt::print(stderr, "penstock apply: nothing was changed\n");
    return std::optional<ApplyRequest>();
  }
  request.objects = std::move(loaded->objects);
  for (const std::string& path : paths) {
    std::error_code ignored;
    if (options.has("prune") && std::filesystem::is_directory(path, ignored)) {
      request.directories.insert(std::filesystem::weakly_canonical(path, ignored));
    }
  }
  if (options.has("prune") && request.directories.empty()) {
    return fail(Errc::kInvalidArgument, "--prune requires -f DIRECTORY");
  }
  return request;
}

Result<int> run_apply(const Options& options) {
  TRY_ASSIGN(std::optional<ApplyRequest> request, read_apply_request(options));
  if (!request) return 1;
  if (options.has("dry-run")) {
    for (const LoadedObject& object : request->objects) print_out("{} is valid\n", object.title());
    return 0;
  }
  auto credentials = credentials_of(options);
  if (!credentials) {
    fmt::print(stderr, "penstock apply: {}\n", credentials.error().what());
    return 1;
  }
  announce_target(*credentials);
  request->default_namespace = options.value_or("namespace", credentials->default_namespace);
  return run_with_kube(std::move(*credentials), [&request](HttpKubeClient& client, aio::Reactor& reactor) {
    return apply_main(client, reactor, *request);
  });
}

}  // namespace

extern const Command apply_command;
const Command apply_command = {
    .name = "apply",
    .tool_name = "",
    .summary = "Create or update resources from manifests.",
    .synopsis = "-f PATH [--prune] [--wait] [options]",
    .details =
        "All documents are validated first. If one is invalid, the error names its file, document, line and "
        "field,\n"
        "and nothing is changed. --prune searches only the selected namespace and those named in the "
        "manifests.\n\n"
        "examples:\n"
        "  penstock apply -f manifests/quickstart.yaml --wait\n"
        "  penstock apply -f my-cluster/ --prune",
    .options = kApplyOptions,
    .run = run_apply,
};

}  // namespace penstock::cli
