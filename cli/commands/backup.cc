#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/random.h"
#include "cli/backup/backup_resource.h"
#include "cli/backup/pod_target.h"
#include "cli/backup/restore_resource.h"
#include "cli/backup/restored_cluster.h"
#include "cli/client/answer.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/socket_session.h"
#include "cli/framework/confirmation.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/framework/time_text.h"
#include "cli/framework/words.h"
#include "cli/home/location.h"
#include "cli/kube/backup_session.h"
#include "cli/kube/backup_tables.h"
#include "cli/kube/manifests.h"
#include "kafka/backup/manifest.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/cluster/object_storage.h"

namespace penstock::cli {
namespace backup_verbs {
namespace {

using aio::Task;
using backups::Action;
using backups::BackupTarget;
using backups::JobRequest;
using backups::Outcome;
using base::Result;
using kube::Json;

constexpr OptionSpec kCluster = {"kafka", "CLUSTER",
                                 "KafkaCluster to use (default: the only one in the namespace)."};
constexpr OptionSpec kAdminUrl = {
    "admin-url", "URL", "Use a broker's admin port instead of Kubernetes, such as http://127.0.0.1:9644."};
constexpr OptionSpec kTokenFile = {"token-file", "FILE", "File with the admin port's bearer token."};
constexpr OptionSpec kTlsDirectory = {"tls-dir", "DIRECTORY",
                                      "The broker's penstock.nodes.tls.dir, if its admin port uses TLS."};
constexpr OptionSpec kStore = {"store", "LOCATION",
                               "Use a bucket (s3://, azure://, gs://) or a directory, without a cluster."};
constexpr OptionSpec kEndpoint = {
    "endpoint", "URL", "Server of --store (default: $AWS_ENDPOINT_URL for S3, then the provider's)."};
constexpr OptionSpec kRegion = {"region", "REGION", "Region of --store (default: $AWS_REGION)."};
constexpr OptionSpec kAddressing = {
    "addressing", "auto|path|virtual-host",
    "Whether the bucket of --store is in the path or the host name (default auto)."};
constexpr OptionSpec kCaFile = {"ca-file", "FILE", "CA certificates for --store (default: the system's)."};
constexpr OptionSpec kChecksum = {"checksum", "crc32c|md5",
                                  "Checksum for writes to --store (default crc32c)."};
constexpr OptionSpec kOtherPrefix = {"prefix", "PREFIX",
                                     "Read another cluster's prefix in the same bucket or directory."};
constexpr OptionSpec kNoWait = {"no-wait", "", "Start the job and return without waiting for it."};
constexpr OptionSpec kJobTimeout = {
    "timeout", "SECONDS", "Maximum time to wait. The job continues after a timeout (default: no limit)."};
constexpr OptionSpec kResultOnly = {backups::kResultOnlyOption, "", ""};

constexpr OptionSpec kCreateOptions[] = {
    {"full", "", "Copy all records, including those that earlier backups have."},
    kNoWait,
    kJobTimeout,
    kOutputOption,
    kCluster,
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kAdminUrl,
    kTokenFile,
    kTlsDirectory};
constexpr OptionSpec kListOptions[] = {
    kOtherPrefix, kOutputOption, kCluster, kNamespaceOption, kKubeconfigOption, kContextOption, kAdminUrl,
    kTokenFile,   kTlsDirectory, kStore,   kEndpoint,        kRegion,           kAddressing,    kCaFile};
constexpr OptionSpec kDescribeOptions[] = {
    {"topic", "NAME", "Describe only this topic, with its partitions and their groups. Can be repeated.", 0,
     true},
    kOtherPrefix,
    kOutputOption,
    kCluster,
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kAdminUrl,
    kTokenFile,
    kTlsDirectory,
    kStore,
    kEndpoint,
    kRegion,
    kAddressing,
    kCaFile,
    kResultOnly};
constexpr OptionSpec kVerifyOptions[] = {kOtherPrefix,     kJobTimeout,       kOutputOption,  kCluster,
                                         kNamespaceOption, kKubeconfigOption, kContextOption, kAdminUrl,
                                         kTokenFile,       kTlsDirectory,     kStore,         kEndpoint,
                                         kRegion,          kAddressing,       kCaFile,        kResultOnly};
constexpr OptionSpec kRestoreOptions[] = {
    {"topic", "NAME[:NEW_NAME]", "Restore only this topic, into a running cluster. Can be repeated.", 0,
     true},
    {"until", "TIME",
     "With --topic, return the records and the groups to this time, such as 2027-01-02T09:41:00Z."},
    {"group", "ID", "With --topic, restore this group's offsets too. Can be repeated.", 0, true},
    kCluster,
    {"to", "NAME", "Name of the new KafkaCluster (default: the name in the manifest)."},
    {"like", "[NAMESPACE/]NAME", "Copy the spec of this KafkaCluster, and restore from its prefix."},
    {"file", "FILE", "Manifest with one KafkaCluster, or - for standard input.", 'f'},
    {"prefix", "PREFIX", "Prefix of the cluster that was backed up."},
    {"new-prefix", "PREFIX",
     "Prefix of the new KafkaCluster (default: the manifest's, then NAMESPACE/NAME)."},
    {"suspend-retention", "",
     "Suspend retention and compaction until `release-retention`, so that old records stay."},
    {"dry-run", "", "Print what the restore would and would not carry over, and change nothing."},
    {backups::kNewClusterOption, "", ""},
    kResultOnly,
    kNoWait,
    kJobTimeout,
    kOutputOption,
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kAdminUrl,
    kTokenFile,
    kTlsDirectory};
constexpr OptionSpec kReleaseOptions[] = {
    {"topic", "NAME", "Release only this topic (default: all topics). Can be repeated.", 0, true},
    kJobTimeout,
    kOutputOption,
    kCluster,
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kAdminUrl,
    kTokenFile,
    kTlsDirectory,
    kResultOnly};
constexpr OptionSpec kCancelOptions[] = {kJobTimeout,       kOutputOption,  kCluster,  kNamespaceOption,
                                         kKubeconfigOption, kContextOption, kAdminUrl, kTokenFile,
                                         kTlsDirectory,     kResultOnly};
constexpr OptionSpec kDeleteOptions[] = {
    {"yes", "", "Delete without asking for confirmation.", 'y'},
    {"ignore-not-found", "", "Succeed if there is no such backup, and complete any interrupted deletion."},
    kJobTimeout,
    kOutputOption,
    kCluster,
    kNamespaceOption,
    kKubeconfigOption,
    kContextOption,
    kAdminUrl,
    kTokenFile,
    kTlsDirectory,
    kStore,
    kEndpoint,
    kRegion,
    kAddressing,
    kCaFile,
    kChecksum,
    kResultOnly};

// A dry run exits with this status if something is missing or unknown.
constexpr int kGapsStatus = 4;

using Work = std::function<Task<Result<int>>(BackupSession& session, Format format)>;

Task<int> run_session(backups::Runtime runtime, const Options& options, std::optional<base::Duration> timeout,
                      Format format, const Work& work) {
  BackupSession session(runtime, options, timeout);
  const Result<int> status = co_await work(session, format);
  co_await session.stop();
  if (!status) fmt::print(stderr, "error: {}\n", status.error().what());
  co_return status.value_or(1);
}

Result<int> run_work(const Options& options, const Work& work) {
  TRY(check_backup_target_options(options));
  TRY_ASSIGN(const Format format, format_of(options));
  TRY_ASSIGN(const auto timeout_s, options.number("timeout", 0, INT32_MAX));
  std::optional<base::Duration> timeout;
  if (timeout_s) timeout = base::seconds(*timeout_s);
  return run_with_sockets([&](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return run_session({reactor, sockets, random}, options, timeout, format, work);
  });
}

using Job = Task<Result<Outcome>> (*)(BackupSession& session, JobRequest request);

// Returns the options that select the cluster that a completed restore has filled. They name a KafkaCluster
// even if it was the default, because the default can change before the user follows the advice.
Task<Result<std::string>> restored_cluster_options(BackupSession& session, std::string created_cluster) {
  const std::string given =
      option_words(session.options(), {"admin-url", "token-file", "tls-dir", "kubeconfig", "context"});
  if (!session.uses_kubernetes()) co_return given;
  std::string key = std::move(created_cluster);
  if (key.empty()) {
    CO_TRY_ASSIGN(const Json cluster, co_await session.cluster());
    key = kube::read_meta(cluster).key();
  }
  const std::size_t slash = key.find('/');
  co_return fmt::format(" --kafka {} -n {}{}", key.substr(slash + 1), key.substr(0, slash), given);
}

Task<Result<int>> run_and_print(BackupSession& session, Format format, JobRequest request, Job job) {
  if (session.uses_kubernetes() && request.action != Action::kVerify && !request.is_dry_run) {
    CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
    announce_target(kube.client.credentials());
  }
  CO_TRY_ASSIGN(const Outcome outcome, co_await job(session, request));
  session.clear_progress();
  if (request.suspends_retention && !request.is_dry_run && outcome.state == Outcome::State::kCompleted) {
    request.program = program_name();
    // In a shell without this variable, the command would select another cluster.
    if (session.uses_kubernetes() && !session.options().has("kubeconfig") && !configured_home().empty())
      request.program =
          fmt::format("PENSTOCK_HOME={} {}", diagnosis::shell_word(configured_home()), request.program);
    CO_TRY_ASSIGN(request.target_options, co_await restored_cluster_options(session, outcome.cluster));
  }
  const int status = backups::exit_status(outcome);
  if (format != Format::kTable) write_output(formatted(backups::outcome_json(request, outcome), format));
  if (session.options().has(backups::kResultOnlyOption)) co_return 0;
  // The table of the account has its own warnings.
  const auto listed =
      status == 0 && format == Format::kTable ? outcome.account.gaps() : std::vector<account::Entry>();
  for (const std::string& warning : outcome.warnings) {
    if (std::ranges::find(listed, warning, &account::Entry::message) == listed.end())
      fmt::print(stderr, "warning: {}\n", printable(warning));
  }
  if (status != 0) fmt::print(stderr, "{}", backups::outcome_text(request, outcome));
  if (status == 0 && format == Format::kTable) write_output(backups::outcome_text(request, outcome));
  co_return status == 0 && request.is_dry_run && !outcome.account.gaps().empty() ? kGapsStatus : status;
}

// Returns a name such as "manual-20270102-030405-9f3a1c". The random suffix separates the backups that start
// in the same second.
std::string default_name() {
  std::string time = kube::rfc3339(base::SystemClock().wall_ms());
  std::erase_if(time, [](char c) { return c == '-' || c == ':' || c == 'Z'; });
  std::ranges::replace(time, 'T', '-');
  return fmt::format("manual-{}-{:06x}", time, base::SystemRandom().below(1U << 24));
}

bool is_topic_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  });
}

Result<resources::TopicSelection> topic_selection_of(const Options& options, Action action) {
  resources::TopicSelection selection{.groups = options.values("group")};
  for (const std::string& text : options.values("topic")) {
    const std::size_t colon = action == Action::kRestoreTopics ? text.find(':') : std::string::npos;
    const std::string source = text.substr(0, colon);
    const std::string target = colon == std::string::npos ? source : text.substr(colon + 1);
    if (!is_topic_name(source) || !is_topic_name(target))
      return refuse(
          fmt::format("--topic '{}' is invalid: a topic's name has only letters, digits, '.', '_' and '-'",
                      printable(text)));
    selection.topics.push_back({source, target});
  }
  if (const auto until = options.value("until")) {
    const auto until_ms = parse_date_time_ms(*until);
    if (!until_ms || *until_ms < 0) return refuse("--until must be a time such as 2027-01-02T09:41:00Z");
    selection.until_ms = *until_ms;
  }
  return selection;
}

Result<int> run_job(const Options& options, Action action, Job job) {
  JobRequest request{.action = action,
                     .name = options.positional().empty() ? default_name() : options.positional().front(),
                     .prefix = options.value_or("prefix", ""),
                     .is_full = options.has("full"),
                     .suspends_retention = options.has("suspend-retention"),
                     .is_dry_run = options.has("dry-run"),
                     .is_for_new_cluster = options.has(backups::kNewClusterOption)};
  TRY(backup::validate_backup_name(request.name));
  if (action == Action::kReleaseRetention) request.name.clear();
  TRY_ASSIGN(request.selection, topic_selection_of(options, action));
  if (std::ranges::any_of(request.prefix, [](char c) { return c < ' ' || c > '~'; }))
    return refuse("--prefix must consist of printable ASCII characters");
  return run_work(options, [&](BackupSession& session, Format format) {
    return run_and_print(session, format, request, job);
  });
}

Task<Result<Outcome>> run_on_target(BackupSession& session, JobRequest request) {
  CO_TRY_ASSIGN(BackupTarget* const target, co_await session.target());
  co_return co_await target->run(std::move(request));
}

Task<Result<Outcome>> create_job(BackupSession& session, JobRequest request) {
  if (session.uses_kubernetes()) {
    CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
    CO_TRY_ASSIGN(Json cluster, co_await session.cluster());
    co_return co_await backups::create_backup_resource(kube.reactor, kube.client, std::move(cluster),
                                                       std::move(request), session.following());
  }
  CO_TRY_ASSIGN(BackupTarget* const target, co_await session.target());
  // The broker would report the old backup as the job's result.
  CO_TRY_ASSIGN(const Json existing, co_await target->find(request.name));
  if (!existing.is_null())
    co_return backups::failed_outcome("NameInUse",
                                      "a backup of that name already exists. Choose another name");
  co_return co_await target->run(std::move(request));
}

Result<Json> cluster_in_file(const std::string& path) {
  TRY_ASSIGN(const Manifests manifests, load_manifests({path}, false));
  if (!manifests.errors.empty()) return refuse(fmt::format("{}", fmt::join(manifests.errors, "\n")));
  for (const std::string& warning : manifests.warnings) fmt::print(stderr, "warning: {}\n", warning);
  if (std::ranges::count(manifests.objects, kube::kKafkaClusterKind, &LoadedObject::kind) != 1)
    return refuse(path + " must contain exactly one KafkaCluster");
  if (manifests.objects.size() > 1)
    fmt::print(stderr,
               "warning: only the KafkaCluster in {} is created. Apply the other resources yourself.\n",
               path);
  return *std::ranges::find(manifests.objects, kube::kKafkaClusterKind, &LoadedObject::kind)->document.object;
}

Task<Result<Json>> find_original_cluster(InKube kube, const Options& options) {
  std::string name = options.value_or("like", "");
  if (const std::size_t slash = name.find('/'); slash != std::string::npos) {
    kube.ns = name.substr(0, slash);
    name.erase(0, slash + 1);
  }
  if (kube.ns.empty() || name.empty()) co_return refuse("--like must be NAME or NAMESPACE/NAME");
  CO_TRY_ASSIGN(Json original, co_await find_cluster(kube, name));
  CO_TRY(backups::require_object_storage(original));
  co_return original;
}

Task<Result<Json>> manifest_to_restore(InKube kube, const Options& options) {
  if (const auto file = options.value("file")) co_return cluster_in_file(*file);
  CO_TRY_ASSIGN(const Json original, co_await find_original_cluster(kube, options));
  co_return backups::manifest_like(original);
}

Task<Result<Outcome>> restore_job(BackupSession& session, JobRequest request) {
  if (!session.uses_kubernetes()) co_return co_await run_on_target(session, std::move(request));
  const Options& options = session.options();
  CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
  if (request.is_dry_run) {
    CO_TRY_ASSIGN(Json original, co_await find_original_cluster(kube, options));
    session.use_cluster(std::move(original));
    request.is_for_new_cluster = true;
    co_return co_await run_on_target(session, std::move(request));
  }
  CO_TRY_ASSIGN(Json manifest, co_await manifest_to_restore(kube, options));
  const backups::RestorePlace place{
      .ns = options.value_or("namespace", kube::text_at(manifest, "/metadata/namespace", kube.ns)),
      .name = options.value_or("to", ""),
      .new_prefix = options.value_or("new-prefix", "")};
  CO_TRY_ASSIGN(Json cluster, backups::restored_cluster(std::move(manifest), request, place));
  co_return co_await backups::create_restored_cluster(kube.reactor, kube.client, std::move(cluster),
                                                      session.following());
}

Task<Result<Outcome>> restore_topics_job(BackupSession& session, JobRequest request) {
  if (!session.uses_kubernetes() || request.is_dry_run)
    co_return co_await run_on_target(session, std::move(request));
  CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
  CO_TRY_ASSIGN(Json cluster, co_await session.cluster());
  co_return co_await backups::create_restore_resource(kube.reactor, kube.client, std::move(cluster),
                                                      std::move(request), session.following());
}

// The operator may have started the job on any broker.
Task<Result<Outcome>> cancel_job(BackupSession& session, JobRequest request) {
  if (!session.uses_kubernetes()) co_return co_await run_on_target(session, std::move(request));
  for (std::size_t skipped = 0;; ++skipped) {
    const auto target = co_await session.target(skipped);
    if (!target && target.error().code() == base::Errc::kOutOfRange) break;
    CO_TRY(target);
    CO_TRY_ASSIGN(Outcome outcome, co_await (*target)->run(request));
    if (outcome.reason != backups::kNoJobReason) co_return outcome;
  }
  co_return backups::failed_outcome(std::string(backups::kNoJobReason),
                                    "no ready broker runs a job for that backup. To stop a KafkaBackup or a "
                                    "KafkaRestore that waits for its next attempt, delete it");
}

Result<> confirm_deletion(const std::string& name, const Json& backup) {
  const std::string location = kube::text_at(backup, "/location");
  return confirm_permanent_deletion("backup " + name + (location.empty() ? "" : " from " + location));
}

Task<Result<Outcome>> delete_job(BackupSession& session, JobRequest request) {
  CO_TRY_ASSIGN(BackupTarget* const target, co_await session.target());
  CO_TRY_ASSIGN(const Json backup, co_await target->find(request.name));
  Json resource;
  if (session.uses_kubernetes()) {
    CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
    CO_TRY_ASSIGN(Json cluster, co_await session.cluster());
    CO_TRY_ASSIGN(resource,
                  co_await backups::find_backup_resource(kube.client, std::move(cluster), request.name));
  }
  if (kube::flag_at(resource, "/spec/pinned"))
    co_return backups::failed_outcome("Pinned", "its KafkaBackup is pinned. Set spec.pinned to false first");
  if (!backup.is_null() && kube::flag_at(resource, "/status/pinned"))
    co_return backups::failed_outcome("Pinned", "the operator has not removed its pin yet. Try again");
  const std::string recorded = kube::text_at(resource, "/status/location");
  if (backup.is_null() && !recorded.empty()) {
    CO_TRY_ASSIGN(const Json cluster, co_await session.cluster());
    if (recorded != resources::backup_location_in(kube::object_at(cluster, "/status"))) {
      co_return refuse(
          fmt::format("backup {} is in {}, which this cluster does not use. Delete it with "
                      "--store, and then delete the KafkaBackup with kubectl",
                      request.name, recorded));
    }
  }
  const bool exists = !backup.is_null() || !resource.is_null();
  if (!exists && !session.options().has("ignore-not-found"))
    co_return backups::failed_outcome("BackupNotFound", "there is no backup of that name");
  if (!session.options().has("yes")) CO_TRY(confirm_deletion(request.name, backup));
  if (exists && session.uses_kubernetes()) {
    // A restore holds its backup in the bucket only once its brokers run.
    CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
    CO_TRY_ASSIGN(Json cluster, co_await session.cluster());
    CO_TRY_ASSIGN(const std::string restoring,
                  co_await backups::find_pending_restore(kube.client, std::move(cluster), request.name));
    if (!restoring.empty()) {
      co_return backups::failed_outcome(
          "Conflict",
          fmt::format("{} has yet to restore it. Wait for the restore, or delete that resource", restoring));
    }
  }
  CO_TRY_ASSIGN(Outcome outcome, co_await target->run(request));
  if (outcome.state != Outcome::State::kCompleted) co_return outcome;
  outcome.backup = backup;
  outcome.message = exists ? "" : fmt::format("Backup {} does not exist.", request.name);
  if (!resource.is_null()) {
    CO_TRY_ASSIGN(const InKube kube, session.kubernetes());
    CO_TRY(co_await backups::delete_backup_resource(kube.client, std::move(resource)));
  }
  co_return outcome;
}

Task<Result<int>> list_work(BackupSession& session, Format format) {
  CO_TRY_ASSIGN(BackupTarget* const target, co_await session.target());
  CO_TRY_ASSIGN(const Json all, co_await target->list(session.options().value_or("prefix", "")));
  if (format != Format::kTable) {
    write_output(formatted({{"backups", all}}, format));
    co_return 0;
  }
  if (all.empty()) {
    const bool is_direct = session.options().has("store");
    fmt::print(stderr, "No backups found.{}\n",
               is_direct
                   ? " Check that --store ends with the cluster's whole prefix, by default NAMESPACE/NAME."
                   : "");
    co_return 0;
  }
  write_output(backup_list_table(all, base::SystemClock().wall_ms()));
  CO_TRY(flush_output());
  for (const Json& backup : all) {
    if (backup.contains("warning")) {
      fmt::print(stderr, "warning: backup {}: {}\n", printable(kube::text_at(backup, "/name")),
                 printable(kube::text_at(backup, "/warning")));
    }
    if (!backup.contains("error")) continue;
    fmt::print(stderr, "warning: could not read backup {}: {}\n", printable(kube::text_at(backup, "/name")),
               printable(kube::text_at(backup, "/error")));
  }
  co_return 0;
}

Task<Result<int>> describe_work(BackupSession& session, Format format) {
  const Options& options = session.options();
  const backups::DescribeRequest request{options.positional().front(), options.value_or("prefix", ""),
                                         options.values("topic")};
  CO_TRY(backup::validate_backup_name(request.name));
  CO_TRY_ASSIGN(BackupTarget* const target, co_await session.target());
  CO_TRY_ASSIGN(const Json description, co_await target->describe(request));
  if (format != Format::kTable) write_output(formatted(description, format));
  if (options.has(backups::kResultOnlyOption)) co_return 0;
  if (description.contains("reason")) {
    fmt::print(stderr, "error: failed to describe backup {} ({}): {}\n", request.name,
               printable(kube::text_at(description, "/reason")),
               printable(kube::text_at(description, "/error")));
    co_return 2;
  }
  if (format == Format::kTable) write_output(backup_description_tables(description, options.has("topic")));
  CO_TRY(flush_output());
  for (const std::string& warning : backups::strings_at(description, "/warnings"))
    fmt::print(stderr, "warning: {}\n", printable(warning));
  co_return 0;
}

Result<int> run_create(const Options& options) { return run_job(options, Action::kCreate, create_job); }

Result<int> run_list(const Options& options) { return run_work(options, list_work); }

Result<int> run_describe(const Options& options) { return run_work(options, describe_work); }

Result<int> run_verify(const Options& options) { return run_job(options, Action::kVerify, run_on_target); }

Result<int> run_restore(const Options& options) {
  if (options.has("topic")) return run_job(options, Action::kRestoreTopics, restore_topics_job);
  if (options.has("kafka"))
    return refuse("--kafka requires --topic, because a whole backup needs a new cluster");
  if (options.has("admin-url")) {
    if (!options.has("prefix") && !options.has(backups::kNewClusterOption))
      return refuse("--admin-url requires --prefix, with the prefix of the backup");
  } else if (!options.has("like") && !options.has("file")) {
    return refuse(
        "choose topics with --topic, describe a new cluster with --like CLUSTER or -f FILE, or name an empty "
        "one with --admin-url");
  } else if (options.has("file") && options.has("dry-run")) {
    return refuse(
        "a dry run needs running brokers, so use --like or --admin-url. `penstock backup describe` needs "
        "none");
  } else if (options.has("like") && !options.has("to")) {
    return refuse("--like requires --to, with the name of the new cluster");
  }
  return run_job(options, Action::kRestore, restore_job);
}

Result<int> run_cancel(const Options& options) { return run_job(options, Action::kCancel, cancel_job); }

Result<int> run_release(const Options& options) {
  return run_job(options, Action::kReleaseRetention, run_on_target);
}

Result<int> run_delete(const Options& options) {
  TRY_ASSIGN(const Format format, format_of(options));
  if (format != Format::kTable && !options.has("yes")) return refuse("--output requires --yes");
  return run_job(options, Action::kDelete, delete_job);
}

constexpr Verb kVerbs[] = {
    {"create", "[NAME]", "Create a consistent backup of a running cluster.",
     "The default name is manual-YYYYMMDD-HHMMSS, in UTC, with a random suffix.\n"
     "On Kubernetes, the command creates a KafkaBackup.\n"
     "Ctrl-C stops waiting, but does not cancel the backup.",
     kCreateOptions, run_create},
    {"list", "", "List the backups in the object store, oldest first.",
     "--store takes DIRECTORY/PREFIX, or one of these locations with its credentials:\n"
     "  s3://BUCKET/PREFIX                AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE\n"
     "  azure://ACCOUNT/CONTAINER/PREFIX  AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY\n"
     "  gs://BUCKET/PREFIX                CLOUDSDK_AUTH_ACCESS_TOKEN",
     kListOptions, run_list},
    {"describe", "NAME", "Show a backup's topics, offsets, time ranges, sizes and groups.",
     "The times are the timestamps of each partition's first and last record. The command reads only the "
     "ends\n"
     "of each partition, so use `verify` to check the backup.",
     kDescribeOptions, run_describe},
    {"verify", "NAME", "Read every object of a backup, and check that it is intact.",
     "The exit status is 2 if the backup or one of its objects is missing or corrupt.", kVerifyOptions,
     run_verify},
    {"restore", "NAME", "Restore topics into a running cluster, or a whole backup into a new one.",
     "With --topic, the command never overwrites a topic. On Kubernetes, it creates a KafkaRestore. A time\n"
     "without a zone is in UTC.\n\n"
     "Otherwise, on Kubernetes, it creates a KafkaCluster with spec.restoreFrom, from --like or -f. With\n"
     "--admin-url, it restores into that running cluster, which must have no topics. Ctrl-C stops waiting,\n"
     "but does not cancel the restore. Repeat the command to follow it again.",
     kRestoreOptions, run_restore},
    {"cancel", "NAME", "Stop the running job that creates, verifies, restores or deletes a backup.",
     "A cancelled restore keeps what it has written, and its topics stay read-only. Repeat the restore to "
     "resume\n"
     "it, or delete those topics. With --admin-url, name the broker that runs the job.",
     kCancelOptions, run_cancel},
    {"release-retention", "", "Resume the retention and compaction that a restore has suspended.",
     "Warning: records that are older than retention.ms are deleted at once. Without --topic, this\n"
     "applies to every topic that has a hold, whichever restore has set it.",
     kReleaseOptions, run_release},
    {"delete", "NAME", "Permanently delete a backup from the object store.",
     "Objects that other backups need are kept. On Kubernetes, the command also deletes the KafkaBackup.",
     kDeleteOptions, run_delete},
};

}  // namespace
}  // namespace backup_verbs

extern const Command backup_command;
const Command backup_command = {
    .name = "backup",
    .tool_name = "",
    .summary = "Create, list, describe, verify, restore and delete backups.",
    .synopsis = "VERB [options]",
    .details =
        "exit status:\n"
        "  0  The job has completed, or has started and was not to be awaited.\n"
        "  1  An error occurred, or the deletion was not confirmed.\n"
        "  2  The backup is missing or corrupt.\n"
        "  3  The job was still running when the timeout expired.\n"
        "  4  A dry run has found items that are Missing or Unknown.\n\n"
        "JSON fields (unknown values are null or absent):\n"
        "  list: backups[]\n"
        "  describe: backup, topics[], groups[], warnings[]; or reason and error\n"
        "  other verbs: action, name, result (Completed, Started, Unfinished or Failed), reason, message,\n"
        "    warnings[], account[], backup, cluster\n"
        "  each backup: name, id, clusterId, location, timeMs, durationMs, sizeBytes, uploadedBytes, "
        "topics,\n"
        "    partitions, offsets, groups, users, acls, brokers, replicationFactorMax, error",
    .options = {},
    .run = nullptr,
    .verbs = backup_verbs::kVerbs,
};

}  // namespace penstock::cli
