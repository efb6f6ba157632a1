// Runs one task of a command to its end on a reactor of its own, with a Kafka or Kubernetes client.
//
// Threads: blocks the calling thread, which becomes the reactor's.
#pragma once

#include <functional>
#include <string>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/framework/options.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/secure_transport.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::kube {
class HttpKubeClient;
}

namespace penstock::cli {

struct AdminOptions : kafka::AdminClientOptions {
  kafka::ClientSecurity security;
};

// Takes out of the properties what is about TLS and SASL. ERRORS: those of kafka::client_security().
base::Result<kafka::ClientSecurity> take_security(base::Properties& properties);
// Translates librdkafka's connection and security properties, which take_security() does not read.
base::Properties as_java_properties(base::Properties properties);
// From --bootstrap-server and --command-config. ERRORS: kInvalidArgument for a bad value, kUnsupported for a
// sasl.mechanism that we do not have; those of reading the files.
base::Result<AdminOptions> admin_options_of(const Options& options);
// Properties that an admin client has not: mistakes to warn of, or those of a node whose file it is too.
enum class Unknown { kAreMistakes, kAreOthers };
// The same with these properties in place of --command-config's.
base::Result<AdminOptions> admin_options_of(const Options& options, base::Properties properties,
                                            Unknown unknown = Unknown::kAreMistakes);

using AdminTask = std::function<aio::Task<int>(kafka::AdminClient& admin)>;
int run_with_admin(AdminOptions options, const AdminTask& task);

// For who sleeps between calls.
using TimedAdminTask = std::function<aio::Task<int>(kafka::AdminClient& admin, aio::Reactor& reactor)>;
int run_with_admin(AdminOptions options, const TimedAdminTask& task);

using KubeTask = std::function<aio::Task<int>(kube::HttpKubeClient& client, aio::Reactor& reactor)>;
// With `patience` each call is tried once, and for so long.
int run_with_kube(kube::Credentials credentials, const KubeTask& task,
                  std::optional<base::Duration> patience = {});

// --kubeconfig, $KUBECONFIG, local_cluster_kubeconfig(), then as kubectl does:
// ~/.kube/config, a pod's service account. Of these --context, else the current one.
// ERRORS: kNotFound naming what was looked for; those of reading the file.
base::Result<kube::Credentials> credentials_of(const Options& options);

}  // namespace penstock::cli
