#include "runtime/images/store/kept_images.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <optional>
#include <sstream>

#include "events/base/files.h"
#include "runtime/images/digest.h"
#include "runtime/images/store/files.h"

namespace skein::images {
namespace {

constexpr std::size_t kTaggedDigits = 12;

// Several threads may write one file at once, so it is neither emptied nor replaced. Readers stop after the first line.
Result<void> overwrite_first_line(const std::string& folder, const std::string& name, const std::string& line) {
  if (auto made = make_directory(folder); !made) return made;
  const std::string path = folder + "/" + name;
  const Result<UniqueFd> file = open_file(path, O_WRONLY | O_CREAT);
  if (!file) return file.refusal();
  return write_all(file->get(), line + "\n", path);
}

void warn_unless_noted(const Result<void>& written) {
  if (!written) spdlog::warn("images: cannot note which images to keep error={:?}", written.refusal().text);
}

PruneRules prune_rules_from(const std::string& text) {
  std::istringstream in{text};
  PruneRules rules;
  in >> rules.keep_ns;
  for (std::string image, tag; in >> image >> tag;) rules.tagged.emplace(image, tag);
  return rules;
}

std::optional<KeptImage> kept_by_use(const std::string& noted, std::int64_t keep_ns, WallTime now) {
  std::istringstream in{noted};
  KeptImage kept;
  std::int64_t at_ns = 0;
  if (keep_ns <= 0 || !(in >> at_ns >> kept.service) || __builtin_add_overflow(at_ns, keep_ns, &kept.until.ns))
    return std::nullopt;
  return kept.until.ns > now.ns ? std::optional{kept} : std::nullopt;
}

}  // namespace

// Not flushed: tasks are removed by the hundred.
void KeptImages::note_use(const std::string& id, const std::string& service, WallTime at) const {
  if (is_sha256(id))
    warn_unless_noted(overwrite_first_line(folder_, hex_of(id), std::to_string(at.ns) + " " + service));
}

void KeptImages::forget(const std::string& id) const {
  if (is_sha256(id)) ::unlink((folder_ + "/" + hex_of(id)).c_str());
  forget_idle(id);
}

WallTime KeptImages::idle_since(const std::string& id, WallTime now) const {
  const std::string name = hex_of(id) + ".idle";
  std::istringstream noted{read_text(folder_ + "/" + name)};
  if (WallTime since; noted >> since.ns && since.ns <= now.ns) return since;
  warn_unless_noted(overwrite_first_line(folder_, name, std::to_string(now.ns)));
  return now;
}

void KeptImages::forget_idle(const std::string& id) const {
  if (is_sha256(id)) ::unlink((folder_ + "/" + hex_of(id) + ".idle").c_str());
}

std::int64_t KeptImages::keep_ns() const { return prune_rules_from(read_text(folder_ + "/retention")).keep_ns; }

void KeptImages::set_retention(const PruneRules& retention) const {
  std::string text = std::to_string(retention.keep_ns) + "\n";
  for (const auto& [image, tag] : retention.tagged) text += image + " " + tag + "\n";
  const std::string path = folder_ + "/retention";
  if (read_text(path) == text) return;
  const Result<void> made = make_directory(folder_);
  warn_unless_noted(made ? skein::replace_file(path, text, Flush::all) : made);
}

std::map<std::string, KeptImage> KeptImages::among(const std::vector<std::string>& ids, WallTime now) const {
  const PruneRules rules = prune_rules_from(read_text(folder_ + "/retention"));
  std::map<std::string, KeptImage> kept;
  for (const std::string& id : ids) {
    const std::string hex = hex_of(id);
    if (const auto tag = rules.tagged.find(hex.substr(0, kTaggedDigits)); tag != rules.tagged.end())
      kept.emplace(id, KeptImage{tag->second, {}, {}});
    else if (auto used = kept_by_use(read_text(folder_ + "/" + hex), rules.keep_ns, now))
      kept.emplace(id, *std::move(used));
  }
  return kept;
}

}  // namespace skein::images
