// Shifts load between brokers along the cheapest chains of moves. It is internal to the planner.
//
// A unit is a replica or a preferred leadership. A chain such as "partition 1 from A to B, partition 2 from B
// to C" shifts one unit from A to C, even if no single move can. Its cost is the change in the number of
// units that are not on a home broker, which for replicas is the number of copies. Because only cheapest
// chains are used, the units always reach their current counts at the lowest possible cost.
//
// The nodes of the graph are brokers and cells. A cell holds the units of one topic on one broker. Each phase
// labels the nodes with their distance from the overloaded brokers (Bellman-Ford), and then applies as many
// shortest chains as it can find (Dinic).
//
// Lifetime: a graph refers to its units, which only it may change while a scope is selected.
// Threads: one thread.
// Bounds: memory is linear in the number of units. A chain has at most kHopsMax arcs. Once disk space
// or traffic has ruled out a move, no phase starts after the scope has used its steps.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "operator/rebalance/planner/broker_set.h"
#include "operator/rebalance/planner/placement.h"

namespace penstock::planner {

// The things to balance. A unit is identified by the index of its partition and by its broker.
class Units {
 public:
  virtual ~Units() = default;
  virtual std::span<const int> brokers_of(int partition) const = 0;
  // Returns the brokers on which a unit of the partition costs nothing.
  virtual std::span<const int> homes_of(int partition) const = 0;
  virtual bool is_movable(int partition) const = 0;
  // Sets `out` to the active brokers that can take the unit.
  virtual void destinations(int partition, int from, BrokerSet& out) = 0;
  // Among equally cheap chains, units with a lower rank move first.
  virtual std::uint64_t rank(int partition, int from) const = 0;
  virtual void move(int partition, int from, int to) = 0;
  // Returns whether disk space or traffic has ruled out a move.
  virtual bool is_constrained() const = 0;
};

// Brokers among which the units of a topic may move, as long as each keeps between `low` and `high` of them.
struct Band {
  static constexpr int kUnbounded = std::numeric_limits<int>::max();

  BrokerSet members;
  int low = 0;
  int high = kUnbounded;
};

struct BandedTopic {
  int topic = 0;
  std::vector<Band> bands;
};

class ExchangeGraph {
 public:
  // A request to shift units from members with a load above `source_above` to those below `sink_below`.
  struct Shift {
    const BrokerSet& members;
    int source_above = 0;
    int sink_below = 0;
    bool only_if_cheaper = false;  // Only chains that lower the cost are applied.
  };

  ExchangeGraph(const Placement& placement, Units& units);

  // Selects the topics whose units may move. `scope` must stay valid until the next call. The first
  // phase runs whatever `steps_max` is.
  void select(std::span<const BandedTopic> scope, std::int64_t steps_max);

  // Returns the work since select(). A step is about the time to look up the destinations of one unit.
  std::int64_t steps() const { return steps_; }
  // Returns whether shift() has stopped at the step limit since select().
  bool is_cut_short() const { return is_cut_short_; }

  // Applies chains until no source can reach a sink, updates `loads`, and returns whether anything moved.
  bool shift(const Shift& request, std::vector<int>& loads);

  // Returns whether the sources can reach a broker. REQUIRES: shift() has left both sources and sinks,
  // and was not cut short.
  bool is_reachable(int broker) const { return brokers_[broker].label != kUnreached; }

 private:
  // A label is the cost of a chain times kCostUnit, plus its number of arcs. Preferring fewer arcs rules out
  // shortcuts, which keeps several moves of one partition in a chain compatible with its rack limits.
  static constexpr int kCostUnit = 1024;
  static constexpr int kHopsMax = 1000;
  // The destinations of larger cells are collected while the partitions are read in order anyway.
  static constexpr int kCachedUnitsMin = 16;
  // Groups with more cells remember the labels that their cells have been offered.
  static constexpr int kSmallGroupCellsMax = 16;
  // A pass that only reads labels visits this many cells in one step.
  static constexpr int kCellsPerStep = 16;
  static constexpr int kUnreached = std::numeric_limits<int>::max();

  struct Unit {
    std::uint64_t rank = 0;
    int partition = 0;
  };
  struct Cell {
    const BrokerSet* band = nullptr;
    int low = 0;
    int high = 0;
    int group = 0;
    int broker = 0;
    int count = 0;  // It includes the units that cannot move.
    int next = 0;   // The movable units that this phase has not yet tried are [next, end) of `units_`.
    int end = 0;
    int label = kUnreached;
    int reach = -1;  // The index of its destinations in `cached_reach_`, if they are cached.
    bool is_queued = false;
    bool is_sorted = false;
    bool is_exhausted = false;
  };
  // The cells of one topic are [begin, end) of `cells_`. Most empty cells are omitted, and an arc into one
  // leads straight to its broker.
  struct Group {
    int begin = 0;
    int end = 0;
    BrokerSet omitted;  // The brokers whose cell is omitted and can take a unit.
  };
  struct BrokerNode {
    std::vector<std::pair<std::uint64_t, int>> cells;  // The cells that chains may enter, with their ranks.
    std::size_t next = 0;
    int label = kUnreached;
    bool is_sorted = false;
  };
  struct Step {
    int partition = 0;
    int from = 0;
    int to = 0;
  };
  // The destinations of a cell's units, for the costs -1, 0 and 1.
  using ByCost = std::array<BrokerSet, 3>;
  struct Frame {
    ByCost on_shortest_chain;
    BrokerSet allowed;
    BrokerSet candidates;
  };

  void build();
  void build_group(const BandedTopic& topic, int index);

  void label_nodes();
  void label_cells(const Group& group);
  void lower_broker(int broker, int label);
  void lower_cell(int index, int label);
  void add_destinations(int partition, int from, ByCost& out);
  const ByCost& destinations_of(const Cell& cell);
  void lower_cells(const Group& group, const BrokerSet& reached, int label);
  void scan_cell(const Cell& cell);
  BrokerSet& set_for(std::map<int, BrokerSet>& sets, int label) const;

  bool is_source(int broker) const;
  bool is_sink(int broker) const;
  bool is_nearest_sink(int broker) const;
  void open_nodes();
  bool apply_chains();
  void sort_units(Cell& cell);
  bool extend_from_broker(int broker);
  bool extend_from_cell(Cell& cell);
  bool find_next_nodes(const Cell& cell, ByCost& out) const;
  bool extend_with_unit(const Cell& cell, int partition, Frame& frame);
  bool extend_into(Group& group, int broker);
  bool commit_chain();

  const Placement& placement_;
  Units& model_;
  std::span<const BandedTopic> scope_;
  std::int64_t steps_ = 0;
  std::int64_t steps_max_ = 0;
  bool is_cut_short_ = false;
  bool is_built_ = false;
  std::vector<Unit> units_;
  std::vector<Cell> cells_;
  std::vector<Group> groups_;
  std::vector<BrokerNode> brokers_;
  std::vector<ByCost> cached_reach_;

  // These describe the current phase.
  const Shift* request_ = nullptr;
  std::vector<int>* loads_ = nullptr;
  int sink_cost_ = 0;
  bool has_lowered_broker_ = false;
  std::deque<int> queue_;             // The cells whose label has fallen since they were scanned.
  std::map<int, BrokerSet> offered_;  // The brokers that have already been offered each label.
  std::map<int, BrokerSet>
      offered_cells_;              // The cells of the current group that have been offered each label.
  std::map<int, BrokerSet> open_;  // The brokers with each label that may still lead to a sink.
  std::vector<Step> chain_;

  // These only avoid allocations.
  std::deque<Frame> frames_;
  ByCost reach_;
  BrokerSet scratch_;
  BrokerSet present_;
  BrokerSet unoffered_;
  std::vector<int> counts_;
  std::vector<int> cell_of_;
};

}  // namespace penstock::planner
