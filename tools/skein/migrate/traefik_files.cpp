#include "tools/skein/migrate/traefik_files.h"

#include <re2/re2.h>
#include <toml++/toml.h>

#include <algorithm>
#include <sstream>

#include "events/base/text.h"
#include "runtime/input/json_text.h"
#include "tools/skein/compose/compose_yaml.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

bool is_traefik_file(const std::string& path) {
  return path.ends_with(".yml") || path.ends_with(".yaml") || path.ends_with(".toml");
}

// The parsers' own messages may quote a password.
Result<YamlValue> parse_traefik_file(const std::string& path, const std::string& text) {
  const Refusal malformed = invalid(path + " is malformed, or has a template other than {{env}}");
  if (!path.ends_with(".toml")) {
    Result<YamlValue> document = parse_yaml(text);
    return document ? document : malformed;
  }
  try {
    std::ostringstream json;
    json << toml::json_formatter{toml::parse(text)};
    return json_or_null(json.str());
  } catch (const toml::parse_error&) {
    return malformed;
  }
}

// An empty part switches its feature on, as in "compress: {}".
void add_flat_options(const std::string& key, const YamlValue& value, TraefikOptions& into) {
  if (value.is_array() && std::ranges::all_of(value, &YamlValue::is_primitive))
    into[key] = join_text(value, ",", [](const YamlValue& each) { return text_of(each); });
  else if (value.empty() || value.is_primitive())
    into[key] = value.empty() ? "true" : text_of(value);
  else
    for (const auto& [name, each] : value.items())
      add_flat_options(key.empty() ? lower(name) : key + "." + lower(name), each, into);
}

Result<void> add_file_options(const std::string& path, const std::string& text, TraefikOptions& into) {
  const Result<YamlValue> document = parse_traefik_file(path, text);
  if (!document) return document.refusal();
  if (document->is_object() && !document->empty()) add_flat_options("", *document, into);
  return {};
}

// Dynamic files are Go templates. Nearly all use only {{env "NAME"}}.
std::string with_service_variables(const Json& service, const std::string& text) {
  static const RE2 kVariable{R"re(\{\{-? *env +["`](\w+)["`] *-?\}\})re"};
  std::string out;
  re2::StringPiece rest{text}, found[2];
  while (kVariable.Match(rest, 0, rest.size(), RE2::UNANCHORED, &found[0], 2)) {
    out.append(rest.data(), found[0].data());
    const std::string prefix = std::string{found[1]} + "=";
    for (const Json& each : part(service, "Spec", "TaskTemplate", "ContainerSpec", "Env"))
      if (each.is_string() && each.get<std::string>().starts_with(prefix))
        out += each.get<std::string>().substr(prefix.size());
    rest.remove_prefix(static_cast<std::size_t>(found[0].data() - rest.data()) + found[0].size());
  }
  return out.append(rest.data(), rest.size());
}

Result<void> read_static_file(const TraefikOptions& flags, const ReadTaskFiles& read, TraefikFiles& into) {
  std::vector<std::string> paths{option_text(flags, "configfile")};
  for (const char* stem : {"/etc/traefik/traefik.", "/traefik."})
    for (const char* ending : {"toml", "yaml", "yml"}) paths.push_back(std::string{stem} + ending);
  for (const std::string& path : paths) {
    const Result<FileContents> files = path.empty() ? FileContents{} : read(path);
    if (!files) return files.refusal();
    if (files->size() == 1) return add_file_options(path, files->begin()->second, into.of_start);
  }
  return {};
}

Result<void> read_dynamic_files(const Json& service, const TraefikOptions& options, const ReadTaskFiles& read,
                                TraefikFiles& into) {
  std::string path = option_text(options, "providers.file.directory");
  if (path.empty()) path = option_text(options, "providers.file.filename");
  if (path.empty()) return {};
  const Result<FileContents> files = read(path.starts_with('/') ? path : "/" + path);
  if (!files) return files.refusal();
  Result<void> all;
  for (const auto& [name, text] : *files)
    if (is_traefik_file(name))
      if (auto added = add_file_options(name, with_service_variables(service, text), into.dynamic); !added) all = added;
  return all;
}

}  // namespace

TraefikFiles traefik_files_of(const Json& service, const ReadTaskFiles& read) {
  TraefikFiles files;
  const TraefikOptions flags = static_options_of(service);
  const Result<void> started = read_static_file(flags, read, files);
  const Result<void> rest = read_dynamic_files(service, files.of_start.empty() ? flags : files.of_start, read, files);
  files.is_start_known = static_cast<bool>(started);
  if (!started || !rest) files.unread = (started ? rest : started).refusal().text;
  return files;
}

}  // namespace skein::cli
