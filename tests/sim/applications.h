// Applications whose results show whether a restore or a promotion is right:
//
//   - A bank writes each transfer to both partitions of "transfers" in one transaction.
//   - The job "billing" writes one record to "invoices" for each record of "orders", exactly once.
//   - The job "counting" does the same from "clicks-repartition" to "counts", and purges its input.
//   - A table has its updates in the compacted topic "profiles".
//   - A connector writes numbered "rows", and then stores their count in "connect-offsets".
//
// Threads: one. Lifetime: never freed, because its tasks refer to it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/client.h"

namespace penstock::sim {

inline constexpr std::array<const char*, 8> kApplicationTopics = {
    "transfers", "orders", "invoices", "clicks-repartition", "counts", "profiles", "rows", "connect-offsets"};

struct ApplicationJob {
  const char* group;
  const char* input;
  const char* output;
  bool purges_input;
};
inline constexpr std::array<ApplicationJob, 2> kApplicationJobs = {
    {{"billing", "orders", "invoices", false}, {"counting", "clicks-repartition", "counts", true}}};

// This is what the applications know outside of any cluster.
struct ApplicationInputs {
  struct Update {
    std::int64_t time_ms = 0;
    std::int64_t key = 0;
  };

  bool has_fast_clock = false;  // Some debits are stamped 30 minutes ahead.
  bool uses_old_transactions = false;
  bool allows_purges = true;
  std::int64_t transfers = 0;
  std::int64_t rows = 0;
  std::vector<Update> updates{};  // The value of each is its index.
};

class Applications {
 public:
  // They use the three brokers from `first_broker` on. `inputs` outlives them.
  Applications(SimNetwork& network, ApplicationInputs& inputs, int first_broker = 1)
      : network_(network), inputs_(inputs), first_broker_(first_broker) {}

  void start();
  // The jobs process what is left of their input, and then end.
  void start_only_jobs();
  // The producers end after their current step, and each job at the end of its input.
  void stop() { is_stopping_ = true; }
  bool has_stopped() const { return producers_ == 0 && jobs_ == 0; }

 private:
  Client& add_client();
  aio::Task<> produce_number(Client& client, std::string topic, std::int64_t key, std::int64_t value);
  aio::Task<> run_bank(Client& client);
  aio::Task<> run_feed(Client& client, std::string topic);
  aio::Task<> run_table(Client& client);
  aio::Task<> run_connector(Client& client);
  aio::Task<> run_job(Client& client, ApplicationJob job);
  void start_jobs();

  SimNetwork& network_;
  ApplicationInputs& inputs_;
  const int first_broker_;
  std::vector<std::unique_ptr<Client>> clients_;
  bool is_stopping_ = false;
  int producers_ = 0;
  int jobs_ = 0;
};

}  // namespace penstock::sim
