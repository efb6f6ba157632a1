#include "operator/rebalance/planner/exchange_graph.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace penstock::planner {

ExchangeGraph::ExchangeGraph(const Placement& placement, Units& units)
    : placement_(placement),
      model_(units),
      brokers_(placement.brokers.size()),
      scratch_(brokers_.size()),
      present_(brokers_.size()),
      unoffered_(brokers_.size()),
      counts_(brokers_.size()),
      cell_of_(brokers_.size()) {
  reach_.fill(scratch_);
}

void ExchangeGraph::select(std::span<const BandedTopic> scope, std::int64_t steps_max) {
  scope_ = scope;
  steps_ = 0;
  steps_max_ = std::max<std::int64_t>(steps_max, 0);
  is_cut_short_ = false;
  is_built_ = false;
}

bool ExchangeGraph::shift(const Shift& request, std::vector<int>& loads) {
  request_ = &request;
  loads_ = &loads;
  for (bool has_moved = false;; has_moved = true) {
    bool has_source = false;
    bool has_sink = false;
    for (const int broker : request.members) {
      has_source |= is_source(broker);
      has_sink |= is_sink(broker);
    }
    if (!has_source || !has_sink) return has_moved;
    is_cut_short_ = steps_ > steps_max_ && model_.is_constrained();
    if (is_cut_short_) return has_moved;
    if (!is_built_) build();
    label_nodes();
    int nearest = kUnreached;
    for (const int broker : request.members) {
      if (is_sink(broker)) nearest = std::min(nearest, brokers_[broker].label);
    }
    if (nearest == kUnreached || (request.only_if_cheaper && nearest >= 0)) return has_moved;
    sink_cost_ = nearest & -kCostUnit;
    is_built_ = false;
    if (!apply_chains()) return has_moved;
  }
}

bool ExchangeGraph::is_source(int broker) const { return (*loads_)[broker] > request_->source_above; }

bool ExchangeGraph::is_sink(int broker) const { return (*loads_)[broker] < request_->sink_below; }

void ExchangeGraph::build() {
  units_.clear();
  cells_.clear();
  cached_reach_.clear();
  groups_.resize(scope_.size(), {.omitted = scratch_});
  for (std::size_t i = 0; i < scope_.size(); ++i) build_group(scope_[i], static_cast<int>(i));
  steps_ += std::ssize(units_);
  is_built_ = true;
}

void ExchangeGraph::build_group(const BandedTopic& topic, int index) {
  const PlacedTopic& range = placement_.topics[topic.topic];
  present_.clear();
  for (int partition = range.begin; partition < range.end; ++partition) {
    for (const int broker : model_.brokers_of(partition)) {
      ++counts_[broker];
      present_.insert(broker);
      cell_of_[broker] = -1;
    }
  }
  Group& group = groups_[index];
  group.begin = static_cast<int>(cells_.size());
  group.omitted.clear();
  for (const Band& band : topic.bands) {
    // An omitted cell has no counter, so it must be able to take either one unit or any number.
    const bool omits_empty = band.high <= 1 || band.high == Band::kUnbounded;
    if (omits_empty && band.high > 0) group.omitted.unite(band.members);
    scratch_.assign(band.members);
    if (omits_empty) scratch_.intersect(present_);
    for (const int broker : scratch_) {
      const auto first = static_cast<int>(units_.size());
      cell_of_[broker] = static_cast<int>(cells_.size());
      cells_.push_back({&band.members, band.low, band.high, index, broker, counts_[broker], first, first});
      units_.resize(units_.size() + counts_[broker]);
      if (counts_[broker] < kCachedUnitsMin) continue;
      cells_.back().reach = static_cast<int>(cached_reach_.size());
      cached_reach_.emplace_back().fill(BrokerSet(brokers_.size()));
    }
  }
  group.end = static_cast<int>(cells_.size());
  group.omitted.subtract(present_);
  for (int partition = range.begin; partition < range.end; ++partition) {
    const bool is_movable = model_.is_movable(partition);
    for (const int broker : model_.brokers_of(partition)) {
      counts_[broker] = 0;
      if (!is_movable || cell_of_[broker] < 0) continue;
      Cell& cell = cells_[cell_of_[broker]];
      units_[cell.end++] = {model_.rank(partition, broker), partition};
      if (cell.reach >= 0) add_destinations(partition, broker, cached_reach_[cell.reach]);
    }
  }
}

BrokerSet& ExchangeGraph::set_for(std::map<int, BrokerSet>& sets, int label) const {
  return sets.try_emplace(label, brokers_.size()).first->second;
}

void ExchangeGraph::label_nodes() {
  for (Cell& cell : cells_) cell.label = kUnreached;
  for (BrokerNode& broker : brokers_) broker.label = kUnreached;
  for (auto& [label, brokers] : offered_) brokers.clear();
  for (const int broker : request_->members) {
    if (is_source(broker)) lower_broker(broker, 0);
  }
  // Sweeping topic by topic reads memory in order, which is several times faster than one global queue.
  while (std::exchange(has_lowered_broker_, false)) {
    for (const Group& group : groups_) label_cells(group);
    steps_ += 1 + std::ssize(cells_) / kCellsPerStep;
  }
}

void ExchangeGraph::label_cells(const Group& group) {
  if (group.end - group.begin > kSmallGroupCellsMax) {
    for (auto& [label, brokers] : offered_cells_) brokers.clear();
    present_.clear();
    for (int index = group.begin; index < group.end; ++index) {
      present_.insert(cells_[index].broker);
      cell_of_[cells_[index].broker] = index;
    }
  }
  for (int index = group.begin; index < group.end; ++index) {
    const Cell& cell = cells_[index];
    const int label = brokers_[cell.broker].label;
    if (label < cell.label - 1 && cell.count > cell.low) lower_cell(index, label + 1);
  }
  for (; !queue_.empty(); queue_.pop_front()) {
    Cell& cell = cells_[queue_.front()];
    cell.is_queued = false;
    if ((cell.label & (kCostUnit - 1)) < kHopsMax) scan_cell(cell);
  }
}

void ExchangeGraph::lower_broker(int broker, int label) {
  if (label >= brokers_[broker].label || !request_->members.contains(broker)) return;
  brokers_[broker].label = label;
  has_lowered_broker_ = true;
}

void ExchangeGraph::lower_cell(int index, int label) {
  Cell& cell = cells_[index];
  if (label >= cell.label) return;
  cell.label = label;
  if (!std::exchange(cell.is_queued, true)) queue_.push_back(index);
}

void ExchangeGraph::lower_cells(const Group& group, const BrokerSet& reached, int label) {
  if (group.end - group.begin > kSmallGroupCellsMax) {
    BrokerSet& offered = set_for(offered_cells_, label);
    unoffered_.assign(reached);
    unoffered_.subtract(offered);
    unoffered_.intersect(present_);
    offered.unite(reached);
    for (const int broker : unoffered_) lower_cell(cell_of_[broker], label);
    return;
  }
  for (int index = group.begin; index < group.end; ++index) {
    if (label < cells_[index].label && reached.contains(cells_[index].broker)) lower_cell(index, label);
  }
}

void ExchangeGraph::add_destinations(int partition, int from, ByCost& out) {
  model_.destinations(partition, from, scratch_);
  const std::span<const int> homes = model_.homes_of(partition);
  const int to_home = holds(homes, from) ? 1 : 0;
  for (const int home : homes) {
    if (scratch_.contains(home)) out[to_home].insert(home);
  }
  out[to_home + 1].unite(scratch_);
}

const ExchangeGraph::ByCost& ExchangeGraph::destinations_of(const Cell& cell) {
  if (cell.reach >= 0) return cached_reach_[cell.reach];
  for (BrokerSet& brokers : reach_) brokers.clear();
  for (int i = cell.next; i < cell.end; ++i) add_destinations(units_[i].partition, cell.broker, reach_);
  return reach_;
}

void ExchangeGraph::scan_cell(const Cell& cell) {
  steps_ += cell.reach >= 0 ? 1 : 1 + cell.end - cell.next;
  if (cell.count < cell.high) lower_broker(cell.broker, cell.label + 1);
  const ByCost& destinations = destinations_of(cell);
  const Group& group = groups_[cell.group];
  for (int cost = -1; cost <= 1; ++cost) {
    BrokerSet& reached = scratch_;
    reached.assign(destinations[cost + 1]);
    reached.intersect(*cell.band);
    if (reached.empty()) continue;
    const int label = cell.label + cost * kCostUnit + 1;
    lower_cells(group, reached, label);
    BrokerSet& offered = set_for(offered_, label + 1);
    reached.intersect(group.omitted);
    reached.subtract(offered);
    offered.unite(reached);
    for (const int broker : reached) lower_broker(broker, label + 1);
  }
}

bool ExchangeGraph::is_nearest_sink(int broker) const {
  return is_sink(broker) && (brokers_[broker].label & -kCostUnit) == sink_cost_;
}

// Closes the nodes that are too many arcs away to lead to a sink, and lists each broker's remaining cells.
void ExchangeGraph::open_nodes() {
  const auto hops_of = [](int label) { return label & (kCostUnit - 1); };
  int sink_hops = 0;
  for (const int broker : request_->members) {
    if (is_nearest_sink(broker)) sink_hops = std::max(sink_hops, hops_of(brokers_[broker].label));
  }
  for (auto& [label, brokers] : open_) brokers.clear();
  for (const int broker : request_->members) {
    BrokerNode& node = brokers_[broker];
    node.cells.clear();
    node.next = 0;
    node.is_sorted = false;
    if (is_nearest_sink(broker) || hops_of(node.label) < sink_hops) set_for(open_, node.label).insert(broker);
  }
  for (std::size_t index = 0; index < cells_.size(); ++index) {
    Cell& cell = cells_[index];
    cell.is_exhausted = hops_of(cell.label) >= sink_hops;
    BrokerNode& node = brokers_[cell.broker];
    // From its broker, a chain needs at least two more arcs after this cell.
    if (cell.label - 1 != node.label || hops_of(cell.label) + 2 > sink_hops || cell.next == cell.end)
      continue;
    if (cell.count <= cell.low) continue;
    const auto first =
        std::ranges::min_element(units_.begin() + cell.next, units_.begin() + cell.end, {}, &Unit::rank);
    node.cells.emplace_back(first->rank, static_cast<int>(index));
  }
}

bool ExchangeGraph::apply_chains() {
  open_nodes();
  BrokerSet sources(brokers_.size());
  for (const int broker : request_->members) {
    if (brokers_[broker].label == 0) sources.insert(broker);
  }
  // The sources take turns, so that they share the sinks and the smallest partitions.
  bool has_moved = false;
  while (!sources.empty()) {
    for (const int broker : sources) {
      if (is_source(broker) && extend_from_broker(broker)) {
        --(*loads_)[broker];
        has_moved = true;
      } else {
        sources.erase(broker);
      }
    }
    bool has_sink = false;
    for (const int broker : request_->members) has_sink |= is_nearest_sink(broker);
    if (!has_sink) break;
  }
  return has_moved;
}

void ExchangeGraph::sort_units(Cell& cell) {
  if (std::exchange(cell.is_sorted, true)) return;
  std::sort(units_.begin() + cell.next, units_.begin() + cell.end, [](const Unit& a, const Unit& b) {
    return std::tie(a.rank, a.partition) < std::tie(b.rank, b.partition);
  });
}

bool ExchangeGraph::extend_from_broker(int broker) {
  BrokerNode& node = brokers_[broker];
  if (is_nearest_sink(broker)) {
    if (!commit_chain()) return false;
    ++(*loads_)[broker];
    return true;
  }
  if (!std::exchange(node.is_sorted, true)) std::sort(node.cells.begin(), node.cells.end());
  for (; node.next < node.cells.size(); ++node.next) {
    Cell& cell = cells_[node.cells[node.next].second];
    if (cell.count <= cell.low || !extend_from_cell(cell)) continue;
    --cell.count;
    return true;
  }
  set_for(open_, node.label).erase(broker);
  return false;
}

bool ExchangeGraph::extend_from_cell(Cell& cell) {
  if (cell.is_exhausted) return false;
  if (cell.count < cell.high && brokers_[cell.broker].label == cell.label + 1 &&
      extend_from_broker(cell.broker)) {
    ++cell.count;
    return true;
  }
  if (frames_.size() <= chain_.size()) frames_.push_back({reach_, scratch_, scratch_});
  Frame& frame = frames_[chain_.size()];
  steps_ += 1 + (groups_[cell.group].end - groups_[cell.group].begin) / (2 * kCellsPerStep);
  if (cell.next < cell.end && find_next_nodes(cell, frame.on_shortest_chain)) {
    sort_units(cell);
    while (cell.next < cell.end) {
      if (extend_with_unit(cell, units_[cell.next++].partition, frame)) return true;
    }
  }
  cell.is_exhausted = true;
  return false;
}

bool ExchangeGraph::find_next_nodes(const Cell& cell, ByCost& out) const {
  const Group& group = groups_[cell.group];
  for (int cost = -1; cost <= 1; ++cost) {
    BrokerSet& next = out[cost + 1];
    const auto open = open_.find(cell.label + cost * kCostUnit + 2);
    next.clear();
    if (open != open_.end()) next.assign(open->second);
    next.intersect(group.omitted);
  }
  for (int index = group.begin; index < group.end; ++index) {
    const Cell& other = cells_[index];
    if (other.is_exhausted) continue;
    const int cost = other.label - cell.label - 1;
    if (cost == -kCostUnit || cost == 0 || cost == kCostUnit) out[cost / kCostUnit + 1].insert(other.broker);
  }
  for (BrokerSet& next : out) next.intersect(*cell.band);
  return !out[0].empty() || !out[1].empty() || !out[2].empty();
}

bool ExchangeGraph::extend_with_unit(const Cell& cell, int partition, Frame& frame) {
  const std::span<const int> homes = model_.homes_of(partition);
  const int to_home = holds(homes, cell.broker) ? 1 : 0;
  frame.candidates.assign(frame.on_shortest_chain[to_home + 1]);
  for (const int home : homes) {
    frame.candidates.erase(home);
    if (frame.on_shortest_chain[to_home].contains(home)) frame.candidates.insert(home);
  }
  if (frame.candidates.empty()) return false;
  model_.destinations(partition, cell.broker, frame.allowed);
  frame.candidates.intersect(frame.allowed);
  while (!frame.candidates.empty()) {
    // Each unit tries the brokers in its own order, so that no two brokers end up with the same partitions.
    const std::uint32_t hash = mix(placement_.partitions[partition].hash, cell.broker);
    const int to = frame.candidates.nth(static_cast<int>(hash % frame.candidates.size()));
    chain_.push_back({partition, cell.broker, to});
    const bool is_done = extend_into(groups_[cell.group], to);
    chain_.pop_back();
    if (is_done) return true;
    frame.candidates.erase(to);
    frame.on_shortest_chain[to_home + (holds(homes, to) ? 0 : 1)].erase(to);
  }
  return false;
}

bool ExchangeGraph::extend_into(Group& group, int broker) {
  if (group.omitted.contains(broker)) {
    if (!extend_from_broker(broker)) return false;
    for (const Band& band : scope_[&group - groups_.data()].bands) {
      if (band.high == 1 && band.members.contains(broker)) group.omitted.erase(broker);
    }
    return true;
  }
  for (int index = group.begin; index < group.end; ++index) {
    if (cells_[index].broker == broker) return extend_from_cell(cells_[index]);
  }
  return false;
}

bool ExchangeGraph::commit_chain() {
  for (std::size_t done = 0; done < chain_.size(); ++done) {
    const Step& step = chain_[done];
    // Two steps that copy to the same broker may each fit its disk, but not together.
    if (done > 0) model_.destinations(step.partition, step.from, scratch_);
    if (done > 0 && !scratch_.contains(step.to)) {
      while (done-- > 0) model_.move(chain_[done].partition, chain_[done].to, chain_[done].from);
      return false;
    }
    model_.move(step.partition, step.from, step.to);
  }
  return true;
}

}  // namespace penstock::planner
