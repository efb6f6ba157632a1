// KafkaUsers: their Secrets, rotation, what another namespace may have, and their end.
#include "tests/unit/operator/user/users_fixture.h"

namespace penstock::reconcile::users_test {
namespace {

TEST_F(Users, AreUsableAfterOnePassAndThenNothingIsWritten) {
  put();
  world.pass();
  EXPECT_EQ(reason(), "Synced") << user();
  EXPECT_TRUE(logs_in(secret()));
  EXPECT_EQ(secret()["type"], "kafka");
  EXPECT_EQ(secret()["bootstrap.servers"], world.status("/listeners/0/bootstrapServers"));
  EXPECT_EQ(secret()["ca.crt"], world.secret("demo-clients-ca")["ca.crt"]);
  EXPECT_EQ(base::parse_properties(secret()["client.properties"])->at("ssl.truststore.certificates"),
            secret()["ca.crt"]);
  EXPECT_EQ(kafka.acls.size(), 3u);
  EXPECT_EQ(kafka.quotas.at({{"user", "shop.api"}}),
            (kafka::QuotaRates{{"producer_byte_rate", 1 << 20}, {"request_percentage", 50}}));
  EXPECT_FALSE(
      (user().dump() + Json(world.kube.all(kube::kEventKind)).dump()).contains(secret()["password"]));
  const int before = world.kube.writes() + world.admin.changes;
  world.restart();
  world.pass();
  EXPECT_EQ(world.kube.writes() + world.admin.changes, before);
}

TEST_F(Users, RecordTheirOwnNamespaceForAdmission) {
  put();
  world.pass();
  EXPECT_EQ(user()["status"]["resourceNamespace"], kube::namespace_of(user()));
}

TEST_F(Users, ARestoredCopyKeepsItsClusterWhenItSpellsOutItsNamespace) {
  ASSERT_EQ(apply(R"({"clusterRef":{"namespace":null}})", "kafka"), "Synced");
  Json copy = user("kafka");
  copy["metadata"]["namespace"] = "copy";
  EXPECT_EQ(cluster_of(copy).key(), "copy/demo");
  copy["spec"]["clusterRef"]["namespace"] = "copy";
  EXPECT_EQ(cluster_of(copy).key(), "copy/demo");
}

TEST_F(Users, GetARequestTimeoutInANewCluster) {
  apply();
  EXPECT_EQ(base::parse_properties(secret()["client.properties"])->at("request.timeout.ms"), "10000");
}

TEST_F(Users, HaveWhatTheyNameAndNothingElse) {
  kafka.acls = {{.name = "payroll", .principal = "User:shop.api"},
                {.name = "payroll", .principal = "User:hr"}};
  kafka.passwords[{"shop.api", kafka::ScramMechanism::kSha256}] = "from before";
  apply(R"({"secret":{"labels":{"app":"api"}}})");
  EXPECT_EQ(kafka.acls.size(), 4u);
  EXPECT_EQ(kafka.passwords.size(), 1u);
  EXPECT_EQ(kube::label_of(world.kube.find(kSecretKind, "shop", "api"), "app"), "api");
  kafka.passwords.clear();
  apply(R"({"secret":null,"quotas":null,"authorization":null})");
  EXPECT_EQ(kafka.acls.size(), 1u);
  EXPECT_TRUE(kafka.quotas.empty());
  EXPECT_TRUE(logs_in(secret()));
  EXPECT_EQ(kube::label_of(world.kube.find(kSecretKind, "shop", "api"), "app"), "");
}

TEST_F(Users, SecretAnnotationsFollowTheSpecUnlessTheyControlTheSecret) {
  const auto annotations = [&]() -> Json {
    return world.kube.find(kSecretKind, "shop", "api")["metadata"]["annotations"];
  };
  apply();
  const Json before = annotations();
  EXPECT_EQ(apply(R"({"secret":{"annotations":{"owner":"shop"}}})"), "Synced");
  EXPECT_EQ(annotations()["owner"], "shop");
  apply(R"({"secret":null})");
  EXPECT_EQ(annotations(), before);
  for (const std::string key :
       {"penstock.dev/user", "kubernetes.io/service-account.name", "replicator.v1.mittwald.de/replicate-to",
        "argocd.argoproj.io/tracking-id", "a b"}) {
    const std::string patch = R"({"secret":{"annotations":{")" + key + R"(":"other"}}})";
    EXPECT_EQ(apply(patch), "InvalidSpec") << key;
    EXPECT_EQ(annotations(), before) << key;
    EXPECT_EQ(apply(R"({"secret":null})"), "Synced");
  }
}

TEST_F(Users, KilledAtAnyWriteTheOperatorMakesOnePassword) {
  std::string seen;
  kill_at_every_write([&] { put(); }, [&] { seen = secret()["password"]; },
                      [&] {
                        EXPECT_EQ(reason(), "Synced");
                        EXPECT_TRUE(seen.empty() || seen == secret()["password"]);
                        EXPECT_EQ(kafka.passwords_ever, std::set{secret()["password"]});
                        remove();
                      });
}

TEST_F(Users, RotationHasNoGapWhereverTheOperatorIsKilled) {
  pki::Entries old;
  const auto both_work = [&] { EXPECT_TRUE(logs_in(old) && logs_in(secret())); };
  kill_at_every_write(
      [&] {
        apply();
        old = secret();
        ask_rotation("1");
      },
      both_work,
      [&] {
        both_work();
        EXPECT_EQ(secret()["sasl.mechanism"], "SCRAM-SHA-256");
        EXPECT_EQ(kafka.passwords_ever.size(), 2u);
        remove();
      });
}

TEST_F(Users, TheNextRotationWaitsForTheOverlapToEnd) {
  apply();
  const pki::Entries first = secret();
  ask_rotation("1");
  apply();
  const pki::Entries second = secret();
  EXPECT_EQ(user()["status"]["formerPasswordUntil"], "2026-01-03T00:00:00Z");
  ask_rotation("2");
  EXPECT_EQ(apply(), "RotationWaits");
  EXPECT_TRUE(logs_in(first));
  world.now_ms += kDayMs;
  EXPECT_EQ(apply(), "Synced");
  EXPECT_TRUE(!logs_in(first) && logs_in(second) && logs_in(secret()));
  apply(R"({"authentication":{"type":"ScramSha512","rotationOverlap":"0s"}})");
  EXPECT_FALSE(logs_in(second));
  const pki::Entries third = secret();
  world.kube.erase(kSecretKind, "shop", "api");
  apply();
  EXPECT_TRUE(!logs_in(third) && logs_in(secret()));
}

TEST_F(Users, AGivenPasswordIsWaitedForAndFollowed) {
  EXPECT_EQ(apply(R"({"authentication":{"type":"ScramSha512","passwordSecretRef":{"name":"given"}}})"),
            "NoPassword");
  for (const char* wrong : {"by echo\n", " blank first"}) {
    give("given", wrong);
    EXPECT_EQ(apply(), "NoPassword");
  }
  give("given", R"(a"b\c)");
  EXPECT_EQ(apply(), "Synced");
  pki::Entries old = secret();
  EXPECT_TRUE(
      base::parse_properties(old["client.properties"])->at("sasl.jaas.config").ends_with(R"("a\"b\\c";)"));
  give("given", "next");
  apply();
  EXPECT_EQ(secret()["password"], "next");
  EXPECT_TRUE(logs_in(old) && logs_in(secret()));
}

TEST_F(Users, ACertificateIsOfTheClientsAuthorityAndRenewed) {
  EXPECT_EQ(apply(R"({"authentication":{"type":"MutualTLS"}})"), "Synced");
  const std::string first = secret()["tls.crt"];
  EXPECT_TRUE(pki::is_signed_by(first, world.secret("demo-clients-ca")["tls.crt"]));
  EXPECT_EQ(kafka.acls.begin()->principal, "User:CN=shop.api");
  EXPECT_TRUE(kafka.passwords.empty());
  world.now_ms += 340 * kDayMs;
  world.come_to_rest();
  EXPECT_GT(pki::ends_ms(secret()["tls.crt"]), pki::ends_ms(first));
  const std::string key = secret()["tls.key"];
  ask_rotation("1");
  apply();
  EXPECT_NE(secret()["tls.key"], key);
}

TEST_F(Users, AnExternalOneKeepsThePasswordThatOthersGaveIt) {
  kafka.passwords[{"shop.api", kafka::ScramMechanism::kSha512}] = "by hand";
  EXPECT_EQ(apply(R"({"authentication":{"type":"External"}})"), "Synced");
  EXPECT_TRUE(secret().empty());
  remove();
  EXPECT_EQ(kafka.passwords.size(), 1u);
}

TEST_F(Users, ANamespaceCannotGrantItselfMore) {
  const auto acl = [](const std::string& resource) {
    return R"({"authorization":{"acls":[{"operations":["All"],"resource":)" + resource + "}]}}";
  };
  const std::pair<const char*, std::string> tries[] = {
      {"stranger", "{}"},
      {"shop", R"({"userName":"admin"})"},
      {"shop", R"({"userName":"shop.root"})"},
      {"shop", R"({"userName":"CN=admin","authentication":{"type":"External"}})"},
      {"shop", acl(R"({"type":"Topic","name":"*"})")},
      {"shop", acl(R"({"type":"Topic","name":"shop","patternType":"Prefixed"})")},
      {"shop", acl(R"({"type":"TransactionalId","name":"payroll"})")},
      {"all", acl(R"({"type":"Cluster"})")},
      {"all", R"({"userName":"ANONYMOUS"})"}};
  for (const auto& [ns, patch] : tries) {
    EXPECT_EQ(apply(patch, ns), "NotAllowed") << patch;
    EXPECT_TRUE(has_nothing() && secret().empty()) << patch;
    remove(ns);
  }
}

TEST_F(Users, LoseWhatTheClusterTakesBackHoweverWrongTheirSpecIs) {
  apply();
  EXPECT_EQ(apply(R"({"userName":"shop.other"})"), "InvalidSpec");
  world.change(R"({"allowedNamespaces":[{"name":"shop","prefixes":["shop."]}]})");
  EXPECT_EQ(kafka.acls.size(), 2u);
  world.change(R"({"allowedNamespaces":null})");
  EXPECT_TRUE(has_nothing());
}

TEST_F(Users, WithoutAuthorizationAreOnlyForTheClustersNamespace) {
  world.change(R"({"authorization":null})");
  EXPECT_EQ(apply(), "NotAllowed");
  EXPECT_EQ(apply("{}", "kafka"), "NoAuthorization");
  EXPECT_EQ(kafka.acls.size(), 3u);  // For when it comes.
}

TEST_F(Users, WithAclsGetNoCredentialsUntilEveryBrokerEnforcesThem) {
  const auto has_secret = [this] { return world.kube.find(kSecretKind, "kafka", "api").is_object(); };
  for (const char* type : {"ScramSha512", "MutualTLS"}) {
    SCOPED_TRACE(type);
    world.change(R"({"authorization":null})");
    EXPECT_EQ(apply(Json{{"authentication", {{"type", type}}}}.dump(), "kafka"), "NoAuthorization");
    EXPECT_FALSE(has_secret());
    world.change(R"({"authorization":{"type":"Simple"},"suspend":true})");
    EXPECT_EQ(reason("kafka"), "ClusterNotReady");
    EXPECT_FALSE(has_secret());
    EXPECT_TRUE(kafka.passwords.empty());
    world.change(R"({"suspend":false})");
    EXPECT_EQ(reason("kafka"), "Synced");
    EXPECT_TRUE(has_secret());
    remove("kafka");
  }
}

TEST_F(Users, ThatGetAclsBeforeTheClusterEnforcesThemCanStillReplaceTheirPassword) {
  const auto held = [this] { return pki::entries_of(world.kube.find(kSecretKind, "kafka", "api")); };
  world.change(R"({"authorization":null})");
  EXPECT_EQ(apply(R"({"authorization":null})", "kafka"), "Synced");
  const pki::Entries leaked = held();
  EXPECT_EQ(apply(Json{{"authorization", Json::parse(kUser)["authorization"]}}.dump(), "kafka"),
            "NoAuthorization");
  EXPECT_TRUE(logs_in(leaked));
  world.kube.erase(kSecretKind, "kafka", "api");
  apply("{}", "kafka");
  EXPECT_TRUE(!logs_in(leaked) && logs_in(held()));
}

TEST_F(Users, ReadAPasswordOnlyFromASecretThatIsMeantForThem) {
  world.kube.put(kSecretKind, {{"metadata", {{"name", "database"}, {"namespace", "shop"}}},
                               {"data", {{"password", base::encode_base64("of the database")}}}});
  EXPECT_EQ(apply(R"({"authentication":{"type":"ScramSha512","passwordSecretRef":{"name":"database"}}})"),
            "NoPassword");
  EXPECT_TRUE(user().dump().contains("needs the label penstock.dev/password-source=true"));
  EXPECT_TRUE(secret().empty() && kafka.passwords.empty());

  // A user that has a password keeps it when the label is missing, as after an upgrade.
  give("database", "labeled");
  EXPECT_EQ(apply(), "Synced");
  Json unlabeled = world.kube.find(kSecretKind, "shop", "database");
  unlabeled["metadata"].erase("labels");
  world.kube.put(kSecretKind, unlabeled);
  EXPECT_EQ(apply(), "NoPassword");
  EXPECT_EQ(secret()["password"], "labeled");
  EXPECT_TRUE(logs_in(secret()));
}

TEST_F(Users, OfOtherNamespacesWaitForTheLastBrokersAuthorizer) {
  world.change(R"({"authorization":null})");
  world.change(R"({"authorization":{"type":"Simple"},"suspend":true})");
  EXPECT_EQ(apply(), "ClusterNotReady");
  EXPECT_TRUE(has_nothing());
  world.change(R"({"suspend":false})");
  EXPECT_EQ(reason(), "Synced");
}

TEST_F(Users, WithAForbiddenAclStillLoseALeakedPassword) {
  apply();
  const pki::Entries leaked = secret();
  world.change(R"({"allowedNamespaces":[{"name":"shop","prefixes":["shop."]}]})");
  world.kube.erase(kSecretKind, "shop", "api");
  EXPECT_EQ(apply(), "NotAllowed");
  EXPECT_TRUE(!logs_in(leaked) && logs_in(secret()));
  EXPECT_EQ(kafka.acls.size(), 2u);
}

TEST_F(Users, DoNotGetAwayByDroppingTheirFinalizer) {
  const std::size_t config_maps = world.kube.all(kube::kConfigMapKind).size();
  apply();
  Json object = user();
  object["metadata"].erase("finalizers");
  world.kube.put(kKafkaUserKind, object);
  // Nor while the cluster waits for something else.
  world.change(R"({"certificates":{"caSecretRef":{"name":"missing"}}})");
  remove();
  EXPECT_TRUE(has_nothing());
  EXPECT_EQ(world.kube.all(kube::kConfigMapKind).size(), config_maps);
}

TEST_F(Users, CannotCopyTheAdminToken) {
  apply(R"({"authentication":{"type":"ScramSha512","passwordSecretRef":{"name":"demo-admin"}}})", "kafka");
  EXPECT_TRUE(user("kafka").dump().contains("Secret demo-admin is managed by the operator"));
}

TEST(ManyUsers, AreLookedAtLessOften) {
  EXPECT_EQ(user_drift_interval(300), base::seconds(30));
  EXPECT_EQ(user_drift_interval(5000), base::seconds(500));
}

TEST_F(Users, TakeNeitherAnothersNameNorItsSecret) {
  apply();
  EXPECT_EQ(apply("{}", "all"), "Conflict");
  remove("all");
  EXPECT_TRUE(logs_in(secret()));
  remove();
  give("api", "of the database");
  EXPECT_EQ(apply(), "SecretTaken");
  EXPECT_EQ(secret(), (pki::Entries{{"password", "of the database"}}));
  EXPECT_EQ(apply(R"({"secret":{"name":"other"}})"), "Synced");
}

TEST_F(Users, GoWithTheirPasswordsFirst) {
  kill_at_every_write(
      [&] {
        apply();
        world.kube.erase(kKafkaUserKind, "shop", "api");
      },
      [&] {
        EXPECT_TRUE(kafka.passwords.empty() || kafka.acls.size() == 3);
        EXPECT_TRUE(user().is_object() || has_nothing());
      },
      [&] { EXPECT_TRUE(user().is_null() && has_nothing() && secret().empty()); });
}

TEST_F(Users, ThatGoMakeNothingAndWaitOnlyForAClusterThatIsThere) {
  apply();
  world.admin.is_silent = true;
  world.kube.erase(kSecretKind, "shop", "api");
  remove();
  EXPECT_EQ(reason(), "ClusterUnreachable");
  EXPECT_TRUE(secret().empty());
  world.delete_cluster();
  world.settle();
  EXPECT_TRUE(user().is_null());
}

TEST_F(Users, InTheOperatorsNamespaceAreDeletedWithoutItAndRevokedLater) {
  world.operator_namespace = "kafka";
  world.settle();
  kill_at_every_write([&] { put("{}", "kafka"); },
                      [&] {
                        world.kube.erase(kKafkaUserKind, "kafka", "api");
                        EXPECT_TRUE(user("kafka").is_null());
                      },
                      [&] {
                        remove("kafka");
                        EXPECT_TRUE(has_nothing());
                      });
}

TEST_F(Users, InTheOperatorsNamespaceAreRevokedAtOnceEvenIfTheClusterIsSuspended) {
  world.operator_namespace = "kafka";
  EXPECT_EQ(apply("{}", "kafka"), "Synced");
  EXPECT_EQ(apply("{}", "all"), "Conflict");
  remove("all");
  world.change(R"({"suspend":true})");
  const Json deleted = user("kafka");
  world.kube.erase(kKafkaUserKind, "kafka", "api");
  world.pass_over_user(deleted);
  EXPECT_TRUE(has_nothing());
}

TEST_F(Users, InTheOperatorsNamespaceWaitForTheRevocationWhenRenamed) {
  world.operator_namespace = "kafka";
  for (const char* type : {"ScramSha512", "External"}) {
    SCOPED_TRACE(type);
    ASSERT_EQ(apply("{}", "kafka"), "Synced");
    const std::size_t acls = kafka.acls.size();
    const Json deleted = user("kafka");
    world.kube.erase(kKafkaUserKind, "kafka", "api");
    Json spec = deleted["spec"];
    spec["authentication"]["type"] = type;
    world.kube.put(kKafkaUserKind,
                   {{"metadata", {{"name", "renamed"}, {"namespace", "kafka"}}}, {"spec", spec}});
    const auto renamed = [this] { return world.kube.find(kKafkaUserKind, "kafka", "renamed"); };
    world.pass_over_user(renamed());
    EXPECT_EQ(kube::find_condition(renamed(), "Ready")["reason"], "Conflict");
    world.pass_over_user(deleted);
    EXPECT_TRUE(has_nothing());
    world.pass_over_user(renamed());
    EXPECT_EQ(kube::find_condition(renamed(), "Ready")["reason"], "Synced");
    EXPECT_EQ(kafka.acls.size(), acls);
    world.kube.erase(kKafkaUserKind, "kafka", "renamed");
    world.settle();
    EXPECT_TRUE(has_nothing());
  }
}

TEST_F(Users, InTheOperatorsNamespaceLoseAnEarlierFinalizerEvenIfNoBrokerRuns) {
  apply("{}", "kafka");
  world.change(R"({"state":"Hibernated"})");
  world.operator_namespace = "kafka";
  world.settle();
  world.kube.erase(kKafkaUserKind, "kafka", "api");
  EXPECT_TRUE(user("kafka").is_null());
  world.change(R"({"state":null})");
  EXPECT_TRUE(has_nothing());
}

// The copy's namespace sorts before the original's, and the copy has the original's status and finalizer.
TEST_F(Users, RestoredIntoAnotherNamespaceLeaveTheOriginalAlone) {
  for (const bool names_namespace : {false, true}) {
    apply(names_namespace ? "{}" : R"({"clusterRef":{"namespace":null}})", "kafka");
    const auto passwords = kafka.passwords;
    Json copy = user("kafka");
    copy["metadata"]["namespace"] = "drill";
    world.kube.put(kKafkaUserKind, copy);
    copy = user("drill");
    copy["metadata"]["creationTimestamp"] = "2026-01-01T12:00:00Z";
    world.kube.put(kKafkaUserKind, copy);
    const int changes = world.admin.changes;
    world.settle();
    EXPECT_EQ(reason("kafka"), "Synced");
    EXPECT_EQ(reason("drill"), names_namespace ? "NotAllowed" : "ClusterNotFound");
    remove("drill");
    EXPECT_EQ(world.admin.changes, changes);
    EXPECT_EQ(kafka.passwords, passwords);
    remove("kafka");
  }
}

TEST_F(Users, DoNotComeBackByAViewOfThePast) {
  world.kube.keeps_history = true;
  apply();
  const std::size_t then = world.kube.history().size() - 1;
  remove();
  world.pass_on_old_view(then);
  EXPECT_TRUE(has_nothing() && secret().empty());
}

TEST_F(Users, MayOnlyReadTheTopicsOfAReadPrefix) {
  world.change(R"({"allowedNamespaces":[{"name":"shop","prefixes":["shop."],"readPrefixes":["billing."]}]})");
  const auto grant = [this](const std::string& type, const std::string& operation) {
    return apply(R"({"authorization":{"acls":[{"resource":{"name":"billing.events","type":")" + type +
                 R"("},"operations":[")" + operation + R"("]}]}})");
  };
  EXPECT_EQ(grant("Topic", "Delete"), "NotAllowed");
  EXPECT_EQ(grant("Topic", "All"), "NotAllowed");
  EXPECT_EQ(grant("Group", "Read"), "NotAllowed");
  EXPECT_EQ(grant("Topic", "DescribeConfigs"), "Synced");
  EXPECT_EQ(grant("Topic", "Read"), "Synced");
  EXPECT_EQ(kafka.acls.size(), 1U);
  world.change(R"({"allowedNamespaces":[{"name":"shop","prefixes":["shop."]}]})");
  EXPECT_TRUE(kafka.acls.empty());
}

TEST_F(Users, KeepTheirAclsUnderATighterLimitButGetNoMore) {
  apply();
  world.change(R"({"allowedNamespaces":[{"name":"shop","prefixes":["shop.","old."],"limits":{
      "operations":["Read"],"quotas":{"producerByteRate":"1Ki","consumerByteRate":2000}}}]})");
  EXPECT_TRUE(user().dump().contains("limits.quotas.producerByteRate")) << user();
  EXPECT_EQ(kafka.quotas.at({{"user", "shop.api"}}),
            (kafka::QuotaRates{
                {"producer_byte_rate", 1024}, {"consumer_byte_rate", 2000}, {"request_percentage", 50}}));
  EXPECT_EQ(kafka.acls.size(), 3U);
  EXPECT_TRUE(logs_in(secret()));
  EXPECT_EQ(apply(R"({"quotas":null,"authorization":{"acls":[
      {"resource":{"type":"Topic","name":"shop.a"},"operations":["Read","Delete"]}]}})"),
            "LimitExceeded");
  EXPECT_TRUE(user().dump().contains("limits.operations")) << user();
  apply(R"({"authorization":{"acls":[{"resource":{"type":"Topic","name":"shop.a"},"operations":["All"]}]}})");
  EXPECT_EQ(kafka.acls.size(), 1U);
}

TEST_F(Users, FixedMechanismsAllFollowThePasswordWhereverTheOperatorIsKilled) {
  kill_at_every_write(
      [&] {
        give("given", "other,first");
        apply(R"({"authentication":{"type":"ScramSha512","passwordSecretRef":{"name":"given","index":1},
            "mechanisms":["PLAIN","SCRAM-SHA-256","SCRAM-SHA-512"]}})");
        give("given", "other,second");
      },
      [] {},
      [&] {
        EXPECT_EQ(secret()["sasl.mechanism"], "SCRAM-SHA-256");
        give("given", "other");
        EXPECT_EQ(apply(), "NoPassword");
        EXPECT_EQ(kafka.passwords.size(), 2U);
        for (const auto& entry : kafka.passwords) EXPECT_EQ(entry.second, "second");
        remove();
      });
}

TEST_F(Users, PlainNeedsItsListenerAndRotatesWithOverlap) {
  EXPECT_EQ(apply(R"({"authentication":{"type":"ScramSha512","mechanisms":["PLAIN"]}})"), "NoListener");
  world.change(R"({"listeners":[{"name":"sasl","port":9092,"authentication":[{"type":"Plain"}]}]})");
  const std::string first = secret()["password"];
  ask_rotation("1");
  EXPECT_EQ(apply(), "Synced");
  EXPECT_EQ(secret()["sasl.mechanism"], "PLAIN");
  EXPECT_EQ(kafka.passwords.at({"shop.api", kafka::ScramMechanism::kSha512}), first);
  world.now_ms += kDayMs;
  apply();
  ASSERT_EQ(kafka.passwords.size(), 1U);
  EXPECT_EQ(kafka.passwords.begin()->second, secret()["password"]);
}

TEST_F(Users, KeyStoresChangeOnlyWithTheirContents) {
  apply(R"({"authentication":{"type":"MutualTLS"}})");
  EXPECT_FALSE(secret().contains("user.p12"));
  apply(R"({"secret":{"pkcs12":true}})");
  const pki::Entries first = secret();
  const int writes = world.kube.writes();
  world.restart();
  world.pass();
  EXPECT_EQ(world.kube.writes(), writes);
  ask_rotation("1");
  apply();
  for (const char* key : {"user.p12", "user.crt", "user.key"}) EXPECT_NE(secret().at(key), first.at(key));
  for (const char* key : {"user.password", "ca.p12", "ca.password"})
    EXPECT_EQ(secret().at(key), first.at(key));
  Json edited = world.kube.find(kSecretKind, "shop", "api");
  edited["data"].erase("ca.p12");
  world.kube.put(kSecretKind, edited);
  apply();
  EXPECT_FALSE(secret()["ca.p12"].empty());
  apply(R"({"secret":null})");
  EXPECT_FALSE(secret().contains("user.p12") || secret().contains("ca.p12"));
}

TEST_F(Users, WithAPasswordGetATrustStoreOnlyOnRequest) {
  apply();
  EXPECT_FALSE(secret().contains("ca.p12"));
  apply(R"({"secret":{"pkcs12":true}})");
  EXPECT_TRUE(secret().contains("ca.p12") && secret().contains("ca.password"));
}

}  // namespace
}  // namespace penstock::reconcile::users_test
