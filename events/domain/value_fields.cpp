#include "events/domain/value_fields.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "events/base/ascii.h"

namespace skein {
namespace {

// Each list has names of fields, separated by blanks.
struct ClassedFields {
  std::string_view message;
  std::string_view harmless = {}, values = {}, labels = {};
  std::string_view other = {};
  TextClass class_of_other = TextClass::value;
};

// Digests of payloads are harmless: they are salted.
constexpr auto kClassedFields = std::to_array<ClassedFields>({
    // specs
    {"ServiceSpec", "name", "", "labels"},
    {"TaskSpec", "runtime"},
    {"ContainerSpec", "image hostname dir groups stop_signal hosts cap_add cap_drop isolation",
     "command args user sysctls", "labels", "env", TextClass::variables},
    {"PullOptions", "auth_payload"},
    {"Privileges", "seccomp_mode apparmor_mode apparmor_profile", "seccomp_profile selinux_json credential_spec_json"},
    {"Mount", "source target consistency propagation volume_driver volume_subpath", "volume_options", "volume_labels"},
    {"HealthConfig", "", "", "", "test", TextClass::check},
    {"DnsConfig", "nameservers search options"},
    {"FileReference", "id name file_name uid gid content"},
    {"Ulimit", "name"},
    {"GenericResource", "kind name"},
    {"Placement", "constraints spread"},
    {"Platform", "architecture os"},
    {"LogDriver", "name", "options"},
    {"PortConfig", "name host_ip"},
    {"NetworkAttachmentConfig", "target aliases", "driver_opts"},
    {"ClusterSpec", "name settings", "", "labels"},
    {"ExternalCa", "protocol ca_cert", "url options"},
    {"NodeSpec", "name", "", "labels"},
    {"NetworkSpec", "name driver ipam_driver config_from", "driver_options ipam_options", "labels"},
    {"IpamConfig", "subnet ip_range gateway aux_addresses"},
    {"FileSpec", "name payload driver templating", "driver_options", "labels"},
    {"VolumeSpec", "name options group sharing", "", "labels"},
    {"CertificateSpec", "name", "", "labels"},
    // the log
    {"Record", "digest"},
    {"Origin", "principal node_id command_id via command_kind reason command_fingerprint acting_as revert_id"},
    {"Cause", "object"},
    {"HiddenValues", "salt digests commitment"},
    {"Event", "id"},
    {"TermStarted", "leader"},
    {"StateDigestRecorded", "state_digest"},
    {"PayloadErased", "payload"},
    {"RaftPeer", "id addr"},
    {"ValuesErased", "service error_tasks"},
    {"OutputErasure", "tasks removed_tasks nodes service_id"},
    {"Erasures.Finished", "node_id"},
    {"RecordsDropped", "last_digest tree_root archive setting"},
    {"DroppedRecords", "last_digest tree_root archive"},
    {"DroppedTree", "roots"},
    {"DroppedTree.Node", "hash"},
    {"Snapshot", "record_digest command_fingerprints state_digest"},
    {"RememberedCommand", "command_id object_id fingerprint"},
    {"UserChange", "id"},
    // the cluster
    {"Cluster",
     "id root_ca_cert_pem root_ca_key_payload worker_token_payload manager_token_payload unlock_key_payload "
     "default_addr_pool value_key_payload"},
    {"ClusterFounded",
     "root_ca_cert_pem root_ca_key_payload worker_token_payload manager_token_payload default_addr_pool "
     "unlock_key_payload"},
    {"JoinTokenRotated", "token_payload"},
    {"UnlockKeyChanged", "key_payload"},
    {"RootRotation", "cert_pem key_payload cross_pem worker_token_payload manager_token_payload"},
    {"NetworkKeyRef", "payload"},
    {"SettingChanged", "name value"},
    {"ValueKeyCreated", "key_payload"},
    {"Tag", "name created_by images"},
    {"TagRemoved", "name"},
    {"RevertPart", "kind name node_id"},
    {"RevertIntent", "stack service undone_command volumes"},
    {"RevertBegun", "revert_id steps_payload"},
    {"RevertEnded", "revert_id", "failure"},
    {"RevertUnderWay", "id steps_payload volumes"},
    // nodes
    {"Node", "id ingress_address"},
    {"NodeDescription", "hostname engine_version disk_trouble mounted_volumes tunnel_key", "", "engine_labels"},
    {"Plugin", "type name"},
    {"TlsInfo", "trust_root cert_issuer_subject cert_issuer_public_key"},
    {"NodeStatus", "message addr"},
    {"NodeWarning", "text"},
    {"ManagerStatus", "addr"},
    {"AttachedContainer", "id name"},
    {"NodeJoined", "addr manager_addr"},
    {"NodeRoleChanged", "manager_addr"},
    {"NodeAddressed", "ingress_address"},
    {"NodeTunnel", "address router"},
    {"RemovedNodes.Node", "id"},
    // services and tasks
    {"Service", "id"},
    {"SpecVersion", "service_id"},
    {"VirtualIp", "network_id addr"},
    {"UpdateStatus", "message failed_task"},
    {"Canary", "message failed_task"},
    {"ExactImage", "id digest architecture"},
    {"ImagePin", "reference"},
    {"ImageRan", "reference task_id"},
    {"ImageRun", "reference task_id"},
    {"ServiceImages", "service_id"},
    {"Task", "id service_id node_id replaces"},
    {"TaskStatus", "message container_id", "", "", "error", TextClass::task_error},
    {"TaskNetwork", "network_id addresses aliases chosen mac"},
    {"TaskCreated", "service_id node_id replaces"},
    {"TaskAssigned", "node_id"},
    {"TaskHeldBack", "reason"},
    {"TaskFailureDescribed", "", "health_output"},
    {"OutputLine", "", "text"},
    // networks, secrets and configs
    {"Network", "id"},
    {"File", "id"},
    {"FileVersions", "first_content inherits"},
    {"KeptContent", "file_id name payload", "", "labels"},
    {"ContentsDropped.Version", "file_id name"},
    {"ContentReplaced", "payload inherits"},
    {"SecretCreated", "inherits"},
    {"ConfigCreated", "inherits"},
    {"SecretRelabelled", "", "", "labels"},
    {"ConfigRelabelled", "", "", "labels"},
    // accesses and problems
    {"AccessLogged", "action name image mounts options", "program refusal"},
    {"AccessToken", "name digest created_by"},
    {"AccessTokenRemoved", "name"},
    {"Problem", "code kind object_id detail name what task_id down_node_id", "", "", "why", TextClass::why},
    {"Alarm", "id kind name what subjects"},
    {"AlarmReceiver", "name secret cluster_name failure"},
    {"AlarmSilence", "name"},
    {"AlarmReceiverFailed", "failure"},
    // volumes and backups
    {"ClusterVolume", "id owner owner_hostname dropped_snapshots", "move_failure"},
    {"VolumeHome", "volume service node_id hostname left_on"},
    {"VolumePlaced", "volume service node_id hostname"},
    {"VolumeLeftBehind", "volume service node_id hostname"},
    {"VolumeForgotten", "volume service"},
    {"VolumeSource", "volume_id snapshot backup"},
    {"VolumeCopy", "node_id hostname"},
    {"VolumeSnapshot", "node_id hostname name"},
    {"VolumeMove", "from to from_hostname to_hostname volume"},
    {"VolumeMoveFailed", "", "failure"},
    {"VolumeOpening", "from from_hostname"},
    {"VolumeOwnerChanged", "node_id hostname"},
    {"VolumeOpened", "hostname snapshot"},
    {"VolumeSnapshotsDropped", "", "failure"},
    {"VolumeBackup", "id", "failure"},
    {"LocalMoveAdvanced", "volume hostname"},
    {"LocalMoveEnded", "volume", "failure"},
    {"PlainBackupEnded", "volume node_id"},
    {"PlainRestore", "backup node_id hostname"},
    {"PlainRestoreBegun", "volume services"},
    {"PlainRestoreEnded", "volume", "failure"},
    {"BackupState", "", "failure opened_with"},
    {"BackupEnded", "", "failure opened_with"},
    // certificates
    {"SiteCertificate", "id pem_payload services", "secret_problem warning"},
    {"CertificateFacts", "origin content issuer names serial fingerprint renewal_id"},
    {"DnsProof", "program name value"},
    {"CertificateOrder", "directory account_url key_payload url"},
    {"CertificateProblem", "settings", "text"},
    {"AcmeAccount", "directory url orders_url email"},
    {"HttpAuthority", "account_thumbprint account_key_payload root_cert_pem root_key_payload"},
    {"SiteRootCreated", "cert_pem key_payload"},
    {"AcmeKeyCreated", "key_payload thumbprint"},
    {"CertificateCreated", "services"},
    {"CertificateUseChanged", "services", "", "labels"},
    {"CertificateInstalled", "pem_payload"},
    {"CertificateOrderAdvanced", "url"},
    {"CertificateNoted", "", "secret_problem warning"},
    // what the leader answers beside the log
    {"Outcome", "command_id text object_id warnings"},
    {"VolumeStatus", "volume_id name down_node_id", "problem"},
    {"VolumeCopyStatus", "node_id hostname", "error"},
    {"OldVolumeCopy", "name hostname"},
    {"EntryStatus", "node_id hostname addr", "problem"},
    {"TunnelPath", "node_id relay_id endpoint"},
    {"PathReport", "error"},
    {"NodePaths", "node_id hostname"},
    {"PathStatus", "note"},
    {"RouteProblem", "key", "problem"},
    {"RouteErrors", "key"},
    {"SlowRoute", "key"},
});

constexpr auto kHarmlessLabels = std::to_array<std::string_view>({
    "com.docker.stack.image",
    "com.docker.stack.namespace",
    "com.docker.swarm.predefined",
    "skein.backup.skip",
    "skein.balancer",
    "skein.canary",
    "skein.canary.low-traffic",
    "skein.canary.max-errors",
    "skein.canary.max-slowdown",
    "skein.cron",
    "skein.depends-on",
    "skein.entry",
    "skein.failover-after",
    "skein.failure-output",
    "skein.images",
    "skein.rebalance",
    "skein.restarts-with",
    "skein.volumes",
});
// The last word of skein.http.[ROUTE.]WORD. "passwords" and "certificate" name secrets.
constexpr std::string_view kHarmlessRouteWords =
    "allow certificate drain-timeout host https idle-timeout maintenance maintenance-page passwords path port "
    "log protocol rate-limit redirect sticky strip-path timeout";

// One that is worded differently elsewhere is merely hidden.
constexpr auto kPlainErrors = std::to_array<std::string_view>({
    "",
    "assigned node no longer has the resources that are reserved",
    "assigned node no longer meets constraints",
    "container cannot be disconnected from host network or connected to host network",
    "dockerexec: unhealthy container",
    "the container is gone: the machine was restarted, or somebody removed it",
    "the container was stopped because its node shut down",
});

bool has_listed_word(std::string_view words, std::string_view wanted) {
  return std::ranges::any_of(std::views::split(words, ' '),
                             [wanted](const auto& word) { return std::string_view{word} == wanted; });
}

bool has_only(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) { return is_alphanumeric(c) || others.contains(c); });
}

bool is_plain_error(std::string_view error) {
  constexpr std::string_view kExit = "task: non-zero exit (", kNoImage = "No such image: ";
  if (error.starts_with(kNoImage)) return has_only(error.substr(kNoImage.size()), "._-/:@");
  if (!error.starts_with(kExit)) return std::ranges::contains(kPlainErrors, error);
  error.remove_prefix(std::min(error.find_first_not_of("-0123456789", kExit.size()), error.size()));
  return error == ")" || error == "): out of memory" || error == "): dockerexec: unhealthy container";
}

}  // namespace

bool holds_text(const google::protobuf::FieldDescriptor& field) {
  return field.cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING ||
         field.message_type() == Label::descriptor();
}

std::optional<TextClass> class_of(const google::protobuf::FieldDescriptor& field) {
  const std::string_view message = field.containing_type()->full_name();
  const auto* row = std::ranges::find(kClassedFields, message.substr(message.find('.') + 1), &ClassedFields::message);
  if (row == kClassedFields.end()) return std::nullopt;
  if (has_listed_word(row->harmless, field.name())) return TextClass::harmless;
  if (has_listed_word(row->values, field.name())) return TextClass::value;
  if (has_listed_word(row->labels, field.name())) return TextClass::labels;
  return row->other == field.name() ? std::optional{row->class_of_other} : std::nullopt;
}

bool is_harmless_label(std::string_view key) {
  if (key.starts_with("skein.http."))
    return !key.contains(".request-header.") && !key.contains(".response-header.") &&
           has_listed_word(kHarmlessRouteWords, key.substr(key.rfind('.') + 1));
  return std::ranges::contains(kHarmlessLabels, key);
}

bool is_variable_name(std::string_view name) { return has_only(name, "_.-"); }

bool has_value_in_error(const TaskStatus& status) {
  return status.error_is_erasable() || (status.state() >= TASK_ASSIGNED && !is_plain_error(status.error()));
}

}  // namespace skein
