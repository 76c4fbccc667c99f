#include "netmesh/kernel/state_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>
#include <unistd.h>
#include <xxhash.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/plan/network/network_fold.h"
#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "netmesh/plan/state_difference.h"

namespace skein::mesh {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr int kChangesField = 1024;  // a tag that a crash has cut after its first byte reads as field 0
constexpr std::size_t kChecksumBytes = 8;

CodedInputStream reader_of(const std::string& bytes) {
  return CodedInputStream{reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size())};
}

// Copying a large message to clear the field takes several times as long.
std::string serialized_without(const google::protobuf::MessageLite& message, int number) {
  const std::string bytes = message.SerializeAsString();
  CodedInputStream in = reader_of(bytes);
  std::string rest;
  rest.reserve(bytes.size());
  for (const char* field = bytes.data(); const std::uint32_t tag = in.ReadTag();) {
    CHECK(WireFormatLite::SkipField(&in, tag));
    const char* end = bytes.data() + in.CurrentPosition();
    if (WireFormatLite::GetTagFieldNumber(tag) != number) rest.append(field, end);
    field = end;
  }
  return rest;
}

std::string checksum_of(std::string_view bytes) {
  std::string sum(kChecksumBytes, '\0');
  CodedOutputStream::WriteLittleEndian64ToArray(XXH3_64bits(bytes.data(), bytes.size()),
                                                reinterpret_cast<std::uint8_t*>(sum.data()));
  return sum;
}

std::string records_of(const NetworkStep& step) {
  std::string records;
  google::protobuf::io::StringOutputStream stream{&records};
  CodedOutputStream out{&stream};
  for (const auto& changes : step.changes) {
    const std::string bytes = serialized_without(*changes, NetworkChanges::kKeysFieldNumber);
    WireFormatLite::WriteBytes(kChangesField, bytes + checksum_of(bytes), &out);
  }
  out.Trim();
  return records;
}

std::optional<NetworkChanges> read_changes(CodedInputStream& in) {
  std::string record;
  if (!WireFormatLite::ReadBytes(&in, &record) || record.size() < kChecksumBytes) return std::nullopt;
  const std::string bytes = record.substr(0, record.size() - kChecksumBytes);
  NetworkChanges changes;
  if (!record.ends_with(checksum_of(bytes)) || !changes.ParseFromString(bytes)) return std::nullopt;
  return changes;
}

struct ParsedStateFile {
  std::shared_ptr<const NetworkState> state;
  bool has_changes = false;
};

ParsedStateFile parse_state_file(const std::string& bytes) {
  const std::uint32_t changes_tag = WireFormatLite::MakeTag(kChangesField, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
  CodedInputStream in = reader_of(bytes);
  int state_size = 0;
  std::uint32_t tag = in.ReadTag();
  for (; WireFormatLite::GetTagFieldNumber(tag) != 0 && tag != changes_tag; tag = in.ReadTag()) {
    if (!WireFormatLite::SkipField(&in, tag)) return {};
    state_size = in.CurrentPosition();
  }
  const auto state = std::make_shared<NetworkState>();
  if ((state_size == 0 && !bytes.empty()) || !state->ParseFromArray(bytes.data(), state_size)) return {};
  for (std::vector<NetworkChanges> parts; tag == changes_tag; tag = in.ReadTag()) {
    std::optional<NetworkChanges> changes = read_changes(in);
    if (!changes) break;
    if (parts.emplace_back(*std::move(changes)).more()) continue;
    for (const NetworkChanges& part : std::exchange(parts, {})) skein::plan::take_changes(*state, part);
  }
  return {state, std::cmp_less(state_size, bytes.size())};
}

}  // namespace

StateFile::StateFile(std::string path) : path_{std::move(path)} {
  const std::optional<std::string> bytes = read_file(path_);
  const ParsedStateFile parsed = bytes ? parse_state_file(*bytes) : ParsedStateFile{};
  state_ = parsed.state;
  has_changes_ = parsed.has_changes;
}

StateFile::~StateFile() {
  if (has_changes_) (void)rewrite();
}

Result<void> StateFile::save(const WantedNetwork& wanted) {
  if (wanted.state == state_) return {};
  const bool is_step = is_step_from(state_.get(), wanted);
  const bool has_same_index = state_ != nullptr && state_->index() == wanted.state->index();
  state_ = wanted.state;
  if (is_step && append(wanted.step)) return {};
  room_ = 0;
  return has_same_index && !is_step ? Result<void>{} : rewrite();
}

bool StateFile::append(const NetworkStep& step) {
  const std::string records = records_of(step);
  if (records.size() >= room_) return false;
  const UniqueFd file{::open(path_.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC)};
  room_ -= records.size();
  has_changes_ = true;
  return file && write_all(file.get(), records) && ::fdatasync(file.get()) == 0;
}

Result<void> StateFile::rewrite() {
  const std::string bytes = serialized_without(*state_, NetworkState::kKeysFieldNumber);
  if (auto replaced = replace_file(path_, bytes, Flush::content); !replaced) return replaced;
  room_ = bytes.size();
  has_changes_ = false;
  return {};
}

Result<void> StateFile::remove() {
  state_.reset();
  room_ = 0;
  has_changes_ = false;
  if (::unlink(path_.c_str()) == 0 || errno == ENOENT) return {};
  return Refusal{Errc::fault, fmt::format("remove {}: {}", path_, std::strerror(errno))};
}

}  // namespace skein::mesh
