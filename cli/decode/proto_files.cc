#include "cli/decode/proto_files.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/logging.h>

#include "base/base64.h"
#include "cli/decode/proto_builtins.h"
#include "cli/decode/proto_fields.h"

namespace penstock::decode {
namespace {

namespace pb = google::protobuf;

std::unexpected<base::Error> invalid_proto(std::string_view file, std::string_view why) {
  return base::fail(base::Errc::kInvalidArgument, fmt::format("invalid Protobuf schema: {}: {}", file, why));
}

// Keeps the first error of the parser or the pool.
struct FirstProtoError final : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  void AddError(int line, int column, const std::string& message) override {
    if (text.empty()) text = fmt::format("line {}, column {}: {}", line + 1, column + 1, message);
  }
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    if (text.empty()) text = fmt::format("{}: {}", element, message);
  }

  std::string text;
};

// The parser recurses for each nested message, without a limit.
bool is_proto_too_deep(const std::string& text) {
  constexpr int kBracesMax = 32;
  FirstProtoError ignored;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &ignored);
  int depth = 0;
  while (depth <= kBracesMax && tokens.Next()) {
    if (tokens.current().text == "{") ++depth;
    if (tokens.current().text == "}" && depth > 0) --depth;
  }
  return depth > kBracesMax;
}

// The namespace of an element is the package and the names of the elements around it.
bool contains_long_proto_name(const pb::Message& parent, std::size_t namespace_bytes) {
  const pb::Reflection& reflection = *parent.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(parent, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (!field->is_repeated() || field->message_type() == nullptr) continue;
    const pb::FieldDescriptor* name = field->message_type()->FindFieldByName("name");
    for (int i = 0; name != nullptr && i < reflection.FieldSize(parent, field); ++i) {
      const pb::Message& element = reflection.GetRepeatedMessage(parent, field, i);
      const std::size_t name_bytes = element.GetReflection()->GetString(element, name).size();
      if (std::max(name_bytes, namespace_bytes) > kSchemaNameBytesMax ||
          contains_long_proto_name(element, namespace_bytes + (namespace_bytes > 0 ? 1 : 0) + name_bytes))
        return true;
    }
  }
  return false;
}

base::Result<> check_proto_names(const pb::FileDescriptorProto& file) {
  const auto is_long = [](const std::string& name) { return name.size() > kSchemaNameBytesMax; };
  if (!is_long(file.package()) && std::ranges::none_of(file.dependency(), is_long) &&
      !contains_long_proto_name(file, file.package().size()))
    return {};
  return invalid_proto(file.name(),
                       fmt::format("a name or a namespace exceeds {} bytes", kSchemaNameBytesMax));
}

// Custom options do not affect the encoding, and the parser of their values has no limit on nesting.
void blank_custom_options(pb::Message& message) {
  if (auto* option = pb::DynamicCastToGenerated<pb::UninterpretedOption>(&message)) {
    if (option->name_size() == 0 || (!option->name(0).is_extension() && !option->has_aggregate_value()))
      return;
    // The pool leaves an option alone if it cannot find the name.
    option->Clear();
    option->add_name()->set_name_part("penstock_ignored_option");
    option->mutable_name(0)->set_is_extension(true);
    return;
  }
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) blank_custom_options(*reflection.MutableMessage(&message, field));
    for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i)
      blank_custom_options(*reflection.MutableRepeatedMessage(&message, field, i));
  }
}

base::Result<> parse_proto_text(const std::string& name, const std::string& text,
                                pb::FileDescriptorProto& file) {
  if (is_proto_too_deep(text)) return invalid_proto(name, "it is nested too deeply");
  FirstProtoError error;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  if (!parser.Parse(&tokens, &file) || !error.text.empty()) return invalid_proto(name, error.text);
  return {};
}

constexpr std::string_view kEditionsLimit =
    "Protobuf Editions are supported only as .proto text of edition 2023 or 2024 that sets no features";

// An enum's type is not resolved yet, so its values stay unpacked, which every parser accepts too.
void pack_repeated_numbers(pb::DescriptorProto& message) {
  for (auto& field : *message.mutable_field()) {
    if (field.label() == pb::FieldDescriptorProto::LABEL_REPEATED && field.has_type() &&
        pb::FieldDescriptor::IsTypePackable(static_cast<pb::FieldDescriptor::Type>(field.type())))
      field.mutable_options()->set_packed(true);
  }
  for (auto& nested : *message.mutable_nested_type()) pack_repeated_numbers(nested);
}

// libprotobuf 3.21 predates Editions. With its default features, an edition has the grammar of proto3, and
// the explicit presence, defaults and extensions of proto2. The tokenizer is at the word "edition".
base::Result<> parse_proto_edition(const std::string& name, pb::io::Tokenizer& tokens,
                                   pb::FileDescriptorProto& file) {
  std::string statement;
  for (int i = 0; i < 3 && tokens.Next(); ++i) statement += tokens.current().text;
  std::ranges::replace(statement, '"', '\'');
  if (statement != "='2023';" && statement != "='2024';") return invalid_proto(name, kEditionsLimit);
  std::string text = "syntax = 'proto3';";
  for (int line = 0; tokens.Next();) {
    const std::string& before = tokens.previous().text;
    if (tokens.current().text == "features" && (before == "option" || before == "[" || before == ","))
      return invalid_proto(name, kEditionsLimit);
    for (; line < tokens.current().line; ++line) text += '\n';
    text += tokens.current().text + ' ';
  }
  TRY(parse_proto_text(name + " (Protobuf Editions, read with the grammar of proto3)", text, file));
  file.set_syntax("proto2");
  for (auto& message : *file.mutable_message_type()) pack_repeated_numbers(message);
  return {};
}

base::Result<> parse_proto(const std::string& name, const std::string& text, pb::FileDescriptorProto& file) {
  if (is_proto_descriptor(text)) {
    if (const auto bytes = base::decode_base64(text); !bytes || !file.ParseFromString(*bytes))
      return invalid_proto(name, "it is neither a .proto file nor a descriptor in base64");
    if (file.syntax() == "editions") return invalid_proto(name, kEditionsLimit);
    return {};
  }
  FirstProtoError error;
  pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&stream, &error);
  if (!tokens.Next() || tokens.current().text != "edition") return parse_proto_text(name, text, file);
  TRY(parse_proto_edition(name, tokens, file));
  if (!error.text.empty()) return invalid_proto(name, error.text);
  return {};
}

base::Result<> check_field_type(const pb::FieldDescriptor& field) {
  const auto check = [&field](const auto* type) -> base::Result<> {
    if (type == nullptr || !type->file()->is_placeholder()) return {};
    return invalid_proto(field.file()->name(),
                         fmt::format("the type {} of field {} is not defined, or its import was not found",
                                     type->full_name(), field.full_name()));
  };
  TRY(check(field.message_type()));
  return check(field.enum_type());
}

base::Result<> check_field_types(const pb::Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i) TRY(check_field_type(*message.field(i)));
  for (int i = 0; i < message.nested_type_count(); ++i) TRY(check_field_types(*message.nested_type(i)));
  return {};
}

class ProtoFileBuilder {
 public:
  ProtoFileBuilder(const SchemaSource& source, pb::DescriptorPool& pool)
      : source_(source), pool_(pool), bytes_(source_bytes(source)), text_count_(source.texts.size()) {}

  base::Result<const pb::FileDescriptor*> build(const std::string& name, const std::string& text) {
    seen_.insert(name);
    pb::FileDescriptorProto file;
    TRY(parse_proto(name, text, file));
    file.set_name(name);
    file.clear_source_code_info();
    TRY(check_proto_names(file));
    blank_custom_options(file);
    for (auto& message : *file.mutable_message_type()) {
      if (file.syntax() == "proto3") rename_conflicting_fields(message);
    }
    for (const std::string& path : file.dependency()) TRY(import(path));
    FirstProtoError error;
    const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error);
    if (built == nullptr) return invalid_proto(name, error.text);
    for (int i = 0; i < built->message_type_count(); ++i) TRY(check_field_types(*built->message_type(i)));
    return built;
  }

 private:
  base::Result<> import(const std::string& path) {
    if (!seen_.insert(path).second) return {};
    const auto given = std::ranges::find(source_.texts, path, &SchemaText::name);
    std::optional<std::string> text = given != source_.texts.end() ? given->text : builtin_proto(path);
    if (!text && source_.find_import) {
      text = source_.find_import(path);
      if (text && (++text_count_ > kSchemaTextsMax || (bytes_ += text->size()) > kSchemaBytesMax)) {
        return base::fail(base::Errc::kLimitExceeded,
                          fmt::format("the schema and its imports exceed {} files or {} MiB", kSchemaTextsMax,
                                      kSchemaBytesMax >> 20));
      }
    }
    if (text) TRY(build(path, *text));
    return {};
  }

  const SchemaSource& source_;
  pb::DescriptorPool& pool_;
  std::size_t bytes_;
  std::size_t text_count_;
  std::set<std::string> seen_;
};

}  // namespace

base::Result<const pb::FileDescriptor*> build_proto_files(const SchemaSource& source,
                                                          pb::DescriptorPool& pool) {
  const pb::LogSilencer silencer;
  pool.AllowUnknownDependencies();
  return ProtoFileBuilder(source, pool).build(source.texts.back().name, source.texts.back().text);
}

}  // namespace penstock::decode
