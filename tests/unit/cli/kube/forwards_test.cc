#include "cli/kube/forwards.h"

#include <poll.h>
#include <sched.h>
#include <unistd.h>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "cli/client/detour.h"
#include "cli/framework/child_process.h"
#include "cli/kube/kubectl.h"

namespace penstock::cli::forwards_test {
namespace {

using Json = nlohmann::json;

Json broker_pod(const char* name, const char* variable, const char* state) {
  Json pod = Json::parse(R"({"metadata":{"uid":"u"},"spec":{"containers":[{"name":"broker"}]}})");
  pod["metadata"]["name"] = name;
  pod["spec"]["containers"][0]["env"][0]["name"] = variable;
  pod["status"]["containerStatuses"][0] = {{"name", "broker"}, {"state", {{state, {{"startedAt", "t"}}}}}};
  return pod;
}

TEST(Forwards, EachBrokerHasThePortThatItTells) {
  Json pods;
  EXPECT_EQ(forwards_of(pods).error().code(), base::Errc::kNotFound);
  pods["items"].push_back(broker_pod("demo-1", "OTHER", "running"));
  EXPECT_EQ(forwards_of(pods).error().code(), base::Errc::kUnsupported);
  pods["items"].push_back(broker_pod("demo-0", "PENSTOCK_LOOPBACK_LISTENER", "running"));
  pods["items"].push_back(broker_pod("demo-10", "PENSTOCK_LOOPBACK_LISTENER", "terminated"));
  pods["items"].push_back(broker_pod("stray", "PENSTOCK_LOOPBACK_LISTENER", "running"));
  EXPECT_EQ(forwards_of(pods).value(),
            (std::map<int, BrokerPod>{{9092, {"demo-0", "u t"}}, {9102, {"demo-10", ""}}}));
}

TEST(Forwards, KubectlIsToldWhereAndWhich) {
  using Words = std::vector<std::string>;
  EXPECT_EQ(kubectl_command({}, "").value(), Words{"kubectl"});
  EXPECT_EQ(kubectl_command({.context = "c"}, "f").value(),
            (Words{"kubectl", "--kubeconfig=f", "--context=c"}));
}

TEST(Detours, NoPortOfLocalhostLeadsToAnotherKafka) {
  set_detours(Detours{"demo:9092", "localhost:9092", {{9092, 40000}}});
  EXPECT_EQ(detour_of("localhost", 9092), 40000);
  EXPECT_EQ(detour_of("localhost", 9093), 0);
  EXPECT_EQ(detour_of("10.0.0.1", 9092), std::nullopt);
  set_detours(std::nullopt);
  EXPECT_EQ(detour_of("localhost", 9092), std::nullopt);
}

int wait_for(ChildProcess& child) {
  while (child.is_running()) ::sched_yield();
  return child.exit_status();
}

TEST(ChildProcess, TellsHowItEndedAndEndsWithItsObject) {
  auto seven = ChildProcess::start({"sh", "-c", "echo a >&2; echo b >&2; exit 7"});
  ASSERT_TRUE(seven);
  EXPECT_EQ(wait_for(*seven), 7);
  EXPECT_EQ(seven->last_words(), "b");
  auto missing = ChildProcess::start({"there-is-no-such-program"});
  ASSERT_TRUE(missing);
  EXPECT_EQ(wait_for(*missing), 127);
  auto sleeper = ChildProcess::start({"sleep", "1000"});
  ASSERT_TRUE(sleeper);
  EXPECT_TRUE(sleeper->is_running());
  // Ends the one before.
  *sleeper = std::move(*seven);
  EXPECT_FALSE(sleeper->is_running());
}

TEST(ChildProcess, TakesWithItWhatItHasStarted) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  {
    auto script = ChildProcess::start({"sh", "-c", "sleep 60 & echo started >&2; wait"});
    ::close(ends[1]);
    ASSERT_TRUE(script);
    while (script->last_words().empty()) ::sched_yield();
  }
  // They have inherited the other end.
  pollfd closed{ends[0], POLLIN, 0};
  EXPECT_EQ(::poll(&closed, 1, 30'000), 1);
  ::close(ends[0]);
}

TEST(ChildProcess, GivesWhatAProgramPrintsUpToABound) {
  EXPECT_EQ(output_of({"sh", "-c", "echo $HOME"}, {{"HOME", "here"}}).value(), "here\n");
  EXPECT_EQ(output_of({"false"}).error().code(), base::Errc::kUnavailable);
  EXPECT_EQ(output_of({"there-is-no-such-program"}).error().code(), base::Errc::kNotFound);
  EXPECT_EQ(output_of({"cat", "/dev/zero"}).error().code(), base::Errc::kLimitExceeded);
}

}  // namespace
}  // namespace penstock::cli::forwards_test
