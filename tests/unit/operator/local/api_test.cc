// What clients of the API are answered, without HTTP.
#include "operator/local/api.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::local::api_test {
namespace {

class ApiTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(objects_.create(kind("namespaces"), "", {{"metadata", {{"name", "default"}}}}, {}));
  }
  const Kind& kind(const std::string& resource) { return *kinds_.find_resource(resource); }
  void make(const std::string& name) {
    ASSERT_TRUE(objects_.create(kind("configmaps"), "default", {{"metadata", {{"name", name}}}}, {}));
  }
  ApiReply ask(const std::string& method, std::map<std::string, std::string> query) {
    ApiRequest request;
    request.method = method;
    request.path = "/api/v1/namespaces/default/configmaps";
    request.query = std::move(query);
    return api_.handle(request);
  }

  base::ManualClock clock_;
  base::SeededRandom random_{1};
  Store store_;
  Kinds kinds_;
  Objects objects_{store_, kinds_, clock_, random_};
  Api api_{objects_};
};

TEST_F(ApiTest, WhatChangesBetweenTwoPagesOfAListIsToldByAWatchFromThere) {
  for (const char* name : {"a", "b", "c"}) make(name);
  const Json first = Json::parse(ask("GET", {{"limit", "2"}}).body);
  ASSERT_EQ(first["items"].size(), 2u);
  ASSERT_TRUE(objects_.remove(kind("configmaps"), "default", "a", {}));
  const std::string next = first["metadata"]["continue"];
  const Json second = Json::parse(ask("GET", {{"limit", "2"}, {"continue", next}}).body);
  ASSERT_EQ(second["items"].size(), 1u);
  EXPECT_EQ(second["items"][0]["metadata"]["name"], "c");
  EXPECT_FALSE(second["metadata"].contains("continue"));
  const std::string version = second["metadata"]["resourceVersion"];
  EXPECT_EQ(first["metadata"]["resourceVersion"], version);
  const auto changes = store_.changes_since("configmaps", "", std::stoll(version));
  ASSERT_TRUE(changes);
  EXPECT_EQ(changes->size(), 1u);
  // Of a penstock-local that made them otherwise.
  EXPECT_EQ(ask("GET", {{"continue", "default/a"}}).status, 410);
}

TEST_F(ApiTest, ABodyIsReadLikeAManifest) {
  ApiRequest request;
  request.method = "POST";
  request.path = "/api/v1/namespaces/default/configmaps";
  request.content_type = "application/yaml";
  request.body = "metadata: {name: a}\nimmutable: no\nimmutable: yes\ndata:\n";
  request.query = {{"fieldValidation", "Strict"}};
  const ApiReply rejected = api_.handle(request);
  EXPECT_EQ(rejected.status, 400);
  EXPECT_TRUE(rejected.body.contains("line 3: duplicate key")) << rejected.body;
  request.query.clear();
  const ApiReply created = api_.handle(request);
  ASSERT_EQ(created.status, 201) << created.body;
  EXPECT_EQ(Json::parse(created.body)["immutable"], true);
  EXPECT_FALSE(Json::parse(created.body).contains("data"));
}

TEST_F(ApiTest, ServesTheOpenApiDocumentThatKubectlNeedsForAList) {
  ApiRequest request;
  request.method = "GET";
  request.path = "/openapi/v2";
  const ApiReply reply = api_.handle(request);
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, "");
}

// `kubectl create namespace shop`
TEST_F(ApiTest, ProtobufIsRefusedInWordsThatHelp) {
  ApiRequest request;
  request.method = "POST";
  request.path = "/api/v1/namespaces";
  request.content_type = "application/vnd.kubernetes.protobuf";
  request.body = std::string("k8s\0\n\x0f", 6);
  const ApiReply reply = api_.handle(request);
  EXPECT_EQ(reply.status, 415);
  const Json status = Json::parse(reply.body);
  EXPECT_EQ(status["reason"], "UnsupportedMediaType");
  EXPECT_EQ(status["code"], 415);
  EXPECT_TRUE(status["message"].get<std::string>().contains("kubectl apply"));
}

}  // namespace
}  // namespace penstock::local::api_test
