#include "runtime/images/store/layer_store.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <system_error>

#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/tar_reader.h"
#include "runtime/images/digest.h"
#include "runtime/images/store/files.h"
#include "runtime/images/store/layer_record.h"
#include "runtime/images/store/layer_writer.h"
#include "runtime/input/json_text.h"

namespace skein::images {
namespace {

constexpr std::uint64_t kInfoMax = 4096;

ByteSource hashed(DecompressedStream& plain, Sha256& hash) {
  return [&](char* into, std::size_t size_max) {
    auto n = plain.read(into, size_max);
    if (n) hash.update({into, *n});
    return n;
  };
}

ByteSource recorded(ByteSource plain, LayerRecorder& recorder) {
  return [plain = std::move(plain), &recorder](char* into, std::size_t size_max) {
    auto n = plain(into, size_max);
    if (n) recorder.take({into, *n});
    return n;
  };
}

// The reader of an archive may see nothing but its early end, so the reason is also logged.
Refusal report_damage(const std::string& diff_id, Refusal why) {
  why.text += "; remove all images with this layer, then pull or load them again";
  spdlog::error("images: cannot read a stored layer layer={} error={:?}", diff_id, why.text);
  return why;
}

ByteSource reporting_damage(ByteSource rebuilt, const std::string& diff_id) {
  return [rebuilt = std::move(rebuilt), diff_id](char* into, std::size_t size_max) -> Result<std::size_t> {
    auto n = rebuilt(into, size_max);
    if (!n) return report_damage(diff_id, n.refusal());
    return n;
  };
}

Result<void> flush_and_rename(const std::string& from, const std::string& to) {
  const auto file = open_file(from, O_RDONLY);
  if (!file) return file.refusal();
  if (auto flushed = sync_file(file->get(), from); !flushed) return flushed;
  return rename_durably(from, to, true);
}

}  // namespace

struct LayerStore::Unpacked {
  std::string diff_id;
  std::uint64_t size_bytes = 0, archive_bytes = 0;
};

LayerStore::LayerStore(const std::string& root, Scratch& scratch) : directory_{root + "/layers"}, scratch_{scratch} {}

std::string LayerStore::directory(const std::string& chain) const { return directory_ + "/" + hex_of(chain); }
std::string LayerStore::info_path(const std::string& chain) const { return directory(chain) + ".json"; }

Result<void> LayerStore::open() {
  if (auto r = make_directory(directory_); !r) return r;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, error)) {
    const std::string chain = "sha256:" + entry.path().stem().string();
    // Notes of a layer whose unpacking was cut off.
    const bool is_note = entry.path().extension() == ".json" || entry.path().extension() == ".record";
    if (is_note && is_sha256(chain) && !has(chain)) ::unlink(entry.path().c_str());
  }
  return error ? disk_fault("read " + directory_, error.value()) : Result<void>{};
}

std::string LayerStore::record_path(const std::string& chain) const { return directory(chain) + ".record"; }

bool LayerStore::has(const std::string& chain) const {
  std::error_code error;
  return is_sha256(chain) && std::filesystem::is_directory(directory(chain), error);
}

Result<std::uint64_t> LayerStore::size_bytes(const std::string& chain) const {
  auto text = read_file(info_path(chain), kInfoMax);
  if (!text) return text.refusal();
  const auto info = json_or_null(*text, kStoredJson);
  if (!info.is_object() || !info.contains("size") || !info["size"].is_number_unsigned()) {
    return Refusal{Errc::fault, "layer " + chain + ": its size file is damaged"};
  }
  return info["size"].get<std::uint64_t>();
}

Result<LayerStore::Unpacked> LayerStore::unpack(const ByteSource& archive, LayerWriter& writer,
                                                const UnpackLimit& limit, LayerRecorder& recorder) {
  DecompressedStream plain{archive, limit};
  Sha256 hash;
  const ByteSource source = recorded(read_ahead(hashed(plain, hash)), recorder);
  TarReader tar{source, limit};
  for (;;) {
    auto entry = tar.next();
    if (!entry) return entry.refusal();
    if (!*entry) break;
    if (auto r = writer.write(*entry, tar); !r) return r.refusal();
  }
  if (auto r = drain(source); !r) return r.refusal();  // padding behind the last entry counts, too
  if (auto r = plain.finish(); !r) return r.refusal();
  const auto archive_bytes = recorder.finish();
  if (!archive_bytes) return archive_bytes.refusal();
  if (auto r = writer.finish(); !r) return r.refusal();
  return Unpacked{hash.digest(), writer.size_bytes(), *archive_bytes};
}

Result<std::string> LayerStore::add(const std::string& parent, const std::string& diff_id, const ByteSource& archive,
                                    const AddRules& rules) {
  const ScratchPath aside = scratch_.path("layer"), record = scratch_.path("record");
  auto writer = LayerWriter::make(aside.str(), rules.files);
  if (!writer) return writer.refusal();
  LayerRecorder recorder{record.str()};
  const auto facts = unpack(archive, *writer, UnpackLimit::of_disk(aside.str()), recorder);
  if (!facts) return facts.refusal();
  if (!diff_id.empty() && facts->diff_id != diff_id) {
    return Refusal{Errc::invalid,
                   "invalid diffID for layer: expected \"" + diff_id + "\", got \"" + facts->diff_id + "\""};
  }
  const std::string chain = chain_id(parent, facts->diff_id);
  if (rules.named) rules.named(chain);
  if (auto r = keep(chain, aside.str(), recorder.is_complete() ? record.str() : "", *facts); !r) return r.refusal();
  return facts->diff_id;
}

Result<void> LayerStore::keep(const std::string& chain, const std::string& unpacked, const std::string& record,
                              const Unpacked& facts) {
  if (has_archive(chain)) return {};
  const ScratchPath note = scratch_.path("note");
  const nlohmann::json info = {{"size", facts.size_bytes}, {"archive", facts.archive_bytes}};
  if (!record.empty())
    if (auto r = flush_and_rename(record, record_path(chain)); !r) return r;
  if (auto r = replace_file(note.str(), info_path(chain), info.dump()); !r) return r;
  if (has(chain)) return {};
  auto kept = rename_durably(unpacked, directory(chain), false);
  if (!kept && kept.refusal().code == Errc::already_exists) return {};  // somebody unpacked the same one meanwhile
  return kept;
}

bool LayerStore::has_archive(const std::string& chain) const {
  struct stat record = {};  // an empty one counts as missing, so that a load or pull repairs it
  return has(chain) && ::stat(record_path(chain).c_str(), &record) == 0 && record.st_size > 0;
}

// False: the layer alone does not have all contents.
Result<bool> LayerStore::try_record(const std::string& chain, const std::string& diff_id, const ByteSource& archive,
                                    bool with_contents) {
  const auto size = size_bytes(chain);
  if (!size) return size.refusal();
  const ScratchPath record = scratch_.path("record");
  LayerRecorder recorder{record.str(),
                         with_contents ? LayerRecorder::Contents::in_record : LayerRecorder::Contents::in_layer};
  DecompressedStream plain{archive};
  Sha256 hash;
  if (auto r = drain(recorded(hashed(plain, hash), recorder)); !r) return r.refusal();
  if (auto r = plain.finish(); !r) return r.refusal();
  if (hash.digest() != diff_id)
    return Refusal{Errc::invalid, "filesystem layer verification failed for digest " + diff_id};
  const auto bytes = recorder.finish();
  if (!bytes) return bytes.refusal();
  if (!recorder.is_complete()) return false;
  if (auto kept = keep(chain, {}, record.str(), {diff_id, *size, *bytes}); !kept) return kept.refusal();
  return true;
}

Result<void> LayerStore::record(const std::string& chain, const std::string& diff_id, const Opened& open) {
  for (const bool with_contents : {false, true}) {
    const auto bytes = open();
    if (!bytes) return bytes.refusal();
    const auto done = try_record(chain, diff_id, *bytes, with_contents);
    if (!done) return done.refusal();
    if (*done) return {};
  }
  return {};
}

Result<LayerStore::Archive> LayerStore::archive(const std::string& chain, const std::string& diff_id) const {
  auto text = read_file(info_path(chain), kInfoMax);
  if (!text) return report_damage(diff_id, text.refusal());
  auto bytes = recorded_archive(record_path(chain), directory(chain), diff_id);
  if (!bytes) return report_damage(diff_id, bytes.refusal());
  const auto info = json_or_null(*text, kStoredJson);
  if (!info.is_object()) return report_damage(diff_id, {Errc::fault, info_path(chain) + " is damaged"});
  return Archive{reporting_damage(*std::move(bytes), diff_id), info.value("archive", std::uint64_t{0})};
}

Result<ScratchPath> LayerStore::retire(const std::string& chain) {
  ScratchPath grave = scratch_.path("retired");
  if (auto r = rename_durably(directory(chain), grave.str(), true); !r) return r.refusal();
  ::unlink(info_path(chain).c_str());
  ::unlink(record_path(chain).c_str());
  return grave;
}

std::vector<std::string> chain_of(const std::vector<std::string>& diff_ids) {
  std::vector<std::string> chains;
  chains.reserve(diff_ids.size());
  for (const auto& diff_id : diff_ids) chains.push_back(chain_id(chains.empty() ? "" : chains.back(), diff_id));
  return chains;
}

std::vector<std::string> LayerStore::all() const { return digests_in(directory_); }

}  // namespace skein::images
