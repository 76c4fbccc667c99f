// LayerStore: unpacked layers by chain id, layers/<hex>/, each the diff to the layer below it, ready for overlayfs.
//
// Is: unpacking with verification, sizes, look-up. Is not: who refers to a layer (content.h).
// Invariants: a layers/<hex> folder is complete and flushed: it appears by rename; its <hex>.json (sizes) and
// <hex>.record (layer_record.h) are there before it. Threads: any; two unpackings of one layer both work, the first to
// finish wins. Errors: Errc::invalid for a bad archive or a diff id that does not match, fault for the disk.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/store/scratch.h"

namespace skein::images {

class LayerRecorder;
class LayerWriter;
class UnpackLimit;

struct AddRules {
  std::function<void(const std::string& chain)> named = {};  // hears the chain id before the layer is there
  std::string files = {};  // the directory that the archive was made of: files are linked instead of copied
};

struct LayerName {
  std::string chain, diff_id;
};

class LayerStore {
 public:
  LayerStore(const std::string& root, Scratch& scratch);
  Result<void> open();

  bool has(const std::string& chain) const;
  std::string directory(const std::string& chain) const;
  Result<std::uint64_t> size_bytes(const std::string& chain) const;

  // Unpacks an archive (plain, gzip, zstd) over `parent` (empty: none). With `diff_id` given the archive must have it;
  // returns the diff id. A caller that can read the archive again looks for has_archive() afterwards, and records it.
  Result<std::string> add(const std::string& parent, const std::string& diff_id, const ByteSource& archive,
                          const AddRules& rules = {});

  // False: it is missing, or was unpacked by a release that kept no record of its archive (layer_record.h).
  bool has_archive(const std::string& chain) const;
  // Adds the record to a layer that has none. `open`: its archive, from the beginning each time.
  using Opened = std::function<Result<ByteSource>()>;
  Result<void> record(const std::string& chain, const std::string& diff_id, const Opened& open);
  struct Archive {
    ByteSource bytes;  // uncompressed, exactly as the layer came
    std::uint64_t size = 0;
  };
  Result<Archive> archive(const std::string& chain, const std::string& diff_id) const;

  std::vector<std::string> all() const;  // chain ids, sorted
  // Takes the layer out of sight at once; its content is removed when the returned path ends.
  Result<ScratchPath> retire(const std::string& chain);

 private:
  std::string info_path(const std::string& chain) const;
  std::string record_path(const std::string& chain) const;
  Result<bool> try_record(const std::string& chain, const std::string& diff_id, const ByteSource& archive,
                          bool with_contents);
  struct Unpacked;
  static Result<Unpacked> unpack(const ByteSource& archive, LayerWriter& writer, const UnpackLimit& limit,
                                 LayerRecorder& recorder);
  Result<void> keep(const std::string& chain, const std::string& unpacked, const std::string& record,
                    const Unpacked& facts);
  std::string directory_;
  Scratch& scratch_;
};

// The chain ids of diff ids, bottom first.
std::vector<std::string> chain_of(const std::vector<std::string>& diff_ids);

}  // namespace skein::images
