#include <yaml.h>

#include <fmt/core.h>

#include "base/text_decoding.h"
#include "operator/kube/document/parsers.h"
#include "operator/kube/document/scalar.h"

namespace penstock::document {
namespace {

// kubectl accepts the escape \' in double quotes, and libyaml does not. Only the parser knows where double
// quotes apply, so this noncharacter replaces the backslash until the scalar's style is known.
constexpr std::string_view kHiddenBackslash = "\uFDD0";

bool can_hide_backslashes(std::string_view text) {
  return text.contains("\\'") && !text.contains(kHiddenBackslash) && !text.contains("FDD0") &&
         !text.contains("fdd0");
}

void append_hiding_backslashes(std::string_view line, std::string& out) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line.substr(i).starts_with("\\'")) {
      out += kHiddenBackslash;
      continue;
    }
    out += line[i];
    if (line.substr(i).starts_with("\\\\")) out += line[++i];
  }
}

std::string replace_hidden_backslashes(std::string_view text, std::string_view replacement) {
  std::string out;
  for (std::size_t at = 0; (at = text.find(kHiddenBackslash)) != std::string_view::npos;) {
    out.append(text.substr(0, at)).append(replacement);
    text.remove_prefix(at + kHiddenBackslash.size());
  }
  return out.append(text);
}

// kubectl splits a file into lines and documents before it parses them. This function has the same effects:
// every line ends with LF, a document may start with a byte order mark, and a comment may touch "---".
base::Result<std::string> prepare_yaml(std::string_view text, int line_number, bool hides_backslashes) {
  std::string out;
  for (bool follows_separator = false; !text.empty(); ++line_number) {
    std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    if (!text.empty()) text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
    if (line.starts_with(base::kByteOrderMark) && (follows_separator || line.starts_with("\uFEFF---")))
      line.remove_prefix(base::kByteOrderMark.size());
    follows_separator = line.starts_with("---");
    if (line.starts_with("---#")) line = "---";
    if (hides_backslashes) {
      append_hiding_backslashes(line, out);
    } else {
      out += line;
    }
    out += '\n';
    // libyaml needs quadratic time for these directives, and kubectl rejects them. libyaml also starts a line
    // after U+0085, U+2028 and U+2029.
    if (line.starts_with("%TAG") || line.contains("\u0085%TAG") || line.contains("\u2028%TAG") ||
        line.contains("\u2029%TAG"))
      return invalid_at(line_number, "%TAG directives are not supported");
  }
  return out;
}

std::string string_or_empty(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

class YamlEvents {
 public:
  YamlEvents(std::string text, int first_line, bool has_hidden_backslashes, TreeBuilder& builder)
      : text_(std::move(text)),
        first_line_(first_line),
        has_hidden_backslashes_(has_hidden_backslashes),
        builder_(builder) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_encoding(&parser_, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text_.data()), text_.size());
  }
  YamlEvents(const YamlEvents&) = delete;
  YamlEvents& operator=(const YamlEvents&) = delete;
  ~YamlEvents() { yaml_parser_delete(&parser_); }

  base::Result<> parse() {
    for (bool is_done = false; !is_done;) {
      yaml_event_t event;
      if (yaml_parser_parse(&parser_, &event) == 0) return syntax_error();
      is_done = event.type == YAML_STREAM_END_EVENT;
      base::Result<> handled = handle(event);
      yaml_event_delete(&event);
      TRY(handled);
    }
    return {};
  }

 private:
  int line_at(const yaml_mark_t& mark) const { return first_line_ + static_cast<int>(mark.line); }

  base::Result<> handle(const yaml_event_t& event) {
    const int line = line_at(event.start_mark);
    switch (event.type) {
      case YAML_SCALAR_EVENT:
        return handle_scalar(event, line);
      case YAML_ALIAS_EVENT:
        return builder_.add_alias(line, string_or_empty(event.data.alias.anchor));
      case YAML_SEQUENCE_START_EVENT:
        return builder_.open(line, Node::Type::kSequence, string_or_empty(event.data.sequence_start.anchor));
      case YAML_MAPPING_START_EVENT:
        return builder_.open(line, Node::Type::kMapping, string_or_empty(event.data.mapping_start.anchor));
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        return builder_.close();
      default:
        return {};
    }
  }

  base::Result<> handle_scalar(const yaml_event_t& event, int line) {
    const auto& scalar = event.data.scalar;
    std::string text(reinterpret_cast<const char*>(scalar.value), scalar.length);
    if (has_hidden_backslashes_)
      text = replace_hidden_backslashes(text, scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE ? "" : "\\");
    const std::string tag = string_or_empty(scalar.tag);
    const std::string anchor = string_or_empty(scalar.anchor);
    const bool is_plain = tag.empty() && scalar.style == YAML_PLAIN_SCALAR_STYLE;
    if (text == "<<" && builder_.expects_key() &&
        (is_plain || tag == "!" || tag == std::string(kStandardTagPrefix) + "merge")) {
      builder_.add_merge_key(line);
      return {};
    }
    if (is_plain) return builder_.add_scalar(line, resolve_plain(std::move(text)), anchor);
    auto value = resolve_tagged(tag, std::move(text));
    if (!value) return invalid_at(line, value.error().what());
    return builder_.add_scalar(line, std::move(*value), anchor);
  }

  std::string_view line_text(std::size_t index) const {
    std::string_view rest = text_;
    for (; index > 0 && !rest.empty(); --index) rest.remove_prefix(rest.find('\n') + 1);
    return rest.substr(0, rest.find('\n'));
  }

  // Names the usual causes that libyaml's messages omit and that are hard to see in an editor.
  std::string hint() const {
    const std::size_t index = parser_.problem_mark.line;
    const std::string_view line = line_text(index);
    const std::size_t first = line.find_first_not_of(' ');
    if (first != std::string_view::npos && line[first] == '\t') return "; indent with spaces, not tabs";
    if (line.starts_with("```")) return "; remove the Markdown code fence";
    for (std::size_t suspect = index == 0 ? 0 : index - 1; suspect <= index; ++suspect) {
      if (line_text(suspect).contains("\u00A0"))
        return fmt::format("; line {} has a non-breaking space", first_line_ + static_cast<int>(suspect));
    }
    return {};
  }

  std::unexpected<base::Error> syntax_error() const {
    const std::string_view problem = parser_.problem == nullptr ? "out of memory" : parser_.problem;
    if (parser_.error == YAML_READER_ERROR) {
      const std::string_view before = std::string_view(text_).substr(0, parser_.problem_offset);
      return invalid_at(first_line_ + base::count_line_breaks(before), problem);
    }
    const std::string_view context = parser_.context == nullptr ? "" : parser_.context;
    const int line = line_at(parser_.problem_mark);
    const int context_line = line_at(parser_.context_mark);
    if (context.ends_with("quoted scalar") && problem.starts_with("found unexpected"))
      return invalid_at(context_line, "the quoted string that starts on this line is not closed");
    std::string cause(problem);
    if (context.ends_with("simple key")) return invalid_at(context_line, cause + hint());
    if (!context.empty() && context_line != line)
      cause += fmt::format(" {} that starts on line {}", context, context_line);
    return invalid_at(line, cause + hint());
  }

  const std::string text_;
  const int first_line_;
  const bool has_hidden_backslashes_;
  TreeBuilder& builder_;
  yaml_parser_t parser_{};
};

}  // namespace

base::Result<> parse_yaml(std::string_view text, int first_line, TreeBuilder& builder) {
  const bool hides_backslashes = can_hide_backslashes(text);
  TRY_ASSIGN(std::string prepared, prepare_yaml(text, first_line, hides_backslashes));
  return YamlEvents(std::move(prepared), first_line, hides_backslashes, builder).parse();
}

}  // namespace penstock::document
