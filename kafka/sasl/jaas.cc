#include "kafka/sasl/jaas.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include <fmt/core.h>

#include "base/disk.h"
#include "base/text.h"
#include "base/text_decoding.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr std::string_view kJaasFileProperty = "java.security.auth.login.config";

struct JaasToken {
  enum class Kind { kEnd, kText, kSymbol };
  Kind kind = Kind::kEnd;
  std::string text;
  int line = 1;
  bool is_unclosed = false;  // Java ends a quoted string at the end of its line.

  bool is(char symbol) const { return kind == Kind::kSymbol && text[0] == symbol; }
};

class JaasTokenizer {
 public:
  explicit JaasTokenizer(std::string_view text) : rest_(text) {}

  JaasToken next() {
    skip_space_and_comments();
    if (rest_.empty()) return {.line = last_line_};
    last_line_ = line_;
    if (rest_[0] == '"' || rest_[0] == '\'') return quoted();
    if (!is_in_word(rest_[0], true)) return {JaasToken::Kind::kSymbol, std::string(1, take()), line_};
    JaasToken word{.kind = JaasToken::Kind::kText, .line = line_};
    while (!rest_.empty() && is_in_word(rest_[0], false)) word.text += take();
    return word;
  }

 private:
  char take() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    if (c == '\n' || (c == '\r' && !rest_.starts_with('\n'))) ++line_;
    return c;
  }

  bool is_at_line_end() const { return rest_.empty() || rest_[0] == '\n' || rest_[0] == '\r'; }

  static bool is_in_word(char c, bool is_first) {
    const auto code = static_cast<unsigned char>(c);
    if (code >= 0x80 || std::isalpha(code) != 0 || c == '_' || c == '$' || c == '*') return true;
    return !is_first && (std::isdigit(code) != 0 || c == '.' || c == '-');
  }

  void skip_space_and_comments() {
    while (!rest_.empty()) {
      if (static_cast<unsigned char>(rest_[0]) <= ' ') {
        take();
      } else if (rest_[0] != '/') {
        return;
      } else if (rest_.starts_with("/*")) {
        rest_.remove_prefix(2);
        while (!rest_.empty() && !rest_.starts_with("*/")) take();
        rest_.remove_prefix(std::min<std::size_t>(2, rest_.size()));
      } else {
        // In Java, a single slash also starts a comment, which includes the next character even if it ends a
        // line.
        take();
        if (!rest_.empty()) take();
        while (!is_at_line_end()) take();
      }
    }
  }

  JaasToken quoted() {
    JaasToken token{.kind = JaasToken::Kind::kText, .line = line_};
    const char quote = take();
    while (!rest_.starts_with(quote)) {
      token.is_unclosed = is_at_line_end();
      if (token.is_unclosed) return token;
      const char c = take();
      token.text += c == '\\' && !rest_.empty() ? escaped() : std::string(1, c);
    }
    take();
    return token;
  }

  std::string escaped() {
    const auto is_at_octal = [this] { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '7'; };
    if (!is_at_octal()) {
      const char c = take();
      const std::size_t control = std::string_view("abfnrtv").find(c);
      return {control == std::string_view::npos ? c : "\a\b\f\n\r\t\v"[control]};
    }
    int code = 0;
    for (int left = rest_[0] <= '3' ? 3 : 2; left > 0 && is_at_octal(); --left)
      code = code * 8 + take() - '0';
    if (code < 0x80) return {static_cast<char>(code)};
    return {static_cast<char>(0xc0 | code >> 6), static_cast<char>(0x80 | (code & 0x3f))};
  }

  std::string_view rest_;
  int line_ = 1;
  int last_line_ = 1;
};

// Replaces ${name} with a system property and ${/} with a slash, and keeps ${{...}}. Subtracts what it
// inserts from `bytes_left`.
base::Result<std::string> expand_system_properties(std::string_view text, const base::Properties& properties,
                                                   std::size_t& bytes_left) {
  std::string expanded;
  for (std::size_t start = text.find("${"); start != text.npos; start = text.find("${")) {
    const bool is_literal = text.substr(start).starts_with("${{");
    const std::size_t end = text.find(is_literal ? "}}" : "}", start);
    if (end == text.npos) break;
    expanded += text.substr(0, is_literal ? end + 1 : start);
    const std::string_view name = text.substr(start + 2, end - start - 2);
    text.remove_prefix(end + 1);
    if (is_literal) continue;
    const auto found = properties.find(name);
    if (name != "/" && found == properties.end()) {
      return fail(Errc::kInvalidArgument,
                  "${...} refers to a system property that is not set; add -DNAME=VALUE to KAFKA_OPTS");
    }
    const std::string_view value = name == "/" ? name : std::string_view(found->second);
    if (value.size() > bytes_left)
      return fail(Errc::kLimitExceeded, fmt::format("${{...}} expands to more than {} bytes", kJaasBytesMax));
    bytes_left -= value.size();
    expanded += value;
  }
  return expanded.append(text);
}

class JaasParser {
 public:
  // Values are expanded only if `system_properties` is not null.
  explicit JaasParser(std::string_view text, const base::Properties* system_properties = nullptr)
      : tokenizer_(text), system_properties_(system_properties), token_(tokenizer_.next()) {}

  base::Result<base::Properties> single_module() {
    TRY_ASSIGN(JaasModule only, login_module());
    if (token_.kind != JaasToken::Kind::kEnd)
      return expected("nothing after the ';' of the one login module");
    return std::move(only.options);
  }

  base::Result<JaasSections> sections() {
    JaasSections all;
    while (token_.kind != JaasToken::Kind::kEnd) {
      const int line = token_.line;
      TRY_ASSIGN(const std::string name, take_text("a section name such as KafkaServer"));
      if (!take('{')) return expected("'{' after the section name");
      if (all.contains(name))
        return fail(Errc::kInvalidArgument,
                    fmt::format("line {}: an earlier section has the same name", line));
      std::vector<JaasModule>& modules = all[name];
      while (!take('}')) {
        if (token_.kind == JaasToken::Kind::kEnd) return expected("'}' at the end of the section");
        TRY_ASSIGN(JaasModule next, login_module());
        modules.push_back(std::move(next));
      }
      if (!take(';')) return expected("';' after '}'");
    }
    return all;
  }

 private:
  base::Result<JaasModule> login_module() {
    JaasModule parsed;
    unclosed_line_ = 0;
    TRY_ASSIGN(parsed.name, take_text("the class name of a login module"));
    const std::string flag = base::to_lower(token_.text);
    const bool is_flag =
        flag == "required" || flag == "requisite" || flag == "sufficient" || flag == "optional";
    if (token_.kind != JaasToken::Kind::kText || !is_flag)
      return expected("required, requisite, sufficient or optional after the login module");
    advance();
    while (!take(';')) {
      TRY_ASSIGN(const std::string name, take_text("an option, or ';' after the last option"));
      if (!take('=')) return expected("'=' after the option name (quote text with special characters)");
      const int line = token_.line;
      TRY_ASSIGN(std::string value,
                 take_text("an option value (quote values that do not start with a letter)"));
      if (!base::is_well_formed_utf8(value))
        return fail(Errc::kInvalidArgument,
                    fmt::format("line {}: the value is not valid UTF-8; save the file as UTF-8", line));
      if (system_properties_ != nullptr) {
        auto expanded = expand_system_properties(value, *system_properties_, expansion_bytes_left_);
        if (!expanded) return fail(expanded.error().context(fmt::format("line {}", line)));
        value = std::move(*expanded);
      }
      parsed.options[name] = std::move(value);
    }
    return parsed;
  }

  std::string advance() {
    if (token_.is_unclosed && unclosed_line_ == 0) unclosed_line_ = token_.line;
    return std::exchange(token_, tokenizer_.next()).text;
  }

  bool take(char symbol) {
    if (!token_.is(symbol)) return false;
    advance();
    return true;
  }

  base::Result<std::string> take_text(std::string_view what) {
    if (token_.kind != JaasToken::Kind::kText) return expected(what);
    return advance();
  }

  std::unexpected<base::Error> expected(std::string_view what) const {
    if (unclosed_line_ != 0)
      return fail(Errc::kInvalidArgument, fmt::format("line {}: a quote is not closed", unclosed_line_));
    return fail(Errc::kInvalidArgument, fmt::format("line {}: expected {}{}", token_.line, what,
                                                    token_.is('#') ? "; comments start with //" : ""));
  }

  JaasTokenizer tokenizer_;
  const base::Properties* const system_properties_;
  JaasToken token_;
  int unclosed_line_ = 0;
  std::size_t expansion_bytes_left_ = kJaasBytesMax;
};

base::Result<> check_jaas_size(std::string_view text) {
  if (text.size() <= kJaasBytesMax) return {};
  return fail(Errc::kLimitExceeded,
              fmt::format("the JAAS configuration is larger than {} bytes", kJaasBytesMax));
}

// Returns the -D options of KAFKA_OPTS, and those properties that a JVM sets itself and that paths often use.
base::Properties process_system_properties() {
  const char* options = std::getenv("KAFKA_OPTS");
  base::Properties properties = java_system_properties(options == nullptr ? "" : options);
  if (const char* home = std::getenv("HOME")) properties.emplace("user.home", home);
  if (const char* user = std::getenv("USER")) properties.emplace("user.name", user);
  std::error_code error;
  if (const auto directory = std::filesystem::current_path(error); !error)
    properties.emplace("user.dir", directory.string());
  return properties;
}

// Java accepts a path or a file: URL, and a leading '=' that excludes its default files.
std::string jaas_file_path(std::string_view location) {
  if (location.starts_with('=')) location.remove_prefix(1);
  if (!location.starts_with("file:")) return std::string(location);
  location.remove_prefix(location.starts_with("file:///") ? 7 : 5);
  std::string path;
  for (std::size_t i = 0; i < location.size(); ++i) {
    const std::string digits(location[i] == '%' ? location.substr(i + 1, 2) : "");
    const bool is_escape =
        digits.size() == 2 && digits.find_first_not_of("0123456789abcdefABCDEF") == digits.npos;
    path += is_escape ? static_cast<char>(std::strtol(digits.c_str(), nullptr, 16)) : location[i];
    if (is_escape) i += 2;
  }
  return path;
}

}  // namespace

base::Result<base::Properties> parse_jaas(std::string_view text) {
  constexpr std::string_view kConfig = "config sasl.jaas.config";
  if (const auto fits = check_jaas_size(text); !fits) return fail(fits.error().context(kConfig));
  auto options = JaasParser(text).single_module();
  if (!options) return fail(options.error().context(kConfig));
  return options;
}

base::Result<JaasSections> parse_jaas_file(std::string_view text, const base::Properties& system_properties) {
  TRY(check_jaas_size(text));
  TRY_ASSIGN(const std::string decoded, base::decode_by_byte_order_mark(text));
  return JaasParser(decoded, &system_properties).sections();
}

base::Properties java_system_properties(std::string_view jvm_options) {
  base::Properties properties;
  for (const std::string& word : base::split_words(jvm_options, " \t\r\n")) {
    if (!word.starts_with("-D")) continue;
    const std::size_t equals = std::min(word.find('='), word.size());
    properties[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
  }
  return properties;
}

base::Properties jaas_options_for(const std::vector<JaasModule>& section, std::string_view mechanism) {
  constexpr std::string_view kPlain = "org.apache.kafka.common.security.plain.PlainLoginModule";
  constexpr std::string_view kScram = "org.apache.kafka.common.security.scram.ScramLoginModule";
  constexpr std::string_view kOAuth = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
  std::string_view own = mechanism == "PLAIN" ? kPlain : mechanism == "OAUTHBEARER" ? kOAuth : kScram;
  if (mechanism == "AWS_MSK_IAM") own = "software.amazon.msk.auth.iam.IAMLoginModule";
  base::Properties options;
  for (const JaasModule& entry : section) {
    const bool has_credentials = entry.name == kPlain || entry.name == kScram;
    for (const auto& option : entry.options) {
      const bool is_credential = option.first == "username" || option.first == "password";
      if (is_credential ? has_credentials : entry.name == own) options.insert(option);
    }
  }
  return options;
}

base::Result<std::optional<JaasOptions>> load_jaas_section(const std::vector<std::string>& sections,
                                                           std::string_view mechanism) {
  const base::Properties system_properties = process_system_properties();
  const auto location = system_properties.find(kJaasFileProperty);
  if (location == system_properties.end()) return std::nullopt;
  const std::string origin = fmt::format("KAFKA_OPTS: -D{}", kJaasFileProperty);
  std::size_t bytes_left = kJaasBytesMax;
  const auto expanded = expand_system_properties(location->second, system_properties, bytes_left);
  if (!expanded) return fail(expanded.error().context(origin));
  const std::string path = jaas_file_path(*expanded);
  base::PosixDisk disk;
  const auto content = base::read_file(disk, path, kJaasBytesMax);
  if (!content) return fail(content.error().context(origin));
  const auto parsed = parse_jaas_file(base::as_text(*content), system_properties);
  if (!parsed) return fail(parsed.error().context("JAAS file " + path));
  for (const std::string& name : sections) {
    const auto found = parsed->find(name);
    if (found == parsed->end() || found->second.empty()) continue;
    return JaasOptions{fmt::format("JAAS file {}: section {}", path, name),
                       jaas_options_for(found->second, mechanism)};
  }
  return JaasOptions{fmt::format("JAAS file {}: section {} is missing", path, sections.back()), {}};
}

}  // namespace penstock::kafka
