#include "cli/backup/store_target.h"

#include <filesystem>
#include <initializer_list>

#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/identity/aws_profile.h"
#include "kafka/backup/description.h"
#include "kafka/backup/repository.h"
#include "kafka/objects/store_factory.h"

namespace penstock::cli::backups {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr std::string_view kAzureScheme = "azure://";
constexpr std::string_view kGcsScheme = "gs://";
constexpr base::Duration kReportInterval = base::milliseconds(500);

std::string first_variable(const base::Properties& environment, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const auto found = environment.find(name);
    if (found != environment.end() && !found->second.empty()) return found->second;
  }
  return {};
}

base::Result<std::string> credential_source(const base::Properties& environment) {
  if (const std::string_view name = identity::aws_source_name(environment); !name.empty())
    return std::string(name);
  return base::fail(base::Errc::kInvalidArgument,
                    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to access the bucket");
}

// The names lack the prefix "penstock.object.store.".
base::Result<base::Properties> s3_configs(const StoreOptions& options, const base::Properties& environment) {
  const std::string path = options.location.substr(kS3Scheme.size());
  const std::size_t slash = path.find('/');
  const auto or_variable = [&](const std::string& given, std::initializer_list<const char*> names) {
    return given.empty() ? first_variable(environment, names) : given;
  };
  base::Properties configs = {
      {"bucket", path.substr(0, slash)},
      {"prefix", slash == std::string::npos ? "" : path.substr(slash + 1)},
      {"endpoint", or_variable(options.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"})},
      {"region", or_variable(options.region, {"AWS_REGION", "AWS_DEFAULT_REGION"})},
      {"sts.endpoint", first_variable(environment, {"AWS_ENDPOINT_URL_STS"})},
      {"ca.file", or_variable(options.ca_file, {"AWS_CA_BUNDLE"})},
      {"checksum", options.checksum},
      {"addressing", options.addressing}};
  if (configs["bucket"].empty()) return base::fail(base::Errc::kInvalidArgument, "--store names no bucket");
  if (configs["endpoint"].empty() && configs["region"].empty())
    return base::fail(base::Errc::kInvalidArgument,
                      "pass --region for AWS, or --endpoint for another S3 server");
  TRY_ASSIGN(configs["credentials"], credential_source(environment));
  return configs;
}

// Removes the first name and its slash from the path, and returns the name.
std::string take_name(std::string& path) {
  std::string name = path.substr(0, path.find('/'));
  path.erase(0, name.size() + 1);
  return name;
}

base::Result<std::string> azure_source(const base::Properties& environment) {
  if (!first_variable(environment, {"AZURE_STORAGE_SAS_TOKEN", "AZURE_STORAGE_KEY"}).empty())
    return "environment";
  if (!first_variable(environment, {"AZURE_FEDERATED_TOKEN_FILE"}).empty()) return "workload-identity";
  return base::fail(base::Errc::kInvalidArgument,
                    "set AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY to access the container");
}

// The IDs of Google's HMAC keys start with GOOG, so a key for AWS is never presented to Google.
base::Result<std::string> gcs_source(const base::Properties& environment) {
  if (!first_variable(environment, {identity::kGoogleTokenVariable}).empty() ||
      first_variable(environment, {"AWS_ACCESS_KEY_ID"}).starts_with("GOOG"))
    return "environment";
  if (!first_variable(environment, {identity::kGoogleMetadataVariable}).empty()) return "workload-identity";
  return base::fail(
      base::Errc::kInvalidArgument,
      "to access the bucket, run: export CLOUDSDK_AUTH_ACCESS_TOKEN=$(gcloud auth print-access-token). In a "
      "pod on GKE, set GCE_METADATA_HOST=metadata.google.internal instead");
}

base::Result<base::Properties> azure_or_gcs_configs(const StoreOptions& options,
                                                    const base::Properties& environment) {
  if (!(options.region + options.checksum + options.addressing).empty())
    return base::fail(base::Errc::kInvalidArgument,
                      "--region, --addressing and --checksum require --store s3://BUCKET/PREFIX");
  // A SAS would otherwise become part of the prefix, which messages show.
  if (options.location.contains('?'))
    return base::fail(base::Errc::kInvalidArgument, "--store must not have a query");
  const bool is_azure = options.location.starts_with(kAzureScheme);
  std::string path = options.location.substr((is_azure ? kAzureScheme : kGcsScheme).size());
  base::Properties configs = {
      {"provider", is_azure ? "azure" : "gcs"}, {"endpoint", options.endpoint}, {"ca.file", options.ca_file}};
  if (is_azure) configs["storage.account"] = take_name(path);
  configs["bucket"] = take_name(path);
  configs["prefix"] = path;
  if (configs["bucket"].empty())
    return base::fail(base::Errc::kInvalidArgument, is_azure
                                                        ? "--store must be azure://ACCOUNT/CONTAINER/PREFIX"
                                                        : "--store names no bucket");
  TRY_ASSIGN(configs["credentials"], is_azure ? azure_source(environment) : gcs_source(environment));
  return configs;
}

base::Result<base::Properties> directory_configs(const StoreOptions& options) {
  if (options.location.contains("://"))
    return base::fail(base::Errc::kInvalidArgument,
                      "--store must be s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, "
                      "gs://BUCKET/PREFIX or a directory");
  if (!(options.endpoint + options.region + options.ca_file + options.checksum + options.addressing)
           .empty()) {
    return base::fail(base::Errc::kInvalidArgument,
                      "--endpoint, --region, --addressing, --ca-file and --checksum require --store "
                      "s3://BUCKET/PREFIX");
  }
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(options.location, error);
  if (error)
    return base::fail(base::Errc::kInvalidArgument, "--store " + options.location + ": " + error.message());
  return base::Properties{{"directory", path.string()}};
}

base::Result<base::Properties> store_configs(const StoreOptions& options,
                                             const base::Properties& environment) {
  if (options.location.starts_with(kS3Scheme)) return s3_configs(options, environment);
  if (options.location.starts_with(kAzureScheme) || options.location.starts_with(kGcsScheme))
    return azure_or_gcs_configs(options, environment);
  return directory_configs(options);
}

// The reasons are those of the admin API.
Outcome outcome_of_error(const base::Error& error) {
  switch (error.code()) {
    case base::Errc::kNotFound:
      return failed_outcome("BackupNotFound", error.what());
    case base::Errc::kCorrupt:
      return failed_outcome("BackupCorrupt", error.what());
    case base::Errc::kConflict:
      return failed_outcome("Conflict", error.what());
    case base::Errc::kIo:
      return failed_outcome("StoreError", error.what());
    default:
      return failed_outcome("Rejected", error.what());
  }
}

class StoreTarget final : public BackupTarget {
 public:
  StoreTarget(Runtime runtime, const kafka::StoreFactory& factory, std::unique_ptr<base::Disk> disk,
              const Following& following)
      : runtime_(runtime),
        disk_(std::move(disk)),
        store_(factory.open(runtime.reactor, runtime.sockets, *disk_, runtime.random)),
        bucket_(runtime.reactor, *store_, {}),
        following_(following) {}

  aio::Task<base::Result<Json>> list(std::string /*prefix*/) override {
    CO_TRY_ASSIGN(const auto manifests, co_await backup::list_backups(bucket_));
    Json all = Json::array();
    for (const backup::Manifest& manifest : manifests) all.emplace_back(backup::describe_backup(manifest));
    co_return all;
  }

  aio::Task<base::Result<Json>> describe(DescribeRequest request) override {
    const auto description =
        co_await backup::describe_contents(bucket_, *store_, request.name, request.topics);
    if (description) co_return Json(*description);
    const Outcome failure = outcome_of_error(description.error());
    if (!is_backup_unusable(failure.reason)) co_return base::fail(description.error());
    co_return Json{{"reason", failure.reason}, {"error", failure.message}};
  }

  aio::Task<base::Result<Outcome>> run(JobRequest request) override {
    backup::Progress progress;
    aio::CancelSource finished;
    aio::Gate gate;
    aio::spawn(gate, "progress", report_until(progress, finished.token()));
    base::Result<Json> result = co_await execute(std::move(request), progress);
    finished.cancel();
    co_await gate.close();
    Outcome outcome = result ? Outcome{.backup = std::move(*result)} : outcome_of_error(result.error());
    outcome.warnings = std::move(progress.warnings);
    co_return outcome;
  }

 private:
  aio::Task<base::Result<Json>> execute(JobRequest request, backup::Progress& progress) {
    if (request.action == Action::kDelete) {
      CO_TRY(co_await backup::delete_backup(bucket_, request.name, runtime_.random, progress));
      co_return Json();
    }
    if (request.action != Action::kVerify)
      co_return base::fail(base::Errc::kUnsupported, "this needs a cluster");
    CO_TRY_ASSIGN(const auto manifest, co_await backup::verify_backup(bucket_, request.name, progress));
    co_return Json(backup::describe_backup(manifest));
  }

  aio::Task<> report_until(const backup::Progress& progress, aio::CancelToken finished) {
    while (co_await aio::sleep_for(runtime_.reactor, kReportInterval, finished)) {
      following_.report(progress_of({{"step", progress.step},
                                     {"partitionsDone", progress.partitions_done},
                                     {"partitionsTotal", progress.partitions_total},
                                     {"bytesDone", progress.bytes_done},
                                     {"bytesTotal", progress.bytes_total}}));
    }
  }

  const Runtime runtime_;
  const std::unique_ptr<base::Disk> disk_;
  const std::unique_ptr<objects::ObjectStore> store_;
  backup::Bucket bucket_;
  const Following& following_;
};

}  // namespace

base::Result<base::Properties> store_variables(const StoreOptions& options) {
  if (!options.location.starts_with(kS3Scheme)) return identity::cloud_variables();
  base::PosixDisk disk;
  return identity::with_aws_profile(identity::cloud_variables(), disk);
}

base::Result<objects::StoreSettings> store_settings_of(const StoreOptions& options,
                                                       const base::Properties& environment) {
  TRY_ASSIGN(const auto configs, store_configs(options, environment));
  base::Properties properties;
  for (const auto& [name, value] : configs)
    if (!value.empty()) properties["penstock.object.store." + name] = value;
  objects::StoreConfig config;
  TRY(config.load(properties));
  return objects::parse_store_settings(config, environment);
}

base::Result<std::unique_ptr<BackupTarget>> open_store_target(Runtime runtime,
                                                              objects::StoreSettings settings,
                                                              const Following& following) {
  auto disk = std::make_unique<base::PosixDisk>();
  TRY_ASSIGN(const auto factory, kafka::StoreFactory::create(std::move(settings), *disk));
  return std::make_unique<StoreTarget>(runtime, factory, std::move(disk), following);
}

}  // namespace penstock::cli::backups
