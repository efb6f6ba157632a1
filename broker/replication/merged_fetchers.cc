#include "broker/replication/merged_fetchers.h"

#include <utility>

#include "base/aio/cross_reactor.h"

namespace penstock::replication {

// Its messages reach the fetcher's reactor in the order in which they are sent.
class MergedFetchers::Channel final : public FetchChannel {
 public:
  Channel(std::shared_ptr<MergedFetchers> all, aio::Reactor& here, kafka::NodeId leader,
          FetchMerger::MemberId id)
      : all_(std::move(all)), here_(here), leader_(leader), id_(id) {}

  aio::Task<MergedFetcher::Response> fetch(kafka::Endpoint leader, kafka::FetchRequest request) override {
    is_paused_ = false;
    co_return co_await aio::call_on(here_, home(), [&] { return submit(std::move(leader), request); });
  }
  aio::Task<base::Result<kafka::ListOffsetsResponse>> list_offsets(
      kafka::Endpoint leader, kafka::ListOffsetsRequest request) override {
    co_return co_await aio::call_on(here_, home(),
                                    [&] { return look_up(std::move(leader), std::move(request)); });
  }
  void interrupt() override {
    send([id = id_](MergedFetcher& fetcher) { fetcher.interrupt(id); });
  }
  void reconnect() override {
    send([](MergedFetcher& fetcher) { fetcher.channel().reconnect(); });
  }
  void pause(base::MonoTime due) override {
    if (!std::exchange(is_paused_, true))
      send([id = id_, due](MergedFetcher& fetcher) { fetcher.pause(id, due); });
  }
  void close() override {
    send([id = id_](MergedFetcher& fetcher) { fetcher.remove(id); });
  }
  base::MonoTime heard_at() const override { return received_->at; }

 private:
  aio::Reactor& home() const { return all_->parts_.reactor; }

  aio::Task<MergedFetcher::Response> submit(kafka::Endpoint leader, const kafka::FetchRequest& request) {
    CO_TRY_ASSIGN(const auto fetcher, all_->open(leader_));
    const aio::Completion<MergedFetcher::Response> done = fetcher->fetch(id_, std::move(leader), request);
    co_return co_await done.wait();
  }

  aio::Task<base::Result<kafka::ListOffsetsResponse>> look_up(kafka::Endpoint leader,
                                                              kafka::ListOffsetsRequest request) {
    CO_TRY_ASSIGN(const auto fetcher, all_->open(leader_));
    co_return co_await fetcher->channel().list_offsets(std::move(leader), std::move(request));
  }

  // A fetch from the fetcher's own reactor is not posted, so these calls must not be posted either.
  void send(std::function<void(MergedFetcher&)> call) const {
    auto deliver = [all = all_, leader = leader_, call = std::move(call)] {
      const auto found = all->fetchers_.find(leader);
      if (found == all->fetchers_.end()) return;
      call(*found->second);
      if (found->second->is_empty()) all->fetchers_.extract(found).mapped()->stop();
    };
    if (&here_ == &home()) return deliver();
    home().post(std::move(deliver));
  }

  const std::shared_ptr<MergedFetchers> all_;
  aio::Reactor& here_;
  const kafka::NodeId leader_;
  const FetchMerger::MemberId id_;
  const std::shared_ptr<kafka::ReceiveTime> received_ = all_->receive_time(leader_);
  bool is_paused_ = true;
};

std::unique_ptr<FetchChannel> MergedFetchers::channel(aio::Reactor& here, kafka::NodeId leader,
                                                      FetchMerger::MemberId id) {
  return std::make_unique<Channel>(shared_from_this(), here, leader, id);
}

base::Result<std::shared_ptr<MergedFetcher>> MergedFetchers::open(kafka::NodeId leader) {
  if (is_stopped_) return base::fail(base::Errc::kShuttingDown, "the replica fetcher is shutting down");
  std::shared_ptr<MergedFetcher>& fetcher = fetchers_[leader];
  if (!fetcher) {
    fetcher = std::make_shared<MergedFetcher>(parts_, receive_time(leader));
    fetcher->start(parts_.gate);
  }
  return fetcher;
}

std::shared_ptr<kafka::ReceiveTime> MergedFetchers::receive_time(kafka::NodeId leader) {
  const std::lock_guard lock(mutex_);
  return receive_times_.try_emplace(leader, std::make_shared<kafka::ReceiveTime>()).first->second;
}

void MergedFetchers::stop() {
  is_stopped_ = true;
  for (const auto& [leader, fetcher] : std::exchange(fetchers_, {})) fetcher->stop();
}

}  // namespace penstock::replication
