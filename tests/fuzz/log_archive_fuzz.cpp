// A file of the log's archive, which may have been anywhere since a manager wrote it.
#include <google/protobuf/stubs/logging.h>

#include "events/base/check.h"
#include "events/store/archive/archive_file.h"
#include "events/store/lmdb/compression.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

Record archived_sample() {
  Record record;
  record.set_index(1);
  record.add_events()->mutable_term_started()->set_leader("node");
  record.set_digest(chain_digest(chain_start(), record));
  return record;
}

LogArchiveEncoder sample_encoder() { return {{"cluster", log_start(), position_of(archived_sample()), {}}, {}}; }

std::string sample_archive() {
  LogArchiveEncoder encoder = sample_encoder();
  encoder.add(archived_sample());
  return std::move(encoder).finish();
}

std::string sample_frame() {
  const std::string bytes = hashed_bytes(archived_sample());
  return encode_u32(static_cast<std::uint32_t>(bytes.size())) + bytes;
}

std::string compressed_frame(std::string_view content) {
  std::string packed;
  append_compressed(content, packed);
  return packed;
}

void decode_any_archive(std::string_view file) {
  const Result<LogArchiveContent> content = decode_log_archive(file);
  CHECK(!content || position_of(*content->records.back()) == content->header.last);
}

// Few changed files have good checksums, so these are added, and the parsers behind them get the input, too.
void decode_with_checksums(std::string_view header, std::string_view frame) {
  const std::string sum{view(sha256(header))};
  const std::string rest = sum + encode_u32(static_cast<std::uint32_t>(frame.size())) + std::string{frame};
  decode_any_archive(std::string{header} + rest + std::string{view(sha256(rest))});
}

std::string sample_header() {
  const std::string empty = sample_encoder().finish();
  return empty.substr(0, empty.size() - kDigestBytes);
}

SKEIN_FUZZ(log_archive, sample_archive(), sample_header(), sample_frame(), compressed_frame(sample_frame())) {
  const google::protobuf::LogSilencer silence;  // about texts that are not UTF-8
  static const std::string header = sample_header(), frame = compressed_frame(sample_frame());
  decode_any_archive(input);
  decode_with_checksums(input, frame);
  decode_with_checksums(header, input);
  decode_with_checksums(header, compressed_frame(input));
}

}  // namespace
}  // namespace skein
