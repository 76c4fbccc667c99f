// RequestFiles: the lines of the requests that this node has served, within a budget of size and age.
//
// Layout, in one folder that is created when it is first needed:
//   POSITION   whole lines (request_line.h). The name is the position of the first byte; positions rise, with gaps
//   dropped    an empty file with the time of the newest file that was deleted
// Files are not flushed. Threads: one at a time for the object; any for the functions.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "events/base/clock.h"
#include "events/base/unique_fd.h"
#include "events/proto/requests.pb.h"

namespace skein::entry {

struct RequestBudget {
  std::int64_t bytes = 0, age_ns = 0;
  bool is_off() const { return bytes <= 0 || age_ns <= 0; }
};

class RequestFiles {
 public:
  RequestFiles(std::string folder, RequestBudget budget) : folder_{std::move(folder)}, budget_{budget} {}

  // False, with errno: none of them was written. REQUIRES a budget.
  bool append(std::string_view lines, WallTime now);
  // Deletes the oldest files until the rest, with one more file, is within the budget. False: there are none left.
  bool trim(WallTime now);
  void clear();

 private:
  std::int64_t file_bytes() const;
  bool begin_file(WallTime now);

  const std::string folder_;
  const RequestBudget budget_;
  UniqueFd file_;
  std::int64_t size_ = 0;
  WallTime begun_;
};

// Each line of the files that were written since that time, oldest first.
void read_requests_since(const std::string& folder, WallTime since, const std::function<void(std::string_view)>& take);

// One page of a search: it ends after `limit` requests, or when it has read or found enough for one answer.
FoundRequests search_requests(const std::string& folder, const RequestSearch& search);

}  // namespace skein::entry
