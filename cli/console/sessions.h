// Who is at the browser. Each who logs in gets a Kafka client of their own, so the brokers decide what they
// see.
//
// Bounds:   kSessionsMax in all and kSessionsOfUserMax for one user, whose least used then ends; each ends
//           after kIdleMax without a call and after kAgeMax, with its OAuth token, or when the brokers refuse
//           its login. Passwords are kept in memory, to connect again.
// Threads:  one reactor.
// Lifetime: what it is given outlives it; stop() before destruction.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/aio/gate.h"
#include "cli/client/session.h"
#include "operator/doctor/collect/examiner.h"
#include "operator/doctor/rules/finding.h"

namespace penstock::console {

struct Session {
  Session(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
          const cli::AdminOptions& options);

  // Whether the user may describe the cluster, as the brokers said within the last seconds, or when they last
  // answered. Who may not is not made to ask in vain each second: brokers log refusals, and alerts count
  // them.
  aio::Task<bool> may_describe(base::MonoTime now);
  // What the doctor finds as this user. It looks again once its last look is some seconds old, and not twice
  // at once.
  aio::Task<diagnosis::Report> examine(aio::Reactor& reactor, bool is_managed, bool is_balanced_continuously,
                                       std::string login_options);
  // Lets go of the doctor's last look, which may be large, when nobody has asked for a while.
  void forget_old_look(base::MonoTime now);
  // The --bootstrap-server of commands that the page shows.
  std::string address() const;

  const std::string user;  // Empty where nobody logs in.
  const base::MonoTime began;
  base::MonoTime used;
  std::optional<base::MonoTime> bearer_ends;
  bool has_own_login = false;  // Somebody gave it at the page,
  bool is_refused = false;     // and the brokers have been found not to accept it any more.
  const std::optional<kafka::SaslLogin> login;
  base::MonoTime authenticated;  // The login last worked on a new connection at this time.
  base::MonoTime next_attempt;   // It is not tried again before this time.
  kafka::SecureTransport transport;
  kafka::AdminClient admin;

 private:
  std::optional<bool> may_describe_;
  base::MonoTime asks_again_at_{};
  const std::vector<kafka::Endpoint> bootstrap_;
  aio::Transport& sockets_;
  std::optional<examination::Examiner> examiner_;
  diagnosis::Report report_;
  base::MonoTime examines_at_{};
};

class Sessions {
 public:
  static constexpr std::size_t kSessionsMax = 128;
  static constexpr std::size_t kSessionsOfUserMax = 8;
  static constexpr std::size_t kLoginsAtOnceMax = 8;
  static constexpr base::Duration kIdleMax = std::chrono::minutes(30);
  static constexpr base::Duration kAgeMax = std::chrono::hours(12);
  static constexpr base::Duration kReauthenticationInterval = std::chrono::seconds(15);
  static constexpr base::Duration kAuthenticationAgeMax = std::chrono::seconds(45);

  // With `has_logins`, user and password of the options' login are replaced by each person's. Else there is
  // one session, for everybody. `random` makes the tokens, so nobody must be able to foresee it.
  Sessions(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random, cli::AdminOptions options,
           bool has_logins);

  // The token of the new session. Of SCRAM both kinds are tried: a user's password changes from one to the
  // other when it is rotated. ERRORS: kPermissionDenied when a broker refuses; kLimitExceeded; the client's.
  // With `bearer_ends` the password is an OAuth token, and `user` only what the session is called.
  aio::Task<base::Result<std::string>> log_in(std::string user, base::Secret password,
                                              std::optional<base::MonoTime> bearer_ends = {});
  // A broker keeps serving a connection after its password has changed, so this tries the login on a new one
  // every kReauthenticationInterval, and sets `is_refused`. Returns whether it has worked within
  // kAuthenticationAgeMax.
  aio::Task<bool> reauthenticate(std::shared_ptr<Session> session);
  void log_out(const std::string& token);
  // Null when there is none. It counts as used. A session that ends while it is held fails its calls.
  std::shared_ptr<Session> find(const std::string& token);
  // That which was used last, or null; this does not count as a use.
  std::shared_ptr<Session> latest();

  aio::Task<> stop();

 private:
  aio::Task<base::Result<std::shared_ptr<Session>>> open(kafka::SaslLogin login);
  void end_old();
  void make_room(const std::string& user);
  aio::Task<> end(std::shared_ptr<Session> session);

  aio::Reactor& reactor_;
  aio::Transport& sockets_;
  base::Random& random_;
  const cli::AdminOptions options_;
  std::shared_ptr<Session> of_everybody_;
  std::map<std::string, std::shared_ptr<Session>> by_token_;
  std::size_t logins_ = 0;  // Under way.
  aio::Gate gate_;
};

}  // namespace penstock::console
