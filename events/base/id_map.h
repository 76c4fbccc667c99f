// IdMap and IdSet: as std::map and std::set of strings, in the same order, for many random ids.
//
// An id is too long to be stored inside a std::string, so each step of a search would read a second place in memory.
// These keys have the first bytes beside the links of the tree, and nearly all comparisons end there.
#pragma once
#include <endian.h>

#include <cstdint>
#include <cstring>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace skein {

// The first eight bytes, filled with zeros. Ids with different heads are in the order of their heads.
inline std::uint64_t head_of_id(std::string_view id) {
  std::uint64_t head = 0;
  if (id.size() >= sizeof head)
    std::memcpy(&head, id.data(), sizeof head);
  else
    id.copy(reinterpret_cast<char*>(&head), sizeof head);
  return be64toh(head);
}

struct IdHead {
  std::uint64_t head;
};

// Its text must not change.
struct IdKey : IdHead, std::string {
  IdKey(const std::string& id) : IdHead{head_of_id(id)}, std::string{id} {}
};

struct IdOrder {
  using is_transparent = void;
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    const std::uint64_t first = head(a), second = head(b);
    return first != second ? first < second : std::string_view{a} < std::string_view{b};
  }

 private:
  static std::uint64_t head(const IdKey& key) { return key.head; }
  static std::uint64_t head(const auto& id) { return head_of_id(id); }
};

template <class Value>
using IdMap = std::map<IdKey, Value, IdOrder>;
using IdSet = std::set<IdKey, IdOrder>;

}  // namespace skein
