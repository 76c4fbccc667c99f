#include "runtime/images/store/references_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <nlohmann/json.hpp>

#include "runtime/images/json_read.h"
#include "runtime/images/store/files.h"

namespace skein::images {
namespace {

using nlohmann::json;
using Names = std::map<std::string, std::string>;

constexpr std::uint64_t kSizeMax = std::uint64_t{256} << 20;
constexpr std::uint64_t kVersion = 1;

std::vector<std::string> keys_with(const Names& map, const std::string& value) {
  std::vector<std::string> keys;
  for (const auto& [key, id] : map) {
    if (id == value) keys.push_back(key);
  }
  return keys;
}

// False if the object is none, or leads to an image that is not listed.
bool read_names(const json& from, const Names& images, Names& into) {
  if (!from.is_object()) return false;
  for (const auto& item : from.items()) {
    if (!images.contains(text_of(item.value()))) return false;
    into[item.key()] = text_of(item.value());
  }
  return true;
}

}  // namespace

std::vector<std::string> References::names_of(const std::string& id) const { return keys_with(names, id); }
std::vector<std::string> References::digests_of(const std::string& id) const { return keys_with(digests, id); }

// Without an entry: unless the image has a digest in the name's repository.
bool References::is_own(const std::string& name) const {
  if (const auto noted = own.find(name); noted != own.end()) return noted->second;
  const auto id = names.find(name);
  if (id == names.end()) return false;
  const std::string repository = name.substr(0, name.rfind(':')) + "@";
  for (auto at = digests.lower_bound(repository); at != digests.end() && at->first.starts_with(repository); ++at)
    if (at->second == id->second) return false;
  return true;
}

WallTime References::named_at(const std::string& name) const {
  const auto noted = named.find(name);
  if (noted == named.end()) return {};
  const auto at = parse_rfc3339(noted->second);
  return at ? *at : WallTime{};
}

std::string References::parent_of(const std::string& id) const {
  const auto found = parents.find(id);
  return found == parents.end() ? std::string{} : found->second;
}

bool References::is_intermediate(const std::string& id) const {
  const auto leads_here = [&](const auto& entry) { return entry.second == id; };
  return std::any_of(parents.begin(), parents.end(), leads_here) &&
         std::none_of(names.begin(), names.end(), leads_here) &&
         std::none_of(digests.begin(), digests.end(), leads_here);
}

void References::remove(const std::string& id) {
  images.erase(id);
  parents.erase(id);
  tagged.erase(id);
}

Result<References> load_references(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return References{};
  auto text = read_file(path, kSizeMax);
  if (!text) return text.refusal();
  const json from = json_or_null(*text, kStoredJson);
  const Refusal damaged{
      Errc::fault,
      path + " is damaged or was written by another version of skein; restore it or remove the image folder"};
  if (number_at(from, "version") != kVersion || !member(from, "images").is_object()) return damaged;
  References references;
  for (const auto& item : from["images"].items()) references.images[item.key()] = text_at(item.value(), "manifest");
  if (!read_names(member(from, "names"), references.images, references.names)) return damaged;
  if (!read_names(member(from, "digests"), references.images, references.digests)) return damaged;
  for (const auto& item : member(from, "parents").items())
    if (references.images.contains(item.key()) && references.images.contains(text_of(item.value())))
      references.parents[item.key()] = text_of(item.value());
  for (const auto& item : member(from, "tagged").items())
    if (references.images.contains(item.key())) references.tagged[item.key()] = text_of(item.value());
  for (const auto& item : member(from, "named").items())
    if (references.names.contains(item.key())) references.named[item.key()] = text_of(item.value());
  for (const auto& item : member(from, "own").items())
    if (references.names.contains(item.key())) references.own[item.key()] = item.value() == true;
  return references;
}

std::string references_text(const References& references) {
  json images = json::object();
  for (const auto& [id, manifest] : references.images) images[id] = {{"manifest", manifest}};
  const json file = {{"version", kVersion},           {"images", std::move(images)},   {"names", references.names},
                     {"digests", references.digests}, {"parents", references.parents}, {"tagged", references.tagged},
                     {"named", references.named},     {"own", references.own}};
  return file.dump(1);
}

}  // namespace skein::images
