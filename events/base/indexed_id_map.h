// IndexedIdMap: an IdMap with a hash index, for a large table that is searched for each task or message.
//
// The cost of a search does not grow with the table. It is iterated in the order of the ids, and its entries stay where
// they are.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "events/base/check.h"
#include "events/base/hash_index.h"
#include "events/base/id_map.h"

namespace skein {

template <class Value>
class IndexedIdMap {
 public:
  using Place = typename IdMap<Value>::iterator;
  using ConstPlace = typename IdMap<Value>::const_iterator;

  IndexedIdMap() = default;
  IndexedIdMap(IndexedIdMap&&) noexcept = default;
  IndexedIdMap& operator=(IndexedIdMap&&) noexcept = default;

  Place begin() { return entries_.begin(); }
  Place end() { return entries_.end(); }
  ConstPlace begin() const { return entries_.begin(); }
  ConstPlace end() const { return entries_.end(); }
  std::size_t size() const { return entries_.size(); }

  bool contains(std::string_view id) const { return look_up(id) != nullptr; }
  Place find(std::string_view id) { return find_or(id, end()); }
  ConstPlace find(std::string_view id) const { return find_or(id, end()); }
  ConstPlace lower_bound(std::string_view id) const { return entries_.lower_bound(id); }
  Value& at(std::string_view id) { return existing(id); }
  const Value& at(std::string_view id) const { return existing(id); }

  std::pair<Place, bool> try_emplace(const std::string& id) {
    if (const auto found = find(id); found != end()) return {found, false};
    const auto added = entries_.try_emplace(id).first;
    index_.insert(added, hash_of(id));
    return {added, true};
  }
  Value& operator[](const std::string& id) { return try_emplace(id).first->second; }

  void erase(Place place) {
    index_.erase(place, hash_of(place->first));
    entries_.erase(place);
  }
  void erase(std::string_view id) {
    if (const auto found = find(id); found != end()) erase(found);
  }

 private:
  static std::uint32_t hash_of(std::string_view id) {
    return static_cast<std::uint32_t>(std::hash<std::string_view>{}(id));
  }
  const Place* look_up(std::string_view id) const {
    return index_.find(hash_of(id), [id](Place place) { return std::string_view{place->first} == id; });
  }
  template <class Found>
  Found find_or(std::string_view id, Found none) const {
    const Place* found = look_up(id);
    return found == nullptr ? none : Found{*found};
  }
  Value& existing(std::string_view id) const {
    const Place* found = look_up(id);
    CHECK(found != nullptr, "no entry has this id");
    return (*found)->second;
  }

  IdMap<Value> entries_;
  HashIndex<Place> index_;
};

}  // namespace skein
