#include "operator/pki/renewal.h"

#include <algorithm>

#include "operator/kube/object/rfc3339.h"

namespace penstock::pki {
namespace {

using base::Result;

constexpr const char* kNextCertificateEntry = "next.crt";
constexpr const char* kNextKeyEntry = "next.key";

KeyPair pair_in(Entries entries) { return {entries[kCertificateEntry], entries[kKeyEntry]}; }

void put(KeyPair pair, Entries& entries) {
  entries[kCertificateEntry] = std::move(pair.certificate);
  entries[kKeyEntry] = std::move(pair.key);
}

// With the day in its name, for people who have two before them.
Result<KeyPair> make_next(const Terms& terms) {
  const std::string day = kube::rfc3339(terms.now_ms).substr(0, 10);
  return make_authority(terms.common_name + " " + day, terms.now_ms, kAuthorityDurations * terms.duration_ms);
}

// And none that has ended.
void trust(const std::string& certificate, std::int64_t now_ms, Entries& entries) {
  std::string& text = entries[kTrustedEntry];
  std::vector<std::string> trusted = split(text);
  for (std::string& one : split(certificate))
    if (std::ranges::find(trusted, one) == trusted.end()) trusted.push_back(std::move(one));
  std::erase_if(trusted, [now_ms](const std::string& one) { return ends_ms(one) <= now_ms; });
  if (trusted.size() > kTrustedMax) trusted.erase(trusted.begin(), trusted.end() - kTrustedMax);
  text.clear();
  for (const std::string& one : trusted) text += one;
}

Result<> renew_pair(Entries& entries, const KeyPair& signer, std::set<std::string> hosts, const Terms& terms,
                    bool is_client) {
  const KeyPair pair = pair_in(entries);
  const Description had = describe(pair.certificate).value_or(Description{});
  const bool is_too_long = had.ends_ms - had.begins_ms > terms.duration_ms + kClockSkewMs;
  const bool is_old = is_too_long || is_due(pair, signer, terms.now_ms, terms.renew_before_ms);
  if (!is_old && std::ranges::includes(had.hosts, hosts)) return {};
  for (const std::string& host : had.hosts)
    if (is_address(host) && hosts.size() < kHostsKeptMax) hosts.insert(host);
  // For another host alone the key stays: a node that starts just now reads a pair, whichever file is first.
  TRY_ASSIGN(KeyPair made, issue(signer, {terms.common_name, std::move(hosts), is_client, terms.now_ms,
                                          terms.duration_ms, is_old ? "" : pair.key}));
  put(std::move(made), entries);
  return {};
}

// Makes the first one. What is there and cannot be read is never replaced: somebody may want it back.
Result<std::int64_t> end_of_authority(Entries& entries, const Terms& terms) {
  if (entries.empty()) {
    TRY_ASSIGN(KeyPair first, make_next(terms));
    put(std::move(first), entries);
  }
  TRY_ASSIGN(const Description present, check_pair(pair_in(entries)));
  return present.ends_ms;
}

}  // namespace

Result<Entries> renew_nodes_authority(Entries entries, const Terms& terms) {
  TRY_ASSIGN(const std::int64_t end_ms, end_of_authority(entries, terms));
  if (end_ms - terms.now_ms > terms.duration_ms) return entries;
  TRY_ASSIGN(KeyPair next, make_next(terms));
  put(std::move(next), entries);
  return entries;
}

Result<Entries> renew_clients_authority(Entries entries, const Terms& terms) {
  TRY_ASSIGN(const std::int64_t end_ms, end_of_authority(entries, terms));
  trust(entries[kCertificateEntry], terms.now_ms, entries);
  if (end_ms - terms.now_ms > terms.duration_ms) return entries;
  KeyPair next{entries[kNextCertificateEntry], entries[kNextKeyEntry]};
  if (ends_ms(next.certificate) <= terms.now_ms) {
    TRY_ASSIGN(next, make_next(terms));
    entries[kNextCertificateEntry] = next.certificate;
    entries[kNextKeyEntry] = next.key;
  }
  trust(next.certificate, terms.now_ms, entries);
  TRY_ASSIGN(const Description told, check_pair(next));
  const std::int64_t made_ms = told.begins_ms + kClockSkewMs;
  if (terms.now_ms < made_ms + (end_ms - made_ms) / 2) return entries;
  put(std::move(next), entries);
  entries.erase(kNextCertificateEntry);
  entries.erase(kNextKeyEntry);
  return entries;
}

bool is_changing_authority(const Entries& entries, const KeyPair& signer) {
  const auto trusted = entries.find(kTrustedEntry);
  return trusted != entries.end() && (trusted->second != signer.certificate ||
                                      !is_signed_by(pair_in(entries).certificate, signer.certificate));
}

Result<Entries> renew_node_keys(Entries entries, const KeyPair& signer, std::set<std::string> hosts,
                                const Terms& terms, bool is_in_use) {
  const KeyPair pair = pair_in(entries);
  const bool is_usable = check_pair(pair).value_or(Description{}).ends_ms > terms.now_ms;
  if (is_usable && !is_signed_by(pair.certificate, signer.certificate)) {
    const std::string before = entries[kTrustedEntry];
    trust(signer.certificate, terms.now_ms, entries);
    if (!is_in_use || entries[kTrustedEntry] != before) return entries;
  } else if (!is_usable || is_in_use) {
    entries[kTrustedEntry] = signer.certificate;
  }
  TRY(renew_pair(entries, signer, std::move(hosts), terms, true));
  return entries;
}

std::string digest_of(Entries entries) {
  return sha256_hex(entries[kCertificateEntry] + entries[kTrustedEntry]);
}

Result<Entries> renew_listener_keys(Entries entries, const Authority& authority, std::set<std::string> hosts,
                                    const Terms& terms) {
  const std::vector<std::string> all = split(authority.trusted);
  const std::vector<std::string> chain = split(authority.signer.certificate);
  std::string& for_logins = entries[kTrustedEntry] = "";
  for (const std::string& one : all) {
    const auto is_below = [&one](const std::string& other) {
      return other != one && is_signed_by(other, one);
    };
    if (one == chain.front() || std::ranges::none_of(all, is_below)) for_logins += one;
  }
  TRY(renew_pair(entries, authority.signer, std::move(hosts), terms, false));
  return entries;
}

}  // namespace penstock::pki
