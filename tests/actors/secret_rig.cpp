#include "tests/actors/secret_rig.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace skein::test {
namespace {

bool is_config_name(const std::string& name) { return name.starts_with("conf"); }

template <class Spec>
void name_in_stack(Spec& spec, const std::string& name) {
  spec.set_name(name);
  if (name.find("shop_") == std::string::npos) return;
  Label& label = *spec.add_labels();
  label.set_key("com.docker.stack.namespace");
  label.set_value("shop");
}

}  // namespace

FilePtr SecretRig::file(const std::string& name) {
  FilePtr found;
  node.read(
      [&](const View& view) { found = is_config_name(name) ? view.config_named(name) : view.secret_named(name); });
  return found;
}

ServicePtr SecretRig::service(const std::string& name) {
  ServicePtr found;
  node.read([&](const View& view) { found = view.service_named(name); });
  return found;
}

ClusterPtr SecretRig::cluster() {
  ClusterPtr found;
  node.read([&](const View& view) { found = view.cluster(); });
  return found;
}

Command SecretRig::creation(const std::string& name, const std::string& data) {
  Command command;
  const auto fill = [&](auto* body) {
    name_in_stack(*body->mutable_spec(), name);
    body->set_data(data);
  };
  is_config_name(name) ? fill(command.mutable_create_config()) : fill(command.mutable_create_secret());
  return command;
}

Command SecretRig::replacement(const std::string& name, const std::string& data, bool alone) {
  const FilePtr now = file(name);
  Command command;
  const auto fill = [&](auto* body) {
    name_in_stack(*body->mutable_spec(), name);
    body->set_expected_revision(now->revision());
    body->set_has_data(true);
    body->set_data(data);
    body->set_alone(alone);
    return body;
  };
  is_config_name(name) ? fill(command.mutable_relabel_config())->set_config_id(now->id())
                       : fill(command.mutable_relabel_secret())->set_secret_id(now->id());
  return command;
}

Command SecretRig::removal(const std::string& name) {
  Command command;
  is_config_name(name) ? command.mutable_remove_config()->set_config_id(file(name)->id())
                       : command.mutable_remove_secret()->set_secret_id(file(name)->id());
  return command;
}

Command SecretRig::purge(const std::string& name) {
  Command command;
  is_config_name(name) ? command.mutable_purge_config()->set_name(name)
                       : command.mutable_purge_secret()->set_name(name);
  return command;
}

Command SecretRig::restoration(const std::string& name, const std::string& content) {
  const FilePtr now = file(name);
  const std::string id = now ? now->id() : "";
  Command command;
  const auto fill = [&](auto* body) {
    name_in_stack(*body->mutable_spec(), name);
    body->set_content(content);
    return body;
  };
  is_config_name(name) ? fill(command.mutable_restore_config())->set_config_id(id)
                       : fill(command.mutable_restore_secret())->set_secret_id(id);
  return command;
}

Command SecretRig::rollback(const std::string& service_name) {
  Command command = service_update(service_name);
  command.mutable_update_service()->set_rollback(true);
  return command;
}

Command SecretRig::service_update(const std::string& service_name, const std::function<void(ServiceSpec&)>& edit) {
  const ServicePtr now = service(service_name);
  Command command;
  UpdateService& update = *command.mutable_update_service();
  update.set_service_id(now->id());
  update.set_expected_revision(now->revision());
  ContainerSpec& container = *(*update.mutable_spec() = now->spec()).mutable_task()->mutable_container();
  for (auto* references : {container.mutable_secrets(), container.mutable_configs()})
    for (FileReference& reference : *references) reference.clear_content();
  if (edit) edit(*update.mutable_spec());
  return command;
}

void SecretRig::run(Command command) {
  const Outcome outcome = node.done(std::move(command));
  EXPECT_EQ(outcome.code(), 0U) << outcome.text();
}

void SecretRig::set(const std::string& setting, const std::string& value) {
  Command command;
  command.mutable_change_setting()->set_name(setting);
  command.mutable_change_setting()->set_value(value);
  run(std::move(command));
}

void SecretRig::create_service(const std::string& name, const std::vector<std::string>& files, std::uint64_t count) {
  node.create(name, [&](ServiceSpec& spec) {
    name_in_stack(spec, name);
    replicas(spec, count);
    ContainerSpec& container = *spec.mutable_task()->mutable_container();
    for (const std::string& each : files) {
      FileReference& reference = is_config_name(each) ? *container.add_configs() : *container.add_secrets();
      reference.set_id(file(each)->id());
      reference.set_name(each);
      reference.set_file_name("/" + each);
    }
  });
  node.actors.pass(std::chrono::seconds{1});
}

std::vector<std::string> SecretRig::containers_of(const std::string& service_name) const {
  std::vector<std::string> ids;
  for (const auto& [id, container] : node.executor.containers)
    if (container.running && container.task->service_name() == service_name) ids.push_back(id);
  return ids;
}

std::set<FileContents> SecretRig::seen_by(const std::string& service_name) const {
  std::set<FileContents> seen;
  for (const std::string& id : containers_of(service_name)) {
    FileContents contents;
    for (const TaskFile& each : node.executor.containers.at(id).files) contents[each.path.substr(1)] = each.data;
    seen.insert(std::move(contents));
  }
  return seen;
}

std::size_t SecretRig::prepared() const {
  const auto prepares = [](const std::string& call) { return call.starts_with("prepare "); };
  return static_cast<std::size_t>(std::ranges::count_if(node.executor.calls, prepares));
}

}  // namespace skein::test
