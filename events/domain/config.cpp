#include "events/domain/config.h"

#include <utility>

#include "events/domain/file.h"
#include "events/domain/stamp.h"

namespace skein::config {
namespace {

constexpr file::Kind kConfigKind{
    .word = "config",
    .data_bytes_end = kDataBytesEnd,
    .created = [](Event& event) -> FileSpec& { return *event.mutable_config_created()->mutable_spec(); },
    .relabelled = [](Event& event) -> file::Labels& { return *event.mutable_config_relabelled()->mutable_labels(); },
    .removed = [](Event& event) { event.mutable_config_removed(); },
    .inherits = [](Event& event) -> file::Ids& { return *event.mutable_config_created()->mutable_inherits(); },
    .replaced = [](Event& event) -> ContentReplaced& { return *event.mutable_config_replaced()->mutable_content(); },
    .reissued = [](Event& event) -> ContentReissued& { return *event.mutable_config_reissued()->mutable_content(); },
    .secret = false,
};

}  // namespace

const file::Kind& kind() { return kConfigKind; }

Result<Decision> decide(const File& state, const CreateConfig& command, const DecideContext& context) {
  return file::decide_create(kConfigKind, state, command.spec(), command.data(), context.rng);
}

Result<Decision> decide(const File& state, const RelabelConfig& command, const Payload& stored, const DecideContext&) {
  const std::string* data = command.has_data() ? &command.data() : nullptr;
  return file::decide_relabel(kConfigKind, state, {command.expected_revision(), command.spec(), data}, stored);
}

Result<Decision> decide(const File& state, const RemoveConfig&, const std::vector<std::string>& services,
                        const DecideContext&) {
  return file::decide_remove(kConfigKind, state, services);
}

void evolve(File& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kConfigCreated:
      file::inherit(state, event.config_created().inherits());
      return file::create(state, event.id(), event.config_created().spec(), head);
    case Event::kConfigRelabelled:
      return file::relabel(state, event.config_relabelled().labels(), head);
    case Event::kConfigReplaced:
      return file::replace(state, event.config_replaced().content(), head);
    case Event::kConfigReissued:
      return file::reissue(state, event.config_reissued().content(), head);
    case Event::kConfigRemoved:
      return stamp_changed(state, head);
    default:
      CHECK(false, "not an event of a config");
  }
}

}  // namespace skein::config
