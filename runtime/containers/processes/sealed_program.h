// SealedProgram: a copy of a program in memory that nobody can change.
//
// A container could overwrite the file of the runtime that starts it (CVE-2019-5736). So crun protects its file and
// executes itself a second time, unless it was started from such a copy. The copy is made at the first use, and again
// when the file has changed. Threads: any at once.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "events/base/unique_fd.h"
#include "runtime/system/published.h"

namespace skein {

class SealedProgram {
 public:
  struct Copy {
    std::string path;     // to execute while this object exists; the file's own if the system allows no copy
    std::string version;  // changes with the file
    UniqueFd memory;
  };

  // `links`: a folder for links to the copies, by which their processes get the program's name.
  SealedProgram(std::string path, std::string links) : path_{std::move(path)}, links_{std::move(links)} {}
  std::shared_ptr<const Copy> current() const;

 private:
  const std::string path_, links_;
  mutable Published<Copy> copy_;  // two threads may both make one; either will do
};

}  // namespace skein
