#include "netmesh/kernel/state_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/wire_format_lite.h>
#include <unistd.h>
#include <xxhash.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein::mesh {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr int kChangesField = 1024;  // a tag that a crash has cut after its first byte reads as field 0
constexpr std::size_t kChecksumBytes = 8;

std::string checksum_of(std::string_view bytes) {
  std::string sum(kChecksumBytes, '\0');
  CodedOutputStream::WriteLittleEndian64ToArray(XXH3_64bits(bytes.data(), bytes.size()),
                                                reinterpret_cast<std::uint8_t*>(sum.data()));
  return sum;
}

// Null: they are incomplete.
std::shared_ptr<const NetworkChanges> read_changes(CodedInputStream& in) {
  std::string record;
  if (!WireFormatLite::ReadBytes(&in, &record) || record.size() < kChecksumBytes) return nullptr;
  const std::string bytes = record.substr(0, record.size() - kChecksumBytes);
  const auto changes = std::make_shared<NetworkChanges>();
  return record.ends_with(checksum_of(bytes)) && changes->ParseFromString(bytes) ? changes : nullptr;
}

std::shared_ptr<const SwarmNetworks> parse_state_file(const std::string& bytes) {
  const std::uint32_t changes_tag = WireFormatLite::MakeTag(kChangesField, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
  CodedInputStream in{reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size())};
  int state_size = 0;
  std::uint32_t tag = in.ReadTag();
  for (; WireFormatLite::GetTagFieldNumber(tag) != 0 && tag != changes_tag; tag = in.ReadTag()) {
    if (!WireFormatLite::SkipField(&in, tag)) return {};
    state_size = in.CurrentPosition();
  }
  NetworkState state;
  if ((state_size == 0 && !bytes.empty()) || !state.ParseFromArray(bytes.data(), state_size)) return {};
  SwarmNetworks::Changes later;
  for (; tag == changes_tag; tag = in.ReadTag()) {
    std::shared_ptr<const NetworkChanges> changes = read_changes(in);
    if (!changes) break;
    later.push_back(std::move(changes));
  }
  return std::make_shared<const SwarmNetworks>(SwarmNetworks{std::move(state)}.with(later));
}

}  // namespace

StateFile::StateFile(std::string path) : path_{std::move(path)} {
  if (const std::optional<std::string> bytes = read_file(path_)) state_ = parse_state_file(*bytes);
}

Result<void> StateFile::save(std::shared_ptr<const SwarmNetworks> state) {
  if (state == state_) return {};
  const std::shared_ptr<const SwarmNetworks> before = std::exchange(state_, std::move(state));
  if (room_ > 0 && before->data_path_port() == state_->data_path_port() && append_changes_since(*before)) return {};
  room_ = 0;
  return rewrite();
}

bool StateFile::append_changes_since(const SwarmNetworks& before) {
  const std::string changes = state_->encoded_changes_since(before);
  google::protobuf::UnknownFieldSet field;
  field.AddLengthDelimited(kChangesField, changes + checksum_of(changes));
  std::string record;
  field.SerializeToString(&record);
  if (record.size() >= room_) return false;
  const UniqueFd file{::open(path_.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC)};
  room_ -= record.size();
  return file && write_all(file.get(), record) && ::fdatasync(file.get()) == 0;
}

Result<void> StateFile::rewrite() {
  const std::string bytes = state_->encoded_state();
  if (auto replaced = replace_file(path_, bytes, Flush::content); !replaced) return replaced;
  room_ = bytes.size();
  return {};
}

Result<void> StateFile::remove() {
  state_.reset();
  room_ = 0;
  if (::unlink(path_.c_str()) == 0 || errno == ENOENT) return {};
  return Refusal{Errc::fault, fmt::format("remove {}: {}", path_, std::strerror(errno))};
}

}  // namespace skein::mesh
