// Puts what many callers ask for into few requests.
//
// What is asked in one turn of the reactor, and then while a request is under way, makes the next one: who
// comes alone does not wait, and a thousand do not wait for each other.
//
// Threads: one reactor. Lifetime: until nobody waits in ask(). Bounds: as many as callers wait.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/assert.h"

namespace penstock::reconcile {

template <typename Question, typename Answer>
class Together {
 public:
  // Gives one answer for each question, in their order.
  using Send = std::function<aio::Task<std::vector<Answer>>(std::vector<Question> questions)>;

  Together(aio::Reactor& reactor, Send send) : reactor_(reactor), send_(std::move(send)) {}

  // The first caller of a batch sends it; the others only wait.
  aio::Task<Answer> ask(Question question) {
    if (next_) {
      const aio::Completion<Answer> answer;
      next_->questions.push_back(std::move(question));
      next_->others.push_back(answer);
      co_return co_await answer.wait();
    }
    const auto batch = std::make_shared<Batch>();
    next_ = batch;
    batch->questions.push_back(std::move(question));
    const aio::Completion<bool> turn;
    reactor_.post([turn] { turn.set(true); });
    co_await turn.wait();
    if (is_busy_) co_await batch->may_go.wait();
    next_.reset();
    is_busy_ = true;
    std::vector<Answer> answers = co_await send_(std::move(batch->questions));
    BASE_ASSERT(answers.size() == 1 + batch->others.size(), "a batch must return one response per request");
    is_busy_ = false;
    if (next_) next_->may_go.set(true);
    for (std::size_t i = 0; i < batch->others.size(); ++i) batch->others[i].set(std::move(answers[i + 1]));
    co_return std::move(answers[0]);
  }

 private:
  struct Batch {
    std::vector<Question> questions;  // The first is its sender's.
    std::vector<aio::Completion<Answer>> others;
    aio::Completion<bool> may_go;
  };

  aio::Reactor& reactor_;
  const Send send_;
  std::shared_ptr<Batch> next_;  // Gathers.
  bool is_busy_ = false;
};

}  // namespace penstock::reconcile
