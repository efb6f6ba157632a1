#include "cli/client/answer.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "cli/client/kubeconfig.h"
#include "cli/client/session.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/words.h"
#include "cli/view/json.h"
#include "kafka/client/asking.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"
#include "operator/doctor/rules/words.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::Result;

namespace {

constexpr base::Duration kTimeout = base::seconds(15);
constexpr std::size_t kGapsShownMax = 10;

std::string connection_option_words;
std::string kubernetes_option_words;

struct Run {
  const Options& options;
  std::string_view doing;
  const Answering& answering;
  Format format;
  std::string bootstrap;
  base::Duration timeout;
  base::Duration interval;
};

std::string error_text(const base::Error& error) {
  std::string text = "error: " + error.what() + "\n";
  if (error.code() == Errc::kPermissionDenied && !detour_login().empty()) {
    text += "Add ACLs to the KafkaUser, or name another one with --kafka-user.\n";
  } else if (error.code() == Errc::kPermissionDenied) {
    text += fmt::format("{}An administrator can check a user's ACLs with {}.\n",
                        connection_option_words.contains("--command-config")
                            ? ""
                            : "Pass credentials with --command-config FILE. ",
                        command_line("users describe USER"));
  } else if (error.code() == Errc::kTimedOut) {
    text += fmt::format(
        "Increase the timeout with --timeout SECONDS, or run {} to check for unavailable brokers.\n",
        command_line("brokers list"));
  }
  return text;
}

// The client would try for all of its time; an address that is wrong is told at once.
Task<Result<>> knock(kafka::AdminClient& admin, const Run& run) {
  const auto answer =
      co_await view::ask(admin, view::kAnyBroker, kafka::DescribeClusterRequest{}, run.timeout);
  if (answer || !view::is_silence(answer.error())) co_return Result<>{};
  co_return base::fail(
      Errc::kUnavailable,
      fmt::format("no broker is reachable at {}: {}\n"
                  "Set the address with --bootstrap-server HOST:PORT or ${}, and TLS and SASL settings with "
                  "--command-config FILE.\n"
                  "On Kubernetes, select a KafkaCluster with -n NAMESPACE and --kafka CLUSTER.",
                  run.bootstrap, answer.error().what(), kBootstrapVariable));
}

// What is written of one answer.
struct Page {
  std::string out, err;
  int status = 0;
  friend bool operator==(const Page&, const Page&) = default;
};

Task<Page> make_page(kafka::AdminClient& admin, aio::Reactor& reactor, const Run& run) {
  if (const auto there = co_await knock(admin, run); !there) co_return Page{"", error_text(there.error()), 1};
  auto answer = co_await run.answering({admin, reactor, run.options, run.format, run.timeout / 3});
  if (!answer) co_return Page{"", error_text(answer.error()), 1};
  Page page{std::move(answer->text), "", answer->failures.empty() ? 0 : 1};
  if (run.format != Format::kTable) {
    answer->json["gaps"] = view::json_of(answer->gaps);
    page.out = formatted(answer->json, run.format, run.options.has("watch"));
  }
  const view::Gaps& gaps = answer->gaps;
  for (std::size_t i = 0; i < std::min(gaps.size(), kGapsShownMax); ++i)
    page.err += fmt::format("warning: could not read {}\n", printable(gaps[i].to_string()));
  if (gaps.size() > kGapsShownMax) page.err += fmt::format("and {} more\n", gaps.size() - kGapsShownMax);
  for (const base::Error& failure : answer->failures) page.err += error_text(failure);
  if (run.format == Format::kTable && !answer->hint.empty()) page.err += answer->hint + "\n";
  co_return page;
}

void write_page(const Page& page) {
  write_output(page.out);
  (void)flush_output();
  fmt::print(stderr, "{}", page.err);
}

// On a terminal a table takes the place of the last one, so no more of it is shown than fits.
void redraw(Page page) {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0) {
    const std::ptrdiff_t lines = std::ranges::count(page.out, '\n');
    const auto room = std::max<std::ptrdiff_t>(size.ws_row - std::ranges::count(page.err, '\n') - 2, 2);
    std::size_t end = 0;
    for (std::ptrdiff_t i = 0; i < std::min(lines, room); ++i) end = page.out.find('\n', end) + 1;
    if (lines > room) page.out = fmt::format("{}and {} more lines\n", page.out.substr(0, end), lines - room);
  }
  write_verbatim("\x1b[H\x1b[2J");
  write_page(page);
}

// A cluster that goes away for a while does not end it; a reader that goes away does. Ctrl-C needs no care.
Task<int> watch(kafka::AdminClient& admin, aio::Reactor& reactor, const Run& run) {
  const bool is_table = run.format == Format::kTable;
  const bool redraws = is_table && ::isatty(STDOUT_FILENO) == 1;
  for (std::optional<Page> last; flush_output();) {
    Page page = co_await make_page(admin, reactor, run);
    if (page != last && redraws) redraw(page);
    if (page != last && !redraws) {
      if (last && is_table) write_output("\n");
      write_page(page);
    }
    last = std::move(page);
    (void)co_await aio::sleep_for(reactor, run.interval);
  }
  co_return 1;
}

Task<int> once(kafka::AdminClient& admin, aio::Reactor& reactor, const Run& run) {
  std::optional<Progress> progress(std::in_place, std::string(run.doing));
  const Page page = co_await make_page(admin, reactor, run);
  progress.reset();
  write_page(page);
  co_return page.status;
}

}  // namespace

void remember_cluster_options(const Options& options) {
  connection_option_words = option_words(options, {"bootstrap-server", "command-config"});
  kubernetes_option_words = option_words(options, {"kubeconfig", "context"});
}

std::string command_line(std::string_view words) {
  return fmt::format("'{} {}{}{}'", program_name(), words, detour_words(), connection_option_words);
}

std::string command_line(std::string_view words, std::string_view name) {
  const std::string word = diagnosis::shell_word(name);
  if (!name.starts_with('-')) return command_line(fmt::format("{} {}", words, word));
  return fmt::format("'{} {}{}{} -- {}'", program_name(), words, detour_words(), connection_option_words,
                     word);
}

std::string status_command_line() {
  return fmt::format("'{} status{}'", program_name(), kubernetes_option_words);
}

Result<int> run_answer(const Options& options, std::string_view doing, const Answering& answering,
                       bool is_live) {
  const bool watches = is_live || options.has("watch");
  TRY_ASSIGN(const Format format, format_of(options));
  TRY_ASSIGN(const auto timeout_s, options.number("timeout", 1, 86'400));
  TRY_ASSIGN(const auto interval_s, options.number("interval", 1, 86'400));
  if (interval_s && !watches) return base::fail(Errc::kInvalidArgument, "--interval requires --watch");
  TRY_ASSIGN(AdminOptions client, admin_options_of(options));
  // Unless the file of --command-config says it.
  if (client.call_timeout == AdminOptions().call_timeout) client.call_timeout = kTimeout;
  if (timeout_s) client.call_timeout = base::seconds(*timeout_s);
  if (client.request_timeout == AdminOptions().request_timeout) client.request_timeout = client.call_timeout;
  client.on_retry = {};  // The last cause is told.
  const Run run{options,
                doing,
                answering,
                format,
                detour_address().value_or(join(client.bootstrap)),
                client.call_timeout,
                base::seconds(interval_s.value_or(2))};
  return run_with_admin(std::move(client), [&run, watches](kafka::AdminClient& admin, aio::Reactor& reactor) {
    return watches ? watch(admin, reactor, run) : once(admin, reactor, run);
  });
}

}  // namespace penstock::cli
