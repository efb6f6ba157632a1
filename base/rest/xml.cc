#include "base/rest/xml.h"

#include <algorithm>
#include <sstream>

#include <re2/re2.h>
// Without this, Boost 1.74 prints a deprecation notice about its own header.
#define BOOST_BIND_GLOBAL_PLACEHOLDERS
#include <boost/property_tree/xml_parser.hpp>

#include "base/text.h"

namespace penstock::rest {

namespace {

constexpr int kXmlDepthMax = 16;

// Boost's parser recurses without a limit. This accepts only tags that contain no angle bracket, so that it
// and the parser agree about where each tag ends.
bool has_bounded_depth(std::string_view text) {
  static const RE2 kTag(R"(<(/?[\w:.-]+(\s+[\w:.-]+=("[^"<>]*"|'[^'<>]*'))*\s*/?|\?[^<>]*\?|!--[^<>]*--|)"
                        R"(!\[CDATA\[[^<>]*\]\])>)");
  int depth = 0;
  for (std::size_t start = text.find('<'); start != text.npos; start = text.find('<', start + 1)) {
    const std::string_view tag = text.substr(start, text.find('>', start) - start + 1);
    if (!RE2::FullMatch(re2::StringPiece(tag.data(), tag.size()), kTag)) return false;
    if (tag[1] == '/') {
      --depth;
    } else if (tag[1] != '?' && tag[1] != '!' && !tag.ends_with("/>")) {
      ++depth;
    }
    if (depth < 0 || depth > kXmlDepthMax) return false;
  }
  return depth == 0;
}

XmlElement element_of(const boost::property_tree::ptree::value_type& node) {
  XmlElement element{node.first, node.second.data(), {}};
  for (const auto& child : node.second) {
    if (child.first != "<xmlattr>") element.children.push_back(element_of(child));
  }
  return element;
}

}  // namespace

const XmlElement& XmlElement::operator[](std::string_view child_name) const {
  static const XmlElement kAbsent;
  const auto found = std::ranges::find(children, child_name, &XmlElement::name);
  return found == children.end() ? kAbsent : *found;
}

std::optional<XmlElement> parse_xml(std::string_view text) {
  if (!has_bounded_depth(text)) return std::nullopt;
  boost::property_tree::ptree document;
  try {
    std::istringstream stream{std::string(text)};
    boost::property_tree::read_xml(stream, document, boost::property_tree::xml_parser::no_comments);
  } catch (const boost::property_tree::ptree_error&) {
    return std::nullopt;
  }
  if (document.size() != 1) return std::nullopt;
  return element_of(document.front());
}

std::string escape_xml(std::string_view text) {
  std::string escaped = base::replace_all(std::string(text), "&", "&amp;");
  // Some parsers trim spaces that are not escaped.
  escaped = base::replace_all(std::move(escaped), " ", "&#32;");
  return base::replace_all(base::replace_all(std::move(escaped), "<", "&lt;"), ">", "&gt;");
}

}  // namespace penstock::rest
