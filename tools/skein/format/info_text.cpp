#include "tools/skein/format/info_text.h"

#include <fmt/format.h>

#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "tools/skein/format/log_status_text.h"
#include "tools/skein/format/template.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

// Lines of "name: value", for what is there.
class Lines {
 public:
  explicit Lines(const Json& from) : from_{from} {}
  Lines& put(const std::string& indented_name, const char* pointer) {
    const Json::json_pointer at{pointer};
    if (from_.contains(at)) add(indented_name, go_text(from_.at(at)));
    return *this;
  }
  Lines& put_duration(const std::string& indented_name, const char* pointer) {
    const Json::json_pointer at{pointer};
    if (from_.contains(at)) add(indented_name, lower(human_duration(from_.at(at).get<std::int64_t>())));
    return *this;
  }
  Lines& add(const std::string& indented_name, const std::string& value) {
    text_ += printable("{}: {}\n", indented_name, value);
    return *this;
  }
  Lines& add(const std::string& line) {
    text_ += printable("{}\n", line);
    return *this;
  }
  Printable take() { return std::move(text_); }

 private:
  const Json& from_;
  Printable text_;
};

std::string words_of(const Json& list) {
  return join_text(list, " ", [](const Json& each) { return go_text(each); });
}

Printable cluster_text(const Json& info) {
  return Lines{info}
      .put("  ClusterID", "/Swarm/Cluster/ID")
      .put("  Managers", "/Swarm/Managers")
      .put("  Nodes", "/Swarm/Nodes")
      .put("  Data Path Port", "/Swarm/Cluster/DataPathPort")
      .add("  Orchestration:")
      .put("   Task History Retention Limit", "/Swarm/Cluster/Spec/Orchestration/TaskHistoryRetentionLimit")
      .add("  Raft:")
      .put("   Snapshot Interval", "/Swarm/Cluster/Spec/Raft/SnapshotInterval")
      .put("   Number of Old Snapshots to Retain", "/Swarm/Cluster/Spec/Raft/KeepOldSnapshots")
      .put("   Heartbeat Tick", "/Swarm/Cluster/Spec/Raft/HeartbeatTick")
      .put("   Election Tick", "/Swarm/Cluster/Spec/Raft/ElectionTick")
      .add("  Dispatcher:")
      .put_duration("   Heartbeat Period", "/Swarm/Cluster/Spec/Dispatcher/HeartbeatPeriod")
      .add("  CA Configuration:")
      .put_duration("   Expiry Duration", "/Swarm/Cluster/Spec/CAConfig/NodeCertExpiry")
      .put("  Autolock Managers", "/Swarm/Cluster/Spec/EncryptionConfig/AutoLockManagers")
      .put("  Root Rotation In Progress", "/Swarm/Cluster/RootRotationInProgress")
      .take();
}

Printable log_text(const control::NodeStateReply& state) {
  return printable("  Leader: {}\n  Log Index: {}\n  Term: {}\n  State Digest: {}\n",
                   state.leader_id().empty() ? "unknown" : state.leader_id(), state.index(), state.term(),
                   hex(state.state_digest()));
}

Printable swarm_text(const Json& info, const control::NodeStateReply& state) {
  Lines out{info};
  out.put(" Swarm", "/Swarm/LocalNodeState");
  const Json& swarm = info.at("Swarm");
  if (swarm.value("LocalNodeState", std::string{"inactive"}) == "inactive") return out.take();
  out.put("  NodeID", "/Swarm/NodeID");
  if (!swarm.value("Error", std::string{}).empty()) out.put("  Error", "/Swarm/Error");
  out.put("  Is Manager", "/Swarm/ControlAvailable");
  Printable text = out.take();
  if (swarm.contains("Cluster")) text += cluster_text(info);
  if (state.manager()) text += log_text(state);
  if (state.log().first_index() != 0) text += log_status_text(state.log());
  text += printable("  Node Address: {}\n", go_text(swarm.value("NodeAddr", Json(""))));
  if (!swarm.value("RemoteManagers", Json()).is_array()) return text;
  text += "  Manager Addresses:\n";
  for (const Json& manager : swarm["RemoteManagers"])
    text += printable("   {}\n", manager.value("Addr", std::string{}));
  return text;
}

}  // namespace

Printable info_text(const Json& info, const control::NodeStateReply& state) {
  Printable out = printable("Client:\n Version:    {}\n\nServer:\n", SKEIN_VERSION);
  out += Lines{info}
             .put(" Containers", "/Containers")
             .put("  Running", "/ContainersRunning")
             .put("  Paused", "/ContainersPaused")
             .put("  Stopped", "/ContainersStopped")
             .put(" Images", "/Images")
             .put(" Server Version", "/ServerVersion")
             .put(" Storage Driver", "/Driver")
             .put(" Logging Driver", "/LoggingDriver")
             .put(" Cgroup Driver", "/CgroupDriver")
             .put(" Cgroup Version", "/CgroupVersion")
             .add(" Plugins:")
             .add("  Volume", words_of(info["Plugins"]["Volume"]))
             .add("  Network", words_of(info["Plugins"]["Network"]))
             .add("  Log", words_of(info["Plugins"]["Log"]))
             .take();
  out += swarm_text(info, state);
  out += Lines{info}
             .put(" Default Runtime", "/DefaultRuntime")
             .put(" Kernel Version", "/KernelVersion")
             .put(" Operating System", "/OperatingSystem")
             .put(" OSType", "/OSType")
             .put(" Architecture", "/Architecture")
             .put(" CPUs", "/NCPU")
             .add(" Total Memory", binary_size(info.value("MemTotal", std::int64_t{0})))
             .put(" Name", "/Name")
             .put(" ID", "/ID")
             .put(" Docker Root Dir", "/DockerRootDir")
             .put(" Live Restore Enabled", "/LiveRestoreEnabled")
             .take();
  for (const Json& warning : info.value("Warnings", Json::array())) out += printable("{}\n", go_text(warning));
  return out;
}

Printable version_text(const Json& version, const std::string& api_version) {
  Printable out =
      printable("Client:\n Version:           {}\n API version:       {}\n\nServer:\n", SKEIN_VERSION, api_version);
  for (const Json& component : version.value("Components", Json::array())) {
    out += printable(" {}:\n  Version:          {}\n", component.value("Name", std::string{}),
                     component.value("Version", std::string{}));
    const Json details = component.value("Details", Json::object());
    if (details.contains("ApiVersion"))
      out += printable("  API version:      {} (minimum version {})\n", go_text(details["ApiVersion"]),
                       go_text(details.value("MinAPIVersion", Json(""))));
    for (const auto& [key, name] : {std::pair{"GitCommit", "Git commit"}, std::pair{"BuildTime", "Built"}})
      if (!details.value(key, std::string{}).empty())
        out += printable("  {:<18}{}\n", std::string{name} + ":", go_text(details[key]));
  }
  return out;
}

}  // namespace skein::cli
