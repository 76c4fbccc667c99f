#include "tools/skein/client/daemon_address.h"

#include <filesystem>

#include "events/base/files.h"
#include "runtime/api/json/json_out.h"
#include "runtime/images/digest.h"
#include "runtime/input/json_text.h"
#include "tools/skein/flags/credentials.h"

namespace skein::cli {
namespace {

std::string docker_folder(const Terminal& console) {
  const std::string given = console.environment("DOCKER_CONFIG");
  return given.empty() ? console.environment("HOME") + "/.docker" : given;
}

std::string path_if_there(const std::string& path) {
  std::error_code unreadable;
  return std::filesystem::exists(path, unreadable) ? path : "";
}

DaemonTls tls_in_folder(const std::string& folder, bool verifies) {
  return {verifies, path_if_there(folder + "/ca.pem"), path_if_there(folder + "/cert.pem"),
          path_if_there(folder + "/key.pem")};
}

std::optional<DaemonTls> tls_by_flags(const AddressFlags& flags, const Terminal& console) {
  const bool verifies = flags.tls_verify.value_or(!console.environment("DOCKER_TLS_VERIFY").empty());
  if (!verifies && !flags.tls && !flags.tls_verify && console.environment("DOCKER_TLS").empty()) return std::nullopt;
  const std::string folder = console.environment("DOCKER_CERT_PATH");
  DaemonTls tls = tls_in_folder(folder.empty() ? docker_folder(console) : folder, verifies);
  if (!flags.ca.empty()) tls.ca = flags.ca;
  if (!flags.cert.empty()) tls.cert = flags.cert;
  if (!flags.key.empty()) tls.key = flags.key;
  return tls;
}

Result<DaemonAddress> address_of_context(const std::string& name, const Terminal& console) {
  const std::string folder = docker_folder(console) + "/contexts/";
  const std::string id = images::hex_of(images::sha256_of(name));
  const Json meta = ordered_json_or_null(read_text(folder + "meta/" + id + "/meta.json"));
  const Json::json_pointer host{"/Endpoints/docker/Host"}, skips{"/Endpoints/docker/SkipTLSVerify"};
  if (!meta.contains(host) || !meta[host].is_string()) return invalid("context \"" + name + "\": context not found");
  DaemonAddress address{meta[host].get<std::string>(), {}, "the context " + name};
  const DaemonTls tls = tls_in_folder(folder + "tls/" + id + "/docker", !meta.contains(skips) || meta[skips] != true);
  if (!tls.verifies || !tls.ca.empty() || !tls.cert.empty()) address.tls = tls;
  return address;
}

}  // namespace

Result<DaemonAddress> choose_daemon(const AddressFlags& flags, const Terminal& console, const std::string& fallback,
                                    bool follows_docker) {
  if (!flags.host.empty() && !flags.context.empty())
    return invalid("conflicting options: either specify --host or --context, not both");
  if (!flags.context.empty() && flags.context != "default") return address_of_context(flags.context, console);
  const std::optional<DaemonTls> tls = tls_by_flags(flags, console);
  if (!flags.host.empty()) return DaemonAddress{flags.host, tls};
  if (const std::string host = console.environment("SKEIN_HOST"); !host.empty()) return DaemonAddress{host, tls};
  if (!follows_docker) return DaemonAddress{fallback};
  if (const std::string host = console.environment("DOCKER_HOST"); !host.empty())
    return DaemonAddress{host, tls, "DOCKER_HOST"};
  const std::string context = flags.context.empty() ? docker_context(console) : "";
  return context.empty() ? Result<DaemonAddress>{DaemonAddress{fallback}} : address_of_context(context, console);
}

}  // namespace skein::cli
