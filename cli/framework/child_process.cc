#include "cli/framework/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace penstock::cli {

namespace {

constexpr std::size_t kErrorBytesMax = 4096;
constexpr std::size_t kOutputBytesMax = 4 << 20;

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

int status_of(int wait_status) {
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
}

int wait_for_end(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status_of(status);
}

}  // namespace

base::Result<ChildProcess> ChildProcess::start(const std::vector<std::string>& arguments) {
  const std::vector<char*> argv = pointers_to(arguments);
  ChildProcess child(0, ::memfd_create("errors", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (::ftruncate(child.errors_, kErrorBytesMax) != 0 ||
      ::fcntl(child.errors_, F_ADD_SEALS, F_SEAL_GROW) != 0)
    return base::fail(base::Error::from_errno(errno, "failed to start " + arguments.front()));
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return base::fail(base::Error::from_errno(errno, "failed to start " + arguments.front()));
  child.pid_ = pid;
  if (pid > 0) return child;
  // Only what is safe after a fork among threads.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(kNotThere);
  if (const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC); nothing >= 0) {
    ::dup2(nothing, STDIN_FILENO);
    ::dup2(nothing, STDOUT_FILENO);
  }
  ::dup2(child.errors_, STDERR_FILENO);
  ::setsid();
  ::execvp(argv[0], argv.data());
  ::_exit(kNotThere);
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)),
      exit_status_(other.exit_status_),
      errors_(std::exchange(other.errors_, -1)) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& other) noexcept {
  if (this != &other) {
    end();
    pid_ = std::exchange(other.pid_, 0);
    exit_status_ = other.exit_status_;
    errors_ = std::exchange(other.errors_, -1);
  }
  return *this;
}

ChildProcess::~ChildProcess() { end(); }

void ChildProcess::end() {
  if (errors_ >= 0) ::close(std::exchange(errors_, -1));
  if (pid_ == 0) return;
  // Between fork() and exec it still has this program's handler of SIGTERM.
  ::kill(pid_, SIGKILL);
  // And what it has started: it may be a script around the program.
  ::kill(-pid_, SIGKILL);
  wait_for_end(std::exchange(pid_, 0));
}

std::string ChildProcess::last_words() const {
  char buffer[kErrorBytesMax + 1] = {};
  if (::pread(errors_, buffer, kErrorBytesMax, 0) < 0) return {};
  std::string_view text(buffer);
  while (text.ends_with('\n')) text.remove_suffix(1);
  return std::string(text.substr(text.rfind('\n') + 1));
}

bool ChildProcess::is_running() {
  if (pid_ == 0) return false;
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) != pid_) return true;
  exit_status_ = status_of(status);
  pid_ = 0;
  return false;
}

base::Result<std::string> output_of(const std::vector<std::string>& arguments,
                                    const std::map<std::string, std::string>& variables, bool has_input) {
  const std::string& name = arguments.front();
  std::vector<std::string> environment;
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string text(*one);
    if (!variables.contains(text.substr(0, text.find('=')))) environment.push_back(text);
  }
  for (const auto& [key, value] : variables) environment.push_back(key + "=" + value);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    return base::fail(base::Error::from_errno(errno, "failed to start " + name));
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  if (!has_input) ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, name.c_str(), &actions, nullptr, pointers_to(arguments).data(),
                                   pointers_to(environment).data());
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  std::string text;
  for (char buffer[4096]; text.size() <= kOutputBytesMax;) {
    const ssize_t size = ::read(ends[0], buffer, sizeof buffer);
    if (size > 0) text.append(buffer, static_cast<std::size_t>(size));
    if (size == 0 || (size < 0 && errno != EINTR)) break;
  }
  ::close(ends[0]);
  if (error != 0) return base::fail(base::Error::from_errno(error, "failed to start " + name));
  if (text.size() > kOutputBytesMax) ::kill(pid, SIGKILL);
  const int status = wait_for_end(pid);
  if (text.size() > kOutputBytesMax)
    return base::fail(base::Errc::kLimitExceeded,
                      name + " wrote more than the limit of 4 MiB to standard output");
  if (status == 0) return text;
  return base::fail(base::Errc::kUnavailable, name + " exited with status " + std::to_string(status));
}

}  // namespace penstock::cli
