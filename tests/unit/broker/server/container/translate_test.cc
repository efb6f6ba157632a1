#include "broker/server/container/translate.h"

#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/source_dir.h"
#include "tests/unit/broker/server/container/from_environment.h"

namespace penstock::server::env::translate_test {
namespace {

constexpr const char* kVoters = "1@k1:9093,2@k2:9093,3@k3:9093";
constexpr const char* kInitial = "1@k1:9093:Dg9TiDiZQZuY_vXSy0QxtQ,2@k2:9093:B_OiZQ0qSTGm16MmWX35nA";

TEST_F(FromEnvironment, WithoutVariablesKeepsThePortsPathAndClusterIdOfEarlierImages) {
  for (const char* key : {"process.roles", "node.id", "listeners", "log.dirs",
                          "group.initial.rebalance.delay.ms", "controller.quorum.bootstrap.servers"})
    EXPECT_EQ(config(key), image_config().at(key));
  EXPECT_EQ(result().format_arguments, (Strings{"--standalone", "--cluster-id=rCn_1SRmRfGByF9FXFZoVA"}));
  EXPECT_EQ(warnings(), "");
}

TEST_F(FromEnvironment, AdvertisesKafkaOnlyWhereThatNameLeadsHere) {
  const std::string named = "PLAINTEXT://kafka:9092,HOST://localhost:9092";
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://localhost:9092,HOST://localhost:9092");
  set({{"KAFKA_SERVICE_HOST", "10.0.0.1"}});
  EXPECT_EQ(config("advertised.listeners"), named);
  variables.clear();
  own_names.insert("kafka");
  EXPECT_EQ(config("advertised.listeners"), named);
}

TEST_F(FromEnvironment, AFewVariablesAdjustTheSingleNode) {
  set({{"KAFKA_ADVERTISED_LISTENERS", "SASL_PLAINTEXT://box:9093"}, {"KAFKA_NUM_PARTITIONS", "6"}});
  EXPECT_EQ(config("listeners"), "SASL_PLAINTEXT://0.0.0.0:9093,CONTROLLER://localhost:29093");
  EXPECT_EQ(config("controller.quorum.bootstrap.servers"), "localhost:29093");
  EXPECT_EQ(config("num.partitions"), "6");
  EXPECT_EQ(result().format_arguments.at(0), "--standalone");
}

TEST_F(FromEnvironment, AReplacedConfigFileOfTheImageStillApplies) {
  files["/etc/penstock/server.properties"] =
      "process.roles=broker,controller\nnode.id=7\ncontroller.listener.names=C\nlisteners=SSL://:1,C://:2\n";
  EXPECT_EQ(config("listeners"), "SSL://:1,C://:2");
  EXPECT_EQ(result().format_arguments, (Strings{"--standalone", "--cluster-id=rCn_1SRmRfGByF9FXFZoVA"}));

  std::ifstream shipped(penstock::testing::source_dir() / "manifests/compose/server.properties");
  files["/etc/penstock/server.properties"] = std::string(std::istreambuf_iterator<char>(shipped), {});
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://localhost:9092,HOST://localhost:9092");
}

TEST_F(FromEnvironment, ApacheMapsUnderscoresToDotsUnderscoresAndDashes) {
  use_apache();
  set({{"KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG", "x"},
       {"KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM", ""},
       {"KAFKA_ADVERTISED_LISTENERS", ""},
       {"KAFKA_VERSION", "4.4.0"},
       {"KAFKA_LOG4J_ROOT_LOGLEVEL", "WARN"}});
  EXPECT_EQ(config("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config"), "x");
  EXPECT_EQ(config("ssl.endpoint.identification.algorithm"), "");
  EXPECT_EQ(config("advertised.listeners"), "(unset)");
  EXPECT_EQ(config("version"), "(unset)");
  EXPECT_EQ(config("penstock.log.level"), "warn");
  EXPECT_EQ(result().format_arguments, (Strings{"--cluster-id=5L6g3nShT-eMCtK--X86sw"}));
  set({{"CLUSTER_ID", "MINE"}});
  EXPECT_EQ(result().format_arguments, (Strings{"--cluster-id=MINE"}));
}

TEST_F(FromEnvironment, ValuesAreReadAsPropertiesAndNoLineBecomesAKey) {
  use_apache();
  const std::size_t count = result().properties.size();
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"a\\nb \\\\ c", "a\nb \\ c"},
      {"one \\\n   two;\n", "one two;"},
      {"BEGIN\nsecret=\nEND\n\n", "BEGIN\nsecret=\nEND"},
      {"a\r\n#b\r\n", "a\n#b"},
      {"  =x", "=x"},
      {"a\\\\\nb", "a\\\nb"},
      {"end \\\n", "end "}};
  for (const auto& [text, value] : cases) {
    set({{"KAFKA_SSL_KEYSTORE_KEY", text}});
    EXPECT_EQ(config("ssl.keystore.key"), value);
    EXPECT_EQ(result().properties.size(), count + 1);
  }
  set({{"KAFKA_SSL_KEYSTORE_KEY", "secret\\user"}});
  EXPECT_HAS(error(), "variable KAFKA_SSL_KEYSTORE_KEY");
  EXPECT_LACKS(error(), "secret");
}

TEST_F(FromEnvironment, ApacheVariablesOverrideTheMountedFileAndOptionsOverrideBoth) {
  files["/mnt/shared/config/server.properties"] =
      "process.roles=broker\nnum.partitions=2\nbroker.rack=a\nlog.dirs=/a";
  set({{"KAFKA_NUM_PARTITIONS", "3"}, {"KAFKA_LOG_DIRS", "/b"}});
  overrides = {{"log.dirs", "/c"}};
  add_data("/c");
  EXPECT_EQ(config("broker.rack"), "a");
  EXPECT_EQ(config("num.partitions"), "3");
  EXPECT_EQ(result().directories, Strings{"/c"});
  EXPECT_EQ(result().format_arguments, Strings());
}

TEST_F(FromEnvironment, ApacheReadsStoresAndPasswordsFromTheSecretsDirectory) {
  use_apache();
  set({{"KAFKA_ADVERTISED_LISTENERS", "SSL://k1:9092"},
       {"KAFKA_SSL_KEYSTORE_FILENAME", "key.jks"},
       {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "store_creds"},
       {"KAFKA_SSL_KEY_CREDENTIALS", "key_creds"},
       {"KAFKA_SSL_TRUSTSTORE_FILENAME", "trust.jks"},
       {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "hunter2"}});
  files = {{"/etc/kafka/secrets/store_creds", "one\n"}, {"/etc/kafka/secrets/key_creds", "two\r\n"}};
  EXPECT_EQ(config("ssl.keystore.location"), "/etc/kafka/secrets/key.jks");
  EXPECT_EQ(config("ssl.keystore.password"), "one");
  EXPECT_EQ(config("ssl.key.password"), "two");
  EXPECT_EQ(config("ssl.truststore.location"), "(unset)");

  set({{"KAFKA_SSL_CLIENT_AUTH", "required"}});
  EXPECT_HAS(error(), "variable KAFKA_SSL_TRUSTSTORE_CREDENTIALS");
  EXPECT_LACKS(error(), "hunter2");
  files["/etc/kafka/secrets/hunter2"] = "three";
  EXPECT_EQ(config("ssl.truststore.location"), "/etc/kafka/secrets/trust.jks");
  EXPECT_EQ(config("ssl.truststore.password"), "three");
}

TEST_F(FromEnvironment, JvmSettingsAreNamedOnceAndTheirSystemPropertiesAreKept) {
  use_apache();
  const Map before = result().properties;
  set({{"KAFKA_HEAP_OPTS", "-Xmx1g"},
       {"KAFKA_JMX_PORT", "9101"},
       {"KAFKA_JMX_OPTS", "-Dpassword=hunter2"},
       {"KAFKA_LOG4J_LOGGERS", "kafka=WARN"},
       {"KAFKA_OPTS", "-Djava.security.auth.login.config=/jaas.conf"}});
  EXPECT_EQ(result().properties, before);
  EXPECT_EQ(warnings(),
            "Ignoring JVM settings, because Penstock does not run on a JVM: KAFKA_HEAP_OPTS, KAFKA_JMX_OPTS, "
            "KAFKA_JMX_PORT, KAFKA_LOG4J_LOGGERS\n");
  EXPECT_EQ(result().kafka_opts, "-Dpassword=hunter2 -Djava.security.auth.login.config=/jaas.conf ");
}

TEST_F(FromEnvironment, ServiceLinksChangeNothing) {
  use_apache();
  const Map before = result().properties;
  for (const std::string service : {"KAFKA", "KAFKA_SSL", "KAFKA_JMX", "KAFKA_CFG"}) {
    set({{service + "_SERVICE_HOST", "10.0.0.1"},
         {service + "_SERVICE_PORT", "9092"},
         {service + "_SERVICE_PORT_CLIENT", "9092"},
         {service + "_PORT", "tcp://10.0.0.1:9092"},
         {service + "_PORT_9092_TCP", "tcp://10.0.0.1:9092"},
         {service + "_PORT_9092_TCP_PORT", "9092"}});
  }
  EXPECT_EQ(result().properties, before);
  EXPECT_EQ(warnings(), "");
}

TEST_F(FromEnvironment, AVariableThatTheImageIgnoresIsNamedAndNotApplied) {
  use_apache();
  set({{"KAFKA_CFG_LOG_RETENTION_MS", "1"}});
  EXPECT_EQ(config("log.retention.ms"), "(unset)");
  EXPECT_HAS(warnings(), "KAFKA_CFG_LOG_RETENTION_MS");
  variables.clear();
  use_bitnami();
  set({{"KAFKA_LOG_RETENTION_MS", "1"}});
  EXPECT_EQ(config("log.retention.ms"), "(unset)");
  EXPECT_HAS(warnings(), "KAFKA_LOG_RETENTION_MS");
}

TEST_F(FromEnvironment, ANodeOfAnotherKindOfClusterDoesNotStartAlone) {
  variables = {{"KAFKA_CONTROLLER_QUORUM_VOTERS", kVoters}};
  EXPECT_HAS(error(), "KAFKA_PROCESS_ROLES: must be set");
  variables = {{"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "other:9093"}};
  EXPECT_HAS(error(), "the first voters of the quorum are not known");
  variables.clear();
  files = {{"/mnt/shared/config/server.properties", ""}};
  EXPECT_HAS(error(), "/mnt/shared/config/server.properties: config process.roles: must be set");
  files.clear();
  files["/var/lib/kafka/data/meta.properties"] = "version=0\nbroker.id=1\n";
  EXPECT_HAS(error(), "/var/lib/kafka/data belongs to a broker in ZooKeeper mode");
}

TEST_F(FromEnvironment, AZooKeeperModeBrokerBecomesOneKraftNodeAtEveryStart) {
  for (const std::string prefix : {"KAFKA_", "KAFKA_CFG_"}) {
    files.clear();
    variables = {{prefix + "ZOOKEEPER_CONNECT", "zk:2181/a"}, {prefix + "BROKER_ID", "1"}};
    EXPECT_EQ(result().format_arguments, (Strings{"--standalone", "--cluster-id=RANDOM"}));
    add_data("/var/lib/kafka/data");
    EXPECT_EQ(result().format_arguments, Strings());
    EXPECT_EQ(result().zookeeper.value_or(ZooKeeperEnsemble()).connect, "zk:2181/a");
    EXPECT_EQ(config("process.roles"), "broker,controller");
    EXPECT_EQ(config("listeners"), "PLAINTEXT://:9092,CONTROLLER://localhost:9093");
    EXPECT_HAS(warnings(), prefix + "ZOOKEEPER_CONNECT is set, but Penstock has no ZooKeeper mode");
  }
}

TEST_F(FromEnvironment, ConvertsTheConfigsOfZooKeeperMode) {
  variables = {{"KAFKA_ZOOKEEPER_CONNECT", "zk"},
               {"KAFKA_BROKER_ID", "-1"},
               {"KAFKA_PORT", "9093"},
               {"KAFKA_ADVERTISED_HOST_NAME", "k"},
               {"KAFKA_AUTHORIZER_CLASS_NAME", "kafka.security.authorizer.AclAuthorizer"}};
  EXPECT_EQ(config("node.id"), "0");
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://k:9093");
  EXPECT_HAS(config("authorizer.class.name"), "StandardAuthorizer");
  set({{"KAFKA_ADVERTISED_PORT", "19092"}});
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://k:19092");
  set({{"KAFKA_ADVERTISED_LISTENERS", "A://k:9093,B://k:29093"}, {"HOSTNAME_COMMAND", "hostname"}});
  EXPECT_EQ(config("listeners"), "A://0.0.0.0:9093,B://0.0.0.0:29093,CONTROLLER://localhost:29094");
  set({{"KAFKA_ADVERTISED_LISTENERS", "A://_{HOSTNAME_COMMAND}:9092"}});
  EXPECT_HAS(error(), "variable HOSTNAME_COMMAND: shell commands are not run");
}

TEST_F(FromEnvironment, OneOfSeveralZooKeeperModeBrokersIsRefused) {
  for (const auto& [name, value] : Map{{"KAFKA_BROKER_ID", "2"},
                                       {"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "3"},
                                       {"KAFKA_MIN_INSYNC_REPLICAS", "2"},
                                       {"KAFKA_CREATE_TOPICS", "a:1:1,b:1:2"}}) {
    variables = {{"KAFKA_ZOOKEEPER_CONNECT", "zk"}, {name, value}};
    EXPECT_HAS(error(), "appears to be one of several, because " + name);
  }
  variables = {{"KAFKA_ZOOKEEPER_CONNECT", "zk"}, {"KAFKA_BROKER_ID", "101"}};
  EXPECT_EQ(config("broker.id"), "101");
}

TEST_F(FromEnvironment, DataFromZooKeeperModeIsRefusedInTheDirectoryOfEachImage) {
  variables = {{"KAFKA_ZOOKEEPER_CONNECT", "zk"}};
  for (const std::string directory : {"/var/lib/kafka/data", "/bitnami/kafka/data", "/kafka/kafka-logs-1f"}) {
    files = {{directory + "/meta.properties", "version=0\nbroker.id=1\n"}};
    EXPECT_HAS(error(), directory + " belongs to a broker in ZooKeeper mode");
  }
}

TEST_F(FromEnvironment, ReadsTheTopicsToCreateUnlessTheRolesAreSet) {
  using Topics = std::vector<InitialTopic>;
  variables = {{"KAFKA_CREATE_TOPICS", "\"a:3:1, b:1:1:compact,\r\nc,a:9:1,d:x:1,e:0:1,:1:1,f:1:99999,\""}};
  EXPECT_EQ(result().topics, (Topics{{"a", 3, 1}, {"b", 1, 1, "compact"}, {"c"}}));
  EXPECT_EQ(result().warnings.size(), 4U);
  EXPECT_HAS(warnings(), "Ignoring 'd:x:1' in KAFKA_CREATE_TOPICS");
  for (const auto& [separator, text] : Map{{";", ";"}, {"$'\\n'", "\n"}}) {
    variables = {{"KAFKA_CREATE_TOPICS", "n:1:1:compact,delete" + text + "b:2:1"},
                 {"KAFKA_CREATE_TOPICS_SEPARATOR", separator}};
    EXPECT_EQ(result().topics, (Topics{{"n", 1, 1, "compact,delete"}, {"b", 2, 1}}));
  }
  use_apache();
  EXPECT_EQ(result().topics, Topics());
  EXPECT_HAS(warnings(), "Ignoring KAFKA_CREATE_TOPICS");
}

TEST(PropertiesFileText, IsReadBackUnchanged) {
  const Map properties = {{"a b=c:", " x\\y\r\n#z "}, {"#k", "=ü\t"}, {"empty", ""}};
  EXPECT_EQ(base::parse_properties(properties_file_text(properties)).value_or(Map()), properties);
}

constexpr const char* kKeepsRecords = "process.roles=broker\nnode.id=1\nlog.retention.ms=-1\n";

TEST_F(FromEnvironment, ALeftOverBitnamiVariableDoesNotHideApachesFile) {
  add_data("/tmp/kraft-combined-logs");
  files["/mnt/shared/config/server.properties"] = kKeepsRecords;
  for (const char* name : {"ALLOW_PLAINTEXT_LISTENER", "KAFKA_ENABLE_KRAFT", "KAFKA_KRAFT_CLUSTER_ID",
                           "KAFKA_CFG_NUM_PARTITIONS", "KAFKA_MOUNTED_CONF_DIR"}) {
    variables = {{name, "1"}};
    EXPECT_EQ(config("log.retention.ms"), "-1") << name;
  }
}

TEST_F(FromEnvironment, ApachesDefaultFileAppliesIfNothingElseSetsAConfig) {
  add_data("/tmp/kraft-combined-logs");
  files["/etc/kafka/docker/server.properties"] = kKeepsRecords;
  EXPECT_EQ(config("log.retention.ms"), "-1");
  set({{"KAFKA_HEAP_OPTS", "-Xmx1g"}, {"CLUSTER_ID", "OLD"}, {"ALLOW_PLAINTEXT_LISTENER", "yes"}});
  files["/mnt/shared/config/server.properties"] = "\n";
  EXPECT_EQ(config("log.retention.ms"), "-1");
  files.erase("/mnt/shared/config/server.properties");
  set({{"KAFKA_NUM_PARTITIONS", "3"}});
  EXPECT_HAS(error(), "/etc/kafka/docker/server.properties would be ignored");
  EXPECT_HAS(error(), "mount it at /mnt/shared/config/server.properties");
}

TEST_F(FromEnvironment, AConfigFileOfAnyImageIsUsedOrNamed) {
  for (const std::string path :
       {"/mnt/shared/config/server.properties", "/etc/kafka/docker/server.properties",
        "/opt/kafka/config/server.properties", "/etc/kafka/kafka.properties", "/own/server.properties",
        "/bitnami/kafka/config/server.properties", "/opt/bitnami/kafka/config/server.properties"}) {
    for (const std::string name :
         {"HOME", "ALLOW_PLAINTEXT_LISTENER", "KAFKA_NUM_PARTITIONS", "KAFKA_CFG_NUM_PARTITIONS",
          "KAFKA_CONTROLLER_LISTENER_NAMES", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES"}) {
      SCOPED_TRACE(path + " with " + name);
      files = {{path, kKeepsRecords}};
      mount(path);
      add_data("/tmp/kraft-combined-logs");
      variables = {{name, "1"}};
      if (path.starts_with("/own")) set({{"KAFKA_MOUNTED_CONF_DIR", "/own"}});
      if (run()) {
        EXPECT_EQ(config("log.retention.ms"), "-1");
      } else {
        EXPECT_HAS(error(), path + " would be ignored");
      }
    }
  }
}

TEST_F(FromEnvironment, ASecondConfigFileMustBeACopy) {
  add_data("/tmp/kraft-combined-logs");
  for (const std::string second :
       {"/opt/bitnami/kafka/config/server.properties", "/mnt/shared/config/server.properties"}) {
    files["/bitnami/kafka/config/server.properties"] = "process.roles=broker\nnode.id=1\n";
    files[second] = kKeepsRecords;
    EXPECT_HAS(error(), second + " would be ignored");
    files["/bitnami/kafka/config/server.properties"] = kKeepsRecords;
    EXPECT_EQ(config("log.retention.ms"), "-1");
    files.erase(second);
  }
}

TEST_F(FromEnvironment, TheConfigOfAnInstalledKafkaCountsOnlyIfItIsMounted) {
  files["/opt/kafka/config/server.properties"] = kKeepsRecords;
  EXPECT_EQ(error(), "(no error)");
  mount("/opt/kafka/config");
  EXPECT_HAS(error(), "/opt/kafka/config/server.properties would be ignored");
}

TEST_F(FromEnvironment, BitnamiMapsNamesAndAliases) {
  use_bitnami();
  set({{"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "none"},
       {"KAFKA_CFG_NUM_PARTITIONS", "2"},
       {"KAFKA_NUM_PARTITIONS", "3"},
       {"KAFKA_ENABLE_KRAFT", "yes"}});
  EXPECT_EQ(config("listener.name.sasl_ssl.ssl.client.auth"), "none");
  EXPECT_EQ(config("num.partitions"), "3");
  EXPECT_EQ(config("offsets.topic.replication.factor"), "1");
  EXPECT_EQ(config("sasl.enabled.mechanisms"), "(unset)");
  EXPECT_EQ(warnings(), "");
  set({{"KAFKA_NODE_ID_COMMAND", "hostname"}});
  EXPECT_HAS(error(), "variable KAFKA_NODE_ID_COMMAND");
}

TEST_F(FromEnvironment, BitnamiGeneratesAClusterIdOnlyForASingleNode) {
  use_bitnami();
  EXPECT_EQ(result().format_arguments, Strings{"--cluster-id=RANDOM"});
  set({{"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", kVoters}});
  EXPECT_HAS(error(), "KAFKA_CLUSTER_ID: must be set");
  set({{"KAFKA_CFG_CLUSTER_ID", "CONFIG"}});
  EXPECT_EQ(result().format_arguments, Strings{"--cluster-id=CONFIG"});
  set({{"KAFKA_KRAFT_CLUSTER_ID", "SHARED"}});
  EXPECT_EQ(result().format_arguments, Strings{"--cluster-id=SHARED"});
  set({{"KAFKA_SKIP_KRAFT_STORAGE_INIT", "Yes"}});
  EXPECT_EQ(result().format_arguments, Strings());
}

TEST_F(FromEnvironment, BitnamisMountedFileReplacesTheVariables) {
  use_bitnami();
  set({{"KAFKA_CLUSTER_ID", "C"}});
  files["/bitnami/kafka/config/certs/k.jks"] = "";
  files["/bitnami/kafka/config/server.properties"] =
      "process.roles=broker\nssl.keystore.location=/opt/bitnami/kafka/config/certs/k.jks";
  EXPECT_EQ(config("process.roles"), "broker");
  EXPECT_EQ(config("node.id"), "(unset)");
  EXPECT_EQ(config("ssl.keystore.location"), "/bitnami/kafka/config/certs/k.jks");
  EXPECT_HAS(warnings(), "KAFKA_CFG_NODE_ID");

  files["/bitnami/kafka/config/server.properties"] += "\nsasl.enabled.mechanisms=SCRAM-SHA-256";
  set({{"KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS", "true"}, {"KAFKA_CLIENT_PASSWORDS", "p"}});
  EXPECT_EQ(result().format_arguments.back(), "--add-scram=SCRAM-SHA-256=[name=user,password=p]");
}

TEST_F(FromEnvironment, BitnamisUsersBecomeJaasEntriesAndScramCredentials) {
  use_bitnami();
  set({{"KAFKA_CFG_LISTENERS", "CLIENT://:1,INTERNAL://:2,CONTROLLER://:3"},
       {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
        "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
       {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL"},
       {"KAFKA_CFG_SASL_ENABLED_MECHANISMS", "PLAIN,SCRAM-SHA-512"},
       {"KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL", "SCRAM-SHA-512"},
       {"KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN"},
       {"KAFKA_CLIENT_USERS", "ann, bob"},
       {"KAFKA_CLIENT_PASSWORDS_FILE", "/run/secrets/clients"},
       {"KAFKA_INTER_BROKER_PASSWORD", "b"},
       {"KAFKA_CONTROLLER_PASSWORD", "c\"d"}});
  EXPECT_HAS(error(), "variable KAFKA_CLIENT_PASSWORDS_FILE");
  files["/run/secrets/clients"] = "hunter2\n";
  EXPECT_HAS(error(), "has 1 passwords for the 2 users");
  EXPECT_LACKS(error(), "hunter2");

  files["/run/secrets/clients"] = "pa;pb\n";
  const std::string plain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
  EXPECT_EQ(config("listener.name.client.plain.sasl.jaas.config"), plain + R"(user_ann="pa" user_bob="pb";)");
  EXPECT_EQ(config("listener.name.controller.sasl.enabled.mechanisms"), "PLAIN");
  EXPECT_EQ(config("listener.name.controller.plain.sasl.jaas.config"),
            plain + R"(username="controller_user" password="c\"d" user_controller_user="c\"d";)");
  EXPECT_HAS(config("listener.name.internal.scram-sha-512.sasl.jaas.config"),
             R"(username="user" password="b";)");
  EXPECT_EQ(result().format_arguments,
            (Strings{"--cluster-id=RANDOM", "--add-scram=SCRAM-SHA-512=[name=ann,password=pa]",
                     "--add-scram=SCRAM-SHA-512=[name=bob,password=pb]",
                     "--add-scram=SCRAM-SHA-512=[name=user,password=b]"}));
  EXPECT_EQ(warnings(), "");

  variables.erase("KAFKA_CONTROLLER_PASSWORD");
  EXPECT_HAS(warnings(), "default password");
  files["/opt/bitnami/kafka/config/kafka_jaas.conf"] = "";
  EXPECT_EQ(config("listener.name.client.plain.sasl.jaas.config"), "(unset)");
  EXPECT_EQ(result().kafka_opts,
            "-Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf");
}

TEST_F(FromEnvironment, BitnamisCertificatesAreFoundAndClientAuthenticationIsTheDefault) {
  use_bitnami();
  set({{"KAFKA_CFG_LISTENERS", "SSL://:1,CONTROLLER://:3"}, {"KAFKA_CERTIFICATE_PASSWORD", "p"}});
  files["/bitnami/kafka/config/certs/kafka.keystore.jks"] = "";
  EXPECT_EQ(config("ssl.client.auth"), "required");
  EXPECT_EQ(config("ssl.keystore.location"), "/bitnami/kafka/config/certs/kafka.keystore.jks");
  EXPECT_EQ(config("ssl.truststore.location"), "/opt/bitnami/kafka/config/certs/kafka.truststore.jks");
  EXPECT_EQ(config("ssl.truststore.password"), "p");

  set({{"KAFKA_TLS_TYPE", "PEM"},
       {"KAFKA_TLS_SSL_CLIENT_AUTH", "none"},
       {"KAFKA_TLS_TRUSTSTORE_FILE", "/ca.pem"}});
  EXPECT_EQ(config("ssl.keystore.type"), "PEM");
  EXPECT_EQ(config("penstock.ssl.key.location"), "/opt/bitnami/kafka/config/certs/kafka.keystore.key");
  EXPECT_EQ(config("ssl.truststore.location"), "/ca.pem");
  EXPECT_EQ(config("ssl.keystore.password"), "(unset)");
  EXPECT_EQ(config("listener.name.ssl.ssl.client.auth"), "none");
}

TEST_F(FromEnvironment, OnlyTheSoleBootstrapServerStartsADynamicQuorumAlone) {
  use_apache();
  variables.erase("KAFKA_CONTROLLER_QUORUM_VOTERS");
  own_names.insert("k1");
  set({{"CLUSTER_ID", "C"}, {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "k1:9093"}});
  EXPECT_EQ(result().format_arguments.at(0), "--standalone");
  for (const char* servers : {"k2:9093", "k1:19093", "k1:9093,k2:9093"}) {
    set({{"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", servers}});
    EXPECT_HAS(error(), "the first voters of the quorum are not known");
  }
  set({{"KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE", "true"}});
  EXPECT_EQ(result().format_arguments.at(0), "--no-initial-controllers");
}

TEST_F(FromEnvironment, InitialControllersMakeTheQuorumDynamic) {
  use_bitnami();
  set({{"KAFKA_CLUSTER_ID", "C"}, {"KAFKA_INITIAL_CONTROLLERS", kInitial}});
  EXPECT_EQ(result().format_arguments, (Strings{"--initial-controllers", kInitial, "--cluster-id=C"}));
  EXPECT_EQ(config("controller.quorum.voters"), "(unset)");
  EXPECT_EQ(config("controller.quorum.bootstrap.servers"), "k1:9093,k2:9093");
  set({{"KAFKA_CFG_NODE_ID", "3"}});
  EXPECT_EQ(result().format_arguments.at(0), "--no-initial-controllers");
}

TEST_F(FromEnvironment, ASoleInitialControllerGetsANewDirectoryId) {
  use_bitnami();
  set({{"KAFKA_CLUSTER_ID", "C"}, {"KAFKA_INITIAL_CONTROLLERS", "1@k1:9093:Dg9TiDiZQZuY_vXSy0QxtQ"}});
  EXPECT_EQ(result().format_arguments, (Strings{"--standalone", "--cluster-id=C"}));
}

TEST_F(FromEnvironment, AnEmptyHostIsAdvertisedWithTheQualifiedName) {
  use_bitnami();
  set({{"KAFKA_CFG_ADVERTISED_LISTENERS", "PLAINTEXT://:9092"}});
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://:9092");
  qualified_name = "k1.kafka.default.svc";
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://k1.kafka.default.svc:9092");
}

TEST_F(FromEnvironment, DataInAnyDefaultDirectoryIsUsedInEveryStyle) {
  for (const char* directory : {"/var/lib/kafka/data", "/bitnami/kafka/data", "/tmp/kraft-combined-logs",
                                "/tmp/kafka-logs", "/var/lib/penstock/data"}) {
    for (const std::string prefix : {"", "KAFKA_", "KAFKA_CFG_"}) {
      variables.clear();
      files.clear();
      if (!prefix.empty()) use_style(prefix);
      mount("/var/lib/kafka/data");
      add_data(directory);
      EXPECT_EQ(config("log.dirs"), directory);
      EXPECT_EQ(config("node.id"), "1");
      EXPECT_EQ(result().format_arguments, Strings());
    }
  }
}

TEST_F(FromEnvironment, ANewNodeWritesToTheMountedVolume) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"/var/lib/kafka/data", "/var/lib/kafka/data"},
      {"/var/lib/kafka", "/var/lib/kafka/data"},
      {"/bitnami", "/bitnami/kafka/data"},
      {"/var/lib/penstock", "/var/lib/penstock/data"},
      {"/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"},
      {"/bitnami/kafka/config", "/var/lib/penstock/data"},
      {"/tmp", "/var/lib/penstock/data"},
      {"/bitnami/kafka/dat", "/var/lib/penstock/data"}};
  for (const auto& [volume, directory] : cases) {
    files.clear();
    mount("/");
    for (const char* declared : {"/var/lib/penstock", "/var/lib/kafka/data"})
      mount(declared, std::string(64, 'a'));
    mount(volume);
    variables.clear();
    EXPECT_EQ(config("log.dirs"), directory) << volume;
    use_apache();
    EXPECT_EQ(config("log.dirs"), directory) << volume;
  }
}

TEST_F(FromEnvironment, AVolumeThatTheImagesOwnHidesIsReported) {
  const std::string hidden = "/var/lib/kafka/data is not on the volume at /var/lib/kafka,";
  mount("/");
  mount("/var/lib/kafka/data", std::string(64, 'a'));
  use_bitnami();
  set({{"KAFKA_CFG_LOG_DIRS", "/var/lib/kafka/data"}});
  EXPECT_EQ(warnings(), "");
  mount("/var/lib/kafka");
  EXPECT_HAS(error(), hidden);
  set({{"KAFKA_CFG_LOG_DIRS", "/var/lib/kafka/database"}});
  EXPECT_EQ(warnings(), "");

  variables.clear();
  use_apache();
  EXPECT_HAS(warnings(), hidden);
  variables.clear();
  files["/etc/penstock/server.properties"] = "process.roles=broker\nlog.dir=/var/lib/kafka/data";
  EXPECT_HAS(error(), hidden);
  mount("/var/lib/kafka/data/own");
  set({{"KAFKA_LOG_DIRS", "/var/lib/kafka/data/own"}});
  EXPECT_EQ(warnings(), "");
}

TEST_F(FromEnvironment, ALeftOverVariableDoesNotAbandonTheDataOfAnEarlierImage) {
  const std::string meta = "version=1\nnode.id=0\ncluster.id=rCn_1SRmRfGByF9FXFZoVA\n";
  set({{"KAFKA_LOG_DIRS", "/tmp/logs"}});
  files["/var/lib/penstock/data/meta.properties"] = meta;
  EXPECT_EQ(error(), "(no error)") << "outside of the image, this is another node";
  for (const auto& [key, value] : image_config())
    files["/etc/penstock/server.properties"].append(key).append("=").append(value).append("\n");
  add_data("/var/lib/penstock/data");
  EXPECT_EQ(error(), "(no error)") << "this is the data of another installation";
  files["/var/lib/penstock/data/meta.properties"] = meta;
  EXPECT_HAS(error(), "set KAFKA_LOG_DIRS=/var/lib/penstock/data");
  add_data("/tmp/logs");
  EXPECT_EQ(error(), "(no error)");

  variables.clear();
  use_apache();
  files = {{"/etc/penstock/server.properties", "process.roles=broker\nlog.dirs=/own"}};
  EXPECT_HAS(warnings(), "Ignoring /etc/penstock/server.properties");
  files["/own/meta.properties"] = meta;
  EXPECT_HAS(error(), "set KAFKA_LOG_DIRS=/own");
}

TEST_F(FromEnvironment, TheRetentionOfASupersededImageConfigIsNotDropped) {
  use_apache();
  files["/etc/penstock/server.properties"] = "process.roles=broker\nlog.retention.ms=-1";
  EXPECT_HAS(error(), "log.retention.ms=-1 in /etc/penstock/server.properties would be ignored");
  set({{"KAFKA_LOG_RETENTION_MS", "-1"}});
  EXPECT_EQ(config("log.retention.ms"), "-1");

  unreadable = "/etc/penstock/server.properties";
  EXPECT_HAS(error(), "no permission to use /etc/penstock/server.properties");
  unreadable.clear();

  variables.clear();
  files["/bitnami/kafka/config/server.properties"] = "process.roles=broker\nnode.id=1\n";
  EXPECT_HAS(error(), "Add this config to /bitnami/kafka/config/server.properties");
}

TEST_F(FromEnvironment, AProtectedDefaultListenerGetsNoPlaintextPortBesideIt) {
  set({{"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SASL_PLAINTEXT"}});
  EXPECT_EQ(config("listeners"), "PLAINTEXT://:9092,CONTROLLER://localhost:9093");
  EXPECT_EQ(config("advertised.listeners"), "PLAINTEXT://localhost:9092");
  set({{"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SSL,HOST : SSL"}});
  EXPECT_EQ(config("listeners"), image_config().at("listeners"));
  EXPECT_EQ(config("listener.security.protocol.map"), "PLAINTEXT:SSL,HOST : SSL,CONTROLLER:PLAINTEXT");
}

TEST_F(FromEnvironment, DoubtAboutWhereTheDataIsStopsTheStart) {
  use_apache();
  unreadable = "/bitnami/kafka/data";
  EXPECT_EQ(error(), "no permission to use /bitnami/kafka/data");
  unreadable.clear();
  add_data("/var/lib/kafka/data");
  add_data("/var/lib/penstock/data");
  EXPECT_HAS(error(), "Both /var/lib/kafka/data and /var/lib/penstock/data hold data. Set KAFKA_LOG_DIRS");
  set({{"KAFKA_LOG_DIRS", "/var/lib/kafka/data"}, {"CLUSTER_ID", "NEW"}});
  EXPECT_EQ(result().format_arguments, Strings());
  EXPECT_HAS(warnings(), "the data belongs to cluster OLD");
}

TEST_F(FromEnvironment, LogDirYieldsToDataInConfluentsDirectory) {
  use_apache();
  set({{"KAFKA_LOG_DIR", "/data"}});
  EXPECT_EQ(config("log.dirs"), "/data");
  add_data("/var/lib/kafka/data");
  EXPECT_EQ(config("log.dirs"), "/var/lib/kafka/data");
  add_data("/data");
  EXPECT_EQ(config("log.dirs"), "/data");
}

TEST_F(FromEnvironment, OnlyADirectoryWithoutKafkaDataIsFormatted) {
  const std::string data = "/var/lib/kafka/data/";
  for (const char* name :
       {"lost+found/x", ".gitkeep", "id.txt", "start.log", ".lock", "bootstrap.checkpoint",
        "meta.properties.tmp", "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"})
    files[data + name] = "";
  mount("/var/lib/kafka/data");
  EXPECT_EQ(result().format_arguments.at(0), "--standalone");
  for (const char* name :
       {"orders-0/00000000000000000000.log", "__cluster_metadata-0/00000000000000000000.log",
        ".kafka_cleanshutdown", "data/meta.properties", "meta.properties.bak",
        "replication-offset-checkpoint", "00000000000000000000.log"}) {
    files[data + name] = "";
    EXPECT_HAS(error(), "Refusing to format /var/lib/kafka/data");
    files.erase(data + name);
  }
}

TEST_F(FromEnvironment, ASeparateMetadataDirectoryIsCheckedAndKeepsItsCluster) {
  set({{"KAFKA_METADATA_LOG_DIR", "/meta"}});
  files["/meta/__cluster_metadata-0/quorum-state"] = "";
  EXPECT_HAS(error(), "Refusing to format /meta");
  add_data("/meta");
  EXPECT_EQ(result().format_arguments, (Strings{"--no-initial-controllers", "--cluster-id=OLD"}));
}

TEST_F(FromEnvironment, WithoutVariablesOnlyTheSoleStaticVoterKeepsVoting) {
  add_data("/tmp/kraft-combined-logs");
  std::string& state = files["/tmp/kraft-combined-logs/__cluster_metadata-0/quorum-state"];
  state = R"({"leaderId":1,"currentVoters":[{"voterId":1}],"data_version":0})";
  EXPECT_EQ(config("controller.quorum.voters"), "1@localhost:9093");
  state = R"({"leaderId":1,"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0})";
  EXPECT_EQ(config("controller.quorum.voters"), "(unset)");
}

}  // namespace
}  // namespace penstock::server::env::translate_test
