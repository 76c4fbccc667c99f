#include "events/domain/kept_contents.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "events/domain/settings.h"
#include "events/domain/stamp.h"

namespace skein::kept_contents {
namespace {

// The index at which a first version began is not in the state, so its time stands in for it.
bool is_of_moment(const KeptContent& version, const Tag& tag) {
  if (tag.index() >= version.until_index()) return false;
  return version.since_index() != 0 ? tag.index() >= version.since_index() : tag.at_ns() >= version.since_ns();
}

// Counts versions from the newest to the oldest.
class KeptTotal {
 public:
  // False: this one is beyond a limit.
  bool add(const KeptContent& version) {
    content_bytes_ += version.payload_size();
    for (const Label& label : version.labels()) label_bytes_ += label.key().size() + label.value().size();
    return ++versions_ <= kVersionsMax && content_bytes_ <= kContentBytesMax && label_bytes_ <= kLabelBytesKeptMax;
  }

 private:
  std::size_t versions_ = 0;
  std::uint64_t content_bytes_ = 0;
  std::uint64_t label_bytes_ = 0;
};

Event kept_event(const KeptContents& state, KeptContent version) {
  Event event = event_for(state.id());
  *event.mutable_content_kept()->mutable_content() = std::move(version);
  return event;
}

void fold_kept(KeptContents& state, KeptContent version, const RecordHead& head) {
  auto& kept = *state.mutable_kept();
  const auto known = std::ranges::find_if(kept, [&](const KeptContent& each) {
    return each.number() == version.number() && each.file_id() == version.file_id();
  });
  if (known != kept.end()) {
    version = *known;
    kept.erase(known);
  }
  if (version.payload().empty()) return;
  version.set_until_index(head.index);
  version.set_until_ns(head.at_ns);
  *kept.Add() = std::move(version);
}

void fold_dropped(KeptContents& state, const ContentsDropped& dropped) {
  std::set<std::pair<std::string_view, std::uint64_t>> gone;
  for (const ContentsDropped::Version& version : dropped.versions()) gone.emplace(version.file_id(), version.number());
  auto& kept = *state.mutable_kept();
  const auto is_gone = [&](const KeptContent& each) { return gone.contains({each.file_id(), each.number()}); };
  kept.erase(std::remove_if(kept.begin(), kept.end(), is_gone), kept.end());
}

}  // namespace

Versions named(const KeptContents& state, bool secret, const std::string& name, const std::string& content) {
  Versions found;
  for (const KeptContent& version : state.kept())
    if (version.secret() == secret && version.name() == name && (content.empty() || version.payload() == content))
      found.push_back(&version);
  return found;
}

Versions concerned_by(const KeptContents& state, const Command& command) {
  switch (command.body_case()) {
    case Command::kRestoreSecret:
      return named(state, true, command.restore_secret().spec().name(), command.restore_secret().content());
    case Command::kRestoreConfig:
      return named(state, false, command.restore_config().spec().name(), command.restore_config().content());
    case Command::kPurgeSecret:
      return named(state, true, command.purge_secret().name());
    case Command::kPurgeConfig:
      return named(state, false, command.purge_config().name());
    default:
      return {};
  }
}

std::string tag_of(const Cluster& cluster, const KeptContent& version) {
  const auto tag = std::ranges::find_if(cluster.tags(), [&](const Tag& each) { return is_of_moment(version, each); });
  return tag == cluster.tags().end() || !settings::is_on(cluster.spec(), settings::kSecretsKeep) ? "" : tag->name();
}

Expiry expiry(const KeptContents& state, const Cluster& cluster, std::int64_t now_ns, ClockJump jump) {
  const std::int64_t keep_ns = settings::duration_ns(cluster.spec(), settings::kSecretsKeep);
  Expiry found;
  KeptTotal total;
  for (auto each = state.kept().rbegin(); each != state.kept().rend(); ++each) {
    const KeptContent& version = *each;
    if (!tag_of(cluster, version).empty()) continue;
    const std::int64_t end_ns = jump.expiry_ns(version.until_ns(), keep_ns);
    if (keep_ns == 0 || end_ns <= now_ns || !total.add(version)) {
      found.expired.push_back(&version);
    } else if (found.next_ns == 0 || end_ns < found.next_ns) {
      found.next_ns = end_ns;
    }
  }
  std::ranges::reverse(found.expired);
  return found;
}

Event keep(const KeptContents& state, const File& file, bool secret) {
  KeptContent version;
  version.set_secret(secret);
  version.set_file_id(file.id());
  version.set_number(file_versions::number_of(file));
  version.set_name(file.spec().name());
  *version.mutable_labels() = file.spec().labels();
  version.set_payload(file.spec().payload());
  version.set_payload_size(file.spec().payload_size());
  version.set_since_index(file.versions().since_index());
  version.set_since_ns(version.since_index() != 0 ? file.versions().since_ns() : file.created_at_ns());
  return kept_event(state, std::move(version));
}

std::optional<Event> renew(const KeptContents& state, const Cluster& cluster, const File& file, bool secret,
                           const std::string& content) {
  const Versions kept = named(state, secret, file.spec().name(), content);
  if (kept.empty() || !settings::is_on(cluster.spec(), settings::kSecretsKeep)) return std::nullopt;
  KeptContent version;
  version.set_secret(secret);
  version.set_file_id(kept.back()->file_id());
  version.set_number(kept.back()->number());
  version.set_name(kept.back()->name());
  return kept_event(state, std::move(version));
}

std::vector<Event> released(const KeptContents& state, const Cluster& cluster, const ServiceSpec& before,
                            const ServiceSpec& after, const file_versions::FindFile& find) {
  std::vector<Event> events;
  std::set<std::string> done;  // contents that need no event, or have one
  file_versions::each_reference(after, [&](const FileReference& reference, bool secret) {
    if (const File* file = find(secret, reference.id())) done.insert(file_versions::content_of(*file, reference));
  });
  file_versions::each_reference(before, [&](const FileReference& reference, bool secret) {
    const File* file = find(secret, reference.id());
    if (file == nullptr) return;
    const std::string& content = file_versions::content_of(*file, reference);
    if (content == file->spec().payload() || !done.insert(content).second) return;
    if (auto event = renew(state, cluster, *file, secret, content)) events.push_back(*std::move(event));
  });
  return events;
}

Decision drop(const KeptContents& state, const Versions& versions, const std::set<std::string>& current) {
  Decision decision;
  if (versions.empty()) return decision;
  Event event = event_for(state.id());
  std::set<std::string> erased;
  for (const KeptContent* version : versions) {
    ContentsDropped::Version& dropped = *event.mutable_contents_dropped()->add_versions();
    dropped.set_secret(version->secret());
    dropped.set_file_id(version->file_id());
    dropped.set_number(version->number());
    dropped.set_name(version->name());
    if (!current.contains(version->payload())) erased.insert(version->payload());
  }
  const std::set<const KeptContent*> going{versions.begin(), versions.end()};
  for (const KeptContent& version : state.kept())
    if (!going.contains(&version)) erased.erase(version.payload());
  decision.events.push_back(std::move(event));
  for (const std::string& content : erased) erase_payload(content, decision);
  return decision;
}

void evolve(KeptContents& state, const Event& event, const RecordHead& head) {
  if (event.has_content_kept()) return fold_kept(state, event.content_kept().content(), head);
  fold_dropped(state, event.contents_dropped());
}

}  // namespace skein::kept_contents
