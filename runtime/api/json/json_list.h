// JsonList: the body of a response that lists objects. Each is encoded when it is added, because a tree of a long list
// would take several times the memory, and would not stay in the processor's cache.
#pragma once
#include <string>
#include <utility>

#include "runtime/api/json/json_out.h"

namespace skein {

class JsonList {
 public:
  void add(const Json& value) { text_.append(text_.size() > 1 ? "," : "").append(dump(value)); }
  // The same bytes as json_response() of an array with these values.
  Response response() && { return plain_response(200, std::move(text_) + "]\n"); }

 private:
  std::string text_ = "[";
};

}  // namespace skein
