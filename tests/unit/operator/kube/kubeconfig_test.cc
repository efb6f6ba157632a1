#include "operator/kube/kubeconfig.h"

#include <cstdlib>
#include <fstream>
#include <memory>

#include <gtest/gtest.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "tests/support/temp_dir.h"

namespace penstock::kube::kubeconfig_test {
namespace {

using base::Errc;

struct Identity {
  std::string certificate;
  std::string key;
};

std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  std::string text(data, static_cast<std::size_t>(size));
  BIO_free(bio);
  return text;
}

// A key and a certificate that it signed itself.
Identity make_identity() {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* certificate = X509_new();
  X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
  X509_set_pubkey(certificate, key);
  X509_sign(certificate, key, EVP_sha256());
  BIO* pem = BIO_new(BIO_s_mem());
  PEM_write_bio_X509(pem, certificate);
  BIO* key_pem = BIO_new(BIO_s_mem());
  PEM_write_bio_PrivateKey(key_pem, key, nullptr, nullptr, 0, nullptr, nullptr);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return {text_of(pem), text_of(key_pem)};
}

std::string base64(const std::string& text) {
  std::string out((text.size() + 2) / 3 * 4 + 1, '\0');
  const int size =
      EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  out.resize(static_cast<std::size_t>(size));
  return out;
}

std::string config(const std::string& cluster, const std::string& user) {
  return "{current-context: b, contexts: [{name: a, context: {cluster: x, user: y}}, {name: b, context: "
         "{cluster: c1, user: u1, namespace: kafka}}], clusters: [{name: c1, cluster: {" +
         cluster + "}}], users: [{name: u1, user: {" + user + "}}]}";
}

base::Error error_of(const std::string& cluster, const std::string& user) {
  const auto read = parse_kubeconfig(config(cluster, user), "");
  return read ? base::Error(Errc::kInternal, "no error") : read.error();
}

void write(const std::string& file, const std::string& text) { std::ofstream(file) << text; }

TEST(Kubeconfig, ReadsTheCurrentContext) {
  const Identity me = make_identity();
  const auto read = parse_kubeconfig(
      config("server: 'https://127.0.0.1:6443/', certificate-authority-data: " + base64(me.certificate),
             "token: secret, client-certificate-data: " + base64(me.certificate) +
                 ", client-key-data: " + base64(me.key)),
      "");
  ASSERT_TRUE(read) << read.error().what();
  EXPECT_EQ(read->server, "https://127.0.0.1:6443");
  EXPECT_EQ(read->ca_pem, me.certificate);
  EXPECT_EQ(read->ca_file, "");
  EXPECT_EQ(read->token, "secret");
  EXPECT_EQ(read->client_certificate, me.certificate);
  EXPECT_EQ(read->client_key, me.key);
  EXPECT_EQ(read->default_namespace, "kafka");
  EXPECT_FALSE(read->skip_tls_verify);
}

TEST(Kubeconfig, FindsFilesNextToItself) {
  const penstock::testing::TempDir directory;
  const Identity me = make_identity();
  write(directory.path() + "/ca.crt", me.certificate);
  write(directory.path() + "/me.crt", me.certificate);
  write(directory.path() + "/me.key", me.key);
  write(directory.path() + "/token", "from-a-file\n");
  write(directory.path() + "/config",
        config("server: 'https://k', certificate-authority: ca.crt",
               "tokenFile: token, client-certificate: me.crt, client-key: me.key"));
  const auto read = load_kubeconfig(directory.path() + "/config");
  ASSERT_TRUE(read) << read.error().what();
  EXPECT_EQ(read->ca_pem, me.certificate);
  EXPECT_EQ(read->ca_file, directory.path() + "/ca.crt");
  EXPECT_EQ(read->token, "from-a-file");
  EXPECT_EQ(read->token_file, directory.path() + "/token");
  EXPECT_EQ(read->client_key, me.key);
}

TEST(Kubeconfig, NamesWhatIsMissingOrWrong) {
  EXPECT_EQ(parse_kubeconfig("a: [", "").error().code(), Errc::kInvalidArgument);
  EXPECT_EQ(parse_kubeconfig("{}", "").error().what(), "current-context is not set");
  EXPECT_EQ(parse_kubeconfig("contexts: [{name: b}]\ncurrent-context: a", "").error().what(),
            "line 2: current-context \"a\" is not defined");
  EXPECT_EQ(parse_kubeconfig("users:\n- name: a\n- name: a", "").error().what(),
            "line 3: users: name \"a\" is a duplicate");
  EXPECT_TRUE(
      load_kubeconfig("/nonexistent/config").error().what().starts_with("cannot read /nonexistent/config"));
  const Identity me = make_identity();
  const std::string server = "server: 'https://s', ";
  for (const auto& [cluster, cause] : std::vector<std::pair<std::string, std::string>>{
           {"server: ''", "server is not set"},
           {"server: 's:1/path'", "server must be an http or https URL, or a host:port pair"},
           {"server: 'https://s:port'", "server must be an http or https URL, or a host:port pair"},
           {server + "proxy-url: 'p:3128'", "proxy-url must be an http, https or socks5 URL"},
           {server + "tls-server-name: 1", "tls-server-name must be a string; put it in quotes"},
           {server + "insecure-skip-tls-verify: 'true'",
            "insecure-skip-tls-verify must be true or false, without quotes"},
           {server + "certificate-authority-data: '***'", "certificate-authority-data is not valid base64"},
           {server + "certificate-authority-data: " + base64("no PEM"),
            "certificate-authority-data contains no PEM certificate"},
           {server + "insecure-skip-tls-verify: true, certificate-authority-data: " + base64(me.certificate),
            "insecure-skip-tls-verify cannot be combined with certificate-authority-data"}})
    EXPECT_EQ(error_of(cluster, "").what(), "line 1: cluster \"c1\": " + cause);
  const std::string certificate = "client-certificate-data: " + base64(me.certificate);
  for (const auto& [user, cause] : std::vector<std::pair<std::string, std::string>>{
           {certificate, "client-certificate-data is unusable: the client key is missing"},
           {certificate + ", client-key-data: " + base64(make_identity().key),
            "client-certificate-data is unusable: the client key does not match the certificate"},
           {"client-certificate: /nonexistent/crt",
            "client-certificate is unusable: cannot read /nonexistent/crt: No such file or directory"},
           {"token: \"a\\nb\"", "token contains a line break"},
           {"exec: {command: a, args: [b, 1]}", "exec: args[1] must be a string; put it in quotes"}})
    EXPECT_EQ(error_of(server, user).what(), "line 1: user \"u1\": " + cause);
}

TEST(Kubeconfig, RefusesByNameWhatItCannotHonour) {
  for (const std::string field : {"username", "password", "as", "as-groups", "auth-provider"}) {
    const base::Error error = error_of("server: 'https://s'", field + ": x");
    EXPECT_EQ(error.code(), Errc::kUnsupported) << field;
    EXPECT_EQ(error.what(), "line 1: user \"u1\": " + field + " is not supported");
  }
  EXPECT_TRUE(parse_kubeconfig(config("server: 'https://s'", "as: '', as-groups: [], exec: null"), ""));
  const penstock::testing::TempDir directory;
  write(directory.path() + "/config", config("server: 'https://s'", "exec: {command: login}"));
  EXPECT_EQ(find_credentials(directory.path() + "/config").error().code(), Errc::kUnsupported);
}

TEST(Kubeconfig, ReadsHowToReachTheServer) {
  const auto read = parse_kubeconfig(config("server: 'https://[fd00::1]', proxy-url: 'socks5://p', "
                                            "<<: {tls-server-name: api, insecure-skip-tls-verify: yes}",
                                            ""),
                                     "");
  ASSERT_TRUE(read) << read.error().what();
  EXPECT_EQ(read->server, "https://[fd00::1]:443");
  EXPECT_EQ(read->proxy.value().authority(), "p:1080");
  EXPECT_EQ(read->tls_server_name, "api");
  EXPECT_TRUE(read->skip_tls_verify);
}

TEST(Kubeconfig, APlainHttpServerGetsNoCredentials) {
  for (const char* server : {"server: 'localhost:6443'", "server: 'http://localhost:6443'"}) {
    for (const char* user : {"token: secret", "exec: {command: login}"}) {
      const auto read = parse_kubeconfig(config(server, user), "");
      ASSERT_TRUE(read) << read.error().what();
      EXPECT_EQ(read->server, "http://localhost:6443");
      EXPECT_EQ(read->token, "");
      EXPECT_FALSE(read->exec);
    }
  }
}

TEST(Kubeconfig, TheFirstFileThatDefinesANameWins) {
  const penstock::testing::TempDir first, second;
  write(first.path() + "/config", "users: [{name: u1, user: {tokenFile: token}}]");
  write(first.path() + "/token", "first");
  write(second.path() + "/config", config("server: 'https://s'", "token: second"));
  const auto files =
      split_kubeconfig_list(":/nonexistent:" + first.path() + "/config:" + second.path() + "/config");
  EXPECT_EQ(load_kubeconfigs(files).value().token, "first");
  write(second.path() + "/config", "a: 1\nb: 'open\n");
  EXPECT_TRUE(load_kubeconfigs(files).error().what().starts_with(second.path() + "/config: line 2: "));
}

TEST(InClusterCredentials, ComeFromThePodsServiceAccount) {
  const penstock::testing::TempDir directory;
  ::unsetenv("KUBERNETES_SERVICE_HOST");
  ::unsetenv("KUBERNETES_SERVICE_PORT");
  EXPECT_EQ(in_cluster_credentials(directory.path()).error().code(), Errc::kNotFound);
  ::setenv("KUBERNETES_SERVICE_HOST", "10.96.0.1", 1);
  ::setenv("KUBERNETES_SERVICE_PORT", "443", 1);
  EXPECT_EQ(in_cluster_credentials(directory.path()).error().what(),
            "cannot read " + directory.path() + "/ca.crt: No such file or directory");
  write(directory.path() + "/ca.crt", "no PEM");
  EXPECT_EQ(in_cluster_credentials(directory.path()).error().what(),
            directory.path() + "/ca.crt contains no PEM certificate");
  write(directory.path() + "/ca.crt", make_identity().certificate);
  write(directory.path() + "/token", "abc\n");
  write(directory.path() + "/namespace", "kafka-system\n");
  auto read = in_cluster_credentials(directory.path());
  ASSERT_TRUE(read) << read.error().what();
  EXPECT_EQ(read->server, "https://10.96.0.1:443");
  EXPECT_EQ(read->token, "abc");
  EXPECT_EQ(read->token_file, directory.path() + "/token");
  EXPECT_EQ(read->default_namespace, "kafka-system");
  ::setenv("KUBERNETES_SERVICE_HOST", "fd00::1", 1);
  EXPECT_EQ(in_cluster_credentials(directory.path())->server, "https://kubernetes.default.svc:443");
  ::unsetenv("KUBERNETES_SERVICE_HOST");
  ::unsetenv("KUBERNETES_SERVICE_PORT");
}

}  // namespace
}  // namespace penstock::kube::kubeconfig_test
