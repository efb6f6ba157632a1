#include "base/identity/aws_ini.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "base/text_decoding.h"

namespace penstock::identity {

namespace {

constexpr std::int64_t kIniBytesMax = 4 << 20;

class IniParser {
 public:
  // Returns false if the line is invalid.
  bool add_line(std::string_view raw) {
    const std::string_view line = base::trim(raw);
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) return true;
    const std::size_t indent = raw.size() - base::trim_start(raw).size();
    if (!setting_.empty() && indent > indent_) return continue_setting(line);
    indent_ = indent;
    if (line.starts_with('[') && line.contains(']')) {
      setting_.clear();
      values_ = &section(line.substr(1, line.rfind(']') - 1));
      return true;
    }
    const std::size_t separator = line.find_first_of("=:");
    if (values_ == nullptr || separator == std::string_view::npos) return false;
    setting_ = base::to_lower(base::trim(line.substr(0, separator)));
    (*values_)[setting_] = base::trim(line.substr(separator + 1));
    return true;
  }

  std::vector<IniSection> finish() {
    for (IniSection& one : sections_) one.values.insert(defaults_.begin(), defaults_.end());
    return std::move(sections_);
  }

 private:
  base::Properties& section(std::string_view name) {
    if (name == "DEFAULT") return defaults_;
    const auto found = std::ranges::find(sections_, name, &IniSection::name);
    return (found != sections_.end() ? *found : sections_.emplace_back(IniSection{std::string(name)})).values;
  }

  bool continue_setting(std::string_view line) {
    if (std::string& value = (*values_)[setting_]; !value.empty()) {
      value += fmt::format("\n{}", line);
      return true;
    }
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) return false;
    (*values_)[fmt::format("{}.{}", setting_, base::trim(line.substr(0, equals)))] =
        base::trim(line.substr(equals + 1));
    return true;
  }

  std::vector<IniSection> sections_;
  base::Properties defaults_;
  base::Properties* values_ = nullptr;
  std::string setting_;  // A line that is indented more than this setting continues it.
  std::size_t indent_ = 0;
};

}  // namespace

base::Result<std::vector<IniSection>> read_aws_ini(base::Disk& disk, const std::string& path) {
  IniParser parser;
  if (!disk.exists(path)) return parser.finish();
  TRY_ASSIGN(const base::Bytes content, base::read_file(disk, path, kIniBytesMax));
  const auto decoded = base::decode_by_byte_order_mark(base::as_text(content));
  if (!decoded) return base::fail(decoded.error().context(path));
  std::string text = base::replace_all(*decoded, "\r\n", "\n");
  std::ranges::replace(text, '\r', '\n');
  int number = 0;
  for (const std::string_view line : base::split(text, '\n')) {
    ++number;
    if (parser.add_line(line)) continue;
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("line {} of {} is neither a [section] nor a setting in one", number, path));
  }
  return parser.finish();
}

}  // namespace penstock::identity
