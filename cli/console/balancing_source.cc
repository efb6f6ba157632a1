#include "cli/console/balancing_source.h"

#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "cli/client/client_config.h"
#include "cli/rebalance/managed.h"
#include "operator/kube/http_client.h"

namespace penstock::console {

namespace {

constexpr base::Duration kBalancingRefreshInterval = base::seconds(2);
constexpr base::Duration kBalancingRetryInterval = base::seconds(30);
// The page waits for this request, together with the rest of the cluster's state.
constexpr base::Duration kBalancingRequestTimeout = base::seconds(3);
// A ConfigMap holds no more.
constexpr std::size_t kBalancingFileBytesMax = 1 << 20;

}  // namespace

BalancingSource::BalancingSource(aio::Reactor& reactor, base::Random& random, const BalancingOrigin& origin)
    : reactor_(reactor), file_(origin.file), ns_(origin.ns) {
  if (!origin.credentials) return;
  kube_ = std::make_unique<kube::HttpKubeClient>(
      reactor, random, *origin.credentials,
      kube::HttpClientOptions{.call_timeout = kBalancingRequestTimeout, .attempts_max = 1});
}

BalancingSource::~BalancingSource() = default;

bool BalancingSource::is_continuous() const {
  const base::Result<kube::Json> status = kube::parse_json(status_json_);
  return status && kube::text_at(*status, "/mode") == "Continuous";
}

aio::Task<> BalancingSource::stop() {
  is_stopped_ = true;
  if (kube_) co_await kube_->stop();
}

aio::Task<base::Result<std::string>> BalancingSource::fetch(std::string cluster_id) {
  if (!kube_) {
    co_return co_await aio::run_blocking(
        reactor_, [this] { return cli::read_file_up_to(file_, kBalancingFileBytesMax); });
  }
  CO_TRY_ASSIGN(const kube::Json cluster, co_await cli::find_cluster_by_id(*kube_, ns_, cluster_id));
  co_return view::text_of(kube::value_at(cluster, "/status/balancing"));
}

aio::Task<view::Json> BalancingSource::read(std::string cluster_id) {
  if ((kube_ || !file_.empty()) && !is_stopped_ && !is_fetching_ && reactor_.now() >= refreshes_at_) {
    is_fetching_ = true;
    const base::Result<std::string> fetched = co_await fetch(std::move(cluster_id));
    is_fetching_ = false;
    status_json_ = fetched.value_or("");
    refreshes_at_ =
        reactor_.now() + (fetched || !kube_ ? kBalancingRefreshInterval : kBalancingRetryInterval);
  }
  const base::Result<kube::Json> status = kube::parse_json(status_json_);
  co_return status && status->is_object() ? *status : view::Json();
}

}  // namespace penstock::console
