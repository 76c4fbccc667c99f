#include "tools/skein/compose/compose_project.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <utility>

#include "events/base/text_file.h"
#include "tools/skein/compose/compose_env_file.h"
#include "tools/skein/compose/compose_merge.h"
#include "tools/skein/compose/compose_normal.h"
#include "tools/skein/compose/compose_objects.h"
#include "tools/skein/compose/compose_override.h"
#include "tools/skein/compose/compose_schema.h"
#include "tools/skein/compose/compose_types.h"

namespace skein::cli {
namespace {

constexpr int kFurtherFilesMax = 1000;           // included or extended; a file counts each time
constexpr std::size_t kReferencesDeepMax = 100;  // of includes, and of services that extend each other

struct ParsedFile {
  std::string path;
  YamlValue document;
  std::vector<YamlPath> replaced;
};

Result<ParsedFile> parse_compose_file(const std::string& path, const Result<std::string>& bytes) {
  if (!bytes) return bytes.refusal();
  ParsedFile file{path, {}, {}};
  auto document = parse_yaml(*bytes, &file.replaced);
  if (!document) return document.refusal();
  if (!document->is_object()) return invalid("top-level object must be a mapping");
  file.document = *std::move(document);
  return file;
}

// `paths`: none stands for the project's .env, which may be missing.
Result<void> add_env_files(const std::vector<std::string>& paths, ComposeProject& project) {
  const std::string usual = project.path_of(".env");
  Variables variables;
  std::error_code error;
  for (const std::string& path :
       paths.empty() && std::filesystem::is_regular_file(usual, error) ? std::vector{usual} : paths)
    if (auto read = read_variables(path, project.environment, variables); !read) return read;
  project.environment = with_defaults(std::move(project.environment), std::move(variables));
  return {};
}

// Of a text or a list of texts.
std::vector<std::string> paths_in(const ComposeProject& project, const YamlValue& value) {
  std::vector<std::string> paths;
  for (const YamlValue& each : value) paths.push_back(project.path_of(text_of(each)));
  return paths;
}

class ProjectReader {
 public:
  explicit ProjectReader(const ComposeSource& source) : source_{source} {}

  Result<ReadProject> read() {
    const std::string& first = source_.paths.front();
    ComposeProject project{
        first == "-" ? std::filesystem::current_path() : std::filesystem::absolute(first).parent_path(),
        source_.environment, source_.environment};
    if (auto added = add_env_files(source_.env_files, project); !added) return added.refusal();
    std::vector<ParsedFile> files;
    for (const std::string& path : source_.paths) {
      auto file = parse_compose_file(
          path, path == "-" ? std::string{std::istreambuf_iterator<char>{source_.input}, {}} : read_bytes(path));
      if (!file) return file.refusal();
      files.push_back(*std::move(file));
    }
    const std::vector<YamlValue> dockers = checked_as_dockers(project, files);
    out_.is_dockers = project.is_dockers = !dockers.empty();
    auto document =
        out_.is_dockers ? merge_as_docker(project, dockers) : merge_as_compose(named(project, files), files);
    if (!document) return document.refusal();
    out_.document = *std::move(document);
    out_.environment = project.environment;
    return std::move(out_);
  }

 private:
  // ---- by Docker's rules ----

  // Empty: a file does not suit the schema of its version.
  std::vector<YamlValue> checked_as_dockers(const ComposeProject& project, const std::vector<ParsedFile>& files) {
    ReadProject found;
    std::vector<YamlValue> documents;
    for (const ParsedFile& file : files) {
      YamlValue& document = documents.emplace_back(file.document);
      for (const YamlValue& service : mapping_in(document, "services"))
        if (service.contains("depends_on") && service["depends_on"].is_array() && !service["depends_on"].empty())
          found.unsupported.emplace("depends_on without conditions");
      if (!file.replaced.empty() || compose_version(document) != compose_version(documents.front()) ||
          (source_.interpolate && !interpolate(document, project.environment, ComposeSyntax::docker)) ||
          !found.dependencies.take_from(document) || !check_compose(document, compose_version(document)))
        return {};
    }
    out_ = std::move(found);
    return documents;
  }

  Result<YamlValue> merge_as_docker(const ComposeProject& project, const std::vector<YamlValue>& documents) {
    YamlValue merged;
    for (const YamlValue& each : documents) {
      auto normal = normalised(project, each);
      if (!normal) return normal;
      if (auto done = complete_objects(project, *normal, out_.warnings); !done) return done.refusal();
      merged.is_null() ? void(merged = *std::move(normal)) : merge_compose(*normal, merged);
    }
    merged["version"] = compose_version(documents.front());
    return merged;
  }

  Result<YamlValue> normalised(const ComposeProject& project, const YamlValue& document) {
    Normaliser normaliser{project.is_dockers};
    YamlValue out{{"services", YamlValue::object()}};
    for (const ComposeSection& section : compose_sections())
      for (const auto& [name, value] : mapping_in(document, section.name).items()) {
        auto normal = normaliser.read(section.fields, value, section.name + ("." + name));
        if (!normal) return normal;
        out[section.name][name] = *std::move(normal);
      }
    for (const auto& [name, value] : document.items())
      if (name.starts_with("x-") || (!project.is_dockers && (name == "name" || name == "include"))) out[name] = value;
    out_.warnings.append_range(normaliser.warnings());
    if (auto made = make_paths_absolute(project, out); !made) return made.refusal();
    return out;
  }

  // ---- by the specification ----

  // A file of version 3 keeps Docker's syntax, so that a newer key does not change the values of its variables.
  ComposeProject named(ComposeProject project, const std::vector<ParsedFile>& files) const {
    const YamlValue version = files.front().document.value("version", YamlValue(""));
    if (!text_of(version).starts_with('3')) project.syntax = ComposeSyntax::specification;
    std::string name;
    for (const ParsedFile& file : files)
      if (file.document.contains("name"))
        if (auto text = interpolated(text_of(file.document["name"]), project.environment, project.syntax)) name = *text;
    if (!source_.name.empty()) name = source_.name;
    if (!name.empty()) project.environment = with_defaults(project.environment, {{"COMPOSE_PROJECT_NAME", name}});
    return project;
  }

  Result<void> prepare(const ComposeProject& project, ParsedFile& file) {
    if (source_.interpolate)
      if (auto done = interpolate(file.document, project.environment, project.syntax); !done) return done;
    if (auto checked = check_types(file.document); !checked) return checked;
    auto normal = normalised(project, file.document);
    if (!normal) return normal.refusal();
    file.document = *std::move(normal);
    return {};
  }

  Result<YamlValue> merge_as_compose(const ComposeProject& project, std::vector<ParsedFile> files) {
    YamlValue merged = YamlValue::object();
    for (ParsedFile& file : files) {
      if (auto prepared = prepare(project, file); !prepared) return prepared.refusal();
      for (const YamlValue& entry : file.document.value("include", YamlValue::array())) {
        const Result<YamlValue> other = included(project, entry);
        if (!other) return other;
        for (const ComposeSection& section : compose_sections())
          if (other->contains(section.name)) override_document({{section.name, (*other)[section.name]}}, merged);
      }
      file.document.erase("include");
      std::map<std::string, ParsedFile> bases;
      for (const auto& [name, service] : file.document["services"].items())
        if (auto done = extend(project, file, name, bases); !done) return done.refusal();
      erase_replaced(file.replaced, {}, merged);
      override_document(file.document, merged);
    }
    if (auto done = complete_objects(project, merged, out_.warnings); !done) return done.refusal();
    return merged;
  }

  Result<ParsedFile> further_file(const std::string& path) {
    if (++further_files_ > kFurtherFilesMax) return invalid("more than 1,000 files are included or extended");
    return parse_compose_file(path, read_bytes(path));
  }

  // Runs `work` with `name` among the references that are being followed.
  template <class Work>
  auto following(const std::string& name, const Work& work) -> decltype(work()) {
    if (std::ranges::contains(followed_, name)) return invalid(name + " refers to itself");
    if (followed_.size() == kReferencesDeepMax) return invalid("include and extends are nested more than 100 deep");
    followed_.push_back(name);
    auto result = work();
    followed_.pop_back();
    if (!result) return invalid(name + ": " + result.refusal().text);
    return result;
  }

  Result<YamlValue> included(const ComposeProject& outer, const YamlValue& entry) {
    const YamlValue typed = entry.is_object() ? entry : YamlValue{{"path", entry}};
    const std::vector<std::string> paths = paths_in(outer, typed.value("path", YamlValue()));
    if (paths.empty() || typed["path"].dump().contains("://")) return invalid("include needs the paths of local files");
    ComposeProject project = outer;
    project.folder = typed.contains("project_directory")
                         ? std::filesystem::path{outer.path_of(text_of(typed["project_directory"]))}
                         : std::filesystem::path{paths.front()}.parent_path();
    return following(paths.front(), [&]() -> Result<YamlValue> {
      if (auto added = add_env_files(paths_in(outer, typed.value("env_file", YamlValue())), project); !added)
        return added.refusal();
      std::vector<ParsedFile> files;
      for (const std::string& path : paths) {
        auto file = further_file(path);
        if (!file) return file.refusal();
        files.push_back(*std::move(file));
      }
      return merge_as_compose(project, std::move(files));
    });
  }

  // Replaces the key `extends` of a service by what it names. `bases`: the other files, by their paths.
  Result<void> extend(const ComposeProject& project, ParsedFile& file, const std::string& name,
                      std::map<std::string, ParsedFile>& bases) {
    if (!file.document["services"].contains(name)) return invalid("there is no such service");
    YamlValue& service = file.document["services"][name];
    if (!service.contains("extends")) return {};
    const YamlValue typed =
        service["extends"].is_object() ? service["extends"] : YamlValue{{"service", service["extends"]}};
    if (!typed.contains("service")) return invalid("services." + name + ".extends service is required");
    const std::string base = text_of(typed["service"]);
    const std::string path = typed.contains("file") ? project.path_of(text_of(typed["file"])) : "";
    ComposeProject of_base = project;
    if (!path.empty()) of_base.folder = std::filesystem::path{path}.parent_path();
    const Result<YamlValue> found =
        following(fmt::format("extends {} in {}", base, path.empty() ? file.path : path), [&]() -> Result<YamlValue> {
          if (!path.empty() && !bases.contains(path)) {
            auto other = further_file(path);
            if (!other) return other.refusal();
            if (auto prepared = prepare(of_base, *other); !prepared) return prepared.refusal();
            bases.emplace(path, *std::move(other));
          }
          ParsedFile& holder = path.empty() ? file : bases.at(path);
          if (auto done = extend(of_base, holder, base, bases); !done) return done.refusal();
          return holder.document["services"][base];
        });
    if (!found) return found.refusal();
    YamlValue merged;
    override_fields(service_fields(), *found, merged);
    erase_replaced(file.replaced, {"services", name}, merged);
    service.erase("extends");
    override_fields(service_fields(), service, merged);
    service = std::move(merged);
    return {};
  }

  const ComposeSource& source_;
  std::vector<std::string> followed_;
  int further_files_ = 0;
  ReadProject out_;
};

}  // namespace

Result<ReadProject> read_project(const ComposeSource& source) { return ProjectReader{source}.read(); }

}  // namespace skein::cli
