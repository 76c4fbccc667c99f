#include "runtime/plugins/plugin_address.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

#include "events/base/text.h"
#include "events/base/text_file.h"
#include "runtime/input/json_text.h"
#include "runtime/plugins/docker_plugin.h"

namespace skein {
namespace {

constexpr const char* kLocalOrigin = "http://plugin.moby.localhost";  // the host that Docker names to local plugins

bool is_plugin_name(const std::string& name) {
  const auto is_allowed = [](unsigned char c) { return c > ' ' && c <= '~' && c != '/'; };
  return !name.empty() && name.front() != '.' && std::ranges::all_of(name, is_allowed);
}

// In the folder itself, or in one of the plugin's own.
std::array<std::string, 2> plugin_paths(const std::string& folder, const std::string& name, const char* extension) {
  return {folder + "/" + name + extension, folder + "/" + name + "/" + name + extension};
}

// "unix:///other.sock", "tcp://localhost:8080", "https://example.com:8080/any/path": the path counts for nothing.
std::optional<PluginAddress> plugin_at(std::string_view url) {
  const std::size_t mark = url.find("://");
  if (mark == std::string_view::npos || mark + 3 == url.size()) return std::nullopt;
  const std::string_view scheme = url.substr(0, mark), rest = url.substr(mark + 3);
  if (scheme == "unix") return PluginAddress{std::string{rest}, kLocalOrigin, {}};
  if (scheme != "tcp" && scheme != "http" && scheme != "https") return std::nullopt;
  const std::string host{rest.substr(0, rest.find('/'))};
  return PluginAddress{{}, (scheme == "https" ? "https://" : "http://") + host, {}};
}

Result<PluginAddress> read_spec(const std::string& path) {
  const Result<std::string> text = read_bytes(path);
  if (!text) return text.refusal();
  constexpr const char* kBlanks = " \t\r\n";
  const std::size_t begin = text->find_first_not_of(kBlanks);
  const std::string url =
      begin == std::string::npos ? "" : text->substr(begin, text->find_last_not_of(kBlanks) + 1 - begin);
  if (std::optional<PluginAddress> address = plugin_at(url)) return *std::move(address);
  return invalid(path + ": it must hold one URL, such as unix:///run/plugin.sock or tcp://localhost:8080");
}

Result<PluginAddress> read_json_spec(const std::string& path) {
  const Result<std::string> text = read_bytes(path);
  if (!text) return text.refusal();
  const nlohmann::json json = json_or_null(*text);
  std::optional<PluginAddress> address = plugin_at(plugin_text(json, "Addr"));
  if (!address) return invalid(path + R"(: it must be JSON with a URL in "Addr")");
  const nlohmann::json tls = plugin_member(json, "TLSConfig");
  address->ca_file = plugin_text(tls, "CAFile");
  address->cert_file = plugin_text(tls, "CertFile");
  address->key_file = plugin_text(tls, "KeyFile");
  return *std::move(address);
}

std::vector<std::string> searched_folders(const PluginFolders& folders) {
  std::vector<std::string> all = folders.specs;
  if (!folders.sockets.empty() && std::ranges::find(all, folders.sockets) == all.end())
    all.insert(all.begin(), folders.sockets);
  return all;
}

}  // namespace

PluginFolders plugin_folders(const std::string& folder) {
  return folder.empty() ? PluginFolders{} : PluginFolders{folder, {folder}};
}

Result<PluginAddress> find_plugin(const std::string& name, const PluginFolders& folders) {
  if (!is_plugin_name(name)) return Refusal{Errc::not_found, "this is not the name of a socket or a file"};
  std::error_code absent;
  for (const std::string& path : plugin_paths(folders.sockets, name, ".sock"))
    if (!folders.sockets.empty() && std::filesystem::is_socket(path, absent))
      return PluginAddress{path, kLocalOrigin, {}};
  for (const std::string& folder : folders.specs) {
    for (const std::string& path : plugin_paths(folder, name, ".spec"))
      if (std::filesystem::exists(path, absent)) return read_spec(path);
    for (const std::string& path : plugin_paths(folder, name, ".json"))
      if (std::filesystem::exists(path, absent)) return read_json_spec(path);
  }
  return Refusal{Errc::not_found, "there is no plugin of this name in " + join_text(searched_folders(folders), ", ")};
}

std::set<std::string> plugin_names(const PluginFolders& folders) {
  std::set<std::string> names;
  for (const std::string& folder : searched_folders(folders)) {
    std::error_code error;
    for (std::filesystem::directory_iterator at{folder, error}, end; !error && at != end; at.increment(error))
      for (const std::string& name : {at->path().stem().string(), at->path().filename().string()})
        if (find_plugin(name, folders)) names.insert(name);
  }
  return names;
}

}  // namespace skein
