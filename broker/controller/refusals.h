// Why something is refused, and the answer to a request that was not taken at all, for each kind of request.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "broker/metadata/controller_messages.h"
#include "kafka/error_codes.h"

namespace penstock::metadata {

// An error code with the text that goes with it.
struct Refused {
  kafka::ErrorCode code = kafka::ErrorCode::kNone;
  std::string message;
  explicit operator bool() const { return code != kafka::ErrorCode::kNone; }

  // Sets the error of an answer, or of a part of one; also where there is none.
  template <typename Result>
  void tell(Result& result) const {
    result.error_code = kafka::to_wire(code);
    result.error_message = *this ? std::optional(message) : std::nullopt;
  }
};

// `message` in place of the code's own. First the messages whose answer has one error code for all of it.
template <typename Request>
typename Request::Response refuse_all(const Request& /*request*/, kafka::ErrorCode code,
                                      std::string_view message = {}) {
  typename Request::Response response;
  response.error_code = kafka::to_wire(code);
  if constexpr (requires { response.error_message = std::string(); }) {
    if (!message.empty()) response.error_message = std::string(message);
  }
  return response;
}
kafka::CreateTopicsResponse refuse_all(const kafka::CreateTopicsRequest& request, kafka::ErrorCode code,
                                       std::string_view message = {});
kafka::DeleteTopicsResponse refuse_all(const kafka::DeleteTopicsRequest& request, kafka::ErrorCode code,
                                       std::string_view message = {});
kafka::CreatePartitionsResponse refuse_all(const kafka::CreatePartitionsRequest& request,
                                           kafka::ErrorCode code, std::string_view message = {});
kafka::IncrementalAlterConfigsResponse refuse_all(const kafka::IncrementalAlterConfigsRequest& request,
                                                  kafka::ErrorCode code, std::string_view message = {});
kafka::AlterConfigsResponse refuse_all(const kafka::AlterConfigsRequest& request, kafka::ErrorCode code,
                                       std::string_view message = {});
kafka::AlterClientQuotasResponse refuse_all(const kafka::AlterClientQuotasRequest& request,
                                            kafka::ErrorCode code, std::string_view message = {});
kafka::AlterUserScramCredentialsResponse refuse_all(const kafka::AlterUserScramCredentialsRequest& request,
                                                    kafka::ErrorCode code, std::string_view message = {});
kafka::CreateAclsResponse refuse_all(const kafka::CreateAclsRequest& request, kafka::ErrorCode code,
                                     std::string_view message = {});
kafka::DeleteAclsResponse refuse_all(const kafka::DeleteAclsRequest& request, kafka::ErrorCode code,
                                     std::string_view message = {});

// As Kafka answers when the records of one request are more than a batch has room for: none of it is done.
template <typename Request>
typename Request::Response refuse_too_large(const Request& request) {
  return refuse_all(request, kafka::ErrorCode::kPolicyViolation,
                    "Unable to perform excessively large batch operation.");
}

}  // namespace penstock::metadata
