#include "tools/skein/format/template.h"

#include <cctype>

#include "events/base/text.h"
#include "runtime/template/go_template.h"
#include "tools/skein/format/listing.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

using TemplateArguments = go_template::Arguments;

// docker's {{.Label "key"}} over what a list shows as "a=b,c=d".
std::optional<Json> label_method(const Json& data, const std::string& field, const TemplateArguments& arguments) {
  if (field != "Label" || arguments.empty()) return std::nullopt;
  const std::string key = go_text(arguments.front());
  const std::string all = data.contains("Labels") ? go_text(data["Labels"]) + "," : ",";
  const auto at = ("," + all).find("," + key + "=");
  if (at == std::string::npos) return Json("");
  const auto value = at + key.size() + 1;
  return Json(all.substr(value, all.find(',', value) - value));
}

Json join_list(const TemplateArguments& a) {
  return join_text(a.at(0), go_text(a.at(1)), [](const Json& each) { return go_text(each); });
}

Json split_text(const TemplateArguments& a) {
  Json out = Json::array();
  const std::string text = go_text(a.at(0)), by = go_text(a.at(1));
  for (std::size_t at = 0; at <= text.size();) {
    const auto end = by.empty() ? std::string::npos : text.find(by, at);
    out.push_back(text.substr(at, end == std::string::npos ? end : end - at));
    if (end == std::string::npos) break;
    at = end + by.size();
  }
  return out;
}

Json changed_case(const TemplateArguments& a, int (*change)(int)) {
  std::string text = go_text(a.at(0));
  for (char& c : text) c = static_cast<char>(change(static_cast<unsigned char>(c)));
  return text;
}

const go_template::Dialect& format_dialect() {
  static const go_template::Dialect dialect{
      {{"json", [](const TemplateArguments& a) { return Json(Printable::json(go_escaped(dump(a.at(0)))).text()); }},
       {"join", join_list},
       {"split", split_text},
       {"upper", [](const TemplateArguments& a) { return changed_case(a, ::toupper); }},
       {"lower", [](const TemplateArguments& a) { return changed_case(a, ::tolower); }},
       {"title", [](const TemplateArguments& a) { return Json(capitalised(go_text(a.at(0)))); }},
       {"truncate",
        [](const TemplateArguments& a) { return Json(go_text(a.at(0)).substr(0, a.at(1).get<std::size_t>())); }}},
      label_method};
  return dialect;
}

}  // namespace

Result<Template> Template::parse(const std::string& text) {
  auto tree = go_template::parse(text, format_dialect());
  if (!tree) return Refusal{Errc::invalid, "template parsing error: " + tree.refusal().text};
  Template out;
  out.tree_ = std::move(*tree);
  return out;
}

Result<std::string> Template::run(const Json& data) const { return go_template::run(*tree_, data, format_dialect()); }

std::string go_text(const Json& value) { return go_template::text_of(value); }

}  // namespace skein::cli
