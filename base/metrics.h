// Counters, gauges and histograms, each defined where it happens, in one line at namespace scope of a .cc
// file:
//
//   base::Counter removed("penstock_log_segments_removed_total", "Segments that retention has removed.");
//   ...
//   removed.add();
//
// They belong to the process and are all in metrics_text(), which the admin port serves. A value that one
// object has and can be asked for is a Family, and is written to an Exposition at each scrape. Either way it
// is in metrics_table(), which is the list in docs/reference/metrics.md.
//
// Threads: any; relaxed atomics, so a write costs a nanosecond or two.
// Lifetime: static storage, never destroyed before the program ends. Names and labels are string literals.
// Format: Prometheus' text format, version 0.0.4.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::base {

class Metric {
 public:
  Metric(const Metric&) = delete;
  Metric& operator=(const Metric&) = delete;

 protected:
  // `name` may end in labels: penstock_log_failures_total{kind="read"}. Of one name, all have the same help.
  Metric(std::string_view name, std::string_view help, std::string_view type, std::string_view labels = {});
  ~Metric() = default;

 private:
  friend std::string metrics_text();
  friend std::string metrics_table();
  friend class Exposition;
  static std::vector<const Metric*> all();  // By name.
  virtual void append(std::string& out) const = 0;

 protected:
  const std::string_view name_;
  const std::string_view labels_;  // Names of those that are not in name_: "topic,partition".

 private:
  const std::string_view help_;
  const std::string_view type_;
  Metric* const next_;
};

// Only grows; its name ends in _total.
class Counter final : public Metric {
 public:
  Counter(std::string_view name, std::string_view help) : Metric(name, help, "counter") {}
  void add(std::uint64_t count = 1) { value_.fetch_add(count, std::memory_order_relaxed); }
  std::uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  void append(std::string& out) const override;
  std::atomic<std::uint64_t> value_ = 0;
};

// Counters of one name that differ in the value of one label, such as the API of a request.
class CounterArray final : public Metric {
 public:
  static constexpr std::size_t kSizeMax = 128;
  using NameOf = std::string_view (*)(std::size_t index);

  CounterArray(std::string_view name, std::string_view help, std::string_view label, NameOf name_of)
      : Metric(name, help, "counter", label), name_of_(name_of) {}
  // What is past kSizeMax is not counted.
  void add(std::size_t index) {
    if (index < kSizeMax) values_[index].fetch_add(1, std::memory_order_relaxed);
  }

 private:
  void append(std::string& out) const override;  // Only what has been counted.
  const NameOf name_of_;
  std::array<std::atomic<std::uint64_t>, kSizeMax> values_{};
};

class Gauge final : public Metric {
 public:
  Gauge(std::string_view name, std::string_view help) : Metric(name, help, "gauge") {}
  void set(std::int64_t value) { value_.store(value, std::memory_order_relaxed); }
  void add(std::int64_t change) { value_.fetch_add(change, std::memory_order_relaxed); }
  std::int64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  void append(std::string& out) const override;
  std::atomic<std::int64_t> value_ = 0;
};

// How long something took; its name ends in _seconds. Buckets end at 1 ms, 2 ms, 4 ms, ... 16 s.
class Histogram final : public Metric {
 public:
  Histogram(std::string_view name, std::string_view help) : Metric(name, help, "histogram") {}
  void observe(std::chrono::nanoseconds time, std::uint64_t times = 1);
  std::uint64_t count() const;

 private:
  static constexpr std::size_t kBuckets = 15;  // And one for what took longer.
  void append(std::string& out) const override;
  std::array<std::atomic<std::uint64_t>, kBuckets + 1> buckets_{};
  std::atomic<std::uint64_t> sum_ns_ = 0;
};

// A metric that keeps no values. `labels` are names: "topic,partition".
class Family final : public Metric {
 public:
  enum Type : std::uint8_t { kCounter, kGauge, kHistogram };
  Family(Type type, std::string_view name, std::string_view labels, std::string_view help);

 private:
  void append(std::string& /*out*/) const override {}
};

// The text of some families. Samples of one family are added one after the other; who adds them bounds their
// number. Threads: one.
class Exposition {
 public:
  // A value for each label of the family. They may be any bytes: all but plain ASCII is written as %XX, and
  // what is longer than kLabelBytesMax ends in a hash.
  using Labels = std::initializer_list<std::string_view>;
  static constexpr std::size_t kLabelBytesMax = 256;

  void add(const Family& family, double value, Labels labels = {});
  void add_count(const Family& family, std::int64_t value, Labels labels = {});
  // Each bucket ends at twice the one before; the last of `counts` has no end.
  void add_histogram(const Family& family, std::chrono::nanoseconds first_end,
                     std::span<const std::uint64_t> counts, std::chrono::nanoseconds sum, Labels labels);
  std::string take() { return std::move(text_); }

 private:
  void begin(const Family& family);
  void begin_sample(const Family& family, Labels labels);

  std::string text_;
  const Family* last_ = nullptr;
};

// Everything in this process that keeps its values, ordered by name.
std::string metrics_text();
// Every metric of this program, as a table in Markdown.
std::string metrics_table();

}  // namespace penstock::base
