// The settings of an object store, and the configs that they are parsed from.
//
// Threads: values.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <variant>

#include "base/config.h"
#include "base/identity/aws_source.h"
#include "base/identity/variables.h"
#include "base/net/http_client.h"
#include "base/net/proxy_settings.h"
#include "base/rest/retry_policy.h"
#include "base/secret.h"
#include "base/tuning_key.h"

namespace penstock::objects {

inline constexpr std::array<std::string_view, 3> kProviders = {"s3", "azure", "gcs"};

// Azure calls a bucket a container.
struct BucketSettings {
  net::HttpUrl endpoint;
  // This is the endpoint's path, percent-decoded. It is empty or starts with a slash, and never ends with
  // one.
  std::string endpoint_path;
  net::ProxySettings proxies;
  std::string bucket;
  std::string ca_file;  // If it is empty, the system's CAs are trusted.
  rest::RetryPolicy retries;
};

struct S3Settings : BucketSettings {
  std::string region;
  bool is_path_style = true;
  identity::AwsSource credentials;
  bool uses_md5 = false;
  // These are the values of the server-side encryption headers. An empty value is not sent.
  std::string encryption;
  std::string kms_key_id;
  // Google Cloud Storage has a dialect of this API. With one of the other two fields, it gets bearer tokens,
  // and `credentials` is unused.
  bool is_gcs = false;
  base::Secret access_token;
  std::string metadata_host;
};

struct AzureSettings : BucketSettings {
  enum class Source { kEnvironment, kFiles, kWorkloadIdentity };

  std::string account;
  Source source = Source::kEnvironment;
  std::string credentials_directory;
  // They are checked at each use, because a broker must start even if a webhook has failed to set them.
  base::Properties variables;
};

struct DirectorySettings {
  std::string path;
};

struct StoreSettings {
  std::string prefix;  // It is empty or ends with a slash.
  std::variant<DirectorySettings, S3Settings, AzureSettings> backend;

  // Returns null for a directory.
  const BucketSettings* bucket() const;
};

struct StoreConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  static constexpr base::Update kReadOnly = base::Update::kReadOnly;

  // Returns whether a bucket or a directory is set.
  bool is_configured() const { return !bucket().empty() || !directory().empty(); }

  Key<std::string> bucket{this,      "penstock.object.store.bucket",
                          "",        {},
                          kReadOnly, "The name of the bucket, or of the Azure container."};
  Key<std::string> provider{this,
                            "penstock.object.store.provider",
                            "s3",
                            {.one_of = std::vector<std::string>(kProviders.begin(), kProviders.end())},
                            kReadOnly,
                            "The service that holds the bucket: S3 or a compatible server, Azure Blob "
                            "Storage, or Google Cloud Storage."};
  Key<std::string> storage_account{this,      "penstock.object.store.storage.account", "", {},
                                   kReadOnly, "The name of the Azure storage account."};
  Key<std::string> directory{
      this,      "penstock.object.store.directory",
      "",        {},
      kReadOnly, "The absolute path of an existing directory to use instead of a bucket."};
  Key<std::string> prefix{this,      "penstock.object.store.prefix",
                          "",        {},
                          kReadOnly, "The folder in the bucket or directory that holds all objects."};
  Key<std::string> endpoint{this,
                            "penstock.object.store.endpoint",
                            "",
                            {},
                            kReadOnly,
                            "The URL of the server, which may have a path. The default is the provider's "
                            "public endpoint for the region or the storage account."};
  Key<std::string> region{
      this,
      "penstock.object.store.region",
      "",
      {},
      kReadOnly,
      "The region of the bucket. It is required for AWS, and defaults to us-east-1 if an endpoint is set."};
  Key<std::string> addressing{
      this,
      "penstock.object.store.addressing",
      "auto",
      {.one_of = {"auto", "path", "virtual-host"}},
      kReadOnly,
      "Whether the bucket is part of the path or of the host name. With auto, it is part of the path if an "
      "endpoint is set or the bucket's name contains a dot."};
  Key<std::string> ca_file{
      this,      "penstock.object.store.ca.file",
      "",        {},
      kReadOnly, "A PEM file with the CA certificates to trust instead of the system's."};
  Key<std::string> credentials{
      this,
      "penstock.object.store.credentials",
      "static",
      {.one_of = {"static", "environment", "files", "web-identity", "pod-identity", "workload-identity"}},
      kReadOnly,
      "The source of the credentials. No other source is tried if it fails."};
  Key<std::string> access_key_id{this,      "penstock.object.store.access.key.id",      "", {},
                                 kReadOnly, "The access key ID for static credentials."};
  Key<base::Secret> secret_access_key{this,      "penstock.object.store.secret.access.key",      {}, {},
                                      kReadOnly, "The secret access key for static credentials."};
  Key<std::string> credentials_directory{
      this,
      "penstock.object.store.credentials.directory",
      "",
      {},
      kReadOnly,
      "For credentials from files, the directory that contains AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and "
      "optionally AWS_SESSION_TOKEN, or for Azure either AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY. The "
      "files are reread every minute."};
  Key<std::string> sts_endpoint{this,
                                "penstock.object.store.sts.endpoint",
                                "",
                                {},
                                kReadOnly,
                                "The URL of STS for web identity. The default is AWS_ENDPOINT_URL_STS, then "
                                "AWS_ENDPOINT_URL, then the AWS endpoint of the region."};
  Key<std::string> checksum{
      this,
      "penstock.object.store.checksum",
      "crc32c",
      {.one_of = {"crc32c", "md5"}},
      kReadOnly,
      "The checksum that the server verifies on upload. Use md5, which takes much more CPU, only if the "
      "server ignores or rejects CRC-32C."};
  Key<std::string> encryption{this,
                              "penstock.object.store.encryption",
                              "bucket-default",
                              {.one_of = {"bucket-default", "sse-s3", "sse-kms", "dsse-kms"}},
                              kReadOnly,
                              "The server-side encryption that each upload requests. With bucket-default, "
                              "uploads have no encryption header."};
  Key<std::string> kms_key_id{
      this,
      "penstock.object.store.kms.key.id",
      "",
      {},
      kReadOnly,
      "The ID, ARN or alias of the KMS key for sse-kms or dsse-kms. The default is the AWS managed key."};
  base::TuningKey<std::int32_t> timeout_ms{
      this,      "penstock.object.store.timeout.ms",
      30'000,    {.min = 1},
      kReadOnly, "How long a request may wait for a response, or take to transfer 256 KiB."};
  base::TuningKey<std::int32_t> attempts{this,      "penstock.object.store.attempts",
                                         4,         {.min = 1, .max = 20},
                                         kReadOnly, "The maximum number of times that a request is sent."};
  base::TuningKey<std::int32_t> backoff_ms{
      this,      "penstock.object.store.retry.backoff.ms",
      200,       {.min = 1, .max = 20'000},
      kReadOnly, "The longest wait before the first retry. It doubles with each retry, up to 20 seconds."};
};

// `environment` is the result of identity::cloud_variables(). Only the credentials of the selected source are
// read. ERRORS: kInvalidArgument naming the config or the variable.
base::Result<StoreSettings> parse_store_settings(const StoreConfig& config,
                                                 const base::Properties& environment);

}  // namespace penstock::objects
