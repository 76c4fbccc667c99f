// MeshTaskTable: the tasks that a node knows, by id. A copy shares them, and costs the same for any number of tasks.
//
// A node knows every task with a published port, so they are kept encoded, which takes a third of the memory.
// Threads: each copy has one writer; other copies may be read and destroyed meanwhile.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "events/proto/mesh.pb.h"

namespace skein {

class PackedMeshTask {
 public:
  explicit PackedMeshTask(const MeshTask& task);

  std::string_view id() const { return text(id_); }
  std::string_view service_id() const { return text(service_id_); }
  std::string_view node_id() const { return text(node_id_); }
  bool serving() const { return serving_; }
  const std::string& bytes() const { return bytes_; }
  // Returns `task`. Using the same one for many tasks saves its allocations.
  const MeshTask& unpack(MeshTask& task) const;

 private:
  struct Place {
    std::uint32_t at = 0, size = 0;
  };
  Place place_of(const std::string& field) const;
  std::string_view text(Place place) const { return {bytes_.data() + place.at, place.size}; }

  std::string bytes_;
  Place id_, service_id_, node_id_;
  bool serving_;
};
using MeshTaskPtr = std::shared_ptr<const PackedMeshTask>;

struct ChangedMeshTask {
  MeshTaskPtr before;  // null: it is new
  MeshTaskPtr after;   // null: it is gone
};

class MeshTaskTable {
 public:
  void put(MeshTaskPtr task);
  void erase(std::string_view id);

  MeshTaskPtr find(std::string_view id) const;  // null: there is none
  std::size_t size() const { return size_; }
  std::vector<const PackedMeshTask*> by_id() const;
  // The tasks that are not the same objects in both tables. Skips the buckets that they share.
  std::vector<ChangedMeshTask> changes_since(const MeshTaskTable& before) const;

 private:
  static constexpr std::size_t kBuckets = 256;  // the square root of the size of the default ingress network
  using Bucket = std::vector<MeshTaskPtr>;      // sorted by id
  static std::size_t bucket_of(std::string_view id);
  const Bucket& bucket(std::size_t number) const;

  std::array<std::shared_ptr<Bucket>, kBuckets> buckets_;  // null: empty
  std::size_t size_ = 0;
};

}  // namespace skein
