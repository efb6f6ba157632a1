#include "broker/backup/commit_history.h"

#include <algorithm>
#include <utility>

namespace penstock::backup {

namespace {

constexpr std::size_t kThinnedCommitsMin = 4;

// Returns the memory that it has freed.
std::int64_t thin_older_half(std::vector<OffsetCommit>& commits) {
  std::int64_t freed = 0;
  std::vector<OffsetCommit> kept;
  const std::size_t half = commits.size() / 2;
  kept.reserve(commits.size() - (half / 2));
  for (std::size_t i = 0; i < commits.size(); ++i) {
    if (i >= half || i % 2 == 0) {
      kept.push_back(std::move(commits[i]));
    } else {
      freed += memory_of(commits[i]);
      kept.back().has_gap_after = true;
    }
  }
  commits = std::move(kept);
  return freed;
}

}  // namespace

std::int64_t memory_of(const OffsetCommit& commit) {
  return static_cast<std::int64_t>(sizeof commit + commit.metadata.size());
}

std::int64_t thin_commits(std::span<CommitSeries* const> all, std::int64_t bytes_max) {
  std::int64_t bytes = 0;
  for (const CommitSeries* series : all) {
    for (const OffsetCommit& commit : series->commits) bytes += memory_of(commit);
  }
  while (bytes > bytes_max) {
    std::size_t longest = 0;
    for (const CommitSeries* series : all) longest = std::max(longest, series->commits.size());
    if (longest < kThinnedCommitsMin) break;
    for (CommitSeries* series : all) {
      if (series->commits.size() >= std::max(longest / 2, kThinnedCommitsMin))
        bytes -= thin_older_half(series->commits);
    }
  }
  return bytes;
}

PastPosition position_at(const CommitSeries& series, const TransactionCut& cut) {
  const auto later = std::ranges::find_if_not(
      series.commits, [&](const OffsetCommit& commit) { return cut.includes(commit.marker); });
  // A mirror or a restore commits outside of transactions, and later than the application did.
  const auto is_transactional = [](const OffsetCommit& commit) { return commit.marker.producer_id >= 0; };
  if (later == series.commits.begin())
    return {.commit = nullptr,
            .is_exact = !series.has_gap_before && later != series.commits.end() && is_transactional(*later)};
  const OffsetCommit& last = *std::prev(later);
  const bool may_be_copied =
      !is_transactional(last) && std::any_of(later, series.commits.end(), is_transactional);
  return {.commit = &last, .is_exact = !last.has_gap_after && !may_be_copied};
}

}  // namespace penstock::backup
