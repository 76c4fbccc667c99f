#include "runtime/access/access_subject.h"

#include <google/protobuf/reflection.h>

#include "events/domain/kept_contents.h"
#include "runtime/access/widening_options.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_out.h"
#include "runtime/api/remote/remote_calls.h"

namespace skein {
namespace {

void add_labels(const Labels& labels, LabelMap& into) {
  for (const Label& label : labels) into[label.key()] = label.value();
}

template <class Ptr>
void add_labels_of(const Ptr& object, LabelMap& into) {
  if (object) add_labels(object->spec().labels(), into);
}

// Adds body.spec.labels, if a command of this type has them.
void add_labels_of_spec(const google::protobuf::Message& body, LabelMap& into) {
  const auto* spec_field = body.GetDescriptor()->FindFieldByName("spec");
  if (spec_field == nullptr) return;
  const google::protobuf::Message& spec = body.GetReflection()->GetMessage(body, spec_field);
  const auto* labels = spec.GetDescriptor()->FindFieldByName("labels");
  for (const Label& label : spec.GetReflection()->GetRepeatedFieldRef<Label>(spec, labels))
    into[label.key()] = label.value();
}

// Of the services that own the plain volume that a command names.
template <class CommandBody>
void add_labels_of_owners(const CommandBody& body, const View& view, std::vector<LabelMap>& into) {
  for (const VolumeHome& home : view.storage()->volumes())
    if (home.volume() == body.volume() && (body.service().empty() || home.service() == body.service()))
      add_labels_of(view.service_named(home.service()), into.emplace_back());
}

void describe_container(const ApiContext& context, const std::string& typed, AccessSubject& subject) {
  const auto container = context.containers.find(typed);
  if (!container) return;
  subject.access = access_to(*container);
  subject.labels = object_of(*container).labels;
  subject.is_task = subject.access.id() == container->task_id;
}

void describe_exec(const ApiContext& context, const std::string& id, AccessSubject& subject) {
  const auto exec = context.live.exec(id);
  if (!exec) return;
  describe_container(context, exec->container_id, subject);
  AccessLogged& access = *subject.access.mutable_access();
  if (exec->request.privileged) access.add_options("exec=privileged");
  if (!exec->request.argv.empty()) access.set_program(exec->request.argv.front());
}

void describe_task_container(const ApiContext& context, const TaskContainer& container, AccessSubject& subject) {
  subject.access.set_id(container.task->id());
  subject.access.mutable_access()->set_name(container.name);
  subject.access.mutable_access()->set_image(container.spec->spec().task().container().image());
  subject.labels = object_of(container).labels;
  describe_container(context, container.id(), subject);
}

}  // namespace

NodeAccess access_to(const ContainerRecord& container) {
  NodeAccess out;
  const bool standalone = !container.task || is_standalone(container);
  out.set_id(standalone ? container.id : container.task_id);
  AccessLogged& access = *out.mutable_access();
  access.set_name(container.name);
  access.set_image(container.image);
  for (const Mount& mount : container.mounts)
    access.add_mounts(mount.source() + ":" + mount.target() + (mount.read_only() ? ":ro" : ""));
  if (standalone && container.task)
    for (std::string& word : widening_options(container)) access.add_options(std::move(word));
  return out;
}

AccessSubject typed_subject(const RequestSubject& declared, const Request& request) {
  const std::string key{declared.named_by};
  std::string typed;
  if (key.starts_with('?'))
    typed = request.target.query.get(key.substr(1));
  else if (!key.empty())
    typed = request.capture(key);
  AccessSubject subject;
  subject.access.set_id(typed);
  subject.access.mutable_access()->set_name(typed);
  return subject;
}

AccessSubject find_subject(const ApiContext& context, const Operation& operation, const Request& request) {
  using Kind = RequestSubject::Kind;
  const RequestSubject& declared = operation.subject;
  AccessSubject subject = typed_subject(declared, request);
  const std::string typed = subject.access.id();
  if (typed.empty()) return subject;
  if (declared.kind == Kind::container) describe_container(context, typed, subject);
  if (declared.kind == Kind::exec) describe_exec(context, typed, subject);
  if (reaches_other_nodes(operation) && !request.peer.forwarded)
    if (const auto found = find_in_cluster(context, declared.kind, typed); found && *found)
      describe_task_container(context, **found, subject);
  if (declared.kind == Kind::image)
    if (const auto image = context.images.find(typed)) subject.labels = object_of(*image).labels;
  if (declared.kind == Kind::volume)
    if (const auto volume = context.volumes.find(typed)) subject.labels = volume->labels;
  if (declared.kind == Kind::network)
    if (auto network = find_network_object(context, typed)) {
      subject.labels = std::move(network->labels);
      subject.access.mutable_access()->set_name(network->name);
    }
  if (declared.kind == Kind::service || declared.kind == Kind::task)
    if (const auto gateway = context.gateway())
      subject.labels =
          (declared.kind == Kind::task ? task_object(*gateway, typed) : service_object(*gateway, typed)).labels;
  return subject;
}

// By reflection, so that a new command needs no line here: the name in its spec, or else its first text.
std::string subject_name(const Command& command) {
  const auto* kind = Command::descriptor()->FindFieldByNumber(command.body_case());
  if (kind == nullptr || kind->message_type()->field_count() == 0) return {};
  const google::protobuf::Message* message = &command.GetReflection()->GetMessage(command, kind);
  const auto* field = message->GetDescriptor()->field(0);
  if (field->message_type() != nullptr) {
    message = &message->GetReflection()->GetMessage(*message, field);
    field = message->GetDescriptor()->FindFieldByName("name");
  }
  const bool is_text = field != nullptr && field->type() == google::protobuf::FieldDescriptor::TYPE_STRING;
  return is_text && !field->is_repeated() ? message->GetReflection()->GetString(*message, field) : std::string{};
}

std::string_view action_on_kept_versions(const Command& command) {
  if (command.has_purge_secret()) return "secret rm";
  if (command.has_purge_config()) return "config rm";
  if (command.has_restore_secret()) return "secret update";
  return command.has_restore_config() ? "config update" : "";
}

std::vector<LabelMap> labels_of_kept_versions(const Command& command, const View& view) {
  std::vector<LabelMap> all;
  for (const KeptContent* version : kept_contents::concerned_by(*view.kept_contents(), command))
    add_labels(version->labels(), all.emplace_back());
  // This manager may not have folded the removal yet.
  if (const FilePtr file = view.secret_named(command.restore_secret().spec().name()))
    add_labels_of(file, all.emplace_back());
  if (const FilePtr file = view.config_named(command.restore_config().spec().name()))
    add_labels_of(file, all.emplace_back());
  return all;
}

std::vector<LabelMap> labels_for_rules(const Command& command, const View& view) {
  std::vector<LabelMap> all;
  if (command.has_release_volume()) add_labels_of_owners(command.release_volume(), view, all);
  if (command.has_move_local_volume()) add_labels_of_owners(command.move_local_volume(), view, all);
  if (command.has_restore_plain_volume()) add_labels_of_owners(command.restore_plain_volume(), view, all);
  if (const AggregateRow& row = row_of(aggregate_of(command)); row.has_table()) {
    const google::protobuf::Message& body =
        Command::GetReflection()->GetMessage(command, Command::descriptor()->FindFieldByNumber(command.body_case()));
    if (const Object object = view.object(row.kind, object_id_in(command).value_or("")))
      add_labels(object.labels(), all.emplace_back());
    if (!command.update_service().rollback()) {
      add_labels_of_spec(body, all.emplace_back());
    } else if (const ServicePtr service = view.service(command.update_service().service_id())) {
      add_labels(service->previous_spec().labels(), all.emplace_back());
    }
  }
  if (all.empty()) all.emplace_back();
  return all;
}

}  // namespace skein
