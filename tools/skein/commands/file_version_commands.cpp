#include "tools/skein/commands/file_version_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/file_versions.h"
#include "events/domain/kept_contents.h"
#include "events/domain/settings.h"
#include "events/domain/stored_fields.h"
#include "events/domain/task_state.h"
#include "events/views/event_targets.h"
#include "tools/skein/format/record_text.h"

namespace skein::cli {
namespace {

// The secrets or the configs, and the cluster with the kept versions.
class FileInventory {
 public:
  static Result<FileInventory> read(Session& session, control::Question question, bool secret) {
    question.set_kind(control::CLUSTER);
    auto cluster = session.ask(question);
    if (!cluster) return cluster.refusal();
    question.set_kind(secret ? control::SECRETS : control::CONFIGS);
    auto files = session.ask(question);
    if (!files) return files.refusal();
    return FileInventory{secret, *std::move(cluster), *std::move(files)};
  }

  bool is_secret() const { return secret_; }
  const Cluster& cluster() const { return cluster_.cluster(); }
  kept_contents::Versions kept(const std::string& name, const std::string& content = {}) const {
    return kept_contents::named(kept_, secret_, name, content);
  }
  const File* with_id(const std::string& id) const { return find_in(by_id_, id); }
  const File* named(const std::string& name) const { return find_in(by_name_, name); }

  // The names of all files and kept versions, or those that `typed` has as names or ids. Refused: one is unknown.
  Result<std::set<std::string>> names(const std::vector<std::string>& typed) const {
    std::set<std::string> all;
    for (const File& file : files_.files()) all.insert(file.spec().name());
    for (const KeptContent& version : kept_.kept())
      if (version.secret() == secret_) all.insert(version.name());
    if (typed.empty()) return all;
    std::set<std::string> chosen;
    for (const std::string& each : typed) {
      const std::optional<std::string> name = all.contains(each) ? each : name_of_id(each);
      if (!name)
        return Refusal{Errc::not_found, fmt::format("{} {} not found, and no version of it is kept",
                                                    secret_ ? "secret" : "config", each)};
      chosen.insert(*name);
    }
    return chosen;
  }

 private:
  using Places = std::map<std::string, int>;  // in files_

  FileInventory(bool secret, control::Answer cluster, control::Answer files)
      : secret_{secret}, cluster_{std::move(cluster)}, files_{std::move(files)} {
    for (int i = 0; i < files_.files_size(); ++i)
      by_id_[files_.files(i).id()] = by_name_[files_.files(i).spec().name()] = i;
  }
  // By at least as much of an id as `versions` shows, also that of a removed file.
  std::optional<std::string> name_of_id(const std::string& typed) const {
    if (typed.size() < kPrintedIdSize) return std::nullopt;
    if (const auto next = by_id_.lower_bound(typed); next != by_id_.end() && next->first.starts_with(typed))
      return files_.files(next->second).spec().name();
    for (const KeptContent& version : kept_.kept())
      if (version.secret() == secret_ && version.file_id().starts_with(typed)) return version.name();
    return std::nullopt;
  }
  const File* find_in(const Places& places, const std::string& key) const {
    const auto place = places.find(key);
    return place == places.end() ? nullptr : &files_.files(place->second);
  }

  bool secret_;
  control::Answer cluster_, files_;
  KeptContents kept_ = singleton_in<KeptContents>(cluster());
  Places by_id_, by_name_;
};

// ---- versions ------------------------------------------------------------------------------------------------------

// By content and by service name: how the service uses it, such as " (rollback)"; empty if by its spec.
using UsersByContent = std::map<std::string, std::map<std::string, const char*>>;

// True: the spec refers to a file that has had other contents.
bool note_users(const FileInventory& inventory, const ServiceSpec& spec, const char* how, UsersByContent& users) {
  bool has_versions = false;
  file_versions::each_reference(spec, [&](const FileReference& reference, bool /*secret*/) {
    const File* file = inventory.with_id(reference.id());
    if (file == nullptr) return;
    users[file_versions::content_of(*file, reference)].emplace(spec.name(), how);
    has_versions = has_versions || file->has_versions();
  });
  return has_versions;
}

Result<UsersByContent> users_of_contents(Session& session, control::Question question, const FileInventory& inventory) {
  question.set_kind(control::SERVICES);
  const auto services = session.ask(question);
  if (!services) return services.refusal();
  UsersByContent users;
  UsersByContent for_rollback;
  for (const Service& service : services->services()) {
    const bool in_spec = note_users(inventory, service.spec(), "", users);
    if (note_users(inventory, service.previous_spec(), " (rollback)", for_rollback) || in_spec)
      question.add_of_service(service.id());
  }
  question.set_kind(control::TASKS);
  const auto tasks = question.of_service().empty() ? control::Answer{} : session.ask(question);
  if (!tasks) return tasks.refusal();
  std::set<std::pair<std::string, std::uint64_t>> live;
  for (const Task& task : tasks->tasks())
    if (is_live(task)) live.emplace(task.service_id(), task.spec_version());
  for (const SpecVersion& spec : tasks->specs())
    if (live.contains({spec.service_id(), spec.version()})) note_users(inventory, spec.spec(), " (tasks)", users);
  for (auto& [content, names] : for_rollback) users[content].merge(names);
  return users;
}

std::string users_text(const UsersByContent& users, const std::string& content) {
  std::string text;
  if (const auto its = users.find(content); its != users.end())
    for (const auto& [name, how] : its->second) text += (text.empty() ? "" : ", ") + name + how;
  return text;
}

std::string kept_text(const Cluster& cluster, const KeptContent& version, bool is_used) {
  if (const std::string tag = kept_contents::tag_of(cluster, version); !tag.empty()) return "by tag " + tag;
  if (is_used) return "while in use";
  return "until " + time_text(version.until_ns() + settings::duration_ns(cluster.spec(), settings::kSecretsKeep));
}

// A to Z, then AA, AB and so on, in the order of the rows, so that a letter says nothing about the data.
class ContentLetters {
 public:
  const std::string& of(const std::string& content) {
    constexpr std::size_t kLetters = 26;
    const auto [entry, is_new] = letters_.try_emplace(content);
    for (std::size_t rest = is_new ? letters_.size() : 0; rest > 0; rest = (rest - 1) / kLetters)
      entry->second.insert(entry->second.begin(), static_cast<char>('A' + (rest - 1) % kLetters));
    return entry->second;
  }

 private:
  std::map<std::string, std::string> letters_;  // by content
};

// Services use a content, not a version, so they are named only in the newest row that has it.
void add_version_rows(const FileInventory& inventory, const std::string& name, const UsersByContent& users,
                      Listing& out) {
  const File* file = inventory.named(name);
  kept_contents::Versions kept = inventory.kept(name);
  std::ranges::stable_sort(kept, {}, [](const KeptContent* version) { return version->since_ns(); });
  std::map<std::string, const KeptContent*> newest;  // by content
  for (const KeptContent* version : kept) newest[version->payload()] = version;
  ContentLetters letters;
  for (const KeptContent* version : kept) {
    const bool is_current = file != nullptr && file->spec().payload() == version->payload();
    const std::string used_by = is_current ? "" : users_text(users, version->payload());
    out.add({name, version->file_id().substr(0, kPrintedIdSize), std::to_string(version->number()),
             inventory.with_id(version->file_id()) ? "replaced" : "removed", letters.of(version->payload()),
             time_text(version->since_ns()), newest.at(version->payload()) == version ? used_by : "",
             kept_text(inventory.cluster(), *version, !used_by.empty()), version->file_id()});
  }
  if (file == nullptr) return;
  const std::int64_t since_ns = file->versions().since_ns() != 0 ? file->versions().since_ns() : file->created_at_ns();
  out.add({name, file->id().substr(0, kPrintedIdSize), std::to_string(file_versions::number_of(*file)), "current",
           letters.of(file->spec().payload()), time_text(since_ns), users_text(users, file->spec().payload()), "",
           file->id()});
}

struct VersionsFlags {
  ReadFlags read;
  std::vector<std::string> names;
};

int list_file_versions(Session& session, const VersionsFlags& flags, bool secret) {
  const auto options = flags.read.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  if (auto put = flags.read.put_moment(question, session); !put) return session.refuse(put.refusal());
  const auto inventory = FileInventory::read(session, question, secret);
  if (!inventory) return session.fail(inventory.refusal());
  const auto names = inventory->names(flags.names);
  if (!names) return session.complain(names.refusal().text);
  const auto users = users_of_contents(session, question, *inventory);
  if (!users) return session.fail(users.refusal());
  Listing out{{{"NAME", "Name"},
               {"ID", "ShortID"},
               {"VERSION", "Version"},
               {"STATE", "State"},
               {"CONTENT", "Content"},
               {"CREATED", "CreatedAt"},
               {"USED BY", "UsedBy"},
               {"KEPT", "Kept"},
               {nullptr, "ID"}}};
  for (const std::string& name : *names) add_version_rows(*inventory, name, *users, out);
  return session.show(out, *options);
}

// ---- purge ---------------------------------------------------------------------------------------------------------

struct PurgeFlags {
  std::vector<std::string> names;
  bool all = false;
};

Command purge_command(const FileInventory& inventory, const std::string& name) {
  const File* file = inventory.named(name);
  const std::string id = file != nullptr ? file->id() : "";
  Command command;
  if (inventory.is_secret()) {
    command.mutable_purge_secret()->set_name(name);
    command.mutable_purge_secret()->set_secret_id(id);
  } else {
    command.mutable_purge_config()->set_name(name);
    command.mutable_purge_config()->set_config_id(id);
  }
  return command;
}

bool has_old_content_again(const FileInventory& inventory, const std::string& name) {
  const File* file = inventory.named(name);
  return file != nullptr && !inventory.kept(name, file->spec().payload()).empty();
}

// A certificate that is in force keeps its own copy of the key, until its route has a usable one.
int report_keys_in_certificates(Session& session, const FileInventory& inventory, const PurgeFlags& flags,
                                const std::set<std::string>& names) {
  control::Question question;
  question.set_kind(control::CERTIFICATES);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  int code = kDone;
  for (const SiteCertificate& each : answer->certificates()) {
    const CertificateFacts& facts = each.facts();
    if (facts.source() != CertificateFacts::SECRET || !(flags.all || names.contains(facts.origin()))) continue;
    if (const File* file = inventory.named(facts.origin());
        file != nullptr && file->spec().payload() == facts.content())
      continue;
    code = session.complain(
        printable("the certificate of {} still has the key of an old version of secret {}: give its route a usable "
                  "certificate, or remove the route and type \"skein certificate rm {}\"",
                  each.spec().name(), facts.origin(), each.spec().name()));
  }
  return code;
}

// The names of the managers that may still have what the others have destroyed.
Result<std::vector<std::string>> unreachable_managers(Session& session) {
  control::Question question;
  question.set_kind(control::NODES);
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  std::vector<std::string> names;
  for (const Node& node : answer->nodes())
    if (node.has_manager() && !node.manager().reachable()) names.push_back(object_name(node));
  return names;
}

int report_unreachable(Session& session, const Result<std::vector<std::string>>& managers) {
  if (!managers) return session.complain("cannot check that all managers are reachable: " + managers.refusal().text);
  for (const std::string& name : *managers)
    session.complain("Incomplete: manager " + name + " cannot be reached, and destroys its copies when it is back");
  return managers->empty() ? kDone : kFailed;
}

// Fails if a version remains, so that a script does not take a leaked secret for destroyed.
int purge_files(Session& session, const PurgeFlags& flags, bool secret) {
  if (flags.all == !flags.names.empty()) return session.misuse("give either names or --all");
  const auto inventory = FileInventory::read(session, {}, secret);
  if (!inventory) return session.fail(inventory.refusal());
  const auto names = inventory->names(flags.names);
  if (!names) return session.complain(names.refusal().text);
  const auto unreachable = unreachable_managers(session);
  const char* where = unreachable && unreachable->empty() ? "" : " on the managers that can be reached";
  int code = kDone;
  for (const std::string& name : *names) {
    if (inventory->kept(name).empty()) {
      if (!flags.all) session.console.out << printable("{}: no old versions are kept\n", name);
      continue;
    }
    const auto outcome = session.client->submit(purge_command(*inventory, name));
    if (!outcome) {
      code = session.fail(outcome.refusal());
      continue;
    }
    const bool is_current = has_old_content_again(*inventory, name);
    if (outcome->warnings().empty() && !is_current) {
      session.console.out << printable("{}: all old versions were destroyed{}\n", name, where);
    } else if (is_current) {
      session.console.out << printable(
          "{}: the old versions{} were destroyed, but the current version has the content of one and keeps it\n", name,
          outcome->warnings().empty() ? "" : " that are not in use");
    } else if (outcome->index() != 0) {
      session.console.out << printable("{}: the old versions that are not in use were destroyed\n", name);
    }
    for (const std::string& remains : outcome->warnings()) code = session.complain(remains);
  }
  code = std::max(code, report_unreachable(session, unreachable));
  return secret ? std::max(code, report_keys_in_certificates(session, *inventory, flags, *names)) : code;
}

}  // namespace

void add_file_version_commands(CLI::App& parent, Session& session, bool secret) {
  const std::string& word = parent.get_name();
  CLI::App* versions = parent.add_subcommand("versions", "List the current and the kept versions of " + word + "s");
  const auto listing = std::make_shared<VersionsFlags>();
  versions->add_option("--format", listing->read.format, "Format output: table, json or a Go template");
  listing->read.add_at(*versions);
  versions->add_option(word + "s", listing->names, "Names, also of removed ones; all if none is given");
  versions->callback(
      [=, &session] { session.action = [=, &session] { return list_file_versions(session, *listing, secret); }; });

  CLI::App* purge = parent.add_subcommand("purge", "Destroy the replaced and removed versions of " + word + "s");
  const auto purging = std::make_shared<PurgeFlags>();
  purge->add_flag("-a,--all", purging->all, "Of all " + word + "s");
  purge->add_option(word + "s", purging->names, "Names, also of removed ones");
  purge->callback([=, &session] { session.action = [=, &session] { return purge_files(session, *purging, secret); }; });
}

}  // namespace skein::cli
