#include "cli/local/instructions.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/home/own_files.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/object.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/desired/user_secret.h"

namespace penstock::cli {

namespace fs = std::filesystem;
using diagnosis::shell_word;

namespace {

std::string admin_entry(const LocalSnapshot& snapshot, const std::string& key) {
  return kube::secret_entry(snapshot.admin_secret, key);
}

// The Secret names the bootstrap Service, which resolves only inside Kubernetes.
std::string admin_properties(const LocalSnapshot& snapshot, int port, bool has_password) {
  std::string text = fmt::format("bootstrap.servers=localhost:{}\n", port);
  std::istringstream lines(admin_entry(snapshot, "client.properties"));
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("bootstrap.servers") && (has_password || !line.starts_with("sasl.jaas.config")))
      text += line + "\n";
  }
  return text;
}

bool is_on_port(const kube::Json& listener, int port) {
  return kube::text_at(listener, "/bootstrapServers").ends_with(fmt::format(":{}", port));
}

// Returns the entry of status.listeners for the Internal listener on `port`, or null.
const kube::Json& listener_status(const LocalSnapshot& snapshot, int port) {
  static const kube::Json kMissing;
  for (const kube::Json& cluster : kube::list_at(snapshot.clusters, "/items")) {
    for (const kube::Json& row : kube::list_at(cluster, "/status/listeners"))
      if (is_on_port(row, port)) return row;
  }
  return kMissing;
}

// Returns the settings for the listener on `port`, without any credentials.
std::string listener_properties(const LocalSnapshot& snapshot, int port) {
  const kube::Json& listener = listener_status(snapshot, port);
  const kube::Json& types = kube::list_at(listener, "/authentication");
  const bool has_tls = kube::flag_at(listener, "/tls");
  const bool has_scram = std::find(types.begin(), types.end(), "ScramSha512") != types.end();
  const bool has_sasl = has_scram || std::find(types.begin(), types.end(), "Plain") != types.end();
  std::string text = fmt::format("bootstrap.servers=localhost:{}\n", port);
  if (has_tls || has_sasl)
    text += "security.protocol=" + resources::security_protocol(has_tls, has_sasl) + "\n";
  if (has_sasl) text += has_scram ? "sasl.mechanism=SCRAM-SHA-512\n" : "sasl.mechanism=PLAIN\n";
  if (const std::string trusted = kube::text_at(listener, "/caCertificate"); !trusted.empty())
    text +=
        "ssl.truststore.type=PEM\nssl.truststore.certificates=" + base::replace_all(trusted, "\n", "\\n") +
        "\n";
  return text;
}

bool requires_authentication(const kube::Json& listener) {
  return !kube::list_at(listener, "/authentication").empty();
}

bool is_set(const char* variable) {
  const char* value = std::getenv(variable);
  return value != nullptr && *value != '\0';
}

// Returns whether the shell would run `program` when given `name`. Apache Kafka's tools may come first.
bool is_first_on_path(const std::string& name, const fs::path& program) {
  const std::string_view path = is_set("PATH") ? std::getenv("PATH") : "";
  for (const std::string_view directory : base::split_terminated(path, ':')) {
    const fs::path candidate = fs::path(directory) / name;
    std::error_code ignored;
    if (::access(candidate.c_str(), X_OK) == 0) return fs::equivalent(candidate, program, ignored);
  }
  return false;
}

// Returns the shortest command that runs `penstock` or one of its Kafka tools from the current directory.
std::string invocation(const std::string& name, const fs::path& directory) {
  if (is_first_on_path(name, directory / "penstock")) return name;
  std::error_code error;
  if (name != "penstock" && !fs::exists(directory / name, error))
    return invocation("penstock", directory) + " " + name;
  const fs::path current = fs::current_path(error);
  const std::string relative = (directory / name).lexically_relative(current);
  const bool is_below = !error && current != "/" && relative.contains('/') && !relative.starts_with("..");
  return shell_word(is_below ? relative : (directory / name).string());
}

std::string example_topic(const LocalSnapshot& snapshot) {
  std::vector<std::string> names;
  for (const kube::Json& topic : kube::list_at(snapshot.topics, "/items"))
    if (std::string name = kube::text_at(topic, "/status/topicName"); !name.empty()) names.push_back(name);
  return names.empty() || std::ranges::find(names, "test") != names.end() ? "test" : names.front();
}

}  // namespace

bool is_anonymous_tls(const LocalSnapshot& snapshot, int port) {
  const kube::Json& listener = listener_status(snapshot, port);
  return kube::flag_at(listener, "/tls") && !requires_authentication(listener);
}

base::Result<> write_tls_client_files(const LocalHome& home, const LocalSnapshot& snapshot, int port) {
  const kube::Json& listener = listener_status(snapshot, port);
  TRY(home.write(kClientFilesMarker, ""));
  TRY(home.write("client/ca.crt", kube::text_at(listener, "/caCertificate")));
  return home.write("client/client.properties",
                    listener_properties(snapshot, port) +
                        fmt::format("request.timeout.ms={}\n", resources::kClientTimeoutMs));
}

base::Result<> write_client_files(const LocalHome& home, const LocalSnapshot& snapshot, int port) {
  const std::string password = admin_entry(snapshot, "password");
  TRY(home.write(kClientFilesMarker, ""));
  TRY(home.write("client/ca.crt", admin_entry(snapshot, "ca.crt")));
  TRY(home.write("client/password", password + "\n"));
  TRY(home.write("client/client.properties", admin_properties(snapshot, port, true)));
  return home.write(
      "client/kcat.conf",
      fmt::format("bootstrap.servers=localhost:{}\nsecurity.protocol={}\n{}"
                  "sasl.mechanism={}\nsasl.username={}\nsasl.password={}\nsocket.timeout.ms={}\n",
                  port, admin_entry(snapshot, "security.protocol"),
                  admin_entry(snapshot, "ca.crt").empty()
                      ? ""
                      : "ssl.ca.location=" + home.file("client/ca.crt") + "\n",
                  admin_entry(snapshot, "sasl.mechanism"), admin_entry(snapshot, "username"), password,
                  resources::kClientTimeoutMs));
}

std::string console_properties(const StartPlan& plan, const LocalSnapshot& snapshot, int port) {
  if (plan.is_secure) return admin_properties(snapshot, port, false);
  return listener_properties(snapshot, port);
}

std::string usage_instructions(const LocalHome& home, const StartPlan& plan, const LocalSnapshot& snapshot,
                               int port, const std::string& program_directory) {
  const auto command = [&](const char* name) { return invocation(name, program_directory); };
  const std::string topic = shell_word(example_topic(snapshot));
  const std::string server = fmt::format(" --bootstrap-server localhost:{}", port);
  const kube::Json& listener = listener_status(snapshot, port);
  const bool has_tls = kube::flag_at(listener, "/tls");
  std::string text;
  if (plan.is_secure) {
    text = fmt::format(
        "Kafka is at localhost:{0}, with {7}. The password of the user admin {8} in\n"
        "{1}. A Java client needs only client.properties from there.\n\n"
        "  echo hello | kcat -F {2} -P -t {3}\n"
        "  kcat -F {2} -C -t {3} -e\n"
        "  {4}{5} --command-config {6} --list\n",
        port, home.file("client"), shell_word(home.file("client/kcat.conf")), topic,
        command("kafka-topics.sh"), server, shell_word(home.file("client/client.properties")),
        has_tls ? "TLS and SCRAM" : "SCRAM", has_tls ? "and the CA are" : "is");
  } else if (requires_authentication(listener)) {
    text = fmt::format(
        "Kafka is at localhost:{0}, with {1}authentication. Create a KafkaUser, and save the entry\n"
        "client.properties of its Secret to a file.\n\n"
        "  {2}{3} --command-config client.properties --list\n",
        port, has_tls ? "TLS and " : "", command("kafka-topics.sh"), server);
  } else if (has_tls) {
    text = fmt::format(
        "Kafka is at localhost:{0}, with TLS. The CA is in {1}. Try:\n\n"
        "  echo hello | {2}{4} --command-config {5} --topic {6}\n"
        "  {3}{4} --command-config {5} --topic {6} --from-beginning\n",
        port, home.file("client/ca.crt"), command("kafka-console-producer.sh"),
        command("kafka-console-consumer.sh"), server, shell_word(home.file("client/client.properties")),
        topic);
  } else {
    text = fmt::format(
        "Kafka is at localhost:{0}. Try:\n\n"
        "  echo hello | {1}{4} --topic {5}\n"
        "  {2}{4} --topic {5} --from-beginning\n"
        "  {3}{4} --create --topic orders --partitions 3\n",
        port, command("kafka-console-producer.sh"), command("kafka-console-consumer.sh"),
        command("kafka-topics.sh"), port == resources::kClientPort ? "" : server, topic);
  }
  const std::string kubeconfig = " --kubeconfig " + shell_word(home.kubeconfig());
  return text + fmt::format(
                    "  {} status{}\n"
                    "  kubectl{} get kafkaclusters,kafkatopics\n\n"
                    "Changes to {} are applied when you save them.\n"
                    "Logs: {}\n",
                    command("penstock"), is_set("PENSTOCK_HOME") || is_set("KUBECONFIG") ? kubeconfig : "",
                    kubeconfig, plan.manifests, home.file("logs"));
}

}  // namespace penstock::cli
