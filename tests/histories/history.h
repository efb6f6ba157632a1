// Runs the steps of a history against the real reconcilers. A failed check throws std::runtime_error.
#pragma once

#include "tests/histories/data_checks.h"
#include "tests/histories/model_replicas.h"
#include "tests/histories/settings_checks.h"
#include "tests/histories/status_checks.h"
#include "tests/histories/write_checks.h"

namespace penstock::histories {

class History {
 public:
  History();
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // A step does not let the operator work, unless it is `reconcile`, `crash` or `settle`.
  void run(const Words& step);
  // Follows the manual's advice until every resource is Ready.
  void repair();

  const Repository& repository() const { return repository_; }
  const std::vector<Words>& steps() const { return steps_; }
  // Returns the repository, the reasons and the records, which real brokers must match.
  Json observe();

 private:
  bool run_operator_step(const Words& step);
  bool run_outside_change(const Words& step);
  // Returns whether anything has changed.
  bool reconcile();
  void run_brokers();
  void settle();
  void advance(std::int64_t ms);
  void rebuild();

  World world_;
  ModelKafka model_{world_};
  ModelJobs jobs_{world_, model_};
  ModelReplicas replicas_{world_};
  WriteChecks write_checks_{world_};
  SettingsChecks settings_checks_{world_, model_};
  DataChecks data_checks_{world_, model_, jobs_};
  StatusChecks status_checks_{world_, model_, jobs_};
  Repository repository_{world_, [this](const Json& resource) {
                           data_checks_.on_delete(resource);
                           status_checks_.on_delete(resource);
                         }};
  std::vector<Words> steps_;
  Words remedy_;  // This is the advice of the last `settle`.
};

}  // namespace penstock::histories
