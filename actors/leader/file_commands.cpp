#include "actors/leader/file_commands.h"

#include <utility>
#include <vector>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "events/domain/config.h"
#include "events/domain/file.h"
#include "events/domain/file_versions.h"
#include "events/domain/secret.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

const file::Kind& file_kind_of(const Command& command) {
  return aggregate_of(command) == Aggregate::secret ? secret::kind() : config::kind();
}

void refuse_file_command(const Submit& submit, const Refusal& why) { submit.reply(refused(submit.command->id(), why)); }

Refusal no_such_file(const Command& command, const std::string& id) {
  return {Errc::not_found, std::string{file_kind_of(command).word} + " " + id + " not found"};
}

}  // namespace

void FileCommands::follow(const FoldedRecord& record) {
  admission_.content_gate().follow(*record.record);
  refresher_.follow(*record.record);
  destroyer_.follow(record);
}

void FileCommands::through_gate(const Submit& submit, ContentGate::Use use, void (FileCommands::*act)(const Submit&)) {
  if (!admission_.cluster()) return refuse_file_command(submit, {Errc::not_found, "the swarm is not initialized yet"});
  admission_.content_gate().enter(submit.command->id(), use, [this, submit, act](const Result<void>& may) {
    may ? (this->*act)(submit) : refuse_file_command(submit, may.refusal());
  });
}

void FileCommands::ask(const Submit& submit, const std::string& id, Decide decide) {
  parts_.ask(ask_object<File>(aggregate_of(*submit.command), id,
                              {std::move(decide), origin_of(submit, parts_.node_id), submit.reply}));
}

// ---- update --------------------------------------------------------------------------------------------------------

void FileCommands::relabel(const Submit& submit) {
  const file::Update asked = file::update_in(*submit.command);
  if (!asked.compare_with.empty()) return compare(submit);
  const ClusterPtr& cluster = admission_.cluster();
  if (asked.relabel.data != nullptr && cluster && settings::is_on(cluster->spec(), settings::kSecretsVersions))
    return through_gate(submit, ContentGate::Use::exclusive, &FileCommands::update);
  change_labels(submit);
}

// A difference is a refusal, so that every wrong guess is in the log of accesses, as with a Swarm-like update.
void FileCommands::compare(const Submit& submit) {
  const file::Update asked = file::update_in(*submit.command);
  const FilePtr file = admission_.file(aggregate_of(*submit.command), asked.id);
  if (!file) return refuse_file_command(submit, no_such_file(*submit.command, asked.id));
  if (!file_versions::can_pin(*admission_.kept(), *file, asked.compare_with))
    return refuse_file_command(submit, {Errc::failed_precondition, "the version to compare with was destroyed"});
  const Result<Payload> stored = parts_.world->payload(asked.compare_with);
  if (!stored) return refuse_file_command(submit, stored.refusal());
  if (asked.relabel.data == nullptr || !file::same_data(*asked.relabel.data, stored->data()))
    return refuse_file_command(submit, invalid("the content differs; it was only compared"));
  submit.reply(accepted(submit.command->id(), 0, asked.id));
}

void FileCommands::change_labels(const Submit& submit) {
  const file::Update asked = file::update_in(*submit.command);
  const FilePtr file = admission_.file(aggregate_of(*submit.command), asked.id);
  const bool compares = asked.relabel.data != nullptr && file;
  Result<Payload> stored = compares ? parts_.world->payload(file->spec().payload()) : Payload{};
  if (!stored) return refuse_file_command(submit, stored.refusal());
  ask(submit, asked.id, [kept = submit.command, stored = *std::move(stored)](const File& state, const DecideContext&) {
    return file::decide_relabel(file_kind_of(*kept), state, file::update_in(*kept).relabel, stored);
  });
}

void FileCommands::update(const Submit& submit) {
  const file::Update asked = file::update_in(*submit.command);
  const FilePtr file = admission_.file(aggregate_of(*submit.command), asked.id);
  if (!file) return refuse_file_command(submit, no_such_file(*submit.command, asked.id));
  std::string same_as = equal_content(*file, *asked.relabel.data);
  const bool held = has_held_service(*file, asked.relabel.alone);
  ask(submit, asked.id,
      [kept = submit.command, cluster = admission_.cluster(), old = admission_.kept(), same_as = std::move(same_as),
       held](const File& state, const DecideContext& context) {
        return file::decide_update(file_kind_of(*kept), state, file::update_in(*kept).relabel,
                                   {*cluster, *old, same_as, held}, context.rng);
      });
}

// A content that a service still uses is not stored again, so that this service need not be restarted. One that
// cannot be read counts as different, so that an update can replace it.
std::string FileCommands::equal_content(const File& file, const std::string& data) const {
  std::vector<const Service*> services;
  if (file.has_versions())
    for (const auto& [id, service] : admission_.services()) services.push_back(service.get());
  for (const std::string& content : file_versions::comparable(*admission_.kept(), file, services, data.size())) {
    const Result<Payload> stored = parts_.world->payload(content);
    if (stored && file::same_data(data, stored->data())) return content;
  }
  return std::string{};
}

bool FileCommands::has_held_service(const File& file, bool alone) const {
  if (!file.has_versions()) return false;  // every reference means its only content
  bool held = false;
  for (const auto& entry : admission_.services()) {
    const Service& service = *entry.second;
    file_versions::each_reference_to(file, service.spec(), [&](const FileReference& reference) {
      const bool is_old = file_versions::content_of(file, reference) != file.spec().payload();
      const bool is_reached = alone || file_versions::is_in_stack_of(file, service);
      held = held || (is_old && is_reached && file_versions::due_since(service, file, reference) == 0);
    });
  }
  return held;
}

// ---- restore and remove --------------------------------------------------------------------------------------------

void FileCommands::restore(const Submit& submit) {
  through_gate(submit, ContentGate::Use::exclusive, &FileCommands::restore_now);
}

void FileCommands::restore_now(const Submit& submit) {
  const Command& command = *submit.command;
  const bool secret = command.has_restore_secret();
  const std::string& id = secret ? command.restore_secret().secret_id() : command.restore_config().config_id();
  const FileSpec& spec = secret ? command.restore_secret().spec() : command.restore_config().spec();
  const std::string& content = secret ? command.restore_secret().content() : command.restore_config().content();
  const auto decide = [&kind = file_kind_of(command), spec, content, kept = admission_.kept()](const File& state,
                                                                                               const DecideContext&) {
    return file::decide_restore(kind, state, spec, content, *kept);
  };
  if (!id.empty()) return ask(submit, id, decide);
  if (Result<void> free = admission_.claim_name(command.id(), aggregate_of(command), spec.name()); !free)
    return refuse_file_command(submit, free.refusal());
  const File state = new_object<File>(creator_.new_id());
  creator_.create(submit, state.id(), [&](const DecideContext& context) { return decide(state, context); });
}

void FileCommands::remove(const Submit& submit) {
  through_gate(submit, ContentGate::Use::shared, &FileCommands::remove_now);
}

void FileCommands::remove_now(const Submit& submit) {
  const Command& command = *submit.command;
  const bool secret = command.has_remove_secret();
  const std::string& id = secret ? command.remove_secret().secret_id() : command.remove_config().config_id();
  const std::vector<std::string> used = admission_.services_using(aggregate_of(command), id);
  if (used.empty()) admission_.claims().remove(command.id(), id);
  ask(submit, id,
      [&kind = file_kind_of(command), used, cluster = admission_.cluster(), kept = admission_.kept()](
          const File& state, const DecideContext&) { return file::decide_remove(kind, state, used, *cluster, *kept); });
}

}  // namespace skein
