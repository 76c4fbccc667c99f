#include "events/domain/secret.h"

#include <utility>

#include "events/domain/file.h"
#include "events/domain/stamp.h"

namespace skein::secret {
namespace {

constexpr file::Kind kSecretKind{
    .word = "secret",
    .data_bytes_end = kDataBytesEnd,
    .created = [](Event& event) -> FileSpec& { return *event.mutable_secret_created()->mutable_spec(); },
    .relabelled = [](Event& event) -> file::Labels& { return *event.mutable_secret_relabelled()->mutable_labels(); },
    .removed = [](Event& event) { event.mutable_secret_removed(); },
    .inherits = [](Event& event) -> file::Ids& { return *event.mutable_secret_created()->mutable_inherits(); },
    .replaced = [](Event& event) -> ContentReplaced& { return *event.mutable_secret_replaced()->mutable_content(); },
    .reissued = [](Event& event) -> ContentReissued& { return *event.mutable_secret_reissued()->mutable_content(); },
    .secret = true,
};

}  // namespace

const file::Kind& kind() { return kSecretKind; }

Result<Decision> decide(const File& state, const CreateSecret& command, const DecideContext& context) {
  return file::decide_create(kSecretKind, state, command.spec(), command.data(), context.rng);
}

Result<Decision> decide(const File& state, const RelabelSecret& command, const Payload& stored, const DecideContext&) {
  const std::string* data = command.has_data() ? &command.data() : nullptr;
  return file::decide_relabel(kSecretKind, state, {command.expected_revision(), command.spec(), data}, stored);
}

Result<Decision> decide(const File& state, const RemoveSecret&, const std::vector<std::string>& services,
                        const DecideContext&) {
  return file::decide_remove(kSecretKind, state, services);
}

void evolve(File& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kSecretCreated:
      file::inherit(state, event.secret_created().inherits());
      return file::create(state, event.id(), event.secret_created().spec(), head);
    case Event::kSecretRelabelled:
      return file::relabel(state, event.secret_relabelled().labels(), head);
    case Event::kSecretReplaced:
      return file::replace(state, event.secret_replaced().content(), head);
    case Event::kSecretReissued:
      return file::reissue(state, event.secret_reissued().content(), head);
    case Event::kSecretRemoved:
      return stamp_changed(state, head);
    default:
      CHECK(false, "not an event of a secret");
  }
}

}  // namespace skein::secret
