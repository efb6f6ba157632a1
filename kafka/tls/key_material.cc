#include "kafka/tls/key_material.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <cctype>
#include <climits>

#include <fmt/core.h>

#include "kafka/tls/password_encryption.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

using Bio = std::unique_ptr<BIO, FreeWith<BIO_free_all>>;

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kLine = 64;

struct PemBlock {
  std::string_view label;
  std::string text;  // This is the block in the line format that OpenSSL reads.
  std::ptrdiff_t line = 1;
};

std::string with_lines(std::string_view body) {
  // With headers, which stand in lines.
  if (body.contains(':'))
    return std::string(body.substr(std::min(body.find_first_not_of("\r\n"), body.size())));
  std::string out;
  std::size_t column = 0;
  for (const char c : body) {
    if (std::isspace(static_cast<unsigned char>(c)) != 0) continue;
    out.push_back(c);
    if (++column % kLine == 0) out.push_back('\n');
  }
  if (column % kLine != 0) out.push_back('\n');
  return out;
}

base::Result<std::vector<PemBlock>> pem_blocks(std::string_view text) {
  std::vector<PemBlock> blocks;
  std::ptrdiff_t line = 1;
  std::size_t counted = 0;
  for (std::size_t begin = text.find(kBegin); begin != text.npos;) {
    line += std::ranges::count(text.substr(counted, begin - counted), '\n');
    counted = begin;
    const std::size_t label_at = begin + kBegin.size();
    const std::size_t label_end = text.find(kDashes, label_at);
    const std::string_view label = text.substr(label_at, label_end - label_at);
    const std::string end = fmt::format("-----END {}-----", label);
    const std::size_t body_at = label_end == text.npos ? text.size() : label_end + kDashes.size();
    const std::size_t body_end = text.find(end, body_at);
    if (body_end == text.npos)
      return fail(Errc::kInvalidArgument,
                  fmt::format("line {}: truncated PEM block: BEGIN has no matching END", line));
    const std::string body = with_lines(text.substr(body_at, body_end - body_at));
    blocks.push_back({label, fmt::format("{}{}{}\n{}{}\n", kBegin, label, kDashes, body, end), line});
    begin = text.find(kBegin, body_end + end.size());
  }
  return blocks;
}

// Without it OpenSSL would ask on the terminal.
int give_no_password(char*, int, int, void*) { return -1; }

base::Result<PrivateKey> read_pem_key(const PemBlock& block, BIO* bio, const std::string& password) {
  if (block.text.contains("DEK-Info:")) return decrypt_traditional_key(bio, password);
  if (block.label == "ENCRYPTED PRIVATE KEY") {
    const std::unique_ptr<X509_SIG, FreeWith<X509_SIG_free>> encrypted(
        PEM_read_bio_PKCS8(bio, nullptr, &give_no_password, nullptr));
    if (encrypted) return decrypt_private_key(*encrypted, password);
  } else if (PrivateKey key{PEM_read_bio_PrivateKey(bio, nullptr, &give_no_password, nullptr)}) {
    return key;
  }
  return fail(Errc::kInvalidArgument, take_openssl_error());
}

}  // namespace

std::string take_openssl_error() {
  const unsigned long code = ERR_peek_last_error();
  const char* reason = ERR_reason_error_string(code);
  ERR_clear_error();
  return reason == nullptr ? "unknown OpenSSL error" : reason;
}

Certificate share_certificate(X509* certificate) {
  X509_up_ref(certificate);
  return Certificate(certificate);
}

base::Result<PrivateKey> private_key_of(const PKCS8_PRIV_KEY_INFO* info) {
  PrivateKey key(info == nullptr ? nullptr : EVP_PKCS82PKEY(info));
  ERR_clear_error();
  if (!key)
    return fail(Errc::kInvalidArgument, "the private key is corrupt, or its algorithm is not supported");
  return key;
}

base::Result<KeyMaterial> parse_pem(std::string_view text, const std::string& password) {
  if (text.size() > INT_MAX / 2) return fail(Errc::kInvalidArgument, "the PEM data is too large");
  TRY_ASSIGN(const std::vector<PemBlock> blocks, pem_blocks(text));
  KeyMaterial found;
  ERR_clear_error();
  for (const PemBlock& block : blocks) {
    const Bio bio(BIO_new_mem_buf(block.text.data(), static_cast<int>(block.text.size())));
    if (block.label == "CERTIFICATE" || block.label == "X509 CERTIFICATE") {
      if (found.certificates.emplace_back(PEM_read_bio_X509(bio.get(), nullptr, &give_no_password, nullptr)))
        continue;
      return fail(Errc::kInvalidArgument, fmt::format("cannot read the certificate at line {}: {}",
                                                      block.line, take_openssl_error()));
    }
    if (!block.label.ends_with("PRIVATE KEY") || found.key) continue;
    auto key = read_pem_key(block, bio.get(), password);
    if (!key)
      return fail(key.error().context(fmt::format("cannot read the private key at line {}", block.line)));
    found.key = std::move(*key);
  }
  return found;
}

}  // namespace penstock::kafka
