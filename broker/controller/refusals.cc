#include "broker/controller/refusals.h"

#include <set>
#include <string>

namespace penstock::metadata {

namespace {

std::string text_of(kafka::ErrorCode code, std::string_view message) {
  return std::string(message.empty() ? kafka::error_message(code) : message);
}

}  // namespace

kafka::CreateTopicsResponse refuse_all(const kafka::CreateTopicsRequest& request, kafka::ErrorCode code,
                                       std::string_view message) {
  kafka::CreateTopicsResponse response;
  for (const auto& topic : request.topics) {
    kafka::CreateTopicsResponse::CreatableTopicResult result;
    result.name = topic.name;
    result.error_code = kafka::to_wire(code);
    result.error_message = text_of(code, message);
    result.configs.reset();
    response.topics.push_back(std::move(result));
  }
  return response;
}

kafka::DeleteTopicsResponse refuse_all(const kafka::DeleteTopicsRequest& request, kafka::ErrorCode code,
                                       std::string_view message) {
  kafka::DeleteTopicsResponse response;
  const auto add = [&](const std::optional<std::string>& name, const base::Uuid& id) {
    kafka::DeleteTopicsResponse::DeletableTopicResult result;
    result.name = name;
    result.topic_id = id;
    result.error_code = kafka::to_wire(code);
    result.error_message = text_of(code, message);
    response.responses.push_back(std::move(result));
  };
  for (const auto& topic : request.topics) add(topic.name, topic.topic_id);
  for (const auto& name : request.topic_names) add(name, {});
  return response;
}

kafka::CreatePartitionsResponse refuse_all(const kafka::CreatePartitionsRequest& request,
                                           kafka::ErrorCode code, std::string_view message) {
  kafka::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) {
    kafka::CreatePartitionsResponse::CreatePartitionsTopicResult result;
    result.name = topic.name;
    result.error_code = kafka::to_wire(code);
    result.error_message = text_of(code, message);
    response.results.push_back(std::move(result));
  }
  return response;
}

namespace {

template <typename Response, typename Request>
Response refuse_resources(const Request& request, kafka::ErrorCode code, std::string_view message) {
  Response response;
  for (const auto& resource : request.resources) {
    auto& result = response.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_code = kafka::to_wire(code);
    result.error_message = text_of(code, message);
  }
  return response;
}

}  // namespace

kafka::IncrementalAlterConfigsResponse refuse_all(const kafka::IncrementalAlterConfigsRequest& request,
                                                  kafka::ErrorCode code, std::string_view message) {
  return refuse_resources<kafka::IncrementalAlterConfigsResponse>(request, code, message);
}

kafka::AlterConfigsResponse refuse_all(const kafka::AlterConfigsRequest& request, kafka::ErrorCode code,
                                       std::string_view message) {
  return refuse_resources<kafka::AlterConfigsResponse>(request, code, message);
}

kafka::AlterClientQuotasResponse refuse_all(const kafka::AlterClientQuotasRequest& request,
                                            kafka::ErrorCode code, std::string_view message) {
  const Refused refused{code, text_of(code, message)};
  kafka::AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) {
    auto& result = response.entries.emplace_back();
    refused.tell(result);
    for (const auto& part : entry.entity) result.entity.push_back({part.entity_type, part.entity_name});
  }
  return response;
}

kafka::AlterUserScramCredentialsResponse refuse_all(const kafka::AlterUserScramCredentialsRequest& request,
                                                    kafka::ErrorCode code, std::string_view message) {
  const Refused refused{code, text_of(code, message)};
  kafka::AlterUserScramCredentialsResponse response;
  std::set<std::string_view> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  for (const std::string_view user : users) {
    response.results.push_back({.user = std::string(user)});
    refused.tell(response.results.back());
  }
  return response;
}

kafka::CreateAclsResponse refuse_all(const kafka::CreateAclsRequest& request, kafka::ErrorCode code,
                                     std::string_view message) {
  const Refused refused{code, text_of(code, message)};
  kafka::CreateAclsResponse response;
  response.results.resize(request.creations.size());
  for (auto& result : response.results) refused.tell(result);
  return response;
}

kafka::DeleteAclsResponse refuse_all(const kafka::DeleteAclsRequest& request, kafka::ErrorCode code,
                                     std::string_view message) {
  const Refused refused{code, text_of(code, message)};
  kafka::DeleteAclsResponse response;
  response.filter_results.resize(request.filters.size());
  for (auto& result : response.filter_results) refused.tell(result);
  return response;
}

}  // namespace penstock::metadata
