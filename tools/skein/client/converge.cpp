#include "tools/skein/client/converge.h"

#include <optional>

#include "tools/skein/flags/environment.h"

namespace skein::cli {
namespace {

// What one typed name is.
Result<control::Answer> one(const ClusterAccess& cluster, control::Kind kind, const std::string& typed) {
  control::Question question;
  question.set_kind(kind);
  question.add_typed(typed);
  auto answer = cluster.ask(question);
  if (answer && !answer->missing().empty())
    return Refusal{static_cast<Errc>(answer->missing(0).code()), answer->missing(0).text()};
  return answer;
}

Result<void> resolve_files(const ClusterAccess& cluster, google::protobuf::RepeatedPtrField<FileReference>& files,
                           bool secrets) {
  for (FileReference& file : files) {
    if (!file.id().empty()) continue;
    const auto found = one(cluster, secrets ? control::SECRETS : control::CONFIGS, file.name());
    if (!found && found.refusal().code == Errc::not_found)
      return Refusal{Errc::not_found, (secrets ? "secret not found: " : "config not found: ") + file.name()};
    if (!found) return found.refusal();
    file.set_id(found->files(0).id());
    file.set_name(found->files(0).spec().name());
  }
  return {};
}

Result<void> resolve_networks(const ClusterAccess& cluster, TaskSpec& task) {
  for (NetworkAttachmentConfig& network : *task.mutable_networks()) {
    if (network.target() == "host" || network.target() == "bridge" || network.target() == "none") continue;
    const auto found = one(cluster, control::NETWORKS, network.target());
    if (!found) return found.refusal();
    // A network of the machine alone is left for the cluster to refuse.
    if (!found->networks().empty()) network.set_target(found->networks(0).id());
  }
  return {};
}

// "-e NAME" takes the value from here; one that is not set here stays bare, which takes the image's variable away.
void fill_environment(const Terminal& console, ContainerSpec& container) {
  const Environment here = environment_of(console);
  for (std::string& each : *container.mutable_env())
    if (const auto value = each.find('=') == std::string::npos ? here(each) : std::nullopt) each += "=" + *value;
}

}  // namespace

Result<Service> find_service(Session& session, const std::string& typed) {
  const auto answer = one(access_of(session), control::SERVICES, typed);
  if (!answer) return answer.refusal();
  return answer->services(0);
}

Result<void> resolve_names(const ClusterAccess& cluster, ServiceSpec& spec) {
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  if (auto secrets = resolve_files(cluster, *container.mutable_secrets(), true); !secrets) return secrets;
  if (auto configs = resolve_files(cluster, *container.mutable_configs(), false); !configs) return configs;
  return resolve_networks(cluster, *spec.mutable_task());
}

Result<void> resolve(Session& session, ServiceSpec& spec) {
  fill_environment(session.console, *spec.mutable_task()->mutable_container());
  return resolve_names(access_of(session), spec);
}

}  // namespace skein::cli
