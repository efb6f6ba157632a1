#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/answer.h"
#include "cli/client/kafka_tool.h"
#include "cli/command_list.h"
#include "cli/completion.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/framework/words.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/tunnel.h"

namespace penstock::cli {

namespace {

constexpr std::size_t kHelpColumn = 34;

std::string_view called = "penstock";

// "kafka-topics" of "kafka-topics.sh".
std::string_view without_suffix(std::string_view tool) {
  if (tool.ends_with(".sh")) tool.remove_suffix(3);
  return tool;
}

std::string_view base_name(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? path : path.substr(slash + 1);
}

std::string option_line(const OptionSpec& option) {
  std::string left = option.letter == 0 ? "      " : fmt::format("  -{}, ", option.letter);
  left += fmt::format("--{}", option.name);
  if (!option.value.empty()) {
    left +=
        option.value_if_bare.empty() ? fmt::format(" {}", option.value) : fmt::format("[={}]", option.value);
  }
  if (left.size() + 2 > kHelpColumn) return fmt::format("{}\n{:{}}{}\n", left, "", kHelpColumn, option.help);
  return fmt::format("{:<{}}{}\n", left, kHelpColumn, option.help);
}

// Under the name of one of Kafka's tools it has that tool's options and no others.
std::vector<OptionSpec> options_as(std::string_view called_as, std::span<const OptionSpec> options) {
  return called_as.starts_with(called) ? with_tunnel_options(options)
                                       : std::vector(options.begin(), options.end());
}

std::string options_help(std::span<const OptionSpec> options, std::string_view details) {
  std::string text = "options:\n";
  for (const OptionSpec& option : options) {
    if (!option.help.empty()) text += option_line(option);
  }
  text += option_line({"help", "", "Show this help.", 'h'});
  return details.empty() ? text : fmt::format("{}\n{}\n", text, details);
}

std::string verbs_help(const Command& command, std::string_view called_as) {
  std::string text = fmt::format("usage: {} VERB [options]\n\nverbs:\n", called_as);
  for (const Verb& verb : command.verbs)
    text += fmt::format("  {:<{}}{}\n", fmt::format("{} {}", verb.name, verb.arguments), kHelpColumn - 2,
                        verb.summary);
  return fmt::format("{}\nSee '{} VERB --help'.\n", text, called_as);
}

bool asks_for_help(std::span<const std::string> args) {
  return std::ranges::any_of(args, [](const std::string& arg) { return arg == "--help" || arg == "-h"; });
}

base::Result<> check_arguments(std::string_view wanted, const std::vector<std::string>& given) {
  std::size_t count = 0;
  bool has_no_end = false;
  for (const std::string& word : base::split_words(wanted, " ")) {
    if (!word.starts_with('[') && count >= given.size())
      return base::fail(base::Errc::kInvalidArgument, word.substr(0, word.find("...")) + " is missing");
    has_no_end = has_no_end || word.contains("...");
    ++count;
  }
  if (has_no_end || given.size() <= count) return {};
  return base::fail(base::Errc::kInvalidArgument, fmt::format("unexpected argument '{}'", given[count]));
}

// `verb` may stand for a whole command.
int run_checked(const Verb& verb, bool checks_arguments, std::string_view called_as,
                std::string_view synopsis, std::span<const std::string> args) {
  const auto status = [&]() -> base::Result<int> {
    const std::vector<OptionSpec> specs = options_as(called_as, verb.options);
    TRY_ASSIGN(const Options options, Options::parse(specs, args));
    if (checks_arguments) TRY(check_arguments(verb.arguments, options.positional()));
    remember_cluster_options(options);
    if (specs.size() == verb.options.size()) return verb.run(options);
    const auto tunnel = tunnel_for(options);
    if (tunnel) return verb.run(options);
    if (tunnel.error().code() != base::Errc::kUnavailable) return base::fail(tunnel.error());
    fmt::print(stderr,
               "error: {}\n"
               "Select a KafkaCluster with --kafka CLUSTER, or connect to any Kafka cluster with "
               "--bootstrap-server HOST:PORT.\n",
               tunnel.error().what());
    return 1;
  }();
  if (status) return *status;
  (void)flush_output();
  fmt::print(stderr, "{}: {}\n", called_as, status.error().what());
  // Who is not let in has called it right.
  if (status.error().code() != base::Errc::kPermissionDenied)
    fmt::print(stderr, "usage: {0} {1}\nSee '{0} --help'.\n", called_as, synopsis);
  return 1;
}

int run_command(const Command& command, std::string_view called_as, std::span<const std::string> args) {
  if (asks_for_help(args)) {
    print_out("{}", help_of(command, called_as));
    return 0;
  }
  const Verb whole{.arguments = command.arguments, .options = command.options, .run = command.run};
  // Kafka's tools pass over words that are left over, and scripts have some: "--from-beginning true".
  const bool is_kafkas = !command.tool_name.empty() && called_as.contains(command.tool_name);
  return run_checked(whole, !command.arguments.empty() && !is_kafkas, called_as, command.synopsis, args);
}

int run_as_kafka_tool(const Command& tool, std::string_view program, std::span<const std::string> args) {
  enter_kafka_tool_mode();
  const ToolArguments translated = translate_tool_arguments(tool, args);
  if (translated.asks_for_version) {
    print_out("{}\n", kKafkaToolsVersion);
    return 0;
  }
  if (!is_kafka_tool_mode()) return run_command(tool, program, args);
  for (const std::string& word : translated.ignored)
    fmt::print(stderr, "WARN: Ignoring the unexpected argument '{}'.\n", word);
  return run_command(tool, program, translated.accepted);
}

int run_verb(const Verb& verb, std::string_view noun, std::span<const std::string> args) {
  const std::string called_as = fmt::format("{} {}", noun, verb.name);
  const std::string synopsis =
      fmt::format("{}{}[options]", verb.arguments, verb.arguments.empty() ? "" : " ");
  if (!asks_for_help(args)) return run_checked(verb, true, called_as, synopsis, args);
  print_out("{}\n\nusage: {} {}\n\n{}", verb.summary, called_as, synopsis,
            options_help(options_as(called_as, verb.options), verb.details));
  return 0;
}

// By a verb, or with the options of Kafka's tool.
int run_noun(const Command& command, std::string_view called_as, std::span<const std::string> args) {
  const auto& verbs = command.verbs;
  const std::size_t place = place_of_verb(command, args);
  if (place == args.size()) {
    const auto list = std::ranges::find(verbs, "list", &Verb::name);
    const bool is_list =
        list != verbs.end() && !asks_for_help(args) &&
        (command.run == nullptr || Options::parse(options_as(called_as, list->options), args));
    if (is_list) return run_verb(*list, called_as, args);
    if (command.run != nullptr || asks_for_help(args)) return run_command(command, called_as, args);
    fmt::print(stderr, "{}", help_of(command, called_as));
    return 1;
  }
  const auto verb = std::ranges::find(verbs, args[place], &Verb::name);
  if (verb == verbs.end()) {
    std::vector<std::string> names;
    for (const Verb& one : verbs) names.emplace_back(one.name);
    fmt::print(stderr, "{}: unknown verb '{}'.{}\n\n{}", called_as, args[place],
               did_you_mean(args[place], names), verbs_help(command, called_as));
    return 1;
  }
  std::vector<std::string> rest(args.begin(), args.end());
  rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(place));
  return run_verb(*verb, called_as, rest);
}

bool takes_value(std::span<const OptionSpec> options, const std::string& word) {
  return std::ranges::any_of(with_tunnel_options(options), [&](const OptionSpec& option) {
    return !option.value.empty() && is_written_as(option, word);
  });
}

}  // namespace

std::span<const Command* const> all_commands() { return kCommands; }

const Command* find_command(std::string_view name) {
  const std::string_view tool = without_suffix(name);
  for (const Command* command : kCommands) {
    if (command->name == name || (!command->tool_name.empty() && command->tool_name == tool)) return command;
  }
  return nullptr;
}

std::size_t place_of_verb(const Command& command, std::span<const std::string> args) {
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (!args[i].starts_with('-')) return i;
    const auto is_of = [&](const Verb& verb) { return takes_value(verb.options, args[i]); };
    const bool has_value = takes_value(command.options, args[i]) || std::ranges::any_of(command.verbs, is_of);
    // Some values may be left out.
    if (has_value && i + 1 < args.size() && !args[i + 1].starts_with("--")) ++i;
  }
  return args.size();
}

std::string_view program_name() { return called; }

std::string help_of(const Command& command, std::string_view called_as) {
  std::string text = fmt::format("{}\n\n", command.summary);
  if (!command.verbs.empty() && !base_name(called_as).contains("kafka-")) {
    text += verbs_help(command, called_as);
    if (command.run == nullptr)
      return command.details.empty() ? text : fmt::format("{}\n{}\n", text, command.details);
    text += fmt::format("\nIt also accepts the options of {}.sh:\n\n", command.tool_name);
  }
  return fmt::format("{}usage: {} {}\n\n{}", text, called_as, command.synopsis,
                     options_help(options_as(called_as, command.options), command.details));
}

std::string general_help() {
  std::string text = fmt::format(
      "Run and manage Kafka clusters on Kubernetes or on this machine.\n\n"
      "usage: {} COMMAND [options]\n"
      "\n",
      called);
  std::string tools;
  for (const Command* command : kCommands) {
    if (command->name == command->tool_name) {
      tools += fmt::format("  {:<30}{}\n", command->name, command->summary);
      continue;
    }
    text += fmt::format("  {:<14}{}\n", command->name, command->summary);
    if (!command->tool_name.empty())
      text += fmt::format("  {:<14}(also called {})\n", "", command->tool_name);
  }
  if (!tools.empty()) text += "\nKafka's tools:\n\n" + tools;
  text += fmt::format("\nSee '{} COMMAND --help'.\n", called);
  return text;
}

namespace {

// How many words in front of the command say where, as people write them for kubectl: "--context prod -n a".
std::size_t where_in_front(std::span<const std::string> args) {
  const OptionSpec specs[] = {kKubeconfigOption, kContextOption, kNamespaceOption};
  std::size_t count = 0;
  while (count < args.size()) {
    const std::string name = args[count].substr(0, args[count].find('='));
    if (std::ranges::none_of(specs, [&](const OptionSpec& one) { return is_written_as(one, name); })) break;
    count += name == args[count] ? 2 : 1;
  }
  return count < args.size() ? count : 0;
}

int dispatch(std::span<const std::string> args) {
  const std::string_view program = args.empty() ? "penstock" : base_name(args[0]);
  if (!args.empty()) args = args.subspan(1);
  called = program.starts_with("kubectl") ? "kubectl penstock" : "penstock";
  if (program == "kubectl_complete-penstock") return complete(program, args);
  // Under the name of one of Kafka's tools it is that tool.
  if (const Command* tool = find_command(program);
      tool != nullptr && without_suffix(program) == tool->tool_name) {
    return run_as_kafka_tool(*tool, program, args);
  }
  if (args.empty()) {
    fmt::print(stderr, "{}", general_help());
    return 1;
  }
  std::vector<std::string> ordered(args.begin(), args.end());
  const auto first = ordered.begin() + static_cast<std::ptrdiff_t>(where_in_front(args));
  std::rotate(ordered.begin(), first, first + 1);
  args = ordered;
  const std::string& name = args[0];
  if (name == "__complete" && args.size() > 1) return complete(base_name(args[1]), args.subspan(2));
  if (name == "help" || name == "--help" || name == "-h") {
    if (args.size() == 1 || find_command(args[1]) == nullptr) {
      print_out("{}", general_help());
      return 0;
    }
    std::vector<std::string> about(args.begin(), args.end());
    about[0] = program;
    about.emplace_back("--help");
    return dispatch(about);
  }
  const Command* command = find_command(name == "--version" ? "version" : name);
  if (command == nullptr) {
    std::vector<std::string> names;
    for (const Command* one : kCommands) names.emplace_back(one->name);
    const std::string near = did_you_mean(name, names);
    // The list would push it off the screen.
    fmt::print(stderr, "{}: unknown command '{}'.{}\n{}", called, name, near,
               near.empty() ? "\n" + general_help() : fmt::format("See '{} --help'.\n", called));
    return 1;
  }
  const std::string called_as = fmt::format("{} {}", called, name);
  if (command->verbs.empty() || name != command->name)
    return run_command(*command, called_as, args.subspan(1));
  return run_noun(*command, called_as, args.subspan(1));
}

}  // namespace

int run(std::span<const std::string> args) {
  const int status = dispatch(args);
  const auto written = flush_output();
  // A reader such as `grep -q` closes the pipe when it has seen enough, which is no failure.
  if (written || (is_kafka_tool_mode() && is_output_closed())) return status;
  fmt::print(stderr, "ERROR {}\n", written.error().what());
  return status == 0 ? 1 : status;
}

}  // namespace penstock::cli
