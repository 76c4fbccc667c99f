#include "events/domain/file.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/file_versions.h"
#include "events/domain/kept_contents.h"
#include "events/domain/settings.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/stamp.h"

namespace skein::file {
namespace {

bool allowed_inside(char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; }

std::string sized(const Kind& kind) {
  return std::string{kind.word} + " data must be larger than 0 and less than " + std::to_string(kind.data_bytes_end) +
         " bytes";
}

Refusal not_found(const Kind& kind, const File& state) {
  return {Errc::not_found, std::string{kind.word} + " " + state.id() + " not found"};
}

std::string joined(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

Result<void> validate(const Kind& kind, const FileSpec& spec, std::size_t size) {
  if (spec.name().empty()) return Refusal{Errc::invalid, "name must be provided"};
  if (!is_name(spec.name())) {
    return Refusal{Errc::invalid,
                   "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be "
                   "[a-zA-Z0-9]"};
  }
  if (auto valid = check_labels(spec.labels()); !valid) return valid;
  if (!spec.driver().empty())
    return Refusal{Errc::unimplemented, std::string{kind.word} + " driver " + spec.driver() +
                                            " is not supported: plugins are not available"};
  if (size == 0 || size >= kind.data_bytes_end) return Refusal{Errc::invalid, sized(kind)};
  return {};
}

// `spec` with its payload set.
FileSpec detach_data(const FileSpec& spec, const std::string& data, Rng& rng, Decision& decision) {
  FileSpec detached = spec;
  detached.clear_payload();  // a caller cannot name somebody else's payload
  detached.set_payload_size(data.size());
  detached.set_payload(detach_into(decision, data, rng));
  return detached;
}

std::string title(const Kind& kind, const std::string& name) { return std::string{kind.word} + " " + name; }

Refusal other_template_driver(const Kind& kind, const FileSpec& spec) {
  return invalid("the template driver of " + title(kind, spec.name()) + " cannot be changed; use another name");
}

// Whether labels differ, so that there is something to do.
Result<bool> check_relabel(const Kind& kind, const File& state, const Relabel& relabel, const Payload& stored) {
  if (state.revision() == 0) return not_found(kind, state);
  const bool renamed = relabel.spec.name() != state.spec().name();
  if (renamed || (relabel.data != nullptr && !same_data(*relabel.data, stored.data())))
    return invalid("only updates to Labels are allowed", Detail::only_labels_change);
  // A client that changes labels need not repeat the driver.
  if (!relabel.spec.templating().empty() && relabel.spec.templating() != state.spec().templating())
    return other_template_driver(kind, relabel.spec);
  if (relabel.expected_revision != state.revision()) return Refusal{Errc::out_of_sequence, "update out of sequence"};
  if (auto valid = check_labels(relabel.spec.labels()); !valid) return valid.refusal();
  return !same_list(relabel.spec.labels(), state.spec().labels());
}

Result<void> check_remove(const Kind& kind, const File& state, const std::vector<std::string>& services) {
  if (state.revision() == 0) return not_found(kind, state);
  if (services.empty()) return {};
  return Refusal{Errc::in_use, std::string{kind.word} + " '" + state.spec().name() + "' is in use by the following " +
                                   (services.size() == 1 ? "service: " : "services: ") + joined(services)};
}

// A new version is read like the old ones, so a content that is meant for another template driver must not get in.
Result<void> check_new_version(const Kind& kind, const File& state, const FileSpec& spec, std::size_t size) {
  if (spec.name() != state.spec().name()) return invalid("only updates to Labels are allowed");
  if (spec.templating() != state.spec().templating()) return other_template_driver(kind, spec);
  return validate(kind, spec, size);
}

void add_labels(const Kind& kind, const File& state, const Labels& labels, Decision& decision) {
  if (same_list(labels, state.spec().labels())) return;
  kind.relabelled(decision.events.emplace_back(event_for(state.id()))) = labels;
}

void add_version(const Kind& kind, const File& state, ContentReplaced version, const KeptContents& kept,
                 Decision& decision) {
  version.set_number(file_versions::number_of(state) + 1);
  kind.replaced(decision.events.emplace_back(event_for(state.id()))) = std::move(version);
  decision.events.push_back(kept_contents::keep(kept, state, kind.secret));
}

Ids files_of(const kept_contents::Versions& versions, const File& except) {
  Ids ids;
  for (const KeptContent* version : versions)
    if (version->file_id() != except.id() && std::ranges::find(ids, version->file_id()) == ids.end())
      *ids.Add() = version->file_id();
  return ids;
}

Result<Decision> create_again(const Kind& kind, const File& state, const FileSpec& spec,
                              const kept_contents::Versions& kept) {
  if (auto valid = validate(kind, spec, kept.back()->payload_size()); !valid) return valid.refusal();
  Decision decision;
  Event& event = decision.events.emplace_back(event_for(state.id()));
  FileSpec& created = kind.created(event) = spec;
  created.set_payload(kept.back()->payload());
  created.set_payload_size(kept.back()->payload_size());
  kind.inherits(event) = files_of(kept, state);
  return decision;
}

}  // namespace

// Takes as long for a near miss as for a far one: what is compared may be a secret.
bool same_data(const std::string& a, const std::string& b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

Update update_in(const Command& command) {
  const auto of = [](const auto& body, const std::string& id) {
    const std::string* data = body.has_data() ? &body.data() : nullptr;
    return Update{id, {body.expected_revision(), body.spec(), data, body.alone()}, body.compare_with()};
  };
  if (command.has_relabel_secret()) return of(command.relabel_secret(), command.relabel_secret().secret_id());
  return of(command.relabel_config(), command.relabel_config().config_id());
}

bool is_name(std::string_view name) {
  if (name.empty() || name.size() > kNameBytesMax) return false;
  return is_alphanumeric(name.front()) && is_alphanumeric(name.back()) &&
         std::all_of(name.begin(), name.end(), allowed_inside);
}

Result<Decision> decide_create(const Kind& kind, const File& state, const FileSpec& spec, const std::string& data,
                               Rng& rng) {
  if (auto valid = validate(kind, spec, data.size()); !valid) return valid.refusal();
  if (state.revision() != 0)
    return Refusal{Errc::already_exists, std::string{kind.word} + " " + spec.name() + " already exists"};
  Decision decision;
  Event event = event_for(state.id());
  kind.created(event) = detach_data(spec, data, rng, decision);
  decision.events.push_back(std::move(event));
  return decision;
}

Result<Decision> decide_relabel(const Kind& kind, const File& state, const Relabel& relabel, const Payload& stored) {
  const Result<bool> differs = check_relabel(kind, state, relabel, stored);
  if (!differs) return differs.refusal();
  Decision decision;
  if (!*differs) return decision;
  Event event = event_for(state.id());
  kind.relabelled(event) = relabel.spec.labels();
  decision.events.push_back(std::move(event));
  return decision;
}

Result<Decision> decide_remove(const Kind& kind, const File& state, const std::vector<std::string>& services) {
  if (auto allowed = check_remove(kind, state, services); !allowed) return allowed.refusal();
  Decision decision;
  Event event = event_for(state.id());
  kind.removed(event);
  decision.events.push_back(std::move(event));
  erase_payload(state.spec().payload(), decision);
  return decision;
}

Result<Decision> decide_update(const Kind& kind, const File& state, const Relabel& relabel, const UpdateFacts& facts,
                               Rng& rng) {
  if (state.revision() == 0) return not_found(kind, state);
  const bool is_same = facts.same_as == state.spec().payload();
  if (!is_same)
    if (auto valid = check_new_version(kind, state, relabel.spec, relabel.data->size()); !valid) return valid.refusal();
  Result<Decision> decision = decide_relabel(kind, state, {relabel.expected_revision, relabel.spec, nullptr}, {});
  if (!decision) return decision;
  if (is_same) {
    if (facts.has_held_service)
      kind.reissued(decision->events.emplace_back(event_for(state.id()))).set_alone(relabel.alone);
    return decision;
  }
  ContentReplaced version;
  version.set_payload(facts.same_as.empty() ? detach_into(*decision, *relabel.data, rng) : facts.same_as);
  version.set_payload_size(relabel.data->size());
  version.set_alone(relabel.alone);
  add_version(kind, state, std::move(version), facts.kept, *decision);
  if (facts.same_as.empty()) return decision;
  if (auto used_until_now = kept_contents::renew(facts.kept, facts.cluster, state, kind.secret, facts.same_as))
    decision->events.push_back(*std::move(used_until_now));
  return decision;
}

Result<Decision> decide_remove(const Kind& kind, const File& state, const std::vector<std::string>& services,
                               const Cluster& cluster, const KeptContents& kept) {
  const FileSpec& spec = state.spec();
  if (!kind.secret && settings::is_on(cluster.spec(), settings::kAcmeRoots) &&
      settings::value_of(cluster.spec(), settings::kAcmeRoots) == spec.name())
    return Refusal{Errc::in_use, "config '" + spec.name() + "' is in use by the setting acme.roots"};
  const bool is_shared = !kept_contents::named(kept, kind.secret, spec.name(), spec.payload()).empty();
  if (!is_shared && !settings::is_on(cluster.spec(), settings::kSecretsKeep))
    return decide_remove(kind, state, services);
  if (auto allowed = check_remove(kind, state, services); !allowed) return allowed.refusal();
  Decision decision;
  kind.removed(decision.events.emplace_back(event_for(state.id())));
  decision.events.push_back(kept_contents::keep(kept, state, kind.secret));
  return decision;
}

Result<Decision> decide_restore(const Kind& kind, const File& state, const FileSpec& spec, const std::string& content,
                                const KeptContents& all_kept) {
  if (content.empty()) return invalid("the content to restore must be given");
  const bool is_current = state.revision() != 0 && content == state.spec().payload();
  const kept_contents::Versions kept = kept_contents::named(all_kept, kind.secret, spec.name(), content);
  if (kept.empty() && !is_current)
    return Refusal{Errc::failed_precondition, "this version of " + title(kind, spec.name()) + " was destroyed"};
  if (state.revision() == 0) return create_again(kind, state, spec, kept);
  const std::uint64_t size = is_current ? state.spec().payload_size() : kept.back()->payload_size();
  if (auto valid = check_new_version(kind, state, spec, size); !valid) return valid.refusal();
  Decision decision;
  add_labels(kind, state, spec.labels(), decision);
  if (is_current) return decision;
  ContentReplaced version;
  version.set_payload(content);
  version.set_payload_size(size);
  version.set_alone(true);
  *version.mutable_inherits() = files_of(kept, state);
  add_version(kind, state, std::move(version), all_kept, decision);
  return decision;
}

// Without ids the state stays as earlier releases fold it.
void inherit(File& state, const Ids& ids) {
  for (const std::string& id : ids) {
    Ids& known = *state.mutable_versions()->mutable_inherits();
    if (std::ranges::find(known, id) == known.end()) *known.Add() = id;
    if (known.size() > kInheritsMax) known.erase(known.begin());
  }
}

void replace(File& state, const ContentReplaced& replaced, const RecordHead& head) {
  FileVersions& versions = *state.mutable_versions();
  if (versions.first_content().empty()) versions.set_first_content(state.spec().payload());
  versions.set_number(replaced.number());
  versions.set_since_index(head.index);
  versions.set_since_ns(head.at_ns);
  versions.set_issued_index(head.index);
  state.mutable_spec()->set_payload(replaced.payload());
  state.mutable_spec()->set_payload_size(replaced.payload_size());
  inherit(state, replaced.inherits());
  stamp_changed(state, head);
}

void reissue(File& state, const ContentReissued& reissued, const RecordHead& head) {
  FileVersions& versions = *state.mutable_versions();
  reissued.alone() ? versions.set_issued_index(head.index) : versions.set_deployed_index(head.index);
  stamp_changed(state, head);
}

void create(File& state, const std::string& id, const FileSpec& spec, const RecordHead& head) {
  stamp_created(state, id, head);
  *state.mutable_spec() = spec;
}

void relabel(File& state, const Labels& labels, const RecordHead& head) {
  *state.mutable_spec()->mutable_labels() = labels;
  stamp_changed(state, head);
}

}  // namespace skein::file
