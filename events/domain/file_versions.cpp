#include "events/domain/file_versions.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace skein::file_versions {
namespace {

constexpr std::string_view kStackLabelKey = "com.docker.stack.namespace";

const std::string& first_content(const File& file) {
  return file.versions().first_content().empty() ? file.spec().payload() : file.versions().first_content();
}

void set_pin(FileReference& reference, const File& file, const std::string& content) {
  reference.set_content(content == first_content(file) ? std::string{} : content);
}

// Calls edit(reference, file) for each reference of `spec`; one to a file that does not exist loses its pin.
template <class Edit>
void edit_references(ServiceSpec& spec, const FindFile& find, const Edit& edit) {
  if (!has_references(spec)) return;
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  for (const bool secret : {true, false})
    for (FileReference& reference : secret ? *container.mutable_secrets() : *container.mutable_configs()) {
      const File* file = find(secret, reference.id());
      file != nullptr ? edit(reference, *file) : reference.clear_content();
    }
}

bool is_version_of(const File& file, const KeptContent& version) {
  const auto& inherits = file.versions().inherits();
  return version.file_id() == file.id() || std::ranges::find(inherits, version.file_id()) != inherits.end();
}

}  // namespace

const std::string& content_of(const File& file, const FileReference& reference) {
  return reference.content().empty() ? first_content(file) : reference.content();
}

std::uint64_t number_of(const File& file) { return std::max<std::uint64_t>(file.versions().number(), 1); }

std::uint64_t number_of(const KeptContents& kept, const File& file, const std::string& content) {
  if (content == file.spec().payload()) return number_of(file);
  std::uint64_t own = 0;
  std::uint64_t inherited = 0;
  for (const KeptContent& version : kept.kept()) {
    if (version.payload() != content || !is_version_of(file, version)) continue;
    std::uint64_t& newest = version.file_id() == file.id() ? own : inherited;
    newest = std::max(newest, version.number());
  }
  return own != 0 ? own : inherited;
}

bool can_pin(const KeptContents& kept, const File& file, const std::string& content) {
  return number_of(kept, file, content) != 0;
}

bool has_references(const ServiceSpec& spec) {
  return !spec.task().container().secrets().empty() || !spec.task().container().configs().empty();
}

std::string_view stack_of(const FileLabels& labels) {
  const auto label = std::ranges::find_if(labels, [](const Label& each) { return each.key() == kStackLabelKey; });
  return label == labels.end() ? std::string_view{} : label->value();
}

bool is_in_stack_of(const File& file, const Service& service) {
  const std::string_view stack = stack_of(file.spec().labels());
  return !stack.empty() && stack == stack_of(service.spec().labels());
}

std::uint64_t due_since(const Service& service, const File& file, const FileReference& reference) {
  if (content_of(file, reference) == file.spec().payload()) return 0;
  const FileVersions& versions = file.versions();
  if (versions.issued_index() > service.spec_version()) return versions.issued_index();
  const bool is_deployed = versions.deployed_index() > service.spec_version() && is_in_stack_of(file, service);
  return is_deployed ? versions.deployed_index() : 0;
}

std::uint64_t due_since(const Service& service, const FindFile& find) {
  std::uint64_t newest = 0;
  each_reference(service.spec(), [&](const FileReference& reference, bool secret) {
    if (const File* file = find(secret, reference.id()))
      newest = std::max(newest, due_since(service, *file, reference));
  });
  return newest;
}

std::vector<std::string> comparable(const KeptContents& kept, const File& file,
                                    const std::vector<const Service*>& services, std::size_t size) {
  std::vector<std::string> contents{file.spec().payload()};
  if (!file.has_versions()) return contents;
  std::set<std::string> used;
  for (const Service* service : services)
    each_reference_to(file, service->spec(),
                      [&](const FileReference& reference) { used.insert(content_of(file, reference)); });
  used.erase(file.spec().payload());
  for (auto version = kept.kept().rbegin(); version != kept.kept().rend(); ++version)
    if (contents.size() < kComparedMax && version->payload_size() == size && used.erase(version->payload()) > 0)
      contents.push_back(version->payload());
  return contents;
}

void pin(ServiceSpec& spec, const Service& service, const FindFile& find) {
  std::map<std::string_view, const FileReference*> before;  // by the file's id
  each_reference(service.spec(),
                 [&](const FileReference& reference, bool /*secret*/) { before.emplace(reference.id(), &reference); });
  edit_references(spec, find, [&](FileReference& reference, const File& file) {
    const auto old = before.find(file.id());
    const bool stays = old != before.end() && due_since(service, file, *old->second) == 0;
    set_pin(reference, file, stays ? content_of(file, *old->second) : file.spec().payload());
  });
}

Result<void> keep_pins(ServiceSpec& spec, const KeptContents& kept, const FindFile& find) {
  edit_references(spec, find, [](FileReference& reference, const File& file) {
    set_pin(reference, file, content_of(file, reference));
  });
  return check_pins(spec, kept, find);
}

Result<void> check_pins(const ServiceSpec& spec, const KeptContents& kept, const FindFile& find) {
  std::string lost;
  each_reference(spec, [&](const FileReference& reference, bool secret) {
    const File* file = find(secret, reference.id());
    if (lost.empty() && file != nullptr && !can_pin(kept, *file, content_of(*file, reference)))
      lost = (secret ? "secret " : "config ") + file->spec().name();
  });
  if (lost.empty()) return {};
  return Refusal{Errc::failed_precondition,
                 "that spec of service " + spec.name() + " needs a version of " + lost + " that was destroyed"};
}

}  // namespace skein::file_versions
