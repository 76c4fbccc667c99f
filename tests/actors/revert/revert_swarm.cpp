#include "tests/actors/revert/revert_swarm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/manager/log_tail.h"
#include "events/domain/file_versions.h"
#include "events/domain/service_dirty.h"
#include "events/domain/task_state.h"

namespace skein::test {
namespace {

void add_stack_label(const std::string& name, Labels& labels) {
  if (name.find('_') == std::string::npos) return;
  Label& label = *labels.Add();
  label.set_key("com.docker.stack.namespace");
  label.set_value(name.substr(0, name.find('_')));
}

class VirtualTail final : public LogTail {
 public:
  VirtualTail(RevertSwarm& swarm, LogIndex from) : swarm_{swarm}, last_{std::max<std::uint64_t>(from.value(), 1) - 1} {}
  Result<std::vector<RecordPtr>> next(milliseconds wait) override {
    for (milliseconds waited{0}; waited < wait && swarm_.index() <= last_; waited += milliseconds{10})
      swarm_.swarm.pass(milliseconds{10});
    std::vector<RecordPtr> records = swarm_.records_after(last_);
    last_ += records.size();
    return records;
  }

 private:
  RevertSwarm& swarm_;
  std::uint64_t last_;
};

std::string outdated_tasks(Gateway& gateway) {
  std::string text;
  gateway.read([&](const View& view) {
    for (const TaskPtr& task : view.tasks())
      if (const ServicePtr service = view.service(task->service_id());
          may_hold_resources(*task) && (!service || tasks_dirty(*view.spec_of(*task), *service)))
        text += task->ShortDebugString() + "\n" + (service ? service->ShortDebugString() : "removed") + "\n";
  });
  return text;
}

}  // namespace

RevertSwarm::RevertSwarm(std::uint64_t seed, std::size_t managers)
    : swarm{{.seed = seed, .any_order = true}}, rng_{seed + 1'000'000} {
  swarm.found(managers);
  swarm.pass(milliseconds{500});
}

TestHost& RevertSwarm::leader() {
  swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
  return *swarm.leader();
}

Outcome RevertSwarm::submit(Command command, const Caller& caller) {
  if (command.id().empty()) command.set_id(random_id(rng_));
  const auto told = std::make_shared<std::optional<Outcome>>();
  caf::anon_send(leader().manager().forwarder, Submit{std::make_shared<const Command>(std::move(command)), caller,
                                                      [told](const Outcome& outcome) { *told = outcome; }});
  swarm.pass_until("the command is answered", [&] { return told->has_value(); });
  return **told;
}

Result<void> RevertSwarm::barrier() {
  return swarm.read(leader(), [](const View&) {});
}

void RevertSwarm::read(const std::function<void(const View&)>& reader) { leader().read(reader); }

std::uint64_t RevertSwarm::index() {
  std::uint64_t last = 0;
  read([&](const View& view) { last = view.index().value(); });
  return last;
}

std::vector<RecordPtr> RevertSwarm::records_after(std::uint64_t after) {
  std::vector<RecordPtr> all;
  for (const std::uint64_t last = index(); after + all.size() < last;) {
    const auto records = leader().log->read(LogIndex{after + all.size() + 1}, {});
    CHECK(!records->empty(), "the leader's log lacks a record of its state");
    for (const RecordPtr& each : *records)
      if (each->index() <= last) all.push_back(each);
  }
  return all;
}

Result<void> RevertSwarm::read_at(Moment moment, const std::function<void(const View&)>& reader) {
  View view;
  for (const RecordPtr& each : records_after(0))
    if (each->index() <= std::get<LogIndex>(moment).value()) view.apply(*each);
  reader(view);
  return {};
}

std::unique_ptr<LogTail> RevertSwarm::tail(LogIndex from) { return std::make_unique<VirtualTail>(*this, from); }

Result<RecordPtr> RevertSwarm::record(LogIndex at) { return leader().log->read(at, {1, 1})->front(); }

Result<std::string> RevertSwarm::payload(const std::string& digest) {
  const Result<Payload> stored = leader().log->payload(digest);
  if (!stored) return stored.refusal();
  return stored->data();
}

Result<std::uint64_t> RevertSwarm::verify(const LogWatch& watch) {
  return verify_chain(*leader().log, LogIndex{index()}, watch);
}

// ---- what there is -------------------------------------------------------------------------------------------------

SpecTexts RevertSwarm::specs_in(const View& view) const {
  SpecTexts texts;
  for (const NetworkPtr& each : view.networks())
    texts["network " + each->spec().name()] = each->spec().ShortDebugString();
  for (const NodePtr& each : view.nodes()) texts["node " + each->id()] = each->spec().ShortDebugString();
  for (const Aggregate kind : {Aggregate::secret, Aggregate::config})
    for (const Object& each : view.objects(kind)) {
      FileSpec spec = each.as<File>()->spec();
      spec.set_payload(data_.at(spec.payload()));
      texts[aggregate_name(kind) + (" " + spec.name())] = spec.ShortDebugString();
    }
  for (const ServicePtr& each : view.services()) {
    ServiceSpec spec = each->spec();
    for (NetworkAttachmentConfig& network : *spec.mutable_task()->mutable_networks())
      network.set_target(view.network(network.target())->spec().name());
    ContainerSpec& container = *spec.mutable_task()->mutable_container();
    container.clear_pin();
    for (auto* files : {container.mutable_secrets(), container.mutable_configs()})
      for (FileReference& reference : *files) {
        const FilePtr file = view.secret(reference.id()) ? view.secret(reference.id()) : view.config(reference.id());
        reference.set_content(data_.at(file_versions::content_of(*file, reference)));
        reference.set_id(file->spec().name());
      }
    texts["service " + spec.name()] = spec.ShortDebugString();
  }
  return texts;
}

SpecTexts RevertSwarm::specs() {
  SpecTexts texts;
  read([&](const View& view) { texts = specs_in(view); });
  return texts;
}

SpecTexts RevertSwarm::specs_at(std::uint64_t at) {
  SpecTexts texts;
  EXPECT_TRUE(read_at(LogIndex{at}, [&](const View& view) { texts = specs_in(view); }));
  return texts;
}

ServicePtr RevertSwarm::service(const std::string& name) {
  ServicePtr found;
  read([&](const View& view) { found = view.service_named(name); });
  return found;
}

std::size_t RevertSwarm::running(const std::string& name) {
  std::size_t count = 0;
  for (const auto& host : swarm.hosts())
    for (const auto& [id, container] : host->executor.containers)
      count += container.running && container.task && container.task->service_name() == name ? 1 : 0;
  return count;
}

// ---- commands ------------------------------------------------------------------------------------------------------

Outcome RevertSwarm::put_service(ServiceSpec spec) {
  read([&](const View& view) {
    ContainerSpec& container = *spec.mutable_task()->mutable_container();
    for (FileReference& each : *container.mutable_secrets())
      each.set_id(view.secret_named(each.name()) ? view.secret_named(each.name())->id() : "none");
    for (FileReference& each : *container.mutable_configs())
      each.set_id(view.config_named(each.name()) ? view.config_named(each.name())->id() : "none");
  });
  const ServicePtr now = service(spec.name());
  Command command;
  if (now) command.mutable_update_service()->set_service_id(now->id());
  if (now) command.mutable_update_service()->set_expected_revision(now->revision());
  *(now ? command.mutable_update_service()->mutable_spec() : command.mutable_create_service()->mutable_spec()) = spec;
  return give(command);
}

Outcome RevertSwarm::put_file(Aggregate kind, const std::string& name, const std::string& data,
                              const std::string& label) {
  const bool secret = kind == Aggregate::secret;
  FilePtr now;
  const auto look = [&](const View& view) { now = secret ? view.secret_named(name) : view.config_named(name); };
  read(look);
  FileSpec spec;
  spec.set_name(name);
  add_stack_label(name, *spec.mutable_labels());
  if (!label.empty()) spec.add_labels()->set_key(label);
  const auto fill = [&](auto& body) {
    *body.mutable_spec() = spec;
    body.set_data(data);
  };
  const auto fill_update = [&](auto& body) {
    fill(body);
    body.set_has_data(true);
    body.set_expected_revision(now->revision());
  };
  Command command;
  if (!now) {
    secret ? fill(*command.mutable_create_secret()) : fill(*command.mutable_create_config());
  } else if (secret) {
    fill_update(*command.mutable_relabel_secret());
    command.mutable_relabel_secret()->set_secret_id(now->id());
  } else {
    fill_update(*command.mutable_relabel_config());
    command.mutable_relabel_config()->set_config_id(now->id());
  }
  Outcome outcome = give(command);
  read(look);
  if (outcome.code() == 0) data_[now->spec().payload()] = data;
  return outcome;
}

Outcome RevertSwarm::add_network(const std::string& name, const std::string& subnet) {
  Command command;
  NetworkSpec& spec = *command.mutable_create_network()->mutable_spec();
  spec.set_name(name);
  add_stack_label(name, *spec.mutable_labels());
  if (!subnet.empty()) spec.add_ipam()->set_subnet(subnet);
  return give(command);
}

Outcome RevertSwarm::remove(Aggregate kind, const std::string& name) {
  std::string id = "none";
  read([&](const View& view) {
    for (const Object& each : view.objects(kind))
      if (each.name() == name) id = each.id();
  });
  Command command;
  if (kind == Aggregate::service) command.mutable_remove_service()->set_service_id(id);
  if (kind == Aggregate::network) command.mutable_remove_network()->set_network_id(id);
  if (kind == Aggregate::secret) command.mutable_remove_secret()->set_secret_id(id);
  if (kind == Aggregate::config) command.mutable_remove_config()->set_config_id(id);
  return give(command);
}

std::string RevertSwarm::name_image(const std::string& name, char digit) {
  std::string id = "sha256:" + std::string(64, digit);
  for (const auto& host : swarm.hosts()) host->executor.image_ids[name] = host->executor.image_ids[id] = id;
  return id;
}

// ---- reverts -------------------------------------------------------------------------------------------------------

Result<PreparedRevert> RevertSwarm::prepare(const RevertRequest& request) {
  const auto locate = [this](const std::vector<std::string>& images) -> Result<ImageLocations> {
    ImageLocations places;
    for (const std::string& image : images)
      if (const auto& ids = leader().executor.image_ids; !missing_images.contains(image))
        places.of[image].push_back({leader().id(), ids.contains(image) ? ids.at(image) : image});
    return places;
  };
  return prepare_revert({*this, admit, locate}, request);
}

Result<std::uint64_t> RevertSwarm::begin(RevertRequest request, const std::string& confirmed) {
  request.set_confirmed(confirmed);
  Result<PreparedRevert> prepared = prepare(request);
  if (!prepared) return prepared.refusal();
  return begin_revert(*this, *prepared, request, {"alice", "skein/test", "ticket 1"}, rng_);
}

RevertEnded RevertSwarm::follow(std::uint64_t begun) {
  RevertEnded ended;
  const std::int64_t until = swarm.true_time().ns + 120 * kSecondNs;
  const RevertSink sink{[&](const RevertReply& reply) { return ended = reply.ended(), true; },
                        [&] { return swarm.true_time().ns > until; }};
  EXPECT_TRUE(follow_revert(*this, begun, {}, sink));
  EXPECT_EQ(ended.begun_index(), begun) << "the revert has not ended\n" << outdated_tasks(*this);
  return ended;
}

RevertEnded RevertSwarm::revert(const RevertRequest& request) {
  const Result<PreparedRevert> planned = prepare(request);
  const Result<std::uint64_t> begun = planned ? begin(request, planned->plan.digest()) : planned.refusal();
  if (begun) return follow(*begun);
  ADD_FAILURE() << begun.refusal().text;
  return {};
}

ServiceSpec service_spec(const std::string& name, std::uint64_t replicas) {
  ServiceSpec spec = create_service(name).create_service().spec();
  spec.mutable_replicated()->set_replicas(replicas);
  add_stack_label(name, *spec.mutable_labels());
  return spec;
}

void use_object(ServiceSpec& spec, Aggregate kind, const std::string& name) {
  if (kind == Aggregate::network) return spec.mutable_task()->add_networks()->set_target(name);
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  FileReference& reference = kind == Aggregate::secret ? *container.add_secrets() : *container.add_configs();
  reference.set_name(name);
  reference.set_file_name(name);
  reference.set_uid("0");
  reference.set_gid("0");
  reference.set_mode(0444);
}

void publish(ServiceSpec& spec, std::uint32_t target, std::uint32_t published) {
  PortConfig& port = *spec.mutable_endpoint()->add_ports();
  port.set_target_port(target);
  port.set_published_port(published);
}

RevertRequest revert_to(std::uint64_t index, const std::string& stack) {
  RevertRequest request;
  if (index != 0) request.set_to_index(index);
  request.set_stack(stack);
  return request;
}

RevertRequest revert_of_command(const std::string& id) {
  RevertRequest request;
  request.set_command(id);
  return request;
}

}  // namespace skein::test
