// Runs a fuzz target where there is no libFuzzer, as a test of every build: each input of its corpus as it
// is, and then changed by one seed after the other.
//
// Usage: PROGRAM RUNS [CORPUS_FILE...]
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "base/disk.h"
#include "base/log.h"
#include "base/random.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {

[[gnu::weak]] std::vector<base::Bytes> make_seeds() { return {}; }

namespace {

constexpr std::uint64_t kChangesMax = 4;
constexpr std::uint64_t kPieceMax = 64;

// Bytes that are new, limits of numbers, and pieces that are gone, repeated or from elsewhere.
void change(base::Bytes& input, const base::Bytes& other, base::Random& random) {
  const std::size_t at = random.below(input.size());
  const auto from = input.begin() + static_cast<std::ptrdiff_t>(at);
  const auto piece = static_cast<std::ptrdiff_t>(std::min(random.below(kPieceMax) + 1, input.size() - at));
  constexpr std::uint8_t kEdges[] = {0, 1, 0x7f, 0x80, 0xff};
  switch (random.below(6)) {
    case 0:
      *from = static_cast<std::uint8_t>(random.next());
      break;
    case 1:
      *from ^= static_cast<std::uint8_t>(1U << random.below(8));
      break;
    case 2:
      std::fill_n(from, std::min<std::ptrdiff_t>(piece, 8), kEdges[random.below(std::size(kEdges))]);
      break;
    case 3:
      if (static_cast<std::size_t>(piece) < input.size()) input.erase(from, from + piece);
      break;
    case 4: {
      const base::Bytes again(from, from + piece);
      input.insert(from, again.begin(), again.end());
      break;
    }
    default: {
      const std::size_t begin = random.below(other.size());
      const std::size_t size = std::min<std::size_t>(random.below(kPieceMax) + 1, other.size() - begin);
      const auto first = other.begin() + static_cast<std::ptrdiff_t>(begin);
      std::copy_n(first, std::min(size, input.size() - at), from);
    }
  }
}

std::uint64_t current_seed = 0;  // 0: an input of the corpus.

void tell_seed(int signal) {
  fmt::print(stderr, "signal {} at seed {}\n", signal, current_seed);
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void run(const base::Bytes& input) {
  base::ByteReader reader(input);
  run_input(reader);
}

int run_all(int argc, char** argv) {
  base::set_log_level(base::LogLevel::kError);
  base::PosixDisk disk;
  std::vector<base::Bytes> corpus = make_seeds();
  for (int i = 2; i < argc; ++i) corpus.push_back(base::read_file(disk, argv[i]).value());
  std::erase(corpus, base::Bytes());
  if (argc < 2 || corpus.empty()) {
    fmt::print(stderr, "usage: {} RUNS [CORPUS_FILE...]\n", argv[0]);
    return 1;
  }
  for (const int signal : {SIGABRT, SIGSEGV}) std::signal(signal, tell_seed);
  for (const base::Bytes& input : corpus) run(input);
  const std::uint64_t runs = std::strtoull(argv[1], nullptr, 10);
  for (current_seed = 1; current_seed <= runs; ++current_seed) {
    base::SeededRandom random(current_seed);
    base::Bytes input = corpus[random.below(corpus.size())];
    for (std::uint64_t left = 1 + random.below(kChangesMax); left > 0 && !input.empty(); --left)
      change(input, corpus[random.below(corpus.size())], random);
    run(input);
  }
  fmt::print("{} inputs and {} changed ones\n", corpus.size(), runs);
  return 0;
}

}  // namespace

}  // namespace penstock::testing

int main(int argc, char** argv) { return penstock::testing::run_all(argc, argv); }
