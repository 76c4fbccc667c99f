#include "tools/skein/commands/stack_clone_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>

#include "events/domain/image_pins.h"
#include "events/domain/service.h"
#include "events/domain/volume_snapshots.h"
#include "events/views/ran_images.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/client/service_wait.h"
#include "tools/skein/compose/stack_clone.h"
#include "tools/skein/compose/stack_deployment.h"
#include "tools/skein/compose/stack_name.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/rehearsal/cluster_copy.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kCloneLookEvery{100};
constexpr int kCloneLooksMax = 1200;  // for the snapshots

struct CloneFlags {
  std::string stack, copy;
  std::optional<std::string> at;
  bool detach = true;
};

Record record_for_clone(Session& session, std::uint64_t index) {
  control::SubscribeRequest request;
  request.set_from(index);
  request.set_records_max(1);
  Record record;
  const Result<void> read = session.client->subscribe(request, [&record](const control::RecordBatch& batch) {
    if (!batch.records().empty()) record = batch.records(0);
    return true;
  });
  return read ? record : Record{};
}

const ClusterVolume* volume_in_snapshot(const Snapshot& state, const std::string& name) {
  for (const ClusterVolume& each : state.volumes())
    if (each.spec().name() == name) return &each;
  return nullptr;
}

void pin_images_that_ran(Snapshot& state, const std::string& stack) {
  const View view = View::from_snapshot(state);
  for (Service& each : *state.mutable_services())
    if (stack_of(each.spec().labels()) == stack)
      if (const std::optional<ExactImage> image = image_to_pin(view, each))
        image_pins::pin(*each.mutable_spec(), *image);
}

class CloneRun {
 public:
  CloneRun(Session& session, const CloneFlags& flags) : session_{session}, flags_{flags} {}

  Result<void> prepare();  // changes nothing
  Result<void> take_snapshots();
  Result<void> create(const ClusterAccess& cluster, bool is_real);
  void print_how_to_remove(Output& out) const;
  int await_services();

 private:
  struct Source {
    const ClusterVolume* present = nullptr;
    std::uint64_t number = 0;  // of the snapshot; 0: it is yet to be taken
  };

  Result<void> read_states();
  Result<void> choose_source(const ClonedVolume& cloned, const VolumeStatusList& statuses);
  Command volume_creation(const ClonedVolume& cloned, bool with_data) const;

  Session& session_;
  const CloneFlags& flags_;
  Snapshot past_, now_;
  volume::DataMoment moment_;
  StackClone clone_;
  std::map<std::string, Source> sources_;  // by the name of the original; none: the copy is empty
  std::vector<AwaitedService> created_;
};

Result<void> CloneRun::read_states() {
  control::Moment at;
  if (flags_.at) {
    const Result<control::Moment> typed = state_moment(session_, *flags_.at);
    if (!typed) return typed.refusal();
    at = *typed;
  }
  Result<Snapshot> past = session_.client->copy_state(at);
  if (!past) return past.refusal();
  Result<Snapshot> now = flags_.at ? session_.client->copy_state({}) : past;
  if (!now) return now.refusal();
  past_ = *std::move(past);
  now_ = *std::move(now);
  pin_images_that_ran(past_, flags_.stack);
  moment_ = {past_.index(), at.has_time_ns() ? at.time_ns() : past_.at_ns(), at.has_time_ns()};
  moment_.tagged_at_ns = volume::tagged_at_ns(now_.cluster(), past_.index());
  if (past_.index() >= now_.index()) return {};
  moment_.next_at_ns = record_for_clone(session_, past_.index() + 1).at_ns();
  if (moment_.next_at_ns != 0) return {};
  return Refusal{Errc::unavailable, "cannot read the record after that moment from the log"};
}

Result<void> CloneRun::choose_source(const ClonedVolume& cloned, const VolumeStatusList& statuses) {
  const ClusterVolume* then = volume_in_snapshot(past_, cloned.original);
  if (then == nullptr || (then->owner().empty() && then->snapshots().empty())) {
    clone_.notes.push_back("volume " + cloned.spec.name() + " is empty, because no task had used " + cloned.original);
    return {};
  }
  const ClusterVolume& present = *volume_in_snapshot(now_, cloned.original);  // clone_of_stack() has checked it
  const auto refuse = [&](const std::string& why) {
    return invalid("cannot clone volume " + cloned.original + ": " + why);
  };
  const Node* owner = nullptr;
  for (const Node& node : now_.nodes())
    if (node.id() == present.owner()) owner = &node;
  Source& source = sources_[cloned.original];
  source.present = &present;
  if (!flags_.at) {
    if (owner == nullptr || owner->status().state() != NodeStatus::READY) return refuse("its owner is down");
    return {};
  }
  const auto record_at = [this](std::uint64_t index) { return record_for_clone(session_, index); };
  const VolumeSnapshot* snapshot = volume::snapshot_for(present, *then, moment_, record_at);
  if (snapshot == nullptr) return refuse("it has no snapshot of that moment or an earlier one");
  source.number = snapshot->number();
  if (const Result<void> held = volume::check_owner_has(present, owner, statuses, source.number); !held)
    return refuse(held.refusal().text);
  clone_.notes.push_back("volume " + cloned.spec.name() + " has the data of " + cloned.original + " from " +
                         volume::snapshot_age_text(*snapshot, moment_));
  if (volume::follows_lost_snapshot(present, *then, *snapshot, moment_, record_at))
    clone_.notes.back() += "; it may contain what was written after an earlier change, which has no snapshot";
  return {};
}

Result<void> CloneRun::prepare() {
  if (Result<void> read = read_states(); !read) return read;
  Result<StackClone> clone = clone_of_stack(past_, now_, flags_.stack, flags_.copy);
  if (!clone) return clone.refusal();
  clone_ = *std::move(clone);
  VolumeStatusList statuses;
  if (!clone_.volumes.empty()) {
    const auto answer = session_.client->survey(control::SurveyRequest::VOLUMES);
    if (!answer) return answer.refusal();
    statuses = answer->volumes();
  }
  for (const ClonedVolume& cloned : clone_.volumes)
    if (Result<void> chosen = choose_source(cloned, statuses); !chosen) return chosen;
  const auto trial = ClusterCopy::take(session_);
  if (!trial) return trial.refusal();
  return create((*trial)->access_without_comparing(), false);
}

// All are asked for before the first is awaited, so that they are close in time.
Result<void> CloneRun::take_snapshots() {
  std::map<std::string, std::uint64_t> asked;  // the index of the request, by the name of the volume
  for (const auto& [name, source] : sources_) {
    if (source.number != 0) continue;
    Command command;
    command.mutable_snapshot_volume()->set_volume_id(source.present->id());
    const Result<Outcome> outcome = session_.client->submit(std::move(command));
    if (!outcome) return Refusal{outcome.refusal().code, "volume " + name + ": " + outcome.refusal().text};
    asked[name] = outcome->index();
  }
  for (int looks = 0; !asked.empty(); ++looks) {
    if (looks == kCloneLooksMax) return invalid("the snapshot of volume " + asked.begin()->first + " takes too long");
    session_.console.pause(kCloneLookEvery);
    const Result<control::Answer> all = all_of(access_of(session_), control::VOLUMES);
    if (!all) return all.refusal();
    for (const ClusterVolume& each : all->volumes()) {
      const std::string& name = each.spec().name();
      if (!asked.contains(name)) continue;
      const auto is_asked = [&](const VolumeSnapshot& one) { return one.index() == asked.at(name); };
      const auto snapshot = std::find_if(each.snapshots().begin(), each.snapshots().end(), is_asked);
      if (snapshot == each.snapshots().end())
        return invalid("the snapshot of volume " + name + " has failed; see \"docker volume inspect " + name + "\"");
      if (snapshot->at_ns() == 0) continue;
      sources_.at(name).number = snapshot->number();
      clone_.notes.push_back("volume " + name + " has the new snapshot " + std::to_string(snapshot->number()));
      asked.erase(name);
    }
  }
  return {};
}

Command CloneRun::volume_creation(const ClonedVolume& cloned, bool with_data) const {
  Command command;
  VolumeSpec& spec = *command.mutable_create_volume()->mutable_spec();
  spec = cloned.spec;
  const auto source = sources_.find(cloned.original);
  if (!with_data || source == sources_.end()) return command;
  Label& from = *spec.add_options();
  from.set_key("from");
  from.set_value(cloned.original + "@" + std::to_string(source->second.number));
  std::sort(spec.mutable_options()->pointer_begin(), spec.mutable_options()->pointer_end(),
            [](const Label* a, const Label* b) { return a->key() < b->key(); });
  return command;
}

// The copy of the cluster has no data, so its volumes are empty.
Result<void> CloneRun::create(const ClusterAccess& cluster, bool is_real) {
  const auto submit = [&](const std::string& what, Command command) -> Result<Outcome> {
    if (is_real) session_.console.out << "Creating " << what << std::endl;
    Result<Outcome> outcome = cluster.submit(std::move(command));
    if (!outcome) return Refusal{outcome.refusal().code, what + ": " + outcome.refusal().text};
    return outcome;
  };
  for (const ClonedVolume& cloned : clone_.volumes)
    if (const auto made = submit("volume " + cloned.spec.name(), volume_creation(cloned, is_real)); !made)
      return made.refusal();
  std::map<std::string, std::string> network_ids;
  for (const NetworkSpec& spec : clone_.networks) {
    Command command;
    *command.mutable_create_network()->mutable_spec() = spec;
    const Result<Outcome> made = submit("network " + spec.name(), std::move(command));
    if (!made) return made.refusal();
    network_ids[spec.name()] = made->object_id();
  }
  for (const ServiceSpec& spec : clone_.services) {
    Command command;
    CreateService& creation = *command.mutable_create_service();
    *creation.mutable_spec() = spec;
    for (NetworkAttachmentConfig& attachment : *creation.mutable_spec()->mutable_task()->mutable_networks())
      attachment.set_target(network_ids.at(attachment.target()));
    creation.set_keeps_contents(true);
    creation.set_skips_run(service::is_job(spec));
    const Result<Outcome> made = submit("service " + spec.name(), std::move(command));
    if (!made) return made.refusal();
    if (is_real && !service::is_job(spec)) created_.push_back({made->object_id(), spec.name(), made->index()});
  }
  if (!is_real) return {};
  for (const std::string& note : clone_.notes) session_.console.out << "Note: " << note << '\n';
  session_.console.out << printable("Stack {} is a clone of {} as of index {}, on internal networks.\n", flags_.copy,
                                    flags_.stack, past_.index());
  return {};
}

void CloneRun::print_how_to_remove(Output& out) const {
  out << "To remove it: docker stack rm " << flags_.copy << '\n';
  if (!clone_.volumes.empty()) {
    out << "When its tasks have stopped: docker volume rm";
    for (const ClonedVolume& cloned : clone_.volumes) out << ' ' << cloned.spec.name();
    out << '\n';
  }
  if (clone_.plain_volumes.empty()) return;
  out << "On the nodes that ran its tasks: docker volume rm";
  for (const std::string& name : clone_.plain_volumes) out << ' ' << name;
  out << '\n';
}

int CloneRun::await_services() { return converge(session_, created_); }

int clone_stack(Session& session, const CloneFlags& flags) {
  for (const std::string* name : {&flags.stack, &flags.copy})
    if (const auto valid = check_stack_name(*name); !valid) return session.misuse(valid.refusal().text);
  const auto refuse = [&session](const Refusal& why) {
    return why.code == Errc::invalid || why.code == Errc::not_found ? session.complain(why.text) : session.fail(why);
  };
  CloneRun run{session, flags};
  if (const Result<void> prepared = run.prepare(); !prepared) return refuse(prepared.refusal());
  if (const Result<void> taken = run.take_snapshots(); !taken) return refuse(taken.refusal());
  if (const Result<void> created = run.create(access_of(session), true); !created) {
    const int code = refuse(created.refusal());
    session.console.err << "The clone is not complete.\n";
    run.print_how_to_remove(session.console.err);
    return code;
  }
  run.print_how_to_remove(session.console.out);
  return flags.detach ? kDone : run.await_services();
}

}  // namespace

void add_stack_clone(CLI::App& stack, Session& session) {
  CLI::App* command = stack.add_subcommand("clone", "Run an isolated copy of a stack with its data");
  const auto flags = std::make_shared<CloneFlags>();
  add_text_option(*command, "--at", flags->at, "As it was at an index, a time or a tag (default: the present)");
  command->add_flag("-d,--detach", flags->detach, "Exit without waiting for the services to converge (default true)");
  command->add_option("stack", flags->stack)->required();
  command->add_option("copy", flags->copy)->required();
  command->callback([=, &session] { session.action = [=, &session] { return clone_stack(session, *flags); }; });
}

}  // namespace skein::cli
