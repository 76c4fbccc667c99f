#include "events/store/archive/archived_log.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <system_error>

#include "events/base/clock.h"
#include "events/store/archive/archive_folder.h"
#include "events/store/event_kinds.h"

namespace skein {
namespace {

using ArchivedFile = ArchivedLog::File;

std::string index_text(LogIndex index) { return std::to_string(index.value()); }

// The files in `folder`, or in its only subfolder that has any.
Result<std::vector<std::string>> paths_of_one_cluster(const std::string& folder) {
  Result<std::vector<std::string>> paths = log_archive_paths(folder);
  if (!paths || !paths->empty()) return paths;
  std::string chosen;
  std::error_code error;
  for (std::filesystem::directory_iterator sub{folder, error}, end; !error && sub != end; sub.increment(error)) {
    Result<std::vector<std::string>> inside = log_archive_paths(sub->path());
    if (!inside || inside->empty()) continue;
    if (!chosen.empty()) return invalid(folder + " has the archives of several clusters; name one, such as " + chosen);
    chosen = sub->path();
    paths = std::move(inside);
  }
  if (chosen.empty()) return Refusal{Errc::not_found, folder + " has no files of an archive that can be read"};
  return paths;
}

Result<void> check_neighbours(const ArchivedFile& earlier, const ArchivedFile& later) {
  const LogPosition &end = earlier.header.last, &start = later.header.before;
  if (earlier.header.cluster_id != later.header.cluster_id)
    return Refusal{Errc::fault, earlier.path + " and " + later.path + " belong to different clusters"};
  if (end.index < start.index || end == start) return {};
  return Refusal{Errc::fault, later.path + " does not continue " + earlier.path +
                                  ": one was changed or copied, or a restored backup has written other records. "
                                  "Move the files of one history to another folder"};
}

}  // namespace

Result<std::shared_ptr<const ArchivedLog>> ArchivedLog::open(const std::string& folder) {
  const Result<std::vector<std::string>> paths = paths_of_one_cluster(folder);
  if (!paths) return paths.refusal();
  std::vector<File> files;
  for (const std::string& path : *paths) {
    Result<LogArchiveHeader> header = read_log_archive_header(path);
    if (!header) return header.refusal();
    files.push_back({path, *std::move(header)});
  }
  std::ranges::stable_sort(files, {}, [](const File& file) { return file.header.before.index; });
  for (std::size_t i = 1; i < files.size(); ++i)
    if (Result<void> fit = check_neighbours(files[i - 1], files[i]); !fit) return fit.refusal();
  return std::make_shared<const ArchivedLog>(std::move(files));
}

std::vector<ArchivedLog::Run> ArchivedLog::runs() const {
  std::vector<Run> runs;
  for (const File& file : files_) {
    if (runs.empty() || runs.back().last != file.header.before) runs.push_back({file.header.before, {}});
    runs.back().last = file.header.last;
  }
  return runs;
}

Result<LogArchiveContent> ArchivedLog::load(const File& file, LogIndex from, std::uint64_t count) const {
  Result<LogArchiveContent> content = read_log_archive(file.path, from, count);
  if (content && (content->header.before != file.header.before || content->header.last != file.header.last))
    return Refusal{Errc::fault, file.path + " was replaced while the archive was read"};
  return content;
}

Result<std::map<std::uint64_t, Digest>> ArchivedLog::verify_all(const std::set<std::uint64_t>& sizes,
                                                                const std::function<void()>& verified) const {
  std::map<std::uint64_t, Digest> roots;
  RootHasher tree;
  for (const File& file : files_) {
    const Result<LogArchiveContent> content = load(file);
    if (!content) return content.refusal();
    if (tree.size() == file.header.tree.size() && tree != file.header.tree)
      return Refusal{Errc::fault, "the hash tree in " + file.path + " is not that of the records before it"};
    if (!content->state.empty())
      if (const auto state = state_in(file, *content); !state) return state.refusal();
    tree = file.header.tree;
    for (const Digest& leaf : content->leaves) {
      tree.add(leaf);
      if (sizes.contains(tree.size())) roots[tree.size()] = tree.root();
    }
    if (verified) verified();
  }
  return roots;
}

std::vector<ArchivedFile>::const_iterator ArchivedLog::file_from(LogIndex index) const {
  return std::ranges::lower_bound(files_, index, {}, [](const File& file) { return file.header.last.index; });
}

Refusal ArchivedLog::missing(LogIndex index) const {
  const auto file = file_from(index);
  if (file == files_.end())
    return {Errc::not_found, "the archive ends with record " + index_text(last()) + ", at " +
                                 rfc3339(WallTime{files_.back().header.last.at_ns})};
  const LogPosition& before = file->header.before;
  if (before.index == LogIndex{}) return {Errc::not_found, "the archive begins with record 1, which is later"};
  if (file == files_.begin())
    return {Errc::not_found,
            "the archive begins with record " + index_text(first()) + ", after " + rfc3339(WallTime{before.at_ns})};
  return {Errc::not_found, "the archive lacks the records " + index_text(next(std::prev(file)->header.last.index)) +
                               " to " + index_text(before.index)};
}

Result<std::vector<RecordPtr>> ArchivedLog::read(LogIndex from, ReadBounds bounds) const {
  const auto file = file_from(from);
  if (file == files_.end()) return std::vector<RecordPtr>{};
  if (from <= file->header.before.index) return missing(from);
  Result<LogArchiveContent> content = load(*file, from, std::max<std::size_t>(bounds.records_max, 1));
  if (!content) return content.refusal();
  std::vector<RecordPtr> records;
  std::size_t bytes = 0;
  for (RecordPtr& record : content->records) {
    bytes += record->ByteSizeLong();
    if (!records.empty() && bytes > bounds.bytes_max) break;
    if (Result<void> known = check_kinds(*record); !known) return known.refusal();
    records.push_back(std::move(record));
  }
  return records;
}

Result<LogIndex> ArchivedLog::index_at(std::int64_t at_ns) const {
  const auto file = std::ranges::upper_bound(files_, at_ns, {}, [](const File& one) { return one.header.last.at_ns; });
  if (file == files_.end()) return last();
  const LogPosition& before = file->header.before;
  if (before.at_ns > at_ns) return file == files_.begin() ? Result<LogIndex>{LogIndex{}} : missing(before.index);
  const Result<LogArchiveContent> content = load(*file);
  if (!content) return content.refusal();
  const auto later = std::ranges::upper_bound(content->records, at_ns, {}, &Record::at_ns);
  return LogIndex{before.index.value() + static_cast<std::uint64_t>(later - content->records.begin())};
}

Result<std::vector<LogIndex>> ArchivedLog::snapshots() const {
  std::vector<LogIndex> indexes;
  for (const File& file : files_)
    if (file.header.state_bytes > 0) indexes.push_back(file.header.before.index);
  return indexes;
}

Result<std::shared_ptr<const Snapshot>> ArchivedLog::snapshot_before(LogIndex index) const {
  auto file = std::ranges::upper_bound(files_, index, {}, [](const File& one) { return one.header.before.index; });
  if (file == files_.begin() || index > (--file)->header.last.index) return missing(index);
  while (file->header.state_bytes == 0) {
    if (file->header.before.index == LogIndex{}) return std::shared_ptr<const Snapshot>{};
    if (file == files_.begin() || std::prev(file)->header.last != file->header.before)
      return Refusal{Errc::not_found, "the state at index " + index_text(index) +
                                          " needs older files: " + missing(file->header.before.index).text};
    --file;
  }
  const Result<LogArchiveContent> content = load(*file, {}, 0);
  return content ? state_in(*file, *content) : content.refusal();
}

Result<std::shared_ptr<const Snapshot>> state_in(const ArchivedFile& file, const LogArchiveContent& content) {
  const auto state = std::make_shared<Snapshot>();
  if (!state->ParseFromString(content.state) || state->index() != file.header.before.index.value() ||
      state->record_digest() != file.header.before.digest)
    return Refusal{Errc::fault, "the state in " + file.path + " is not the one before its records"};
  state->clear_state_digest();
  return std::shared_ptr<const Snapshot>{state};
}

}  // namespace skein
