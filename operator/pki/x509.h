// Certificates and their keys, made and read. All is PEM; keys are P-256, in PKCS#8, which Java reads too.
//
// Source: RFC 5280. Threads: any. Time is handed in; keys and serial numbers come from OpenSSL's own random
// source, which no seed may replay. ERRORS of all: kInvalidArgument, in OpenSSL's words.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"

namespace penstock::pki {

// A certificate counts from so long before it was made, for clocks that are behind.
inline constexpr std::int64_t kClockSkewMs = 3'600'000;

struct KeyPair {
  std::string certificate;  // Its own first, then those of intermediate authorities.
  std::string key;

  friend bool operator==(const KeyPair&, const KeyPair&) = default;
};

struct Request {
  std::string common_name;        // The whole subject; at most 64 characters.
  std::set<std::string> hosts{};  // Names and addresses. With any, it is good for a server.
  bool is_client = false;
  std::int64_t now_ms = 0;
  std::int64_t duration_ms = 0;  // It ends with its authority at the latest.
  std::string key{};             // Empty: a new one.
};

struct Description {
  std::string common_name;
  std::set<std::string> hosts;
  std::int64_t begins_ms = 0;
  std::int64_t ends_ms = 0;
  bool is_authority = false;
};

// One that signs itself, and no other authority.
base::Result<KeyPair> make_authority(const std::string& common_name, std::int64_t now_ms,
                                     std::int64_t duration_ms);
// Also refused when `signer` has ended.
base::Result<KeyPair> issue(const KeyPair& signer, const Request& request);

// Of the first certificate.
base::Result<Description> describe(const std::string& pem);
// The same, if the key is that certificate's.
base::Result<Description> check_pair(const KeyPair& pair);
// Of the first certificate; 0 when there is none.
std::int64_t ends_ms(const std::string& pem);
// Of the first certificate of each.
bool is_signed_by(const std::string& pem, const std::string& authority);
// Whether another is to be issued: it is no pair, is not of `signer`, or ends within `renew_before_ms` and
// before `signer` does.
bool is_due(const KeyPair& pair, const KeyPair& signer, std::int64_t now_ms, std::int64_t renew_before_ms);

// Each certificate by itself; none of what cannot be read.
std::vector<std::string> split(const std::string& pem);
// As against a name.
bool is_address(const std::string& host);
std::string sha256_hex(const std::string& bytes);

}  // namespace penstock::pki
