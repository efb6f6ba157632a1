// Calls an object store for the tests in this folder.
//
//   penstock-test-objects PROPERTIES contract   runs the contract tests
//   penstock-test-objects PROPERTIES            runs each line of the standard input as a command
//
// A command's words are separated by tabs. Its result is one line: "ok" or a fault's name, a tab, and the
// value or the error.
#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/aio/asio_transport.h"
#include "base/text.h"
#include "kafka/objects/store_factory.h"
#include "tests/unit/base/objects/store_contract.h"

namespace penstock::objects::test {
namespace {

// This keeps a test with a missing setting from contacting a default endpoint. It also resolves the names of
// virtual-host addressing.
class LoopbackTransport final : public aio::Transport {
 public:
  explicit LoopbackTransport(aio::AsioReactor& reactor) : tcp_(reactor) {}

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override {
    BASE_ASSERT(host == "127.0.0.1" || host.ends_with(".localhost"), "tests connect only to loopback");
    return tcp_.connect("127.0.0.1", port, deadline);
  }

 private:
  aio::AsioTransport tcp_;
};

StoreSettings tool_settings;

base::Result<std::unique_ptr<ObjectStore>> open_store(StoreHost& host, StoreSettings settings) {
  static std::vector<std::unique_ptr<LoopbackTransport>> transports;
  transports.push_back(std::make_unique<LoopbackTransport>(host.reactor()));
  TRY_ASSIGN(const auto factory, kafka::StoreFactory::create(std::move(settings), host.disk));
  return factory.open(host.reactor(), *transports.back(), host.disk, host.random);
}

std::unique_ptr<ObjectStore> open_with_prefix(StoreHost& host, const std::string& prefix) {
  return open_store(host, {prefix, tool_settings.backend}).value();
}

INSTANTIATE_TEST_SUITE_P(S3, StoreContract, ::testing::Values(open_with_prefix));

template <typename T, typename Format>
std::string result_line(const StoreResult<T>& result, Format format) {
  return fmt::format("{}\t{}", outcome(result),
                     result ? fmt::to_string(format(result)) : result.error().what());
}

// Reads the object in ranges, as tiered storage does, and returns its CRC-32C.
aio::Task<StoreResult<std::uint32_t>> download(ObjectStore& store, std::string key, std::int64_t size_bytes) {
  base::Bytes buffer(4 << 20);
  std::uint32_t crc32c = 0;
  for (std::int64_t position = 0; position < size_bytes; position += std::ssize(buffer)) {
    const auto range = std::span(buffer).first(std::min(std::ssize(buffer), size_bytes - position));
    if (const auto done = co_await store.read(key, position, range); !done)
      co_return std::unexpected(done.error());
    crc32c = base::crc32c(range, crc32c);
  }
  co_return crc32c;
}

std::string run_command(StoreHost& host, ObjectStore& store, Names words) {
  const auto versioning = [](const auto& receipt) { return receipt->is_versioned ? "versioned" : ""; };
  const auto text = [](const auto& content) { return base::as_text(*content); };
  const auto crc32c = [](const auto& receipt) { return receipt->crc32c; };
  const std::string verb = words.at(0);
  words.erase(words.begin());
  if (verb == "check") return result_line(host.wait(check_writable(store, host.random)), versioning);
  if (verb == "lifecycle")
    return result_line(host.wait(store.expires_noncurrent_versions()), [](auto expires) { return *expires; });
  if (verb == "put")
    return result_line(host.wait(store.put(words.at(0), base::as_bytes(words.at(1)))), crc32c);
  if (verb == "upload") {
    const std::shared_ptr file = host.disk.open(words.at(1), base::OpenMode::kRead).value();
    FileRange range{file, 0, file->size().value()};
    if (words.size() > 2) range.crc32c = std::stoul(words[2]);
    return result_line(host.wait(store.put_file(words[0], range)), crc32c);
  }
  if (verb == "get") return result_line(host.wait(store.get(words.at(0), 100)), text);
  if (verb == "range")
    return result_line(
        host.wait(store.get_range(words.at(0), std::stol(words.at(1)), std::stoul(words.at(2)))), text);
  if (verb == "download")
    return result_line(host.wait(download(store, words.at(0), std::stol(words.at(1)))),
                       [](auto sum) { return *sum; });
  if (verb == "head")
    return result_line(host.wait(store.head(words.at(0))), [](auto info) { return info->size_bytes; });
  if (verb == "list") {
    const auto page = host.wait(store.list({words.at(0), true, words.size() > 1 ? words[1] : ""}));
    return result_line(page, [](const auto& listed) { return listed->objects.size(); });
  }
  if (verb == "cancel-get") {
    // The next line of the input cancels the call.
    aio::CancelSource source;
    auto call = host.start(store.get(words.at(0), 100, source.token()));
    std::getline(std::cin, words[0]);
    host.reactor().post([source]() mutable { source.cancel(); });
    return result_line(call.get(), text);
  }
  BASE_ASSERT(verb == "delete", "the command is known");
  Names failed;
  for (const FailedDelete& failure : host.wait(store.remove_batch(words)))
    failed.push_back(fmt::format("{}={}", failure.key, fault_name(failure.error.fault())));
  return fmt::format("{}\t{}", failed.empty() ? "ok" : "failed", fmt::join(failed, " "));
}

base::Result<int> run_tool(const Names& arguments) {
  base::PosixDisk disk;
  TRY_ASSIGN(const base::Bytes file, base::read_file(disk, arguments.at(0)));
  TRY_ASSIGN(const base::Properties properties, base::parse_properties(base::as_text(file)));
  StoreConfig config;
  TRY(config.load(properties));
  TRY_ASSIGN(tool_settings, parse_store_settings(config, identity::cloud_variables()));
  if (arguments.size() > 1) return RUN_ALL_TESTS();
  StoreHost host;
  TRY_ASSIGN(const auto store, open_store(host, tool_settings));
  for (std::string line; std::getline(std::cin, line);)
    std::cout << run_command(host, *store, base::split_words(line, "\t")) << std::endl;
  host.stop();
  return 0;
}

}  // namespace
}  // namespace penstock::objects::test

int main(int argc, char** argv) {
  ::testing::InitGoogleTest(&argc, argv);
  const auto status = penstock::objects::test::run_tool({argv + 1, argv + argc});
  if (!status) std::cerr << status.error().what() << "\n";
  return status.value_or(1);
}
