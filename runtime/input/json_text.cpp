#include "runtime/input/json_text.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace skein {
namespace {

// An object or array whose end has not been read yet.
template <class Document>
struct OpenValue {
  bool is_object = false;
  std::vector<Document> values;
  std::map<std::string, std::size_t> places;  // of an object: key -> index in `values`
  std::size_t next = 0;                       // of an object: where the next value goes
};

nlohmann::json object_of(OpenValue<nlohmann::json>& open) {
  nlohmann::json::object_t members;
  for (const auto& [key, place] : open.places) members.emplace_hint(members.end(), key, std::move(open.values[place]));
  return members;
}

// Appends to the vector below ordered_json's map, whose own insertion compares each new key with all earlier ones.
nlohmann::ordered_json object_of(OpenValue<nlohmann::ordered_json>& open) {
  std::vector<const std::string*> keys(open.values.size());
  for (const auto& [key, place] : open.places) keys[place] = &key;
  nlohmann::ordered_json::object_t members;
  members.reserve(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) members.emplace_back(*keys[i], std::move(open.values[i]));
  return members;
}

// Takes the events of nlohmann's parser, which does not recurse, and stops it at the first limit.
template <class Document>
class DocumentBuilder {
 public:
  explicit DocumentBuilder(const JsonLimits& limits) : limits_{limits} {}

  Result<Document> read(std::string_view text) {
    if (text.size() > limits_.bytes)
      refuse("too large: JSON may have at most " + std::to_string(limits_.bytes) + " bytes");
    else if (Document::sax_parse(text.begin(), text.end(), this, Document::input_format_t::json, true,
                                 limits_.comments))
      return Result<Document>{std::move(document_)};
    return invalid(complaint_);
  }
  JsonFault fault() const { return fault_; }

  bool null() { return add(nullptr); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(std::int64_t value) { return add(value); }
  bool number_unsigned(std::uint64_t value) { return add(value); }
  bool number_float(double value, const std::string& /*text*/) { return add(value); }
  bool string(const std::string& value) { return add(value); }
  bool binary(const typename Document::binary_t& /*value*/) { return false; }  // JSON text has none
  bool start_object(std::size_t /*size*/) { return start(true); }
  bool start_array(std::size_t /*size*/) { return start(false); }
  bool end_object() { return finish(object_of(open_.back())); }
  bool end_array() { return finish(Document(std::move(open_.back().values))); }

  bool key(const std::string& name) {
    OpenValue<Document>& open = open_.back();
    const auto [entry, is_new] = open.places.try_emplace(name, open.values.size());
    if (is_new) open.values.emplace_back();
    open.next = entry->second;
    return is_new || !limits_.unique_keys || refuse("an object has a key twice");
  }

  // The text of `error` quotes the input, which may hold a secret.
  bool parse_error(std::size_t byte, const std::string& /*token*/, const nlohmann::json::exception& error) {
    constexpr int kNumberOverflow = 406;
    const bool number = error.id == kNumberOverflow;
    fault_ = {number ? JsonFault::Kind::number : JsonFault::Kind::syntax, byte};
    complaint_ = number ? "a number is out of range" : "not JSON: syntax error at byte " + std::to_string(byte);
    return false;
  }

 private:
  bool refuse(std::string complaint) {
    fault_.kind = JsonFault::Kind::limit;
    complaint_ = std::move(complaint);
    return false;
  }

  bool count() {
    return ++values_ <= limits_.values ||
           refuse("too many values: JSON may have at most " + std::to_string(limits_.values));
  }

  bool start(bool is_object) {
    if (std::cmp_greater_equal(open_.size(), limits_.depth))
      return refuse("exceeded max depth: JSON may be nested at most " + std::to_string(limits_.depth) + " deep");
    open_.emplace_back().is_object = is_object;
    return count();
  }

  bool finish(Document value) {
    open_.pop_back();
    put(std::move(value));
    return true;
  }

  bool add(Document value) {
    put(std::move(value));
    return count();
  }

  void put(Document value) {
    if (open_.empty())
      document_ = std::move(value);
    else if (open_.back().is_object)
      open_.back().values[open_.back().next] = std::move(value);
    else
      open_.back().values.push_back(std::move(value));
  }

  JsonLimits limits_;
  std::vector<OpenValue<Document>> open_;
  Document document_;
  std::size_t values_ = 0;
  JsonFault fault_;
  std::string complaint_;
};

}  // namespace

Result<nlohmann::json> read_json(std::string_view text, const JsonLimits& limits, JsonFault* fault) {
  DocumentBuilder<nlohmann::json> builder{limits};
  auto document = builder.read(text);
  if (fault) *fault = builder.fault();
  return document;
}

nlohmann::json json_or_null(std::string_view text, const JsonLimits& limits) {
  auto document = read_json(text, limits);
  return document ? std::move(*document) : nlohmann::json();
}

Result<nlohmann::ordered_json> read_ordered_json(std::string_view text, const JsonLimits& limits) {
  return DocumentBuilder<nlohmann::ordered_json>{limits}.read(text);
}

nlohmann::ordered_json ordered_json_or_null(std::string_view text, const JsonLimits& limits) {
  auto document = read_ordered_json(text, limits);
  return document ? std::move(*document) : nlohmann::ordered_json();
}

}  // namespace skein
