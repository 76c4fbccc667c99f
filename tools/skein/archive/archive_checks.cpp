#include "tools/skein/archive/archive_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "actors/manager/retention/archive_replay.h"
#include "events/base/text_file.h"
#include "events/proof/claim.h"
#include "tools/skein/format/log_progress.h"

namespace skein::cli {
namespace {

using RootsBySize = std::map<std::uint64_t, Digest>;

// What an auditor has, after the claim was checked against the heads.
struct HeldHeads {
  std::vector<TreeHead> heads;
  TreeHead claimed;
  std::map<std::uint64_t, Digests> paths;  // by size: from older heads to `claimed`
  std::uint64_t newest_extended = 0;       // size of the newest of `heads` that `claimed` extends
};

Result<std::vector<SignedNote>> read_held_notes(const std::vector<std::string>& files) {
  std::vector<SignedNote> all;
  for (const std::string& file : files) {
    const Result<std::string> text = read_text_file(file);
    if (!text) return text.refusal();
    const Result<std::vector<SignedNote>> notes = SignedNote::parse_all(*text);
    if (!notes || notes->empty()) return invalid(file + ": " + (notes ? "it has no head" : notes.refusal().text));
    all.insert(all.end(), notes->begin(), notes->end());
  }
  return all;
}

Result<void> add_claim(const std::string& file, const std::vector<SignedNote>& notes, HeldHeads& held) {
  const Result<std::string> text = read_text_file(file);
  const Result<Claim> claim = text ? claim_from_json(*text) : text.refusal();
  const Result<CheckedClaim> checked = claim ? check_claim(*claim, notes) : claim.refusal();
  if (!checked) return Refusal{checked.refusal().code, file + ": " + checked.refusal().text};
  held.claimed = checked->checkpoint.head;
  for (const TreeHead& head : checked->extended) held.newest_extended = std::max(held.newest_extended, head.size);
  for (const OlderHead& older : claim->older_heads()) {
    Digests path;
    for (const std::string& hash : older.path()) path.push_back(digest_of(hash).value_or(Digest{}));
    held.paths[older.size()] = std::move(path);
  }
  held.paths[held.claimed.size] = {};
  return {};
}

Result<HeldHeads> read_evidence(const ArchiveEvidence& evidence, const std::string& origin) {
  const Result<std::vector<SignedNote>> notes = read_held_notes(evidence.head_files);
  if (!notes) return notes.refusal();
  HeldHeads held;
  for (const SignedNote& note : *notes) {
    const Result<Checkpoint> checkpoint = Checkpoint::parse(note.text);
    if (!checkpoint) return checkpoint.refusal();
    if (checkpoint->origin != origin)
      return Refusal{Errc::conflict, "your head is of the log " + checkpoint->origin + ", the archive of " + origin};
    held.heads.push_back(checkpoint->head);
  }
  if (!evidence.claim_file.empty())
    if (Result<void> added = add_claim(evidence.claim_file, *notes, held); !added) return added.refusal();
  return held;
}

// Returns the sizes up to which the archive's records are those of a held head. A claim may prove later records, too,
// but the reader's heads say nothing about them.
Result<std::set<std::uint64_t>> compare_with_heads(const HeldHeads& held, const RootsBySize& roots) {
  const auto differs = [](std::uint64_t size) {
    return Refusal{Errc::conflict,
                   fmt::format("the records up to {} are not those that the managers have signed", size)};
  };
  std::set<std::uint64_t> proven;
  for (const TreeHead& head : held.heads) {
    const auto root = roots.find(head.size);
    if (root == roots.end()) continue;
    if (root->second != head.root) return differs(head.size);
    proven.insert(head.size);
  }
  for (const auto& [size, path] : held.paths) {
    const auto root = roots.find(size);
    if (root == roots.end()) continue;
    if (!is_extension({size, root->second}, held.claimed, path)) return differs(size);
    if (size <= held.newest_extended) proven.insert(size);
  }
  if (!proven.empty() || held.heads.empty()) return proven;
  return Refusal{Errc::failed_precondition,
                 "none of your heads ends with a record of the archive. For a newer head, give a claim, too: "
                 "\"skein log prove INDEX --head FILE\" on a manager, and --claim here"};
}

void show_runs(Terminal& console, const ArchivedLog& archive, const std::set<std::uint64_t>& proven) {
  for (const ArchivedLog::Run& run : archive.runs()) {
    const std::uint64_t first = next(run.before.index).value();
    console.out << printable("Records {} to {} verified: the chain is intact\n", first, run.last.index.value());
    const auto after = proven.upper_bound(run.last.index.value());
    if (after != proven.begin() && *std::prev(after) >= first)
      console.out << printable("Records {} to {} are those of your head\n", first, *std::prev(after));
  }
}

int complain_of_gaps(Session& session, const ArchivedLog& archive) {
  const std::vector<ArchivedLog::Run> runs = archive.runs();
  for (std::size_t i = 1; i < runs.size(); ++i)
    session.complain(printable("Error: {}", archive.missing(runs[i].before.index).text));
  return runs.size() == 1 ? kDone : kFailed;
}

// What `call` returns. If the user has a terminal, it shows meanwhile how far that is.
template <class Call>
auto with_archive_progress(Session& session, const Call& call) {
  if (!session.console.err_terminal) return call(LogWatch{});
  LogProgressLine line{session.console};
  return call(LogWatch{[&line](const LogProgress& now) { line.show(now); }});
}

}  // namespace

int verify_archive(Session& session, const ArchivedLog& archive, const ArchiveEvidence& evidence) {
  const Result<HeldHeads> held = read_evidence(evidence, origin_of_log(archive.cluster_id()));
  if (!held) return session.complain(printable("NOT PROVEN: {}", held.refusal().text));
  std::set<std::uint64_t> sizes;
  for (const TreeHead& head : held->heads) sizes.insert(head.size);
  for (const auto& [size, path] : held->paths) sizes.insert(size);
  const Result<RootsBySize> roots = with_archive_progress(session, [&](const LogWatch& watch) {
    LogMeter meter{watch};
    meter.begin("files", archive.files().size());
    return archive.verify_all(sizes, [&meter] { meter.add(1); });
  });
  if (!roots) return session.complain(printable("Error: {}", roots.refusal().text));
  const Result<std::set<std::uint64_t>> proven = compare_with_heads(*held, *roots);
  if (!proven) return session.complain(printable("NOT PROVEN: {}", proven.refusal().text));
  show_runs(session.console, archive, *proven);
  const int code = complain_of_gaps(session, archive);
  if (proven->empty() || *proven->rbegin() == archive.last().value()) return code;
  return session.complain(printable(
      "NOT PROVEN: no head covers the records {} to {}. Give a newer head and a claim for it, and check that the "
      "archive's newest files are there",
      *proven->rbegin() + 1, archive.last().value()));
}

int show_archive_replay(Session& session, const ArchivedLog& archive) {
  const Result<ArchiveReplay> report =
      with_archive_progress(session, [&](const LogWatch& watch) { return replay_archive(archive, watch); });
  if (!report) return session.complain(printable("Error: {}", report.refusal().text));
  session.console.out << printable(
      "{} records, {} events replayed\n{} stored states and {} logged digests are those that the records give\n",
      report->records, report->events, report->states, report->digests);
  if (report->digests_not_compared > 0)
    session.console.out << printable(
        "{} logged digests cannot be compared: they cover values or commands that the "
        "archive does not have\n",
        report->digests_not_compared);
  if (report->skipped > 0)
    session.console.out << printable("{} records were skipped: the archive has no state before them\n",
                                     report->skipped);
  return complain_of_gaps(session, archive);
}

}  // namespace skein::cli
