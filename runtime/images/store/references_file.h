// References: which images are here and what they are called; kept in references.json.
//
// Is: the store's only mutable fact; everything else is named by its content. An image without a name stays until it is
// removed ("dangling"). Is not: content. Invariants: every name and digest leads to an image in `images`.
// File: {"version":1, "images":{id:{"manifest":digest}}, "names":{"docker.io/library/x:tag":id},
// "digests":{"docker.io/library/x@sha256:..":id}, "parents":{id:id}, "tagged":{id:time}, "named":{name:time},
// "own":{name:bool}}; written aside, flushed and renamed. A damaged file is refused, never guessed at.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"

namespace skein::images {

struct References {
  std::map<std::string, std::string> images;   // image id -> digest of its manifest, or empty
  std::map<std::string, std::string> names;    // normal form with tag -> image id
  std::map<std::string, std::string> digests;  // normal form with digest -> image id
  std::map<std::string, std::string> parents;  // image id -> the image that it was built on here
  std::map<std::string, std::string> tagged;   // image id -> when it was last given a name here, RFC 3339
  std::map<std::string, std::string> named;    // name -> when it was set here, RFC 3339; not if another node sent it
  std::map<std::string, bool> own;  // name -> a user gave it here, and no registry; releases before 0.4 have no entries

  bool is_own(const std::string& name) const;
  WallTime named_at(const std::string& name) const;                  // 0: not known
  std::vector<std::string> names_of(const std::string& id) const;    // sorted
  std::vector<std::string> digests_of(const std::string& id) const;  // sorted
  std::string parent_of(const std::string& id) const;                // empty: none
  bool is_intermediate(const std::string& id) const;                 // without a name, and others are built on it
  void remove(const std::string& id);                                // REQUIRES: it has no name and no child
  bool operator==(const References&) const = default;
};

Result<References> load_references(const std::string& path);  // no file: empty
std::string references_text(const References& references);

}  // namespace skein::images
