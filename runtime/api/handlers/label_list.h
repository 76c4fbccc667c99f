// Pairs of key and value in the form that Filters::labels() takes.
#pragma once
#include "runtime/query/filters.h"

namespace skein {

template <class Pairs>
Labels label_list(const Pairs& pairs) {
  Labels labels;
  for (const auto& [key, value] : pairs) {
    labels.Add()->set_key(key);
    labels.rbegin()->set_value(value);
  }
  return labels;
}

}  // namespace skein
