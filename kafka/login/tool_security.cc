#include "kafka/login/tool_security.h"

#include <utility>

#include "base/identity/aws_profile.h"
#include "base/identity/aws_source.h"
#include "base/identity/variables.h"
#include "kafka/login/msk_tokens.h"
#include "kafka/login/oauth_tokens.h"

namespace penstock::kafka {

namespace {

base::Result<AwsIdentity> aws_identity_of_user(const TokenOptions& options, base::Properties variables) {
  if (options.has(kAwsKeyId)) return access_key_identity(options, variables);
  if (options.has(kAwsProfile)) {
    // As in AWS's library, this profile takes precedence over the credentials in the environment.
    for (const char* name :
         {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ROLE_ARN",
          "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_DEFAULT_PROFILE"})
      variables.erase(name);
    variables["AWS_PROFILE"] = options.get(kAwsProfile);
  }
  base::PosixDisk disk;
  TRY_ASSIGN(variables, identity::with_aws_profile(std::move(variables), disk));
  const std::string source(identity::aws_source_name(variables));
  if (!source.empty()) return AwsIdentity{source, std::move(variables)};
  return base::fail(
      base::Errc::kInvalidArgument,
      "found no AWS credentials for MSK's IAM authentication. Set AWS_PROFILE, or export the output of "
      "`aws configure export-credentials --format env`");
}

}  // namespace

base::Result<TokenProvider> tool_token_provider(const TokenOptions& options) {
  if (!options.is_msk()) return oauth_token_provider(options, identity::cloud_variables());
  TRY_ASSIGN(const AwsIdentity aws, aws_identity_of_user(options, identity::cloud_variables()));
  return msk_token_provider(aws, options.get(kAwsRegion));
}

base::Result<ClientSecurity> tool_security(const base::Properties& client, base::Disk& disk) {
  if (!uses_tokens(client)) return client_security(client, disk);
  TRY_ASSIGN(const TokenOptions options, own_token_options_of(client));
  TRY_ASSIGN(ClientSecurity security, token_security(client, options, disk));
  TRY_ASSIGN(security.tokens, tool_token_provider(options));
  return security;
}

}  // namespace penstock::kafka
