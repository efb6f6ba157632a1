#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/framework/columns.h"
#include "cli/framework/refuse.h"
#include "cli/framework/words.h"
#include "cli/view/top.h"

namespace penstock::cli {

namespace {

constexpr std::string_view kTopSections[] = {"brokers", "topics", "partitions", "users", "clients"};
// With the first number, all sections of a small cluster fit on one screen.
constexpr std::int64_t kTopOverviewRows = 5;
constexpr std::int64_t kTopSectionRows = 20;

struct TopRequest {
  view::TopQuery query;
  std::set<std::string, std::less<>> sections;
};

std::string top_rate_text(double bytes, bool is_known = true) {
  return is_known ? size_text(std::llround(bytes)) + "/s" : "";
}

std::vector<std::string> top_rate_cells(const view::TrafficRates& rates, bool has_zones) {
  return {top_rate_text(rates.bytes_in), top_rate_text(rates.bytes_out),
          fmt::format("{:.1f}/s", rates.requests), top_rate_text(rates.cross_zone_bytes, has_zones)};
}

std::string top_brokers_text(const view::Top& top) {
  Columns table({"BROKER", "RACK", "IN", "OUT", "REQUESTS", "CROSS-ZONE", "UNKNOWN-ZONE", "REPLICATION"});
  for (const view::TopBroker& broker : top.brokers) {
    std::vector<std::string> row = {std::to_string(broker.id), broker.rack};
    if (broker.load) {
      std::ranges::move(top_rate_cells(broker.load->all, top.has_zones), std::back_inserter(row));
      row.push_back(top_rate_text(broker.load->unknown_zone_bytes, top.has_zones));
      row.push_back(top_rate_text(broker.load->replication.bytes()));
    }
    row.resize(8);
    table.add(std::move(row));
  }
  if (!top.has_zones || !top.has_report || top.hides_totals) return table.text();
  return fmt::format("{}In total, at least {} cross zones.\n", table.text(),
                     top_rate_text(top.cross_zone_bytes));
}

// A client ID can contain spaces, so it comes last, where it cannot pass for another column.
std::string top_list_text(const view::Top& top, const view::TopList& list, const char* title,
                          bool has_client_ids = false) {
  std::vector<std::string> titles = {title, "IN", "OUT", "REQUESTS", "CROSS-ZONE"};
  if (has_client_ids) titles.emplace_back("CLIENT-ID");
  Columns table(std::move(titles));
  const auto add = [&](const view::TopRow& row) {
    std::vector<std::string> cells = top_rate_cells(row.rates, top.knows_crossing(row.rates));
    cells.insert(cells.begin(), row.partition ? fmt::format("{}-{}", row.name, *row.partition) : row.name);
    if (has_client_ids) cells.push_back(row.client_id.value_or(""));
    table.add(std::move(cells));
  };
  for (const view::TopRow& row : list.rows) add(row);
  if ((&list == &top.users || &list == &top.clients) && top.other_clients.bytes() > 0)
    add({.name = "(others)", .rates = top.other_clients});
  return table.text() + (list.omitted > 0 ? fmt::format("and {} more\n", list.omitted) : "");
}

aio::Task<base::Result<Answer>> show_top(Asked asked, TopRequest request) {
  request.query.patience = asked.patience;
  CO_TRY_ASSIGN(const view::Top top, co_await view::read_top(asked.admin, request.query));
  Answer answer{.json = view::json_of(top), .gaps = top.gaps};
  const std::string texts[] = {top_brokers_text(top), top_list_text(top, top.topics, "TOPIC"),
                               top_list_text(top, top.partitions, "PARTITION"),
                               top_list_text(top, top.users, "USER"),
                               top_list_text(top, top.clients, "USER", true)};
  for (std::size_t i = 0; i < std::size(kTopSections); ++i) {
    const std::string section(kTopSections[i]);
    if (request.sections.empty() || request.sections.contains(section)) {
      if (top.has_report || section == "brokers") answer.text += (answer.text.empty() ? "" : "\n") + texts[i];
    } else {
      answer.json.erase(section);
      answer.json["omitted"].erase(section);
    }
  }
  if (top.has_report) {
    answer.hint = fmt::format("{}", fmt::join(top.notes(), "\n"));
  } else {
    answer.failures.emplace_back(base::Errc::kUnavailable, "no broker has reported its traffic");
  }
  co_return answer;
}

base::Result<int> run_top(const Options& options) {
  TopRequest request;
  for (const std::string& section : options.positional()) {
    if (std::ranges::count(kTopSections, section) == 0)
      return refuse(fmt::format("unknown section '{}': expected {}", section, fmt::join(kTopSections, ", ")));
    request.sections.insert(section);
  }
  TRY_ASSIGN(request.query.order, view::parse_top_order(options.value_or("sort", "bytes")));
  TRY_ASSIGN(const auto limit, options.number("limit", 1, INT32_MAX));
  request.query.rows_max =
      static_cast<std::size_t>(limit.value_or(request.sections.empty() ? kTopOverviewRows : kTopSectionRows));
  TRY_ASSIGN(const auto broker, options.number("broker", 0, INT32_MAX));
  if (broker) request.query.broker = static_cast<std::int32_t>(*broker);
  if (options.has("once") && options.has("watch")) return refuse("--once cannot be combined with --watch");
  TRY_ASSIGN(const Format format, format_of(options));
  const bool is_live = format == Format::kTable && !options.has("once") && ::isatty(STDOUT_FILENO) == 1;
  return run_answer(
      options, "reading traffic", [&request](Asked asked) { return show_top(asked, request); }, is_live);
}

constexpr OptionSpec kTopOptions[] = {
    {"sort", "bytes|in|out|requests|cross-zone", "Rate to rank by (default bytes, the sum of in and out)."},
    {"limit", "N", "Rows of each section but brokers (default 5, or 20 if you name sections)."},
    {"broker", "BROKER", "Count only this broker's topics, partitions, users and clients."},
    {"once", "", "Print once and exit, also on a terminal."},
    PENSTOCK_SHOW_OPTIONS,
};

}  // namespace

extern const Command top_command;
const Command top_command = {
    .name = "top",
    .summary = "Show the busiest brokers, topics, partitions, users and clients.",
    .synopsis = "[brokers | topics | partitions | users | clients]... [options]",
    .details =
        "On a terminal, the tables refresh until you press Ctrl-C. Rates cover about the last 10 seconds.\n"
        "A broker's rates include replication. Those of topics and partitions count only clients' records.\n"
        "ACLs decide which names you see. An unknown rate is shown as -, or as null in JSON.\n\n"
        "examples:\n"
        "  penstock top clients --broker 2 --sort in\n"
        "  penstock top -o json",
    .options = kTopOptions,
    .run = run_top,
};

}  // namespace penstock::cli
