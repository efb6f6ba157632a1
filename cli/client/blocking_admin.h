// An admin client for a command that asks one thing after the other: each call returns with its answer.
//
// Threads: used by one. The client has a reactor on a thread of its own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/client/session.h"
#include "cli/framework/options.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

inline constexpr OptionSpec kBootstrapControllerOption = {
    "bootstrap-controller", "HOST:PORT",
    "Comma-separated list of controllers to connect to instead of brokers."};

// What DescribeCluster is asked for.
inline constexpr std::int8_t kEndpointsOfBrokers = 1;
inline constexpr std::int8_t kEndpointsOfControllers = 2;

class BlockingAdmin {
 public:
  // To the brokers of --bootstrap-server, or to the active one among those of --bootstrap-controller.
  // `client` has the rest. While `retiring` is the active one, it waits for the next.
  // ERRORS: kInvalidArgument; those of asking who is active.
  static base::Result<BlockingAdmin> open(const Options& options, AdminOptions client,
                                          kafka::NodeId retiring = kafka::kNoNode);
  // With --command-config. ERRORS: also those of admin_options_of().
  static base::Result<BlockingAdmin> open(const Options& options);
  BlockingAdmin(BlockingAdmin&&) noexcept;
  ~BlockingAdmin();

  // Another client, alike, for one node.
  BlockingAdmin at(kafka::Endpoint node) const;
  // The same by its id. ERRORS: kNotFound; those of nodes().
  base::Result<BlockingAdmin> at(std::int32_t id);

  const AdminOptions& options() const;

  // For making the tasks of run() and wait().
  kafka::AdminClient& operator*();
  kafka::AdminClient* operator->() { return &**this; }
  void run(aio::Task<> task);
  template <typename T>
  T wait(aio::Task<T> task) {
    std::optional<T> value;
    run(keep(std::move(task), value));
    return std::move(*value);
  }
  // The same; the error code of the whole answer is an error too.
  template <typename Response>
  base::Result<Response> answer(aio::Task<base::Result<Response>> task) {
    base::Result<Response> response = wait(std::move(task));
    if (!response || response->error_code == 0) return response;
    std::optional<std::string> message;
    if constexpr (requires { response->error_message; }) message = response->error_message;
    return base::fail(kafka::response_error(response->error_code, message));
  }

  bool is_at_controllers() const;
  // The brokers or the controllers, sorted by id.
  base::Result<kafka::DescribeClusterResponse> nodes(bool includes_fenced = false);

 private:
  struct Parts;
  BlockingAdmin(AdminOptions client, bool is_at_controllers);
  template <typename T>
  static aio::Task<> keep(aio::Task<T> task, std::optional<T>& value) {
    value.emplace(co_await std::move(task));
  }

  std::unique_ptr<Parts> parts_;
};

// BlockingAdmin::open() for a tool in which --command-config once had the name `former`, and still may.
base::Result<BlockingAdmin> open_with_former_option(const Options& options, std::string_view former);

}  // namespace penstock::cli
