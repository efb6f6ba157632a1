#include "cli/client/client_error.h"

#include <re2/re2.h>

namespace penstock::cli {

namespace {

struct Explanation {
  std::string_view part;  // Of what the library says.
  std::string_view help;  // Behind the address; empty to say nothing.
};

constexpr Explanation kExplanations[] = {
    {"receive.message.max.bytes",
     " did not send a Kafka response: check that it is a Kafka listener, and whether it requires TLS"},
    {"Disconnected while requesting ApiVersion",
     " closed the connection during the ApiVersions request: check that it is a Kafka listener, and whether "
     "it requires TLS or SASL"},
    {"Connection refused", ": Connection refused: check that a broker is running at this address"},
    {"Failed to resolve", ": Failed to resolve the host name: check the address"},
    {"setup timed out", ": Connection timed out: check the address and any firewall in between"},
    {"brokers are down", ""},
    {"Broker transport failure", ""},  // Why comes from the connection.
};

// "localhost:8080" of "localhost:8080/bootstrap: Receive failed: ...".
std::string address_of(std::string_view text) {
  static const RE2 kAddress(R"((?:[a-z]+://)?([^\s/]+:\d+)(?:/\w+)?:\s)");
  std::string address;
  re2::StringPiece rest(text.data(), text.size());
  return RE2::PartialMatch(rest, kAddress, &address) ? address : std::string();
}

}  // namespace

std::string explain_client_error(std::string_view text) {
  for (const Explanation& known : kExplanations) {
    if (text.find(known.part) == std::string_view::npos) continue;
    std::string address = address_of(text);
    if (known.help.empty()) return "";
    if (!address.empty()) return address.append(known.help);
  }
  return std::string(text);
}

}  // namespace penstock::cli
