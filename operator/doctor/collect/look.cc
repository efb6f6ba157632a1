#include "operator/doctor/collect/look.h"

#include <algorithm>

#include "kafka/client/errors.h"

namespace penstock::examination {
namespace {

using base::Errc;
using diagnosis::Contact;

// The transports tell more in their words than in their codes.
Contact::Outcome outcome_of(const base::Error& error) {
  const std::string& words = error.what();
  if (words.contains("certificate has expired")) return Contact::kCertificateExpired;
  if (words.contains("certificate") || words.contains("unknown ca")) return Contact::kCertificateRefused;
  if (words.contains("TLS") || words.contains("does not use SASL")) return Contact::kOtherProtocol;
  if (error.code() == Errc::kPermissionDenied) return Contact::kLoginRefused;
  if (error.code() == Errc::kCorrupt || error.code() == Errc::kUnsupported) return Contact::kOtherProtocol;
  const bool is_connected = !words.starts_with("connect to") || words.contains("while authenticating");
  return is_connected && error.code() == Errc::kTimedOut ? Contact::kSilent : Contact::kUnreached;
}

}  // namespace

aio::Task<diagnosis::Facts> Look::take(Target target, const diagnosis::Facts& last, aio::CancelToken cancel) {
  const auto cancellation = cancel.on_cancel([this] { close_all(); });
  facts_.patience_ms = std::chrono::duration_cast<base::milliseconds>(options_.patience).count();
  facts_.viewpoint = options_.viewpoint;
  facts_.address = std::move(target.address);
  facts_.connection = std::move(target.connection);
  facts_.user_login = std::move(target.user_login);
  facts_.is_address_guessed = target.is_address_guessed;
  facts_.is_managed = target.is_managed;
  facts_.is_balanced_continuously = target.is_balanced_continuously;
  facts_.resource = std::move(target.resource);
  facts_.unseen = std::move(target.unseen);
  co_await reach(std::move(target.bootstrap));
  if (facts_.is_reached) co_await meet_brokers();
  co_await read_metrics();
  if (facts_.is_reached) {
    co_await list_topics();
    co_await ask_each(&Look::read_disks);
    sum_inflows();
    sum_traffic();
    // Commits before the ends of the logs, which are then never behind them.
    if (!facts_.topics.empty()) co_await ask_each(&Look::read_groups);
    co_await ask_each(&Look::read_offsets);
    co_await ask_each(&Look::read_producers);
    if (!facts_.transactions.empty()) co_await ask_each(&Look::read_transactions);
    if (!facts_.transactions.empty() && facts_.may_lack_coordinator()) {
      has_all_coordinators_ = false;
      miss("hanging transactions", "some transaction coordinators may be unavailable while a broker is down");
    }
    // Any of them might be known to the one that has not told.
    if (!has_all_coordinators_)
      std::erase_if(facts_.transactions, [](const auto& entry) { return entry.second.id.empty(); });
  }
  facts_.wall_ms = reactor_.wall_ms();
  diagnosis::carry_over(last, facts_);
  co_await read_lag_ages();
  close_all();
  co_await gate_.close();
  co_return std::move(facts_);
}

aio::Task<> Look::connect(kafka::Endpoint endpoint, Link& link, Contact& contact) {
  contact.address = endpoint.to_string();
  if (is_over_) co_return;
  kafka::ConnectionOptions options;
  options.client_id = "penstock-doctor";
  auto opened = co_await kafka::Connection::open(reactor_, kafka_, gate_, endpoint, options, deadline());
  contact.outcome = opened ? Contact::kAnswers : outcome_of(opened.error());
  if (!opened) {
    contact.error = opened.error().what();
    co_return;
  }
  link = *opened;
  links_.push_back(link);
  if (is_over_) close_all();
}

aio::Task<> Look::all(Tasks tasks) {
  aio::Gate gate;
  for (aio::Task<>& task : tasks) aio::spawn(gate, "look", std::move(task));
  co_await gate.close();
}

aio::Task<> Look::ask_each(aio::Task<> (Look::*ask)(std::int32_t id)) {
  Tasks tasks;
  for (const auto& [id, node] : nodes_)
    if (node.link && !facts_.brokers[id].is_fenced) tasks.push_back((this->*ask)(id));
  return all(std::move(tasks));
}

void Look::close_all() {
  is_over_ = true;
  // The look may go on to its end inside of close(), and take this with it.
  for (const Link& link : std::exchange(links_, {})) link->close({Errc::kCancelled, "the check has ended"});
}

void Look::miss(const std::string& what, std::string why) {
  if (std::ranges::count(facts_.unseen, what, &diagnosis::Unseen::what) == 0)
    facts_.unseen.push_back({what, std::move(why)});
}

void Look::miss(const std::string& what, kafka::Connection& link, const base::Error& error) {
  miss(what, error.what());
  // It answers in order: all later questions would wait for this one.
  if (error.code() == Errc::kTimedOut) link.close(error);
}

bool Look::is_refused(const std::string& what, std::int16_t error_code) {
  if (error_code == 0) return false;
  const std::string_view name = kafka::error_name(static_cast<kafka::ErrorCode>(error_code));
  const bool lacks_right = kafka::response_error(error_code).code() == Errc::kPermissionDenied;
  facts_.lacks_rights |= lacks_right;
  miss(what, fmt::format("{} ({})",
                         lacks_right ? "this user is not authorized" : "the broker returned an error", name));
  return true;
}

}  // namespace penstock::examination
