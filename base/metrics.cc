#include "base/metrics.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/assert.h"

namespace penstock::base {

namespace {

// Written by constructors of static objects only, one after another; constant-initialised, so it is there
// before them.
constinit Metric* first_metric = nullptr;

std::string_view family_of(std::string_view name) { return name.substr(0, name.find('{')); }

constexpr std::array<std::string_view, 3> kTypeNames = {"counter", "gauge", "histogram"};

std::string header(std::string_view family, std::string_view help, std::string_view type) {
  return fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", family, help, type);
}

void append_value(std::string& out, std::string_view value) {
  for (const char c : value.substr(0, Exposition::kLabelBytesMax)) {
    if (c < ' ' || c > '~' || c == '%') {
      out += fmt::format("%{:02X}", static_cast<std::uint8_t>(c));
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  // No shorter value has this in it, so two series never get one name.
  if (value.size() > Exposition::kLabelBytesMax)
    out += fmt::format("%~{:016x}", std::hash<std::string_view>()(value));
}

void append_labels(std::string& out, std::string_view names, Exposition::Labels values) {
  char before = '{';
  for (const std::string_view value : values) {
    BASE_ASSERT(!names.empty(), "a sample has more labels than its family");
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(name.size() + 1, names.size()));
    out += std::exchange(before, ',');
    out += name;
    out += "=\"";
    append_value(out, value);
    out += '"';
  }
  BASE_ASSERT(names.empty(), "a sample has fewer labels than its family");
  if (values.size() > 0) out += '}';
}

// `labels` is empty, or in braces.
void append_histogram(std::string& out, std::string_view family, std::string_view labels,
                      std::chrono::nanoseconds first_end, std::span<const std::uint64_t> counts,
                      std::chrono::nanoseconds sum) {
  const auto in_seconds = [](std::int64_t ns) { return static_cast<double>(ns) / 1e9; };
  const std::string inner = labels.empty() ? "" : std::string(labels.substr(1, labels.size() - 2)) + ",";
  std::uint64_t up_to = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    up_to += counts[i];
    const bool is_last = i + 1 == counts.size();
    const std::string end = is_last ? "+Inf" : fmt::format("{}", in_seconds(first_end.count() << i));
    out += fmt::format("{}_bucket{{{}le=\"{}\"}} {}\n", family, inner, end, up_to);
  }
  out += fmt::format("{0}_sum{1} {2}\n{0}_count{1} {3}\n", family, labels, in_seconds(sum.count()), up_to);
}

}  // namespace

Metric::Metric(std::string_view name, std::string_view help, std::string_view type, std::string_view labels)
    : name_(name), labels_(labels), help_(help), type_(type), next_(first_metric) {
  first_metric = this;
}

void Counter::append(std::string& out) const { out += fmt::format("{} {}\n", name_, value()); }

void CounterArray::append(std::string& out) const {
  for (std::size_t i = 0; i < kSizeMax; ++i) {
    const std::uint64_t value = values_[i].load(std::memory_order_relaxed);
    if (value > 0) out += fmt::format("{}{{{}=\"{}\"}} {}\n", name_, labels_, name_of_(i), value);
  }
}

void Gauge::append(std::string& out) const { out += fmt::format("{} {}\n", name_, value()); }

void Histogram::observe(std::chrono::nanoseconds time, std::uint64_t times) {
  const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
  // Bucket i ends at 2^i ms, its end included.
  const std::uint64_t ms = (ns + 999'999) / 1'000'000;
  const std::size_t bucket = ms <= 1 ? 0 : static_cast<std::size_t>(std::bit_width(ms - 1));
  buckets_[std::min(bucket, kBuckets)].fetch_add(times, std::memory_order_relaxed);
  sum_ns_.fetch_add(ns * times, std::memory_order_relaxed);
}

std::uint64_t Histogram::count() const {
  std::uint64_t all = 0;
  for (const auto& bucket : buckets_) all += bucket.load(std::memory_order_relaxed);
  return all;
}

void Histogram::append(std::string& out) const {
  const std::string_view family = family_of(name_);
  const std::string_view labels = name_.substr(family.size());  // "" or {a="b"}
  std::array<std::uint64_t, kBuckets + 1> counts{};
  for (std::size_t i = 0; i <= kBuckets; ++i) counts[i] = buckets_[i].load(std::memory_order_relaxed);
  append_histogram(out, family, labels, std::chrono::milliseconds(1), counts,
                   std::chrono::nanoseconds(sum_ns_.load(std::memory_order_relaxed)));
}

Family::Family(Type type, std::string_view name, std::string_view labels, std::string_view help)
    : Metric(name, help, kTypeNames[type], labels) {}

void Exposition::begin(const Family& family) {
  if (std::exchange(last_, &family) != &family) text_ += header(family.name_, family.help_, family.type_);
}

void Exposition::begin_sample(const Family& family, Labels labels) {
  begin(family);
  text_ += family.name_;
  append_labels(text_, family.labels_, labels);
  text_ += ' ';
}

void Exposition::add(const Family& family, double value, Labels labels) {
  begin_sample(family, labels);
  text_ += std::isnan(value) ? "NaN\n" : fmt::format("{}\n", value);
}

void Exposition::add_count(const Family& family, std::int64_t value, Labels labels) {
  begin_sample(family, labels);
  text_ += std::to_string(value);
  text_ += '\n';
}

void Exposition::add_histogram(const Family& family, std::chrono::nanoseconds first_end,
                               std::span<const std::uint64_t> counts, std::chrono::nanoseconds sum,
                               Labels labels) {
  begin(family);
  std::string braced;
  append_labels(braced, family.labels_, labels);
  append_histogram(text_, family.name_, braced, first_end, counts, sum);
}

std::vector<const Metric*> Metric::all() {
  std::vector<const Metric*> all;
  for (const Metric* metric = first_metric; metric != nullptr; metric = metric->next_) all.push_back(metric);
  std::ranges::sort(all, {},
                    [](const Metric* metric) { return std::pair(family_of(metric->name_), metric->name_); });
  return all;
}

std::string metrics_text() {
  static const std::vector<const Metric*> all = Metric::all();
  std::string out;
  std::string_view last_family;
  for (const Metric* metric : all) {
    std::string samples;
    metric->append(samples);
    if (samples.empty()) continue;
    const std::string_view family = family_of(metric->name_);
    if (std::exchange(last_family, family) != family) out += header(family, metric->help_, metric->type_);
    out += samples;
  }
  return out;
}

std::string metrics_table() {
  std::string out = "| Name | Type | Labels | Description |\n|---|---|---|---|\n";
  std::string_view last_family;
  for (const Metric* metric : Metric::all()) {
    const std::string_view name = metric->name_;
    const std::string_view family = family_of(name);
    if (std::exchange(last_family, family) == family) continue;
    const std::string_view labels =
        family == name ? metric->labels_ : name.substr(0, name.find('=')).substr(family.size() + 1);
    std::string spaced;
    for (const char c : labels) spaced += c == ',' ? ", " : std::string(1, c);
    out += fmt::format("| `{}` | {} | {} | {} |\n", family, metric->type_, spaced, metric->help_);
  }
  return out;
}

}  // namespace penstock::base
