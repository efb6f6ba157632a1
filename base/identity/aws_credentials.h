// Fetches AWS credentials from the one source that is configured. It never tries another.
//
// Source: "Assume role with web identity" and "Container credential provider" in the AWS SDK reference guide.
// Threads: the environment's reactor.
#pragma once

#include "base/aio/cancel.h"
#include "base/identity/aws_source.h"
#include "base/rest/environment.h"
#include "base/rest/retry_policy.h"

namespace penstock::identity {

// Rereads the source's files. It retries only STS's InvalidIdentityToken. The caller keeps the references
// alive. ERRORS: see credentials.h.
aio::Task<base::Result<Credentials>> fetch_aws_credentials(const rest::Environment& environment,
                                                           const AwsSource& source,
                                                           const rest::RetryPolicy& retries,
                                                           aio::CancelToken cancel);

}  // namespace penstock::identity
