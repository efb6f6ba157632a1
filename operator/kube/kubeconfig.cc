#include "operator/kube/kubeconfig.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <set>

#include <fmt/core.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "base/base64.h"
#include "base/net/proxy_settings.h"
#include "base/text.h"
#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"

namespace penstock::kube {
namespace {

using base::Errc;
using base::fail;
using base::Result;

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

// Without this callback, OpenSSL would prompt on the terminal for an encrypted key.
int no_password(char*, int, int, void*) { return -1; }

Bio open_bio(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}
Certificate read_certificate(const std::string& pem) {
  return {PEM_read_bio_X509(open_bio(pem).get(), nullptr, no_password, nullptr), X509_free};
}

Result<std::string> read_text(const std::string& file) { return document::read_file(file); }

struct KubeconfigFile {
  std::string name;  // Empty for text that has no file.
  std::string directory;
  FileReader read_file;
};

// A mapping in a kubeconfig. Its accessors check types, and its errors name the file, line and field.
struct Section {
  std::unexpected<base::Error> error(std::string_view field, std::string_view cause,
                                     Errc code = Errc::kInvalidArgument) const {
    return fail(code, fmt::format("{}{}line {}: {}{}{} {}", file->name, file->name.empty() ? "" : ": ",
                                  node->line_of(field), label, label.empty() ? "" : ": ", field, cause));
  }

  Result<std::string> text(std::string_view field) const {
    const auto value = node->find(field);
    if (!value) return std::string();
    if (!value->scalar.is_string()) return error(field, "must be a string; put it in quotes");
    return value->scalar.get<std::string>();
  }

  Result<bool> flag(std::string_view field) const {
    const auto value = node->find(field);
    if (value && !value->scalar.is_boolean()) return error(field, "must be true or false, without quotes");
    return value && value->scalar.get<bool>();
  }

  // A missing mapping is returned as an empty one.
  Result<Section> mapping(std::string_view field, std::string inner_label) const {
    auto value = node->find(field);
    if (value && value->type != document::Node::Type::kMapping) return error(field, "must be a mapping");
    if (!value) {
      auto empty = std::make_shared<document::Node>();
      empty->line = node->line_of(field);
      value = std::move(empty);
    }
    return Section{file, std::move(value), std::move(inner_label)};
  }

  Result<std::vector<Section>> list(std::string_view field) const {
    std::vector<Section> items;
    const auto value = node->find(field);
    if (!value) return items;
    if (value->type != document::Node::Type::kSequence) return error(field, "must be a list");
    for (const auto& item : value->items) items.push_back({file, item, std::string(field)});
    return items;
  }

  bool has_content(std::string_view field) const {
    const auto value = node->find(field);
    return value && (!value->items.empty() || !value->members.empty() ||
                     (!value->scalar.is_null() && value->scalar != ""));
  }

  Result<std::string> path(std::string_view field) const {
    TRY_ASSIGN(const std::string name, text(field));
    return name.empty() ? name : (std::filesystem::path(file->directory) / name).string();
  }

  Result<std::string> file_content(std::string_view field) const {
    TRY_ASSIGN(const std::string name, path(field));
    auto content = name.empty() ? std::string() : file->read_file(name);
    if (!content) return error(field, "is unusable: " + content.error().what(), content.error().code());
    return content;
  }

  // Returns FIELD-data, decoded, or else the content of the file that FIELD names.
  Result<std::string> data_or_file(const std::string& field) const {
    TRY_ASSIGN(const std::string encoded, text(field + "-data"));
    if (base::trim(encoded).empty()) return file_content(field);
    if (auto decoded = base::decode_base64(encoded)) return std::move(*decoded);
    return error(field + "-data", "is not valid base64");
  }

  // Returns the form of a data_or_file() field that is in use, for error messages.
  std::string used_form(const std::string& field) const {
    return has_content(field + "-data") ? field + "-data" : field;
  }

  std::shared_ptr<const KubeconfigFile> file;
  document::NodePtr node;
  std::string label;  // For example: cluster "prod".
};

using NamedSections = std::map<std::string, Section>;

Result<> add_named_sections(const Section& root, const std::string& kind, NamedSections& sections) {
  TRY_ASSIGN(const auto entries, root.list(kind + "s"));
  std::set<std::string> names;
  for (const Section& entry : entries) {
    TRY_ASSIGN(const std::string name, entry.text("name"));
    if (!names.insert(name).second) return entry.error("name", fmt::format("\"{}\" is a duplicate", name));
    TRY_ASSIGN(Section section, entry.mapping(kind, fmt::format("{} \"{}\"", kind, name)));
    sections.try_emplace(name, std::move(section));
  }
  return {};
}

Result<> read_cluster_tls(const Section& cluster, Credentials& credentials) {
  TRY_ASSIGN(credentials.tls_server_name, cluster.text("tls-server-name"));
  TRY_ASSIGN(credentials.skip_tls_verify, cluster.flag("insecure-skip-tls-verify"));
  TRY_ASSIGN(credentials.ca_pem, cluster.data_or_file("certificate-authority"));
  const std::string ca_field = cluster.used_form("certificate-authority");
  if (ca_field == "certificate-authority") {
    TRY_ASSIGN(credentials.ca_file, cluster.path(ca_field));
  }
  if (credentials.ca_pem.empty()) return {};
  if (!has_certificate(credentials.ca_pem)) return cluster.error(ca_field, "contains no PEM certificate");
  if (credentials.skip_tls_verify)
    return cluster.error("insecure-skip-tls-verify", "cannot be combined with " + ca_field);
  return {};
}

Result<> read_cluster(const Section& cluster, const net::ProxySettings& proxies, Credentials& credentials) {
  TRY_ASSIGN(std::string server, cluster.text("server"));
  if (server.empty()) return cluster.error("server", "is not set");
  const bool has_scheme = server.contains("://");
  if (!has_scheme) server = "http://" + server;
  const auto url = parse_url(server);
  if (!url || url->is_socks() || (!has_scheme && !url->path.empty()))
    return cluster.error("server", "must be an http or https URL, or a host:port pair");
  credentials.server = url->scheme + "://" + url->authority() + url->path;
  // authority() omits the zone of a link-local address, which the connection needs.
  if (url->host.contains('%')) credentials.server = server;
  TRY_ASSIGN(const std::string proxy_url, cluster.text("proxy-url"));
  if (proxy_url.empty()) {
    TRY_ASSIGN(credentials.proxy, proxies.proxy_for(*url));
  } else if (credentials.proxy = parse_url(proxy_url); !credentials.proxy) {
    return cluster.error("proxy-url", "must be an http, https or socks5 URL");
  }
  return has_scheme ? read_cluster_tls(cluster, credentials) : Result<>();
}

Result<std::string> cluster_json_for_exec(const Section& cluster, const Credentials& credentials) {
  nlohmann::json json = nlohmann::json::object();
  for (const char* field :
       {"server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url", "disable-compression"}) {
    if (const auto value = cluster.node->find(field)) json[field] = value->to_json();
  }
  if (!credentials.ca_pem.empty())
    json["certificate-authority-data"] = base::encode_base64(credentials.ca_pem);
  TRY_ASSIGN(const auto extensions, cluster.list("extensions"));
  for (const Section& extension : extensions) {
    const auto config = extension.node->find("extension");
    if (config && extension.text("name") == "client.authentication.k8s.io/exec")
      json["config"] = config->to_json();
  }
  return json.dump();
}

Result<ExecPlugin> read_exec(const Section& exec, const Section& cluster, const Credentials& credentials) {
  ExecPlugin plugin;
  TRY_ASSIGN(std::string command, exec.text("command"));
  if (command.empty()) return exec.error("command", "is not set");
  // A bare name is looked up on the PATH. A relative path starts from the kubeconfig.
  if (command.contains('/')) command = exec.path("command").value_or("");
  plugin.arguments.push_back(std::move(command));
  TRY_ASSIGN(const auto arguments, exec.list("args"));
  for (const Section& argument : arguments) {
    if (!argument.node->scalar.is_string())
      return exec.error(fmt::format("args[{}]", plugin.arguments.size() - 1),
                        "must be a string; put it in quotes");
    plugin.arguments.push_back(argument.node->scalar.get<std::string>());
  }
  TRY_ASSIGN(const auto variables, exec.list("env"));
  for (const Section& variable : variables) {
    TRY_ASSIGN(const std::string name, variable.text("name"));
    TRY_ASSIGN(plugin.environment[name], variable.text("value"));
  }
  TRY_ASSIGN(plugin.api_version, exec.text("apiVersion"));
  TRY_ASSIGN(plugin.interactive_mode, exec.text("interactiveMode"));
  TRY_ASSIGN(plugin.install_hint, exec.text("installHint"));
  TRY_ASSIGN(const bool provides_cluster, exec.flag("provideClusterInfo"));
  if (provides_cluster) {
    TRY_ASSIGN(plugin.cluster_json, cluster_json_for_exec(cluster, credentials));
  }
  return plugin;
}

Result<> read_token(const Section& user, Credentials& credentials) {
  TRY_ASSIGN(credentials.token, user.text("token"));
  TRY_ASSIGN(credentials.token_file, user.path("tokenFile"));
  // As in kubectl, the file takes precedence whenever it can be read.
  const auto from_file = user.file_content("tokenFile");
  if (!from_file && credentials.token.empty()) return fail(from_file.error());
  if (from_file && !from_file->empty()) credentials.token = *from_file;
  credentials.token = std::string(base::trim_end(credentials.token));
  if (credentials.token.find_first_of("\r\n") == std::string::npos) return {};
  return user.error(credentials.token_file.empty() ? "token" : "tokenFile", "contains a line break");
}

Result<> read_user(const Section& user, const Section& cluster, Credentials& credentials) {
  for (const char* field :
       {"auth-provider", "username", "password", "as", "as-uid", "as-groups", "as-user-extra"}) {
    if (user.has_content(field)) return user.error(field, "is not supported", Errc::kUnsupported);
  }
  TRY(read_token(user, credentials));
  TRY_ASSIGN(credentials.client_certificate, user.data_or_file("client-certificate"));
  if (!credentials.client_certificate.empty()) {
    TRY_ASSIGN(credentials.client_key, user.data_or_file("client-key"));
    if (const auto checked = check_client_certificate(credentials.client_certificate, credentials.client_key);
        !checked)
      return user.error(user.used_form("client-certificate"), "is unusable: " + checked.error().what());
  }
  // kubectl does not run the plugin of a user that also has a token or a certificate.
  if (!user.node->find("exec") || !credentials.token.empty() || !credentials.client_certificate.empty())
    return {};
  TRY_ASSIGN(const Section exec, user.mapping("exec", user.label + ": exec"));
  TRY_ASSIGN(credentials.exec, read_exec(exec, cluster, credentials));
  return {};
}

// The entries of one or more files. The first file that defines a name wins.
class MergedKubeconfig {
 public:
  Result<> add(std::string_view text, KubeconfigFile file) {
    if (!file.name.empty()) file_names_ += (file_names_.empty() ? "" : ", ") + file.name;
    const auto stream = document::read_stream(text);
    if (!stream) return fail(file.name.empty() ? stream.error() : stream.error().context(file.name));
    if (stream->documents.empty()) return {};
    const Section root{std::make_shared<KubeconfigFile>(std::move(file)), stream->documents.front().root, ""};
    if (root.node->type != document::Node::Type::kMapping)
      return root.error("the kubeconfig", "must be a mapping");
    if (!current_context_owner_ && root.has_content("current-context")) current_context_owner_ = root;
    TRY(add_named_sections(root, "cluster", clusters_));
    TRY(add_named_sections(root, "context", contexts_));
    return add_named_sections(root, "user", users_);
  }

  Result<Credentials> resolve(const std::string& context_name, const net::ProxySettings& proxies) const {
    Credentials credentials;
    TRY_ASSIGN(credentials.context, select_context(context_name));
    const Section& context = contexts_.at(credentials.context);
    TRY_ASSIGN(const std::string ns, context.text("namespace"));
    if (!ns.empty()) credentials.default_namespace = ns;
    TRY_ASSIGN(const Section cluster, follow(context, "cluster", clusters_));
    TRY(read_cluster(cluster, proxies, credentials));
    // As in kubectl, a plain HTTP server gets no credentials, because anything on the way could read them.
    if (!credentials.server.starts_with("https") || !context.has_content("user")) return credentials;
    TRY_ASSIGN(const Section user, follow(context, "user", users_));
    TRY(read_user(user, cluster, credentials));
    return credentials;
  }

 private:
  static Result<Section> follow(const Section& from, std::string_view field, const NamedSections& sections) {
    TRY_ASSIGN(const std::string name, from.text(field));
    if (const auto found = sections.find(name); found != sections.end()) return found->second;
    return from.error(field, fmt::format("\"{}\" is not defined", name));
  }

  Result<std::string> select_context(const std::string& name) const {
    if (!name.empty() && contexts_.contains(name)) return name;
    if (name.empty() && current_context_owner_) {
      TRY(follow(*current_context_owner_, "current-context", contexts_));
      return current_context_owner_->text("current-context");
    }
    const base::Error error(Errc::kInvalidArgument, name.empty()
                                                        ? "current-context is not set"
                                                        : "contexts has no entry named \"" + name + "\"");
    return fail(file_names_.empty() ? error : error.context(file_names_));
  }

  std::string file_names_;
  std::optional<Section> current_context_owner_;
  NamedSections clusters_;
  NamedSections contexts_;
  NamedSections users_;
};

}  // namespace

Result<Credentials> parse_kubeconfig(std::string_view text, const std::string& directory,
                                     const std::string& context, const FileReader& read_file) {
  MergedKubeconfig config;
  TRY(config.add(text, {"", directory, read_file ? read_file : read_text}));
  return config.resolve(context, {});
}

Result<Credentials> load_kubeconfigs(const std::vector<std::string>& files, const std::string& context) {
  MergedKubeconfig config;
  base::Error missing(Errc::kNotFound, "no kubeconfig file is specified");
  bool has_file = false;
  for (const std::string& file : files) {
    const auto text = read_text(file);
    if (!text && text.error().code() != Errc::kNotFound) return fail(text.error());
    if (!text) missing = text.error();
    if (text) TRY(config.add(*text, {file, std::filesystem::path(file).parent_path(), read_text}));
    has_file = has_file || text.has_value();
  }
  if (!has_file) return fail(missing);
  return config.resolve(context, net::ProxySettings::from_environment());
}

Result<Credentials> load_kubeconfig(const std::string& file, const std::string& context) {
  return load_kubeconfigs({file}, context);
}

std::vector<std::string> split_kubeconfig_list(const std::string& list) {
  return base::split_words(list, ":");
}

Result<Credentials> in_cluster_credentials(const std::string& directory) {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (!host || !*host || !port || !*port)
    return fail(Errc::kNotFound,
                "not running in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set");
  // The service's name leads to the same server, and avoids the relay that an IPv6 address needs.
  const bool is_ipv6 = std::string_view(host).contains(':');
  Credentials credentials;
  credentials.server = std::string("https://") + (is_ipv6 ? "kubernetes.default.svc" : host) + ":" + port;
  credentials.token_file = directory + "/token";
  credentials.ca_file = directory + "/ca.crt";
  TRY_ASSIGN(credentials.ca_pem, read_text(credentials.ca_file));
  if (!has_certificate(credentials.ca_pem))
    return fail(Errc::kInvalidArgument, credentials.ca_file + " contains no PEM certificate");
  TRY_ASSIGN(const std::string token, read_text(credentials.token_file));
  credentials.token = base::trim_end(token);
  if (auto ns = read_text(directory + "/namespace"); ns && !base::trim_end(*ns).empty())
    credentials.default_namespace = base::trim_end(*ns);
  return credentials;
}

namespace {

Result<Credentials> locate_credentials(const std::string& explicit_file) {
  if (!explicit_file.empty()) return load_kubeconfig(explicit_file);
  if (const char* env = std::getenv("KUBECONFIG"); env && *env)
    return load_kubeconfigs(split_kubeconfig_list(env));
  if (const char* host = std::getenv("KUBERNETES_SERVICE_HOST"); host && *host)
    return in_cluster_credentials();
  const char* home = std::getenv("HOME");
  return load_kubeconfig(std::string(home ? home : "") + "/.kube/config");
}

}  // namespace

Result<Credentials> find_credentials(const std::string& explicit_file) {
  TRY_ASSIGN(Credentials credentials, locate_credentials(explicit_file));
  if (!credentials.exec) return credentials;
  return fail(Errc::kUnsupported, "the user of context \"" + credentials.context +
                                      "\" has an exec plugin, which the operator does not support; give it a "
                                      "token or a client certificate");
}

bool has_certificate(const std::string& pem) { return read_certificate(pem) != nullptr; }

Result<> check_client_certificate(const std::string& certificate_pem, const std::string& key_pem) {
  const Certificate certificate = read_certificate(certificate_pem);
  if (!certificate) return fail(Errc::kInvalidArgument, "the client certificate is not in PEM format");
  if (key_pem.empty()) return fail(Errc::kInvalidArgument, "the client key is missing");
  const Key key(PEM_read_bio_PrivateKey(open_bio(key_pem).get(), nullptr, no_password, nullptr),
                EVP_PKEY_free);
  if (!key) return fail(Errc::kInvalidArgument, "the client key is not an unencrypted PEM key");
  if (X509_check_private_key(certificate.get(), key.get()) != 1)
    return fail(Errc::kInvalidArgument, "the client key does not match the certificate");
  return {};
}

}  // namespace penstock::kube
