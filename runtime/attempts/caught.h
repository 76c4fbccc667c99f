// Turns an exception of a library (JSON of an unexpected type, the file system, memory) into a refusal, for work on one
// object in a thread that serves others, too. Any thread.
#pragma once
#include <exception>
#include <string>

#include "events/base/result.h"

namespace skein {

// `work` returns a Result.
template <class Work>
auto caught(const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const std::exception& error) {
    return Refusal{Errc::fault, std::string{"internal error: "} + error.what()};
  }
}

}  // namespace skein
