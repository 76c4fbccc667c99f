// Where a plugin of Docker's listens. Plugins are found by name, as dockerd finds them: a socket in
// /run/docker/plugins, else a file with the address in /etc/docker/plugins or /usr/lib/docker/plugins.
//
// Any thread. Errors (not_found, invalid): the text names the folders, or the file that is wrong.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

struct PluginFolders {
  std::string sockets = "/run/docker/plugins";  // empty: none
  std::vector<std::string> specs = {"/etc/docker/plugins", "/usr/lib/docker/plugins"};
};

// Only `folder`, for sockets and files alike; Docker's folders if it is empty.
PluginFolders plugin_folders(const std::string& folder);
inline PluginFolders no_plugin_folders() { return {{}, {}}; }

struct PluginAddress {
  std::string socket;                         // path of a unix socket; empty: it is reached by TCP
  std::string origin;                         // "http://plugin.moby.localhost", "https://10.0.0.7:8080"
  std::string ca_file;                        // PEM; empty: the plugin's certificate is not checked, as with dockerd
  std::string cert_file = {}, key_file = {};  // PEM, shown to the plugin
};

// A name that is not a single file name is not found, so that it cannot lead to a socket in another folder.
Result<PluginAddress> find_plugin(const std::string& name, const PluginFolders& folders = {});
// Of the plugins of all kinds that have a socket or a file. Connects to none.
std::set<std::string> plugin_names(const PluginFolders& folders);

}  // namespace skein
