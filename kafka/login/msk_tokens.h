// Signs the tokens of Amazon MSK's IAM authentication. A token is a presigned URL, which is never requested.
//
// Source: aws-msk-iam-sasl-signer-python 1.0.2.
// Threads: any.
#pragma once

#include <functional>
#include <string>

#include "kafka/login/token_options.h"

namespace penstock::kafka {

struct AwsIdentity {
  std::string source;          // This is "environment", "web-identity" or "pod-identity".
  base::Properties variables;  // These are the AWS_* and proxy variables.
  // A token is valid for every cluster of the identity. If this is set, it decides which brokers get one.
  std::function<base::Result<>(const std::string& host)> check_host{};
};

bool is_aws_region(const std::string& text);
// Returns the region in the host name of an MSK broker, or an empty string.
std::string msk_region_of(const std::string& host);

// Returns the identity of the access key in the options. It takes only the region from `variables`.
AwsIdentity access_key_identity(const TokenOptions& options, const base::Properties& variables);

// If `region` is empty, that of the broker's host name applies, and then that of the variables. It blocks.
// ERRORS: those of reading AWS_CA_BUNDLE.
base::Result<TokenProvider> msk_token_provider(const AwsIdentity& aws, const std::string& region);

}  // namespace penstock::kafka
