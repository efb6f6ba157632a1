#include "kafka/tls/key_material.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <algorithm>
#include <cctype>
#include <climits>
#include <cstring>

#include <fmt/core.h>

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

using Bio = std::unique_ptr<BIO, FreeWith<BIO_free_all>>;
using Pkcs12 = std::unique_ptr<PKCS12, FreeWith<PKCS12_free>>;

void free_stack(STACK_OF(X509) * stack) { sk_X509_pop_free(stack, X509_free); }
using Stack = std::unique_ptr<STACK_OF(X509), FreeWith<free_stack>>;

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kLine = 64;

// Without it OpenSSL would ask on the terminal.
int give_password(char* to, int size, int, void* from) {
  const auto& password = *static_cast<const std::string*>(from);
  if (password.size() > static_cast<std::size_t>(size)) return -1;
  std::memcpy(to, password.data(), password.size());
  return static_cast<int>(password.size());
}

// The blocks of a PEM in the lines that OpenSSL reads.
base::Result<std::string> with_lines(std::string_view text) {
  std::string out;
  for (;;) {
    const std::size_t begin = text.find(kBegin);
    if (begin == std::string_view::npos) return out;
    text.remove_prefix(begin + kBegin.size());
    const std::size_t label_end = text.find(kDashes);
    if (label_end == std::string_view::npos) break;
    const std::string_view label = text.substr(0, label_end);
    text.remove_prefix(label_end + kDashes.size());
    const std::string end = fmt::format("-----END {}-----", label);
    const std::size_t body_end = text.find(end);
    if (body_end == std::string_view::npos) break;
    const std::string_view body = text.substr(0, body_end);
    text.remove_prefix(body_end + end.size());
    out += fmt::format("{}{}{}\n", kBegin, label, kDashes);
    if (body.contains(':')) {  // With headers, which stand in lines.
      out += body.substr(std::min(body.find_first_not_of("\r\n"), body.size()));
    } else {
      std::size_t column = 0;
      for (const char c : body) {
        if (std::isspace(static_cast<unsigned char>(c)) != 0) continue;
        out.push_back(c);
        if (++column % kLine == 0) out.push_back('\n');
      }
      if (column % kLine != 0) out.push_back('\n');
    }
    out += end + "\n";
  }
  return fail(Errc::kInvalidArgument, "it is cut off: a BEGIN has no END");
}

}  // namespace

std::string take_openssl_error() {
  const unsigned long code = ERR_peek_last_error();
  const char* reason = ERR_reason_error_string(code);
  ERR_clear_error();
  return reason == nullptr ? "no reason given" : reason;
}

base::Result<KeyMaterial> parse_pem(std::string_view text, const std::string& password) {
  TRY_ASSIGN(const std::string lines, with_lines(text));
  if (lines.size() > INT_MAX) return fail(Errc::kInvalidArgument, "too long");
  KeyMaterial found;
  ERR_clear_error();
  const Bio certificates(BIO_new_mem_buf(lines.data(), static_cast<int>(lines.size())));
  while (X509* certificate = PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr)) {
    found.certificates.emplace_back(certificate);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return fail(Errc::kInvalidArgument, fmt::format("cannot read a certificate: {}", take_openssl_error()));
  }
  ERR_clear_error();
  if (!lines.contains("PRIVATE KEY-----")) return found;
  const Bio keys(BIO_new_mem_buf(lines.data(), static_cast<int>(lines.size())));
  found.key.reset(
      PEM_read_bio_PrivateKey(keys.get(), nullptr, &give_password, const_cast<std::string*>(&password)));
  if (found.key) return found;
  const std::string why = take_openssl_error();
  return fail(Errc::kInvalidArgument,
              lines.contains("ENCRYPTED")
                  ? fmt::format("cannot read the private key, which has a password: {}", why)
                  : fmt::format("cannot read the private key: {}", why));
}

base::Result<KeyMaterial> parse_pkcs12(base::ByteSpan bytes, const std::string& password) {
  constexpr std::uint8_t kJks[] = {0xfe, 0xed, 0xfe, 0xed};
  if (bytes.size() > INT_MAX) return fail(Errc::kInvalidArgument, "too long");
  if (bytes.size() > sizeof kJks && std::ranges::equal(bytes.first(sizeof kJks), kJks)) {
    return fail(Errc::kInvalidArgument,
                "it is of the old JKS format; convert it: keytool -importkeystore -srckeystore OLD "
                "-destkeystore NEW -deststoretype PKCS12");
  }
  ERR_clear_error();
  const Bio bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  const Pkcs12 store(d2i_PKCS12_bio(bio.get(), nullptr));
  if (!store) {
    (void)take_openssl_error();
    return fail(Errc::kInvalidArgument, "it is not PKCS12");
  }
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(store.get(), password.c_str(), &key, &own, &others) != 1) {
    return fail(Errc::kInvalidArgument,
                fmt::format("cannot open it, as with a wrong password: {}", take_openssl_error()));
  }
  KeyMaterial found;
  found.key.reset(key);
  if (own != nullptr) found.certificates.emplace_back(own);
  const Stack rest(others);
  while (rest && sk_X509_num(rest.get()) > 0) found.certificates.emplace_back(sk_X509_shift(rest.get()));
  return found;
}

}  // namespace penstock::kafka
