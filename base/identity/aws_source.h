// The sources of AWS credentials, and how the AWS_* variables select them.
//
// Threads: values and pure functions.
// Errors: kInvalidArgument naming the variable, without its value.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "base/config.h"
#include "base/identity/credentials.h"
#include "base/net/http_client.h"

namespace penstock::identity {

// The directory has the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN, as a
// mounted Kubernetes Secret does.
struct KeyFiles {
  std::string directory;
};

struct WebIdentity {
  net::HttpUrl sts_endpoint;
  std::string role_arn;
  std::string session_name;
  std::string token_file;
};

struct PodIdentity {
  net::HttpUrl url;
  std::string token_file;
  base::Secret token{};  // It is used if there is no file.
};

// EKS adds the variables of both identities when it creates a pod, unless its webhook is down. A broker must
// start without them, so only fetching the credentials fails.
struct MissingIdentity {
  std::string variable;
};

using AwsSource = std::variant<AccessKey, KeyFiles, WebIdentity, PodIdentity, MissingIdentity>;

// Returns the URL of an AWS service in a region of any partition.
std::string aws_url(std::string_view service, std::string_view region);

// Returns "environment", "web-identity" or "pod-identity", whichever the AWS SDKs would use, or an empty
// string. The three functions below it read the variables of those sources.
std::string_view aws_source_name(const base::Properties& variables);
base::Result<AwsSource> access_key_of(const base::Properties& variables);
AwsSource web_identity_of(const base::Properties& variables, net::HttpUrl sts_endpoint);
base::Result<AwsSource> pod_identity_of(const base::Properties& variables);

// Returns AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL, or else the AWS endpoint of the region.
base::Result<net::HttpUrl> sts_endpoint_of(const base::Properties& variables, std::string_view region);

}  // namespace penstock::identity
