// Reads the XML documents of cloud services. Attributes and comments are dropped.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::rest {

struct XmlElement {
  std::string name;
  std::string text;
  std::vector<XmlElement> children;

  // Returns the first child with that name, or an element that has no name and no content.
  const XmlElement& operator[](std::string_view child_name) const;
};

// Returns the root element. Returns nothing if the text is malformed or truncated, has a DTD, or is nested
// more than 16 levels deep.
std::optional<XmlElement> parse_xml(std::string_view text);

std::string escape_xml(std::string_view text);

}  // namespace penstock::rest
