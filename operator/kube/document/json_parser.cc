#include <iterator>

#include "base/text_decoding.h"
#include "operator/kube/document/parsers.h"

namespace penstock::document {
namespace {

// The JSON library reports no positions in its events, so this iterator records how far it has read.
struct TrackingIterator {
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  reference operator*() const { return *position; }
  TrackingIterator& operator++() {
    *reached = ++position;
    return *this;
  }
  bool operator==(const TrackingIterator& other) const { return position == other.position; }

  const char* position;
  const char** reached;
};

// Implements the library's SAX interface.
class JsonEvents {
 public:
  using Json = nlohmann::json;

  JsonEvents(std::string_view text, int first_line, TreeBuilder& builder)
      : text_(text), builder_(builder), reached_(text.data()), counted_(text.data()), line_(first_line) {}

  base::Result<std::size_t> parse() {
    const TrackingIterator begin{reached_, &reached_};
    const TrackingIterator end{reached_ + text_.size(), &reached_};
    Json::sax_parse(begin, end, this, Json::input_format_t::json, /*strict=*/false);
    TRY(outcome_);
    // The lexer reads one character past a number.
    if (ends_with_number_ && (reached_[-1] < '0' || reached_[-1] > '9')) --reached_;
    return static_cast<std::size_t>(reached_ - text_.data());
  }

  bool null() { return add(nullptr); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(std::int64_t value) { return add(value); }
  bool number_unsigned(std::uint64_t value) { return add(value); }
  bool number_float(double value, const std::string&) { return add(value); }
  bool string(std::string& value) { return add(std::move(value)); }
  bool binary(Json::binary_t&) { return false; }
  bool key(std::string& value) { return add(std::move(value)); }
  bool start_object(std::size_t) { return keep(builder_.open(line(), Node::Type::kMapping)); }
  bool start_array(std::size_t) { return keep(builder_.open(line(), Node::Type::kSequence)); }
  bool end_object() { return close(); }
  bool end_array() { return close(); }

  bool parse_error(std::size_t, const std::string&, const std::exception& error) {
    std::string_view cause = error.what();
    // The input that the library quotes may be long or secret.
    cause = cause.substr(0, std::min(cause.find("; last read"), cause.find(" parsing '")));
    const std::size_t dash = cause.find(" - ");
    cause.remove_prefix(dash != std::string_view::npos ? dash + 3 : cause.find(' ') + 1);
    return keep(invalid_at(line(), "invalid JSON: " + std::string(cause)));
  }

 private:
  bool add(Json value) {
    ends_with_number_ = value.is_number();
    return keep(builder_.add_scalar(line(), std::move(value)));
  }
  bool close() {
    ends_with_number_ = false;
    return keep(builder_.close());
  }
  bool keep(base::Result<> outcome) {
    outcome_ = std::move(outcome);
    return outcome_.has_value();
  }

  // Returns the line of the last character that was read.
  int line() {
    if (reached_ > counted_ + 1) {
      line_ += base::count_line_breaks({counted_, reached_ - 1});
      counted_ = reached_ - 1;
    }
    return line_;
  }

  const std::string_view text_;
  TreeBuilder& builder_;
  const char* reached_;
  const char* counted_;
  int line_;
  bool ends_with_number_ = false;
  base::Result<> outcome_;
};

}  // namespace

base::Result<std::size_t> parse_json_value(std::string_view text, int first_line, TreeBuilder& builder) {
  return JsonEvents(text, first_line, builder).parse();
}

}  // namespace penstock::document
