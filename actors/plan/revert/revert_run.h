// Carries out a revert that is in the log: decides from the View what the leader does next.
//
// Each step has a command id, and the View remembers the ids of the commands that were logged. So a new leader finds
// the first step that is not done, and a step that is submitted twice is taken once. Pure: the View's thread.
#pragma once
#include <cstddef>
#include <optional>
#include <string>

#include "events/proto/revert.pb.h"
#include "events/views/view.h"

namespace skein::plan {

struct RevertMove {
  enum class Kind : unsigned char { submit, wait, end };
  Kind kind = Kind::end;
  std::size_t done = 0;   // steps
  Command command = {};   // submit: the next step, with ids and revision
  std::string text = {};  // wait: for what; end: why it has failed, or empty
};

// `done`: how many steps are known to be done; nullopt: find out, at a cost that is linear in the steps.
RevertMove next_revert_move(const View& view, const RevertSteps& steps, std::optional<std::size_t> done);

// For RevertEnded.failure. `position`: of the step, from 0.
std::string step_failure(const RevertSteps& steps, std::size_t position, const std::string& why);

}  // namespace skein::plan
