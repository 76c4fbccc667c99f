// Restic: runs the program restic on one repository, and waits for it.
//
// Secrets reach it in its environment or on its input, never as arguments, and are removed from its errors. A call ends
// within a second when `is_stopped` says so. Threads: any.
// Errors: not_found if there is no repository; forbidden if the password does not open it; otherwise fault.
#pragma once
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"

namespace skein {

struct ResticCall {
  std::vector<std::string> words;
  // False: it is ended after a minute. True: only when it has transferred next to nothing for 15 minutes.
  bool is_long = false;
  std::string folder = {};  // its working directory, by this name even if it is a link
  std::string input = {};
  std::string output_file = {};  // gets its output, which is otherwise returned
  int in_fd = -1, out_fd = -1;   // in place of these two
};

struct ResticSnapshot {
  std::string id, host;
  WallTime at;
  std::set<std::string> tags;
  std::string path = {};  // the first one that it has
};

struct Restic {
  std::vector<std::string> environment;  // NAME=value; only those that backup::is_allowed_variable are passed on
  std::string scratch;                   // for its cache and temporary files; it is created
  std::function<bool()> is_stopped;

  std::string variable(std::string_view name) const;  // empty: not set
  Restic with_password(const std::string& password) const;

  Result<std::string> call(const ResticCall& what) const;
  // Backs up `entries` of `folder`. Returns the snapshot's whole id, which is a digest of the content.
  Result<std::string> store(const std::string& folder, const std::vector<std::string>& entries, const std::string& tags,
                            WallTime date, int in_fd = -1) const;
  // `filter`: arguments of `restic snapshots`. The oldest is first.
  Result<std::vector<ResticSnapshot>> snapshots(const std::vector<std::string>& filter) const;
};

std::string restic_text_field(const nlohmann::json& object, const char* name);  // empty: it has none
// `text` without the secret values of `environment`, and without the passwords in its URLs.
std::string without_repository_secrets(std::string text, const std::vector<std::string>& environment);

}  // namespace skein
