// Runs Git histories against the operator's reconcilers. See docs/internals/histories.md.
#include <fstream>
#include <functional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "tests/histories/generator.h"

namespace penstock::histories {
namespace {

constexpr const char* kUsage =
    "Usage: histories --seeds FIRST LAST     Run generated histories until one fails, and print its steps.\n"
    "       histories --settings FIRST LAST  Do the same with the settings of topics, on several brokers.\n"
    "       histories --run FILE...          Run written histories.\n"
    "       histories --trace FILE           Also print each step and the state after it as a line of "
    "JSON.\n";

void run_file(History& history, const std::string& path, bool is_traced) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    for (const std::string& text : base::split_words(line, ";")) {
      const Words step = base::split_words(text, " ");
      if (step.empty()) continue;
      history.run(step);
      if (is_traced) fmt::print("{}\n", Json{{"step", step}, {"state", history.observe()}}.dump());
    }
  }
  require(!history.steps().empty(), "The file is missing or empty");
  history.repair();
}

bool passes(const std::string& name, const std::function<void(History&)>& run) {
  History history;
  try {
    run(history);
    require(!::testing::Test::HasFailure(), "A check in the fakes has failed");
    return true;
  } catch (const std::exception& error) {
    for (const Words& step : history.steps()) fmt::print("{}\n", fmt::join(step, " "));
    fmt::print("# {}: {}\n", name, error.what());
    return false;
  }
}

int run(const Words& arguments) {
  std::size_t count = 0;
  if (arguments.size() == 3 && (arguments[0] == "--seeds" || arguments[0] == "--settings")) {
    const auto generate = arguments[0] == "--seeds" ? run_generated : run_generated_settings;
    for (std::uint64_t seed = std::stoul(arguments[1]); seed <= std::stoul(arguments[2]); ++seed, ++count) {
      if (!passes(fmt::format("seed {}", seed), [&](History& history) { generate(history, seed); })) return 1;
    }
  } else if (!arguments.empty() && (arguments[0] == "--run" || arguments[0] == "--trace")) {
    for (; count + 1 < arguments.size(); ++count) {
      const std::string& path = arguments[count + 1];
      if (!passes(path, [&](History& history) { run_file(history, path, arguments[0] == "--trace"); }))
        return 1;
    }
  }
  fmt::print(stderr, "{}", count == 0 ? kUsage : fmt::format("{} histories passed.\n", count));
  return count == 0 ? 2 : 0;
}

}  // namespace
}  // namespace penstock::histories

int main(int argc, char** argv) { return penstock::histories::run({argv + 1, argv + argc}); }
