// What the scenarios share.
//
// Threads: one.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/cluster.h"
#include "tests/sim/scenarios.h"

namespace penstock::sim {

inline constexpr int kRounds = 6;

// A disk that is quick in most seeds, slow in some.
aio::SimScheduler::Options speed_of(std::uint64_t seed);
Outcome outcome_of(Cluster& cluster, int faults);
// Reports a violation unless the condition becomes true within `limit` of simulated time.
void expect_within(Cluster& cluster, const std::function<bool()>& condition, base::Duration limit,
                   const std::string& what);
// Repeats the request until it succeeds.
aio::Task<> change_config(Client& client, metadata::ResourceType type, std::string resource_name,
                          std::string name, std::string value);
// For all brokers, and so for all topics that do not say otherwise. Asks until it is done.
aio::Task<> change_default(Client& client, std::string name, std::string value);
aio::Task<> change_retention(Client& client, std::int64_t ms);

// Those that have a file of their own.
Outcome run_age(std::uint64_t seed);
Outcome run_backup_outcomes(std::uint64_t seed);
Outcome run_backups(std::uint64_t seed);
Outcome run_busy(std::uint64_t seed);
Outcome run_isr(std::uint64_t seed);
Outcome run_deaths(std::uint64_t seed);
Outcome run_demotions(std::uint64_t seed);
Outcome run_disks(std::uint64_t seed);
Outcome run_files(std::uint64_t seed);
Outcome run_flips(std::uint64_t seed);
Outcome run_groups(std::uint64_t seed);
Outcome run_growth(std::uint64_t seed);
Outcome run_load(std::uint64_t seed);
Outcome run_scale(std::uint64_t seed);
Outcome run_membership(std::uint64_t seed);
Outcome run_mirror(std::uint64_t seed);
Outcome run_mirror_outcomes(std::uint64_t seed);
Outcome run_outages(std::uint64_t seed);
Outcome run_refetch(std::uint64_t seed);
Outcome run_rot(std::uint64_t seed);
Outcome run_throttles(std::uint64_t seed);
Outcome run_tiered(std::uint64_t seed);
Outcome run_tiered_age(std::uint64_t seed);
Outcome run_tiered_unclean(std::uint64_t seed);
Outcome run_transactions(std::uint64_t seed);
Outcome run_year(std::uint64_t seed);

}  // namespace penstock::sim
